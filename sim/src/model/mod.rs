//! The reference broker: it says which replies are legal. It keeps maps in memory, uses no disk and shares no code with the real one.
//!
//! The checker tells it every request, every reply and every end of a process. A request without a reply is indeterminate: it was carried
//! out once and whole, or not at all.
//!
//! Messages and logs are in this file. `attempt.rs` has one published message, `history.rs` the values of a committed offset or a setting,
//! and `work_queue/` a work queue.

mod attempt;
mod history;
pub(crate) mod work_queue;

pub(crate) use attempt::{Attempt, AttemptFate, Repeats};
pub(crate) use history::{History, OpenChange};

use crate::promise::{Broken, Check, broken};
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::format::frame::LogId;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// What a reply to a publish says was reached.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Level {
    /// The message is in the memory of the broker. Only a clean stop keeps it.
    Accepted,
    /// It is in the page cache. It survives a kill of the process.
    Written,
    /// It is on the platter. It survives a power loss.
    Durable,
}

impl Level {
    /// Every level with its word in requests and replies.
    pub(crate) const ALL: [(Level, &'static str); 3] =
        [(Level::Accepted, "ACCEPTED"), (Level::Written, "WRITTEN"), (Level::Durable, "DURABLE")];

    /// Its word in requests and replies.
    pub(crate) fn as_str(self) -> &'static str {
        Level::ALL[self as usize].1
    }
}

/// How a process ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum End {
    /// It stopped after it had forced everything.
    Stopped,
    /// It was killed, or ended by itself after a failure. The page cache is still there.
    Killed {
        /// A force or a write had failed, so the page cache may differ from the platter (P10).
        after_failure: bool,
    },
    /// The power failed.
    PowerLost,
}

/// One log, as far as clients know it. A topic that is deleted and created again has a new log.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// Tells apart the logs that had the same name one after the other. A later one has a higher number.
    pub(crate) generation: u32,
    /// The id that the log has on the disk. `None`: there is no log of this name.
    pub(crate) log_id: Option<LogId>,
    /// The topic certainly exists.
    pub(crate) exists: bool,
    /// A client has asked for the topic, so it may exist.
    pub(crate) may_exist: bool,
    /// Requests to delete the topic that the broker may have carried out.
    pub(crate) deletions: BTreeSet<u64>,
    /// The topic was deleted, and no power loss can bring it back.
    pub(crate) is_gone: bool,
    /// The number of the message at each offset, as far as that is known.
    messages: BTreeMap<u64, usize>,
    /// Every message below was acknowledged DURABLE or delivered. It never changes and never disappears (P1, P4), unless it is removed by
    /// retention.
    pub(crate) firm_end: u64,
    /// A client was told that everything below is removed. It never comes back (P12).
    pub(crate) start: u64,
    /// Nobody asked to remove anything from here on, and no policy allows it (P12).
    pub(crate) start_max: u64,
    /// Offsets that packing removed. A power loss may bring them back.
    pub(crate) packed: BTreeSet<u64>,
    /// The messages that a RETRY has stored, each with the only work queue that gets it.
    pub(crate) retries: BTreeMap<u64, String>,
    /// Everything below was acknowledged WRITTEN or better, and survives a kill of the process.
    written_end: u64,
    /// Everything below was acknowledged, and survives a clean stop.
    acknowledged_end: u64,
    /// Everything below survived the last process. No offset below is given to another message.
    survived_end: u64,
    /// The timestamps of messages that were delivered with them.
    pub(crate) stamps: BTreeMap<u64, i64>,
    /// The ordered groups.
    pub(crate) groups: BTreeMap<String, Group>,
    /// The values of the setting that clients change.
    pub(crate) setting: History,
}

impl Log {
    /// The number of the message at an offset, if a client was told that and no crash can have taken it since.
    pub(crate) fn message_at(&self, offset: u64) -> Option<usize> {
        self.messages.get(&offset).copied()
    }

    /// An offset belongs to one message and never to another one.
    fn store(&mut self, topic: &str, offset: u64, number: usize, promise: &'static str) -> Check {
        match self.messages.insert(offset, number) {
            Some(before) if before != number => broken(
                promise,
                format!("offset {offset} of {topic} is message {number}, and was message {before} before"),
            ),
            _ => Ok(()),
        }
    }
}

