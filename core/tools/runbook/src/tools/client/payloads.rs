//! Carries the binary reply of `DUMP` through the shell, whose pipes and files hold text.
//!
//! Each byte that is not plain ASCII becomes one character of Unicode's private use area.

const FIRST: u32 = 0xF700;

/// Returns the byte that a private-use character stands for.
fn byte_of(character: char) -> Option<u8> {
    u8::try_from(u32::from(character).checked_sub(FIRST)?).ok()
}

pub fn encode(bytes: &[u8]) -> String {
    let character = |&byte: &u8| match byte {
        1..=127 => Some(char::from(byte)),
        _ => char::from_u32(FIRST + u32::from(byte)),
    };
    bytes.iter().filter_map(character).collect()
}

pub fn is_payload(text: &str) -> bool {
    // The RDB version in every payload has a zero byte.
    text.chars().any(|character| byte_of(character) == Some(0))
}

/// Returns the bytes of an argument, which may be an encoded payload.
pub fn decode(text: &str) -> Vec<u8> {
    if !is_payload(text) {
        return text.into();
    }
    text.chars().map(|character| byte_of(character).unwrap_or(character as u8)).collect()
}
