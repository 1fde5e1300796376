//! The text with the generation of a classic group. `group_parts.rs` spreads it over messages.
//!
//! ```text
//! generation <lineage> <number> <time> <protocol type> <protocol> <leader>
//! rebalancing
//! topic <name> <partition>...
//! no-topic <name>
//! left <id>
//! edit <position>[-<position>],... <edit>...
//! member <id> <client> <host> <session ms> <rebalance ms> <assignment>
//! instance <name> <replaced id>
//! absent
//! protocol <name> <metadata>
//! ```
//!
//! The last three belong to the member before them. A change is appended to the text: it repeats the first line, and
//! has only the topics and members that differ. `edit` has [small changes](super::group_edits) to members, by their
//! positions in the order of the ids after that change. A text with any other line counts as a group without members.

use super::group_edits::{Edits, GroupEdit};
use super::group_parts::{Text, bytes, push_line, text};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use bytes::Bytes;

/// A generation, with the members that the group has now, or a change to it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct StoredGeneration {
    /// See `coordinator/lineage.rs`.
    pub(crate) lineage: u64,
    pub(crate) number: i32,
    pub(crate) began_ms: i64,
    pub(crate) kind: String,
    pub(crate) protocol: String,
    pub(crate) leader: String,
    /// The members have to join again. The leader may have left, and new members may not know the protocol.
    pub(crate) is_rebalancing: bool,
    /// The assigned partitions that the leader had the right to consume, by the escaped names of their topics.
    pub(crate) topics: OrderedMap<Arc<str>, OrderedSet<u32>>,
    pub(crate) members: Vec<StoredMember>,
    /// In a change, the ids of the members that are gone.
    pub(crate) left: Vec<String>,
    /// In a change, the topics that are no longer assigned.
    pub(crate) dropped_topics: Vec<Arc<str>>,
    /// In a change, the positions of the members that have these edits.
    pub(crate) edited: OrderedMap<Edits, Vec<usize>>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct StoredMember {
    pub(crate) id: String,
    pub(crate) client: String,
    pub(crate) host: String,
    pub(crate) session_ms: u64,
    pub(crate) rebalance_ms: u64,
    pub(crate) assignment: Bytes,
    pub(crate) instance: Option<String>,
    /// The id that its instance had before, or empty.
    pub(crate) replaced: String,
    /// The generation has begun without it.
    pub(crate) is_absent: bool,
    pub(crate) protocols: Vec<(String, Bytes)>,
}

impl StoredGeneration {
    pub(crate) fn render(&self) -> Text {
        let mut out = Text::default();
        let start = format!("generation {} {} {}", self.lineage, self.number, self.began_ms);
        push_line(&mut out.end, &start, &[&self.kind, &self.protocol, &self.leader]);
        if self.is_rebalancing {
            out.end.extend_from_slice(b"rebalancing\n");
        }
        for (topic, indexes) in &self.topics {
            let indexes: Vec<String> = indexes.iter().map(u32::to_string).collect();
            push_line(&mut out.end, &format!("topic {topic}"), &indexes);
        }
        for topic in &self.dropped_topics {
            out.end.extend(format!("no-topic {topic}\n").bytes());
        }
        for id in &self.left {
            push_line(&mut out.end, "left", &[id]);
        }
        for (edits, positions) in &self.edited {
            let runs = positions.chunk_by(|one, next| one + 1 == *next).map(|run| match run {
                [first, .., last] => format!("{first}-{last}"),
                _ => run[0].to_string(),
            });
            out.end.extend(format!("edit {}", Vec::from_iter(runs).join(",")).bytes());
            out.end.extend(edits.as_bytes().iter().chain(b"\n"));
        }
        for member in &self.members {
            let (session_ms, rebalance_ms) = (member.session_ms.to_string(), member.rebalance_ms.to_string());
            let words = [&member.id, &member.client, &member.host, &session_ms, &rebalance_ms];
            out.push_line("member", &words, &member.assignment);
            if let Some(instance) = &member.instance {
                push_line(&mut out.end, "instance", &[instance, &member.replaced]);
            }
            if member.is_absent {
                out.end.extend_from_slice(b"absent\n");
            }
            for (name, metadata) in &member.protocols {
                out.push_line("protocol", &[name], metadata);
            }
        }
        out
    }

    fn all_know(&self, protocol: &str) -> bool {
        self.members.iter().all(|member| member.protocols.iter().any(|(name, _)| name == protocol))
    }
}

/// Reads a generation and its changes, line by line.
#[derive(Default)]
pub(crate) struct GenerationParser {
    stored: StoredGeneration,
    members: OrderedMap<String, StoredMember>,
    last_id: String,
    /// Those of the last change, by the positions of their members.
    edits: OrderedMap<usize, Rc<[GroupEdit]>>,
}

