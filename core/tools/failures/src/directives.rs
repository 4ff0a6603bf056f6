//! What a server's directives mean, and how they are written.

use vitrine_core::config::Config;
use vitrine_core::config::text::quote;

/// The directive that has one line for each class of clients.
pub const BUFFER_LIMIT: &str = "client-output-buffer-limit";

/// Returns whether the eviction policy may also remove keys without a TTL.
pub fn evicts_any_key(config: &Config) -> bool {
    config.maxmemory_policy.name().starts_with("allkeys")
}

/// Returns the command that triggers a server's usual background save or AOF rewrite. Returns `None` without
/// persistence.
pub fn save_command(config: &Config) -> Option<&'static str> {
    if config.appendonly { Some("BGREWRITEAOF") } else { (!config.save.is_empty()).then_some("BGSAVE") }
}

/// Returns a value as one word of a command or a configuration line.
pub fn word(value: &str) -> String {
    let is_plain =
        !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if is_plain { value.into() } else { quote(value.as_bytes()) }
}

/// Returns a line of redis.conf. A buffer limit has several words, so it is not quoted.
pub fn conf_line(directive: &str, value: &str) -> String {
    format!("{directive} {}", if directive == BUFFER_LIMIT { value.into() } else { word(value) })
}
