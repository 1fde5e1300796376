//! Requests that consist of several operations, and have one reply.

use super::reply::Reply;
use super::request::Request;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The rest of a request whose first operation [`Codec::next`](super::Codec::next) has returned.
///
/// Each operation is checked on its own, can wait while the others go on, and can fail alone. So they must not depend on
/// each other: one that names no topic, the topic of an earlier one, or a consumer is refused. The codec must limit their
/// number (P13).
pub struct Compound {
    /// The operations after the first one.
    pub rest: Vec<Request>,
    /// What writes the reply.
    pub join: Box<dyn Join>,
}

/// Writes the one reply to the operations of a request.
pub trait Join {
    /// Encodes the result of the operation with this index, as soon as it is there. So it counts as the client's memory
    /// while other results are missing. A long list comes in several calls. The frames of [`Reply::Frames`] are not sent,
    /// and a repeated publish has the result of the first one.
    fn part(&self, index: usize, out: &mut Vec<u8>, result: &Reply);

    /// Appends the reply to `out`. `parts` has what [`Join::part`] has written for each operation.
    fn join(&self, out: &mut Vec<u8>, parts: &[Vec<u8>]);
}
