//! A simulated disk that can lose power.
//!
//! [`SimDisk`] takes the effects that are about the disk ([`EffectKind`]). Each stays **pending** until a driver executes it, in any order
//! that the contract of [`plimsoll_core::effect`] allows. The disk remembers what the process sees (the page
//! cache), what is durable (the platter), and every version of every sector in between. So at any moment it can become
//! any disk that a power loss may leave: one that a seed chooses ([`SimDisk::crash`]), or all of them in turn
//! ([`SimDisk::crash_states`]). It knows nothing of Plimsoll. Every program that writes files by these effects can be
//! tested with it.
//!
//! # What can go wrong
//!
//! A log must keep its promises through all of this.
//!
//! - **The process is killed.** Pending effects are lost, a write in progress may be done in part, and the page cache stays.
//! - **The power fails.** Changes that no completed force covers are lost, kept or damaged:
//!   - Each sector (512 or 4096 bytes) by itself is new, old, an unforced version in between, shorn (only the first half is new), zero,
//!     garbage, or stale (it shows what was there earlier, or the content of a removed file). Seeds also choose whole runs and beginnings.
//!   - The length grows or shrinks independently of the data.
//!   - Files are independent of each other.
//!   - Each creation, rename and removal of a name is kept or lost until its directory is forced. A later one may be kept while an earlier
//!     one is lost. A file without a name is gone.
//! - **A force fails.** Then the page cache is marked clean or dropped, or the failure is reported late ([`FailedForce`]). Nobody knows which
//!   sectors were written. After a failed `ForceDir` its operations are *soft*: the process sees them, but no later force makes them durable.
//!   That is the worst case of a directory block that is marked clean after a failed write.
//! - **Another effect fails** ([`Fault`]), and nothing, a part or all of it was done. The disk may be full ([`Options::capacity_bytes`]).
//! - **Effects run in any order** that the contract allows.
//!
//! # What can't go wrong
//!
//! - Bytes that a completed force covers stay. What a force covers is fixed when it is submitted.
//! - **Power-safe overwrite**: a torn overwrite does not change bytes that are equal in the old and the new version of a sector. The profile
//!   `posix-torn` is without this.
//! - After a rename the file has the old or the new name, and never none. (In the model of POSIX by ALICE both names may be gone. No file
//!   system was seen to do that.)
//! - The names of a file with several names (`Link`) are kept or lost independently. What is forced is forced under each of them.
//! - A completed `ForceDir` makes the entries of its directory durable, under every profile.
//!
//! A [`Profile`] allows only what a file system does: [`POSIX`] (the harshest), [`POSIX_TORN`], [`EXT4`], [`EXT4_WRITEBACK`], [`XFS`],
//! [`BTRFS`]. Where a profile differs from the measured file system, it allows more states and never fewer. For example, the length of a file
//! and its name need not belong to the same transaction of the journal.
//!
//! # Damage that can only be detected
//!
//! Bit rot, unreadable sectors, misdirected writes, stale reads, a device that does not force, a person who deletes or restores files:
//! [`Vandal`]. A log can't repair these, so no other promise is checked after them. Such a disk is marked ([`SimDisk::is_damaged`]).
//!
//! # Example
//!
//! A small log that forces its file, but not the directory. The disk finds the power loss that takes the file:
//!
//! ```
//! use bytes::Bytes;
//! use plimsoll_core::effect::{Effect, EffectId, FileId};
//! use plimsoll_sim::disk::{Options, POSIX, SimDisk};
//!
//! /// Appends one record to a new log and answers "durable".
//! fn publish(disk: &mut SimDisk, force_dir: bool) {
//!     let file = FileId(1);
//!     let mut protocol = vec![
//!         Effect::Create { file, path: "toy.log".into() },
//!         Effect::Write { file, position: 0, bytes: Bytes::from_static(b"record") },
//!         Effect::Force { file },
//!     ];
//!     if force_dir {
//!         protocol.push(Effect::ForceDir { dir: "".into() });
//!     }
//!     for (id, effect) in (1..).zip(protocol) {
//!         disk.submit(EffectId(id), effect);
//!         disk.execute(EffectId(id), None).expect("no fault was asked for");
//!     }
//! }
//!
//! /// Tries every possible power loss. Returns the decisions of one that loses the record.
//! fn broken(disk: &SimDisk) -> Option<String> {
//!     for state in disk.crash_states(10_000).expect("a small log") {
//!         if state.disk.read_file("toy.log").as_deref() != Some(b"record") {
//!             let (_, decisions) = disk.crash_state(&state.picks);
//!             return Some(decisions.iter().map(|decision| decision.to_string()).collect::<Vec<_>>().join(", "));
//!         }
//!     }
//!     None
//! }
//!
//! let mut disk = SimDisk::new(Options::new(&POSIX));
//! publish(&mut disk, false);
//! assert_eq!(broken(&disk).as_deref(), Some("creation of toy.log: lost"));
//!
//! let mut disk = SimDisk::new(Options::new(&POSIX));
//! publish(&mut disk, true);
//! assert_eq!(broken(&disk), None);
//! ```

