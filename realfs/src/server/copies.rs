//! The directories of a broker: `--data`, and its copies on other disks (`--copy`).
//!
//! The core chooses from which of them the broker serves. Each of the others has a thread of its own, which carries out all effects on it. So a disk
//! that hangs stops nothing but its copy: neither the start nor the event loop. So does a copy in an object store.

use super::clock::{monotonic_ns, now};
use super::copy_watch::{self, PathContent};
use super::directory::{Directory, DirectoryError, named_twice};
use super::disk::FailedForce;
use super::options::ProcessOptions;
use super::report::{LogFormat, shell_word};
use super::store::{Store, is_address};
use super::{Disk, descriptors, mounts};
use mio::Waker;
use plimsoll_core::broker::Broker;
use plimsoll_core::copies::{Choice, Chooser, ConfiguredDirectory, ConfiguredPlaces, ConfiguredStore, Location};
use plimsoll_core::effect::{Completion, CopyId, Effect, EffectId, IoError, IoErrorKind, Report};
use plimsoll_core::event::Event;
use plimsoll_core::recovery::Tool;
use std::collections::{BTreeMap, VecDeque};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};
use std::{io, thread};

/// How long a start waits for a disk before it goes on without it. Some disks need this to begin to turn.
const PATIENCE: Duration = Duration::from_secs(30);

/// Everything that a broker serves from.
pub(super) struct Directories {
    /// The directory from which the broker serves.
    pub(super) first: Directory,
    /// Its path.
    pub(super) path: PathBuf,
    /// What the core has chosen.
    pub(super) choice: Choice,
    /// Where all directories and the store are.
    pub(super) locations: Vec<Location>,
    /// The other directories.
    pub(super) copies: Copies,
}

impl Directories {
    /// Writes into all lock files which process has the lock.
    pub(super) fn sign(&mut self, address: &str) {
        self.first.sign(address);
        self.copies.signature = address.into();
        for (copy, (_, found)) in &self.copies.unwatched {
            // A directory that was given up has a disk that hangs, and a write to it would hold up the start for good.
            if let Ok(directory) = found
                && self.copies.threads.contains_key(copy)
            {
                directory.sign(address);
            }
        }
    }

    /// Tells the broker what was chosen, and returns what its event loop needs.
    pub(super) fn give_to(self, broker: &mut Broker) -> Storage {
        broker.serve_from(&self.choice);
        broker.locate_copies(self.locations);
        Storage { first: Arc::new(self.first), path: self.path, copies: self.copies }
    }
}

/// Where an event loop has effects carried out.
pub(super) struct Storage {
    /// For those that name no copy. A standby has none.
    pub(super) first: Arc<Directory>,
    pub(super) path: PathBuf,
    pub(super) copies: Copies,
}

/// All directories that could be opened and locked, each with a thread, and the store.
pub(super) struct OpenDirectories {
    paths: Vec<PathBuf>,
    opened: BTreeMap<CopyId, Directory>,
    configured: ConfiguredPlaces,
    copies: Copies,
    /// Their data is on a volume that is not mounted. The broker may take over from a store, but must not begin anew.
    pub(super) lacks_mount: bool,
}

/// Why there is no directory to serve from.
pub(super) enum OpenError {
    /// The broker would not be safe. The sentence is for the log.
    Unsafe(String),
    /// The directory can't be opened.
    Unusable(String),
}

