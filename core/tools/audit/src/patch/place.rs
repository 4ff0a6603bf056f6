//! The places where a Compose project can set a directive.

/// Where a setting is written.
#[derive(Clone, Copy)]
pub enum Place {
    /// Wherever it is already set.
    Existing,
    /// The image's variable for it.
    Variable,
    /// A new line of a configuration file.
    File,
    /// A new option of the command.
    Command,
    /// A new option in the variable that the image appends to the command.
    Flags,
}

/// The places in the order in which they are tried.
pub const PLACES: [Place; 5] = [Place::Existing, Place::Variable, Place::File, Place::Command, Place::Flags];
