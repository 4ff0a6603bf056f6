//! Calls: what each command of an app, a terminal or a workload went through, from the call to its result.
//!
//! A client leaves `Sign`s while it works, and the world hands them to this observer after the client's turn. Apps and terminals tell their
//! calls and the bytes on their connections, and `wire.rs` matches the two. A workload tells its attempts itself, and only of so many
//! operations a second (`workload/followed.rs`).
//!
//! The ledger decides what was carried out, what is lost and what a read has missed. So calls are kept while a ledger is kept.
//!
//! | file | what |
//! | --- | --- |
//! | `call.rs` | a call and its attempts |
//! | `command.rs` | what the words of a command say about it |
//! | `log.rs` | the calls of one client, and their counts |
//! | `wire.rs` | which bytes on a connection belong to which call |
//! | `flights.rs` | attempts that a node may still carry out, and reads that may become stale |
//! | `report.rs`, `steps.rs` | what a world says about calls |

mod call;
mod command;
mod flights;
mod log;
mod report;
mod steps;
mod wire;

pub use call::{Call, Ending, Outcome, Stale};
pub use log::{CALLS_MAX, OLDER_MAX, SLOW_US};
pub use report::{Caller, CallerKind, Report, Tally};
pub use steps::{Step, Waits};

pub(crate) use command::text_of;

use crate::host::NetError;
use crate::sim::machines::net::{Net, Notice};
use crate::sim::machines::queue::ConnRef;
use crate::sim::observers::ledger::Ledger;
use crate::sim::world::World;
use flights::Flights;
use log::Log;
use std::ops::RangeInclusive;
use std::rc::Rc;
use vitrine_collections::OrdMap;
use wire::Wire;

/// What a client tells about its calls and connections.
#[derive(Clone, Debug)]
pub(crate) enum Sign {
    /// Its program starts anew, and so do the counts.
    Anew,
    /// A call is made. The client names it by `id` until it has ended. `line` is 0 without code.
    Began {
        id: u64,
        line: u32,
        args: Vec<Vec<u8>>,
        at_us: u64,
    },
    /// The next command with the words of this call is this call.
    Leaves {
        id: u64,
    },
    /// The caller has its result, or an error.
    Ended {
        id: u64,
        result: Result<String, String>,
    },
    /// The program is over. Nobody waits for its calls any more.
    Over,
    /// It begins to connect.
    Opened {
        conn: ConnRef,
        host: String,
        port: u16,
    },
    Connected {
        conn: ConnRef,
    },
    Sent {
        conn: ConnRef,
        bytes: Vec<u8>,
    },
    Received {
        conn: ConnRef,
        bytes: Vec<u8>,
    },
    /// A connection has ended: with an error, or else because the client closed it.
    Closed {
        conn: ConnRef,
        error: Option<NetError>,
    },
    /// A workload tries a call. `requests` are the numbers of its commands on the connection, from 1.
    Tried {
        id: u64,
        at_us: u64,
        host: Rc<str>,
        port: u16,
        conn: ConnRef,
        up: bool,
        requests: RangeInclusive<u64>,
    },
    /// The connection for that attempt has come up.
    Left {
        id: u64,
    },
    /// That attempt has ended.
    Came {
        id: u64,
        outcome: Outcome,
    },
    /// So many operations of a workload are not told.
    Skipped(u64),
}

impl Sign {
    /// What the network has said about a connection.
    pub fn of(conn: ConnRef, notice: &Notice) -> Option<Sign> {
        match notice {
            Notice::Connected { .. } => Some(Sign::Connected { conn }),
            Notice::Data(bytes) => Some(Sign::Received { conn, bytes: bytes.clone() }),
            Notice::Closed(error) => Some(Sign::Closed { conn, error: Some(*error) }),
            Notice::Accepted { .. } | Notice::Sent(_) => None,
        }
    }
}

/// The calls of all clients. Checkpoints share them, client by client.
#[derive(Clone, Default)]
pub(crate) struct Calls {
    clients: OrdMap<u32, Rc<(Log, Wire)>>,
    flights: Flights,
}

