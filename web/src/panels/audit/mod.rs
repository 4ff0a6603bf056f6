//! "What breaks this setup?": the dialog with the report of a failure audit. The audit itself is `vitrine_audit`.

mod findings;
mod grid;
mod layout;
pub mod requests;
pub mod script;
pub mod view;