/// Opens and locks all directories.
pub(super) fn open(options: &ProcessOptions) -> Result<OpenDirectories, OpenError> {
    let paths: Vec<PathBuf> = [options.data.clone()].into_iter().chain(options.copies.iter().cloned()).collect();
    let results = open_all(&paths);
    for (path, result) in paths.iter().zip(&results) {
        let is_same = |of: &&Directory| matches!(result, Err(DirectoryError::InUse(_))) && of.is_at(path);
        if results.iter().flatten().find(is_same).is_some() {
            return Err(OpenError::Unusable(named_twice(path)));
        }
    }
    let mut opened = BTreeMap::new();
    let store = store(options).map_err(OpenError::Unusable)?;
    let mut configured = ConfiguredPlaces {
        directories: Vec::new(),
        needed: options.copies_needed,
        entropy: options.config.entropy,
        store: store.clone(),
    };
    for (copy, (path, result)) in (0..).map(CopyId).zip(paths.iter().zip(results)) {
        let unusable = match result {
            Ok(directory) => {
                opened.insert(copy, directory);
                None
            }
            Err(DirectoryError::NotFree(reason)) => return Err(OpenError::Unsafe(reason)),
            Err(DirectoryError::InUse(message)) => return Err(OpenError::Unusable(message)),
            Err(DirectoryError::Unusable(message)) if paths.len() == 1 => {
                return Err(mounts::explain_absence(path).map_or(OpenError::Unusable(message), OpenError::Unsafe));
            }
            Err(DirectoryError::Unusable(message)) => Some(message),
        };
        configured.directories.push(ConfiguredDirectory { name: path.display().to_string(), unusable });
    }
    let lacks_mount = check_mounts(options, &paths, &opened)?;
    warn(options.log, &paths, &opened);
    let mut copies = Copies::start(&paths, &opened, options.disk_threads, descriptors::for_copies(options))
        .map_err(|error| OpenError::Unusable(format!("cannot start threads for the disks: {error}")))?;
    if let Some(store) = &store {
        copies.open_store(&store.name, CopyId(paths.len() as u32)).map_err(OpenError::Unusable)?;
    }
    Ok(OpenDirectories { paths, opened, configured, copies, lacks_mount })
}

/// Returns whether a mount is missing. That is an error, unless a store can stand in for it.
fn check_mounts(
    options: &ProcessOptions,
    paths: &[PathBuf],
    opened: &BTreeMap<CopyId, Directory>,
) -> Result<bool, OpenError> {
    let directories = Vec::from_iter(opened.iter().map(|(copy, it)| (paths[copy.0 as usize].as_path(), it)));
    let Err(reason) = mounts::check(&directories, options.log) else { return Ok(false) };
    if options.pair.is_some() || options.from.is_some() {
        options.log.warn(reason);
        return Ok(true);
    }
    for (path, directory) in directories {
        directory.remove_if_unused(path);
    }
    Err(OpenError::Unsafe(reason))
}

impl OpenDirectories {
    /// Lets the core choose the directory from which to serve.
    pub(super) fn choose(
        self,
        chooser: impl FnOnce(ConfiguredPlaces) -> Chooser,
        options: &ProcessOptions,
    ) -> Result<Directories, OpenError> {
        let OpenDirectories { paths, mut opened, configured, mut copies, .. } = self;
        let (directories, store) = (configured.directories.clone(), configured.store.clone());
        let patience = if directories.len() == 1 && store.is_none() { Duration::MAX } else { PATIENCE };
        let choice = match copies.run(chooser(configured), patience, &|report| options.log.print(report)) {
            Ok(choice) => choice,
            Err(message) => {
                for (copy, directory) in &opened {
                    directory.remove_if_unused(&paths[copy.0 as usize]);
                }
                copies.locked.extend(opened.into_iter().map(|(copy, directory)| (copy, Arc::new(directory))));
                copies.release();
                return Err(OpenError::Unsafe(message));
            }
        };
        let places = paths.iter().map(PathBuf::as_path).chain(store.iter().map(|store| Path::new(&store.name)));
        let locate = |(copy, place)| locate(place, opened.get(&copy).and_then(Directory::device));
        let locations = (0..).map(CopyId).zip(places).map(locate).collect();
        copies.give_up(choice.first);
        let first = opened.remove(&choice.first).expect("only a directory that is open can be chosen");
        for (copy, configured) in (0..).map(CopyId).zip(directories).filter(|(copy, _)| *copy != choice.first) {
            let found = opened.remove(&copy).map(Arc::new).ok_or(configured.unusable.unwrap_or_default());
            copies.unwatched.insert(copy, (paths[copy.0 as usize].clone(), found));
        }
        Ok(Directories { first, path: paths[choice.first.0 as usize].clone(), choice, locations, copies })
    }

