//! The marks for settings that return at every start of a container.

use crate::sim::compat::marks::Mark;

/// How the marks start. [`WHOLE_FILE`] or the name of a directive follows, but never a value: that may be a secret.
pub const MARK: &str = "# vitrine: at every start: ";
/// The mark for a file that every start replaces, or that the server cannot write.
pub const WHOLE_FILE: &str = "this file";
/// A file that is written with this line replaces the container's arguments too.
pub const ADOPTED: &str = "# vitrine: at every start: as edited";

/// Returns the words of a configuration's marks.
pub(crate) fn marked_in(conf: &str) -> Vec<String> {
    Mark::Startup.words(conf).flatten().map(str::to_owned).collect()
}
