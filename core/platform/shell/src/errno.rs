//! The errors of system calls, with which programs end their messages.

use std::fmt;

/// An error of a system call. It displays as `strerror` words it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Errno(&'static str);

pub const BUSY: Errno = Errno("Device or resource busy");
pub const EXISTS: Errno = Errno("File exists");
pub const IS_DIRECTORY: Errno = Errno("Is a directory");
pub const NOT_DIRECTORY: Errno = Errno("Not a directory");
pub const NOT_EMPTY: Errno = Errno("Directory not empty");
pub const NOT_FOUND: Errno = Errno("No such file or directory");
pub const READ_ONLY: Errno = Errno("Read-only file system");

impl fmt::Display for Errno {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}
