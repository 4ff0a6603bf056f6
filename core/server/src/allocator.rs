//! The allocator of the process, and what a node may ask of it.
//!
//! glibc's allocator puts 8 bytes before every allocation, and gives back only the end of its heap. mimalloc has the size classes of
//! Redis's jemalloc and no such header, is faster, and gives back every page that is empty.

use mimalloc::sys::mi_option_arena_purge_min_size;
use std::time::Duration;
use vitrine_node::host::HostMemory;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// What INFO and `--version` call the allocator.
pub const NAME: &str = "mimalloc";

/// How often the allocator is asked to give back pages that have been empty for some seconds.
const RELEASE_PERIOD: Duration = Duration::from_secs(1);

/// The smallest piece of memory that MEMORY PURGE gives back: the smallest page of mimalloc.
const PURGE_LEN_MIN_KIB: std::ffi::c_long = 64;

/// The memory of this process.
pub struct ProcessMemory;

impl HostMemory for ProcessMemory {
    fn allocator(&self) -> &'static str {
        NAME
    }

    fn resident_len(&self) -> Option<u64> {
        crate::system::resident_len()
    }

    fn purge(&self) {
        // Usually mimalloc keeps huge pages whole, so a few bytes in use keep 2 MiB. Here the user asks for memory, not for speed.
        let usual = mimalloc::option_get(mi_option_arena_purge_min_size);
        mimalloc::option_set(mi_option_arena_purge_min_size, PURGE_LEN_MIN_KIB);
        mimalloc::collect(true);
        mimalloc::option_set(mi_option_arena_purge_min_size, usual);
    }
}

/// Starts a thread that gives empty pages back to the system. By itself mimalloc does that only while it allocates, so an idle
/// server would keep the memory of keys that are gone.
///
/// # Errors
/// If the thread cannot be started.
pub fn release_in_background() -> std::io::Result<()> {
    let release = || {
        loop {
            std::thread::sleep(RELEASE_PERIOD);
            mimalloc::collect(false);
        }
    };
    std::thread::Builder::new().name("release".into()).spawn(release).map(drop)
}
