//! Long content of files, in objects of their own.
//!
//! Crash story: all content was in the database, which merges what it has again and again. After half a minute with 70
//! MB/s the merging was so far behind that nothing was stored for seconds, and the copy was given up. So long content is put beside the database, once. The
//! database only knows where each page is.
//!
//! An object is `content/<file>/<claim>-<number>`. What is in the store if the process ends
//!
//! - after an object, before the database knows it: an object that nobody reads. It is removed together with its file.
//! - after a file was removed, before its objects are: objects of a file that does not exist. The next claim removes them.

use crate::errors::from_store;
use crate::keys::number;
use crate::objects::CONTENT;
use crate::place::StoreLocation;
use bytes::Bytes;
use futures::TryStreamExt;
use plimsoll_core::effect::IoError;
use slatedb::WriteHandle;
use slatedb::object_store::path::Path;
use slatedb::object_store::{ObjectStore, ObjectStoreExt};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;
use tokio::task::JoinSet;

pub(crate) const PAGE: u64 = 4 << 10;
/// Fewer pages of a file than this are kept in the database, so that a short message takes one request to the store and not two.
const PAGES_MIN: usize = 32;
/// A long object takes long to put, and several are put at the same time.
const PAGES_MAX: usize = 256;
/// One audit lists the objects of so many files. They take turns.
const FILES_AUDITED: usize = 2;
/// The time until a removal that has failed is tried again. It doubles, because each attempt costs requests.
const REMOVAL_PAUSE_MIN: Duration = Duration::from_secs(60);
const REMOVAL_PAUSE_MAX: Duration = Duration::from_secs(3600);

