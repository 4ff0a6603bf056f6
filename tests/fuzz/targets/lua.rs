//! The text of a script, and of a library with a function.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

vitrine_fuzz::fuzz_target!(|text: &[u8]| {
    if let Some(mut server) = Server::start("busy-reply-threshold 1\n", &[]) {
        server.ask(&[b"EVAL", text, b"1", b"key", b"value"]);
        server.ask(&[b"FUNCTION", b"LOAD", &[b"#!lua name=l\n", text].concat()]);
        server.ask(&[b"FCALL", b"f", b"1", b"key", b"value"]);
    }
});
