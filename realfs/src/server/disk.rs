//! Carries out effects on files and directories. It decides where and when the work runs, and nothing else.
//!
//! The contract is described in [`plimsoll_core::effect`]. This is how the disk keeps it:
//!
//! - Each file has a queue. Its writes run one after the other. A force starts when the writes before it are done. Later writes don't
//!   wait for the force.
//! - Each directory has a queue for changes of its names. They run one after the other.
//! - Small writes, and reads from the page cache, run at once in the calling thread, because handing them to another thread takes longer
//!   than doing them. All other work runs in a few threads, so that several files can be forced at the same time.
//! - While the calling thread serves several clients, it takes large reads back, to give them to its own threads.
//!
//! # Descriptors
//!
//! The broker may have more files open than the process may have descriptors. So descriptors are a cache: the file that was not used for
//! the longest time loses its descriptor, and is opened again by its path when it is needed. Two kinds of files never lose theirs:
//!
//! - A file with unforced writes. Crash story: Linux fails to write a page back to the device. It reports that at the next force, but
//!   only to a descriptor that was open at the time of the failure. With all descriptors closed, the kernel may forget the error together
//!   with the inode. A later force then succeeds although the bytes are lost. So if all files have unforced writes, one of them is forced
//!   before its descriptor is closed. If that force fails, the broker is told
//!   (`Disk::take_failed_force`), and the next force that it asks for fails too.
//! - A file whose name was removed or was given to another file. Its path no longer leads to it.
//!
//! A file also loses its descriptor when it was not used for some seconds.
//!
//! If no file can lose its descriptor, work waits until other work frees one. It fails only if no other work is running.

mod large_reads;
mod together;
mod unused;

pub(crate) use large_reads::LargeRead;
pub(crate) use unused::FailedForce;

use super::FastMap;
use super::pool::{Class, Pool};
use super::time_slice::TimeSlice;
use crate::calls::{self, PartialRead, failure};
use bytes::Bytes;
use large_reads::{LARGE_READ_BYTES, LargeReads};
use plimsoll_core::effect::{self, Effect, EffectId, FileId, IoError, IoErrorKind, Outcome, ZEROED_BYTES_MAX};
use plimsoll_core::format::layout;
use rustix::fd::{AsFd, OwnedFd};
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};
use together::{ForceGroup, RunningForce, WaitingForce};
use unused::IdleFiles;

/// Writes up to this size run in the calling thread. Copying 256 KiB into existing pages takes about 30 µs, as long as handing the work to
/// another thread (measured).
const INLINE_WRITE_BYTES: usize = 256 << 10;
/// The same for writing zeros. They go into new pages, which takes five times as long.
const INLINE_RESERVE_BYTES: u64 = 32 << 10;
/// Reads up to this size first try the page cache, in the calling thread.
const INLINE_READ_BYTES: u32 = 1 << 20;
/// A force may run in the calling thread if most of the last [`RECENT_FORCES`] took less than this. An average would not do: on a disk that
/// others use too, one force in ten takes as long as all others together, and a lone producer would pay two more wakeups for each message just
/// when they are dear.
const INLINE_FORCE: Duration = Duration::from_millis(1);
const RECENT_FORCES: u32 = u8::BITS;
/// With so many completions to handle or to come, the calling thread has other work while a thread works on names.
const BUSY_COMPLETIONS: usize = 8;
/// With more work on names under way than this, several jobs share the waking of a thread.
const NAMES_ALONE: usize = 4;

/// The data directory, and the files that are open in it.
pub struct Disk {
    root: Arc<OwnedFd>,
    /// The path of the data directory, for messages.
    shown: Arc<Path>,
    files: FastMap<FileId, Box<File>>,
    /// The path of every open file, in order, to find the files that a rename moves.
    names: BTreeSet<(String, FileId)>,
    /// The directories whose names are being changed.
    dirs: FastMap<String, Names>,
    descriptors: Descriptors,
    /// Files and directories whose work waits for a descriptor.
    waiting: VecDeque<WaitingWork>,
    pool: Pool<JobResult>,
    /// Results of the threads that are still to be handled.
    finished: VecDeque<JobResult>,
    large_reads: LargeReads,
    /// Completions for the broker.
    completed: VecDeque<effect::Completion>,
    /// What [`Disk::warm`] has finished.
    warmed: Vec<u64>,
    /// How many jobs the threads have, or have finished and not been asked about.
    out: usize,
    /// How many of them are reads, and how many work on names without forcing them.
    reads_out: usize,
    names_out: usize,
    forces: Forces,
    together: ForceGroup,
    unused: IdleFiles,
}

/// Work that waits for a descriptor.
enum WaitingWork {
    File(FileId),
    Dir(String),
}

/// Whether the next force runs in the calling thread or in another one.
struct Forces {
    /// See [`Disk::set_lone`].
    lone: bool,
    /// A file whose force waits for [`Disk::run_deferred`].
    deferred: Option<FileId>,
    /// A bit for each recent force that took longer than [`INLINE_FORCE`].
    slow: u8,
}

/// The cache of descriptors.
struct Descriptors {
    open: usize,
    limit: usize,
    /// Files that may lose their descriptor, by `File::used`.
    idle: BTreeMap<u64, FileId>,
    /// Files that could lose it after a force, each with its `File::used`, the oldest last. Some may be outdated.
    unforced: Vec<(u64, FileId)>,
    /// Counts uses of files.
    clock: u64,
}

