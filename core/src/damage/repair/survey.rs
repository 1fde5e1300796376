//! Looks at every file of a topic, and plans what must be written again.

use super::commit_log::FoundCommitLog;
use super::correction::{self, CORRECTED, CORRECTED_NOTE};
use super::identify::{FoundLog, RepairError, identify};
use super::kafka_commits::KafkaCommits;
use super::originals::PreRepairView;
use super::plan::{DamagedRange, RepairPlan};
use super::segments::{self, SegmentContent};
use super::settings::{self, is_brokers_own};
use super::transactions::{TransactionSurvey, TransactionTracker};
use super::{Options, creation_time, key_order};
use crate::config::Config;
use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Frame, Kind, LogId, PREFIX_BYTES, Salt};
use crate::format::layout::{self, LogName};
use crate::format::offset_file::{encode_offset, parse_offset};
use crate::format::producers;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::format::watermark::{self, SEQUENCE_UNFINISHED, WatermarkSlot};
use crate::io::Io;
use crate::log::create::new_log_id;
use crate::ordered::OrderedMap;
use crate::queue_settings::QueueSetting;
use crate::recovery::inspect::PRODUCERS_UNREADABLE;
use crate::recovery::redo::Redo;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Where a group continues if its committed offset is lost or impossible.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum GroupOffset {
    /// At the first message that is still in the log. The group gets messages again.
    Start,
    /// After the last message. The group misses the messages that it had not acknowledged.
    End,
    /// At this offset.
    At(u64),
}

/// Examines the topics one by one, and builds the repair plan.
pub(super) struct Survey<'a> {
    pub(super) originals: &'a PreRepairView,
    pub(super) options: &'a Options,
    pub(super) plan: RepairPlan,
    pub(super) commit_log: Option<FoundCommitLog>,
    /// The commit log's records for the logs that have not been surveyed yet.
    pub(super) redo: Redo,
    /// The logs that have lost their id and all frames, so that their records in the commit log can't be identified.
    pub(super) nameless: Vec<LogName>,
    /// The topics and partitions surveyed so far, by folder name.
    pub(super) surveyed: OrderedMap<String, SurveyedLog>,
    /// The new `queue.toml` of each work queue that has lost its settings, by topic folder and then by queue folder.
    pub(super) salvaged_queues: OrderedMap<String, OrderedMap<String, TopicToml>>,
    pub(super) transactions: TransactionSurvey,
}

/// A topic or partition that the survey has looked at.
pub(super) struct SurveyedLog {
    /// The content of its `topic.toml` after the repair, before anything is taken from other partitions.
    pub(super) toml: TopicToml,
    pub(super) is_toml_intact: bool,
    pub(super) shows_pauses: bool,
    pub(super) is_used: bool,
}

