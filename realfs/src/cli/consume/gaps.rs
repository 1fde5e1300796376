//! Tells which offsets were removed before they were read.

use plimsoll_client::Position;
use plimsoll_client::{Client, Delivered};
use std::io::{self, Write};
use std::ops::Range;

/// How many offsets are read at once.
const AT_ONCE: u64 = 1000;

pub(super) fn print(gap: Range<u64>, partition: Option<u32>) {
    let suffix = partition.map(|partition| format!(" partition={partition}")).unwrap_or_default();
    let _ = writeln!(io::stderr(), "GAP {} {}{suffix}", gap.start, gap.end);
}

/// A group also gets a gap for a retried job, which is for one work queue alone. Nothing is lost there, and a read without a group
/// finds it. So this prints only what such a read misses too. Returns the offset of the last such job.
pub(super) fn print_for_group(
    client: &mut Client,
    topic: &str,
    mut gap: Range<u64>,
    partition: Option<u32>,
) -> Option<u64> {
    let mut last_job = None;
    while !gap.is_empty() {
        let before = gap.start;
        if let Ok(batch) = client.read(topic, Position::bare(gap.start), AT_ONCE.min(gap.end - gap.start), 0, false) {
            for delivered in batch.iter() {
                match delivered {
                    Delivered::Message(message) if message.offset < gap.end => {
                        (last_job, gap.start) = (Some(message.offset), message.offset + 1);
                    }
                    Delivered::Gap { first, next } if first < gap.end => {
                        print(first..next.min(gap.end), partition);
                        gap.start = next;
                    }
                    _ => {}
                }
            }
        }
        if gap.start == before {
            print(gap, partition);
            break;
        }
    }
    last_job
}
