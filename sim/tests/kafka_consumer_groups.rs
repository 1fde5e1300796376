//! Groups of Kafka's consumer protocol (P25).

use crate::common::{is_log_force, plain};
use crate::kafka_client::{Kafka, at, only_partition, request};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

const HEARTBEAT: &str = "ConsumerGroupHeartbeat";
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
    assert!(k.responses(k.client).is_empty());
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
    k.h.advance_ms(45_000);
    assert_eq!(large.clone().beat(&mut k), Ok(0));
}
