//! Groups of Kafka's consumer protocol (P25).

use crate::common::{is_log_force, plain, reports};
use crate::kafka_client::{Kafka, at, only_partition, request};
use crate::kafka_members::take_written_bytes;
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Options, POSIX};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const HEARTBEAT: &str = "ConsumerGroupHeartbeat";
const SESSION_MS: u64 = 45_000;
const REBALANCE_MS: u64 = 8000;

/// A member of the group `g`, as the fields of its next heartbeat. It revokes partitions as soon as it is told to.
#[derive(Clone, PartialEq, Debug)]
struct Member(Value);

impl Member {
    fn new(id: &str) -> Member {
        Member(json!({"group": "g", "member": id, "epoch": 0, "rebalance": REBALANCE_MS, "names": ["t"], "topics": []}))
    }

    fn with(&self, field: &str, value: impl Into<Value>) -> Member {
        let mut changed = self.clone();
        changed.0[field] = value.into();
        changed
    }

    /// Returns how many partitions it has now, or the error.
    #[track_caller]
    fn beat(&mut self, k: &mut Kafka) -> Result<usize, i64> {
        let response = k.call(HEARTBEAT, self.0.clone());
        if response.int("error") != 0 {
            return Err(response.int("error"));
        }
        self.0["epoch"] = response["epoch"].clone();
        if !response["assignment"].is_null() {
            self.0["topics"] = response["assignment"]["topics"].clone();
        }
        Ok(self.0.partitions().count())
    }

    fn commit(&self, k: &mut Kafka, index: u32) -> i64 {
        let topics = at(("t", index), json!({"offset": 0}))["topics"].take();
        let body = json!({"group": "g", "member": self.0["member"], "generation": self.0["epoch"], "topics": topics});
        only_partition(&k.call("OffsetCommit", body)).int("error")
    }
}

fn with_owner(mut member: Member) -> (Kafka, Member) {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=4", "CREATED t…");
    assert_eq!(member.beat(&mut k), Ok(4));
    (k, member)
}

fn describe(k: &mut Kafka) -> Value {
    k.call("ConsumerGroupDescribe", json!({"groups": ["g"]})).list("groups")[0].clone()
}

#[test]
fn p25_a_partition_moves_only_after_its_release_whenever_the_broker_restarts() {
    let (mut k, a) = with_owner(Member::new("a"));
    let mut members = [a, Member::new("b")];
    for (who, partitions) in [(1, 0), (0, 2), (1, 0), (0, 2), (1, 2)] {
        assert_eq!(members[who].beat(&mut k), Ok(partitions));
        let before = describe(&mut k);
        k.restart();
        assert_eq!(describe(&mut k), before);
    }
    assert_eq!(describe(&mut k).text("state"), "Stable");
    k.expect("KAFKAGROUPS g", "KAFKAGROUP name=g state=Stable protocol=uniform members=2 … assigned=t:2,t:3 …");
}

#[test]
fn p25_an_earlier_epoch_commits_only_the_partitions_that_the_member_has_kept() {
    let (mut k, mut a) = with_owner(Member::new("a"));
    let earlier = a.clone();
    assert_eq!(Member::new("b").beat(&mut k), Ok(0));
    assert_eq!((a.beat(&mut k), a.commit(&mut k, 3), a.beat(&mut k)), (Ok(2), 0, Ok(2)));
    assert_eq!((earlier.commit(&mut k, 0), earlier.commit(&mut k, 3)), (0, STALE_MEMBER_EPOCH));
    let before = describe(&mut k);
    assert_eq!(earlier.clone().beat(&mut k), Err(FENCED_MEMBER_EPOCH));
    assert_eq!(a.with("epoch", 99).with("names", json!([])).beat(&mut k), Err(FENCED_MEMBER_EPOCH));
    assert_eq!(a.with("member", "c").beat(&mut k), Err(UNKNOWN_MEMBER_ID));
    assert_eq!(a.with("epoch", earlier.0["epoch"].clone()).beat(&mut k), Ok(2), "it has missed a response");
    assert_eq!(describe(&mut k), before);
}

#[test]
fn p25_a_member_that_does_not_revoke_is_evicted_and_commits_nothing() {
    let ((mut k, a), mut b) = (with_owner(Member::new("a")), Member::new("b"));
    for _ in 0..2 {
        assert_eq!((b.beat(&mut k), a.clone().beat(&mut k)), (Ok(0), Ok(2)));
        k.h.advance_ms(REBALANCE_MS / 2);
    }
    assert_eq!((b.beat(&mut k), a.commit(&mut k, 0)), (Ok(4), UNKNOWN_MEMBER_ID));
}

