//! The password of the default user, as far as a node's files tell it.

use vitrine_core::config::text::split_args;
use vitrine_core::sim::World;
use vitrine_core::sim::setup::CONF_PATH;

/// The lines of a redis.conf, each as its words.
struct Lines(Vec<Vec<Vec<u8>>>);

impl Lines {
    fn of(conf: &str) -> Lines {
        Lines(conf.lines().filter_map(|line| split_args(line.as_bytes())).collect())
    }

    /// The lines of a directive, the last first.
    fn all(&self, name: &'static str) -> impl Iterator<Item = &Vec<Vec<u8>>> {
        self.0.iter().rev().filter(|words| words.len() > 1 && words[0].eq_ignore_ascii_case(name.as_bytes()))
    }

    fn value(&self, name: &'static str) -> Option<&[u8]> {
        self.all(name).next().map(|words| &words[1][..]).filter(|value| !value.is_empty())
    }

    fn password(&self, read: impl FnOnce(&str) -> Option<Vec<u8>>) -> Option<String> {
        let acl_file = self.value("aclfile").and_then(|path| read(text(path).trim_start_matches("./")));
        let default = self.all("user").find(|words| words[1] == b"default");
        let in_rules = || default?.iter().rev().find_map(|rule| rule.strip_prefix(b">"));
        // An ACL may have only a hash, or its file is not at hand. Without `masteruser`, replicas log in as the default user.
        let has_acl = default.is_some() || self.value("aclfile").is_some();
        let of_replicas =
            || self.value("masterauth").filter(|_| has_acl && self.value("masteruser").is_none());
        // The file is loaded after the configuration, and replaces the default user.
        let in_file = acl_file.as_deref().and_then(password_in_acl_file);
        in_file.or(self.value("requirepass")).or_else(in_rules).or_else(of_replicas).map(text)
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The last password of the default user in an `aclfile`. Such a file knows no quotes.
fn password_in_acl_file(file: &[u8]) -> Option<&[u8]> {
    let rules = file
        .split(|&byte| byte == b'\n')
        .find_map(|line| line.trim_ascii().strip_prefix(b"user default "))?;
    rules.rsplit(|&byte| byte == b' ').find_map(|rule| rule.strip_prefix(b">"))
}

/// The password with which a client logs in; `None` if the files show none. `read` gives a file of the node by its path.
pub fn password_in(conf: &str, read: impl FnOnce(&str) -> Option<Vec<u8>>) -> Option<String> {
    Lines::of(conf).password(read)
}

/// The same for a node of a world. A `requirepass` that was changed while it runs counts before its files.
pub fn password_of(world: &World, node: u32) -> Option<String> {
    let read = |path: &str| world.read_file(world.name_of_host(node), path);
    let lines = Lines::of(&text(&read(CONF_PATH)?));
    match world.node_at(node).map(|running| running.config().requirepass.as_deref()) {
        Some(changed) if changed != lines.value("requirepass") => changed.map(text),
        _ => lines.password(read),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use vitrine_core::sim::Scenario;

    #[test]
    fn the_password_is_found_where_an_acl_has_it() {
        let read = |path: &str| {
            (path == "own.acl")
                .then(|| b"user defaults on >other\r\nuser default on >it's ~* +@all\r\n".to_vec())
        };
        for (conf, password) in [
            ("port 6379\nappendonly yes\n", None),
            ("requirepass 'a b'", Some("a b")),
            (r#"requirepass "a\"b""#, Some("a\"b")),
            ("requirepass old\n  RequirePass  \"new 1\"", Some("new 1")),
            ("user shop on >other\nuser default on >own ~* +@all", Some("own")),
            ("aclfile users.acl\nmasterauth own", Some("own")),
            ("aclfile users.acl\nmasteruser copy\nmasterauth other", None),
            ("aclfile ./own.acl", Some("it's")),
            ("aclfile own.acl\nrequirepass ignored", Some("it's")),
            ("masterauth other", None),
        ] {
            assert_eq!(password_in(conf, read).as_deref(), password, "{conf}");
        }
    }

    #[test]
    fn a_node_takes_the_password_that_is_found() {
        let head = "vitrine 1\nnodes A1\nconf A1 \"port 7001\\nrequirepass ignored\\naclfile users.acl\"\n\
                    file A1 users.acl text \"user default on >it's ~* +@all\\n\"\nrun for 1s\nA1> AUTH \"it's\"\nexpect ok\n";
        for (then, password) in [("", "it's"), ("A1> CONFIG SET requirepass new\nexpect ok\n", "new")] {
            let (world, outcome) = Scenario::parse(&format!("{head}{then}")).unwrap().run(u64::MAX).unwrap();
            assert!(outcome.is_ok(), "{outcome:?}");
            assert_eq!(password_of(&world, 0).as_deref(), Some(password));
        }
    }
}