/// An ordered group.
#[derive(Clone, Debug, Default)]
pub(crate) struct Group {
    /// Its committed offset.
    pub(crate) committed: History,
    /// The offsets that it was sent.
    pub(crate) delivered: BTreeSet<u64>,
    /// A SEEK may have skipped some offsets.
    pub(crate) was_sought: bool,
    /// The connections that may have taken the group from another one, each with the number of the last request that any
    /// client had sent by then.
    pub(crate) claims: BTreeMap<ConnectionId, u64>,
}

impl Group {
    /// A client asks to change the committed offset.
    pub(crate) fn asked(&mut self, change: OpenChange) {
        // A SEEK to the beginning skips nothing.
        self.was_sought |= change.seek && change.value != Some(0);
        self.committed.asked(change);
    }
}

/// Everything that the reference broker knows.
#[derive(Clone, Debug, Default)]
pub(crate) struct Model {
    /// The logs by the names of their topics.
    pub(crate) logs: BTreeMap<String, Log>,
    /// Logs whose topics were deleted.
    pub(crate) former: Vec<(String, Log)>,
    /// The highest generation so far.
    generations: u32,
    /// Every message that a client has published, by the number in its payload.
    pub(crate) attempts: Vec<Attempt>,
}

impl Model {
    /// The log of a topic.
    pub(crate) fn log(&mut self, topic: &str) -> &mut Log {
        self.logs.entry(topic.to_owned()).or_default()
    }

    /// Every log that has or had the name.
    pub(crate) fn all_logs(&mut self, topic: &str) -> impl Iterator<Item = &mut Log> {
        let former = self.former.iter_mut().filter(move |(name, _)| name == topic).map(|(_, log)| log);
        self.logs.get_mut(topic).into_iter().chain(former)
    }

    /// The topic was deleted. The next log of this name is a new one.
    pub(crate) fn begin_generation(&mut self, topic: &str) {
        self.generations += 1;
        let next = Log { generation: self.generations, ..Log::default() };
        let before = std::mem::replace(self.log(topic), next);
        self.former.push((topic.to_owned(), before));
    }

    /// A power loss has undone the deletion of a log. Returns the log that had the name in between.
    pub(crate) fn restore_former(&mut self, topic: &str, former: usize) -> Log {
        let (_, back) = self.former.remove(former);
        std::mem::replace(self.log(topic), back)
    }

    /// A publish is on its way while the topic is deleted. `is_untouched`: the broker has certainly not taken it up yet.
    pub(crate) fn topic_changed_under(&mut self, number: usize, is_untouched: bool) {
        let generation = self.log(&self.attempts[number].topic.clone()).generation;
        let together = self.together(number);
        let was_sent_once = self.attempts[number].repeats.as_ref().is_none_or(|repeats| repeats.sent == 1);
        for attempt in &mut self.attempts[together] {
            attempt.generations.1 = generation;
            if is_untouched && was_sent_once {
                attempt.generations.0 = generation;
            }
        }
    }

    /// Whether the message may be in the log that has the name now.
    pub(crate) fn is_current(&self, number: usize) -> bool {
        let attempt = &self.attempts[number];
        self.logs.get(&attempt.topic).is_some_and(|log| log.generation == attempt.generations.1)
    }

    /// Publishes with an id to topics that were not deleted since, in the order in which they were first sent.
    pub(crate) fn with_ids(&self) -> impl DoubleEndedIterator<Item = usize> {
        (0..self.attempts.len()).filter(|number| self.attempts[*number].repeats.is_some() && self.is_current(*number))
    }

    /// The messages of the same request: a whole batch, or one.
    pub(crate) fn together(&self, number: usize) -> Range<usize> {
        let (first, count) = self.attempts[number].batch.unwrap_or((number, 1));
        first..first + count
    }

    /// A publish is sent.
    pub(crate) fn asked(&mut self, number: usize) {
        let generation = self.log(&self.attempts[number].topic.clone()).generation;
        let together = self.together(number);
        let repeats = &mut self.attempts[number].repeats;
        let is_first = repeats.as_ref().is_none_or(|repeats| repeats.sent == 0);
        if let Some(repeats) = repeats {
            repeats.sent += 1;
            repeats.unknown += 1;
        }
        for attempt in &mut self.attempts[together] {
            attempt.generations = (if is_first { generation } else { attempt.generations.0 }, generation);
            // A message that was refused may be stored now that it is sent again.
            if attempt.fate == AttemptFate::Refused {
                attempt.fate = AttemptFate::Unanswered;
            }
        }
    }

