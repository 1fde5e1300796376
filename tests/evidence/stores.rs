//! What the faults of real object stores do to a broker and its standby (P18, P19). The store is a mock of S3 on loopback.

use crate::rig::Run;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, injecting_binary, serve};
use plimsoll_tests::s3::{Fault, MockS3, STORE};
use std::process::{Command, Output};
use std::thread;
use std::time::{Duration, Instant};

/// So few that most lists have several pages.
const PAGE_KEYS: usize = 3;
const COMPLETE: &str = "COPIES needed=1 complete=2";
const LOG_PUTS: &str = "PUT shop/wal/";
const ALWAYS: u64 = u64::MAX;

fn command(run: &Run, s3: &MockS3, name: &str, args: &[&str]) -> Command {
    s3.configure(serve(injecting_binary(), &run.scratch().join(name), args))
}

/// A broker whose store has the message `0`.
fn replicating(run: &Run) -> (MockS3, Broker) {
    let s3 = MockS3::start(PAGE_KEYS);
    let broker = run.spawn(command(run, &s3, "first", &["--copy", STORE, "--replicated-wait", "500ms"]));
    broker.wait_for_line(COMPLETE);
    assert_eq!(publish(&broker, 0), "REPLICATED");
    (s3, broker)
}

/// Stores a message that is its offset, and waits for the copies. Returns `REPLICATED`, or the code of the error.
fn publish(broker: &Broker, offset: usize) -> String {
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask(&format!("PUB DURABLE {offset}")), format!("OK {offset} DURABLE"));
    client.ask("FORCE REPLICATED").split(' ').nth(1).expect("a level or a code").to_owned()
}

fn assert_has(broker: &Broker, messages: usize) {
    assert_eq!(broker.read_all("default"), Vec::from_iter((0..messages).map(|offset| offset.to_string().into_bytes())));
}

fn doctor(s3: &MockS3) -> Command {
    let mut command = s3.configure(Command::new(injecting_binary()));
    command.args(["doctor", STORE]);
    command
}

/// Checks that a program has said this, and returns its exit code.
fn says(output: &Output, words: &str) -> i32 {
    let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(said.contains(words), "no {words:?} in {said}");
    output.status.code().expect("no signal")
}

fn eventually(what: &str, mut is_true: impl FnMut() -> bool) {
    let begun = Instant::now();
    while !is_true() {
        assert!(begun.elapsed() < PATIENCE, "{what}");
        thread::sleep(Duration::from_millis(100));
    }
}

pub(crate) fn ignores_conditions(run: &Run) -> String {
    let (s3, broker) = replicating(run);
    let good = says(&run.output(doctor(&s3), "doctor"), "the database of a broker");
    s3.inject("PUT", Fault::IgnoreConditions, ALWAYS);
    let named = format!("{STORE} ignores If-None-Match");
    let bad = says(&run.output(doctor(&s3), "doctor"), &named);
    let takeover = says(&run.output(command(run, &s3, "second", &["--from", STORE]), "serve"), &named);
    assert_eq!(publish(&broker, 1), "REPLICATED");
    assert!(broker.stop().success());
    s3.delete("");
    let broker = run.spawn(command(run, &s3, "third", &["--copy", STORE, "--replicated-wait", "100ms"]));
    assert!(broker.wait_for_line("COPY_LOST").contains(&named));
    let level = publish(&broker, 0);
    eventually("the probe is removed", || s3.keys().is_empty());
    format!(
        "`doctor` exits with {good} before and {bad} after; the takeover is refused with code {takeover}, and the old broker goes on; the new one \
         names the store and answers {level}"
    )
}

pub(crate) fn transient_faults(run: &Run) -> String {
    const CONFLICT: Fault = Fault::Refuse(409, "ConditionalRequestConflict");
    let (s3, broker) = replicating(run);
    for (offset, fault) in (1..).zip([CONFLICT, Fault::FailAfterStoring, Fault::Refuse(503, "SlowDown")]) {
        s3.inject(LOG_PUTS, fault, 2);
        assert_eq!((publish(&broker, offset).as_str(), s3.heal()), ("REPLICATED", 0), "{fault:?}");
    }
    s3.inject("", Fault::Hang, ALWAYS);
    let hanging = publish(&broker, 4);
    broker.wait_for_line("COPY_SILENT");
    s3.heal();
    let mut next = 5;
    let mut replicates_again = || {
        eventually("REPLICATED", || {
            next += 1;
            publish(&broker, next - 1) == "REPLICATED"
        });
    };
    replicates_again();
    assert!(!broker.lines().iter().any(|line| line.starts_with("COPY_LOST")));
    s3.inject(LOG_PUTS, Fault::Refuse(412, "PreconditionFailed"), 1);
    replicates_again();
    assert!(broker.wait_for_line("COPY_LOST").contains("no claim of another process"));
    s3.inject("PUT shop/manifest/", CONFLICT, 2);
    assert_has(&run.spawn(command(run, &s3, "second", &["--from", STORE])), next);
    let code = broker.wait().code().expect("no signal");
    format!(
        "REPLICATED in spite of 409, 500 and 503; {hanging} while it hangs; no halt after the 412; the successor has every message, and only then \
         the broker exits with {code}"
    )
}

