//! Kafka's transactions on the wire: error codes, batches, isolation levels, the requests of Kafka's tool, and rights.

use crate::common::{plain, reports};
use crate::kafka_client::{Kafka, at, only_partition, record, request, result};
use crate::kafka_configs::alter;
use crate::kafka_txn_client::{ABORT, COMMIT, Producer, READ_COMMITTED, READ_UNCOMMITTED};
use plimsoll_core::access::{Identity, Users};
use plimsoll_sim::kafka::codes::*;
use plimsoll_sim::kafka::compression::{GZIP, LZ4, NONE, SNAPPY, ZSTD, compress};
use plimsoll_sim::kafka::records::{self, ANYBODY, Marker, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const T: (&str, u32) = ("t", 0);
const U: (&str, u32) = ("t", 1);
/// Attributes of a batch.
const TRANSACTIONAL: i16 = 0x10;
const CONTROL: i16 = 0x20;
const GROUP_AUTHORIZATION_FAILED: i64 = 30;
const CLUSTER_AUTHORIZATION_FAILED: i64 = 31;
const INVALID_REQUEST: i64 = 42;

fn broker() -> Kafka {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t partitions=2", "CREATED t");
    k
}

fn one() -> [Record; 1] {
    [record("k", Some("v"))]
}

/// The error of a response, or of its only partition.
fn error_in(response: &Value) -> i64 {
    response.partitions().next().unwrap_or(response).int("error")
}

fn produce_raw(k: &mut Kafka, producer: &Producer, batch: &[u8]) -> Result<i64, i64> {
    let body = producer.body(at(T, json!({"records": wire::from_bytes(batch)})));
    result(&only_partition(&k.call("Produce", body)))
}

fn describe(k: &mut Kafka, id: &str) -> Value {
    k.call("DescribeTransactions", json!({"transactions": [id]}))["transactions"][0].clone()
}

fn list(k: &mut Kafka, filters: Value) -> String {
    let response = k.call("ListTransactions", filters);
    assert_eq!(response.int("error"), 0);
    let show = |entry: &Value| format!("{}={}", entry.text("transaction"), entry.text("state"));
    Vec::from_iter(response.list("transactions").iter().map(show)).join(" ")
}

fn write_marker(k: &mut Kafka, producer: &Producer, commit: bool) -> i64 {
    let marker = producer.body(json!({"commit": i8::from(commit), "topics": [{"name": "t", "partitions": [0]}]}));
    error_in(&k.call("WriteTxnMarkers", json!({"markers": [marker]}))["markers"][0])
}

// ---- librdkafka's wait for a coordinator that it has forgotten ----

/// Opens a connection of this software, which becomes the current one.
fn connect_as(k: &mut Kafka, software: &str) {
    k.client = k.h.connect();
    assert_eq!(k.call("ApiVersions", json!({"software": software, "version": "2.16.2"})).int("error"), 0);
    k.call("Metadata", json!({"topics": [{"name": "t"}]}));
}

#[test]
fn p22_librdkafka_is_disconnected_if_its_announced_offsets_do_not_come() {
    for (software, sends_offsets, stays) in [
        ("confluent-kafka-python", false, false),
        ("ClickHouse", false, false),
        ("librdkafka", true, true),
        ("apache-kafka-java", false, true),
    ] {
        let mut k = broker();
        connect_as(&mut k, "librdkafka");
        let bystander = k.client;
        connect_as(&mut k, software);
        let producer = k.txn_init("x");
        assert_eq!(error_in(&k.call("AddOffsetsToTxn", producer.add_offsets("g"))), 0);
        if sends_offsets {
            assert_eq!(error_in(&k.call("TxnOffsetCommit", producer.commit_offset("g", T, 0))), 0);
        }
        k.h.advance_ms(1999);
        assert!(k.h.is_connected(k.client));
        k.h.advance_ms(1);
        assert_eq!((k.h.is_connected(k.client), k.h.is_connected(bystander)), (stays, true), "{software}");
        connect_as(&mut k, software);
        assert_eq!(k.txn_end(&producer, COMMIT), 0);
    }
}

#[test]
fn p22_if_that_connection_is_gone_only_the_client_that_asks_for_its_coordinator_is_woken() {
    only_the_producer_is_woken_after(Kafka::restart);
    only_the_producer_is_woken_after(|k| k.h.disconnect(k.client));
}

/// Whether the current connection is told the coordinator of this transactional id.
fn finds_coordinator(k: &mut Kafka, id: &str) -> bool {
    let found = k.call("FindCoordinator", json!({"kind": 1, "keys": [id]}));
    let error = found["coordinators"][0].int("error");
    assert!([0, COORDINATOR_NOT_AVAILABLE].contains(&error), "{found}");
    error == 0
}

fn only_the_producer_is_woken_after(loss: fn(&mut Kafka)) {
    let mut k = broker();
    let producer = k.txn_init("x");
    assert_eq!(error_in(&k.call("AddOffsetsToTxn", producer.add_offsets("g"))), 0);
    loss(&mut k);
    connect_as(&mut k, "apache-kafka-java");
    assert!(finds_coordinator(&mut k, "x"));
    connect_as(&mut k, "librdkafka");
    let silent = k.client;
    connect_as(&mut k, "librdkafka");
    assert!(finds_coordinator(&mut k, "other"));
    let mut answers = Vec::new();
    for _ in 0..6 {
        answers.push(finds_coordinator(&mut k, "x"));
        k.h.advance_ms(500);
    }
    assert_eq!(answers, [false, false, false, true, true, true]);
    k.h.advance_ms(30_000);
    assert!(k.h.is_connected(silent) && k.h.is_connected(k.client));

    assert_eq!(error_in(&k.call("TxnOffsetCommit", producer.commit_offset("g", T, 0))), 0);
    assert!(finds_coordinator(&mut k, "x"));
}

#[test]
fn p22_that_goes_on_after_the_timeout_of_the_transaction_until_its_producer_is_back_or_minutes_have_passed() {
    for comes_back in [true, false] {
        let mut k = broker();
        let producer = k.txn_init("x");
        assert_eq!(error_in(&k.call("AddOffsetsToTxn", producer.add_offsets("g"))), 0);
        k.restart();
        k.h.advance_ms(61_000);
        assert_eq!(reports(&k.h, "TRANSACTION_ABORTED").len(), 1);
        connect_as(&mut k, "librdkafka");
        assert!(!finds_coordinator(&mut k, "x"));
        if comes_back {
            assert_ne!(error_in(&k.call("TxnOffsetCommit", producer.commit_offset("g", T, 0))), 0);
        } else {
            k.h.advance_ms(300_000);
        }
        assert!(finds_coordinator(&mut k, "x"));
    }
}

// ---- producing ----

#[test]
fn a_fenced_producer_gets_the_code_that_its_version_knows() {
    let mut k = broker();
    let zombie = k.txn_init("x");
    k.txn_init("x");
    for (name, versions, fenced_from, body) in [
        ("InitProducerId", 3..=4, 4, zombie.body(json!({"timeout": 1000}))),
        ("AddPartitionsToTxn", 0..=3, 2, zombie.add_partitions(&[T])),
        ("AddOffsetsToTxn", 0..=3, 2, zombie.add_offsets("g")),
        ("EndTxn", 0..=3, 2, zombie.end(COMMIT)),
        ("TxnOffsetCommit", 0..=3, i16::MAX, zombie.commit_offset("g", T, 0)),
        ("Produce", 3..=9, i16::MAX, zombie.produce(T, NONE, &one())),
    ] {
        for version in versions {
            let response = k.exchange(&wire::request(wire::api(name), version, 0, &body));
            let expected = if version >= fenced_from { PRODUCER_FENCED } else { INVALID_PRODUCER_EPOCH };
            assert_eq!(error_in(&response), expected, "{name} {version}");
        }
    }
    assert_eq!(k.stable_and_end(T), (0, 0));
}

#[test]
fn an_invalid_id_is_refused_and_any_other_text_is_one() {
    let mut k = broker();
    for id in [String::new(), "x".repeat(1025)] {
        assert_eq!(k.txn_try_init(&id, 1000), Err(INVALID_REQUEST));
    }
    let without_epoch = json!({"transaction": "x", "timeout": 1000, "producer": 7});
    assert_eq!(k.call("InitProducerId", without_epoch).int("error"), INVALID_REQUEST);
    for id in ["../é %41\n".to_owned(), "%".repeat(1024)] {
        let found = k.call("FindCoordinator", json!({"kind": 1, "keys": [id]}));
        assert_eq!(found["coordinators"][0].int("node"), 1);
        let producer = k.txn_init(&id);
        k.restart();
        let described = describe(&mut k, &id);
        assert_eq!((described.text("transaction"), described.int("producer")), (&id[..], producer.id));
    }
}

#[test]
fn partitions_are_added_all_or_none() {
    let mut k = broker();
    let mut producer = k.txn_init("x");
    for (wrong, code) in [
        (("t", 2), UNKNOWN_TOPIC_OR_PARTITION),
        (("missing", 0), UNKNOWN_TOPIC_OR_PARTITION),
        (("__kafka_commits", 0), TOPIC_AUTHORIZATION_FAILED),
    ] {
        assert_eq!(k.txn_add(&producer, &[T, wrong]), [OPERATION_NOT_ATTEMPTED, code]);
    }
    assert_eq!(k.txn_produce(&mut producer, T, NONE, &one()), Err(INVALID_TXN_STATE));
    assert_eq!(k.txn_add(&producer, &[T, U, T]), [0; 3]);
    assert_eq!(k.txn_produce(&mut producer, T, NONE, &one()), Ok(0));
}

#[test]
fn p24_a_client_can_not_write_a_marker_or_a_batch_without_its_transaction() {
    let mut k = broker();
    let (mut producer, other) = (k.txn_init("x"), k.txn_init("y"));
    k.txn_append(&mut producer, T, &one());
    assert_eq!(k.txn_add(&other, &[T]), [0]);
    let sender = (producer.id, producer.epoch, 1);
    let commit =
        records::encode(&[Record { key: Some(vec![0, 0, 0, 1]), value: Some(vec![0; 6]), ..Record::default() }]);
    for attributes in [CONTROL, CONTROL | TRANSACTIONAL] {
        assert_eq!(produce_raw(&mut k, &producer, &records::seal(sender, attributes, 1, &commit)), Err(INVALID_RECORD));
    }
    assert_eq!(write_marker(&mut k, &producer, COMMIT), INVALID_REQUEST);
    assert_eq!(produce_raw(&mut k, &producer, &records::transactional(ANYBODY, NONE, &one())), Err(INVALID_RECORD));
    let batch = records::transactional(sender, NONE, &one());
    assert_eq!(k.produce(T, &batch), Err(TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
    assert_eq!(produce_raw(&mut k, &other, &batch), Err(INVALID_PRODUCER_ID_MAPPING));
    assert_eq!(k.produce(T, &records::batch(sender, &one())), Err(INVALID_TXN_STATE));
    assert_eq!(k.stable_and_end(T), (0, 1));
}

#[test]
fn p24_a_batch_stays_in_its_transaction_in_every_codec_and_with_every_config() {
    for config in ["compression.type=producer", "compression.type=uncompressed", "message.timestamp.type=LogAppendTime"]
    {
        let mut k = broker();
        assert_eq!(alter(&mut k, config), 0);
        let (mut producer, mut committed) = (k.txn_init("x"), Vec::new());
        for codec in [NONE, GZIP, SNAPPY, LZ4, ZSTD] {
            for outcome in [ABORT, COMMIT] {
                assert_eq!(k.txn_add(&producer, &[T]), [0]);
                let offset = k.txn_produce(&mut producer, T, codec, &one()).unwrap();
                assert_eq!(k.txn_end(&producer, outcome), 0);
                committed.extend(outcome.then_some(offset));
            }
        }
        k.restart();
        assert_eq!(k.offsets_committed(T), committed, "{config}");
        assert_eq!((k.offsets(T).len(), k.markers(T).len()), (10, 10), "{config}");
    }
}

#[test]
fn p24_records_that_consumers_would_misread_are_rewritten_and_stay_in_their_transaction() {
    let first = Record { headers: vec![(b"h".to_vec(), None), (Vec::new(), Some(vec![1]))], ..record("k", None) };
    let timeless = Record { time: -1, value: Some(vec![b'v'; 300_000]), ..Record::default() };
    // Both have the offset delta 0.
    let bytes = [&first, &timeless].map(|record| records::encode(std::slice::from_ref(record))).concat();
    for codec in [NONE, LZ4] {
        let mut k = broker();
        let producer = k.txn_init("x");
        for (sequence, offset, outcome) in [(0, 0, ABORT), (2, 3, COMMIT)] {
            assert_eq!(k.txn_add(&producer, &[T]), [0]);
            let sender = (producer.id, producer.epoch, sequence);
            let batch = records::seal(sender, codec | TRANSACTIONAL, 2, &compress(codec, &bytes));
            for _repeat in 0..2 {
                assert_eq!(produce_raw(&mut k, &producer, &batch), Ok(offset));
            }
            assert_eq!(k.txn_end(&producer, outcome), 0);
        }
        let expected = [(3, first.clone()), (4, Record { time: k.h.now().wall_ms, ..timeless.clone() })];
        assert!(k.read_committed(T, 0) == expected);
        // Now the broker reads the records itself.
        assert_eq!(alter(&mut k, "compression.type=uncompressed"), 0);
        assert!(k.read_committed(T, 0) == expected);
    }
}

#[test]
fn p24_a_delayed_end_closes_its_connection_without_a_response() {
    let mut k = broker();
    let mut producer = k.txn_init("x");
    k.txn(&mut producer, T, &one(), COMMIT);
    let old = std::mem::replace(&mut k.client, k.h.connect());
    k.txn_append(&mut producer, T, &one());
    k.h.send(old, &request("EndTxn", &producer.end(COMMIT)));
    assert!(k.responses(old).is_empty() && !k.h.is_connected(old));
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    assert_eq!(k.offsets_committed(T), [0]);
}

// ---- consuming ----

/// A fetch from `T` with `read_committed`.
fn fetch_body(offset: i64, bytes_max: u32) -> Value {
    let mut body = at(T, json!({"offset": offset, "max": bytes_max}));
    (body["isolation"], body["max"]) = (READ_COMMITTED.into(), (1 << 20).into());
    body
}

fn offsets_in(response: &Value) -> Vec<i64> {
    let fetched = records::decode(&only_partition(response).bytes("records")).unwrap();
    fetched.records.into_iter().map(|(offset, _)| offset).collect()
}

#[test]
fn a_fetch_waits_for_the_end_of_a_transaction_and_not_for_its_records() {
    for (from, min_bytes, outcome, expected) in
        [(0, 1, COMMIT, vec![0, 1, 2]), (0, 100, ABORT, vec![1]), (1, 1, COMMIT, vec![1, 2])]
    {
        let mut k = broker();
        let (mut producer, consumer) = (k.txn_init("x"), k.h.connect());
        k.txn_append(&mut producer, T, &one());
        k.append(T, &one());
        let mut body = fetch_body(from, 1 << 20);
        (body["wait"], body["min"]) = (5000.into(), min_bytes.into());
        k.h.send(consumer, &request("Fetch", &body));
        k.txn_append(&mut producer, T, &one());
        assert!(k.responses(consumer).is_empty());
        assert_eq!(k.txn_end(&producer, outcome), 0);
        let response = k.responses(consumer).pop().expect("the end has woken it");
        assert_eq!((offsets_in(&response), only_partition(&response).int("stable")), (expected, 4));
    }
}

#[test]
fn each_request_of_a_session_has_its_own_isolation_level() {
    let mut k = broker();
    let mut producer = k.txn_init("x");
    k.txn_append(&mut producer, T, &one());
    let mut body = fetch_body(0, 1 << 20);
    body["session_epoch"] = 0.into();
    let opened = k.call("Fetch", body);
    let partition = only_partition(&opened);
    assert_eq!((partition.int("stable"), partition.int("end"), partition.text("records")), (0, 1, ""));
    let next = |k: &mut Kafka, epoch: i32, isolation: i8| {
        let session = opened.int("session");
        k.call("Fetch", json!({"session": session, "session_epoch": epoch, "isolation": isolation, "max": 1 << 20}))
    };
    assert_eq!(next(&mut k, 1, READ_COMMITTED).partitions().count(), 0);
    assert_eq!(offsets_in(&next(&mut k, 2, READ_UNCOMMITTED)), [0]);
    assert_eq!(next(&mut k, 3, READ_COMMITTED).partitions().count(), 0);
    assert_eq!(k.txn_end(&producer, COMMIT), 0);
    assert_eq!(offsets_in(&next(&mut k, 4, READ_COMMITTED)), [0]);
}

/// Each partition has ten aborted batches of a kilobyte, and their marker.
fn with_a_large_abort() -> Kafka {
    let mut k = broker();
    let mut producer = k.txn_init("x");
    for place in [T, U].repeat(10) {
        k.txn_append(&mut producer, place, &[record("k", Some(&"v".repeat(1000)))]);
    }
    assert_eq!(k.txn_end(&producer, ABORT), 0);
    k
}

/// KafkaJS moves on only after a record or a marker.
#[test]
fn every_response_within_a_large_aborted_transaction_has_a_marker_that_moves_the_consumer() {
    let mut k = with_a_large_abort();
    for bytes_max in [1, 70, 2500] {
        let mut offset = 0;
        while offset < 11 {
            let partition = only_partition(&k.call("Fetch", fetch_body(offset, bytes_max)));
            let [batch] = records::batches(&partition.bytes("records")).unwrap().try_into().expect("one batch");
            assert!(batch.marker == Some(Marker::Abort) && batch.base >= offset, "{batch:?}");
            offset = batch.next;
        }
        assert_eq!(offset, 11);
    }
}

#[test]
fn a_marker_moves_every_consumer_past_the_removed_markers_at_the_end_of_a_log() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t compact=yes compact-max-lag-ms=1000", "CREATED t");
    let mut producer = k.txn_init("x");
    for outcome in [COMMIT, ABORT] {
        k.txn(&mut producer, T, &one(), outcome);
    }
    k.h.advance_ms(5000);
    assert_eq!(k.markers(T), []);
    for isolation in [READ_COMMITTED, READ_UNCOMMITTED] {
        let partition = k.fetch_isolated(T, 1, isolation);
        let [batch] = records::batches(&partition.bytes("records")).unwrap().try_into().expect("one batch");
        assert_eq!((batch.marker, batch.next), (Some(Marker::Abort), 4));
    }
}

#[test]
fn p13_aborted_records_count_towards_the_limit_of_a_fetch() {
    let mut k = with_a_large_abort();
    let topics = json!([{"name": "t", "partitions": [{"index": 0, "max": 5000}, {"index": 1, "max": 5000}]}]);
    let response = k.call("Fetch", json!({"isolation": READ_COMMITTED, "max": 5000, "topics": topics}));
    let were_read = Vec::from_iter(response.partitions().map(|partition| !partition.text("records").is_empty()));
    assert_eq!(were_read, [true, false]);
}

#[test]
fn only_a_consumer_that_requires_it_waits_for_a_pending_offset() {
    const ESCAPED: (&str, u32) = ("a:b", 0);
    let mut k = broker();
    k.expect("CREATE @a%3Ab", "CREATED …");
    let producer = k.txn_init("x");
    for (offset, outcome, before) in [(5, COMMIT, -1), (6, ABORT, 5)] {
        assert_eq!(k.txn_offset(&producer, ESCAPED, offset), 0);
        assert_eq!((k.committed(ESCAPED), k.committed_stable(ESCAPED)), (Ok(before), Err(UNSTABLE_OFFSET_COMMIT)));
        assert_eq!(k.committed_stable(T), Ok(-1));
        assert_eq!(k.txn_end(&producer, outcome), 0);
        assert_eq!(k.committed_stable(ESCAPED), Ok(5));
    }
}

// ---- Kafka's tool ----

#[test]
fn transactions_are_listed_by_state_producer_and_age() {
    let mut k = broker();
    assert_eq!(list(&mut k, json!({})), "");
    let [mut a, mut b, mut c, mut d, _] = ["a", "b", "c", "d", "e"].map(|id| k.txn_init(id));
    k.txn(&mut a, T, &one(), ABORT);
    k.txn(&mut b, T, &one(), COMMIT);
    k.txn_append(&mut c, T, &one());
    k.h.advance_ms(2000);
    k.txn_append(&mut d, T, &one());
    assert_eq!(list(&mut k, json!({})), "a=CompleteAbort b=CompleteCommit c=Ongoing d=Ongoing e=Empty");
    assert_eq!(list(&mut k, json!({"states": ["Ongoing", "Empty"]})), "c=Ongoing d=Ongoing e=Empty");
    assert_eq!(list(&mut k, json!({"states": ["Ongoing"], "duration": 1000})), "c=Ongoing");
    assert_eq!(list(&mut k, json!({"producers": [b.id]})), "b=CompleteCommit");
    let response = k.call("ListTransactions", json!({"states": ["Dead", "open"]}));
    assert_eq!((&response["unknown_states"], &response["transactions"]), (&json!(["open"]), &json!([])));
}

#[test]
fn p24_the_tool_finds_a_transaction_in_one_partition_and_aborts_it_in_all() {
    let mut k = broker();
    assert_eq!(describe(&mut k, "x").int("error"), TRANSACTIONAL_ID_NOT_FOUND);
    k.append(T, &one());
    let (zombie, mut producer) = (k.txn_init("x"), k.txn_init("x"));
    for place in [T, T, U] {
        k.txn_append(&mut producer, place, &one());
    }
    let topics = json!([{"name": "t", "partitions": [0, 1]}]);
    let state =
        json!({"error": 0, "state": "Ongoing", "timeout": 60_000, "began": k.h.now().wall_ms, "topics": topics});
    assert_eq!(describe(&mut k, "x"), producer.body(state));
    let response = k.call("DescribeProducers", json!({"topics": [{"name": "t", "partitions": [0, 0]}]}));
    let found = only_partition(&response)["producers"][0].clone();
    assert_eq!(["producer", "epoch", "sequence", "first"].map(|field| found.int(field)), [producer.id, 1, 1, 1]);

    assert_eq!(write_marker(&mut k, &zombie, ABORT), INVALID_PRODUCER_EPOCH);
    assert_eq!(write_marker(&mut k, &producer, ABORT), 0);
    assert_eq!([k.markers(T), k.markers(U)], [[(3, ABORT)], [(1, ABORT)]]);
    assert_eq!(k.txn_end(&producer, COMMIT), PRODUCER_FENCED);
    assert!(reports(&k.h, "AUDIT").iter().any(|line| line.contains("action=KAFKAABORT id=x ")));
}

// ---- rights ----

/// Continues as a user with these rights.
fn sign_in(k: &mut Kafka, rights: &str) {
    k.config.users = Some(Users::parse(&format!("anna $x {rights}")).unwrap());
    k.restart();
    k.client = k.h.connect_as("127.0.0.1:1", Identity::Named("anna".into()));
}

#[test]
fn p14_a_refused_producer_does_not_change_the_format() {
    let mut k = broker();
    sign_in(&mut k, "publish=* manage=* transact=other");
    let before = k.h.disk.files();
    assert_eq!(k.txn_try_init("x", 1000), Err(TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
    let produced = k.txn_produce(&mut Producer::new("x", 1, 0), T, NONE, &one());
    assert_eq!(produced, Err(TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
    assert!(k.h.disk.files() == before);
}

#[test]
fn p14_each_request_names_the_right_that_is_missing() {
    const ID: i64 = TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    const TOPIC: i64 = TOPIC_AUTHORIZATION_FAILED;
    const GROUP: i64 = GROUP_AUTHORIZATION_FAILED;
    for (rights, expected) in [
        ("publish=* consume=* manage=* transact=app", [ID; 5]),
        ("transact=app:* consume=t,kafka:g", [TOPIC, TOPIC, 0, 0, 0]),
        ("transact=app:* publish=t consume=t", [0, 0, GROUP, GROUP, 0]),
        ("transact=app:* publish=t consume=kafka:g", [0, 0, 0, TOPIC, 0]),
        ("transact=app:1 publish=t consume=t,kafka:g", [0; 5]),
    ] {
        let mut k = broker();
        let mut producer = k.txn_init("app:1");
        k.txn_append(&mut producer, T, &one());
        sign_in(&mut k, rights);
        let requests = [
            ("AddPartitionsToTxn", producer.add_partitions(&[U])),
            ("Produce", producer.produce(T, NONE, &one())),
            ("AddOffsetsToTxn", producer.add_offsets("g")),
            ("TxnOffsetCommit", producer.commit_offset("g", T, 0)),
            ("EndTxn", producer.end(COMMIT)),
        ];
        assert_eq!(requests.map(|(name, body)| error_in(&k.call(name, body))), expected, "{rights}");
    }
}

#[test]
fn p14_only_its_own_user_and_those_with_rights_for_all_topics_see_and_abort_a_transaction() {
    for (rights, sees_id, sees_topic, may_abort) in [
        ("manage=t,x transact=y", false, false, false),
        ("transact=x", true, false, false),
        ("transact=x observe=t", true, true, true),
        ("observe=*", true, true, false),
        ("manage=*", true, true, true),
    ] {
        let mut k = broker();
        let mut producer = k.txn_init("x");
        k.txn_append(&mut producer, T, &one());
        sign_in(&mut k, rights);
        assert_eq!(list(&mut k, json!({})), if sees_id { "x=Ongoing" } else { "" }, "{rights}");
        let described = describe(&mut k, "x");
        assert_eq!(described.int("error"), if sees_id { 0 } else { TRANSACTIONAL_ID_AUTHORIZATION_FAILED }, "{rights}");
        assert_eq!(described.list("topics").len(), usize::from(sees_topic), "{rights}");
        let expected = if may_abort { 0 } else { CLUSTER_AUTHORIZATION_FAILED };
        assert_eq!(write_marker(&mut k, &producer, ABORT), expected, "{rights}");
    }
}
