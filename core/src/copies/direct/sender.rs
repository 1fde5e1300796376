//! Direct replication on the primary: sends the stream to the standby, which forces it in a *relay log*. A reply can
//! then go before the store has its change (P18).
//!
//! Each connection is one *session*, with a relay log of its own that is never reopened:
//!
//! 1. The standby forces the empty log.
//! 2. The primary writes the log's id into the store (`record.rs`). From then on nobody can take over without
//!    that log, so the standby's acknowledgements count.
//! 3. When the connection ends, they count no more. The record is removed once the store has all earlier changes.

use super::format::{RelayAction, RelayBatch, RelayChange, RelayRecord, take_number};
use crate::budget::account::Reservation;
use crate::copies::names::FilePaths;
use crate::copies::stream::StreamEntry;
use crate::effect::Effect;
use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::io::TaskId;
use alloc::collections::VecDeque;
use alloc::vec::Vec;
use bytes::Bytes;

/// Changes that nobody waits for are sent when they take this much.
const BATCH_BYTES: usize = 256 << 10;
/// No further batch is sent while this much is unacknowledged. That bounds the standby's memory.
const WINDOW_BYTES: u64 = 8 << 20;
/// A standby that takes longer for a batch is late, and the store is hurried in its place.
const LATE_NS: u64 = 100_000_000;

/// What the backend is to do with the connection for direct replication.
#[derive(Default)]
pub struct RelayChannel {
    /// A standby wants a connection to the primary with which it is linked.
    pub is_wanted: bool,
    /// Close the connection. No event follows for that.
    pub must_close: bool,
    /// Bytes to send, in this order.
    pub outbox: Vec<Bytes>,
}

impl RelayChannel {
    /// Takes the orders that hold only once.
    pub(crate) fn take(&mut self) -> RelayChannel {
        core::mem::replace(self, RelayChannel { is_wanted: self.is_wanted, ..RelayChannel::default() })
    }

    pub(crate) fn close(&mut self) {
        *self = RelayChannel { must_close: true, ..RelayChannel::default() };
    }
}

/// What a primary tells its standby about relay logs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum RelayState {
    /// The store may name any earlier relay log.
    #[default]
    Unknown,
    /// The store names no relay log, and the primary wants none.
    Unneeded,
    /// The store names no relay log, and the primary wants a connection.
    Wanted,
    /// This session has begun, and the store may not name it yet.
    Opening(LogId),
    /// The store names this relay log.
    Open(LogId),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(in crate::copies) enum Stage {
    /// The standby has not forced its empty relay log yet.
    Connecting,
    /// The record is being written.
    Recording,
    /// Acknowledgements count.
    Counting,
    /// The connection has ended. The record must stay until the store has everything up to `end`.
    Closed { end: u64 },
}

/// Changes that were not sent yet.
struct QueuedBatch {
    first: u64,
    last: u64,
    body: Vec<u8>,
}

struct SentBatch {
    first: u64,
    last: u64,
    bytes: u64,
    sent_ns: u64,
}

struct RelaySession {
    id: LogId,
    stage: Stage,
    /// The relay log has the changes after this position.
    base: u64,
    queued: VecDeque<QueuedBatch>,
    sent: VecDeque<SentBatch>,
    sent_bytes: u64,
    /// Somebody waits for the changes up to this position.
    needed: u64,
    acknowledged: u64,
    /// The last position that the standby was told to be in the store.
    told_confirmed: u64,
    told_features: FrameFeatures,
    /// When the standby last sent anything, and when it last acknowledged a batch.
    heard_ns: u64,
    progress_ns: u64,
    /// The first bytes of an acknowledgement.
    inbox: Vec<u8>,
}

pub(crate) struct Relay {
    pub(crate) channel: RelayChannel,
    session: Option<RelaySession>,
    /// The task that writes or removes the record.
    pub(crate) task: Option<TaskId>,
    /// The features of the format that the next change may need.
    pub(in crate::copies) features: FrameFeatures,
    /// The memory of all batches that are not acknowledged.
    memory: Reservation,
}

impl Relay {
    pub(in crate::copies) fn new(memory: Reservation) -> Relay {
        Relay { channel: RelayChannel::default(), session: None, task: None, features: FrameFeatures::NONE, memory }
    }

    /// `None`: there is no session.
    pub(in crate::copies) fn stage(&self) -> Option<Stage> {
        self.session.as_ref().map(|session| session.stage)
    }

    /// Whether the standby's acknowledgements count.
    pub(crate) fn counts(&self) -> bool {
        self.stage() == Some(Stage::Counting)
    }

    pub(in crate::copies) fn base(&self) -> u64 {
        self.session.as_ref().map_or(0, |session| session.base)
    }

