mod sentinel;
pub mod view;
