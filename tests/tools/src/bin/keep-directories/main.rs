//! Saves data directories of a released version. `tests/tests/kept_directories.rs` opens them with every later version.
//!
//! `./tests/exec keep-directories <the released program, with the feature store> [<a name other than its version>]`
//!
//! It writes to `tests/data/` what a broker leaves when it is stopped or killed: alone, with copies, with an object
//! store, in a pair, and its backups. They contain everything that the format has. Next to each one it writes requests,
//! and the replies of the released program after a restart.

mod kafka;
mod provisioned;

use kafka::Kafka;
use plimsoll_tests::broker::{Broker, Connection, PATIENCE, serve};
use plimsoll_tests::files;
use plimsoll_tests::kept::{BACKUPS, DISKS, Setup, pack, replies, store_in, unpack};
use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// Requests whose replies are the same before and after the end of the broker. The ids of removed messages are still
/// known (P16).
const LASTING: [&str; 44] = [
    "READ 0 100 META",
    "SETTINGS @orders",
    "READ @orders 0 100 META",
    "GROUPS @orders",
    "PUBN @orders DURABLE 5 id=17:0\nagain",
    "PUBN @orders DURABLE 5 id=17:29\nagain",
    "PUBN @orders DURABLE 5 id=18:7\nagain",
    "SETTINGS @jobs",
    "READ @jobs 0 100 META",
    "SETTINGS @jobs.dead",
    "READ @jobs.dead 0 100 META",
    "SETTINGS @telemetry",
    "FIND @orders time=0",
    "SETTINGS @race:france",
    "READ @race:france 0 100 META",
    "PUBN @race:france DURABLE 5 id=lap-1\nagain",
    "READ @clicks#0 0 100 META",
    "READ @clicks#2 0 100 META",
    "SETTINGS @prices",
    "READ @prices 0 1 META",
    "READ @prices 41 100 META",
    "CONFIGURE @mails send",
    "WAITING @mails send scheduled",
    "FAILED @mails send 0 10",
    "CONFIGURE @reports render",
    "WAITING @reports render due",
    "JOB @reports 0",
    "JOB @reports 1",
    "READ @invoices 0 100 META",
    "GROUPS @clicks#0",
    "GROUPS @clicks#2",
    "READ @codecs 0 100 META",
    "SETTINGS @table",
    "READ @table 0 100 META",
    "READ @sparse 0 100 META",
    "READ @ledger 0 4 META",
    "WAITING @labels#0 print due",
    "READ @labels.dead 0 10 META",
    "FAILED @labels#1 print 0 10",
    "SETTINGS @urgent",
    "CONFIGURE @urgent#1 call",
    "READ @urgent#1 0 100 META",
    "READ @urgent#0 0 100 META",
    "SCHEDULES @urgent",
];
/// Requests whose replies change with the end of the broker: leases end, and written messages become durable.
const CHANGED: [&str; 4] = ["QUEUES @jobs", "PENDING @jobs laundry", "READ @telemetry 0 100 META", "TOPICS"];
/// The same for copies and backups, which may or may not have the messages that were never forced.
const CHANGED_IN_COPIES: [&str; 3] = ["QUEUES @jobs", "PENDING @jobs laundry", "READ @telemetry 0 1 META"];

