//! Bytes of a client.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

vitrine_fuzz::fuzz_target!(|bytes: &[u8]| {
    if let Some(mut server) = Server::start("client-output-buffer-limit normal 1mb 0 0\n", &[]) {
        server.send(bytes);
    }
});
