//! The coordinator of Kafka's transactions (P24): its rules, its timers, and what crashes, full disks and damage leave.

use crate::common::repairer_that_aborts;
use crate::common::{in_place, is_log_force, plain, reports, run_tool, small};
use crate::kafka_client::{Kafka, only_partition, record, request};
use crate::kafka_commits::damaged;
use crate::kafka_txn_client::{ABORT, COMMIT, Producer};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_core::format::layout::KAFKA_COMMITS;
use plimsoll_core::format::{layout, restored_format};
use plimsoll_sim::harness::{Harness, NaiveDisk};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::Record;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

const A: (&str, u32) = ("a", 0);
const B: (&str, u32) = ("b", 0);
const INPUT: (&str, u32) = ("default", 0);
const NON_EMPTY_GROUP: i64 = 68;
const TIMEOUT_MS: u64 = 60_000;
const VALUE: &str = "an order";

fn one() -> [Record; 1] {
    [record("k", Some(VALUE))]
}

fn broker(config: impl Into<Config>) -> Kafka {
    let config: Config = config.into();
    let mut h = Harness::with_disk(config.clone(), NaiveDisk::default());
    h.start();
    let mut k = Kafka { client: h.connect(), h, config };
    k.expect("CREATE @a\nCREATE @b\nPUB DURABLE input", "CREATED a | CREATED b | OK 0 DURABLE");
    assert_eq!(k.commit(INPUT, json!({"offset": 0})), 0);
    k
}

/// The open transaction has a record in `A` and in `B`, and moves the group `g` from 0 to 1.
fn with_open(config: impl Into<Config>) -> (Kafka, Producer) {
    let mut k = broker(config);
    let mut producer = k.txn_init("app");
    assert_eq!([A, B].map(|place| k.txn_append(&mut producer, place, &one())), [0, 0]);
    assert_eq!(k.txn_offset(&producer, INPUT, 1), 0);
    (k, producer)
}

/// How that transaction has ended. All its parts must agree.
#[track_caller]
fn outcome(k: &mut Kafka) -> Option<bool> {
    let outcome = k.markers(A).first().map(|(_, commits)| *commits);
    for place in [A, B] {
        assert_eq!(k.markers(place), Vec::from_iter(outcome.map(|commits| (1, commits))));
        assert_eq!(k.offsets_committed(place).len(), usize::from(outcome == Some(COMMIT)));
    }
    assert_eq!(k.committed_stable(INPUT), outcome.map(i64::from).ok_or(UNSTABLE_OFFSET_COMMIT));
    assert_eq!(k.committed(INPUT), Ok(i64::from(outcome == Some(COMMIT))));
    outcome
}

#[track_caller]
fn assert_fenced(k: &mut Kafka, producer: &Producer) {
    assert_epoch_is_refused(k, producer);
    assert_eq!(raise_epoch(k, producer), Err(PRODUCER_FENCED));
}

#[track_caller]
fn assert_epoch_is_refused(k: &mut Kafka, producer: &Producer) {
    assert_eq!(k.txn_add(producer, &[A]), [PRODUCER_FENCED]);
    assert_eq!(k.txn_produce(&mut producer.clone(), A, NONE, &one()), Err(INVALID_PRODUCER_EPOCH));
    assert_eq!([k.txn_offset(producer, INPUT, 1), k.txn_end(producer, COMMIT)], [PRODUCER_FENCED; 2]);
}

fn raise_epoch(k: &mut Kafka, producer: &Producer) -> Result<Producer, i64> {
    Producer::initialized(&producer.name, &k.call("InitProducerId", producer.body(json!({"timeout": TIMEOUT_MS}))))
}

/// Sends a request that has to wait, on a new connection.
#[track_caller]
fn begin(k: &mut Kafka, name: &str, body: &Value) -> ConnectionId {
    let client = k.h.connect();
    k.h.send(client, &request(name, body));
    assert!(k.responses(client).is_empty(), "{name} was answered");
    client
}

/// Sends a batch for which `A` needs a new segment. That is created only after [`release`].
fn begin_endless_roll(k: &mut Kafka, producer: &Producer) -> ConnectionId {
    k.h.hold(|effect, path| matches!(effect, Effect::Create { .. }) && path.starts_with("topics/a/"));
    begin(k, "Produce", &producer.produce(A, NONE, &[record("k", Some(&"x".repeat(400)))]))
}

