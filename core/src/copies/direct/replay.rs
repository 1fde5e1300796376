//! The first step of a takeover after direct replication: carries out in the store what only the relay log has (P19).
//!
//! What the store has if this is interrupted: a beginning of the changes, and a record that is not ahead of them. The
//! record is written before and after each change of a name. So the next attempt repeats either writes, which gives
//! the same bytes, or that one change, which finds its work done.

use super::format::{RelayAction, RelayBlock, RelayChange, RelayRecord, parse_segment_name, segment_path};
use super::record::{self, StoredRecord, lacks_relay_log};
use crate::copies::transfer::ResyncError;
use crate::effect::{Effect, IoError, IoErrorKind};
use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::reading::{list_or_nothing, read_whole};
use crate::io::{Io, IoResult, StorageError};
use crate::ordered::OrderedMap;
use crate::recovery::{data_format, membership};
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::mem;

/// How far the standby of this process has forced a relay log.
#[derive(Clone, Copy)]
pub(crate) struct RelayEnd {
    pub(crate) id: LogId,
    pub(crate) position: u64,
}

/// Reads a relay log from the record's position on, up to its end or its first gap.
struct LogReader<'a> {
    home: &'a Io,
    id: LogId,
    /// The bases of the segments that are still to be read.
    bases: VecDeque<u64>,
    /// The last position that was read.
    end: u64,
    /// The log must reach this position.
    acknowledged: u64,
    /// Why the log is not whole.
    defect: Option<&'static str>,
}

impl<'a> LogReader<'a> {
    async fn open(home: &'a Io, record: RelayRecord, known_end: Option<RelayEnd>) -> IoResult<LogReader<'a>> {
        let mut bases = VecDeque::new();
        for entry in list_or_nothing(home, layout::RELAY).await? {
            let Some((_, base)) = parse_segment_name(&entry.name).filter(|(id, _)| *id == record.id) else {
                continue;
            };
            // The store has all of the earlier segments, and a power loss can bring back any that were trimmed.
            if base <= record.position {
                bases.clear();
            }
            bases.push_back(base);
        }
        let first = bases.front().copied().filter(|base| *base <= record.position);
        let known = known_end.filter(|known| known.id == record.id).map_or(0, |known| known.position);
        Ok(LogReader {
            home,
            id: record.id,
            bases,
            end: first.unwrap_or(0),
            acknowledged: record.acknowledged.max(known),
            defect: first.is_none().then_some("this machine does not have that log"),
        })
    }

    /// The changes in the next segment. `None`: there are no more.
    async fn next_segment(&mut self) -> IoResult<Option<Vec<u8>>> {
        const DAMAGED: &str = "that log is damaged here";
        let Some(base) = self.bases.pop_front().filter(|_| self.defect.is_none()) else {
            if self.end < self.acknowledged {
                self.defect.get_or_insert("this machine has only an earlier state of that log");
            }
            return Ok(None);
        };
        if base != self.end {
            self.defect = Some(DAMAGED);
            return Ok(None);
        }
        let file = read_whole(self.home, &segment_path(self.id, base)).await?.unwrap_or_default();
        let (mut input, mut changes) = (&file[..], Vec::new());
        while let Some(block) = RelayBlock::find(&mut input, self.id) {
            // A later block was written only after the missing one had been forced, so that one is not torn.
            if block.previous > self.end {
                self.defect = Some(DAMAGED);
                break;
            }
            // An earlier block is stale content in space that was never forced.
            if block.previous == self.end {
                changes.extend_from_slice(block.changes);
                self.end = block.last;
            }
        }
        Ok(Some(changes))
    }
}

/// Returns the error for a takeover that would lack the relay log. Call this before the claim, which would fence a
/// primary for nothing.
pub(in crate::copies) async fn objection(
    store: &Io,
    home: &Io,
    known_end: Option<RelayEnd>,
) -> Result<Option<IoError>, ResyncError> {
    let record = match record::read(store).await.map_err(ResyncError::Source)? {
        StoredRecord::None => return Ok(None),
        StoredRecord::Damaged => return Ok(Some(damaged_record())),
        StoredRecord::Valid(record) => record,
    };
    let mut log = LogReader::open(home, record, known_end).await.map_err(ResyncError::Destination)?;
    while let Some(changes) = log.next_segment().await.map_err(ResyncError::Destination)? {
        decode_all(&changes).map_err(ResyncError::Source)?;
    }
    Ok(log.defect.map(lacks_relay_log))
}

/// Replays as much of the relay log as this machine has. Returns the error for a takeover that must lose nothing. The
/// record stays, and the features of the changes are added to [`Io::features`].
pub(in crate::copies) async fn replay(
    store: &Io,
    home: &Io,
    known_end: Option<RelayEnd>,
) -> Result<Option<IoError>, ResyncError> {
    let record = match record::read(store).await.map_err(ResyncError::Source)? {
        StoredRecord::None => return Ok(None),
        StoredRecord::Damaged => return Ok(Some(damaged_record())),
        StoredRecord::Valid(record) => record,
    };
    store.list_relay_log(true);
    let mut log = LogReader::open(home, record, known_end).await.map_err(ResyncError::Destination)?;
    let mut writer = StoreWriter::open(store, record).await.map_err(ResyncError::Source)?;
    while let Some(changes) = log.next_segment().await.map_err(ResyncError::Destination)? {
        for change in decode_all(&changes).map_err(ResyncError::Source)? {
            writer.carry_out(change).await.map_err(ResyncError::Source)?;
        }
        writer.flush().await.map_err(ResyncError::Source)?;
    }
    Ok(log.defect.map(lacks_relay_log))
}

fn damaged_record() -> IoError {
    lacks_relay_log("the store's record of that log is damaged")
}

fn decode_all(mut input: &[u8]) -> IoResult<Vec<RelayChange<'_>>> {
    let is_known = |change: &RelayChange<'_>| match change.action {
        RelayAction::Feature { name } => FrameFeatures::named(name).is_some(),
        _ => layout::is_in(change.path, layout::TOPICS),
    };
    let mut changes = Vec::new();
    while !input.is_empty() {
        changes.push(RelayChange::decode(&mut input).filter(is_known).ok_or_else(|| IoError {
            kind: IoErrorKind::Other,
            detail: "its relay log needs a feature that this version lacks; upgrade this machine".into(),
        })?);
    }
    Ok(changes)
}