pub(crate) fn refusals(run: &Run) -> String {
    let (s3, broker) = replicating(run);
    s3.inject("", Fault::Refuse(403, "AccessDenied"), ALWAYS);
    let level = publish(&broker, 1);
    let lost = broker.wait_for_line("COPY_LOST");
    assert!(lost.contains("403") && lost.contains("AWS_ACCESS_KEY_ID"), "{lost}");
    let printed = broker.lines().len();
    s3.heal();
    broker.wait_for_line_after(printed, COMPLETE);
    assert_eq!(publish(&broker, 2), "REPLICATED");
    drop(broker);
    let both = || [doctor(&s3), command(run, &s3, "second", &["--from", STORE])];
    let mut codes = Vec::new();
    for (status, code, cure) in [
        (403, "AccessDenied", "allow s3:ListBucket"),
        (403, "SignatureDoesNotMatch", "are wrong"),
        (400, "ExpiredToken", "has expired"),
        (404, "NoSuchBucket", "create it"),
        (301, "PermanentRedirect", "AWS_REGION"),
    ] {
        s3.inject("", Fault::Refuse(status, code), ALWAYS);
        codes.extend(both().map(|command| says(&run.output(command, code), cure)));
    }
    for (unset, cure) in [("AWS_ALLOW_HTTP", "AWS_ALLOW_HTTP=true"), ("AWS_SECRET_ACCESS_KEY", "set both")] {
        for mut command in both() {
            command.env_remove(unset);
            codes.push(says(&run.output(command, unset), cure));
        }
    }
    codes.dedup();
    format!(
        "{level} and the cause while access is denied, then REPLICATED again; each line names the cure; exit codes {codes:?}"
    )
}

pub(crate) fn emptied(run: &Run) -> String {
    let (s3, broker) = replicating(run);
    s3.delete("");
    let (deleted, mut next) = (Instant::now(), 1);
    eventually("the store stops counting", || {
        // The broker keeps this by its own clock, however slow the machine is.
        let is_late = deleted.elapsed() > Duration::from_secs(20);
        let is_replicated = publish(&broker, next) == "REPLICATED";
        assert!(!(is_late && is_replicated));
        next += 1;
        !is_replicated
    });
    run.note(format!("after {:?}", deleted.elapsed()));
    assert!(broker.wait_for_line("COPY_LOST").contains("emptied"));
    "no REPLICATED later than 20 s after that; `COPY_LOST` says that the store was emptied".into()
}

pub(crate) fn damaged_content(run: &Run) -> String {
    const MESSAGES: usize = 40;
    let [first, second, saved, root] = ["first", "second", "saved", "store"].map(|name| run.scratch().join(name));
    let store = format!("file://{}", root.display());
    // A segment that is copied as a whole goes into an object of its own.
    let broker = run.spawn(serve(injecting_binary(), &first, &[]));
    let mut producer = Connection::open(broker.address());
    for offset in 0..MESSAGES {
        assert_eq!(producer.ask(&format!("PUB DURABLE {offset:020000}")), format!("OK {offset} DURABLE"));
    }
    assert!(broker.stop().success());
    run.spawn(serve(injecting_binary(), &first, &["--copy", &store])).wait_for_line(COMPLETE);
    std::fs::remove_dir_all(first).expect("the directory of the lost machine");
    let object = plimsoll_tests::files(&root.join("content"), "").remove(0);
    let mut bytes = std::fs::read(&object).expect("an object");
    bytes[30_000] ^= 1;
    std::fs::write(object, bytes).expect("an object");

    let code = says(&run.output(serve(injecting_binary(), &second, &["--from", &store]), "serve"), "CORRUPT");
    let program = |verb: &str| {
        let mut command = Command::new(injecting_binary());
        command.arg(verb);
        command
    };
    let (mut repair, mut export) = (program("repair"), program("export"));
    repair.arg(&second).arg("--output").arg(&saved);
    export.arg("--data").arg(&saved);
    run.output(repair, "repair");
    let exported = String::from_utf8_lossy(&run.output(export, "export").stdout).into_owned();
    let kept = (0..MESSAGES).filter(|offset| exported.contains(&format!("{offset:020000}\""))).count();
    format!(
        "the takeover completes, and the start is refused with code {code}; `repair` saves {kept} of {MESSAGES} messages"
    )
}