    /// For a broker that stands by at this address. An error is a sentence.
    pub(super) fn for_standby(self, address: &str) -> (ConfiguredPlaces, Result<Storage, String>) {
        let OpenDirectories { paths, opened, configured, mut copies, .. } = self;
        for (copy, directory) in opened {
            directory.sign(address);
            copies.locked.insert(copy, Arc::new(directory));
        }
        let storage = match copies.locked.first_key_value() {
            Some((copy, first)) => Ok(Storage { first: first.clone(), path: paths[copy.0 as usize].clone(), copies }),
            None => Err(configured.directories[0].unusable.clone().unwrap_or_default()),
        };
        (configured, storage)
    }
}

/// `device`: that of a directory that could be opened, so its path does not hang.
fn locate(place: &Path, device: Option<u64>) -> Location {
    let mut location = Location::new(address_of(place), device);
    let above = Path::new(&location.address).ancestors().skip(1).filter(|_| device.is_some());
    location.ancestors =
        above.map(|dir| Location::new(address_of(dir), dir.metadata().ok().map(|it| it.dev()))).collect();
    location
}

/// The name by which a copy is remembered. Links are not followed: where one leads can be what has changed.
pub(crate) fn address_of(copy: &Path) -> String {
    let text = copy.to_string_lossy();
    let absolute = std::path::absolute(copy).ok().filter(|_| !is_address(&text));
    absolute.map_or_else(|| text.into_owned(), |path| path.to_string_lossy().into_owned())
}

/// The object store that was named, in `--copy`, `--from` or `--pair`.
pub(super) fn store(options: &ProcessOptions) -> Result<Option<ConfiguredStore>, String> {
    if let Some(name) = &options.pair {
        return Ok(Some(ConfiguredStore { name: name.clone(), take_over: false }));
    }
    match (&options.store, &options.from) {
        (Some(copy), Some(from)) if copy != from => {
            Err(format!("--copy {copy} and --from {from} are two object stores; a broker can use one"))
        }
        (copy, from) => Ok(copy
            .as_ref()
            .or(from.as_ref())
            .map(|name| ConfiguredStore { name: name.clone(), take_over: from.is_some() })),
    }
}

/// Opens the directories at the same time, each in a thread. A disk that hangs can't be used.
fn open_all(paths: &[PathBuf]) -> Vec<Result<Directory, DirectoryError>> {
    if let [path] = paths {
        // Without it there is nothing to go on with.
        return vec![Directory::open_free(path)];
    }
    let begin = |path: &PathBuf| {
        let (path, (tell, told)) = (path.clone(), channel());
        thread::spawn(move || tell.send(Directory::open_free(&path)));
        told
    };
    let opening: Vec<Receiver<_>> = paths.iter().map(begin).collect();
    let late = |_| Err(DirectoryError::Unusable(silent()));
    opening.into_iter().map(|opening| opening.recv_timeout(PATIENCE).unwrap_or_else(late)).collect()
}

fn silent() -> String {
    format!("its disk has not answered for {} s", PATIENCE.as_secs())
}

/// Warns about directories that are less safe than they look.
fn warn(log: LogFormat, paths: &[PathBuf], opened: &BTreeMap<CopyId, Directory>) {
    let path = |copy: &CopyId| paths[copy.0 as usize].display();
    for (copy, directory) in opened {
        if let Some(mode) = directory.open_to_others() {
            let data = shell_word(&paths[copy.0 as usize]);
            log.warn(format!("others can enter the data directory (mode {mode:o}); run chmod 700 {data}"));
        }
        if let Some(name) = directory.doubtful_file_system() {
            log.warn(format!(
                "data directory is on a network or memory file system ({name}): a power loss may take what was acknowledged"
            ));
        }
        let device = directory.device();
        if let Some((other, _)) = opened.range(..copy).find(|(_, other)| other.device() == device) {
            let (one, other) = (path(other), path(copy));
            log.warn(format!("{one} and {other} are on the same file system: if its disk is lost, both are"));
        }
    }
}

