//! A lag monitor reads `__consumer_offsets`.

use super::state::{Flow, World, fail};
use crate::check::consumer_offsets;
use crate::clients::{KAFKA, codec_of};
use crate::feature::Feature;
use crate::kafka::wire::{self, Parts};
use crate::kafka::{records, scram};
use plimsoll_core::engine::effect::ConnectionId;
use serde_json::{Value, json};

/// A monitor leaves after so many fetches.
const FETCHES_MAX: usize = 8;
/// The time for which ListOffsets gives the start of a log.
const EARLIEST: i64 = -2;

impl World {
    pub(super) fn weight_of_monitor(&self) -> u32 {
        let has_commits = self.history.census.contains_key("commits taken");
        self.plan.with(Feature::Users, 40 * u32::from(has_commits))
    }

    pub(super) fn monitor_reads(&mut self) -> Flow {
        let is_monitor = self.machine.config.users.is_some() && !self.dice.percent("it may see everything", 40);
        let connection = if is_monitor { scram::connect(&mut self.machine) } else { self.machine.connect() };
        if is_monitor {
            self.machine.send_bytes(connection, &codec_of(KAFKA).greeting(Some("monitor")));
            self.machine.take_replies(connection);
        }
        self.read_commits(connection, is_monitor)?;
        self.machine.disconnect(connection);
        Ok(())
    }

    fn read_commits(&mut self, connection: ConnectionId, is_monitor: bool) -> Flow {
        let Some(first) = self.ask_of_commits(connection, "ListOffsets", 5, json!({"time": EARLIEST}))? else {
            return Ok(());
        };
        let (mut from, max) = (first.int("offset"), self.dice.pick("bytes", &[1 << 20, 300]));
        for _ in 0..FETCHES_MAX {
            let Some(part) = self.ask_of_commits(connection, "Fetch", 12, json!({"offset": from, "max": max}))? else {
                break;
            };
            let Some(fetched) = records::decode_from(&part.bytes("records"), from) else {
                return fail("P5", "a batch of __consumer_offsets is malformed");
            };
            for (_, record) in &fetched.records {
                consumer_offsets::judge(&self.history, record, is_monitor)?;
                self.history.count("records of __consumer_offsets");
            }
            let Some(next) = fetched.next else { break };
            from = next;
        }
        Ok(())
    }

    /// Returns the partition of the response, unless it has an error or the connection is closed.
    fn ask_of_commits(&mut self, client: ConnectionId, name: &str, version: i16, part: Value) -> Flow<Option<Value>> {
        let body = json!({"max": 1 << 20, "topics": [{"name": "__consumer_offsets", "partitions": [part]}]});
        let response = self.exchange(client, &wire::request(wire::api(name), version, 0, &body))?;
        Ok(response.and_then(|response| response.partitions().find(|part| part.int("error") == 0).cloned()))
    }
}
