//! Files in and out: what people bring to a cluster, and what they take away from it. Nothing here needs a browser.

mod conf_mount;
mod features;
pub mod gaps;
pub mod incoming;
mod labels;
pub mod login;
pub mod numbers;
pub mod outgoing;
pub mod path;
pub mod pod_start;
pub mod readiness;
pub mod redact;
mod release;
pub mod runbook;
pub mod scale;
pub mod secrets;
mod word_list;
pub mod yielding;

use vitrine_shell as shell;
