//! Kafka's clients: single cases that seeds do not reach (P1, P5, P12, P16).

use crate::common::{HUNDRED, is_log_force, plain, publish, small};
use crate::kafka_client::{Kafka, at, only_partition, produce, record, request, result};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{CopyId, Effect};
use plimsoll_core::format::layout::KAFKA_COMMITS;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Options, POSIX, Replay};
use plimsoll_sim::harness::NaiveDisk;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records::{self, Record};
use plimsoll_sim::kafka::wire::{self, Parts};

use serde_json::{Value, json};

const T: (&str, u32) = ("t", 0);

fn with_topic(config: Config, settings: &str) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @t {settings}").trim_end(), "CREATED t");
    k
}

// ---- producers ----

#[test]
fn p16_a_producer_has_its_order_its_epoch_and_sequences_that_wrap() {
    let mut k = with_topic(plain(), "");
    let two = [record("a", Some("1")), record("b", Some("2"))];
    for (epoch, sequence, expected) in [
        (0, i32::MAX - 2, Ok(0)),
        (0, 1, Err(OUT_OF_ORDER_SEQUENCE_NUMBER)),
        (0, i32::MAX, Ok(2)),
        (0, 1, Ok(4)),
        (0, i32::MAX, Ok(2)),
        (1, 3, Err(OUT_OF_ORDER_SEQUENCE_NUMBER)),
        (1, 0, Ok(6)),
        (0, 3, Err(INVALID_PRODUCER_EPOCH)),
    ] {
        assert_eq!(k.produce(T, &records::batch((7, epoch, sequence), &two)), expected, "{epoch} {sequence}");
        k.restart();
    }
}

/// Clients send a batch again after the first of these errors, and split it after the second.
#[test]
fn p16_no_batch_overtakes_a_first_one_that_could_not_be_read() {
    let batch = |sequence| records::batch((7, 0, sequence), &[record("a", Some("1"))]);
    let mut flipped = batch(0);
    *flipped.last_mut().unwrap() ^= 1;
    let large = records::seal((7, 0, 0), 0, 1, &vec![0; (8 << 20) + 1]);
    for (first, error) in [(flipped, CORRUPT_MESSAGE), (large, MESSAGE_TOO_LARGE)] {
        let mut k = with_topic(plain(), "");
        assert_eq!(k.produce(T, &first), Err(error));
        assert_eq!(k.produce(T, &batch(1)), Err(OUT_OF_ORDER_SEQUENCE_NUMBER));
        assert_eq!([0, 1].map(|sequence| k.produce(T, &batch(sequence))), [Ok(0), Ok(1)]);
    }
}

#[test]
fn p3_batches_in_flight_are_answered_in_order_when_they_are_forced() {
    let mut k = with_topic(plain(), "");
    k.h.hold(is_log_force);
    for sequence in [0, 1, 0, 2] {
        k.h.send(k.client, &produce(T, &records::batch((7, 0, sequence), &[record("a", None)])));
    }
    assert_eq!(k.responses(k.client), [] as [Value; 0]);
    k.h.release();
    k.h.advance_ms(10);
    let results: Vec<_> = k.responses(k.client).iter().map(|reply| result(&only_partition(reply))).collect();
    assert_eq!(results, [Ok(0), Ok(1), Ok(0), Ok(2)]);
}

#[test]
fn without_acknowledgements_only_a_closed_connection_tells_of_an_error() {
    let mut k = with_topic(plain(), "");
    for (index, is_open) in [(0, true), (1, false)] {
        let batch = wire::from_bytes(&records::batch(records::ANYBODY, &[record("a", None)]));
        let mut body = at(("t", index), json!({"records": batch}));
        body["acks"] = 0.into();
        k.h.send(k.client, &request("Produce", &body));
        assert_eq!((k.responses(k.client).len(), k.h.is_connected(k.client)), (0, is_open));
    }
    k.h.advance_ms(1000);
    k.expect("READ @t 0 9", "…END 1");
}

// ---- offsets by time ----

