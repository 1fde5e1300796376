//! Jobs on the command line: later, settings of a queue, and the ones that have failed.

use crate::cli::Broker;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};
use std::{fs, thread};

impl Broker {
    /// Runs a verb whose arguments have no spaces, and checks its exit code and a part of standard error. Returns standard output.
    fn ends(&self, line: &str, code: i32, error: &str) -> String {
        let told = self.run(&line.split(' ').collect::<Vec<_>>());
        assert!(told.0 == code && told.2.contains(error), "{line}: {told:?}");
        told.1
    }

    fn ok(&self, line: &str) -> String {
        self.ends(line, 0, "")
    }

    fn json(&self, line: &str) -> Value {
        serde_json::from_str(&self.ok(&format!("{line} --json"))).unwrap()
    }

    /// A message becomes a dead letter a moment after it was given back.
    fn letters(&self, count: usize) -> Value {
        let begun = Instant::now();
        loop {
            let letters = self.json("queue failed");
            if letters.as_array().unwrap().len() == count {
                return letters;
            }
            assert!(begun.elapsed() < Duration::from_secs(30), "{letters}");
            thread::sleep(Duration::from_millis(10));
        }
    }
}

#[test]
fn every_way_to_publish_can_be_for_later() {
    let broker = Broker::start(&["--max-publish-batch", "100"]);
    broker.ok("queue create q");
    let out = broker.ok("pub a --at 2100-01-01T01:00+01:00");
    assert!(out.ends_with("\ndue at 2100-01-01T00:00:00Z\n"), "{out}");
    assert_eq!(broker.run_with(b"b\nc\n", &["pub", "--delay", "1h"]).0, 0);
    assert_eq!(broker.run_with(b"d\ne", &["pub", "--delay", "1h", "--whole"]).0, 0);
    // With their headers, five are more than a batch can hold.
    for duplicates in [0, 5] {
        assert_eq!(broker.json("pub 1 2 3 4 5 --delay 1h --batch 5 --producer 7")["duplicates"], duplicates);
    }
    let begun = Instant::now();
    broker.ok("pub soon --delay 300ms");
    assert_eq!(broker.ok("queue work q --count 1 --exec cat"), "soon1 confirmed, 0 given back\n");
    assert!(begun.elapsed() >= Duration::from_millis(300));
    assert_eq!(broker.json("queue list")[0]["scheduled"], 9);
    assert_eq!(broker.ok("queue scheduled q --max 1"), "offset  due\n     0  2100-01-01T00:00:00Z\n");
    let journal = broker._dir.path().join("data/topics/default/queues/q/log/00000000000000000000.log");
    let dumped = broker.run(&["dump", journal.to_str().unwrap()]).1;
    assert!(dumped.contains(" message=0 state=scheduled due=2100-01-01T00:00:00.000Z\n"), "{dumped}");
    assert!(!dumped.contains("damage"), "{dumped}");
}

#[test]
fn a_purge_says_how_many_unfinished_jobs_it_takes_and_needs_a_yes() {
    let broker = Broker::start(&[]);
    broker.ok("queue create q");
    broker.ok("pub done");
    broker.ok("queue work q --count 1 --exec cat");
    broker.ok("pub later --delay 1h");
    broker.ok("pub cancelled b c");
    broker.ok("queue cancel q 2");
    assert_eq!(broker.ok("topic purge default 1"), "topic default begins at 1\n");
    broker.ends("topic purge default 3", 2, "this removes 1 unfinished job of queue q; confirm with --yes");
    broker.ends("topic purge default end", 2, "this removes 3 unfinished jobs of queue q; confirm with --yes");
    assert_eq!(broker.json("status")[0]["start"], 1);
    let out = broker.ok("topic purge default end --yes");
    assert_eq!(out, "topic default begins at 5\nremoved 3 unfinished jobs of queue q\n");
    assert!(!broker.ok("status").contains("has lost"));
}

