//! The standby of a pair keeps `topics.new` the same as the topics in the store, with the active segments.
//!
//! It remembers the version that each file had in the store. So a takeover reads only what has changed since, however
//! much is stored. That knowledge ends with the process: the next one compares all bytes once.
//!
//! What is on disk if this is interrupted: `topics.new`, which no start serves.

use super::direct::RelayEnd;
use super::transfer::{ReadMode, ResyncError, bring, common_length, copy_range, keep_only, list, make_dirs};
use crate::addresses::ClientAddresses;
use crate::effect::CopyId;
use crate::effect::{Effect, IoError, IoErrorKind, Version};
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::copies_file::Membership;
use crate::format::frame::LogId;
use crate::format::layout;
use crate::format::stamp::UploadStamp;
use crate::io::opened::OpenFile;
use crate::io::{Io, side_by_side};
use crate::ordered::OrderedMap;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::{RefCell, RefMut};

/// The directory of `--data`. A standby mirrors the store there.
pub(crate) const HOME: CopyId = CopyId(0);

/// How many files the mirror updates at once. A takeover uses more, but here the primary has priority.
const FILES_AT_ONCE: usize = 4;
/// The most bytes that are read of `copies.toml`. The file is far smaller.
const MEMBERSHIP_BYTES_MAX: u64 = 64 << 10;

/// The state that a standby passes on to its takeover, and the takeover to the broker. All clones share it.
#[derive(Clone)]
pub struct Succession(Rc<RefCell<StoreKnowledge>>);

#[derive(Default)]
pub(crate) struct StoreKnowledge {
    /// The mirrored files, by their paths in the store. Each was forced in the recorded version.
    files: OrderedMap<String, MirroredFile>,
    /// A store with this id is known to descend from the mirror.
    pub(crate) mirrored_set: Option<LogId>,
    /// The standby takes over only from the directories with this id. `None`: it has not decided to.
    pub(crate) from: Option<LogId>,
    /// The store's last write as the standby saw it. A later write cancels the takeover. `None`: no write cancels it.
    pub(crate) last_write: Option<String>,
    /// See [`PairHeartbeat::takeovers`].
    pub(crate) takeovers: u32,
    /// Where the other machine can reach this one.
    pub(crate) link_addresses: Vec<String>,
    /// Where clients reached the previous primary.
    pub(crate) predecessor: ClientAddresses,
    /// The link addresses of the previous primary.
    pub(crate) predecessor_link: Vec<String>,
    /// What the store has, as a primary has confirmed. A store that has less was restored from an image.
    pub(crate) confirmed: Option<ConfirmedState>,
    /// The operator has ordered the takeover, so it goes on with whatever the store still has.
    pub(crate) is_ordered: bool,
    /// See [`Config::serve_healthy`](crate::config::Config::serve_healthy).
    pub(crate) serves_healthy: bool,
    /// The free space that the start after a takeover needs.
    pub(crate) start_bytes: u64,
    /// How many takeovers of this process have failed since a primary was last heard serving.
    pub(crate) failures: u32,
    /// The settings that the previous primary last sent on the link.
    pub(crate) predecessor_settings: String,
    /// The files of which the store has lost a part.
    pub(super) salvaged: Vec<String>,
    /// The takeover has left the same bytes here as in the store.
    pub(crate) is_same_as_store: bool,
    /// How far this process has acknowledged its last relay log.
    pub(crate) relay_end: Option<RelayEnd>,
    /// The last takeover was refused, because this machine lacks the relay log that the store names.
    pub(crate) lacks_relay_log: bool,
    /// This machine has decided to serve without an answer from the store, because the other one is its standby.
    pub(crate) serves_without_store: bool,
}

/// A state that the store is known to have reached.
#[derive(Clone, Copy)]
pub(crate) struct ConfirmedState {
    pub(crate) set: LogId,
    pub(crate) run: u64,
    pub(crate) stamp: UploadStamp,
}

