//! What an app answered, as text in a scenario: so a run with code plays where no JavaScript runs.
//!
//! Each turn is a line `turn CHECK` and the lines of its answer. The check is the end of the turn's key. It notices when the app hears something
//! else than it did then, because somebody has broken something else: the rest of the recording is not used. Whole keys would not fit into a link.

use super::first_key;
use crate::sim::clients::client::Clients;
use crate::sim::model::Op;
use crate::sim::support::chunks::Chunks;
use std::fmt::Write;
use std::rc::Rc;

/// What begins a turn.
const TURN: &str = "turn ";
/// How long all recordings of a scenario are at the most, in bytes. Even as short lines they leave room for the rest of a text.
const RECORDINGS_LEN_MAX: usize = 12 << 20;
/// How many lines they have at the most.
const RECORDINGS_LINES_MAX: usize = 700_000;

/// One turn.
#[derive(Clone)]
pub(super) struct Recorded {
    pub check: u16,
    pub answer: Rc<str>,
}

pub(super) fn check_of(key: u64) -> u16 {
    (key >> 48) as u16
}

/// The turns of a text, up to the first that has no check.
fn parse(text: &str) -> Rc<[Recorded]> {
    let text = text.strip_prefix(TURN).unwrap_or_default().trim_end_matches('\n');
    let one = |turn: &str| {
        let (check, answer) = turn.split_once('\n').unwrap_or((turn, ""));
        Some(Recorded { check: u16::from_str_radix(check, 16).ok()?, answer: answer.into() })
    };
    text.split(&format!("\n{TURN}")).map_while(one).collect()
}

fn print(turns: &Chunks<Recorded>) -> String {
    let mut text = String::new();
    for Recorded { check, answer } in turns.iter() {
        let _ = writeln!(text, "{TURN}{check:04x}");
        answer.lines().for_each(|line| text.extend([line, "\n"]));
    }
    text
}

impl Clients {
    /// Takes the recording out of the action that is about to be done. The list of actions and the hash of the run do not have it.
    pub fn take_recording(&self, place: usize, op: &mut Op) {
        if let Op::StartApp { code, sent, .. } = op
            && !sent.is_empty()
        {
            self.apps.keep_recording(first_key(place, code), parse(&std::mem::take(sent)));
        }
    }

    /// What each app has answered, with the place of its start in the list of actions. Nothing if that is too much for a scenario.
    pub fn recordings(&self) -> Vec<(usize, String)> {
        let replaced = self.apps.replaced.iter().map(|replaced| (replaced.0, &replaced.1));
        let present = self.ids().filter_map(|client| self.app(client));
        let all = replaced.chain(present.map(|app| (app.action, &app.answers)));
        let (mut recordings, mut len, mut lines) = (Vec::new(), 0, 0);
        for (op, turns) in all {
            let text = print(turns);
            (len, lines) = (len + text.len(), lines + text.lines().count());
            if len > RECORDINGS_LEN_MAX || lines > RECORDINGS_LINES_MAX {
                return Vec::new();
            }
            recordings.push((op, text));
        }
        recordings
    }
}