#[track_caller]
fn assert_closes(k: &mut Kafka, client: ConnectionId, name: &str, body: &Value) {
    k.h.send(client, &request(name, body));
    assert!(k.responses(client).is_empty() && !k.h.is_connected(client), "{name} was taken");
}

/// Damages the first record of `B`, or undoes that.
fn flip_record_of_b(disk: &mut NaiveDisk) {
    let bytes = disk.file_mut(&layout::segment(&layout::topic("b"), 0));
    let position = bytes.windows(VALUE.len()).position(|window| window[1..] == VALUE.as_bytes()[1..]).unwrap();
    bytes[position] ^= 1;
}

/// Commits while `b` is being deleted, so that it gets no marker. A kill undoes the deletion.
fn committed_during_a_deletion() -> (Kafka, Producer) {
    let (mut k, producer) = with_open(plain());
    k.h.stop();
    k.restart();
    begin_to_delete_b(&mut k);
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    (k, producer)
}

fn begin_to_delete_b(k: &mut Kafka) {
    k.h.hold(|effect, path| is_log_force(effect, path) && path.starts_with("topics/b/"));
    for line in ["PUB @b DURABLE the deletion waits for this\n", "DELETE @b\n"] {
        let client = k.h.connect();
        assert_eq!(k.h.ask(client, line.as_bytes()), "");
    }
}

fn release(k: &mut Kafka) {
    k.h.release();
    k.h.run();
}

fn with_ballast() -> Config {
    Config { space_ahead: 512, ballast_bytes: 16 << 10, ..plain() }
}

fn fill_disk(k: &mut Kafka) {
    k.h.disk.set_capacity(Some(k.h.disk.used()));
    k.expect("CREATE @more", "ERR DISK_FULL …");
}

fn known_ids(k: &mut Kafka) -> usize {
    k.call("ListTransactions", json!({})).list("transactions").len()
}

// ---- the rules ----

#[test]
fn p24_one_force_ends_a_transaction_and_only_the_same_end_can_be_repeated() {
    for commits in [COMMIT, ABORT] {
        let (mut k, mut producer) = with_open(plain());
        assert_eq!(outcome(&mut k), None);
        k.h.effects.clear();
        assert_eq!(k.txn_end(&producer, commits), 0);
        assert_eq!(k.h.effects.iter().filter(|(_, effect)| matches!(effect, Effect::Force { .. })).count(), 1);
        for _ in 0..2 {
            assert_eq!([k.txn_end(&producer, commits), k.txn_end(&producer, !commits)], [0, INVALID_TXN_STATE]);
            assert_eq!(k.txn_produce(&mut producer, A, NONE, &one()), Err(INVALID_TXN_STATE));
            assert_eq!(outcome(&mut k), Some(commits));
            k.restart();
        }
    }
}

#[test]
fn no_force_waits_for_the_other_connection_of_a_lone_producer() {
    let mut k = broker(plain());
    let (mut producer, for_batches) = (k.txn_init("app"), k.h.connect());
    // Logs begin to share forces while another one is being forced.
    k.h.hold(|effect, path| is_log_force(effect, path) && path.starts_with("topics/b/"));
    k.line("PUB @b DURABLE slow");
    k.txn(&mut producer, A, &one(), COMMIT);
    release(&mut k);
    for _ in 0..5 {
        for (client, name, body) in [
            (k.client, "AddPartitionsToTxn", producer.add_partitions(&[A])),
            (for_batches, "Produce", producer.produce(A, NONE, &one())),
            (k.client, "EndTxn", producer.end(COMMIT)),
        ] {
            k.h.hold(|effect, path| is_log_force(effect, path) && path.contains(layout::COMMIT_LOG));
            k.h.send(client, &request(name, &body));
            assert_eq!(k.h.held(), 1, "{name}");
            k.h.advance_ms(1);
            release(&mut k);
            assert_eq!(k.responses(client).len(), 1, "{name}");
        }
        producer.advance(A, 1);
    }
}

