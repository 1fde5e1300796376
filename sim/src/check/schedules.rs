//! While a broker serves, each run of a schedule is published, and none twice (P27).
//!
//! The schedule [`NAME`] runs every second. Its topic remembers no ids, so nothing hides a second publish of a run.

use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::History;
use crate::history::timetable::PERIOD_MS;
use crate::promise::{Check, broken};
use crate::stored::image::LogImage;
use plimsoll_core::format::layout;

pub(crate) const PROMISE: &str = "P27";
pub(crate) const TOPIC: &str = "timed";
pub(crate) const NAME: &str = "beat";
const DAY_MS: i64 = 86_400_000;

/// The times of the runs in a topic, by their offsets.
pub(crate) fn runs(topic: &str, disk: &SimDisk) -> Vec<(u64, i64)> {
    let time_of = |text: &str| Some(text.parse::<jiff::Timestamp>().ok()?.as_millisecond());
    let messages = LogImage::read(topic, disk).messages;
    messages
        .iter()
        .filter_map(|(offset, job)| Some((*offset, time_of(job.header("plimsoll-schedule-time")?)?)))
        .collect()
}

/// The words that are stored last for the schedule.
fn stored_words(disk: &SimDisk) -> Option<String> {
    let (key, image) = (format!("{TOPIC} {NAME}"), LogImage::read(layout::SCHEDULES, disk));
    let last = image.messages.into_values().rfind(|message| message.key.as_ref() == Some(&key))?;
    Some(format!("{} ", last.value.lines().next()?))
}

/// A broker has become ready on this disk. `may_have_lost`: it can lack what was only durable.
pub(crate) fn started(history: &mut History, disk: &SimDisk, may_have_lost: bool) -> Check {
    if !history.timetable.is_used {
        return Ok(());
    }
    history.timetable.is_paused.take_if(|_| may_have_lost);
    if history.excuses.must_check(PROMISE, Excuse::DestroyedRecord.when(history.timetable.is_damaged)) {
        let words = stored_words(disk).unwrap_or_default();
        let paused =
            history.timetable.is_paused.map(|is_paused| if is_paused { " paused=yes " } else { " paused=no " });
        if paused.is_some_and(|paused| !words.contains(paused)) {
            return broken(PROMISE, format!("a change to{paused:?}was answered, and a start finds {words:?}"));
        }
        let last = runs(TOPIC, disk).pop().map(|(offset, time_ms)| format!(" last={time_ms} job=0:{offset} "));
        if last.as_ref().map_or(words.contains(" job="), |last| !words.contains(last)) {
            return broken(PROMISE, format!("the last run is {last:?}, and its schedule is stored as {words:?}"));
        }
    }
    runs_are_right(history, disk)
}

pub(crate) fn runs_are_right(history: &mut History, disk: &SimDisk) -> Check {
    for pair in runs(TOPIC, disk).windows(2) {
        let ((_, before_ms), (offset, time_ms)) = (pair[0], pair[1]);
        let begins_anew = history.timetable.may_begin_at(time_ms);
        let excuse = Excuse::DestroyedRecord.when(history.timetable.is_damaged && begins_anew);
        if !history.excuses.must_check(PROMISE, excuse) {
            continue;
        }
        if (before_ms - DAY_MS..=before_ms).contains(&time_ms) {
            return broken(PROMISE, format!("after the run of {before_ms}, offset {offset} has that of {time_ms}"));
        }
        if time_ms != before_ms + PERIOD_MS && !begins_anew {
            return broken(PROMISE, format!("a broker served, and left out the runs from {before_ms} to {time_ms}"));
        }
    }
    Ok(())
}
