//! Kafka's transactions when copies hang, and when one takes over (P24).

use super::compressed::step;
use super::{machine, set, started, started_with_store, with_store};
use crate::kafka_client::{at, only_partition, record, request};
use crate::kafka_txn_client::{COMMIT, Producer, READ_COMMITTED};
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::{layout, restored_format};
use plimsoll_sim::copies::{Condition, Machine, Store};
use plimsoll_sim::disk::{Options, POSIX, Replay, Seeded, SimDisk, Vandal};
use plimsoll_sim::kafka::codes::{COORDINATOR_NOT_AVAILABLE, PRODUCER_FENCED};
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

const PLACE: (&str, u32) = ("default", 0);

fn call(machine: &mut Machine, name: &str, body: &Value) -> Value {
    let client = machine.connect();
    machine.send_bytes(client, &request(name, body));
    for _ in 0..100_000 {
        if let Some((_, response)) = wire::take(machine.received(client).expect("it is connected")) {
            return response;
        }
        step(machine);
    }
    panic!("no response to {name}: {:?}", machine.reports);
}

fn open_transaction(machine: &mut Machine) -> Producer {
    let response = call(machine, "InitProducerId", &json!({"transaction": "app", "timeout": 3_600_000}));
    let producer = Producer::initialized("app", &response).expect("a producer id");
    let produce = producer.produce(PLACE, NONE, &[record("k", Some("v"))]);
    for (name, body) in [("AddPartitionsToTxn", producer.add_partitions(&[PLACE])), ("Produce", produce)] {
        assert_eq!(only_partition(&call(machine, name, &body)).int("error"), 0, "{name}");
    }
    producer
}

#[track_caller]
fn assert_commits(machine: &mut Machine, producer: &Producer) {
    assert_eq!(call(machine, "EndTxn", &producer.end(COMMIT)).int("error"), 0);
    let mut fetch = at(PLACE, json!({"offset": 0, "max": 1 << 20}));
    fetch["isolation"] = READ_COMMITTED.into();
    let partition = only_partition(&call(machine, "Fetch", &fetch));
    assert_eq!(partition.int("stable"), 2);
    assert_eq!(records::decode_committed(&partition, 0).expect("batches").records, [(0, record("k", Some("v")))]);
}

#[test]
fn p24_a_commit_that_no_copy_has_is_not_acknowledged_and_can_be_repeated_after_the_takeover() {
    let mut machine = machine(3);
    started(&mut machine);
    let producer = open_transaction(&mut machine);
    (1..3).for_each(|copy| set(&mut machine, copy, Condition::Hangs));
    for _ in 0..2 {
        assert_eq!(call(&mut machine, "EndTxn", &producer.end(COMMIT)).int("error"), COORDINATOR_NOT_AVAILABLE);
    }
    machine.kill(&mut Replay::default());
    machine.replace_disk(CopyId(0));
    (1..3).for_each(|copy| set(&mut machine, copy, Condition::Works));

    started(&mut machine);
    assert_commits(&mut machine, &producer);
}

#[test]
fn p24_a_transaction_stays_open_across_a_takeover_from_a_store() {
    let store = Store::new(&Options::new(&POSIX));
    let (mut old, mut new) = (with_store(&store, 1), with_store(&store, 2));
    started_with_store(&mut old);
    let producer = open_transaction(&mut old);
    old.kill(&mut Replay::default());
    new.store.as_mut().unwrap().take_over = true;
    started_with_store(&mut new);
    assert_commits(&mut new, &producer);
}

/// The disk of a stopped broker that never had copies, with an open transaction.
fn disk_without_copies() -> (SimDisk, Producer) {
    let mut alone = machine(1);
    alone.random = 1;
    started(&mut alone);
    let producer = open_transaction(&mut alone);
    alone.stop();
    alone.run_until(|machine| !machine.is_running());
    alone.kill(&mut Replay::default());
    (alone.directories.remove(0).disk, producer)
}

