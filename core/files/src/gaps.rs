//! Gaps: the known differences between imported servers and the real ones. They prevent a pass (docs/OPENING.md).
//!
//! Gaps are comments in a node's configuration, so stored clusters, scenarios and links keep them. They are read
//! from the setup as well as from the disks, so replacing a file does not remove them.

use vitrine_collections::OrderBy;
use vitrine_core::sim::World;
use vitrine_core::sim::kubernetes::accepts_gaps;
use vitrine_core::sim::setup::{CONF_PATH, Setup};
use vitrine_data::Verdict;

/// How every line that this module reads or writes starts.
const MARK: &str = "# vitrine: ";
const GAP: &str = "gap: ";
const REJECTED: &str = "rejected: ";
const GUESSED: &str = "settings are guessed";
/// The line with which a user accepts the gaps, in any node's configuration.
pub const ACCEPT: &str = vitrine_core::sim::kubernetes::ACCEPT_GAPS;
/// How many gaps a configuration lists. One is enough to prevent a pass, and links must stay short.
const LISTED_MAX: usize = 40;
/// The maximum length of a listed gap, in characters.
const TEXT_LEN_MAX: usize = 1000;

/// The gaps of a setup, as sentences without secrets.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Gaps {
    /// The gaps that prevent a pass.
    pub open: Vec<String>,
    /// Those of `open` that keep a real server from starting. They cannot be accepted.
    pub rejected: Vec<String>,
    /// The gaps that the user has accepted.
    pub accepted: Vec<String>,
    /// Some settings are guesses, so a failure may not be the setup's.
    pub has_guessed_settings: bool,
}

/// Why gaps make a check incomplete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// Nothing failed, but a real server would not start.
    Rejected,
    /// Nothing failed, but something was not simulated.
    Open,
    /// The failure may come from guessed settings.
    Guessed,
}

impl Doubt {
    /// Returns the reason and the remedy on the page.
    pub fn text(self) -> String {
        let remedy = format!("Fill them, or add the line `{ACCEPT}` to a node's configuration.");
        match self {
            Doubt::Rejected => {
                "Redis would not start with this configuration. Fix the rejected lines.".into()
            }
            Doubt::Open => format!("Nothing failed, but what you opened has gaps. {remedy}"),
            Doubt::Guessed => {
                format!("What you opened has gaps, so the failures may come from guessed settings. {remedy}")
            }
        }
    }
}

/// Whether a line of a configuration records or accepts gaps, or marks what returns at every start.
pub(crate) fn is_marked(line: &str) -> bool {
    let Some(rest) = line.trim().strip_prefix(MARK) else { return false };
    line.starts_with(vitrine_core::sim::startup::MARK)
        || rest.starts_with(GAP)
        || rest.starts_with(REJECTED)
        || rest == GUESSED
        || line.trim() == ACCEPT
}

/// Returns false if a scenario or a saved cluster cannot have gaps. That saves building its world to find out.
pub fn may_be_in(text: &str) -> bool {
    text.contains(MARK) || text.contains("kubernetes")
}

/// Keeps the gaps of a world's removed nodes in `setup`, which has only its present nodes.
pub fn keep(world: &World, setup: &mut Setup) {
    let mut lost = Gaps::in_setups(&[world.first_setup(), world.setup()]);
    let kept = Gaps::in_setups(&[setup]);
    lost.open.retain(|gap| !kept.open.contains(gap));
    lost.has_guessed_settings &= !kept.has_guessed_settings;
    lost.record(setup);
}