fn main() {
    let binary =
        fs::canonicalize(std::env::args().nth(1).expect("the path of the released program")).expect("it is there");
    let version = Command::new(&binary).arg("-V").output().expect("it runs").stdout;
    let version = String::from_utf8(version).expect("text").trim().replace("plimsoll ", "");
    let version = std::env::args().nth(2).unwrap_or(version);
    for (setup, end) in [
        (Setup::Single, "stopped"),
        (Setup::Single, "killed"),
        (Setup::Copies, "stopped"),
        (Setup::Copies, "killed"),
        (Setup::LeftBehind, "killed"),
        (Setup::Healing, "killed"),
        (Setup::Store, "stopped"),
        (Setup::Store, "killed"),
        (Setup::TakenOver, "killed"),
        (Setup::Pair, "stopped"),
        (Setup::Pair, "killed"),
        (Setup::Backup, "running"),
    ] {
        let (directory, answers) = make(&binary, setup, end == "killed");
        let path = setup.folder().join(format!("{version}-{end}.files"));
        println!("{}: {} bytes", path.display(), directory.len());
        fs::create_dir_all(path.parent().expect("a folder")).expect("a folder");
        fs::write(&path, directory).expect("the directory is kept");
        fs::write(path.with_extension("answers"), answers).expect("the answers are kept");
    }
    let path = plimsoll_tests::workspace().join(format!("tests/data/provisioned/{version}-stopped.files"));
    fs::write(path, provisioned::make(&binary)).expect("the directory is kept");
}

