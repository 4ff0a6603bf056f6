//! What one run measured. These are plain values, which can move between threads.

use crate::case::Case;
use crate::cause::Cause;
use vitrine_core::sim::kubernetes::Addresses;
use vitrine_core::sim::model::Gap;
use vitrine_core::sim::model::RecordedOp;
use vitrine_report::NodeId;
use vitrine_report::audit::FailureEffect;

/// Actions with their virtual times.
pub type Script = Vec<RecordedOp>;

/// The damage of a run, or of one of its causes. The fields are in order of severity.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Harm {
    /// A shard has lost most of its data, and not just its latest writes.
    pub is_data_lost: bool,
    /// The setup does not recover by itself.
    pub needs_operator: bool,
    /// The outage lasted until the failure ended, or beyond.
    pub is_open: bool,
    /// The number of acknowledged writes that were lost.
    pub lost: u64,
    /// The longest time in which a shard accepted no writes.
    pub outage_us: u64,
}

impl Harm {
    /// Returns the worse of each figure.
    pub fn worst(self, other: Harm) -> Harm {
        Harm {
            is_data_lost: self.is_data_lost || other.is_data_lost,
            needs_operator: self.needs_operator || other.needs_operator,
            is_open: self.is_open || other.is_open,
            lost: self.lost.max(other.lost),
            outage_us: self.outage_us.max(other.outage_us),
        }
    }

    /// Returns the most severe outcome that applies.
    pub fn outcome(self) -> FailureEffect {
        if self.is_data_lost {
            FailureEffect::DataLost
        } else if self.needs_operator {
            FailureEffect::NeedsOperator
        } else if self.lost > 0 {
            FailureEffect::WritesLost
        } else if self.outage_us > 0 {
            FailureEffect::Outage
        } else {
            FailureEffect::Survived
        }
    }
}

/// One thing that went wrong in a run.
#[derive(Clone, Debug)]
pub struct Symptom {
    pub cause: Cause,
    /// A sentence with the evidence.
    pub why: String,
    pub harm: Harm,
    /// The shard whose probe a scenario needs.
    pub shard: Option<usize>,
    /// The node that has the problem, if it shows without any failure.
    pub node: Option<NodeId>,
    /// The virtual time at which `proof` holds.
    pub at_us: u64,
    /// Conditions for `expect`. A condition on an error is preceded by the kubectl command that causes it.
    pub proof: Vec<String>,
}

impl Symptom {
    pub fn new(cause: Cause, why: String, at_us: u64) -> Symptom {
        Symptom { cause, why, harm: Harm::default(), shard: None, node: None, at_us, proof: Vec::new() }
    }
}

/// The result of one failure with one seed.
#[derive(Clone, Debug, Default)]
pub struct Measurement {
    pub harm: Harm,
    pub symptoms: Vec<Symptom>,
    /// What the run did after the baseline.
    pub script: Script,
    /// When the probes started.
    pub start_us: u64,
    /// What the pods have done that is not simulated.
    pub gaps: Vec<Gap>,
    /// The checks that apply but could not be made, each as a sentence for the report.
    pub not_tried: Vec<String>,
    /// Which addresses new pods got, if the run has chosen that.
    pub addresses: Option<Addresses>,
    /// Its failure and its seed.
    pub origin: Option<(Case, u32)>,
}
