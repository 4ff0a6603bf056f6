//! Atomic slot migration.
