//! The scripts of a Sentinel. The simulator runs none, so the host here is a small one of the test's own.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use vitrine_core::host::{
    DiskReply, DiskRequest, Input, NetError, Now, Output, ScriptEnd, ScriptStart, SentinelHost,
};
use vitrine_core::node::{Node, NodeOptions};

/// It finds its master down after a second, and elects itself.
const CONF: &str = "sentinel monitor shop 10.0.0.1 6379 1
    sentinel down-after-milliseconds shop 1000
    sentinel notification-script shop /bin/tell";

/// A machine on which every script ends well at once.
#[derive(Default)]
struct Machine {
    /// How many more starts find no room.
    refusals_left: Cell<u32>,
    /// The text of sentinel.conf.
    file: RefCell<String>,
    /// The event of each script that ran, and the file as the script found it.
    ran: RefCell<Vec<(String, String)>>,
}

impl SentinelHost for Machine {
    fn resolve(&self, _name: &str) -> Option<String> {
        None
    }

    fn can_run(&self, _path: &str) -> bool {
        true
    }

    fn start_script(&self, args: &[String]) -> ScriptStart {
        if let Some(left) = self.refusals_left.get().checked_sub(1) {
            self.refusals_left.set(left);
            return ScriptStart::NoRoom;
        }
        self.ran.borrow_mut().push((args[1].clone(), self.file.borrow().clone()));
        ScriptStart::Running { pid: self.ran.borrow().len() as u32 }
    }

    fn script_end(&self, _pid: u32) -> Option<ScriptEnd> {
        Some(ScriptEnd { code: 0, signal: 0 })
    }

    fn kill_script(&self, pid: u32) {
        panic!("script {pid} had ended");
    }
}

impl Machine {
    /// Runs a Sentinel whose master refuses every connection. Gives its log.
    fn run(self: &Rc<Machine>, for_us: u64) -> Vec<String> {
        let at = |mono_us: u64| Now { mono_us, wall_us: 1_700_000_000_000_000 + mono_us };
        let options = NodeOptions {
            conf_text: CONF.into(),
            conf_path: Some("/etc/sentinel.conf".into()),
            seed: 1,
            pid: 1,
            executable: String::new(),
            os: String::new(),
        };
        let mut node = Node::new_sentinel(at(0), options, Rc::clone(self) as _, None).unwrap();
        let (mut now, mut log, mut new_file) = (at(0), Vec::new(), String::new());
        while now.mono_us < for_us {
            match node.poll_output(now) {
                Some(Output::Log { text, .. }) => log.push(text),
                Some(Output::Connect { conn, .. }) => {
                    node.handle(now, Input::Closed { conn, error: NetError::Refused });
                }
                Some(Output::Disk { op, request }) => {
                    node.handle(now, Input::Disk { op, result: Ok(self.disk(request, &mut new_file)) });
                }
                Some(_) => {}
                None => {
                    now = at(node.poll_timeout().unwrap());
                    node.handle(now, Input::Wake);
                }
            }
        }
        log
    }

    /// A disk on which the old file reads as empty, and a new one counts once it is renamed.
    fn disk(&self, request: DiskRequest, new_file: &mut String) -> DiskReply {
        match request {
            DiskRequest::Stat { .. } => return DiskReply::Size(0),
            DiskRequest::Read { .. } => return DiskReply::Bytes(Rc::default()),
            DiskRequest::Append { bytes, .. } => {
                new_file.push_str(str::from_utf8(&bytes).unwrap());
                return DiskReply::Written(bytes.len() as u64);
            }
            DiskRequest::Rename { .. } => *self.file.borrow_mut() = std::mem::take(new_file),
            _ => {}
        }
        DiskReply::Done
    }
}

#[test]
fn a_script_that_finds_no_room_is_reported_and_runs_later() {
    let machine = Rc::new(Machine { refusals_left: Cell::new(3), ..Machine::default() });
    let log = machine.run(900_000);
    let errors = log.iter().filter(|line| *line == "-script-error /bin/tell 99 0").count();
    let events: Vec<String> = machine.ran.take().into_iter().map(|(event, _)| event).collect();
    assert_eq!((errors, events), (3, vec!["+monitor".to_owned()]), "{log:#?}");
}

#[test]
fn a_script_starts_after_the_file_has_what_it_is_told_of() {
    let machine = Rc::new(Machine::default());
    let log = machine.run(3_000_000);
    let ran = machine.ran.take();
    let file_at = |event: &str| {
        let found = ran.iter().find(|(told, _)| told == event);
        &found.unwrap_or_else(|| panic!("no script for {event}: {log:#?}")).1
    };
    assert!(file_at("+monitor").contains("sentinel leader-epoch shop 0"));
    assert!(file_at("+vote-for-leader").contains("sentinel leader-epoch shop 1"));
}
