//! Whether lines can be done, before they are.

use crate::questions::Question;
use serde::{Deserialize, Serialize};

/// Whether lines of the language for scenarios can be read, and the first of them be done now; what the others meet is made by
/// those before them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckLines(pub String);

impl Question for CheckLines {
    type Answer = ();
}