/// One file that the broker has open.
struct File {
    path: String,
    fd: Option<Arc<OwnedFd>>,
    /// Its `Create` or `Open` has not completed.
    opening: bool,
    /// How many renames of it, or of a directory above it, have not completed. Until then it may have the old path or the new one.
    renames: usize,
    /// Its name was removed or was given to another file.
    nameless: bool,
    /// The broker has closed it. It is closed when its work is done.
    close: Option<EffectId>,
    queue: VecDeque<(EffectId, Work)>,
    /// A thread is writing to it.
    writing: bool,
    /// How many reads are under way.
    reading: usize,
    /// Forces that can start: the writes before them are done. Only one runs at a time. Crash story: the kernel reports a write error only
    /// once. With two forces at the same time, one gets the error, and the other succeeds although the bytes are lost.
    forces: VecDeque<EffectId>,
    forcing: bool,
    /// How many changes the file has had, and how many of them are forced.
    changes: u64,
    forced: u64,
    /// A write has failed. The next force fails too.
    write_failed: bool,
    /// A force that only the descriptor cache asked for has failed. The next force that the broker asks for fails with this error.
    force_failed: Option<IoError>,
    /// When it was used last, by `Descriptors::clock`.
    used: u64,
    /// It is in `Descriptors::idle`.
    in_idle: bool,
    /// It is in `Disk::waiting`.
    waiting: bool,
}

/// Work in the queue of a file.
enum Work {
    Read { position: u64, length: u32 },
    Write { position: u64, bytes: Bytes },
    Reserve { position: u64, length: u64 },
    Truncate { length: u64 },
    Force,
    DropCache,
}

/// The queue of a directory.
#[derive(Default)]
struct Names {
    queue: VecDeque<(EffectId, NameWork)>,
    running: bool,
    /// How many forces at the front of the queue end with the one that is running.
    joined: usize,
    waiting: bool,
}

/// Work on the names in a directory.
#[derive(Clone)]
enum NameWork {
    List,
    MakeDir(String),
    Create(FileId, String),
    Open(FileId, String),
    Force,
    Rename { from: String, to: String, moved: Vec<FileId> },
    Link { from: String, to: String },
    Remove(String),
    RemoveDir(String),
}

/// The result of a job.
enum JobResult {
    Write { file: FileId, effect: EffectId, result: Result<(), IoError> },
    Read { file: FileId, effect: EffectId, result: Result<Outcome, IoError> },
    Force { file: FileId, effect: EffectId, changes: u64, took: Duration, result: Result<(), IoError> },
    Together(Vec<(RunningForce, Result<(), Errno>)>),
    Name { dir: String, effect: EffectId, work: NameWork, result: Result<(Outcome, Option<OwnedFd>), IoError> },
    Warm { token: u64 },
    Closed { effect: EffectId },
    Unused { file: FileId, changes: u64, result: Result<(), IoError> },
}

