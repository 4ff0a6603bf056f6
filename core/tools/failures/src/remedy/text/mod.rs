//! Edits the text of the user's files, and shows the result as a diff.
//!
//! Nothing here knows about remedies. `lines` edits configuration files and scripts, `yaml` writes changed
//! values back into YAML, and `diff` compares the text before and after.

pub mod diff;
mod flow;
pub mod lines;
mod style;
mod syntax;
pub mod yaml;
