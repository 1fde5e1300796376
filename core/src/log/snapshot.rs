//! The part of a snapshot that comes from one log. `maintenance/snapshot.rs` explains snapshots.
//!
//! 1. [`LogHandle::snapshot`] notes what the log has at one moment.
//! 2. [`link`] gives the files a second name in the snapshot. Until then none of them may be removed or packed.
//! 3. [`fill`] writes the other files. The active segment still grows, so its frames below the watermark are copied.
//!
//! Nothing is forced. After a crash nobody uses the snapshot, and the next start removes it.

use crate::effect::{Effect, FileId, IoError, IoErrorKind};
use crate::format::frame::{LogId, Salt};
use crate::format::offset_file::encode_offset;
use crate::format::scan::{Scan, Step};
use crate::format::topic_file::TopicToml;
use crate::format::transaction_index::TransactionIndex;
use crate::format::watermark::{self, WatermarkSlot};
use crate::format::{layout, producers};
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult};
use crate::log::LogHandle;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::cell::Cell;

/// How much is copied at once. All clients wait while the checksums of one piece are computed.
const COPY_BYTES: u64 = 128 << 10;

/// What a log had at the moment of the snapshot.
pub(crate) struct LogSnapshot {
    dir: String,
    /// What `topic.toml` says. `None`: the log is the journal of a work queue.
    toml: Option<String>,
    slot: WatermarkSlot,
    has_producers: bool,
    /// For that file. By the time it is linked, it can know of markers that the snapshot lacks (P24).
    transactions: TransactionIndex,
    /// The ordered groups and their committed offsets.
    groups: Vec<(String, u64)>,
    /// The base offsets of the closed segments.
    closed: Vec<u64>,
    active: u64,
    salt: Salt,
    /// The frames that the active segment does not have yet, and their position.
    unwritten: Option<(u64, Vec<u8>)>,
}

impl LogSnapshot {
    pub(crate) fn log_id(&self) -> LogId {
        self.slot.log_id
    }
}

/// Why a snapshot was not made.
pub(crate) enum SnapshotError {
    /// It is not needed any more, or the disk is full.
    GivenUp,
    /// A step has failed.
    Failed(IoError),
}

impl From<IoError> for SnapshotError {
    fn from(error: IoError) -> SnapshotError {
        SnapshotError::Failed(error)
    }
}

impl LogHandle {
    /// Notes what the log has now.
    pub(crate) fn snapshot(&self, toml: Option<String>, groups: Vec<(String, u64)>) -> LogSnapshot {
        let log = self.borrow();
        let closed = log.segments.closed();
        LogSnapshot {
            dir: log.identity.dir.clone(),
            toml,
            // The lowest sequence of a finished log (crash story: *the slot of the snapshot*).
            slot: WatermarkSlot {
                log_id: log.identity.id,
                sequence: watermark::SEQUENCE_UNFINISHED + 1,
                start: log.start(),
                durable: log.durable(),
                clean: false,
            },
            has_producers: log.dedup.is_stored,
            transactions: log.forced_transactions(),
            groups,
            closed: closed.filter(|(_, next)| next.base > log.start()).map(|(segment, _)| segment.base).collect(),
            active: log.active().base,
            salt: log.active().salt,
            unwritten: log.unwritten(0..log.commit.coverage.committed_position),
        }
    }
}

/// Creates the directories of the log in the snapshot, and links its files.
///
/// `queue.toml` and `producers` are never changed in place, so they can be linked too. They may be newer than the
/// snapshot. For `queue.toml` that does no harm, and [`fill`] writes `producers` again. `topic.toml` is not linked,
/// because a newer one can count partitions that the snapshot lacks.
pub(crate) async fn link(io: &Io, snapshot: &LogSnapshot, given_up: &Cell<bool>) -> Result<(), SnapshotError> {
    let dir = &snapshot.dir;
    for path in [dir.clone()].into_iter().chain(layout::inner_dirs(dir)) {
        io.call(Effect::MakeDir { path: layout::in_snapshot(&path) }).await?;
    }
    let segments = snapshot.closed.iter().map(|base| layout::segment(dir, *base));
    let toml = snapshot.toml.is_none().then(|| layout::log_toml(dir));
    for path in toml.into_iter().chain(segments) {
        check(given_up)?;
        link_file(io, &path, layout::in_snapshot(&path)).await?;
    }
    let producers = snapshot.has_producers.then(|| layout::producers(dir));
    for path in producers.into_iter().chain([layout::segment(dir, snapshot.active)]) {
        link_file(io, &path, layout::tmp(&layout::in_snapshot(&path))).await?;
    }
    Ok(())
}

/// Gives a file of the data directory another name.
async fn link_file(io: &Io, path: &str, to: String) -> IoResult<()> {
    let linked = io.call(Effect::Link { from: path.into(), to }).await;
    linked.map(|_| ()).map_err(|error| IoError {
        detail: match error.kind {
            IoErrorKind::Other => format!("{}; the data directory needs a file system with hard links", error.detail),
            _ => error.detail,
        },
        ..error
    })
}