mod choices;
mod crash;
mod damage;
mod execute;
mod file;
mod hash;
mod kind;
mod membership;
mod names;
mod profile;
#[cfg(test)]
mod tests;

pub use choices::{Choices, Decision, Enumerator, Recorder, Replay, Seeded};
pub use crash::{CrashState, CrashStates, TooMany};
pub use damage::Vandal;
pub use kind::{EffectKind, Target};
pub use membership::Tree;
pub use profile::{BTRFS, EXT4, EXT4_WRITEBACK, FailedForce, Names, POSIX, POSIX_TORN, Profile, XFS};

use bytes::Bytes;
use choices::pick;
use crash::LazyPath;
use file::File;
pub(crate) use hash::StateHash;
use names::{Dir, Ino};
use plimsoll_core::effect::{Effect, EffectId, FileId, IoError, IoErrorKind, Outcome};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

const ROOT: Ino = 1;
/// How many removed files are remembered, because their content may show through as stale.
const REMOVED_MAX: usize = 4;
/// Removed files and directories are dropped whenever so many have been created. They would slow down a long run.
const CREATIONS_PER_SWEEP: Ino = 256;

/// What kind of disk it is.
#[derive(Clone, Debug)]
pub struct Options {
    /// What may happen in a power loss.
    pub profile: &'static Profile,
    /// 512 or 4096: how much the device writes at once.
    pub sector_bytes: u32,
    /// A write or a creation beyond this finds no space. What counts are whole sectors of files that have a name or are open.
    /// `None`: there is no limit.
    pub capacity_bytes: Option<u64>,
    /// The root directory is new. A power loss may take it with everything in it, until its parent (`".."`) is forced or the
    /// journal with its name.
    pub root_is_new: bool,
}

impl Options {
    /// A disk with 512-byte sectors, no limit, and a durable root.
    pub fn new(profile: &'static Profile) -> Options {
        Options { profile, sector_bytes: 512, capacity_bytes: None, root_is_new: false }
    }
}

/// What goes wrong when an effect is executed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// It fails, and nothing of it was done. A force fails in the first way that the profile lists
    /// ([`failed_force`](Profile::failed_force)). A failed directory force leaves its operations soft.
    Error(IoErrorKind),
    /// It fails after a part was done: the first `bytes` of a write. Effects on names, truncations and `CloseFile` are done
    /// completely and fail all the same. Reads and forces fail as with `Error`.
    Partial {
        /// The error.
        kind: IoErrorKind,
        /// How much of a write was done.
        bytes: u64,
    },
    /// Only for `Force`: it fails in this way, with the error kind `Other`.
    Force(FailedForce),
}

/// The disk. The [module](self) says what may happen to files on it.
///
/// # How to use it
///
/// 1. Call [`submit`](SimDisk::submit) for each effect on the disk as it is emitted.
/// 2. Choose one of the [`runnable`](SimDisk::runnable) effects, and [`execute`](SimDisk::execute) it, with a fault or without.
///    Deliver its completion to the program at any later time.
/// 3. At any moment call [`kill`](SimDisk::kill) or [`crash`](SimDisk::crash), or do that with a clone. Clones are cheap, because
///    they share content.
#[derive(Clone)]
pub struct SimDisk {
    options: Options,
    dirs: BTreeMap<Ino, Arc<Dir>>,
    files: BTreeMap<Ino, Arc<File>>,
    /// Directories with operations that are not durable.
    dirty_dirs: BTreeSet<Ino>,
    root_is_durable: bool,
    handles: BTreeMap<FileId, OpenFile>,
    /// In the order of submission.
    pending: Vec<QueuedEffect>,
    /// The number of the last submission. A force covers the effects with lower numbers.
    seq: u64,
    ino_next: Ino,
    /// Files that have lost their names, the newest last.
    removed: VecDeque<Arc<File>>,
    damaged: bool,
    lying: bool,
}