/// Creates a data directory. Returns it as text, and the requests with their replies.
fn make(binary: &Path, setup: Setup, is_killed: bool) -> (String, String) {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let (root, away) = (scratch.path().join("kept"), scratch.path().join("away"));
    let store = store_in(&root);
    let (disks, copies) = match setup {
        Setup::Single => (0, vec![]),
        Setup::Backup => (1, vec![]),
        Setup::Copies | Setup::LeftBehind | Setup::Healing => (3, vec!["--copy", DISKS[1], "--copy", DISKS[2]]),
        Setup::Store => (1, vec!["--copy", &store]),
        Setup::TakenOver => (2, vec!["--copy", &store]),
        // A kill leaves a relay log behind.
        Setup::Pair if is_killed => (2, vec!["--pair", &store, "--replicate=direct"]),
        Setup::Pair => (2, vec!["--pair", &store, "--replicate=store"]),
    };
    let disk = |n: usize| root.join(DISKS[n]).parent().expect("a disk").to_owned();
    fs::create_dir(&root).expect("a folder");
    (0..disks).for_each(|n| fs::create_dir(disk(n)).expect("a folder"));
    let primary = if setup == Setup::Single { "." } else { DISKS[0] };
    let data = root.join(primary);
    // The broker forces only what a request asks for.
    let command = |data: &Path, copies: &[&str], args: &[&str]| {
        let always = ["--ballast-bytes", "0", "--idle-anchor", "1h", "--max-delay", "36525d"];
        let mut command = serve(binary, data, &[&always, copies, args].concat());
        command.current_dir(&root);
        command
    };
    let start = |data: &Path, copies: &[&str], args: &[&str]| {
        let broker = Broker::spawn(command(data, copies, args));
        match copies.len() / 2 {
            0 => {}
            1 => drop(broker.wait_for_line("COPIES needed=1 complete=2")),
            _ => drop(broker.wait_for_line(&format!("COPIES needed=2 complete={}", if away.exists() { 2 } else { 3 }))),
        }
        let connection = Connection::open(broker.address());
        (broker, connection)
    };
    let back_up = |broker: &Broker| {
        if setup == Setup::Backup {
            let args = ["backup", "--address", broker.address(), BACKUPS];
            assert!(Command::new(binary).args(args).current_dir(&root).status().expect("it runs").success());
        }
    };

    // A segment that is large enough for an index, and padding.
    let first = if matches!(setup, Setup::TakenOver | Setup::Pair) { root.join(DISKS[1]) } else { data.clone() };
    let (broker, mut client) = start(&first, &copies, &["--segment-bytes", "128KiB", "--pad-forces", "512"]);
    say(&mut client, &format!("PUBN DURABLE 65500 key=large\n{}", ".".repeat(65500)));
    say(&mut client, "PUB DURABLE small");
    back_up(&broker);
    let small = ["--segment-bytes", "1KiB", "--journal-bytes", "512"];
    let stand_by = |data: &Path, primary: &Broker| {
        let lines = primary.lines().len();
        let standby = Broker::launch(command(data, &copies, &small), None);
        primary.wait_for_line_after(lines, "PAIR_READY ");
        standby
    };
    let successor = (setup == Setup::Pair).then(|| stand_by(&data, &broker));
    assert!(broker.stop().success());

    if setup == Setup::LeftBehind {
        fs::rename(disk(2), &away).expect("a folder");
    }
    let copies = if setup == Setup::TakenOver { vec!["--from", &store] } else { copies.clone() };
    let (broker, mut client) = match successor {
        Some(mut successor) => {
            successor.wait_until_ready();
            successor.wait_for_line("COPIES needed=1 complete=2");
            let connection = Connection::open(successor.address());
            (successor, connection)
        }
        None => start(&data, &copies, &small),
    };
    say(&mut client, "PUBN DURABLE 27 h.bytes=%00%FF h.empty=\ntwo lines, and a zero\nbyte\0");
    write_orders(&mut client);
    write_jobs(&mut client);
    say(
        &mut client,
        "CREATE @telemetry flush-interval-ms=3600000 flush-messages=1000 retain-ms=3000000000000 retain-bytes=1000000000000 \
         retain-consumed=yes roll-ms=3000000000000 capacity-bytes=2000000000000 on-full=drop-oldest dedup-sequences=7 \
         dedup-ms=3000000000000 pack-below-percent=25 max-deliveries=9",
    );
    let standby = (setup == Setup::Pair).then(|| stand_by(&first, &broker));
    write_streams(&mut client);
    let kafka = Kafka(broker.address());
    write_as_kafka(&mut client, &kafka);
    let mut lasting = Vec::from(LASTING.map(String::from));
    lasting.extend(kafka::lasting_questions());
    let about_members = kafka.join_groups();
    // A takeover or a restore ends the memberships.
    if setup == Setup::Single {
        lasting.extend(about_members);
    }
    write_mails(&mut client);
    write_reports(&mut client);
    write_urgent(&mut client);
    write_transaction(&mut client);
    let before = answers(&mut client, &lasting);
    if setup != Setup::Single {
        let level = if copies.is_empty() { "DURABLE" } else { "REPLICATED" };
        assert_eq!(client.ask(&format!("PUB @telemetry {level} in every copy")), format!("OK 0 {level}"));
    }
    say(&mut client, "PUB @telemetry WRITTEN never forced");
    say(&mut client, "PUB @telemetry WRITTEN never forced, and torn by a power loss");
    back_up(&broker);
    // The standby ends first, or it would take over.
    match standby {
        Some(standby) if !is_killed => assert!(standby.stop().success()),
        standby => drop(standby),
    }
    if is_killed {
        broker.kill();
        drop(broker);
        tear(&data.join("topics/telemetry/log"));
        tear(&data.join("topics/invoices/log"));
    } else {
        assert!(broker.stop().success());
    }

    match setup {
        Setup::LeftBehind => fs::rename(&away, disk(2)).expect("a folder"),
        Setup::Backup => fs::remove_dir_all(disk(0)).expect("a folder"),
        Setup::Healing => interrupt_heal(&root, || command(&data, &copies, &[])),
        _ => {}
    }
    let directory = pack(&root);
    let features = [
        "record-batches",
        "gapped-batches",
        "kafka-transactions",
        "queue-resets",
        "kafka-configs",
        "compact-max-lag-ms",
        "id-texts",
        "schedules",
        "priorities",
        "queue-concurrency",
        "queue-rate",
    ];
    for feature in features {
        assert!(directory.contains(&format!("\"{feature}\"")), "the feature {feature} is not listed");
    }
    for part in [".index\n", "/producers\n", "/billing.offset\n", "/queue.toml\n", "/.commit/"] {
        let is_left_out = setup == Setup::Backup && [".index\n", "/.commit/"].contains(&part);
        assert!(directory.contains(part) || is_left_out, "there is no {part}");
    }
    let opened = scratch.path().join("opened");
    unpack(&directory, &opened);
    let opened = if setup == Setup::Backup { opened.join(BACKUPS).join("000002") } else { opened.join(primary) };
    let (broker, mut client) = start(&opened, &[], &[]);
    if is_killed && setup != Setup::Healing {
        let line = broker.wait_for_line("RECOVERY topic=invoices ");
        assert!(line.contains(" fromCommitLog=1"), "no message is only in the commit log: {line}");
    }
    let after = answers(&mut client, &lasting);
    assert_eq!(before, after, "the released program does not keep what it was given");
    (directory, after + &answers(&mut client, if setup == Setup::Single { &CHANGED[..] } else { &CHANGED_IN_COPIES }))
}

