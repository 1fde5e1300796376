//! Decides which folders of a data directory are one topic. The start, `verify` and `repair` all ask here.
//!
//! A new partition stores the number of partitions from before it was added, so that number does not cover its index:
//! it is *pending*. A creation or growth is committed when partition 0 stores the new number. The others copy that
//! afterwards. A deletion is committed when the folder of partition 0 loses its name.
//!
//! For a folder that says that it is a partition other than the first:
//!
//! | partition 0 | the folder | verdict |
//! |---|---|---|
//! | covers its index | | it belongs to the topic |
//! | is gone, with evidence of its deletion | | abandoned |
//! | has a lower number, is unreadable or gone | it, or one of its growth, has messages or isn't pending | it belongs |
//! | has a lower number, or is gone | otherwise | abandoned |
//! | belongs to another topic | has had messages | stray: a topic of its own |
//! | belongs to another topic | never had any | abandoned |
//!
//! So messages are removed only with evidence of a deletion, never because a folder is missing or a file is old.
//!
//! Before the feature `partitions`, only partition 0 said anything. While it has such a file, every folder that its
//! number covers and that names no topic belongs to it. Afterwards only one that was made as a partition does: it comes
//! from an interrupted migration, or from an older backup. Any other folder in a partition's place is *foreign*.

use super::TopicDescription;
use crate::format::frame::LogId;
use crate::format::names;
use crate::format::topic_file::TopicToml;
use crate::ordered::{OrderedMap, OrderedSet};
use crate::settings::{Setting, Settings};
use alloc::string::String;
use alloc::vec::Vec;

/// A folder with a finished log.
#[derive(Clone, Copy)]
pub(crate) struct Folder<'a> {
    /// `None`: it can't be read.
    pub(crate) toml: Option<&'a TopicToml>,
    /// It is known to have had messages.
    pub(crate) is_used: bool,
    /// It may have more than is known.
    pub(crate) is_damaged: bool,
}

impl<'a> Folder<'a> {
    /// One whose log was not read.
    pub(crate) fn unread(toml: Option<&'a TopicToml>) -> Folder<'a> {
        Folder { toml, is_used: false, is_damaged: true }
    }
}

/// The folders by their names.
pub(crate) type Folders<'a> = OrderedMap<&'a str, Folder<'a>>;

/// A topic with several partitions, as it was found.
#[derive(Debug)]
pub(crate) struct FoundTopic {
    pub(crate) description: TopicDescription,
    /// Partition 0 is from before the feature `partitions`. An interrupted DELETE could leave such a topic incomplete.
    pub(crate) is_legacy: bool,
    /// The indexes that have no folder.
    pub(crate) missing: Vec<u32>,
    /// The indexes whose folders were made as something else.
    pub(crate) foreign: Vec<u32>,
    /// A new file in partition 0 could make the next start refuse another partition.
    pub(crate) keeps_legacy_file: bool,
}

/// The verdicts. A folder without one is a topic with one partition.
#[derive(Default, Debug)]
pub(crate) struct Assembly {
    pub(crate) topics: Vec<FoundTopic>,
    /// What a deletion has left, or a creation or growth that was not committed.
    pub(crate) abandoned: OrderedSet<String>,
    /// Made as partitions, but no topic has them. Each is served as a topic that keeps all its messages.
    pub(crate) strays: OrderedSet<String>,
}

/// A folder that says that it is a partition other than the first.
struct PartitionFolder<'a> {
    name: &'a str,
    folder: Folder<'a>,
    toml: &'a TopicToml,
    index: u32,
}

impl PartitionFolder<'_> {
    /// Whether it shows that its topic has had this partition.
    fn is_committed(&self) -> bool {
        self.folder.is_used || self.index < self.toml.settings.partitions()
    }
}

/// `deleted`: the ids of the topics for whose deletion there is evidence.
pub(crate) fn assemble(folders: &Folders<'_>, deleted: &OrderedSet<LogId>) -> Assembly {
    let (mut assembly, mut taken) = (Assembly::default(), OrderedSet::new());
    // A topic is sorted before its partitions, so none of them becomes a topic with partitions of its own.
    for (name, mut claims) in claims_by_topic(folders) {
        let first = folders.get(&*names::folder(name));
        if first.is_none() {
            let gone = claims.extract_if(.., |claim| deleted.contains(&claim.toml.topic_id()));
            assembly.abandoned.extend(gone.map(|claim| claim.name.into()));
        }
        let first_toml = first.and_then(|first| first.toml).filter(|toml| !is_misplaced(name, toml, &claims, folders));
        let description = describe(name, first_toml, &claims, folders);
        if let Some(description) = description.filter(|it| it.count() > 1 && !taken.contains(&it.folder(0))) {
            taken.extend((0..description.count()).map(|index| description.folder(index)));
            assembly.topics.push(check(description, first_toml, folders));
        }
        for claim in claims.iter().filter(|claim| !taken.contains(claim.name)) {
            if !claim.folder.is_used && !claim.folder.is_damaged {
                assembly.abandoned.insert(claim.name.into());
            }
        }
    }
    for (name, folder) in folders {
        let is_partition = |toml: &TopicToml| toml.index() > 0 || is_legacy_partition(name, toml);
        if folder.toml.is_some_and(is_partition) && !taken.contains(*name) && !assembly.abandoned.contains(*name) {
            assembly.strays.insert((*name).into());
        }
    }
    assembly
}

/// The partitions without a partition 0: the folder that it would have, and the id of their topic.
pub(crate) fn without_first(folders: &Folders<'_>) -> OrderedSet<(String, LogId)> {
    let mut topics = OrderedSet::new();
    for (name, claims) in claims_by_topic(folders) {
        let first = names::folder(name);
        if !folders.contains_key(&*first) {
            topics.extend(claims.iter().map(|claim| (String::from(&*first), claim.toml.topic_id())));
        }
    }
    topics
}