    /// The session's record for a store that has everything up to `position`.
    pub(in crate::copies) fn record_at(&self, position: u64) -> Option<RelayRecord> {
        self.session.as_ref().map(|session| RelayRecord {
            id: session.id,
            position,
            acknowledged: session.acknowledged,
        })
    }

    /// Whether a store with this record and the relay log together have everything that was acknowledged.
    pub(in crate::copies) fn continues(&self, record: RelayRecord) -> bool {
        self.session.as_ref().is_some_and(|it| it.id == record.id && it.told_confirmed <= record.position)
    }

    pub(in crate::copies) fn waiting_bytes(&self) -> u64 {
        self.memory.bytes()
    }

    /// The position up to which the relay log has every change, if it counts. `end`: the end of the stream.
    pub(in crate::copies) fn position(&self, end: u64) -> Option<u64> {
        let session = self.session.as_ref().filter(|session| session.stage == Stage::Counting)?;
        let first_missing = session.sent.front().map(|it| it.first).or(session.queued.front().map(|it| it.first));
        Some(first_missing.map_or(end, |first| first - 1))
    }

    pub(in crate::copies) fn is_late(&self, now_ns: u64) -> bool {
        let oldest = self.session.as_ref().and_then(|session| session.sent.front());
        oldest.is_some_and(|oldest| oldest.sent_ns + LATE_NS <= now_ns)
    }

    /// Whether the standby has sent nothing for this long, or has acknowledged nothing although it should.
    pub(crate) fn is_silent_for(&self, now_ns: u64, time_ns: u64) -> bool {
        let Some(session) = &self.session else { return false };
        let stalled_since_ns = session.sent.front().map_or(now_ns, |oldest| oldest.sent_ns.max(session.progress_ns));
        session.heard_ns.min(stalled_since_ns) + time_ns <= now_ns
    }

    /// The session while its connection lasts.
    fn connected(&mut self) -> Option<&mut RelaySession> {
        self.session.as_mut().filter(|session| !matches!(session.stage, Stage::Closed { .. }))
    }

    // ---- the life of a session ----

    /// Begins a session on a new connection. `base`: the end of the stream.
    pub(in crate::copies) fn begin(&mut self, now_ns: u64, id: LogId, base: u64) {
        debug_assert!(self.session.is_none(), "a session begins only when the store names no earlier one");
        self.channel = RelayChannel::default();
        self.channel.outbox.push(encode(RelayBatch { last: base, confirmed: 0, body: &id }));
        self.session = Some(RelaySession {
            id,
            stage: Stage::Connecting,
            base,
            queued: VecDeque::new(),
            sent: VecDeque::new(),
            sent_bytes: 0,
            needed: 0,
            acknowledged: base,
            told_confirmed: 0,
            told_features: FrameFeatures::NONE,
            heard_ns: now_ns,
            progress_ns: now_ns,
            inbox: Vec::new(),
        });
    }

    /// Called when the store has confirmed the record.
    pub(in crate::copies) fn begin_counting(&mut self) {
        if let Some(session) = self.connected() {
            debug_assert_eq!(
                session.stage,
                Stage::Recording,
                "the standby has its relay log before the store names it"
            );
            session.stage = Stage::Counting;
        }
    }

    /// Ends the connection. `end`: the end of the stream.
    pub(in crate::copies) fn close(&mut self, end: u64) {
        let Some(session) = self.connected() else { return };
        (session.queued, session.sent) = Default::default();
        match session.stage {
            Stage::Connecting => self.session = None,
            Stage::Counting => session.stage = Stage::Closed { end },
            Stage::Recording | Stage::Closed { .. } => session.stage = Stage::Closed { end: 0 },
        }
        self.memory.set(0);
        self.channel.close();
    }

    /// Called when the store has no record any more.
    pub(in crate::copies) fn forget(&mut self) {
        debug_assert!(self.connected().is_none(), "the record stays while acknowledgements can count");
        self.session = None;
    }

    /// `has_store`: the store is a member, so it has no record without a session.
    pub(in crate::copies) fn state(&self, has_store: bool, is_wanted: bool) -> RelayState {
        match &self.session {
            Some(RelaySession { id, stage: Stage::Connecting | Stage::Recording, .. }) => RelayState::Opening(*id),
            Some(RelaySession { id, stage: Stage::Counting, .. }) => RelayState::Open(*id),
            None if has_store && is_wanted => RelayState::Wanted,
            None if has_store => RelayState::Unneeded,
            _ => RelayState::Unknown,
        }
    }

    // ---- sending ----

