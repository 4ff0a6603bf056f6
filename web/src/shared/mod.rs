//! What several rooms use: words, the glossary, geometry.

pub mod geometry;
pub mod glossary;
pub mod hex;
pub mod join_names;
pub mod new_cluster;
pub mod secrets;
pub mod seeds;
pub mod short_names;
pub mod snapshot;
pub mod words;