#[test]
fn requests_in_a_wrong_order_are_refused() {
    let mut k = broker(plain());
    for timeout_ms in [-1, 0, 3_600_001] {
        assert_eq!(k.txn_try_init("app", timeout_ms), Err(INVALID_TRANSACTION_TIMEOUT));
    }
    let mut producer = k.txn_init("app");
    assert_eq!([COMMIT, ABORT].map(|commits| k.txn_end(&producer, commits)), [INVALID_TXN_STATE; 2]);
    for stranger in [Producer::new("other", producer.id, 0), Producer::new("app", producer.id ^ 1, 0)] {
        assert_eq!(k.txn_add(&stranger, &[A]), [INVALID_PRODUCER_ID_MAPPING]);
    }
    assert_eq!(k.txn_add(&producer, &[A]), [0]);
    assert_eq!(k.txn_produce(&mut producer, B, NONE, &one()), Err(INVALID_TXN_STATE));
    let without_group = k.call("TxnOffsetCommit", producer.commit_offset("g", INPUT, 1));
    assert_eq!(only_partition(&without_group).int("error"), INVALID_TXN_STATE);
    assert_eq!((k.txn_end(&producer, COMMIT), k.stable_and_end(A)), (0, (0, 0)), "no records, so no marker");
}

#[test]
fn p24_a_new_producer_aborts_and_fences_its_predecessor() {
    let (mut k, first) = with_open(plain());
    let second = k.txn_init("app");
    assert_eq!((second.id, second.epoch), (first.id, 1));
    for _ in 0..2 {
        assert_fenced(&mut k, &first);
        assert_eq!(outcome(&mut k), Some(ABORT));
        k.restart();
    }
}

#[test]
fn a_producer_can_repeat_the_raise_of_its_epoch_until_another_one_begins() {
    let (mut k, first) = with_open(plain());
    let mut second = raise_epoch(&mut k, &first).unwrap();
    assert_eq!((second.epoch, outcome(&mut k)), (1, Some(ABORT)));
    k.txn_append(&mut second, A, &one());
    k.restart();
    assert_eq!(raise_epoch(&mut k, &first).map(|it| it.epoch), Ok(1));
    assert_eq!((k.txn_end(&second, COMMIT), k.offsets_committed(A)), (0, vec![2]));
    k.txn_init("app");
    assert_fenced(&mut k, &first);
    assert_fenced(&mut k, &second);
}

#[test]
fn p24_an_exhausted_epoch_gets_a_new_producer_id() {
    let mut k = broker(plain());
    let init = request("InitProducerId", &json!({"transaction": "app", "timeout": TIMEOUT_MS}));
    for _ in 0..i16::MAX - 1 {
        k.h.send(k.client, &init);
        k.h.reply_bytes(k.client);
        k.h.effects.clear();
    }
    let mut last = k.txn_init("app");
    assert_eq!(last.epoch, i16::MAX - 1);
    k.txn_append(&mut last, A, &one());
    let mut next = raise_epoch(&mut k, &last).unwrap();
    assert!(next.id != last.id && next.epoch == 0, "{next:?}");
    assert_eq!(raise_epoch(&mut k, &last), Ok(next.clone()));
    assert_eq!(k.txn_end(&last, COMMIT), INVALID_PRODUCER_ID_MAPPING);
    k.txn(&mut next, A, &one(), COMMIT);
    assert_eq!(k.markers(A), [(1, ABORT), (3, COMMIT)]);
}

#[test]
fn p24_a_batch_that_waits_for_room_is_fenced_meanwhile() {
    let (mut k, zombie) = with_open(small());
    let late = begin_endless_roll(&mut k, &zombie);
    k.h.advance_ms(TIMEOUT_MS);
    release(&mut k);
    assert_eq!(only_partition(&k.responses(late)[0]).int("error"), INVALID_PRODUCER_EPOCH);
    assert_eq!(outcome(&mut k), Some(ABORT));
}

#[test]
fn p24_a_batch_waits_until_its_begin_is_durable() {
    let mut k = broker(plain());
    let producer = k.txn_init("app");
    k.h.hold(is_log_force);
    let add = begin(&mut k, "AddPartitionsToTxn", &producer.add_partitions(&[A]));
    let early = begin(&mut k, "Produce", &producer.produce(A, NONE, &one()));
    k.expect("STATUS @a", "STATUS … next=0 …");
    release(&mut k);
    assert_eq!([add, early].map(|client| only_partition(&k.responses(client)[0]).int("error")), [0, 0]);
}