/// What an update of the mirror has found, by the paths in the store.
#[derive(Default)]
pub(crate) struct MirrorUpdate {
    pub(crate) changed: Vec<String>,
    /// The files of which the store has lost a part that the mirror lacks too.
    pub(crate) lost: Vec<String>,
}

#[derive(Clone, Copy)]
struct MirroredFile {
    version: Version,
    length: u64,
}

impl Succession {
    /// Creates the state for a process that the other machine can reach at `link_addresses`.
    pub fn new(link_addresses: Vec<String>) -> Succession {
        Succession(Rc::new(RefCell::new(StoreKnowledge { link_addresses, ..StoreKnowledge::default() })))
    }

    /// The heartbeat of a takeover. With it the other machine finds this one while it starts.
    pub(super) fn taking_over(&self) -> PairHeartbeat {
        let known = self.known();
        PairHeartbeat {
            stage: HeartbeatStage::TakingOver,
            link_addresses: known.link_addresses.clone(),
            takeovers: known.takeovers,
        }
    }

    /// The heartbeat after a takeover has failed. It leads the standby back to the old primary.
    pub(super) fn abandoned(&self) -> PairHeartbeat {
        let known = self.known();
        PairHeartbeat {
            stage: HeartbeatStage::Abandoned,
            link_addresses: known.predecessor_link.clone(),
            takeovers: known.takeovers,
        }
    }

    pub(crate) fn known(&self) -> RefMut<'_, StoreKnowledge> {
        self.0.borrow_mut()
    }

    pub(crate) fn has_file(&self, path: &str) -> bool {
        self.known().files.contains_key(path)
    }

    pub(crate) fn forget_files(&self) {
        self.known().files.clear();
    }

    /// Brings all files up to date, while the primary goes on changing them. `set`: the id of the messages that
    /// the store must have.
    pub(crate) async fn follow(&self, store: &Io, to: &Io, set: LogId) -> Result<MirrorUpdate, ResyncError> {
        // While a file is open, the store shows one moment. Otherwise it would read its database again and again.
        let _moment = open_if_complete(store, set).await.map_err(ResyncError::Source)?;
        let (dirs, mut paths) = list(store, layout::TOPICS).await.map_err(ResyncError::Source)?;
        paths.sort_unstable();
        self.known().files.retain(|path, _| paths.binary_search(path).is_ok());
        keep_only(to, &dirs, &paths).await.map_err(ResyncError::Destination)?;
        make_dirs(to, &dirs).await.map_err(ResyncError::Destination)?;
        let one = |lane: Io, path: String| async move {
            match self.update(&store.beside(&lane), &to.beside(&lane), &path, layout::TOPICS_NEW).await {
                Ok(has_changed) => Ok((path, Some(has_changed))),
                Err(error) if is_lost_content(&error) => Ok((path, None)),
                Err(error) => Err(error),
            }
        };
        let mut followed = MirrorUpdate::default();
        for (path, has_changed) in side_by_side(store, FILES_AT_ONCE, paths, one).await? {
            match has_changed {
                Some(true) => followed.changed.push(path),
                Some(false) => {}
                None => followed.lost.push(path),
            }
        }
        Ok(followed)
    }

    /// For the takeover: makes a file the same as in the store. If the store has lost a part of the file, the old
    /// primary may still have that part. So only a takeover that the operator has ordered goes on, and fills it with
    /// zeros.
    pub(super) async fn bring(&self, store: &Io, to: &Io, path: &str) -> Result<(), ResyncError> {
        match self.update(store, to, path, layout::TOPICS_NEW).await {
            Err(error) if is_lost_content(&error) && self.known().is_ordered => {
                self.known().is_same_as_store = false;
                self.known().salvaged.push(path.into());
                bring(store, to, path).await
            }
            updated => updated.map(|_| ()),
        }
    }

    /// For the takeover, when the mirror has become `topics`: compares all bytes of these logs with the store. A
    /// version says nothing of damage on this disk.
    pub(super) async fn compare_again(&self, store: &Io, to: &Io, dirs: &[String]) -> Result<(), ResyncError> {
        let is_in_doubt = |path: &String, _: &mut MirroredFile| dirs.iter().any(|dir| layout::is_in(path, dir));
        let paths: Vec<String> = self.known().files.extract_if(is_in_doubt).map(|(path, _)| path).collect();
        for path in paths {
            self.update(store, to, &path, layout::TOPICS).await?;
        }
        Ok(())
    }

    /// Makes a file below `root` the same as in the store, and forces it. Returns whether it may have changed.
    async fn update(&self, store: &Io, to: &Io, path: &str, root: &str) -> Result<bool, ResyncError> {
        let Some((from, length)) = OpenFile::open(store, path).await.map_err(ResyncError::Source)? else {
            return Ok(false);
        };
        let version = store.version(from.file).await.map_err(ResyncError::Source)?;
        let place = layout::in_copy(root, path);
        let opened = OpenFile::open(to, &place).await.map_err(ResyncError::Destination)?;
        let own_length = opened.as_ref().map(|(_, length)| *length);
        let before = self.known().files.get(path).copied().filter(|before| Some(before.length) == own_length);
        if before.is_some_and(|before| Some(before.version) == version) {
            return Ok(false);
        }
        // A bucket that was restored has an earlier version of the same generation.
        let has_grown =
            |before: Version, now: Version| now.generation == before.generation && now.filled >= before.filled;
        let grown = before.filter(|before| version.is_some_and(|now| has_grown(before.version, now)));
        // A takeover can interrupt this at any moment. A file that has only grown is only appended to, so its entry
        // stays valid.
        if grown.is_none() {
            self.known().files.remove(path);
        }
        let changed = async {
            let (own, own_length) = match opened {
                Some(opened) => opened,
                None => (OpenFile::create(to, place).await.map_err(ResyncError::Destination)?, 0),
            };
            let (start, end) = match (grown, version) {
                (Some(before), Some(now)) => (before.version.filled, now.filled),
                (None, Some(now)) if own_length == 0 => (0, now.filled),
                _ => (common_length(&from, &own, length, own_length).await?, length),
            };
            if copy_range(&from, &own, start..end, ReadMode::Exact).await? < end {
                let detail = alloc::format!("{path} has changed in the store while it was read");
                return Err(ResyncError::Source(IoError { kind: IoErrorKind::Other, detail }));
            }
            set_length(&own, own_length.max(end), length).await.map_err(ResyncError::Destination)?;
            to.force(own.file).await.map_err(ResyncError::Destination)
        };
        let changed = changed.await;
        match version.filter(|_| changed.is_ok()) {
            Some(version) => self.known().files.insert(path.into(), MirroredFile { version, length }),
            None => self.known().files.remove(path),
        };
        changed.map(|()| true)
    }
}

