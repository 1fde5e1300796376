//! The real program with damaged copies (P20), and with copies that are not what they were (P18).

use plimsoll_tests::broker::{Broker, Connection, injecting_binary, serve};
use plimsoll_tests::contents;
use plimsoll_tests::mount::Mounted;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

const SEGMENT: &str = "topics/orders/log/00000000000000000000.log";
const MESSAGES: usize = 100;

/// A directory with one copy.
struct Site {
    scratch: tempfile::TempDir,
    data: PathBuf,
    copy: String,
}

impl Site {
    /// `scheme`: empty for a directory.
    fn new(scheme: &str) -> Site {
        let scratch = tempfile::tempdir().unwrap();
        let (data, copy) = (scratch.path().join("a"), format!("{scheme}{}/b", scratch.path().display()));
        Site { scratch, data, copy }
    }

    fn filled(self) -> Site {
        let broker = self.start(&[]);
        let mut client = Connection::open(broker.address());
        client.ask("CREATE @orders");
        (0..MESSAGES).for_each(|number| client.send(format!("PUB @orders REPLICATED {number:0100}\n")));
        (0..MESSAGES).for_each(|number| assert_eq!(client.line(), format!("OK {number} REPLICATED")));
        assert!(broker.stop().success());
        self
    }

    fn command(&self, more: &[&str]) -> Command {
        serve(injecting_binary(), &self.data, &[&["--copy", &self.copy, "--segment-bytes", "4KiB"], more].concat())
    }

    fn start(&self, more: &[&str]) -> Broker {
        let broker = Broker::spawn(self.command(more));
        broker.wait_for_line("COPIES ");
        broker
    }

    fn repair(&self, more: &[&str]) -> (Option<i32>, String) {
        let output = run(&[&["repair", self.data.to_str().unwrap()], more].concat());
        (output.status.code(), String::from_utf8(output.stdout).unwrap())
    }

    /// The broker has everything, and so has one that is started from the copy alone.
    fn both_have_everything(&self, broker: Broker) {
        let all: Vec<Vec<u8>> = (0..MESSAGES).map(|number| format!("{number:0100}").into()).collect();
        assert_eq!(broker.read_all("orders"), all);
        assert!(broker.stop().success());
        let mut other = match self.copy.contains("://") {
            true => serve(injecting_binary(), &self.scratch.path().join("c"), &["--from", &self.copy]),
            false => serve(injecting_binary(), Path::new(&self.copy), &[]),
        };
        // It is another machine, which has no note of this one's mounts.
        other.env("XDG_STATE_HOME", self.scratch.path().join("state of the other"));
        assert_eq!(Broker::spawn(other).read_all("orders"), all);
    }

    /// The copy does not count, until the command in the line is run.
    fn waits_for_the_operator(&self) {
        let broker = Broker::spawn(self.command(&["--replicated-wait", "200ms"]));
        let lost = broker.wait_for_line("COPY_LOST ");
        assert!(Connection::open(broker.address()).ask("PUB REPLICATED x").starts_with("ERR NO_COPIES "));
        let command: Vec<&str> = lost.split_once(": plimsoll ").unwrap().1.split(' ').collect();
        assert!(run(&command).status.success(), "{lost}");
        broker.wait_for_line("COPIES ");
        assert_eq!(run(&command).status.code(), Some(5), "it counts once");
        assert!(broker.stop().success());
        self.both_have_everything(self.start(&[]));
    }
}

fn run(args: &[&str]) -> Output {
    Command::new(injecting_binary()).args(args).output().unwrap()
}

fn flip(dir: impl AsRef<Path>, position: usize) -> Vec<u8> {
    let path = dir.as_ref().join(SEGMENT);
    let mut bytes = fs::read(&path).unwrap();
    bytes[position] ^= 1;
    fs::write(path, &bytes).unwrap();
    bytes
}

