//! JSON for cjson. What it writes it reads again.
#![cfg_attr(fuzzing, no_main)]

use vitrine_fuzz::Server;

const SCRIPT: &[u8] = b"local text = cjson.encode(cjson.decode(ARGV[1])) cjson.decode(text) return text";

vitrine_fuzz::fuzz_target!(|text: &[u8]| {
    Server::ask_again(&[b"EVAL", SCRIPT, b"0", text]);
});
