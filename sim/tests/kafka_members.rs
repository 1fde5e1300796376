//! What a restart leaves of the members of Kafka's groups (P23), and what operators can delete beside them.

use crate::common::repairer_that_aborts;
use crate::common::{HUNDRED, in_place, is_log_io, plain, publish, reports, run_tool, small};
use crate::kafka_client::{Kafka, at, only_partition, request};
use crate::kafka_commits::damaged;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect, IoErrorKind};
use plimsoll_core::format::layout::KAFKA_COMMITS;
use plimsoll_core::format::topic_file::render_format_with_history;
use plimsoll_core::format::{layout, restored_history};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::wire::{Parts, from_bytes};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const NON_EMPTY_GROUP: i64 = 68;
const GROUP_ID_NOT_FOUND: i64 = 69;
const GROUP_SUBSCRIBED_TO_TOPIC: i64 = 86;

const SESSION_MS: u64 = 9000;
const REBALANCE_MS: u64 = 4000;
/// Version 0, the topic `t` or its partition 0, and no user data.
const SUBSCRIPTION: &[u8] = b"\0\0\0\0\0\x01\0\x01t\xff\xff\xff\xff";
const ASSIGNMENT: &[u8] = b"\0\0\0\0\0\x01\0\x01t\0\0\0\x01\0\0\0\0\xff\xff\xff\xff";

/// The fields of all requests of a static member of the group `g`, before it has an id.
fn newcomer(instance: &str) -> Value {
    json!({"group": "g", "instance": instance, "session": SESSION_MS, "rebalance": REBALANCE_MS, "kind": "consumer",
        "protocol": "range", "protocols": [{"name": "range", "metadata": from_bytes(SUBSCRIPTION)}]})
}

/// The same after this response to its join. As the leader it takes the partition itself.
#[track_caller]
fn joined(mut member: Value, response: &Value) -> Value {
    assert_eq!(response.int("error"), 0);
    (member["member"], member["generation"]) = (response["member"].clone(), response["generation"].clone());
    member["assignments"] = json!([{"member": response["member"], "assignment": from_bytes(ASSIGNMENT)}]);
    member["members"] = json!([{"member": response["member"]}]);
    member
}

#[track_caller]
fn error(k: &mut Kafka, name: &str, member: &Value) -> i64 {
    k.call(name, member.clone()).int("error")
}

/// For a request that is answered only after this time.
#[track_caller]
fn call_slowly(k: &mut Kafka, name: &str, member: &Value, wait_ms: u64) -> Value {
    k.h.send(k.client, &request(name, member));
    assert!(k.responses(k.client).is_empty());
    k.h.advance_ms(wait_ms);
    k.responses(k.client).remove(0)
}

#[track_caller]
fn join(k: &mut Kafka, member: Value) -> Value {
    let member = joined(member.clone(), &k.call("JoinGroup", member));
    assert_eq!(error(k, "SyncGroup", &member), 0);
    member
}

/// Returns the leader and the follower of the next generation, which have not synced yet.
fn join_both(k: &mut Kafka, leader: Value, follower: Value) -> (Value, Value) {
    let other = k.h.connect();
    k.h.send(other, &request("JoinGroup", &follower));
    (joined(leader.clone(), &k.call("JoinGroup", leader)), joined(follower, &k.responses(other)[0]))
}

fn with_member(config: Config) -> (Kafka, Value) {
    let mut k = Kafka::new(config);
    k.expect("CREATE @t", "CREATED t");
    let member = join(&mut k, newcomer("a"));
    (k, member)
}

fn with_two_members() -> (Kafka, Value, Value) {
    let (mut k, a) = with_member(plain());
    let (a, b) = join_both(&mut k, a, newcomer("b"));
    assert_eq!(error(&mut k, "SyncGroup", &a), 0);
    (k, a, b)
}

fn commit(k: &mut Kafka, member: &Value, topic: &str) -> i64 {
    let mut body = member.clone();
    body["topics"] = at((topic, 0), json!({"offset": 0}))["topics"].take();
    only_partition(&k.call("OffsetCommit", body)).int("error")
}

fn describe(k: &mut Kafka) -> Value {
    k.call("DescribeGroups", json!({"groups": ["g"]})).list("groups")[0].clone()
}

fn delete(k: &mut Kafka) -> i64 {
    k.call("DeleteGroups", json!({"groups": ["g"]})).list("groups")[0].int("error")
}

