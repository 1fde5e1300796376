use super::*;
use plimsoll_core::effect::{DirEntry, Effect, IoError, IoErrorKind, Outcome};
use rustix::fs::{Mode, OFlags};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use std::os::unix::fs::FileExt;
use std::sync::mpsc;

/// A disk on a temporary directory. Gives each effect a number.
struct Bench {
    disk: Disk,
    dir: tempfile::TempDir,
    wakes: mpsc::Receiver<()>,
    next: u64,
    completed: BTreeMap<EffectId, Result<Outcome, IoError>>,
    order: Vec<EffectId>,
}

impl Bench {
    fn new(descriptors: usize) -> Bench {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().to_owned();
        Bench::on(&path, dir, descriptors)
    }

    /// A disk on the directory `root`.
    fn on(root: &Path, dir: tempfile::TempDir, descriptors: usize) -> Bench {
        let path: Arc<Path> = root.into();
        let root = rustix::fs::open(root, OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty()).unwrap();
        let (wake, wakes) = mpsc::channel();
        let disk = Disk::new(root, path, 4, descriptors, move || {
            let _ = wake.send(());
        });
        Bench { disk: disk.unwrap(), dir, wakes, next: 0, completed: BTreeMap::new(), order: Vec::new() }
    }

    fn emit(&mut self, effect: Effect) -> EffectId {
        self.next += 1;
        self.disk.enqueue(EffectId(self.next), effect);
        EffectId(self.next)
    }

    /// Waits for an effect, and returns its result.
    fn wait(&mut self, id: EffectId) -> Result<Outcome, IoError> {
        loop {
            self.disk.collect();
            self.disk.run_deferred();
            while let Some((id, result)) = self.disk.take_completion() {
                assert!(self.completed.insert(id, result).is_none(), "{id:?} completed twice");
                self.order.push(id);
            }
            if let Some(result) = self.completed.get(&id) {
                return result.clone();
            }
            if self.disk.fall_asleep() {
                self.wakes.recv_timeout(Duration::from_secs(20)).expect("a completion");
            }
        }
    }

    fn done(&mut self, effect: Effect) -> Outcome {
        let shown = format!("{effect:?}");
        let id = self.emit(effect);
        self.wait(id).unwrap_or_else(|error| panic!("{shown}: {error}"))
    }

    fn fails(&mut self, effect: Effect) -> IoError {
        let id = self.emit(effect);
        self.wait(id).unwrap_err()
    }

    fn create(&mut self, number: u64, path: &str) -> FileId {
        let file = FileId(number);
        self.done(Effect::Create { file, path: path.into() });
        file
    }

    fn content(&self, path: &str) -> Vec<u8> {
        std::fs::read(self.dir.path().join(path)).unwrap()
    }
}

fn write(file: FileId, position: u64, bytes: &[u8]) -> Effect {
    Effect::Write { file, position, bytes: Bytes::copy_from_slice(bytes) }
}

fn read(file: FileId, position: u64, length: u32) -> Effect {
    Effect::Read { file, position, length }
}

#[test]
fn a_file_is_created_written_forced_read_and_closed() {
    let mut bench = Bench::new(100);
    bench.done(Effect::MakeDir { path: "topics".into() });
    let file = bench.create(1, "topics/a");
    bench.done(write(file, 0, b"hello"));
    bench.done(Effect::Reserve { file, position: 5, length: 300_000 });
    bench.done(Effect::Force { file });
    bench.done(Effect::ForceDir { dir: "topics".into() });
    bench.done(Effect::ForceDir { dir: "".into() });
    bench.done(Effect::ForceDir { dir: "..".into() });
    assert_eq!(bench.done(read(file, 1, 3)), Outcome::Read("ell".into()));
    bench.done(Effect::Truncate { file, length: 7 });
    // A read is short only at the end of the file, and empty beyond it.
    assert_eq!(bench.done(read(file, 3, 100)), Outcome::Read("lo\0\0".into()));
    assert_eq!(bench.done(read(file, 7, 100)), Outcome::Read(Bytes::new()));
    assert_eq!(bench.done(read(file, 3, 8 << 20)), Outcome::Read("lo\0\0".into()));
    bench.done(Effect::CloseFile { file });
    assert_eq!(bench.fails(read(file, 0, 1)).kind, IoErrorKind::NotFound);
    assert_eq!(bench.done(Effect::Open { file: FileId(2), path: "topics/a".into() }), Outcome::Opened { length: 7 });
    let entries = [("a", false), ("b", true)].map(|(name, is_dir)| DirEntry { name: name.into(), is_dir });
    bench.done(Effect::MakeDir { path: "topics/b".into() });
    assert_eq!(bench.done(Effect::List { dir: "topics".into() }), Outcome::Listed(entries.into()));
    assert_eq!(bench.fails(Effect::RemoveDir { path: "topics".into() }).kind, IoErrorKind::Exists);
}

