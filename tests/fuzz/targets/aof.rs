//! An append-only file.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

const MANIFEST: &[u8] = b"file appendonly.aof.1.incr.aof seq 1 type i\n";

vitrine_fuzz::fuzz_target!(|bytes: &[u8]| {
    let files = [
        ("appendonlydir/appendonly.aof.manifest", MANIFEST),
        ("appendonlydir/appendonly.aof.1.incr.aof", bytes),
    ];
    if let Some(mut server) = Server::start("appendonly yes\n", &files) {
        server.ask(&[b"DBSIZE"]);
    }
});
