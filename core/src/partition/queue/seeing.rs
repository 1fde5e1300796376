//! Reads messages for the [backlog](super::backlog): only they say when they are due, and what their keys are.

use super::backlog::{JobKind, SeenJob};
use super::key_rules::KeyRules;
use crate::api::Item;
use crate::error::RequestError;
use crate::format::backlog::BacklogEntry;
use crate::io::Io;
use crate::log::LogHandle;
use crate::log::read::{self, ReadRequest};
use crate::units::Offset;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

/// One step looks at so many messages, or bytes.
pub(super) const STEP_MESSAGES: u64 = 1024;
const STEP_BYTES: u64 = 1 << 20;

#[derive(Default)]
pub(super) struct SeenJobs {
    /// One for each offset that was read.
    pub(super) jobs: Vec<SeenJob>,
    /// The messages after them, if they are damaged and their keys are needed.
    pub(super) damaged: Option<(Range<Offset>, RequestError)>,
}

/// Reads the first of these offsets for the queue of this name. A message that is gone is ready, and so is a damaged
/// one unless the queue needs its key: its delivery finds that out.
pub(super) async fn look(io: Io, log: LogHandle, offsets: Range<Offset>, queue: String, rules: KeyRules) -> SeenJobs {
    let Range { start: Offset(start), end: Offset(end) } = offsets;
    let request =
        || ReadRequest { next: start, limit: end, messages_max: end - start, bytes_max: STEP_BYTES, hint: None };
    let mut delivered = read::deliver(io.clone(), log.clone(), request()).await;
    // Consumers need not hear of a single failed read.
    if rules.reads_keys() && delivered.damage.is_some() {
        delivered = read::deliver(io.clone(), log.clone(), request()).await;
    }
    let mut damaged = None;
    let seen = match &delivered.damage {
        Some(error) if rules.needs_keys() => {
            let readable = read::next_readable(&io, &log, &delivered, end.max(log.stable().0)).await;
            damaged = Some((Offset(delivered.next)..Offset(readable), error.clone()));
            delivered.next
        }
        Some(_) => read::next_readable(&io, &log, &delivered, end).await,
        // Its marker has become invisible since this began. An entry without its key would break the order.
        None if delivered.is_undecided => delivered.next,
        None => delivered.next.clamp(start + 1, end),
    };
    let mut jobs = Vec::from_iter((start..seen).map(unreadable));
    delivered.messages.for_each(|item| {
        let Item::Message { offset, message, .. } = item else { return };
        let job = &mut jobs[(offset - start) as usize];
        job.kind = match message.only_queue() {
            Some(only) if only != queue.as_bytes() => JobKind::Foreign,
            Some(_) => JobKind::Retry,
            None => JobKind::Usual,
        };
        if job.kind != JobKind::Foreign {
            (job.entry, job.accepted_ms) =
                (BacklogEntry::of(offset, &message, rules.reads_keys()), message.timestamp_ms);
        }
    });
    if !delivered.hidden.is_empty() {
        for job in jobs.iter_mut().filter(|job| delivered.is_hidden(job.entry.offset)) {
            job.kind = JobKind::Foreign;
        }
    }
    SeenJobs { jobs, damaged }
}

pub(super) fn unreadable(offset: u64) -> SeenJob {
    SeenJob { entry: BacklogEntry { offset, due_ms: 0, key: 0 }, kind: JobKind::Unreadable, accepted_ms: 0 }
}
