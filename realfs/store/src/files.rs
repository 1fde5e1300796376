//! Files and directories in a database. `keys.rs` has its keys. The names and the lengths are in memory too.
//!
//! The hashes answer [`Effect::Compare`]: a start compares each closed segment with the copy, and need not fetch the content for that.

use crate::claim::Claim;
use crate::content::{Content, PAGE, Page};
use crate::database::Database;
use crate::errors::failed;
use crate::inventory::has_debris;
use crate::keys::{PIECE, hash_key, is_hash_of, key, number, page_key};
use crate::place::StoreLocation;
use crate::reading::{ReadError, SnapshotRead};
use crate::versions::{SERIES_KEY, Series};
use bytes::{Bytes, BytesMut};
use plimsoll_core::effect::{DirEntry, Effect, FileId, IoError, IoErrorKind, Outcome, Version};
use ring::digest::{Context, SHA256};
use slatedb::WriteBatch;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// So many pages that were written in part stay in memory, because the next write needs them.
const PAGES_KEPT: usize = 4096;
/// Changes are gathered up to this size, because long content takes fewer objects then. More would take too long on a slow line.
const GATHERED_MAX: u64 = 4 << 20;
/// After so many bytes a write waits until the database has stored them. So each force ends soon, also on a slow line.
const UNSTORED_MAX: u64 = 4 << 20;
/// Without a claim, what is below the root directory can be so old, and older while a file is open.
const FRESH: Duration = Duration::from_secs(2);
/// A start or a takeover reads several files of the root directory, each within this time of the last.
const SOON: Duration = Duration::from_millis(500);

const ROOT: u64 = 0;

#[derive(Clone, Copy)]
struct Entry {
    is_dir: bool,
    number: u64,
}

#[derive(Default)]
struct File {
    length: u64,
    /// Behind this there are only zeros.
    written: u64,
    names: u32,
    /// How many bytes were put into objects for it.
    object_bytes: u64,
    /// Its objects were listed since the names were read.
    is_listed: bool,
    /// The hash of the piece that is being written, as long as each write begins where the last one has ended.
    hashing: Option<Hashing>,
    /// `None`: there is no series.
    version: Option<Version>,
}

/// What the database has not got yet.
#[derive(Default)]
struct Changes {
    by_key: BTreeMap<Vec<u8>, Change>,
    /// Files that do not exist any more.
    removed: Vec<u64>,
    bytes: u64,
}

enum Change {
    Put(Bytes),
    PutPage(Bytes),
    Delete,
}

impl Changes {
    fn put(&mut self, key: Vec<u8>, value: impl Into<Bytes>) {
        let value = value.into();
        self.bytes += value.len() as u64;
        self.by_key.insert(key, Change::Put(value));
    }

    fn put_page(&mut self, number: u64, page: u64, content: Bytes) {
        self.bytes += content.len() as u64;
        self.by_key.insert(page_key(number, page), Change::PutPage(content));
    }

    fn delete(&mut self, key: Vec<u8>) {
        self.by_key.insert(key, Change::Delete);
    }
}

struct Hashing {
    position: u64,
    context: Context,
}

/// The files.
pub(crate) struct Files {
    place: StoreLocation,
    database: Database,
    /// When the names were read last.
    looked: Option<Instant>,
    dirs: HashMap<u64, BTreeMap<String, Entry>>,
    files: HashMap<u64, File>,
    open: HashMap<FileId, u64>,
    next: u64,
    pages: HashMap<(u64, u64), Bytes>,
    pages_by_age: VecDeque<(u64, u64)>,
    content: Content,
    changes: Changes,
    /// How many bytes were written to the database since a write has waited for it last.
    unstored: u64,
    /// Files that were written since the last force.
    unhashed: BTreeSet<u64>,
    /// Files that the scrub has come to in its current round.
    scrubbed: BTreeSet<u64>,
    /// `None`: the store is not claimed, and its last claim has kept no versions.
    series: Option<Series>,
}