impl Gaps {
    /// Returns the gaps of a world.
    pub fn of(world: &World) -> Gaps {
        let files = world.setup().nodes.iter().filter_map(|node| world.read_file(&node.name, CONF_PATH));
        let files: Vec<String> = files.map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).collect();
        let mut gaps = Gaps::in_setups(&[world.first_setup(), world.setup()]);
        let mut pods = if world.has_pods() { Gaps::of_pods(world) } else { Gaps::default() };
        pods.open.retain(|gap| !gaps.open.contains(gap));
        gaps.append(pods);
        // The manifest is in the first node's configuration.
        let manifest = world.first_setup().nodes.first().filter(|_| world.has_pods());
        gaps.add_files(files.iter().chain(manifest.map(|node| &node.conf)).map(String::as_str));
        gaps
    }

    /// Returns what a manifest lacks, and what its scripts have run so far that is not simulated.
    pub(crate) fn of_pods(world: &World) -> Gaps {
        let known = world.manifest().map_or(&[][..], |manifest| &manifest.gaps);
        // After a skipped command, or without its files, a script may start another server than the real one.
        let is_guess = |gap: &String| {
            !known.contains(gap) || gap.contains("ConfigMap `") || gap.contains("unknown image")
        };
        let open: Vec<String> = world.pod_gaps().cloned().collect();
        Gaps { has_guessed_settings: open.iter().any(is_guess), open, ..Gaps::default() }
    }

    fn in_setups(setups: &[&Setup]) -> Gaps {
        let mut gaps = Gaps::default();
        setups.iter().flat_map(|setup| &setup.nodes).for_each(|node| gaps.read(&node.conf));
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
            let rejected = line.strip_prefix(REJECTED);
            let Some(text) = rejected.or(line.strip_prefix(GAP)) else { continue };
            if !self.open.iter().any(|gap| gap == text) {
                self.open.push(text.into());
                self.rejected.extend(rejected.map(str::to_owned));
            }
        }
    }

    /// Adds other gaps.
    pub fn append(&mut self, other: Gaps) {
        self.open.extend(other.open);
        self.rejected.extend(other.rejected);
        self.accepted.extend(other.accepted);
        self.has_guessed_settings |= other.has_guessed_settings;
    }

    /// Accepts all gaps except the rejected lines.
    pub fn accept(&mut self) {
        self.accepted.extend(self.open.drain(..).filter(|gap| !self.rejected.contains(gap)));
        (self.open, self.has_guessed_settings) = (self.rejected.clone(), false);
    }

    /// Records the open gaps in the configuration of a setup's first node.
    pub fn record(&self, setup: &mut Setup) {
        setup.nodes.iter_mut().take(1).for_each(|node| self.write(&mut node.conf));
    }

    /// Appends the open gaps to a configuration.
    pub(crate) fn write(&self, conf: &mut String) {
        let mut listed: Vec<(bool, &String)> =
            self.open.iter().map(|gap| (self.rejected.contains(gap), gap)).collect();
        listed.order_by_key(|(is_rejected, _)| !is_rejected);
        let line = |(is_rejected, gap): (bool, &String)| {
            // A file name may have a line break, which would end the comment.
            let text = gap.chars().take(TEXT_LEN_MAX).map(|c| if c.is_control() { ' ' } else { c });
            if is_rejected { REJECTED } else { GAP }.chars().chain(text).collect::<String>()
        };
        let more = listed.len().saturating_sub(LISTED_MAX);
        let lines = (listed.into_iter().take(LISTED_MAX).map(line))
            .chain((more > 0).then(|| format!("{GAP}Gaps that are not listed: {more}.")))
            .chain(self.has_guessed_settings.then(|| GUESSED.to_owned()));
        for line in lines {
            let line_end = if conf.is_empty() || conf.ends_with('\n') { "" } else { "\n" };
            conf.extend([line_end, MARK, &line, "\n"]);
        }
    }

    /// Returns why a check that passed or failed in the simulator is incomplete, if it is.
    pub fn doubt(&self, verdict: Verdict) -> Option<Doubt> {
        match verdict {
            Verdict::Incomplete | Verdict::Invalid => None,
            Verdict::Failed => self.has_guessed_settings.then_some(Doubt::Guessed),
            _ if self.rejected.is_empty() => (!self.open.is_empty()).then_some(Doubt::Open),
            _ => Some(Doubt::Rejected),
        }
    }

    /// Returns a remark for each accepted gap.
    pub fn remarks(&self) -> impl Iterator<Item = String> {
        self.accepted.iter().map(|gap| format!("Accepted gap: {gap}"))
    }
}
