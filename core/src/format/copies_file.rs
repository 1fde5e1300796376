//! The file `copies.toml`. A directory has it if it is one of several copies, or was one. It says how new the copy is.
//!
//! A **run** is a time in which the same copies count for `REPLICATED`. It has a number. Each start begins a new run,
//! and so does a change of the copies while the broker serves. `copies/choose.rs` says why a start needs these numbers.

use crate::format::features::FrameFeatures;
use crate::format::frame::LogId;
use crate::format::topic_file::{FileError, TomlKeys, render_with_features, render_with_relay_log};
use alloc::format;
use alloc::string::String;

/// The content of the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Membership {
    /// All copies of the same data have the same random id.
    pub set: LogId,
    /// The last run of which this copy was a part. 0: it was never whole.
    pub run: u64,
    /// If it was never whole: the run in which a broker began to make it. If it was chosen by a start that has not
    /// got to serve: the last run that was served. If it had everything, and a start has chosen another one: `run`.
    /// Otherwise 0.
    pub begun: u64,
    /// The highest number that a start or a change has tried to use for a run.
    pub tried: u64,
    /// In that run the broker served from this directory. So it can have messages that no other copy has. A start that
    /// takes over sets this only when its epoch is durable.
    pub first: bool,
    /// The run has ended cleanly: all of its copies have the same.
    pub clean: bool,
    /// No other copy was ever complete, or a person has given up the others.
    pub alone: bool,
    /// The last run of which a copy in an object store was to be a part. 0: there was none.
    pub stored: u64,
    /// How many directories there were in that run.
    pub directories: u64,
    /// How many of them had to have a message before it was answered `REPLICATED`.
    pub needed: u64,
}

const NOTE: &str = "# This directory is one of several copies. Do not edit.\n";
const KEYS: [&str; 10] = ["set", "run", "begun", "tried", "first", "clean", "alone", "stored", "directories", "needed"];

impl Membership {
    /// Whether the directory was ever complete. Otherwise what it has counts for nothing.
    pub fn has_messages(&self) -> bool {
        self.run > 0 || self.first
    }

    /// The last run in which its data can have changed. A start that is refused or interrupted does not count.
    pub(crate) fn served_run(&self) -> u64 {
        if self.run > 0 && self.begun > 0 { self.begun } else { self.run }
    }

    /// Whether no other directory has more of its last run.
    pub(crate) fn had_everything(&self) -> bool {
        self.first || self.clean
    }

    /// Whether a start has chosen another directory since this one had everything.
    pub(crate) fn is_passed_over(&self) -> bool {
        self.begun == self.run
    }

    /// What the file says after a start has tried this run with another directory.
    pub(crate) fn passed_over(self, tried: u64) -> Membership {
        let is_news = self.begun == 0 && self.had_everything();
        Membership { tried, begun: if is_news { self.run } else { self.begun }, ..self }
    }

    /// Whether a start has chosen this directory though it may be behind, and has not begun its epoch yet.
    pub(crate) fn is_taking_over(&self) -> bool {
        !self.first && (1..self.run).contains(&self.begun)
    }

    /// Whether a store is as the takeover by this directory has left it. Only a takeover writes a run into a store
    /// without raising its `stored`.
    pub(crate) fn is_just_taken_by(&self, directory: &Membership) -> bool {
        self.set == directory.set && self.run == directory.stored && self.run > self.stored
    }

    /// How many directories a start or a new run needs, so that one of them has every message that was answered `REPLICATED`.
    pub(crate) fn enough(&self) -> u64 {
        (self.directories + 1).saturating_sub(self.needed)
    }

    /// The text of the file. It lists the features too: a standby reads nothing else before it claims a store.
    pub fn render(&self) -> String {
        self.render_with(FrameFeatures::NONE)
    }

    pub(crate) fn render_with(&self, features: FrameFeatures) -> String {
        render_with_features(NOTE, &self.lines(), features)
    }

    /// The file of a store that names a relay log. An earlier release would take over without that log, so it refuses.
    pub(crate) fn render_with_relay_log(&self, features: FrameFeatures) -> String {
        render_with_relay_log(NOTE, &self.lines(), features)
    }

    fn lines(&self) -> String {
        let Membership { set, run, begun, tried, first, clean, alone, stored, directories, needed } = *self;
        let numbers = [run, begun, tried, first.into(), clean.into(), alone.into(), stored, directories, needed];
        let mut lines = format!("{} = \"{:032x}\"\n", KEYS[0], u128::from_be_bytes(set));
        for (key, number) in KEYS[1..].iter().zip(numbers) {
            lines.push_str(&format!("{key} = {number}\n"));
        }
        lines
    }

    /// Parses the complete file.
    ///
    /// # Errors
    /// As [`TopicToml::parse`](crate::format::topic_file::TopicToml::parse).
    pub fn parse(file: &[u8]) -> Result<Membership, FileError> {
        let keys = TomlKeys::read_with_features(file, &KEYS)?;
        let number = |name| {
            u64::try_from(keys.integer(name)?)
                .map_err(|_| FileError::Damaged(format!("{name} is no number of this kind")))
        };
        Ok(Membership {
            set: keys.log_id("set")?,
            run: number("run")?,
            begun: number("begun")?,
            tried: number("tried")?,
            first: number("first")? != 0,
            clean: number("clean")? != 0,
            alone: number("alone")? != 0,
            stored: number("stored")?,
            directories: number("directories")?,
            needed: number("needed")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_and_damage_is_noticed() {
        let written = Membership {
            set: [7; 16],
            run: 5,
            begun: 3,
            tried: 6,
            first: true,
            clean: false,
            alone: true,
            stored: 4,
            directories: 3,
            needed: 2,
        };
        let text = written.render();
        assert_eq!(Membership::parse(text.as_bytes()), Ok(written));
        let changed = text.replace("run = 5", "run = 4");
        assert!(matches!(Membership::parse(changed.as_bytes()), Err(FileError::Damaged(_))));
        assert!(matches!(Membership::parse(&text.as_bytes()[..text.len() / 2]), Err(FileError::Damaged(_))));
    }
}
