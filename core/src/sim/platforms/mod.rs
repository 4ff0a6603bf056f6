//! Platforms.

#[cfg(feature = "kubernetes")]
#[doc(hidden)]
pub mod kubernetes;
#[cfg(not(feature = "kubernetes"))]
pub(crate) mod no_kubernetes;
