//! Faults that matter only together and in one order, which single random incidents would hardly ever line up.

use super::state::{Flow, World, fail};
use crate::clients::{KAFKA, LINE, draw_codec};
use crate::disk::{SimDisk, Vandal};
use crate::feature::{Feature, Hazard};
use crate::history::NUMBER_HEADER;
use crate::history::call::{Call, LogOp};
use crate::kafka::compression::NONE;
use crate::machine::Condition;
use crate::stored::image::{LogImage, MessageContent};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::api::Level;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::layout;
use plimsoll_core::format::names::escape;
use plimsoll_core::format::watermark::Watermark;
use std::ops::Range;

/// Messages without a key fill segments. They have this size, and at most so many are published in a row.
const FILLER_BYTES: usize = 200;
pub(super) const FILLERS_MAX: usize = 40;
/// Enough for a pass, for the longest life of a tombstone, and for another pass.
const COMPACTION_MS: u64 = 3500;

/// A key that no client uses.
struct Key {
    log: usize,
    name: String,
    /// The offset of its first value.
    offset: u64,
    /// The other messages of its batch. Compaction leaves them in one frame with its gap.
    neighbours: Range<u64>,
}

impl World {
    /// A weight that counts only if a few messages can make compaction run.
    pub(super) fn with_compaction(&self, weight: u32) -> u32 {
        let compacts = self.history.topics.iter().any(|topic| topic.plan.compacts);
        if compacts && self.fillers_per_segment() <= FILLERS_MAX { weight } else { 0 }
    }

    /// A key is deleted while all copies are away, and then the run that stands for its value is damaged. Neither a
    /// copy nor the commit log may bring the value back (P20).
    pub(super) fn damage_after_deletion(&mut self) -> Flow {
        self.without_other_faults(|world| {
            let Some(key) = world.write_key()? else { return Ok(()) };
            for copy in world.other_places() {
                world.hinder(copy, Condition::Fails);
            }
            let Some(tombstone) = world.delete_key(&key)? else { return Ok(()) };
            let often = if world.history.plan_of(key.log).tombstone_ms >= 1000 { 70 } else { 20 };
            let is_found_early = world.plan.has_copies() && world.dice.percent("a reader finds it", often);
            if !world.is_removed_soon(key.log, if is_found_early { key.offset } else { tombstone })? {
                return Ok(());
            }
            let Some((path, position)) = world.middle_of_frame(key.log, key.offset) else { return Ok(()) };
            world.strike(Hazard::Damage, format_args!("{path} has two flipped bits ({position})"));
            if !world.plan.has_copies() {
                world.history.logs[key.log].destroyed.extend(key.neighbours.clone());
            }
            // A repair would correct one.
            world.vandalize(&path, &|disk| {
                let mut vandal = Vandal::new(disk);
                vandal.flip(&path, position, 0x40);
                vandal.flip(&path, position + 1, 0x40);
            });
            if is_found_early {
                world.mend_copies();
                let request = format!("READ @{} {} 1\n", escape(&world.history.address(key.log)), key.offset);
                let connection = world.machine.connect();
                world.machine.send(connection, &request);
                world.wait(COMPACTION_MS)?;
                world.until_quiet(None)?;
            }
            // A stop would empty the commit log.
            world.crash(Hazard::Kill);
            world.recover_from_damage(key.log)
        })
    }

    /// A key is deleted while one copy hangs. That copy takes over, and fetches from one that has compacted (P18, P20).
    pub(super) fn takeover_after_deletion(&mut self) -> Flow {
        if self.plan.directories < 3 || self.plan.needed != Needed::Majority {
            return Ok(());
        }
        self.without_other_faults(|world| {
            let Some(key) = world.write_key()? else { return Ok(()) };
            let copies = world.other_places();
            let (behind, ahead) = (copies[0], copies[1]);
            world.hinder(behind, Condition::Hangs);
            let update = world.publish_of(key.log, Some(&key.name), 0);
            let Some(update) = world.offset_of(update)? else { return Ok(()) };
            let Some(tombstone) = world.delete_key(&key)? else { return Ok(()) };
            let restarts = world.dice.percent("a start in between", 40);
            if !world.is_removed_soon(key.log, if restarts { update } else { tombstone })? {
                return Ok(());
            }
            world.crash(Hazard::Kill);
            if restarts {
                world.copies.away = Some(behind);
                world.serve_until_known_to(ahead)?;
                world.crash(Hazard::Kill);
            }
            world.replace_disk(world.primary())?;
            world.serve()?;
            // The history has forgotten the tombstone, because the takeover was allowed to lose it.
            let LogImage { end, messages, .. } = world.image_of(key.log);
            if messages.contains_key(&key.offset) && tombstone < end && !messages.contains_key(&tombstone) {
                let (offset, name) = (key.offset, world.history.address(key.log));
                return fail("P20", format!("a takeover keeps offset {offset} of {name} without its tombstone"));
            }
            Ok(())
        })
    }

