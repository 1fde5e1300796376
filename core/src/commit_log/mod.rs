//! The commit log: messages, acknowledgements and confirmations that are ready at the same time share one force, whatever
//! their topics. The topics' own files follow at checkpoints. A transaction is one record in it.
//!
//! It is a log like that of a topic, in a partition without a name. So its torn tail, its damage, its copies and its
//! healing are those of any log. It is created when forces begin to meet, or by the first transaction.
//!
//! | file | what it does |
//! |---|---|
//! | this one | makes a record of each round, and tells logs and groups when it is durable |
//! | `create.rs` | creates the commit log |
//! | `checkpoint.rs` | brings the records into the topics' files, and frees them |
//! | `transaction.rs` | checks all parts of a transaction, and stores them as one record |
//! | `markers.rs` | the same for the end of one of Kafka's transactions |
//! | `noted_jobs.rs` | the same for a job with a note in a schedule or a flow |
//! | `log/share.rs`, `recovery/redo.rs` | the side of a log, and that of a start |
//!
//! If the commit log is full, or the disk is, every log and group forces its own file. That is slower, and needs no space
//! here (P11). Only transactions wait, or are refused.
//!
//! Architecture invariant: nothing here knows a session or the broker. It gets the partitions as an argument.

mod checkpoint;
mod create;
mod markers;
mod noted_jobs;
mod transaction;

use crate::api::Level;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::format::commit_record;
use crate::format::frame::{self, Kind};
use crate::io::{LogKey, TaskId};
use crate::log::admit::{Admission, BROKER};
use crate::log::storage::Ack;
use crate::log::{Boundary, LogHandle, LogStorage};
use crate::operation::{ReplyAt, WakeCondition};
use crate::partition::Partitions;
use crate::units::{Instant, Offset};
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use alloc::vec::Vec;
use checkpoint::Checkpoints;
use core::mem;
use create::CommitLogCreation;
pub(crate) use markers::{NoRecord, TransactionOutcome};
pub(crate) use transaction::{BrokerBatch, TransactionNotBegun, TransactionReply};

/// A round takes no further log when it has this many bytes.
const ROUND_BYTES_MAX: u64 = 1 << 20;
/// A log that was alone in so many rounds forces its own file again. Then its messages are written only once.
const ROUNDS_ALONE_MAX: u64 = 8;

/// The log through which writes to several topics share one force.
pub(crate) struct CommitLog {
    /// `None`: the directory has none yet.
    log: Option<LogHandle>,
    creation: CommitLogCreation,
    checkpoints: Checkpoints,
    /// The records that are not durable yet, in order.
    records: VecDeque<PendingRecord>,
    /// The transactions that are not written before these logs have forced their own files up to these offsets.
    barred: VecDeque<(Offset, Vec<(LogKey, Offset)>)>,
    /// A force was asked for everything below this offset.
    round_end: Offset,
    /// How many messages the records after it have.
    messages: u64,
    /// The log that was alone in the last rounds, and in how many.
    alone: (LogKey, u64),
    timer: Option<Instant>,
    transactions: u64,
}

/// What becomes durable with one record.
#[derive(Default)]
struct PendingRecord {
    offset: Offset,
    bytes: u64,
    logs: Vec<(LogKey, Boundary)>,
    acks: Vec<Ack>,
    /// For a transaction: its reply, its level, and when it came.
    reply: Option<(ReplyAt, Option<Level>, Instant)>,
}

impl PendingRecord {
    fn has_same_logs(&self, other: &PendingRecord) -> bool {
        self.logs.iter().map(|(key, _)| key).eq(other.logs.iter().map(|(key, _)| key))
    }
}

/// What the metrics show of the commit log.
#[derive(Clone, Copy)]
pub(crate) struct CommitLogStatus {
    pub(crate) bytes: u64,
    pub(crate) forces: u64,
    pub(crate) checkpoints: u64,
    pub(crate) transactions: u64,
}

impl CommitLog {
    pub(crate) fn new(storage: Rc<LogStorage>) -> CommitLog {
        CommitLog {
            log: None,
            creation: CommitLogCreation::new(storage),
            checkpoints: Checkpoints::default(),
            records: VecDeque::new(),
            barred: VecDeque::new(),
            round_end: Offset(0),
            messages: 0,
            alone: (LogKey::NONE, 0),
            timer: None,
            transactions: 0,
        }
    }

