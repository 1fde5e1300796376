//! What happened in a run, step by step: always as a hash, so that two runs can be compared (P17), and as text on request.
//!
//! The text of a step goes into the hash, whether or not the text is kept. So changing the text of a step changes the hash of every
//! run that has it.

use crate::disk::StateHash;
use std::fmt::{self, Write};

/// Where a step happens: the columns of the report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Lane {
    /// Outside of the broker and its clients: crashes, restarts, the clock.
    World,
    /// At a client, by number.
    Client(usize),
    /// At the client that reads everything at the end.
    Auditor,
    /// At the broker: what it emits.
    Broker,
    /// In the page cache.
    Cache,
    /// On the platter.
    Disk,
}

impl Lane {
    /// Its number in the hash.
    fn number(self) -> u64 {
        match self {
            Lane::World => 0,
            Lane::Broker => 1,
            Lane::Cache => 2,
            Lane::Disk => 3,
            Lane::Client(number) => 4 + number as u64,
            Lane::Auditor => 103,
        }
    }
}

/// What kind of step it is, where the report shows that.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// A step like most.
    Plain,
    /// A reply is sent.
    Reply,
    /// Something failed.
    Failure,
    /// The process was killed, or the power failed.
    Crash,
    /// A power loss took a file or changed it.
    Lost,
    /// A power loss left files as they were.
    Kept,
}

/// One step as text.
#[derive(Clone, Debug)]
pub struct Line {
    /// Its number.
    pub step: u64,
    /// When it happened, in virtual nanoseconds.
    pub at_ns: u64,
    /// Where.
    pub lane: Lane,
    /// What kind.
    pub kind: Kind,
    /// What happened.
    pub text: String,
    /// The durable watermark of the default topic at that moment, where it is known.
    pub watermark: Option<u64>,
}

/// The trace of a run.
pub struct Trace {
    hash: StateHash,
    /// How many steps there were.
    pub steps: u64,
    /// The steps as text, where that is kept.
    pub lines: Option<Vec<Line>>,
}

impl Trace {
    /// An empty trace. `keep`: also keep the steps as text.
    pub fn new(keep: bool) -> Trace {
        Trace { hash: StateHash::new(), steps: 0, lines: keep.then(Vec::new) }
    }

    /// Adds a step.
    pub fn add_step(&mut self, at_ns: u64, lane: Lane, text: fmt::Arguments<'_>) {
        self.steps += 1;
        self.hash.number(at_ns);
        self.hash.number(lane.number());
        write!(Hashing(&mut self.hash), "{text}").expect("a hash takes everything");
        self.tell(at_ns, lane, Kind::Plain, text);
    }

    /// Adds text that is only for people and not part of the hash.
    pub fn tell(&mut self, at_ns: u64, lane: Lane, kind: Kind, text: fmt::Arguments<'_>) {
        if let Some(lines) = &mut self.lines {
            lines.push(Line { step: self.steps, at_ns, lane, kind, text: text.to_string(), watermark: None });
        }
    }

    /// Adds the content of a step to the hash.
    pub fn bytes(&mut self, bytes: &[u8]) {
        self.hash.bytes(bytes);
    }

    /// Says of what kind the last step was.
    pub fn mark_as(&mut self, kind: Kind) {
        self.last(|line| line.kind = kind);
    }

    /// Says where the durable watermark of the default topic was at the last step.
    pub fn mark_watermark(&mut self, watermark: u64) {
        self.last(|line| line.watermark = Some(watermark));
    }

    /// The hash of all steps.
    pub fn hash(&self) -> u128 {
        self.hash.clone().finish()
    }

    fn last(&mut self, change: impl FnOnce(&mut Line)) {
        if let Some(line) = self.lines.as_mut().and_then(|lines| lines.last_mut()) {
            change(line);
        }
    }
}

struct Hashing<'a>(&'a mut StateHash);

impl fmt::Write for Hashing<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.bytes(text.as_bytes());
        Ok(())
    }
}
