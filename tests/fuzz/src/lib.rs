//! A node for the targets, with a disk that holds what they put there and forgets what the node writes.

#[cfg(not(fuzzing))]
pub mod replay;

#[cfg(fuzzing)]
pub use libfuzzer_sys::fuzz_target;

use std::cell::RefCell;
use std::collections::BTreeMap;
use vitrine_node::host::{ConnId, DiskError, DiskReply, DiskRequest, Input, Listener, Now, Output};
use vitrine_node::node::{Node, NodeOptions};

const CONN: ConnId = ConnId(1);
/// A node that has not answered after so many looks at the clock is busy with a script.
const WAKES_MAX: u32 = 20;

/// A server that runs in this process.
pub struct Server {
    node: Node,
    files: BTreeMap<String, Vec<u8>>,
    replies: Vec<u8>,
    now: Now,
    has_ended: bool,
}

thread_local! {
    /// The server of [`Server::ask_again`].
    static KEPT: RefCell<Option<Server>> = const { RefCell::new(None) };
}

impl Server {
    /// Sends a command to a server that stays from one input to the next, for commands that leave nothing behind: to start one takes most of
    /// the time. Another one takes its place when it does not answer any more.
    pub fn ask_again(args: &[&[u8]]) -> Vec<u8> {
        KEPT.with_borrow_mut(|kept| {
            if kept.as_mut().is_none_or(|server| server.ask(&[b"PING"]) != b"+PONG\r\n") {
                *kept = Server::start("", &[]);
            }
            kept.as_mut().map(|server| server.ask(args)).unwrap_or_default()
        })
    }

    /// Starts one with the text of a redis.conf and some files; none if the text is refused.
    pub fn start(conf: &str, files: &[(&str, &[u8])]) -> Option<Server> {
        let options = NodeOptions {
            conf_text: conf.into(),
            conf_path: None,
            seed: 1,
            pid: 1,
            executable: String::new(),
            os: String::new(),
        };
        let now = Now { mono_us: 0, wall_us: 1_700_000_000_000_000 };
        let node = Node::new(now, options).ok()?;
        let files = files.iter().map(|(name, bytes)| ((*name).to_owned(), bytes.to_vec())).collect();
        let mut server = Server { node, files, replies: Vec::new(), now, has_ended: false };
        server.carry_out();
        server.hand(Input::Accepted {
            conn: CONN,
            listener: Listener::Client,
            peer: "127.0.0.1:2".into(),
            local: "127.0.0.1:1".into(),
        });
        Some(server)
    }

    /// Sends bytes and gives what comes back.
    pub fn send(&mut self, bytes: &[u8]) -> Vec<u8> {
        if !bytes.is_empty() {
            self.hand(Input::Received { conn: CONN, bytes: bytes.to_vec() });
        }
        for _ in 0..WAKES_MAX {
            if self.has_ended || !self.replies.is_empty() {
                break;
            }
            self.now.mono_us += 100_000;
            self.now.wall_us += 100_000;
            self.hand(Input::Wake);
        }
        std::mem::take(&mut self.replies)
    }

    /// Sends a command.
    pub fn ask(&mut self, args: &[&[u8]]) -> Vec<u8> {
        let mut request = format!("*{}\r\n", args.len()).into_bytes();
        for arg in args {
            request.extend_from_slice(format!("${}\r\n", arg.len()).as_bytes());
            request.extend_from_slice(arg);
            request.extend_from_slice(b"\r\n");
        }
        self.send(&request)
    }

    fn hand(&mut self, input: Input) {
        if !self.has_ended {
            self.node.handle(self.now, input);
            self.carry_out();
        }
    }

    fn carry_out(&mut self) {
        while let Some(output) = self.node.poll_output(self.now) {
            match output {
                Output::Send { conn, bytes } => {
                    let len = bytes.len();
                    self.replies.extend(bytes);
                    self.node.handle(self.now, Input::Sent { conn, bytes: len });
                }
                Output::Disk { op, request } => {
                    let result = self.disk(&request);
                    self.node.handle(self.now, Input::Disk { op, result });
                }
                Output::Exit { .. } => {
                    self.has_ended = true;
                    return;
                }
                _ => {}
            }
        }
    }

    fn disk(&self, request: &DiskRequest) -> Result<DiskReply, DiskError> {
        let file = |path: &str| self.files.get(path).ok_or(DiskError::NotFound);
        Ok(match request {
            DiskRequest::Read { path, offset, len_max } => {
                let rest = file(path)?.get(*offset as usize..).unwrap_or_default();
                DiskReply::Bytes(rest[..rest.len().min(*len_max as usize)].into())
            }
            DiskRequest::Stat { path } => DiskReply::Size(file(path)?.len() as u64),
            DiskRequest::List { path } => {
                let names = self.files.keys().filter_map(|name| name.strip_prefix(&format!("{path}/")));
                DiskReply::Names(names.map(str::to_owned).collect())
            }
            DiskRequest::Append { bytes, .. } => DiskReply::Written(bytes.len() as u64),
            _ => DiskReply::Done,
        })
    }
}
