//! What the commits of Kafka's groups mean for retention, and how long they stay (P5, P6, P11, P12, P13).

use crate::common::repairer_that_aborts;
use crate::common::{HUNDRED, in_place, plain, publish, reports, run_tool, small};
use crate::kafka_client::{Kafka, at, only_partition, request, result};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, IoErrorKind};
use plimsoll_core::format::layout;
use plimsoll_core::format::layout::KAFKA_COMMITS;
use plimsoll_sim::harness::{Harness, NaiveDisk};
use plimsoll_sim::kafka::wire::{Parts, from_bytes};
use serde_json::json;
use std::collections::BTreeMap;

const UNKNOWN_SERVER_ERROR: i64 = -1;
const POLICY_VIOLATION: i64 = 44;
const NOBODY: [&str; 0] = [];

/// The topic `t` keeps what is not consumed, and has 12 messages in each partition. A segment has three.
fn filled(partitions: u32) -> Kafka {
    let mut k = Kafka::new(small());
    k.expect(&format!("CREATE @t retain-consumed=yes partitions={partitions}"), "CREATED t");
    for index in 0..partitions {
        publish(&mut k.h, &if partitions == 1 { "t".into() } else { format!("t%23{index}") }, 0, 12);
    }
    k
}

fn with_settings(change: impl FnOnce(&mut Config)) -> Kafka {
    let mut config = plain();
    change(&mut config);
    let mut h = Harness::with_disk(config.clone(), NaiveDisk::default());
    h.start();
    let mut k = Kafka { client: h.connect(), h, config };
    k.expect("CREATE @t", "CREATED t");
    k
}

/// Commits in one partition of `t`, and returns the error.
fn try_commit(k: &mut Kafka, group: &str, index: u32, offset: i64) -> i64 {
    let mut body = at(("t", index), json!({"offset": offset}));
    body["group"] = group.into();
    only_partition(&k.call("OffsetCommit", body)).int("error")
}

#[track_caller]
fn commit(k: &mut Kafka, group: &str, index: u32, offset: i64) {
    assert_eq!(try_commit(k, group, index, offset), 0);
}

fn committed(k: &mut Kafka, group: &str, index: u32) -> Result<i64, i64> {
    let reply = k.call("OffsetFetch", json!({"group": group, "topics": [{"name": "t", "partitions": [index]}]}));
    if reply.int("error") == 0 { result(&only_partition(&reply)) } else { result(&reply) }
}

/// The group `audit` gets a member that has partition 0 of `t`, with a session of 9 s.
fn join_audit(k: &mut Kafka, kind: &str) {
    // Version 0, partition 0 of `t`, and no user data.
    const ASSIGNMENT: &[u8] = b"\0\0\0\0\0\x01\0\x01t\0\0\0\x01\0\0\0\0\xff\xff\xff\xff";
    let join = json!({"group": "audit", "session": 9000, "rebalance": 300, "instance": "a", "kind": kind,
        "protocols": [{"name": "range"}]});
    let member = k.call("JoinGroup", join)["member"].clone();
    let sync = json!({"group": "audit", "generation": 1, "member": member, "instance": "a",
        "assignments": [{"member": member, "assignment": from_bytes(ASSIGNMENT)}]});
    assert_eq!(k.call("SyncGroup", sync).int("error"), 0);
}

fn delete_group(k: &mut Kafka, group: &str) {
    assert_eq!(k.call("DeleteGroups", json!({"groups": [group]})).list("groups")[0].int("error"), 0);
}

fn groups(k: &mut Kafka) -> Vec<String> {
    k.call("ListGroups", json!({})).list("groups").iter().map(|it| it.text("group").into()).collect()
}

/// The log start of a partition of `t`, after retention has had time.
fn start(k: &mut Kafka, index: u32) -> i64 {
    k.h.advance_ms(2000);
    result(&only_partition(&k.call("ListOffsets", at(("t", index), json!({"time": -2}))))).expect("an offset")
}

/// The groups that the metrics name as holding the retention of a partition.
fn holders(k: &mut Kafka, partition: &str) -> Vec<String> {
    let (metrics, prefix) = (k.line("METRICS"), format!("METRIC group topic={partition} group="));
    let holding = metrics.split(" | ").filter(|line| line.contains(" holds_retention=1"));
    holding.filter_map(|line| Some(line.strip_prefix(&prefix)?.split(' ').next()?.into())).collect()
}