#[test]
fn p24_a_repeated_end_waits_for_the_force_of_the_first() {
    let (mut k, producer) = with_open(plain());
    k.h.hold(is_log_force);
    let clients = [(); 2].map(|()| begin(&mut k, "EndTxn", &producer.end(COMMIT)));
    release(&mut k);
    assert_eq!(clients.map(|client| k.responses(client)[0].int("error")), [0, 0]);
    assert_eq!(outcome(&mut k), Some(COMMIT));
}

/// Crash story: the end that came late.
#[test]
fn p24_delayed_requests_of_an_older_connection_do_not_reach_the_next_transaction() {
    let mut k = broker(plain());
    let older = [k.h.connect(), k.h.connect()];
    k.client = k.h.connect();
    let mut producer = k.txn_init("app");
    assert_eq!([A, B].map(|place| k.txn_append(&mut producer, place, &one())), [0, 0]);
    assert_eq!(k.txn_offset(&producer, INPUT, 1), 0);
    assert_closes(&mut k, older[0], "EndTxn", &producer.end(ABORT));
    assert_closes(&mut k, older[1], "TxnOffsetCommit", &producer.commit_offset("g", INPUT, 0));
    k.client = k.h.connect();
    assert_eq!((k.txn_end(&producer, COMMIT), outcome(&mut k)), (0, Some(COMMIT)));
}

#[test]
fn p24_a_delayed_add_begins_no_transaction_that_would_fence_its_producer() {
    let mut k = broker(plain());
    let older = [k.h.connect(), k.h.connect()];
    k.client = k.h.connect();
    let mut producer = k.txn_init("app");
    k.txn(&mut producer, A, &one(), COMMIT);
    assert_closes(&mut k, older[0], "AddPartitionsToTxn", &producer.add_partitions(&[A]));
    assert_closes(&mut k, older[1], "AddOffsetsToTxn", &producer.add_offsets("g"));
    k.h.advance_ms(2 * TIMEOUT_MS);
    assert_eq!(k.txn(&mut producer, A, &one(), COMMIT), 2);
}

#[test]
fn p24_a_delayed_batch_of_an_aborted_transaction_does_not_join_the_next() {
    for has_produced in [false, true] {
        let mut k = broker(plain());
        let mut producer = k.txn_init("app");
        if has_produced {
            k.txn_append(&mut producer, B, &one());
        }
        assert_eq!(k.txn_add(&producer, &[A]), [0]);
        let old = std::mem::replace(&mut k.client, k.h.connect());
        assert_eq!((k.txn_end(&producer, ABORT), k.txn_add(&producer, &[A])), (0, vec![0]));
        assert_closes(&mut k, old, "Produce", &producer.produce(A, NONE, &[record("k", Some("aborted"))]));
        k.txn(&mut producer, A, &one(), COMMIT);
        assert_eq!(k.read_committed(A, 0), one().map(|record| (0, record)));
    }
}

#[test]
fn p24_a_separate_connection_for_batches_is_served_until_it_is_replaced() {
    let mut k = broker(plain());
    let (mut producer, for_batches) = (k.txn_init("app"), k.client);
    for offset in [0, 2, 4] {
        k.client = k.h.connect();
        assert_eq!(k.txn_add(&producer, &[A]), [0]);
        let for_steps = std::mem::replace(&mut k.client, for_batches);
        assert_eq!(k.txn_produce(&mut producer, A, NONE, &one()), Ok(offset));
        k.client = for_steps;
        assert_eq!(k.txn_end(&producer, ABORT), 0);
    }
    k.txn_append(&mut producer, A, &one());
    assert_closes(&mut k, for_batches, "Produce", &producer.produce(A, NONE, &one()));
    assert_eq!((k.txn_end(&producer, COMMIT), k.offsets_committed(A)), (0, vec![6]));
}