#[test]
fn errors_and_permissions_are_as_the_contract_says() {
    use std::os::unix::fs::PermissionsExt;
    let mut bench = Bench::new(100);
    bench.done(Effect::MakeDir { path: "d".into() });
    bench.create(1, "d/f");
    let mode = |path: &str| std::fs::metadata(bench.dir.path().join(path)).unwrap().permissions().mode() & 0o777;
    assert_eq!((mode("d"), mode("d/f")), (0o700, 0o600));
    let error = bench.fails(Effect::Create { file: FileId(2), path: "d/f".into() });
    assert_eq!(error.kind, IoErrorKind::Exists);
    assert!(error.detail.starts_with("create ") && error.detail.contains("/d/f: File exists"), "{error}");
    assert_eq!(bench.fails(Effect::MakeDir { path: "d".into() }).kind, IoErrorKind::Exists);
    assert_eq!(bench.fails(Effect::Open { file: FileId(3), path: "d/g".into() }).kind, IoErrorKind::NotFound);
    assert_eq!(bench.fails(Effect::Remove { path: "d/g".into() }).kind, IoErrorKind::NotFound);
    // After a failed attempt the id belongs to no open file.
    assert_eq!(bench.fails(write(FileId(2), 0, b"x")).kind, IoErrorKind::NotFound);
}

#[test]
fn work_emitted_behind_an_open_waits_for_it_and_fails_with_it() {
    let mut bench = Bench::new(100);
    let file = FileId(1);
    bench.emit(Effect::Create { file, path: "a".into() });
    bench.emit(write(file, 0, b"abc"));
    let force = bench.emit(Effect::Force { file });
    let close = bench.emit(Effect::CloseFile { file });
    assert_eq!(bench.wait(close), Ok(Outcome::Done));
    assert_eq!(bench.completed[&force], Ok(Outcome::Done));
    assert_eq!(bench.content("a"), b"abc");
    let file = FileId(2);
    bench.emit(Effect::Open { file, path: "missing".into() });
    let lost = bench.emit(write(file, 0, b"abc"));
    let close = bench.emit(Effect::CloseFile { file });
    assert_eq!(bench.wait(close), Ok(Outcome::Done));
    assert_eq!(bench.completed[&lost].as_ref().unwrap_err().kind, IoErrorKind::NotFound);
}

#[test]
fn writes_of_a_file_run_in_the_order_emitted() {
    let mut bench = Bench::new(100);
    let file = bench.create(1, "a");
    let mut expected = vec![0; 2 << 20];
    let mut last = EffectId(0);
    // All writes overlap. Large ones run in a thread, small ones in this thread, which would be faster.
    for round in 0..100_usize {
        let length = [2 << 20, 10, 1 << 20, 100_000][round % 4];
        let byte = round as u8;
        expected[..length].fill(byte);
        last = match round % 7 {
            6 => {
                expected[..length].fill(0);
                bench.emit(Effect::Reserve { file, position: 0, length: length as u64 })
            }
            _ => bench.emit(write(file, 0, &vec![byte; length])),
        };
    }
    bench.wait(last).unwrap();
    assert_eq!(bench.content("a"), expected);
    let mut in_order = bench.order.clone();
    in_order.sort();
    assert_eq!(bench.order, in_order);
}

