//! The process: what survived the one before it (P1), whether a start is refused without a reason (P8), and whether it halts when it
//! must (P10).

use super::Checker;
use crate::disk::SimDisk;
use crate::model::End;
use crate::notice::Notice;
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::engine::effect::{Effect, Halt, HaltKind, IoError, IoErrorKind, Report};
use plimsoll_core::engine::error::Code;
use std::collections::BTreeMap;

/// What is known of the process that runs.
#[derive(Clone, Debug, Default)]
pub(super) struct Life {
    pub(super) number: u32,
    pub(super) ready: bool,
    pub(super) stopping: bool,
    /// It was asked to stop so long ago that it may give up.
    may_give_up: bool,
    /// The broker was told of a failure after which it must not acknowledge anything (P10).
    pub(super) failure: Option<String>,
    /// The broker was told that a read, a listing or an opening failed.
    pub(super) read_failed: bool,
    /// The broker was told that an effect failed.
    any_failed: bool,
    /// The same, for another reason than a lack of space.
    device_failed: bool,
    /// The broker was told that there is no space, or that too many files are open.
    pub(super) full: bool,
    /// A force has failed on the disk, whether or not the broker was told. The page cache may differ from the platter.
    pub(super) cache_doubtful: bool,
    pub(super) halted: bool,
    /// It has refused to start because of damage.
    corrupt: bool,
}

impl Life {
    /// Whether the phase of the process allows this error for any request.
    pub(super) fn explains(&self, code: Code) -> bool {
        match code {
            Code::Halted => self.halted,
            Code::Stopping => self.stopping,
            Code::Starting => !self.ready,
            _ => false,
        }
    }
}

impl Checker {
    /// A process starts.
    pub(crate) fn process_began(&mut self) {
        self.life = Life { number: self.life.number + 1, ..Life::default() };
        // A DELETE that the last process has not carried out will never be carried out.
        self.model.logs.values_mut().for_each(|log| log.deletions.clear());
        self.stored.clear();
        self.conversations.clear();
    }

    /// The process has ended.
    pub(crate) fn process_ended(&mut self, end: End) {
        let after_failure = self.life.failure.is_some() || self.life.cache_doubtful;
        let end = if matches!(end, End::Killed { .. }) { End::Killed { after_failure } } else { end };
        self.model.ended(end);
        self.queues_after(end);
        self.conversations.clear();
    }

    /// The process is asked to stop.
    pub(crate) fn stop_asked(&mut self) {
        self.life.stopping = true;
    }

    /// The process was asked to stop some time ago, and may give up now.
    pub(crate) fn stop_is_late(&mut self) {
        self.life.may_give_up = true;
    }

    /// Whether the process was asked to stop.
    pub(crate) fn is_stopping(&self) -> bool {
        self.life.stopping
    }

    /// Whether the process has reported that it is ready.
    pub(crate) fn is_ready(&self) -> bool {
        self.life.ready
    }

    /// Whether the process has refused to start because of damage.
    pub(crate) fn refused_as_corrupt(&self) -> bool {
        self.life.corrupt
    }

    /// Whether this process was told that an effect failed.
    pub(crate) fn has_failure(&self) -> bool {
        self.life.any_failed
    }

    /// A force has failed on the disk, and the broker does not know it yet. From now on WRITTEN messages may be lost.
    pub(crate) fn force_failed(&mut self) {
        self.life.cache_doubtful = true;
    }

    /// The broker prints a line for the operator.
    pub(crate) fn reported(&mut self, report: &Report, disk: &SimDisk) -> Check {
        let notice = Notice::of(report);
        if notice == Notice::Ready {
            self.life.ready = true;
            self.stored.clear();
            self.model.ready();
            self.find_retries(disk)?;
            self.everything_survived(disk)?;
            self.deletions_are_done(disk)?;
            self.transactions_are_whole(disk)?;
        }
        if notice == Notice::ProducersForgotten {
            if self.limits.memory_bytes == 0 {
                return broken("P16", "producers were forgotten for lack of memory, and there is no limit for it");
            }
            self.producers.some_were_forgotten(&self.limits);
        }
        if notice.is_refusal() && !self.damaged && !self.life.any_failed {
            return broken("P8", format!("the start was refused, though there were only crashes before it: {report}"));
        }
        if notice == Notice::RecordCorrupt && !self.damaged && !self.life.read_failed {
            return broken("P1", format!("a reader met a damaged record, though the disk was not damaged: {report}"));
        }
        Ok(())
    }