#[test]
fn p24_a_batch_that_waits_for_room_during_an_abort_does_not_join_the_next_transaction() {
    let mut k = broker(small());
    k.append(A, &one());
    let producer = k.txn_init("app");
    assert_eq!(k.txn_add(&producer, &[A]), [0]);
    let late = begin_endless_roll(&mut k, &producer);
    k.h.advance_ms(1);
    assert_eq!((k.txn_end(&producer, ABORT), k.txn_add(&producer, &[A])), (0, vec![0]));
    release(&mut k);
    assert_eq!(only_partition(&k.responses(late)[0]).int("error"), INVALID_TXN_STATE);
    assert_eq!((k.txn_end(&producer, COMMIT), k.offsets_committed(A)), (0, vec![0]));
}

#[test]
fn p24_a_transaction_can_have_more_partitions_than_a_native_one_has_parts() {
    let mut k = broker(plain());
    k.expect("CREATE @x partitions=520\nCREATE @y partitions=520", "CREATED x | CREATED y");
    let places = Vec::from_iter((0..520).flat_map(|index| [("x", index), ("y", index)]));
    let mut producer = k.txn_init("app");
    assert_eq!(k.txn_add(&producer, &places), [0; 1040]);
    for place in &places {
        assert_eq!(k.txn_produce(&mut producer, *place, NONE, &one()), Ok(0));
    }
    k.h.effects.clear();
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    assert_eq!(k.h.effects.iter().filter(|(_, effect)| matches!(effect, Effect::Force { .. })).count(), 1);
    assert!(places.iter().all(|place| k.stable_and_end(*place) == (2, 2)));
}

// ---- offsets ----

#[test]
fn p24_offsets_take_effect_at_the_commit_and_no_deletion_or_expiry_overtakes_them() {
    for (commits, expected) in [(COMMIT, 1), (ABORT, 7)] {
        let mut config = plain();
        config.kafka_group_expiry_ms = 1000;
        let (mut k, producer) = with_open(config);
        assert_eq!(k.commit(INPUT, json!({"offset": 7})), 0);
        k.restart();
        k.h.advance_ms(5000);
        assert_eq!(k.call("DeleteGroups", json!({"groups": ["g"]})).list("groups")[0].int("error"), NON_EMPTY_GROUP);
        assert_eq!((k.committed(INPUT), k.committed_stable(INPUT)), (Ok(7), Err(UNSTABLE_OFFSET_COMMIT)));
        assert_eq!((k.txn_end(&producer, commits), k.committed_stable(INPUT)), (0, Ok(expected)));
        k.restart();
        assert_eq!(k.committed_stable(INPUT), Ok(expected));
    }
}

#[test]
fn p24_offsets_of_another_member_or_generation_are_refused() {
    let (mut k, producer) = with_open(plain());
    let join = json!({"group": "g", "instance": "one", "session": 9000, "rebalance": 9000, "kind": "consumer",
        "protocols": [{"name": "range", "metadata": "?"}]});
    let joined = k.call("JoinGroup", join);
    let (member, generation) = (joined.text("member"), joined.int("generation"));
    for (member, generation, error) in [
        (member, generation, 0),
        ("", -1, 0),
        (member, generation + 1, ILLEGAL_GENERATION),
        ("another", generation, UNKNOWN_MEMBER_ID),
    ] {
        let mut body = producer.commit_offset("g", INPUT, if error == 0 { 1 } else { 9 });
        (body["member"], body["generation"]) = (member.into(), generation.into());
        assert_eq!(only_partition(&k.call("TxnOffsetCommit", body)).int("error"), error);
    }
    assert_eq!((k.txn_end(&producer, COMMIT), outcome(&mut k)), (0, Some(COMMIT)));
}

#[test]
fn p24_a_topic_that_was_created_again_gets_neither_a_marker_nor_the_old_offset() {
    let (mut k, producer) = with_open(plain());
    assert_eq!(k.txn_offset(&producer, B, 1), 0);
    k.expect("DELETE @b", "DELETED…");
    k.expect("CREATE @b", "CREATED b");
    assert_eq!([k.commit(B, json!({"offset": 0})), k.txn_end(&producer, COMMIT)], [0, 0]);
    assert_eq!((k.offsets_committed(A), k.stable_and_end(B), k.committed_stable(B)), (vec![0], (0, 0), Ok(0)));
}

// ---- time and memory ----