/// Opens the file that says whose messages the store has. A store that was emptied must not empty the mirror.
async fn open_if_complete(store: &Io, set: LogId) -> Result<OpenFile, IoError> {
    let has_changed = || IoError { kind: IoErrorKind::Other, detail: "it no longer has this primary's data".into() };
    let (opened, length) = OpenFile::open(store, layout::COPIES).await?.ok_or_else(has_changed)?;
    let file = store.read(opened.file, 0, length.min(MEMBERSHIP_BYTES_MAX) as u32).await?;
    let is_complete = Membership::parse(&file).is_ok_and(|there| there.set == set && there.run > 0);
    is_complete.then_some(opened).ok_or_else(has_changed)
}

/// Changes a file's length from `before` to `length`. The zeros at the end are reserved as on the primary, so that the
/// space is there when the disk is full (P11).
async fn set_length(own: &OpenFile, before: u64, length: u64) -> Result<(), IoError> {
    let file = own.file;
    if before < length {
        own.io.call(Effect::Reserve { file, position: before, length: length - before }).await?;
    } else if before > length {
        own.io.call(Effect::Truncate { file, length }).await?;
    }
    Ok(())
}

fn is_lost_content(error: &ResyncError) -> bool {
    matches!(error, ResyncError::Source(error) if error.kind == IoErrorKind::LostContent)
}