    /// A publish was refused. None of its messages may be stored, unless it was sent before.
    pub(crate) fn refused(&mut self, number: usize) {
        let is_ambiguous = self.attempts[number].is_ambiguous();
        if let Some(repeats) = &mut self.attempts[number].repeats {
            repeats.unknown -= 1;
            if is_ambiguous || repeats.unknown > 0 || !repeats.places.is_empty() {
                return;
            }
        }
        let together = self.together(number);
        self.attempts[together].iter_mut().for_each(|attempt| attempt.fate = AttemptFate::Refused);
    }

    /// A publish was answered `OK <offset> <level>`. The offset is that of its first message. `is_in_window`: the broker must recognise a
    /// repeated publish.
    pub(crate) fn published(&mut self, number: usize, offset: u64, level: Level, is_in_window: bool) -> Check {
        let together = self.together(number);
        let end = offset + together.len() as u64;
        let topic = self.attempts[number].topic.clone();
        let log = self.logs.entry(topic.clone()).or_default();
        let mut is_first = true;
        let is_ambiguous = self.attempts[number].is_ambiguous();
        if let Some(repeats) = &mut self.attempts[number].repeats {
            repeats.unknown -= 1;
            is_first = repeats.sent == 1;
            if !is_ambiguous {
                repeats.stored_at(&format!("message {number} of {topic}"), offset, is_in_window)?;
            }
        }
        if offset < log.survived_end && is_first {
            let survived = log.survived_end;
            let what = format!(
                "{topic} gave offset {offset} to message {number}, but everything below {survived} had to survive"
            );
            return broken("P1", what);
        }
        for (number, offset) in together.zip(offset..) {
            self.attempts[number].fate = AttemptFate::StoredAt(offset);
            log.store(&topic, offset, number, "P2")?;
        }
        log.acknowledged_end = log.acknowledged_end.max(end);
        match level {
            Level::Durable => log.firm_end = log.firm_end.max(end),
            Level::Written => log.written_end = log.written_end.max(end),
            Level::Accepted => {}
        }
        Ok(())
    }

    /// A publish was answered `OK`, and nobody can tell which log has it.
    pub(crate) fn published_somewhere(&mut self, number: usize) {
        if let Some(repeats) = &mut self.attempts[number].repeats {
            repeats.unknown -= 1;
        }
    }