impl Disk {
    /// Starts the threads for an open data directory.
    ///
    /// `shown` is the directory's path in messages. If possible, at most `descriptors` files are open at the same time. A thread calls
    /// `wake` when it has a result after [`Disk::fall_asleep`] has returned `true`.
    ///
    /// # Errors
    /// The threads can't be started.
    pub fn new(
        root: OwnedFd,
        shown: Arc<Path>,
        threads: usize,
        descriptors: usize,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> std::io::Result<Disk> {
        Ok(Disk {
            together: ForceGroup::new(root.as_fd(), threads),
            root: Arc::new(root),
            shown,
            files: FastMap::default(),
            names: BTreeSet::new(),
            dirs: FastMap::default(),
            descriptors: Descriptors {
                open: 0,
                limit: descriptors.max(1),
                idle: BTreeMap::new(),
                unforced: Vec::new(),
                clock: 0,
            },
            waiting: VecDeque::new(),
            pool: Pool::start("disk", threads, TimeSlice::Short, wake)?,
            finished: VecDeque::new(),
            large_reads: LargeReads::default(),
            completed: VecDeque::new(),
            warmed: Vec::new(),
            out: 0,
            reads_out: 0,
            names_out: 0,
            forces: Forces { lone: false, deferred: None, slow: 0 },
            unused: IdleFiles::default(),
        })
    }

    /// Begins to carry out an effect. [`Disk::take_completion`] returns its completion, even if it is done at once.
    pub fn enqueue(&mut self, id: EffectId, effect: Effect) {
        match effect {
            Effect::List { dir } => self.queue_name(id, dir, NameWork::List),
            Effect::ForceDir { dir } => self.queue_name(id, dir, NameWork::Force),
            Effect::MakeDir { path } => self.queue_name(id, parent(&path), NameWork::MakeDir(path)),
            Effect::Remove { path } => self.queue_name(id, parent(&path), NameWork::Remove(path)),
            Effect::RemoveDir { path } => self.queue_name(id, parent(&path), NameWork::RemoveDir(path)),
            Effect::Link { from, to } => self.queue_name(id, parent(&to), NameWork::Link { from, to }),
            Effect::Rename { from, to } => {
                self.queue_name(id, parent(&from), NameWork::Rename { from, to, moved: Vec::new() });
            }
            Effect::Create { file, path } => {
                self.add_file(file, &path);
                self.queue_name(id, parent(&path), NameWork::Create(file, path));
            }
            Effect::Open { file, path } => {
                self.add_file(file, &path);
                self.queue_name(id, parent(&path), NameWork::Open(file, path));
            }
            Effect::CloseFile { file } => match self.files.get_mut(&file) {
                Some(open) => {
                    open.close = Some(id);
                    self.settle(file);
                }
                None => self.completed.push_back((id, Err(not_open("close", file)))),
            },
            Effect::Read { file, position, length } => self.queue_work(id, file, Work::Read { position, length }),
            Effect::Write { file, position, bytes } => self.queue_work(id, file, Work::Write { position, bytes }),
            Effect::Reserve { file, position, length } => self.queue_work(id, file, Work::Reserve { position, length }),
            Effect::Truncate { file, length } => self.queue_work(id, file, Work::Truncate { length }),
            Effect::Force { file } => self.queue_work(id, file, Work::Force),
            Effect::DropCache { file } => self.queue_work(id, file, Work::DropCache),
            Effect::OnCopy { .. }
            | Effect::Claim
            | Effect::ClaimUnused
            | Effect::LastWrite
            | Effect::ProbeWrite
            | Effect::Version { .. }
            | Effect::Compare { .. }
            | Effect::Together { .. }
            | Effect::Reply { .. }
            | Effect::SetReading { .. }
            | Effect::Disconnect { .. }
            | Effect::CheckPassword { .. }
            | Effect::Report(_)
            | Effect::Halt(_)
            | Effect::Stopped => unreachable!("not an effect on the disk: {effect:?}"),
        }
    }

    /// The next effect that has completed.
    pub fn take_completion(&mut self) -> Option<effect::Completion> {
        self.completed.pop_front()
    }

    /// Whether [`Disk::take_completion`] would return one.
    pub fn has_completions(&self) -> bool {
        !self.completed.is_empty()
    }

    /// Handles the results of the threads, and starts the work that waited for them.
    pub fn collect(&mut self) {
        if self.out == 0 {
            return;
        }
        self.pool.collect(&mut self.finished);
        while let Some(finished) = self.finished.pop_front() {
            self.out -= 1;
            match finished {
                JobResult::Write { file, effect, result } => {
                    self.end_write(file, effect, result);
                    self.pump(file);
                }
                JobResult::Read { file, effect, result } => {
                    self.reads_out -= 1;
                    self.change(file, |file| file.reading -= 1);
                    self.completed.push_back((effect, result));
                    self.pump(file);
                }
                JobResult::Closed { effect } => {
                    self.reads_out -= 1;
                    self.descriptors.open -= 1;
                    self.completed.push_back((effect, Ok(Outcome::Done)));
                }
                JobResult::Force { file, effect, changes, took, result } => {
                    self.end_force(file, effect, changes, took, result);
                }
                JobResult::Together(results) => self.end_together(results),
                JobResult::Name { dir, effect, work, result } => {
                    self.names_out -= usize::from(!matches!(work, NameWork::Force));
                    self.end_name(dir, effect, work, result);
                }
                JobResult::Warm { token } => {
                    self.reads_out -= 1;
                    self.warmed.push(token);
                }
                JobResult::Unused { file, changes, result } => {
                    self.reads_out -= 1;
                    self.end_unused_force(file, changes, result);
                }
            }
        }
        self.retry_waiting();
    }

    /// Whether the threads have work.
    pub(crate) fn is_running(&self) -> bool {
        self.out > 0
    }

    /// Announces that the caller will sleep until the `wake` of [`Disk::new`] is called. `false`: there is something to do, don't sleep.
    pub fn fall_asleep(&mut self) -> bool {
        self.completed.is_empty()
            && self.finished.is_empty()
            && self.warmed.is_empty()
            && !self.has_failed_force()
            && self.forces.deferred.is_none()
            && !self.has_due_forces()
            && (self.out == 0 || self.pool.fall_asleep())
    }

    /// Sets whether all active clients wait for a reply. Then a force may run in the calling thread, in
    /// [`Disk::run_deferred`]. That saves two switches between threads, about 25 µs.
    pub fn set_lone(&mut self, lone: bool) {
        self.forces.lone = lone;
    }

    /// Runs the forces that were deferred, if there are any. To be called after replies have been sent.
    pub fn run_deferred(&mut self) {
        if self.together.is_collecting() {
            self.force_together();
        }
        let Some(id) = self.forces.deferred.take() else { return };
        if !self.forces.lone {
            self.send_force(id);
            return;
        }
        let Some(file) = self.files.get_mut(&id) else { return };
        let (Some(effect), Some(fd)) = (file.forces.pop_front(), file.fd.clone()) else { return };
        let changes = file.changes;
        let begun = Instant::now();
        let result = calls::force(fd.as_fd()).map_err(|errno| failure("fdatasync", self.shown(id), errno));
        self.end_force(id, effect, changes, begun.elapsed(), result);
        self.retry_waiting();
    }

    /// The descriptor of a file, to send from it. It can still be used after the file was closed.
    ///
    /// # Errors
    /// The file had lost its descriptor and can't be opened again.
    pub fn shared_descriptor(&mut self, file: FileId) -> Result<Arc<OwnedFd>, IoError> {
        let result = self.descriptor(file, false);
        self.settle(file);
        result?.ok_or_else(|| not_open("send from", file))
    }

    /// Whether a range of a file seems to be in the page cache, so that sending it doesn't wait for the device.
    pub fn is_cached(fd: &OwnedFd, position: u64, length: u64) -> bool {
        calls::is_cached(fd.as_fd(), position, length)
    }

    /// Reads a range of a file into the page cache, in a thread. After that [`Disk::take_warmed`] returns the token.
    pub fn warm(&mut self, token: u64, fd: Arc<OwnedFd>, position: u64, length: u32) {
        self.run(Class::Read, move || {
            // If this fails, sending the range reports the error.
            let _ = PartialRead::new(position, length).wait_for_all(fd.as_fd());
            JobResult::Warm { token }
        });
    }

    /// The tokens of the ranges that [`Disk::warm`] has read since the last call.
    pub fn take_warmed(&mut self) -> Vec<u64> {
        std::mem::take(&mut self.warmed)
    }

    /// A start begins: until [`Disk::started`], forces are carried out together.
    pub fn starting(&mut self) {
        self.together.is_starting = true;
    }

    /// The start has ended: closes the files that are not in use. They are opened again when they are needed.
    pub fn started(&mut self) {
        if std::mem::take(&mut self.together.is_starting) {
            self.give_back_descriptors(self.descriptors.idle.len());
        }
    }

    /// Closes up to `count` descriptors, so that the process can use them for something else.
    pub fn give_back_descriptors(&mut self, count: usize) {
        for _ in 0..count {
            if !self.close_one() {
                break;
            }
        }
    }
}

// Files.
impl Disk {
    fn add_file(&mut self, id: FileId, path: &str) {
        self.names.insert((path.to_owned(), id));
        let file = File {
            path: path.to_owned(),
            fd: None,
            opening: true,
            renames: 0,
            nameless: false,
            close: None,
            queue: VecDeque::new(),
            writing: false,
            reading: 0,
            forces: VecDeque::new(),
            forcing: false,
            changes: 0,
            forced: 0,
            write_failed: false,
            force_failed: None,
            used: 0,
            in_idle: false,
            waiting: false,
        };
        self.files.insert(id, Box::new(file));
    }