#[test]
fn a_search_by_time_finds_the_first_record_from_then_on_in_any_order_of_times() {
    // Reads are small, so that later searches skip the stretches that the first has noted.
    let mut k = with_topic(Config { threshold_divisor: 1 << 14, ..small() }, "");
    let times: Vec<i64> = (0..80).map(|at| 10 * at + at * 37 % 11 * 25 + if at == 30 { 2000 } else { 0 }).collect();
    for pair in times.chunks(2) {
        k.append(T, &pair.iter().map(|time| Record { time: *time, ..record("k", Some("v")) }).collect::<Vec<_>>());
    }
    for start in [0, 0, 21, 31, 79] {
        k.expect(&format!("PURGE @t {start}"), &format!("PURGED {start}"));
        let left = || (0..).zip(times.iter().copied()).skip(start);
        let highest = left().map(|(_, time)| time).max().unwrap();
        for sought in (0..1100).step_by(61).chain([highest + 1, highest, -3]) {
            let expected = left().find(|(_, time)| *time >= if sought == -3 { highest } else { sought });
            let found = only_partition(&k.call("ListOffsets", at(T, json!({"time": sought}))));
            assert_eq!((found.int("offset"), found.int("time")), expected.unwrap_or((-1, -1)), "{sought} from {start}");
        }
    }
}

// ---- groups ----

fn join(member: &str, instance: &str) -> Value {
    json!({"group": "g", "session": 1000, "rebalance": 300, "member": member, "instance": instance, "kind": "consumer",
        "protocols": [{"name": "range"}]})
}

/// What a member says of itself after this reply to its join.
fn member(joined: &Value, instance: &str) -> Value {
    json!({"group": "g", "generation": joined["generation"], "member": joined["member"], "instance": instance})
}

/// The errors of a heartbeat and of a commit.
fn errors(k: &mut Kafka, member: &Value) -> [i64; 2] {
    let mut commit = member.clone();
    commit["topics"] = at(T, json!({"offset": 0}))["topics"].take();
    [k.call("Heartbeat", member.clone()).int("error"), only_partition(&k.call("OffsetCommit", commit)).int("error")]
}

#[test]
fn a_static_member_comes_back_without_a_rebalance_and_fences_the_process_before_it() {
    let mut k = with_topic(plain(), "");
    let (first, other) = (k.call("JoinGroup", join("", "a")), k.h.connect());
    k.h.send(other, &request("JoinGroup", &join("", "b")));
    assert_eq!(errors(&mut k, &member(&first, "a")), [REBALANCE_IN_PROGRESS, 0]);
    let leader = k.call("JoinGroup", join(first.text("member"), "a"));
    let (a, b) = (member(&leader, "a"), member(&k.responses(other)[0], "b"));
    assert_eq!(errors(&mut k, &a), [0, REBALANCE_IN_PROGRESS]);
    let mut sync = a.clone();
    sync["assignments"] =
        json!([{"member": a["member"], "assignment": "A"}, {"member": b["member"], "assignment": "B"}]);
    assert_eq!(k.call("SyncGroup", sync).text("assignment"), "A");
    assert_eq!(errors(&mut k, &member(&first, "a")), [ILLEGAL_GENERATION; 2]);

    let mut again = Vec::new();
    for (old, instance, assignment) in [(&b, "b", "B"), (&a, "a", "A")] {
        let joined = k.call("JoinGroup", join("", instance));
        assert_eq!((joined.int("error"), &joined["generation"]), (0, &leader["generation"]));
        let leads = instance == "a";
        assert_eq!((joined["leader"] == joined["member"], joined.int("skip")), (leads, leads.into()), "KIP-814");
        assert_eq!(joined.list("members").len(), if leads { 2 } else { 0 });
        assert_eq!(k.call("SyncGroup", member(&joined, instance)).text("assignment"), assignment);
        assert_eq!(errors(&mut k, old), [FENCED_INSTANCE_ID; 2]);
        assert_eq!(k.call("JoinGroup", join(old.text("member"), instance)).int("error"), FENCED_INSTANCE_ID);
        again.push(member(&joined, instance));
    }
    k.h.advance_ms(600);
    assert_eq!(errors(&mut k, &again[0]), [0, 0]);
    k.h.advance_ms(600);
    assert_eq!(errors(&mut k, &again[1]), [UNKNOWN_MEMBER_ID; 2], "its session is over");
    assert_eq!(errors(&mut k, &again[0]), [REBALANCE_IN_PROGRESS, 0]);
    k.restart();
    assert_eq!(errors(&mut k, &again[1]), [UNKNOWN_MEMBER_ID; 2]);
    assert_eq!(errors(&mut k, &again[0]), [REBALANCE_IN_PROGRESS, 0]);
}

