//! redis-cli, and the command line and configuration files of redis-server. Both also stand for Valkey's programs.

mod cli;
mod conf;
mod format;
mod options;
mod protocol;
mod server;

pub use cli::{Client, Diagnostic, Feature, Mode, Reply, redis_cli};
pub use conf::{ConfFiles, ConfLine, ConfLoader};
pub use format::Format;
pub use options::{Invocation, Refusal, port_of};
pub use protocol::{Command, Redirect, command_of, is_quit, is_streaming, setup_commands};
pub use server::{Directive, Query, ServerCall, lines_of_arguments};
