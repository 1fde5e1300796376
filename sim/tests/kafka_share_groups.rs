//! Share groups are work queues (P15).

use crate::common::{is_log_force, plain, publish, reports, small};
use crate::kafka_client::{Kafka, at, only_partition, record, request};
use plimsoll_core::access::{Identity, Users};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;
const RENEW: i8 = 4;

/// A member of the group `g`, with a session for partition 0 of the topic `t`.
pub(crate) struct Member {
    id: String,
    topic_id: Value,
    epoch: i64,
}

impl Member {
    #[track_caller]
    pub(crate) fn join(k: &mut Kafka, id: &str) -> Member {
        let response = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": id, "names": ["t"]}));
        assert_eq!(response.int("error"), 0, "{response}");
        Member { id: id.into(), topic_id: response["assignment"]["topics"][0]["id"].clone(), epoch: 0 }
    }

    pub(crate) fn next_request(&mut self, acknowledgements: Value) -> Value {
        self.epoch += 1;
        json!({"group": "g", "member": self.id, "epoch": self.epoch - 1, "max": 1 << 20, "max_records": 500,
            "topics": [{"id": self.topic_id, "partitions": [{"index": 0, "acknowledgements": acknowledgements}]}]})
    }

    /// Returns offsets with their delivery counts.
    #[track_caller]
    pub(crate) fn fetch(&mut self, k: &mut Kafka) -> Vec<(i64, i64)> {
        acquired(&k.call("ShareFetch", self.next_request(json!([]))))
    }

    fn acknowledgement(&mut self, first: usize, types: &[i8]) -> Vec<u8> {
        let mut body = self.next_request(json!([{"first": first, "last": first + types.len() - 1, "types": types}]));
        body["renews"] = i8::from(types.contains(&RENEW)).into();
        request("ShareAcknowledge", &body)
    }

    #[track_caller]
    fn acknowledge(&mut self, k: &mut Kafka, first: usize, types: &[i8]) -> i64 {
        only_partition(&k.exchange(&self.acknowledgement(first, types))).int("error")
    }

    fn leave(self, k: &mut Kafka) {
        for name in ["ShareAcknowledge", "ShareGroupHeartbeat"] {
            k.call(name, json!({"group": "g", "member": self.id, "epoch": -1}));
        }
    }
}

#[track_caller]
fn acquired(response: &Value) -> Vec<(i64, i64)> {
    assert_eq!(response.int("error"), 0, "{response}");
    let Some(partition) = response.partitions().next() else { return Vec::new() };
    let mut jobs = Vec::new();
    for range in partition.list("acquired") {
        jobs.extend((range.int("first")..=range.int("last")).map(|offset| (offset, range.int("deliveries"))));
    }
    let records = records::decode(&partition.bytes("records")).unwrap().records;
    assert!(records.iter().map(|(offset, _)| offset).eq(jobs.iter().map(|(offset, _)| offset)));
    jobs
}

fn with_jobs(config: Config, settings: &str, count: u64) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @t\nOPEN @t g start {settings}").trim(), "CREATED t | OPENED 0 new");
    publish(&mut k.h, "t", 0, count);
    k
}

fn set_config(k: &mut Kafka, name: &str, value: Option<&str>) -> i64 {
    let config = json!({"config": name, "operation": i8::from(value.is_none()), "value": value});
    let body = json!({"resources": [{"kind": 32, "name": "g", "configs": [config]}]});
    k.call("IncrementalAlterConfigs", body).list("resources")[0].int("error")
}

fn reset(k: &mut Kafka, offset: i64) -> i64 {
    let mut body = at(("t", 0), json!({"offset": offset}));
    body["group"] = "g".into();
    let response = k.call("AlterShareGroupOffsets", body);
    response.partitions().next().unwrap_or(&response).int("error")
}

fn delete(k: &mut Kafka) -> i64 {
    k.call("DeleteGroups", json!({"groups": ["g"]})).list("groups")[0].int("error")
}

#[test]
fn a_share_consumer_that_has_a_job_is_not_idle() {
    let mut k = with_jobs(Config { idle_ms_max: 1000, ..plain() }, "", 1);
    let mut member = Member::join(&mut k, "a");
    assert_eq!(member.fetch(&mut k), [(0, 1)]);
    k.h.advance_ms(5000);
    assert_eq!(member.acknowledge(&mut k, 0, &[ACCEPT]), 0);
    k.h.advance_ms(1000);
    assert!(!k.h.is_connected(k.client));
}

