//! A dump.rdb, whose checksum is not looked at.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

vitrine_fuzz::fuzz_target!(|bytes: &[u8]| {
    if let Some(mut server) = Server::start("rdbchecksum no\n", &[("dump.rdb", bytes)]) {
        server.ask(&[b"DEBUG", b"DIGEST"]);
    }
});
