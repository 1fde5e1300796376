//! Decides which messages store the members of one group (`format/group_parts.rs`).
//!
//! A small group is written whole, in its root. A larger one has a *snapshot* in the parts of one slot, and each change
//! adds one part. When the changes outweigh the snapshot, a new one replaces them, so the writes grow linearly.
//!
//! What is on disk if the power fails:
//!
//! 1. A change is one message: it is there, or not.
//! 2. A snapshot goes into the slot that the root does not name, in any number of batches. The old text still holds.
//! 3. The new root is in the batch of the last part. From then on the snapshot holds.
//! 4. The parts that the root does not use get tombstones, from the last one down. A start finds those that are left.

use super::members::Members;
use super::store::CommitStore;
use crate::budget::account::Reservation;
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::context::Context;
use crate::format::group_parts::{MembersRoot, PartKey, Text};
use crate::format::message::Batch;
use crate::log::storage::DiskState;
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The longest text in a root.
const INLINE_BYTES: u64 = 4096;
/// The changes may have so many times the bytes of their snapshot.
const CHANGES_FACTOR: usize = 2;

/// Decides which messages store one group's members. It describes what is appended, which need not be durable yet.
#[derive(Default)]
pub(super) struct MemberLog {
    root: MembersRoot,
    /// For each slot, how many parts may lack a tombstone.
    used: [u32; 2],
    /// How many parts the root uses.
    parts: u32,
    /// How many bytes of changes may follow until the next snapshot.
    change_bytes_left: usize,
    write: Option<Box<PendingText>>,
}

/// A text that is not completely appended yet.
struct PendingText {
    target: TextKind,
    next_part: Vec<u8>,
    rest: Text,
    appended_bytes: usize,
    _memory: Reservation,
}

#[derive(Clone, Copy)]
enum TextKind {
    Root,
    Change(PartKey),
    Snapshot(PartKey),
}

impl MemberLog {
    /// What a start has found. The next write is a snapshot.
    pub(super) fn found(root: MembersRoot, used: [u32; 2]) -> MemberLog {
        let parts = if let MembersRoot::Parts { slot } = root { used[slot] } else { 0 };
        MemberLog { root, used, parts, ..MemberLog::default() }
    }

    pub(super) fn root(&self) -> MembersRoot {
        self.root
    }

    /// A root without a text was appended. That ends a write.
    pub(super) fn set_root(&mut self, root: MembersRoot) {
        *self = MemberLog { root, used: self.used, ..MemberLog::default() };
    }

    pub(super) fn is_writing(&self) -> bool {
        self.write.is_some()
    }

    /// Whether the write has more than one part.
    pub(super) fn is_writing_parts(&self) -> bool {
        self.write.as_ref().is_some_and(|write| write.appended_bytes > 0 || !write.rest.is_empty())
    }

    /// An upper bound of the text that the write has yet to append.
    pub(super) fn bytes_to_write(&self) -> u64 {
        self.write.as_ref().map_or(0, |write| write.next_part.len() + write.rest.len_max()) as u64
    }

    /// Begins to write the members as they are now.
    pub(super) fn begin(
        &mut self,
        cx: &Context,
        disk: &DiskState,
        store: &CommitStore,
        name: &str,
        group: &mut Members,
        lineage: u64,
    ) {
        let change = self.change(cx, disk, || group.render_changes(lineage, || store.assigned_to(name)));
        let (target, mut rest) = change.unwrap_or_else(|| {
            let text = group.render_all(lineage, store.assigned_to(name));
            let is_short = text.len_max() <= part_bytes(cx).min(cx.io.scaled(INLINE_BYTES) as usize);
            let slot = usize::from(self.root == MembersRoot::Parts { slot: 0 });
            (if is_short { TextKind::Root } else { TextKind::Snapshot(PartKey { slot, index: 0 }) }, text)
        });
        cx.io.spend(group.len() as u64 * meter::ENTRY + meter::bytes(rest.memory()));
        let mut memory = cx.memory.part(MemoryCategory::State);
        let next_part = rest.take(part_bytes(cx));
        memory.set((next_part.len() + rest.memory()) as u64);
        self.write = Some(Box::new(PendingText { target, next_part, rest, appended_bytes: 0, _memory: memory }));
    }

