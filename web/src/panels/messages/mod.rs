#[cfg(test)]
mod tests;
pub mod view;
