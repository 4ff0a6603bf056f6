//! The Sentinel of each version.
