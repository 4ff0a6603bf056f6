//! The configuration of a node: what is in force, what would be without a redis.conf, its users, and the file itself.

use crate::panels::question::Question;
use crate::worker::engine::Engine;
use serde::{Deserialize, Serialize};
use vitrine_core::config::table::flags;
use vitrine_core::config::{Config as Settings, directives, get};
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_core::sim::users::UserView;

/// How a node is configured.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Config {
    /// The node's name.
    pub node: String,
}

/// A node's configuration.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Configuration {
    /// What is in force, what differs from its default first; nothing while the process does not run.
    pub in_force: Vec<Directive>,
    /// The users, by name; nothing while the process does not run.
    pub users: Vec<UserView>,
    /// The text of redis.conf on the disk.
    pub file: String,
    /// A Sentinel has no CONFIG command, and its file is sentinel.conf.
    pub is_sentinel: bool,
}

/// A directive of redis.conf.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Directive {
    /// As CONFIG GET names it.
    pub name: String,
    /// Its value now.
    pub value: String,
    /// Its value where redis.conf does not name it.
    pub usual: String,
    /// Whether CONFIG SET cannot change it.
    pub fixed: bool,
    /// What it is for.
    pub about: String,
}

impl Directive {
    /// Whether it differs from its default.
    pub fn changed(&self) -> bool {
        self.value != self.usual
    }
}

impl Question for Config {
    type Answer = Configuration;

    fn answer(self, engine: &Engine) -> Result<Configuration, String> {
        let world = engine.world();
        let file = world
            .read_file(&self.node, CONF_PATH)
            .ok_or_else(|| format!("There is no node {}.", self.node))?;
        let mut in_force = Vec::new();
        if let Some(node) = world.node(&self.node) {
            let usual = Settings::default();
            let all = directives().filter(|directive| !directive.has(flags::HIDDEN));
            in_force.extend(all.map(|directive| Directive {
                name: directive.name.to_owned(),
                value: value(node.config(), directive.name),
                usual: value(&usual, directive.name),
                fixed: directive.has(flags::IMMUTABLE),
                about: directive.about.trim().to_owned(),
            }));
            in_force.sort_by(|a, b| (!a.changed(), &a.name).cmp(&(!b.changed(), &b.name)));
        }
        Ok(Configuration {
            in_force,
            is_sentinel: world.sentinels().any(|index| world.name_of_host(index) == self.node),
            users: world.users(&self.node).unwrap_or_default(),
            file: String::from_utf8_lossy(&file).into_owned(),
        })
    }
}

/// What CONFIG GET says of one directive.
fn value(settings: &Settings, name: &str) -> String {
    let found = get(settings, &[name.as_bytes()]).into_iter().next();
    found.map_or_else(String::new, |(_, value)| String::from_utf8_lossy(&value).into_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::panels::config::rules;
    use crate::panels::tests::{formed, told, typed};

    #[test]
    fn users_are_told_even_if_nobody_may_log_in() {
        let mut engine = formed();
        let users = |engine: &mut Engine| told(engine, Config { node: "A1".into() }).unwrap().users;
        let before = users(&mut engine);
        let [default] = &before[..] else { panic!("{before:?}") };
        assert_eq!((default.name.as_str(), default.is_on), ("default", true));
        assert_eq!(default.line, "user default on nopass ~* &* +@all");
        assert_eq!(rules::allowed(&default.allows[0], false), "May do everything.");

        let lines = ["ACL SETUSER ann on >secret ~cart:* +@read (~log:* +append)", "ACL SETUSER default off"];
        typed(&mut engine, &lines.map(|line| format!(":A1> {line}")).each_ref().map(String::as_str));
        let after = users(&mut engine);
        let [ann, default] = &after[..] else { panic!("{after:?}") };
        assert!(!default.is_on && rules::login(default).starts_with("Nobody"), "{default:?}");
        assert_eq!(rules::login(ann), "Logging in needs the password.");
        let may: Vec<String> =
            ann.allows.iter().enumerate().map(|(at, allowed)| rules::allowed(allowed, at > 0)).collect();
        assert_eq!(may[0], "May run only read commands, on keys like cart:* and no channels.");
        assert_eq!(may[1], "Also may run only APPEND, on keys like log:* and no channels.");
    }
}
