use super::*;
use crate::{Store, place};
use plimsoll_core::effect::{Completion, Effect, EffectId, IoError, IoErrorKind, Outcome};
use std::sync::mpsc::{Receiver, channel};

mod faults;

/// A process that uses the store.
struct Process {
    store: Store,
    done: Receiver<Completion>,
    next: u64,
}

impl Process {
    fn new(address: &str) -> Process {
        let (tell, done) = channel();
        let send = move |completed: Vec<Completion>| completed.into_iter().for_each(|one| drop(tell.send(one)));
        let store = Store::open(address, send).unwrap();
        Process { store, done, next: 0 }
    }

    fn run(&mut self, effect: Effect) -> Result<Outcome, IoError> {
        self.next += 1;
        self.store.submit(vec![(EffectId(self.next), effect)]);
        let (id, result) = self.done.recv_timeout(Duration::from_secs(60)).unwrap();
        assert_eq!(id, EffectId(self.next));
        result
    }

    fn done(&mut self, effect: Effect) {
        assert_eq!(self.run(effect.clone()).unwrap(), Outcome::Done, "{effect:?}");
    }

    fn claim(&mut self) {
        self.names("");
        self.done(Effect::Claim);
    }

    fn names(&mut self, dir: &str) -> Vec<String> {
        match self.run(Effect::List { dir: dir.into() }).unwrap() {
            Outcome::Listed(entries) => entries.into_iter().map(|entry| entry.name).collect(),
            other => panic!("{other:?}"),
        }
    }

    /// The content of a file.
    fn content(&mut self, path: &str) -> Vec<u8> {
        let file = FileId(1000 + self.next);
        let Outcome::Opened { length } = self.run(Effect::Open { file, path: path.into() }).unwrap() else { panic!() };
        let read = self.run(Effect::Read { file, position: 0, length: length as u32 + 10 }).unwrap();
        self.done(Effect::CloseFile { file });
        let Outcome::Read(bytes) = read else { panic!("{read:?}") };
        assert_eq!(bytes.len() as u64, length);
        bytes.to_vec()
    }
}

fn write(file: FileId, position: u64, bytes: impl Into<Vec<u8>>) -> Effect {
    Effect::Write { file, position, bytes: bytes.into().into() }
}

fn address(dir: &tempfile::TempDir) -> String {
    format!("file://{}/copy", dir.path().display())
}

#[test]
fn p18_a_store_is_in_the_directory_that_its_address_names_whatever_characters_that_has() {
    for name in ["Bücher", "a~b", "a b", "100%", "a%20b", "a#1", "a?b", "[a]{b}*", "日本"] {
        let dir = tempfile::tempdir().unwrap();
        let address = format!("file://{}/{name}", dir.path().display());
        let mut one = Process::new(&address);
        one.claim();
        one.done(Effect::MakeDir { path: "a".into() });
        one.done(Effect::ForceDir { dir: "a".into() });
        assert_eq!(Process::new(&address).names(""), ["a"], "{name}");
        let made = Vec::from_iter(dir.path().read_dir().unwrap().map(|entry| entry.unwrap().file_name()));
        assert_eq!(made, [name]);
        assert_eq!(crate::check(&address).unwrap().danger, None, "{name}");
    }
}

#[test]
fn files_are_as_on_a_disk_and_another_process_finds_them() {
    let dir = tempfile::tempdir().unwrap();
    let mut one = Process::new(&address(&dir));
    assert!(one.names("").is_empty());
    assert!(one.run(Effect::MakeDir { path: "a".into() }).is_err(), "a change needs a claim");
    one.claim();
    one.done(Effect::MakeDir { path: "a".into() });
    assert_eq!(one.run(Effect::MakeDir { path: "a".into() }).unwrap_err().kind, IoErrorKind::Exists);
    let file = FileId(1);
    one.done(Effect::Create { file, path: "a/log".into() });

    // Writes of all sizes, in order and back, zeros and a new length, the same in memory.
    let mut expected = Vec::new();
    let mut put = |one: &mut Process, position: usize, bytes: Vec<u8>| {
        expected.resize(expected.len().max(position + bytes.len()), 0);
        expected[position..position + bytes.len()].copy_from_slice(&bytes);
        one.done(write(file, position as u64, bytes));
    };
    let mut end = 0;
    for (number, length) in [1, 100, 4096, 5000, 70_000, 300_000, 3].into_iter().enumerate() {
        put(&mut one, end, vec![number as u8 + 1; length]);
        end += length;
    }
    // Zeros over content, and behind it.
    put(&mut one, 40_000, vec![0; 10_000]);
    put(&mut one, end, vec![0; 200_000]);
    put(&mut one, 50, vec![77; 10_000]);
    one.done(Effect::Reserve { file, position: 20_000, length: 9_000 });
    expected[20_000..29_000].fill(0);
    one.done(Effect::Reserve { file, position: end as u64, length: 9_000 });
    one.done(Effect::Truncate { file, length: 123_456 });
    expected.truncate(123_456);
    one.done(Effect::Reserve { file, position: 123_456, length: 10_000 });
    expected.resize(133_456, 0);
    assert_eq!(one.content("a/log"), expected);

    let zeros = one.run(Effect::Read { file, position: 126_000, length: 100 }).unwrap();
    assert_eq!(zeros, Outcome::Read(vec![0; 100].into()));

    one.done(Effect::Link { from: "a/log".into(), to: "a/other".into() });
    one.done(Effect::Remove { path: "a/log".into() });
    one.done(Effect::Rename { from: "a".into(), to: "b".into() });
    assert_eq!(one.run(Effect::RemoveDir { path: "b".into() }).unwrap_err().kind, IoErrorKind::Exists);
    one.done(Effect::ForceDir { dir: String::new() });

    let mut two = Process::new(&address(&dir));
    assert_eq!((two.names(""), two.names("b")), (vec!["b".to_owned()], vec!["other".to_owned()]));
    assert_eq!(two.content("b/other"), expected);
}

