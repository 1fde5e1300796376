//! `config check` and `serve` agree.

use plimsoll_tests::broker::{Broker, binary};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

fn command(dir: &Path, verb: &str, flags: &str) -> Command {
    let mut command = Command::new(binary());
    command.args(verb.split(' ')).args(flags.split(' ')).current_dir(dir).stdin(Stdio::null());
    command.envs([("PLIMSOLL_DATA", "data"), ("PLIMSOLL_LISTEN", "127.0.0.1:0"), ("PLIMSOLL_HTTP", "off")]);
    command
}

#[test]
fn the_check_refuses_what_a_start_refuses_and_writes_nothing() {
    for (flags, cause) in [
        ("--users missing", "cannot read the users in missing"),
        ("--tls-cert file", "--tls-key"),
        ("--tls-cert file --tls-key file", "has no certificate"),
        ("--listen unix:missing/socket", "does not exist"),
        ("--copies-needed 2", "at most 1"),
        ("--data file", "not a directory"),
        ("--data .", "file"),
        ("--copy missing/copy", "parent does not exist"),
        ("--copy ./data", "named twice"),
    ] {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("file"), "text").unwrap();
        let checked = command(dir.path(), "config check", flags).output().unwrap();
        assert_eq!(checked.status.code(), Some(2), "{flags}");
        assert!(String::from_utf8_lossy(&checked.stderr).contains(cause), "{flags}: {checked:?}");
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1, "{flags}");
        assert!(!Broker::launch(command(dir.path(), "serve", flags), None).wait().success(), "{flags}");
    }
}

#[test]
fn the_check_refuses_an_address_that_is_given_twice() {
    let dir = tempfile::tempdir().unwrap();
    for (flags, code) in [
        ("--listen 127.0.0.1:7000 --http 127.0.0.1:7000", 2),
        ("--listen 127.0.0.1:7000 --listen 0.0.0.0:7000 --insecure", 2),
        ("--listen unix:socket --listen unix:./socket", 2),
        ("--listen 127.0.0.1:7000 --listen unix:socket --http 127.0.0.2:7000", 0),
        ("--listen 127.0.0.1:0 --http 127.0.0.1:0", 0),
    ] {
        let checked = command(dir.path(), "config check", flags).output().unwrap();
        assert_eq!(checked.status.code(), Some(code), "{flags}: {checked:?}");
        assert_eq!(String::from_utf8_lossy(&checked.stderr).contains("takes that address"), code == 2, "{checked:?}");
    }
}

#[test]
fn the_check_accepts_the_settings_of_a_running_broker() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::spawn(command(dir.path(), "serve", "--copy copy"));
    let flags = format!("--copy copy --listen {}", broker.address());
    let checked = command(dir.path(), "config check", &flags).output().unwrap();
    assert!(checked.status.success(), "{checked:?}");
}
