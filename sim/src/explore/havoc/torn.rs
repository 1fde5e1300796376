//! Decay in the last forced batch looks like a torn tail if nothing shows that it was forced (docs/file-format.md,
//! "What cannot be detected"). Then the whole messages after it are lost too.

use super::census::{self, Record};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::explore::state::World;
use crate::history::call::{Group, Queue};
use crate::history::log::Log;
use crate::stored::{self, Journal, Layer, StoredLog};
use plimsoll_core::format::frame::Salt;
use plimsoll_core::format::layout;
use plimsoll_core::format::offset_file::parse_offset;
use plimsoll_core::format::watermark::Watermark;

impl World {
    /// Counts the messages after such damage as destroyed by it.
    pub(super) fn give_up_what_looks_torn(&mut self) {
        if self.extent().destroyed.is_empty() {
            return;
        }
        self.markers_may_be_lost();
        let mut intact = self.intact_records(false);
        let in_commit_log = intact.iter().filter(|it| it.log == layout::COMMIT_LOG).cloned().collect();
        let carried = self.extent().census.with_carried(in_commit_log);
        intact.extend(carried.iter().cloned());
        let disks: Vec<SimDisk> = self.machine.places().into_iter().map(|it| self.machine.content_of(it)).collect();
        let primary = self.machine.content_of(self.primary());
        let extent = self.havoc.as_mut().expect("a round has begun");
        for log in self.history.live_logs() {
            let known = &self.history.logs[log];
            let folder = known.folder();
            // Only a current watermark can say that a tail is torn.
            let has_line = |disk: &SimDisk| line(known, disk).is_some();
            let may_look_torn = has_line(&primary) || (extent.stale.is_empty() && disks.iter().any(has_line));
            let last_base = disks.iter().flat_map(|disk| bases(known, disk)).max().unwrap_or(0);
            let owed = extent.owed.iter().filter(|(of, it)| *of == log && it.offset >= last_base);
            // A marker is owed to nobody, but its loss hides what follows it too.
            let is_lost = |it: &&Record| it.log == folder && it.offset >= last_base && !intact.contains(*it);
            let first_lost = extent.destroyed.iter().find(is_lost).filter(|_| self.history.has_transactions(log));
            let first_lost = first_lost.map_or(u64::MAX, |it| it.offset);
            let tail: Vec<Record> = owed
                .map(|(_, it)| it.clone())
                .skip_while(|it| it.offset < first_lost && (intact.contains(it) || !extent.destroyed.contains(it)))
                .collect();
            let Some(hole) = tail.first().map(|it| it.offset.min(first_lost)) else { continue };
            let is_shown = carried.iter().any(|it| it.log == folder && it.offset > hole)
                || disks.iter().any(|disk| evidence(known, disk) > hole);
            if may_look_torn && !is_shown {
                self.history.excuses.waive("P7", Excuse::DecayAtTheTail, tail.len());
                extent.destroyed.extend(tail);
            }
        }
    }
}

fn bases(log: &Log, disk: &SimDisk) -> Vec<u64> {
    StoredLog::new(Layer::Cache, &log.folder()).bases(disk)
}

fn line(log: &Log, disk: &SimDisk) -> Option<u64> {
    Some(Watermark::read(&disk.read_file(&layout::watermark(&log.dir()))?).current()?.durable)
}

/// The watermark, the consumers and the frames on this disk show that everything below this offset was durable.
fn evidence(log: &Log, disk: &SimDisk) -> u64 {
    let (folder, group) = (log.folder(), Group::Ordered.name());
    let in_file = disk.read_file(&layout::group_offset(&log.dir(), group)).and_then(|file| parse_offset(&file));
    let mut highest = line(log, disk).max(in_file).max(stored::committed(Layer::Cache, &folder, group, disk));
    for queue in Queue::ALL {
        highest = highest.max(Journal::read(Layer::Cache, &folder, &queue.escaped(), disk).map(|it| it.next));
    }
    for base in bases(log, disk) {
        let bytes = disk.read_file(&layout::segment(&log.dir(), base)).unwrap_or_default();
        highest = highest.max(census::frames(&bytes, Salt::new(&log.id, base)).filter_map(|it| it.evidence()).max());
    }
    highest.unwrap_or(0)
}
