//! Puts the members of one group together from the messages that a start reads (`format/group_parts.rs`).
//!
//! Compaction leaves any subset of the replaced messages, so earlier texts can lack parts. The one that the last root
//! names is whole: each of its parts is the last message of its key, and they follow each other from index 0 on.

use super::group::ClassicGroup;
use super::members::Members;
use super::modern::ModernGroup;
use crate::api::AssignedPartitions;
use crate::budget::meter;
use crate::context::Context;
use crate::format::consumer_group::ConsumersParser;
use crate::format::group_members::GenerationParser;
use crate::format::group_parts::{MembersRoot, PartKey};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The members of one group, as a start rebuilds them from the stored messages.
#[derive(Default)]
pub(super) struct FoundMembers {
    pub(super) root: MembersRoot,
    /// For each slot, how many parts may lack a tombstone.
    pub(super) used: [u32; 2],
    inline: Option<Box<MemberTextReader>>,
    slots: [Option<Box<MemberTextReader>>; 2],
}

/// A group with the members that it had before the start.
pub(super) struct RestoredGroup {
    pub(super) group: Members,
    /// What the members of a classic group hold.
    pub(super) topics: AssignedPartitions,
    pub(super) lineage: u64,
}

impl FoundMembers {
    pub(super) fn is_empty(&self) -> bool {
        self.root == MembersRoot::NoMembers && self.used == [0, 0]
    }

    pub(super) fn take_root(&mut self, cx: &Context, root: MembersRoot, value: &[u8]) {
        self.root = root;
        self.inline = if root == MembersRoot::Inline { MemberTextReader::begin(cx, value) } else { None };
        for (slot, reader) in self.slots.iter_mut().enumerate() {
            reader.take_if(|_| root != MembersRoot::Parts { slot });
        }
    }

    pub(super) fn take_part(&mut self, cx: &Context, PartKey { slot, index }: PartKey, part: &[u8]) {
        let (used, before) = (&mut self.used[slot], self.slots[slot].take());
        // Parts are deleted from the last one down.
        *used = if part.is_empty() { index.min(*used) } else { index.saturating_add(1).max(*used) };
        self.slots[slot] = match (part, index) {
            ([], _) => before.filter(|reader| reader.parts <= index),
            (_, 0) => MemberTextReader::begin(cx, part),
            _ => before.filter(|reader| reader.parts == index).and_then(|reader| reader.read(cx, part)),
        };
    }

    /// The members may have changed since, in a lost run or in a directory that is lost.
    pub(super) fn forget_texts(&mut self) {
        (self.inline, self.slots) = (None, [None, None]);
    }

    /// `None`: it has no members that this version can read.
    pub(super) fn finish(mut self) -> Option<RestoredGroup> {
        let reader = if let MembersRoot::Parts { slot } = self.root { self.slots[slot].take() } else { self.inline };
        match reader.filter(|reader| reader.line.is_empty())?.parser {
            Parser::Consumers(parser) => {
                let stored = parser.finish()?;
                let (lineage, topics) = (stored.lineage, AssignedPartitions::new());
                Some(RestoredGroup { group: Members::Modern(ModernGroup::restore(stored)), topics, lineage })
            }
            Parser::Generation(parser) => {
                let mut stored = parser.finish()?;
                let (lineage, topics) = (stored.lineage, core::mem::take(&mut stored.topics));
                Some(RestoredGroup { group: Members::Classic(ClassicGroup::restore(stored)), topics, lineage })
            }
        }
    }
}

/// Parses a text as its parts come, so that at most one line of it is in memory (P13).
struct MemberTextReader {
    parser: Parser,
    parts: u32,
    /// The beginning of a line that continues in the next part.
    line: Vec<u8>,
}

#[expect(clippy::large_enum_variant, reason = "its one owner is in a box")]
enum Parser {
    Consumers(ConsumersParser),
    Generation(GenerationParser),
}

impl MemberTextReader {
    fn begin(cx: &Context, part: &[u8]) -> Option<Box<MemberTextReader>> {
        let parser = if part.starts_with(b"consumers ") {
            Parser::Consumers(ConsumersParser::default())
        } else {
            Parser::Generation(GenerationParser::default())
        };
        Box::new(MemberTextReader { parser, parts: 0, line: Vec::new() }).read(cx, part)
    }

    /// `None`: the part has a line that this version does not understand.
    fn read(mut self: Box<MemberTextReader>, cx: &Context, part: &[u8]) -> Option<Box<MemberTextReader>> {
        cx.io.spend(meter::bytes(part.len()));
        for piece in part.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(piece);
            if let Some(line) = self.line.strip_suffix(b"\n") {
                let words = Vec::from_iter(str::from_utf8(line).ok()?.split(' '));
                match &mut self.parser {
                    Parser::Consumers(parser) => parser.take_line(&words)?,
                    Parser::Generation(parser) => parser.take_line(&words)?,
                }
                self.line = Vec::new();
            }
        }
        self.parts += 1;
        Some(self)
    }
}