#[test]
fn p22_a_restart_neither_ends_nor_prolongs_a_transaction() {
    let (mut k, producer) = with_open(plain());
    k.h.advance_ms(TIMEOUT_MS / 2);
    k.restart();
    k.h.advance_ms(TIMEOUT_MS / 2 - 1);
    assert_eq!(outcome(&mut k), None);
    k.h.advance_ms(1);
    assert_eq!(outcome(&mut k), Some(ABORT));
    assert_eq!(reports(&k.h, "TRANSACTION_ABORTED"), ["TRANSACTION_ABORTED id=app reason=timeout ageMs=60000"]);
    assert_epoch_is_refused(&mut k, &producer);
}

#[test]
fn p24_a_producer_that_has_timed_out_gets_the_next_epoch_unless_it_has_a_successor() {
    let mut k = broker(plain());
    let mut first = k.txn_try_init("app", 1000).unwrap();
    k.txn_append(&mut first, A, &one());
    k.h.advance_ms(1000);
    k.restart();
    let mut second = raise_epoch(&mut k, &first).unwrap();
    assert_eq!((second.id, second.epoch, k.txn_end(&second, COMMIT)), (first.id, 1, INVALID_TXN_STATE));
    k.txn_append(&mut second, A, &one());
    assert_epoch_is_refused(&mut k, &first);
    k.h.advance_ms(2000);
    assert_eq!((k.txn_end(&second, COMMIT), k.offsets_committed(A)), (0, vec![2]), "it has its new timeout");

    k.txn_append(&mut second, A, &one());
    k.h.advance_ms(TIMEOUT_MS);
    k.txn_init("app");
    assert_fenced(&mut k, &second);
}

#[test]
fn p22_only_idle_ids_expire() {
    let mut config = plain();
    config.transactional_id_expiry_ms = 1000;
    let (mut k, producer) = with_open(config);
    let idle = Vec::from_iter((0..300).map(|number| k.txn_init(&format!("idle {number}"))));
    assert_eq!(known_ids(&mut k), 301);
    k.h.advance_ms(2000);
    k.restart();
    assert_eq!((known_ids(&mut k), k.txn_add(&idle[0], &[A])), (1, vec![INVALID_PRODUCER_ID_MAPPING]));
    assert_eq!((k.txn_init("idle 0").epoch, k.txn_end(&producer, COMMIT)), (0, 0));
}

#[test]
fn p13_many_ids_leave_memory_to_others_and_expire_early() {
    let mut config = Config { memory_bytes: 1 << 20, ..plain() };
    config.transaction_timeout_ms_max = TIMEOUT_MS;
    let (mut k, producer) = with_open(config);
    let error = (0..300).find_map(|number| k.txn_try_init(&format!("{number:01000}"), 1000).err());
    assert_eq!(error, Some(COORDINATOR_NOT_AVAILABLE));
    k.expect("CREATE @c", "CREATED c");
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    k.h.advance_ms(TIMEOUT_MS + 1000);
    assert_eq!(k.txn_init("another").epoch, 0);
    assert_eq!(k.txn_end(&producer, COMMIT), 0, "the quiet id is not one of the many");
    let printed = crate::common::reports(&k.h, "TRANSACTIONAL_IDS_EXPIRED");
    assert!(printed.len() == 1 && printed[0].contains(" first=000"), "{printed:?}");
}

// ---- faults ----

/// On the full disk the markers follow the outcome. Crash story: the marker that came first.
#[test]
fn p24_a_kill_at_any_step_of_an_end_leaves_all_or_nothing() {
    for (is_full, commits) in [(false, COMMIT), (false, ABORT), (true, COMMIT), (true, ABORT)] {
        let (mut k, producer) = with_open(with_ballast());
        if is_full {
            fill_disk(&mut k);
        }
        k.h.post(k.client, &request("EndTxn", &producer.end(commits)));
        let mut errors = Vec::new();
        while k.h.step() {
            errors.extend(k.responses(k.client).iter().map(|response| response.int("error")));
            let mut disk = k.h.disk.clone();
            disk.set_capacity(None);
            let mut after = Kafka::on(disk, with_ballast());
            let found = outcome(&mut after);
            assert!(found == Some(commits) || (found.is_none() && errors.is_empty()), "{found:?}");
            assert_eq!((after.txn_end(&producer, commits), outcome(&mut after)), (0, Some(commits)));
        }
        assert_eq!((errors, outcome(&mut k)), (vec![0], Some(commits)));
    }
}

