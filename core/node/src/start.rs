//! Puts a Redis server together from a node and the handlers. The handlers use the node, so the node cannot name them itself.

use crate::command::{handlers, sentinel_handlers};
use crate::host::{Now, SentinelHost, TlsLoader};
use crate::node::{Node, NodeOptions};
use std::rc::Rc;

impl Node {
    /// Starts a node: it asks its disk for its files at once. Until it has read them it answers nothing, or `-LOADING` once
    /// there turns out to be much to read.
    ///
    /// # Errors
    /// The text that redis-server prints before it exits when its configuration is wrong.
    pub fn new(now: Now, options: NodeOptions) -> Result<Node, String> {
        Node::start(now, options, handlers(), None, None)
    }

    /// As [`Node::new`], for a host that speaks TLS: on its TLS port, and on each connection of which [`Node::speaks_tls`] says so.
    ///
    /// # Errors
    /// Those of [`Node::new`].
    pub fn new_with_tls(now: Now, options: NodeOptions, tls: TlsLoader) -> Result<Node, String> {
        Node::start(now, options, handlers(), Some(tls), None)
    }

    /// Starts a Sentinel: a node without keys that runs a [`Sentinel`](crate::sentinel::Sentinel) and serves its clients.
    ///
    /// # Errors
    /// The text that redis-sentinel prints before it exits when its configuration is wrong, or has no file.
    pub fn new_sentinel(
        now: Now,
        options: NodeOptions,
        host: Rc<dyn SentinelHost>,
        tls: Option<TlsLoader>,
    ) -> Result<Node, String> {
        Node::start(now, options, sentinel_handlers(), tls, Some(host))
    }
}
