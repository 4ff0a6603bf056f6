//! Compat.

pub(crate) mod action;
pub(crate) mod fault;
pub(crate) mod manifest;
pub mod marks;
pub mod sentinels;
pub mod setup;
pub mod versions;

/// Declares a released enum, with conversions between its variants and those of the model's enum that have the same names.
/// `+ field` is an option that only the model's variant has.
macro_rules! released {
    ($(#[$meta:meta])* pub enum $old:ident = $new:ident { $(
        $(#[$doc:meta])* $variant:ident $({ $($(#[$attr:meta])* $field:ident: $type:ty),* $(,)? })? $(+ $extra:ident)?,
    )* }) => {
        $(#[$meta])*
        #[allow(missing_docs)] // each variant explains its fields
        #[cfg_attr(feature = "unstable", non_exhaustive)]
        pub enum $old { $( $(#[$doc])* $variant $({ $($(#[$attr])* $field: $type),* })?, )* }

        fn decode_variant(old: $old) -> $new {
            match old {
                $( $old::$variant { $($($field,)*)? } => $new::$variant { $($($field: $field.into(),)*)? $($extra: None)? }, )*
            }
        }

        fn encode_variant(new: $new) -> Result<$old, $new> {
            match new {
                $( $new::$variant { $($($field,)*)? $($extra: None)? } => Ok($old::$variant { $($($field: $field.into(),)*)? }), )*
                other => Err(other),
            }
        }
    };
}
use released;
