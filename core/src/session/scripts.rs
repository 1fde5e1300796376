//! The [`Script`]s of one session. All requests of a script are operations with the number of its one reply, one after the other.

use crate::event::Now;
use crate::operation::Output;
use crate::protocol::{Order, Reply, Script, Step};
use alloc::collections::{BTreeMap, VecDeque};

/// The memory for the state of a script (P13).
const SCRIPT_BYTES: u64 = 2 << 10;

/// See the module.
#[derive(Default)]
pub(super) struct Scripts {
    running: BTreeMap<u64, Running>,
    /// Those that can go on.
    ready: VecDeque<u64>,
    /// The one with [`Order::Alone`], if it has not begun.
    waiting: Option<u64>,
}

struct Running {
    script: Script,
    /// The result of its operation, perhaps held or incomplete.
    reply: Option<Reply>,
}

impl Scripts {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    pub(super) fn has(&self, number: u64) -> bool {
        self.running.contains_key(&number)
    }

    pub(super) fn add(&mut self, number: u64, script: Script) {
        match script.order() {
            Order::Alone => self.waiting = Some(number),
            Order::Pipelined => self.ready.push_back(number),
        }
        self.running.insert(number, Running { script, reply: None });
    }

    /// Nothing follows a script that runs alone, so only the last one can be such.
    fn alone(&self) -> Option<&Script> {
        self.running.values().next_back().map(|last| &last.script).filter(|script| script.order() == Order::Alone)
    }

    /// Whether the next request has to wait.
    #[inline]
    pub(super) fn block(&self) -> bool {
        !self.is_empty() && self.alone().is_some()
    }

    pub(super) fn memory(&self) -> u64 {
        self.running.len() as u64 * SCRIPT_BYTES + self.alone().map_or(0, Script::bytes)
    }

    /// Takes a result, or a step towards one. Returns whether the operation has ended.
    pub(super) fn deliver(&mut self, number: u64, output: &Output) -> bool {
        let running = self.running.get_mut(&number).expect("the session has asked");
        match (output, &mut running.reply) {
            (Output::Part(Reply::Topics(more)), Some(Reply::Topics(topics))) => topics.extend_from_slice(more),
            (Output::Part(Reply::End(_)) | Output::Duplicate | Output::Release, _) => {}
            (Output::Reply(reply) | Output::Held(reply) | Output::Part(reply), place) => *place = Some(reply.clone()),
            (&Output::Published { offset, level, batch }, place) => {
                *place = Some(Reply::Published { offset: offset.0, level, batch });
            }
        }
        let has_ended = matches!(output, Output::Reply(_) | Output::Published { .. } | Output::Release);
        self.ready.extend(has_ended.then_some(number));
        has_ended
    }

    /// Lets the next script go on. `is_first`: whether all replies before the one with this number are ready.
    pub(super) fn advance(&mut self, now: Now, is_first: impl FnOnce(u64) -> bool) -> Option<(u64, Step)> {
        let number = self.ready.pop_front().or_else(|| self.waiting.take_if(|number| is_first(*number)))?;
        let Running { script, reply } = self.running.get_mut(&number).expect("it has not ended");
        let step = script.advance(now, reply.take());
        if let Step::Done(_) = step {
            self.running.remove(&number);
        }
        Some((number, step))
    }
}
