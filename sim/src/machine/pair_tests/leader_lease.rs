//! A client comes from the successor to a primary that does not know of it.

use super::{Site, retaining};
use crate::kafka::codes::*;
use crate::kafka::records::{self, Record};
use crate::kafka::wire::{self, Parts};
use crate::machine::Condition;
use plimsoll_core::config::TAKEOVER_AFTER_MS_MIN;
use serde_json::{Value, json};

/// What a reader is told whose offset and leader epoch are beyond those of the broker.
#[derive(PartialEq, Debug)]
struct ReaderAnswers {
    read: String,
    fetch: i64,
    end_of_epoch: i64,
    commit: i64,
    stable_commit: i64,
}

fn with_lease() -> ReaderAnswers {
    ReaderAnswers {
        read: "OUT_OF_RANGE".into(),
        fetch: OFFSET_OUT_OF_RANGE,
        end_of_epoch: 0,
        commit: 0,
        stable_commit: 0,
    }
}

fn without_lease() -> ReaderAnswers {
    ReaderAnswers {
        read: "STARTING".into(),
        fetch: NOT_LEADER_OR_FOLLOWER,
        end_of_epoch: NOT_LEADER_OR_FOLLOWER,
        commit: 0,
        stable_commit: UNSTABLE_OFFSET_COMMIT,
    }
}

impl Site {
    fn with_transactions() -> Site {
        let mut site = Site::new([retaining(0), retaining(0)]);
        let response = site.call("InitProducerId", 4, &json!({"transaction": "t", "timeout": 900_000}));
        assert_eq!(response.int("error"), 0);
        site.run_for_a_while();
        site
    }

    fn call(&mut self, name: &str, version: i16, body: &Value) -> Value {
        let client = self.machines[0].connect();
        self.machines[0].send_bytes(client, &wire::request(wire::api(name), version, 0, body));
        for _ in 0..1000 {
            if let Some((_, response)) = wire::take(self.machines[0].received(client).unwrap()) {
                return response;
            }
            self.step();
        }
        panic!("no response to {name}");
    }

    fn answers(&mut self) -> ReaderAnswers {
        let mut error = |name, version, partition: Value, stable: i8| {
            let body =
                json!({"group": "g", "stable": stable, "topics": [{"name": "default", "partitions": [partition]}]});
            self.call(name, version, &body).partitions().next().unwrap().int("error")
        };
        ReaderAnswers {
            fetch: error("Fetch", 12, json!({"offset": 2, "max": 1000}), 0),
            end_of_epoch: error("OffsetForLeaderEpoch", 4, json!({"sought": i32::MAX}), 0),
            commit: error("OffsetFetch", 7, json!(0), 0),
            stable_commit: error("OffsetFetch", 7, json!(0), 1),
            read: self.ask(0, "READ 2 1\n").split(' ').nth(1).unwrap().into(),
        }
    }

    fn set_store_of_primary(&mut self, condition: Condition) {
        self.machines[0].store.as_mut().unwrap().condition = condition;
    }
}

#[test]
fn p4_a_superseded_primary_sends_no_reader_back() {
    let mut site = Site::with_transactions();
    assert_eq!(site.answers(), with_lease());
    site.wire.is_cut = true;
    site.set_store_of_primary(Condition::Hangs);
    site.until_serves(1);
    assert_eq!(site.answers(), without_lease());
    assert_eq!(site.ask(0, "READ 0 9\n"), "MSG 0 one\nEND 1\n");
}

#[test]
fn the_store_or_the_standby_alone_keeps_the_lease() {
    let mut site = Site::with_transactions();
    site.set_store_of_primary(Condition::Hangs);
    site.run_for_a_while();
    assert_eq!(site.answers(), with_lease());
    site.kill(1);
    site.run_for_a_while();
    assert_eq!(site.answers(), without_lease());
    site.set_store_of_primary(Condition::Works);
    site.run_for_a_while();
    assert_eq!(site.answers(), with_lease());
}

#[test]
fn without_transactions_a_consumer_gets_its_commit_from_a_primary_that_is_alone() {
    let mut site = Site::new([retaining(0), retaining(0)]);
    site.kill(1);
    site.set_store_of_primary(Condition::Hangs);
    site.run_for_a_while();
    assert_eq!(site.answers(), ReaderAnswers { stable_commit: 0, ..without_lease() });
}

#[test]
fn p16_a_primary_that_wakes_up_takes_no_producer_for_wrong() {
    let mut site = Site::with_transactions();
    let produce = |site: &mut Site, sequence| {
        let record = Record { time: 1, key: None, value: Some(b"a".to_vec()), headers: Vec::new() };
        let partition = json!({"records": wire::from_bytes(&records::batch((7, 0, sequence), &[record]))});
        let body = json!({"topics": [{"name": "default", "partitions": [partition]}]});
        site.call("Produce", 9, &body).partitions().next().unwrap().int("error")
    };
    let commit = |site: &mut Site| {
        site.call("EndTxn", 3, &json!({"transaction": "t", "producer": 7, "epoch": 9, "commit": 1})).int("error")
    };
    assert_eq!([produce(&mut site, 0), produce(&mut site, 5)], [0, OUT_OF_ORDER_SEQUENCE_NUMBER]);
    assert_eq!(commit(&mut site), INVALID_PRODUCER_ID_MAPPING);

    // That is too short for the store to count as silent.
    site.wire.is_cut = true;
    site.set_store_of_primary(Condition::Hangs);
    site.machines[0].wait(TAKEOVER_AFTER_MS_MIN * 1_000_000);
    assert_eq!(produce(&mut site, 5), NOT_LEADER_OR_FOLLOWER);
    assert_eq!(commit(&mut site), COORDINATOR_NOT_AVAILABLE);
}
