//! Records which lines a compacted topic has got, because compaction can remove every other trace of an import.
//!
//! The records are the messages of the topic `__imports`. A key is the number of the target's first log. A value has
//! eight bytes for each line: a hash of its origin and its time, and of nothing that somebody may want erased.
//!
//! Lines are recorded only when they are durable, and copies get both in that order. So no crash leaves the record of
//! a line that the topic has lost. It can leave the last lines without one, and a repetition records those.

use super::ids::Origin;
use super::line::Line;
use crate::text::borrowed;
use plimsoll_client::Position;
use plimsoll_client::{Client, Code, Delivered, Error, Level, Publication, TopicStatus};
use ring::digest::{SHA256, digest};
use std::collections::HashSet;

pub(super) const TOPIC: &str = "__imports";
/// The value after which the earlier records of its key don't count.
const RESET: &[u8] = b"reset";
/// So many lines are recorded together.
const BATCH_LINES: usize = 1024;
const RECORDS_A_READ: u64 = 100;

type Fingerprint = [u8; 8];

#[derive(Default)]
pub(super) struct Ledger {
    key: String,
    /// What earlier imports have recorded.
    earlier: HashSet<Fingerprint>,
    unwritten: Vec<Fingerprint>,
    has_topic: bool,
    /// The whole topic was purged at some time, so what lies before its start is wanted again.
    pub(super) is_refill: bool,
    /// Why the broker has refused to read or to write it. The import goes on without it then.
    pub(super) error: Option<Error>,
}

impl Ledger {
    /// Reads the records for the topic with these partitions.
    pub(super) fn read(client: &mut Client, logs: &[TopicStatus]) -> Result<Ledger, Error> {
        let key = logs[0].log.to_string();
        let mut ledger = Ledger { key, ..Ledger::default() };
        match ledger.read_records(client) {
            Err(error) if error.is(Code::NoTopic) => {}
            result => ledger.record_error(result)?,
        }
        // Who has purged the whole topic wants it filled again, also if that takes several attempts.
        let is_purged = logs.iter().all(|log| log.start == log.next);
        ledger.is_refill |= is_purged && logs.iter().any(|log| log.start > 0);
        if is_purged && !ledger.earlier.is_empty() {
            ledger.earlier.clear();
            let written = ledger.write_record(client, RESET);
            ledger.record_error(written)?;
        }
        Ok(ledger)
    }

    fn read_records(&mut self, client: &mut Client) -> Result<(), Error> {
        let status = client.status(TOPIC)?;
        self.has_topic = true;
        let mut next = status.start;
        while next < status.durable {
            let batch = client.read(TOPIC, Position::bare(next), RECORDS_A_READ, 0, true)?;
            if batch.is_empty() {
                break;
            }
            for delivered in batch.iter() {
                next = match delivered {
                    Delivered::Gap { next, .. } => next,
                    Delivered::Message(record) => {
                        if record.key().as_deref() == Some(self.key.as_bytes()) {
                            self.take_record(record.value);
                        }
                        record.offset + 1
                    }
                };
            }
        }
        Ok(())
    }

    fn take_record(&mut self, value: &[u8]) {
        if value == RESET {
            self.earlier.clear();
            self.is_refill = true;
        }
        self.earlier.extend(value.as_chunks().0);
    }

    /// Whether an earlier import has stored this line, or found it replaced.
    pub(super) fn has(&self, line: &Line, origin: Origin) -> bool {
        self.earlier.contains(&fingerprint(line, origin))
    }

    pub(super) fn has_records(&self) -> bool {
        !self.earlier.is_empty()
    }

    /// The topic has this line, or has replaced it.
    pub(super) fn add(&mut self, line: &Line, origin: Origin) {
        if !self.has(line, origin) {
            self.unwritten.push(fingerprint(line, origin));
        }
    }

    pub(super) fn is_due(&self) -> bool {
        self.unwritten.len() >= BATCH_LINES
    }

    pub(super) fn write(&mut self, client: &mut Client) -> Result<(), Error> {
        let unwritten = std::mem::take(&mut self.unwritten);
        if unwritten.is_empty() || self.error.is_some() {
            return Ok(());
        }
        let written = self.write_record(client, unwritten.as_flattened());
        self.record_error(written)
    }

    fn write_record(&mut self, client: &mut Client, value: &[u8]) -> Result<(), Error> {
        if !self.has_topic {
            // The broker's defaults for topics must remove no record.
            let off = ["retain-ms", "retain-bytes", "capacity-bytes"].map(|name| (name, "0".to_owned()));
            let others = [("retain-consumed", "no"), ("compact", "no"), ("partitions", "1")];
            let settings = Vec::from_iter(off.into_iter().chain(others.map(|(name, value)| (name, value.to_owned()))));
            client.create(TOPIC, &borrowed(&settings))?;
            self.has_topic = true;
        }
        client.force(Level::Durable)?;
        let record = Publication { key: Some(self.key.as_bytes()), ..Publication::new(value) };
        client.publish(TOPIC, Level::Durable, &record).map(drop)
    }

    fn record_error(&mut self, result: Result<(), Error>) -> Result<(), Error> {
        match result {
            Err(error @ Error::Broker(_)) => self.error = Some(error),
            other => other?,
        }
        Ok(())
    }
}

/// It must never change. The time tells the line from one of a source that was created again.
fn fingerprint(line: &Line, Origin { log, offset }: Origin) -> Fingerprint {
    let hash = digest(&SHA256, format!("{log} {offset} {}", line.sent_ms.unwrap_or_default()).as_bytes());
    *hash.as_ref().first_chunk().expect("a hash has 32 bytes")
}
