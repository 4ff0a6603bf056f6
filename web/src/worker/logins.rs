//! Finds logins in a node's redis.conf and `aclfile`, and tells the visitor how to log in.

use crate::protocol::model::{Login, Logins};
use std::collections::BTreeMap;
use vitrine_core::config::text::split_args;
use vitrine_core::sim::World;
use vitrine_core::sim::setup::CONF_PATH;
use vitrine_files::login::{password_in, password_of};

/// What the rules of a `user` line come to. Selectors are not read.
#[derive(Default)]
struct User {
    is_on: bool,
    needs_no_password: bool,
    /// The passwords that are written in full, not as a hash.
    passwords: Vec<String>,
    /// Whether CLUSTER MEET and its like are allowed.
    may_manage: bool,
    has_all_commands: bool,
    has_all_keys: bool,
}

impl User {
    fn of(rules: &[String]) -> User {
        let mut user = User::default();
        for rule in rules {
            match rule.to_ascii_lowercase().as_str() {
                "on" => user.is_on = true,
                "off" => user.is_on = false,
                "reset" => user = User::default(),
                "nopass" => (user.needs_no_password, user.passwords) = (true, Vec::new()),
                "resetpass" => (user.needs_no_password, user.passwords) = (false, Vec::new()),
                "+@all" | "allcommands" => (user.may_manage, user.has_all_commands) = (true, true),
                "+@admin" | "+@dangerous" | "+cluster" => user.may_manage = true,
                "-@all" | "nocommands" | "-@admin" | "-@dangerous" | "-cluster" => {
                    (user.may_manage, user.has_all_commands) = (false, false);
                }
                "~*" | "allkeys" => user.has_all_keys = true,
                "resetkeys" => user.has_all_keys = false,
                _ => match rule.split_at_checked(1) {
                    Some((">", password)) => {
                        user.needs_no_password = false;
                        user.passwords.push(password.to_owned());
                    }
                    Some(("<", password)) => user.passwords.retain(|other| other != password),
                    Some(("#", _)) => user.needs_no_password = false,
                    Some(("-", _)) => user.has_all_commands = false,
                    _ => {}
                },
            }
        }
        user
    }

    /// A password that works. A user who needs none takes any.
    fn password(&self) -> Option<&str> {
        let any = self.needs_no_password.then_some("nopass");
        self.passwords.last().map(String::as_str).or(any).filter(|_| self.is_on)
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// The logins in a configuration. `read` gives a file of the node by its path, and `password` is the default user's.
fn found(conf: &str, read: impl Fn(&str) -> Option<Vec<u8>>, password: Option<&str>) -> Logins {
    let words = |line: &str| -> Option<Vec<String>> {
        Some(split_args(line.as_bytes())?.iter().map(|word| text(word)).collect())
    };
    let lines: Vec<Vec<String>> = conf.lines().filter_map(words).collect();
    let is = |line: &[String], name: &str| line.len() > 1 && line[0].eq_ignore_ascii_case(name);
    let value = |name: &str| {
        lines.iter().rfind(|line| is(line, name)).map_or_else(String::new, |line| line[1].clone())
    };
    let path = Some(value("aclfile")).filter(|path| !path.is_empty());
    let file = text(&path.and_then(|path| read(path.trim_start_matches("./"))).unwrap_or_default());
    // An `aclfile` knows no quotes.
    let in_file: Vec<Vec<String>> =
        file.lines().map(|line| line.split_whitespace().map(str::to_owned).collect()).collect();
    let rules = lines.iter().chain(&in_file).filter(|line| is(line, "user"));
    let mut users: BTreeMap<&str, User> =
        rules.map(|line| (line[1].as_str(), User::of(&line[2..]))).collect();
    let default = users.remove("default");
    let is_open =
        password.is_none() && default.as_ref().is_none_or(|user| user.is_on && user.needs_no_password);
    let is_known = is_open || (password.is_some() && default.as_ref().is_none_or(|user| user.is_on));
    let as_default = is_known.then(|| Login::with_password(password.unwrap_or_default()));
    let managers = users.iter().filter(|(_, user)| user.may_manage && user.password().is_some());
    let best = managers.rev().max_by_key(|(_, user)| (user.has_all_keys, user.has_all_commands));
    let named = best.and_then(|(name, user)| {
        Some(Login { user: (*name).to_owned(), password: user.password()?.to_owned() })
    });
    let client = as_default.or_else(|| named.clone()).unwrap_or_default();
    let operator =
        named.filter(|_| default.is_some_and(|user| !user.may_manage)).unwrap_or_else(|| client.clone());
    let replica = Login { user: value("masteruser"), password: value("masterauth") };
    Logins { is_needed: !is_open, client, operator, replica }
}

/// The logins of a node that has not started yet. `read` gives one of its files by its path.
pub fn logins_in(conf: &str, read: impl Fn(&str) -> Option<Vec<u8>>) -> Logins {
    found(conf, &read, password_in(conf, &read).as_deref())
}

/// The logins of a node of a world.
pub fn logins_of(world: &World, node: u32) -> Logins {
    let read = |path: &str| world.read_file(world.name_of_host(node), path);
    found(&text(&read(CONF_PATH).unwrap_or_default()), read, password_of(world, node).as_deref())
}

/// How to log in at the terminals, if that is needed. It has no password, because the page may be on a projector.
pub fn hint(logins: &Logins) -> Option<String> {
    let auth = match logins.client.user.as_str() {
        _ if logins.client.is_empty() => "AUTH USER PASSWORD".to_owned(),
        "" => "AUTH PASSWORD".to_owned(),
        user => format!("AUTH {user} PASSWORD"),
    };
    logins.is_needed.then(|| {
        format!(
            "The nodes need a login: type {auth} first, with the password from your files. \
             It lasts until the terminal turns to another node. :each> {auth} logs in all nodes' own tabs, which stay with their nodes."
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_operator_is_the_user_with_most_rights_whose_password_is_known() {
        let others =
            "user shop on >s ~* +@all -@dangerous\nuser old off >o ~* +@all\nuser hashed on #ab ~* +@all\n";
        let admin = "user ops on >p +cluster\nuser root on >gone >r <gone ~* +@all\n";
        for (rules, more, client, operator, is_needed) in [
            ("on nopass ~* +@all", admin, "/", "/", false),
            ("on >d ~* +@all", admin, "/d", "/d", true),
            ("on >d ~* +@read", admin, "/d", "root/r", true),
            ("on nopass ~* +@read", admin, "/", "root/r", false),
            ("off >d ~* +@all", admin, "root/r", "root/r", true),
            ("on #ab ~* +@all", admin, "root/r", "root/r", true),
            ("off", "", "/", "/", true),
        ] {
            let users = format!("user default {rules}\n{others}{more}");
            let in_file = logins_in("aclfile ./users.acl", |path| {
                (path == "users.acl").then(|| users.clone().into_bytes())
            });
            assert_eq!(in_file, logins_in(&users, |_| None));
            let shown = |login: &Login| format!("{}/{}", login.user, login.password);
            assert_eq!(
                (&*shown(&in_file.client), &*shown(&in_file.operator), in_file.is_needed),
                (client, operator, is_needed),
                "{rules}"
            );
        }
    }
}