    fn queue_work(&mut self, id: EffectId, file: FileId, work: Work) {
        match self.files.get_mut(&file) {
            Some(open) => {
                open.queue.push_back((id, work));
                self.pump(file);
            }
            None => self.completed.push_back((id, Err(not_open("use", file)))),
        }
    }

    /// Starts the work in a file's queue, up to the first that has to wait.
    fn pump(&mut self, id: FileId) {
        loop {
            let Some(file) = self.files.get_mut(&id) else { return };
            let Some((_, next)) = file.queue.front() else { break };
            let path_unknown = file.opening || (file.fd.is_none() && file.renames > 0);
            let in_order = !matches!(next, Work::Read { .. });
            if path_unknown || (in_order && file.writing) {
                break;
            }
            let fd = self.descriptor(id, true);
            let Some(file) = self.files.get_mut(&id) else { return };
            if let Ok(None) = fd {
                if !std::mem::replace(&mut file.waiting, true) {
                    self.waiting.push_back(WaitingWork::File(id));
                }
                break;
            }
            let Some((effect, work)) = file.queue.pop_front() else { break };
            match fd {
                Ok(None) => {}
                Ok(Some(fd)) => self.start(id, &fd, effect, work),
                Err(error) if matches!(work, Work::Force) => {
                    // A file loses its descriptor only after a force. A failed force would halt the broker.
                    let is_forced = error.kind == IoErrorKind::TooManyFiles && file.forced > 0;
                    let error = self.take_earlier_failure(id).or((!is_forced).then_some(error));
                    self.completed.push_back((effect, error.map_or(Ok(Outcome::Done), Err)));
                }
                Err(error) => {
                    file.write_failed |= in_order;
                    self.completed.push_back((effect, Err(error)));
                }
            }
        }
        self.settle(id);
    }

    fn start(&mut self, id: FileId, fd: &Arc<OwnedFd>, effect: EffectId, work: Work) {
        match work {
            Work::Read { position, length } => self.read(id, fd, effect, position, length),
            Work::DropCache => {
                self.change(id, |file| file.reading += 1);
                let (fd, shown) = (fd.clone(), self.shown(id));
                self.run(Class::Read, move || {
                    let result = calls::drop_cache(fd.as_fd()).map_err(|errno| failure("fadvise", shown, errno));
                    JobResult::Read { file: id, effect, result: result.map(|()| Outcome::Done) }
                });
            }
            Work::Force => match self.take_earlier_failure(id) {
                Some(error) => self.completed.push_back((effect, Err(error))),
                None => {
                    self.change(id, |file| file.forces.push_back(effect));
                    self.start_force(id);
                }
            },
            // The force of a rewritten segment would otherwise have megabytes to write, and delay those of all logs.
            Work::Write { position, bytes } if bytes.len() > INLINE_WRITE_BYTES && self.has_suffix(id, layout::TMP) => {
                self.write(id, fd, effect, false, "write", move |fd| calls::write_through(fd, position, &bytes));
            }
            Work::Write { position, bytes } => {
                let inline = bytes.len() <= INLINE_WRITE_BYTES;
                self.write(id, fd, effect, inline, "write", move |fd| calls::write(fd, position, &bytes));
            }
            // The ballast is always written: some file systems accept fallocate, and reserve nothing.
            Work::Reserve { position, length }
                if length > ZEROED_BYTES_MAX && self.has_suffix(id, layout::LOG_SUFFIX) =>
            {
                self.write(id, fd, effect, false, "write", move |fd| calls::allocate(fd, position, length));
            }
            Work::Reserve { position, length } => {
                let inline = length <= INLINE_RESERVE_BYTES;
                self.write(id, fd, effect, inline, "write", move |fd| calls::reserve(fd, position, length));
            }
            Work::Truncate { length } => {
                self.write(id, fd, effect, false, "truncate", move |fd| calls::truncate(fd, length));
            }
        }
    }