#[test]
fn p25_an_assignment_that_is_acknowledged_in_parts_is_not_released() {
    let ((mut k, mut a), mut b) = (with_owner(Member::new("a")), Member::new("b"));
    assert_eq!((b.beat(&mut k), a.with("topics", json!([])).beat(&mut k)), (Ok(0), Ok(2)));
    assert_eq!(b.beat(&mut k), Ok(0));
    // It reports all four, and then the two that it keeps.
    assert_eq!((a.beat(&mut k), b.beat(&mut k)), (Ok(2), Ok(0)));
    assert_eq!((a.beat(&mut k), b.beat(&mut k)), (Ok(2), Ok(2)));
}

#[test]
fn p25_a_partition_that_was_never_taken_up_moves_without_a_report() {
    let ((mut k, a), mut b) = (with_owner(Member::new("a")), Member::new("b"));
    assert_eq!((b.beat(&mut k), a.with("topics", json!([])).beat(&mut k)), (Ok(0), Ok(2)));
    for partitions in [0, 0, 2] {
        assert!(a.with("topics", Value::Null).beat(&mut k).is_ok());
        assert_eq!(b.beat(&mut k), Ok(partitions));
        k.h.advance_ms(REBALANCE_MS / 4 + 1);
    }
}

#[test]
fn p25_a_delayed_heartbeat_releases_nothing() {
    let ((mut k, mut a), mut b) = (with_owner(Member::new("a")), Member::new("b"));
    let old = std::mem::replace(&mut k.client, k.h.connect());
    assert_eq!((b.beat(&mut k), a.beat(&mut k)), (Ok(0), Ok(2)));
    k.h.send(old, &request(HEARTBEAT, &a.with("topics", json!([])).0));
    assert!(k.responses(old).is_empty());
    assert_eq!(b.beat(&mut k), Ok(0));
}

#[test]
fn p25_a_stop_hands_out_no_assignment_that_is_not_stored() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t", "CREATED t");
    k.h.hold(is_log_force);
    k.h.send(k.client, &request(HEARTBEAT, &Member::new("a").0));
    k.h.stop();
    assert_eq!(k.responses(k.client)[0].int("error"), COORDINATOR_NOT_AVAILABLE);
}

#[test]
fn p25_a_slow_disk_hands_out_no_assignment_that_is_not_stored() {
    let (mut k, a) = with_owner(Member::new("a"));
    assert!(a.with("epoch", -1).beat(&mut k).is_ok());
    k.h.hold(is_log_force);
    k.h.send(k.client, &request(HEARTBEAT, &Member::new("b").0));
    k.h.advance_ms(2 * SESSION_MS);
    assert!(k.responses(k.client).is_empty());
    k.h.release();
    k.h.run();
    assert_eq!(k.responses(k.client)[0]["assignment"].partitions().count(), 4);
    k.restart();
    assert_eq!(Member::new("c").beat(&mut k), Ok(0));
}

#[test]
fn p25_a_partition_that_moves_on_a_full_disk_gets_no_second_owner_after_a_restart() {
    for (rejoins, is_stored) in [(1, true), (20, false)] {
        let mut k = Kafka::new(Config { space_ahead: 512, ballast_bytes: 4096, ..plain() });
        k.expect("CREATE @t", "CREATED t");
        let mut a = Member::new("a");
        assert_eq!(a.beat(&mut k), Ok(1));
        k.h.disk.set_capacity(Some(k.h.disk.used()));
        k.expect("CREATE @u", "ERR DISK_FULL …");
        assert!(a.with("epoch", -1).beat(&mut k).is_ok());
        for _ in 0..rejoins {
            assert_eq!(Member::new("b").beat(&mut k), Ok(1));
        }
        assert_eq!(reports(&k.h, "GROUP_NOT_STORED").is_empty(), is_stored);
        k.h.disk.set_capacity(None);
        let mut c = Member::new("c");
        for _ in 0..2 {
            k.restart();
            k.h.advance_ms(SESSION_MS - 1);
            assert_eq!(c.beat(&mut k), if is_stored { Ok(0) } else { Err(COORDINATOR_LOAD_IN_PROGRESS) });
        }
        k.h.advance_ms(300);
        assert_eq!(c.beat(&mut k), Ok(1));
    }
}

