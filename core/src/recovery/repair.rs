//! Repair: brings a damaged data directory back into a state that a broker serves, and keeps everything that is whole.

use super::tool::Tool;
use crate::engine::damage::repair as engine;
use crate::format::frame::{Frame, LogId};
use alloc::string::String;
use alloc::vec::Vec;

pub use crate::engine::damage::repair::{
    DamagedRange as Hurt, Decisions, GroupOffset, Healed, HealedFile, Losses, Options, Records, RepairMarker as Marker,
};

/// The result of a repair, or of a look at what it would do.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Repair {
    /// Everything that is damaged.
    pub hurts: Vec<Hurt>,
    /// What a person has to decide before anything can be repaired.
    pub questions: Vec<String>,
    /// The folder with the files as they were before. `None`: nothing was changed.
    pub kept_in: Option<String>,
    /// An earlier repair was interrupted.
    pub was_interrupted: bool,
    /// Records of the commit log are lost, or may be. Then any topic may lack more than `hurts` says, and a
    /// transaction may be partial.
    pub has_lost_records: bool,
}

/// A [`Repair`] with what it costs readers.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct RepairV2 {
    /// What is damaged.
    pub repair: Repair,
    /// The messages that are lost.
    pub losses: Losses,
}

impl RepairV2 {
    fn from_engine(repair: engine::Repair) -> RepairV2 {
        let engine::Repair { hurts, questions, kept_in, was_interrupted, has_lost_records, losses } = repair;
        RepairV2 { repair: Repair { hurts, questions, kept_in, was_interrupted, has_lost_records }, losses }
    }
}

/// Repairs a data directory that no broker uses. Unless it is told to repair in place, it emits only `List`, `Open`,
/// `Read` and `CloseFile`. Its memory grows with the number of damaged places and with the commit log, not with the
/// size of the topics.
pub type Repairer = Tool<Repair>;

impl Repairer {
    /// Creates a repairer. It begins with the event `Start`. It takes no [`Decisions`], and aborts the transactions
    /// whose outcome is unknown.
    pub fn new(options: Options) -> Repairer {
        Repairer::aborting(None, options)
    }

    /// As [`Repairer::new`], after a [`Healer`] has run with the same options.
    pub fn after(healed: Healed, options: Options) -> Repairer {
        Repairer::aborting(Some(healed), options)
    }

    fn aborting(healed: Option<Healed>, options: Options) -> Repairer {
        let decisions = Decisions { commits_others: Some(false), ..Decisions::default() };
        Tool { engine: RepairerV2::deciding(healed, options, decisions).engine.map(|result| result.repair) }
    }
}

/// A [`Repairer`] that takes the operator's decisions, and counts the messages that readers miss.
pub type RepairerV2 = Tool<RepairV2>;

impl RepairerV2 {
    /// Creates a repairer. `healed`: the result of a [`Healer`] that has run with the same options.
    pub fn deciding(healed: Option<Healed>, options: Options, decisions: Decisions) -> RepairerV2 {
        Tool { engine: engine::Repairer::new(healed, options, decisions).map(RepairV2::from_engine) }
    }
}

/// Heals a data directory that no broker uses. Effects on the copies only read.
pub type Healer = Tool<Healed>;

impl Healer {
    /// `copies` are their names, by [`CopyId`](crate::effect::CopyId). Without `in_place` nothing is changed.
    /// `entropy`: random bytes.
    pub fn new(copies: Vec<String>, topic: Option<String>, in_place: bool, entropy: [u8; 16]) -> Healer {
        Healer::with_compaction(copies, topic, in_place, entropy, Some(false))
    }

    /// As [`Healer::new`]. `compacts`: whether the broker compacts the topics that have no such setting of their own.
    /// `None` makes that a question if it matters.
    pub fn with_compaction(
        copies: Vec<String>,
        topic: Option<String>,
        in_place: bool,
        entropy: [u8; 16],
        compacts: Option<bool>,
    ) -> Healer {
        Tool { engine: engine::Healer::new(copies, topic, in_place, entropy, compacts) }
    }

    /// Where the directories and the store were at the last start, from the content of
    /// [`HISTORY`](crate::format::layout::HISTORY).
    pub fn addresses(history: &[u8]) -> Vec<String> {
        engine::Healer::addresses(history)
    }
}

/// Reads the commit log for a tool that reads the files of topics itself. It changes nothing.
pub type RecordReader = Tool<Records>;

impl RecordReader {
    /// Creates a reader. It begins with the event `Start`.
    pub fn of_commit_log() -> RecordReader {
        Tool { engine: engine::RecordReader::of_commit_log() }
    }
}

impl Records {
    /// The frames of a log, in order. All of them were durable. The log's own files may have them too.
    pub fn frames(&self, log: &LogId) -> impl Iterator<Item = Frame<'_>> + use<'_> {
        self.frames_of(log).map(Frame::from_engine)
    }
}
