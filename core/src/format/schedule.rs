//! The messages of the log [`SCHEDULES`](super::layout::SCHEDULES). The key is `<topic> <name>`, both escaped. The
//! value is a line of `name=value` words, and then the value of the job. A null value removes the schedule.
//!
//! Each run stores the whole schedule again, so the latest message of a key is all that counts.
//!
//! Two lists are headers of the message, with commas between their items.

use super::message::{Batch, Head, Message, Nulls};
use super::words::{attributes, number, word};
use super::{names, percent};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// The header of a run that has the name of its schedule.
pub(crate) const NAME_HEADER: &str = "plimsoll-schedule";
/// The header that has the time for which it was scheduled, in UTC.
pub(crate) const TIME_HEADER: &str = "plimsoll-schedule-time";

/// The header with [`Schedule::waiting`]. An item is `<first>..<last>`.
const WAITING_HEADER: &[u8] = b"waiting";
/// The header with [`Schedule::retries`]. An item is `<partition>:<first>..<end>`.
const RETRIES_HEADER: &[u8] = b"retries";

/// Both names are escaped.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct ScheduleKey {
    pub(crate) topic: Rc<str>,
    pub(crate) name: Rc<str>,
}

/// What a client says of a schedule.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct ScheduleDefinition {
    pub(crate) cron: String,
    pub(crate) zone: String,
    /// A run is left out while a work queue has not finished the previous one.
    pub(crate) skips_overlap: bool,
    pub(crate) priority: u32,
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
}

/// All that is stored of a schedule. Times are milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Schedule {
    /// The [number](super::frame::log_number) of its topic's id. A later topic of that name does not inherit it.
    pub(crate) topic_number: u64,
    pub(crate) definition: Rc<ScheduleDefinition>,
    pub(crate) is_paused: bool,
    /// Runs count from here: when it got its pattern, was resumed, or was due last.
    pub(crate) after_ms: i64,
    /// The time of the latest run that was published, apart from those that a client has asked for.
    pub(crate) last_ms: Option<i64>,
    /// The partition and the offset of its latest job.
    pub(crate) job: Option<(u32, u64)>,
    /// How many runs were left out since that job.
    pub(crate) skipped: u64,
    /// The runs that became due while a broker served, and that it could not publish. The oldest come first.
    pub(crate) waiting: Vec<RunTimes>,
    /// With `skips_overlap`: the jobs that repeat its failed runs, and may be unfinished.
    pub(crate) retries: Vec<RetriedJobs>,
}

/// The times of two runs, which stand for them and for all runs between them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RunTimes {
    pub(crate) first_ms: i64,
    pub(crate) last_ms: i64,
}

/// Consecutive jobs in one partition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct RetriedJobs {
    pub(crate) partition: u32,
    pub(crate) offsets: Range<u64>,
}

impl ScheduleKey {
    pub(crate) fn parse(key: &[u8]) -> Option<ScheduleKey> {
        let (topic, name) = str::from_utf8(key).ok()?.split_once(' ')?;
        let key = ScheduleKey { topic: topic.into(), name: name.into() };
        (names::is_escaped(topic) && names::is_escaped(name)).then_some(key)
    }

    /// The message that stores this schedule, or with `None` removes it.
    pub(crate) fn message(&self, schedule: Option<&Schedule>) -> Batch {
        let (key, value) =
            (format!("{} {}", self.topic, self.name), schedule.map(Schedule::render).unwrap_or_default());
        let headers = schedule.map(Schedule::headers).unwrap_or_default();
        let head = Head { key: Some(key.as_bytes()), headers: &headers, ..Head::default() };
        let mut batch = Batch::default();
        let nulls = Nulls { value: schedule.is_none(), ..Nulls::NONE };
        batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(&value));
        batch
    }
}

impl ScheduleDefinition {
    /// The size of the job's key, headers and value.
    pub(crate) fn message_bytes(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.key.as_ref().map_or(0, Vec::len) + headers + self.value.len()
    }

    /// Appends the words that say when it runs, each after a space.
    pub(crate) fn write_timing(&self, out: &mut Vec<u8>) {
        word(out, "cron", self.cron.as_bytes());
        word(out, "zone", self.zone.as_bytes());
        word(out, "overlap", if self.skips_overlap { b"skip" } else { b"allow" });
        number(out, "priority", self.priority);
    }

    /// The same for the key and the headers.
    pub(crate) fn write_attributes(&self, out: &mut Vec<u8>) {
        attributes(out, self.key.as_deref(), &self.headers);
    }
}

impl Schedule {
    /// Appends the words for what has become of it, each after a space.
    pub(crate) fn write_progress(&self, out: &mut Vec<u8>) {
        word(out, "paused", if self.is_paused { b"yes" } else { b"no" });
        if let Some(last_ms) = self.last_ms {
            number(out, "last", last_ms);
        }
        if let Some((partition, offset)) = self.job {
            word(out, "job", format!("{partition}:{offset}").as_bytes());
        }
        number(out, "skipped", self.skipped);
    }

