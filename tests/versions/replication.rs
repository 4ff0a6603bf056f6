//! Replication, within a version and between two.
