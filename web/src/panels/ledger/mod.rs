pub mod view;
pub mod words;
pub mod writes;
