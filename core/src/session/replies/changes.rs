//! With copies, holds the replies to [changes](crate::api::change) until these are replicated (P19).
//!
//! Such a reply is in its slot like any other, and is only not sent. So the next requests of the connection run
//! meanwhile, and all changes of a pipeline wait at the same time.

use super::{Replies, ReplySlot};
use crate::api::{OperationId, UnreplicatedReply, may_mean_done, not_replicated};
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::ConnectionId;
use crate::operation::{Output, ReplyAt};
use crate::ordered::OrderedMap;
use crate::scripts::ScriptResult;
use crate::wire::Codec;
use alloc::vec::Vec;
use core::mem;

/// The memory for a change, here and in the list of those that wait for the copies (P13).
const CHANGE_BYTES: u64 = 256;

/// The changes of one connection, by the numbers of their replies.
#[derive(Default)]
pub(super) struct HeldChanges {
    /// The copies were not asked for these yet.
    running: OrderedMap<u64, UnreplicatedReply>,
    waiting: OrderedMap<u64, UnreplicatedReply>,
    bytes: u64,
}

impl HeldChanges {
    #[inline]
    fn is_empty(&self) -> bool {
        self.bytes == 0
    }

    pub(super) fn memory(&self) -> u64 {
        self.bytes
    }

    /// How many replies from this number on come before the first change.
    #[inline]
    pub(super) fn replies_before(&self, first: u64) -> usize {
        if self.is_empty() {
            return usize::MAX;
        }
        let firsts = [&self.running, &self.waiting].into_iter().filter_map(|changes| changes.range(first..).next());
        firsts.map(|(number, _)| (number - first) as usize).min().unwrap_or(usize::MAX)
    }

    fn add(&mut self, number: u64, fallback: UnreplicatedReply) {
        self.bytes += bytes_of(&fallback);
        self.running.insert(number, fallback);
    }

    fn remove(&mut self, number: u64) -> Option<UnreplicatedReply> {
        let fallback = self.running.remove(&number).or_else(|| self.waiting.remove(&number))?;
        self.bytes -= bytes_of(&fallback);
        Some(fallback)
    }
}

impl Replies {
    /// The request with this number is a change, and begins now.
    pub(in crate::session) fn begin_change(&mut self, number: u64) {
        self.changes.add(number, UnreplicatedReply::Error);
    }

    /// Stores the reply of a script.
    pub(in crate::session) fn end_script(&mut self, cx: &Context, number: u64, finished: ScriptResult) {
        self.answer_with(number, finished.reply);
        let waits = if finished.is_creation { cx.replicates_durable() } else { cx.holds_changes() };
        if let Some(fallback) = finished.fallback.filter(|_| waits) {
            self.changes.add(number, fallback);
        }
    }

    /// Looks at an output that is not for a script. Returns true if it is the answer of the copies, and so is used up.
    #[inline]
    pub(in crate::session) fn ends_change(&mut self, number: u64, codec: &dyn Codec, output: &Output) -> bool {
        !self.changes.is_empty() && self.track_output(number, codec, output)
    }

    #[cold]
    fn track_output(&mut self, number: u64, codec: &dyn Codec, output: &Output) -> bool {
        let is_from_copies = self.changes.waiting.contains_key(&number);
        match output {
            Output::Release if is_from_copies => drop(self.changes.remove(number)),
            Output::Refused(_) if is_from_copies => self.fall_back(number, codec),
            Output::Refused(error) if !may_mean_done(error) => drop(self.changes.remove(number)),
            // Its script decides.
            Output::FanOut(_) => drop(self.changes.remove(number)),
            _ => {}
        }
        is_from_copies
    }

    /// Asks the copies for the changes that have got their replies. Call this at the end of each turn.
    #[inline]
    pub(in crate::session) fn await_copies(&mut self, cx: &mut Context, id: ConnectionId, codec: &dyn Codec) {
        if !self.changes.is_empty() {
            self.ask_copies(cx, id, codec);
        }
    }

    #[cold]
    fn ask_copies(&mut self, cx: &mut Context, connection: ConnectionId, codec: &dyn Codec) {
        // Every reply is the error of the halt by now (P10).
        if cx.phase() == Phase::Halted {
            self.changes = HeldChanges::default();
        }
        for (number, fallback) in mem::take(&mut self.changes.running) {
            if self.slot_mut(number).is_some_and(|slot| slot.is_due()) {
                self.changes.waiting.insert(number, fallback);
                if !cx.has_ended() {
                    cx.notify(Notice::Replicate(ReplyAt::change(OperationId { connection, request: number })));
                    cx.timers.set(cx.now(), Timer::Changes);
                }
            } else {
                self.changes.running.insert(number, fallback);
            }
        }
        // A stop has waited for the copies that answer.
        if cx.has_ended() {
            for number in Vec::from_iter(self.changes.waiting.keys().copied()) {
                self.fall_back(number, codec);
            }
        }
    }

    /// Replaces the reply to a change that is not replicated.
    fn fall_back(&mut self, number: u64, codec: &dyn Codec) {
        let instead = match self.changes.remove(number).expect("it has waited") {
            UnreplicatedReply::Error => ReplySlot::error(codec, &not_replicated(), None),
            UnreplicatedReply::Response(bytes) => ReplySlot::Bytes(bytes),
        };
        let Some(slot) = self.slot_mut(number) else { return };
        let (before, after) = (slot.bytes(), instead.bytes());
        *slot = instead;
        self.owed = self.owed - before + after;
    }
}

fn bytes_of(fallback: &UnreplicatedReply) -> u64 {
    match fallback {
        UnreplicatedReply::Error => CHANGE_BYTES,
        UnreplicatedReply::Response(bytes) => CHANGE_BYTES + bytes.capacity() as u64,
    }
}