#[test]
fn a_write_does_not_wait_for_a_force_emitted_before_it() {
    let mut bench = Bench::new(100);
    let file = bench.create(1, "a");
    bench.done(write(file, 0, &vec![1; 8 << 20]));
    let force = bench.emit(Effect::Force { file });
    let after = bench.emit(write(file, 0, b"later"));
    // The write is complete at once, in this thread. The force is still running.
    assert_eq!(bench.disk.take_completion(), Some((after, Ok(Outcome::Done))));
    assert!(bench.disk.files[&file].forcing);
    bench.wait(force).unwrap();
    // The force doesn't cover the write.
    let state = &bench.disk.files[&file];
    assert!(state.forced < state.changes && !state.in_idle);
    bench.done(Effect::Force { file });
    assert!(bench.disk.files[&file].in_idle);
}

#[test]
fn a_force_waits_for_the_writes_before_it() {
    let mut bench = Bench::new(100);
    let file = bench.create(1, "a");
    let write = bench.emit(write(file, 0, &vec![1; 4 << 20]));
    let first = bench.emit(Effect::Force { file });
    let second = bench.emit(Effect::Force { file });
    bench.wait(second).unwrap();
    let place = |id| bench.order.iter().position(|done| *done == id).unwrap();
    assert!(place(write) < place(first) && place(first) < place(second));
}

#[test]
fn a_force_behind_a_failed_write_fails_once() {
    // Every write to /dev/full fails with ENOSPC.
    let mut bench = Bench::on(Path::new("/dev"), tempfile::tempdir().unwrap(), 100);
    let file = FileId(1);
    bench.done(Effect::Open { file, path: "full".into() });
    // The large write runs in a thread.
    for length in [10, 1 << 20] {
        let write = bench.emit(write(file, 0, &vec![1; length]));
        let force = bench.emit(Effect::Force { file });
        let error = bench.wait(write).unwrap_err();
        assert_eq!(error.kind, IoErrorKind::NoSpace);
        assert!(error.detail.contains("/full: No space left on device"), "{error}");
        assert_eq!(bench.wait(force).unwrap_err().kind, IoErrorKind::AfterFailedWrite);
        // The error is another one now, because this device can't be forced at all.
        assert_eq!(bench.fails(Effect::Force { file }).kind, IoErrorKind::Other);
    }
    // The same holds for a reserve.
    assert_eq!(bench.fails(Effect::Reserve { file, position: 0, length: 1 << 20 }).kind, IoErrorKind::NoSpace);
    assert_eq!(bench.fails(Effect::Force { file }).kind, IoErrorKind::AfterFailedWrite);
}

#[test]
fn names_of_a_directory_change_in_the_order_emitted() {
    let mut bench = Bench::new(100);
    bench.create(1, "a");
    let mut last = EffectId(0);
    for _ in 0..50 {
        for (from, to) in [("a", "b"), ("b", "c"), ("c", "a")] {
            last = bench.emit(Effect::Rename { from: from.into(), to: to.into() });
        }
        bench.emit(Effect::ForceDir { dir: "".into() });
    }
    bench.wait(last).unwrap();
    assert!(bench.completed.values().all(Result::is_ok));
    assert!(bench.dir.path().join("a").exists());
}

#[test]
fn a_renamed_file_keeps_its_id_also_without_a_descriptor() {
    let mut bench = Bench::new(1);
    bench.done(Effect::MakeDir { path: "t.tmp".into() });
    let file = bench.create(1, "t.tmp/a");
    bench.done(write(file, 0, b"first"));
    bench.done(Effect::Force { file });
    // The other file takes the only descriptor.
    let other = bench.create(2, "other");
    assert!(bench.disk.files[&file].fd.is_none());
    bench.emit(Effect::Rename { from: "t.tmp".into(), to: "t".into() });
    let early = bench.emit(read(file, 0, 100));
    assert_eq!(bench.wait(early), Ok(Outcome::Read("first".into())));
    bench.done(write(other, 0, b"x"));
    bench.done(write(file, 0, b"FIRST"));
    assert_eq!(bench.content("t/a"), b"FIRST");
    bench.done(Effect::Rename { from: "t/a".into(), to: "t/b".into() });
    assert_eq!(bench.done(read(file, 0, 100)), Outcome::Read("FIRST".into()));
}

