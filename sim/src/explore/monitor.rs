//! A lag monitor reads `__consumer_offsets`.

use super::state::{Flow, World, fail};
use crate::check::consumer_offsets::{self, Commits};
use crate::clients::{KAFKA, codec_of};
use crate::feature::Feature;
use crate::history::call::Group;
use crate::kafka::codes::{CORRUPT_MESSAGE, KAFKA_STORAGE_ERROR, OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_OR_PARTITION};
use crate::kafka::wire::{self, Parts};
use crate::kafka::{records, scram};
use plimsoll_core::effect::ConnectionId;
use plimsoll_core::format::layout;
use serde_json::{Value, json};

/// The time for which ListOffsets gives the start of a log.
const EARLIEST: i64 = -2;

/// One connection of a monitor.
#[derive(Clone, Copy)]
struct Monitor {
    connection: ConnectionId,
    /// It is the user `monitor`, which sees only some commits.
    is_limited: bool,
    bytes_per_fetch: i64,
    /// It leaves after so many.
    fetches_max: usize,
}

impl World {
    pub(super) fn weight_of_monitor(&self) -> u32 {
        self.plan.with(Feature::Users, 40 * u32::from(self.has_taken_commits()))
    }

    pub(super) fn monitor_reads(&mut self) -> Flow {
        let is_limited = self.machine.config.users.is_some() && !self.dice.percent("it may see everything", 40);
        let connection = if is_limited { scram::connect(&mut self.machine) } else { self.machine.connect() };
        if is_limited {
            self.machine.send_bytes(connection, &codec_of(KAFKA).greeting(Some("monitor")));
            self.machine.take_replies(connection);
        }
        let bytes_per_fetch = self.dice.pick("bytes", &[1 << 20, 300]);
        self.read_commits(Monitor { connection, is_limited, bytes_per_fetch, fetches_max: 8 }).map(drop)
    }

    /// When the faults have stopped, a monitor that reads everything knows the commits that OffsetFetch returns.
    pub(super) fn monitor_catches_up(&mut self) -> Flow {
        if !self.has_taken_commits() {
            return Ok(());
        }
        self.eventually(|world| {
            let connection = world.machine.connect();
            let monitor = Monitor { connection, is_limited: false, bytes_per_fetch: 1 << 20, fetches_max: usize::MAX };
            let (seen, fetched) = (world.read_commits(monitor)?, world.fetch_commits()?);
            Ok((seen != fetched).then(|| format!("a monitor knows the commits {seen:?}, and OffsetFetch {fetched:?}")))
        })?;
        self.history.count("monitors that know every commit");
        Ok(())
    }

    fn has_taken_commits(&self) -> bool {
        self.history.census.contains_key("commits taken")
    }

    fn fetch_commits(&mut self) -> Flow<Commits> {
        let mut commits = Commits::new();
        for group in [Group::Members, Group::Assigned].map(Group::name) {
            let response = self.ask_kafka("OffsetFetch", 7, &json!({"group": group, "topics": null}))?;
            for topic in response.list("topics") {
                for part in topic.list("partitions") {
                    let place = (group.into(), topic.text("name").into(), part.int("index") as usize);
                    commits.insert(place, part.int("offset"));
                }
            }
        }
        Ok(commits)
    }

    /// Returns what it knows when it leaves.
    fn read_commits(&mut self, monitor: Monitor) -> Flow<Commits> {
        let mut commits = Commits::new();
        let start = self.ask_of_commits(monitor, "ListOffsets", 5, json!({"time": EARLIEST}))?;
        let mut next = start.map(|start| start.int("offset"));
        for _ in 0..monitor.fetches_max {
            let Some(from) = next else { break };
            let requested = json!({"offset": from, "max": monitor.bytes_per_fetch});
            let Some(part) = self.ask_of_commits(monitor, "Fetch", 12, requested)? else { break };
            let Some(fetched) = records::decode_from(&part.bytes("records"), from) else {
                return fail("P5", "a batch of __consumer_offsets is malformed");
            };
            let last = fetched.records.last().map(|(offset, _)| offset + 1);
            if fetched.next == Some(part.int("end")) && last != fetched.next {
                return fail("P22", "a monitor waits for ever for a record at the last offset of __consumer_offsets");
            }
            for (_, record) in &fetched.records {
                consumer_offsets::take(&self.history, &mut commits, record, monitor.is_limited)?;
                self.history.count("records of __consumer_offsets");
            }
            next = fetched.next;
        }
        self.machine.disconnect(monitor.connection);
        Ok(commits)
    }

    /// Returns the partition of the response, unless it has an error or the connection is closed.
    fn ask_of_commits(&mut self, monitor: Monitor, name: &str, version: i16, part: Value) -> Flow<Option<Value>> {
        let body = json!({"max": 1 << 20, "topics": [{"name": "__consumer_offsets", "partitions": [part]}]});
        let request = wire::request(wire::api(name), version, 0, &body);
        let Some(response) = self.exchange(monitor.connection, &request)? else {
            return self.judge_silence("a monitor").map(|()| None);
        };
        let Some(part) = response.partitions().next() else {
            return fail("P14", format!("a monitor's {name} is answered {response}"));
        };
        let has_cause = match part.int("error") {
            0 => return Ok(Some(part.clone())),
            // A restore or a lost disk can take the log of commits away.
            UNKNOWN_TOPIC_OR_PARTITION => self.disk().cached_names(&layout::topic(layout::KAFKA_COMMITS)).is_none(),
            // Compaction has moved the start since the last request.
            OFFSET_OUT_OF_RANGE => part.int("start") > body["topics"][0]["partitions"][0].int("offset"),
            KAFKA_STORAGE_ERROR => self.is_disturbed(),
            CORRUPT_MESSAGE => self.history.is_coordinator_damaged() || self.history.process.had_io_error,
            _ => false,
        };
        self.history.excuses.check("P14");
        if has_cause { Ok(None) } else { fail("P14", format!("nothing has failed, and a monitor gets {response}")) }
    }
}
