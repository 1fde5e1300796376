//! A boot at which the volume is not mounted begins no second history.

use crate::failover::{publish, values};
use plimsoll_tests::broker::{Broker, binary, injecting_binary, lasting_address, serve};
use plimsoll_tests::mount::Mounted;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A machine with a mount point, and a home directory for the notes.
struct Machine {
    root: tempfile::TempDir,
}

/// Unmounts when it is dropped.
struct Bound(PathBuf);

impl Drop for Bound {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
    }
}

fn disk() -> Mounted {
    Mounted::tmpfs(256 << 20)
}

impl Machine {
    fn new() -> Machine {
        let machine = Machine { root: tempfile::tempdir().unwrap() };
        fs::create_dir(machine.volume()).unwrap();
        machine
    }

    fn volume(&self) -> PathBuf {
        self.root.path().join("a volume")
    }

    fn mount(&self, from: &Path) -> Bound {
        assert!(Command::new("mount").arg("--bind").arg(from).arg(self.volume()).status().unwrap().success());
        Bound(self.volume())
    }

    fn notes(&self) -> Vec<PathBuf> {
        let entries = fs::read_dir(self.root.path().join("home/.local/state/plimsoll/mounts"));
        entries.into_iter().flatten().map(|entry| entry.unwrap().path()).collect()
    }

    /// `data` is relative to the mount point.
    fn command(&self, program: &Path, data: &str, flags: &[&str]) -> Command {
        let mut command = serve(program, &self.volume().join(data), &[&["--ballast-bytes", "0"], flags].concat());
        command.env_remove("XDG_STATE_HOME").env("HOME", self.root.path().join("home"));
        command
    }

    /// Starts a broker, and publishes a message. Returns all that it has then.
    fn publish(&self, data: &str, flags: &[&str], value: &str) -> Vec<String> {
        let broker = Broker::spawn(self.command(binary(), data, flags));
        publish(&broker, &[value]);
        let all = values(&broker);
        assert!(broker.stop().success());
        all
    }

    #[track_caller]
    fn assert_refused(&self, data: &str, flags: &[&str]) {
        let broker = Broker::launch(self.command(binary(), data, flags), None);
        let line = broker.wait_for_line("REFUSE_START");
        assert!(line.contains(&format!("at {}, which is not mounted now", self.volume().display())), "{line}");
        assert!(self.notes().iter().any(|note| line.ends_with(note.to_str().unwrap())), "{line}");
        assert_eq!(broker.wait().code(), Some(5));
    }
}

#[test]
fn a_start_without_the_volume_is_refused_until_it_is_back() {
    for data in ["", "data", "below/data"] {
        let (disk, machine) = (disk(), Machine::new());
        if data.contains('/') {
            fs::create_dir(disk.path().join("below")).unwrap();
        }
        let mounted = machine.mount(disk.path());
        machine.publish(data, &[], "one");
        drop(mounted);
        machine.assert_refused(data, &[]);
        assert!(!machine.volume().join("data").exists());
        // So systemd lets a service write to a directory, whether the volume is there or not.
        let for_service = machine.mount(&machine.volume());
        machine.assert_refused(data, &[]);
        drop(for_service);
        let _mounted = machine.mount(disk.path());
        let _for_service = machine.mount(&machine.volume());
        assert_eq!(machine.publish(data, &[], "two"), ["one", "two"]);
    }
}

#[test]
fn old_data_below_the_mount_point_is_served_only_after_the_note_is_removed() {
    let (disk, machine) = (disk(), Machine::new());
    machine.publish("data", &[], "old");
    assert_eq!(machine.notes().len(), 0, "this data is on no volume of its own");
    let mounted = machine.mount(disk.path());
    machine.publish("data", &[], "new");
    drop(mounted);
    machine.assert_refused("data", &[]);
    fs::remove_file(&machine.notes()[0]).unwrap();
    assert_eq!(machine.publish("data", &[], "again"), ["old", "again"]);
}

