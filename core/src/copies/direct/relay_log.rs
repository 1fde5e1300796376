//! Direct replication on the standby: appends what the primary sends to a relay log, forces it, and acknowledges it.
//! `sender.rs` has the life of a session.
//!
//! What is on disk if the power fails: every acknowledged block, then perhaps a torn one. Segments that were trimmed
//! and logs that were removed can come back. The store names none of those, or has their changes.

use super::format::{RelayBatch, RelayBlock, parse_segment_name, segment_path};
use super::replay::RelayEnd;
use super::sender::{RelayChannel, RelayState};
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::copies::mirror::{HOME, Succession};
use crate::effect::{Effect, FieldValue, IoError, IoErrorKind, ZEROED_BYTES_MAX};
use crate::event::RelayEvent;
use crate::format::frame::LogId;
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::reading::list_or_nothing;
use crate::io::{Io, IoResult, StorageError, TaskId, TaskOwner};
use crate::log::files;
use crate::units::Instant;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::vec::Vec;
use bytes::Bytes;
use core::mem;

/// A segment of this size is closed, so that it can be trimmed.
const SEGMENT_BYTES: u64 = 4 << 20;
/// The largest relay log. A takeover has to upload all of it.
const LOG_BYTES_MAX: u64 = 1 << 30;
/// After a failure the standby begins no relay log for this long.
const RETRY_MS: u64 = 5_000;
/// The primary knows of a connection after this long.
const HANDSHAKE_MS: u64 = 1_000;

/// One connection to the primary.
struct RelayLogSession {
    connected: Instant,
    /// The first bytes of a batch.
    inbox: Vec<u8>,
    /// `None` until the first batch has come.
    id: Option<LogId>,
    /// The changes that are not being written yet, and the last position that was received.
    changes: Vec<u8>,
    received: u64,
    /// The last position that is forced. `None`: the empty log is not forced yet.
    forced: Option<u64>,
    /// See [`RelayBatch::confirmed`].
    confirmed: u64,
    base: u64,
    /// `None` while a task has it, or before it is created.
    writer: Option<LogWriter>,
}

enum RelayResult {
    Written(LogId, IoResult<LogWriter>),
    Swept(IoResult<()>),
}

pub(crate) struct RelayLog {
    pub(crate) channel: RelayChannel,
    session: Option<RelayLogSession>,
    /// At most one runs, so a sweep never meets a log that is being created.
    tasks: Tasks<RelayResult>,
    /// When the last session ended, if the disk may have a log that is no longer needed.
    unswept_since: Option<Instant>,
    not_before: Instant,
    /// The kind of the last failure. The operator is not told of each repetition.
    reported: Option<IoErrorKind>,
    succession: Succession,
}

impl RelayLog {
    pub(crate) fn new(succession: Succession) -> RelayLog {
        RelayLog {
            channel: RelayChannel::default(),
            session: None,
            tasks: Tasks::new(TaskOwner::Pair),
            unswept_since: Some(Instant::default()),
            not_before: Instant::default(),
            reported: None,
            succession,
        }
    }

    /// Acknowledges nothing more. A takeover reads the log after this, so it finds all that was acknowledged.
    pub(crate) fn stop(&mut self) {
        (self.session, self.tasks) = (None, Tasks::new(TaskOwner::Pair));
        self.channel.close();
    }

    fn close(&mut self, now: Instant) {
        if self.session.take().is_some_and(|session| session.id.is_some()) {
            self.unswept_since = Some(now);
        }
        self.channel.close();
    }

    /// Follows what the primary says on the link, in answer to the message that was sent at `requested_at`.
    pub(crate) fn heard(&mut self, cx: &mut Context, primary: RelayState, requested_at: Instant) {
        let own = self.session.as_ref().and_then(|session| session.id);
        let (named, is_settled) = match primary {
            RelayState::Unknown => (None, false),
            RelayState::Unneeded | RelayState::Wanted => (None, true),
            RelayState::Opening(id) => (Some(id), false),
            RelayState::Open(id) => (Some(id), own == Some(id)),
        };
        // The primary has closed the connection, and the network has lost that.
        let is_known = |session: &RelayLogSession| session.connected.after_ms(HANDSHAKE_MS) <= requested_at;
        if self.session.as_ref().is_some_and(is_known) && (named.is_none() || named != own) {
            return self.close(cx.now());
        }
        // An answer to an earlier question may not know of the last session.
        if is_settled && self.tasks.is_empty() && self.unswept_since.take_if(|since| *since < requested_at).is_some() {
            self.tasks.spawn(cx, None, |io| async move { RelayResult::Swept(sweep(&io.on_copy(HOME), own).await) });
        }
        let is_free = self.session.is_none() && self.tasks.is_empty() && self.not_before <= cx.now();
        self.channel.is_wanted = primary == RelayState::Wanted && is_free;
    }