#[test]
fn p12_status_shows_the_jobs_that_retention_spares_and_those_that_it_has_removed() {
    let broker = Broker::start(&["--retain-age", "100ms"]);
    let await_status = |text: &str| {
        let begun = Instant::now();
        while !broker.ok("status").contains(text) {
            assert!(begun.elapsed() < Duration::from_secs(30), "{}", broker.ok("status"));
            thread::sleep(Duration::from_millis(50));
        }
    };
    broker.ok("queue create q");
    broker.ok("pub a b");
    await_status("retention waits for");
    broker.ok("topic alter default --retain-age 100ms");
    await_status("topic default has lost 2 unfinished jobs");
}

#[test]
fn a_bad_time_or_one_id_for_many_stores_nothing() {
    let broker = Broker::start(&[]);
    for (flags, told) in [
        ("--at 18:00", "'18:00' for '--at"),
        ("--at 1799172000", "not seconds"),
        ("--delay 5", "'5' for '--delay"),
        ("--delay 11y", "at most ten years"),
        ("--delay 1s --at 2100-01-01", "cannot be used with"),
        ("b --id x", "--id is for one message"),
    ] {
        broker.ends(&format!("pub a {flags}"), 2, told);
    }
    assert_eq!(broker.run_with(b"a\nb\n", &["pub", "--id", "x"]).0, 2);
    assert_eq!(broker.ok("consume"), "");
    assert_eq!(broker.run_with(b"a\n", &["pub", "--id", "x"]).0, 0);
    assert_eq!(broker.json("pub a --id x")["duplicates"], 1);
    broker.ends("pub b --id x", 1, "has this id, and another key or value");
    assert_eq!(broker.ok("consume"), "a\n");
}

#[test]
fn cancel_names_what_it_could_not_cancel() {
    let broker = Broker::start(&[]);
    broker.ok("pub a b --delay 1h");
    broker.ends("queue cancel --all-queues 0", 1, "no work queue");
    broker.ok("queue create q");
    broker.ok("queue create r");
    assert_eq!(broker.ends("queue cancel q 9 0", 1, "9 was NOT cancelled in q"), "cancelled 0 in q\n");
    let out = broker.ends("queue cancel --all-queues 0 1", 1, "0 was NOT cancelled in q");
    assert_eq!(out, "cancelled 0 in r\ncancelled 1 in q\ncancelled 1 in r\n");
    assert_eq!(broker.json("queue scheduled r"), json!([]));
}

#[test]
fn cancel_takes_a_range() {
    let broker = Broker::start(&[]);
    broker.ok("pub a b c d --delay 1h");
    broker.ok("queue create q");
    for range in ["2-1", "1-", "0-100000", "0:1-0:2"] {
        broker.ends(&format!("queue cancel q {range}"), 2, "write a range such as 2:17-20");
    }
    assert_eq!(broker.ok("queue cancel q 0:1-2"), "cancelled 0:1 in q\ncancelled 0:2 in q\n");
    assert_eq!(broker.json("queue scheduled q").as_array().unwrap().len(), 2);
}

#[test]
fn a_queue_is_told_its_settings_and_the_worker_follows_them() {
    let broker = Broker::start(&[]);
    broker.ok("pub old new");
    assert_eq!(broker.ok("queue create q --from 1 --retry 1h --lease 1h"), "created work queue q of default\n");
    assert!(broker.ok("queue create q --retry 60m").contains("already exists"));
    assert_eq!(broker.ends("queue create q --retry 1s", 1, "already exists, with --retry 1h;"), "");
    broker.ends("queue alter q", 2, "--max-deliveries");
    broker.ends("queue alter q --order time", 2, "must be none or key");

    let exec = format!("'{}' queue pending q --json; echo why >&2; exit 3", env!("CARGO_BIN_EXE_plimsoll"));
    let (code, out, error) = broker.run(&["queue", "work", "q", "--count", "1", "--exec", &exec]);
    assert_eq!((code, error.as_str()), (0, "why\nplimsoll queue work: offset 1, delivery 1: exit status: 3\n"));
    let running: Value = serde_json::from_str(out.lines().next().unwrap()).unwrap();
    let delayed = broker.json("queue pending q");
    assert!([&running, &delayed].iter().all(|list| list[0]["left_ms"].as_u64() > Some(3_000_000)), "{out}{delayed}");
    assert!(broker.ok("queue pending q").ends_with("  exit code 3: why\n"));

    broker.ok("queue alter q --max-deliveries 2 --lease default");
    let settings = &broker.json("queue settings q")["settings"];
    assert_eq!((&settings["lease-ms"], &settings["retry-ms"]), (&json!(30_000), &json!(3_600_000)));
    broker.ok("queue steal q 1");
    assert_eq!(broker.ok("queue work q --count 1 --exec false"), "0 confirmed, 0 given back, 1 dead letter\n");
}