impl Files {
    pub(crate) fn new(place: StoreLocation) -> Files {
        Files {
            content: Content::new(place.clone()),
            database: Database::new(place.clone()),
            place,
            looked: None,
            dirs: HashMap::from([(ROOT, BTreeMap::new())]),
            files: HashMap::new(),
            open: HashMap::new(),
            next: ROOT + 1,
            pages: HashMap::new(),
            pages_by_age: VecDeque::new(),
            changes: Changes::default(),
            unstored: 0,
            unhashed: BTreeSet::new(),
            scrubbed: BTreeSet::new(),
            series: None,
        }
    }

    /// Claims the store, if nobody has done so since the last read.
    pub(crate) async fn claim(&mut self) -> Result<Arc<Claim>, IoError> {
        self.looked = None;
        self.content.ledger.reset();
        let claim = self.database.claim(self.content.ledger.clone()).await?;
        self.load().await.map_err(|error| claim.lose(error))?;
        self.content.begin(claim.place.clone(), claim.epoch, self.files.keys().copied().collect(), self.next);
        Ok(claim)
    }

    /// As [`Files::claim`], unless the store has the remains of a database.
    pub(crate) async fn claim_unused(&mut self) -> Result<Arc<Claim>, IoError> {
        if self.database.is_empty() && has_debris(&self.place).await? {
            return Err(failed(IoErrorKind::Exists, "the store has the remains of a database".to_owned()));
        }
        self.claim().await
    }

    /// Reads what the store has now.
    async fn look(&mut self) -> Result<(), IoError> {
        let is_soon = self.looked.take().is_some_and(|at| at.elapsed() < SOON);
        if self.database.refresh(is_soon).await? {
            self.load().await.inspect_err(|_| self.database.close())?;
        }
        self.looked = Some(Instant::now());
        Ok(())
    }

    /// Reads all names and lengths. No file is open after that.
    async fn load(&mut self) -> Result<(), IoError> {
        self.dirs = HashMap::from([(ROOT, BTreeMap::new())]);
        self.files.clear();
        self.open.clear();
        self.pages.clear();
        self.pages_by_age.clear();
        self.next = ROOT + 1;
        (self.changes, self.unhashed, self.scrubbed) = Default::default();
        for (key, value) in self.range(vec![b'n'], vec![b'n' + 1]).await? {
            let (dir, name) = (number(&key[1..]), String::from_utf8_lossy(&key[9..]).into_owned());
            let entry = Entry { is_dir: value[0] != 0, number: number(&value[1..]) };
            self.next = self.next.max(entry.number + 1);
            self.dirs.entry(dir).or_default().insert(name, entry);
            if entry.is_dir {
                self.dirs.entry(entry.number).or_default();
            } else {
                self.files.entry(entry.number).or_default().names += 1;
            }
        }
        for (key, value) in self.range(vec![b'f'], vec![b'f' + 1]).await? {
            if let Some(file) = self.files.get_mut(&number(&key[1..])) {
                (file.length, file.written) = (number(&value), number(&value));
            }
        }
        for (key, value) in self.range(vec![b'o'], vec![b'o' + 1]).await? {
            self.files.entry(number(&key[1..])).and_modify(|file| file.object_bytes = number(&value));
        }
        self.load_versions().await
    }

    async fn load_versions(&mut self) -> Result<(), IoError> {
        let mut stored = self.range(vec![b'v'], vec![SERIES_KEY[0] + 1]).await?;
        let series = stored.pop_if(|(key, _)| key[..] == SERIES_KEY);
        let (own_claim, random) = (self.claimed().ok().map(|claim| claim.epoch), self.place.host.random());
        let last_claim = own_claim.map(|own| own - 1).or(self.database.last_claim());
        self.series = series.zip(last_claim).and_then(|((_, value), claim)| Series::kept_by(&value, claim, random));
        if let Some(own) = own_claim {
            let series = self.series.get_or_insert(Series::new(random));
            self.changes.put(SERIES_KEY.to_vec(), series.render(own));
        }
        let Some(series) = self.series else { return Ok(()) };
        for (number, file) in &mut self.files {
            file.version = Some(series.first_version(*number, file.length));
        }
        for (key, value) in stored {
            if let (Some(file), Some(version)) = (self.files.get_mut(&number(&key[1..])), series.parse_version(&value))
            {
                file.version = Some(version);
            }
        }
        Ok(())
    }