/// The bytes that were written to the log of the commits since the last call.
pub(crate) fn take_written_bytes(k: &mut Kafka) -> usize {
    // The other writes of these tests are the slots of the watermark.
    let has_members = |bytes: &[u8]| bytes.windows(5).any(|word| word == b"part." || word == b"membe");
    let mut written = 0;
    for (_, effect) in k.h.effects.drain(..) {
        if let Effect::Write { bytes, .. } = effect
            && has_members(&bytes)
        {
            written += bytes.len();
        }
    }
    written
}

#[test]
fn p23_a_restart_keeps_the_generation_and_begins_the_sessions_anew() {
    let (mut k, a, b) = with_two_members();
    let before = describe(&mut k);
    for stops in [false, true, false] {
        k.h.advance_ms(SESSION_MS - 1);
        if stops {
            k.h.stop();
        }
        k.restart();
        assert_eq!(describe(&mut k), before);
    }
    assert_eq!(join(&mut k, b.clone()), b, "a follower that joins again gets its generation");
    k.restart();
    k.h.advance_ms(SESSION_MS - 1);
    assert_eq!([error(&mut k, "Heartbeat", &a), commit(&mut k, &a, "t")], [0, 0]);
    k.h.advance_ms(100);
    assert_eq!(error(&mut k, "Heartbeat", &a), REBALANCE_IN_PROGRESS);
    k.restart();
    assert_eq!(commit(&mut k, &b, "t"), UNKNOWN_MEMBER_ID);
}

#[test]
fn p23_a_rebalance_goes_on_after_a_restart_without_the_member_that_has_left() {
    let (mut k, leader, b) = with_two_members();
    assert_eq!(error(&mut k, "LeaveGroup", &leader), 0);
    k.h.advance_ms(100);
    k.restart();
    assert_eq!([commit(&mut k, &leader, "t"), commit(&mut k, &b, "t")], [UNKNOWN_MEMBER_ID, 0]);
    assert_eq!(error(&mut k, "Heartbeat", &b), REBALANCE_IN_PROGRESS);

    let unassigned = joined(b.clone(), &k.call("JoinGroup", b.clone()));
    k.h.advance_ms(100);
    k.restart();
    assert_eq!(error(&mut k, "SyncGroup", &unassigned), REBALANCE_IN_PROGRESS);
    assert_eq!(commit(&mut k, &b, "t"), ILLEGAL_GENERATION);
    assert_eq!(join(&mut k, unassigned)["member"], b["member"]);
}

#[test]
fn p23_a_member_waits_for_a_time_while_the_groups_are_loaded() {
    for is_slow in [false, true] {
        let (mut k, a) = with_member(plain());
        k.restart_without_loading();
        if is_slow {
            assert_eq!(call_slowly(&mut k, "Heartbeat", &a, 2 * SESSION_MS).int("error"), COORDINATOR_LOAD_IN_PROGRESS);
        } else {
            k.h.send(k.client, &request("Heartbeat", &a));
        }
        k.h.release();
        k.h.run();
        let response = if is_slow { k.call("Heartbeat", a) } else { k.responses(k.client).remove(0) };
        assert_eq!(response.int("error"), 0);
    }
}

#[test]
fn p12_restored_members_hold_their_topic_also_if_it_is_created_again() {
    let (mut k, _) = with_member(plain());
    k.restart();
    assert!(k.line("METRICS").contains(" held=1"));
    k.expect("DELETE @t", "DELETED…");
    k.restart();
    k.expect("CREATE @t", "CREATED t");
    assert!(k.line("METRICS").contains(" held=1"));
}

#[test]
fn p23_a_replaced_instance_stays_fenced() {
    let (mut k, first) = with_member(plain());
    let second = join(&mut k, newcomer("a"));
    k.restart();
    assert_eq!(commit(&mut k, &first, "t"), FENCED_INSTANCE_ID);
    assert_eq!(join(&mut k, newcomer("a"))["generation"], second["generation"]);
    assert_eq!(commit(&mut k, &second, "t"), FENCED_INSTANCE_ID);
}

