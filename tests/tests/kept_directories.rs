//! Every version must be able to open what any released version has written. `tests/data/` holds data directories,
//! copies, object stores, pairs and backups as text, each with requests and the expected replies.
//! `tests/tools/src/bin/keep-directories` writes them when a version is released.

use plimsoll_tests::broker::{Broker, Connection, injecting_binary, run, serve};
use plimsoll_tests::files;
use plimsoll_tests::kept::{BACKUPS, DISKS, Setup, replies, store_in, unpack};
use plimsoll_tests::page::expects;
use std::collections::VecDeque;
use std::fs;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use tempfile::TempDir;

const COPIES: [&str; 4] = ["--copy", DISKS[1], "--copy", DISKS[2]];
const ALL_COPIES: &str = "COPIES needed=2 complete=3";
const WITH_STORE: &str = "COPIES needed=1 complete=2";

#[test]
fn what_each_released_version_has_written_is_read_as_it_was_meant() {
    for kept in kept(&[Setup::Single]) {
        // The first start repairs what a crash has left. The second start reads the result.
        kept.is_whole_alone(".");
        kept.is_whole_alone(".");
    }
}

#[test]
fn kept_copies_go_on_together() {
    for kept in kept(&[Setup::Copies, Setup::LeftBehind, Setup::Healing]) {
        kept.is_whole(DISKS[0], &COPIES, ALL_COPIES);
        kept.is_whole(DISKS[0], &COPIES, ALL_COPIES);
        DISKS.iter().for_each(|data| kept.is_whole_alone(data));
    }
}

#[test]
fn a_kept_heal_that_was_interrupted_is_finished_without_the_copies() {
    for kept in kept(&[Setup::Healing]) {
        kept.lose(DISKS[1]);
        kept.lose(DISKS[2]);
        kept.is_whole(DISKS[0], &[], "READY");
        kept.is_whole_alone(DISKS[0]);
    }
}

#[test]
fn each_kept_copy_is_whole_alone() {
    for (setups, current) in
        [(&[Setup::Copies][..], 3), (&[Setup::LeftBehind], 2), (&[Setup::Store, Setup::TakenOver], 1)]
    {
        for kept in kept(setups) {
            DISKS[..current].iter().for_each(|data| kept.is_whole_alone(data));
        }
    }
}

#[test]
fn the_primary_of_a_kept_pair_is_whole_when_it_has_left_the_pair() {
    for kept in kept(&[Setup::Pair]) {
        let data = kept.root.path().join(DISKS[0]);
        kept.succeeds(&["verify".as_ref(), &data]);
        let broker = Broker::spawn(kept.serve(DISKS[0], &[]));
        let left_out = broker.wait_for_line("COPY_LEFT_OUT directory=file://");
        let (_, command) = left_out.rsplit_once("plimsoll ").expect("it ends with a command");
        kept.succeeds(&Vec::from_iter(command.split(' ').map(Path::new)));
        assert!(broker.stop().success());
        kept.is_whole_alone(DISKS[0]);
    }
}

#[test]
fn kept_copies_replace_a_lost_primary() {
    for kept in kept(&[Setup::Copies, Setup::LeftBehind]) {
        kept.lose(DISKS[0]);
        kept.is_whole(DISKS[0], &COPIES, ALL_COPIES);
        kept.is_whole_alone(DISKS[0]);
    }
}

#[test]
fn a_kept_copy_that_was_left_behind_is_not_taken_for_the_newest() {
    for kept in kept(&[Setup::LeftBehind]) {
        kept.lose(DISKS[0]);
        kept.lose(DISKS[1]);
        kept.is_refused(DISKS[0], &COPIES, "1 of 3 copies");
    }
}

#[test]
fn the_owner_of_a_kept_store_goes_on() {
    for kept in kept(&[Setup::Store, Setup::TakenOver]) {
        let store = store_in(kept.root.path());
        kept.is_whole(DISKS[0], &["--copy", &store], WITH_STORE);
        kept.is_whole("other", &["--from", &store], WITH_STORE);
    }
}

