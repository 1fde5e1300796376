//! A command under sudo leaves files that the broker's user can still use. Without root, these tests check only the modes.

use plimsoll_tests::broker::{Broker, Connection, binary};
use plimsoll_tests::files;
use rustix::process::{getegid, geteuid};
use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
use std::path::Path;
use std::process::Command;

/// The user and the group of the broker.
fn service() -> (u32, u32) {
    if geteuid().is_root() { (4711, 4712) } else { (geteuid().as_raw(), getegid().as_raw()) }
}

fn give_to_service(path: &Path, mode: u32) {
    chown(path, Some(service().0), Some(service().1)).unwrap();
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

fn assert_owned(path: &Path, file_mode: u32) {
    let found = path.metadata().unwrap();
    let mode = if found.is_dir() { 0o700 } else { file_mode };
    assert_eq!(((found.uid(), found.gid()), found.mode() & 0o777), (service(), mode), "{}", path.display());
    for entry in fs::read_dir(path).into_iter().flatten() {
        assert_owned(&entry.unwrap().path(), file_mode);
    }
}

fn run_in(dir: &Path, args: &str) {
    let script = format!("echo secret | \"$0\" {args}");
    let output = Command::new("sh").args(["-c", &script]).arg(binary()).current_dir(dir).output().unwrap();
    assert!(output.status.success(), "{args}: {output:?}");
}

#[test]
fn the_file_of_users_keeps_its_owner_its_mode_and_its_link() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, users) = (dir.path(), dir.path().join("users"));
    run_in(dir, "user add anna --users users");
    give_to_service(&users, 0o640);
    symlink("users", dir.join("link")).unwrap();
    for args in ["user add ben --users users --publish @orders", "user remove anna --users link"] {
        run_in(dir, args);
        assert_owned(&users, 0o640);
    }
    let text = fs::read_to_string(users).unwrap();
    assert!(text.starts_with("ben ") && text.ends_with(" publish=orders\n"), "{text}");
}

#[test]
fn commands_on_a_data_directory_keep_its_owner() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, data) = (dir.path(), dir.path().join("data"));
    for name in ["data", "backups", "restored"] {
        fs::create_dir(dir.join(name)).unwrap();
        give_to_service(&dir.join(name), 0o700);
    }
    let broker = Broker::start(&data, &[]);
    assert_eq!(Connection::open(broker.address()).ask("PUB DURABLE payload"), "OK 0 DURABLE");
    assert!(broker.stop().success());
    run_in(dir, "backup --data data backups");
    run_in(dir, "restore backups restored");
    fs::write(dir.join("export"), "").unwrap();
    give_to_service(&dir.join("export"), 0o600);
    run_in(dir, "export --data data --output export");

    let segment = files(&data, ".log").remove(0);
    let mut bytes = fs::read(&segment).unwrap();
    let position = bytes.windows(7).position(|window| window == b"payload").unwrap();
    bytes[position] ^= 1;
    fs::write(segment, bytes).unwrap();
    run_in(dir, "repair data --output repaired");
    run_in(dir, "repair data --in-place");
    assert!(data.join("damaged").exists());
    for name in ["data", "backups", "restored", "export", "repaired"] {
        assert_owned(&dir.join(name), 0o600);
    }
}
