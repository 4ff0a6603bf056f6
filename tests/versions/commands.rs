//! The commands and options of each version.
