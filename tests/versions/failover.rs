//! Elections and manual failovers in a cluster.
