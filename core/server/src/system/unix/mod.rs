//! Linux and macOS.

mod files;
mod process;
mod signals;
mod sockets;
pub mod supervise;

pub use files::*;
pub use process::*;
pub use signals::*;
pub use sockets::*;

use vitrine_node::config::{Config, ConfigError};

/// Refuses lines that would be misread on this system. Redis's rules are made for it, so there are none.
pub fn check_lines(_text: &str) -> Result<(), ConfigError> {
    Ok(())
}

/// Refuses a configuration that needs what this system lacks. It lacks nothing.
pub fn check_config(_config: &Config) -> Result<(), ConfigError> {
    Ok(())
}

/// The text of an error: that of `strerror`, as in Redis.
pub fn error_text(error: &std::io::Error) -> String {
    error.to_string()
}
