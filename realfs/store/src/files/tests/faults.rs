//! Stores that lose objects, and machines with wrong clocks (P18, P19).

use super::*;
use crate::clock::WriterClock;
use slatedb::Db;
use slatedb::config::{FlushOptions, FlushType};
use std::fs;
use std::path::{Path, PathBuf};

const LOG: FileId = FileId(1);

fn long_content() -> Vec<u8> {
    (0..2 * PIECE + 100).map(|at| (at % 251) as u8).collect()
}

/// Claims a store, and puts a long and a short file there.
fn fill(process: &mut Process) {
    process.claim();
    for (file, path, content) in [(LOG, "long", long_content()), (FileId(2), "short", b"short".to_vec())] {
        process.done(Effect::Create { file, path: path.into() });
        process.done(write(file, 0, content));
        process.done(Effect::Force { file });
    }
}

fn filled() -> (tempfile::TempDir, PathBuf, Process) {
    let dir = tempfile::tempdir().unwrap();
    let mut process = Process::new(&address(&dir));
    fill(&mut process);
    let root = dir.path().join("copy");
    (dir, root, process)
}

fn eventually<T>(mut attempt: impl FnMut() -> Option<T>) -> T {
    let begun = Instant::now();
    loop {
        if let Some(found) = attempt() {
            return found;
        }
        assert!(begun.elapsed() < Duration::from_secs(60));
        std::thread::sleep(Duration::from_millis(20));
    }
}

fn entries(dir: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> = fs::read_dir(dir).into_iter().flatten().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

/// Works on the database itself, with a clock that is so far ahead, and ends like a process that is killed.
fn with_database(dir: &tempfile::TempDir, ahead_ms: i64, work: impl AsyncFnOnce(&Db)) {
    let place = place::parse(&address(dir)).unwrap();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let clock = Arc::new(WriterClock::new(Arc::new(slatedb_common::DefaultSystemClock::new())));
        clock.advance_to(chrono::Utc::now().timestamp_millis() + ahead_ms, Duration::ZERO);
        let db = Db::builder(place.prefix, place.objects).with_system_clock(clock).build().await.unwrap();
        work(&db).await;
        db.flush().await.unwrap();
    });
}

async fn make_table(db: &Db) {
    db.flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await.unwrap();
}

#[test]
fn reading_creates_nothing_and_only_foreign_files_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let mut process = Process::new(&address(&dir));
    assert_eq!(process.run(Effect::Open { file: LOG, path: "a".into() }).unwrap_err().kind, IoErrorKind::NotFound);
    assert!(entries(dir.path()).is_empty());
    for name in ["lost+found", "content", "photos"] {
        fs::create_dir_all(dir.path().join("copy").join(name)).unwrap();
    }
    fs::write(dir.path().join("copy/content/index.html"), "mine").unwrap();
    assert!(process.run(Effect::List { dir: String::new() }).unwrap_err().detail.contains("`photos`"));
    fs::remove_dir(dir.path().join("copy/photos")).unwrap();
    fill(&mut process);
    assert!(dir.path().join("copy/content/index.html").exists());
}

#[test]
fn a_probe_leaves_nothing_and_creates_no_directory_in_an_empty_mount_point() {
    let dir = tempfile::tempdir().unwrap();
    let (place, runtime) = (place::parse(&address(&dir)).unwrap(), tokio::runtime::Runtime::new().unwrap());
    assert!(runtime.block_on(crate::probe::write(&place)).unwrap_err().detail.contains("mount or create it"));
    assert!(entries(dir.path()).is_empty());
    fs::create_dir(dir.path().join("copy")).unwrap();
    assert_eq!(runtime.block_on(crate::probe::write(&place)), Ok(()));
    assert!(entries(&dir.path().join("copy")).is_empty());
}

