//! MessagePack for cmsgpack.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

const SCRIPT: &[u8] = b"return cmsgpack.pack(cmsgpack.unpack(ARGV[1]))";

vitrine_fuzz::fuzz_target!(|bytes: &[u8]| {
    Server::ask_again(&[b"EVAL", SCRIPT, b"0", bytes]);
});
