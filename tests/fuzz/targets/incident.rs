//! The text of an on-call incident, and the links that a teacher pastes.
#![cfg_attr(fuzzing, no_main)]

use vitrine_protocol::on_call::incident::Incident;
use vitrine_protocol::on_call::table::attempts_in;

vitrine_fuzz::fuzz_target!(|text: &str| {
    let _ = (Incident::parse(text, 0), attempts_in(text));
});
