//! Takes dead letters from the work queue of one partition to the dead-letter topic, which is another one. That is step 2
//! of `partition/queue/dead_letters.rs`.

use super::catalogue::Catalogue;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::io::LogKey;
use crate::log::admit::{Admission, BROKER};
use crate::notice::DeadLetter;
use crate::partition::Partitions;
use crate::settings::{Setting, Settings};
use crate::timers::Timer;
use crate::units::{Instant, Offset};
use alloc::vec::Vec;

/// The deduplication window of a dead-letter topic, in messages of one queue. A crash can only repeat the moves since
/// the last force of the journal, and these are far fewer.
const LETTERS_KNOWN: u64 = 1_000;
/// The time after which a failed publish is tried again.
const RETRY_MS: u64 = 1_000;

/// The letters that are not durable yet. Each queue has only a few at a time.
#[derive(Default)]
pub(super) struct DeadLetters {
    /// In order of arrival, each with its place in the dead-letter topic once it has one.
    letters: Vec<(DeadLetter, Option<(LogKey, Offset)>)>,
    timer: Option<Instant>,
}

impl DeadLetters {
    pub(super) fn push(&mut self, letter: DeadLetter) {
        self.letters.push((letter, None));
    }

    pub(super) fn timer_fired(&mut self) {
        self.timer = None;
    }

    /// Moves every letter as far as possible now. Call this when something has happened that they may wait for.
    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, catalogue: &mut Catalogue, partitions: &mut Partitions) {
        if self.letters.is_empty() || !cx.is_serving() {
            return;
        }
        self.letters.retain_mut(|(letter, place)| {
            if partitions.log(letter.queue).is_none() {
                return false;
            }
            // If the dead-letter topic was deleted before the message was durable there, it is published again.
            if place.is_none_or(|(key, _)| partitions.log(key).is_none()) {
                *place = publish(cx, catalogue, partitions, letter);
            }
            let Some((key, offset)) = *place else {
                cx.timers.advance(&mut self.timer, cx.now().after_ms(RETRY_MS), Timer::DeadLetters);
                return true;
            };
            let is_durable = partitions.log(key).is_some_and(|log| offset < log.durable());
            if let Some(source) = partitions.get_mut(letter.queue.partition).filter(|_| is_durable) {
                source.dead_lettered(cx, letter.queue, letter.offset);
            }
            !is_durable
        });
    }
}

/// Gives a letter its place. `None`: that is not possible now.
fn publish(
    cx: &mut Context,
    catalogue: &mut Catalogue,
    partitions: &Partitions,
    letter: &DeadLetter,
) -> Option<(LogKey, Offset)> {
    let name = letter.publish.topic.as_deref().expect("dead letters have a topic of their own");
    let Some(log) = partitions.named(name).map(|partition| partition.log()) else {
        // The deduplication window must cover every publish that a crash can repeat, even if the default for other
        // topics is shorter.
        let mut settings = Settings::NONE;
        settings.set(Setting::DedupSequences, Some(LETTERS_KNOWN));
        settings.set(Setting::DedupMs, Some(0));
        if let Err(error) = catalogue.begin_creation(cx, partitions, name, settings, "") {
            report_stuck(cx, name, error);
        }
        return None;
    };
    let admission = log.borrow_mut().admit(BROKER, &mut None, &letter.publish);
    cx.pump_soon(log.key());
    let offset = match admission {
        Admission::Admitted(offset) => Offset(offset),
        Admission::Known(first) => Offset(first.offset),
        Admission::Wait | Admission::OverTotal(_) => return None,
        Admission::Refused(error) => {
            report_stuck(cx, name, error);
            return None;
        }
    };
    log.want_durable(cx, offset);
    Some((log.key(), offset))
}

/// Reports why dead letters can't be published. This is repeated with each attempt.
fn report_stuck(cx: &Context, topic: &str, error: RequestError) {
    // A full disk has a report of its own.
    if error.code != Code::DiskFull {
        let fields = [("topic", FieldValue::Text(topic.into())), ("reason", FieldValue::Text(error.sentence))];
        cx.report("DEAD_LETTERS_WAIT", fields);
    }
}