#[test]
fn p23_a_slow_disk_delays_each_step_of_a_rebalance_and_no_waiting_member_times_out() {
    let (mut k, mut a) = with_member(plain());
    for step in ["JoinGroup", "SyncGroup"] {
        k.h.hold(is_log_io);
        k.h.send(k.client, &request(step, &a));
        k.h.advance_ms(3 * SESSION_MS);
        assert!(k.responses(k.client).is_empty(), "{step}");
        k.h.release();
        k.h.run();
        let response = k.responses(k.client).remove(0);
        assert_eq!(response.int("error"), 0);
        if step == "JoinGroup" {
            a = joined(a, &response);
        }
    }
    let line = "GROUP_NOT_STORED group=kafka:g reason=the disk is slow; its members wait for their partitions";
    assert_eq!(reports(&k.h, "GROUP_NOT_STORED"), [line]);
    k.restart();
    assert_eq!(commit(&mut k, &a, "t"), 0);
}

#[test]
fn p23_a_stop_confirms_no_step_that_is_not_stored() {
    for step in ["JoinGroup", "SyncGroup", "LeaveGroup"] {
        let (mut k, mut a) = with_member(plain());
        if step == "SyncGroup" {
            a = joined(a.clone(), &k.call("JoinGroup", a));
        }
        k.h.hold(is_log_io);
        k.h.send(k.client, &request(step, &a));
        k.h.stop();
        assert_eq!(k.responses(k.client)[0].int("error"), COORDINATOR_NOT_AVAILABLE, "{step}");
    }
}

#[test]
fn p23_a_generation_does_not_come_back_after_a_member_has_joined_the_next() {
    let (mut k, a) = with_member(plain());
    join_both(&mut k, a.clone(), newcomer("b"));
    k.restart();
    assert_eq!(commit(&mut k, &a, "t"), ILLEGAL_GENERATION);
}

#[test]
fn p23_a_commit_just_after_a_timeout_keeps_the_other_members() {
    let (mut k, a, b) = with_two_members();
    k.h.advance_ms(SESSION_MS - 1);
    assert_eq!(error(&mut k, "Heartbeat", &a), 0);
    k.h.advance_ms(1);
    assert_eq!(commit(&mut k, &a, "t"), 0);
    k.restart();
    assert_eq!([commit(&mut k, &a, "t"), commit(&mut k, &b, "t")], [0, UNKNOWN_MEMBER_ID]);
}

/// Crash story: the member that came back.
#[test]
fn p23_a_removed_member_never_comes_back_after_a_later_commit() {
    let (mut k, a) = with_member(plain());
    k.h.advance_ms(SESSION_MS);
    assert_eq!(k.commit(("t", 0), json!({"offset": 5})), 0);
    k.restart();
    assert_eq!((commit(&mut k, &a, "t"), k.committed(("t", 0))), (UNKNOWN_MEMBER_ID, Ok(5)));
}

#[test]
fn p11_on_a_full_disk_groups_rebalance_and_commit_and_are_stored_later() {
    for makes_room in [false, true] {
        let (mut k, first) = with_member(Config { space_ahead: 512, ballast_bytes: 4096, ..plain() });
        k.h.disk.set_capacity(Some(k.h.disk.used()));
        k.expect("CREATE @u", "ERR DISK_FULL …");
        // Together these generations are larger than the ballast.
        let last = (0..40).fold(first.clone(), |member, _| join(&mut k, member));
        assert_eq!(commit(&mut k, &last, "t"), 0);
        k.h.disk.set_capacity(None);
        k.h.advance_ms(if makes_room { 3000 } else { 0 });
        k.restart();
        let expected = if makes_room { [ILLEGAL_GENERATION, 0] } else { [UNKNOWN_MEMBER_ID; 2] };
        assert_eq!([commit(&mut k, &first, "t"), commit(&mut k, &last, "t")], expected);
        assert_eq!(reports(&k.h, "GROUP_NOT_STORED").len(), 1);
        if !makes_room {
            assert_eq!(reports(&k.h, "GROUP_NOT_RESTORED"), ["GROUP_NOT_RESTORED group=kafka:g waitMs=9000"]);
            k.h.advance_ms(SESSION_MS - 1);
            assert_eq!([error(&mut k, "JoinGroup", &newcomer("b")), delete(&mut k)], [COORDINATOR_LOAD_IN_PROGRESS; 2]);
            assert_eq!(commit(&mut k, &json!({"group": "g", "generation": -1}), "t"), COORDINATOR_LOAD_IN_PROGRESS);
            k.h.advance_ms(300);
            join(&mut k, newcomer("b"));
        }
    }
}

