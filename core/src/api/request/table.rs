//! The macro with which each subject declares its commands.

/// Declares the commands of one subject, which is a variant of `Request`. A row has all that routing, rights and
/// scripts need to know:
///
/// ```text
/// Find { time_ms: i64 }                                 its own fields, beside those of the subject
///     verb "FIND",                                      what errors and the audit log call it
///     needs Consume,                                    the right for its subject, or `None`
///     returns u64 { Reply::Found { offset } => offset } the result for a script; without this it is `()`
/// ```
///
/// `changes true` after the right makes it an [administrative change](crate::api::change).
///
/// The verb, the right and `changes` are expressions that can use the fields. A row becomes two things of its name.
/// Handlers match a variant of the subject's enum. Codecs and scripts fill in a struct, which also has the fields of
/// the subject, and implements `Command`.
macro_rules! commands {
    (
        $enum:ident for Request::$subject:ident $subject_fields:tt;
        $(
            $(#[$doc:meta])*
            $name:ident $({ $($(#[$field_doc:meta])* $field:ident: $type:ty),* $(,)? })?
            verb $verb:expr, needs $right:expr $(, changes $changes:expr)?
            $(, returns $output:ty { $($arms:tt)* })?;
        )*
    ) => {
        #[derive(Clone, PartialEq, Eq, Debug)]
        pub(crate) enum $enum {
            $($(#[$doc])* $name $({ $($(#[$field_doc])* $field: $type),* })?,)*
        }

        #[allow(unused_variables, reason = "few verbs and rights depend on a field")]
        impl $enum {
            pub(crate) fn verb(&self) -> &'static str {
                match self {
                    $($enum::$name { $($($field),*)? } => $verb,)*
                }
            }

            pub(crate) fn right(&self) -> Option<$crate::access::Right> {
                match self {
                    $($enum::$name { $($($field),*)? } => Option::from($right),)*
                }
            }

            pub(crate) fn is_change(&self) -> bool {
                match self {
                    $($enum::$name { $($($field),*)? } => commands!(@changes $($changes)?),)*
                }
            }
        }

        $(
            commands!(@struct $enum $subject $subject_fields $(#[$doc])* $name { $($($field: $type),*)? });
            commands!(@result $name $($output { $($arms)* })?);
        )*
    };
    (
        @struct $enum:ident $subject:ident { $($key:ident: $key_type:ty),* }
        $(#[$doc:meta])* $name:ident { $($field:ident: $type:ty),* }
    ) => {
        $(#[$doc])*
        #[derive(Clone)]
        pub(crate) struct $name {
            $(pub(crate) $key: $key_type,)*
            $(pub(crate) $field: $type,)*
        }

        impl From<$name> for super::Request {
            #[inline]
            fn from($name { $($key,)* $($field,)* }: $name) -> super::Request {
                super::Request::$subject { $($key,)* command: $enum::$name { $($field),* }.into() }
            }
        }
    };
    (@changes) => { false };
    (@changes $changes:expr) => { $changes };
    (@result $name:ident) => {
        impl super::Command for $name {
            type Output = ();

            #[inline]
            fn output(_: Reply) {}
        }
    };
    (@result $name:ident $output:ty { $($pattern:pat => $value:expr),* $(,)? }) => {
        impl super::Command for $name {
            type Output = $output;

            #[inline]
            fn output(reply: Reply) -> $output {
                match reply {
                    $($pattern => $value,)*
                    _ => unreachable!(concat!(stringify!($name), " has got the reply of another command")),
                }
            }
        }
    };
}

pub(super) use commands;