#[test]
fn a_static_leader_that_cannot_skip_the_assignment_is_not_told_that_it_leads_again() {
    let mut k = with_topic(plain(), "");
    let first = k.call("JoinGroup", join("", "a"));
    assert_eq!(k.call("SyncGroup", member(&first, "a")).int("error"), 0);
    let joined = k.exchange(&wire::request(wire::api("JoinGroup"), 8, 0, &join("", "a")));
    assert_eq!((joined.int("error"), &joined["generation"]), (0, &first["generation"]));
    assert_ne!(joined["leader"], joined["member"], "nobody would get what it assigns");
}

#[test]
fn p12_retention_of_what_is_consumed_respects_commits_also_before_they_are_loaded() {
    let mut k = with_topic(small(), "retain-consumed=yes");
    publish(&mut k.h, "t", 0, 12);
    assert_eq!(k.commit(T, json!({"offset": 4})), 0);
    k.expect("SEEK @t native end", "SOUGHT 12");
    k.h.advance_ms(2000);
    let kept = k.line("READ @t 0 12");
    assert!(kept.starts_with("GAP 0 ") && kept.contains("MSG 4 "), "{kept}");

    k.restart_without_loading();
    k.h.advance_ms(2000);
    assert_eq!(k.committed(T), Err(COORDINATOR_LOAD_IN_PROGRESS));
    k.expect("SEEK @t native end", "SOUGHT 12");
    k.h.advance_ms(2000);
    assert_eq!(k.line("READ @t 0 12"), kept);
    k.h.release();
    k.h.advance_ms(2000);
    assert_eq!((k.committed(T), k.line("READ @t 0 12")), (Ok(4), kept));

    assert_eq!(k.commit(T, json!({"offset": 11})), 0);
    k.h.advance_ms(2000);
    k.expect("READ @t 4 12", "GAP 4 …MSG 11 …");
}

#[test]
fn p5_commits_survive_compaction_and_a_backup_but_not_their_topic_or_group() {
    let mut k = with_topic(small(), "partitions=2");
    assert_eq!(k.commit(("t", 1), json!({"offset": 5})), 0);
    for offset in 0..40 {
        assert_eq!(k.commit(T, json!({"offset": offset})), 0);
    }
    k.h.advance_ms(5000);
    assert!(k.offsets((KAFKA_COMMITS, 0)).len() < 20);
    let mut restored = k.restored();
    assert_eq!([restored.committed(T), restored.committed(("t", 1))], [Ok(39), Ok(5)]);
    assert_eq!(restored.call("DeleteGroups", json!({"groups": ["g"]})).list("groups")[0].int("error"), 0);
    k.expect("DELETE @t\nCREATE @t partitions=2", "DELETED t | CREATED t");
    for k in [&mut k, &mut restored] {
        assert_eq!(k.committed(T), Ok(-1));
        k.restart();
        assert_eq!([k.committed(T), k.committed(("t", 1))], [Ok(-1), Ok(-1)]);
    }
}