/// The keys in the topic of the commits whose last message is no deletion.
fn stored_keys(k: &mut Kafka) -> Vec<String> {
    k.h.advance_ms(2000);
    let records = k.read((KAFKA_COMMITS, 0), 0).into_iter().map(|(_, record)| (record.key.unwrap(), record.value));
    let live = BTreeMap::from_iter(records).into_iter().filter(|(_, value)| value.is_some());
    live.map(|(key, _)| String::from_utf8(key).unwrap()).collect()
}

/// Stops the broker, and flips a bit of each of these texts in the segments of a topic.
pub(crate) fn damaged(mut k: Kafka, topic: &str, texts: &[&str]) -> NaiveDisk {
    k.h.stop();
    let mut disk = k.h.disk;
    for text in texts {
        let find = |(path, bytes): (String, Vec<u8>)| {
            let position = bytes.windows(text.len()).position(|window| window == text.as_bytes())?;
            layout::is_in(&path, &layout::topic(topic)).then_some((path, position))
        };
        let (path, position) = disk.files().into_iter().find_map(find).expect("the text is there");
        // A repair would correct one byte.
        disk.file_mut(&path)[position..][..2].fill(0xff);
    }
    disk
}

fn repaired(mut disk: NaiveDisk) -> Kafka {
    let repair = run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
    assert!(repair.hurts.iter().any(|hurt| hurt.note.contains("commits of Kafka's groups are lost")), "{repair:?}");
    Kafka::on(disk, small())
}

// ---- retention ----

#[test]
fn p12_a_group_holds_retention_in_the_partitions_in_which_it_has_no_commit() {
    let mut k = filled(2);
    commit(&mut k, "audit", 0, 4);
    k.expect("ALTER @t partitions=3", "ALTERED…");
    publish(&mut k.h, "t%232", 0, 12);
    (0..3).for_each(|index| commit(&mut k, "billing", index, 12));
    for _ in 0..2 {
        assert_eq!([0, 1, 2].map(|index| start(&mut k, index)), [3, 0, 0]);
        assert_eq!(holders(&mut k, "t#2"), ["kafka:audit"]);
        k.expect("GROUPS @t%231", "GROUP name=kafka%3Aaudit committed=0 lag=12 …END 2");
        assert_eq!(committed(&mut k, "audit", 1), Ok(-1));
        k.restart();
    }
    let mut body = at(("t", 0), json!({}));
    body["group"] = "audit".into();
    assert_eq!(k.call("OffsetDelete", body).int("error"), 0);
    assert_eq!([0, 1, 2].map(|index| start(&mut k, index)), [9; 3]);
    assert_eq!(holders(&mut k, "t#2"), NOBODY);
    assert_eq!(groups(&mut k), ["billing"]);
}

#[test]
fn p12_a_group_without_a_commit_holds_retention_from_its_first_assignment_until_its_deletion() {
    for (kind, held_start) in [("consumer", 0), ("connect", 9)] {
        let mut k = filled(1);
        join_audit(&mut k, kind);
        commit(&mut k, "billing", 0, 12);
        assert_eq!(start(&mut k, 0), held_start);
        assert_eq!(holders(&mut k, "t").contains(&"kafka:audit".into()), kind == "consumer");
        // The member's session ends.
        k.h.advance_ms(9000);
        k.restart();
        assert_eq!(start(&mut k, 0), held_start);
        if kind == "consumer" {
            delete_group(&mut k, "audit");
        }
        assert_eq!((start(&mut k, 0), holders(&mut k, "t").len()), (9, 0));
    }
}

#[test]
fn p12_a_restore_keeps_a_group_without_a_commit_whose_topic_has_got_retain_consumed() {
    let mut k = filled(1);
    k.expect("ALTER @t retain-consumed=no", "ALTERED t");
    join_audit(&mut k, "consumer");
    k.expect("ALTER @t retain-consumed=yes", "ALTERED t");
    k.h.advance_ms(10);
    let mut k = k.restored();
    commit(&mut k, "billing", 0, 12);
    assert_eq!((start(&mut k, 0), holders(&mut k, "t")), (0, vec!["kafka:audit".into()]));
}

