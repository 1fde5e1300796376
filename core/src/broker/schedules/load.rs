//! Reads the schedules from their log.

use super::{Scheduling, UNREADABLE};
use crate::broker::{BrokerTaskResult, state_log};
use crate::context::notice::Notice;
use crate::effect::FieldValue;
use crate::format::layout::SCHEDULES;
use crate::format::schedule::{Schedule, ScheduleKey};
use crate::io::Io;
use crate::log::LogHandle;
use crate::ordered::OrderedMap;
use crate::recovery::start::RecoveredDirectory;
use alloc::boxed::Box;

/// What the log has.
#[derive(Default)]
pub(in crate::broker) struct LoadedSchedules {
    /// Each with the offset of its latest message.
    schedules: OrderedMap<ScheduleKey, (u64, Schedule)>,
    /// A repair has given up messages below this offset.
    lost_end: u64,
}

/// `None`: the log is damaged.
pub(in crate::broker) async fn load_at_start(io: &Io, started: &RecoveredDirectory) -> Option<LoadedSchedules> {
    if started.quarantined.iter().any(|damaged| damaged.topic == SCHEDULES) {
        return None;
    }
    match started.logs.iter().find(|found| found.topic == SCHEDULES) {
        Some(found) => load(io, &found.log).await,
        None => Some(LoadedSchedules::default()),
    }
}

async fn load(io: &Io, log: &LogHandle) -> Option<LoadedSchedules> {
    let (mut schedules, mut are_all_known) = (OrderedMap::new(), true);
    let lost_end = state_log::replay(io, log, |offset, message| {
        match (message.key.and_then(ScheduleKey::parse), Schedule::parse(message)) {
            (Some(key), _) if message.is_null() => drop(schedules.remove(&key)),
            (Some(key), Some(schedule)) => drop(schedules.insert(key, (offset, schedule))),
            _ => are_all_known = false,
        }
    })
    .await?;
    are_all_known.then_some(LoadedSchedules { schedules, lost_end })
}

impl Scheduling<'_> {
    /// Goes by what was read. If that has failed, reads again soon.
    pub(in crate::broker) fn loaded(&mut self, loaded: Option<LoadedSchedules>) {
        let was_unreadable = core::mem::replace(&mut self.schedules.is_unreadable, loaded.is_none());
        if let Some(LoadedSchedules { schedules, lost_end }) = loaded {
            for (key, (offset, mut schedule)) in schedules {
                let may_have_run = offset < lost_end;
                if may_have_run {
                    schedule.waiting.clear();
                }
                self.schedules.table.insert(&key, schedule);
                self.schedules.table.entry(&key).may_have_run = may_have_run;
            }
            self.schedules.seen_ms = i64::MIN;
            return self.set_timer();
        }
        if !was_unreadable {
            self.cx.report("WARN", [("message", FieldValue::Text(UNREADABLE.into()))]);
            self.cx.notify(Notice::Damaged);
        }
        if let Some(partition) = self.partitions.named(SCHEDULES).filter(|_| self.cx.is_serving()) {
            let log = partition.log().clone();
            self.tasks.spawn(self.cx, log.in_use(), |io| async move {
                io.sleep(state_log::RETRY_NS).await;
                BrokerTaskResult::Schedules(Box::new(load(&io, &log).await))
            });
        }
    }
}