#[test]
fn p5_nobody_changes_the_topic_of_the_commits() {
    let mut k = with_topic(Config { auto_create: true, ..plain() }, "");
    let own = (KAFKA_COMMITS, 0);
    for line in ["CREATE @X", "PUB @X DURABLE x", "CREATE @X partitions=2"] {
        k.expect(&line.replace('X', KAFKA_COMMITS), "ERR DENIED …");
    }
    assert_eq!(k.commit(T, json!({"offset": 3})), 0);
    let before = (k.read(own, 0), k.line(&format!("SETTINGS @{KAFKA_COMMITS}")));
    for name in [KAFKA_COMMITS.to_owned(), KAFKA_COMMITS.replace('_', "%5F")] {
        for line in ["PUB @X DURABLE x", "PUBN @X DURABLE 0 key=k\n", "ALTER @X compact=no", "PURGE @X 1", "DELETE @X"]
        {
            k.expect(&line.replace('X', &name), "ERR DENIED …");
        }
    }
    let part = format!("PUB @{KAFKA_COMMITS} DURABLE x\n");
    k.expect(&format!("ENABLE transactions\nTX DURABLE {}\n{part}", part.len()), "ENABLED transactions | ERR DENIED …");
    for command in ["XADD X * a b", "XTRIM X MAXLEN 0", "XTRIM X MINID 99999999999999", "DEL X"] {
        let words: Vec<&str> = command.split(' ').map(|word| if word == "X" { KAFKA_COMMITS } else { word }).collect();
        let strings: String = words.iter().map(|word| format!("${}\r\n{word}\r\n", word.len())).collect();
        let reply = crate::common::ask(&mut k.h, &format!("*{}\r\n{strings}", words.len()));
        assert!(reply.starts_with('-') && reply.contains("only the broker"), "{command}: {reply}");
    }
    assert_eq!(
        k.produce(own, &records::batch(records::ANYBODY, &[record("g t 0", None)])),
        Err(TOPIC_AUTHORIZATION_FAILED)
    );
    let resources = json!({"resources": [{"kind": 2, "name": KAFKA_COMMITS, "configs": [{"config": "cleanup.policy", "value": "delete"}]}]});
    for error in [
        only_partition(&k.call("DeleteRecords", at(own, json!({"offset": -1})))).int("error"),
        k.call("DeleteTopics", json!({"topics": [{"name": KAFKA_COMMITS}]})).list("topics")[0].int("error"),
        k.call("CreatePartitions", json!({"topics": [{"name": KAFKA_COMMITS, "count": 2}]})).list("topics")[0]
            .int("error"),
        k.call("AlterConfigs", resources.clone()).list("resources")[0].int("error"),
        k.call("IncrementalAlterConfigs", resources).list("resources")[0].int("error"),
    ] {
        assert_eq!(error, TOPIC_AUTHORIZATION_FAILED);
    }
    k.restart();
    assert_eq!((k.read(own, 0), k.line(&format!("SETTINGS @{KAFKA_COMMITS}"))), before);
    assert_eq!(k.committed(T), Ok(3));
}

// ---- leader epochs ----

/// A directory that has had a copy, and so has a history.
fn with_history() -> NaiveDisk {
    let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
    machine.start();
    assert!(machine.run_until(Machine::is_ready));
    let client = machine.connect();
    assert_eq!(machine.ask(client, "CREATE @t\n"), "CREATED t\n");
    assert_eq!(machine.ask(client, &format!("PUB @t DURABLE {HUNDRED}\n")), "OK 0 DURABLE\n");
    machine.kill(&mut Replay::default());
    let mut disk = NaiveDisk::default();
    for (path, bytes) in machine.directories[0].disk.tree() {
        match bytes {
            Some(bytes) => disk.put(&path, &bytes),
            None => drop(disk.execute(&Effect::MakeDir { path })),
        }
    }
    disk
}

fn epoch(k: &mut Kafka) -> i64 {
    only_partition(&k.call("Metadata", json!({"topics": [{"name": "t"}]}))).int("epoch")
}

#[test]
fn a_consumer_that_has_read_what_a_start_no_longer_has_is_told_where_its_epoch_ends() {
    let mut k = Kafka::on(with_history(), small());
    publish(&mut k.h, "t", 1, 2);
    let (old, earlier) = (epoch(&mut k), k.h.disk.clone());
    publish(&mut k.h, "t", 3, 4);

    // The copy that takes over lacks the last four, and other messages get their offsets.
    let mut k = Kafka::on(earlier, small());
    publish(&mut k.h, "t", 3, 6);
    let new = epoch(&mut k);
    assert!(0 < old && old < new, "{old} {new}");
    for (name, believed, error) in
        [("Fetch", old, FENCED_LEADER_EPOCH), ("ListOffsets", old, FENCED_LEADER_EPOCH), ("Fetch", new, 0)]
    {
        assert_eq!(only_partition(&k.call(name, at(T, json!({"offset": 7, "epoch": believed})))).int("error"), error);
    }
    for (sought, end) in [(old, 3), (new, 9)] {
        let found = only_partition(&k.call("OffsetForLeaderEpoch", at(T, json!({"epoch": new, "sought": sought}))));
        assert_eq!([found.int("error"), found.int("epoch"), found.int("end")], [0, sought, end]);
    }
    for (read_in, stored) in [(old, 3), (0, 7), (new, 7)] {
        assert_eq!(k.commit(T, json!({"offset": 7, "epoch": read_in})), 0);
        assert_eq!(k.committed(T), Ok(stored));
    }
}