    /// A Kafka consumer reads what no copy has. A copy takes over, and gives these offsets to other messages (P18).
    pub(super) fn takeover_behind_reader(&mut self) -> Flow {
        if self.plan.directories == 1 || self.plan.needed != Needed::Majority {
            return Ok(());
        }
        self.without_other_faults(|world| {
            let logs = world.addressable_logs();
            let Some(log) = logs.get(world.dice.below("log", logs.len())).copied() else { return Ok(()) };
            for copy in world.other_places() {
                world.hinder(copy, Condition::Hangs);
            }
            world.publish_and_follow(log)?;
            world.crash(Hazard::Kill);
            world.replace_disk(world.primary())?;
            world.serve()?;
            world.publish_and_follow(log)
        })
    }

    fn publish_and_follow(&mut self, log: usize) -> Flow {
        let count = 1 + self.dice.below("messages", 3);
        self.publish_fillers(log, count)?;
        // It is fenced, finds the leader, checks its position, and reads.
        for _ in 0..4 {
            self.act(KAFKA, |actor| actor.follow_log(log))?;
            self.until_quiet(None)?;
        }
        Ok(())
    }

    /// The last message of a log is cut, and its watermark has lost a write, so it looks like a torn tail. A copy knows
    /// better, also if the start has no room to fetch the message (P7).
    pub(super) fn false_torn_tail(&mut self) -> Flow {
        if self.plan.directories == 1 {
            return Ok(());
        }
        self.without_other_faults(|world| {
            let logs = world.addressable_logs();
            let Some(log) = logs.get(world.dice.below("log", logs.len())).copied() else { return Ok(()) };
            // After this the old watermark is not that of a clean stop.
            world.publish_fillers(log, 1)?;
            let (before, start) = (world.disk().clone(), world.image_of(log).start);
            let last = world.plain_publish(log, Level::Replicated);
            let Some(last) = world.offset_of(last)? else { return Ok(()) };
            let (copy, watermark) = (world.other_places()[0], layout::watermark(&world.history.logs[log].dir()));
            let is_known = world.run_until(1100, |world| durable_end(world.machine.disk(copy), &watermark) > last)?;
            world.until_quiet(None)?;
            let image = world.image_of(log);
            if !is_known || (image.start, image.end) != (start, last + 1) {
                return Ok(());
            }
            let Some((path, position)) = world.middle_of_frame(log, last) else { return Ok(()) };
            world.crash(Hazard::Kill);
            world.strike(Hazard::Damage, format_args!("{path} is cut ({position}), and its watermark is old"));
            world.vandalize(&path, &|disk| {
                let mut vandal = Vandal::new(disk);
                vandal.restore_file(&before, &watermark);
                vandal.truncate(&path, position);
            });
            if world.dice.percent("on a full disk", world.plan.against(Hazard::FullDisk, 80).min(80)) {
                world.forget_process();
                world.fill_disk();
                world.machine.start();
                world.observe()?;
            }
            world.serve()
        })
    }

    /// All copies are complete before and afterwards.
    pub(super) fn without_other_faults(&mut self, happen: impl FnOnce(&mut World) -> Flow) -> Flow {
        self.recover_fully()?;
        self.is_calm = true;
        // The checkers read the disk when a broker is ready, so that must have healed all of it.
        let unread = std::mem::take(&mut self.machine.config.check_before_ready_bytes);
        happen(self)?;
        self.recover_fully()?;
        self.machine.config.check_before_ready_bytes = unread;
        self.is_calm = false;
        self.history.damage.clear();
        Ok(())
    }

    pub(super) fn hinder(&mut self, copy: CopyId, condition: Condition) {
        let name = self.machine.name_of(copy);
        self.strike(Hazard::BrokenCopy, format_args!("{name} is left behind"));
        self.machine.set_condition(copy, condition);
        self.process.is_hindered = true;
    }

    /// Damages the log of this file in the primary.
    fn vandalize(&mut self, path: &str, change: &dyn Fn(&mut SimDisk)) {
        self.history.damage.add(self.primary(), path);
        self.history.count("files damaged");
        self.machine.tamper(self.primary(), change);
    }

    /// Starts a broker, and returns when this copy has its epoch, but no run has begun with it.
    fn serve_until_known_to(&mut self, copy: CopyId) -> Flow {
        let epochs = |world: &World| world.machine.disk(copy).read_file(layout::HISTORY);
        let before = epochs(self);
        self.serve()?;
        self.run_until(5000, |world| epochs(world).is_some() && epochs(world) != before).map(drop)
    }