#[test]
fn p11_a_transaction_times_out_on_a_full_disk() {
    let (mut k, _) = with_open(with_ballast());
    fill_disk(&mut k);
    k.h.advance_ms(TIMEOUT_MS + 1000);
    assert_eq!(outcome(&mut k), Some(ABORT));
}

/// The logs never have room at the same moment, so the markers follow the outcome.
#[test]
fn p22_a_commit_that_has_waited_a_second_marks_each_log_when_that_has_room() {
    for stops in [false, true] {
        let (mut k, producer) = with_open(small());
        let begin_roll = |k: &mut Kafka, topic: &str| {
            let (dir, client) = (layout::topic(topic), k.h.connect());
            k.h.hold(move |effect, path| matches!(effect, Effect::Create { .. }) && layout::is_in(path, &dir));
            k.h.send(client, format!("PUB @{topic} DURABLE {}\n", "x".repeat(400)).as_bytes());
        };
        begin_roll(&mut k, "a");
        let end = begin(&mut k, "EndTxn", &producer.end(COMMIT));
        k.h.advance_ms(1000);
        k.h.release();
        begin_roll(&mut k, "b");
        k.h.advance_ms(100);
        assert_eq!((k.markers(A).len(), k.markers(B).len(), k.responses(end).len()), (1, 0, 0));
        if stops {
            k.h.stop();
        }
        release(&mut k);
        assert_eq!((k.responses(end)[0].int("error") == 0, k.h.stopped), (!stops, stops));
        k.restart();
        assert_eq!((k.txn_end(&producer, COMMIT), k.committed_stable(INPUT)), (0, Ok(1)));
        assert_eq!([A, B].map(|place| k.offsets_committed(place)[0]), [0, 0]);
    }
}

#[test]
fn p24_a_topic_whose_deletion_is_undone_gets_the_commit_that_it_has_missed() {
    let (mut k, mut producer) = committed_during_a_deletion();
    k.txn(&mut producer, A, &one(), COMMIT);
    k.restart();
    assert_eq!(k.markers(B), [(2, COMMIT)]);
}

#[test]
fn p5_an_offset_for_a_topic_that_is_not_served_counts_only_if_it_is_the_same_topic() {
    for (is_same_topic, is_damaged) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut k = broker(plain());
        let producer = k.txn_init("app");
        assert_eq!(k.txn_offset(&producer, B, 0), 0);
        if !is_same_topic {
            k.expect("DELETE @b", "DELETED …");
            k.expect("CREATE @b", "CREATED b");
        }
        k.expect(&format!("PUB @b DURABLE {VALUE}"), "OK 0 DURABLE");
        assert_eq!(k.commit(B, json!({"offset": 1})), 0);
        k.h.stop();
        if is_damaged {
            flip_record_of_b(&mut k.h.disk);
            k.config.serve_healthy = true;
            k.restart();
            assert_eq!(k.txn_end(&producer, COMMIT), 0);
            flip_record_of_b(&mut k.h.disk);
        } else {
            k.restart();
            begin_to_delete_b(&mut k);
            assert_eq!(k.txn_end(&producer, COMMIT), 0);
        }
        k.restart();
        assert_eq!(k.committed(B), Ok(if is_same_topic { 0 } else { 1 }), "damaged: {is_damaged}");
    }
}

#[test]
fn p24_an_id_refuses_to_commit_before_it_would_forget_a_commit_that_a_log_may_lack() {
    let (mut k, mut producer) = committed_during_a_deletion();
    flip_record_of_b(&mut k.h.disk);
    k.config.serve_healthy = true;
    // So an id keeps 16 commits.
    k.config.threshold_divisor = 16;
    for start in 0..=16 {
        k.restart();
        assert_eq!(k.txn_add(&producer, &[A]), [0]);
        assert_eq!(k.txn_end(&producer, COMMIT), if start < 16 { 0 } else { COORDINATOR_NOT_AVAILABLE });
    }
    flip_record_of_b(&mut k.h.disk);
    k.restart();
    k.txn(&mut producer, A, &one(), COMMIT);
    assert_eq!(k.markers(B), [(2, COMMIT)]);
}