    /// Notes a change from this position on. `filled` makes the new [`Version::filled`] of the old one.
    ///
    /// Call it before any `await` that follows the change, or the store could keep one without the other.
    fn record_change(&mut self, number: u64, position: u64, filled: impl FnOnce(u64) -> u64) {
        let (Some(series), Some(file)) = (&mut self.series, self.files.get_mut(&number)) else { return };
        let filled = filled(file.version.map_or(0, |version| version.filled));
        let version = series.next_version(file.version, position, filled);
        file.version = Some(version);
        self.changes.put(key(b'v', number, &[]), series.render_version(version));
    }

    /// Nobody compares a file whose version is known, so from now on the audit looks after its objects.
    fn version(&self, number: u64) -> Option<Version> {
        let (file, ledger) = (&self.files[&number], &self.content.ledger);
        if ledger.is_suspect(number) {
            return None;
        }
        if !file.is_listed && file.object_bytes > 0 {
            ledger.expect(number, file.object_bytes);
        }
        file.version
    }

    async fn range(&mut self, from: Vec<u8>, to: Vec<u8>) -> Result<Vec<(Bytes, Bytes)>, IoError> {
        self.write().await?;
        self.database.snapshot().await?.range(from, to).await
    }

    /// Gives the changes to the database, which stores all of them or none.
    async fn write(&mut self) -> Result<(), IoError> {
        let changes = std::mem::take(&mut self.changes);
        if changes.by_key.is_empty() {
            return Ok(());
        }
        let claim = self.claimed()?;
        let (mut batch, mut pages) = (WriteBatch::new(), BTreeMap::<u64, Vec<(u64, Bytes)>>::new());
        for (key, change) in changes.by_key {
            match change {
                Change::Put(value) => batch.put_bytes(key.into(), value),
                Change::PutPage(content) => {
                    pages.entry(number(&key[1..])).or_default().push((number(&key[9..]), content));
                }
                Change::Delete => batch.delete(key),
            }
        }
        let known = self.content.put(pages).await.map_err(|error| claim.lose(error))?;
        let mut object_bytes = BTreeMap::new();
        for (number, page, what) in known {
            if let (Page::There(..), Some(file)) = (&what, self.files.get_mut(&number)) {
                file.object_bytes += PAGE;
                object_bytes.insert(number, file.object_bytes);
            }
            let value = what.render();
            self.unstored += value.len() as u64;
            batch.put_bytes(page_key(number, page).into(), value);
        }
        object_bytes.into_iter().for_each(|(number, bytes)| batch.put(key(b'o', number, &[]), bytes.to_be_bytes()));
        let written = claim.write(batch).await?;
        if !changes.removed.is_empty() {
            self.content.remove_later(changes.removed, written);
        }
        Ok(())
    }

    /// The database for changes.
    pub(crate) fn claimed(&self) -> Result<Arc<Claim>, IoError> {
        self.database.claimed()
    }

    /// Carries out an effect that does not wait for the store.
    pub(crate) async fn carry_out(&mut self, effect: Effect) -> Result<Outcome, IoError> {
        if self.claimed().is_err() {
            // To go through many topics, it is enough to look now and then. The root says who owns the store.
            let is_fresh = self.looked.is_some_and(|at| at.elapsed() < FRESH || !self.open.is_empty());
            match &effect {
                Effect::List { dir } if is_fresh && !dir.is_empty() => {}
                Effect::Open { path, .. } if is_fresh && path.contains('/') => {}
                Effect::List { .. } | Effect::Open { .. } => self.look().await?,
                _ => {}
            }
        }
        match effect {
            Effect::List { dir } => {
                let entries = self.dirs[&self.find_dir(&dir)?].iter();
                Ok(Outcome::Listed(
                    entries.map(|(name, entry)| DirEntry { name: name.clone(), is_dir: entry.is_dir }).collect(),
                ))
            }
            Effect::Open { file, path } => {
                let entry = self.find(&path)?.filter(|entry| !entry.is_dir).ok_or_else(|| missing(&path))?;
                self.open.insert(file, entry.number);
                Ok(Outcome::Opened { length: self.files[&entry.number].length })
            }
            Effect::CloseFile { file } => {
                self.open.remove(&file);
                Ok(Outcome::Done)
            }
            Effect::Compare { file, position, bytes } => {
                let number = self.number_of(file)?;
                self.compare(number, position, &bytes).await.map(Outcome::Compared)
            }
            Effect::Version { file } => Ok(Outcome::Version(self.version(self.number_of(file)?).map(Box::new))),
            change => {
                let claim = self.claimed()?;
                match self.change(change).await {
                    Err(error) if matches!(error.kind, IoErrorKind::Other | IoErrorKind::LostContent) => {
                        Err(claim.lose(error))
                    }
                    changed => changed.map(|()| Outcome::Done),
                }
            }
        }
    }

