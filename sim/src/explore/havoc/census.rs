//! Finds the whole records on all disks, byte by byte, without the readers of the broker.

use crate::check::clean_mark::STAGED;
use crate::disk::{SimDisk, Tree};
use crate::history::log::Log;
use crate::machine::Machine;
use crate::stored::messages_in;
use plimsoll_core::format::commit_record::{self, CommitEntry};
use plimsoll_core::format::frame::{self, Decoded, Frame, Kind, LogId, Salt};
use plimsoll_core::format::layout;
use plimsoll_core::format::topic_file::TopicToml;
use std::collections::{BTreeMap, BTreeSet};

/// A whole record.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Record {
    /// The directory of its log, below `topics/`.
    pub(super) log: String,
    pub(super) offset: u64,
    /// The value of a message, or else the payload.
    pub(super) content: Vec<u8>,
}

/// The ids that logs have had, by their directories.
#[derive(Default)]
pub(super) struct Census(BTreeMap<String, BTreeSet<LogId>>);

impl Census {
    /// Learns the ids, while the files that have them are whole.
    fn learn(&mut self, tree: &Tree) {
        for (path, content) in tree {
            let toml =
                content.as_ref().filter(|_| path.ends_with(".toml")).and_then(|file| TopicToml::parse(file).ok());
            if let (Some(toml), Some((_, log))) = (toml, layout::parent(path).split_once("topics/")) {
                self.0.entry(log.into()).or_default().insert(toml.log_id);
            }
        }
    }

    /// The records in a file, if it is a segment under any name.
    pub(super) fn in_file(&self, path: &str, bytes: &[u8]) -> Vec<Record> {
        let parsed = path.split_once("topics").and_then(|(_, rest)| rest.split_once('/')?.1.split_once("/log/"));
        let Some((log, name)) = parsed.filter(|(_, name)| name.contains(".log")) else { return Vec::new() };
        let (log, base) = (log.replace(STAGED, ""), name[..20].parse().expect("the name of a segment"));
        let mut records = Vec::new();
        for id in self.0.get(&log).into_iter().flatten() {
            for frame in frames(bytes, Salt::new(id, base)) {
                let messages = records_in(&log, &frame);
                if messages.is_empty() && frame.kind != Kind::Padding {
                    records.push(Record { log: log.clone(), offset: frame.offset, content: frame.payload.to_vec() });
                }
                records.extend(messages);
            }
        }
        records
    }

    /// Adds the messages that are inside of records of the commit log.
    pub(super) fn with_carried(&self, mut records: BTreeSet<Record>) -> BTreeSet<Record> {
        let mut carried = Vec::new();
        for Record { content, .. } in records.iter().filter(|record| record.log == layout::COMMIT_LOG) {
            let payload = [&[0; frame::PREFIX_BYTES][..], content].concat();
            for entry in frame::interpret(0, &payload).and_then(|it| commit_record::parse(&it)).unwrap_or_default() {
                let CommitEntry::Frames { log, bytes } = entry else { continue };
                let Some((log, _)) = self.0.iter().find(|(_, ids)| ids.contains(&log)) else { continue };
                carried.extend(commit_record::frames(bytes).flat_map(|frame| records_in(log, &frame)));
            }
        }
        records.extend(carried);
        records
    }

    /// The records in finished segments. `with_kept`: also in those that were put aside.
    pub(super) fn everywhere(&mut self, machine: &Machine, with_kept: bool) -> BTreeSet<Record> {
        let mut records = BTreeSet::new();
        for place in machine.places() {
            let tree = machine.content_of(place).tree();
            self.learn(&tree);
            let topics = if tree.contains_key(layout::TOPICS) { layout::TOPICS } else { layout::TOPICS_OLD };
            for (path, content) in tree {
                let counts = layout::is_in(&path, topics) || (with_kept && layout::is_in(&path, layout::DAMAGED));
                if counts && !path.contains(layout::TMP) {
                    records.extend(self.in_file(&path, &content.unwrap_or_default()));
                }
            }
        }
        records
    }
}

/// The messages of a frame.
fn records_in(log: &str, frame: &Frame<'_>) -> Vec<Record> {
    let values = messages_in(frame, |message| message.value.to_vec());
    values.into_iter().map(|(offset, content)| Record { log: log.into(), offset, content }).collect()
}

/// The valid frames of a segment, also those after damage.
pub(super) fn frames(bytes: &[u8], salt: Salt) -> impl Iterator<Item = Frame<'_>> {
    let mut at = 0;
    std::iter::from_fn(move || {
        while at < bytes.len() {
            if let Decoded::Frame(frame) = frame::decode(&bytes[at..], salt) {
                at += frame.size();
                return Some(frame);
            }
            at += 1;
        }
        None
    })
}

/// Whether a file that was put aside on this disk has a message. That can be a segment of the commit log.
pub(crate) fn is_kept_aside(disk: &SimDisk, log: &Log, offset: u64, value: &str) -> bool {
    let (mut census, tree) = (Census([(log.folder(), [log.id].into())].into()), disk.tree());
    census.learn(&tree);
    let record = Record { log: log.folder(), offset, content: value.into() };
    let kept = tree.into_iter().filter(|(path, _)| layout::is_in(path, layout::DAMAGED));
    let records = kept.flat_map(|(path, content)| census.in_file(&path, &content.unwrap_or_default()));
    census.with_carried(records.collect()).contains(&record)
}