    /// Takes the next entry of the stream. `names`: the open files at its position.
    pub(in crate::copies) fn push(&mut self, entry: &StreamEntry, names: &FilePaths) {
        let features = self.features;
        let Some(session) = self.connected() else { return };
        // The standby forces while the primary does.
        if matches!(entry.effect, Effect::Force { .. } | Effect::ForceDir { .. }) {
            session.needed = entry.position;
        }
        let Some(change) = change_of(entry, names) else { return };
        if session.queued.back().is_none_or(|batch| batch.body.len() >= BATCH_BYTES) {
            session.queued.push_back(QueuedBatch { first: entry.position, last: entry.position, body: Vec::new() });
        }
        let batch = session.queued.back_mut().expect("there is one now");
        let bytes_before = batch.body.len();
        if core::mem::replace(&mut session.told_features, features) != features {
            for name in features.names() {
                RelayChange { action: RelayAction::Feature { name }, path: "", ..change }.encode(&mut batch.body);
            }
        }
        change.encode(&mut batch.body);
        batch.last = entry.position;
        let added = (batch.body.len() - bytes_before) as u64;
        self.memory.set(self.memory.bytes() + added);
    }

    /// Notes that a reply waits for the changes up to this position.
    pub(in crate::copies) fn need(&mut self, position: u64) {
        if let Some(session) = &mut self.session {
            session.needed = session.needed.max(position);
        }
    }

    /// Sends the batches that are due. `confirmed`: the position in the last record that the store has kept.
    pub(in crate::copies) fn send(&mut self, now_ns: u64, confirmed: u64) {
        let Some(session) = self.session.as_mut().filter(|it| !matches!(it.stage, Stage::Closed { .. })) else {
            return;
        };
        let (needed, confirmed) = (session.needed, confirmed.max(session.told_confirmed));
        while session.sent_bytes < WINDOW_BYTES
            && let Some(QueuedBatch { first, last, body }) =
                session.queued.pop_front_if(|batch| batch.first <= needed || batch.body.len() >= BATCH_BYTES)
        {
            self.channel.outbox.push(encode(RelayBatch { last, confirmed, body: &body }));
            session.sent.push_back(SentBatch { first, last, bytes: body.len() as u64, sent_ns: now_ns });
            session.sent_bytes += body.len() as u64;
            session.told_confirmed = confirmed;
        }
        // An idle standby is to trim its relay log too.
        if session.told_confirmed < confirmed && session.sent.is_empty() {
            self.channel.outbox.push(encode(RelayBatch { last: session.acknowledged, confirmed, body: &[] }));
            session.told_confirmed = confirmed;
        }
    }

    /// Takes the standby's acknowledgements.
    pub(crate) fn received(&mut self, now_ns: u64, bytes: &[u8]) {
        let Some(session) = self.connected() else { return };
        session.heard_ns = now_ns;
        session.inbox.extend_from_slice(bytes);
        let (mut input, mut freed) = (&session.inbox[..], 0);
        while let Some(position) = take_number(&mut input) {
            if session.stage == Stage::Connecting {
                session.stage = Stage::Recording;
            }
            while let Some(batch) = session.sent.pop_front_if(|batch| batch.last <= position) {
                (session.acknowledged, session.progress_ns) = (batch.last, now_ns);
                freed += batch.bytes;
            }
        }
        let used = session.inbox.len() - input.len();
        session.inbox.drain(..used);
        session.sent_bytes -= freed;
        self.memory.set(self.memory.bytes() - freed);
    }
}

fn encode(batch: RelayBatch<'_>) -> Bytes {
    let mut out = Vec::with_capacity(batch.body.len() + 20);
    batch.encode(&mut out);
    out.into()
}

/// `None`: the entry changes no name in the topics, and no file that has one there.
fn change_of<'a>(entry: &'a StreamEntry, names: &'a FilePaths) -> Option<RelayChange<'a>> {
    let (path, action) = match &entry.effect {
        Effect::Write { file, position, bytes } => (names.path(*file)?, RelayAction::Write { at: *position, bytes }),
        Effect::Reserve { file, position, length } => {
            (names.path(*file)?, RelayAction::Reserve { at: *position, length: *length })
        }
        Effect::Truncate { file, length } => (names.path(*file)?, RelayAction::Truncate { length: *length }),
        Effect::Create { path, .. } => (path.as_str(), RelayAction::Create),
        Effect::Remove { path } => (path.as_str(), RelayAction::Remove),
        Effect::Rename { from, to } => (from.as_str(), RelayAction::Rename { to }),
        Effect::MakeDir { path } => (path.as_str(), RelayAction::MakeDir),
        Effect::RemoveDir { path } => (path.as_str(), RelayAction::RemoveDir),
        _ => return None,
    };
    Some(RelayChange { position: entry.position, path, action })
}
