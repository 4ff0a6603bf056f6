//! The scene "replicas": the stream of a master is a line, and each replica hangs where it has read up to. A replica inside the backlog
//! can go on with a partial copy, one left of it needs a full copy. A second master is a branch of the line.

pub mod layout;
#[cfg(test)]
mod tests;
pub mod view;
pub mod words;