    fn render(&self) -> Vec<u8> {
        let mut out = format!("topic={} after={}", self.topic_number, self.after_ms).into_bytes();
        self.definition.write_timing(&mut out);
        self.write_progress(&mut out);
        self.definition.write_attributes(&mut out);
        out.push(b'\n');
        out.extend_from_slice(&self.definition.value);
        out
    }

    fn headers(&self) -> Vec<(Vec<u8>, Vec<u8>)> {
        let waiting = self.waiting.iter().map(|runs| format!("{}..{}", runs.first_ms, runs.last_ms));
        let retries = self.retries.iter().map(|jobs| format!("{}:{:?}", jobs.partition, jobs.offsets));
        let mut headers = Vec::new();
        for (name, items) in [(WAITING_HEADER, Vec::from_iter(waiting)), (RETRIES_HEADER, Vec::from_iter(retries))] {
            if !items.is_empty() {
                headers.push((name.to_vec(), items.join(",").into_bytes()));
            }
        }
        headers
    }

    /// `None`: this version has not written it.
    pub(crate) fn parse(message: &Message<'_>) -> Option<Schedule> {
        let mut schedule = Schedule::parse_value(message.value)?;
        for (name, items) in message.headers() {
            for item in str::from_utf8(items).ok()?.split(',') {
                let (from, to) = item.split_once("..")?;
                if name == WAITING_HEADER {
                    schedule.waiting.push(RunTimes { first_ms: from.parse().ok()?, last_ms: to.parse().ok()? });
                } else if name == RETRIES_HEADER {
                    let (partition, first) = from.split_once(':')?;
                    let offsets = first.parse().ok()?..to.parse().ok()?;
                    schedule.retries.push(RetriedJobs { partition: partition.parse().ok()?, offsets });
                } else {
                    return None;
                }
            }
        }
        Some(schedule)
    }

    fn parse_value(stored: &[u8]) -> Option<Schedule> {
        let line_end = memchr::memchr(b'\n', stored)?;
        let mut definition = ScheduleDefinition { value: stored[line_end + 1..].into(), ..Default::default() };
        let mut schedule = Schedule::default();
        for word in str::from_utf8(&stored[..line_end]).ok()?.split(' ') {
            let (name, value) = word.split_once('=')?;
            let bytes = || percent::decode(value.as_bytes());
            match name {
                "topic" => schedule.topic_number = value.parse().ok()?,
                "after" => schedule.after_ms = value.parse().ok()?,
                "cron" => definition.cron = String::from_utf8(bytes()?).ok()?,
                "zone" => definition.zone = String::from_utf8(bytes()?).ok()?,
                "overlap" => definition.skips_overlap = value == "skip",
                "priority" => definition.priority = value.parse().ok()?,
                "paused" => schedule.is_paused = value == "yes",
                "last" => schedule.last_ms = Some(value.parse().ok()?),
                "job" => {
                    let (partition, offset) = value.split_once(':')?;
                    schedule.job = Some((partition.parse().ok()?, offset.parse().ok()?));
                }
                "skipped" => schedule.skipped = value.parse().ok()?,
                "key" => definition.key = Some(bytes()?),
                _ => definition.headers.push((percent::decode(name.strip_prefix("h.")?.as_bytes())?, bytes()?)),
            }
        }
        Some(Schedule { definition: Rc::new(definition), ..schedule })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_schedule_comes_back(
            (cron, zone, skips_overlap, priority) in any::<(String, String, bool, u32)>(),
            (key, headers, value) in any::<(Option<Vec<u8>>, Vec<(Vec<u8>, Vec<u8>)>, Vec<u8>)>(),
            (topic_number, is_paused, after_ms) in any::<(u64, bool, i64)>(),
            (last_ms, job, skipped) in any::<(Option<i64>, Option<(u32, u64)>, u64)>(),
            (waiting, retries) in any::<(Vec<(i64, i64)>, Vec<(u32, Range<u64>)>)>(),
        ) {
            let definition = Rc::new(ScheduleDefinition { cron, zone, skips_overlap, priority, key, headers, value });
            let waiting = waiting.into_iter().map(|(first_ms, last_ms)| RunTimes { first_ms, last_ms }).collect();
            let retries = retries.into_iter().map(|(partition, offsets)| RetriedJobs { partition, offsets }).collect();
            let schedule =
                Schedule { topic_number, definition, is_paused, after_ms, last_ms, job, skipped, waiting, retries };
            let stored = ScheduleKey { topic: "t".into(), name: "s".into() }.message(Some(&schedule));
            prop_assert_eq!(Schedule::parse(&stored.messages().next().unwrap()), Some(schedule));
        }
    }
}