/// Whether a version without the feature `partitions` has made this folder as a partition.
pub(crate) fn is_legacy_partition(folder: &str, toml: &TopicToml) -> bool {
    toml.partition.is_none() && toml.settings == Settings::keeping_all() && address(folder, toml).is_some()
}

/// The escaped name of the topic, and the index, that the name of a folder would have as a partition.
pub(crate) fn address<'a>(folder: &'a str, toml: &'a TopicToml) -> Option<(&'a str, u32)> {
    names::split_partition(toml.name_in(folder)).filter(|(_, index)| *index > 0)
}

/// Has an entry for every name that may be that of a topic with several partitions.
fn claims_by_topic<'a>(folders: &Folders<'a>) -> OrderedMap<&'a str, Vec<PartitionFolder<'a>>> {
    let mut topics: OrderedMap<&str, Vec<PartitionFolder<'_>>> = OrderedMap::new();
    for (&name, &folder) in folders {
        let Some(toml) = folder.toml else { continue };
        if let Some((topic, index)) = address(name, toml).filter(|(_, index)| *index == toml.index()) {
            topics.entry(topic).or_default().push(PartitionFolder { name, folder, toml, index });
        } else if toml.index() == 0 && toml.settings.partitions() > 1 {
            topics.entry(toml.name_in(name)).or_default();
        }
    }
    topics
}

/// Another folder with the log id of this one: somebody has copied one of the two.
pub(crate) fn duplicate_of<'a>(folder: &str, folders: &Folders<'a>) -> Option<&'a str> {
    let id = folders.get(folder)?.toml?.log_id;
    let mut others = folders.iter().filter(|(name, _)| **name != folder);
    others.find(|(_, other)| other.toml.is_some_and(|toml| toml.log_id == id)).map(|(name, _)| *name)
}

/// Whether another folder was put in the place of partition 0. A topic that was created again is not such a folder.
fn is_misplaced(topic: &str, first: &TopicToml, claims: &[PartitionFolder<'_>], folders: &Folders<'_>) -> bool {
    let folder = names::folder(topic);
    if first.index() > 0 {
        return address(&folder, first).is_none_or(|(_, index)| index != first.index());
    }
    // In a topic of an earlier version, a partition that names another topic is the misplaced one.
    !is_legacy_first(first)
        && claims.iter().any(PartitionFolder::is_committed)
        && claims.iter().all(|claim| claim.toml.topic_id() != first.topic_id())
        && duplicate_of(&folder, folders).is_some()
}

fn is_legacy_first(toml: &TopicToml) -> bool {
    toml.partition.is_none() && toml.settings.partitions() > 1
}

/// `first`: what partition 0 says. `None`: no topic has this name.
fn describe(
    name: &str,
    first: Option<&TopicToml>,
    claims: &[PartitionFolder<'_>],
    all: &Folders<'_>,
) -> Option<TopicDescription> {
    // An unreadable file may have committed the pending partitions.
    let is_unreadable = first.is_none() && all.contains_key(&*names::folder(name));
    let is_witness = |claim: &&PartitionFolder<'_>| {
        (is_unreadable || claim.is_committed()) && first.is_none_or(|first| first.topic_id() == claim.toml.topic_id())
    };
    // The number only grows, so the highest is the newest. Settings are copied in the order of the indexes.
    let witnesses = claims.iter().filter(is_witness);
    let newest = witnesses.clone().max_by_key(|claim| (claim.toml.settings.partitions(), u32::MAX - claim.index));
    let source = match first {
        Some(first) if first.index() > 0 => return None,
        Some(first) if witnesses.clone().all(|claim| claim.index < first.settings.partitions()) => {
            return Some(TopicDescription::of(name, first));
        }
        _ => newest?.toml,
    };
    let id = source.topic_id();
    let ours: OrderedMap<u32, &PartitionFolder<'_>> =
        claims.iter().filter(|claim| claim.toml.topic_id() == id).map(|claim| (claim.index, claim)).collect();
    let used_end = ours.values().rfind(|claim| claim.folder.is_used).map_or(0, |claim| claim.index + 1);
    let mut count = first.unwrap_or(source).settings.partitions().max(used_end);
    // A growth adds all its partitions or none.
    while ours.contains_key(&count) {
        count += 1;
    }
    let settings = source.settings.with(Setting::Partitions, count.into());
    Some(TopicDescription { settings, ..TopicDescription::of(name, source) })
}

fn check(description: TopicDescription, first: Option<&TopicToml>, folders: &Folders<'_>) -> FoundTopic {
    let is_legacy = first.is_some_and(is_legacy_first);
    let is_migrated = first.is_some_and(|toml| toml.partition.is_some());
    let (mut missing, mut foreign, mut recognized) = (Vec::new(), Vec::new(), 0);
    for index in 0..description.count() {
        let name = description.folder(index);
        let Some(folder) = folders.get(&*name) else {
            missing.push(index);
            continue;
        };
        let Some(toml) = folder.toml else { continue };
        let names_topic = index == 0 || toml.partition.is_some();
        let is_recognized = if names_topic {
            toml.topic_id() == description.id && toml.index() == index
        } else {
            is_legacy_partition(&name, toml) && duplicate_of(&name, folders).is_none()
        };
        if is_recognized {
            recognized += 1;
        } else if names_topic || is_migrated {
            foreign.push(index);
        }
    }
    let keeps_legacy_file = is_legacy && recognized < description.count();
    FoundTopic { description, is_legacy, missing, foreign, keeps_legacy_file }
}