#[test]
fn a_store_that_loses_its_database_fails_reads_as_empty_and_can_be_made_again() {
    for (lost, is_busy) in ["", "manifest", "wal", "compacted"].into_iter().flat_map(|at| [(at, false), (at, true)]) {
        let (dir, root, first) = filled();
        drop(first);
        with_database(&dir, 0, make_table);
        let mut process = Process::new(&address(&dir));
        process.claim();
        process.done(Effect::Create { file: LOG, path: "more".into() });
        process.done(Effect::Force { file: LOG });
        fs::rename(root.join(lost), dir.path().join("away")).unwrap();
        let mut effects = Vec::from_iter(is_busy.then(|| write(LOG, 0, "x")));
        effects.push(Effect::Force { file: LOG });
        let error = eventually(|| process.run(Effect::Together { effects: effects.clone() }).err());
        assert!(error.kind == IoErrorKind::Other && error.detail.contains("emptied"), "{lost}: {error}");
        assert_eq!(root.exists(), !lost.is_empty(), "nothing is written to an empty mount point");
        assert!(process.names("").is_empty() && Process::new(&address(&dir)).names("").is_empty(), "{lost}");
        assert_eq!(process.run(Effect::MakeDir { path: "a".into() }), Err(error));
        fill(&mut process);
        let mut next = Process::new(&address(&dir));
        next.claim();
        assert_eq!(next.names(""), ["long", "short"]);
        assert_eq!(next.content("long"), long_content());
    }
}

#[test]
fn a_store_without_the_end_of_its_log_is_not_taken_for_an_older_one() {
    let (dir, root, mut process) = filled();
    fs::remove_file(entries(&root.join("wal")).last().unwrap()).unwrap();
    eventually(|| process.run(Effect::Force { file: LOG }).err());
    assert!(Process::new(&address(&dir)).names("").is_empty());
    assert!(crate::check(&address(&dir)).unwrap().danger.unwrap().contains("are missing"));
}

#[test]
fn another_store_in_its_place_stays_whole() {
    let ((dir, root, mut process), (_other, other_root, other)) = (filled(), filled());
    drop(other);
    fs::rename(&root, dir.path().join("away")).unwrap();
    fs::rename(other_root, &root).unwrap();
    let effects = vec![write(LOG, 0, "x"), Effect::Force { file: LOG }];
    assert!(process.run(Effect::Together { effects }).unwrap_err().detail.contains("replaced"));
    assert_eq!(Process::new(&address(&dir)).content("long"), long_content());
}

#[test]
fn a_store_that_vanishes_between_a_read_and_the_claim_is_not_made_again() {
    let (dir, root, _first) = filled();
    let mut process = Process::new(&address(&dir));
    process.names("");
    fs::rename(&root, dir.path().join("away")).unwrap();
    assert_eq!(process.run(Effect::Claim).unwrap_err().kind, IoErrorKind::Other);
    assert!(!root.exists());
}

fn compare_all(process: &mut Process) -> bool {
    process.run(Effect::Open { file: LOG, path: "long".into() }).unwrap();
    long_content().chunks(PIECE as usize).zip(0..).all(|(bytes, piece)| {
        let compare = Effect::Compare { file: LOG, position: piece * PIECE, bytes: bytes.to_vec().into() };
        process.run(compare).unwrap() == Outcome::Compared(true)
    })
}

#[test]
fn a_damaged_object_fails_its_reads_and_is_healed_by_the_right_bytes() {
    for damage in ["flip", "flip without checksums", "cut", "remove"] {
        let (dir, root, first) = filled();
        drop(first);
        if damage == "flip without checksums" {
            with_database(&dir, 0, async |db| {
                for key in (0..2 * PIECE / PAGE).map(|page| page_key(1, page)) {
                    db.put(&key, &db.get(&key).await.unwrap().unwrap()[..25]).await.unwrap();
                }
            });
            assert_eq!(Process::new(&address(&dir)).content("long"), long_content());
        }
        let object = &entries(&root.join("content/1"))[0];
        let mut bytes = fs::read(object).unwrap();
        bytes[5000] ^= 1;
        match damage {
            "cut" => fs::write(object, &bytes[..100]).unwrap(),
            "remove" => fs::remove_file(object).unwrap(),
            _ => fs::write(object, bytes).unwrap(),
        }
        let mut process = Process::new(&address(&dir));
        assert_eq!(compare_all(&mut process), damage.starts_with("flip"), "only a read finds a flipped bit");
        let error = process.run(Effect::Read { file: LOG, position: 4990, length: 20 }).unwrap_err();
        assert!(error.kind == IoErrorKind::LostContent && error.detail.contains("content/1"), "{damage}: {error}");
        assert_eq!(process.content("short"), b"short");
        assert!(!compare_all(&mut process), "{damage}");
        process.claim();
        assert!(compare_all(&mut process), "{damage}");
        process.done(Effect::Force { file: LOG });
        assert_eq!(Process::new(&address(&dir)).content("long"), long_content(), "{damage}");
    }
}