    async fn change(&mut self, effect: Effect) -> Result<(), IoError> {
        match effect {
            Effect::MakeDir { path } => {
                let number = self.new_name(&path, true)?;
                self.dirs.insert(number, BTreeMap::new());
            }
            Effect::Create { file, path } => {
                let number = self.new_name(&path, false)?;
                self.files.insert(number, File { names: 1, hashing: Some(Hashing::begin(0)), ..File::default() });
                self.open.insert(file, number);
                self.changes.put(key(b'f', number, &[]), 0u64.to_be_bytes().to_vec());
                self.record_change(number, 0, |_| 0);
            }
            Effect::Link { from, to } => {
                let entry = self.find(&from)?.filter(|entry| !entry.is_dir).ok_or_else(|| missing(&from))?;
                self.add_name(&to, entry)?;
                self.files.entry(entry.number).or_default().names += 1;
            }
            Effect::Rename { from, to } => {
                let entry = self.find(&from)?.ok_or_else(|| missing(&from))?;
                if let Some(replaced) = self.find(&to)? {
                    self.remove(&to, replaced)?;
                }
                let (dir, name) = self.place_of(&from)?;
                self.dirs.entry(dir).or_default().remove(name);
                self.changes.delete(key(b'n', dir, name.as_bytes()));
                self.add_name(&to, entry)?;
            }
            Effect::Remove { path } => {
                let entry = self.find(&path)?.filter(|entry| !entry.is_dir).ok_or_else(|| missing(&path))?;
                self.remove(&path, entry)?;
            }
            Effect::RemoveDir { path } => {
                let entry = self.find(&path)?.filter(|entry| entry.is_dir).ok_or_else(|| missing(&path))?;
                self.remove(&path, entry)?;
            }
            Effect::Write { file, position, bytes } => {
                let number = self.opened(file)?;
                self.put(number, position, &bytes).await?;
                self.record_change(number, position, |filled| filled.max(position + bytes.len() as u64));
            }
            Effect::Reserve { file, position, length } => {
                let number = self.opened(file)?;
                let Some(of) = self.files.get(&number) else { return Ok(()) };
                let (written, end) = (of.written, position + length);
                if position < written {
                    let zeros = vec![0; (written.min(end) - position) as usize];
                    self.put(number, position, &zeros.into()).await?;
                }
                if let Some(of) = self.files.get_mut(&number).filter(|of| end > of.length) {
                    of.length = end;
                    self.changes.put(key(b'f', number, &[]), end.to_be_bytes().to_vec());
                }
                self.record_change(number, position, |filled| filled);
            }
            Effect::Truncate { file, length } => {
                let number = self.opened(file)?;
                self.truncate(number, length).await?;
                self.record_change(number, length, |filled| filled.min(length));
            }
            Effect::DropCache { .. } => {}
            other => return Err(failed(IoErrorKind::Other, format!("a store can't do this: {other:?}"))),
        }
        if self.changes.bytes > GATHERED_MAX {
            self.write().await?;
        }
        if self.unstored > UNSTORED_MAX {
            self.unstored = 0;
            self.write().await?;
            self.claimed()?.force().await?;
        }
        Ok(())
    }

    /// Before a force: notes the hashes of what was written, so that the last piece of a file has one too.
    pub(crate) async fn prepare_force(&mut self) -> Result<(), IoError> {
        self.claimed()?;
        for number in std::mem::take(&mut self.unhashed) {
            let hashing = self.files.get(&number).and_then(|file| file.hashing.as_ref());
            if let Some(hashing) = hashing.filter(|hashing| hashing.position % PIECE != 0) {
                hashing.note(number, &mut self.changes);
            }
        }
        self.write().await
    }

