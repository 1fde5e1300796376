//! What the operator does while clients work: stops the process, fills the disk, sets the clock, touches sidecars.

use super::{Flow, SECONDS, World};
use crate::disk::Vandal;
use crate::tape::Concern;
use crate::trace::Lane;
use plimsoll_core::engine::format::layout::INDEX_SUFFIX;
use std::fmt;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Deed {
    Nothing,
    Stop,
    FillDisk,
    MakeRoom,
    ClockBack,
    ClockForward,
    Sleep,
    TouchIndex,
}

const DEEDS: [(Deed, &str); 8] = [
    (Deed::Nothing, "nothing"),
    (Deed::Stop, "stops the process"),
    (Deed::FillDisk, "fills the disk"),
    (Deed::MakeRoom, "makes room"),
    (Deed::ClockBack, "sets the clock back an hour"),
    (Deed::ClockForward, "sets the clock forward a day"),
    (Deed::Sleep, "lets the machine sleep for ten minutes"),
    (Deed::TouchIndex, "meddles with an index"),
];

/// What happens to a sidecar.
#[derive(Clone, Copy)]
enum Change {
    Delete,
    Zero,
    Truncate,
    FlipBit,
    ReplaceByAnother,
}

const CHANGES: [(Change, &str); 5] = [
    (Change::Delete, "is deleted"),
    (Change::Zero, "is zeroed"),
    (Change::Truncate, "is cut"),
    (Change::FlipBit, "has a flipped bit"),
    (Change::ReplaceByAnother, "is another one's"),
];

impl World {
    /// Decides whether the operator does something at this moment, and does it.
    pub(super) fn operate(&mut self, moment: fmt::Arguments<'_>) -> Flow {
        let (deed, words) = self.d.rarely_from(Concern::Operator, self.rates.operator, &DEEDS, moment);
        if deed != Deed::Nothing {
            self.trace.note(self.now_ns, Lane::World, format_args!("the operator {words}"));
        }
        match deed {
            Deed::Nothing => {}
            Deed::FillDisk | Deed::MakeRoom if self.plan.free_sectors.is_some() => {}
            Deed::Stop => return self.ask_to_stop(),
            Deed::FillDisk => {
                let left = [0, 1, 3, 12, 40];
                let words = |picked: usize| format!("{} sectors are left", left[picked]);
                let question = format_args!("{moment}, room");
                let sectors = left[self.d.choose(Concern::Operator, left.len(), question, &words)];
                let capacity = self.disk.used_bytes() + sectors * u64::from(self.plan.sector_bytes);
                self.disk.set_capacity(Some(capacity));
            }
            Deed::MakeRoom => self.disk.set_capacity(None),
            Deed::ClockBack => self.set_clock(-3_600_000),
            Deed::ClockForward => self.set_clock(86_400_000),
            Deed::Sleep => self.sleep(600 * SECONDS),
            Deed::TouchIndex => self.touch_index(moment),
        }
        Ok(())
    }

    /// Sets the clock forward if the auditor would have to wait too long for a scheduled message.
    pub(super) fn make_jobs_due(&mut self) {
        let scheduled = self.checker.model.attempts.iter().filter(|attempt| attempt.due_ms.is_some());
        // A delay begins when the broker accepts the message, and the clock may have been set since it was sent.
        let due = scheduled.map(|job| job.delay_ms().map(|delay_ms| self.wall_max_ms + delay_ms).or(job.due_ms));
        let left_ms = due.flatten().max().map_or(0, |due_ms| due_ms - self.now().wall_ms);
        if left_ms > 10_000 {
            self.set_clock(left_ms);
        }
    }

    fn set_clock(&mut self, by_ms: i64) {
        self.checker.clock_was_set();
        self.wall_offset_ms += by_ms;
    }

    /// The machine sleeps: the clock goes on, and everything else is delayed.
    fn sleep(&mut self, ns: u64) {
        self.now_ns += ns;
        self.checker.time_is(self.now_ns);
        if self.checker.is_stopping() {
            self.checker.stop_is_late();
        }
        let agenda = std::mem::take(&mut self.agenda);
        self.agenda = agenda.into_iter().map(|((at, n), todo)| ((at + ns, n), todo)).collect();
        for pending in self.process.pending.values_mut() {
            pending.ready_ns += ns;
        }
    }

    /// Somebody deletes or changes a sidecar, or replaces it by that of another segment. No client may notice.
    fn touch_index(&mut self, moment: fmt::Arguments<'_>) {
        let sidecars: Vec<(String, u64)> = self
            .disk
            .tree()
            .into_iter()
            .filter_map(|(path, bytes)| Some((path, bytes?.len() as u64)))
            .filter(|(path, length)| path.ends_with(INDEX_SUFFIX) && *length > 1)
            .collect();
        if sidecars.is_empty() {
            return;
        }
        let mut one = |which: &str| {
            let words = |picked: usize| sidecars[picked].0.clone();
            self.d.choose(Concern::Operator, sidecars.len(), format_args!("{moment}, {which}"), &words)
        };
        let (path, length) = &sidecars[one("index")];
        let (other, _) = &sidecars[one("other index")];
        let (change, words) = self.d.choose_from(Concern::Operator, &CHANGES, format_args!("{moment}, deed"));
        self.trace.note(self.now_ns, Lane::World, format_args!("{path} {words}"));
        let mut vandal = Vandal::of_sidecars(&mut self.disk);
        match change {
            Change::Delete => vandal.delete(path),
            Change::Zero => vandal.zero(path),
            Change::Truncate => vandal.truncate(path, length / 2),
            Change::FlipBit => vandal.flip(path, length / 3, 4),
            Change::ReplaceByAnother => vandal.copy_file(other, path),
        }
    }
}