#[test]
fn p12_a_restart_keeps_the_first_group_that_has_joined_on_a_full_disk() {
    let mut k = filled(1);
    k.config.ballast_bytes = 1 << 16;
    k.restart();
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    k.expect("CREATE @other", "ERR DISK_FULL …");
    join_audit(&mut k, "consumer");
    k.h.disk.set_capacity(None);
    k.restart();
    k.h.advance_ms(10_000);
    commit(&mut k, "billing", 0, 12);
    assert_eq!(start(&mut k, 0), 0);
}

#[test]
fn p12_members_hold_a_topic_that_is_created_again_unless_they_have_left() {
    for (count, partition) in [(1, "t"), (2, "t%230")] {
        let mut k = filled(count);
        join_audit(&mut k, "consumer");
        for (pause_ms, is_held) in [(0, true), (0, true), (9000, false)] {
            k.expect("DELETE @t", "DELETED…");
            k.h.advance_ms(pause_ms);
            k.expect(&format!("CREATE @t retain-consumed=yes partitions={count}"), "CREATED t");
            publish(&mut k.h, partition, 0, 12);
            commit(&mut k, "billing", 0, 12);
            assert_eq!(start(&mut k, 0), if is_held { 0 } else { 9 });
            assert_eq!(k.line("METRICS").contains(" held=1"), is_held);
        }
    }
}

#[test]
fn p12_packing_waits_for_a_group_that_has_committed_in_another_partition() {
    let mut k = filled(2);
    k.expect("ALTER @t pack-below-percent=90", "ALTERED…");
    commit(&mut k, "audit", 0, 4);
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @t%231 work 12 0 100000\n").ends_with("END 12\n"));
    for offset in 1..12 {
        assert_eq!(k.h.ask(worker, format!("CONFIRM @t%231 work {offset}\n").as_bytes()), "CONFIRMED 1\n");
    }
    k.h.advance_ms(5000);
    assert_eq!(k.offsets(("t", 1)).len(), 12);
}

#[test]
fn p12_a_commit_beyond_the_end_holds_retention_at_the_last_valid_position() {
    for (valid, held_start) in [(None, 0), (Some(4), 3)] {
        let mut k = filled(1);
        valid.into_iter().for_each(|offset| commit(&mut k, "late", 0, offset));
        // Compaction leaves only the last of these.
        (0..20).for_each(|_| commit(&mut k, "late", 0, 20));
        publish(&mut k.h, "t", 12, 18);
        for _ in 0..2 {
            assert_eq!((start(&mut k, 0), committed(&mut k, "late", 0)), (held_start, Ok(20)));
            assert_eq!(holders(&mut k, "t"), ["kafka:late"]);
            commit(&mut k, "late", 0, 20);
            k.restart();
        }
        commit(&mut k, "late", 0, 21);
        assert_eq!(start(&mut k, 0), 21);
    }
}

/// As in a directory of a release that did not mark such a commit.
#[test]
fn p12_a_start_marks_a_commit_that_it_finds_beyond_the_end() {
    let mut k = filled(1);
    let shorter = k.h.disk.clone();
    k.expect("ALTER @t retain-consumed=no", "ALTERED…");
    publish(&mut k.h, "t", 12, 9);
    commit(&mut k, "late", 0, 20);
    let mut disk = shorter;
    for (path, bytes) in k.h.disk.files().iter().filter(|(path, _)| path.contains(KAFKA_COMMITS)) {
        disk.put(path, bytes);
    }
    let mut k = Kafka::on(disk, small());
    publish(&mut k.h, "t", 12, 18);
    for _ in 0..2 {
        assert_eq!((start(&mut k, 0), committed(&mut k, "late", 0)), (0, Ok(20)));
        k.restart();
    }
}

#[test]
fn p12_a_group_whose_only_commit_a_repair_gives_up_holds_retention_and_is_named() {
    let mut k = filled(1);
    commit(&mut k, "audit", 0, 1);
    commit(&mut k, "billing", 0, 12);
    let mut k = repaired(damaged(k, KAFKA_COMMITS, &["audit t 0"]));
    for _ in 0..2 {
        assert_eq!(start(&mut k, 0), 0);
        assert_eq!(holders(&mut k, "t"), ["kafka:audit"]);
        k.restart();
    }
    commit(&mut k, "audit", 0, 7);
    assert_eq!(start(&mut k, 0), 6);
}

