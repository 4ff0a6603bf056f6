//! Requests about the failure audit (docs/AUDIT.md).

use serde::{Deserialize, Serialize};
use vitrine_data::audit::Options;

/// A request about an audit. The page numbers its own audits, so that it can ignore news of an earlier one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum AuditRequest {
    /// Audits a copy of the world, once that has started. Returns [`crate::Answer::Audit`].
    Start {
        id: u32,
        options: Options,
        /// `None` for a script. The page's audit cancels its previous one, goes before those of scripts, and
        /// reports progress with [`crate::FromWorker::Audit`].
        number: Option<u32>,
        /// A shared run. The world at its end is audited instead.
        link: Option<String>,
    },
    /// Returns [`crate::Answer::Text`]: the URL fragment of a link to this world, without its secrets.
    Link { id: u32 },
    /// Stops the page's audit, which then returns its report so far.
    Stop,
    /// Returns [`crate::Answer::Bool`]: whether this world is still as that audit found it.
    IsCurrent { id: u32, number: u32 },
}