    fn read(&mut self, id: FileId, fd: &Arc<OwnedFd>, effect: EffectId, position: u64, length: u32) {
        let mut reading = PartialRead::new(position, length);
        if self.large_reads.are_handed_off && length >= LARGE_READ_BYTES {
            return self.add_large_read(id, fd, effect, reading);
        }
        let cached = if length <= INLINE_READ_BYTES { reading.try_cached(fd.as_fd()) } else { None };
        match cached {
            Some(bytes) => self.completed.push_back((effect, Ok(Outcome::Read(bytes)))),
            None => self.read_from_device(id, fd, effect, reading),
        }
    }

    fn read_from_device(&mut self, id: FileId, fd: &Arc<OwnedFd>, effect: EffectId, reading: PartialRead) {
        self.change(id, |file| file.reading += 1);
        let (fd, shown) = (fd.clone(), self.shown(id));
        self.run(Class::Read, move || {
            let result = reading.wait_for_all(fd.as_fd()).map_err(|errno| failure("read", shown, errno));
            JobResult::Read { file: id, effect, result: result.map(Outcome::Read) }
        });
    }

    /// The error with which the next force of a file fails, without being carried out.
    fn take_earlier_failure(&mut self, id: FileId) -> Option<IoError> {
        let file = self.files.get_mut(&id)?;
        if std::mem::take(&mut file.write_failed) {
            let detail = format!("fdatasync {}: a write before it failed", self.shown(id));
            return Some(IoError { kind: IoErrorKind::AfterFailedWrite, detail });
        }
        file.force_failed.take()
    }

    fn write(
        &mut self,
        id: FileId,
        fd: &Arc<OwnedFd>,
        effect: EffectId,
        inline: bool,
        operation: &'static str,
        call: impl FnOnce(rustix::fd::BorrowedFd<'_>) -> Result<(), Errno> + Send + Sync + 'static,
    ) {
        if inline {
            let result = call(fd.as_fd()).map_err(|errno| failure(operation, self.shown(id), errno));
            self.end_write(id, effect, result);
        } else {
            self.change(id, |file| file.writing = true);
            let (fd, shown) = (fd.clone(), self.shown(id));
            self.run(Class::Commit, move || {
                let result = call(fd.as_fd()).map_err(|errno| failure(operation, shown, errno));
                JobResult::Write { file: id, effect, result }
            });
        }
    }

    fn end_write(&mut self, id: FileId, effect: EffectId, result: Result<(), IoError>) {
        self.change(id, |file| {
            file.writing = false;
            // Count the write now, and not at its start: a force that ran at the same time doesn't cover it.
            file.changes += 1;
            file.write_failed |= result.is_err();
        });
        self.completed.push_back((effect, result.map(|()| Outcome::Done)));
    }

    /// Starts the next force of a file, or defers it to [`Disk::run_deferred`].
    fn start_force(&mut self, id: FileId) {
        let alone = self.forces.lone && self.out == 0 && self.forces.slow.count_ones() <= RECENT_FORCES / 2;
        let Some(file) = self.files.get_mut(&id) else { return };
        if file.forcing || file.forces.is_empty() {
            return;
        }
        file.forcing = true;
        if self.collects_forces() && !self.is_urgent(id) {
            return self.together.add(WaitingForce::File(id));
        }
        match self.forces.deferred.take() {
            None if alone => self.forces.deferred = Some(id),
            deferred => {
                // Two files can be forced at the same time, in two threads.
                if let Some(other) = deferred {
                    self.send_force(other);
                }
                self.send_force(id);
            }
        }
    }

    /// Hands the next force of a file to the threads.
    fn send_force(&mut self, id: FileId) {
        let Some(file) = self.files.get_mut(&id) else { return };
        let (Some(effect), Some(fd)) = (file.forces.pop_front(), file.fd.clone()) else { return };
        let changes = file.changes;
        let shown = self.shown(id);
        self.run(Class::Commit, move || {
            let begun = Instant::now();
            let result = calls::force(fd.as_fd()).map_err(|errno| failure("fdatasync", shown, errno));
            JobResult::Force { file: id, effect, changes, took: begun.elapsed(), result }
        });
    }

    fn end_force(&mut self, id: FileId, effect: EffectId, changes: u64, took: Duration, result: Result<(), IoError>) {
        self.forces.slow = self.forces.slow << 1 | u8::from(took > INLINE_FORCE);
        self.change(id, |file| {
            file.forcing = false;
            if result.is_ok() {
                file.forced = file.forced.max(changes);
            }
        });
        self.completed.push_back((effect, result.map(|()| Outcome::Done)));
        self.start_force(id);
        self.pump(id);
    }

    fn run(&mut self, class: Class, job: impl FnOnce() -> JobResult + Send + Sync + 'static) {
        self.out += 1;
        self.reads_out += usize::from(class == Class::Read);
        self.pool.run(class, job);
    }

    fn change(&mut self, id: FileId, with: impl FnOnce(&mut File)) {
        if let Some(file) = self.files.get_mut(&id) {
            with(file);
        }
    }

    fn has_suffix(&self, id: FileId, suffix: &str) -> bool {
        self.files.get(&id).is_some_and(|file| file.path.ends_with(suffix))
    }

    /// The path of a file, for messages.
    fn shown(&self, id: FileId) -> DisplayPath {
        DisplayPath {
            root: self.shown.clone(),
            path: self.files.get(&id).map(|file| file.path.clone()).unwrap_or_default(),
        }
    }
}

// Descriptors.
impl Disk {
    /// The descriptor of a file. Opens the file again if it had lost its descriptor. `None`, only with `may_wait`: there is no descriptor
    /// now, but running work will free one.
    fn descriptor(&mut self, id: FileId, may_wait: bool) -> Result<Option<Arc<OwnedFd>>, IoError> {
        let may_wait = may_wait && self.is_busy();
        let Some(file) = self.files.get_mut(&id) else { return Err(not_open("use", id)) };
        self.descriptors.clock += 1;
        if file.in_idle {
            self.descriptors.idle.remove(&file.used);
            file.in_idle = false;
        }
        file.used = self.descriptors.clock;
        if let Some(fd) = &file.fd {
            return Ok(Some(fd.clone()));
        }
        if file.nameless {
            return Err(not_open("use", id));
        }
        let path = file.path.clone();
        if !self.make_room() && may_wait {
            return Ok(None);
        }
        loop {
            match calls::open(self.root.as_fd(), &path) {
                Ok(fd) => {
                    let fd = Arc::new(fd);
                    self.descriptors.open += 1;
                    self.change(id, |file| file.fd = Some(fd.clone()));
                    return Ok(Some(fd));
                }
                Err(Errno::MFILE | Errno::NFILE) if self.close_one() => {}
                Err(Errno::MFILE | Errno::NFILE) if may_wait => return Ok(None),
                Err(errno) => return Err(failure("open", self.shown(id), errno)),
            }
        }
    }

