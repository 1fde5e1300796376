//! Schedules: the broker publishes a job whenever a cron pattern says so (P27). They are the messages of a compacted
//! log that no client can name (`format/schedule.rs`), so recovery, repair, backups and copies treat them as any
//! others.
//!
//! | file | what it does |
//! |---|---|
//! | `table.rs` | all schedules, and when each needs attention |
//! | `load.rs` | reads them at the start |
//! | `commands.rs`, `lists.rs` | what clients change, and what they see |
//! | `runs.rs` | publishes the runs that are due |
//! | `waiting.rs` | which runs are made up for, and which were missed |
//! | `overlap.rs` | which jobs make a schedule skip its runs |
//!
//! What is on disk if the power fails:
//!
//! 1. The format lists the feature `schedules`, and then the log is created. Before that no change was answered.
//! 2. A change is one message. It holds at once, and is answered when it is durable.
//! 3. A run is one record of the commit log, with the job and the schedule. That record also takes all earlier
//!    messages of both logs, so no job is there without its schedule.
//!    The retry of a failed run is such a record too.
//! 4. A run that can't be published is noted in the schedule. Until that note is durable, a start takes it for a run
//!    that no broker was there for.
//! 5. A topic is deleted first, and its schedules afterwards. A start in between finds that their topic is gone.

mod commands;
mod lists;
mod load;
mod overlap;
mod runs;
mod table;
mod waiting;

pub(super) use lists::{DelayedSchedule, ScheduleMetrics};
pub(super) use load::{LoadedSchedules, load_at_start};

use super::catalogue::Catalogue;
use super::{BrokerTaskResult, state_log};
use crate::commit_log::{CommitLog, TransactionNotBegun};
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::error::{Code, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::layout::SCHEDULES;
use crate::format::schedule::{Schedule, ScheduleKey};
use crate::log::LogHandle;
use crate::maintenance::Maintenance;
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use table::ScheduleTable;

const UNREADABLE: &str = "the schedules are damaged, so none runs; unless a copy heals them, stop the broker and run \
                          plimsoll repair";

/// The state of all schedules.
pub(super) struct Schedules {
    table: ScheduleTable,
    is_unreadable: bool,
    /// The changes of clients are below this offset.
    changed_until: Offset,
    /// The wall time since which the broker has watched a clock that did not jump. Earlier runs were missed.
    watching_since_ms: i64,
    /// What that clock has shown last.
    seen_ms: i64,
    timer: Option<Instant>,
    /// More runs are due, and a task waits for the next turn.
    awaits_turn: bool,
    next_warning: Instant,
    published: u64,
    skipped: u64,
}

impl Schedules {
    pub(super) fn new(cx: &Context) -> Schedules {
        Schedules {
            table: ScheduleTable::new(&cx.memory),
            is_unreadable: false,
            changed_until: Offset(0),
            watching_since_ms: i64::MIN,
            seen_ms: i64::MIN,
            timer: None,
            awaits_turn: false,
            next_warning: Instant::ZERO,
            published: 0,
            skipped: 0,
        }
    }
}

/// The owners that schedules concern.
pub(super) struct Scheduling<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) schedules: &'a mut Schedules,
    pub(super) partitions: &'a mut Partitions,
    pub(super) commit_log: &'a mut CommitLog,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) maintenance: &'a mut Maintenance,
    pub(super) tasks: &'a mut Tasks<BrokerTaskResult>,
}

impl Scheduling<'_> {
    fn now_ms(&self) -> i64 {
        self.cx.io.now().wall_ms
    }

    fn check_readable(&self) -> Result<(), RequestError> {
        if self.schedules.is_unreadable { Err(RequestError::new(Code::Corrupt, UNREADABLE)) } else { Ok(()) }
    }

    /// The log of schedules. The first call begins step 1.
    fn log(&mut self) -> Result<LogHandle, TransactionNotBegun> {
        let Scheduling { cx, partitions, catalogue, maintenance, .. } = self;
        let feature = FrameFeatures::SCHEDULES;
        state_log::open(cx, partitions, catalogue, maintenance, SCHEDULES, feature)
    }

    /// Stores a schedule without a job, or with `None` its removal. Returns the offset after that message.
    fn store(&mut self, key: &ScheduleKey, schedule: Option<&Schedule>) -> Result<Offset, TransactionNotBegun> {
        let log = self.log()?;
        state_log::append(self.cx, &log, key.message(schedule))
    }
}

/// Whether its topic was deleted. One that is set aside as damaged still exists.
fn has_lost_topic(partitions: &Partitions, key: &ScheduleKey, schedule: &Schedule) -> bool {
    match partitions.topic(&key.topic) {
        Ok(first) => first.topic_number() != schedule.topic_number,
        Err(error) => !error.is(Code::Corrupt),
    }
}