#[test]
fn p25_a_disk_without_any_room_hands_out_no_assignment() {
    let (mut k, mut a) = with_owner(Member::new("a"));
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    let mut other = Member::new("b").with("group", "h");
    k.h.send(k.client, &request(HEARTBEAT, &other.0));
    k.h.advance_ms(5000);
    assert_eq!(k.responses(k.client)[0].int("error"), COORDINATOR_NOT_AVAILABLE);
    assert_eq!((reports(&k.h, "GROUP_NOT_STORED").len(), a.beat(&mut k)), (1, Ok(4)));
    k.h.disk.set_capacity(None);
    k.h.advance_ms(5000);
    assert_eq!(other.beat(&mut k), Ok(4));
}

/// Heartbeats until the group is stable. Returns how many partitions the members have.
fn settle(k: &mut Kafka, members: &mut [Member]) -> usize {
    loop {
        let before = members.to_vec();
        let owned = members.iter_mut().map(|member| member.beat(k).unwrap()).sum();
        if members == before {
            return owned;
        }
    }
}

/// Forms a group whose members all name all topics, and restarts the broker. The writes must grow linearly.
fn form_and_restart(count: usize, topics: usize, partitions: usize) {
    let mut k = Kafka::new(Config { memory_bytes: 128 << 20, ..plain() });
    let names = Vec::from_iter((0..topics).map(|number| format!("orders-of-shop-{number}")));
    for name in &names {
        k.expect(&format!("CREATE @{name} partitions={partitions}"), "CREATED …");
    }
    take_written_bytes(&mut k);
    let (mut members, newcomer) = (Vec::new(), Member::new("new").with("names", names));
    for number in 0..count {
        let mut member = newcomer.with("member", format!("{number:022}"));
        member.beat(&mut k).unwrap();
        members.push(member.with("names", Value::Null));
    }
    assert_eq!(settle(&mut k, &mut members), topics * partitions);
    k.h.advance_ms(20);
    let written = take_written_bytes(&mut k);
    println!("{count} members on {topics} topics of {partitions} partitions: {written} bytes");
    assert!((100 * count..1500 * (count + topics)).contains(&written), "{written}");

    k.h.advance_ms(5000);
    k.restart();
    let before = members.clone();
    settle(&mut k, &mut members);
    assert!(members == before, "each has the same epoch and partitions");
    assert_eq!(newcomer.clone().beat(&mut k), Ok(0));
}

#[test]
fn p23_a_group_of_80_members_on_200_topics_is_restored() {
    form_and_restart(80, 200, 1);
}

#[test]
fn p23_a_huge_group_of_500_members_on_1000_partitions_is_restored() {
    form_and_restart(500, 1, 1000);
}

#[test]
fn p23_a_huge_group_of_2000_members_on_500_topics_is_restored() {
    form_and_restart(2000, 500, 1);
}

#[test]
fn p23_a_restart_finds_each_change_of_a_large_group() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=4\nCREATE @t1", "CREATED t…");
    let member = |number: usize| {
        let member = Member::new(&format!("{number:0200}")).with("instance", number.to_string());
        if number.is_multiple_of(3) { member } else { member.with("pattern", "t.") }
    };
    let mut members = Vec::from_iter((0..16).map(member));
    for (step, line) in ["PING", "CREATE @t2 partitions=30", "ALTER @t1 partitions=3", "DELETE @t2"].iter().enumerate()
    {
        assert!(!k.line(line).starts_with("ERR"), "{line}");
        settle(&mut k, &mut members);
        assert!(members.remove(step).with("epoch", -1).beat(&mut k).is_ok());
        members.push(member(100 + step));
        settle(&mut k, &mut members);
        assert_eq!(describe(&mut Kafka::on(k.h.disk.clone(), plain())), describe(&mut k), "{line}");
    }
}

#[test]
fn a_static_member_keeps_its_partitions_for_its_successor() {
    let (mut k, mut a) = with_owner(Member::new("a").with("instance", "i"));
    let (mut b, mut successor) = (Member::new("b"), Member::new("z").with("instance", "i"));
    assert_eq!(successor.beat(&mut k), Err(UNRELEASED_INSTANCE_ID));
    assert!(a.with("epoch", -2).beat(&mut k).is_ok());
    assert_eq!(b.beat(&mut k), Ok(2));
    let before = b.clone();
    k.restart();
    assert_eq!((successor.beat(&mut k), b.beat(&mut k)), (Ok(2), Ok(2)));
    assert_eq!((b, a.beat(&mut k)), (before, Err(FENCED_INSTANCE_ID)));
}

#[test]
fn a_pattern_follows_topics_that_come_grow_and_go() {
    let (mut k, mut a) = with_owner(Member::new("a").with("names", json!([])).with("pattern", "t.?"));
    for (line, partitions) in [("CREATE @t2", 5), ("CREATE @t22", 5), ("ALTER @t2 partitions=3", 7), ("DELETE @t", 3)] {
        assert!(!k.line(line).starts_with("ERR"), "{line}");
        assert_eq!(a.beat(&mut k), Ok(partitions), "{line}");
    }
}