#[test]
fn a_file_whose_path_was_given_to_another_stays_the_same_file() {
    let mut bench = Bench::new(1);
    let old = bench.create(1, "a");
    bench.done(write(old, 0, b"old"));
    bench.done(Effect::Force { file: old });
    let new = bench.create(2, "a.tmp");
    bench.done(write(new, 0, b"new"));
    bench.done(Effect::Force { file: new });
    bench.done(Effect::Rename { from: "a.tmp".into(), to: "a".into() });
    let third = bench.create(3, "third");
    assert_eq!(bench.done(read(old, 0, 9)), Outcome::Read("old".into()));
    assert_eq!(bench.done(read(new, 0, 9)), Outcome::Read("new".into()));
    bench.done(Effect::Remove { path: "third".into() });
    bench.done(write(third, 0, b"3"));
    // The file has no name, so its bytes would be gone after a restart. Its force must fail.
    assert_eq!(bench.fails(Effect::Force { file: third }).kind, IoErrorKind::NotFound);
}

#[test]
fn many_files_share_few_descriptors_and_unforced_ones_are_forced_first() {
    let mut bench = Bench::new(8);
    let files: Vec<FileId> = (0..100).map(|n| bench.create(n, &format!("f{n}"))).collect();
    for round in 0..3_u8 {
        for file in &files {
            bench.done(write(*file, u64::from(round), &[b'a' + round]));
        }
        assert!(bench.disk.descriptors.open <= 8, "{}", bench.disk.descriptors.open);
    }
    let with_one = bench.disk.files.values().filter(|file| file.fd.is_some()).count();
    assert_eq!(with_one, bench.disk.descriptors.open);
    // No file with unforced writes has lost its descriptor.
    assert!(bench.disk.files.values().all(|file| file.fd.is_some() || file.changes == file.forced));
    for n in 0..100 {
        assert_eq!(bench.content(&format!("f{n}")), b"abc");
    }
    // There is more work at the same time than there are descriptors. It waits for them.
    let mut last = EffectId(0);
    for file in &files {
        bench.emit(write(*file, 3, &[b'd'; 300_000]));
        last = bench.emit(Effect::Force { file: *file });
    }
    for n in 100..130 {
        bench.emit(Effect::Create { file: FileId(n), path: format!("f{n}") });
    }
    bench.wait(last).unwrap();
    for n in 100..130 {
        bench.done(Effect::CloseFile { file: FileId(n) });
    }
    assert!(bench.completed.values().all(Result::is_ok));
    assert!(bench.disk.descriptors.open <= 8, "{}", bench.disk.descriptors.open);
    for file in files {
        bench.done(Effect::CloseFile { file });
    }
    assert_eq!((bench.disk.descriptors.open, bench.disk.descriptors.idle.len()), (0, 0));
    assert!(bench.disk.files.is_empty() && bench.disk.names.is_empty());
}

#[test]
fn no_descriptor_left_in_the_process_is_an_error_only_when_nothing_can_be_closed() {
    // The limit applies to the whole process, so this test needs a process of its own.
    const ALONE: &str = "PLIMSOLL_TEST_ALONE";
    if std::env::var_os(ALONE).is_none() {
        let name = "server::disk::tests::no_descriptor_left_in_the_process_is_an_error_only_when_nothing_can_be_closed";
        let status = std::process::Command::new(std::env::current_exe().unwrap())
            .args([name, "--exact", "--test-threads=1"])
            .env(ALONE, "1")
            .status();
        assert!(status.unwrap().success());
        return;
    }
    // The disk may use more descriptors than the process may have.
    let mut bench = Bench::new(1_000_000);
    let files: Vec<FileId> = (0..20).map(|n| bench.create(n, &format!("f{n}"))).collect();
    let old = getrlimit(Resource::Nofile);
    let highest = std::fs::read_dir("/proc/self/fd").unwrap().count() as u64;
    setrlimit(Resource::Nofile, Rlimit { current: Some(highest), maximum: old.maximum }).unwrap();
    let more: Vec<FileId> = (20..60).map(|n| bench.create(n, &format!("f{n}"))).collect();
    for file in files.iter().chain(&more) {
        bench.done(write(*file, 0, b"x"));
    }
    bench.done(Effect::ForceDir { dir: "".into() });
    bench.done(Effect::List { dir: "".into() });
    setrlimit(Resource::Nofile, Rlimit { current: Some(3), maximum: old.maximum }).unwrap();
    let error = bench.fails(Effect::Create { file: FileId(99), path: "one-too-many".into() });
    assert_eq!(error.kind, IoErrorKind::TooManyFiles);
    setrlimit(Resource::Nofile, old).unwrap();
    bench.done(Effect::Create { file: FileId(100), path: "one-too-many".into() });
}