    /// Closes descriptors until one more is within the limit. `false`: no more can be closed.
    fn make_room(&mut self) -> bool {
        while self.descriptors.open >= self.descriptors.limit {
            if !self.close_one() {
                return false;
            }
        }
        true
    }

    /// Whether work is running that may free a descriptor when it ends.
    fn is_busy(&self) -> bool {
        self.out > 0 || self.large_reads.running > 0 || self.forces.deferred.is_some() || !self.together.is_empty()
    }

    /// Work has ended and may have freed descriptors. Continues the work that waits for one, in order, until one has to wait again.
    fn retry_waiting(&mut self) {
        let mut waiting = std::mem::take(&mut self.waiting);
        while self.waiting.is_empty()
            && let Some(next) = waiting.pop_front()
        {
            match next {
                WaitingWork::File(id) => {
                    self.change(id, |file| file.waiting = false);
                    self.pump(id);
                }
                WaitingWork::Dir(dir) => {
                    if let Some(names) = self.dirs.get_mut(&dir) {
                        names.waiting = false;
                    }
                    self.pump_names(dir);
                }
            }
        }
        self.waiting.append(&mut waiting);
    }

    /// Closes the descriptor of the file that was not used for the longest time. `false`: every file needs its descriptor.
    fn close_one(&mut self) -> bool {
        let id = match self.descriptors.idle.pop_first() {
            Some((_, id)) => id,
            None => match self.force_one_to_close() {
                Some(id) => id,
                None => return false,
            },
        };
        self.descriptors.open -= 1;
        self.change(id, |file| {
            file.fd = None;
            file.in_idle = false;
        });
        true
    }

    /// Every open file has unforced writes or work. Of those without work, forces the one that was not used for the longest time, so that
    /// it can lose its descriptor. The calling thread waits for the force. This happens only if the process may have far fewer descriptors
    /// than there are topics in use.
    fn force_one_to_close(&mut self) -> Option<FileId> {
        loop {
            // One search serves many calls. Otherwise the work would grow with the square of the number of files.
            let unforced = &mut self.descriptors.unforced;
            if unforced.is_empty() {
                let files = self.files.iter().filter(|(_, file)| file.can_be_forced_and_closed());
                unforced.extend(files.map(|(id, file)| (file.used, *id)));
                unforced.sort_unstable_by_key(|(used, _)| std::cmp::Reverse(*used));
            }
            let (used, id) = unforced.pop()?;
            let Some(file) = self.files.get_mut(&id) else { continue };
            if file.used != used || !file.can_be_forced_and_closed() {
                continue;
            }
            let result = file.fd.as_ref().map(|fd| (self.unused.force)(fd.as_fd(), &file.path))?;
            match result {
                Ok(()) => {
                    file.forced = file.changes;
                    return Some(id);
                }
                Err(errno) => self.keep_failure(id, failure("fdatasync", self.shown(id), errno)),
            }
        }
    }

    /// To be called before a path is removed or given to another file: makes sure that the files of this path have a descriptor, and that
    /// they keep it.
    fn hold_on_to(&mut self, path: &str) {
        for id in self.named(path) {
            // If the file can't be opened, its next effect fails.
            let _ = self.files.get(&id).is_some_and(|file| !file.opening).then(|| self.descriptor(id, false));
            self.change(id, |file| file.nameless = true);
        }
    }