    /// The scrub drops the cache of each file once in a round. Returns the claim if this file begins a new round.
    pub(crate) fn begins_scrub(&mut self, file: FileId) -> Option<Arc<Claim>> {
        let number = self.opened(file).ok()?;
        if !self.scrubbed.is_empty() && self.scrubbed.insert(number) {
            return None;
        }
        self.scrubbed = BTreeSet::from([number]);
        self.claimed().ok()
    }

    // ---- names ----

    /// The directory of a path, and its name there.
    fn place_of<'a>(&self, path: &'a str) -> Result<(u64, &'a str), IoError> {
        let (dir, name) = path.rsplit_once('/').unwrap_or(("", path));
        Ok((self.find_dir(dir)?, name))
    }

    fn find_dir(&self, path: &str) -> Result<u64, IoError> {
        let mut dir = ROOT;
        for name in path.split('/').filter(|name| !name.is_empty()) {
            let entry = self.dirs.get(&dir).and_then(|entries| entries.get(name)).filter(|entry| entry.is_dir);
            dir = entry.ok_or_else(|| missing(path))?.number;
        }
        Ok(dir)
    }

    fn find(&self, path: &str) -> Result<Option<Entry>, IoError> {
        let (dir, name) = self.place_of(path)?;
        Ok(self.dirs[&dir].get(name).copied())
    }

    fn new_name(&mut self, path: &str, is_dir: bool) -> Result<u64, IoError> {
        let number = self.next;
        self.add_name(path, Entry { is_dir, number })?;
        self.next += 1;
        Ok(number)
    }

    fn add_name(&mut self, path: &str, entry: Entry) -> Result<(), IoError> {
        let (dir, name) = self.place_of(path)?;
        let entries = self.dirs.entry(dir).or_default();
        if entries.contains_key(name) {
            return Err(failed(IoErrorKind::Exists, format!("{path} exists already in the store")));
        }
        entries.insert(name.to_owned(), entry);
        let mut value = vec![u8::from(entry.is_dir)];
        value.extend(entry.number.to_be_bytes());
        self.changes.put(key(b'n', dir, name.as_bytes()), value);
        Ok(())
    }

    fn remove(&mut self, path: &str, entry: Entry) -> Result<(), IoError> {
        let (dir, name) = self.place_of(path)?;
        if entry.is_dir {
            if self.dirs.get(&entry.number).is_some_and(|entries| !entries.is_empty()) {
                return Err(failed(IoErrorKind::Exists, format!("{path} is not empty in the store")));
            }
            self.dirs.remove(&entry.number);
        } else if let Some(file) = self.files.get_mut(&entry.number) {
            file.names -= 1;
            if file.names == 0 {
                let length = file.length;
                if file.object_bytes > 0 {
                    self.changes.delete(key(b'o', entry.number, &[]));
                }
                self.files.remove(&entry.number);
                self.changes.removed.push(entry.number);
                self.changes.delete(key(b'f', entry.number, &[]));
                self.changes.delete(key(b'v', entry.number, &[]));
                delete_behind(entry.number, 0, length, &mut self.changes);
            }
        }
        self.dirs.entry(dir).or_default().remove(name);
        self.changes.delete(key(b'n', dir, name.as_bytes()));
        Ok(())
    }

    // ---- content ----

    /// The number of an open file. It may have lost its last name.
    fn opened(&self, file: FileId) -> Result<u64, IoError> {
        self.open.get(&file).copied().ok_or_else(|| not_open(file))
    }

    /// The number of an open file that still has a name.
    fn number_of(&self, file: FileId) -> Result<u64, IoError> {
        self.opened(file).ok().filter(|number| self.files.contains_key(number)).ok_or_else(|| not_open(file))
    }

    /// Begins to read a range of an open file. The rest needs nothing of this.
    pub(crate) async fn begin_read(
        &mut self,
        file: FileId,
        position: u64,
        length: u32,
    ) -> Result<SnapshotRead, IoError> {
        let number = self.number_of(file)?;
        self.find_range(number, position, u64::from(length)).await
    }

    async fn read(&mut self, number: u64, position: u64, length: u64) -> Result<Bytes, IoError> {
        Ok(self.find_range(number, position, length).await?.fetch().await?)
    }

    async fn find_range(&mut self, number: u64, position: u64, length: u64) -> Result<SnapshotRead, IoError> {
        let end = (position + length).min(self.files[&number].length).max(position);
        self.write().await?;
        let (place, ledger) = (self.place.clone(), self.content.ledger.clone());
        Ok(SnapshotRead {
            place,
            snapshot: self.database.snapshot().await?,
            ledger,
            file: number,
            range: position..end,
        })
    }

    /// A hash says what was put, not what is still there. So it is trusted only while the file has all its objects, and no read of it has met damage.
    async fn compare(&mut self, number: u64, position: u64, bytes: &Bytes) -> Result<bool, IoError> {
        let file = self.files.get_mut(&number).expect("it has a name");
        if !file.is_listed && file.object_bytes > 0 {
            self.content.ledger.adopt(&self.place, number, file.object_bytes).await?;
            file.is_listed = true;
        }
        let by_hash = self.compare_hash(number, position, bytes).await?;
        if let Some(is_same) = by_hash.filter(|is_same| !is_same || !self.content.ledger.is_suspect(number)) {
            return Ok(is_same);
        }
        match self.find_range(number, position, bytes.len() as u64).await?.fetch().await {
            Ok(stored) => Ok(stored == bytes),
            Err(ReadError::Failed(error)) => Err(error),
            Err(ReadError::Damaged(_)) => {
                let end = position + bytes.len() as u64;
                let is_whole_pages = end.is_multiple_of(PAGE) || end == self.files[&number].length;
                let can_heal = by_hash.is_some() && is_whole_pages && self.claimed().is_ok();
                if can_heal {
                    // The hash proves that these are the lost bytes. A standby that has copied them ahead may have the last copy.
                    for (content, page) in bytes.chunks(PAGE as usize).zip(position / PAGE..) {
                        self.changes.put_page(number, page, bytes.slice_ref(content));
                    }
                }
                Ok(can_heal)
            }
        }
    }

    /// `None`: there is no hash of exactly this range.
    async fn compare_hash(&mut self, number: u64, position: u64, bytes: &[u8]) -> Result<Option<bool>, IoError> {
        if !position.is_multiple_of(PIECE) {
            return Ok(None);
        }
        let piece = position / PIECE;
        let found = self.range(hash_key(number, piece), hash_key(number, piece + 1)).await?;
        let hash = found.first().filter(|(_, hash)| self::number(hash) == bytes.len() as u64);
        Ok(hash.map(|(_, hash)| is_hash_of(hash, bytes)))
    }

    /// Writes bytes into the pages of a file.
    async fn put(&mut self, number: u64, position: u64, bytes: &Bytes) -> Result<(), IoError> {
        // The file may have lost its last name.
        let Some(file) = self.files.get(&number) else { return Ok(()) };
        let written = file.written;
        let mut left = bytes.clone();
        let mut at = position;
        // A read gives the changes so far to the database. So all reads come first, or the store could keep half of
        // this write, with the hash of the old content.
        let mut pages = Vec::new();
        while !left.is_empty() {
            let (page, offset) = (at / PAGE, (at % PAGE) as usize);
            let now = left.split_to(left.len().min(PAGE as usize - offset));
            at += now.len() as u64;
            let content = if now.len() == PAGE as usize {
                self.pages.remove(&(number, page));
                now
            } else {
                let mut content = BytesMut::from(&self.page(number, page, written).await?[..]);
                content.resize(content.len().max(offset + now.len()), 0);
                content[offset..][..now.len()].copy_from_slice(&now);
                let content = content.freeze();
                self.keep(number, page, content.clone());
                content
            };
            // The space ahead in a segment is zeros, which need no key. A takeover would fetch them for each topic.
            if page * PAGE < written || content != [0; PAGE as usize][..] {
                pages.push((page, content));
            }
        }
        for (page, content) in pages {
            self.changes.put_page(number, page, content);
        }
        let end = position + bytes.len() as u64;
        let file = self.files.get_mut(&number).expect("seen above");
        file.written = written.max(end);
        if end > file.length {
            file.length = end;
            self.changes.put(key(b'f', number, &[]), end.to_be_bytes().to_vec());
        }
        self.unhashed.insert(number);
        file.hashing.take_if(|hashing| hashing.position != position);
        if file.hashing.is_none() || position < written {
            (position / PIECE..=(end - 1) / PIECE).for_each(|piece| self.changes.delete(hash_key(number, piece)));
        }
        // Hashing begins again with the next piece. Otherwise a segment would lack hashes after each restart, and
        // would have to be fetched to be compared.
        let next_piece = position.next_multiple_of(PIECE);
        if file.hashing.is_none() && next_piece < end {
            file.hashing = Some(Hashing::begin(next_piece));
        }
        if let Some(hashing) = &mut file.hashing {
            hashing.take_in(number, &bytes[(hashing.position - position) as usize..], &mut self.changes);
        }
        Ok(())
    }

    /// A page that is written in part. Behind `written` there is nothing to fetch.
    async fn page(&mut self, number: u64, page: u64, written: u64) -> Result<Bytes, IoError> {
        if page * PAGE >= written {
            return Ok(Bytes::new());
        }
        if let Some(content) = self.pages.get(&(number, page)) {
            return Ok(content.clone());
        }
        self.read(number, page * PAGE, PAGE.min(written - page * PAGE)).await
    }

    fn keep(&mut self, number: u64, page: u64, content: Bytes) {
        if self.pages.insert((number, page), content).is_none() {
            self.pages_by_age.push_back((number, page));
        }
        if self.pages_by_age.len() > PAGES_KEPT
            && let Some(oldest) = self.pages_by_age.pop_front()
        {
            self.pages.remove(&oldest);
        }
    }

    async fn truncate(&mut self, number: u64, length: u64) -> Result<(), IoError> {
        let Some(file) = self.files.get(&number) else { return Ok(()) };
        let (before, written) = (file.length, file.written);
        if length < written {
            let (page, offset) = (length / PAGE, (length % PAGE) as usize);
            if offset > 0 {
                let content = self.page(number, page, written).await?;
                let content = content.slice(..content.len().min(offset));
                self.keep(number, page, content.clone());
                self.changes.put_page(number, page, content);
            }
            delete_behind(number, length, written, &mut self.changes);
            self.pages.retain(|(file, page), _| *file != number || page * PAGE < length);
        }
        let file = self.files.get_mut(&number).expect("seen above");
        (file.length, file.written) = (length, written.min(length));
        if file.hashing.as_ref().is_some_and(|hashing| hashing.position > length) {
            file.hashing = None;
        }
        if length != before {
            self.changes.put(key(b'f', number, &[]), length.to_be_bytes().to_vec());
        }
        Ok(())
    }
}