/// What a thread is told.
enum CopyCommand {
    Effect(EffectId, Effect),
    /// The disk has a result.
    Look,
    /// Another directory has the path. The thread ends when its effects have. Until then it keeps the old one locked,
    /// so that no late write can meet a new copy in it.
    Retire(Arc<Directory>),
    End,
}

/// A directory that has got the path of a copy, and its thread.
struct Replacement {
    directory: Arc<Directory>,
    thread: Sender<CopyCommand>,
    location: Location,
}

/// Starts the threads of directories.
#[derive(Clone)]
struct Spawner {
    disk_threads: usize,
    /// How many descriptors the files of one directory may have.
    descriptors: usize,
    tell: Sender<Completion>,
    tell_failure: Sender<(CopyId, FailedForce)>,
    /// Wakes up the event loop, when there is one.
    waker: Arc<OnceLock<Arc<Waker>>>,
}

impl Spawner {
    fn spawn(&self, copy: CopyId, path: &Path, directory: &Directory) -> io::Result<Sender<CopyCommand>> {
        let (work, todo) = channel();
        let look = work.clone();
        let disk =
            Disk::new(directory.root.try_clone()?, path.into(), self.disk_threads, self.descriptors, move || {
                // The thread has ended if nobody takes this.
                let _ = look.send(CopyCommand::Look);
            })?;
        let spawner = self.clone();
        thread::Builder::new()
            .name(format!("copy-{}", copy.0))
            .spawn(move || carry_out(disk, copy, &todo, &spawner))?;
        Ok(work)
    }

    fn replacement(&self, copy: CopyId, path: &Path, directory: Arc<Directory>) -> Result<Replacement, String> {
        let thread = self.spawn(copy, path, &directory);
        let thread = thread.map_err(|error| format!("cannot start threads for it: {error}"))?;
        Ok(Replacement { location: locate(path, directory.device()), directory, thread })
    }
}

/// The threads for the directories from which the broker does not serve.
pub(super) struct Copies {
    threads: BTreeMap<CopyId, Sender<CopyCommand>>,
    /// The copy in an object store. Its number follows those of the directories.
    store: Option<(CopyId, Store)>,
    /// Effects for the store. They are passed on together, because each time wakes its thread.
    to_store: Vec<(EffectId, Effect)>,
    spawner: Spawner,
    done: Receiver<Completion>,
    failed_forces: Receiver<(CopyId, FailedForce)>,
    /// Completions for the broker.
    completed: VecDeque<Completion>,
    /// How many descriptors the files of all copies may have.
    pub(super) descriptors: u64,
    /// Keeps the directories locked.
    locked: BTreeMap<CopyId, Arc<Directory>>,
    /// The paths and what the start has found there, until [`Copies::watch`].
    unwatched: BTreeMap<CopyId, (PathBuf, PathContent)>,
    /// What the watching threads have found. `None`: there are none.
    replacements: Option<Receiver<(CopyId, Result<Replacement, String>)>>,
    /// The watching threads end when this is dropped.
    owner: Arc<()>,
    /// The broker's address, for lock files.
    signature: String,
}

impl Copies {
    fn start(
        paths: &[PathBuf],
        opened: &BTreeMap<CopyId, Directory>,
        disk_threads: usize,
        descriptors: u64,
    ) -> io::Result<Copies> {
        let ((tell, done), (tell_failure, failed_forces)) = (channel(), channel());
        let each = (descriptors as usize / paths.len()).max(16);
        let spawner = Spawner { disk_threads, descriptors: each, tell, tell_failure, waker: Arc::default() };
        let mut threads = BTreeMap::new();
        for (copy, directory) in opened {
            threads.insert(*copy, spawner.spawn(*copy, &paths[copy.0 as usize], directory)?);
        }
        Ok(Copies {
            threads,
            store: None,
            to_store: Vec::new(),
            spawner,
            done,
            failed_forces,
            completed: VecDeque::new(),
            descriptors,
            locked: BTreeMap::new(),
            unwatched: BTreeMap::new(),
            replacements: None,
            owner: Arc::default(),
            signature: String::new(),
        })
    }

