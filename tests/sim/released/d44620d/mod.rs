//! The examples in the docs of release d44620d, and some of its tests. Frozen: fix the product, not these files.

#[allow(dead_code, reason = "the release's other tests used the rest")]
mod common;
mod directives;
mod docs;
mod links;
mod redis_rs;
mod testbed;
mod world;