    /// The partitions have got the commit log, if there is one. `kept`: the records for topics that are not served.
    pub(crate) fn open(&mut self, cx: &mut Context, partitions: &Partitions, kept: Vec<Vec<u8>>) {
        let Some(log) = partitions.commit_log().map(|partition| partition.log().clone()) else { return };
        log.storage().sharing.set_commit_log(log.key(), log.start(), log.next());
        self.checkpoints = Checkpoints::new(cx, &log, kept);
        (self.round_end, self.log) = (log.next(), Some(log));
    }

    /// Continues its task.
    pub(crate) fn resume(&mut self, cx: &mut Context, partitions: &mut Partitions, task: TaskId) {
        if self.creation.resume(cx, partitions, task) {
            self.open(cx, partitions, Vec::new());
            cx.notify(Notice::Wake(WakeCondition::CommitLog));
        }
    }

    /// Does what has become possible. Returns whether the broker has more to do after that.
    #[inline]
    pub(crate) fn advance(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        if self.log.is_none() {
            return self.creation.begin_if_worthwhile(cx);
        }
        cx.phase() < Phase::Anchoring && self.advance_open(cx, partitions)
    }

    fn advance_open(&mut self, cx: &mut Context, partitions: &mut Partitions) -> bool {
        let log = &self.log.clone().expect("it is open");
        let is_requested = cx.config.shares_forces() && cx.is_serving();
        let LogStorage { disk, sharing, .. } = &**log.storage();
        sharing.set_open(is_requested && !disk.is_full() && !self.checkpoints.is_full(cx) && log.has_space());
        let is_forcing = log.forced() < self.round_end;
        sharing.set_forcing(is_forcing);
        self.lift_barriers(cx, partitions, log);
        self.checkpoints.advance(cx, partitions, log);
        let has_waiting = sharing.has_waiting();
        if has_waiting && !sharing.is_open() {
            leave_to_own_files(cx, partitions);
        } else if !is_forcing && (has_waiting || self.round_end < log.next()) && !self.gathers(cx, log) {
            self.begin_round(cx, partitions, log);
        }
        cx.has_work()
    }

    /// Whether the round waits for clients that are expected to send again (see `log/gather.rs`).
    fn gathers(&mut self, cx: &mut Context, log: &LogHandle) -> bool {
        let now_ns = cx.now().0;
        let until = log.gather_bound_ns(now_ns).and_then(|bound_ns| log.storage().sharing.hold_until(now_ns, bound_ns));
        cx.timers.reset(&mut self.timer, until.map(Instant), Timer::Round);
        until.is_some()
    }

    /// Makes one record of all that waits, and asks for a force of it and of the transactions before it.
    fn begin_round(&mut self, cx: &mut Context, partitions: &mut Partitions, log: &LogHandle) {
        let sharing = &log.storage().sharing;
        let mut bytes = sharing.ack_bytes();
        let (mut listed, mut sharers, mut taken) = (sharing.take_logs(), Vec::new(), 0);
        while let Some(key) = listed.get(taken).filter(|_| bytes < cx.io.scaled(ROUND_BYTES_MAX) || taken == 0) {
            taken += 1;
            let Some(sharer) = partitions.log(*key) else { continue };
            sharer.unlist();
            match sharer.uncovered_bytes() {
                Some(_) if !sharer.has_uncovered() => {}
                Some(uncovered) => {
                    bytes += commit_record::FRAMES_HEAD_BYTES + uncovered;
                    sharers.push(sharer);
                }
                None => cx.pump_soon(*key),
            }
        }
        listed.drain(..taken);
        sharing.defer_logs(listed);
        match (bytes > 0).then(|| find_space(log, bytes)) {
            None => {}
            Some(None) => self.append_round(cx, partitions, log, &sharers, bytes),
            Some(Some(admission)) => {
                sharers.iter().for_each(|sharer| sharer.list());
                match admission {
                    Admission::Refused(_) => leave_to_own_files(cx, partitions),
                    _ => partitions.pump(cx, log.key()),
                }
            }
        }
        if self.round_end < log.next() {
            self.round_end = log.next();
            log.want_durable(cx, self.round_end - 1);
            sharing.begin_force(mem::take(&mut self.messages));
        }
    }

    fn append_round(
        &mut self,
        cx: &mut Context,
        partitions: &Partitions,
        log: &LogHandle,
        sharers: &[&LogHandle],
        bytes: u64,
    ) {
        let acks = log.storage().sharing.take_acks();
        self.alone = match sharers {
            [only] if acks.is_empty() && self.round_end == log.next() => {
                (only.key(), if self.alone.0 == only.key() { self.alone.1 + 1 } else { 1 })
            }
            _ => (LogKey::NONE, 0),
        };
        self.append(partitions, log, sharers, PendingRecord { bytes, acks, ..PendingRecord::default() });
        if self.alone.1 >= cx.io.scaled(ROUNDS_ALONE_MAX) {
            sharers[0].stop_sharing(cx);
            log.storage().sharing.set_leaving(self.alone.0);
        }
    }

