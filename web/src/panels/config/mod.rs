mod rules;
#[cfg(test)]
mod tests;
mod users;
pub mod view;
