//! A share consumer's verdicts wait for the copies (P15, P18).

use super::compressed::{send, step};
use super::kafka_txn::call;
use super::{machine, set, started};
use crate::kafka_client::{only_partition, request};
use plimsoll_sim::copies::{Condition, Machine};
use plimsoll_sim::kafka::codes::KAFKA_STORAGE_ERROR;
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::json;

#[test]
fn p18_an_accept_that_no_copy_has_is_answered_with_an_error() {
    for (condition, error) in [(Condition::Works, 0), (Condition::Hangs, KAFKA_STORAGE_ERROR)] {
        let mut machine = machine(2);
        let client = started(&mut machine);
        for line in ["CREATE @t\n", "OPEN @t g start\n", "PUB @t REPLICATED job\n"] {
            assert!(!machine.ask(client, line).starts_with("ERR"));
        }
        let joined = call(&mut machine, "ShareGroupHeartbeat", &json!({"group": "g", "member": "a", "names": ["t"]}));
        let body = |epoch: i64, acknowledgements| {
            let partitions = json!([{"index": 0, "acknowledgements": acknowledgements}]);
            json!({"group": "g", "member": "a", "epoch": epoch, "max": 9999, "max_records": 9,
                "topics": [{"id": joined["assignment"]["topics"][0]["id"], "partitions": partitions}]})
        };
        let consumer = send(&mut machine, &request("ShareFetch", &body(0, json!([]))));
        let partition_of_response = |machine: &mut Machine| loop {
            step(machine);
            if let Some((_, response)) = wire::take(machine.received(consumer).expect("it is connected")) {
                return only_partition(&response);
            }
        };
        assert_eq!(partition_of_response(&mut machine).list("acquired").len(), 1);

        set(&mut machine, 1, condition);
        let accept = json!([{"first": 0, "last": 0, "types": [1]}]);
        machine.send_bytes(consumer, &request("ShareAcknowledge", &body(1, accept)));
        assert_eq!(partition_of_response(&mut machine).int("error"), error);
    }
}