#[test]
fn p15_an_accept_and_a_reject_are_answered_after_the_force() {
    for (verdict, letters) in [(ACCEPT, "END 0"), (REJECT, "…rejected…END 40")] {
        let mut k = with_jobs(plain(), "", 40);
        let mut a = Member::join(&mut k, "a");
        assert_eq!(a.fetch(&mut k).len(), 40);
        k.h.hold(is_log_force);
        k.h.send(k.client, &a.acknowledgement(0, &[verdict; 40]));
        assert!(k.responses(k.client).is_empty());
        k.h.release();
        k.h.run();
        assert_eq!(only_partition(&k.responses(k.client)[0]).int("error"), 0);
        k.restart();
        assert_eq!(Member::join(&mut k, "a").fetch(&mut k), []);
        k.expect("FAILED @t g 0 99", letters);
    }
}

#[test]
fn p15_released_jobs_wait_and_come_in_the_order_of_their_offsets() {
    let mut k = with_jobs(plain(), "lease-ms=1000 retry-ms=100", 3);
    let (mut a, mut b) = (Member::join(&mut k, "a"), Member::join(&mut k, "b"));
    assert_eq!((a.fetch(&mut k).len(), a.acknowledge(&mut k, 2, &[RELEASE]), b.fetch(&mut k)), (3, 0, vec![]));
    k.h.advance_ms(900);
    assert_eq!(a.acknowledge(&mut k, 1, &[RENEW]), 0);
    assert_eq!(a.acknowledge(&mut k, 0, &[ACCEPT; 3]), INVALID_RECORD_STATE, "all or nothing");
    assert_eq!(b.acknowledge(&mut k, 1, &[ACCEPT]), INVALID_RECORD_STATE);
    k.h.advance_ms(900);
    assert_eq!((b.fetch(&mut k), a.acknowledge(&mut k, 1, &[ACCEPT])), (vec![(0, 2), (2, 2)], 0));
}

#[test]
fn a_member_and_a_worker_get_jobs_in_the_order_in_which_they_have_waited() {
    let mut k = with_jobs(plain(), "", 0);
    let mut fetch = Member::join(&mut k, "a").next_request(json!([]));
    fetch["wait"] = 5000.into();
    k.h.send(k.client, &request("ShareFetch", &fetch));
    let worker = k.h.connect();
    k.h.send(worker, b"RESERVE @t g 1 5000 30000\n");
    publish(&mut k.h, "t", 0, 1);
    assert_eq!((acquired(&k.responses(k.client)[0]), k.h.replies(worker)), (vec![(0, 1)], String::new()));
    k.h.disconnect(k.client);
    assert!(k.h.replies(worker).starts_with("MSG 0 "), "the session has ended with its connection");
}

#[test]
fn p15_a_reset_keeps_the_cancellations_across_checkpoints_and_restarts() {
    for settings in ["", "order=key"] {
        let mut k = with_jobs(Config { journal_bytes: 512, ..small() }, settings, 5);
        k.expect("CANCEL @t g 1 3", "CANCELLED 2");
        let has_feature =
            |k: &Kafka| String::from_utf8_lossy(k.h.disk.file("plimsoll.toml").unwrap()).contains("resets");
        assert!(!has_feature(&k));
        let first_segments = Vec::from_iter(k.h.disk.files().into_keys().filter(|it| it.contains("/g/log/")));
        for round in 0..30 {
            let mut a = Member::join(&mut k, "a");
            assert_eq!(a.fetch(&mut k), [(0, 1), (2, 1), (4, 1)]);
            assert_eq!((a.acknowledge(&mut k, 2, &[ACCEPT]), reset(&mut k, 0)), (0, NON_EMPTY_GROUP));
            a.leave(&mut k);
            assert_eq!(reset(&mut k, 0), 0);
            if round % 3 == 0 {
                k.restart();
            }
        }
        assert!(has_feature(&k) && k.h.disk.file(&first_segments[0]).is_none());
        assert_eq!((reset(&mut k, 6), reset(&mut k, 3)), (OFFSET_OUT_OF_RANGE, 0));
        assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [(4, 1)]);
    }
}