#[test]
fn p20_damage_is_healed_and_kept_whether_the_start_reads_it_or_not() {
    for scheme in ["", "file://"] {
        for flags in [&["--serve-healthy"][..], &["--check-before-ready", "1", "--scrub-rate", "off"]] {
            let site = Site::new(scheme).filled();
            let damaged = flip(&site.data, 200);
            let broker = site.start(flags);
            broker.wait_for_line(&format!("HEALED file={SEGMENT} kept=damaged/1/{SEGMENT} from={}", site.copy));
            assert_eq!(fs::read(site.data.join("damaged/1").join(SEGMENT)).unwrap(), damaged);
            site.both_have_everything(broker);
        }
    }
}

#[test]
fn p20_a_missing_topic_comes_back() {
    for scheme in ["", "file://"] {
        let site = Site::new(scheme).filled();
        fs::remove_dir_all(site.data.join("topics/orders")).unwrap();
        assert!(site.start(&[]).stop().success());
        // Now the history lists it.
        fs::remove_dir_all(site.data.join("topics/orders")).unwrap();
        assert_eq!(run(&["verify", site.data.to_str().unwrap()]).status.code(), Some(3));
        site.both_have_everything(site.start(&[]));
    }
}

#[test]
fn p20_the_scrub_heals_copies_that_are_each_damaged_in_another_place() {
    let site = Site::new("").filled();
    let broker = site.start(&[]);
    flip(&site.data, 200);
    flip(&site.copy, 900);
    fs::write(Path::new(&site.copy).join("topics/orders/topic.toml"), "x").unwrap();
    fs::remove_file(site.data.join("topics/default/watermark")).unwrap();
    fs::remove_file(site.data.join("topics/orders/log/00000000000000000031.log")).unwrap();
    for expected in ["damaged files that were healed: ", "no damage found"] {
        let scrub = run(&["scrub", "--now", "--address", broker.address()]);
        assert!(scrub.status.success() && scrub.stdout.starts_with(expected.as_bytes()), "{scrub:?}");
    }
    broker.wait_for_line("COPY_HEALED file=topics/orders/topic.toml ");
    site.both_have_everything(broker);
    assert!(run(&["verify", site.data.to_str().unwrap()]).status.success());
}

#[test]
fn p20_repair_finds_the_copy_and_loses_nothing() {
    for scheme in ["", "file://"] {
        let site = Site::new(scheme).filled();
        flip(&site.data, 200);
        let before = contents(site.scratch.path());
        let (code, told) = site.repair(&[]);
        assert!(
            code == Some(3) && told.contains("can be healed") && told.contains("No message would be lost."),
            "{told}"
        );
        assert_eq!(contents(site.scratch.path()), before);
        let (code, told) = site.repair(&["--in-place"]);
        assert!(code == Some(0) && told.contains("No message is lost."), "{told}");
        site.both_have_everything(site.start(&[]));
    }
}

#[test]
fn p7_without_a_whole_copy_the_start_is_refused_and_repair_loses_only_that_record() {
    let site = Site::new("").filled();
    let broker = site.start(&[]);
    flip(&site.data, 200);
    flip(&site.data, 900);
    flip(&site.copy, 201);
    assert_eq!(run(&["scrub", "--now", "--address", broker.address()]).status.code(), Some(3));
    broker.wait_for_line(&format!("HEAL_FAILED file={SEGMENT} reason=no copy that can be read has offset 1 whole"));
    assert!(broker.stop().success());
    let topics = || [contents(&site.data.join("topics")), contents(&Path::new(&site.copy).join("topics"))];
    let before = topics();
    assert_eq!(site.command(&[]).output().unwrap().status.code(), Some(3));
    assert_eq!(topics(), before);
    let (code, told) = site.repair(&["--in-place"]);
    assert!(code == Some(0) && told.contains("Lost: 1 message, 1 of them DURABLE."), "{told}");
    assert!(site.start(&[]).stop().success());
    assert!(run(&["verify", &site.copy]).status.success());
}

