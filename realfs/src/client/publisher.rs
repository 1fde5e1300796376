//! See [`plimsoll_client::Publisher`].

use super::connection::Client;
use super::types::{Error, client_level, convert, core_level};
use super::wire::Publication;
use plimsoll_client as new;
use plimsoll_core::protocol::Level;

pub struct Publisher {
    inner: new::Publisher,
    summary: Summary,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Summary {
    pub stored: u64,
    pub first_offset: Option<u64>,
    pub last_offset: Option<u64>,
    pub level: Option<Level>,
    pub unknown: u64,
    pub repeated: u64,
    pub queue_full: u64,
    pub refused: u64,
}

impl Publisher {
    pub fn new(client: Client, topic: Option<&str>, level: Level, window: usize, retry: bool) -> Publisher {
        let inner = new::Publisher::new(client.inner, topic, client_level(level), window, retry);
        Publisher { inner, summary: Summary::default() }
    }

    pub fn in_batches(self, count_max: u32, bytes_max: usize) -> Publisher {
        Publisher { inner: self.inner.in_batches(count_max, bytes_max), ..self }
    }

    pub fn with_ids(self, producer: u64, first: u32) -> Publisher {
        Publisher { inner: self.inner.with_ids(producer, first), ..self }
    }

    pub fn push(&mut self, message: &Publication<'_>) -> Result<(), Error> {
        self.call(|inner| inner.push(&message.to_new()))
    }

    pub fn settle(&mut self) -> Result<(), Error> {
        self.call(new::Publisher::settle)
    }

    pub fn summary(&self) -> &Summary {
        &self.summary
    }

    pub fn in_flight(&self) -> usize {
        self.inner.in_flight()
    }

    pub fn finish(self) -> (Summary, Option<Error>) {
        let (summary, error) = self.inner.finish();
        (old_summary(&summary), error.map(Error::from))
    }

    fn call(&mut self, call: impl FnOnce(&mut new::Publisher) -> Result<(), new::Error>) -> Result<(), Error> {
        let result = call(&mut self.inner);
        self.summary = old_summary(self.inner.summary());
        Ok(result?)
    }
}

fn old_summary(summary: &new::Summary) -> Summary {
    let level = summary.level.map(core_level);
    convert!(summary => Summary { stored, first_offset, last_offset, unknown, repeated, queue_full, refused; level })
}