    /// Appends a record with what nothing covers in these logs, and with its acknowledgements. There must be room.
    fn append(&mut self, partitions: &Partitions, log: &LogHandle, sharers: &[&LogHandle], mut record: PendingRecord) {
        let mut value = Vec::with_capacity(record.bytes as usize);
        record.logs.reserve_exact(sharers.len());
        for sharer in sharers {
            let (messages, end) = sharer.share(&mut value);
            self.messages += messages;
            record.logs.push((sharer.key(), end));
        }
        for Ack { partition, group, offset, .. } in &record.acks {
            let topic = partitions.get(*partition).expect("a group that waits keeps its topic").log().id();
            commit_record::encode_ack(&mut value, &topic, group, offset.0);
        }
        record.offset = Offset(log.put_value(Kind::Message, &value));
        record.bytes = (frame::OVERHEAD_BYTES + value.len()) as u64;
        self.checkpoints.appended(record.bytes);
        assert!(self.records.back().is_none_or(|last| last.offset < record.offset), "records take effect in order");
        self.records.push_back(record);
    }

    fn lift_barriers(&mut self, cx: &mut Context, partitions: &Partitions, log: &LogHandle) {
        while let Some((record, needs)) = self.barred.front() {
            let is_forced = |(key, end): &(LogKey, Offset)| match partitions.log(*key) {
                Some(needed) => needed.forced() >= *end,
                None => !log.storage().sharing.has_deletions(),
            };
            if !needs.iter().all(is_forced) {
                return;
            }
            log.lift_barriers(record.0 + 1);
            cx.pump_soon(log.key());
            self.barred.pop_front();
        }
    }

    /// Its durable watermark has moved. All marks of a record move before anybody hears of one, so no reader and no
    /// snapshot sees a part of a transaction without the others.
    pub(crate) fn durable_moved(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        let durable = self.log.as_ref().expect("it has a watermark").durable();
        while let Some(mut record) = self.records.pop_front_if(|record| record.offset < durable) {
            let is_barred = self.barred.front().is_some_and(|(first, _)| *first <= record.offset);
            assert!(!is_barred, "a transaction is durable only after the messages before its parts (P21)");
            self.checkpoints.durable(record.bytes);
            // If the marks of a row of transactions move at once, their parts share a write.
            if self.records.front().is_some_and(|next| next.offset < durable && next.has_same_logs(&record)) {
                record.logs.clear();
            }
            for (key, end) in record.logs {
                partitions.get_mut(key.partition).into_iter().for_each(|it| it.committed(cx, key, end));
            }
            for ack in record.acks {
                partitions.get_mut(ack.partition).expect("a group waits").acknowledged(cx, ack, record.offset);
            }
            if let Some((reply, level, since)) = record.reply {
                self.transactions += 1;
                cx.statistics.acknowledged(Level::Durable, cx.now().ns_since(since));
                cx.answer_at(level, reply);
            }
        }
    }

    /// Whether a stop has to wait for nothing. Then no record is left, unless the disk is full.
    pub(crate) fn is_settled(&self) -> bool {
        self.records.is_empty() && self.checkpoints.are_settled()
    }

    pub(crate) fn status(&self) -> CommitLogStatus {
        CommitLogStatus {
            bytes: self.checkpoints.live_bytes(),
            forces: self.log.as_ref().map_or(0, |log| log.status().forces),
            checkpoints: self.checkpoints.count(),
            transactions: self.transactions,
        }
    }
}

/// Finds room for a record whose value has this many bytes. `None`: there is room.
fn find_space(log: &LogHandle, bytes: u64) -> Option<Admission> {
    log.find_space_for_parts(BROKER, 1, frame::OVERHEAD_BYTES as u64 + bytes, 0)
}

/// The commit log can't take what waits for it.
fn leave_to_own_files(cx: &mut Context, partitions: &mut Partitions) {
    partitions.storage().sharing.set_open(false);
    for key in partitions.storage().sharing.take_logs() {
        partitions.log(key).into_iter().for_each(LogHandle::unlist);
        cx.pump_soon(key);
    }
    for ack in partitions.storage().sharing.take_acks() {
        partitions.get_mut(ack.partition).expect("a group waits").acknowledge_in_file(cx, ack);
    }
}
