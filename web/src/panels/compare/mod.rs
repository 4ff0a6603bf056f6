#[cfg(test)]
mod tests;
pub mod view;
pub mod words;
