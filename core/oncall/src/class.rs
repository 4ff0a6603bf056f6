//! Classes: each student's variant, and results that are verified by replaying them.

pub mod table;

use crate::attempt::{Attempt, GIVE_UP, RESOLVE};
use crate::judge::Figures;
use crate::moves::Effect;
use crate::shift::Shift;
use serde::{Deserialize, Serialize};
use vitrine_core::sim::scenario::engine_hash;
use vitrine_core::sim::trace::TraceHash;
use vitrine_protocol::lesson::text::as_saved;

fn hash(text: &str) -> u64 {
    let mut hash = TraceHash::new(0);
    text.bytes().for_each(|byte| hash.word(byte.into()));
    hash.value()
}

/// Returns the seed of a student's variant. Case and spacing of the name do not matter.
pub fn seed_of(class: &str, learner: &str) -> u64 {
    let name = learner.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase();
    hash(&format!("{class}\n{name}")) % 1_000_000_000
}

/// Returns whether two texts are the same incident, however they were saved.
pub fn is_same_text(a: &str, b: &str) -> bool {
    as_saved(a).trim_end() == as_saved(b).trim_end()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    Resolved,
    GaveUp,
    /// The last report was rejected, or there was none.
    NotResolved,
}

/// What the replay of an attempt showed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replayed {
    pub title: String,
    pub outcome: Outcome,
    /// The first check that failed; empty if none did.
    pub why_not: String,
    pub figures: Figures,
    pub reference: Figures,
    pub hints: usize,
    pub changes: usize,
    /// How often the learner reported the incident as resolved.
    pub reports: usize,
    pub is_other_engine: bool,
}

/// Replays an attempt.
///
/// # Errors
/// Its incident has a mistake, or it exceeds a limit.
pub async fn replay(attempt: Attempt) -> Result<Replayed, String> {
    let is_other_engine = attempt.engine != engine_hash();
    let mut shift = Shift::open(attempt).await?;
    let outcome = match shift.attempt.moves.last().map(String::as_str) {
        Some(GIVE_UP) => Outcome::GaveUp,
        _ if shift.is_over => Outcome::Resolved,
        _ => Outcome::NotResolved,
    };
    let reports = shift.attempt.moves.iter().filter(|line| *line == RESOLVE).count();
    if !shift.is_over {
        shift.perform(GIVE_UP).await?;
    }
    let verdict = shift.verdict.clone().ok_or("The attempt has no verdict.")?;
    Ok(Replayed {
        title: shift.at_alert.incident.title.clone(),
        outcome,
        why_not: verdict.why_not().unwrap_or_default().to_owned(),
        figures: verdict.figures,
        reference: shift.reference().await?.figures,
        hints: shift.hints,
        changes: shift.made.iter().filter(|made| made.effect == Some(Effect::Change)).count(),
        reports,
        is_other_engine,
    })
}