#[test]
fn a_failed_job_is_retried_for_its_queue_alone() {
    let broker = Broker::start(&["--max-deliveries", "1"]);
    broker.ok("pub a b c");
    broker.ok("queue work ship --count 3 --exec true");
    broker.ok("queue create mail");
    // The error is the end of a long output. A process that is left behind does not hold the worker up.
    let exec =
        r"seq 5000 >&2; printf '\033[2J%s!' $(cat) >&2; (while kill -0 $PPID 2>&-; do sleep 0.1; done) >&- & exit 1";
    let (code, _, error) = broker.run(&["queue", "work", "mail", "--count", "3", "--exec", exec]);
    assert_eq!((code, error.matches("\n2500\n").count()), (0, 3));
    let letters = broker.letters(3);
    let error = letters[0]["error"].as_str().unwrap();
    assert!(error.starts_with("exit code 1: ") && error.contains("\n5000\n\x1b[2J"), "{error}");
    let table = broker.ok("queue failed mail --text b!");
    assert!(table.lines().count() == 2 && table.ends_with("5000\\n\\u{1b}[2Jb!  0:1\n"), "{table}");

    broker.ends("queue retry mail", 2, "--all");
    assert_eq!(broker.ends("queue retry ship 0", 1, "NOT retried"), "0 dead letters retried\n");
    assert_eq!(broker.ok("queue retry mail --text b!"), "1 dead letter retried\n");
    assert_eq!(broker.json("queue discard mail --text c!"), json!({ "discarded": 1 }));
    let out = broker.ends("queue redrive --dry-run", 0, "`plimsoll queue retry`");
    assert!(out.ends_with(" value=\"a\"\n1 dead letter would come back to default\n"), "{out}");

    assert_eq!(broker.ok("queue work ship --wait 0s --exec cat"), "0 confirmed, 0 given back\n");
    assert_eq!(broker.ok("queue work mail --count 1 --exec cat"), "b1 confirmed, 0 given back\n");
    // For an ordered group the retry is no loss and no lag. A purge is a loss.
    broker.ok("topic purge default 1");
    assert_eq!(broker.run(&["consume", "--group", "g"]), (0, "b\nc\n".into(), "GAP 0 1\n".into()));
    assert_eq!(broker.json("groups")[0]["lag"], 0);
}

#[test]
fn a_misspelt_queue_or_group_is_told_or_refused() {
    let broker = Broker::start(&[]);
    broker.ok("pub a b");
    broker.ok("queue create send --from end");
    broker.ends("queue work sned --no-create --exec true", 1, "no work queue sned, only send; correct the name");
    let work =
        |line: &str| broker.run(&format!("queue work {line} --wait 0s --exec true").split(' ').collect::<Vec<_>>());
    assert_eq!(work("send --no-create"), (0, "0 confirmed, 0 given back\n".into(), String::new()));
    let told = "sned is a new work queue of default, with 2 messages to deliver; the topic already has send;";
    let (code, _, error) = work("sned --jobs 3 --lease 1m");
    assert!(code == 0 && error.contains(told) && error.lines().count() == 1, "{error}");
    assert_eq!(work("sned").2, "");
    for line in ["late", "late --from 1"] {
        let (code, _, error) = work(line);
        assert!(code == 1 && error.contains("it would run jobs again that sned has finished"), "{error}");
    }
    assert!(work("late --from end").2.contains("with 0 messages to deliver; the topic already has send, sned;"));

    // A list has only the short form of such a name.
    let long = "g".repeat(249);
    for group in ["billing", &long] {
        assert_eq!(broker.ends(&format!("consume --group {group} --no-create"), 1, "has no group"), "");
        broker.ok(&format!("consume --group {group} --count 1"));
        assert_eq!(broker.ok(&format!("consume --group {group} --no-create")), "b\n");
    }
}