#[test]
fn a_lone_force_runs_in_the_calling_thread_and_covers_what_came_before_it() {
    let mut bench = Bench::new(100);
    let file = bench.create(1, "a");
    bench.disk.set_lone(true);
    bench.done(write(file, 0, b"abc"));
    let force = bench.emit(Effect::Force { file });
    assert_eq!((bench.disk.out, bench.disk.take_completion()), (0, None));
    assert!(!bench.disk.fall_asleep());
    bench.disk.run_deferred();
    assert_eq!(bench.disk.take_completion(), Some((force, Ok(Outcome::Done))));
    // Two forces at the same time run in two threads.
    let other = bench.create(2, "b");
    let forces = [bench.emit(Effect::Force { file }), bench.emit(Effect::Force { file: other })];
    assert_eq!(bench.disk.out, 2);
    for force in forces {
        bench.wait(force).unwrap();
    }
}

#[test]
fn a_range_to_send_outlives_its_file() {
    let mut bench = Bench::new(1);
    let file = bench.create(1, "a");
    bench.done(write(file, 0, b"range"));
    bench.done(Effect::Force { file });
    let fd = bench.disk.shared_descriptor(file).unwrap();
    bench.done(Effect::CloseFile { file });
    bench.done(Effect::Remove { path: "a".into() });
    let mut bytes = [0; 5];
    std::fs::File::from(fd.try_clone().unwrap()).read_exact_at(&mut bytes, 0).unwrap();
    assert_eq!(&bytes, b"range");
    bench.disk.warm(7, fd, 0, 5);
    while bench.disk.fall_asleep() {
        bench.wakes.recv_timeout(Duration::from_secs(20)).unwrap();
        bench.disk.collect();
    }
    // The read may have ended before the first call of fall_asleep.
    bench.disk.collect();
    assert_eq!(bench.disk.take_warmed(), [7]);
}

#[test]
fn allocated_space_takes_blocks_and_reads_as_zeros() {
    use std::os::unix::fs::MetadataExt;
    const LENGTH: u64 = 4 * ZEROED_BYTES_MAX;
    let mut bench = Bench::new(100);
    let file = bench.create(1, "0.log");
    bench.done(write(file, 0, b"kept, and a rest"));
    bench.done(Effect::Reserve { file, position: 4, length: LENGTH });
    assert!(bench.content("0.log") == [&b"kept"[..], &vec![0; LENGTH as usize]].concat());
    assert!(std::fs::metadata(bench.dir.path().join("0.log")).unwrap().blocks() * 512 >= LENGTH);
}

#[test]
fn of_many_forces_only_those_of_deleted_files_and_directories_fail() {
    for descriptors in [20, 200] {
        let mut bench = Bench::new(descriptors);
        for number in 0..100 {
            bench.done(Effect::MakeDir { path: format!("{number}") });
            let file = bench.create(number, &format!("{number}/file"));
            bench.done(write(file, 0, b"x"));
        }
        std::fs::remove_dir_all(bench.dir.path().join("90")).unwrap();
        let mut forces = Vec::new();
        for number in 0..100 {
            forces.push((number, bench.emit(Effect::Force { file: FileId(number) })));
            for _ in 0..3 {
                forces.push((number, bench.emit(Effect::ForceDir { dir: format!("{number}") })));
            }
        }
        for (number, force) in forces {
            assert_eq!(bench.wait(force).is_err(), number == 90, "{number}");
        }
    }
}

#[test]
fn a_file_that_is_not_used_for_a_period_is_forced_and_loses_its_descriptor() {
    let mut bench = Bench::new(100);
    let [forced, unforced, busy, nameless] = [1, 2, 3, 4].map(|number| bench.create(number, &format!("{number}")));
    for file in [forced, unforced, busy, nameless] {
        bench.done(write(file, 0, b"x"));
    }
    bench.done(Effect::Force { file: forced });
    bench.done(Effect::Remove { path: "4".into() });
    bench.disk.close_unused(0);
    bench.done(write(busy, 1, b"y"));
    bench.disk.close_unused(unused::PERIOD_NS - 1);
    assert_eq!(bench.disk.descriptors.open, 4);
    bench.disk.close_unused(unused::PERIOD_NS);
    assert!(bench.disk.files[&unforced].fd.is_some(), "it is not forced yet");
    while bench.disk.out > 0 {
        bench.disk.collect();
    }
    let open = BTreeSet::from_iter(bench.disk.files.iter().filter(|(_, file)| file.fd.is_some()).map(|(id, _)| *id));
    assert_eq!(open, BTreeSet::from([busy, nameless]));
    assert_eq!(bench.disk.files[&unforced].forced, 1);
    for file in [forced, unforced, nameless] {
        assert_eq!(bench.done(read(file, 0, 10)), Outcome::Read(Bytes::from_static(b"x")));
    }
}

