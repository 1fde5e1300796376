//! Finds out which log a directory holds, and which of its files has which segment.
//!
//! The log id is in `topic.toml`, in both slots of the watermark, and in the file of producers. One of them is enough.
//! If all are lost, the salt of each segment is computed from its frames. If it fits a log of which the commit log has
//! records, that is the id. Otherwise the segments are written again for a new log id.

use super::originals::{PreRepairView, READ_BYTES};
use super::settings;
use crate::damage::salvage::{Piece, Salvage};
use crate::effect::IoError;
use crate::format::frame::{self, Decoded, HEADER_BYTES, LogId, Salt};
use crate::format::history::Removal;
use crate::format::layout::{self, LogName};
use crate::format::producers;
use crate::format::search::derive_salt;
use crate::format::topic_file::{FileError, TopicToml};
use crate::format::watermark::{Watermark, WatermarkSlot};
use crate::log::history;
use crate::ordered::OrderedMap;
use crate::recovery::redo::{PendingRedo, Redo};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// The salt of a segment is looked for in at most this many frames.
const WITNESSES: usize = 100;

/// A log as the repair has found it.
pub(super) struct FoundLog {
    pub(super) name: LogName,
    pub(super) dir: String,
    pub(super) toml: TopicToml,
    /// Why the log's `topic.toml` or `queue.toml` must be rewritten. `None`: the file is intact.
    pub(super) toml_damage: Option<String>,
    /// Whether `toml` has the complete content of the file, either intact or corrected.
    pub(super) is_toml_intact: bool,
    /// Whether `toml.paused` is known to be complete.
    pub(super) shows_pauses: bool,
    /// The valid watermark slots that have this log's id.
    pub(super) slots: Watermark,
    /// Whether the watermark file must be written again.
    pub(super) is_watermark_damaged: bool,
    /// The log's segments, by base offset.
    pub(super) segments: OrderedMap<u64, SegmentSource>,
    /// Segment files that have the name of another segment.
    pub(super) misplaced: Vec<String>,
    /// The log id is lost, so the segments are rewritten for a new one.
    pub(super) is_new_id: bool,
    /// The frames and acknowledgements that the commit log has for this log.
    pub(super) pending: PendingRedo,
}

/// The file that holds a segment's frames, and the salt of their checksums.
#[derive(Clone)]
pub(super) struct SegmentSource {
    pub(super) path: String,
    pub(super) salt: Salt,
}

impl FoundLog {
    /// The log start offset. If both watermark slots are lost, the log begins with its first segment.
    pub(super) fn start(&self) -> u64 {
        let first = self.segments.keys().next().copied().unwrap_or(0);
        self.slots.current().map_or(first, |slot| slot.start)
    }

    /// The durable watermark from the watermark file, or 0 if both slots are lost.
    pub(super) fn line(&self) -> u64 {
        self.slots.current().map_or(0, |slot| slot.durable)
    }
}

/// Why a directory can't be repaired: a newer version may have written it (with the error message), or I/O has failed.
pub(super) enum RepairError {
    Newer(String),
    Io(IoError),
}

impl RepairError {
    pub(super) fn into_message(self) -> String {
        match self {
            RepairError::Newer(message) => message,
            RepairError::Io(error) => error.to_string(),
        }
    }
}

impl From<IoError> for RepairError {
    fn from(error: IoError) -> RepairError {
        RepairError::Io(error)
    }
}