impl GenerationParser {
    /// `None`: this version does not understand the line.
    pub(crate) fn take_line(&mut self, words: &[&str]) -> Option<()> {
        match *words {
            ["generation", lineage, number, began_ms, kind, protocol, leader] => {
                self.apply_edits()?;
                self.stored = StoredGeneration {
                    lineage: lineage.parse().ok()?,
                    number: number.parse().ok()?,
                    began_ms: began_ms.parse().ok()?,
                    kind: text(kind)?,
                    protocol: text(protocol)?,
                    leader: text(leader)?,
                    topics: core::mem::take(&mut self.stored.topics),
                    ..StoredGeneration::default()
                };
            }
            ["rebalancing"] => self.stored.is_rebalancing = true,
            ["topic", name, ref indexes @ ..] => {
                let indexes = indexes.iter().map(|index| index.parse().ok()).collect::<Option<_>>()?;
                self.stored.topics.insert(name.into(), indexes);
            }
            ["no-topic", name] => drop(self.stored.topics.remove(name)),
            ["edit", positions, ref edits @ ..] => {
                let edits: Rc<[GroupEdit]> = edits.iter().map(|word| GroupEdit::parse(word)).collect::<Option<_>>()?;
                for run in positions.split(',') {
                    let (first, last) = run.split_once('-').unwrap_or((run, run));
                    let (first, last): (usize, usize) = (first.parse().ok()?, last.parse().ok()?);
                    // The lines of new members follow, but an edited one is known already.
                    if last.checked_sub(first)? >= self.members.len() {
                        return None;
                    }
                    self.edits.extend((first..=last).map(|position| (position, edits.clone())));
                }
            }
            ["left", id] => drop(self.members.remove(&text(id)?)),
            ["member", id, client, host, session_ms, rebalance_ms, assignment] => {
                self.last_id = text(id)?;
                let member = StoredMember {
                    id: self.last_id.clone(),
                    client: text(client)?,
                    host: text(host)?,
                    session_ms: session_ms.parse::<u32>().ok()?.into(),
                    rebalance_ms: rebalance_ms.parse::<u32>().ok()?.into(),
                    assignment: bytes(assignment)?,
                    ..StoredMember::default()
                };
                self.members.insert(self.last_id.clone(), member);
            }
            ["instance", name, replaced] => {
                let member = self.last_member()?;
                (member.instance, member.replaced) = (Some(text(name)?), text(replaced)?);
            }
            ["absent"] => self.last_member()?.is_absent = true,
            ["protocol", name, metadata] => self.last_member()?.protocols.push((text(name)?, bytes(metadata)?)),
            _ => return None,
        }
        Some(())
    }

    /// `None`: no group can have these members.
    pub(crate) fn finish(mut self) -> Option<StoredGeneration> {
        self.apply_edits()?;
        let stored = StoredGeneration { members: self.members.into_values().collect(), ..self.stored };
        let is_valid = if stored.is_rebalancing {
            stored.members.first()?.protocols.iter().any(|(name, _)| stored.all_know(name))
        } else {
            stored.members.iter().any(|member| member.id == stored.leader) && stored.all_know(&stored.protocol)
        };
        is_valid.then_some(stored)
    }

    fn apply_edits(&mut self) -> Option<()> {
        let mut members = self.members.values_mut().enumerate();
        for (position, edits) in core::mem::take(&mut self.edits) {
            let (_, member) = members.find(|(at, _)| *at == position)?;
            for edit in edits.iter() {
                let field = match edit.field {
                    0 => &mut member.assignment,
                    field => &mut member.protocols.get_mut(field - 1)?.1,
                };
                *field = edit.apply(field)?;
            }
        }
        Some(())
    }

    fn last_member(&mut self) -> Option<&mut StoredMember> {
        self.members.get_mut(&self.last_id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const VALUE: &str = "generation 7 3 1000 consumer range a-1\ntopic a%3Ab 0 2\n\
        member a-1 my%20app /::1 45000 300000 %00%01\ninstance one a-0\nabsent\nprotocol range \n";

    fn parse(text: &str) -> Option<StoredGeneration> {
        let mut parser = GenerationParser::default();
        for line in text.lines() {
            parser.take_line(&Vec::from_iter(line.split(' ')))?;
        }
        parser.finish()
    }

    fn render(stored: &StoredGeneration) -> String {
        String::from_utf8(stored.render().take(usize::MAX)).expect("it is encoded")
    }

    #[test]
    fn a_generation_is_written_as_the_format_says() {
        let stored = parse(VALUE).expect("it is valid");
        assert_eq!((stored.lineage, stored.number, stored.members[0].session_ms), (7, 3, 45_000));
        assert_eq!(render(&stored), VALUE);
        for invalid in [String::new(), format!("{VALUE}newer\n"), VALUE.replace("protocol range", "protocol other")] {
            assert_eq!(parse(&invalid), None);
        }
    }

    proptest! {
        #[test]
        fn a_generation_comes_back(name: String, data: Vec<u8>) {
            let mut stored = parse(VALUE).expect("it is valid");
            let member = &mut stored.members[0];
            member.protocols.push((name.clone(), data.clone().into()));
            (member.client, member.instance, member.assignment) = (name.clone(), Some(name), data.into());
            prop_assert_eq!(parse(&render(&stored)), Some(stored));
        }
    }
}