#[test]
fn p24_an_end_waits_while_the_ids_are_loaded() {
    let (mut k, producer) = with_open(plain());
    k.restart_without_loading();
    let client = begin(&mut k, "EndTxn", &producer.end(COMMIT));
    release(&mut k);
    assert_eq!((k.responses(client)[0].int("error"), outcome(&mut k)), (0, Some(COMMIT)));
}

#[test]
fn p24_a_commit_becomes_an_abort_if_its_records_were_purged() {
    let (mut k, producer) = with_open(plain());
    k.expect("PURGE @b 1", "PURGED…");
    assert_eq!(k.txn_end(&producer, COMMIT), PRODUCER_FENCED);
    assert_eq!((k.markers(A), k.committed_stable(INPUT)), (vec![(1, ABORT)], Ok(0)));
}

#[test]
fn p24_a_partition_that_is_set_aside_stops_a_commit_and_gets_an_abort_later() {
    let (mut k, mut producer) = with_open(plain());
    k.h.stop();
    flip_record_of_b(&mut k.h.disk);
    let mut k = Kafka::on(k.h.disk, Config { serve_healthy: true, ..plain() });
    assert_eq!([k.txn_end(&producer, COMMIT), k.txn_end(&producer, ABORT)], [COORDINATOR_NOT_AVAILABLE, 0]);
    k.txn(&mut producer, A, &one(), COMMIT);
    flip_record_of_b(&mut k.h.disk);
    k.restart();
    assert_eq!((k.offsets_committed(A), k.markers(B)), (vec![2], vec![(1, ABORT)]));
}

/// Crash story: the transaction that began twice.
#[test]
fn p24_a_restore_fences_all_producers_also_those_that_were_idle() {
    let (mut k, open) = with_open(plain());
    let idle = k.txn_init("idle");
    let mut disk = k.h.disk.clone();
    let later = k.txn_init("idle");
    disk.put(layout::FORMAT, restored_format(&disk.files()[layout::FORMAT]).expect("a format").as_bytes());
    let mut k = Kafka::on(disk, plain());
    for _ in 0..2 {
        assert_eq!(outcome(&mut k), Some(ABORT));
        for producer in [&open, &idle, &later] {
            assert_fenced(&mut k, producer);
        }
        k.restart();
    }
    k.h.advance_ms(1);
    let mut next = k.txn_init("app");
    assert!(next.id != open.id && next.epoch == 0, "{next:?}");
    k.txn_append(&mut next, A, &one());
    k.restart();
    assert_eq!((k.txn_end(&next, COMMIT), k.offsets_committed(A)), (0, vec![2]));
}

#[test]
fn p11_idle_ids_that_a_full_disk_can_not_fence_hold_back_no_abort_after_a_restore() {
    let (mut k, _) = with_open(Config { space_ahead: 512, ..plain() });
    for number in 0..50 {
        k.txn_init(&format!("{number:01000}"));
    }
    let format = restored_format(&k.h.disk.files()[layout::FORMAT]).expect("a format");
    k.h.disk.put(layout::FORMAT, format.as_bytes());
    k.restart_without_loading();
    k.h.disk.set_capacity(Some(0));
    release(&mut k);
    k.h.advance_ms(1000);
    assert_eq!(outcome(&mut k), Some(ABORT));
}

#[test]
fn p24_no_open_transaction_commits_after_a_repair_even_if_the_damaged_files_are_removed() {
    for (topic, text) in [("b", VALUE), (KAFKA_COMMITS, "offset default")] {
        let (k, producer) = with_open(plain());
        let mut repaired = damaged(k, topic, &[text]);
        run_tool(repairer_that_aborts(None, in_place()), &mut repaired).expect("a repair");
        let mut disk = NaiveDisk::default();
        for (path, bytes) in repaired.files().iter().filter(|(path, _)| !layout::is_in(path, layout::DAMAGED)) {
            disk.put(path, bytes);
        }
        let mut k = Kafka::on(disk, plain());
        assert_fenced(&mut k, &producer);
        assert_eq!((k.markers(A), k.committed_stable(INPUT)), (vec![(1, ABORT)], Ok(0)), "{topic}");
    }
}
