//! What the codec remembers of a command for streams until its reply is there.

use alloc::vec::Vec;

/// How the reply to a command for streams is written, if that is a single request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum StreamForm {
    /// The id of a message.
    Id,
    /// A number.
    Number,
    /// What has forced the messages: this broker, and no replicas.
    Forced,
    /// The reply to each command of an EXEC. `true`: it is an XADD. `false`: an XACK.
    Executed(Vec<bool>),
}
