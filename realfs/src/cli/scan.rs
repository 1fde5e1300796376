//! Reads a range of each log of a topic, for `find` and `export`.

use super::failure::Failure;
use super::held_back::{Patience, is_held_back};
use super::partitions::Log;
use super::positions::Bound;
use super::seek::offset_of;
use indicatif::ProgressBar;
use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered, Error, SeekTo};
use std::ops::{ControlFlow, Range};
use std::time::Duration;

/// How many messages are asked for at once. The broker limits the bytes of a reply, so fewer may come.
const MESSAGES_PER_READ: u64 = 100_000;

/// What is to be read of one log.
pub(crate) struct Scan {
    pub(crate) log: Log,
    /// The number that identifies the log.
    pub(crate) log_number: u64,
    pub(crate) offsets: Range<u64>,
    /// The offsets end earlier than was requested, because the next messages are held back.
    is_cut_short: bool,
    patience: Patience,
    pub(crate) messages_per_read: u64,
    /// The first offset that was not visited.
    next: u64,
}

/// Where messages that are held back have ended a scan.
#[derive(serde::Serialize)]
pub(crate) struct Stop {
    partition: u32,
    offset: u64,
}

impl Stop {
    /// Call this after the scans have run.
    pub(crate) fn all(scans: &[Scan]) -> Vec<Stop> {
        let cut_short = scans.iter().filter(|scan| scan.is_cut_short);
        cut_short.map(|scan| Stop { partition: scan.log.partition, offset: scan.offsets.end }).collect()
    }

    /// `None`: there are none.
    pub(crate) fn describe(stops: &[Stop], shows_positions: bool) -> Option<String> {
        let place = match stops {
            [] => return None,
            [Stop { partition, offset }] if shows_positions => format!("from position {partition}:{offset} on"),
            [Stop { offset, .. }] => format!("from offset {offset} on"),
            _ => format!("at the end of {} partitions", stops.len()),
        };
        let advice = "see plimsoll status, and try again, or with a longer --wait";
        Some(format!("messages {place} wait for an open transaction or for copies, and were not read; {advice}"))
    }
}

impl Scan {
    /// All ends are fixed before anything is read. Otherwise `export | import` of one topic would read its own output.
    /// Messages that are held back are awaited until `patience` has passed, counted from now.
    pub(crate) fn plan(
        client: &mut Client,
        logs: Vec<Log>,
        from: Bound,
        to: Bound,
        patience: Duration,
    ) -> Result<Vec<Scan>, Error> {
        let (mut scans, patience) = (Vec::new(), Patience::begin(patience));
        for log in logs {
            let status = client.status(&log.name)?;
            let has_time = [from, to].iter().any(|bound| matches!(bound.place, SeekTo::TimeMs(_)));
            let (first, end, is_cut_short) = loop {
                // The search for a time ends at an open transaction, so a result there says nothing.
                let searched = if has_time { offset_of(client, &status, SeekTo::End)? } else { status.durable };
                let first = offset_of(client, &status, from.place)?.max(status.start);
                let end = match to.place {
                    SeekTo::End => status.durable,
                    place => offset_of(client, &status, place)?.min(status.durable),
                };
                let is_unknown = |bound: Bound, found: u64| {
                    matches!(bound.place, SeekTo::TimeMs(_)) && found >= searched && searched < status.durable
                };
                if !is_unknown(to, end) && !(is_unknown(from, first) && first < end) {
                    break (first, end, false);
                }
                if !patience.pause() {
                    break (first, end.min(searched), true);
                }
            };
            scans.push(Scan {
                log,
                log_number: status.log,
                offsets: first..end,
                is_cut_short,
                patience,
                messages_per_read: MESSAGES_PER_READ,
                next: first,
            });
        }
        Ok(scans)
    }

    /// How many offsets it covers.
    pub(crate) fn size(&self) -> u64 {
        self.offsets.end.saturating_sub(self.offsets.start)
    }

    /// Calls `visit` for each message and gap, until that breaks. Another run continues from there.
    pub(crate) fn run(
        &mut self,
        client: &mut Client,
        progress: &ProgressBar,
        mut visit: impl FnMut(Delivered<'_>) -> Result<ControlFlow<()>, Failure>,
    ) -> Result<ControlFlow<()>, Failure> {
        let (end, mut is_all_readable) = (self.offsets.end, false);
        while self.next < end {
            let before = self.next;
            let batch = client.read(
                &self.log.name,
                Position::bare(before),
                self.messages_per_read.min(end - before),
                0,
                true,
            )?;
            for mut delivered in batch.iter() {
                match &mut delivered {
                    Delivered::Message(message) if message.offset < end => {
                        message.partition = self.log.partition;
                        self.next = message.offset + 1;
                    }
                    Delivered::Gap { first, next } if *first < end => {
                        *next = end.min(*next);
                        self.next = *next;
                    }
                    // After a gap a reply can reach further than the range.
                    _ => break,
                }
                if visit(delivered)?.is_break() {
                    progress.inc(self.next - before);
                    return Ok(ControlFlow::Break(()));
                }
            }
            progress.inc(self.next - before);
            if self.next > before {
                continue;
            }
            if is_all_readable {
                // The rest was removed, or has only markers and aborted records.
                break;
            }
            // It may have become readable since the reply, so one more read follows.
            is_all_readable = !is_held_back(client, &self.log.name, end)?;
            if !is_all_readable && !self.patience.pause() {
                (self.offsets.end, self.is_cut_short) = (self.next, true);
                break;
            }
        }
        Ok(ControlFlow::Continue(()))
    }
}
