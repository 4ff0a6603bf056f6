pub mod edits;
pub mod value;
pub mod view;
