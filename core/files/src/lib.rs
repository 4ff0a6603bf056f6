//! Files in and out: what people bring to a cluster, and what they take away from it. Nothing here needs a browser.

mod features;
pub mod gaps;
pub mod incoming;
pub mod login;
pub mod outgoing;
pub mod path;
pub mod pod_start;
pub mod readiness;
pub mod redact;
pub mod release;
pub mod transcript;
pub mod word_list;

use vitrine_shell as shell;