    /// A reader was sent a message. From now on it must stay. If it belongs to a batch, the whole batch is stored around it. When the
    /// reader asked, the log began at `asked_start` or later. Returns the number of the message.
    pub(crate) fn delivered(
        &mut self,
        topic: &str,
        offset: u64,
        value: &[u8],
        asked_start: u64,
        is_in_window: &dyn Fn(&Model, usize) -> bool,
    ) -> Result<usize, Broken> {
        let found = number_in(value).filter(|number| self.attempts.get(*number).is_some_and(|a| a.payload == value));
        let Some(number) = found else {
            let (shown, bytes) = (String::from_utf8_lossy(&value[..value.len().min(40)]), value.len());
            let what =
                format!("offset {offset} of {topic} was delivered as {bytes} bytes that nobody published: {shown:?}");
            return broken("P4", what);
        };
        if offset < asked_start {
            return broken(
                "P12",
                format!("offset {offset} of {topic} is delivered, but the log begins at {asked_start}"),
            );
        }
        let attempt = &self.attempts[number];
        let together = self.together(number);
        let has_id = self.attempts[together.start].repeats.is_some();
        if attempt.topic != topic {
            let what = format!("message {number} was published to {} and is delivered from {topic}", attempt.topic);
            return broken("P2", what);
        }
        let generation = self.logs.get(topic).map_or(0, |log| log.generation);
        let (first, last) = attempt.generations;
        if !(first..=last).contains(&generation) {
            let what = format!("{topic} delivers message {number} of an earlier topic of that name, which was deleted");
            return broken("P12", what);
        }
        if let Some(log) = self.logs.get_mut(topic).filter(|log| log.retries.contains_key(&offset)) {
            // It has the value of another message, and nothing to do with the request that has published that.
            log.store(topic, offset, number, "P1")?;
            log.firm_end = log.firm_end.max(offset + 1);
            log.acknowledged_end = log.acknowledged_end.max(log.firm_end);
            return Ok(number);
        }
        let is_ambiguous = attempt.is_ambiguous();
        match attempt.fate {
            AttemptFate::Refused => {
                return broken(
                    "P11",
                    format!("message {number} was refused, but {topic} delivers it at offset {offset}"),
                );
            }
            AttemptFate::StoredAt(stored) if stored != offset && !has_id => {
                let what = format!("message {number} of {topic} was stored at {stored} and is delivered at {offset}");
                return broken("P2", what);
            }
            _ => {}
        }
        let Some(first) = offset.checked_sub((number - together.start) as u64) else {
            let what = format!(
                "{topic} delivers message {number} at {offset}, which leaves no room for the beginning of its batch"
            );
            return broken("P2", what);
        };
        let is_in_window = has_id && is_in_window(self, together.start);
        if is_ambiguous && !has_id {
            // Now it is known which log has it.
            let found = (generation, generation);
            self.attempts[together.clone()].iter_mut().for_each(|attempt| attempt.generations = found);
        }
        if let Some(repeats) = self.attempts[together.start].repeats.as_mut().filter(|_| !is_ambiguous) {
            if repeats.unknown == 0 && !repeats.places.contains_key(&first) {
                let places = repeats.places.keys();
                let what =
                    format!("{topic} delivers message {number} at {offset}, but the replies to it named {places:?}");
                return broken("P16", what);
            }
            repeats.stored_at(&format!("message {number} of {topic}"), first, is_in_window)?;
        }
        let log = self.logs.entry(topic.to_owned()).or_default();
        let promise = if offset < log.firm_end { "P1" } else { "P2" };
        log.store(topic, offset, number, promise)?;
        let end = first + together.len() as u64;
        for (number, offset) in together.zip(first..) {
            self.attempts[number].fate = AttemptFate::StoredAt(offset);
            log.store(topic, offset, number, "P2")?;
        }
        log.firm_end = log.firm_end.max(end);
        log.acknowledged_end = log.acknowledged_end.max(log.firm_end);
        Ok(number)
    }

    /// A client was told that the log begins at `start`. That is durable, and nothing below comes back (P12).
    pub(crate) fn begins_at(&mut self, topic: &str, start: u64) -> Check {
        self.may_be_gone(topic, start)?;
        let log = self.log(topic);
        log.start = log.start.max(start);
        Ok(())
    }

    /// A reader was told that these offsets are gone: they were packed away, or the log begins after them. An ordered group is told
    /// that also of a retry.
    pub(crate) fn lacks(&mut self, topic: &str, mut gone: Range<u64>, is_group: bool) -> Check {
        let Log { packed, retries, .. } = self.log(topic);
        while is_group && !gone.is_empty() && retries.contains_key(&(gone.end - 1)) {
            gone.end -= 1;
        }
        let end = gone.end;
        if gone.all(|offset| packed.contains(&offset)) { Ok(()) } else { self.begins_at(topic, end) }
    }

    /// Everything below `start` was removed. Checks that somebody asked for that, or that a policy allows it (P12).
    pub(crate) fn may_be_gone(&self, topic: &str, start: u64) -> Check {
        let max = self.logs.get(topic).map_or(0, |log| log.start_max);
        if start > max {
            return broken(
                "P12",
                format!("{topic} begins at {start} now, but only offsets below {max} may be removed"),
            );
        }
        Ok(())
    }

    /// A reader was told the timestamp of a message. It must stay the same.
    pub(crate) fn stamped(&mut self, topic: &str, offset: u64, time_ms: i64) -> Check {
        let stamp = *self.log(topic).stamps.entry(offset).or_insert(time_ms);
        if stamp != time_ms {
            return broken(
                "P4",
                format!("offset {offset} of {topic} had the time {stamp} and has the time {time_ms} now"),
            );
        }
        Ok(())
    }

