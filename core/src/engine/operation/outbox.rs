//! The one way from an operation to its session.

use crate::engine::error::{Code, RequestErrorV2};
use crate::engine::format::names;
use crate::engine::protocol::{CommandResult, FanOut, Label, Level, Refusal, Reply, Ticket};
use crate::engine::units::Offset;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The results that the sessions have not taken yet, in order. The broker empties it before each notice.
#[derive(Default)]
pub(crate) struct Outbox(Vec<(Ticket, Output)>);

/// A result, or a step towards one.
#[derive(Debug, PartialEq)]
pub(crate) enum Output {
    /// The result.
    Reply(Reply),
    /// The result is an error. [`Reply::Error`] could not hold an added code.
    Refused(RequestErrorV2),
    /// The result [`Reply::Published`]. Most are of this kind, and a whole reply takes long to move.
    Published {
        offset: Offset,
        level: Level,
        batch: Option<u32>,
    },
    /// The publish stores nothing, because its id is known (P16). Its result follows.
    Duplicate,
    /// The result follows, and has to tell its partition. This replaces the label of an earlier attempt.
    Label(Label),
    /// There is no result: the session runs the request in each partition instead.
    FanOut(Box<FanOut>),
    /// The result, which must not be sent before [`Output::Release`]. Its bytes count from now on (P13).
    Held(Reply),
    /// One more part of a long list. It is sent after [`Output::Release`].
    Part(Reply),
    Release,
}

impl Output {
    /// The code and the sentence, if the result is an error.
    #[inline]
    pub(crate) fn error(&self) -> Option<(Code, &str)> {
        match self {
            Output::Refused(error) => Some((error.code.to_v1(), &error.sentence)),
            Output::Reply(Reply::Error(error)) => Some((error.code, &error.sentence)),
            _ => None,
        }
    }
}

impl Outbox {
    #[inline]
    pub(crate) fn push(&mut self, operation: Ticket, output: Output) {
        self.0.push((operation, output));
    }

    #[inline]
    pub(crate) fn answer(&mut self, operation: Ticket, reply: Reply) {
        self.push(operation, Output::Reply(reply));
    }

    pub(crate) fn refuse(&mut self, operation: Ticket, error: impl Into<RequestErrorV2>) {
        let mut error = error.into();
        // The broker works with escaped names, and people read the sentence.
        error.sentence = names::unescape_in_sentence(&error.sentence);
        self.push(operation, Output::Refused(error));
    }

    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Passes every entry to `take`, and forgets it.
    #[inline]
    pub(crate) fn drain(&mut self, mut take: impl FnMut(Ticket, &Output)) {
        /// One force can answer a hundred thousand publishes. Their room is not kept.
        const ENTRIES_KEPT: usize = 1024;
        self.0.iter().for_each(|(operation, output)| take(*operation, output));
        self.0.clear();
        self.0.shrink_to(ENTRIES_KEPT);
    }
}

/// A result that lacks only the level that was reached.
#[derive(Debug)]
pub(crate) struct ReplyAt {
    operation: Ticket,
    result: Unleveled,
}

#[derive(Debug)]
enum Unleveled {
    Acked(Offset),
    Confirmed(u64),
    Forced,
    Committed(Option<Vec<u64>>),
    IfReplicated(Box<CommandResult>),
}

impl ReplyAt {
    pub(crate) fn acked(operation: Ticket, committed: Offset) -> ReplyAt {
        ReplyAt { operation, result: Unleveled::Acked(committed) }
    }

    pub(crate) fn confirmed(operation: Ticket, count: u64) -> ReplyAt {
        ReplyAt { operation, result: Unleveled::Confirmed(count) }
    }

    pub(crate) fn forced(operation: Ticket) -> ReplyAt {
        ReplyAt { operation, result: Unleveled::Forced }
    }

    /// `results`: see [`Reply::Committed`].
    pub(crate) fn committed(operation: Ticket, results: Option<Vec<u64>>) -> ReplyAt {
        ReplyAt { operation, result: Unleveled::Committed(results) }
    }

    /// For a client that can't be told of a lower level. It gets [`Refusal::NotReplicated`] instead.
    pub(crate) fn if_replicated(operation: Ticket, result: CommandResult) -> ReplyAt {
        ReplyAt { operation, result: Unleveled::IfReplicated(Box::new(result)) }
    }

    /// `level`: `None` if the request has named none.
    pub(crate) fn answer(self, outbox: &mut Outbox, level: Option<Level>) {
        let reached = level.unwrap_or(Level::Durable);
        let reply = match self.result {
            Unleveled::Acked(Offset(committed)) => Reply::Acked { committed, level },
            Unleveled::Confirmed(count) => Reply::Confirmed { count, level },
            Unleveled::Forced => Reply::Forced { level: reached },
            Unleveled::Committed(results) => Reply::Committed { level: reached, results },
            Unleveled::IfReplicated(result) if reached == Level::Replicated => Reply::from_result(*result),
            Unleveled::IfReplicated(_) => Reply::from_result(CommandResult::Refused(Refusal::NotReplicated)),
        };
        outbox.answer(self.operation, reply);
    }
}
