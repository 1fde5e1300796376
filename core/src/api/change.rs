//! Administrative changes: new settings, deletions, purges, and what moves, pauses or cancels the work of consumers.
//!
//! Such a change takes effect at once, so a removal frees space without the copies (P11). But a takeover or a lost disk
//! undoes it until they have it, so its reply waits for that (P18, P19). `session/replies/changes.rs` holds the reply.
//!
//! A command is a change if its row says so. A script is one if it calls [`Client::tells_of_change`], also if it has
//! found nothing to do. Its reply waits once, after all its steps.
//!
//! These are no changes, although in a pair their replies wait too, except for the trimming:
//!
//! - Creating a topic or a work queue, and the trimming of an `XADD`. Producers and workers do that as they go.
//! - What a consumer says of its own messages, such as `ACK`, `CONFIRM`, `ABORT` and `REJECT`, and `STEAL`. If a
//!   takeover undoes it, the message is delivered again, as if the consumer had failed.
//!
//! [`Client::tells_of_change`]: super::script::Client::tells_of_change

use crate::error::{Code, RequestError};
use alloc::vec::Vec;

/// What a client gets in place of the reply to a change that is not replicated in time.
#[derive(Debug)]
pub(crate) enum UnreplicatedReply {
    /// [`not_replicated`], in the form of its protocol.
    Error,
    /// For a protocol without a general error.
    Response(Vec<u8>),
}

pub(crate) const NOT_REPLICATED: &str = "the request has taken effect on the primary, but that is not replicated, so a \
                                         takeover or a lost disk can undo it; repeat it when the copies are back";

pub(crate) fn not_replicated() -> RequestError {
    RequestError::new(Code::NotReplicated, NOT_REPLICATED)
}

/// Whether a client can take this error to mean that its change is done. Other errors promise nothing, and don't wait.
///
/// Crash story: the store was away, and a DELETE got `NOT_REPLICATED`. The client repeated it, got `NO_TOPIC`, and was
/// content. Then the standby took over, and served the topic again.
pub(crate) fn may_mean_done(error: &RequestError) -> bool {
    error.is(Code::NoTopic) || error.is(Code::NoGroup)
}
