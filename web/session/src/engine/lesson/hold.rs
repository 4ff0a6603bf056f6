//! When time stands still for the learner: at a question, before a line of a ```` ```vitrine hold ```` block, and after two minutes without a move.

use super::LessonRun;
use crate::engine::Engine;
use vitrine_protocol::lesson::next::Next;

/// After so many virtual microseconds without a move, time stands still. It is the slowest pace at which lessons are tried, so a lesson
/// that passes holds for somebody who comes back after lunch too.
pub(super) const AWAY_US: u64 = 120_000_000;

/// Why a command that takes long gets no reply.
pub(super) const WAITS_FOR_ANSWER: &str = "Time stands still until you answer, so your command has to wait.";

/// Whether time was stopped for the learner. Before a line it is stopped once, so that Play works. At a question it stays stopped.
#[derive(Default)]
pub(super) struct Hold {
    /// How many actions the world had when time was stopped.
    pub at: Option<usize>,
    /// Whether time goes on once the reason is gone, or once a line has let its time pass.
    pub resumes: bool,
    /// Whether a question has stopped time while a terminal waits for its reply.
    pub holds_a_reply: bool,
    /// When the learner last had something to watch, in virtual microseconds.
    pub watched_us: u64,
}

impl Engine {
    /// Stops time, or lets it go on.
    pub(super) fn hold_time(&mut self, run: &mut LessonRun) {
        let (now_us, next) = (self.now_us(), run.next());
        if self.fast_forward.is_some() || next == Next::Wait || self.pace.speed > 1.0 {
            run.hold.watched_us = now_us;
        }
        if self.fast_forward.is_some() {
            return;
        }
        let step = &run.step;
        let is_away = !run.own && now_us >= run.hold.watched_us.max(step.actions.last_us) + AWAY_US;
        let reads = matches!(next, Next::Run(_) | Next::Step | Next::Solve(_))
            && (is_away || step.lesson.holds_time(step.number, &step.tasks, step.follows_hint));
        // A reply takes time, also to a command that is not the lesson's.
        let asks = step.open_question().is_some();
        let is_wanted = (reads || asks) && !step.awaits_reply(now_us) && !self.scripts.busy();
        let at = is_wanted.then(|| self.world().actions().len());
        let was_at = std::mem::replace(&mut run.hold.at, at);
        if is_wanted && (was_at != at || asks && self.pace.playing) {
            run.hold.resumes |= self.pace.playing;
            self.play(false);
        } else if !is_wanted && std::mem::take(&mut run.hold.resumes) {
            self.play(true);
        }
        run.hold.holds_a_reply = is_wanted && asks && step.heard.iter().any(|heard| !heard.over);
        run.is_held = is_wanted && reads && !self.pace.playing;
    }
}
