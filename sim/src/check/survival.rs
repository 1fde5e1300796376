//! When a broker is ready, its platter has everything that had to survive (P1, P5, P15, P18, P19).
//!
//! What was in doubt is decided then, so the history goes on from what is really there.

use super::{access, atomicity, durability, offsets, queues, removal, topics, transactions};
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::History;
use crate::history::call::{Group, Moment, Queue};
use crate::history::log::LogEntry;
use crate::history::register::{Cell, NONE, YES};
use crate::promise::{Broken, Check, broken};
use crate::stored::image::LogImage;
use crate::stored::{self, Layer};
use plimsoll_core::api::Level;

/// What has to survive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Survival {
    /// Everything that was durable before this moment.
    pub(crate) before: Moment,
    /// And every message that has reached this level.
    pub(crate) level: Option<Level>,
    /// The promise that any loss breaks. `None`: that depends on what is lost.
    pub(crate) promise: Option<&'static str>,
}

impl Survival {
    pub(crate) const DURABLE: Survival = Survival { before: Moment::MAX, level: None, promise: None };

    pub(crate) fn is_lossy(self) -> bool {
        self.before != Moment::MAX
    }

    /// What allows the loss of all that it does not cover.
    pub(crate) fn excuse(self) -> Excuse {
        match (self.before, self.level) {
            (0, None) => Excuse::TooManyLostDisks,
            (_, None) => Excuse::NewerThanBackup,
            (_, Some(_)) => Excuse::OnlyDurable,
        }
    }

    fn covers(self, entry: LogEntry) -> bool {
        entry.durable < self.before || self.level.is_some_and(|level| entry.level >= level)
    }
}

/// A durable message that a start was allowed to go on without.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DroppedMessage {
    pub(crate) log: usize,
    pub(crate) offset: u64,
    pub(crate) message: usize,
}

impl DroppedMessage {
    pub(crate) fn is_on(&self, disk: &SimDisk, history: &History) -> bool {
        let image = LogImage::read(&history.logs[self.log].folder(), disk);
        image.messages.get(&self.offset).and_then(History::number_in) == Some(self.message)
    }
}

pub(crate) fn started(
    history: &mut History,
    disk: &SimDisk,
    survival: Survival,
) -> Result<Vec<DroppedMessage>, Broken> {
    let mut start = StartCheck { history, disk, survival, dropped: Vec::new() };
    start.judge().map_err(|broken| Broken { promise: survival.promise.unwrap_or(broken.promise), ..broken })?;
    access::started(start.history, survival.before, survival.level, survival.excuse());
    atomicity::judge(start.history, disk)?;
    transactions::are_whole(start.history, disk)?;
    start.history.process.is_ready = true;
    Ok(start.dropped)
}

/// The starts among damage are not judged. This forgets the unforced messages that a power loss has taken there.
pub(crate) fn forget_unforced(history: &mut History, disk: &SimDisk) -> Check {
    let mut start = StartCheck { history, disk, survival: Survival::DURABLE, dropped: Vec::new() };
    for log in start.history.live_logs() {
        let image = LogImage::read(&start.history.logs[log].folder(), disk);
        start.keep_survivors(log, &image)?;
    }
    Ok(())
}

/// A log with damage that can't be healed may lack something. But what it has must not be outdated (P20). A lost offset
/// can go to a message from `first_new` on.
pub(crate) fn nothing_is_stale(history: &History, log: usize, disk: &SimDisk, first_new: usize) -> Check {
    let (known, name) = (&history.logs[log], history.address(log));
    for cell in
        [Cell::Exists, Cell::Committed(Group::Ordered)].into_iter().chain((known.index == 0).then_some(Cell::Setting))
    {
        let value = durability::stored_value(history, log, cell, disk).expect("it is stored");
        let is_lost = value == NONE && cell == Cell::Committed(Group::Ordered);
        if !is_lost && !known.cells.may_be(cell, value, Moment::MAX) {
            return broken("P20", format!("{cell:?} of {name} is served with the outdated value {value}"));
        }
    }
    for (offset, content) in LogImage::read(&known.folder(), disk).messages {
        let Some(entry) = known.entries.get(&offset) else { continue };
        history.excuses.check("P20");
        match History::number_in(&content) {
            Some(number) if number == entry.message => removal::may_be_there(history, log, offset, Moment::MAX)?,
            Some(number) if number >= first_new => {}
            _ => return broken("P20", format!("offset {offset} of {name} is served with an outdated message")),
        }
    }
    Ok(())
}

struct StartCheck<'a> {
    history: &'a mut History,
    disk: &'a SimDisk,
    survival: Survival,
    dropped: Vec<DroppedMessage>,
}

