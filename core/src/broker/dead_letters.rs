//! Takes dead letters from the work queue of one partition to the dead-letter topic, which is another one. That is step 2
//! of `partition/queue/dead_letters.rs`.

use super::capacity;
use super::catalogue::Catalogue;
use crate::context::Context;
use crate::context::notice::DeadLetter;
use crate::context::timers::Timer;
use crate::effect::FieldValue;
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::io::LogKey;
use crate::partition::{NotPublished, Partitions};
use crate::units::{Instant, Offset};
use alloc::string::String;
use alloc::vec::Vec;

/// The time after which a failed publish is tried again.
const RETRY_MS: u64 = 1_000;

type DeadLetterQueue = (LogKey, Offset);

/// The letters that are not durable yet. Each queue has only a few at a time.
#[derive(Default)]
pub(super) struct DeadLetters {
    /// In order of arrival, each with its place in the dead-letter topic once it has one.
    letters: Vec<(DeadLetter, Option<DeadLetterQueue>)>,
    timer: Option<Instant>,
}

impl DeadLetters {
    /// Begins to move a letter. The others are left alone: nothing that they wait for has happened.
    pub(super) fn add(
        &mut self,
        cx: &mut Context,
        catalogue: &mut Catalogue,
        partitions: &mut Partitions,
        letter: DeadLetter,
    ) {
        let mut place = None;
        if cx.is_serving() && advance(cx, catalogue, partitions, (&letter, &mut place), &mut self.timer) {
            self.letters.push((letter, place));
        }
    }

    pub(super) fn timer_fired(&mut self) {
        self.timer = None;
    }

    /// Moves every letter as far as possible now. Call this when something has happened that they may wait for.
    #[inline]
    pub(super) fn advance(&mut self, cx: &mut Context, catalogue: &mut Catalogue, partitions: &mut Partitions) {
        if !self.letters.is_empty() && cx.is_serving() {
            self.letters
                .retain_mut(|(letter, place)| advance(cx, catalogue, partitions, (letter, place), &mut self.timer));
        }
    }
}

/// Moves one letter as far as possible now. Returns whether it is still on its way.
fn advance(
    cx: &mut Context,
    catalogue: &mut Catalogue,
    partitions: &mut Partitions,
    (letter, place): (&DeadLetter, &mut Option<DeadLetterQueue>),
    timer: &mut Option<Instant>,
) -> bool {
    if partitions.log(letter.queue).is_none() {
        return false;
    }
    // If the dead-letter topic was deleted before the message was durable there, it is published again.
    if place.is_none_or(|(key, _)| partitions.log(key).is_none()) {
        let name = letter.publish.topic.as_deref().expect("dead letters have a topic of their own");
        *place = publish(cx, catalogue, partitions, name, letter).unwrap_or_else(|error| {
            report_stuck(cx, name, error);
            None
        });
    }
    let Some((key, offset)) = *place else {
        cx.timers.advance(timer, cx.now().after_ms(RETRY_MS), Timer::DeadLetters);
        return true;
    };
    let is_durable = partitions.log(key).is_some_and(|log| offset < log.durable());
    if let Some(source) = partitions.get_mut(letter.queue.partition).filter(|_| is_durable) {
        source.dead_lettered(cx, letter.queue, letter.offset);
    }
    !is_durable
}

/// Gives a letter its place in the topic of this name. `None`: it has to wait.
fn publish(
    cx: &mut Context,
    catalogue: &mut Catalogue,
    partitions: &mut Partitions,
    name: &str,
    letter: &DeadLetter,
) -> Result<Option<DeadLetterQueue>, RequestError> {
    let former = former_topic(partitions, letter);
    if let Some(partition) = partitions.named_mut(former.as_deref().unwrap_or(name)) {
        return match partition.publish_dead_letter(cx, &letter.publish) {
            Ok(offset) => Ok(offset.map(|offset| (partition.log().key(), offset))),
            Err(NotPublished::OverTotal(over)) => capacity::free_space(cx, partitions, &over).map(|()| None),
            Err(NotPublished::Refused(error)) => Err(error),
        };
    }
    catalogue.begin_dead_letter_log(cx, partitions, name, "").map(|_| None)
}

/// The dead-letter topic of partition 0 from before its topic has grown, if that has this letter already (P16).
fn former_topic(partitions: &Partitions, letter: &DeadLetter) -> Option<String> {
    let source = partitions.get(letter.queue.partition).filter(|it| it.index() == 0 && it.count() > 1)?;
    let name = layout::dead_letters(source.topic_name());
    partitions.named(&name)?.log().known(&letter.publish)?;
    Some(name)
}

/// Reports why dead letters can't be published. This is repeated with each attempt.
fn report_stuck(cx: &Context, topic: &str, error: RequestError) {
    // A full disk has a report of its own.
    if !error.is(Code::DiskFull) {
        let fields = [("topic", FieldValue::Text(topic.into())), ("reason", FieldValue::Text(error.message))];
        cx.report("DEAD_LETTERS_WAIT", fields);
    }
}
