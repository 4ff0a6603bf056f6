//! Choosing and changing the version of a node.
