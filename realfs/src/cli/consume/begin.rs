//! Where `consume` begins in a log, if it has neither a group nor an offset.

use super::super::seek::offset_of;
use super::super::{time, values};
use crate::clock;
use crate::single_log;
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Error, SeekTo};
use std::collections::VecDeque;

/// The flags.
#[derive(clap::Args, Debug)]
pub(super) struct Begin {
    /// Begin with the last N messages, of each partition. With --follow, 0 prints only new ones
    #[arg(long, value_name = "N", conflicts_with_all = ["group", "offset", "since"])]
    last: Option<u32>,
    /// Begin with the messages of this age, such as 10m, or of this time, such as 2027-01-05T18:00 (UTC)
    #[arg(long, value_name = "TIME", value_parser = since, conflicts_with_all = ["group", "offset"])]
    since: Option<i64>,
}

fn since(text: &str) -> Result<i64, String> {
    if let Ok(age) = values::duration(text) {
        return Ok(clock::now_ms().saturating_sub(age.as_millis().try_into().unwrap_or(i64::MAX)).max(0));
    }
    time::date(text).ok_or_else(|| "write an age such as 10m, or a time such as 2027-01-05T18:00 (UTC)".to_owned())
}

impl Begin {
    /// `is_new`: the partition was added since the command began, so all its messages are wanted.
    pub(super) fn offset(&self, client: &mut Client, log: &str, is_new: bool) -> Result<u64, Error> {
        let status = client.status(log)?;
        match (self.since, self.last) {
            (Some(time_ms), _) => single_log::find_time(client, log, time_ms),
            (_, Some(count)) if !is_new => {
                let end = offset_of(client, &status, SeekTo::End)?;
                first_of_last(client, log, status.start..end, count as usize)
            }
            _ => Ok(status.start),
        }
    }
}

/// Some offsets have no message, after compaction or in transactions. So it reads backwards until it has seen enough.
fn first_of_last(client: &mut Client, log: &str, mut unread: std::ops::Range<u64>, count: usize) -> Result<u64, Error> {
    let (mut missing, mut first, mut window) = (count, unread.end, count as u64);
    while missing > 0 && !unread.is_empty() {
        let from = unread.end.saturating_sub(window).max(unread.start);
        let (mut next, mut newest) = (from, VecDeque::new());
        while next < unread.end {
            let before = next;
            for delivered in client.read(log, Position::bare(next), unread.end - next, 0, false)?.iter() {
                match delivered {
                    Delivered::Gap { next: end, .. } => next = end,
                    Delivered::Message(message) => {
                        next = message.offset + 1;
                        newest.extend(Some(message.offset).filter(|offset| *offset < unread.end));
                        newest.drain(..newest.len().saturating_sub(missing));
                    }
                }
            }
            if next == before {
                break;
            }
        }
        (missing, first) = (missing - newest.len(), newest.front().copied().unwrap_or(first));
        (unread.end, window) = (from, window.saturating_mul(2));
    }
    Ok(first)
}
