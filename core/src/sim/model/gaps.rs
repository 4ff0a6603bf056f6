//! The gaps of a deployment, and their acceptance (docs/OPENING.md).

pub use vitrine_node::gap::{Gap, GapKind};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[doc(hidden)]
pub struct Gaps {
    /// The gaps that prevent a pass.
    pub open: Vec<Gap>,
    pub accepted: Vec<Gap>,
    /// Some settings are guesses, so a failure may not be the deployment's. The stored form does not say which gap is the reason.
    pub has_guessed_settings: bool,
}

impl FromIterator<Gap> for Gaps {
    fn from_iter<T: IntoIterator<Item = Gap>>(gaps: T) -> Gaps {
        let open = Vec::from_iter(gaps);
        let has_guessed_settings =
            open.iter().any(|gap| matches!(gap.kind, GapKind::Guessed | GapKind::Runtime));
        Gaps { open, accepted: Vec::new(), has_guessed_settings }
    }
}

impl Gaps {
    pub fn append(&mut self, other: Gaps) {
        self.open.extend(other.open);
        self.accepted.extend(other.accepted);
        self.has_guessed_settings |= other.has_guessed_settings;
    }

    /// Returns what `known` lacks of them.
    pub fn without(mut self, known: &Gaps) -> Gaps {
        self.open.retain(|gap| !gap.is_among(&known.open));
        self.has_guessed_settings &= !known.has_guessed_settings;
        self
    }

    /// Accepts all except the rejected lines.
    pub fn accept(&mut self) {
        self.accepted.extend(self.open.extract_if(.., |gap| gap.kind != GapKind::Rejected));
        self.has_guessed_settings = false;
    }

    /// Returns the first gap that keeps a real server from starting.
    pub fn rejected(&self) -> Option<&Gap> {
        self.open.iter().find(|gap| gap.kind == GapKind::Rejected)
    }

    /// Returns the text of each open gap.
    pub fn texts(&self) -> Vec<String> {
        self.open.iter().map(|gap| gap.text.clone()).collect()
    }

    /// Returns a remark for each accepted gap.
    pub fn remarks(&self) -> impl Iterator<Item = String> {
        self.accepted.iter().map(|gap| format!("Accepted gap: {gap}"))
    }
}