/// Identifies the log in the directory of a topic or work queue. `new_id` is the id that the log gets if its own is
/// lost. The log's records are moved from `redo` into the result.
pub(super) async fn identify(
    originals: &PreRepairView,
    name: LogName,
    new_id: LogId,
    redo: &mut Redo,
) -> Result<FoundLog, RepairError> {
    let dir = name.dir();
    let path = layout::log_toml(&dir);
    let text = originals.read(&path).await?;
    let is_damaged = text.as_ref().is_none_or(|(_, is_damaged)| *is_damaged);
    let text = text.map(|(text, _)| text).unwrap_or_default();
    let (toml, mut toml_damage) = match TopicToml::parse(&text) {
        Ok(toml) => (Some(toml), is_damaged.then(|| String::from("a part of it can't be read"))),
        // The checksum covers the format number only in a file with features.
        Err(error @ FileError::UnknownFormat(_)) if settings::corrected_with_features(&text).is_none() => {
            return Err(RepairError::Newer(format!(
                "{path}: {error}; if no newer version has written here, the number is damaged: write \"format = 1\" in that line"
            )));
        }
        Err(FileError::Damaged(_)) if text.is_empty() => (None, Some("the file is missing or empty".to_string())),
        Err(error) => (settings::corrected(&text), Some(error.to_string())),
    };
    let (watermark, mut is_watermark_damaged) = originals.read(&layout::watermark(&dir)).await?.unwrap_or_default();
    let raw = Watermark::read(&watermark);
    let producers = originals.producers(&dir).await?.and_then(|(file, _)| producers::log_id(&file));
    let ids = toml.iter().map(|toml| toml.log_id).chain(raw.log_ids(&text)).chain(producers);
    let mut ids: Vec<LogId> = ids.collect();
    ids.dedup();

    let mut files = Vec::new();
    for entry in originals.list(&layout::log(&dir)).await? {
        files.extend(
            layout::parse_segment(&entry.name).map(|base| (base, format!("{}/{}", layout::log(&dir), entry.name))),
        );
    }
    let mut id = None;
    for candidate in &ids {
        if has_frames_of(originals, &files, candidate).await? {
            id = Some(*candidate);
            break;
        }
    }
    if id.is_none() {
        id = id_in_commit_log(originals, &dir, &files, redo).await?;
    }
    let mut segments = OrderedMap::new();
    let mut misplaced = Vec::new();
    if id.is_none() {
        let needed = if ids.is_empty() { 1 } else { 2 };
        for (base, path) in &files {
            if let Some(salt) = salt_of(originals, path, needed).await? {
                segments.insert(*base, SegmentSource { path: path.clone(), salt });
            }
        }
    }
    let is_new_id = !segments.is_empty();
    let id = match id {
        _ if is_new_id => new_id,
        Some(id) => id,
        None => ids.first().copied().unwrap_or(new_id),
    };
    let mut strays = Vec::new();
    for (named, path) in files {
        let base = if is_new_id { named } else { true_base(originals, &path, &id).await?.unwrap_or(named) };
        if base == named {
            segments.entry(base).or_insert(SegmentSource { path, salt: Salt::new(&id, base) });
        } else {
            strays.push((base, path));
        }
    }
    for (base, path) in strays {
        segments.entry(base).or_insert(SegmentSource { path: path.clone(), salt: Salt::new(&id, base) });
        misplaced.push(path);
    }

    if toml_damage.is_none() && toml.as_ref().is_none_or(|toml| toml.log_id != id) {
        toml_damage = Some("it belongs to another log".into());
    }
    let is_toml_intact = toml.as_ref().is_some_and(|toml| toml.log_id == id || is_new_id);
    let anew = TopicToml { log_id: id, created_ms: originals.io.now().wall_ms, ..TopicToml::default() };
    let shows_pauses = is_toml_intact || (toml.is_none() && settings::shows_pauses(&text));
    let toml = match toml {
        Some(toml) if is_toml_intact => TopicToml { log_id: id, ..toml },
        Some(_) => settings::salvaged(&name, &[], anew),
        None => settings::salvaged(&name, &text, anew),
    };
    let ours = |slot: &WatermarkSlot| slot.log_id == id && slot.start <= slot.durable;
    let slots = Watermark { running: raw.running.filter(ours), anchored: raw.anchored.filter(ours) };
    is_watermark_damaged |= slots.current().is_none();
    let pending = redo.take(&id);
    Ok(FoundLog {
        name,
        dir,
        toml,
        toml_damage,
        is_toml_intact,
        shows_pauses,
        slots,
        is_watermark_damaged,
        segments,
        misplaced,
        is_new_id,
        pending,
    })
}