    /// Shows the primary that the connection lasts.
    pub(crate) fn tick(&mut self) {
        if let Some(forced) = self.session.as_ref().and_then(|session| session.forced) {
            self.acknowledge(forced);
        }
    }

    fn acknowledge(&mut self, position: u64) {
        self.channel.outbox.push(Bytes::copy_from_slice(&position.to_be_bytes()));
    }

    /// `is_standby`: this machine has no messages of its own, and has not stopped.
    pub(crate) fn event(&mut self, cx: &mut Context, event: RelayEvent, is_standby: bool) {
        match event {
            RelayEvent::Connected => {
                self.close(cx.now());
                if is_standby {
                    self.channel = RelayChannel::default();
                    self.session = Some(RelayLogSession::new(cx.now()));
                }
            }
            RelayEvent::Received(bytes) => {
                if self.session.as_mut().is_some_and(|session| !session.take_in(&bytes)) {
                    self.close(cx.now());
                }
            }
            RelayEvent::Closed => {
                self.reported = None;
                self.close(cx.now());
            }
        }
        self.advance(cx);
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        match self.tasks.resume(task) {
            None => return,
            Some(RelayResult::Written(id, written)) => self.written(cx, id, written),
            Some(RelayResult::Swept(Ok(()))) => {}
            // The next session tries again.
            Some(RelayResult::Swept(Err(error))) => self.report(cx, "an old relay log stays", &error),
        }
        self.advance(cx);
    }

    fn written(&mut self, cx: &Context, id: LogId, written: IoResult<LogWriter>) {
        let Some(session) = self.session.as_mut().filter(|session| session.id == Some(id)) else { return };
        match written {
            Ok(writer) => {
                let position = writer.last;
                session.writer = Some(writer);
                if session.forced.replace(position) != Some(position) {
                    self.succession.known().relay_end = Some(RelayEnd { id, position });
                    self.acknowledge(position);
                }
            }
            Err(error) => {
                self.report(cx, "the relay log ends, so durable replies wait for the store", &error);
                self.not_before = cx.now().after_ms(RETRY_MS);
                self.close(cx.now());
            }
        }
    }

    fn report(&mut self, cx: &Context, what: &str, error: &IoError) {
        if self.reported.replace(error.kind) != Some(error.kind) {
            cx.report("WARN", [("message", FieldValue::Text(format!("{what}: {error}")))]);
        }
    }

    /// Begins the next write. What arrives meanwhile goes into one block.
    fn advance(&mut self, cx: &mut Context) {
        let Some(session) = self.session.as_mut().filter(|_| self.tasks.is_empty()) else { return };
        let (Some(id), base, last, confirmed) = (session.id, session.base, session.received, session.confirmed) else {
            return;
        };
        if session.forced.is_none() {
            let create = |io: Io| async move { RelayResult::Written(id, LogWriter::create(&io, id, base).await) };
            self.tasks.spawn(cx, None, create);
            return;
        }
        let has_work = |writer: &mut LogWriter| !session.changes.is_empty() || writer.can_trim(confirmed);
        let Some(writer) = session.writer.take_if(has_work) else { return };
        let (changes, align) = (mem::take(&mut session.changes), cx.config.pad_forces as usize);
        let block = NewBlock { changes, last, align };
        self.tasks.spawn(cx, None, |io| async move {
            RelayResult::Written(id, writer.trim_and_append(&io, confirmed, block).await)
        });
    }
}

impl RelayLogSession {
    fn new(connected: Instant) -> RelayLogSession {
        RelayLogSession {
            connected,
            inbox: Vec::new(),
            id: None,
            changes: Vec::new(),
            received: 0,
            forced: None,
            confirmed: 0,
            base: 0,
            writer: None,
        }
    }

    /// Returns false if the bytes make no sense.
    fn take_in(&mut self, bytes: &[u8]) -> bool {
        self.inbox.extend_from_slice(bytes);
        let mut input = &self.inbox[..];
        while let Some(RelayBatch { last, confirmed, body }) = RelayBatch::decode(&mut input) {
            if self.id.is_none() {
                let Ok(id) = LogId::try_from(body) else { return false };
                (self.id, self.base) = (Some(id), last);
            } else if last < self.received {
                return false;
            } else {
                self.changes.extend_from_slice(body);
            }
            (self.received, self.confirmed) = (last, confirmed);
        }
        let used = self.inbox.len() - input.len();
        self.inbox.drain(..used);
        true
    }
}