impl StartCheck<'_> {
    fn judge(&mut self) -> Check {
        self.history.has_lost_data |= self.survival.is_lossy();
        let now = self.history.tick();
        for log in 0..self.history.logs.len() {
            let end_max = self.history.end_max(log);
            let known = &mut self.history.logs[log];
            known.cells.end_all(now);
            for queue in Queue::ALL {
                known.may_lose_verdicts(queue, self.survival.before);
            }
            for keep in std::mem::take(&mut known.trims).into_values() {
                known.purged_below = known.purged_below.max(end_max.saturating_sub(keep));
            }
            self.cell(log, Cell::Exists)?;
        }
        for number in 0..self.history.topics.len() {
            let partitions = topics::find_logs(self.history, number, self.disk);
            self.history.topics[number].unfinished = None;
            topics::is_whole(self.history, number, partitions, self.disk)?;
        }
        if self.survival.is_lossy() {
            transactions::go_back(self.history, self.survival.before, self.survival.level);
        }
        transactions::started(self.history, self.disk, now)?;
        let is_takeover = self.survival.level == Some(Level::Replicated);
        for log in 0..self.history.logs.len() {
            let is_gone = !self.history.is_live(log);
            let follower = &mut self.history.logs[log].follower;
            follower.is_orphan = is_gone && (follower.is_orphan || is_takeover);
        }
        for log in 0..self.history.logs.len() {
            if !self.history.is_live(log) {
                continue;
            }
            let image = LogImage::read(&self.history.logs[log].folder(), self.disk);
            self.keep_survivors(log, &image)?;
            self.messages(log, &image)?;
            self.cells(log, &image)?;
            queues::dead_letters(self.history, log, self.disk)?;
        }
        Ok(())
    }

    /// Forgets the messages that are lost, and were allowed to be.
    fn keep_survivors(&mut self, log: usize, image: &LogImage) -> Check {
        let history = &mut *self.history;
        let mut same_until = image.end;
        for (offset, entry) in history.logs[log].entries.clone() {
            let is_required = self.survival.covers(entry);
            let excuse = self.survival.excuse().when(!is_required);
            let excuse = excuse.or(Excuse::DestroyedRecord.when(history.logs[log].destroyed.contains(&offset)));
            let is_owed = (is_required || entry.level >= Level::Durable)
                && history.excuses.must_check(self.survival.promise.unwrap_or("P1"), excuse);
            let is_kept = match image.messages.get(&offset) {
                Some(content) => History::number_in(content) == Some(entry.message),
                // Whether it may have been removed is checked later.
                None => is_required && offset < image.end && !image.markers.contains(&offset),
            };
            if is_kept {
                continue;
            }
            if is_owed {
                let (name, level) = (history.address(log), entry.level.as_str());
                return broken("P1", format!("offset {offset} of {name} was {level}, and is lost after a start"));
            }
            if offset >= image.end || image.messages.contains_key(&offset) || image.markers.contains(&offset) {
                same_until = same_until.min(offset);
                if entry.level >= Level::Durable {
                    self.dropped.push(DroppedMessage { log, offset, message: entry.message });
                }
            }
            history.logs[log].entries.remove(&offset);
            if entry.retry_for.is_none() {
                let batch = &mut history.batches[history.messages[entry.message].batch];
                (batch.offset, batch.acknowledged) = (None, None);
            }
        }
        let known = &mut history.logs[log];
        known.gone.retain(|offset, since| *since < self.survival.before && *offset < image.end);
        known.starts.retain(|_, since| *since < self.survival.before);
        for batch in &known.batches {
            history.batches[*batch].offset_min = history.batches[*batch].offset_min.min(same_until);
        }
        if same_until < known.follower.position {
            known.follower.diverged_at = Some(same_until.min(known.follower.diverged_at.unwrap_or(u64::MAX)));
        }
        Ok(())
    }

    fn messages(&mut self, log: usize, image: &LogImage) -> Check {
        for (offset, content) in &image.messages {
            offsets::seen(self.history, log, *offset, content)?;
            // A crash can undo a packing that a reader has seen.
            self.history.logs[log].gone.remove(offset);
        }
        self.history.logs[log].markers.clone_from(&image.markers);
        removal::starts_at(self.history, log, image.start, Moment::MAX, self.disk)?;
        self.history.logs[log].gone.retain(|offset, _| !image.markers.contains(offset));
        let is_removed = |offset: &u64| !image.messages.contains_key(offset) && !image.markers.contains(offset);
        for offset in (image.start..image.end).filter(is_removed) {
            removal::passed(self.history, log, offset..offset + 1, self.disk)?;
            if removal::is_packed(self.history, log, offset) {
                self.history.acted(log, Feature::Packing);
            }
        }
        for offset in image.messages.keys() {
            removal::may_be_there(self.history, log, *offset, Moment::MAX)?;
        }
        Ok(())
    }

    fn cells(&mut self, log: usize, image: &LogImage) -> Check {
        if self.history.logs[log].index == 0 {
            self.cell(log, Cell::Partitions)?;
            self.cell(log, Cell::Setting)?;
            self.cell(log, Cell::KafkaConfig)?;
        }
        for cell in Cell::PAUSED {
            self.cell(log, cell)?;
        }
        for group in Group::ALL {
            self.cell(log, Cell::Committed(group))?;
            if self.history.logs[log].cells.may_be(Cell::Subscribed(group), NONE, self.survival.before) {
                self.decide(log, Cell::Subscribed(group), NONE)?;
            }
        }
        for queue in Queue::ALL {
            self.cell(log, Cell::QueueExists(queue))?;
            self.cell(log, Cell::QueueSetting(queue))?;
            let journal = durability::journal(&self.history.logs[log], queue, self.disk).unwrap_or_default();
            let mut done = Vec::new();
            for offset in image.messages.keys().copied() {
                let cell = Cell::Done(queue, offset);
                // A copy can have the queue from after a removal, and the log from before it.
                let was_purged = |history: &History| {
                    self.survival.is_lossy()
                        && (offset < history.logs[log].purged_below
                            || removal::was_removed_by_retention(history, log, offset, self.disk))
                };
                if !journal.is_done(offset) {
                    self.verify(log, cell, NONE)?;
                } else if let Err(broken) = self.verify(log, cell, YES)
                    && !queues::needs_no_worker(self.history, log, queue, offset, self.disk)
                    && !self.history.logs[log].was_gone.contains(&offset)
                    && !removal::may_be_compacted(self.history, log, offset)
                    && self.history.excuses.must_check("P6", Excuse::UndonePurge.when(was_purged(self.history)))
                {
                    return Err(Broken { promise: "P6", ..broken });
                }
                done.push((cell, if journal.is_done(offset) { YES } else { NONE }));
            }
            // Lost offsets go to other messages.
            let lost = self.history.logs[log].cells.done_from(queue, image.end);
            for (cell, value) in done.into_iter().chain(lost.into_iter().map(|cell| (cell, NONE))) {
                self.adopt(log, cell, value);
            }
        }
        Ok(())
    }

    fn cell(&mut self, log: usize, cell: Cell) -> Check {
        let value = durability::stored_value(self.history, log, cell, self.disk).expect("it is stored");
        let folder = self.history.logs[log].folder();
        let is_served = || stored::committed(Layer::Cache, &folder, Group::Ordered.name(), self.disk).is_some();
        if cell != Cell::Committed(Group::Ordered) || value != 0 || is_served() {
            return self.decide(log, cell, value);
        }
        // A deletion stores the offset 0, and then removes the file. If the force of that removal has failed, there was
        // no reply, and the group is gone until a power loss brings it back. Both must be allowed, and both stay so.
        self.verify(log, cell, NONE)?;
        self.decide(log, cell, value)?;
        let now = self.history.tick();
        self.history.logs[log].cells.add_intermediate(cell, NONE, now);
        Ok(())
    }

    fn decide(&mut self, log: usize, cell: Cell, value: i64) -> Check {
        self.verify(log, cell, value)?;
        self.adopt(log, cell, value);
        Ok(())
    }

    fn verify(&self, log: usize, cell: Cell, value: i64) -> Check {
        let cells = &self.history.logs[log].cells;
        let possible = cells.possible(cell, self.survival.before);
        let promise = self.survival.promise.unwrap_or(durability::promise_of(cell));
        if self.survival.is_lossy() && possible != cells.possible(cell, Moment::MAX) {
            self.history.excuses.waive(promise, self.survival.excuse(), 1);
        } else if !possible.contains(&NONE) {
            self.history.excuses.check(promise);
        }
        if possible.contains(&value) {
            return Ok(());
        }
        let name = self.history.address(log);
        broken(promise, format!("after a start {cell:?} of {name} is {value}, not {possible:?}"))
    }

    fn adopt(&mut self, log: usize, cell: Cell, value: i64) {
        let now = self.history.tick();
        let cells = &mut self.history.logs[log].cells;
        if cells.possible(cell, now) != [value].into() {
            cells.settle(cell, value, now, now);
        }
    }
}
