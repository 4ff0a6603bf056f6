//! The commands and replies that redis-cli treats specially: its login, cluster redirects, and streams.

use std::fmt;
use vitrine_node::resp::Value;

/// A command and its arguments.
pub type Command = Vec<Vec<u8>>;

pub fn command_of<S: AsRef<[u8]>>(words: impl IntoIterator<Item = S>) -> Command {
    words.into_iter().map(|word| word.as_ref().to_vec()).collect()
}

fn is_one_of(names: &str, name: &[u8]) -> bool {
    names.split(' ').any(|known| known.as_bytes().eq_ignore_ascii_case(name))
}

/// Returns true if redis-cli exits at this command, and does not send it.
pub fn is_quit(name: impl AsRef<[u8]>) -> bool {
    is_one_of("quit exit", name.as_ref())
}

/// Returns true if after this command, redis-cli prints what the server sends until it is stopped.
pub fn is_streaming(name: impl AsRef<[u8]>) -> bool {
    is_one_of("subscribe psubscribe ssubscribe monitor sync psync", name.as_ref())
}

/// Returns what redis-cli sends on each new connection: `AUTH` if it has a password, and then `SELECT`.
pub fn setup_commands(
    user: Option<&str>,
    password: Option<&str>,
    database: Option<&str>,
) -> Vec<Vec<String>> {
    let login = password.map(|password| ["AUTH"].into_iter().chain(user).chain([password]).collect());
    let select = database.filter(|database| *database != "0").map(|database| vec!["SELECT", database]);
    login.into_iter().chain(select).map(|words| words.into_iter().map(str::to_owned).collect()).collect()
}

/// A `MOVED` or `ASK` reply. It displays as the line that `redis-cli -c` prints when it reads commands.
pub struct Redirect {
    /// The next command must be preceded by `ASKING`.
    pub is_ask: bool,
    slot: String,
    /// Empty if it is the host that has replied.
    pub host: String,
    pub port: Option<u16>,
}

impl Redirect {
    pub fn of(reply: &Value) -> Option<Redirect> {
        let error = String::from_utf8_lossy(reply.as_error()?);
        let [kind @ ("MOVED" | "ASK"), slot, address] = error.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let (host, port) = address.rsplit_once(':').unwrap_or_default();
        Some(Redirect {
            is_ask: kind == "ASK",
            slot: slot.into(),
            host: host.into(),
            port: super::port_of(port),
        })
    }
}

impl fmt::Display for Redirect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "-> Redirected to slot [{}] located at {}:{}", self.slot, self.host, self.port.unwrap_or(0))
    }
}
