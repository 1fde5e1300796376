//! Whoever has a backup can't join or read the link of a pair.

use super::Site;
use crate::export::run;
use crate::failover::{publish, values};
use plimsoll_core::format::copies_file::Membership;
use plimsoll_tests::broker::{Broker, Connection};
use std::fs;
use std::path::{Path, PathBuf};

fn key_of_link(data: &Path) -> [u8; 16] {
    Membership::parse(&fs::read(data.join("copies.toml")).unwrap()).unwrap().set
}

/// The files that have half of the key or more in their name or their content, as bytes or as hexadecimal digits.
fn files_with(key: [u8; 16], dir: &Path) -> Vec<PathBuf> {
    let digits = format!("{:032x}", u128::from_be_bytes(key));
    let halves = Vec::from_iter(key.chunks(8).chain(digits.as_bytes().chunks(16)));
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap() {
        let path = entry.unwrap().path();
        let mut bytes = path.to_str().unwrap().as_bytes().to_vec();
        if path.is_dir() {
            found.extend(files_with(key, &path));
        } else {
            bytes.extend(fs::read(&path).unwrap());
        }
        if halves.iter().any(|half| bytes.windows(half.len()).any(|window| window == *half)) {
            found.push(path);
        }
    }
    found
}

#[test]
fn no_backup_has_the_key_of_the_link_and_a_change_of_roles_replaces_it() {
    let site = Site::new();
    let [first, mut second] = site.start();
    publish(&first, &["--level", "replicated", "one"]);
    assert!(Connection::open(first.address()).ask("KAFKARESET @default group 1").starts_with("KAFKARESET"));
    let first_key = key_of_link(&site.data(0));
    assert!(first.stop().success());
    second.wait_until_ready();
    let (data, backups) = (site.data(1), site.scratch.path().join("backups"));
    let key = key_of_link(&data);
    assert_ne!(key[..8], first_key[..8]);

    let back_up =
        |args: &[&str]| run(&site.addresses[1], &[&["backup", backups.to_str().unwrap()], args].concat(), b"");
    assert_eq!(back_up(&[]).0, 0);
    assert!(second.stop().success());
    let (history, of_stopped) = (data.join("topics/.history"), ["--data", data.to_str().unwrap()]);
    assert!(files_with(key, &data.join("topics")).contains(&history));
    assert_eq!(back_up(&of_stopped).0, 0);
    // What a crash or a bad disk leaves of the history is no history, and has the key too.
    let damaged = &fs::read(&history).unwrap()[1..];
    fs::write(data.join("topics/.history.tmp"), damaged).unwrap();
    fs::write(data.join("topics/.history.spare"), damaged).unwrap();
    back_up(&of_stopped);

    assert!(backups.join("000003/topics/.history").exists());
    assert_eq!([files_with(first_key, &backups), files_with(key, &backups)].concat(), [] as [PathBuf; 0]);
    for number in ["000001", "000002"] {
        let (backup, restored) = (backups.join(number), site.scratch.path().join(number));
        let (code, _, error) = run("", &["restore", backup.to_str().unwrap(), restored.to_str().unwrap()], b"");
        assert_eq!(code, 0, "{error}");
        assert_eq!(values(&Broker::start(&restored, &[])), ["one"]);
    }
}