#[test]
fn the_error_of_forcing_an_unused_file_reaches_the_brokers_next_force() {
    for waits_already in [false, true] {
        let mut bench = Bench::new(100);
        let file = bench.create(1, "a");
        bench.done(write(file, 0, b"x"));
        // The file is intact. So, as after an error of the device, a second force would succeed.
        bench.disk.change(file, |file| file.forcing = true);
        let waiting = waits_already.then(|| bench.emit(Effect::Force { file }));
        bench.disk.end_unused_force(file, 1, Err(failure("fdatasync", "a", Errno::IO)));
        let force = waiting.unwrap_or_else(|| bench.emit(Effect::Force { file }));
        assert!(bench.wait(force).is_err(), "{waits_already}");
        assert_eq!(bench.disk.take_failed_force().is_some(), !waits_already);
    }
}

#[test]
fn p10_a_failed_force_that_makes_room_is_told_unless_the_file_was_removed() {
    for (errno, is_told) in [(Errno::IO, true), (Errno::NOSPC, true), (Errno::NOENT, false)] {
        let mut bench = Bench::new(1);
        bench.disk.close_unused_with(None, Arc::new(move |_, _| Err(errno)));
        let file = bench.create(1, "a");
        bench.done(write(file, 0, b"x"));
        bench.create(2, "b");
        bench.done(Effect::CloseFile { file });
        assert_eq!(bench.disk.take_failed_force().map(|failed| failed.path), is_told.then(|| "a".into()));
    }
}

#[test]
fn a_burst_of_work_on_names_completes_whatever_its_size() {
    for (is_starting, count) in [(false, 5), (false, 17), (false, 100), (true, 3), (true, 9), (true, 100)] {
        let mut bench = Bench::new(1000);
        for number in 0..count {
            bench.done(Effect::MakeDir { path: format!("d{number}") });
        }
        if is_starting {
            bench.disk.starting();
        }
        let mut created = Vec::new();
        for number in 0..count {
            // This fails at once, so the disk has completions that were not taken.
            bench.emit(Effect::CloseFile { file: FileId(u64::MAX) });
            created.push(bench.emit(Effect::Create { file: FileId(number), path: format!("d{number}/f") }));
        }
        for (number, id) in created.into_iter().enumerate() {
            bench.wait(id).unwrap();
            assert_eq!(bench.content(&format!("d{number}/f")), b"");
        }
    }
}

#[test]
fn a_large_read_keeps_its_file_open_until_it_is_back_with_or_without_its_bytes() {
    for is_cached in [true, false] {
        read_in_another_thread(is_cached);
    }
}

fn read_in_another_thread(is_cached: bool) {
    let mut bench = Bench::new(100);
    let file = bench.create(1, "a");
    let content = vec![7; LARGE_READ_BYTES as usize];
    bench.done(write(file, 0, &content));
    bench.disk.hand_off_large_reads(true);
    let large = bench.emit(read(file, 0, LARGE_READ_BYTES));
    assert_eq!(bench.done(read(file, 0, 1)), Outcome::Read(vec![7].into()));
    bench.done(Effect::Remove { path: "a".into() });
    let close = bench.emit(Effect::CloseFile { file });
    let taken = bench.disk.take_large_read().unwrap();
    assert!(!bench.completed.contains_key(&large) && !bench.disk.has_completions());
    bench.disk.end_large_read(if is_cached { taken.try_cached() } else { taken });
    bench.wait(close).unwrap();
    assert_eq!(bench.completed[&large], Ok(Outcome::Read(content.into())));
    assert_eq!(bench.disk.descriptors.open, 0);
}