#[test]
fn p12_a_loss_that_may_hide_a_group_holds_retention_until_the_operator_ends_that() {
    let mut k = filled(1);
    commit(&mut k, "audit", 0, 1);
    commit(&mut k, "billing", 0, 12);
    let mut k = repaired(damaged(k, KAFKA_COMMITS, &["audit t *", "audit t 0"]));
    for _ in 0..2 {
        assert_eq!(start(&mut k, 0), 0);
        assert_eq!(holders(&mut k, "t"), ["kafka:lost-commits"]);
        k.restart();
    }
    delete_group(&mut k, "lost-commits");
    k.restart();
    assert_eq!((start(&mut k, 0), groups(&mut k)), (9, vec!["billing".into()]));
}

#[test]
fn p12_commits_that_are_set_aside_hold_retention() {
    let mut k = filled(1);
    commit(&mut k, "audit", 0, 1);
    let mut k = Kafka::on(damaged(k, KAFKA_COMMITS, &["audit t 0"]), Config { serve_healthy: true, ..small() });
    k.expect("SEEK @t native end", "SOUGHT 12");
    assert_eq!(start(&mut k, 0), 0);
    assert_eq!(holders(&mut k, "t"), ["kafka:(commits%20not%20loaded)"]);
}

#[test]
fn p6_a_partition_that_is_set_aside_has_an_error_in_place_of_its_commit() {
    for (folder, first) in [("t%231", Ok(12)), ("t", Err(UNKNOWN_SERVER_ERROR))] {
        let mut k = filled(2);
        commit(&mut k, "audit", 1, 1);
        commit(&mut k, "billing", 0, 12);
        let mut k = Kafka::on(damaged(k, folder, &[HUNDRED]), Config { serve_healthy: true, ..small() });
        for (group, offset) in [("audit", 1), ("billing", -1)] {
            // Damage to partition 0 does not concern partition 1.
            let second = if folder == "t" { Ok(offset) } else { Err(UNKNOWN_SERVER_ERROR) };
            assert_eq!(committed(&mut k, group, 1), second, "{folder} {group}");
        }
        assert_eq!(committed(&mut k, "billing", 0), first);
        if first.is_ok() {
            assert_eq!(start(&mut k, 0), 0, "a group of the topic has committed only in the other partition");
        }
        assert_eq!(stored_keys(&mut k), ["audit t *", "audit t 1", "billing t *", "billing t 0"]);
    }
}

#[test]
fn the_lag_of_a_group_has_only_messages_that_it_will_get() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @t compact=yes", "CREATED t");
    commit(&mut k, "g", 0, 0);
    for _ in 0..30 {
        k.expect(&format!("PUBN @t DURABLE 100 key=a\n{HUNDRED}"), "OK …");
    }
    k.h.advance_ms(5000);
    let left = k.offsets(("t", 0)).len();
    assert!(left < 10, "{left}");
    k.expect("GROUPS @t", &format!("GROUP name=kafka%3Ag committed=0 lag={left} …END 1"));
}

#[test]
fn a_group_that_has_fetched_everything_has_no_lag_before_a_final_gap() {
    let mut k = Kafka::new(small());
    k.expect("CREATE @t\nPUB @t DURABLE a", "CREATED t | OK 0 DURABLE");
    k.expect("PUBN @t DURABLE 1 h.plimsoll-queue=other\nb", "OK 1 DURABLE");
    assert_eq!(k.offsets(("t", 0)), [0]);
    commit(&mut k, "g", 0, 1);
    k.expect("GROUPS @t", "GROUP name=kafka%3Ag committed=1 lag=0 …END 1");
}

// ---- room for commits ----

/// Publishes until that is refused with this code. Returns the number of messages.
fn fill(k: &mut Kafka, code: &str) -> i64 {
    let mut count = 0;
    loop {
        let reply = k.line(&format!("PUB @t DURABLE {}", HUNDRED.repeat(10)));
        if !reply.starts_with("OK ") {
            assert!(reply.starts_with(&format!("ERR {code} ")), "{reply}");
            return count;
        }
        count += 1;
    }
}

