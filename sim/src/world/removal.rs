//! What may be removed from the disk, and when: segments (P12) and journals (P13). Checked at the effect that removes it.

use super::{Flow, SECONDS, World};
use crate::paths;
use crate::promise::broken;
use crate::stored::{self, Layer, StoredLog};
use plimsoll_core::engine::effect::Effect;
use plimsoll_core::engine::format::layout;
use plimsoll_core::engine::format::watermark::{self, Watermark};
use plimsoll_core::engine::settings::{Policy, Setting, Settings};

impl World {
    /// The broker emits an effect on the disk: remembers which roll or retention it belongs to, and what it will remove.
    pub(super) fn note_intent(&mut self, effect: &Effect) {
        let is_ready = self.checker.is_ready();
        if paths::is_in_snapshot(self.path_of(effect)) {
            return;
        }
        match effect {
            Effect::Truncate { file, .. } if is_ready => {
                let dir = self.process.files.get(file).and_then(|path| Some(path.split_once("/log/")?.0.to_owned()));
                self.process.rolling.extend(dir);
            }
            Effect::Create { path, .. } if is_ready && path.ends_with(".log") && !path.contains(".tmp/") => {
                self.stats.rolls += 1;
            }
            Effect::Write { .. } if is_ready => self.note_new_start(effect),
            Effect::Rename { from, to } => {
                self.note_consumed(from);
                self.note_consumed(to);
            }
            Effect::Remove { path } => {
                self.note_consumed(path);
                self.process.removed_bytes += self.file_bytes(path);
            }
            _ => {}
        }
    }

    /// An effect was executed: checks what it removed, and notes which log now has which name.
    pub(super) fn check_removal(&mut self, effect: &Effect, is_done: bool) -> Flow {
        match effect {
            Effect::Remove { path } if is_done => self.segment_removed(path),
            Effect::Create { path, .. } if is_done => {
                self.journal_is_bounded(path)?;
                self.commit_log_is_bounded(path)
            }
            // A rename that reports a failure may have happened.
            Effect::Rename { from, to } => {
                self.name_changed(from)?;
                self.name_changed(to)?;
                self.segment_merged(from, to)?;
                self.segment_packed(from, to)
            }
            _ => Ok(()),
        }
    }

    /// The directory of a log was forced. That ends a roll, a retention or a packing.
    pub(super) fn log_directory_forced(&mut self, dir: &str) {
        self.process.rolling.remove(dir);
        self.process.retaining.remove(dir);
        if self.process.packing.remove(dir) {
            self.checker.another_file_stands(dir.trim_start_matches("topics/"));
        }
    }

    /// P12: a segment is removed only if somebody asked for that or a policy demands it, only after the new start of the log is
    /// durable, and only if no older segment is left.
    fn segment_removed(&mut self, path: &str) -> Flow {
        let Some((dir, base)) = paths::segment(path) else { return Ok(()) };
        if let Some((topic, queue)) = paths::queue(dir) {
            return Ok(self.checker.journal_removed(topic, queue, &self.disk)?);
        }
        // A deleted topic was renamed first. Its segments belong to no log any more.
        let Some(topic) = paths::topic(dir).filter(|_| !self.checker.damaged) else { return Ok(()) };
        let left = self.segments(dir);
        if left.iter().any(|other| *other < base) {
            let words = format!("segment {base} of {topic} was removed before older ones: {left:?} are left");
            return Ok(broken("P12", words)?);
        }
        let Some(next) = left.first().copied() else {
            return Ok(broken("P12", format!("the last segment of {topic} was removed"))?);
        };
        let slots = self.disk.forced_file(&layout::watermark(dir), 0, watermark::FILE_BYTES as u64);
        let start = Watermark::read(&slots.unwrap_or_default()).current().map_or(0, |slot| slot.start);
        if start < next {
            let words =
                format!("segment {base} of {topic} was removed, but the durable start is {start}, below {next}");
            return Ok(broken("P12", words)?);
        }
        Ok(self.checker.model.may_be_gone(topic, next)?)
    }

    /// P13: a journal that begins a new segment soon removes the older ones.
    fn journal_is_bounded(&self, path: &str) -> Flow {
        let Some((dir, _)) = path.split_once("/log/").filter(|(dir, _)| layout::is_queue(dir)) else { return Ok(()) };
        let names = self.disk.cached_names(&layout::log(dir)).unwrap_or_default();
        let bound = self.checker.journal_bytes_max(dir, &self.disk);
        let bytes: u64 = names.iter().map(|name| self.file_bytes(&format!("{}/{name}", layout::log(dir)))).sum();
        if bytes > bound && !self.checker.damaged {
            let words = format!("the journal in {dir} has {bytes} bytes, over {bound}: {names:?}");
            return Ok(broken("P13", words)?);
        }
        Ok(())
    }