#[test]
fn a_batch_that_was_never_sent_is_named() {
    let broker = Broker::start(&["--max-publish-batch", "1000"]);
    let input = broker._dir.path().join("input");
    std::fs::write(&input, format!("a\nb\nc\nd\ne\n{}\n", "x".repeat(2000))).unwrap();
    for later in ["", " --delay 1h"] {
        let told = "3 messages published, nothing after line 5 was sent, nor the incomplete batch of 2 messages";
        broker.ends(&format!("pub --batch 3 --file {}{later}", input.display()), 1, told);
    }
}

#[test]
fn a_worker_does_not_ask_for_the_settings_before_each_message() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, begun) = (listener.local_addr().unwrap().to_string(), Instant::now());
    let asked = thread::spawn(move || {
        let (stream, mut asked) = (listener.accept().unwrap().0, 0);
        for line in BufReader::new(&stream).lines().map_while(Result::ok) {
            let verb = line.split(' ').next().unwrap();
            asked += u64::from(verb == "CONFIGURE");
            let reply = match verb {
                "ENABLE" => &(line.replace("ENABLE", "ENABLED") + "\n"),
                "WORKER" => "OK\n",
                "PARTITIONS" => "END 0\n",
                "CONFIGURE" => "CONFIGURED lease-ms=3600000\n",
                "RESERVE" => "MSGX 0 3 time=1 deliveries=1\njob\nEND 1\n",
                _ => "CONFIRMED 1 DURABLE\n",
            };
            (&stream).write_all(reply.as_bytes()).unwrap();
        }
        asked
    });
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_plimsoll"));
    command.args(["queue", "work", "q", "--count", "30", "--exec", "true", "--address", &address]);
    assert_eq!(command.output().unwrap().stdout, b"30 confirmed, 0 given back\n");
    assert!(asked.join().unwrap() <= 1 + begun.elapsed().as_secs());
}

#[test]
fn an_older_broker_gets_no_message_and_no_worker() {
    for line in ["pub a --delay 1h", "queue work q --count 1 --exec false"] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let requests = thread::spawn(move || {
            let stream = listener.accept().unwrap().0;
            let requests = BufReader::new(&stream).lines().map_while(Result::ok);
            requests.inspect(|_| (&stream).write_all(b"ENABLED duplicates\n").unwrap()).count()
        });
        let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_plimsoll"));
        let output = command.args(line.split(' ')).args(["--address", &address]).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(output.status.code() == Some(6) && error.contains("upgrade it"), "{line}: {error}");
        assert_eq!(requests.join().unwrap(), 1, "{line}");
    }
}

#[test]
fn redrive_passes_over_the_dead_letters_of_a_deleted_topic() {
    redrive_after_a_deletion(&Broker::start(&["--max-deliveries", "1"]));
}

#[test]
fn redrive_passes_over_them_for_a_user_who_may_not_see_metrics() {
    let rights = ["--publish", "t", "--consume", "t,t.dead", "--manage", "t"];
    redrive_after_a_deletion(&Broker::with_user(&rights, &["--max-deliveries", "1"]));
}