#[derive(Clone)]
struct OpenFile {
    ino: Ino,
    /// The name under which it was opened.
    path: Arc<str>,
    /// Writes that have failed, and that no force has reported.
    failed_writes: BTreeSet<u64>,
}

#[derive(Clone)]
struct QueuedEffect {
    id: EffectId,
    seq: u64,
    effect: Effect,
}

impl SimDisk {
    /// An empty disk. Panics if the sector size is not 512 or 4096.
    pub fn new(options: Options) -> SimDisk {
        assert!(matches!(options.sector_bytes, 512 | 4096), "sectors have 512 or 4096 bytes");
        SimDisk {
            root_is_durable: !options.root_is_new,
            options,
            dirs: BTreeMap::from([(ROOT, Arc::new(Dir::default()))]),
            files: BTreeMap::new(),
            dirty_dirs: BTreeSet::new(),
            handles: BTreeMap::new(),
            pending: Vec::new(),
            seq: 0,
            ino_next: ROOT + 1,
            removed: VecDeque::new(),
            damaged: false,
            lying: false,
        }
    }

    /// What kind of disk it is.
    pub fn options(&self) -> &Options {
        &self.options
    }

    /// Changes the capacity.
    pub fn set_capacity(&mut self, bytes: Option<u64>) {
        self.options.capacity_bytes = bytes;
    }

    /// The path that an effect is about: its own (for a rename the new one), or the name of its file according to
    /// `name`. `None`: the effect is not about the disk.
    pub fn path_in(effect: &Effect, name: impl FnOnce(FileId) -> String) -> Option<String> {
        Some(Target::of(effect)?.path(name))
    }

    /// Submits an effect. This fixes what a force covers. Panics if the effect is not about the disk.
    pub fn submit(&mut self, id: EffectId, effect: Effect) {
        assert!(EffectKind::of(&effect).is_some(), "not an effect on the disk: {effect:?}");
        self.seq += 1;
        self.pending.push(QueuedEffect { id, seq: self.seq, effect });
    }

    /// The effects that were submitted and not executed, in the order of submission.
    pub fn pending(&self) -> impl Iterator<Item = (EffectId, &Effect)> {
        self.pending.iter().map(|pending| (pending.id, &pending.effect))
    }

    /// The effects that the contract allows to execute next, in the order of submission. A file can be used after the `Open` or
    /// `Create` with its id, and until its `CloseFile`.
    pub fn runnable(&self) -> Vec<EffectId> {
        self.runnable_places().into_iter().map(|at| self.pending[at].id).collect()
    }

    /// Executes a [runnable](SimDisk::runnable) effect, and returns its completion.
    ///
    /// # Panics
    /// The effect is not runnable. Then the driver is wrong, and not the program under test.
    ///
    /// # Errors
    /// The error of the fault, or of a correct disk: `NotFound`, `Exists`, `NoSpace`, `AfterFailedWrite`.
    pub fn execute(&mut self, id: EffectId, fault: Option<Fault>) -> Result<Outcome, IoError> {
        let at = match self.pending.first() {
            Some(oldest) if oldest.id == id => Some(0),
            _ => self.runnable_places().into_iter().find(|at| self.pending[*at].id == id),
        };
        let pending = self.pending.remove(at.unwrap_or_else(|| panic!("{id:?} is not runnable")));
        self.carry_out(pending.seq, &pending.effect, fault)
    }

    /// Submits an effect and executes it at once, under an id that no process reaches.
    pub(crate) fn apply(&mut self, effect: Effect) -> Result<Outcome, IoError> {
        self.submit(EffectId(u64::MAX), effect);
        self.execute(EffectId(u64::MAX), None)
    }

    /// Executes all pending effects in the order of submission, without faults.
    pub fn execute_all(&mut self) -> Vec<(EffectId, Result<Outcome, IoError>)> {
        let pending = std::mem::take(&mut self.pending);
        pending.iter().map(|pending| (pending.id, self.carry_out(pending.seq, &pending.effect, None))).collect()
    }