#[test]
fn a_copy_takes_over_with_a_higher_epoch_than_starts_that_it_has_missed() {
    // The simulated clock begins before the numbers follow it.
    const YEAR_NS: u64 = 365 * 86_400 * 1_000_000_000;
    let start = |machine: &mut Machine| {
        machine.kill(&mut Replay::default());
        machine.reports.clear();
        machine.start();
        assert!(machine.run_until(Machine::is_ready));
        let client = machine.connect();
        machine.send_bytes(client, &request("Metadata", &json!({"topics": [{"name": "default"}]})));
        only_partition(&wire::take(machine.received(client).unwrap()).unwrap().1).int("epoch")
    };
    for pause_ns in [0, YEAR_NS * 4] {
        let mut machine = Machine::new(small(), Needed::Majority, 2, &Options::new(&POSIX));
        let first = start(&mut machine);
        assert!(machine.run_until(|machine| machine.reports.iter().any(|report| report.name == "COPIES")));
        machine.kill(&mut Replay::default());
        machine.wait(pause_ns);
        let missed = [start(&mut machine), start(&mut machine)];
        machine.kill(&mut Replay::default());
        machine.replace_disk(CopyId(0));
        let epochs = [first, missed[0], missed[1], start(&mut machine)];
        assert!(epochs.is_sorted_by(|earlier, later| earlier < later), "{epochs:?}");
    }
}

#[test]
fn a_topic_that_is_lost_and_created_again_has_nothing_of_earlier_epochs() {
    let end_of = |k: &mut Kafka, sought: i64| {
        only_partition(&k.call("OffsetForLeaderEpoch", at(("u", 0), json!({"sought": sought})))).int("end")
    };
    let mut k = Kafka::on(with_history(), small());
    let (old, earlier) = (epoch(&mut k), k.h.disk.clone());
    k.expect("CREATE @u", "CREATED u");
    publish(&mut k.h, "u", 0, 2);

    let mut k = Kafka::on(earlier, small());
    k.expect("CREATE @u", "CREATED u");
    publish(&mut k.h, "u", 0, 5);
    let new = epoch(&mut k);
    for _ in 0..3 {
        assert_eq!([end_of(&mut k, old), end_of(&mut k, new)], [0, 5]);
        k.restart();
    }
}

#[test]
fn p16_no_batch_overtakes_one_that_was_refused_during_a_start() {
    let batch = |sequence: i32| records::batch((7, 0, sequence), &[record("k", Some(&sequence.to_string()))]);
    // In the second case another broker of the pair has taken the first batches meanwhile.
    for (refused, resumed) in [(0, 0), (0, 50)] {
        let mut k = with_topic(plain(), "");
        k.expect("PUB @t DURABLE x", "OK 0 DURABLE");
        k.h.kill(plain());
        k.h.hold(|effect, path| matches!(effect, Effect::Read { .. }) && path.starts_with("topics/t/log/"));
        k.h.start();
        k.client = k.h.connect();
        k.h.advance_ms(1000);
        assert_eq!(k.produce(T, &batch(refused)), Err(NOT_LEADER_OR_FOLLOWER));
        k.h.release();
        k.h.run();
        for sequence in resumed.max(refused + 1)..resumed + 3 {
            assert_eq!(k.produce(T, &batch(sequence)), Err(NOT_LEADER_OR_FOLLOWER));
        }
        assert_eq!([0, 1, 2].map(|step| k.produce(T, &batch(resumed + step))), [Ok(1), Ok(2), Ok(3)]);
    }
}
