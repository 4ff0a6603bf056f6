//! Rules of a user, and those that ACL LIST shows. The latter may be refused, as by Redis: a pattern that ends with a bracket ends a selector.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

vitrine_fuzz::fuzz_target!(|rules: &[u8]| {
    Server::ask_again(&[b"ACL", b"DELUSER", b"u"]);
    let mut command: Vec<&[u8]> = vec![b"ACL", b"SETUSER", b"u"];
    command.extend(rules.split(|byte| *byte == b'\n'));
    if Server::ask_again(&command) != b"+OK\r\n" {
        return;
    }
    let users = Server::ask_again(&[b"ACL", b"LIST"]);
    let line = users.split(|byte| *byte == b'\n').find(|line| line.starts_with(b"user u "));
    let line = line.and_then(|line| line.strip_suffix(b"\r")).expect("the user is there").to_vec();
    let mut again: Vec<&[u8]> = vec![b"ACL", b"SETUSER", b"u", b"reset"];
    again.extend(line[b"user u ".len()..].split(|byte| *byte == b' '));
    Server::ask_again(&again);
});