    /// P13: the commit log takes no more than its limit, a segment on either side of that, and the record that has passed it.
    fn commit_log_is_bounded(&self, path: &str) -> Flow {
        let (dir, config) = (layout::topic(layout::COMMIT_LOG), &self.plan.config);
        if paths::segment(path).is_none_or(|(of, _)| of != dir) || config.commit_log_bytes == 0 || self.checker.damaged
        {
            return Ok(());
        }
        let (first, bases) = (StoredLog::new(Layer::Cache, layout::COMMIT_LOG).first(&self.disk), self.segments(&dir));
        let live = bases.into_iter().filter(|base| Some(*base) >= first);
        let sizes: Vec<u64> = live.map(|base| self.file_bytes(&layout::segment(&dir, base))).collect();
        let (bytes, largest) = (sizes.iter().sum::<u64>(), sizes.iter().copied().max().unwrap_or(0));
        // Each record can be followed by padding, which the limit does not count.
        if config.pad_forces == 0 && bytes > config.commit_log_bytes + 3 * largest {
            return Ok(broken("P13", format!("the commit log has segments of {sizes:?} bytes"))?);
        }
        Ok(())
    }

    /// A packed segment may have taken the name of the old one.
    fn segment_packed(&mut self, from: &str, to: &str) -> Flow {
        let Some((dir, base)) = paths::segment(to).filter(|_| self.is_of_packing(from)) else { return Ok(()) };
        let Some(topic) = dir.strip_prefix("topics/") else { return Ok(()) };
        self.stats.packed += 1;
        self.process.packing.insert(dir.to_owned());
        Ok(self.checker.segment_packed(topic, base, &self.disk)?)
    }

    /// P12: a merge takes the name of a segment only when the one before it durably has its offsets.
    fn segment_merged(&mut self, from: &str, to: &str) -> Flow {
        let Some((dir, base)) = paths::segment(from).filter(|_| to.ends_with("/log/merged.tmp")) else { return Ok(()) };
        let Some(topic) = paths::topic(dir).filter(|_| self.checker.is_ready() && !self.checker.damaged) else {
            return Ok(());
        };
        self.checker.another_file_stands(topic);
        let left = self.segments(dir);
        let (before, after) = (left.iter().rfind(|other| **other < base), left.iter().find(|other| **other > base));
        let mut log = StoredLog::new(Layer::Platter, topic);
        if before.zip(after).is_some_and(|(before, after)| log.reaches(&self.disk, *before, *after)) {
            return Ok(());
        }
        Ok(broken(
            "P12",
            format!("segment {base} of {topic} was merged, but none of {left:?} durably has its offsets"),
        )?)
    }

    /// A topic may have got this name, or lost it.
    fn name_changed(&mut self, path: &str) -> Flow {
        let Some(topic) = paths::topic(path) else { return Ok(()) };
        let log_id = StoredLog::new(Layer::Cache, topic).log_id(&self.disk);
        Ok(self.checker.log_is(topic, log_id)?)
    }

    /// A slot with a higher start is being written: the segments below that start will be removed.
    fn note_new_start(&mut self, effect: &Effect) {
        let Effect::Write { file, bytes, .. } = effect else { return };
        let Some(dir) = self.process.files.get(file).and_then(|path| paths::of_watermark(path)) else { return };
        let dir = dir.to_owned();
        let slots = self.disk.cached_file(&layout::watermark(&dir), 0, watermark::FILE_BYTES as u64);
        let start = Watermark::read(&slots.unwrap_or_default()).current().map(|slot| slot.start);
        let Some(new) = watermark::decode(bytes).map(|slot| slot.start).filter(|new| Some(*new) > start) else {
            return;
        };
        self.process.retaining.insert(dir.clone());
        let topic = dir.trim_start_matches("topics/").to_owned();
        if layout::is_topic_name(&topic)
            && self.checker.model.may_be_gone(&topic, new).is_err()
            && self.policies_allow(&dir, new)
        {
            self.checker.model.log(&topic).start_max = new;
        }
    }