    /// The process is killed. Pending effects are lost, but a write in progress may be done in part. All files are closed. The
    /// page cache stays.
    pub fn kill(&mut self, choices: &mut dyn Choices) {
        for at in self.runnable_places() {
            let QueuedEffect { seq, ref effect, .. } = self.pending[at];
            let (file, position, bytes) = match effect {
                Effect::Write { file, position, bytes } => (*file, *position, bytes.clone()),
                Effect::Reserve { file, position, length } => (*file, *position, vec![0; *length as usize].into()),
                _ => continue,
            };
            let Some(ino) = self.handles.get(&file).map(|handle| handle.ino) else { continue };
            let parts = [0, bytes.len() / 2, bytes.len().saturating_sub(1)];
            let path = LazyPath { dirs: &self.dirs, ino };
            let question = format_args!("write in progress to {path} at {position}");
            let done = parts[pick(choices, parts.len(), question, &|picked| format!("{} bytes done", parts[picked]))];
            let fits = self.fits(ino, position, done as u64);
            self.write(ino, seq, position, &bytes[..fits as usize]);
        }
        self.forget_process();
    }

    /// The bytes of a file range in a reply. Call it when the reply is emitted, because the file may be closed later.
    ///
    /// # Errors
    /// The file is not open, or its sectors can't be read.
    pub fn read_range(&self, file: FileId, position: u64, length: u64) -> Result<Bytes, IoError> {
        let ino = self.handle(file)?.ino;
        self.read(ino, position, length).map(Bytes::from)
    }

    /// The bytes of a file, as the process sees them. `None`: there is no such file.
    pub fn read_file(&self, path: &str) -> Option<Vec<u8>> {
        let file = self.files.get(&self.find(path).ok()?)?;
        Some(file.read(self.unit(), 0, file.cached.length))
    }

    pub(crate) fn has_unreadable_sector(&self, path: &str) -> bool {
        self.find(path).ok().and_then(|ino| self.files.get(&ino)).is_some_and(|file| !file.unreadable.is_empty())
    }

    /// At most `length` bytes of a file that no power loss can take, beginning at `from`. `None`: there is no such file, or a
    /// power loss can take its name.
    pub fn forced_file(&self, path: &str, from: u64, length: u64) -> Option<Vec<u8>> {
        let file = self.files.get(&self.find_forced(path)?)?;
        Some(file.read_forced(self.unit(), from, length))
    }

    /// The names in a directory that no power loss can take. `None`: there is no such directory.
    pub fn forced_names(&self, dir: &str) -> Option<Vec<String>> {
        let dir = self.dirs.get(&self.find_forced(dir)?)?;
        Some(dir.survive(|_| false).into_keys().collect())
    }

    /// At most `length` bytes of a file as the process sees them, beginning at `from`. `None`: there is no such file.
    pub fn cached_file(&self, path: &str, from: u64, length: u64) -> Option<Vec<u8>> {
        let file = self.files.get(&self.find(path).ok()?)?;
        Some(file.read(self.unit(), from, length))
    }

    /// The names in a directory, as the process sees them. `None`: there is no such directory.
    pub fn cached_names(&self, dir: &str) -> Option<Vec<String>> {
        let dir = self.dirs.get(&self.find(dir).ok()?)?;
        Some(dir.cached.keys().cloned().collect())
    }

    fn find_forced(&self, path: &str) -> Option<Ino> {
        let mut ino = self.root_is_durable.then_some(ROOT)?;
        for name in names_in(path) {
            ino = self.dirs.get(&ino)?.forced(name)?;
        }
        Some(ino)
    }

    pub(crate) fn file_count(&self) -> u64 {
        self.files.len() as u64
    }

    /// Every path with its bytes (`None`: a directory), as the process sees them.
    pub fn tree(&self) -> Tree {
        let mut tree = Tree::new();
        self.walk(ROOT, "", &mut |path, ino| {
            let file = self.files.get(&ino);
            tree.insert(path.to_owned(), file.map(|file| file.read(self.unit(), 0, file.cached.length)));
        });
        tree
    }

    /// The current path of an open file. `None`: it has no name.
    pub fn path_of(&self, file: FileId) -> Option<String> {
        let OpenFile { ino, path, .. } = self.handles.get(&file)?;
        // Every effect of a seed asks for this, and few files are renamed while they are open.
        if self.find(path).is_ok_and(|found| found == *ino) {
            return Some(String::from(&**path));
        }
        self.path_below(ROOT, *ino)
    }

