//! What a Kafka producer is told while the store fails. It repeats every batch that gets an error or no response in
//! time, so without an id each of those that is stored is there twice.

use super::bursts::{codes, produce, serving, stored, tick};
use crate::kafka_client::{at, record, request};
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::kafka::codes::{NOT_ENOUGH_REPLICAS, NOT_ENOUGH_REPLICAS_AFTER_APPEND, OUT_OF_ORDER_SEQUENCE_NUMBER};
use plimsoll_sim::kafka::{records, wire};
use serde_json::json;

const TICKS_PER_SECOND: usize = 20;

/// Sends a batch in each tick of an outage. Returns the codes of all responses, and how many batches are stored.
fn outage(seconds: usize) -> (Vec<i64>, usize) {
    let (mut machine, _) = serving(1 << 30);
    let (producer, batches, mut answers) = (machine.connect(), seconds * TICKS_PER_SECOND, Vec::new());
    for now in 0..batches + 10 * TICKS_PER_SECOND {
        machine.store.as_mut().unwrap().condition = if now < batches { Condition::Hangs } else { Condition::Works };
        if now < batches {
            machine.send_bytes(producer, &produce("a"));
        }
        tick(&mut machine, usize::MAX);
        answers.extend(codes(&mut machine, producer));
        let overdue = now.saturating_sub(31 * TICKS_PER_SECOND).min(batches);
        assert!(answers.len() >= overdue, "batch {} has no response after its timeout", answers.len());
    }
    assert_eq!(answers.len(), batches);
    (answers, stored(&mut machine))
}

#[test]
fn an_outage_within_the_timeout_gives_no_error() {
    assert_eq!(outage(25), (vec![0; 500], 500));
}

#[test]
fn a_longer_outage_stores_only_the_batches_of_its_first_half_second() {
    let (answers, stored) = outage(65);
    assert!((1..=TICKS_PER_SECOND / 2 + 1).contains(&stored), "{stored}");
    assert_eq!(answers[..stored], vec![NOT_ENOUGH_REPLICAS_AFTER_APPEND; stored]);
    assert!(answers[stored..].iter().all(|code| *code == NOT_ENOUGH_REPLICAS));
}

#[test]
fn p22_a_publish_behind_a_waiting_batch_is_answered_after_its_own_wait() {
    let (mut machine, client) = serving(1 << 30);
    let producer = machine.connect();
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    machine.send_bytes(producer, &produce("a"));
    machine.send(client, "PUB REPLICATED b\n");
    (0..11 * TICKS_PER_SECOND).for_each(|_| tick(&mut machine, 0));
    assert!(machine.take_replies(client).unwrap().starts_with("ERR NOT_REPLICATED "));
    assert_eq!(codes(&mut machine, producer), [0; 0]);

    // A stop does not wait for the producer's timeout.
    machine.stop();
    (0..TICKS_PER_SECOND).for_each(|_| tick(&mut machine, 0));
    assert_eq!(codes(&mut machine, producer), [NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
}

/// Sends batches of an idempotent producer without waiting, and returns the codes of the next 15 s.
fn produce_in_sequence(machine: &mut Machine, producer: ConnectionId, sequences: &[i32]) -> Vec<i64> {
    for sequence in sequences {
        let batch = records::batch((7, 0, *sequence), &[record("k", Some("a"))]);
        let mut body = at(("default", 0), json!({"records": wire::from_bytes(&batch)}));
        body["timeout"] = 1000.into();
        machine.send_bytes(producer, &request("Produce", &body));
    }
    (0..15 * TICKS_PER_SECOND).for_each(|_| tick(machine, usize::MAX));
    codes(machine, producer)
}

/// Batch 0 is stored without an acknowledgement, and the next two are refused. Then the store is back.
fn after_outage() -> (Machine, ConnectionId) {
    let (mut machine, _) = serving(1 << 30);
    let producer = machine.connect();
    machine.store.as_mut().unwrap().condition = Condition::Hangs;
    assert_eq!(produce_in_sequence(&mut machine, producer, &[0]), [NOT_ENOUGH_REPLICAS_AFTER_APPEND]);
    assert_eq!(produce_in_sequence(&mut machine, producer, &[1, 2]), [NOT_ENOUGH_REPLICAS; 2]);
    machine.store.as_mut().unwrap().condition = Condition::Works;
    assert_eq!(produce_in_sequence(&mut machine, producer, &[]), [0; 0]);
    (machine, producer)
}

/// librdkafka would send batch 0 again with a new epoch.
#[test]
fn p16_no_batch_is_out_of_order_behind_one_that_is_to_be_tried_again() {
    let (mut machine, producer) = after_outage();
    assert_eq!(produce_in_sequence(&mut machine, producer, &[3]), [NOT_ENOUGH_REPLICAS]);
    assert_eq!(produce_in_sequence(&mut machine, producer, &[0, 1, 2, 3]), [0; 4]);
    assert_eq!(stored(&mut machine), 4);
}

#[test]
fn p22_a_producer_that_gives_up_a_refused_batch_learns_of_the_gap() {
    let (mut machine, producer) = after_outage();
    assert_eq!(produce_in_sequence(&mut machine, producer, &[2, 3]), [OUT_OF_ORDER_SEQUENCE_NUMBER; 2]);
}