    /// To be called when work on a file has ended. If there is no more work, closes the file if the broker has asked for that, or else notes
    /// whether it may lose its descriptor.
    fn settle(&mut self, id: FileId) {
        let Some(file) = self.files.get_mut(&id) else { return };
        if !file.is_quiet() {
            return;
        }
        if let Some(effect) = file.close {
            if file.in_idle {
                self.descriptors.idle.remove(&file.used);
            }
            let (path, fd, is_nameless) = (std::mem::take(&mut file.path), file.fd.take(), file.nameless);
            self.names.remove(&(path, id));
            self.files.remove(&id);
            if is_nameless && fd.is_some() {
                // The last close of a removed file frees its blocks and its pages, which takes milliseconds.
                return self.run(Class::Read, move || {
                    drop(fd);
                    JobResult::Closed { effect }
                });
            }
            self.descriptors.open -= usize::from(fd.is_some());
            self.completed.push_back((effect, Ok(Outcome::Done)));
        } else if !file.in_idle && file.can_be_reopened() && file.changes == file.forced && file.force_failed.is_none()
        {
            file.in_idle = true;
            self.descriptors.idle.insert(file.used, id);
        }
    }
}

impl File {
    /// Whether it has no work.
    fn is_quiet(&self) -> bool {
        !self.opening
            && self.renames == 0
            && self.queue.is_empty()
            && !self.writing
            && self.reading == 0
            && !self.forcing
            && self.forces.is_empty()
    }

    fn can_be_forced_and_closed(&self) -> bool {
        self.can_be_reopened() && self.is_quiet() && self.force_failed.is_none()
    }

    /// Whether its descriptor can be closed, and the file opened again by its path.
    fn can_be_reopened(&self) -> bool {
        self.fd.is_some() && !self.nameless
    }
}

// Names.
impl Disk {
    fn queue_name(&mut self, id: EffectId, dir: impl Into<String>, work: NameWork) {
        let dir = dir.into();
        self.dirs.entry(dir.clone()).or_default().queue.push_back((id, work));
        self.pump_names(dir);
    }

    fn pump_names(&mut self, dir: String) {
        let Some(names) = self.dirs.get(&dir) else { return };
        if names.running || names.waiting {
            return;
        }
        let opens = match names.queue.front() {
            Some((_, work)) => matches!(work, NameWork::Create(..) | NameWork::Open(..)),
            None => {
                self.dirs.remove(&dir);
                return;
            }
        };
        if opens {
            if !self.make_room() && self.is_busy() {
                self.wait_with_names(dir);
                return;
            }
            self.descriptors.open += 1;
        }
        let Some(names) = self.dirs.get_mut(&dir) else { return };
        let Some((effect, mut work)) = names.queue.pop_front() else { return };
        names.running = true;
        if let NameWork::Force = work {
            // No name changes between forces that follow each other, so one call is enough for all.
            names.joined = names.queue.iter().take_while(|(_, work)| matches!(work, NameWork::Force)).count();
            // All creations of partitions queue up behind a force of the directory of topics.
            let is_urgent = dir == layout::TOPICS && !self.together.is_starting;
            // The parent of the data directory can be on another file system.
            if self.collects_forces() && !is_urgent && dir != layout::DATA_PARENT {
                return self.together.add(WaitingForce::Dir(dir, effect));
            }
        }
        match &mut work {
            NameWork::Remove(path) => self.hold_on_to(path),
            NameWork::Rename { from, to, moved } => {
                self.hold_on_to(to);
                *moved = self.below(from);
                for file in moved {
                    self.change(*file, |file| file.renames += 1);
                }
            }
            _ => {}
        }
        self.run_name(dir, effect, work);
    }

    fn wait_with_names(&mut self, dir: String) {
        if let Some(names) = self.dirs.get_mut(&dir) {
            names.waiting = true;
            self.waiting.push_back(WaitingWork::Dir(dir));
        }
    }

    fn run_name(&mut self, dir: String, effect: EffectId, work: NameWork) {
        let is_force = matches!(work, NameWork::Force);
        let (root, shown) = (self.root.clone(), self.shown.clone());
        let run = move || {
            let result = work.run(&root, &dir).map_err(|errno| {
                let (operation, path) = work.described(&dir);
                failure(operation, DisplayPath { root: shown, path: path.to_owned() }, errno)
            });
            JobResult::Name { dir, effect, work, result }
        };
        self.names_out += usize::from(!is_force);
        if is_force {
            self.run(Class::Commit, run);
        } else if self.together.is_starting && self.completed.len() + self.names_out <= BUSY_COMPLETIONS {
            // No client waits meanwhile, and handing it to a thread takes longer than doing it.
            self.out += 1;
            self.finished.push_back(run());
        } else if self.together.is_starting || self.names_out > NAMES_ALONE {
            self.out += 1;
            self.pool.run_with_others(run);
        } else {
            self.run(Class::Commit, run);
        }
    }