#[test]
fn p11_on_a_full_disk_members_take_a_quarter_of_the_ballast() {
    const BALLAST_BYTES: u64 = 128 << 10;
    let (mut k, member) = with_member(Config { space_ahead: 512, ballast_bytes: BALLAST_BYTES, ..plain() });
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    k.expect("CREATE @u", "ERR DISK_FULL …");
    let (mut member, used_before) = (with_metadata(member, 200), k.h.disk.used());
    for _ in 0..200 {
        member = join(&mut k, member);
    }
    assert_eq!(reports(&k.h, "GROUP_NOT_STORED").len(), 1);
    let taken = k.h.disk.used() - used_before;
    assert!((BALLAST_BYTES / 8..BALLAST_BYTES / 3).contains(&taken), "{taken} bytes");
}

fn with_metadata(mut member: Value, bytes: usize) -> Value {
    member["protocols"][0]["metadata"] = "%".repeat(bytes).into();
    member
}

#[test]
fn p13_old_generations_are_compacted_and_a_group_that_ends_leaves_no_part() {
    for metadata_bytes in [10, 2000] {
        let (mut k, first) = with_member(small());
        let last = (0..40).fold(first, |mut member, round| {
            // So the member is stored whole in each generation.
            member["session"] = (10_000 + round).into();
            join(&mut k, with_metadata(member, metadata_bytes))
        });
        k.h.advance_ms(5000);
        let left = k.offsets((KAFKA_COMMITS, 0));
        assert!(4 * left.len() < *left.last().unwrap() as usize, "{metadata_bytes}: {left:?}");
        k.restart();
        assert_eq!([error(&mut k, "Heartbeat", &last), error(&mut k, "LeaveGroup", &last)], [0, 0]);
        k.restart();
        k.h.advance_ms(100);
        let records = k.read((KAFKA_COMMITS, 0), 0).into_iter().map(|(_, record)| (record.key, record.value));
        assert!(BTreeMap::from_iter(records).values().all(Option::is_none));
    }
}

/// All members join, as Java's client does: their metadata has the last generation. The leader assigns by range.
fn rebalance(k: &mut Kafka, members: &mut [(ConnectionId, Value)], partitions: usize) {
    // The first one leads, and so begins the rebalance.
    for (client, member) in members.iter_mut() {
        let generation = member["generation"].as_i64().unwrap_or(-1) as i32;
        member["protocols"][0]["metadata"] = from_bytes(&[SUBSCRIPTION, &generation.to_be_bytes()].concat());
        k.h.send(*client, &request("JoinGroup", member));
    }
    for (client, member) in members.iter_mut() {
        *member = joined(member.take(), &k.responses(*client)[0]);
    }
    let ids = BTreeSet::from_iter(members.iter().map(|(_, member)| member.text("member").to_owned()));
    let mut assignments = Vec::new();
    let mut indexes = 0..partitions as u32;
    for (served, id) in ids.iter().enumerate() {
        let count = indexes.len().div_ceil(ids.len() - served);
        let numbers = [count as u32].into_iter().chain(indexes.by_ref().take(count)).flat_map(u32::to_be_bytes);
        let assignment = [&ASSIGNMENT[..9], &Vec::from_iter(numbers), &[0xff; 4]].concat();
        assignments.push(json!({"member": id, "assignment": from_bytes(&assignment)}));
    }
    let mut sync = members[0].1.clone();
    sync["assignments"] = assignments.into();
    assert_eq!(error(k, "SyncGroup", &sync), 0);
}

#[test]
fn p23_replacing_one_of_300_members_writes_little_and_is_restored() {
    const REPLACEMENTS: usize = 12;
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=300", "CREATED t");
    let dynamic = |k: &mut Kafka| {
        let mut member = newcomer("");
        member["instance"] = Value::Null;
        member["member"] = k.call("JoinGroup", member.clone())["member"].take();
        (k.h.connect(), member)
    };
    let mut members = vec![dynamic(&mut k)];
    rebalance(&mut k, &mut members, 300);
    members.extend(Vec::from_iter((1..300).map(|_| dynamic(&mut k))));
    rebalance(&mut k, &mut members, 300);
    take_written_bytes(&mut k);
    for index in 1..=REPLACEMENTS {
        let (_, gone) = members.remove(index);
        assert_eq!(error(&mut k, "LeaveGroup", &gone), 0);
        rebalance(&mut k, &mut members, 300);
        members.push(dynamic(&mut k));
        rebalance(&mut k, &mut members, 300);
    }
    let written = take_written_bytes(&mut k) / REPLACEMENTS;
    assert!(written < 15_000, "{written} bytes for each");
    let before = describe(&mut k);
    k.restart();
    assert!(describe(&mut k) == before);
}