    /// `None`: the whole group has to be written.
    fn change(
        &self,
        cx: &Context,
        disk: &DiskState,
        render: impl FnOnce() -> Option<Text>,
    ) -> Option<(TextKind, Text)> {
        let MembersRoot::Parts { slot } = self.root else { return None };
        if self.change_bytes_left == 0 && !disk.is_full() {
            return None;
        }
        let text = render().filter(|text| text.len_max() <= part_bytes(cx))?;
        Some((TextKind::Change(PartKey { slot, index: self.parts }), text))
    }

    /// The next batch of the write. Call [`MemberLog::batch_appended`] when the log has taken it.
    pub(super) fn next_batch(&self, name: &str) -> Batch {
        let (write, mut batch) = (self.write.as_ref().expect("a write has begun"), Batch::default());
        match write.target {
            TextKind::Root => MembersRoot::Inline.push_to(&mut batch, name, &write.next_part),
            TextKind::Change(key) => key.push_to(&mut batch, name, &write.next_part),
            TextKind::Snapshot(key) => {
                key.push_to(&mut batch, name, &write.next_part);
                if write.rest.is_empty() {
                    MembersRoot::Parts { slot: key.slot }.push_to(&mut batch, name, &[]);
                }
            }
        }
        batch
    }

    pub(super) fn batch_appended(&mut self, cx: &Context, bytes: usize) {
        let mut write = self.write.take().expect("a write has begun");
        write.appended_bytes += bytes;
        if let TextKind::Change(key) | TextKind::Snapshot(key) = write.target {
            self.used[key.slot] = self.used[key.slot].max(key.index + 1);
        }
        match write.target {
            TextKind::Root => self.set_root(MembersRoot::Inline),
            TextKind::Change(_) => {
                self.parts += 1;
                self.change_bytes_left = self.change_bytes_left.saturating_sub(bytes);
            }
            TextKind::Snapshot(PartKey { slot, index }) if write.rest.is_empty() => {
                (self.root, self.parts) = (MembersRoot::Parts { slot }, index + 1);
                self.change_bytes_left = CHANGES_FACTOR * write.appended_bytes;
            }
            TextKind::Snapshot(PartKey { slot, index }) => {
                write.target = TextKind::Snapshot(PartKey { slot, index: index + 1 });
                write.next_part = write.rest.take(part_bytes(cx));
                self.write = Some(write);
            }
        }
    }

    /// Step 4: the parts that need a tombstone, in that order. Call [`MemberLog::part_deleted`] for each that gets one.
    pub(super) fn unused_parts(&self) -> impl Iterator<Item = PartKey> {
        (0..2).filter(|_| !self.is_writing()).flat_map(|slot| {
            let needed = if self.root == (MembersRoot::Parts { slot }) { self.parts } else { 0 };
            (needed..self.used[slot]).rev().map(move |index| PartKey { slot, index })
        })
    }

    pub(super) fn part_deleted(&mut self, key: PartKey) {
        self.used[key.slot] = key.index;
    }
}

/// The length of a part, and the most bytes of members that wait for a force before the next batch. What is under way
/// when the disk becomes full takes space of the ballast, most of which must stay for commits (P11).
pub(super) fn part_bytes(cx: &Context) -> usize {
    const BYTES_MIN: u64 = 512;
    const BYTES_MAX: u64 = 256 << 10;
    let of_ballast = if cx.config.ballast_bytes == 0 { BYTES_MAX } else { cx.config.ballast_bytes / 8 };
    cx.io.scaled(BYTES_MAX).min(of_ballast).max(BYTES_MIN) as usize
}
