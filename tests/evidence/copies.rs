//! What is left when a disk is lost, and the data has copies on others.

use crate::durability::{bytes, publish_until_killed};
use crate::rig::{Run, compare, events};
use plimsoll_client::Level;
use plimsoll_tests::broker::{Broker, Connection, binary, injecting_binary, serve};
use plimsoll_tests::mount::Image;
use plimsoll_tests::takeovers::under_load;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use std::{fs, thread};

const DISK_BYTES: u64 = 64 << 20;
/// How many messages are answered before something happens.
const ANSWERED: u64 = 2000;

/// The data directory on a disk.
fn on(disk: &Image) -> PathBuf {
    disk.path().join("data")
}

/// Creates a file with a file system, and mounts it.
fn disk(run: &Run, name: &str) -> Image {
    let at = run.scratch().join(name);
    fs::create_dir_all(&at).expect("a folder");
    Image::ext4(&at, DISK_BYTES)
}

fn start(run: &Run, data: &Path, copies: &[&Path]) -> Broker {
    let copies = copies.iter().flat_map(|copy| ["--copy", copy.to_str().expect("a path of text")]);
    run.broker(data, &copies.collect::<Vec<_>>())
}

/// Publishes at `REPLICATED`, and calls `then` when so many messages are answered. Returns when the broker has ended.
fn publish_until<'a>(broker: &Broker, events: &'a [String], then: impl FnOnce(&AtomicU64)) -> BTreeMap<u64, &'a str> {
    let answered = AtomicU64::new(0);
    thread::scope(|scope| {
        let producer = scope.spawn(|| publish_until_killed(broker, Level::Replicated, events, &answered));
        wait_for(&answered, ANSWERED);
        then(&answered);
        producer.join().expect("a producer").into_iter().collect()
    })
}

fn wait_for(answered: &AtomicU64, number: u64) {
    while answered.load(Ordering::Relaxed) < number {
        thread::sleep(Duration::from_micros(100));
    }
}

/// Counts what is missing or different, and stops the broker.
fn found(run: &Run, broker: Broker, acknowledged: &BTreeMap<u64, &str>) -> String {
    let log = broker.read_all("default");
    let (missing, different) = compare(&log, bytes(acknowledged));
    run.note(format!("acknowledged={} stored={}", acknowledged.len(), log.len()));
    assert!(broker.stop().success());
    format!("{missing} missing, {different} different")
}

/// P18 with a copy.
pub(crate) fn one_of_two(run: &Run) -> String {
    let events = events();
    let (first, second) = (disk(run, "1"), disk(run, "2"));
    let (data, copy) = (on(&first), on(&second));
    let broker = start(run, &data, &[&copy]);
    broker.wait_for_line("COPIES needed=2 complete=2");
    let acknowledged = publish_until(&broker, &events, |_| first.abort());
    let code = broker.wait().code();
    drop(first);
    let broker = start(run, &data, &[&copy]);
    broker.wait_for_line("SERVING_FROM_COPY");
    assert_eq!(Connection::open(broker.address()).ask("SERVEALONE"), "FORCED DURABLE");
    let found = found(run, broker, &acknowledged);
    format!("the broker ends with code {}; at least {ANSWERED} answered REPLICATED: {found}", code.unwrap_or(-1))
}

/// P18 with two copies: a disk is lost and replaced, then another one is lost.
pub(crate) fn two_of_three(run: &Run) -> String {
    let events = events();
    let (first, second, third) = (disk(run, "1"), disk(run, "2"), disk(run, "3"));
    let (data, copy) = (on(&first), on(&second));
    let broker = start(run, &data, &[&copy, &on(&third)]);
    broker.wait_for_line("COPIES needed=2 complete=3");
    let mut acknowledged = publish_until(&broker, &events, |answered| {
        third.abort();
        broker.wait_for_line("COPY_LOST");
        wait_for(answered, answered.load(Ordering::Relaxed) + ANSWERED);
        broker.kill();
    });
    drop(broker);
    drop(third);
    let new = disk(run, "new");
    let broker = start(run, &data, &[&copy, &on(&new)]);
    broker.wait_for_line("COPIES needed=2 complete=3");
    acknowledged.extend(publish_until(&broker, &events, |_| first.abort()));
    broker.wait();
    drop(first);
    let broker = start(run, &data, &[&copy, &on(&new)]);
    let found = found(run, broker, &acknowledged);
    format!("publishing goes on without the third disk; at least {} answered REPLICATED: {found}", 3 * ANSWERED)
}

/// P18 with a disk that does not answer.
pub(crate) fn copy_that_hangs(run: &Run) -> String {
    let events = events();
    let [first, second, third] = ["first", "second", "third"].map(|name| run.scratch().join(name));
    let copies = ["--copy", second.to_str().expect("text"), "--copy", third.to_str().expect("text")];
    let args = [&copies[..], &["--copy-timeout", "500ms"]].concat();
    // While the copy is made, its files are in another folder.
    let broker = run.injected(&first, &args, "hold force 1 of third/topics/default/log/");
    broker.wait_for_line("COPIES needed=2 complete=3");
    let answered = AtomicU64::new(0);
    let acknowledged = thread::scope(|scope| {
        let producer = scope.spawn(|| publish_until_killed(&broker, Level::Replicated, &events, &answered));
        let lost = broker.wait_for_line("COPY_LOST");
        assert!(lost.contains("third") && lost.ends_with("it has not answered for 500 ms"), "{lost}");
        wait_for(&answered, answered.load(Ordering::Relaxed) + ANSWERED);
        broker.kill();
        producer.join().expect("a producer").into_iter().collect()
    });
    drop(broker);
    let broker = start(run, &first, &[&second, &third]);
    let found = found(run, broker, &acknowledged);
    format!("publishing goes on without the third disk; at least {ANSWERED} answered REPLICATED: {found}")
}