/// What is needed to take in the signs of one client.
struct Desk<'a> {
    client: u32,
    now_us: u64,
    log: &'a mut Log,
    flights: &'a mut Flights,
    ledger: &'a Ledger,
    net: &'a Net,
    /// The client may use a library that does not report its calls.
    is_external: bool,
}

impl Desk<'_> {
    fn take(&mut self, wire: &mut Wire, sign: Sign) {
        match sign {
            Sign::Anew => {
                self.log.begin_anew(self.now_us);
                *wire = Wire::default();
            }
            Sign::Began { id, line, args, at_us } => {
                self.log.make_room(self.now_us, |write| self.ledger.is_in_no_memory(write));
                let number = self.log.begin(id, line, &args, at_us);
                wire.expect(self.log, number);
            }
            Sign::Leaves { id } => {
                if let Some(number) = self.log.number_of(id) {
                    wire.expect_next(self.log, number);
                }
            }
            Sign::Ended { id, result } => {
                if let Some(number) = self.log.end(id, result, self.now_us) {
                    wire.call_ended(self.log, number);
                }
            }
            Sign::Over => {
                wire.close_all(self);
                self.log.stop(self.now_us);
            }
            Sign::Opened { conn, host, port } => wire.open(self, conn, &host, port),
            Sign::Connected { conn } => wire.connected(self.now_us, conn),
            Sign::Sent { conn, bytes } => wire.sent(self, conn, &bytes),
            Sign::Received { conn, bytes } => wire.received(self, conn, &bytes),
            Sign::Closed { conn, error } => wire.closed(self, conn, error),
            Sign::Tried { id, at_us, host, port, conn, up, requests } => {
                let Some(number) = self.log.number_of(id) else { return };
                let node = self.net.reach(&host, port);
                self.try_call(
                    number,
                    call::Attempt::new(node, (conn, *requests.end()), at_us, up),
                    requests,
                    0,
                );
            }
            Sign::Left { id } => self.log.leave(id, self.now_us),
            Sign::Came { id, outcome } => {
                if let Some(number) = self.log.number_of(id) {
                    self.end_attempt(number, outcome);
                }
            }
            Sign::Skipped(count) => self.log.skipped += count,
        }
    }
}

impl Calls {
    /// Bytes of memory, about, that another state of the run does not share.
    pub fn unshared(&self, other: Option<&Calls>) -> usize {
        let one = |(client, own): (&u32, &Rc<(Log, Wire)>)| match other.and_then(|o| o.clients.get(client)) {
            Some(theirs) if Rc::ptr_eq(own, theirs) => 0,
            theirs => own.0.unshared(theirs.map(|theirs| &theirs.0)) + own.1.weight(),
        };
        self.clients.iter().map(one).sum()
    }
}

impl World {
    /// Takes in the signs that a client has left in its turn.
    #[inline]
    pub(crate) fn read_signs(&mut self, client: u32) {
        if self.clients.get(client as usize).is_some_and(|client| !client.link.signs.is_empty()) {
            let link = &mut self.clients[client as usize].link;
            let (caller, signs) = (link.caller, std::mem::take(&mut link.signs));
            self.take_signs(caller, signs);
        }
    }

    /// Takes in signs of a client at once.
    pub(crate) fn take_signs(&mut self, client: u32, signs: impl IntoIterator<Item = Sign>) {
        let Some(ledger) = self.watch.ledger.as_deref() else { return };
        let Calls { clients, flights } = &mut self.watch.calls;
        let now_us = self.s.now_us;
        let (log, wire) = Rc::make_mut(
            clients.entry(client).or_insert_with(|| Rc::new((Log::new(now_us), Wire::default()))),
        );
        let is_external = self.clients[client as usize].is_application();
        let mut desk = Desk { client, now_us, log, flights, ledger, net: &self.net, is_external };
        for sign in signs {
            desk.take(wire, sign);
        }
    }
}
