//! The native host of a Vitrine node: real TCP and Unix sockets, real files, the real clock.
//!
//! It runs the same engine as the simulator, through the same interface ([`vitrine_node::host`]),
//! so Redis's behavior is not implemented here. The crate exists for real clients, Redis's own test
//! suite, benchmarks against redis-server, and clusters that mix Redis with this server.
//!
//! The design follows Redis. One thread runs the event loop (`server.rs`): it reads every ready
//! socket, passes the bytes to the node, and writes the replies with one system call per client. A
//! second thread (`disk.rs`) does the disk work that Redis leaves to its bio threads and its forked
//! child, so that the loop never waits for an fsync.
//!
//! It runs on Linux, macOS and Windows. Platform-specific code is in `system/`.

mod allocator;
mod args;
mod clock;
mod conf;
mod disk;
mod listen;
mod log;
mod net;
mod process;
mod sentinel;
mod server;
mod side;
mod system;
mod tls;

pub use args::{Invocation, parse_args};
pub use conf::{Settings, load_sentinel_settings, load_settings};
pub use listen::BindError;
pub use process::run_command_line;
pub use server::{Server, StartError, StopHandle};
