//! Also outside a pair, readers get no outcome of a Kafka transaction that a takeover from the store would undo (P24).

use super::compressed::{send, wait_ms};
use super::kafka_txn::call;
use super::{started_with_store, with_store};
use crate::kafka_client::{at, only_partition, record, request};
use crate::kafka_txn_client::{COMMIT, Producer, READ_COMMITTED};
use plimsoll_sim::copies::{Condition, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay};
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::json;

const PLACE: (&str, u32) = ("default", 0);

/// Whether a reader of the line protocol and one of Kafka's with `read_committed` get anything.
fn readers_get_records(machine: &mut Machine) -> [bool; 2] {
    let client = machine.connect();
    let mut fetch = at(PLACE, json!({"offset": 0, "max": 1 << 20}));
    fetch["isolation"] = READ_COMMITTED.into();
    let fetched = only_partition(&call(machine, "Fetch", &fetch)).bytes("records");
    [machine.ask(client, "READ 0 9\n").starts_with("MSG"), !fetched.is_empty()]
}

#[test]
fn p24_readers_wait_until_the_store_has_a_commit_also_after_a_restart() {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    started_with_store(&mut machine);
    let response = call(&mut machine, "InitProducerId", &json!({"transaction": "app", "timeout": 900_000}));
    let producer = Producer::initialized("app", &response).expect("a producer id");
    call(&mut machine, "AddPartitionsToTxn", &producer.add_partitions(&[PLACE]));
    call(&mut machine, "Produce", &producer.produce(PLACE, NONE, &[record("k", Some("v"))]));

    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    send(&mut machine, &request("EndTxn", &producer.end(COMMIT)));
    wait_ms(&mut machine, 1000);
    assert_eq!(readers_get_records(&mut machine), [false; 2]);

    machine.kill(&mut Replay::default());
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(Machine::is_ready));
    assert_eq!(readers_get_records(&mut machine), [false; 2]);

    machine.store.as_mut().unwrap().condition = Condition::Works;
    wait_ms(&mut machine, 5000);
    assert_eq!(readers_get_records(&mut machine), [true; 2]);
}

#[test]
fn p24_a_kafka_consumer_of_committed_records_gets_none_that_the_store_lacks() {
    let mut machine = with_store(&Store::new(&Options::new(&POSIX)), 1);
    let client = started_with_store(&mut machine);
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    assert_eq!(machine.ask(client, "PUB DURABLE a\n"), "OK 0 DURABLE\n");
    assert_eq!(readers_get_records(&mut machine), [true, false]);
    machine.store.as_mut().unwrap().condition = Condition::Works;
    wait_ms(&mut machine, 1000);
    assert_eq!(readers_get_records(&mut machine), [true; 2]);
}
