//! Ordered groups and Redis's streams in a topic with several partitions. `tests/kafka/managing.py` has Kafka's groups.

use crate::consuming::Shell;
use plimsoll_tests::broker::{Broker, Connection};
use plimsoll_tests::resp;

#[test]
fn seek_takes_a_topic_and_positions() {
    let shell = Shell::empty(&[]);
    shell.ok("plimsoll topic create t --partitions 3 && for n in 0 1 2; do seq 0 $n | plimsoll pub \"@t#$n\"; done");
    let lags = || shell.ok("plimsoll groups @t | awk 'NR > 1 { printf \"%s=%s \", $1, $4 }'");
    shell.ends("plimsoll seek g end @t", 1, "has no group g");
    assert_eq!(shell.ok("plimsoll seek g end @t --create"), "group g is at 0:1 1:2 2:3\n");
    assert_eq!(shell.ok("plimsoll seek g 2:1 0:0 @t"), "group g is at 0:0 2:1\n");
    assert_eq!(lags(), "t#0=1 t#1=0 t#2=2 ");
    shell.ends("plimsoll seek g 1 @t", 1, "such as 0:1");
    shell.ends("plimsoll seek g 1:0 3:0 @t", 1, "no partition 3");
    shell.ends("plimsoll seek g 1:0 2:9 @t", 1, "from 0 to 3");
    shell.ends("plimsoll seek g 1:0 1:1 @t", 2, "partition 1 is named twice");
    shell.ends("plimsoll seek g 1:0 end @t", 2, "only positions");
    assert_eq!(lags(), "t#0=1 t#1=0 t#2=2 ");
    assert_eq!(shell.ok("plimsoll seek g 1 '@t#1'"), "group g is at 1\n");
    assert_eq!(shell.ok("plimsoll seek g time=2020-01-01 @t"), "group g is at 0:0 1:0 2:0\n");
}

fn call(connection: &mut Connection, command: &str) -> String {
    format!("{:?}", resp::call(connection, &command.split(' ').collect::<Vec<_>>()))
}

#[test]
fn a_topic_with_several_partitions_is_no_stream() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::start(&dir.path().join("data"), &[]);
    let redis = &mut Connection::open(broker.address());
    assert_eq!(call(redis, "XADD t * a 1"), "'0-1'");
    assert_eq!(call(redis, "XGROUP CREATE t g 0"), "+OK");
    assert_eq!(call(redis, "ALTER @t partitions=3"), "+OK");
    for commands in [
        "XADD t * a 1",
        "XADD t * key k value v",
        "XADD t MAXLEN 5 * a 1",
        "XADD t NOMKSTREAM * a 1",
        "MULTI;XADD t#1 * a 1;XADD t * key k value v;EXEC",
        "MULTI;XADD t MAXLEN 5 * a 1;EXEC",
        "XLEN t",
        "XRANGE t - +",
        "XREAD STREAMS t 0",
        "XREADGROUP GROUP g c STREAMS t >",
        "XGROUP CREATE t h 0 MKSTREAM",
        "XGROUP DESTROY t g",
        "XACK t g 0-1",
        "XPENDING t g",
        "XAUTOCLAIM t g c 0 0",
        "XTRIM t MAXLEN 0",
        "XINFO STREAM t",
    ] {
        let mut reply = String::new();
        for command in commands.split(';') {
            reply = call(redis, command);
        }
        assert!(reply.starts_with('-') && reply.contains("t#0 to t#2"), "{commands}: {reply}");
    }
    assert_eq!([0, 1, 2].map(|index| call(redis, &format!("XADD t#{index} * a 1"))), ["'1-1'", "'0-1'", "'0-1'"]);
}