#[test]
fn p20_repair_takes_a_record_from_a_backup_and_stops_at_a_wrong_name() {
    let site = Site::new("").filled();
    let backups = site.scratch.path().join("backups").to_str().unwrap().to_owned();
    let broker = site.start(&[]);
    assert!(run(&["backup", &backups, "--address", broker.address()]).status.success());
    assert!(broker.stop().success());
    flip(&site.data, 200);
    flip(&site.copy, 200);
    assert_eq!(site.repair(&["--in-place", "--copy", &format!("{backups}x")]).0, Some(5));
    let (_, advice) = site.repair(&["--copy", &backups]);
    assert!(advice.contains(&format!(" --copy {backups} --in-place ")), "{advice}");
    assert!(site.repair(&["--in-place", "--copy", &backups]).1.contains("No message is lost."));
    site.both_have_everything(site.start(&[]));
}

/// Directories of format 1 have no history, so the repair does not know the copy.
#[test]
fn p20_a_directory_that_was_repaired_alone_still_heals_its_copy() {
    let site = Site::new("").filled();
    for (dir, position) in [(site.data.as_path(), 200), (Path::new(&site.copy), 900)] {
        fs::remove_file(dir.join("topics/.history")).unwrap();
        fs::remove_file(dir.join("topics/.history.spare")).unwrap();
        flip(dir, position);
    }
    assert!(site.repair(&["--in-place"]).1.contains("Lost: 1 message"));
    let broker = Broker::spawn(site.command(&[]));
    broker.wait_for_line("COPY_LEFT_OUT ");
    assert_eq!(Connection::open(broker.address()).ask("SERVEALONE"), "FORCED DURABLE");
    site.both_have_everything(broker);
}

#[test]
fn p18_a_store_that_has_vanished_waits_for_the_operator() {
    let site = Site::new("file://").filled();
    fs::remove_dir_all(site.scratch.path().join("b")).unwrap();
    site.waits_for_the_operator();
}

#[test]
fn p18_a_new_disk_refills_and_an_empty_mount_point_waits_for_the_operator() {
    let (mut site, own_disk) = (Site::new(""), Mounted::tmpfs(64 << 20));
    site.data = own_disk.path().join("a");
    let link = site.scratch.path().join("mount");
    site.copy = link.join("b").to_str().unwrap().into();
    let disks = [Mounted::tmpfs(64 << 20), Mounted::tmpfs(64 << 20)];
    std::os::unix::fs::symlink(disks[0].path(), &link).unwrap();
    let site = site.filled();
    fs::remove_file(&link).unwrap();
    std::os::unix::fs::symlink(disks[1].path(), &link).unwrap();
    assert!(site.start(&[]).stop().success());
    fs::remove_file(&link).unwrap();
    fs::create_dir(&link).unwrap();
    site.waits_for_the_operator();
}

#[test]
fn p18_a_directory_that_is_emptied_under_the_broker_is_made_again() {
    let site = Site::new("").filled();
    let broker = site.start(&[]);
    let lines = broker.lines().len();
    fs::remove_dir_all(Path::new(&site.copy).join("topics")).unwrap();
    broker.wait_for_line_after(lines, "COPIES needed=2 complete=2");
    site.both_have_everything(broker);
}

#[test]
fn a_feature_of_a_newer_version_is_refused_by_name_in_any_copy() {
    let site = Site::new("").filled();
    for name in ["copies.toml", "copies.spare"] {
        let path = Path::new(&site.copy).join(name);
        fs::write(&path, fs::read_to_string(&path).unwrap().replace("\"history\"", "\"history\", \"zstd\"")).unwrap();
    }
    let refused = site.command(&[]).output().unwrap();
    let told = String::from_utf8_lossy(&refused.stdout);
    assert!(refused.status.code() == Some(5) && told.contains("needs the feature zstd"), "{told}");
}
