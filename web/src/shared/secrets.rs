//! Commands without their passwords, for what the page says by itself. It may be on a projector.

use super::words::split_args;
use vitrine_core::resp::{encode_command, show_requests};

/// What stands in place of a password.
pub const MASK: &str = "***";
/// The words that a password follows in CONFIG SET, in SENTINEL and in the options of redis-cli.
const BEFORE_PASSWORD: [&str; 11] = [
    "requirepass",
    "masterauth",
    "primaryauth",
    "auth-pass",
    "sentinel-pass",
    "tls-key-file-pass",
    "tls-client-key-file-pass",
    "-a",
    "-u",
    "--pass",
    "--cluster-from-pass",
];

/// The words of a line. If its quotes do not close, the first open quote takes the rest.
fn words_of(line: &str) -> Vec<Vec<u8>> {
    split_args(line).unwrap_or_else(|_| {
        let (before, rest) = line.split_at(line.find(['"', '\'']).unwrap_or(line.len()));
        before.split_whitespace().chain([rest]).map(|word| word.as_bytes().to_vec()).collect()
    })
}

/// Where the name of the command stands: redis-cli takes a count before it.
fn first(words: &[Vec<u8>]) -> usize {
    usize::from(words.len() > 1 && words[0].iter().all(u8::is_ascii_digit))
}

/// Whether a line for redis-cli is AUTH.
pub fn is_login(line: &str) -> bool {
    let words = words_of(line);
    words.get(first(&words)).is_some_and(|word| word.eq_ignore_ascii_case(b"auth"))
}

/// A line for redis-cli with [`MASK`] in place of its passwords. A line without any stays as it is.
pub fn masked(line: &str) -> String {
    let words = words_of(line);
    let is = |at: usize, names: &[&str]| {
        words.get(at).is_some_and(|word| names.iter().any(|name| word.eq_ignore_ascii_case(name.as_bytes())))
    };
    let first = first(&words);
    // `redis-cli --cluster call` has another command in it.
    let is_tool = is(first, &["redis-cli", "--cluster"]);
    let has_login = is_tool || is(first, &["auth", "hello", "migrate"]);
    let has_settings = is_tool || is(first, &["config", "sentinel"]);
    let has_rules = is_tool || is(first, &["acl"]);
    let mut shown: Vec<&[u8]> = Vec::new();
    for (at, word) in words.iter().enumerate() {
        let follows = |names: &[&str]| at > 0 && is(at - 1, names);
        if has_login && follows(&["auth", "auth2"]) {
            shown.push(MASK.as_bytes());
            break;
        }
        let is_rule = has_rules && word.first().is_some_and(|sign| b"><#!".contains(sign));
        let is_setting = has_settings && follows(&BEFORE_PASSWORD) && !is(first + 1, &["get"]);
        shown.push(if is_rule || is_setting { MASK.as_bytes() } else { word });
    }
    if shown == words {
        return line.to_owned();
    }
    let mut request = Vec::new();
    encode_command(&mut request, &shown);
    show_requests(&request).concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_are_masked_and_nothing_else() {
        for (line, shown) in [
            ("2 auth ann pw", "2 auth ***"),
            ("AUTH \"p w", "AUTH ***"),
            ("HELLO 3 AUTH ann pw", "HELLO 3 AUTH ***"),
            ("MIGRATE h 1 k 0 5 AUTH2 ann pw", "MIGRATE h 1 k 0 5 AUTH2 ***"),
            ("config set requirepass 'p w' hz 5", "config set requirepass *** hz 5"),
            ("SENTINEL SET m auth-pass pw", "SENTINEL SET m auth-pass ***"),
            ("ACL SETUSER ann on >pw ~*", "ACL SETUSER ann on *** ~*"),
            ("redis-cli --user ann -a pw --cluster check x", "redis-cli --user ann -a *** --cluster check x"),
        ] {
            assert_eq!(masked(line), shown);
        }
        for line in ["", "SET  auth \"a b\"", "CONFIG GET masterauth hz", "SET a \"open"] {
            assert_eq!(masked(line), line);
        }
    }
}
