//! The real program with copies that are replaced under it, left out, or all missing (P18).

use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, run, serve};
use plimsoll_tests::{contents, resp};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

fn directories(scratch: &tempfile::TempDir) -> [PathBuf; 3] {
    ["a", "b", "c"].map(|name| scratch.path().join(name))
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Returns when all copies are complete.
fn start(data: &Path, copies: &[&Path]) -> Broker {
    let flags: Vec<&str> = copies.iter().flat_map(|copy| ["--copy", text(copy)]).collect();
    let broker = Broker::start(data, &flags);
    if !copies.is_empty() {
        broker.wait_for_line(&format!("COPIES needed=2 complete={}", copies.len() + 1));
    }
    broker
}

fn publish(broker: &Broker) {
    let reply = Connection::open(broker.address()).ask("PUB REPLICATED x");
    assert!(reply.ends_with(" REPLICATED"), "{reply}");
}

/// The copies that `status` names.
fn left_out(broker: &Broker) -> Vec<String> {
    let status = String::from_utf8(run(["status", "--address", broker.address()]).stdout).unwrap();
    assert!(status.contains("default"), "{status}");
    let name = |line: &str| Some(line.strip_prefix("the copy ")?.split_once(" is left out")?.0.to_owned());
    status.lines().filter_map(name).collect()
}

#[test]
fn p18_a_copy_that_is_removed_or_moved_away_under_the_broker_is_rebuilt_at_its_path() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, copy, away] = directories(&scratch);
    let broker = start(&data, &[&copy]);
    for is_moved in [false, true] {
        let lines = broker.lines().len();
        fs::rename(&copy, &away).unwrap();
        if !is_moved {
            fs::remove_dir_all(&away).unwrap();
            fs::create_dir_all(&copy).unwrap();
        }
        broker.wait_for_line_after(lines, "COPIES needed=2 complete=2");
        publish(&broker);
    }
    broker.kill();
    drop(broker);
    assert_eq!(start(&copy, &[]).read_all("default").len(), 2);
}

#[test]
fn p18_a_disk_that_comes_after_the_start_is_used_unless_it_has_other_data() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, disk, other_disk] = directories(&scratch);
    let (copy, away) = (disk.join("shop"), scratch.path().join("away"));
    for disk in [&disk, &other_disk] {
        fs::create_dir(disk).unwrap();
    }
    assert!(start(&other_disk.join("shop"), &[]).stop().success());
    assert!(start(&data, &[&copy]).stop().success());
    fs::rename(&disk, &away).unwrap();
    let broker = Broker::start(&data, &["--copy", text(&copy)]);
    assert_eq!(left_out(&broker), [text(&copy)]);

    let before = contents(&other_disk.join("shop/topics"));
    fs::rename(&other_disk, &disk).unwrap();
    broker.wait_for_line(&format!("COPY_LOST directory={} reason=it holds other", text(&copy)));
    fs::rename(&disk, &other_disk).unwrap();
    assert_eq!(contents(&other_disk.join("shop/topics")), before);

    fs::rename(&away, &disk).unwrap();
    broker.wait_for_line("COPIES needed=2 complete=2");
    publish(&broker);
    assert!(broker.stop().success());
}

#[test]
fn p18_copies_that_a_start_omits_are_named_until_they_return_or_are_given_up() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, second, third] = directories(&scratch);
    assert!(start(&data, &[&second, &third]).stop().success());
    for _ in 0..2 {
        let broker = start(&data, &[]);
        assert_eq!(left_out(&broker), [text(&second), text(&third)]);
        assert!(broker.stop().success());
    }
    let broker = start(&data, &[&second]);
    assert_eq!(left_out(&broker), [text(&third)]);
    assert_eq!(run(["copy", "forget", text(&second), "--data", text(&data)]).status.code(), Some(5));
    let line = broker.wait_for_line("COPY_LEFT_OUT ");
    let command: Vec<&str> = line.split_once(": plimsoll ").unwrap().1.split(' ').collect();
    assert!(run(&command).status.success(), "{line}");
    let begun = Instant::now();
    while !left_out(&broker).is_empty() {
        assert!(begun.elapsed() < PATIENCE);
        std::thread::sleep(Duration::from_millis(200));
    }
    assert!(broker.stop().success());

    // A copy that was moved is not missing.
    let moved = scratch.path().join("moved");
    fs::rename(&second, &moved).unwrap();
    let broker = start(&data, &[&moved]);
    assert!(left_out(&broker).is_empty());
    assert!(broker.stop().success());
    assert_eq!(left_out(&start(&moved, &[])), [text(&data)]);
}