#[test]
fn a_removed_directory_and_a_new_disk_begin_anew_and_moved_data_goes_on() {
    let ([first, second], machine) = ([disk(), disk()], Machine::new());
    let mounted = machine.mount(first.path());
    machine.publish("data", &[], "one");
    fs::remove_dir_all(machine.volume().join("data")).unwrap();
    assert_eq!(machine.publish("data", &[], "two"), ["two"]);
    drop(mounted);
    let mounted = machine.mount(second.path());
    assert_eq!(machine.publish("data", &[], "three"), ["three"]);
    drop(mounted);

    fs::create_dir(second.path().join("moved")).unwrap();
    fs::rename(second.path().join("data"), second.path().join("moved/data")).unwrap();
    let _mounted = machine.mount(&second.path().join("moved"));
    assert_eq!(machine.publish("data", &[], "four"), ["three", "four"]);

    fs::remove_dir_all(machine.volume().join("data")).unwrap();
    machine.publish("other", &[], "five");
    assert_eq!(machine.notes().len(), 1, "the note of a removed directory is dropped");
}

#[test]
fn a_copy_stands_in_for_a_missing_volume_but_an_empty_one_does_not() {
    let (disk, machine) = (disk(), Machine::new());
    let copies = ["second", "third"].map(|name| machine.root.path().join(name));
    let flags = ["--copy", copies[0].to_str().unwrap(), "--copy", copies[1].to_str().unwrap()];
    let mounted = machine.mount(disk.path());
    let broker = Broker::spawn(machine.command(binary(), "data", &flags));
    publish(&broker, &["--level", "replicated", "one"]);
    broker.wait_for_line("COPIES needed=2 complete=3");
    assert!(broker.stop().success());
    drop(mounted);
    assert_eq!(machine.publish("data", &flags, "two"), ["one", "two"]);
    copies.iter().for_each(|copy| fs::remove_dir_all(copy).unwrap());
    machine.assert_refused("data", &flags);
}

#[test]
fn a_backup_is_refused_while_the_volume_of_the_earlier_ones_is_missing() {
    let (disk, machine) = (disk(), Machine::new());
    let data = machine.root.path().join("data");
    assert!(Broker::start(&data, &["--ballast-bytes", "0"]).stop().success());
    let back_up = || {
        let mut command = Command::new(binary());
        command.arg("backup").arg(machine.volume().join("backups")).arg("--data").arg(&data);
        command.env_remove("XDG_STATE_HOME").env("HOME", machine.root.path().join("home")).output().unwrap()
    };
    let mounted = machine.mount(disk.path());
    assert!(back_up().status.success());
    drop(mounted);
    let refused = back_up();
    assert!(String::from_utf8_lossy(&refused.stderr).contains("which is not mounted now"), "{refused:?}");
    assert_eq!((refused.status.code(), machine.volume().join("backups").exists()), (Some(5), false));
    let _mounted = machine.mount(disk.path());
    assert!(back_up().status.success());
    assert!(disk.path().join("backups/000002").is_dir());
}

#[test]
fn a_read_only_home_is_no_obstacle() {
    let (disk, machine) = (disk(), Machine::new());
    let (_mounted, home) = (machine.mount(disk.path()), Mounted::read_only(machine.root.path()));
    let mut command = machine.command(binary(), "data", &[]);
    command.env("HOME", home.path());
    let lines = Broker::spawn(command).lines();
    assert!(!lines.concat().contains("XDG_STATE_HOME"), "{lines:?}");
}

#[test]
fn a_machine_of_a_pair_joins_without_its_volume_but_begins_no_new_broker() {
    let (disk, machine) = (disk(), Machine::new());
    let (store, address) = (machine.root.path().join("store"), lasting_address());
    let url = format!("file://{}", store.display());
    let launch = |data: &str, address: &str| {
        let flags = ["--pair", &url, "--pair-listen", "127.0.0.1:0", "--listen", address];
        Broker::launch(machine.command(injecting_binary(), data, &flags), None)
    };
    let mounted = machine.mount(disk.path());
    let mut first = launch("data", &address);
    first.wait_until_ready();
    publish(&first, &["--level", "replicated", "one"]);
    assert!(first.stop().success());
    drop(mounted);

    let away = machine.root.path().join("away");
    fs::rename(&store, &away).unwrap();
    let waiting = launch("data", &address);
    assert!(waiting.wait_for_line(&format!("WARN {}", machine.volume().display())).contains("not mounted now"));
    assert!(waiting.wait_for_line("PAIR_NOT_READY").contains("the store is empty"));
    assert!(waiting.stop().success());

    fs::rename(&away, &store).unwrap();
    let mut joined = launch("data", &address);
    joined.wait_for_line("STANDBY");
    joined.ask_to_take_over();
    joined.wait_until_ready();
    assert_eq!(values(&joined), ["one"]);
}