struct NewBlock {
    changes: Vec<u8>,
    last: u64,
    /// The setting `--pad-forces`.
    align: usize,
}

/// The files of one relay log.
struct LogWriter {
    id: LogId,
    /// The base and the size of each closed segment.
    closed: VecDeque<(u64, u64)>,
    active: OpenFile,
    active_base: u64,
    /// How far the active segment is written, and how far it has zeros.
    written: u64,
    reserved: u64,
    /// The last position that is forced.
    last: u64,
}

impl LogWriter {
    async fn create(io: &Io, id: LogId, base: u64) -> IoResult<LogWriter> {
        let home = io.on_copy(HOME);
        files::make_dirs(&home, layout::RELAY).await.map_err(StorageError::into_error)?;
        // The data directory itself may be new.
        home.force_dir(layout::DATA_PARENT).await?;
        let active = create_segment(&home, id, base).await?;
        Ok(LogWriter { id, closed: VecDeque::new(), active, active_base: base, written: 0, reserved: 0, last: base })
    }

    /// Whether the store has all changes of the first segment.
    fn can_trim(&self, confirmed: u64) -> bool {
        !self.closed.is_empty() && self.closed.get(1).map_or(self.active_base, |(base, _)| *base) <= confirmed
    }

    async fn trim_and_append(mut self, io: &Io, confirmed: u64, block: NewBlock) -> IoResult<LogWriter> {
        let home = io.on_copy(HOME);
        // One at a time, because replies wait meanwhile.
        if self.can_trim(confirmed)
            && let Some((base, _)) = self.closed.pop_front()
        {
            home.remove(&segment_path(self.id, base)).await?;
        }
        if block.changes.is_empty() {
            return Ok(self);
        }
        if self.written >= io.scaled(SEGMENT_BYTES) {
            self.closed.push_back((self.active_base, self.written));
            self.active = create_segment(&home, self.id, self.last).await?;
            (self.active_base, self.written, self.reserved) = (self.last, 0, 0);
        }
        let size = self.written + self.closed.iter().map(|(_, size)| size).sum::<u64>();
        if size >= io.scaled(LOG_BYTES_MAX) {
            return Err(IoError { kind: IoErrorKind::Other, detail: "it is full".into() });
        }
        let bytes =
            RelayBlock { previous: self.last, last: block.last, changes: &block.changes }.encode(self.id, block.align);
        self.append(&home, bytes.into()).await?;
        self.last = block.last;
        Ok(self)
    }

    /// Emits all effects at once, because each wait would cost two thread switches.
    async fn append(&mut self, home: &Io, bytes: Bytes) -> IoResult<()> {
        let (file, end) = (self.active.file, self.written + bytes.len() as u64);
        let ahead = home.scaled(ZEROED_BYTES_MAX);
        let mut effects = Vec::new();
        // A force that changes no length is faster.
        if self.reserved < end && (bytes.len() as u64) < ahead / 4 {
            effects.push(home.start(Effect::Reserve { file, position: end, length: ahead }));
            self.reserved = end + ahead;
        }
        effects.push(home.start(Effect::Write { file, position: self.written, bytes }));
        effects.push(home.start(Effect::Force { file }));
        for effect in effects {
            home.wait(effect).await?;
        }
        self.written = end;
        Ok(())
    }
}

async fn create_segment(home: &Io, id: LogId, base: u64) -> IoResult<OpenFile> {
    let segment = OpenFile::create(home, segment_path(id, base)).await?;
    home.force_all(&[segment.file], &[layout::RELAY.into()]).await?;
    Ok(segment)
}

/// Removes all relay logs but `kept`. Without one, the directory goes too, which an earlier release would refuse.
async fn sweep(home: &Io, kept: Option<LogId>) -> IoResult<()> {
    let Some(kept) = kept else { return files::remove_tree(home, layout::RELAY).await };
    for entry in list_or_nothing(home, layout::RELAY).await? {
        if parse_segment_name(&entry.name).is_some_and(|(id, _)| id != kept) {
            home.remove(&layout::join(layout::RELAY, &entry.name)).await?;
        }
    }
    Ok(())
}
