//! Tells the operator when the wall clock is behind times that the broker has used. `log/age.rs` keeps retention and
//! compaction going then.

use crate::context::Context;
use crate::effect::FieldValue;
use crate::log::CLOCK_SLACK_MS;
use crate::partition::Partitions;
use alloc::format;

const WHAT_WAITS: &str = "If the clock is right now, nothing is to do: retention and compaction count the time that \
    passes. Jobs that were scheduled or delayed meanwhile wait for their stored time, unless you run `plimsoll queue \
    run`. Schedules repeat no run of the last day. Ids of publishes, groups and transactional ids of that time \
    expire late";

#[derive(Default)]
pub(super) struct ClockWatch {
    /// The latest time that the clock has shown since the last warning.
    latest_ms: Option<i64>,
}

impl ClockWatch {
    /// Returns whether the clock was set back.
    #[inline]
    pub(super) fn look(&mut self, cx: &Context) -> bool {
        let wall_ms = cx.io.now().wall_ms;
        let back_ms = self.latest_ms.map_or(0, |latest_ms| latest_ms.saturating_sub(wall_ms));
        if back_ms > CLOCK_SLACK_MS {
            warn(cx, &format!("the clock was set back by {} s", back_ms / 1000));
        }
        if !(1..=CLOCK_SLACK_MS).contains(&back_ms) {
            self.latest_ms = Some(wall_ms);
        }
        back_ms > CLOCK_SLACK_MS
    }

    /// The clock may have been corrected while no broker ran.
    pub(super) fn started(&self, cx: &Context, partitions: &Partitions) {
        let newest = partitions.iter().filter_map(|it| Some((it.log().newest_ms()?, it))).max_by_key(|(ms, _)| *ms);
        let Some((newest_ms, partition)) = newest else { return };
        let ahead_ms = newest_ms.saturating_sub(cx.io.now().wall_ms);
        if ahead_ms > CLOCK_SLACK_MS {
            warn(cx, &format!("a message of {} is {} s ahead of the clock", partition.name(), ahead_ms / 1000));
        }
    }
}

#[cold]
fn warn(cx: &Context, finding: &str) {
    cx.report("WARN", [("message", FieldValue::Text(format!("{finding}. {WHAT_WAITS}")))]);
}
