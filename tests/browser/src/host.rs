//! A web server that a test can stop, silence, and start again on the same port.

use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use vitrine_launch::Port;
use xtask::site::Site;

/// A running server. Dropping it closes its port and all its connections.
pub struct Host {
    port: u16,
    is_stopping: Arc<AtomicBool>,
    /// Gives the connections when it ends.
    accepting: Option<JoinHandle<Vec<TcpStream>>>,
}

impl Host {
    /// Serves a site on a port of this machine. With 0, it takes one that no other test gets, even after this server has stopped.
    pub fn serving(site: Site, port: u16) -> Host {
        Host::start(Some(site), port)
    }

    /// Takes connections and never answers, as a bad network does.
    pub fn silent(port: u16) -> Host {
        Host::start(None, port)
    }

    fn start(site: Option<Site>, port: u16) -> Host {
        // The system would give a stopped server's port to another test, whose page would then answer in place of none.
        let port = if port == 0 { Box::leak(Box::new(Port::free())).number() } else { port };
        let listener = TcpListener::bind(("127.0.0.1", port)).expect("the loopback port is free");
        let is_stopping = Arc::new(AtomicBool::new(false));
        let stops = is_stopping.clone();
        let accepting = thread::spawn(move || {
            let mut connections = Vec::new();
            for stream in listener.incoming().flatten().take_while(|_| !stops.load(Ordering::SeqCst)) {
                connections.push(stream.try_clone().expect("a socket can be shared"));
                if let Some(site) = site.clone() {
                    thread::spawn(move || site.talk(&stream).and(stream.shutdown(Shutdown::Both)));
                }
            }
            connections
        });
        Host { port, is_stopping, accepting: Some(accepting) }
    }

    /// The port on which it listens.
    pub fn port(&self) -> u16 {
        self.port
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.is_stopping.store(true, Ordering::SeqCst);
        // A connection wakes the thread that accepts.
        let _ = TcpStream::connect(("127.0.0.1", self.port));
        for connection in self.accepting.take().and_then(|thread| thread.join().ok()).unwrap_or_default() {
            let _ = connection.shutdown(Shutdown::Both);
        }
    }
}
