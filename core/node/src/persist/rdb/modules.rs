//! Data of modules. Nobody but the module can read it, but since Redis 4.0 its parts are marked, so that it can be passed over.

use super::decode::{Cursor, DecodeError, corrupt};

/// What marks the parts of a module's data (`RDB_MODULE_OPCODE_*`, rdb.h 7.0.15).
mod part {
    pub const EOF: u64 = 0;
    pub const SINT: u64 = 1;
    pub const UINT: u64 = 2;
    pub const FLOAT: u64 = 3;
    pub const DOUBLE: u64 = 4;
    pub const STRING: u64 = 5;
}

/// Passes over a module's data, up to its end; whether there was any.
pub(super) fn skip(cursor: &mut Cursor<'_>) -> Result<bool, DecodeError> {
    for parts in 0u64.. {
        match cursor.length()? {
            part::EOF => return Ok(parts > 0),
            part::SINT | part::UINT => {
                cursor.length()?;
            }
            part::FLOAT => {
                cursor.take(4)?;
            }
            part::DOUBLE => {
                cursor.take(8)?;
            }
            part::STRING => cursor.skip_string()?,
            _ => break,
        }
    }
    corrupt(2735, "Module data with an unknown part")
}

/// Passes over what modules keep about a key (Redis 8.6): for each a name of four bytes and its data.
pub(super) fn skip_key_meta(cursor: &mut Cursor<'_>) -> Result<(), DecodeError> {
    for _ in 0..cursor.length()? {
        cursor.take(4)?;
        skip(cursor)?;
    }
    Ok(())
}
