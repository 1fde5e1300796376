//! Searches a log by the time that producers have given their messages. Such times have no order, and the index has only the broker's.
//!
//! So the first search after a start reads the log up to the message. It notes the highest time of each stretch, and later ones skip those.

use super::SharedLog;
use super::read::{self, Wanted};
use crate::error::{Code, RequestError};
use crate::io::Io;
use crate::protocol::Item;
use alloc::collections::VecDeque;
use alloc::rc::Rc;
use core::cell::RefCell;
use core::ops::Range;

/// How much is read at once.
pub(crate) const READ_BYTES: u64 = 1 << 20;
/// A stretch takes so many reads, and 24 bytes of memory.
const STRETCH_READS: u64 = 8;

/// Stretches in order, each with a time that none of its messages exceeds.
pub(crate) type Times = Rc<RefCell<VecDeque<(Range<u64>, i64)>>>;

/// One search.
pub(crate) struct Search<'a> {
    pub(crate) io: Io,
    pub(crate) log: SharedLog,
    pub(crate) times: Times,
    /// It concerns the messages below this offset.
    pub(crate) limit: u64,
    pub(crate) is_wanted: &'a dyn Fn() -> bool,
}

impl Search<'_> {
    /// The offset and the time of the first message from this time on. `None`: of the first one with the highest time.
    pub(crate) async fn find(&self, time_ms: Option<i64>) -> Result<Option<(u64, i64)>, RequestError> {
        if let Some(time_ms) = time_ms {
            return self.from(time_ms, true).await;
        }
        // The message with the highest time that was noted may be gone.
        let noted = self.times.borrow().iter().map(|(_, max)| *max).max().unwrap_or(i64::MIN);
        match self.from(noted, false).await? {
            None if noted > i64::MIN => self.from(i64::MIN, false).await,
            found => Ok(found),
        }
    }

    /// Looks at the messages from this time on, and returns the first, or else the latest.
    async fn from(&self, mut time_ms: i64, takes_first: bool) -> Result<Option<(u64, i64)>, RequestError> {
        let (mut next, mut found, mut hint) = (self.log.borrow().start, None, None);
        while self.times.borrow_mut().pop_front_if(|(offsets, _)| offsets.end <= next).is_some() {}
        let (mut begin, mut reads, mut highest) = (next, 0, i64::MIN);
        while next < self.limit && !(takes_first && found.is_some()) {
            if let Some(end) = self.end_of_earlier(next, time_ms) {
                (next, begin, reads, highest) = (end, end, 0, i64::MIN);
                continue;
            }
            if !(self.is_wanted)() || self.log.borrow().is_winding_down {
                return Err(RequestError::new(Code::Stopping, "the search was given up; try again"));
            }
            let bytes_max = self.io.scaled(READ_BYTES);
            let wanted = Wanted { next, limit: self.limit, messages_max: u64::MAX, bytes_max, hint };
            let delivered = read::deliver(self.io.clone(), self.log.clone(), wanted).await;
            delivered.messages.for_each(|item| {
                let Item::Message { offset, message, .. } = item else { return };
                highest = highest.max(message.time_ms());
                if message.time_ms() >= time_ms
                    && found.is_none_or(|(_, best)| !takes_first && message.time_ms() > best)
                {
                    (found, time_ms) = (Some((offset, message.time_ms())), message.time_ms());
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
