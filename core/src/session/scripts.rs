//! The [`Script`]s of one session. A script has one reply. Its operations have the number of that, with their index in the high bits.

use super::pacing::Pacing;
use crate::acl::RequiredAcls;
use crate::api::{AppendResult, Reply};
use crate::budget::memory::Memory;
use crate::effect::ConnectionId;
use crate::error::{ErrorKind, RequestError};
use crate::io::Io;
use crate::operation::Output;
use crate::ordered::OrderedMap;
use crate::scripts::{MemoryNeed, Script, ScriptOrder, ScriptStep};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use core::mem;

/// The memory for the state of a script (P13).
const SCRIPT_BYTES: u64 = 2 << 10;
/// The most operations under way. The results of all can come in one event (P13).
const OPERATIONS_MAX: usize = 4096;
/// No connection lives for so many requests that their numbers need more bits.
const NUMBER_BITS: u32 = 44;

/// The number of an operation of the script whose reply has this number.
pub(super) fn operation(number: u64, index: u32) -> u64 {
    number | u64::from(index) << NUMBER_BITS
}

/// Reverses [`operation`].
pub(super) fn split(operation: u64) -> (u64, u32) {
    (operation & ((1 << NUMBER_BITS) - 1), (operation >> NUMBER_BITS) as u32)
}

/// The running scripts of one session.
#[derive(Default)]
pub(super) struct Scripts {
    running: OrderedMap<u64, RunningScript>,
    /// Those that can go on.
    ready: VecDeque<u64>,
    /// The one with [`ScriptOrder::Alone`], if it has not begun.
    waiting: Option<u64>,
    /// The one that has just begun an operation beside others. It goes on only when its session could run another
    /// request: otherwise one request could make thousands of operations wait, and each cause that happens would run
    /// them all again (P13).
    beginning: Option<u64>,
    /// The one that waits for another thread. No later request begins meanwhile, so batches keep their order.
    computing: Option<u64>,
    /// How many operations have no result yet.
    operations: usize,
    /// What all of them keep.
    bytes: u64,
    pacing: Option<Box<Pacing>>,
    /// Those of the script that has gone on last.
    pub(super) needs: RequiredAcls,
}

struct RunningScript {
    script: Script,
    /// The results that are held or incomplete, by the indexes of their operations.
    held: OrderedMap<u32, Reply>,
    /// The broker's times of the batches that have no result yet, by the indexes of their operations.
    append_times_ms: OrderedMap<u32, i64>,
    is_ready: bool,
}

impl RunningScript {
    /// Takes a step towards a result.
    fn prepare(&mut self, index: u32, output: &Output) {
        match (output, self.held.get_mut(&index)) {
            (Output::Part(Reply::Topics(more)), Some(Reply::Topics(topics))) => topics.extend_from_slice(more),
            (Output::Part(Reply::End(_)) | Output::Duplicate, _) => {}
            (Output::Held(reply) | Output::Part(reply), _) => drop(self.held.insert(index, reply.clone())),
            (Output::AppendTime(time_ms), _) => {
                self.append_times_ms.insert(index, *time_ms);
            }
            (Output::Label(label), _) => self.script.give_label(label.clone()),
            _ => unreachable!("a script names single logs"),
        }
    }
}

impl Scripts {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    pub(super) fn has(&self, operation: u64) -> bool {
        self.running.contains_key(&split(operation).0)
    }

    /// Whether the oldest has [`ScriptOrder::Pipelined`].
    pub(super) fn begin_with_pipelined(&self) -> bool {
        self.running.values().next().is_some_and(|first| first.script.order() == ScriptOrder::Pipelined)
    }

    pub(super) fn delay_stop(&self) -> bool {
        self.running.values().any(|running| running.script.delays_stop())
    }

    pub(super) fn add(&mut self, number: u64, script: Script) {
        let is_ready = script.order() == ScriptOrder::Pipelined;
        if is_ready {
            self.ready.push_back(number);
        } else {
            self.waiting = Some(number);
        }
        self.bytes += script.bytes();
        self.running.insert(
            number,
            RunningScript { script, held: OrderedMap::new(), append_times_ms: OrderedMap::new(), is_ready },
        );
    }

