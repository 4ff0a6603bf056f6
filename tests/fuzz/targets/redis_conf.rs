//! A redis.conf, and what CONFIG GET shows of it.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

vitrine_fuzz::fuzz_target!(|text: &str| {
    if let Some(mut server) = Server::start(text, &[]) {
        server.ask(&[b"CONFIG", b"GET", b"*"]);
    }
});