impl Hashing {
    fn begin(position: u64) -> Hashing {
        Hashing { position, context: Context::new(&SHA256) }
    }

    fn take_in(&mut self, number: u64, mut bytes: &[u8], changes: &mut Changes) {
        while !bytes.is_empty() {
            let (now, later) = bytes.split_at(bytes.len().min((PIECE - self.position % PIECE) as usize));
            self.context.update(now);
            self.position += now.len() as u64;
            if self.position.is_multiple_of(PIECE) {
                self.note(number, changes);
                self.context = Context::new(&SHA256);
            }
            bytes = later;
        }
    }

    /// Notes the hash of the piece so far.
    fn note(&self, number: u64, changes: &mut Changes) {
        let piece = (self.position - 1) / PIECE;
        let mut value = (self.position - piece * PIECE).to_be_bytes().to_vec();
        value.extend_from_slice(self.context.clone().finish().as_ref());
        changes.put(hash_key(number, piece), value);
    }
}

/// Deletes the pages of a file that begin in this range, and the hashes of the pieces that overlap it.
fn delete_behind(number: u64, from: u64, to: u64, changes: &mut Changes) {
    (from.div_ceil(PAGE)..to.div_ceil(PAGE)).for_each(|page| changes.delete(page_key(number, page)));
    (from / PIECE..to.div_ceil(PIECE)).for_each(|piece| changes.delete(hash_key(number, piece)));
}

fn missing(path: &str) -> IoError {
    failed(IoErrorKind::NotFound, format!("{path} is not in the store"))
}

fn not_open(file: FileId) -> IoError {
    failed(IoErrorKind::NotFound, format!("file {} is not open in the store", file.0))
}

#[cfg(test)]
mod tests;