    fn open_store(&mut self, address: &str, copy: CopyId) -> Result<(), String> {
        let Spawner { tell, waker, .. } = self.spawner.clone();
        let store = Store::open(address, move |completed| {
            // The broker has ended if nobody takes this.
            completed.into_iter().for_each(|completion| drop(tell.send(completion)));
            if let Some(waker) = waker.get() {
                let _ = waker.wake();
            }
        });
        self.store = Some((copy, store?));
        Ok(())
    }

    /// Runs a task of the core. A directory that does not answer for so long is given up.
    fn run<T>(&mut self, mut tool: Tool<T>, patience: Duration, print: &dyn Fn(&Report)) -> Result<T, String> {
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        let mut pending = BTreeMap::new();
        let mut event = Event::Start;
        loop {
            let ended = tool.handle(now(), event, &mut emitted);
            for (id, effect) in emitted.drain(..) {
                if let Effect::OnCopy { copy, effect } = effect {
                    pending.insert(id, copy);
                    self.submit(copy, id, *effect);
                } else if let Effect::Report(report) = effect {
                    print(&report);
                }
            }
            self.begin();
            if let Some(ended) = ended {
                return ended;
            }
            let (id, result) = match self.done.recv_timeout(patience).ok() {
                Some(completion) => completion,
                None => {
                    let (id, copy) = pending.pop_first().ok_or("it waits for nothing; this is a bug")?;
                    self.give_up(copy);
                    (id, Err(IoError { kind: IoErrorKind::Other, detail: silent() }))
                }
            };
            pending.remove(&id);
            event = Event::Completed { id, result };
        }
    }

    /// Ends all threads, and waits until their directories are unlocked. So no late write meets what the process does
    /// there next. A disk that hangs stays locked.
    pub(super) fn release(&mut self) {
        let locked = std::mem::take(&mut self.locked);
        for (copy, directory) in &locked {
            if let Some(thread) = self.threads.remove(copy) {
                let _ = thread.send(CopyCommand::Retire(directory.clone()));
            }
        }
        let begun = Instant::now();
        while locked.values().any(|directory| Arc::strong_count(directory) > 1) && begun.elapsed() < PATIENCE {
            thread::sleep(Duration::from_millis(1));
        }
    }

    /// Ends the thread of a directory.
    fn give_up(&mut self, copy: CopyId) {
        if let Some(thread) = self.threads.remove(&copy) {
            let _ = thread.send(CopyCommand::End);
        }
    }

    /// From now on this wakes up the event loop when an effect has completed, or a path leads to another directory.
    pub(super) fn watch(&mut self, waker: &Arc<Waker>) -> io::Result<()> {
        let _ = self.spawner.waker.set(waker.clone());
        let (tell, replacements) = channel();
        self.replacements = (!self.unwatched.is_empty()).then_some(replacements);
        for (copy, (path, found)) in std::mem::take(&mut self.unwatched) {
            self.locked.extend(found.clone().map(|directory| (copy, directory)));
            let (spawner, signature) = (self.spawner.clone(), self.signature.clone());
            let (tell, waker, owner) = (tell.clone(), waker.clone(), Arc::downgrade(&self.owner));
            thread::Builder::new().name(format!("watch-{}", copy.0)).spawn(move || {
                copy_watch::watch(&path, found, &owner, |found| {
                    let found = found.inspect(|directory| directory.sign(&signature));
                    // The broker has ended if nobody takes this.
                    let _ = tell.send((copy, found.and_then(|directory| spawner.replacement(copy, &path, directory))));
                    let _ = waker.wake();
                });
            })?;
        }
        Ok(())
    }