    /// Whether an open file is the one that has this path in `other`, of which this disk is a later state.
    pub(crate) fn is_same_file(&self, file: FileId, other: &SimDisk, path: &str) -> bool {
        self.handles.get(&file).is_some_and(|handle| other.find(path).is_ok_and(|ino| ino == handle.ino))
    }

    /// Of several names the last.
    fn path_below(&self, dir: Ino, file: Ino) -> Option<String> {
        for (name, child) in self.dirs.get(&dir)?.cached.iter().rev() {
            if *child == file {
                return Some(name.clone());
            }
            if let Some(rest) = self.path_below(*child, file) {
                return Some([name, "/", &rest].concat());
            }
        }
        None
    }

    /// How many bytes count for the capacity.
    pub fn used_bytes(&self) -> u64 {
        let mut live: BTreeSet<Ino> = self.handles.values().map(|handle| handle.ino).collect();
        let mut dirs = vec![ROOT];
        while let Some(dir) = dirs.pop() {
            let children = self.dirs[&dir].cached.values();
            dirs.extend(children.clone().filter(|ino| self.dirs.contains_key(ino)));
            live.extend(children);
        }
        let sectors = live.iter().filter_map(|ino| self.files.get(ino)).map(|file| file.cached.sectors.len() as u64);
        sectors.sum::<u64>() * self.unit()
    }

    /// How many of them belong to this file.
    pub(crate) fn allocated_bytes(&self, path: &str) -> u64 {
        let ino = path.split('/').try_fold(ROOT, |dir, name| self.dirs.get(&dir)?.cached.get(name).copied());
        let file = ino.and_then(|ino| self.files.get(&ino));
        file.map_or(0, |file| file.cached.sectors.len() as u64 * self.unit())
    }

    /// Empties this file in the root directory if it has holes.
    pub(crate) fn empty_if_hollow(&mut self, name: &str) {
        if let Some(ino) = self.dirs[&ROOT].cached.get(name).copied()
            && self.files[&ino].cached.length > self.allocated_bytes(name)
        {
            *self.file_mut(ino) = File::default();
        }
    }

    /// Whether a [`Vandal`] has damaged the disk, so that damage must be detected and no other promise holds.
    pub fn is_damaged(&self) -> bool {
        self.damaged
    }

    /// A hash of everything that can influence future states of the disk: names, contents, unforced versions, and old content
    /// that may show through. Pending effects and open files do not count. Two disks of [`SimDisk::crash_states`] with equal
    /// hashes are equal. The hash is the same on every machine and in every build.
    pub fn hash(&self) -> u128 {
        let mut hash = StateHash::new();
        hash.wide(self.hash_node(ROOT, &mut BTreeMap::new()));
        hash.number(u64::from(self.root_is_durable) | u64::from(self.lying) << 1 | u64::from(self.damaged) << 2);
        self.removed.iter().for_each(|file| hash.wide(file.hash()));
        hash.finish()
    }

    fn unit(&self) -> u64 {
        u64::from(self.options.sector_bytes)
    }

    fn settle_dirty_dirs(&mut self) {
        let dirs = &self.dirs;
        self.dirty_dirs.retain(|ino| dirs.get(ino).is_some_and(|dir| !dir.is_settled()));
    }

    /// Everything that the process sees becomes durable.
    pub(crate) fn settle_everything(&mut self) {
        for dir in self.dirs.values_mut() {
            *dir = Arc::new(Dir::settled(dir.cached.clone()));
        }
        for file in self.files.values_mut() {
            *file = Arc::new(File::settled(file.cached.clone()));
        }
        self.dirty_dirs.clear();
        self.root_is_durable = true;
    }

    /// All operations on names become durable.
    pub(crate) fn settle_names(&mut self) {
        self.commit_names(|_, _| true);
    }

    fn forget_process(&mut self) {
        self.pending.clear();
        self.handles.clear();
        for file in self.files.values_mut().filter(|file| file.late_error) {
            // Closing the last descriptor of a file loses an error that was not reported.
            let file = Arc::make_mut(file);
            file.late_error = false;
            file.touched();
        }
        self.drop_nameless();
    }

    /// Drops the files and directories that are not open, and to which no power loss can give a name.
    fn drop_nameless(&mut self) {
        let mut mentioned: BTreeSet<Ino> = self.dirs.values().flat_map(|dir| dir.mentions()).chain([ROOT]).collect();
        mentioned.extend(self.handles.values().map(|handle| handle.ino));
        self.dirs.retain(|ino, _| mentioned.contains(ino));
        let dirs = &self.dirs;
        self.dirty_dirs.retain(|ino| dirs.contains_key(ino));
        self.files.retain(|ino, _| mentioned.contains(ino));
    }

