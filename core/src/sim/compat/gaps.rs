//! Gaps are stored as comments in a node's configuration, so stored clusters, scenarios and links keep them.

use crate::sim::compat::manifest::{ACCEPT_GAPS, accepts_gaps};
use crate::sim::compat::setup::Setup;
use crate::sim::compat::startup;
use crate::sim::model::gaps::{Gap, GapKind, Gaps};
use vitrine_collections::OrderBy;

/// How every line that this module reads or writes starts.
const MARK: &str = "# vitrine: ";
const GAP: &str = "gap: ";
const REJECTED: &str = "rejected: ";
const GUESSED: &str = "settings are guessed";
/// How many gaps a configuration lists. One is enough to prevent a pass, and links must stay short.
const LISTED_MAX: usize = 40;
/// The maximum length of a listed gap, in characters.
const TEXT_LEN_MAX: usize = 1000;

/// Whether a line of a configuration records or accepts gaps, or marks what returns at every start.
pub fn is_comment(line: &str) -> bool {
    let Some(rest) = line.trim().strip_prefix(MARK) else { return false };
    line.starts_with(startup::MARK)
        || rest.starts_with(GAP)
        || rest.starts_with(REJECTED)
        || rest == GUESSED
        || line.trim() == ACCEPT_GAPS
}

#[doc(hidden)]
impl Gaps {
    /// Returns false if a scenario or a saved cluster cannot have gaps. That saves building its world to find out.
    pub fn may_be_in(text: &str) -> bool {
        text.contains(MARK) || text.contains("kubernetes")
    }

    pub(crate) fn in_setups(setups: &[&Setup]) -> Gaps {
        let mut gaps = Gaps::default();
        setups
            .iter()
            .flat_map(|setup| &setup.nodes)
            .filter(|node| node.conf.contains(MARK))
            .for_each(|node| gaps.read(&node.conf));
        gaps
    }

    /// Adds the gaps that configuration files record, and accepts all gaps if one of the files says so.
    pub fn add_files<'a>(&mut self, confs: impl Iterator<Item = &'a str>) {
        let mut is_accepted = false;
        for conf in confs {
            self.read(conf);
            is_accepted |= accepts_gaps(conf);
        }
        if is_accepted {
            self.accept();
        }
    }

    fn read(&mut self, conf: &str) {
        for line in conf.lines().filter_map(|line| line.trim().strip_prefix(MARK)) {
            self.has_guessed_settings |= line == GUESSED;
            let rejected = line.strip_prefix(REJECTED).map(|text| Gap::new(GapKind::Rejected, text));
            let gap = rejected.or(line.strip_prefix(GAP).map(Gap::omitted));
            self.open.extend(gap.filter(|gap| !gap.is_among(&self.open)));
        }
    }

    /// Records those that a setup lacks in the configuration of its first node.
    pub fn keep_in(&self, setup: &mut Setup) {
        let new = self.clone().without(&Gaps::in_setups(&[setup]));
        setup.nodes.iter_mut().take(1).for_each(|node| new.write(&mut node.conf));
    }

    /// Appends the open gaps to a configuration.
    pub fn write(&self, conf: &mut String) {
        let mut listed: Vec<&Gap> = self.open.iter().collect();
        listed.order_by_key(|gap| gap.kind != GapKind::Rejected);
        let line = |gap: &Gap| {
            // A file name may have a line break, which would end the comment.
            let text = gap.text.chars().take(TEXT_LEN_MAX).map(|c| if c.is_control() { ' ' } else { c });
            if gap.kind == GapKind::Rejected { REJECTED } else { GAP }.chars().chain(text).collect::<String>()
        };
        let more = listed.len().saturating_sub(LISTED_MAX);
        let lines = (listed.into_iter().take(LISTED_MAX).map(line))
            .chain((more > 0).then(|| format!("{GAP}Gaps that are not listed: {more}.")))
            .chain(self.has_guessed_settings.then(|| GUESSED.to_owned()));
        lines.for_each(|line| super::push_line(conf, MARK, &line));
    }
}