    /// The next copy whose path leads elsewhere. Its effects go there from now on, so tell the broker at once.
    #[inline]
    pub(super) fn next_replacement(&mut self) -> Option<(CopyId, Result<Location, String>)> {
        let (copy, found) = self.replacements.as_ref()?.try_recv().ok()?;
        if let (Some(thread), Some(directory)) = (self.threads.remove(&copy), self.locked.remove(&copy)) {
            let _ = thread.send(CopyCommand::Retire(directory));
        }
        let Replacement { directory, thread, location } = match found {
            Ok(replacement) => replacement,
            Err(reason) => return Some((copy, Err(reason))),
        };
        self.threads.insert(copy, thread);
        self.locked.insert(copy, directory);
        Some((copy, Ok(location)))
    }

    /// The store, if it has begun or ceased to refuse deletions, and its reason. A heartbeat soon wakes the event loop.
    #[inline]
    pub(super) fn changed_deletion_refusal(&mut self) -> Option<(CopyId, Option<String>)> {
        let (copy, store) = self.store.as_mut()?;
        Some((*copy, store.changed_deletion_refusal()?))
    }

    /// Takes an effect, which begins at the next [`Copies::begin`]. [`Copies::take_completion`] returns its completion.
    pub(super) fn submit(&mut self, copy: CopyId, id: EffectId, effect: Effect) {
        if self.store.as_ref().is_some_and(|(store, _)| *store == copy) {
            self.to_store.push((id, effect));
        } else if let Some(thread) = self.threads.get(&copy) {
            let _ = thread.send(CopyCommand::Effect(id, effect));
        } else {
            let detail = "its directory can't be used".to_owned();
            self.completed.push_back((id, Err(IoError { kind: IoErrorKind::Other, detail })));
        }
    }

    /// Begins to carry out the effects that were taken.
    pub(super) fn begin(&mut self) {
        if let Some((_, store)) = self.store.as_ref().filter(|_| !self.to_store.is_empty()) {
            store.submit(std::mem::take(&mut self.to_store));
        }
    }

    /// The next effect that has completed.
    pub(super) fn take_completion(&mut self) -> Option<Completion> {
        self.completed.extend(self.done.try_iter());
        self.completed.pop_front()
    }

    /// See [`Disk::take_failed_force`](super::disk::Disk::take_failed_force).
    pub(super) fn next_failed_force(&mut self) -> Option<(CopyId, FailedForce)> {
        self.failed_forces.try_recv().ok()
    }

    /// Whether completions were received that the broker has not got. Others wake up the event loop.
    pub(super) fn has_completions(&self) -> bool {
        !self.completed.is_empty()
    }
}

/// The thread of one directory.
fn carry_out(mut disk: Disk, copy: CopyId, todo: &Receiver<CopyCommand>, spawner: &Spawner) {
    let Spawner { tell: done, tell_failure, waker, .. } = spawner;
    // This thread has nothing else to do during a force. What comes meanwhile is covered by the next one.
    disk.set_lone(true);
    let (mut running, mut retired) = (0_u64, None);
    while running > 0 || retired.is_none() {
        let now_ns = monotonic_ns();
        disk.close_unused(now_ns);
        let sleep = disk.next_closing_ns().map_or(Duration::MAX, |at_ns| Duration::from_nanos(at_ns - now_ns));
        let first = if disk.fall_asleep() { todo.recv_timeout(sleep).ok() } else { None };
        for work in first.into_iter().chain(todo.try_iter()) {
            match work {
                CopyCommand::Effect(id, effect) => {
                    running += 1;
                    disk.enqueue(id, effect);
                }
                CopyCommand::Retire(directory) => retired = Some(directory),
                CopyCommand::Look => {}
                CopyCommand::End => return,
            }
        }
        disk.collect();
        // Before the completions are passed on, because each time wakes up the event loop.
        disk.run_deferred();
        let mut has_completed = false;
        while let Some(failed) = disk.take_failed_force() {
            // A retired directory is no copy any more.
            has_completed |= retired.is_none() && tell_failure.send((copy, failed)).is_ok();
        }
        while let Some(completion) = disk.take_completion() {
            has_completed = true;
            running -= 1;
            if done.send(completion).is_err() {
                return;
            }
        }
        if let Some(waker) = waker.get().filter(|_| has_completed) {
            // If this fails, the event loop sees the completions when it wakes up for another reason.
            let _ = waker.wake();
        }
    }
}
