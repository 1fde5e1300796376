//! Copies of the data directory on other disks, so that messages survive the loss of a disk (P18).

use crate::effect::CopyId;
use crate::engine::copies as engine;
use crate::event::Now;
use crate::recovery::Tool;
use alloc::string::String;

pub use crate::engine::copies::{Choice, Given, GivenDirectory, GivenStore, Location, Needed, StartOfCopy};

/// Chooses, and begins a new run. All its effects are on copies ([`OnCopy`](crate::effect::Effect::OnCopy)).
pub type Chooser = Tool<Choice>;

impl Chooser {
    /// Creates a chooser. It begins with the event `Start`.
    pub fn new(given: Given) -> Chooser {
        Tool { engine: engine::Chooser::new(given) }
    }

    /// As [`Chooser::new`], but it refuses to begin without any data, as it would if no disk is mounted.
    pub fn requiring_data(given: Given) -> Chooser {
        Tool { engine: engine::Chooser::requiring_data(given) }
    }
}

/// Decides when to take over from a broker that writes heartbeats into an object store.
pub struct Standby {
    engine: engine::Standby,
}

impl Standby {
    /// A standby that takes over after so much silence. `None`: it never decides by itself.
    pub fn new(silence_ns: Option<u64>) -> Standby {
        Standby { engine: engine::Standby::new(silence_ns) }
    }

    /// Whether a directory has messages, so that its broker need not wait. `copies` is its file
    /// [`COPIES`](crate::format::layout::COPIES).
    pub fn has_messages(has_format: bool, copies: Option<&[u8]>) -> bool {
        engine::Standby::has_messages(has_format, copies)
    }

    /// Reads the heartbeat from the store.
    pub fn look(store: CopyId) -> Tool<Option<String>> {
        Tool { engine: engine::Standby::look(store) }
    }

    /// Copies the files that no longer change from the store into this directory, so that a takeover has less to do.
    /// Returns their number.
    pub fn copy_ahead(store: CopyId) -> Tool<u64> {
        Tool { engine: engine::Standby::copy_ahead(store) }
    }

    /// Takes the result of [`Standby::look`], or any text that changes with each write to the store. Returns whether to
    /// take over now. While the store can't be reached, no silence is counted.
    pub fn saw(&mut self, now: Now, sign: Result<Option<String>, String>) -> bool {
        self.engine.saw(now, sign)
    }

    /// For how long the heartbeat has not changed. `None`: the standby sees no heartbeat.
    pub fn silent_ns(&self, now: Now) -> Option<u64> {
        self.engine.silent_ns(now)
    }

    /// The last heartbeat.
    pub fn last_sign(self) -> Option<String> {
        self.engine.last_sign()
    }
}
