//! Formats bytes for a hex dump.

/// `2a 33 0d 0a`.
pub fn hex(b: &[u8]) -> String {
    b.iter().map(|b| format!("{b:02x}")).collect::<Vec<_>>().join(" ")
}

/// Bytes as text, with a dot for what cannot be shown.
pub fn printable(b: &[u8]) -> String {
    b.iter().map(|&b| if (0x20..0x7f).contains(&b) { b as char } else { '·' }).collect()
}
