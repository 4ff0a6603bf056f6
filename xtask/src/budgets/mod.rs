//! Limits on the compiler's work. They use figures that do not depend on the machine's speed.

pub mod code_size;
#[cfg(test)]
mod compilations;