#[test]
fn p11_groups_commit_at_the_total_capacity_and_on_a_full_disk_and_so_make_room() {
    let usual = Config { segment_bytes: 16 << 10, journal_bytes: 4096, space_ahead: 4096, block_bytes: 512, ..plain() };
    for (code, has_committed) in
        [("OVER_CAPACITY", false), ("OVER_CAPACITY", true), ("DISK_FULL", false), ("DISK_FULL", true)]
    {
        let total_capacity_bytes = if code == "OVER_CAPACITY" { 200 << 10 } else { 0 };
        let mut k = Kafka::new(Config { total_capacity_bytes, ballast_bytes: 48 << 10, ..usual.clone() });
        k.expect("CREATE @t retain-consumed=yes", "CREATED t");
        if has_committed {
            commit(&mut k, "g", 0, 0);
        }
        k.h.disk.set_capacity((code == "DISK_FULL").then(|| k.h.disk.used() + (200 << 10)));
        let end = fill(&mut k, code);
        // Together they are larger than the ballast.
        for _ in 0..80 {
            assert_eq!(k.commit(("t", 0), json!({"offset": 0, "metadata": HUNDRED.repeat(10)})), 0, "{code}");
            k.h.advance_ms(1000);
        }
        commit(&mut k, "g", 0, end);
        k.h.advance_ms(5000);
        k.expect("PUB @t DURABLE x", "OK …");
    }
}

#[test]
fn p11_a_commit_is_not_refused_because_the_broker_tries_for_room() {
    // Each commit needs a chunk of its own.
    let mut k = Kafka::new(Config { space_ahead: 1, ballast_bytes: 1000, ..plain() });
    k.expect("CREATE @t", "CREATED t");
    commit(&mut k, "g", 0, 0);
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    k.expect("CREATE @u", "ERR DISK_FULL …");
    k.h.hold(|effect, path| matches!(effect, Effect::Reserve { .. }) && path == "ballast");
    k.h.advance_ms(500);
    let is_chunk =
        |effect: &Effect, path: &str| matches!(effect, Effect::Reserve { .. }) && path.contains(KAFKA_COMMITS);
    k.h.fail_next(is_chunk, IoErrorKind::NoSpace);
    let mut body = at(("t", 0), json!({"offset": 0, "metadata": "another"}));
    body["group"] = "g".into();
    k.h.send(k.client, &request("OffsetCommit", &body));
    assert_eq!((k.h.held(), k.h.unfired_failures()), (1, 0));
    k.h.release();
    k.h.run();
    assert_eq!(only_partition(&k.responses(k.client)[0]).int("error"), 0);
}

// ---- many groups, and their end ----

#[test]
fn p13_a_topic_has_more_kafka_groups_than_others_and_a_limit_for_them() {
    assert_eq!(Config::default().kafka_groups_max, 100_000);
    let mut k = with_settings(|config| config.kafka_groups_max = 1100);
    (0..1100).for_each(|number| commit(&mut k, &format!("g{number}"), 0, 0));
    k.restart();
    assert_eq!([try_commit(&mut k, "more", 0, 0), try_commit(&mut k, "g7", 0, 0)], [POLICY_VIOLATION, 0]);
    k.expect("METRICS", "…METRIC list left_out=100 …");
    k.h.advance_ms(8 * 86_400_000);
    assert_eq!(groups(&mut k).len(), 1100, "by default none expires");
}

#[test]
fn a_group_expires_without_members_and_commits_also_across_restarts() {
    const HOUR_MS: u64 = 3_600_000;
    let mut k = with_settings(|config| config.kafka_group_expiry_ms = 4 * HOUR_MS);
    ["busy", "idle", "member"].into_iter().for_each(|group| commit(&mut k, group, 0, 0));
    let join = json!({"group": "member", "session": 1_800_000, "rebalance": 1_800_000, "instance": "a",
        "kind": "consumer", "protocols": [{"name": "range"}]});
    for minutes in (20..=6 * 60).step_by(20) {
        assert_eq!(k.call("JoinGroup", join.clone()).int("error"), 0);
        commit(&mut k, "busy", 0, 0);
        k.h.advance_ms(HOUR_MS / 3);
        k.restart();
        if minutes != 4 * 60 {
            assert_eq!(groups(&mut k).contains(&"idle".into()), minutes < 4 * 60, "{minutes}");
        }
    }
    k.h.advance_ms(2 * HOUR_MS);
    assert_eq!(groups(&mut k), ["busy", "member"]);
    k.h.advance_ms(3 * HOUR_MS);
    assert_eq!((groups(&mut k), stored_keys(&mut k)), (vec![], vec![]));
    let lines = reports(&k.h, "GROUP_EXPIRED");
    assert_eq!(lines, ["idle", "busy", "member"].map(|group| format!("GROUP_EXPIRED group=kafka:{group}")));
}