/// Messages with ids, keys and headers, a batch, two groups, and a start in the middle of a segment.
fn write_orders(client: &mut Connection) {
    say(client, "CREATE @orders dedup-ms=0");
    for n in 0..30 {
        let value = format!("order {n}");
        let head = format!("PUBN @orders DURABLE {} key=customer%20{} id=17:{n} h.type=created", value.len(), n % 4);
        say(client, &format!("{head}\n{value}"));
    }
    say(client, "PUBB @orders DURABLE 3 27 id=18:7\n\0\0\0\x05first\0\0\0\x06second\0\0\0\x04last");
    say(client, "FETCH @orders billing 28 0");
    say(client, "ACK @orders billing 27");
    say(client, "SEEK @orders audit 31");
    say(client, "PURGE @orders 25");
}

/// A work queue whose topic has packed segments. One message is delayed, one is a dead letter, and one is reserved.
/// Another one can't become a dead letter, because the dead-letter topic is full.
fn write_jobs(client: &mut Connection) {
    const HUNDRED_YEARS_MS: u64 = 3_155_760_000_000;
    const DELAYED: u64 = 3;
    const DEAD: u64 = 5;
    const DYING: u64 = 7;
    const RESERVED: u64 = 9;
    say(client, "CREATE @jobs retain-consumed=yes max-deliveries=2");
    for n in 0..60 {
        say(client, &format!("PUB @jobs DURABLE job {n} of a long day"));
    }
    for first in (0..45).step_by(5) {
        say(client, "RESERVE @jobs laundry 5 0 3600000");
        let done = (first..first + 5).filter(|n| ![DELAYED, DEAD, DYING, RESERVED].contains(n));
        say(client, &done.fold("CONFIRM @jobs laundry".to_string(), |line, n| format!("{line} {n}")));
    }
    let fail_twice = |client: &mut Connection, n: u64| {
        say(client, &format!("ABORT @jobs laundry {n}\nRESERVE @jobs laundry 1 0 3600000\nABORT @jobs laundry {n}"));
    };
    say(client, &format!("ABORT @jobs laundry {DELAYED} {HUNDRED_YEARS_MS}"));
    fail_twice(client, DEAD);
    wait_for(client, "TOPICS", "name=jobs.dead start=0 durable=1 ");
    say(client, "ALTER @jobs.dead capacity-bytes=1");
    fail_twice(client, DYING);
    wait_for(client, "QUEUES @jobs", " dying=1 ");
    wait_for(client, "STATUS @jobs", " packed=2 ");
}

/// An escaped name, a text as id, empty and null parts, partitions, and a compacted segment with a tombstone behind it.
fn write_streams(client: &mut Connection) {
    say(client, "CREATE @race:france max-message-bytes=2000 dedup-texts=5 dedup-ms=0");
    say(client, "PUBN @race:france DURABLE 0 id=lap-1 sent=1700000000000 h.rider= h.team= null=0\n");
    say(client, "CREATE @clicks partitions=3");
    (0..6).for_each(|n| say(client, &format!("PUB @clicks#{} DURABLE click {n}", n % 3)));
    say(client, "CREATE @prices compact=yes compact-lag-ms=0 tombstone-ms=3000000000000");
    say(client, "PUBN @prices DURABLE 4 key=tea\n3.50");
    (1..=40).for_each(|n| say(client, &format!("PUBN @prices DURABLE 4 key=coffee\n2.{n:02}")));
    say(client, "PUBN @prices DURABLE 0 key=coffee null=value\n");
    wait_for(client, "READ @prices 0 10", "GAP 1 ");
}

