//! The macros that declare the structures of requests and responses, and derive their decoding and encoding.
//!
//! Fields stand in their order on the wire, and have the names of Kafka's schemas in snake case:
//!
//! ```text
//! request! {
//!     struct FetchRequest {
//!         max_wait_ms: i32,                         // in all versions
//!         session_epoch: i32 [7..] = -1,            // from version 7 on, and -1 in the others
//!         cluster_id: Option<String> [12.., tag 0], // nullable, and a tagged field
//!     }
//! }
//! ```
//!
//! A field that a version lacks has its default in a request, and is left out of a response. Tagged fields stand in
//! the order of their tags. `format/kafka_fields.rs` and `encode.rs` have the types that a field can have.

/// Declares structures that implement [`Decode`](super::decode::Decode).
macro_rules! request {
    ($($(#[$doc:meta])* struct $name:ident $fields:tt)*) => {$(
        $crate::wire::kafka::message::structure! {
            $(#[$doc])*
            #[allow(dead_code, reason = "many fields mean nothing to this broker")]
            #[cfg_attr(test, derive(PartialEq, Debug))]
            $name $fields
        }
        $crate::wire::kafka::message::derive_decode! { $name $fields }
        #[cfg(test)]
        $crate::wire::kafka::message::derive_encode! { $name $fields }
    )*};
}

/// Declares structures that implement [`Encode`](super::encode::Encode). They can borrow what they write.
macro_rules! response {
    ($($(#[$doc:meta])* struct $name:ident $(<$life:lifetime>)? { $($fields:tt)* })*) => {$(
        $crate::wire::kafka::message::structure! { $(#[$doc])* $name $(<$life>)? { $($fields)* } }
        $crate::wire::kafka::message::derive_encode! { $name $(<$life>)? { $($fields)* } }
    )*};
}

macro_rules! structure {
    (@default) => { Default::default() };
    (@default $default:expr) => { $default };
    ($(#[$attribute:meta])* $name:ident $(<$life:lifetime>)? {
        $($(#[$doc:meta])* $field:ident: $type:ty $([$versions:pat $(, tag $tag:literal)?])? $(= $default:expr)?,)*
    }) => {
        $(#[$attribute])*
        pub(in crate::wire) struct $name $(<$life>)? {
            $($(#[$doc])* pub(in crate::wire) $field: $type,)*
        }

        impl $(<$life>)? Default for $name $(<$life>)? {
            #[inline]
            fn default() -> Self {
                Self { $($field: $crate::wire::kafka::message::structure!(@default $($default)?),)* }
            }
        }

        #[cfg(test)]
        impl $(<$life>)? $crate::wire::kafka::sample::Sample for $name $(<$life> where $life: 'static)? {
            fn sample(sampler: &mut $crate::wire::kafka::sample::Sampler) -> Self {
                let mut this = Self::default();
                $(
                    let is_in_version = true $(&& matches!(sampler.version, $versions))?;
                    sampler.field(stringify!($field), &mut this.$field, is_in_version);
                )*
                this
            }
        }
    };
}

/// Whether a field stands among the untagged fields of a version.
macro_rules! is_untagged_in {
    ($version:expr) => {
        true
    };
    ($version:expr, $versions:pat) => {
        matches!($version, $versions)
    };
    ($version:expr, $versions:pat, $tag:literal) => {
        false
    };
}

macro_rules! derive_decode {
    (@tagged $this:ident $reader:ident) => { $reader.skip_tagged_fields() };
    (@tagged $this:ident $reader:ident $($field:ident $tag:literal $versions:pat,)+) => {
        $reader.tagged_fields(&mut |tag, reader| {
            $(if tag == $tag && matches!(reader.version, $versions) {
                $this.$field = reader.read()?;
            })+
            Some(())
        })
    };
    ($name:ident {
        $($(#[$doc:meta])* $field:ident: $type:ty $([$versions:pat $(, tag $tag:literal)?])? $(= $default:expr)?,)*
    }) => {
        impl $crate::format::kafka_fields::Decode for $name {
            fn decode(reader: &mut $crate::format::kafka_fields::FieldReader) -> Option<Self> {
                use $crate::wire::kafka::message::{derive_decode, is_untagged_in};
                let mut this = Self::default();
                $(if is_untagged_in!(reader.version $(, $versions $(, $tag)?)?) {
                    this.$field = reader.read()?;
                })*
                derive_decode!(@tagged this reader $($($($field $tag $versions,)?)?)*)?;
                Some(this)
            }
        }
    };
}

/// The writer can replace the fields that tell an outcome.
macro_rules! encode_field {
    (error_code, $value:expr, $writer:ident) => {
        $writer.error_code($value)
    };
    (error_message, $value:expr, $writer:ident) => {
        $writer.error_message(&$value)
    };
    ($other:ident, $value:expr, $writer:ident) => {
        $crate::wire::kafka::encode::Encode::encode(&$value, $writer)
    };
}

macro_rules! derive_encode {
    ($name:ident $(<$life:lifetime>)? {
        $($(#[$doc:meta])* $field:ident: $type:ty $([$versions:pat $(, tag $tag:literal)?])? $(= $default:expr)?,)*
    }) => {
        impl $(<$life>)? $crate::wire::kafka::encode::Encode for $name $(<$life>)? {
            fn encode(&self, writer: &mut $crate::wire::kafka::encode::Writer) {
                #[allow(unused_imports, reason = "few structures have tagged fields")]
                use $crate::wire::kafka::encode::Encode;
                use $crate::wire::kafka::message::{encode_field, is_untagged_in};
                $(if is_untagged_in!(writer.version $(, $versions $(, $tag)?)?) {
                    encode_field!($field, self.$field, writer);
                })*
                // A tagged field that has its default is left out.
                writer.tagged_fields(&[$($($(
                    (matches!(writer.version, $versions) && self.$field != Self::default().$field)
                        .then_some(($tag, &self.$field as &dyn Encode)),
                )?)?)*]);
            }
        }
    };
}

pub(super) use derive_decode;
pub(super) use derive_encode;
pub(super) use encode_field;
pub(super) use is_untagged_in;
pub(super) use request;
pub(super) use response;
pub(super) use structure;