    /// The process has ended.
    pub(crate) fn ended(&mut self, end: End) {
        // The power loss may bring back a deleted topic.
        let former = self.former.iter_mut().map(|(_, log)| log).filter(|log| !log.is_gone);
        for log in self.logs.values_mut().chain(former) {
            let kept = match end {
                End::Stopped => log.firm_end.max(log.acknowledged_end),
                End::Killed { after_failure: false } => log.firm_end.max(log.written_end),
                End::Killed { after_failure: true } | End::PowerLost => log.firm_end,
            };
            if end == End::Stopped {
                log.firm_end = kept;
            }
            (log.written_end, log.acknowledged_end, log.survived_end) = (kept, kept, kept);
            log.messages.split_off(&kept);
        }
        for attempt in &mut self.attempts {
            let Some(repeats) = &mut attempt.repeats else { continue };
            let former = self.former.iter().filter(|(name, _)| *name == attempt.topic).map(|(_, log)| log);
            let mut logs = self.logs.get(&attempt.topic).into_iter().chain(former);
            let kept = logs.find(|log| log.generation == attempt.generations.1).map_or(0, |log| log.survived_end);
            repeats.places.range_mut(kept..).for_each(|(_, doubtful)| *doubtful = true);
        }
    }

    /// The next process is ready. Everything that it recovered is forced.
    pub(crate) fn ready(&mut self) {
        let default = self.log("default");
        (default.exists, default.may_exist) = (true, true);
        for log in self.logs.values_mut() {
            log.firm_end = log.firm_end.max(log.survived_end);
        }
    }
}