#[test]
fn a_pattern_matches_the_log_of_commits_only_by_kafkas_name() {
    let (mut k, a) = with_owner(Member::new("a").with("names", json!([])).with("pattern", "t"));
    let mut a = a.with("pattern", "__k.*");
    assert_eq!(a.beat(&mut k), Ok(0));
    assert_eq!(a.with("pattern", "__.*").beat(&mut k), Ok(1));
}

#[test]
fn p14_a_member_gets_only_topics_that_it_may_consume() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t\nCREATE @u", "CREATED t | CREATED u");
    let users = Some(Users::parse("anna $x consume=t,kafka:g observe=u").unwrap());
    k.h.kill_and_restart(Config { users, ..plain() });
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Named("anna".into()));
    let a = Member::new("a");
    assert_eq!(a.with("group", "h").beat(&mut k), Err(GROUP_AUTHORIZATION_FAILED));
    for name in ["u", "missing"] {
        assert_eq!(a.with("names", json!([name])).beat(&mut k), Err(TOPIC_AUTHORIZATION_FAILED));
    }
    assert_eq!(a.with("pattern", ".*").beat(&mut k), Ok(1));
}

#[test]
fn p13_members_and_their_subscriptions_count_towards_the_memory() {
    let mut k = Kafka::new(Config { memory_bytes: 16 << 20, ..plain() });
    k.expect("CREATE @t", "CREATED t");
    let mut a = Member::new("a");
    assert_eq!(a.beat(&mut k), Ok(1));
    let large = Member::new("b").with("names", Vec::from_iter((0..8).map(|digit| digit.to_string().repeat(30_000))));
    let refused = (0..70).find_map(|number| large.with("group", format!("g{number}")).beat(&mut k).err());
    assert_eq!((refused, a.beat(&mut k)), (Some(COORDINATOR_NOT_AVAILABLE), Ok(1)));
    assert_eq!(a.with("names", large.0["names"].clone()).beat(&mut k), Err(COORDINATOR_NOT_AVAILABLE));
    assert_eq!(Member::new("a").beat(&mut k), Ok(1), "a member that joins again needs no more memory");
    k.h.advance_ms(SESSION_MS);
    assert_eq!(large.clone().beat(&mut k), Ok(0));
}

#[test]
fn p23_a_leave_is_answered_when_it_is_stored() {
    let (mut k, a) = with_owner(Member::new("a"));
    k.h.hold(is_log_force);
    k.h.send(k.client, &request(HEARTBEAT, &a.with("epoch", -1).0));
    assert!(k.responses(k.client).is_empty());
    k.h.release();
    k.h.run();
    assert_eq!(k.responses(k.client)[0].int("error"), 0);
}

#[test]
fn a_member_keeps_its_topics_when_one_with_another_subscription_joins() {
    let (mut k, _) = with_owner(Member::new("a"));
    k.expect("CREATE @other partitions=6", "CREATED other…");
    assert_eq!(Member::new("b").with("names", json!(["other"])).beat(&mut k), Ok(6));
}

#[test]
fn an_empty_group_with_commits_keeps_its_type() {
    let (mut k, a) = with_owner(Member::new("a"));
    assert_eq!(a.commit(&mut k, 0), 0);
    assert!(a.with("epoch", -1).beat(&mut k).is_ok());
    let group = describe(&mut k);
    assert_eq!((group.int("error"), group.text("state")), (0, "Empty"));
}

/// librdkafka would read a high epoch as a part of the id, and could not commit. Copies cause such epochs.
#[test]
fn a_response_with_a_high_epoch_has_no_member_id_whatever_the_client_is_called() {
    for software in ["librdkafka", "ClickHouse", "apache-kafka-java"] {
        let mut machine = Machine::new(plain(), Needed::Majority, 2, &Options::new(&POSIX));
        machine.start();
        assert!(machine.run_until(|machine| machine.is_ready() && machine.runnable().is_empty()));
        let client = machine.connect();
        machine.send_bytes(client, &request("ApiVersions", &json!({"software": software, "version": "1"})));
        machine.send_bytes(client, &wire::request(wire::api(HEARTBEAT), 1, 0, &Member::new("m").0));
        machine.run_until(|machine| machine.runnable().is_empty());
        let received = machine.received(client).unwrap();
        let (_, response) = std::iter::from_fn(|| wire::take(received)).nth(1).expect("two responses");
        assert!(response.int("epoch") >= 1 << 24 && response["member"].is_null(), "{software}: {response}");
    }
}