/// Carries out changes in the store, and keeps its record in step.
struct StoreWriter<'a> {
    store: &'a Io,
    /// Its position is that of the last change that was carried out or gathered.
    record: RelayRecord,
    record_file: OpenFile,
    open: OrderedMap<String, OpenFile>,
    /// Changes of open files that go to the store together.
    gathered: Vec<Effect>,
}

impl<'a> StoreWriter<'a> {
    async fn open(store: &'a Io, record: RelayRecord) -> IoResult<StoreWriter<'a>> {
        let opened = OpenFile::open(store, layout::RELAY_RECORD).await?;
        let (record_file, _) = opened.ok_or_else(|| missing(layout::RELAY_RECORD))?;
        Ok(StoreWriter { store, record, record_file, open: OrderedMap::new(), gathered: Vec::new() })
    }

    async fn carry_out(&mut self, RelayChange { position, path, action }: RelayChange<'_>) -> IoResult<()> {
        match action {
            RelayAction::Feature { name } => return self.add_feature(name).await,
            _ if position <= self.record.position => {}
            RelayAction::Write { .. } | RelayAction::Reserve { .. } | RelayAction::Truncate { .. } => {
                self.change_file(path, action).await?;
                self.record.position = position;
            }
            _ => {
                self.flush().await?;
                self.change_name(path, action).await?;
                self.record.position = position;
                self.flush().await?;
            }
        }
        Ok(())
    }

    /// Lists a feature before the store gets a frame that needs it.
    async fn add_feature(&mut self, name: &str) -> IoResult<()> {
        let feature = FrameFeatures::named(name).expect("it was checked");
        if self.store.features().contains(feature) {
            return Ok(());
        }
        self.store.add_features(feature);
        data_format::list_features(self.store).await.map_err(StorageError::into_error)?;
        membership::list_features(self.store, true).await.map_err(StorageError::into_error)
    }

    async fn change_file(&mut self, path: &str, action: RelayAction<'_>) -> IoResult<()> {
        if !self.open.contains_key(path) {
            match OpenFile::open(self.store, path).await? {
                Some((opened, _)) => drop(self.open.insert(path.into(), opened)),
                // A reader rebuilds a missing index.
                None if path.ends_with(layout::INDEX_SUFFIX) => return Ok(()),
                None => return Err(missing(path)),
            }
        }
        let file = self.open.get(path).expect("it is open now").file;
        self.gathered.push(match action {
            RelayAction::Write { at, bytes } => {
                Effect::Write { file, position: at, bytes: Bytes::copy_from_slice(bytes) }
            }
            RelayAction::Reserve { at, length } => Effect::Reserve { file, position: at, length },
            RelayAction::Truncate { length } => Effect::Truncate { file, length },
            _ => unreachable!("the caller has matched the action"),
        });
        Ok(())
    }

    /// As the store's follower does, this also removes an index that only the store has.
    async fn change_name(&mut self, path: &str, action: RelayAction<'_>) -> IoResult<()> {
        let other = if let RelayAction::Rename { to } = action { to } else { path };
        self.open.retain(|open, _| !layout::is_in(open, path) && !layout::is_in(open, other));
        let store = self.store;
        let changed = match action {
            RelayAction::Create => {
                store.remove(path).await?;
                OpenFile::create(store, path.into()).await.map(drop)
            }
            RelayAction::Remove => {
                if path.ends_with(layout::LOG_SUFFIX) {
                    store.remove(&layout::index_of(path)).await?;
                }
                store.remove(path).await
            }
            RelayAction::Rename { to } => store.rename(path, to).await,
            RelayAction::MakeDir => store.make_dir(path).await,
            RelayAction::RemoveDir => store.call(Effect::RemoveDir { path: path.into() }).await.map(drop),
            _ => unreachable!("the caller has matched the action"),
        };
        let may_be_done = matches!(action, RelayAction::Rename { .. } | RelayAction::RemoveDir);
        changed.or_else(|error| if may_be_done && error.kind == IoErrorKind::NotFound { Ok(()) } else { Err(error) })
    }

    /// Passes on the gathered changes, and the record after them. A later step of the takeover forces them.
    async fn flush(&mut self) -> IoResult<()> {
        let mut effects = mem::take(&mut self.gathered);
        effects.push(Effect::Write { file: self.record_file.file, position: 0, bytes: self.record.render().into() });
        self.store.call(Effect::Together { effects }).await.map(drop)
    }
}

fn missing(path: &str) -> IoError {
    IoError { kind: IoErrorKind::Other, detail: format!("the relay log changes {path}, which the store lacks") }
}
