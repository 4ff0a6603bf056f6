//! What release 21f5954 added: its examples, its directives and its runs. Frozen: fix the product, not these files.

mod directives;
mod docs;
mod fault_search;
mod runs;