    fn end_name(
        &mut self,
        dir: String,
        effect: EffectId,
        work: NameWork,
        result: Result<(Outcome, Option<OwnedFd>), IoError>,
    ) {
        if result.as_ref().is_err_and(|error| error.kind == IoErrorKind::TooManyFiles) {
            if self.close_one() {
                self.run_name(dir, effect, work);
                return;
            }
            if self.is_busy() {
                if let NameWork::Create(..) | NameWork::Open(..) = work {
                    self.descriptors.open -= 1;
                }
                if let Some(names) = self.dirs.get_mut(&dir) {
                    names.running = false;
                    names.queue.push_front((effect, work));
                }
                self.wait_with_names(dir);
                return;
            }
        }
        let (result, fd) = match result {
            Ok((outcome, fd)) => (Ok(outcome), fd),
            Err(error) => (Err(error), None),
        };
        let succeeded = result.is_ok();
        match self.dirs.get_mut(&dir).filter(|names| names.joined > 0) {
            Some(names) => {
                let joined = names.queue.drain(..std::mem::take(&mut names.joined)).map(|(id, _)| id);
                self.completed.extend([effect].into_iter().chain(joined).map(|id| (id, result.clone())));
            }
            None => self.completed.push_back((effect, result)),
        }
        match work {
            NameWork::Create(file, _) | NameWork::Open(file, _) => self.end_open(file, fd.map(Arc::new)),
            NameWork::Rename { from, to, moved } => {
                for id in moved {
                    self.end_rename(id, &from, &to, succeeded);
                }
            }
            _ => {}
        }
        if let Some(names) = self.dirs.get_mut(&dir) {
            names.running = false;
        }
        self.pump_names(dir);
    }

    fn end_open(&mut self, id: FileId, fd: Option<Arc<OwnedFd>>) {
        let Some(file) = self.files.get_mut(&id) else { return };
        file.opening = false;
        if fd.is_some() {
            file.fd = fd;
            file.used = self.descriptors.clock + 1;
            self.descriptors.clock += 1;
            self.pump(id);
            return;
        }
        // The file could not be opened. All effects on it that came in the meantime fail.
        self.descriptors.open -= 1;
        let Some(file) = self.files.remove(&id) else { return };
        self.names.remove(&(file.path, id));
        for (effect, _) in file.queue {
            self.completed.push_back((effect, Err(not_open("use", id))));
        }
        if let Some(effect) = file.close {
            self.completed.push_back((effect, Ok(Outcome::Done)));
        }
    }

    fn end_rename(&mut self, id: FileId, from: &str, to: &str, succeeded: bool) {
        let Some(file) = self.files.get_mut(&id) else { return };
        file.renames -= 1;
        if succeeded && let Some(rest) = file.path.strip_prefix(from) {
            let path = format!("{to}{rest}");
            self.names.remove(&(std::mem::replace(&mut file.path, path.clone()), id));
            self.names.insert((path, id));
        }
        self.pump(id);
    }

    /// The open files with exactly this path.
    fn named(&self, path: &str) -> Vec<FileId> {
        let first = (path.to_owned(), FileId(0));
        self.names.range(first..).take_while(|(name, _)| name == path).map(|(_, id)| *id).collect()
    }

    /// The open files with this path, and, if it is a directory, those in it.
    fn below(&self, path: &str) -> Vec<FileId> {
        let mut ids = self.named(path);
        let inside = format!("{path}/");
        let first = (inside.clone(), FileId(0));
        ids.extend(self.names.range(first..).take_while(|(name, _)| name.starts_with(&inside)).map(|(_, id)| *id));
        ids
    }
}

impl NameWork {
    fn run(&self, root: &OwnedFd, dir: &str) -> Result<(Outcome, Option<OwnedFd>), Errno> {
        let root = root.as_fd();
        let done = |()| (Outcome::Done, None);
        match self {
            NameWork::List => Ok((Outcome::Listed(calls::list(root, dir)?), None)),
            NameWork::Force => calls::force_dir(root, dir).map(done),
            NameWork::MakeDir(path) => calls::make_dir(root, path).map(done),
            NameWork::Create(_, path) => Ok((Outcome::Done, Some(calls::create(root, path)?))),
            NameWork::Open(_, path) => {
                let fd = calls::open(root, path)?;
                Ok((Outcome::Opened { length: calls::length(fd.as_fd())? }, Some(fd)))
            }
            NameWork::Rename { from, to, .. } => calls::rename(root, from, to).map(done),
            NameWork::Link { from, to } => calls::link(root, from, to).map(done),
            NameWork::Remove(path) => calls::remove(root, path).map(done),
            NameWork::RemoveDir(path) => calls::remove_dir(root, path).map(done),
        }
    }

    /// The operation and the path, for an error message.
    fn described<'a>(&'a self, dir: &'a str) -> (&'static str, &'a str) {
        match self {
            NameWork::List => ("list", dir),
            NameWork::Force => ("fsync", dir),
            NameWork::MakeDir(path) => ("mkdir", path),
            NameWork::Create(_, path) => ("create", path),
            NameWork::Open(_, path) => ("open", path),
            NameWork::Rename { to, .. } => ("rename to", to),
            NameWork::Link { to, .. } => ("link", to),
            NameWork::Remove(path) => ("remove", path),
            NameWork::RemoveDir(path) => ("rmdir", path),
        }
    }
}

/// A path in the data directory, as messages show it. The text is made only when it is printed.
struct DisplayPath {
    root: Arc<Path>,
    path: String,
}

impl std::fmt::Display for DisplayPath {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.path.is_empty() {
            write!(f, "{}", self.root.display())
        } else {
            write!(f, "{}/{}", self.root.display(), self.path)
        }
    }
}

/// The directory that contains a path.
fn parent(path: &str) -> String {
    path.rsplit_once('/').map_or_else(String::new, |(dir, _)| dir.to_owned())
}

fn not_open(operation: &str, file: FileId) -> IoError {
    IoError { kind: IoErrorKind::NotFound, detail: format!("{operation} file {}: it is not open", file.0) }
}

#[cfg(test)]
mod tests;