/// Finds the id under which the commit log has records for a log that has lost its own, by a segment's salt or else by
/// the history. The id is never guessed, because the commit log also has records of deleted topics.
async fn id_in_commit_log(
    originals: &PreRepairView,
    dir: &str,
    files: &[(u64, String)],
    redo: &Redo,
) -> Result<Option<LogId>, IoError> {
    let mut has_salt = false;
    for (base, path) in files {
        let Some(salt) = salt_of(originals, path, 1).await? else { continue };
        has_salt = true;
        if let Some(id) = redo.logs().find(|id| Salt::new(id, *base) == salt) {
            return Ok(Some(id));
        }
    }
    let history = history::read(&originals.io).await.unwrap_or_default().filter(|_| !has_salt).unwrap_or_default();
    let is_listed = |id: &LogId| history.logs.get(id).is_some_and(|log| log.dir == dir);
    Ok(redo.logs().find(|id| is_listed(id) && !history.is_removed(&Removal::of_log(*id))))
}

/// Whether a segment has a valid frame of the log with this id, or all segments are empty.
async fn has_frames_of(originals: &PreRepairView, files: &[(u64, String)], id: &LogId) -> Result<bool, IoError> {
    for (_, path) in files {
        if true_base(originals, path, id).await?.is_some() {
            return Ok(true);
        }
    }
    let mut is_empty = true;
    for (base, path) in files {
        let Some(mut file) = originals.open(path).await? else { continue };
        let mut salvage = Salvage::new(Salt::new(id, *base), *base, None).with_features(originals.io.features());
        loop {
            match salvage.next() {
                Piece::Frame { .. } => return Ok(true),
                Piece::Unreadable(_) => is_empty = false,
                Piece::NeedBytes { position } => salvage.push(&file.read(position, READ_BYTES).await),
                Piece::End(_) => break,
            }
        }
    }
    Ok(is_empty)
}

/// The base offset of the segment that a file really holds, whatever its name is. `None` if its first frame is not
/// valid.
async fn true_base(originals: &PreRepairView, path: &str, id: &LogId) -> Result<Option<u64>, IoError> {
    let Some(mut file) = originals.open(path).await? else { return Ok(None) };
    let header = file.read(0, HEADER_BYTES as u64).await;
    let Some(header) = header.first_chunk::<HEADER_BYTES>() else { return Ok(None) };
    let Some(size) = frame::frame_size(header) else { return Ok(None) };
    let bytes = file.read(0, size as u64).await;
    let [.., a, b, c, d, e, f, g, h] = *header;
    let base = u64::from_be_bytes([a, b, c, d, e, f, g, h]);
    let is_valid = matches!(frame::decode(&bytes, Salt::new(id, base)), Decoded::Frame(_));
    Ok(is_valid.then_some(base))
}

/// The salt that most of the first frames of a segment have. `None` if fewer than `needed` frames have it.
async fn salt_of(originals: &PreRepairView, path: &str, needed: usize) -> Result<Option<Salt>, IoError> {
    let Some(mut file) = originals.open(path).await? else { return Ok(None) };
    let mut votes: OrderedMap<u32, usize> = OrderedMap::new();
    let mut position = 0;
    for _ in 0..WITNESSES {
        let header = file.read(position, HEADER_BYTES as u64).await;
        let Some(size) = header.first_chunk().and_then(frame::frame_size) else { break };
        if let Some(Salt(salt)) = derive_salt(&file.read(position, size as u64).await) {
            *votes.entry(salt).or_default() += 1;
        }
        position += size as u64;
    }
    let best = votes.into_iter().max_by_key(|(_, count)| *count);
    Ok(best.filter(|(_, count)| *count >= needed).map(|(salt, _)| Salt(salt)))
}
