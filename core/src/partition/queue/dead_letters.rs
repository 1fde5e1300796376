//! Dead letters: how a message leaves a work queue after it was handed out too often.
//!
//! The queue moves the message to the dead-letter topic in three steps. Each step begins only when the step before it
//! is durable. So after a crash it repeats only the steps that are missing.
//!
//! 1. It **records** in the journal that the message is dying, with a new sequence number, and forces the journal.
//! 2. It reads the message, and `broker/dead_letters.rs` **publishes** it `DURABLE` to the dead-letter topic. The publish
//!    has a producer id that belongs to this queue alone, and the recorded sequence number. If the message was already published before a
//!    crash, deduplication finds it (P16).
//! 3. It **confirms** the message in the work queue. Only a deletion of the dead-letter topic waits for that force:
//!    afterwards nothing would recognize a repeat of step 2.
//!
//! Crash story: *the letter that was lost*. If the broker confirmed the message first, and then the power failed, the
//! message would be neither in the queue nor among the dead letters.

use super::ledger::Ledger;
use super::name::QueueName;
use crate::api::{Body, Content, Level, Publish};
use crate::context::Context;
use crate::context::notice::{DeadLetter, Notice};
use crate::context::tasks::Tasks;
use crate::error::{Code, RequestError};
use crate::format::journal::letters_producer;
use crate::format::{job, layout, names};
use crate::io::{LogKey, TaskId, TaskOwner};
use crate::log::admit::JournalAppend;
use crate::log::read::{self, StoredMessage};
use crate::ordered::OrderedMap;
use crate::partition::topic::{PartitionState, report_damage};
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::{String, ToString};

/// The most messages of one queue that are moved at the same time. This bounds the memory (P13).
const MOVES_MAX: u64 = 16;
/// The time after which a damaged message is read again.
const RETRY_MS: u64 = 1_000;

/// The messages of one queue that are on their way to the dead-letter topic.
///
/// Invariant: each of them is dying in the lease table, until its move ends with its confirmation.
pub(super) struct DeadLetterMoves {
    moves: OrderedMap<Offset, DeadLetterStep>,
    /// When to read the damaged ones again.
    retry: Option<Instant>,
    /// Where the journal ended when the last confirmation had to be forced. `None`: there is a newer one.
    confirmed_below: Option<Offset>,
    tasks: Tasks<(Offset, Result<Option<StoredMessage>, RequestError>)>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DeadLetterStep {
    /// The journal has the record at this offset. It must become durable.
    Recorded(Offset),
    Reading,
    Damaged,
    /// The broker has it, until it is durable in the dead-letter topic.
    Publishing,
}

impl DeadLetterMoves {
    pub(super) fn new(queue: LogKey) -> DeadLetterMoves {
        DeadLetterMoves {
            moves: OrderedMap::new(),
            retry: None,
            confirmed_below: Some(Offset(0)),
            tasks: Tasks::new(TaskOwner::Log(queue)),
        }
    }

    pub(super) fn next_retry(&self) -> Option<Instant> {
        self.retry
    }

    pub(super) fn is_reading(&self) -> bool {
        !self.tasks.is_empty()
    }

