//! Transactions for the scripted Kafka client. An `i64` that is returned alone is an error code.

use crate::kafka_client::{Kafka, at, only_partition, result};
use plimsoll_sim::kafka::compression::NONE;
use plimsoll_sim::kafka::records::{self, FetchedBatch, Marker, Record};
pub(crate) use plimsoll_sim::kafka::transactions::Producer;
use plimsoll_sim::kafka::wire::Parts;
use serde_json::{Value, json};

pub(crate) const COMMIT: bool = true;
pub(crate) const ABORT: bool = false;
pub(crate) const READ_UNCOMMITTED: i8 = 0;
pub(crate) const READ_COMMITTED: i8 = 1;

impl Kafka {
    /// A new epoch, whose transactions time out after a minute.
    #[track_caller]
    pub(crate) fn txn_init(&mut self, name: &str) -> Producer {
        self.txn_try_init(name, 60_000).expect("a producer id")
    }

    #[track_caller]
    pub(crate) fn txn_try_init(&mut self, name: &str, timeout_ms: i32) -> Result<Producer, i64> {
        Producer::initialized(name, &self.call("InitProducerId", json!({"transaction": name, "timeout": timeout_ms})))
    }

    /// Returns the error of each partition.
    #[track_caller]
    pub(crate) fn txn_add(&mut self, producer: &Producer, places: &[(&str, u32)]) -> Vec<i64> {
        let response = self.call("AddPartitionsToTxn", producer.add_partitions(places));
        response.partitions().map(|partition| partition.int("error")).collect()
    }

    /// Only produces. Returns the offset, or the error.
    #[track_caller]
    pub(crate) fn txn_produce(
        &mut self,
        producer: &mut Producer,
        place: (&str, u32),
        codec: i16,
        records: &[Record],
    ) -> Result<i64, i64> {
        let offset = result(&only_partition(&self.call("Produce", producer.produce(place, codec, records))))?;
        producer.advance(place, records.len());
        Ok(offset)
    }

    /// Adds the partition, produces without compression, and returns the offset.
    #[track_caller]
    pub(crate) fn txn_append(&mut self, producer: &mut Producer, place: (&str, u32), records: &[Record]) -> i64 {
        assert_eq!(self.txn_add(producer, &[place]), [0]);
        self.txn_produce(producer, place, NONE, records).expect("it is stored")
    }

    /// Adds the group `g`, and sends an offset for it.
    #[track_caller]
    pub(crate) fn txn_offset(&mut self, producer: &Producer, place: (&str, u32), offset: i64) -> i64 {
        match self.call("AddOffsetsToTxn", producer.add_offsets("g")).int("error") {
            0 => only_partition(&self.call("TxnOffsetCommit", producer.commit_offset("g", place, offset))).int("error"),
            error => error,
        }
    }

    #[track_caller]
    pub(crate) fn txn_end(&mut self, producer: &Producer, commit: bool) -> i64 {
        self.call("EndTxn", producer.end(commit)).int("error")
    }

    /// A whole transaction of one batch. Returns its offset.
    #[track_caller]
    pub(crate) fn txn(&mut self, producer: &mut Producer, place: (&str, u32), records: &[Record], commit: bool) -> i64 {
        let offset = self.txn_append(producer, place, records);
        assert_eq!(self.txn_end(producer, commit), 0);
        offset
    }

    /// The partition in the response to one Fetch.
    #[track_caller]
    pub(crate) fn fetch_isolated(&mut self, place: (&str, u32), from: i64, isolation: i8) -> Value {
        let mut body = at(place, json!({"offset": from, "max": 1 << 20}));
        body["isolation"] = isolation.into();
        body["max"] = (1 << 20).into();
        only_partition(&self.call("Fetch", body))
    }

    /// What a consumer with `read_committed` gets from this offset on. It must reach the last stable offset.
    #[track_caller]
    pub(crate) fn read_committed(&mut self, place: (&str, u32), mut from: i64) -> Vec<(i64, Record)> {
        let mut all = Vec::new();
        loop {
            let partition = self.fetch_isolated(place, from, READ_COMMITTED);
            assert_eq!(partition.int("error"), 0, "{partition}");
            let fetched = records::decode_committed(&partition, from).expect("batches");
            all.extend(fetched.records);
            let Some(next) = fetched.next else {
                assert!(from >= partition.int("stable"), "stuck at {from}: {partition}");
                return all;
            };
            assert!(from < next && next <= partition.int("stable"), "from {from} to {next}: {partition}");
            from = next;
        }
    }

    /// The offsets that [`Kafka::read_committed`] gets from 0 on.
    #[track_caller]
    pub(crate) fn offsets_committed(&mut self, place: (&str, u32)) -> Vec<i64> {
        self.read_committed(place, 0).into_iter().map(|(offset, _)| offset).collect()
    }

    /// All batches that a consumer with `read_uncommitted` is sent from this offset on.
    #[track_caller]
    pub(crate) fn read_batches(&mut self, place: (&str, u32), mut from: i64) -> Vec<FetchedBatch> {
        let mut all = Vec::new();
        loop {
            let partition = self.fetch_isolated(place, from, READ_UNCOMMITTED);
            assert_eq!(partition.int("error"), 0, "{partition}");
            let batches = records::batches(&partition.bytes("records")).expect("batches");
            let Some(last) = batches.last() else { return all };
            assert!(last.next > from, "stuck at {from}");
            from = last.next;
            all.extend(batches);
        }
    }

    /// The offset of each stored marker from 0 on, with [`COMMIT`] or [`ABORT`].
    #[track_caller]
    pub(crate) fn markers(&mut self, place: (&str, u32)) -> Vec<(i64, bool)> {
        let batches = self.read_batches(place, 0).into_iter().filter(|batch| batch.producer >= 0);
        batches.filter_map(|batch| Some((batch.base, batch.marker? == Marker::Commit))).collect()
    }

    /// The last stable offset and the high watermark, by ListOffsets.
    #[track_caller]
    pub(crate) fn stable_and_end(&mut self, place: (&str, u32)) -> (i64, i64) {
        let mut latest = |isolation: i8| {
            let mut body = at(place, json!({"time": -1}));
            body["isolation"] = isolation.into();
            result(&only_partition(&self.call("ListOffsets", body))).expect("an offset")
        };
        (latest(READ_COMMITTED), latest(READ_UNCOMMITTED))
    }

    /// [`Kafka::committed`] with `require_stable`.
    #[track_caller]
    pub(crate) fn committed_stable(&mut self, (topic, index): (&str, u32)) -> Result<i64, i64> {
        let body = json!({"group": "g", "stable": 1, "topics": [{"name": topic, "partitions": [index]}]});
        let response = self.call("OffsetFetch", body);
        if response.int("error") == 0 { result(&only_partition(&response)) } else { result(&response) }
    }
}