#[test]
fn p23_a_generation_of_more_than_a_mebibyte_is_restored() {
    let (mut k, first) = with_member(plain());
    let large = join(&mut k, with_metadata(first.clone(), 400_000));
    let before = describe(&mut k);
    k.restart();
    assert!(describe(&mut k) == before);
    assert_eq!([commit(&mut k, &first, "t"), commit(&mut k, &large, "t")], [ILLEGAL_GENERATION, 0]);
}

#[test]
fn p23_a_crash_between_the_parts_of_a_generation_leaves_the_one_before() {
    let config = Config { ballast_bytes: 8192, ..plain() };
    let (mut k, first) = with_member(config.clone());
    let old = join(&mut k, with_metadata(first, 2000));
    k.h.post(k.client, &request("JoinGroup", &with_metadata(old.clone(), 1500)));
    let mut outcomes = Vec::new();
    while k.h.step() {
        let mut restarted = Kafka::on(k.h.disk.clone(), config.clone());
        restarted.h.advance_ms(100);
        restarted.restart();
        outcomes.push(error(&mut restarted, "Heartbeat", &old));
    }
    outcomes.dedup();
    assert_eq!(outcomes, [0, ILLEGAL_GENERATION]);
}

#[test]
fn p23_a_member_that_restarts_or_leaves_is_stored_without_the_others() {
    const MEMBERS: usize = 100;
    let (mut k, leader) = with_member(plain());
    for number in 0..MEMBERS {
        let client = k.h.connect();
        k.h.send(client, &request("JoinGroup", &newcomer(&number.to_string())));
    }
    join(&mut k, leader);
    take_written_bytes(&mut k);
    let successors = Vec::from_iter((0..MEMBERS).map(|number| join(&mut k, newcomer(&number.to_string()))));
    assert_eq!(describe(&mut Kafka::on(k.h.disk.clone(), plain())), describe(&mut k));
    for member in &successors[..MEMBERS / 2] {
        assert_eq!(error(&mut k, "LeaveGroup", member), 0);
    }
    assert_eq!(describe(&mut Kafka::on(k.h.disk.clone(), plain())), describe(&mut k));
    let written = take_written_bytes(&mut k);
    assert!((100 * MEMBERS..1000 * MEMBERS).contains(&written), "{written}");
}

#[test]
fn p23_members_join_again_after_each_restore() {
    let (mut k, mut member) = with_member(plain());
    for _ in 0..3 {
        k.restart();
        assert_eq!(error(&mut k, "Heartbeat", &member), 0);
        let mut disk = k.h.disk;
        disk.put(layout::FORMAT, render_format_with_history().as_bytes());
        if let Some(history) = disk.files().get(layout::HISTORY) {
            disk.put(layout::HISTORY, restored_history(history).unwrap().as_bytes());
        }
        k = Kafka::on(disk, plain());
        // Before the first start has written a tombstone.
        k.restart();
        assert_eq!(error(&mut k, "Heartbeat", &member), UNKNOWN_MEMBER_ID);
        member = join(&mut k, newcomer("a"));
    }
}

#[test]
fn p23_members_join_again_after_each_repair() {
    let (mut k, mut member) = with_member(plain());
    publish(&mut k.h, "t", 0, 3);
    for _ in 0..2 {
        k.restart();
        assert_eq!(error(&mut k, "Heartbeat", &member), 0);
        let mut disk = damaged(k, "t", &[HUNDRED]);
        run_tool(repairer_that_aborts(None, in_place()), &mut disk).expect("a repair");
        k = Kafka::on(disk, plain());
        k.restart();
        assert_eq!(error(&mut k, "Heartbeat", &member), UNKNOWN_MEMBER_ID);
        member = join(&mut k, newcomer("a"));
    }
}

