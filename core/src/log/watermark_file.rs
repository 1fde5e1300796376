//! What a running log knows of its watermark file. `anchor.rs`, `clean.rs` and `commit.rs` write to the file.

use crate::effect::{EffectId, FileId};
use crate::io::Io;
use alloc::vec::Vec;
use core::mem;

/// Invariant: at every moment one of the two slots is complete on the device. So an anchoring has the file to itself,
/// and a slot that may be torn is written before the other one.
pub(super) struct WatermarkFile {
    file: FileId,
    /// The sequence of the slot that was written last.
    sequence: u64,
    /// The durable watermark that both slots hold, forced.
    anchored: u64,
    is_anchoring: bool,
    clean: CleanMark,
    /// The slot that may be half written, because the disk was full during an anchoring.
    torn: Option<SlotRole>,
    /// The next anchoring makes a new file.
    needs_renewal: bool,
    /// The tasks that wait for the end of an anchoring, or for another task that clears the clean mark.
    parked: Vec<EffectId>,
}

/// One of the two slots in the watermark file. `format/watermark.rs` explains their roles.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum SlotRole {
    Running,
    Anchored,
}

/// Whether a slot of the watermark file has the clean mark (see `clean.rs`).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum CleanMark {
    /// No slot has it.
    Absent,
    /// A slot may have it, on the device or in the page cache, but it is not the slot that was written last.
    Outdated,
    /// It is being cleared.
    Clearing,
    /// The slot that was written last has it.
    Valid,
}

impl WatermarkFile {
    /// `clean_at`: the end of the log, if the file has the clean mark.
    pub(super) fn new(file: FileId, sequence: u64, clean_at: Option<u64>) -> WatermarkFile {
        WatermarkFile {
            file,
            sequence,
            anchored: clean_at.unwrap_or(0),
            is_anchoring: false,
            clean: if clean_at.is_some() { CleanMark::Valid } else { CleanMark::Absent },
            torn: None,
            needs_renewal: false,
            parked: Vec::new(),
        }
    }

    pub(super) fn file(&self) -> FileId {
        self.file
    }

    pub(super) fn next_sequence(&mut self) -> u64 {
        self.sequence += 1;
        self.sequence
    }

    /// The running slot gets a new durable watermark, without the clean mark.
    #[inline]
    pub(super) fn begin_running_slot(&mut self) {
        debug_assert!(!self.is_anchoring && self.torn != Some(SlotRole::Anchored), "one slot stays complete (P8)");
        if self.clean == CleanMark::Valid {
            self.clean = CleanMark::Outdated;
        }
    }

    /// Returns what a task waits for until the anchoring or the clearing has ended.
    pub(super) fn park(&mut self, io: &Io) -> EffectId {
        let parked = io.park();
        self.parked.push(parked);
        parked
    }

    fn unpark_all(&mut self, io: &Io) {
        for parked in self.parked.drain(..) {
            io.unpark(parked);
        }
    }

    // ---- anchoring ----

    pub(super) fn anchored(&self) -> u64 {
        self.anchored
    }

    pub(super) fn is_anchoring(&self) -> bool {
        self.is_anchoring
    }

    pub(super) fn torn(&self) -> Option<SlotRole> {
        self.torn
    }

    /// Whether the file needs an anchoring for its own sake.
    #[inline]
    pub(super) fn needs_repair(&self) -> bool {
        self.torn == Some(SlotRole::Anchored) || (self.needs_renewal && !self.is_clearing())
    }

    /// From now on nothing else may write to the file.
    pub(super) fn begin_anchoring(&mut self) {
        self.is_anchoring = true;
    }

    pub(super) fn slot_failed(&mut self, role: SlotRole) {
        assert!(self.torn.is_none_or(|torn| torn == role), "a slot that may be torn is written first (P8)");
        self.torn = Some(role);
    }

    /// An anchoring has written and forced this slot.
    pub(super) fn slot_forced(&mut self, role: SlotRole) {
        self.torn.take_if(|torn| *torn == role);
        if role == SlotRole::Running {
            self.clean = CleanMark::Absent;
        }
    }

    /// Both slots have this durable watermark, forced.
    pub(super) fn advance_anchored(&mut self, durable: u64) {
        assert!(durable >= self.anchored, "the anchored watermark never goes back (P7)");
        self.anchored = durable;
    }

    pub(super) fn end_anchoring(&mut self, io: &Io) {
        assert!(self.is_anchoring, "one anchoring runs at a time (P8)");
        self.is_anchoring = false;
        self.unpark_all(io);
    }

    pub(super) fn want_renewal(&mut self) {
        self.needs_renewal = true;
    }

    pub(super) fn needs_renewal(&self) -> bool {
        self.needs_renewal
    }

    /// A new file with this durable watermark has taken the name. Returns the old file.
    pub(super) fn renewed(&mut self, file: FileId, durable: u64) -> FileId {
        self.needs_renewal = false;
        self.advance_anchored(durable);
        mem::replace(&mut self.file, file)
    }

    // ---- the clean mark ----

    /// Whether the slot that was written last has the clean mark.
    pub(super) fn is_clean(&self) -> bool {
        self.clean == CleanMark::Valid
    }

    /// Whether a start could find the clean mark in any slot.
    pub(super) fn may_look_clean(&self) -> bool {
        self.clean != CleanMark::Absent
    }

    pub(super) fn is_clearing(&self) -> bool {
        self.clean == CleanMark::Clearing
    }

    pub(super) fn begin_marking(&mut self) {
        self.clean = CleanMark::Outdated;
    }

    /// The slot with this sequence and the clean mark was written. Another slot may have followed it meanwhile.
    pub(super) fn end_marking(&mut self, sequence: u64) {
        if self.sequence == sequence && self.clean == CleanMark::Outdated {
            self.clean = CleanMark::Valid;
        }
    }

    /// Returns false if another task writes to the file. An anchoring clears the mark itself.
    pub(super) fn try_begin_clearing(&mut self) -> bool {
        let is_free = !self.is_anchoring && !self.is_clearing();
        if is_free {
            self.clean = CleanMark::Clearing;
        }
        is_free
    }

    pub(super) fn end_clearing(&mut self, io: &Io, is_forced: bool) {
        self.clean = if is_forced { CleanMark::Absent } else { CleanMark::Outdated };
        self.unpark_all(io);
    }
}
