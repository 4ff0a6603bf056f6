//! The largest audit that is accepted. `runner::check_limits` enforces these limits.

/// The maximum number of nodes, including Sentinels.
pub const NODES_MAX: usize = 128;
/// The maximum number of nodes with [`Options::pairs`](vitrine_report::audit::Options::pairs).
pub const PAIR_NODES_MAX: usize = 24;
/// The maximum for [`Options::seeds`](vitrine_report::audit::Options::seeds).
pub const SEEDS_MAX: u32 = 20;
