//! The real program on a mock of S3 that loses requests, or refuses them to one key. The store's own seeds check
//! how long a lost request takes.

use crate::export::run;
use crate::failover::values;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, lasting_address, serve};
use plimsoll_tests::s3::{Fault, MockS3, STORE};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const CANNOT_WRITE: &str = "the standby can't write to the store";
const LOSSES: [Fault; 3] = [Fault::LoseRequest, Fault::LoseReply, Fault::StallReply];

/// The client for S3 never gives up a request, so only an early repeat can get past one that is lost.
fn broker(s3: &MockS3, data: &Path, args: &[&str]) -> Command {
    let wait = format!("{}s", PATIENCE.as_secs() / 2);
    let args = [args, &["--ballast-bytes", "0", "--replicated-wait", &wait]].concat();
    let mut command = s3.configure(serve(injecting_binary(), data, &args));
    command.env("AWS_TIMEOUT", "1h");
    command
}

#[test]
fn p22_a_lost_put_holds_up_nothing_and_is_no_fence() {
    let (s3, scratch) = (MockS3::start(1000), tempfile::tempdir().unwrap());
    let first = Broker::spawn(broker(&s3, &scratch.path().join("first"), &["--copy", STORE]));
    first.wait_for_line("COPIES needed=1 complete=2");
    let mut producer = Connection::open(first.address());
    for (offset, fault) in LOSSES.into_iter().enumerate() {
        s3.inject("PUT shop/wal/", fault, 1);
        assert_eq!(producer.ask(&format!("PUB REPLICATED {offset}")), format!("OK {offset} REPLICATED"));
        assert_eq!(s3.heal(), 0);
    }
    assert!(!first.lines().iter().any(|line| line.starts_with("COPY_LOST")), "{:?}", first.lines());

    // The claim of the successor meets its own first attempt. It still fences the first broker.
    s3.inject("PUT shop/manifest/", Fault::LoseReply, 1);
    let second = Broker::spawn(broker(&s3, &scratch.path().join("second"), &["--from", STORE]));
    assert_eq!(s3.heal(), 0);
    assert_eq!(values(&second), ["0", "1", "2"]);
    assert_eq!(first.wait().code(), Some(10));
}

#[test]
fn p22_a_takeover_gets_past_each_kind_of_lost_request() {
    let (s3, scratch) = (MockS3::start(1000), tempfile::tempdir().unwrap());
    let first = Broker::spawn(broker(&s3, &scratch.path().join("first"), &["--copy", STORE]));
    first.wait_for_line("COPIES needed=1 complete=2");
    assert_eq!(Connection::open(first.address()).ask("PUB REPLICATED one"), "OK 0 REPLICATED");
    drop(first);
    // A list is a `GET` without a key, and one of the first two. A delete is a `POST`.
    let losses = [
        ("GET ", Fault::LoseRequest),
        ("GET shop/manifest/", Fault::StallReply),
        ("HEAD ", Fault::LoseReply),
        ("POST ", Fault::LoseReply),
    ];
    for (number, (pattern, fault)) in losses.into_iter().enumerate() {
        s3.inject(pattern, fault, 2);
        let next = Broker::spawn(broker(&s3, &scratch.path().join(number.to_string()), &["--from", STORE]));
        assert!(s3.heal() < 2, "{pattern}");
        assert_eq!(values(&next), ["one"]);
    }
}

#[test]
fn a_standby_whose_key_may_not_put_or_delete_is_not_ready_until_it_may() {
    for denied in [&["PUT", "POST"][..], &["POST"]] {
        let (s3, scratch) = (MockS3::start(1000), tempfile::tempdir().unwrap());
        let pair = ["--pair", STORE, "--pair-listen", "127.0.0.1:0"];
        let primary = Broker::spawn(broker(&s3, &scratch.path().join("primary"), &pair));
        s3.deny("weak", denied);
        let mut command = broker(&s3, &scratch.path().join("standby"), &pair);
        command.env("AWS_ACCESS_KEY_ID", "weak");
        let _standby = Broker::launch(command, None);
        let mut lines = 0;
        while !primary.wait_for_line_after(lines, "PAIR_").contains(CANNOT_WRITE) {
            lines += 1;
        }
        let (code, _, error) = run(primary.address(), &["switch-over"], b"");
        assert!(code == 1 && error.contains(CANNOT_WRITE), "{error}");
        assert!(!primary.lines().iter().any(|line| line.starts_with("PAIR_READY ")));
        let probes = s3.keys().iter().filter(|key| key.contains(".probe")).count();
        assert_eq!(probes, usize::from(!denied.contains(&"PUT")));

        s3.deny("weak", &[]);
        primary.wait_for_line("PAIR_READY ");
    }
}

#[test]
fn a_store_that_refuses_deletions_still_counts_and_is_reported() {
    let (s3, data) = (MockS3::start(1000), tempfile::tempdir().unwrap());
    s3.deny("dummy", &["POST"]);
    let broker = Broker::spawn(broker(&s3, data.path(), &["--copy", STORE]));
    let line = broker.wait_for_line("COPY_GROWS ");
    assert!(line.contains("403") && line.contains("s3:DeleteObject"), "{line}");
    assert!(run(broker.address(), &["status"], b"").1.contains("refuses deletions"));
    assert_eq!(Connection::open(broker.address()).ask("PUB REPLICATED one"), "OK 0 REPLICATED");
}

#[test]
fn p22_a_restarted_primary_does_not_wait_for_a_store_that_hangs_once_its_standby_has_linked() {
    let (s3, scratch, link) = (MockS3::start(1000), tempfile::tempdir().unwrap(), lasting_address());
    let pair =
        |data: &str, link: &str| broker(&s3, &scratch.path().join(data), &["--pair", STORE, "--pair-listen", link]);
    let primary = Broker::spawn(pair("primary", &link));
    let _standby = Broker::launch(pair("standby", "127.0.0.1:0"), None);
    primary.wait_for_line("PAIR_READY ");
    assert_eq!(Connection::open(primary.address()).ask("PUB REPLICATED one"), "OK 0 REPLICATED");
    s3.inject("", Fault::Hang, u64::MAX);
    primary.kill();
    primary.wait();
    let begun = Instant::now();
    let restarted = Broker::spawn(pair("primary", &link));
    // It would give up its first request to the store only after so long.
    assert!(begun.elapsed() < Duration::from_secs(30));
    s3.heal();
    assert_eq!(Connection::open(restarted.address()).ask("PUB REPLICATED two"), "OK 1 REPLICATED");
    assert_eq!(values(&restarted), ["one", "two"]);
}
