//! A Kafka client for scripted tests, and a line client beside it.

use crate::common::{self, started};
use plimsoll_core::config::Config;
use plimsoll_core::effect::{ConnectionId, Effect};
use plimsoll_core::format::layout::KAFKA_COMMITS;
use plimsoll_sim::harness::{Harness, NaiveDisk};
use plimsoll_sim::kafka::records::{self, ANYBODY, Record};
use plimsoll_sim::kafka::wire::{self, Parts};
use serde_json::{Value, json};

/// A broker, and a connection to it that speaks the protocol of Kafka.
pub(crate) struct Kafka {
    pub(crate) h: Harness,
    pub(crate) client: ConnectionId,
    pub(crate) config: Config,
}

/// `None` is a tombstone.
pub(crate) fn record(key: &str, value: Option<&str>) -> Record {
    Record { time: 1, key: Some(key.into()), value: value.map(Into::into), headers: Vec::new() }
}

/// A request for one partition, which has these fields.
pub(crate) fn at((topic, index): (&str, u32), mut fields: Value) -> Value {
    fields["index"] = index.into();
    json!({"topics": [{"name": topic, "partitions": [fields]}]})
}

/// The bytes of a request, in the last version that names its topics and has one group.
pub(crate) fn request(name: &str, body: &Value) -> Vec<u8> {
    let api = wire::api(name);
    let version = match name {
        "Fetch" => 12,
        "OffsetFetch" => 7,
        _ => *api.versions.end(),
    };
    wire::request(api, version, 0, body)
}

pub(crate) fn produce(place: (&str, u32), batch: &[u8]) -> Vec<u8> {
    request("Produce", &at(place, json!({"records": wire::from_bytes(batch)})))
}

#[track_caller]
pub(crate) fn only_partition(reply: &Value) -> Value {
    let parts: Vec<&Value> = reply.partitions().collect();
    assert_eq!(parts.len(), 1, "{reply}");
    parts[0].clone()
}

impl Kafka {
    pub(crate) fn new(config: Config) -> Kafka {
        let mut h = started(config.clone());
        Kafka { client: h.connect(), h, config }
    }

    pub(crate) fn on(mut disk: NaiveDisk, config: Config) -> Kafka {
        disk.close_all();
        let mut h = Harness::with_disk(config.clone(), disk);
        h.start();
        assert_eq!(h.halted, None);
        Kafka { client: h.connect(), h, config }
    }

    pub(crate) fn restart(&mut self) {
        self.h.kill_and_restart(self.config.clone());
        assert_eq!(self.h.halted, None);
        self.client = self.h.connect();
    }

    /// The groups are loaded only after [`Harness::release`].
    pub(crate) fn restart_without_loading(&mut self) {
        // The start itself reads the topic of the commits too, so only what follows it is held back.
        self.h.kill(self.config.clone());
        self.h.effects.clear();
        self.h.stop_before(|_, _| true);
        self.h.start();
        self.h.go_on();
        while !self
            .h
            .effects
            .iter()
            .any(|(_, effect)| matches!(effect, Effect::Report(report) if report.name == "READY"))
        {
            assert!(self.h.step());
        }
        self.h.hold(|effect, path| matches!(effect, Effect::Read { .. }) && path.contains(KAFKA_COMMITS));
        self.client = self.h.connect();
    }

    /// A broker on the files of a new snapshot.
    pub(crate) fn restored(&mut self) -> Kafka {
        let (client, mut disk) = (self.h.connect(), NaiveDisk::default());
        assert!(self.h.ask(client, b"SNAPSHOT\n").starts_with("SNAPSHOT "));
        for (path, bytes) in self.h.disk.files() {
            path.strip_prefix("snapshot/").into_iter().for_each(|path| disk.put(path, &bytes));
        }
        self.h.disconnect(client);
        Kafka::on(disk, self.config.clone())
    }

    /// Sends lines on a connection of their own.
    pub(crate) fn line(&mut self, requests: &str) -> String {
        common::ask(&mut self.h, &format!("{requests}\n")).trim_end().replace('\n', " | ")
    }

    /// The reply has these parts in this order. `…` stands for anything.
    #[track_caller]
    pub(crate) fn expect(&mut self, requests: &str, reply: &str) {
        let got = self.line(requests);
        let rest = reply.split('…').try_fold(&got[..], |rest, part| Some(rest.split_once(part)?.1));
        let begins = got.starts_with(reply.split('…').next().unwrap());
        assert!(begins && rest.is_some() && (reply.contains('…') || got == reply), "{requests}: {got}");
    }

    /// The responses to a client since the last call.
    pub(crate) fn responses(&mut self, client: ConnectionId) -> Vec<Value> {
        let mut bytes = self.h.reply_bytes(client);
        let all: Vec<Value> = std::iter::from_fn(|| wire::take(&mut bytes)).map(|(_, body)| body).collect();
        assert!(bytes.is_empty() && !all.iter().any(Value::is_null), "a response is malformed");
        all
    }

    #[track_caller]
    pub(crate) fn exchange(&mut self, request: &[u8]) -> Value {
        self.h.send(self.client, request);
        let [response] = self.responses(self.client).try_into().expect("one response");
        response
    }

    #[track_caller]
    pub(crate) fn call(&mut self, name: &str, body: Value) -> Value {
        self.exchange(&request(name, &body))
    }

    /// Returns the offset, or the error.
    #[track_caller]
    pub(crate) fn produce(&mut self, place: (&str, u32), batch: &[u8]) -> Result<i64, i64> {
        result(&only_partition(&self.exchange(&produce(place, batch))))
    }

    #[track_caller]
    pub(crate) fn append(&mut self, place: (&str, u32), records: &[Record]) -> i64 {
        self.produce(place, &records::batch(ANYBODY, records)).expect("it is stored")
    }

    /// All records from this offset on.
    #[track_caller]
    pub(crate) fn read(&mut self, place: (&str, u32), mut from: i64) -> Vec<(i64, Record)> {
        let mut all = Vec::new();
        loop {
            let part = only_partition(&self.call("Fetch", at(place, json!({"offset": from, "max": 1 << 20}))));
            assert_eq!(part.int("error"), 0, "{part}");
            let fetched = records::decode_from(&part.bytes("records"), from).expect("batches");
            all.extend(fetched.records);
            let Some(next) = fetched.next else {
                assert_eq!(from, part.int("end"));
                return all;
            };
            from = next;
        }
    }

    #[track_caller]
    pub(crate) fn offsets(&mut self, place: (&str, u32)) -> Vec<i64> {
        self.read(place, 0).into_iter().map(|(offset, _)| offset).collect()
    }

    /// Commits for the group `g`, which has no members. Returns the error.
    #[track_caller]
    pub(crate) fn commit(&mut self, place: (&str, u32), fields: Value) -> i64 {
        let mut body = at(place, fields);
        body["group"] = "g".into();
        only_partition(&self.call("OffsetCommit", body)).int("error")
    }

    #[track_caller]
    pub(crate) fn committed(&mut self, (topic, index): (&str, u32)) -> Result<i64, i64> {
        let reply = self.call("OffsetFetch", json!({"group": "g", "topics": [{"name": topic, "partitions": [index]}]}));
        if reply.int("error") == 0 { result(&only_partition(&reply)) } else { result(&reply) }
    }
}

/// The offset, or the error.
pub(crate) fn result(part: &Value) -> Result<i64, i64> {
    if part.int("error") == 0 { Ok(part.int("offset")) } else { Err(part.int("error")) }
}