/// The number at the beginning of a payload: `m<number>.`
fn number_in(value: &[u8]) -> Option<usize> {
    let digits = value.strip_prefix(b"m")?;
    let end = digits.iter().position(|byte| *byte == b'.')?;
    std::str::from_utf8(&digits[..end]).ok()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn model_with(messages: usize) -> Model {
        let attempt = |n: usize| Attempt::new("t", format!("m{n}.").into_bytes());
        Model { attempts: (0..messages).map(attempt).collect(), ..Model::default() }
    }

    #[test]
    fn each_level_survives_as_promised() {
        for (end, kept) in [
            (End::PowerLost, 1),
            (End::Killed { after_failure: true }, 1),
            (End::Killed { after_failure: false }, 2),
            (End::Stopped, 3),
        ] {
            let mut model = model_with(4);
            for (n, level) in [Level::Durable, Level::Written, Level::Accepted].into_iter().enumerate() {
                model.published(n, n as u64, level, true).expect("legal");
            }
            model.ended(end);
            model.ready();
            assert_eq!(model.log("t").firm_end, kept, "{end:?}");
            // The next message gets the next offset. An offset that had to survive can't be given again.
            assert_eq!(model.clone().published(3, kept, Level::Durable, true), Ok(()));
            assert_eq!(model.published(3, kept - 1, Level::Durable, true).expect_err("reused").promise, "P1");
        }
    }

    #[test]
    fn a_delivered_message_never_changes_and_is_stored_once() {
        let mut model = model_with(3);
        model.delivered("t", 0, b"m0.", 0, &|_, _| true).expect("legal");
        model.ended(End::PowerLost);
        assert_eq!(model.delivered("t", 0, b"m1.", 0, &|_, _| true).expect_err("changed").promise, "P1");
        assert_eq!(model.delivered("t", 1, b"m0.", 0, &|_, _| true).expect_err("twice").promise, "P2");
        assert_eq!(model.delivered("t", 1, b"m2.x", 0, &|_, _| true).expect_err("wrong bytes").promise, "P4");
        model.attempts[2].fate = AttemptFate::Refused;
        assert_eq!(model.delivered("t", 1, b"m2.", 0, &|_, _| true).expect_err("refused").promise, "P11");
    }

    #[test]
    fn a_batch_is_stored_as_a_whole_or_not_at_all() {
        let mut model = model_with(5);
        (1..4).for_each(|n| model.attempts[n].batch = Some((1, 3)));
        assert_eq!(model.published(0, 0, Level::Durable, true), Ok(()));
        let mut stored = model.clone();
        assert_eq!(stored.published(1, 1, Level::Durable, true), Ok(()));
        assert_eq!(stored.log("t").firm_end, 4);
        assert_eq!(stored.delivered("t", 3, b"m3.", 0, &|_, _| true), Ok(3));
        // It was never answered, and one message of it is delivered: the others must be next to it.
        assert_eq!(model.delivered("t", 2, b"m2.", 0, &|_, _| true), Ok(2));
        assert_eq!(model.clone().delivered("t", 3, b"m3.", 0, &|_, _| true), Ok(3));
        assert_eq!(model.clone().delivered("t", 3, b"m4.", 0, &|_, _| true).expect_err("half a batch").promise, "P1");
        assert_eq!(model.clone().published(4, 3, Level::Accepted, true).expect_err("half a batch").promise, "P2");
        assert_eq!(model.published(4, 4, Level::Accepted, true), Ok(()));
        let mut early = model_with(5);
        (1..4).for_each(|n| early.attempts[n].batch = Some((1, 3)));
        assert_eq!(
            early.delivered("t", 0, b"m2.", 0, &|_, _| true).expect_err("no room for its first message").promise,
            "P2"
        );
    }

    #[test]
    fn p16_a_repeated_publish_is_stored_once() {
        let mut model = model_with(3);
        model.attempts[0].repeats = Some(Repeats::new((7, 1)));
        let ask = |model: &mut Model| model.asked(0);
        ask(&mut model);
        assert_eq!(model.published(0, 0, Level::Written, true), Ok(()));
        ask(&mut model);
        assert_eq!(model.clone().published(0, 0, Level::Durable, true), Ok(()));
        assert_eq!(model.clone().published(0, 1, Level::Durable, true).expect_err("twice").promise, "P16");
        assert_eq!(model.clone().published(0, 1, Level::Durable, false), Ok(()), "the broker may have forgotten it");
        let mut killed = model.clone();
        killed.ended(End::Killed { after_failure: false });
        ask(&mut killed);
        assert_eq!(killed.published(0, 1, Level::Durable, true).expect_err("it was written").promise, "P16");
        // The power loss has taken it or not. So it is stored at the old offset or at the new one, but not at both.
        model.ended(End::PowerLost);
        ask(&mut model);
        let mut kept = model.clone();
        assert_eq!(kept.published(0, 0, Level::Durable, true), Ok(()));
        let mut taken = model.clone();
        assert_eq!(taken.published(0, 2, Level::Durable, true), Ok(()));
        assert_eq!(taken.delivered("t", 0, b"m0.", 0, &|_, _| true).expect_err("twice").promise, "P16");
        // Only after both requests were refused it must not be stored.
        let mut refused = model_with(1);
        refused.attempts[0].repeats = Some(Repeats::new((7, 1)));
        ask(&mut refused);
        ask(&mut refused);
        refused.refused(0);
        assert_eq!(refused.attempts[0].fate, AttemptFate::Unanswered);
        refused.refused(0);
        assert_eq!(refused.attempts[0].fate, AttemptFate::Refused);
    }

    #[test]
    fn p12_removed_messages_stay_removed_and_all_others_stay() {
        let mut model = model_with(3);
        for n in 0..3 {
            model.published(n, n as u64, Level::Durable, true).expect("legal");
        }
        model.log("t").start_max = 2;
        assert_eq!(model.begins_at("t", 3).expect_err("nobody asked for that").promise, "P12");
        model.begins_at("t", 2).expect("asked for");
        model.ended(End::PowerLost);
        assert_eq!(model.log("t").start, 2);
        assert_eq!(model.clone().delivered("t", 1, b"m1.", 2, &|_, _| true).expect_err("it is back").promise, "P12");
        model.delivered("t", 1, b"m1.", 0, &|_, _| true).expect("requested before it was removed");
        model.delivered("t", 2, b"m2.", 2, &|_, _| true).expect("it must stay");
    }

    #[test]
    fn p12_a_new_topic_has_nothing_of_a_deleted_one() {
        let mut model = model_with(3);
        model.asked(0);
        model.published(0, 0, Level::Durable, true).expect("legal");
        model.asked(1);
        model.begin_generation("t");
        model.topic_changed_under(1, false);
        assert_eq!(model.delivered("t", 0, b"m0.", 0, &|_, _| true).expect_err("it is back").promise, "P12");
        let mut recreated = model.clone();
        recreated.delivered("t", 0, b"m1.", 0, &|_, _| true).expect("it was on its way");
        assert_eq!(recreated.delivered("t", 1, b"m1.", 0, &|_, _| true).expect_err("twice").promise, "P2");
        // The deletion was never answered, and a power loss undoes it. Then everything must be as before.
        model.ended(End::PowerLost);
        model.restore_former("t", 0);
        model.asked(2);
        assert_eq!(model.published(2, 0, Level::Durable, true).expect_err("it was durable").promise, "P1");
        model.delivered("t", 0, b"m0.", 0, &|_, _| true).expect("it was durable");
    }
}