#[test]
fn content_that_is_deleted_under_a_claim_ends_it() {
    let (_dir, root, mut process) = filled();
    fs::remove_dir_all(root.join("content")).unwrap();
    let error = eventually(|| process.run(Effect::Force { file: LOG }).err());
    assert!(error.detail.contains("objects with messages are gone"), "{error}");
    assert_eq!(process.content("short"), b"short");
}

#[test]
fn a_store_from_a_machine_whose_clock_was_ahead_can_be_claimed() {
    for (ahead_ms, has_table) in [(120_000, false), (86_400_000, true)] {
        let dir = tempfile::tempdir().unwrap();
        with_database(&dir, ahead_ms, async |db| {
            db.delete(b"x").await.unwrap();
            if has_table {
                make_table(db).await;
            }
        });
        let mut process = Process::new(&address(&dir));
        fill(&mut process);
        // The names of tables have timestamps too.
        eventually(|| {
            process.done(Effect::Together { effects: vec![write(LOG, 0, [0]), Effect::Force { file: LOG }] });
            (entries(&dir.path().join("copy/compacted")).len() > 1 + usize::from(has_table)).then_some(())
        });
        assert_eq!(Process::new(&address(&dir)).content("long"), long_content());
    }
}

#[test]
fn old_manifests_in_a_directory_are_collected_again_and_again() {
    let (_dir, root, mut process) = filled();
    for _ in 0..3 {
        let newest = entries(&root.join("manifest")).pop().unwrap();
        process.claim();
        eventually(|| (!newest.exists()).then_some(()));
    }
}

#[test]
fn an_open_file_keeps_its_content_while_the_broker_removes_it() {
    let (dir, _, mut broker) = filled();
    let mut reader = Process::new(&address(&dir));
    reader.run(Effect::Open { file: LOG, path: "short".into() }).unwrap();
    broker.done(Effect::Remove { path: "short".into() });
    broker.done(Effect::Force { file: LOG });
    assert_eq!(reader.run(Effect::Read { file: LOG, position: 0, length: 9 }), Ok(Outcome::Read("short".into())));
}

/// Flips a bit in each object of this directory that has the content of the short file.
fn flip_short(dir: &Path) {
    for object in entries(dir) {
        let mut bytes = fs::read(&object).unwrap();
        if let Some(at) = bytes.windows(5).rposition(|found| found == b"short") {
            bytes[at] ^= 1;
            fs::write(object, bytes).unwrap();
        }
    }
}

#[test]
fn a_scrub_replaces_a_damaged_log_and_gives_up_a_store_with_a_damaged_table() {
    let (dir, root, mut process) = filled();
    let danger = || crate::check(&address(&dir)).unwrap().danger;
    flip_short(&root.join("wal"));
    assert!(danger().unwrap().contains("is damaged"));
    process.done(Effect::DropCache { file: LOG });
    eventually(|| danger().is_none().then_some(()));
    assert_eq!(Process::new(&address(&dir)).content("short"), b"short");

    let table = entries(&root.join("compacted")).remove(0);
    let mut bytes = fs::read(&table).unwrap();
    bytes[40] ^= 1;
    fs::write(&table, bytes).unwrap();
    assert!(danger().unwrap().contains("is damaged"));
    let error = eventually(|| process.run(Effect::DropCache { file: LOG }).err());
    assert!(error.detail.contains("is damaged"), "{error}");
    assert!(process.names("").is_empty() && table.exists());
    fill(&mut process);
    assert_eq!(danger(), None);
}

#[test]
fn a_write_that_has_to_read_two_pages_is_not_stored_in_part() {
    let (dir, _, mut old) = filled();
    old.done(write(LOG, PAGE - 1, [0xff; 2]));
    // Long enough for the database to store what it has got.
    std::thread::sleep(Duration::from_secs(1));
    let mut new = Process::new(&address(&dir));
    new.claim();
    let written = PAGE as usize - 1..=PAGE as usize;
    let found = &new.content("long")[written.clone()];
    assert!(*found == [0xff; 2] || *found == long_content()[written], "{found:?}");
}