#[test]
fn p23_members_survive_a_start_that_fails_once_to_list_the_repairs() {
    let mut k = Kafka::new(plain());
    k.h.disk.put("damaged/1/file", b"");
    k.restart();
    let member = join(&mut k, newcomer("a"));
    k.h.kill(plain());
    k.h.fail_next(|effect, path| matches!(effect, Effect::List { .. }) && path == "damaged", IoErrorKind::Other);
    k.h.start();
    k.client = k.h.connect();
    assert_eq!((error(&mut k, "Heartbeat", &member), k.h.unfired_failures()), (0, 0));
}

#[test]
fn a_group_without_commits_is_known_for_a_time_after_its_last_member() {
    for end in ["deletion", "time", "restart"] {
        let (mut k, member) = with_member(plain());
        assert_eq!([delete(&mut k), error(&mut k, "LeaveGroup", &member)], [NON_EMPTY_GROUP, 0]);
        assert_eq!(describe(&mut k).text("state"), "Empty");
        assert_eq!(k.call("ListGroups", json!({})).list("groups").len(), 1);
        match end {
            "deletion" => assert_eq!(delete(&mut k), 0),
            "time" => k.h.advance_ms(600_000),
            _ => k.restart(),
        }
        assert_eq!((delete(&mut k), describe(&mut k).text("state")), (GROUP_ID_NOT_FOUND, "Dead"), "{end}");
    }
}

#[test]
fn p22_a_few_consumers_join_and_commit_when_the_memory_is_full() {
    let mut k = Kafka::new(Config { memory_bytes: 1 << 20, ..plain() });
    k.expect("CREATE @t\nPUB @t DURABLE a", "CREATED t | OK 0 DURABLE");
    assert_eq!(k.commit(("t", 0), json!({"offset": 0})), 0);
    for number in 0..100 {
        k.expect(&format!("CREATE @t{number}"), "…");
    }
    k.expect("CREATE @more", "ERR OVER_MEMORY …");
    let member = join(&mut k, newcomer("a"));
    assert_eq!(commit(&mut k, &member, "t"), 0);

    let heartbeat = |number: u32| {
        json!({"group": "new", "member": number.to_string(), "rebalance": 9000,
            "names": ["t"], "topics": []})
    };
    let errors = (0..20).map(|number| k.call("ConsumerGroupHeartbeat", heartbeat(number)).int("error"));
    let joined = errors.take_while(|error| *error == 0).count();
    assert!((1..10).contains(&joined), "{joined}");
}

#[test]
fn p13_empty_groups_leave_the_memory_to_others() {
    let mut k = Kafka::new(Config { memory_bytes: 1 << 20, ..plain() });
    for number in 0..100 {
        let mut member = newcomer("a");
        member["group"] = format!("{number:01000}").into();
        let member = join(&mut k, member);
        assert_eq!(error(&mut k, "LeaveGroup", &member), 0);
    }
    assert!((1..20).contains(&k.call("ListGroups", json!({})).list("groups").len()));
}

#[test]
fn the_commits_of_a_live_group_can_be_deleted_in_topics_that_it_does_not_read() {
    for (kind, subscription, of_group, of_topics, left) in [
        ("consumer", SUBSCRIPTION, 0, vec![GROUP_SUBSCRIBED_TO_TOPIC, 0], -1),
        ("consumer", &b"?"[..], 0, vec![GROUP_SUBSCRIBED_TO_TOPIC; 2], 0),
        ("connect", SUBSCRIPTION, NON_EMPTY_GROUP, vec![], 0),
    ] {
        let (mut k, mut member) = (Kafka::new(plain()), newcomer("a"));
        k.expect("CREATE @t\nCREATE @u", "CREATED t | CREATED u");
        (member["kind"], member["protocols"][0]["metadata"]) = (kind.into(), from_bytes(subscription));
        let member = join(&mut k, member);
        assert_eq!([commit(&mut k, &member, "t"), commit(&mut k, &member, "u")], [0, 0]);
        k.restart();
        let topics = ["t", "u"].map(|name| json!({"name": name, "partitions": [{"index": 0}]}));
        let response = k.call("OffsetDelete", json!({"group": "g", "topics": topics}));
        assert_eq!(response.int("error"), of_group);
        assert_eq!(Vec::from_iter(response.partitions().map(|it| it.int("error"))), of_topics);
        assert_eq!([k.committed(("t", 0)), k.committed(("u", 0))], [Ok(0), Ok(left)]);
    }
}

#[test]
fn a_stable_group_is_described_with_its_protocol() {
    let (mut k, _) = with_member(plain());
    assert_eq!(describe(&mut k).text("protocol"), "range");
}
