//! Flows: the broker publishes a follow-up job when a set of jobs is done (P32). They are the messages of a compacted
//! log that no client can name (`format/flow.rs`), so recovery, repair, backups and copies treat them as any others.
//!
//! | file | what it does |
//! |---|---|
//! | `table.rs` | all flows and their jobs |
//! | `load.rs` | reads them at the start |
//! | `commands.rs`, `lists.rs` | what clients change, and what they see |
//! | `joining.rs` | adds jobs |
//! | `job_ends.rs` | learns and stores how jobs have ended |
//! | `follow_ups.rs` | publishes follow-ups, and forgets old flows |
//!
//! What is on disk if the power fails:
//!
//! 1. The format lists the feature `flows`, and then the log is created. Before that no flow was opened.
//! 2. A change of a flow is one message. It holds at once, and is answered when it is durable.
//! 3. One record of the commit log has a new job and its page. So has the retry of a failed job.
//! 4. A confirmation is forced in its journal, and its page follows later. So a confirmation needs no room here (P11).
//!    A start takes a job for done if its queue has finished it, knows of no other end, and its message is there.
//! 5. The journal does not tell a dead letter from a confirmation. So its page is forced before the letter is published.
//! 6. One record of the commit log has the follow-up and the end of its flow.
//! 7. A flow is removed first, and its pages afterwards. A start in between finds that their flow is gone.

mod commands;
mod follow_ups;
mod job_ends;
mod joining;
mod lists;
mod load;
mod table;

pub(super) use lists::FlowMetrics;
pub(super) use load::{LoadedFlows, load_at_start};

use super::BrokerTaskResult;
use super::catalogue::Catalogue;
use crate::access::Right;
use crate::commit_log::CommitLog;
use crate::context::Context;
use crate::context::notice::DeadLetter;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::error::{Code, ErrorKind, RequestError};
use crate::format::flow::{FlowJobState, JobKey};
use crate::format::layout::FLOWS;
use crate::format::names::unescape;
use crate::log::LogHandle;
use crate::maintenance::Maintenance;
use crate::operation::Operation;
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::vec::Vec;
use table::{FlowTable, TableEntry};

const UNREADABLE: &str =
    "the flows are damaged, so none goes on; unless a copy heals them, stop the broker and run plimsoll repair";

/// The timer's interval while work is left, while flows wait for jobs, and while they only grow old.
const BUSY_MS: u64 = 10;
const WATCHING_MS: u64 = 200;
const IDLE_MS: u64 = 60_000;

/// The state of all flows.
pub(super) struct Flows {
    table: FlowTable,
    is_unreadable: bool,
    /// The changes of clients are below this offset.
    changed_until: Offset,
    /// The jobs whose ends the log has below an offset that is not durable yet.
    unforced_ends: VecDeque<(Offset, Vec<JobKey>)>,
    /// The dead letters that wait for step 5.
    held_letters: Vec<(JobKey, Box<DeadLetter>)>,
    /// Where the search for jobs that are gone goes on. `None`: it has reached the end.
    search_from: Option<JobKey>,
    is_reading_jobs: bool,
    timer: Option<Instant>,
    next_warning: Instant,
    follow_ups: u64,
}

/// What a task has read.
pub(super) enum FlowTaskResult {
    /// Another attempt to read the log.
    Loaded(Option<LoadedFlows>),
    /// How these finished jobs have ended.
    Jobs(Vec<(JobKey, FlowJobState)>),
}

impl Flows {
    pub(super) fn new(cx: &Context) -> Flows {
        Flows {
            table: FlowTable::new(&cx.memory),
            is_unreadable: false,
            changed_until: Offset(0),
            unforced_ends: VecDeque::new(),
            held_letters: Vec::new(),
            search_from: None,
            is_reading_jobs: false,
            timer: None,
            next_warning: Instant::ZERO,
            follow_ups: 0,
        }
    }

    /// Whether a force can concern them.
    #[inline]
    pub(super) fn are_in_use(&self) -> bool {
        self.table.has_watched_jobs() || !self.unforced_ends.is_empty()
    }
}

/// The owners that flows concern.
pub(super) struct FlowKeeping<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) flows: &'a mut Flows,
    pub(super) partitions: &'a mut Partitions,
    pub(super) commit_log: &'a mut CommitLog,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) maintenance: &'a mut Maintenance,
    pub(super) tasks: &'a mut Tasks<BrokerTaskResult>,
}

impl FlowKeeping<'_> {
    pub(super) fn task_ended(&mut self, result: FlowTaskResult) {
        match result {
            FlowTaskResult::Loaded(loaded) => self.loaded(loaded),
            FlowTaskResult::Jobs(ends) => self.jobs_read(ends),
        }
    }

    /// Does a bounded amount of each kind of work (P13).
    pub(super) fn timer_fired(&mut self) {
        self.flows.timer = None;
        if !self.cx.is_serving() {
            return;
        }
        self.search_for_ends();
        let is_behind = [self.store_ends(), self.publish_follow_ups(), self.forget_old_flows(), self.remove_pages()];
        let table = &self.flows.table;
        if is_behind.contains(&true) || self.flows.search_from.is_some() {
            self.look_within(BUSY_MS);
        } else if table.has_watched_jobs() || table.has_work() {
            self.look_within(WATCHING_MS);
        } else if table.len() > 0 {
            self.look_within(IDLE_MS);
        }
    }

    fn look_within(&mut self, ms: u64) {
        if self.cx.is_serving() {
            let at = self.cx.now().after_ms(ms);
            self.cx.timers.advance(&mut self.flows.timer, at, Timer::Flows);
        }
    }

    fn now_ms(&self) -> i64 {
        self.cx.io.now().wall_ms
    }

    /// There must be a flow or a page.
    fn log(&self) -> LogHandle {
        self.partitions.named(FLOWS).expect("a flow was stored").log().clone()
    }

    fn check_readable(&self) -> Result<(), RequestError> {
        if self.flows.is_unreadable { Err(RequestError::new(Code::Corrupt, UNREADABLE)) } else { Ok(()) }
    }

    /// The flow of this name, if the client has this right for the topic of its follow-up. One that it may not observe
    /// does not exist for it (P14).
    fn find(&self, op: &Operation, name: &str, right: Right) -> Result<&TableEntry, RequestError> {
        self.check_readable()?;
        let has = |right, entry: &TableEntry| self.cx.allows(op, right, &entry.stored.definition.topic);
        let Some(entry) = self.flows.table.named(name).filter(|entry| has(Right::Observe, entry)) else {
            let message = format!("there is no flow {}; open it first; plimsoll flow list shows all", unescape(name));
            return Err(RequestError::new(ErrorKind::NoFlow, message));
        };
        if !has(right, entry) {
            let (name, topic) = (unescape(name), &entry.stored.definition.topic);
            let message = format!("to change flow {name}, this user needs the right to publish to topic {topic}");
            return Err(RequestError::new(Code::Denied, message));
        }
        Ok(entry)
    }
}