impl Survey<'_> {
    /// Plans the repair of a topic with its groups and work queues.
    pub(super) async fn topic(&mut self, topic: &str) -> Result<(), RepairError> {
        let name = LogName::topic(topic);
        if self.originals.list(&name.dir()).await?.is_empty() {
            // No client was ever told of this topic. The next start removes it.
            return Ok(());
        }
        self.log_of_topic(name).await
    }

    /// Plans the repair of a topic like [`Survey::topic`], but also if its directory is empty or missing.
    pub(super) async fn log_of_topic(&mut self, name: LogName) -> Result<(), RepairError> {
        let mut log = self.identify(name).await?;
        if !log.is_toml_intact {
            log.toml.created_ms = self.new_creation_time(&log).await?;
        }
        let topic = &log.name.topic;
        let mut delivered = 0;
        for entry in self.originals.list(&layout::queues(&log.dir)).await? {
            if entry.is_dir && layout::is_group_name(&entry.name) {
                let queue = LogName::queue(topic, &entry.name);
                delivered = delivered.max(self.queue(queue, &log).await?);
            }
        }
        let mut tracker = TransactionTracker::begin(self.originals, &self.plan, &log).await?;
        let found = segments::read(self.originals, &log, &mut |frame| tracker.track_frame(frame)).await?;
        tracker.finish();
        let end = segments::end_of(&found, log.start(), segments::needed(&log, &found, delivered));
        let written = found.last().map_or(0, |last| last.end);
        let acknowledged = self.groups(&log, end.max(log.pending.end), written).await?;
        let known = segments::needed(&log, &found, delivered.max(acknowledged));
        let known = known.max(self.transactions.needed(&tracker, end));
        let (changes_before, damage_before) = (self.plan.changes.len(), self.plan.repair.hurts.len());
        let end = segments::plan_repair(&mut self.plan, &log, &found, known);
        let is_changed = self.plan.changes.len() > changes_before;
        let mut lost = self.plan.repair.hurts[damage_before..].to_vec();
        lost.retain(|hurt| !hurt.lost.is_empty());
        self.transactions.add(tracker, &found, end, &lost);
        self.plan.remove_misplaced(&log);
        if is_changed {
            self.plan.rely_on(&log);
        }
        // The repair forces what it writes.
        let durable = if is_changed { end } else { forced(&found, known) };
        self.watermark(&log, log.start(), durable);
        self.toml(&log);
        let is_used = end.max(log.pending.end) > 0;
        let FoundLog { is_toml_intact, shows_pauses, .. } = log;
        self.surveyed
            .insert(topic.clone(), SurveyedLog { toml: log.toml.clone(), is_toml_intact, shows_pauses, is_used });
        self.producers(&log, &lost).await?;
        if log.name.topic == layout::KAFKA_COMMITS {
            self.transactions.kafka_commits = Some(KafkaCommits { log, end, is_writable: true });
        }
        Ok(())
    }

    /// Plans the repair of the commit log. Call this after all topics, because their repair can change the commit log.
    /// Its damage still comes first in the report.
    pub(super) fn commit_log(&mut self) {
        let Some(commit_log) = &mut self.commit_log else { return };
        let is_left = self.redo.logs().next().is_some();
        if is_left && !self.nameless.is_empty() {
            commit_log.keep_segments();
        }
        let mut own = commit_log.plan_repair();
        for name in self.nameless.iter().filter(|_| is_left) {
            let note = "nothing shows which records of the commit log are for this log, so it gets none; the segments of the \
                        commit log are kept with the damaged files, and plimsoll dump shows them";
            self.plan.report_damaged_file(name, &name.dir(), "log-id-lost", note.into());
            own.repair.has_lost_records = true;
        }
        self.plan.repair.hurts.splice(..0, own.repair.hurts);
        self.plan.repair.has_lost_records = own.repair.has_lost_records;
        self.plan.changes.extend(own.changes);
        self.plan.relied_on.extend(own.relied_on);
        self.plan.watermarks.extend(own.watermarks);
    }

    /// Plans the repair of a work queue, and returns the offset below which it has delivered everything.
    ///
    /// A broker can't replay a journal with a hole. So the repair replays what is left, and writes the result as a
    /// checkpoint into a new segment. A message whose confirmation is lost is delivered again. No unconfirmed message
    /// counts as confirmed.
    async fn queue(&mut self, name: LogName, topic: &FoundLog) -> Result<u64, RepairError> {
        if self.originals.list(&name.dir()).await?.is_empty() {
            return Ok(0);
        }
        let mut log = self.identify(name).await?;
        if !log.is_toml_intact {
            log.toml.created_ms = self.new_creation_time(topic).await?;
        }
        // A journal whose oldest segments were removed starts with a checkpoint. If that checkpoint is lost, nothing
        // says what was confirmed, and the queue begins at the topic's log start offset.
        let next = if log.start() == 0 { log.toml.begins } else { topic.start() };
        let mut state = QueueState::at(next);
        state.may_lack_records = true;
        let mut is_readable = true;
        let mut apply = |frame: &Frame<'_>| {
            let operation = (frame.kind == Kind::QueueOperation).then(|| &frame.payload[PREFIX_BYTES..]);
            let applied = operation.and_then(|operation| state.apply(operation, frame.stamped_ms()));
            is_readable &= applied.is_some() || frame.kind == Kind::Padding;
        };
        let found = segments::replay(self.originals, &log, u64::MAX, &mut apply).await?;
        // If `plimsoll.toml` is rewritten, only the journal shows that it must list these features.
        if self.plan.changes.iter().any(|it| it.path == layout::FORMAT) {
            if state.cancellations.end() > state.replayed.next {
                self.originals.io.add_features(FrameFeatures::QUEUE_RESETS);
            }
            if !state.backlog.notes().is_empty() {
                self.originals.io.add_features(FrameFeatures::JOBS_BY_KEY);
            }
            if state.has_promoted_jobs() {
                self.originals.io.add_features(FrameFeatures::PROMOTED_JOBS);
            }
        }
        let known = segments::needed(&log, &found, 0);
        let mut of_segments = RepairPlan::default();
        let end = segments::plan_repair(&mut of_segments, &log, &found, known);
        if is_readable && of_segments.changes.is_empty() {
            self.watermark(&log, log.start(), forced(&found, known));
        } else if is_readable && of_segments.repair.hurts.iter().all(|hurt| hurt.reason == CORRECTED) {
            self.plan.rely_on(&log);
            self.plan.repair.hurts.extend(of_segments.repair.hurts);
            self.plan.changes.extend(of_segments.changes);
            self.watermark(&log, log.start(), forced(&found, known));
        } else {
            self.plan.watermarks.push(layout::watermark(&log.dir));
            let mut hurts = of_segments.repair.hurts;
            for hurt in hurts.iter_mut().filter(|hurt| hurt.note.is_empty() || !hurt.lost.is_empty()) {
                hurt.note = "messages whose confirmation or cancellation was in there are delivered again".into();
            }
            if !is_readable && hurts.is_empty() {
                let note = "a valid frame that is no operation; it is left out".into();
                self.plan.report_damaged_file(&log.name, &layout::log(&log.dir), "operation-unreadable", note);
            }
            // A lost operation may have given a sequence number to a dead letter. If another dead letter got the same
            // number, it would count as already published, and would be lost.
            let lost: u64 = hurts.iter().map(|hurt| hurt.lost.end - hurt.lost.start).sum();
            state.replayed.sequence = state.replayed.sequence.saturating_add(u32::try_from(lost).unwrap_or(u32::MAX));
            if log.toml.queue.get(QueueSetting::Order) == Some(1)
                || log.toml.queue.get(QueueSetting::DebounceMs).is_some()
            {
                key_order::restore(self.originals, topic, &mut state).await?;
            }
            // The confirmation of a job's last delivery may be among the lost operations. Counting that delivery as a
            // failure could dead-letter a job that has succeeded.
            for kept in state.replayed.pending.values_mut().filter(|kept| lost > 0 && kept.dying.is_none()) {
                kept.deliveries = kept.deliveries.saturating_sub(1);
            }
            self.plan.repair.hurts.extend(hurts);
            // The checkpoint goes after all of the journal's records in the commit log, so that the next start does not
            // replay one of them over it.
            let end = end.max(log.pending.end);
            let frames = self.checkpoint(&log, &mut state, end);
            self.watermark(&log, end, end + frames);
            let checkpoint = layout::segment(&log.dir, end);
            for source in log.segments.values().filter(|source| source.path != checkpoint) {
                self.plan.remove(source.path.clone());
            }
        }
        self.toml(&log);
        if let Some(queue) = log.name.queue.filter(|_| !log.is_toml_intact) {
            self.salvaged_queues.entry(log.name.topic).or_default().insert(queue, log.toml);
        }
        Ok(state.reached())
    }

    async fn identify(&mut self, name: LogName) -> Result<FoundLog, RepairError> {
        let new_id = new_id(&self.originals.io, self.options, &format!("{name}"));
        let log = identify(self.originals, name, new_id, &mut self.redo).await?;
        if log.toml.log_id == new_id && !log.is_new_id {
            self.nameless.push(log.name.clone());
        }
        Ok(log)
    }

    /// The creation time for `topic`, or for one of its work queues, if the true one is lost.
    async fn new_creation_time(&self, topic: &FoundLog) -> Result<i64, RepairError> {
        creation_time::after_dead_letters(self.originals, &self.redo, topic.toml.name_in(&topic.name.topic)).await
    }

    /// Plans a new journal segment at `base` that holds the state of a work queue. Returns the number of its frames.
    fn checkpoint(&mut self, log: &FoundLog, state: &mut QueueState, base: u64) -> u64 {
        let (salt, now_ms) = (Salt::new(&log.toml.log_id, base), self.originals.io.now().wall_ms);
        let (mut bytes, operations) = (Vec::new(), state.rewrite());
        for (operation, offset) in operations.iter().zip(base..) {
            frame::encode(&mut bytes, salt, offset, base, Kind::QueueOperation as u8, now_ms, |out| {
                out.extend_from_slice(operation);
            });
        }
        self.plan.write(layout::segment(&log.dir, base), bytes);
        operations.len() as u64
    }

    /// Checks the committed offsets of a log's groups, and plans their repair. Returns the highest offset beyond `end`
    /// that a group keeps, or 0. `written`: where the valid frames end, including those after an apparent torn tail.
    async fn groups(&mut self, log: &FoundLog, end: u64, written: u64) -> Result<u64, RepairError> {
        let mut highest = 0;
        for entry in self.originals.list(&layout::groups(&log.dir)).await? {
            let Some(group) = layout::parse_group_offset(&entry.name) else { continue };
            let path = layout::group_offset(&log.dir, group);
            let (text, has_read_error) = self.originals.read(&path).await?.unwrap_or_default();
            let is_damaged = parse_offset(&text).is_none();
            let in_file = parse_offset(&text).or_else(|| correction::offset(&text));
            if let Some(offset) = in_file.filter(|_| is_damaged) {
                self.plan.report_damaged_file(&log.name, &path, "group-unreadable", CORRECTED_NOTE.into());
                self.plan.write(path.clone(), encode_offset(offset).into());
            }
            let recorded = self.recorded(log, group, in_file);
            let committed = match (in_file, self.options.group_offset) {
                (None, Some(_)) => None,
                _ => in_file.max(recorded),
            };
            if let (None, Some(offset)) = (in_file, committed) {
                let note = format!("group {group} continues at offset {offset}, which the commit log has");
                self.plan.report_damaged_file(&log.name, &path, "group-unreadable", note);
                self.plan.write(path.clone(), encode_offset(offset).into());
            }
            match (committed, self.options.group_offset) {
                (Some(offset), _) if offset <= end => {
                    if has_read_error && !is_damaged {
                        self.plan.report_damaged_file(&log.name, &path, "unreadable-sector", String::new());
                        self.plan.write(path, encode_offset(offset).into());
                    }
                }
                // The stored offset stays if the operator chose none, or if valid frames reach it. In the second case
                // the tail is not torn, and `--group-offset` is meant for another group.
                (Some(offset), choice) if choice.is_none() || offset <= written => {
                    highest = highest.max(offset);
                    let note = format!(
                        "group {group} has acknowledged everything below {offset}, but the log ends at {end}; the \
                         messages in between count as lost; if the group's file is wrong, use --group-offset"
                    );
                    self.plan.report_damaged_file(&log.name, &path, "below-group", note);
                }
                (committed, choice) => {
                    let reason = if committed.is_some() { "below-group" } else { "group-unreadable" };
                    let offset = choice.map(|choice| match choice {
                        GroupOffset::Start => log.start(),
                        GroupOffset::End => end,
                        GroupOffset::At(offset) => offset,
                    });
                    let note = match offset.filter(|offset| (log.start()..=end).contains(offset)) {
                        Some(offset) => {
                            self.plan.write_instead(path.clone(), encode_offset(offset).into());
                            if let Some(commit_log) = self.commit_log.as_mut().filter(|_| recorded > Some(offset)) {
                                commit_log.withdraw(log.toml.log_id, group);
                            }
                            format!("group {group} continues at offset {offset}")
                        }
                        None => {
                            let question = format!(
                                "Say where group {group} of topic {} continues. Add --group-offset start (it gets messages \
                                 again), end (it misses messages), or an offset from {} to {end}.",
                                log.name.topic,
                                log.start()
                            );
                            self.plan.repair.questions.push(question);
                            format!("nobody knows what group {group} has acknowledged")
                        }
                    };
                    self.plan.report_damaged_file(&log.name, &path, reason, note);
                }
            }
        }
        Ok(highest)
    }

    /// The committed offset that the commit log has for a group. If a SEEK may have followed that offset, it is
    /// withdrawn and the result is `None`: the group should get messages again rather than miss them.
    fn recorded(&mut self, log: &FoundLog, group: &str, in_file: Option<u64>) -> Option<u64> {
        let (recorded, commit_log) = (*log.pending.groups.get(group)?, self.commit_log.as_mut()?);
        if !commit_log.has_lost_its_start() || in_file >= Some(recorded) {
            return Some(recorded);
        }
        commit_log.withdraw(log.toml.log_id, group);
        let note = format!(
            "the commit log has offset {recorded} for group {group}, but a SEEK may have followed; the offset is not used"
        );
        self.plan.report_damaged_file(&log.name, &layout::group_offset(&log.dir, group), "group-doubtful", note);
        None
    }

    /// Plans a new watermark file if the old one is damaged, or if the log start offset changes.
    fn watermark(&mut self, log: &FoundLog, start: u64, durable: u64) {
        let path = layout::watermark(&log.dir);
        if log.is_watermark_damaged {
            let note = match log.slots.current() {
                Some(_) => String::new(),
                None => {
                    self.plan.repair.losses.may_lack_newest |= log.name.queue.is_none() && !is_brokers_own(&log.name);
                    "messages that were removed last may be back; nothing shows whether the newest messages are missing"
                        .into()
                }
            };
            self.plan.report_damaged_file(&log.name, &path, "watermark-unreadable", note);
        } else if start == log.start() {
            return;
        }
        let sequence = log.slots.current().map_or(SEQUENCE_UNFINISHED, |slot| slot.sequence) + 1;
        let slot =
            WatermarkSlot { log_id: log.toml.log_id, sequence, start, durable: durable.max(start), clean: false };
        self.plan.write(path, watermark::new_file(&slot));
    }

    fn toml(&mut self, log: &FoundLog) {
        if log.toml_damage.is_none() && !log.is_new_id {
            return;
        }
        let reason = log.toml_damage.clone().unwrap_or_else(|| "its log id is lost".into());
        let result = if log.is_toml_intact {
            "its settings are restored, and nothing else is lost".into()
        } else {
            settings::advice(&log.name, &log.toml)
        };
        let note = format!("{reason}; {result}");
        let path = layout::log_toml(&log.dir);
        self.plan.report_damaged_file(&log.name, &path, "topic-unreadable", note);
        self.plan.write(path, log.toml.render().into());
    }

    /// Plans a new `producers` file if the old one is damaged or lists lost messages. `lost`: the ranges in which the
    /// log loses messages.
    async fn producers(&mut self, log: &FoundLog, lost: &[DamagedRange]) -> Result<(), RepairError> {
        let path = layout::producers(&log.dir);
        let Some((file, has_read_error)) = self.originals.producers(&log.dir).await? else { return Ok(()) };
        let id = producers::log_id(&file).filter(|id| *id == log.toml.log_id || log.is_new_id);
        let parsed = id.and_then(|id| producers::parse_with_transactions(&file, &id));
        let is_damaged = parsed.is_none() || has_read_error || log.is_new_id;
        if is_damaged {
            let note = match parsed {
                Some(_) => "it is written again, nothing is lost",
                None => {
                    "publishes whose messages are still in the log are known from there; if an older one is repeated, \
                     its message is stored again"
                }
            };
            self.plan.report_damaged_file(&log.name, &path, PRODUCERS_UNREADABLE, note.into());
        }
        let (mut known, transactions) = parsed.unwrap_or_default();
        let count = known.publishes.len();
        // A producer that publishes a lost message again must not be told that it is a duplicate.
        known.publishes.retain(|(_, first)| {
            let after = lost.partition_point(|hurt| hurt.lost.end <= first.offset);
            first.offset < log.start() || lost.get(after).is_none_or(|hurt| hurt.lost.start > first.offset)
        });
        if transactions.end() > 0 {
            // Without this list of closed segments, the next start reads all segments and finds the transactions anew.
            known.closed.clear();
        }
        if is_damaged || known.publishes.len() < count {
            self.plan.write(path, producers::encode(&known, &log.toml.log_id));
        }
        Ok(())
    }
}

/// The offset below which an unchanged log is known to have been forced. Closed segments always were.
fn forced(found: &[SegmentContent], known: u64) -> u64 {
    found.last().map_or(known, |last| last.base.max(known))
}

/// The id for a log that has lost its own.
pub(super) fn new_id(io: &Io, options: &Options, name: &str) -> LogId {
    new_log_id(io, &Config { entropy: options.entropy, ..Config::default() }, name)
}
