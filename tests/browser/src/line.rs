//! A slow line between a browser and a server of the same machine.
//!
//! Chromium can pretend to have one, but it halts after every piece of a download: told to give 20 Mbit/s, it gives one file 14.

use std::io::{Read, Result, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::sync_channel;
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

/// How many bytes are sent at once.
const PIECE: usize = 4096;
/// How many pieces of a connection may be on their way: more than such a line holds, so that it is never idle.
const PIECES_ON_THE_WAY_MAX: usize = 24;

/// How fast a line is.
#[derive(Clone, Copy, Debug)]
pub struct SlowLine {
    /// What all downloads get together, in megabits a second.
    pub mbit_s: f64,
    /// From a request to the first byte of its answer at the least; a new connection takes as long before it.
    pub round_trip: Duration,
}

impl SlowLine {
    /// Puts the line before a server, until the process ends. Gives the address at its other end.
    ///
    /// # Errors
    /// No port can be had.
    pub fn before(self, server: SocketAddr) -> Result<SocketAddr> {
        let listener = TcpListener::bind(("127.0.0.1", 0))?;
        let address = listener.local_addr()?;
        // The instant from which on the line is free.
        let free = Arc::new(Mutex::new(Instant::now()));
        thread::spawn(move || {
            for browser in listener.incoming().flatten() {
                let free = free.clone();
                // Who hangs up ends the connection, as anywhere.
                thread::spawn(move || self.connect(&browser, server, &free));
            }
        });
        Ok(address)
    }

    fn connect(self, browser: &TcpStream, server: SocketAddr, free: &Mutex<Instant>) -> Result<()> {
        thread::sleep(self.round_trip);
        let server = TcpStream::connect(server)?;
        thread::scope(|scope| {
            scope.spawn(|| self.carry(browser, &server, None));
            self.carry(&server, browser, Some(free))
        })
    }

    /// Carries what comes in to the other side, half a round trip later, and not before the line is free for it.
    fn carry(self, from: &TcpStream, to: &TcpStream, free: Option<&Mutex<Instant>>) -> Result<()> {
        let (queue, arriving) = sync_channel::<(Instant, Vec<u8>)>(PIECES_ON_THE_WAY_MAX);
        // The queue ends with this closure, and the other thread with the queue.
        thread::scope(move |scope| {
            scope.spawn(move || {
                for (at, piece) in arriving {
                    thread::sleep(at.saturating_duration_since(Instant::now()));
                    (&*to).write_all(&piece)?;
                }
                to.shutdown(Shutdown::Write)
            });
            let mut piece = [0; PIECE];
            loop {
                let len = (&*from).read(&mut piece)?;
                let mut sent = Instant::now();
                if let Some(free) = free {
                    let mut free = free.lock().expect("no thread panics with it");
                    *free = sent.max(*free) + Duration::from_secs_f64(len as f64 * 8.0 / (self.mbit_s * 1e6));
                    sent = *free;
                }
                if len == 0 || queue.send((sent + self.round_trip / 2, piece[..len].to_vec())).is_err() {
                    return Ok(());
                }
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_download_takes_as_long_as_on_such_a_line() {
        const LEN: usize = 250_000;
        let listener = TcpListener::bind(("127.0.0.1", 0)).unwrap();
        let server = listener.local_addr().unwrap();
        thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.read_exact(&mut [0]).unwrap();
            stream.write_all(&vec![7; LEN]).unwrap();
        });
        let line = SlowLine { mbit_s: 20.0, round_trip: Duration::from_millis(40) };
        let begin = Instant::now();
        let mut stream = TcpStream::connect(line.before(server).unwrap()).unwrap();
        stream.write_all(b"?").unwrap();
        let mut got = Vec::new();
        stream.read_to_end(&mut got).unwrap();
        assert_eq!(got, [7; LEN]);
        // Two round trips and 100 ms for the bytes. A busy machine may take longer.
        assert!(begin.elapsed() >= Duration::from_millis(180), "{:?}", begin.elapsed());
    }
}