    /// P1: when a process is ready, everything that had to survive the last one is on the platter, byte for byte.
    fn everything_survived(&self, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        for (topic, log) in &self.model.logs {
            let mut platter = StoredLog::new(Layer::Platter, topic);
            // Whether messages before the start were removed rightly is checked by P12.
            let first = platter.first(disk).unwrap_or(0);
            let stored: BTreeMap<u64, Vec<u8>> = platter.messages(disk).into_iter().collect();
            for offset in first..log.firm_end {
                // A power loss may bring back the old file of a packed segment. Otherwise the message is gone.
                if log.packed.contains(&offset) && !stored.contains_key(&offset) {
                    continue;
                }
                let Some(value) = stored.get(&offset) else {
                    return broken(
                        "P1",
                        format!("offset {offset} of {topic} had to survive and is gone after the start"),
                    );
                };
                let published = log.message_at(offset).map(|number| (number, &self.model.attempts[number].payload));
                if let Some((number, published)) = published.filter(|(_, published)| published[..] != value[..]) {
                    let (is, was) = (String::from_utf8_lossy(value), String::from_utf8_lossy(published));
                    let what =
                        format!("offset {offset} of {topic} is {is:?} after the start; message {number} was {was:?}");
                    return broken("P1", what);
                }
            }
        }
        Ok(())
    }

    /// The broker is about to be told that an effect failed. Returns whether it must halt.
    pub(crate) fn failed(&mut self, effect: &Effect, error: &IoError) -> bool {
        self.life.full |= matches!(error.kind, IoErrorKind::NoSpace | IoErrorKind::TooManyFiles);
        if matches!(effect, Effect::Read { .. } | Effect::Open { .. } | Effect::List { .. })
            && error.kind != IoErrorKind::NotFound
        {
            self.life.read_failed = true;
            self.queue_read_failed();
        }
        self.life.any_failed |= !matches!(error.kind, IoErrorKind::NotFound | IoErrorKind::Exists);
        let must_halt = must_halt(effect, error);
        self.life.device_failed |= must_halt || matches!(error.kind, IoErrorKind::Other | IoErrorKind::TooManyFiles);
        if must_halt && self.life.failure.is_none() {
            self.life.failure = Some(format!("{error}"));
        }
        must_halt
    }

    /// The broker was told of a failure after which it must halt (P10).
    pub(crate) fn must_have_halted(&self) -> Check {
        match &self.life.failure {
            Some(failure) if !self.life.halted => broken("P10", format!("the broker does not halt after {failure}")),
            _ => Ok(()),
        }
    }

    /// The broker has just emitted a halt. Replies that it emitted before the halt may already say HALTED.
    pub(crate) fn is_halting(&mut self) {
        self.life.halted = true;
    }

    /// The broker halts.
    pub(crate) fn halted(&mut self, halt: &Halt) -> Check {
        self.life.halted = true;
        self.life.corrupt = matches!(halt.kind, HaltKind::Corrupt | HaltKind::Directory);
        if self.life.ready && self.life.full && !self.life.device_failed && !self.life.stopping && !self.damaged {
            return broken("P11", format!("the broker halted, though the disk was only full: {}", halt.reason));
        }
        let has_reason = self.life.any_failed || (self.life.stopping && self.life.may_give_up);
        if has_reason || self.damaged {
            return Ok(());
        }
        let promise = if halt.kind == HaltKind::IoFailure { "P10" } else { "P8" };
        broken(promise, format!("the broker halted, though no effect has failed in this process: {}", halt.reason))
    }
}

/// Whether nobody can know what this failed effect has done, so that the broker must not acknowledge anything any more (docs/promises.md:
/// what an I/O error does).
fn must_halt(effect: &Effect, error: &IoError) -> bool {
    use IoErrorKind::{AfterFailedWrite, Exists, NoSpace, NotFound, TooManyFiles};
    match effect {
        Effect::Write { .. } | Effect::Reserve { .. } => error.kind != NoSpace && error.kind != TooManyFiles,
        Effect::Create { .. } => !matches!(error.kind, NoSpace | TooManyFiles | Exists),
        // In this world only the broker removes files, so it must expect that of a file without a name.
        Effect::Force { .. } => !matches!(error.kind, AfterFailedWrite | NotFound),
        Effect::ForceDir { .. } | Effect::Truncate { .. } => true,
        Effect::Rename { .. } => error.kind != NotFound,
        _ => false,
    }
}