/// What the database has for a page.
pub(crate) enum Page {
    Here(Bytes),
    /// It is in an object, behind so many others, and has this CRC-32C.
    There(Object, u64, Option<u32>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Object {
    file: u64,
    claim: u64,
    number: u64,
}

impl Object {
    pub(crate) fn path(&self, place: &StoreLocation) -> Path {
        dir(place).join(self.file.to_string()).join(format!("{}-{}", self.claim, self.number))
    }
}

impl Page {
    pub(crate) fn render(&self) -> Bytes {
        match self {
            Page::Here(bytes) => [&[0], &bytes[..]].concat().into(),
            Page::There(object, page, checksum) => {
                let numbers = [object.claim, object.number, *page].map(u64::to_be_bytes);
                let checksum = checksum.iter().flat_map(|checksum| checksum.to_be_bytes());
                [1].into_iter().chain(numbers.concat()).chain(checksum).collect()
            }
        }
    }

    pub(crate) fn parse(file: u64, value: &Bytes) -> Page {
        match value[0] {
            0 => Page::Here(value.slice(1..)),
            _ => Page::There(
                Object { file, claim: number(&value[1..]), number: number(&value[9..]) },
                number(&value[17..]),
                value[25..].try_into().ok().map(u32::from_be_bytes),
            ),
        }
    }
}

/// A page of a file, and what the database has to know about it.
type KnownPage = (u64, u64, Page);

/// The objects.
pub(crate) struct Content {
    place: StoreLocation,
    claim: u64,
    next: u64,
    pub(crate) ledger: Ledger,
}

impl Content {
    pub(crate) fn new(place: StoreLocation) -> Content {
        Content { place, claim: 0, next: 0, ledger: Ledger::default() }
    }

    /// Begins to put objects for a claim, and removes those whose file is not among these. Files that are created later have higher numbers.
    pub(crate) fn begin(&mut self, place: StoreLocation, claim: u64, files: BTreeSet<u64>, next_file: u64) {
        (self.place, self.claim) = (place.clone(), claim);
        tokio::spawn(async move {
            tokio::time::sleep(place.host.intervals().content_kept).await;
            let Ok(found) = place.objects.list_with_delimiter(Some(&dir(&place))).await else { return };
            for of in found.common_prefixes {
                let file = of.filename().and_then(|name| name.parse().ok());
                if let Some(file) = file.filter(|file| *file < next_file && !files.contains(file)) {
                    remove(&place, claim, file).await;
                }
            }
        });
    }

    /// Puts the whole pages among these into objects, if a file has many. Returns what the database has to know about each page.
    pub(crate) async fn put(&mut self, files: BTreeMap<u64, Vec<(u64, Bytes)>>) -> Result<Vec<KnownPage>, IoError> {
        let (mut known, mut puts) = (Vec::new(), JoinSet::new());
        for (file, pages) in files {
            // A page that is not full will be written again.
            let (full, partial): (Vec<_>, Vec<_>) =
                pages.into_iter().partition(|(_, bytes)| bytes.len() == PAGE as usize);
            let (long, short) = if full.len() < PAGES_MIN { (Vec::new(), full) } else { (full, Vec::new()) };
            known.extend(partial.into_iter().chain(short).map(|(page, bytes)| (file, page, Page::Here(bytes))));
            for pages in long.chunks(PAGES_MAX) {
                let object = Object { file, claim: self.claim, number: self.next };
                self.next += 1;
                for ((page, bytes), at) in pages.iter().zip(0..) {
                    known.push((file, *page, Page::There(object, at, Some(crc32c::crc32c(bytes)))));
                }
                let length = pages.len() as u64 * PAGE;
                let (objects, path) = (self.place.objects.clone(), object.path(&self.place));
                let payload = pages.iter().map(|(_, bytes)| bytes.clone()).collect();
                puts.spawn(async move { objects.put(&path, payload).await.map(|_| (file, length)) });
            }
        }
        while let Some(put) = puts.join_next().await {
            let (file, length) = put.expect("no task panics").map_err(|error| from_store(&error))?;
            *self.ledger.lock().bytes.entry(file).or_default() += length;
        }
        Ok(known)
    }

    /// Removes the objects of files that do not exist any more, some time after this was stored.
    pub(crate) fn remove_later(&self, files: Vec<u64>, stored: WriteHandle) {
        files.iter().for_each(|file| self.ledger.forget(*file));
        let (place, claim) = (self.place.clone(), self.claim);
        tokio::spawn(async move {
            if stored.await_durable().await.is_ok() {
                tokio::time::sleep(place.host.intervals().content_kept).await;
                for file in files {
                    remove(&place, claim, file).await;
                }
            }
        });
    }
}

/// Which files should have objects, and which have lost some.
#[derive(Clone, Default)]
pub(crate) struct Ledger(Arc<Mutex<Entries>>);

#[derive(Default)]
struct Entries {
    /// The size of all objects of each file that this claim has written or compared.
    bytes: BTreeMap<u64, u64>,
    /// The hashes of these files do not vouch for their content.
    suspects: BTreeSet<u64>,
    /// The file that was audited last.
    cursor: u64,
}

impl Ledger {
    /// For a new claim. What was found damaged stays known.
    pub(crate) fn reset(&self) {
        self.lock().bytes.clear();
    }

    pub(crate) fn suspect(&self, file: u64) {
        self.lock().suspects.insert(file);
    }

    pub(crate) fn is_suspect(&self, file: u64) -> bool {
        self.lock().suspects.contains(&file)
    }

    /// As [`Ledger::adopt`], but leaves it to the audit to list the objects.
    pub(crate) fn expect(&self, file: u64, bytes: u64) {
        self.lock().bytes.insert(file, bytes);
    }

    /// Takes in a file of an earlier claim, for which so many bytes were put.
    pub(crate) async fn adopt(&self, place: &StoreLocation, file: u64, expected: u64) -> Result<(), IoError> {
        let found = stored_bytes(place, file).await.map_err(|error| from_store(&error))?;
        if found > 0 {
            self.lock().bytes.insert(file, found);
        }
        if found < expected {
            self.suspect(file);
        }
        Ok(())
    }

    /// Whether the files whose turn it is have all their objects.
    pub(crate) async fn audit(&self, place: &StoreLocation) -> object_store::Result<bool> {
        let due: Vec<(u64, u64)> = {
            let Entries { bytes, cursor, .. } = &*self.lock();
            let in_turn = bytes.range(cursor + 1..).chain(bytes.range(..=cursor));
            in_turn.take(FILES_AUDITED).map(|(file, bytes)| (*file, *bytes)).collect()
        };
        for (file, expected) in due {
            if stored_bytes(place, file).await? < expected && self.lock().bytes.contains_key(&file) {
                self.suspect(file);
                return Ok(false);
            }
            self.lock().cursor = file;
        }
        Ok(true)
    }

    fn forget(&self, file: u64) {
        let mut entries = self.lock();
        entries.bytes.remove(&file);
        entries.suspects.remove(&file);
    }

    fn lock(&self) -> MutexGuard<'_, Entries> {
        self.0.lock().expect("no thread panics")
    }
}

async fn stored_bytes(place: &StoreLocation, file: u64) -> object_store::Result<u64> {
    let listed = place.objects.list(Some(&dir(place).join(file.to_string())));
    listed.try_fold(0, |sum, object| std::future::ready(Ok(sum + object.size))).await
}

/// Removes the objects of a file, and tries again for as long as the claim lasts. After that the next claim does it.
async fn remove(place: &StoreLocation, claim: u64, file: u64) {
    let mut pause = REMOVAL_PAUSE_MIN;
    while try_to_remove(place, claim, file).await.is_err() {
        if tokio::time::timeout(pause, place.objects.gate.lost.wait()).await.is_ok() {
            return;
        }
        pause = (2 * pause).min(REMOVAL_PAUSE_MAX);
    }
}

/// Another process may have claimed the store since, and use the number for a new file.
async fn try_to_remove(place: &StoreLocation, claim: u64, file: u64) -> object_store::Result<()> {
    let dir = dir(place).join(file.to_string());
    for object in place.objects.list_with_delimiter(Some(&dir)).await?.objects {
        let of = object.location.filename().and_then(|name| name.split_once('-')).and_then(|(of, _)| of.parse().ok());
        if of.is_some_and(|of: u64| of <= claim) {
            place.objects.delete(&object.location).await?;
        }
    }
    place.remove_dir(&dir);
    Ok(())
}

fn dir(place: &StoreLocation) -> Path {
    place.path(CONTENT)
}