    /// Whether the next request has to wait. Nothing follows a script that runs alone, so only the last one can be such.
    #[inline]
    pub(super) fn block(&self) -> bool {
        let is_alone = |last: &RunningScript| last.script.order() == ScriptOrder::Alone;
        !self.is_empty()
            && (self.beginning.is_some()
                || self.computing.is_some()
                || self.waits_for_memory()
                || self.running.values().next_back().is_some_and(is_alone))
    }

    /// Call this when the computation of a [`ScriptStep::Compute`] has ended.
    pub(super) fn computed(&mut self) {
        self.ready.extend(self.computing.take());
    }

    fn waits_for_memory(&self) -> bool {
        self.pacing.as_deref().is_some_and(Pacing::is_waiting)
    }

    /// Call this after a [`ScriptStep::Need`].
    pub(super) fn record_script_need(&mut self, memory: &Memory, connection: ConnectionId, need: MemoryNeed) {
        self.pacing.get_or_insert_with(|| Box::new(Pacing::new(memory, connection))).record_need(need);
    }

    pub(super) fn memory(&self) -> u64 {
        self.running.len() as u64 * SCRIPT_BYTES + self.bytes + self.pacing.as_deref().map_or(0, Pacing::memory)
    }

    /// Takes a result, or a step towards one. Returns whether the operation has ended.
    pub(super) fn deliver(&mut self, operation: u64, output: &Output) -> bool {
        let (number, index) = split(operation);
        let running = self.running.get_mut(&number).expect("the session has asked");
        let is_dropped = self.pacing.as_mut().is_some_and(|pacing| !pacing.admits(output, running.script.bytes()));
        let result = match output {
            _ if is_dropped => Err(RequestError::new(ErrorKind::ResultDropped, "")),
            Output::Reply(reply) => Ok(reply.clone()),
            Output::Refused(error) => Err(error.clone()),
            &Output::Published { offset, level, batch } => Ok(match running.append_times_ms.remove(&index) {
                None => Reply::Published { offset: offset.0, level, batch },
                append_time_ms => Reply::Appended(AppendResult { offset: offset.0, level, append_time_ms }),
            }),
            Output::Release => Ok(running.held.remove(&index).expect("an operation has a result")),
            _ => {
                running.prepare(index, output);
                return false;
            }
        };
        // An error can take the place of a held reply.
        if !running.held.is_empty() {
            running.held.remove(&index);
        }
        self.operations -= 1;
        running.script.give(index, result);
        self.ready.extend((!mem::replace(&mut running.is_ready, true)).then_some(number));
        true
    }

    /// Lets the next script go on. `is_first`: whether all replies before the one with this number are ready.
    /// `is_blocked`: an operation of the session waits.
    pub(super) fn advance(
        &mut self,
        io: &Io,
        is_blocked: bool,
        is_first: impl FnOnce(u64) -> bool,
    ) -> Option<(u64, ScriptStep)> {
        if self.waits_for_memory() {
            return None;
        }
        let may_begin = !is_blocked && self.operations < OPERATIONS_MAX;
        let number = self.ready.pop_front().or_else(|| self.beginning.take_if(|_| may_begin));
        let Some(number) = number.or_else(|| self.waiting.take_if(|number| is_first(*number))) else {
            self.pacing = self.pacing.take().and_then(|pacing| pacing.while_waiting());
            return None;
        };
        let RunningScript { script, is_ready, .. } = self.running.get_mut(&number).expect("it has not ended");
        self.bytes -= script.bytes();
        // A session has one computation at a time.
        let room = if self.computing.is_none() { io.compute_room() } else { Default::default() };
        let step = script.advance(io.now(), room);
        self.needs = script.needs();
        *is_ready = !matches!(step, ScriptStep::Run(0, _) | ScriptStep::Wait | ScriptStep::Done(_));
        self.operations += usize::from(matches!(step, ScriptStep::Run(..)));
        if let ScriptStep::Done(_) = step {
            self.running.remove(&number);
            if self.running.is_empty() {
                self.pacing = None;
            }
            return Some((number, step));
        }
        self.bytes += script.bytes();
        match step {
            ScriptStep::Run(1.., _) => assert!(self.beginning.replace(number).is_none(), "the next request has waited"),
            ScriptStep::Pause(_) | ScriptStep::Need(..) => self.ready.push_back(number),
            ScriptStep::Compute(_) => self.computing = Some(number),
            _ => {}
        }
        Some((number, step))
    }
}