    fn read(&self, ino: Ino, position: u64, length: u64) -> Result<Vec<u8>, IoError> {
        let file = &self.files[&ino];
        let mut bytes = file.read(self.unit(), position, length);
        let mut touched = file::sector_range(self.unit(), position, bytes.len() as u64);
        if touched.clone().any(|index| file.unreadable.contains(&index)) {
            return Err(error(IoErrorKind::Other, "unreadable sector", &self.label(ino)));
        }
        if file.stale_read
            && let Some((index, stale)) = touched.find_map(|index| Some((index, file.ancestor(index)?)))
        {
            let start = index * self.unit();
            let from = position.max(start);
            let to = (position + bytes.len() as u64).min(start + self.unit());
            bytes[(from - position) as usize..(to - position) as usize]
                .copy_from_slice(&stale[(from - start) as usize..(to - start) as usize]);
        }
        Ok(bytes)
    }

    fn handle(&self, file: FileId) -> Result<&OpenFile, IoError> {
        self.handles.get(&file).ok_or_else(|| not_open(file))
    }

    fn file_mut(&mut self, ino: Ino) -> &mut File {
        Arc::make_mut(self.files.get_mut(&ino).expect("a file"))
    }

    fn file_at(&self, path: &str) -> &File {
        let ino = self.find(path).unwrap_or_else(|error| panic!("{error}"));
        self.files.get(&ino).unwrap_or_else(|| panic!("{path} is a directory"))
    }

    fn new_ino(&mut self) -> Ino {
        if self.ino_next.is_multiple_of(CREATIONS_PER_SWEEP) {
            self.drop_nameless();
        }
        self.ino_next += 1;
        self.ino_next - 1
    }

    fn find(&self, path: &str) -> Result<Ino, IoError> {
        let mut ino = ROOT;
        for name in names_in(path) {
            let dir = self.dirs.get(&ino).ok_or_else(|| error(IoErrorKind::Other, "not a directory", path))?;
            let entry = dir.cached.get(name);
            ino = *entry.ok_or_else(|| error(IoErrorKind::NotFound, "no such file or directory", path))?;
        }
        Ok(ino)
    }

    fn parent_of<'p>(&self, path: &'p str) -> Result<(Ino, &'p str), IoError> {
        let dir = self.find(parent(path))?;
        if !self.dirs.contains_key(&dir) {
            return Err(error(IoErrorKind::Other, "not a directory", parent(path)));
        }
        Ok((dir, base_name(path)))
    }

    fn walk(&self, dir: Ino, path: &str, visit: &mut dyn FnMut(&str, Ino)) {
        for (name, ino) in &self.dirs[&dir].cached {
            let path = if path.is_empty() { name.clone() } else { format!("{path}/{name}") };
            visit(&path, *ino);
            if self.dirs.contains_key(ino) {
                self.walk(*ino, &path, visit);
            }
        }
    }

    fn label(&self, ino: Ino) -> String {
        LazyPath { dirs: &self.dirs, ino }.to_string()
    }

    fn hash_node(&self, ino: Ino, known: &mut BTreeMap<Ino, u128>) -> u128 {
        if let Some(known) = known.get(&ino) {
            return *known;
        }
        let hashed = match self.dirs.get(&ino) {
            Some(dir) => {
                let mut hash = StateHash::new();
                dir.hash(&mut hash, &mut |child| self.hash_node(child, known));
                hash.finish()
            }
            None => self.files[&ino].hash(),
        };
        known.insert(ino, hashed);
        hashed
    }
}

fn not_open(file: FileId) -> IoError {
    error(IoErrorKind::Other, "not an open file", &format!("{file:?}"))
}

fn error(kind: IoErrorKind, what: &str, path: &str) -> IoError {
    IoError { kind, detail: format!("{what}: {path}") }
}

fn names_in(path: &str) -> impl Iterator<Item = &str> {
    // The search for a single `char` is made for long texts, and is slower here.
    path.split(['/']).filter(|name| !name.is_empty())
}

pub(crate) fn parent(path: &str) -> &str {
    path.rsplit_once('/').map_or("", |(dir, _)| dir)
}

pub(crate) fn base_name(path: &str) -> &str {
    path.rsplit_once('/').map_or(path, |(_, name)| name)
}