#[test]
fn p22_a_feature_is_enabled_though_the_format_file_was_damaged_under_the_broker() {
    let mut k = with_jobs(plain(), "", 3);
    k.expect("CANCEL @t g 1", "CANCELLED 1");
    k.h.disk.file_mut("plimsoll.toml")[0] ^= 0x40;
    assert_eq!(reset(&mut k, 0), 0);
    assert!(String::from_utf8_lossy(k.h.disk.file("plimsoll.toml").unwrap()).contains("resets"));
    k.restart();
    assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [(0, 1), (2, 1)]);
}

#[test]
fn p13_a_queue_forgets_its_oldest_cancellations_and_refuses_a_reset_before_them() {
    let mut k = with_jobs(plain(), "", 0);
    k.append(("t", 0), &vec![record("k", Some("v")); 33_000]);
    let offsets = Vec::from_iter((0..=1 << 14).map(|number| (2 * number).to_string()));
    for some in offsets.chunks(100) {
        k.expect(&format!("CANCEL @t g {}", some.join(" ")), "CANCELLED …");
    }
    assert_eq!((reset(&mut k, 0), reset(&mut k, 1)), (OFFSET_OUT_OF_RANGE, 0));
    assert_eq!(Member::join(&mut k, "a").fetch(&mut k)[..2], [(1, 1), (3, 1)]);
}

#[test]
fn kafkas_defaults_hold_only_for_a_queue_that_the_group_creates() {
    for (is_own, limit) in [(true, "… max-deliveries=5 …"), (false, "… max-deliveries=0 …")] {
        let mut k = with_jobs(plain(), "", 2);
        if is_own {
            k.expect("DELETE @t g", "DELETED …");
        }
        assert_eq!(set_config(&mut k, "share.record.lock.duration.ms", Some("7000")), 0);
        k.restart();
        assert_eq!(Member::join(&mut k, "a").fetch(&mut k).len(), if is_own { 0 } else { 2 });
        k.expect("CONFIGURE @t g", limit);
        assert_eq!(set_config(&mut k, "share.delivery.count.limit", Some("2")), 0);
        k.expect("CONFIGURE @t g", "CONFIGURED lease-ms=7000 … max-deliveries=2 …");
        assert_eq!(set_config(&mut k, "share.delivery.count.limit", None), 0);
        k.expect("CONFIGURE @t g", limit);
    }
}

#[test]
fn a_deletion_spares_queues_that_have_workers_or_that_the_group_never_used() {
    let mut k = with_jobs(plain(), "", 1);
    k.expect("CREATE @u\nOPEN @u g start", "CREATED u | OPENED 0 new");
    assert_eq!(delete(&mut k), GROUP_ID_NOT_FOUND);
    Member::join(&mut k, "a").leave(&mut k);
    k.restart();
    let worker = k.h.connect();
    assert!(k.h.ask(worker, b"RESERVE @t g 1 0 30000\n").starts_with("MSG 0 "));
    assert_eq!((delete(&mut k), reset(&mut k, 0)), (NON_EMPTY_GROUP, NON_EMPTY_GROUP));
    k.h.disconnect(worker);
    assert_eq!((delete(&mut k), delete(&mut k)), (0, GROUP_ID_NOT_FOUND));
    k.expect("QUEUES @t\nQUEUES @u", "END 0 | QUEUE … END 1");
}

#[test]
fn p14_the_right_for_a_group_gives_none_for_its_queues_or_the_sessions_of_others() {
    let mut k = with_jobs(plain(), "", 1);
    let users = Some(Users::parse("anna $x consume=t,kafka:g\nbert $x consume=kafka:g manage=kafka:g").unwrap());
    k.h.kill_and_restart(Config { users, ..plain() });
    let [anna, bert] = ["anna", "bert"].map(|name| k.h.connect_as("127.0.0.1:1", Identity::Named(name.into())));
    k.client = anna;
    let mut a = Member::join(&mut k, "a");
    assert_eq!(a.fetch(&mut k), [(0, 1)]);
    assert_eq!(set_config(&mut k, "share.delivery.count.limit", Some("2")), GROUP_AUTHORIZATION_FAILED);
    k.client = bert;
    assert_eq!(k.exchange(&a.acknowledgement(0, &[ACCEPT])).int("error"), SHARE_SESSION_NOT_FOUND);
    a.epoch = 0;
    let fetched = only_partition(&k.call("ShareFetch", a.next_request(json!([]))));
    a.leave(&mut k);
    let configured = set_config(&mut k, "share.delivery.count.limit", Some("2"));
    assert_eq!([fetched.int("error"), configured, reset(&mut k, 0), delete(&mut k)], [TOPIC_AUTHORIZATION_FAILED; 4]);
}

