//! Which version reads whose files.
