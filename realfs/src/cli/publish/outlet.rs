//! Where `pub` puts its messages. Usually that is a [`Publisher`], but that can't give a message a text id, or headers in a batch.

use plimsoll_client::wire::{encode_job, encode_publish_batch};
use plimsoll_client::{Client, Code, Error, Job, Level, Outcome, Publication, Publisher, Summary};
use std::thread;
use std::time::{Duration, Instant};

/// The methods of a [`Publisher`] that `pub` needs.
pub(super) trait Outlet {
    fn push(&mut self, message: &Publication<'_>) -> Result<(), Error>;
    fn label(&mut self, label: u64);
    fn settled_client(&mut self) -> Result<&mut Client, Error>;
    fn summary(&self) -> &Summary;
    fn finish(self: Box<Self>) -> (Summary, Option<Error>);
}

impl Outlet for Publisher {
    fn push(&mut self, message: &Publication<'_>) -> Result<(), Error> {
        Publisher::push(self, message)
    }

    fn label(&mut self, label: u64) {
        Publisher::label(self, label);
    }

    fn settled_client(&mut self) -> Result<&mut Client, Error> {
        Publisher::settled_client(self)
    }

    fn summary(&self) -> &Summary {
        Publisher::summary(self)
    }

    fn finish(self: Box<Self>) -> (Summary, Option<Error>) {
        Publisher::finish(*self)
    }
}

/// If the topic's queue stays full for this long, give up.
const FULL_PATIENCE: Duration = Duration::from_secs(30);
const FULL_PAUSE: Duration = Duration::from_millis(5);

/// Sends one request at a time: the message of `--id`, or batches for later.
pub(super) struct Stepwise<'a> {
    args: &'a super::Args,
    client: Client,
    batch_bytes_max: usize,
    /// The values of the next batch, and their size.
    gathered: (Vec<Vec<u8>>, usize),
    /// With `--producer`: the number of the next batch.
    sequence: u64,
    label: u64,
    summary: Summary,
}

impl<'a> Stepwise<'a> {
    pub(super) fn new(args: &'a super::Args, client: Client, batch_bytes_max: usize) -> Stepwise<'a> {
        Stepwise {
            args,
            client: if args.retry { client.with_failover() } else { client },
            batch_bytes_max,
            gathered: (Vec::new(), 0),
            sequence: args.sequence.into(),
            label: 0,
            summary: Summary::default(),
        }
    }

    fn send_batch(&mut self) -> Result<(), Error> {
        let (args, (values, _)) = (self.args, std::mem::take(&mut self.gathered));
        if values.is_empty() {
            return Ok(());
        }
        let id = args.producer.map(|producer| match u32::try_from(self.sequence) {
            Ok(sequence) => Ok((producer, sequence)),
            Err(_) => Err(Error::Request(format!("producer {producer} has used all its numbers"))),
        });
        self.sequence += 1;
        let messages: Vec<Publication> = values.iter().map(|value| Publication { value, ..args.template() }).collect();
        let mut request = Vec::new();
        encode_publish_batch(&mut request, args.topic.as_deref(), args.level.level(), id.transpose()?, &messages)?;
        self.send(&request, values.len() as u64)
    }

    /// Sends a request until its outcome is final, and counts that.
    fn send(&mut self, request: &[u8], count: u64) -> Result<(), Error> {
        let (asked, begun, mut is_repeated) = (self.args.level.level(), Instant::now(), false);
        let error = loop {
            if let Err(error) = self.client.publish_encoded(asked, request) {
                break error;
            }
            match self.client.recv_reply().expect("one publish is in flight") {
                Outcome::Stored { offset, level } => {
                    self.count(offset, count, level);
                    return Ok(());
                }
                Outcome::Unknown if self.args.retry => {
                    self.summary.repeated += count;
                    is_repeated = true;
                }
                Outcome::Unknown => break self.client.loss().expect("a connection was lost").clone(),
                Outcome::Refused(error)
                    if matches!(error.known(), Some(Code::QueueFull | Code::OverMemory | Code::Starting))
                        && begun.elapsed() < FULL_PATIENCE =>
                {
                    self.summary.queue_full += 1;
                    thread::sleep(FULL_PAUSE);
                }
                Outcome::Refused(error) => break Error::Broker(error),
            }
        };
        if is_repeated || error.is_indeterminate() || error.is(Code::Halted) {
            self.summary.unknown += count;
        } else if matches!(error, Error::Broker(_)) {
            self.summary.refused += count;
            self.summary.refused_label = Some(self.label);
        }
        Err(error)
    }

    fn count(&mut self, offset: u64, count: u64, level: Level) {
        let summary = &mut self.summary;
        summary.stored += count;
        summary.duplicates += if self.client.was_duplicate() == Some(true) { count } else { 0 };
        summary.below_level += if level < self.args.level.level() { count } else { 0 };
        summary.first_offset.get_or_insert(offset);
        summary.last_offset = Some(offset + count - 1);
        summary.level = Some(summary.level.map_or(level, |least| least.min(level)));
    }
}

impl Outlet for Stepwise<'_> {
    fn push(&mut self, message: &Publication<'_>) -> Result<(), Error> {
        let args = self.args;
        if let Some(id) = &args.id {
            let mut request = Vec::new();
            encode_job(&mut request, args.topic.as_deref(), args.level.level(), &Job::from(*message).id(id))?;
            return self.send(&request, 1);
        }
        let bytes = args.bytes_beside_value_in_batch() + message.value.len();
        if self.gathered.1 + bytes > self.batch_bytes_max {
            self.send_batch()?;
        }
        self.gathered.0.push(message.value.to_vec());
        self.gathered.1 += bytes;
        if args.batch.is_some_and(|max| self.gathered.0.len() < max as usize) { Ok(()) } else { self.send_batch() }
    }

    fn label(&mut self, label: u64) {
        self.label = label;
    }

    fn settled_client(&mut self) -> Result<&mut Client, Error> {
        self.send_batch()?;
        Ok(&mut self.client)
    }

    fn summary(&self) -> &Summary {
        &self.summary
    }

    fn finish(self: Box<Self>) -> (Summary, Option<Error>) {
        let mut summary = self.summary;
        summary.unsent += self.gathered.0.len() as u64;
        (summary, None)
    }
}