#[test]
fn p13_sessions_count_towards_the_memory_until_their_connection_ends() {
    let mut k = with_jobs(Config { memory_bytes: 16 << 20, ..plain() }, "", 1);
    let open = |k: &mut Kafka, number: u32| k.call("ShareFetch", json!({"group": "g", "member": number.to_string()}));
    let refused = (0..10_000).map(|number| open(&mut k, number).int("error")).find(|error| *error != 0);
    assert_eq!(refused, Some(SHARE_SESSION_LIMIT_REACHED));
    k.h.disconnect(k.client);
    k.client = k.h.connect();
    assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [(0, 1)]);
}

#[test]
fn a_member_gets_the_first_jobs_of_a_topic_that_it_has_waited_for() {
    let mut k = Kafka::new(plain());
    let mut a = Member::join(&mut k, "a");
    k.expect("CREATE @t\nPUB @t DURABLE job", "CREATED t | OK 0 DURABLE");
    let response = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "epoch": 1}));
    a.topic_id = response["assignment"]["topics"][0]["id"].clone();
    assert_eq!(a.fetch(&mut k), [(0, 1)]);
}

#[test]
fn the_first_jobs_of_an_awaited_topic_run_also_after_a_restart_or_a_leave() {
    for step in ["restart first", "restart", "leave"] {
        let mut k = Kafka::new(plain());
        let a = Member::join(&mut k, "a");
        if step == "restart first" {
            k.restart();
        }
        k.expect("CREATE @t\nPUB @t DURABLE job", "CREATED t | OK 0 DURABLE");
        match step {
            "restart" => k.restart(),
            "leave" => a.leave(&mut k),
            _ => {}
        }
        assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [(0, 1)], "{step}");
        k.restart();
        k.expect("DELETE @t g", "DELETED …");
        assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [], "the next queue begins at the end");
    }
}

#[test]
fn a_group_whose_members_have_left_awaits_no_topic() {
    let mut k = Kafka::new(plain());
    Member::join(&mut k, "a").leave(&mut k);
    k.restart();
    k.expect("CREATE @t\nPUB @t DURABLE job", "CREATED t | OK 0 DURABLE");
    assert_eq!(Member::join(&mut k, "a").fetch(&mut k), []);
}

fn with_users(users: &str) -> Config {
    Config { users: Some(Users::parse(users).unwrap()), ..plain() }
}

fn connect_as(k: &mut Kafka, user: &str) {
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Named(user.into()));
}

#[test]
fn p14_a_new_salt_closes_connections_without_a_refusal_and_costs_no_job() {
    let mut k = with_jobs(plain(), "", 1);
    k.h.kill_and_restart(with_users("anna $old consume=*"));
    connect_as(&mut k, "anna");
    let mut a = Member::join(&mut k, "a");
    assert_eq!(a.fetch(&mut k), [(0, 1)]);
    let mut fetch = at(("t", 0), json!({"offset": 1, "max": 100}));
    (fetch["wait"], fetch["min"]) = (9000.into(), 1.into());
    let mut clients = vec![k.client];
    for bytes in [request("Fetch", &fetch), b"RESERVE @t g 1 9000 9000\n".into()] {
        connect_as(&mut k, "anna");
        k.h.send(k.client, &bytes);
        clients.push(k.client);
    }
    k.h.reconfigure(with_users("anna $new consume=*"));
    for client in clients {
        assert!(k.h.reply_bytes(client).is_empty() && !k.h.is_connected(client));
    }
    k.h.advance_ms(20_000);
    connect_as(&mut k, "anna");
    assert_eq!(Member::join(&mut k, "b").fetch(&mut k), []);
    assert_eq!(a.acknowledge(&mut k, 0, &[ACCEPT]), 0);
}

#[test]
fn p14_a_refusal_names_no_hidden_topic_and_is_audited_as_what_it_was() {
    let mut k = with_jobs(plain(), "", 0);
    Member::join(&mut k, "a");
    k.h.kill_and_restart(with_users("anna $x manage=kafka%3Ag consume=kafka%3Ag"));
    connect_as(&mut k, "anna");
    let refused = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t"]}));
    assert_eq!(refused.int("error"), TOPIC_AUTHORIZATION_FAILED);
    let audit = reports(&k.h, "AUDIT");
    assert!(audit.last().unwrap().contains("REFUSED verb=READ "), "{audit:?}");
    let configs = json!([{"config": "share.delivery.count.limit", "value": "3"}]);
    let refused =
        k.call("IncrementalAlterConfigs", json!({"resources": [{"kind": 32, "name": "g", "configs": configs}]}));
    let refused = &refused["resources"][0];
    assert!(
        refused.int("error") == TOPIC_AUTHORIZATION_FAILED && !refused.text("message").contains("topic t"),
        "{refused}"
    );
}

