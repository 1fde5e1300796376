//! The logs in which a topic has dead letters.

use super::Letter;
use plimsoll_client::{Batch, Client, Delivered, Error, Failed, FailedPage};
use plimsoll_core::format::layout;

/// Where the letters of one dead-letter log come from.
pub(crate) struct Source {
    /// The name that the jobs' log had when they failed.
    pub(crate) name: String,
    /// The name that it has now.
    current_name: String,
    pub(crate) partition: u32,
}

impl Source {
    /// Those that a topic can have, by rising partition. A log exists only once a job has failed there.
    pub(crate) fn all(client: &mut Client, topic: &str) -> Result<Vec<Source>, Error> {
        let partitions = client.partitions(topic)?;
        let mut sources = Vec::new();
        if partitions.len() > 1 {
            sources.push(Source { name: topic.to_owned(), current_name: partitions[0].name.clone(), partition: 0 });
        }
        for partition in partitions {
            let name = partition.name;
            sources.push(Source { current_name: name.clone(), name, partition: partition.index });
        }
        Ok(sources)
    }

    pub(super) fn dead_log(&self) -> String {
        layout::dead_letters(&self.name)
    }

    /// Whether its letters are from when the topic had one partition.
    fn predates_growth(&self) -> bool {
        self.name != self.current_name
    }

    /// Letters that nobody has dealt with, from the offset `from` on. Ask again until there are none.
    pub(crate) fn failed(
        &self,
        client: &mut Client,
        which: &Failed<'_>,
        from: u64,
        max: u64,
    ) -> Result<Vec<Letter>, Error> {
        let page = FailedPage { own_log: self.predates_growth(), ..FailedPage::new(from, max) };
        Ok(self.letters(client.failed(&self.name, which, page)?))
    }

    /// The first such letter that is not older than the topic.
    pub(super) fn first_since_creation(&self, client: &mut Client) -> Result<Option<Letter>, Error> {
        let page = FailedPage { own_log: self.predates_growth(), since_creation: true, ..FailedPage::new(0, 1) };
        Ok(self.letters(client.failed(&self.name, &Failed::default(), page)?).pop())
    }

    fn letters(&self, batch: Batch<'_>) -> Vec<Letter> {
        let letter = |delivered| match delivered {
            Delivered::Message(message) => Some(Letter::new(self.partition, &message)),
            Delivered::Gap { .. } => None,
        };
        batch.iter().filter_map(letter).collect()
    }
}
