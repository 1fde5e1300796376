//! The one way from an operation to its session.

use crate::api::{FanOut, Level, OperationId, PartitionLabel, Reply, not_replicated};
use crate::error::{KafkaError, RequestError};
use crate::format::names;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The results that the sessions have not taken yet, in order. The broker empties it before each notice.
#[derive(Default)]
pub(crate) struct Outbox(Vec<(OperationId, Output)>);

/// A result, or a step towards one.
#[derive(Debug, PartialEq)]
pub(crate) enum Output {
    /// The result.
    Reply(Reply),
    /// The result is an error.
    Refused(RequestError),
    /// The result [`Reply::Published`]. Most are of this kind, and a whole reply takes long to move.
    Published {
        offset: Offset,
        level: Level,
        batch: Option<u32>,
    },
    /// The publish stores nothing, because its id is known (P16). Its result follows.
    Duplicate,
    /// The broker's time of a script's batch. Its result follows. This replaces the time of an earlier attempt.
    AppendTime(i64),
    /// The result follows, and has to tell its partition. This replaces the label of an earlier attempt.
    Label(PartitionLabel),
    /// There is no result: the session runs the request in each partition instead.
    FanOut(Box<FanOut>),
    /// The result, which must not be sent before [`Output::Release`]. Its bytes count from now on (P13).
    Held(Reply),
    /// One more part of a long list. It is sent after [`Output::Release`].
    Part(Reply),
    Release,
}

impl Outbox {
    #[inline]
    pub(crate) fn push(&mut self, operation: OperationId, output: Output) {
        self.0.push((operation, output));
    }

    #[inline]
    pub(crate) fn answer(&mut self, operation: OperationId, reply: Reply) {
        self.push(operation, Output::Reply(reply));
    }

    pub(crate) fn finish(&mut self, operation: OperationId, result: Result<Reply, RequestError>) {
        self.push(operation, result.map_or_else(Output::Refused, Output::Reply));
    }

    /// Refuses with a sentence that may have escaped names, which people should see unescaped.
    pub(crate) fn refuse(&mut self, operation: OperationId, mut error: RequestError) {
        // Kafka's errors quote only what the client has sent.
        if error.for_kafka().is_none() {
            error.message = names::unescape_in_error_message(&error.message);
        }
        self.push(operation, Output::Refused(error));
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Passes every entry to `take`, and forgets it.
    #[inline]
    pub(crate) fn drain(&mut self, mut take: impl FnMut(OperationId, &Output)) {
        /// One force can answer a hundred thousand publishes. Their room is not kept.
        const ENTRIES_KEPT: usize = 1024;
        self.0.iter().for_each(|(operation, output)| take(*operation, output));
        self.0.clear();
        self.0.shrink_to(ENTRIES_KEPT);
    }
}

/// A result that is durable, and may have to wait for the copies.
#[derive(Debug)]
pub(crate) struct ReplyAt {
    operation: OperationId,
    result: ReplyKind,
    /// The level that the reply names.
    named: Option<Level>,
}

#[derive(Debug)]
enum ReplyKind {
    Acked(Offset),
    Confirmed(u64),
    Forced,
    Committed(Option<Vec<u64>>),
    IfReplicated(Box<Result<Reply, RequestError>>),
    Change,
}

impl ReplyAt {
    fn new(operation: OperationId, result: ReplyKind) -> ReplyAt {
        ReplyAt { operation, result, named: Some(Level::Replicated) }
    }

    /// The reply names the level of its request, even if it has waited for a higher one.
    pub(crate) fn naming(self, named: Option<Level>) -> ReplyAt {
        ReplyAt { named, ..self }
    }

    pub(crate) fn acked(operation: OperationId, committed: Offset) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::Acked(committed))
    }

    pub(crate) fn confirmed(operation: OperationId, count: u64) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::Confirmed(count))
    }

    pub(crate) fn forced(operation: OperationId) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::Forced)
    }

    /// `results`: see [`Reply::Committed`].
    pub(crate) fn committed(operation: OperationId, results: Option<Vec<u64>>) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::Committed(results))
    }

    /// For Kafka's coordinator, whose client gets [`KafkaError::NotReplicated`] if the copies don't come.
    pub(crate) fn if_replicated(operation: OperationId, result: Result<Reply, RequestError>) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::IfReplicated(Box::new(result)))
    }

    /// For the reply to a change, which its session holds. That gets [`Output::Release`], or an error.
    pub(crate) fn change(operation: OperationId) -> ReplyAt {
        ReplyAt::new(operation, ReplyKind::Change)
    }

    /// The result has not been replicated in time. A level that is not reached is an error.
    pub(crate) fn refuse(self, outbox: &mut Outbox) {
        let error = match self.result {
            ReplyKind::IfReplicated(_) => KafkaError::NotReplicated.into(),
            _ => not_replicated(),
        };
        outbox.refuse(self.operation, error);
    }

    /// The result has reached its level.
    pub(crate) fn answer(self, outbox: &mut Outbox) {
        let ReplyAt { operation, result, named: level } = self;
        let reply = match result {
            ReplyKind::Acked(Offset(committed)) => Reply::Acked { committed, level },
            ReplyKind::Confirmed(count) => Reply::Confirmed { count, level },
            ReplyKind::Forced => Reply::Forced { level: level.unwrap_or(Level::Durable) },
            ReplyKind::Committed(results) => Reply::Committed { level: level.unwrap_or(Level::Durable), results },
            ReplyKind::IfReplicated(result) => return outbox.finish(operation, *result),
            ReplyKind::Change => return outbox.push(operation, Output::Release),
        };
        outbox.answer(operation, reply);
    }
}
