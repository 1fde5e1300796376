//! Remembers what each copy was, so that something else under its name does not count for `REPLICATED` (P18).
//!
//! An empty mount point looks like a new disk, and an emptied store like a new store. But the first is no second disk,
//! and the second has lost its fence: another broker may have taken over from it. Such a copy is **held**: the primary
//! gets a file `held/<key>`, and nothing is written to the copy until the operator has renamed that file.

use crate::effect::{CopyId, IoError, IoErrorKind};
use crate::format::history::History;
use crate::format::layout;
use crate::io::opened::OpenFile;
use crate::io::reading::list_or_nothing;
use crate::io::{Io, IoResult, StorageError};
use crate::log::files;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Where a directory or the store is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Location {
    /// An absolute path, or the URL of the store.
    pub address: String,
    /// The id of the file system, equal for directories that share one. The id may change at the next start.
    pub file_system: Option<u64>,
    /// The directories above this one. If its disk is not mounted, it shares a file system with an ancestor that used
    /// to be on a different one.
    pub ancestors: Vec<Location>,
}

impl Location {
    /// `file_system` is `None` for a store, and for a directory that can't be opened.
    pub fn new(address: String, file_system: Option<u64>) -> Location {
        Location { address, file_system, ancestors: Vec::new() }
    }

    pub(super) fn key(&self) -> u64 {
        layout::address_key(&self.address)
    }

    fn pair(&self, other: &Location) -> (u64, u64) {
        (self.key().min(other.key()), self.key().max(other.key()))
    }

    fn is_with(&self, other: &Location) -> Option<bool> {
        Some(self.file_system? == other.file_system?)
    }
}

/// All locations, by [`CopyId`].
#[derive(Clone)]
pub(crate) struct Locations {
    pub(crate) all: Vec<Location>,
    pub(super) primary: CopyId,
}

impl Locations {
    pub(super) fn of(&self, id: CopyId) -> &Location {
        &self.all[id.0 as usize]
    }

    /// Notes which directories are on different file systems.
    pub(super) fn record(&self, history: &mut History) {
        for one in &self.all {
            let apart = self.all.iter().chain(&one.ancestors).filter(|other| one.is_with(other) == Some(false));
            history.apart.extend(apart.map(|other| one.pair(other)));
        }
    }

    /// Why a directory must be held, if it must. Of two copies that now share a file system, one that has kept its data
    /// goes on.
    pub(super) fn objection(&self, history: &History, id: CopyId, has_data: impl Fn(CopyId) -> bool) -> Option<String> {
        let own = self.of(id);
        let yields_to = |other| other == self.primary || !has_data(id) || (has_data(other) && other < id);
        let has_joined =
            |other: &Location| own.is_with(other) == Some(true) && history.apart.contains(&own.pair(other));
        let others = (0..).map(CopyId).zip(&self.all).filter(|(at, _)| yields_to(*at)).map(|(_, other)| other);
        let other = others.chain(&own.ancestors).find(|other| has_joined(other))?;
        Some(format!("it was on another file system than {} and is on the same now; mount its disk", other.address))
    }

    /// Records that the operator accepts this directory on its current file system.
    pub(super) fn accept(&self, history: &mut History, id: CopyId) {
        let own = self.of(id);
        for other in self.all.iter().chain(&own.ancestors).filter(|other| own.is_with(other) == Some(true)) {
            history.apart.remove(&own.pair(other));
        }
    }

    /// Holds a copy: fails with an error that names `plimsoll copy accept`, unless the operator has run that command
    /// since the copy was held.
    pub(super) async fn hold(&self, primary: &Io, id: CopyId, objection: &str) -> IoResult<()> {
        let address = &self.of(id).address;
        if OpenFile::open(primary, &layout::accepted(address)).await?.is_some() {
            return Ok(());
        }
        if OpenFile::open(primary, &layout::held(address)).await?.is_none() {
            primary.make_dir(layout::HELD).await?;
            OpenFile::create(primary, layout::held(address)).await?;
        }
        let (copy, data) = (quoted(address), quoted(&self.of(self.primary).address));
        let detail = format!("{objection}; or, to build a new copy there: plimsoll copy accept {copy} --data {data}");
        Err(IoError { kind: IoErrorKind::Other, detail })
    }

    /// Ends the hold on a copy. An acceptance by the operator applies only once, so the removal of its file is forced.
    pub(super) async fn release(&self, primary: &Io, id: CopyId) -> Result<(), StorageError> {
        if list_or_nothing(primary, layout::HELD).await.map_err(StorageError::Halt)?.is_empty() {
            return Ok(());
        }
        let address = &self.of(id).address;
        primary.remove(&layout::held(address)).await.map_err(StorageError::Halt)?;
        files::remove(primary, layout::HELD, &layout::accepted(address)).await
    }
}

/// Quotes a text, if necessary, so that a shell reads it as one word.
pub(super) fn quoted(text: &str) -> String {
    match text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/._-:".contains(&byte)) {
        true => text.into(),
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}