#[test]
fn long_content_is_in_objects_as_long_as_its_file_exists() {
    let dir = tempfile::tempdir().unwrap();
    let objects = |file: &str| {
        let entries = std::fs::read_dir(dir.path().join("copy/content").join(file));
        entries.map_or(0, Iterator::count)
    };
    let wait_until_gone = |file: &str| {
        let begun = Instant::now();
        while dir.path().join("copy/content").join(file).exists() {
            assert!(begun.elapsed() < Duration::from_secs(20), "{} objects of file {file}", objects(file));
            std::thread::sleep(Duration::from_millis(20));
        }
    };
    let mut one = Process::new(&address(&dir));
    one.claim();
    let mut expected = BTreeMap::new();
    for (number, path) in (1..).zip(["removed", "lost", "kept"]) {
        let file = FileId(number);
        one.done(Effect::Create { file, path: path.into() });
        // A page that is written in part, then whole, and in part again.
        let parts = [(100, 50), (0, 3 << 20), (200, 50), ((3 << 20) - 10, 5000), (1 << 20, 7)];
        let mut content = Vec::new();
        for (position, length) in parts {
            let bytes: Vec<u8> = (0..length).map(|at| (at % 251 + number as usize) as u8 ^ length as u8).collect();
            content.resize(content.len().max(position + length), 0);
            content[position..position + length].copy_from_slice(&bytes);
            one.done(write(file, position as u64, bytes));
        }
        one.done(Effect::Force { file });
        assert_eq!(one.content(path), content);
        expected.insert(path, content);
    }
    assert_eq!([objects("1"), objects("2"), objects("3")], [3, 3, 3]);
    one.done(Effect::Remove { path: "removed".into() });
    one.done(Effect::ForceDir { dir: String::new() });
    assert_eq!(objects("1"), 3, "another machine may be reading it");
    wait_until_gone("1");

    // This process ends before it has removed the objects of the file.
    one.done(Effect::Remove { path: "lost".into() });
    one.done(Effect::ForceDir { dir: String::new() });
    drop(one);
    let mut two = Process::new(&address(&dir));
    two.claim();
    wait_until_gone("2");
    assert_eq!(two.content("kept"), expected["kept"]);
}

#[test]
fn content_is_compared_by_its_hash_or_by_its_bytes() {
    let dir = tempfile::tempdir().unwrap();
    let mut one = Process::new(&address(&dir));
    one.claim();
    let file = FileId(1);
    one.done(Effect::Create { file, path: "log".into() });
    let bytes: Vec<u8> = (0..PIECE * 2 + 1000).map(|n| (n % 251) as u8).collect();
    bytes.chunks(10_000).zip(0..).for_each(|(part, n)| one.done(write(file, n * 10_000, part)));
    one.done(Effect::Force { file });
    let is_same = |one: &mut Process, from: u64, to: u64, changed: bool| {
        let mut part = bytes[from as usize..to as usize].to_vec();
        part[7] ^= u8::from(changed);
        one.run(Effect::Compare { file, position: from, bytes: part.into() }).unwrap() == Outcome::Compared(true)
    };
    for (from, to) in [(0, PIECE), (PIECE, 2 * PIECE), (2 * PIECE, 2 * PIECE + 1000), (0, 100), (5000, 9000)] {
        assert!(is_same(&mut one, from, to, false) && !is_same(&mut one, from, to, true), "{from} to {to}");
    }
    // What was written later counts, although the hash is older.
    one.done(write(file, 50, [0]));
    assert!(!is_same(&mut one, 0, PIECE, false));
}

#[test]
fn who_claims_the_store_shuts_out_the_process_before() {
    let dir = tempfile::tempdir().unwrap();
    let (mut old, mut new, mut late) =
        (Process::new(&address(&dir)), Process::new(&address(&dir)), Process::new(&address(&dir)));
    old.claim();
    old.done(Effect::MakeDir { path: "a".into() });
    old.done(Effect::ForceDir { dir: String::new() });
    late.names("");
    new.claim();
    assert_eq!(new.names(""), ["a"]);
    // The old process finds out with its next force, at the latest.
    let _ = old.run(Effect::MakeDir { path: "b".into() });
    assert_eq!(old.run(Effect::ForceDir { dir: String::new() }).unwrap_err().kind, IoErrorKind::Superseded);
    assert!(old.run(Effect::MakeDir { path: "c".into() }).is_err());
    // Somebody has claimed it since this one has read.
    assert_eq!(late.run(Effect::Claim).unwrap_err().kind, IoErrorKind::Superseded);
    new.done(Effect::MakeDir { path: "d".into() });
    new.done(Effect::ForceDir { dir: String::new() });
    assert_eq!(late.names(""), ["a", "d"]);
}

#[test]
fn a_store_that_cannot_be_reached_is_an_error() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("file");
    std::fs::write(&file, "").unwrap();
    let mut process = Process::new(&format!("file://{}/copy", file.display()));
    assert!(process.run(Effect::List { dir: String::new() }).is_err() || process.run(Effect::Claim).is_err());
    assert!(place::parse("file:///x").is_ok());
}