/// P18: a copy that was away is not taken for a new one.
pub(crate) fn stale_copy(run: &Run) -> String {
    let events = events();
    let disks = ["1", "2", "3"].map(|name| run.scratch().join(name));
    disks.iter().for_each(|disk| fs::create_dir(disk).expect("a folder"));
    let [first, second, third] = disks.each_ref().map(|disk| disk.join("data"));
    let away = |disk: &Path| disk.with_extension("away");
    let take = |disk: &Path| fs::rename(disk, away(disk)).expect("a folder");
    let bring_back = |disk: &Path| fs::rename(away(disk), disk).expect("a folder");
    let broker = start(run, &first, &[&second, &third]);
    broker.wait_for_line("COPIES needed=2 complete=3");
    let mut acknowledged = publish_until(&broker, &events, |_| broker.kill());
    drop(broker);
    take(&disks[2]);
    let broker = start(run, &first, &[&second, &third]);
    broker.wait_for_line("COPY_LEFT_OUT");
    broker.wait_for_line("COPIES needed=2 complete=2");
    acknowledged.extend(publish_until(&broker, &events, |_| broker.kill()));
    drop(broker);

    bring_back(&disks[2]);
    take(&disks[0]);
    take(&disks[1]);
    let args = ["--copy", second.to_str().expect("text"), "--copy", third.to_str().expect("text")];
    let refused = run.output(serve(binary(), &first, &args), "serve");
    let told = String::from_utf8_lossy(&refused.stdout).into_owned();
    assert!(
        told.contains("1 of 3 copies can be used, and a message that was answered REPLICATED can be in another"),
        "{told}"
    );

    bring_back(&disks[1]);
    let broker = start(run, &first, &[&second, &third]);
    let found = found(run, broker, &acknowledged);
    format!(
        "with the old copy alone the start is refused with code {}; with both: {found}",
        refused.status.code().unwrap_or(-1)
    )
}

/// The address of a store in a directory.
fn store(run: &Run) -> String {
    format!("file://{}/store", run.scratch().display())
}

/// Only the program for tests is built with object stores.
fn with_store(run: &Run, data: &Path, args: &[&str]) -> Broker {
    run.spawn(serve(injecting_binary(), data, args))
}

/// P18 and P19 with machines that are lost, or only slow.
pub(crate) fn takeovers(run: &Run) -> String {
    const ROUNDS: u64 = 10;
    let tally = under_load(1, ROUNDS, run.scratch(), &store(run), |data, args| with_store(run, data, args));
    run.note(format!("{tally:?}"));
    assert!(tally.replicated > ANSWERED, "too few to mean something: {tally:?}");
    format!(
        "{} machines lost, {} brokers superseded, {} started again: of at least {ANSWERED} answered REPLICATED 0 missing, 0 different",
        tally.lost, tally.fenced, tally.restarted
    )
}

/// P19: what a superseded broker has answered DURABLE can be found.
pub(crate) fn superseded(run: &Run) -> String {
    // The old broker may find out before it has a message that nobody else has.
    let late = (0..10).find_map(|attempt| superseded_after_a_publish(run, &run.scratch().join(attempt.to_string())));
    late.expect("ten times it has found out at once")
}

fn superseded_after_a_publish(run: &Run, dir: &Path) -> Option<String> {
    let (old, new, store) = (dir.join("old"), dir.join("new"), format!("file://{}", dir.join("store").display()));
    fs::create_dir(dir).expect("the directory is new");
    let first = with_store(run, &old, &["--copy", &store]);
    first.wait_for_line("COPIES needed=1 complete=2");
    let mut client = run.connect(&first);
    assert_eq!(client.ask("PUB REPLICATED both"), "OK 0 REPLICATED");
    first.pause();
    let second = with_store(run, &new, &["--from", &store]);
    client.send("PUB DURABLE only here");
    first.go_on();
    let reply = client.line();
    if reply.starts_with("ERR HALTED") {
        return None;
    }
    let only_here = first.wait_for_line("ONLY_HERE");
    let code = first.wait().code().unwrap_or(-1);
    let export = ["export", "--data", old.to_str().expect("text"), "--from", "1"];
    let mut command = std::process::Command::new(binary());
    command.args(export);
    let exported = run.output(command, "export");
    let exported = String::from_utf8_lossy(&exported.stdout).into_owned();
    assert!(exported.lines().count() == 1 && exported.contains("only here"), "{exported}");
    let refused = run.output(serve(injecting_binary(), &old, &["--copy", &store]), "serve");
    assert!(String::from_utf8_lossy(&refused.stdout).contains("another broker has taken over"), "{refused:?}");
    let kept = second.read_all("default") == [b"both"];
    assert!(kept && second.stop().success());
    Some(format!(
        "{reply}; `{only_here}`, HALTED, exit {code}; the export has exactly that message; another start of the first broker is refused with code {}",
        refused.status.code().unwrap_or(-1)
    ))
}