fn redrive_after_a_deletion(broker: &Broker) {
    let fail = |queue: &str, letters: usize| {
        broker.ok(&format!("queue create {queue} --topic t"));
        broker.ok(&format!("queue work {queue} --topic t --count 1 --exec false"));
        let begun = Instant::now();
        while broker.json("queue failed --topic t").as_array().unwrap().len() < letters {
            assert!(begun.elapsed() < Duration::from_secs(30));
            thread::sleep(Duration::from_millis(10));
        }
    };
    broker.ok("topic create t");
    broker.ok("pub --topic t old");
    fail("kept", 1);
    fail("gone", 2);
    broker.ok("topic delete t --yes");
    broker.ok("topic create t");
    broker.ok("pub --topic t new");
    fail("kept", 3);
    fail("deleted", 4);
    broker.ok("topic delete t --group deleted --yes");
    assert!(
        broker
            .ok("queue redrive --topic t --dry-run")
            .ends_with("2 dead letters would come back to t, 2 passed over\n")
    );
    assert_eq!(broker.ok("queue redrive --topic t"), "2 dead letters came back to t, 2 passed over\n");
    assert_eq!(broker.ok("consume --topic t"), "new\nnew\nnew\n");
}

#[test]
fn p15_a_job_that_kills_queue_work_takes_no_parallel_job_with_it() {
    let broker = Broker::start(&["--max-deliveries", "2"]);
    broker.ok("pub poison a b c");
    let exec = "if [ $(cat) = poison ]; then sleep 0.1; kill -9 $PPID; else sleep 0.3; fi";
    for _ in 0..3 {
        broker.command(&["queue", "work", "q", "--jobs", "6", "--wait", "500ms", "--exec", exec]).output().unwrap();
    }
    assert_eq!(broker.letters(1)[0]["value"], "poison");
    assert_eq!(broker.json("queue list")[0]["confirmed"], 4);
}

#[test]
fn p15_a_command_does_not_outlive_its_worker() {
    let broker = Broker::start(&[]);
    broker.ok("pub job");
    // The output is complete when the last process that has the pipes has ended.
    let exec = "kill -9 $PPID; sleep 2; echo overtaken";
    let output = broker.command(&["queue", "work", "q", "--exec", exec]).output().unwrap();
    let printed = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(output.status.code().is_none() && !printed.contains("overtaken"), "{printed}");
}

#[test]
fn p7_a_worker_says_that_jobs_wait_for_a_damaged_one() {
    let broker = Broker::start(&["--recent-bytes", "off"]);
    broker.ok("pub --key anna paid sent");
    broker.ok("queue create read --order key");
    let begun = Instant::now();
    while broker.json("queue list")[0]["blocked"] != 1 {
        assert!(begun.elapsed() < Duration::from_secs(30), "the queue does not read the keys");
        thread::sleep(Duration::from_millis(10));
    }
    let path = broker._dir.path().join("data/topics/default/log/00000000000000000000.log");
    let at = fs::read(&path).unwrap().windows(4).position(|bytes| bytes == b"paid").unwrap();
    fs::File::options().write(true).open(&path).unwrap().write_all_at(b"P", at as u64).unwrap();

    broker.ends("queue work read --wait 200ms --exec true", 0, "has damaged jobs that can't be read: 1, and 1 more");
    broker.ok("queue create unread --order key");
    broker.ends("queue work unread --wait 200ms --exec true", 1, "so later jobs wait until you repair");
    assert_eq!(broker.json("status")[0]["damaged_segments"], 1);
}

#[test]
fn a_growth_warns_if_the_dead_letters_have_consumers() {
    let broker = Broker::start(&[]);
    broker.ok("topic create shop");
    broker.ok("topic create shop.dead");
    assert_eq!(broker.run(&["topic", "alter", "shop", "--partitions", "2"]).2, "");
    broker.ok("queue create alerts @shop.dead");
    let (code, _, warning) = broker.run(&["topic", "alter", "shop", "--partitions", "3"]);
    assert!(code == 0 && warning.contains("shop#2.dead"), "{warning}");
}