#[test]
fn p18_require_data_refuses_to_begin_anew_and_allows_a_takeover() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, copy, _] = directories(&scratch);
    let flags = ["--require-data=on", "--copy", text(&copy)];
    for flags in [&flags[..1], &flags, &flags] {
        let refused = serve(binary(), &data, flags).output().unwrap();
        let told = String::from_utf8_lossy(&refused.stdout);
        assert!(refused.status.code() == Some(5) && told.contains("mount the disks"), "{told}");
        assert!(!data.exists() && !copy.exists());
    }
    let broker = start(&data, &[&copy]);
    publish(&broker);
    assert!(broker.stop().success());
    fs::remove_dir_all(&data).unwrap();
    assert_eq!(Broker::start(&data, &flags).read_all("default").len(), 1);
}

#[test]
fn commands_say_that_messages_wait_for_a_missing_copy() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, mount, away] = directories(&scratch);
    fs::create_dir(&mount).unwrap();
    let broker = start(&data, &[&mount.join("copy")]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("CREATE @v"), "CREATED v");
    assert_eq!(client.ask("OPEN @v q start"), "OPENED 0 new");
    assert_eq!(client.ask("ALTER @default visible=durable"), "ALTERED default");
    fs::rename(&mount, away).unwrap();
    broker.wait_for_line("COPIES needed=2 complete=1");
    assert_eq!(client.ask("PUB @v DURABLE job"), "OK 0 DURABLE");
    assert_eq!(client.ask("PUB DURABLE seen"), "OK 0 DURABLE");
    let said = |words: &[&str]| {
        let output = run([words, &["--address", broker.address()]].concat());
        assert!(output.status.success(), "{words:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    let work = ["queue", "work", "q", "@v", "--wait", "100ms", "--exec", "true"];
    let hint = "visible=replicated holds back 1 message of v,";
    for words in [&["queue", "list", "@v"][..], &work] {
        assert!(said(words).contains(hint), "{words:?}");
    }
    for words in [&["consume"][..], &["export"], &["find", "--key", "k"]] {
        let output = run([words, &["@v", "--wait", "0s", "--address", broker.address()]].concat());
        assert!(
            output.status.code() == Some(1) && String::from_utf8_lossy(&output.stderr).contains(hint),
            "{output:?}"
        );
    }
    assert!(!said(&["consume"]).contains("holds back"));
}

#[test]
fn p6_a_topic_that_waits_for_its_copies_after_a_start_does_not_look_empty() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, mount, away] = directories(&scratch);
    fs::create_dir(&mount).unwrap();
    let copy = mount.join("copy");
    let broker = start(&data, &[&copy]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("CREATE @v"), "CREATED v");
    assert_eq!(client.ask("OPEN @v q start"), "OPENED 0 new");
    assert_eq!(client.ask("PUB @v REPLICATED job"), "OK 0 REPLICATED");
    assert!(broker.stop().success());

    fs::rename(&mount, &away).unwrap();
    let broker = Broker::start(&data, &["--copy", text(&copy), "--replicated-wait", "100ms"]);
    let mut client = Connection::open(broker.address());
    for poll in ["READ @v 0 1 0", "FETCH @v g 1 0", "RESERVE @v q 1 0 1000", "WAITING @v q"] {
        let reply = client.ask(poll);
        assert!(reply.starts_with("ERR STARTING topic v has messages that wait"), "{poll}: {reply}");
    }
    // The end of the log is known, and a reader that waits is told nothing false.
    assert_eq!(client.ask("READ @v 1 1 0"), "END 0");
    assert_eq!(client.ask("READ @v 0 1 10"), "END 0");
    let queue = client.ask("QUEUES @v");
    assert!(queue.contains(" ready=1 "), "{queue}");
    for poll in ["XRANGE v - +", "XREAD STREAMS v 0", "XREADGROUP GROUP q me STREAMS v >", "XINFO STREAM v"] {
        let mut redis = Connection::open(broker.address());
        let words: Vec<String> = poll.split(' ').map(|word| format!("${}\r\n{word}\r", word.len())).collect();
        let reply = redis.ask(&format!("*{}\r\n{}", words.len(), words.join("\n")));
        assert!(reply.starts_with("-STARTING "), "{poll}: {reply}");
    }
    assert!(broker.stop().success());

    fs::rename(&away, &mount).unwrap();
    let broker = Broker::start(&data, &["--copy", text(&copy)]);
    assert!(Connection::open(broker.address()).ask("READ @v 0 1 0").starts_with("MSG 0 "));
}

