//! What `pub` says at the end.

use super::super::failure::{Failure, complain, messages, offsets, output};
use super::super::positions::Ranges;
use super::super::time;
use super::once::Skipped;
use plimsoll_client::{Level, Summary};
use plimsoll_core::settings::{SETTINGS, Setting};
use std::io::{self, Write};
use std::time::Duration;

pub(super) struct Report {
    pub(super) summary: Summary,
    pub(super) ranges: Ranges,
    /// The topic has several partitions.
    pub(super) shows_positions: bool,
    pub(super) empty_lines: u64,
    /// The time of `--at`.
    pub(super) at_ms: Option<i64>,
    pub(super) elapsed: Duration,
}

impl Report {
    /// Counts skipped lines as if the broker had answered that they are duplicates.
    pub(super) fn add(&mut self, skipped: &Skipped) {
        let Some(level) = skipped.level else { return };
        self.ranges.extend(&skipped.ranges);
        let summary = &mut self.summary;
        summary.stored += skipped.count;
        summary.duplicates += skipped.count;
        summary.level = Some(summary.level.map_or(level, |sent| sent.min(level)));
    }

    pub(super) fn print(&self, as_json: bool) -> Result<(), Failure> {
        let mut out = output();
        match as_json {
            true => writeln!(out, "{}", self.json())?,
            false => self.write_text(&mut out)?,
        }
        Ok(out.flush()?)
    }

    /// Warns if the messages are less safe than the user may think.
    pub(super) fn warn_about_level(&self) {
        let before_failover = self.summary.before_failover;
        if before_failover > 0 {
            let count = messages(before_failover);
            let advice = "if the new broker lacks them, export them from the old one's directory and import them";
            complain(
                "pub",
                format_args!("another broker took over after {count} that were not answered REPLICATED; {advice}"),
            );
        }
    }

    /// Ids that the user chose may have belonged to other messages. That is not so for those that this run has repeated itself.
    pub(super) fn warn_about_ids(&self, producer: u64) {
        let reused = self.summary.duplicates.saturating_sub(self.summary.repeated);
        if reused > 0 {
            let count = messages(reused);
            let advice = "only ids are compared, so new messages need another --producer or --sequence, or --once";
            complain(
                "pub",
                format_args!("warning: {count} NOT stored: producer {producer} has used the same ids before; {advice}"),
            );
        }
    }

    pub(super) fn warn_about_window(&self, messages_per_id: u32) {
        let window = SETTINGS[Setting::DedupSequences as usize].default;
        if self.summary.stored.div_ceil(messages_per_id.into()) > window {
            let limit = format!("by default a topic remembers only a producer's last {window} ids (dedup-sequences)");
            complain(
                "pub",
                format_args!("warning: {limit}, so a second run may store all again; for files use --once"),
            );
        }
    }

    pub(super) fn explain_repeats(&self) {
        let own = self.summary.duplicates.min(self.summary.repeated);
        if own > 0 {
            let reason = "were sent again after a lost reply; the topic keeps the first copy of each";
            complain("pub", format_args!("up to {own} of the duplicates {reason}"));
        }
    }

    fn rate(&self) -> f64 {
        self.summary.stored as f64 / self.elapsed.as_secs_f64().max(1e-9)
    }

    fn json(&self) -> serde_json::Value {
        let summary = &self.summary;
        let (first_offset, last_offset) = self.ranges.offsets().unzip();
        let position = self.ranges.single().filter(|_| summary.stored == 1).map(|(only, _)| only.to_string());
        serde_json::json!({
            "messages": summary.stored,
            "stored": summary.stored - summary.duplicates,
            "duplicates": summary.duplicates,
            "level": summary.level.map(Level::as_str),
            // The manual of 0.7.0 shows it. A level that is not reached is an error.
            "below_level": 0,
            "first_offset": first_offset,
            "last_offset": last_offset,
            "position": position,
            "partitions": self.ranges.json(),
            "unknown": summary.unknown,
            "refused": summary.refused,
            "repeated": summary.repeated,
            "queue_full": summary.queue_full,
            "empty_lines": self.empty_lines,
            "seconds": self.elapsed.as_secs_f64(),
            "messages_per_second": self.rate(),
        })
    }

    fn write_text(&self, out: &mut impl Write) -> io::Result<()> {
        let summary = &self.summary;
        if let Some(level) = summary.level {
            let stored_at = match self.shows_positions {
                true => self.ranges.describe(),
                false => self.ranges.offsets().map(|(first, last)| offsets(first, last)),
            };
            let offsets = stored_at.map(|text| text + ", ");
            let (count, level, offsets) = (messages(summary.stored), level.as_str(), offsets.unwrap_or_default());
            let (seconds, rate) = (self.elapsed.as_secs_f64(), self.rate());
            writeln!(out, "{count} {level}, {offsets}in {seconds:.3} s, {rate:.0} messages/s")?;
        } else {
            writeln!(out, "0 messages")?;
        }
        if summary.duplicates > 0 {
            writeln!(
                out,
                "stored: {}, duplicates (not stored): {}",
                summary.stored - summary.duplicates,
                summary.duplicates
            )?;
        }
        // It shows in which zone the time was read.
        if let Some(at_ms) = self.at_ms.filter(|_| summary.stored > summary.duplicates) {
            writeln!(out, "due at {}", time::show(at_ms))?;
        }
        if self.empty_lines > 0 {
            writeln!(out, "{} empty lines left out", self.empty_lines)?;
        }
        if summary.unknown > 0 {
            writeln!(out, "UNKNOWN {}: sent, but the reply did not come; stored or not", summary.unknown)?;
        }
        Ok(())
    }
}
