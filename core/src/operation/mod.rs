//! Operations: what sessions and partitions exchange.
//!
//! A session turns a request on the wire into one or more operations. Each has an id, its [`OperationId`], and exactly
//! one result. Whoever runs an operation either returns that result or leaves it in the [`Outbox`] later. The session
//! puts the results in order.

mod caller;
mod consumer;
mod outbox;
mod rights;
mod waiters;

pub(crate) use caller::{BlockReason, Caller, CallerControl, LastBatchId, Principal};
pub(crate) use consumer::Consumer;
pub(crate) use outbox::{Outbox, Output, ReplyAt};
pub(crate) use waiters::{Waiters, WakeCondition};

use crate::acl::RequiredAcls;
use crate::api::{OperationId, Reply, Request};
use crate::config::Config;
use crate::error::RequestError;
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// An operation, apart from what it asks for.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) id: OperationId,
    pub(crate) caller: Caller,
    /// When its request was read.
    pub(crate) received: Instant,
    /// Until when it may wait for messages. The first wait sets this, so a retry does not prolong it.
    pub(crate) deadline: Option<Instant>,
    /// When it began to wait for a reprieve (`broker/reprieves.rs`).
    pub(crate) delayed_since: Option<Instant>,
    /// The rules of streams hold: a publish creates its topic, a consumer may have any number of messages, and one without
    /// messages is listed. Set for Redis's commands for streams, and for the scripts of a connection that does not know
    /// partitions, such as Kafka's.
    pub(crate) has_stream_rules: bool,
    /// It belongs to a command of Redis, so a topic that it deletes or creates continues its ids (P2).  The topics of
    /// other clients begin anew.
    pub(crate) is_of_redis: bool,
    /// The name of a topic stands for all its partitions, and the reply tells the partition.
    pub(crate) knows_partitions: bool,
    /// It was passed to one partition, but takes the messages of any (`partition/rotation.rs`).
    pub(crate) is_in_rotation: bool,
    /// It is the RESERVE for the queue with this number, counted from 1, of a TAKE.
    pub(crate) place_in_take: Option<u16>,
    /// It is a [change](crate::api::change) in a pair. Its session waits for the copies, so its result
    /// is due when it is durable.
    pub(crate) is_held_change: bool,
    /// What ACLs must allow, if its caller is a provisioned user. Only requests of Kafka's have any.
    pub(crate) needs: RequiredAcls,
}

/// What has become of an operation after one attempt.
#[derive(Debug)]
pub(crate) enum HandlerOutcome {
    /// This is its result.
    Done(Reply),
    /// The result goes to the outbox. The next request of the session can run meanwhile.
    Pending,
    /// The result goes to the outbox, and the session runs no further request before. Until then `reply_bytes` count as
    /// its memory (P13).
    Blocking { reply_bytes: u64 },
    /// Nothing was done, and it must run again.
    Wait(Wait),
}

pub(crate) type HandlerResult = Result<HandlerOutcome, RequestError>;

/// Why an operation can't be carried out yet.
#[derive(Debug)]
pub(crate) struct Wait {
    /// It runs again when any of these happens. Never empty.
    pub(crate) causes: Vec<WakeCondition>,
    /// When to give up and answer with [`Request::result_at_deadline`].
    pub(crate) deadline: Option<Instant>,
    /// What to run then, if it is not the same request.
    pub(crate) request: Option<Box<Request>>,
}

impl HandlerOutcome {
    /// [`HandlerOutcome::Blocking`] with a small reply.
    pub(crate) const BLOCKING: HandlerOutcome = HandlerOutcome::Blocking { reply_bytes: 0 };

    /// A wait without a deadline.
    pub(crate) fn wait(causes: impl Into<Vec<WakeCondition>>) -> HandlerOutcome {
        HandlerOutcome::Wait(Wait { causes: causes.into(), deadline: None, request: None })
    }

    /// For a FETCH, READ or RESERVE that finds no message: it waits for as long as it asks, within the limit.
    pub(crate) fn no_messages(
        config: &Config,
        now: Instant,
        causes: impl Into<Vec<WakeCondition>>,
        wait_ms: u64,
    ) -> HandlerOutcome {
        if wait_ms == 0 {
            return HandlerOutcome::Done(Reply::no_messages());
        }
        let deadline = Some(now.after_ms(wait_ms.min(config.fetch_wait_ms_max)));
        HandlerOutcome::Wait(Wait { causes: causes.into(), deadline, request: None })
    }
}