#[test]
fn a_worker_with_a_time_limit_fails_while_its_topic_waits_for_a_copy() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, mount, away] = directories(&scratch);
    fs::create_dir(&mount).unwrap();
    let copy = mount.join("copy");
    let broker = start(&data, &[&copy]);
    let mut client = Connection::open(broker.address());
    assert_eq!(client.ask("OPEN q start"), "OPENED 0 new");
    assert_eq!(client.ask("PUB REPLICATED job"), "OK 0 REPLICATED");
    assert!(broker.stop().success());

    fs::rename(&mount, &away).unwrap();
    let broker = Broker::start(&data, &["--copy", text(&copy), "--replicated-wait", "100ms"]);
    let output = run(["queue", "work", "q", "--exec", "true", "--wait", "0s", "--address", broker.address()]);
    let said = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.code() == Some(1) && said.contains("plimsoll copy alone"), "{said}");
}

#[test]
fn p18_without_its_copy_a_broker_stores_nothing_by_default_until_it_may_go_on_alone() {
    let scratch = tempfile::tempdir().unwrap();
    let [data, mount, away] = directories(&scratch);
    fs::create_dir(&mount).unwrap();
    let broker = Broker::start(&data, &["--copy", text(&mount.join("copy")), "--replicated-wait", "1s"]);
    broker.wait_for_line("COPIES needed=2 complete=2");
    let command = |words: &[&str]| {
        let output = run([words, &["--address", broker.address()]].concat());
        (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    };
    let add = || resp::call(&mut Connection::open(broker.address()), &["XADD", "default", "*", "value", "x"]);
    assert!(command(&["pub", "one"]).1.starts_with("1 message REPLICATED"));
    assert_eq!(command(&["copy", "alone"]).0, 1);

    fs::rename(&mount, &away).unwrap();
    broker.wait_for_line("COPIES needed=2 complete=1");
    for level in ["default", "replicated"] {
        let (code, said) = command(&["pub", "--level", level, "lost"]);
        assert!(code == 1 && said.contains("NO_COPIES") && said.contains("plimsoll copy alone"), "{said}");
    }
    assert!(format!("{:?}", add()).contains("NO_COPIES"));
    assert!(command(&["pub", "--level", "durable", "two"]).1.starts_with("1 message DURABLE, offset 1,"));
    assert_eq!(Connection::open(broker.address()).ask("READ 1 9 0"), "END 0");

    assert_eq!(command(&["copy", "alone"]).0, 0);
    assert!(command(&["pub", "three"]).1.starts_with("1 message DURABLE, offset 2,"));
    assert!(matches!(add(), resp::Value::Bulk(_)));
    assert_eq!(command(&["pub", "--level", "replicated", "lost"]).0, 1);
    assert_eq!(broker.read_all("default").len(), 4);

    let lines = broker.lines().len();
    fs::rename(&away, &mount).unwrap();
    broker.wait_for_line_after(lines, "COPIES needed=2 complete=2");
    let deadline = Instant::now() + PATIENCE;
    while !command(&["pub", "four"]).1.starts_with("1 message REPLICATED") {
        assert!(Instant::now() < deadline);
    }
}