/// The features of the format that only Kafka's clients add, and a topic that has grown under its queue.
fn write_as_kafka(client: &mut Connection, kafka: &Kafka<'_>) {
    kafka.commit_offset();
    say(client, "CREATE @codecs\nCREATE @ledger");
    kafka.write_compressed("codecs");
    say(client, "CREATE @table compact=yes compact-lag-ms=0 compact-max-lag-ms=1000");
    kafka.write_compressed("table");
    wait_for(client, "READ @table 0 100", "GAP 7 ");
    say(client, "CREATE @sparse compact=yes compact-lag-ms=0 compact-max-lag-ms=1000");
    kafka.write_replaced_records("sparse");
    wait_for(client, "READ @sparse 0 100", "GAP 17 ");
    kafka.write_configs();
    kafka.write_transactions();

    say(client, "CREATE @labels\nOPEN @labels print start max-deliveries=1");
    say(client, "PUB @labels DURABLE failed\nPUB @labels DURABLE cancelled\nPUB @labels DURABLE ready");
    say(client, "CANCEL @labels print 1");
    kafka.reset_share_group();
    say(client, "RESERVE @labels print 1 10000 default\nABORT @labels print 0 reason=before");
    wait_for(client, "FAILED @labels print 0 10", "before");
    say(client, "ALTER @labels partitions=2\nPUB @labels#1 DURABLE failed after the growth");
    say(client, "RESERVE @labels#1 print 1 10000 default\nABORT @labels#1 print 0 reason=after");
    wait_for(client, "FAILED @labels#1 print 0 10", "after");
}

/// Removes a topic from the primary, and kills the start that fetches it while the feature `staged-heal` is listed.
fn interrupt_heal(root: &Path, start: impl Fn() -> Command) {
    let data = root.join(DISKS[0]);
    let is_staged = || fs::read_to_string(data.join("plimsoll.toml")).is_ok_and(|text| text.contains("staged-heal"));
    fs::remove_dir_all(data.join("topics/orders")).expect("a folder");
    let damaged = pack(root);
    for _ in 0..20 {
        let broker = Broker::launch(start(), None);
        let deadline = Instant::now() + Duration::from_secs(5);
        while !is_staged() && Instant::now() < deadline {}
        drop(broker);
        if is_staged() {
            return;
        }
        fs::remove_dir_all(root).expect("a folder");
        unpack(&damaged, root);
    }
    panic!("no kill has hit the heal");
}

/// A work queue with settings. Of two scheduled jobs one is cancelled, and of two failed ones one is retried.
fn write_mails(client: &mut Connection) {
    say(client, "CREATE @mails\nOPEN @mails send start order=key max-deliveries=1 retry-ms=5000 lease-ms=3600000");
    say(client, "PUBN @mails DURABLE 8 at=4000000000000\nreminder\nPUBN @mails DURABLE 5 delay=3600000\nlater");
    say(client, "CANCEL @mails send 1");
    for (offset, key) in [(2, "anna"), (3, "ben")] {
        say(client, &format!("PUBN @mails DURABLE 7 key={key}\nwelcome"));
        say(client, &format!("RESERVE @mails send 1 10000 default\nABORT @mails send {offset} reason=no%20address"));
        wait_for(client, "FAILED @mails send 0 10", &format!("key={key}"));
    }
    say(client, "RETRY @mails send all key=anna");
}

/// A work queue with a timeout. One job is rejected, and one is promoted.
fn write_reports(client: &mut Connection) {
    say(client, "CREATE @reports\nOPEN @reports render start timeout-ms=3600000\nPUB @reports DURABLE broken");
    say(client, "RESERVE @reports render 1 10000 default\nREJECT @reports render 0 reason=no%20template");
    wait_for(client, "FAILED @reports render 0 10", "broken");
    say(client, "PUBN @reports DURABLE 6 at=4000000000000\nyearly\nPROMOTE @reports render 1");
}