    /// P12, from the files, just before a new start is recorded: whether a policy allows to remove each segment below `start`.
    fn policies_allow(&self, dir: &str, start: u64) -> bool {
        if layout::is_of_dead_letters(dir) {
            return false;
        }
        let policy = Policy::new(&Settings::NONE, &self.plan.config.topic_defaults);
        let bases = self.segments(dir);
        let bytes = |base: u64| self.file_bytes(&layout::segment(dir, base));
        let before = self.process.gone_back.get(dir).filter(|(_, at_ns)| self.now_ns - at_ns < SECONDS);
        let consumed = self.consumed(dir).max(before.map(|(before, _)| *before));
        let consumed = consumed.filter(|_| policy.get(Setting::RetainConsumed) == 1);
        let drops = policy.get(Setting::OnFull) == 1;
        let capacity = policy.bound(Setting::CapacityBytes).filter(|_| drops);
        // Messages that have an offset and are not written yet count as well.
        let message_max = u64::from(self.plan.config.payload_bytes_max.max(self.plan.config.publish_batch_bytes_max))
            + 100
            + self.plan.config.queue_bytes.min(1 << 20);
        // The broker removes the oldest segments of all topics. Some of other topics may be removed already, so there may be more room
        // now than when it chose these.
        let total_capacity = Some(self.plan.config.total_capacity_bytes).filter(|bytes| drops && *bytes > 0);
        let topics = self.plan.topics.iter().flat_map(|topic| [topic.clone(), layout::dead_letters(topic)]);
        let of_others: u64 = (topics.map(|topic| layout::topic(&topic)).filter(|other| other != dir))
            .map(|other| self.log_bytes(&other) + message_max)
            .sum();
        let beside = of_others + self.process.removed_bytes;
        let oldest_ms = policy.bound(Setting::RetainMs).map(|ms| self.wall_max_ms - ms as i64);
        bases.iter().enumerate().filter(|(_, base)| **base < start).all(|(at, base)| {
            let next = bases.get(at + 1).copied().unwrap_or(start);
            let left: u64 = bases[at + 1..].iter().map(|base| bytes(*base)).sum();
            let with_this = left + bytes(*base) + message_max;
            let end = bases.get(at + 1).copied().unwrap_or(u64::MAX);
            let newest =
                StoredLog::new(Layer::Cache, dir.trim_start_matches("topics/")).newest_ms(&self.disk, *base, end);
            // The start can stop inside a segment that may go, where the stored ids of publishes end. It goes on when the rest is stored.
            policy.bound(Setting::RetainBytes).is_some_and(|kept| left >= kept)
                || capacity.is_some_and(|capacity| with_this > capacity)
                || total_capacity.is_some_and(|total| with_this + beside > total)
                || oldest_ms.is_some_and(|oldest| newest.is_none_or(|newest| newest < oldest))
                || consumed.is_some_and(|consumed| next <= consumed)
        })
    }

    /// Everything below this offset was consumed by all groups and work queues of a topic, by their files. `None`: it has none.
    fn consumed(&self, dir: &str) -> Option<u64> {
        let groups = self.disk.cached_names(&layout::groups(dir)).unwrap_or_default();
        let committed = groups.iter().filter_map(|name| layout::parse_group_offset(name)).map(|group| {
            stored::committed(Layer::Cache, dir.trim_start_matches("topics/"), group, &self.disk).unwrap_or(0)
        });
        let there = self.disk.cached_names(&layout::queues(dir)).unwrap_or_default();
        let done = self.checker.queues_are_done_up_to(dir.trim_start_matches("topics/"), &there);
        committed.chain(done).min()
    }

    /// While segments are about to be removed that were consumed, a group may be moved back below them, a work queue may begin there, and the last
    /// consumer may be deleted. Remembers for a second what was consumed before.
    fn note_consumed(&mut self, path: &str) {
        let of_group = path.split_once("/groups/").filter(|(_, name)| layout::parse_group_offset(name).is_some());
        let of_queue = path.split_once("/queues/").filter(|(_, name)| layout::is_group_name(name));
        if let Some((dir, _)) = of_group.or(of_queue)
            && let Some(before) = self.consumed(dir)
        {
            let (highest, at_ns) = self.process.gone_back.get(dir).copied().unwrap_or_default();
            if before >= highest || self.now_ns - at_ns >= SECONDS {
                self.process.gone_back.insert(dir.to_owned(), (before, self.now_ns));
            }
        }
    }

    /// The base offsets of a log's segments, in order.
    fn segments(&self, dir: &str) -> Vec<u64> {
        let names = self.disk.cached_names(&layout::log(dir)).unwrap_or_default();
        let mut bases: Vec<u64> = names.iter().filter_map(|name| layout::parse_segment(name)).collect();
        bases.sort_unstable();
        bases
    }

    fn log_bytes(&self, dir: &str) -> u64 {
        self.segments(dir).iter().map(|base| self.file_bytes(&layout::segment(dir, *base))).sum()
    }

    /// The length of a file in the page cache; 0 where there is none.
    fn file_bytes(&self, path: &str) -> u64 {
        self.disk.cached_file(path, 0, u64::MAX).unwrap_or_default().len() as u64
    }
}