    /// Moves every dying message as far as possible now.
    pub(super) fn advance(&mut self, cx: &mut Context, topic: &PartitionState, ledger: &Ledger) {
        if !cx.is_serving() {
            return;
        }
        for (offset, dying) in ledger.leases().dying() {
            if self.moves.len() as u64 >= cx.io.scaled(MOVES_MAX) {
                break;
            }
            if !self.moves.contains_key(&offset) {
                // If the journal has no space now, this is tried again when it has.
                let JournalAppend::At(at) = ledger.append_dying(cx, offset, dying) else { break };
                ledger.log().want_durable(cx, at);
                self.moves.insert(offset, DeadLetterStep::Recorded(at));
            }
        }
        let retries = self.retry.take_if(|at| *at <= cx.now()).is_some();
        for (&offset, state) in &mut self.moves {
            if matches!(*state, DeadLetterStep::Recorded(at) if at < ledger.log().durable())
                || (retries && *state == DeadLetterStep::Damaged)
            {
                *state = DeadLetterStep::Reading;
                let log = topic.log.clone();
                self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
                    (offset, read::message(io, log, offset.0).await)
                });
            }
        }
    }

    /// Continues a task, if it is this one's. Returns whether it has ended.
    pub(super) fn resume(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        name: &QueueName,
        ledger: &mut Ledger,
        task: TaskId,
    ) -> bool {
        let Some((offset, read)) = self.tasks.resume(task) else { return false };
        match read {
            Ok(Some(stored)) => {
                self.moves.insert(offset, DeadLetterStep::Publishing);
                let publish = letter(topic.full_name(), name.escaped(), ledger, offset, stored);
                cx.notify(Notice::DeadLetter(Box::new(DeadLetter { queue: ledger.log().key(), offset, publish })));
            }
            // Retention has removed the message.
            Ok(None) => self.finish(cx, ledger, offset),
            Err(error) => {
                self.moves.insert(offset, DeadLetterStep::Damaged);
                self.retry.get_or_insert(cx.now().after_ms(RETRY_MS));
                if error.is(Code::Corrupt) && ledger.leases_mut().mark_damaged(offset) {
                    report_damage(cx, &error);
                }
            }
        }
        true
    }

    /// The message is durable in the dead-letter topic, or is gone: confirms it in the work queue.
    pub(super) fn finish(&mut self, cx: &mut Context, ledger: &mut Ledger, offset: Offset) {
        assert!(self.moves.remove(&offset).is_some(), "a dead letter is confirmed once");
        debug_assert!(ledger.leases().is_dying(offset), "a message is dying until its move ends (P16)");
        ledger.discard(cx, &[offset]);
        self.confirmed_below = None;
    }

    /// Has the confirmations of step 3 forced. Returns false if there is nothing to begin now.
    pub(super) fn force_confirmations(&mut self, cx: &mut Context, ledger: &Ledger) -> bool {
        if self.confirmed_below.is_some() || ledger.journal().is_behind() {
            return false;
        }
        let end = ledger.log().next();
        ledger.log().want_durable(cx, end - 1);
        self.confirmed_below = Some(end);
        true
    }

    /// Whether confirmations of step 3 are not forced yet. They don't count while the journal has no room, because a
    /// deletion must work on a full disk (P11).
    pub(super) fn has_unforced_confirmations(&self, ledger: &Ledger) -> bool {
        ledger.log().has_space() && self.confirmed_below.is_none_or(|end| ledger.log().durable() < end)
    }
}

/// The producer id of the dead letters of the queue with this ledger.
pub(super) fn producer(ledger: &Ledger) -> u64 {
    letters_producer(&ledger.log().id())
}

/// Builds the dead letter: the message with headers that say where it comes from, how often it was delivered, and what
/// happened after its last delivery.
fn letter(topic: &str, group: &str, ledger: &Ledger, offset: Offset, stored: StoredMessage) -> Publish {
    let (_, dying) =
        ledger.leases().dying().find(|(dying, _)| *dying == offset).expect("it is dying until it is finished");
    let StoredMessage { timestamp_ms, mut attributes, mut nulls, id_text, value } = stored;
    attributes.forget_fate(&mut nulls);
    let headers: [(&str, String); 6] = [
        ("topic", names::unescape(topic).into()),
        ("group", names::unescape(group).into()),
        ("offset", offset.to_string()),
        ("deliveries", ledger.leases().deliveries(offset).to_string()),
        ("reason", dying.reason.as_str().to_string()),
        ("time", timestamp_ms.to_string()),
    ];
    let error = ledger.leases().error(offset).map(|error| ("error", error.into()));
    let headers = headers.into_iter().chain(error);
    attributes
        .headers
        .extend(headers.map(|(name, value)| (format!("{}{name}", job::DEAD).into_bytes(), value.into_bytes())));
    let id = Some((producer(ledger), dying.sequence));
    let content = Content::with_id_text(attributes, &nulls, Body::One(value), id, id_text.as_deref());
    Publish {
        topic: Some(layout::dead_letters(topic).into()),
        level: Level::Durable,
        id,
        priority: 0,
        flow: None,
        content,
    }
}