#[test]
fn the_length_of_a_stream_hides_no_dead_letters_of_partitions() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::start(&dir.path().join("data"), &[]);
    let redis = &mut Connection::open(broker.address());
    assert_eq!(call(redis, "XLEN t.dead"), ":0");
    assert_eq!(call(redis, "XADD t * a 1"), "'0-1'");
    assert_eq!(call(redis, "XADD t.dead * a early"), "'0-1'");
    assert_eq!(call(redis, "ALTER @t partitions=3"), "+OK");
    assert_eq!(call(redis, "XLEN t.dead"), ":1");
    assert_eq!(call(redis, "XADD t#1.dead * a late"), "'0-1'");
    let reply = call(redis, "XLEN t.dead");
    assert!(reply.starts_with("-BAD_NAME") && reply.contains("t#1.dead"), "{reply}");
    assert_eq!(call(redis, "XLEN t#1.dead"), ":1");
    for read in ["XRANGE t.dead - +", "XINFO STREAM t.dead", "XREAD STREAMS t.dead other 0 0"] {
        assert!(call(redis, read).starts_with("-BAD_NAME"), "{read}");
    }
    let all = call(redis, "XREAD STREAMS t.dead t#1.dead 0 0");
    assert!(all.contains("early") && all.contains("late"), "{all}");
}

#[test]
fn a_blocked_reader_of_dead_letters_is_told_of_those_of_a_partition() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::start(&dir.path().join("data"), &[]);
    let redis = &mut Connection::open(broker.address());
    assert_eq!(call(redis, "XADD t * a 1"), "'0-1'");
    assert_eq!(call(redis, "XGROUP CREATE t.dead g $ MKSTREAM"), "+OK");
    std::thread::scope(|scope| {
        for read in ["XREAD BLOCK 0 STREAMS t.dead $", "XREADGROUP GROUP g c BLOCK 0 STREAMS t.dead >"] {
            let mut reader = Connection::open(broker.address());
            scope.spawn(move || assert!(call(&mut reader, read).starts_with("-BAD_NAME"), "{read}"));
        }
        // It waits longer than the broker does between two checks.
        assert!(!call(redis, "XREAD BLOCK 1100 STREAMS t.dead $").starts_with('-'));
        assert_eq!(call(redis, "ALTER @t partitions=3"), "+OK");
        assert_eq!(call(redis, "XADD t#1.dead * a late"), "'0-1'");
    });
}

#[test]
fn a_stream_without_dead_letters_names_those_of_the_partitions() {
    let dir = tempfile::tempdir().unwrap();
    let broker = Broker::start(&dir.path().join("data"), &[]);
    let redis = &mut Connection::open(broker.address());
    assert_eq!(call(redis, "CREATE @t partitions=3"), "+OK");
    assert_eq!(call(redis, "XADD t#1.dead * a late"), "'0-1'");
    for read in ["XRANGE t.dead - +", "XREAD BLOCK 0 STREAMS t.dead 0", "XREADGROUP GROUP g c STREAMS t.dead >"] {
        let reply = call(redis, read);
        assert!(reply.starts_with("-BAD_NAME") && reply.contains("t#1.dead"), "{read}: {reply}");
    }
    assert!(call(redis, "XREAD STREAMS t.dead t#1.dead 0 0").contains("late"));
}

#[test]
fn a_new_stream_has_one_partition_whatever_the_default_is() {
    for auto_create in ["streams", "on"] {
        let dir = tempfile::tempdir().unwrap();
        let start = || Broker::start(&dir.path().join("data"), &["--partitions", "3", "--auto-create", auto_create]);
        let broker = start();
        let redis = &mut Connection::open(broker.address());
        for command in
            "XADD a * n 1;XADD b MAXLEN 9 * n 1;MULTI;XADD c * n 1;EXEC;XGROUP CREATE d g 0 MKSTREAM".split(';')
        {
            assert!(!call(redis, command).starts_with('-'), "{command}");
        }
        assert!(broker.stop().success());
        let broker = start();
        let redis = &mut Connection::open(broker.address());
        let ids = ["a", "b", "c", "d"].map(|stream| call(redis, &format!("XADD {stream} * n 2")));
        assert_eq!(ids, ["'1-1'", "'1-1'", "'1-1'", "'0-1'"]);
    }
}