#[test]
fn a_job_that_always_fails_waits_even_if_the_queue_has_no_delay_and_no_limit() {
    let mut k = with_jobs(plain(), "", 1);
    let mut a = Member::join(&mut k, "a");
    for deliveries in 1..=5 {
        assert_eq!((a.fetch(&mut k), a.acknowledge(&mut k, 0, &[RELEASE])), (vec![(0, deliveries)], 0));
    }
    assert_eq!(a.fetch(&mut k), []);
    k.h.advance_ms(1000);
    assert_eq!(a.fetch(&mut k), [(0, 6)]);
}

#[test]
fn a_mistake_leaves_no_share_group_and_one_without_queues_can_be_deleted_by_its_name() {
    let mut k = Kafka::new(plain());
    Member::join(&mut k, "a").leave(&mut k);
    k.expect("CREATE @t\nPUB @t DURABLE job", "CREATED t | OK 0 DURABLE");
    k.expect("SEEK @t g end", "…1…");
    let refused = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t"]}));
    k.restart();
    assert_eq!([refused.int("error"), delete(&mut k)], [GROUP_ID_NOT_FOUND; 2]);
    k.expect("DELETE @t g", "DELETED …");
    Member::join(&mut k, "a").leave(&mut k);
    k.expect("KAFKADELETE g", "ERR … is a share group…");
    k.expect("DELETE @t g\nKAFKADELETE g", "DELETED … | KAFKADELETED");
    assert_eq!(k.commit(("t", 0), json!({"offset": 0})), 0);
}

#[test]
fn p22_a_share_group_gets_its_jobs_when_others_have_filled_the_memory() {
    let mut k = with_jobs(Config { memory_bytes: 16 << 20, ..plain() }, "", 1);
    Member::join(&mut k, "a").leave(&mut k);
    let names = Vec::from_iter((0..8).map(|digit| digit.to_string().repeat(30_000)));
    let join = |number: u32| {
        json!({"group": number.to_string(), "member": "m", "rebalance": 9000,
            "names": names, "topics": []})
    };
    let mut errors = (0..70).map(|number| k.call("ConsumerGroupHeartbeat", join(number)).int("error"));
    assert_eq!(errors.find(|error| *error != 0), Some(COORDINATOR_NOT_AVAILABLE));
    let mut a = Member::join(&mut k, "a");
    assert_eq!((a.fetch(&mut k), a.acknowledge(&mut k, 0, &[ACCEPT])), (vec![(0, 1)], 0));
}

/// The member fetches twice from three partitions, and answers only when it has run all these jobs.
#[test]
fn p15_a_job_is_not_given_up_because_its_batch_kills_the_member_or_takes_too_long() {
    for (limit, has_poison) in [(5, true), (2, true), (0, true), (5, false), (2, false), (0, false)] {
        let mut k = Kafka::new(plain());
        k.expect("CREATE @t partitions=3", "CREATED t");
        k.expect(&format!("ENABLE partitions\nOPEN @t g start lease-ms=2000 max-deliveries={limit}"), "…OPENED …");
        for (index, count) in [(0, 90), (1, 5), (2, 5)] {
            k.append(("t", index), &vec![record("k", Some("v")); count]);
        }
        let (mut a, mut done) = (Member::join(&mut k, "a"), 0);
        for _ in 0..130 {
            let mut jobs = Vec::new();
            for _ in 0..2 {
                let mut fetch = a.next_request(json!([]));
                fetch["topics"][0]["partitions"] = json!([{"index": 0}, {"index": 1}, {"index": 2}]);
                for part in k.call("ShareFetch", fetch).partitions() {
                    let offsets = part.list("acquired").iter().flat_map(|it| it.int("first")..=it.int("last"));
                    jobs.extend(offsets.map(|offset| (part.int("index"), offset)));
                }
            }
            k.h.advance_ms(if has_poison { 1 } else { 30 * jobs.len() as u64 });
            if has_poison && jobs.contains(&(0, 0)) {
                k.h.disconnect(k.client);
                (k.client, a.epoch) = (k.h.connect(), 0);
                continue;
            }
            for (index, offset) in jobs {
                let mut accept = a.next_request(json!([{"first": offset, "last": offset, "types": [ACCEPT]}]));
                accept["topics"][0]["partitions"][0]["index"] = index.into();
                done += u32::from(only_partition(&k.call("ShareAcknowledge", accept)).int("error") == 0);
            }
        }
        assert_eq!(done, 100 - u32::from(has_poison), "limit {limit}");
        let letters = u32::from(has_poison && limit > 0);
        k.expect("ENABLE partitions\nFAILED @t g 0 999", &format!("…END {letters}"));
    }
}