#[test]
fn another_machine_takes_over_from_a_kept_store() {
    for kept in kept(&[Setup::Store, Setup::TakenOver]) {
        let store = store_in(kept.root.path());
        kept.is_whole("other", &["--from", &store], WITH_STORE);
        kept.is_refused(DISKS[0], &["--copy", &store], "another broker has taken over");
        kept.is_whole("other", &["--from", &store], WITH_STORE);
    }
}

#[test]
fn the_owner_of_a_kept_store_gets_a_standby_and_hands_over() {
    kept(&[Setup::Store, Setup::TakenOver]).iter().for_each(|kept| kept.is_handed_over_to("other"));
}

#[test]
fn a_standby_of_a_pair_takes_over_from_a_kept_store() {
    // With direct replication the standby has the last messages. The test of the kept standby covers that.
    let has_all_in_store = |kept: &&Kept| !kept.root.path().join(DISKS[1]).join("relay").exists();
    let all = kept(&[Setup::Store, Setup::TakenOver, Setup::Pair]);
    all.iter().filter(has_all_in_store).for_each(|kept| kept.is_taken_over_by("other"));
}

#[test]
fn a_kept_pair_goes_on_and_hands_over() {
    kept(&[Setup::Pair]).iter().for_each(|kept| kept.is_handed_over_to(DISKS[1]));
}

#[test]
fn the_kept_standby_of_a_pair_takes_over_from_a_lost_primary() {
    kept(&[Setup::Pair]).iter().for_each(|kept| kept.is_taken_over_by(DISKS[1]));
}

#[test]
fn a_kept_directory_that_was_fenced_stays_fenced() {
    for kept in kept(&[Setup::TakenOver]) {
        kept.is_refused(DISKS[1], &["--copy", &store_in(kept.root.path())], "another broker has taken over");
    }
}

#[test]
fn a_kept_backup_is_restored_and_continued() {
    for kept in kept(&[Setup::Backup]) {
        let backups = kept.root.path().join(BACKUPS);
        for name in ["restored", "restored-from-a-new-backup"] {
            let data = kept.root.path().join(name);
            kept.succeeds(&["restore".as_ref(), &backups, &data]);
            kept.is_whole_alone(name);
            kept.succeeds(&["backup".as_ref(), "--data".as_ref(), &data, &backups]);
        }
    }
}

#[test]
fn what_another_broker_has_written_is_noticed() {
    let [one, .., other] = &kept(&[Setup::Single])[..] else { panic!("there are two") };
    assert_ne!(difference(Broker::spawn(one.serve(".", &[])), &other.path), None);
}

/// Kept files, unpacked.
struct Kept {
    path: PathBuf,
    root: TempDir,
}

/// All data directories, and of each other setup every third from the oldest, with the two newest.
/// `tests/long/all samples` tries all.
fn sample(setup: Setup) -> Vec<PathBuf> {
    let mut older = files(&setup.folder(), ".files");
    let newest = older.split_off(older.len() - 2);
    let in_ci = if matches!(setup, Setup::Single) { 1 } else { 3 };
    let step = std::env::var("PLIMSOLL_SAMPLE_STEP").map_or(in_ci, |step| step.parse().expect("a number"));
    older.into_iter().step_by(step).chain(newest).collect()
}

fn kept(setups: &[Setup]) -> Vec<Kept> {
    let unpacked = |path: PathBuf| {
        let root = tempfile::tempdir().unwrap();
        unpack(&fs::read_to_string(&path).unwrap(), root.path());
        Kept { path, root }
    };
    setups.iter().copied().flat_map(sample).map(unpacked).collect()
}

impl Kept {
    /// Only the program for tests is built with object stores.
    fn serve(&self, data: &str, args: &[&str]) -> Command {
        let mut command = serve(injecting_binary(), &self.root.path().join(data), args);
        command.args(["--ballast-bytes", "0"]).current_dir(&self.root);
        command
    }

    fn lose(&self, data: &str) {
        fs::remove_dir_all(self.root.path().join(data)).unwrap();
    }

