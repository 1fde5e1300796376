//! Where `pub` puts its messages. It adds to a [`Publisher`]: text ids, batches with a key or a time, and the range of
//! offsets in each partition.

use super::super::positions::Ranges;
use super::{Args, later};
use plimsoll_client::wire::{Id, encode_batch, encode_publish};
use plimsoll_client::{Client, Error, Publication, Publisher, Summary};
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::ops::Range;

/// The receipts are counted after this many messages, so that they take little memory.
const RECEIPTS_MAX: u64 = 1024;

pub(super) struct Outlet<'a> {
    args: &'a Args,
    publisher: Publisher,
    batch_bytes_max: usize,
    /// The values of the next batch, and where each is in these bytes.
    gathered: Vec<u8>,
    values: Vec<Range<usize>>,
    /// With `--producer`: the number of the next batch.
    sequence: u64,
    /// That of the last message.
    label: u64,
    pushed: u64,
    /// The number of messages of each batch whose receipt was not counted, by its label.
    batch_sizes: BTreeMap<u64, u64>,
    ranges: Ranges,
}

impl<'a> Outlet<'a> {
    pub(super) fn new(args: &'a Args, mut publisher: Publisher, batch_bytes_max: usize) -> Outlet<'a> {
        if let Some(producer) = args.producer {
            publisher = publisher.with_ids(producer, args.sequence);
        }
        Outlet {
            args,
            publisher: publisher.with_priority(args.priority).with_receipts(),
            batch_bytes_max,
            gathered: Vec::new(),
            values: Vec::new(),
            sequence: args.sequence.into(),
            label: 0,
            pushed: 0,
            batch_sizes: BTreeMap::new(),
            ranges: Ranges::default(),
        }
    }

    /// `label` is the number of the message's line or argument.
    pub(super) fn push(&mut self, label: u64, message: &Publication<'_>) -> Result<(), Error> {
        let args = self.args;
        self.pushed += 1;
        if self.pushed.is_multiple_of(RECEIPTS_MAX) {
            self.count_receipts();
        }
        if let Some(count_max) = args.batch {
            return self.gather(label, message.value, count_max as usize);
        }
        self.publisher.label(label);
        let Some(id) = &args.id else { return self.publisher.push(message) };
        let mut request = Vec::new();
        let job = message.id(id.as_str()).priority(args.priority);
        encode_publish(&mut request, self.publisher.topic(), args.level.level(), &job)?;
        self.publisher.push_encoded(&request, NonZeroU32::MIN)
    }

    /// Sends an incomplete batch, and waits for all replies.
    pub(super) fn settled_client(&mut self) -> Result<&mut Client, Error> {
        self.send_batch()?;
        self.publisher.settled_client()
    }

    pub(super) fn summary(&self) -> &Summary {
        self.publisher.summary()
    }

    /// Waits for all replies. An incomplete batch is not sent.
    pub(super) fn finish(mut self) -> (Summary, Ranges, Option<Error>) {
        let error = self.publisher.drain();
        self.count_receipts();
        let mut summary = self.publisher.summary().clone();
        summary.unsent += self.values.len() as u64;
        (summary, self.ranges, error)
    }

    fn gather(&mut self, label: u64, value: &[u8], count_max: usize) -> Result<(), Error> {
        let overhead = (self.values.len() + 1) * self.args.bytes_beside_value_in_batch();
        if overhead + self.gathered.len() + value.len() > self.batch_bytes_max {
            self.send_batch()?;
        }
        self.values.push(self.gathered.len()..self.gathered.len() + value.len());
        self.gathered.extend_from_slice(value);
        self.label = label;
        if self.values.len() < count_max { Ok(()) } else { self.send_batch() }
    }

    fn send_batch(&mut self) -> Result<(), Error> {
        let Some(count) = NonZeroU32::new(self.values.len() as u32) else { return Ok(()) };
        let (args, template) = (self.args, self.args.template());
        let id = args.producer.map(|producer| match u32::try_from(self.sequence) {
            Ok(sequence) => Ok(Id::Numbers((producer, sequence))),
            Err(_) => Err(Error::Request(format!("producer {producer} has used all its numbers"))),
        });
        let values = self.values.iter().map(|range| &self.gathered[range.clone()]);
        let jobs = Vec::from_iter(values.map(|value| Publication { value, priority: args.priority, ..template }));
        let mut request = Vec::new();
        encode_batch(&mut request, self.publisher.topic(), args.level.level(), id.transpose()?, &jobs)?;
        self.publisher.label(self.label);
        self.publisher.push_encoded(&request, count)?;
        self.batch_sizes.insert(self.label, count.get().into());
        self.sequence += 1;
        self.gathered.clear();
        self.values.clear();
        // Batches for later go one at a time, so nothing follows one that is refused.
        if later::is_among(&args.headers) { self.publisher.settle() } else { Ok(()) }
    }

    fn count_receipts(&mut self) {
        for (label, first) in self.publisher.take_receipts() {
            self.ranges.add(first, self.batch_sizes.remove(&label).unwrap_or(1));
        }
    }
}
