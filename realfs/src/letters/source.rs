//! The logs in which a topic has dead letters.

use super::Letter;
use plimsoll_client::{Batch, Client, Delivered, Error, Failed};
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
        let partitions = client.partition_list(topic)?;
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

    /// Whether its letters are from when the topic had one partition. To list them enables partitions on the client.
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
        Ok(self.letters(match self.selects_own_log(client)? {
            true => client.failed_in_own_log(Some(&self.name), which, from, max, false)?,
            false => client.failed(Some(&self.name), which, from, max)?,
        }))
    }

    /// The first such letter that is not older than the topic.
    pub(super) fn first_since_creation(&self, client: &mut Client) -> Result<Option<Letter>, Error> {
        let batch = match self.selects_own_log(client)? {
            true => client.failed_in_own_log(Some(&self.name), &Failed::default(), 0, 1, true)?,
            false => client.failed_since_creation(Some(&self.name), &Failed::default(), 0, 1)?,
        };
        Ok(self.letters(batch).pop())
    }

    fn letters(&self, batch: Batch<'_>) -> Vec<Letter> {
        let letter = |delivered| match delivered {
            Delivered::Message(message) => Some(Letter::new(self.partition, &message)),
            Delivered::Gap { .. } => None,
        };
        batch.iter().filter_map(letter).collect()
    }

    /// An older broker can't do that. It refuses the usual request, and names the partitions.
    fn selects_own_log(&self, client: &mut Client) -> Result<bool, Error> {
        if !self.predates_growth() {
            return Ok(false);
        }
        client.enable_partitions();
        client.has_partitions()
    }
}