#[test]
fn a_restart_remembers_when_a_group_has_lost_its_last_member() {
    const MINUTE_MS: u64 = 60_000;
    let mut k = with_settings(|config| config.kafka_group_expiry_ms = 160 * MINUTE_MS);
    commit(&mut k, "g", 0, 0);
    let join = json!({"group": "g", "session": 30 * MINUTE_MS, "rebalance": 30 * MINUTE_MS, "instance": "a",
        "kind": "consumer", "protocols": [{"name": "range"}]});
    assert_eq!(k.call("JoinGroup", join).int("error"), 0);
    k.h.advance_ms(31 * MINUTE_MS);
    k.restart();
    k.h.advance_ms(158 * MINUTE_MS);
    assert_eq!(groups(&mut k), ["g"]);
    k.h.advance_ms(3 * MINUTE_MS);
    assert!(groups(&mut k).is_empty());
}

#[test]
fn the_commits_of_a_deleted_topic_go_away_and_those_of_its_successor_stay() {
    for restarts in [false, true] {
        let mut k = filled(2);
        for (group, index) in [("a", 0), ("a", 1), ("b", 1)] {
            commit(&mut k, group, index, 1);
        }
        k.expect("DELETE @t\nCREATE @t", "DELETED t | CREATED t");
        if restarts {
            k.restart();
        }
        commit(&mut k, "a", 0, 0);
        assert_eq!(stored_keys(&mut k), ["a t *", "a t 0"]);
        k.restart();
        assert_eq!((groups(&mut k), committed(&mut k, "a", 0)), (vec!["a".into()], Ok(0)));
    }
}

#[test]
fn p5_a_topic_whose_deletion_a_crash_undoes_has_its_commits() {
    let mut k = filled(1);
    commit(&mut k, "g", 0, 1);
    // The deletion waits for this force.
    k.h.hold(|effect, path| matches!(effect, Effect::Force { .. }) && layout::is_in(path, &layout::topic("t")));
    let (producer, operator) = (k.h.connect(), k.h.connect());
    k.h.send(producer, b"PUB @t DURABLE x\n");
    k.h.send(operator, b"DELETE @t\n");
    k.h.advance_ms(2000);
    k.restart();
    assert_eq!(committed(&mut k, "g", 0), Ok(1));
}

// ---- static members ----

#[test]
fn a_static_member_that_was_away_when_a_partition_was_created_begins_a_rebalance() {
    let mut k = with_settings(|_| {});
    commit(&mut k, "g", 0, 0);
    let join = request(
        "JoinGroup",
        &json!({"group": "g", "session": 9000, "rebalance": 300, "instance": "a",
        "kind": "consumer", "protocols": [{"name": "range"}]}),
    );
    let first = k.exchange(&join);
    let sync = json!({"group": "g", "generation": 1, "member": first["member"], "instance": "a"});
    assert_eq!(k.call("SyncGroup", sync).int("error"), 0);
    k.h.advance_ms(1000);
    let again = k.exchange(&join);
    assert_eq!([again.int("generation"), again.int("skip")], [1, 1]);
    k.expect("ALTER @t partitions=2", "ALTERED…");
    let again = k.exchange(&join);
    assert_eq!([again.int("generation"), again.int("skip")], [2, 0]);
}

#[test]
fn p22_the_commits_are_loaded_when_a_read_error_has_passed() {
    let mut k = Kafka::new(Config { recent_bytes: 0, ..plain() });
    k.expect("CREATE @t", "CREATED t");
    commit(&mut k, "g", 0, 7);
    k.restart_without_loading();
    k.h.fail_next(|effect, _| matches!(effect, Effect::Read { .. }), IoErrorKind::Other);
    k.h.release();
    k.h.run();
    assert_eq!((k.h.unfired_failures(), committed(&mut k, "g", 0)), (0, Err(UNKNOWN_SERVER_ERROR)));
    k.h.advance_ms(1000);
    assert_eq!(committed(&mut k, "g", 0), Ok(7));
}

#[test]
fn the_list_for_a_topic_has_only_its_groups_and_their_offsets_in_it() {
    let mut k = filled(1);
    k.expect("CREATE @u", "CREATED u");
    commit(&mut k, "billing", 0, 4);
    assert_eq!(k.commit(("u", 0), json!({"offset": 0})), 0);
    let list = k.line("KAFKAGROUPS @t");
    assert!(list.contains("name=billing ") && !list.contains("name=g "), "{list}");
}
