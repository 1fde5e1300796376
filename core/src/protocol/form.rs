//! What the codec remembers of a command for streams until its reply is there.

use alloc::vec::Vec;

/// How the reply to a command for streams is written, if that is a single request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StreamForm {
    /// The id of a message.
    Id,
    /// A number.
    Number,
    /// What has forced the messages: this broker, and no replicas.
    Forced,
    /// The reply to each command of an EXEC. `true`: it is an XADD. `false`: an XACK.
    Executed(Vec<bool>),
    // No command has the following any more. They stay for programs that name them.
    #[doc(hidden)]
    Range { end: u64, max: u64 },
    #[doc(hidden)]
    Streams(Vec<u8>, Reader),
    #[doc(hidden)]
    Made,
    #[doc(hidden)]
    Gone,
    #[doc(hidden)]
    Summary,
    #[doc(hidden)]
    Pending(u64),
    #[doc(hidden)]
    Claimed,
    #[doc(hidden)]
    Cursor,
    #[doc(hidden)]
    Info,
}

#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Reader {
    Alone,
    Group,
    History,
}
