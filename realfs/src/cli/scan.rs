//! Reads a range of each log of a topic, for `find` and `export`.

use super::failure::Failure;
use super::partitions::Log;
use super::positions::Bound;
use super::seek::offset_of;
use indicatif::ProgressBar;
use plimsoll_client::{Client, Delivered, Error, SeekTo};
use std::ops::{ControlFlow, Range};

/// How many messages are asked for at once. The broker limits the bytes of a reply, so fewer may come.
const MESSAGES_PER_READ: u64 = 100_000;

/// What is to be read of one log.
pub(crate) struct Scan {
    pub(crate) log: Log,
    /// The number that identifies the log.
    pub(crate) log_number: Option<u64>,
    pub(crate) offsets: Range<u64>,
    /// An open Kafka transaction makes the offsets end earlier than was asked for.
    is_cut_short: bool,
    pub(crate) messages_per_read: u64,
    /// The first offset that was not visited.
    next: u64,
}

/// Where an open Kafka transaction ends a scan.
#[derive(serde::Serialize)]
pub(crate) struct Stop {
    partition: u32,
    offset: u64,
}

impl Stop {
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
        Some(format!("messages {place} wait for an open transaction and were not read (plimsoll transactions)"))
    }
}

impl Scan {
    /// All ends are fixed before anything is read. Otherwise `export | import` of one topic would read its own output.
    pub(crate) fn plan(client: &mut Client, logs: Vec<Log>, from: Bound, to: Bound) -> Result<Vec<Scan>, Error> {
        let mut scans = Vec::new();
        for log in logs {
            let status = client.status(Some(&log.name))?;
            let from = offset_of(client, &status, from.place)?.max(status.start);
            let end = offset_of(client, &status, SeekTo::End)?.min(status.durable);
            let wanted = match to.place {
                SeekTo::End => status.durable,
                SeekTo::TimeMs(time_ms) => match client.find_time(Some(&log.name), time_ms)? {
                    // The search ends at an open transaction too.
                    found if found < end => found,
                    _ => status.durable,
                },
                place => offset_of(client, &status, place)?.min(status.durable),
            };
            scans.push(Scan {
                log,
                log_number: status.log,
                offsets: from..wanted.min(end),
                is_cut_short: end < wanted,
                messages_per_read: MESSAGES_PER_READ,
                next: from,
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
        let end = self.offsets.end;
        while self.next < end {
            let before = self.next;
            let batch = client.read(Some(&self.log.name), before, self.messages_per_read.min(end - before), true)?;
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
            if self.next == before {
                // The rest was removed, or has only markers and aborted records.
                break;
            }
            progress.inc(self.next - before);
        }
        Ok(ControlFlow::Continue(()))
    }
}