#[test]
fn a_reset_runs_a_retried_job_once() {
    let mut k = with_jobs(plain(), "", 2);
    let mut a = Member::join(&mut k, "a");
    assert_eq!((a.fetch(&mut k).len(), a.acknowledge(&mut k, 0, &[REJECT, ACCEPT])), (2, 0));
    k.expect("RETRY @t g all", "RETRIED 1");
    k.restart();
    assert_eq!(reset(&mut k, 0), 0);
    assert_eq!(Member::join(&mut k, "a").fetch(&mut k), [(1, 1), (2, 1)]);
}

#[test]
fn p15_a_member_prefetches_no_last_delivery_while_it_works_on_an_expired_batch() {
    let mut k = with_jobs(plain(), "lease-ms=1000 max-deliveries=2", 4);
    let mut a = Member::join(&mut k, "a");
    assert_eq!(a.fetch(&mut k).len(), 4);
    k.h.advance_ms(2500);
    assert_eq!((a.fetch(&mut k), a.acknowledge(&mut k, 0, &[ACCEPT; 4])), (vec![], INVALID_RECORD_STATE));
    assert_eq!(a.fetch(&mut k), [(0, 2)]);
}

#[test]
fn a_fetch_without_jobs_names_the_lease_of_its_queue() {
    let mut k = with_jobs(plain(), "lease-ms=7000", 0);
    let fetch = Member::join(&mut k, "a").next_request(json!([]));
    assert_eq!(k.call("ShareFetch", fetch).int("lease"), 7000);
}

#[test]
fn a_member_keeps_its_epoch_and_gets_a_deleted_queue_again() {
    let mut k = with_jobs(plain(), "", 0);
    let joined = k.call("ShareGroupHeartbeat", json!({"group": "g", "member": "a", "names": ["t"]}));
    let heartbeat = json!({"group": "g", "member": "a", "epoch": joined["epoch"]});
    assert_eq!(k.call("ShareGroupHeartbeat", heartbeat.clone())["epoch"], joined["epoch"]);
    k.expect("DELETE @t g", "DELETED …");
    assert_eq!(k.call("ShareGroupHeartbeat", heartbeat).int("error"), 0);
    k.expect("QUEUES @t", "QUEUE name=g … | END 1");
}

#[test]
fn a_group_whose_queue_is_paused_is_not_reported_as_deleted() {
    let mut k = with_jobs(plain(), "", 1);
    Member::join(&mut k, "a").leave(&mut k);
    k.expect("PAUSE @t g", "PAUSED g");
    assert_ne!(delete(&mut k), 0);
    k.expect("RESUME @t g", "RESUMED g");
    k.expect("DELETE @t g", "DELETED …");
    assert_eq!(delete(&mut k), 0);
}

#[test]
fn p13_a_fetch_acquires_jobs_in_at_most_16_partitions() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=20", "CREATED t…");
    assert_eq!(set_config(&mut k, "share.auto.offset.reset", Some("earliest")), 0);
    let mut member = Member::join(&mut k, "a");
    for index in 0..20 {
        k.append(("t", index), &[record("k", Some("job"))]);
    }
    let mut body = member.next_request(json!([]));
    body["topics"][0]["partitions"] = (0..20).map(|index| json!({"index": index})).collect();
    body["wait"] = 100.into();
    let response = k.call("ShareFetch", body);
    assert_eq!(response.partitions().filter(|partition| !partition.list("acquired").is_empty()).count(), 16);
}

#[test]
fn other_protocols_list_the_members_of_a_share_group() {
    let mut k = with_jobs(plain(), "", 1);
    Member::join(&mut k, "a");
    k.expect("KAFKAGROUPS g share", "KAFKAGROUP name=g state=Stable … members=1 …MEMBER id=a client=…END 1");
    k.expect("KAFKAGROUPS other share", "ERR NO_GROUP …");
}
