//! Requests that cover all partitions of a topic.

use crate::client::requests;
use crate::error::Error;
use crate::features::Features;
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, first_number, has_bare_positions, parse_number, parse_partition, words};

/// One log of a topic.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Partition {
    /// The name that addresses only this log, such as `orders#2`.
    pub name: String,
    /// Its index. The dead letters of a topic that has grown can have two logs with index 0.
    pub index: u32,
}

impl Partition {
    /// The position of this offset in it.
    pub fn position(&self, offset: u64) -> Position {
        if has_bare_positions(&self.name) { Position::bare(offset) } else { Position::new(self.index, offset) }
    }
}

requests! {
    /// The partitions of a topic. A topic with only one, and a partition, list themselves.
    fn partitions(topic: &str) -> Vec<Partition> {
        partitions(topic)
    }
}

impl<T: Transport> Session<T> {
    pub(crate) async fn partitions(&mut self, topic: &str) -> Result<Vec<Partition>, Error> {
        let partition = |rest: &[u8]| {
            let fields = Fields(rest);
            Some(Partition { name: fields.text("name")?, index: parse_partition(fields.get("index")?)? })
        };
        self.list("PARTITIONS", Some(topic), &[], "PARTITION ", partition).await
    }

    /// Sends a request that names a place, and returns a position for each partition that the place is in.
    pub(crate) async fn ask_at_place(
        &mut self,
        verb: &str,
        topic: &str,
        group: Option<&str>,
        place: SeekTo,
        start: &str,
    ) -> Result<Vec<Position>, Error> {
        let mut request = Vec::from_iter(group.map(Word::Name));
        request.push(Word::Place(place));
        match place {
            SeekTo::Position(position) => {
                Ok(vec![position.with_offset(self.ask(verb, Some(topic), &request, start, first_number).await?)])
            }
            _ => self.ask_in_all(verb, topic, &request, start).await,
        }
    }

    /// Sends a request whose reply has an offset for each partition.
    pub(crate) async fn ask_in_all(
        &mut self,
        verb: &str,
        topic: &str,
        request: &[Word<'_>],
        start: &str,
    ) -> Result<Vec<Position>, Error> {
        let offsets = self.ask(verb, Some(topic), request, start, offsets).await?;
        if self.options.features == Features::SingleLogs {
            return Ok(offsets.into_iter().flatten().map(Position::bare).collect());
        }
        // The reply has no indexes, and they don't count from 0 for a single partition or for dead letters. To ask
        // afterwards covers a topic that has grown meanwhile.
        let mut positions = Vec::new();
        for (partition, offset) in self.partitions(topic).await?.iter().zip(offsets) {
            positions.extend(offset.map(|offset| partition.position(offset)));
        }
        Ok(positions)
    }
}

/// The offsets of a reply, with `None` for a partition that was left out.
fn offsets(rest: &[u8]) -> Option<Vec<Option<u64>>> {
    let list = Fields(rest).get("offsets").or_else(|| words(rest).next())?;
    let offset = |text: &[u8]| if text == b"-" { Some(None) } else { parse_number(text).map(Some) };
    list.split(|byte| *byte == b',').map(offset).collect()
}
