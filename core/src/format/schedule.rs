//! The messages of the log [`SCHEDULES`](super::layout::SCHEDULES). The key is `<topic> <name>`, both escaped. The
//! value is a line of `name=value` words, and then the value of the job. A null value removes the schedule.
//!
//! Each run stores the whole schedule again, so the latest message of a key is all that counts.

use super::message::{Batch, Head, Nulls};
use super::{names, percent};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// The header of a run that has the name of its schedule.
pub(crate) const NAME_HEADER: &str = "plimsoll-schedule";
/// The header that has the time for which it was scheduled, in UTC.
pub(crate) const TIME_HEADER: &str = "plimsoll-schedule-time";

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
        let (head, mut batch) = (Head { key: Some(key.as_bytes()), ..Head::default() }, Batch::default());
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
        if let Some(key) = &self.key {
            word(out, "key", key);
        }
        for (name, value) in &self.headers {
            out.extend_from_slice(b" h.");
            percent::encode(out, name);
            out.push(b'=');
            percent::encode(out, value);
        }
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

    /// `None`: this version has not written it.
    pub(crate) fn parse(stored: &[u8]) -> Option<Schedule> {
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

fn word(out: &mut Vec<u8>, name: &str, value: &[u8]) {
    out.push(b' ');
    out.extend_from_slice(name.as_bytes());
    out.push(b'=');
    percent::encode(out, value);
}

fn number(out: &mut Vec<u8>, name: &str, value: impl itoa::Integer) {
    word(out, name, itoa::Buffer::new().format(value).as_bytes());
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
        ) {
            let definition = Rc::new(ScheduleDefinition { cron, zone, skips_overlap, priority, key, headers, value });
            let schedule = Schedule { topic_number, definition, is_paused, after_ms, last_ms, job, skipped };
            prop_assert_eq!(Schedule::parse(&schedule.render()), Some(schedule));
        }
    }
}