/// A topic with priorities, a queue with limits, a job whose worker keeps its lease, and a schedule that has run.
fn write_urgent(client: &mut Connection) {
    say(client, "CREATE @urgent priorities=2\nOPEN @urgent#0 call start concurrency=3 rate=100 rate-period-ms=1000");
    say(client, "OPEN @urgent#1 call start concurrency=3 rate=100 rate-period-ms=1000");
    say(client, "PUBN @urgent DURABLE 4 id=call-1 priority=1\nfire");
    say(client, "WORKER name=caller token=17\nRESERVE @urgent#1 call 1 10000 3600000\nWORKER");
    say(
        client,
        "SCHEDULE @urgent yearly set cron=0%209%201%201%20* zone=Europe/Berlin overlap=skip key=k value=review",
    );
    say(client, "SCHEDULE @urgent yearly run\nSCHEDULE @urgent yearly pause");
}

/// It comes last, so that only the commit log has forced its message and its acknowledgement.
fn write_transaction(client: &mut Connection) {
    const PARTS: &str = "PUB @invoices DURABLE invoice 1\nACK @clicks#0 audit 0\n";
    say(client, "ENABLE transactions\nCREATE @invoices\nFETCH @clicks#0 audit 1 0");
    say(client, &format!("TX DURABLE {}\n{PARTS}", PARTS.len()));
}

fn say(client: &mut Connection, requests: &str) {
    let refused = replies(client, requests).into_iter().find(|line| line.starts_with("ERR "));
    assert_eq!(refused, None, "{requests}");
}

fn wait_for(client: &mut Connection, request: &str, part: &str) {
    let deadline = Instant::now() + PATIENCE;
    while !replies(client, request).iter().any(|line| line.contains(part)) {
        assert!(Instant::now() < deadline, "{request} does not answer {part}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Damages the last frame as a power loss may do if it was written and not forced: its end is missing.
fn tear(log: &Path) {
    let segment = files(log, ".log").pop().expect("a segment");
    let mut bytes = fs::read(&segment).expect("it is there");
    let end = bytes.iter().rposition(|byte| *byte != 0).expect("a message") + 1;
    bytes[end - 20..end].fill(0);
    fs::write(&segment, bytes).expect("it can be written");
}

/// Sends the requests, and returns them with their replies as a transcript.
fn answers(client: &mut Connection, questions: &[impl AsRef<str>]) -> String {
    let mut transcript = String::new();
    for question in questions.iter().map(AsRef::as_ref) {
        question.lines().for_each(|line| transcript += &format!("> {line}\n"));
        let mut answered: Vec<String> = replies(client, question).iter().map(|line| lasting(question, line)).collect();
        answered.dedup_by(|a, b| a == "…" && b == "…");
        answered.iter().for_each(|line| transcript += &format!("< {line}\n"));
    }
    transcript
}

/// Puts `…` in place of what may be different in another run or in a later version: fields about the process, and
/// settings that the topic was not given.
fn lasting(question: &str, line: &str) -> String {
    const FIELDS: [&str; 8] = ["name", "start", "durable", "committed", "confirmed", "next", "deliveries", "state"];
    if question.starts_with("SETTINGS") {
        return if line.ends_with(" topic") { line.into() } else { "…".into() };
    }
    // These logs grow when the open transaction times out.
    for start in ["TOPIC name=ledger ", "TOPIC name=__kafka_commits "] {
        if line.starts_with(start) {
            return format!("{start}…");
        }
    }
    if !["TOPIC ", "GROUP ", "QUEUE ", "PENDING "].iter().any(|kind| line.starts_with(kind)) {
        return line.into();
    }
    let is_lasting = |word: &&str| word.split_once('=').is_none_or(|(name, _)| FIELDS.contains(&name));
    let words: Vec<&str> = line.split(' ').collect();
    let mut kept: Vec<&str> = words.iter().copied().take_while(is_lasting).collect();
    kept.extend((kept.len() < words.len()).then_some("…"));
    kept.join(" ")
}
