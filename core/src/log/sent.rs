//! Searches a log by the time that producers have given their messages. Such times have no order, and the index has only the broker's.
//!
//! So the first search after a start reads the log up to the message. It notes the highest time of each stretch, and later ones skip those.
//! The head of a compressed batch has its highest time, so a search unpacks only near its result.

use super::LogHandle;
use super::read::{self, ReadRequest};
use crate::api::{Isolation, Item, StoredItem};
use crate::error::{Code, RequestError};
use crate::format::record_batch::RecordBatch;
use crate::io::Io;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use core::cell::RefCell;
use core::ops::Range;

/// How much is read at once.
pub(crate) const READ_BYTES: u64 = 1 << 20;
/// A stretch takes so many reads, and 24 bytes of memory.
const STRETCH_READS: u64 = 8;

/// Stretches in order, each with a time that none of its messages exceeds.
pub(crate) type TimeBounds = Rc<RefCell<VecDeque<(Range<u64>, i64)>>>;

/// One search.
pub(crate) struct TimeSearch<'a> {
    pub(crate) io: Io,
    pub(crate) log: LogHandle,
    pub(crate) times: TimeBounds,
    /// It concerns the messages below this offset.
    pub(crate) limit: u64,
    pub(crate) is_requested: &'a dyn Fn() -> bool,
}

/// The best message so far.
#[derive(Clone, Copy)]
struct BestMatch {
    offset: u64,
    time_ms: i64,
    /// The message is in a compressed batch, at or after `offset`.
    is_compressed: bool,
}

impl TimeSearch<'_> {
    /// The offset and the time of the first message from this time on. `None`: of the first one with the highest time.
    pub(crate) async fn find(&self, time_ms: Option<i64>) -> Result<Option<(u64, i64)>, RequestError> {
        let found = match time_ms {
            Some(time_ms) => self.from(0, time_ms, true).await?,
            None => self.latest().await?,
        };
        Ok(found.map(|found| (found.offset, found.time_ms)))
    }

    async fn latest(&self) -> Result<Option<BestMatch>, RequestError> {
        // The message with the highest time that was noted may be gone.
        let known_max = self.times.borrow().iter().map(|(_, max)| *max).max().unwrap_or(i64::MIN);
        let found = match self.from(0, known_max, false).await? {
            None if known_max > i64::MIN => self.from(0, i64::MIN, false).await?,
            found => found,
        };
        match found {
            // If the message was removed meanwhile, the offset of its batch is the nearest answer.
            Some(batch) if batch.is_compressed => Ok(self.from(batch.offset, batch.time_ms, true).await?.or(found)),
            found => Ok(found),
        }
    }

    /// Looks at the messages from this offset and this time on, and returns the first, or else the latest.
    async fn from(&self, offset: u64, mut time_ms: i64, takes_first: bool) -> Result<Option<BestMatch>, RequestError> {
        let start = self.log.borrow().start();
        let (mut next, mut found, mut hint) = (offset.max(start), None::<BestMatch>, None);
        while self.times.borrow_mut().pop_front_if(|(offsets, _)| offsets.end <= start).is_some() {}
        let (mut begin, mut reads, mut highest) = (next, 0, i64::MIN);
        while next < self.limit && !(takes_first && found.is_some()) {
            if let Some(end) = self.end_of_earlier(next, time_ms) {
                (next, begin, reads, highest) = (end, end, 0, i64::MIN);
                continue;
            }
            if !(self.is_requested)() || self.log.borrow().activity.is_winding_down() {
                return Err(RequestError::new(Code::Stopping, "the search was given up; try again"));
            }
            let bytes_max = self.io.scaled(READ_BYTES);
            let request = ReadRequest { next, limit: self.limit, messages_max: u64::MAX, bytes_max, hint };
            let is_head_enough = move |batch: &RecordBatch<'_>| !takes_first || *batch.times_ms().end() < time_ms;
            // As in Kafka, the result can be an aborted record. So the noted times hold for both isolation levels.
            let options = read::ReadOptions {
                takes_compressed: Some(&is_head_enough),
                isolation: Isolation::Uncommitted,
                ..Default::default()
            };
            let delivered = read::deliver_with(self.io.clone(), self.log.clone(), request, options).await;
            delivered.messages.for_each_stored(|item| {
                let seen = match item {
                    StoredItem::Plain(Item::Message { offset, message, .. }) => {
                        BestMatch { offset, time_ms: message.time_ms(), is_compressed: false }
                    }
                    StoredItem::Compressed { batch, offsets } => {
                        BestMatch { offset: offsets.start, time_ms: *batch.times_ms().end(), is_compressed: true }
                    }
                    StoredItem::Plain(_) => return,
                };
                highest = highest.max(seen.time_ms);
                if seen.time_ms >= time_ms && found.is_none_or(|best| !takes_first && seen.time_ms > best.time_ms) {
                    (found, time_ms) = (Some(seen), seen.time_ms);
                }
            });
            delivered.damage.filter(|_| !takes_first || found.is_none()).map_or(Ok(()), Err)?;
            (next, hint, reads) = (delivered.next, delivered.hint, reads + 1);
            if reads == STRETCH_READS {
                let mut times = self.times.borrow_mut();
                begin = begin.max(times.back().map_or(0, |(offsets, _)| offsets.end));
                times.extend((begin < next).then_some((begin..next, highest)));
                (begin, reads, highest) = (next, 0, i64::MIN);
            }
        }
        Ok(found)
    }

    /// If the stretch with this offset has only messages from before a time: its end.
    fn end_of_earlier(&self, offset: u64, time_ms: i64) -> Option<u64> {
        let times = self.times.borrow();
        let (offsets, max) = times.get(times.partition_point(|(offsets, _)| offsets.end <= offset))?;
        (offsets.contains(&offset) && *max < time_ms).then_some(offsets.end)
    }
}