/// Writes the files that [`link`] has left out.
pub(crate) async fn fill(io: &Io, snapshot: &LogSnapshot, given_up: &Cell<bool>) -> Result<(), SnapshotError> {
    let dir = &snapshot.dir;
    let mut is_recorded = layout::is_queue(dir);
    if let Some(toml) = &snapshot.toml {
        put(io, &layout::log_toml(dir), toml.clone().into_bytes()).await?;
        is_recorded = TopicToml::parse(toml.as_bytes()).is_ok_and(|toml| toml.index() == 0);
    }
    if is_recorded {
        // So that `verify` and `restore` notice a log that has vanished from the backup.
        io.close(io.create(layout::in_snapshot(&layout::known(dir))).await?);
    }
    put(io, &layout::watermark(dir), watermark::new_file(&snapshot.slot)).await?;
    for (group, committed) in &snapshot.groups {
        check(given_up)?;
        put(io, &layout::group_offset(dir, group), encode_offset(*committed).into()).await?;
    }
    if snapshot.has_producers {
        fill_producers(io, snapshot).await?;
    }
    let path = layout::in_snapshot(&layout::segment(dir, snapshot.active));
    let growing = layout::tmp(&path);
    let (from, _) = io.open(growing.clone()).await?;
    let copied = match io.create(path).await {
        Ok(to) => {
            let copied = copy(io, snapshot, from, to, given_up).await;
            io.close(to);
            copied
        }
        Err(error) => Err(error.into()),
    };
    io.close(from);
    copied?;
    Ok(io.remove(&growing).await?)
}

/// Writes the `producers` file for only the closed segments of the snapshot (crash stories: *the answer for a missing
/// message* and *the segment that was closed twice*).
async fn fill_producers(io: &Io, snapshot: &LogSnapshot) -> Result<(), SnapshotError> {
    let path = layout::producers(&snapshot.dir);
    let newer = layout::tmp(&layout::in_snapshot(&path));
    let file = read_whole(io, &newer).await?.unwrap_or_default();
    let Some(mut producers) = producers::parse(&file, &snapshot.slot.log_id) else {
        return Err(damaged(format!("{path} is damaged")));
    };
    producers.keep_below(snapshot.active);
    put(io, &path, producers::encode_with_transactions(&producers, &snapshot.transactions, &snapshot.slot.log_id))
        .await?;
    Ok(io.remove(&newer).await?)
}

pub(crate) async fn put(io: &Io, path: &str, bytes: Vec<u8>) -> IoResult<()> {
    let file = io.create(layout::in_snapshot(path)).await?;
    let written = io.write(file, 0, Bytes::from(bytes)).await;
    io.close(file);
    written
}

/// Copies the frames below the watermark.
async fn copy(
    io: &Io,
    snapshot: &LogSnapshot,
    from: FileId,
    to: FileId,
    given_up: &Cell<bool>,
) -> Result<(), SnapshotError> {
    let mut scan = Scan::new(snapshot.salt, 0, snapshot.active);
    let (mut position, mut piece) = (0, Bytes::new());
    while scan.expected() < snapshot.slot.durable {
        let reason = match scan.step() {
            Step::Frame { .. } => continue,
            Step::Invalid(invalid) => invalid.as_str(),
            Step::NeedBytes(_) => {
                // The whole piece belongs to frames below the watermark.
                let length = piece.len() as u64;
                if length > 0 {
                    io.write(to, position, piece).await?;
                    position += length;
                }
                check(given_up)?;
                piece = match &snapshot.unwritten {
                    Some((at, frames)) if *at == position => Bytes::copy_from_slice(frames),
                    unwritten => {
                        let written = unwritten.as_ref().map_or(u64::MAX, |(at, _)| at.saturating_sub(position));
                        io.read(from, position, io.scaled(COPY_BYTES).min(written) as u32).await?
                    }
                };
                scan.push(&piece);
                if !piece.is_empty() {
                    continue;
                }
                "the file ends"
            }
        };
        let (path, at) = (layout::segment(&snapshot.dir, snapshot.active), scan.position());
        return Err(damaged(format!("{path} has damage at position {at} ({reason})")));
    }
    let rest = piece.slice(..(scan.position() - position) as usize);
    if !rest.is_empty() {
        io.write(to, position, rest).await?;
    }
    Ok(())
}

fn damaged(what: String) -> SnapshotError {
    let detail = format!("{what}; stop the broker and run plimsoll verify");
    SnapshotError::Failed(IoError { kind: IoErrorKind::Other, detail })
}

fn check(given_up: &Cell<bool>) -> Result<(), SnapshotError> {
    if given_up.get() { Err(SnapshotError::GivenUp) } else { Ok(()) }
}