    /// Puts the value of a new key into a closed segment of a compacted log, in all copies.
    fn write_key(&mut self) -> Flow<Option<Key>> {
        let mut logs = self.addressable_logs();
        logs.retain(|log| self.history.plan_of(*log).compacts);
        let Some(log) = logs.get(self.dice.below("log", logs.len())).copied() else { return Ok(None) };
        let name = format!("key{}", self.history.messages.len());
        let codec = draw_codec(&mut self.dice, self.plan.with(Feature::Kafka, self.plan.with(Feature::Compression, 1)));
        let mut call = match codec {
            NONE => self.publish_of(log, Some(&name), 0),
            _ => self.compressed_publish_of(log, &name, codec),
        };
        if codec == NONE && self.dice.percent("in a transaction", 50) {
            call.operations.extend(self.publish_of(log, None, 0).operations);
            call.is_transaction = true;
        }
        let count = self.history.batches.last().expect("it was just made").messages.len() as u64;
        let Some(offset) = self.offset_of(call)? else { return Ok(None) };
        self.publish_fillers(log, self.fillers_per_segment())?;
        let replicated = self.plain_publish(log, self.level_max());
        self.offset_of(replicated)?;
        Ok(Some(Key { log, name, offset, neighbours: offset + 1..offset + count }))
    }

    /// Returns the offset of the tombstone. The log doubles after it, so that a pass is due.
    fn delete_key(&mut self, key: &Key) -> Flow<Option<u64>> {
        let headers = vec![(NUMBER_HEADER.to_owned(), self.history.messages.len().to_string())];
        let tombstone = MessageContent { key: Some(key.name.clone()), value: String::new(), headers };
        let batch = self.history.add_batch(key.log, vec![(tombstone, None)]);
        let offset = self.offset_of(Call::on_log(key.log, LogOp::publish(batch)))?;
        let count = self.image_of(key.log).messages.len() + self.fillers_per_segment();
        self.publish_fillers(key.log, count)?;
        Ok(offset)
    }

    pub(super) fn fillers_per_segment(&self) -> usize {
        self.machine.config.segment_bytes as usize / FILLER_BYTES + 1
    }

    pub(super) fn publish_fillers(&mut self, log: usize, count: usize) -> Flow {
        for _ in 0..count.min(FILLERS_MAX) {
            let call = self.publish_of(log, None, FILLER_BYTES);
            if self.offset_of(call)?.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn publish_of(&mut self, log: usize, key: Option<&str>, bytes: usize) -> Call {
        let value = format!("{}.{}", self.history.messages.len(), "-".repeat(bytes));
        let content = MessageContent { key: key.map(String::from), value, headers: Vec::new() };
        Call::on_log(log, LogOp::publish(self.history.add_batch(log, vec![(content, None)])))
    }

    /// A value of this key, and two fillers. So compaction has to split the batch.
    fn compressed_publish_of(&mut self, log: usize, key: &str, codec: i16) -> Call {
        let mut messages = Vec::new();
        for (number, key) in (self.history.messages.len()..).zip([Some(key.to_owned()), None, None]) {
            let value = format!("{number}.{}", "-".repeat(FILLER_BYTES));
            messages.push((MessageContent { key, value, headers: Vec::new() }, None));
        }
        let batch = self.history.add_batch(log, messages);
        self.history.set_codec(batch, codec);
        Call::on_log(log, LogOp::publish(batch))
    }

    /// Sends the call that publishes the newest batches, and returns the offset of the first. `None`: it was refused.
    fn offset_of(&mut self, call: Call) -> Flow<Option<u64>> {
        let batch = self.history.batches.len() - call.operations.len();
        let client = if self.history.batches[batch].is_compressed() { KAFKA } else { LINE };
        self.send(client, call)?;
        self.expect("a publish is answered", |world| world.history.open.is_empty())?;
        self.until_quiet(None)?;
        Ok(self.history.batches[batch].offset)
    }

    /// Waits hardly longer than until the primary has removed this message.
    fn is_removed_soon(&mut self, log: usize, offset: u64) -> Flow<bool> {
        let mut waited_ms = 0;
        while self.image_of(log).messages.contains_key(&offset) {
            if waited_ms > COMPACTION_MS {
                return Ok(false);
            }
            let pause_ms = 1 + waited_ms / 4;
            self.wait(pause_ms)?;
            self.until_quiet(None)?;
            waited_ms += pause_ms;
        }
        Ok(self.is_serving())
    }

    pub(super) fn image_of(&self, log: usize) -> LogImage {
        LogImage::read(&self.history.logs[log].folder(), self.disk())
    }

    fn middle_of_frame(&self, log: usize, offset: u64) -> Option<(String, u64)> {
        StoredLog::new(Layer::Cache, &self.history.logs[log].folder()).middle_of_frame(self.disk(), offset)
    }
}

/// What the watermark at this path says.
fn durable_end(disk: &SimDisk, path: &str) -> u64 {
    Watermark::read(&disk.read_file(path).unwrap_or_default()).current().map_or(0, |slot| slot.durable)
}
