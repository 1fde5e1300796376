//! A `file://` store has the messages and the password hashes, and so is closed to other users.

use plimsoll_tests::broker::{Broker, Connection, injecting_binary, serve};
use rustix::fs::Mode;
use rustix::process::{geteuid, umask};
use std::fs;
use std::os::unix::fs::{MetadataExt, chown};
use std::path::Path;
use std::process::Command;

/// Returns after a message has reached the store.
fn serve_with_store(dir: &Path, store: &Path) {
    let address = format!("file://{}", store.display());
    let broker = Broker::spawn(serve(injecting_binary(), &dir.join("data"), &["--copy", &address]));
    broker.wait_for_line("COPIES needed=1 complete=2");
    assert!(Connection::open(broker.address()).ask("PUB REPLICATED payload").ends_with(" REPLICATED"));
    assert!(broker.stop().success());
}

fn assert_private_below(folder: &Path, owner: u32) {
    for entry in fs::read_dir(folder).into_iter().flatten() {
        let path = entry.unwrap().path();
        let mode = if path.is_dir() { 0o700 } else { 0o600 };
        assert_eq!((path.metadata().unwrap().uid(), mode_of(&path)), (owner, mode), "{}", path.display());
        assert_private_below(&path, owner);
    }
}

fn mode_of(path: &Path) -> u32 {
    path.metadata().unwrap().mode() & 0o777
}

#[test]
fn a_store_in_a_directory_is_private_and_keeps_its_owner() {
    umask(Mode::from_raw_mode(0o022));
    let dir = tempfile::tempdir().unwrap();
    let (dir, store) = (dir.path(), dir.path().join("store"));
    fs::create_dir(&store).unwrap();
    // Without root, this checks only the modes.
    let owner = if geteuid().is_root() { 4711 } else { geteuid().as_raw() };
    chown(&store, Some(owner), None).unwrap();
    serve_with_store(dir, &store);
    assert!(store.join("wal").exists());
    assert_private_below(&store, owner);
}

#[test]
fn a_store_that_an_older_version_has_left_open_is_closed() {
    umask(Mode::from_raw_mode(0o022));
    let dir = tempfile::tempdir().unwrap();
    let (dir, store) = (dir.path(), dir.path().join("shared/store"));
    serve_with_store(dir, &store);
    assert_eq!((mode_of(&dir.join("shared")), mode_of(&store)), (0o755, 0o700));
    assert!(Command::new("chmod").args(["-R", "go+rX"]).arg(&store).status().unwrap().success());
    serve_with_store(dir, &store);
    let modes = Vec::from_iter(fs::read_dir(&store).unwrap().map(|entry| mode_of(&entry.unwrap().path())));
    assert!(modes.len() > 2 && modes.iter().all(|mode| *mode == 0o700), "{modes:?}");
}