#[test]
fn p24_a_transaction_stays_open_across_the_first_start_with_copies_even_if_the_power_fails() {
    let (disk, producer) = disk_without_copies();
    for steps in 0.. {
        let mut machine = machine(2);
        machine.directories[0].disk = disk.clone();
        machine.start();
        (0..steps).for_each(|_| step(&mut machine));
        let was_ready = machine.is_ready();
        machine.lose_power(&mut Replay::default());
        started(&mut machine);
        assert_commits(&mut machine, &producer);
        if was_ready {
            break;
        }
    }
}

#[test]
fn p24_a_restore_fences_producers_also_if_its_first_start_has_copies() {
    let (mut disk, producer) = disk_without_copies();
    let mut machine = machine(2);
    machine.directories[0].disk = disk.clone();
    started(&mut machine);
    // That start has given the format the same text as a restore would.
    let with_history = machine.content_of(CopyId(0));
    let restored = restored_format(&disk.read_file(layout::FORMAT).expect("a format"));
    assert_eq!(with_history.read_file(layout::FORMAT), restored.map(String::into_bytes));
    Vandal::new(&mut disk).restore_file(&with_history, layout::FORMAT);
    machine.kill(&mut Replay::default());
    machine.directories[0].disk = disk;
    machine.replace_disk(CopyId(1));
    started(&mut machine);
    assert_eq!(call(&mut machine, "EndTxn", &producer.end(COMMIT)).int("error"), PRODUCER_FENCED);
}

#[test]
fn p24_a_commit_that_only_a_copy_ahead_has_begun_is_healed_in_all_topics_or_none() {
    for steps in (0..).step_by(4) {
        let mut machine = machine(3);
        let client = started(&mut machine);
        machine.ask(client, "CREATE @t\n");
        let producer = open_transaction(&mut machine);
        call(&mut machine, "AddPartitionsToTxn", &producer.add_partitions(&[("t", 0)]));
        call(&mut machine, "Produce", &producer.produce(("t", 0), NONE, &[record("k", Some("v"))]));
        set(&mut machine, 1, Condition::Hangs);
        let client = machine.connect();
        machine.send_bytes(client, &request("EndTxn", &producer.end(COMMIT)));
        (0..steps).for_each(|_| step(&mut machine));
        let is_over = machine.runnable().is_empty() && steps > 100;
        machine.lose_power(&mut Seeded::new(steps, 0));
        machine.replace_disk(CopyId(0));
        set(&mut machine, 1, Condition::Works);
        let client = started(&mut machine);
        let has_message = ["READ 0 9\n", "READ @t 0 9\n"].map(|read| machine.ask(client, read).starts_with("MSG"));
        assert_eq!(has_message[0], has_message[1], "after {steps} steps");
        if is_over {
            return assert!(has_message[0]);
        }
    }
}

#[test]
fn p24_a_stale_copy_that_is_started_alone_commits_no_transaction_that_was_open() {
    let mut all = machine(3);
    started(&mut all);
    let producer = open_transaction(&mut all);
    set(&mut all, 2, Condition::Fails);
    let client = all.connect();
    all.ask(client, "CREATE @t\n");
    all.ask(client, "PUB @t REPLICATED a\n");
    call(&mut all, "AddPartitionsToTxn", &producer.add_partitions(&[("t", 0)]));
    let produced = call(&mut all, "Produce", &producer.produce(("t", 0), NONE, &[record("k", Some("v"))]));
    assert_eq!(only_partition(&produced).int("error"), 0);
    all.kill(&mut Replay::default());
    all.directories.drain(..2);
    let mut alone = all;
    set(&mut alone, 0, Condition::Works);
    started(&mut alone);
    assert_eq!(call(&mut alone, "EndTxn", &producer.end(COMMIT)).int("error"), PRODUCER_FENCED);

    // Later starts lose nothing more.
    let producer = open_transaction(&mut alone);
    alone.kill(&mut Replay::default());
    started(&mut alone);
    assert_eq!(call(&mut alone, "EndTxn", &producer.end(COMMIT)).int("error"), 0);
}