    fn succeeds(&self, args: &[&Path]) {
        let output = run(args);
        assert!(output.status.success(), "{}: {args:?}: {output:?}", self.path.display());
    }

    fn is_whole_alone(&self, data: &str) {
        self.succeeds(&["verify".as_ref(), &self.root.path().join(data)]);
        self.is_whole(data, &[], "READY");
    }

    /// Starts a broker, waits for this line, and compares the replies.
    fn is_whole(&self, data: &str, args: &[&str], line: &str) {
        println!("{}: serve --data {data} {args:?}", self.path.display());
        let broker = Broker::spawn(self.serve(data, args));
        broker.wait_for_line(line);
        assert_eq!(difference(broker, &self.path), None);
    }

    /// The owner of the store gets this standby, and is stopped.
    fn is_handed_over_to(&self, data: &str) {
        let pair = ["--pair", &store_in(self.root.path())];
        let owner = Broker::spawn(self.serve(DISKS[0], &pair));
        let standby = Broker::launch(self.serve(data, &pair), None);
        owner.wait_for_line("PAIR_READY ");
        assert!(owner.stop().success());
        self.is_whole_after_takeover(standby);
    }

    fn is_taken_over_by(&self, data: &str) {
        let standby = Broker::launch(self.serve(data, &["--pair", &store_in(self.root.path())]), None);
        standby.wait_for_line("STANDBY ");
        standby.ask_to_take_over();
        self.is_whole_after_takeover(standby);
    }

    fn is_whole_after_takeover(&self, mut standby: Broker) {
        standby.wait_until_ready();
        standby.wait_for_line(WITH_STORE);
        assert!(!standby.lines().iter().any(|line| line.starts_with("SET_ASIDE ")), "{:?}", standby.lines());
        assert_eq!(difference(standby, &self.path), None);
    }

    fn is_refused(&self, data: &str, args: &[&str], reason: &str) {
        let mut child = self.serve(data, args).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
        let verdict = lines.find(|line| line.starts_with("READY ") || line.starts_with("REFUSE_START "));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(verdict.as_ref().is_some_and(|line| line.contains(reason)), "{}: {verdict:?}", self.path.display());
    }
}

/// Sends a broker the requests that were saved with its files, and stops it. Returns the first request with another reply.
fn difference(broker: Broker, kept: &Path) -> Option<String> {
    let transcript = fs::read_to_string(kept.with_extension("answers")).unwrap();
    // Release 0.3.0 did not list a Kafka group in the partitions in which it has no commit.
    let listed = "> GROUPS @clicks#0\n< GROUP name=audit committed=1 …\n";
    let corrected = format!("{listed}< GROUP name=kafka%3Astats committed=0 …\n< END 2");
    let transcript = transcript.replace(&format!("{listed}< END 1"), &corrected);
    let mut connection = Connection::open(broker.address());
    let difference = exchanges(&transcript).into_iter().find_map(|(question, expected)| {
        let came = replies(&mut connection, &question);
        let mut missing = expected.clone();
        let is_expected = came.iter().all(|line| expects(&mut missing, line)) && missing.iter().all(|line| line == "…");
        (!is_expected).then(|| format!("{question}\nexpected {expected:#?}\ncame {came:#?}"))
    });
    assert!(broker.stop().success());
    difference
}

/// The requests of a transcript (after `>`), each with the lines of its reply (after `<`).
fn exchanges(transcript: &str) -> Vec<(String, VecDeque<String>)> {
    let mut exchanges: Vec<(String, VecDeque<String>)> = Vec::new();
    for line in transcript.lines() {
        match (line.split_at(2), exchanges.last_mut()) {
            (("< ", received), Some((_, answer))) => answer.push_back(received.to_string()),
            (("> ", sent), Some((question, answer))) if answer.is_empty() => *question += &format!("\n{sent}"),
            (("> ", sent), _) => exchanges.push((sent.to_string(), VecDeque::new())),
            _ => panic!("neither > nor <: {line}"),
        }
    }
    exchanges
}
