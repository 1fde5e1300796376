//! What the leader of a group of consumers assigns to a member, and what a member subscribes to.

use crate::api::TopicAssignment;
use crate::format::kafka_fields::{Decode, FieldReader};
use crate::format::names;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// No topic has more. Further entries are skipped, which bounds the work for one topic (P13).
const PARTITIONS_MAX: usize = 1024;
const INDEX_BYTES: usize = 16;

/// The partitions that a group's leader has assigned to one member, by topic.
pub(crate) struct Assignment {
    /// The name of each topic, not escaped, with the indexes of its partitions. Neither need exist.
    pub(crate) topics: Vec<(String, Vec<u32>)>,
    /// The memory for these, and for a set that is made of them (P13).
    pub(crate) memory: usize,
}

impl Assignment {
    /// The same for a member to which the broker has assigned.
    pub(crate) fn of(assigned: &[TopicAssignment]) -> Assignment {
        let mut assignment = Assignment { topics: Vec::new(), memory: size_of_val(assigned) };
        for TopicAssignment { name, indexes, .. } in assigned {
            assignment.memory += name.len() + indexes.len() * INDEX_BYTES;
            assignment.topics.push((names::unescape(name).into(), indexes.iter().map(|it| *it as u32).collect()));
        }
        assignment
    }

    /// Bytes that don't have the form that consumers use assign nothing.
    pub(crate) fn parse(bytes: &Bytes) -> Assignment {
        let mut reader = FieldReader::new(bytes.clone());
        let _version = reader.read::<i16>();
        let topics: Vec<AssignedTopic> = reader.read().unwrap_or_default();
        let topics = Vec::from_iter(topics.into_iter().map(|topic| (topic.name, topic.indexes)));
        let indexes: usize = topics.iter().map(|(_, indexes)| indexes.len()).sum();
        Assignment { topics, memory: reader.memory() + indexes * INDEX_BYTES }
    }
}

/// The names of the topics, not escaped. `None`: the bytes don't have the form that consumers use.
pub(crate) fn subscribed_topics(subscription: &Bytes) -> Option<Vec<String>> {
    let mut reader = FieldReader::new(subscription.clone());
    let _version: i16 = reader.read()?;
    reader.read()
}

struct AssignedTopic {
    name: String,
    indexes: Vec<u32>,
}

impl Decode for AssignedTopic {
    fn decode(reader: &mut FieldReader) -> Option<AssignedTopic> {
        let (name, count) = (reader.read()?, usize::try_from(reader.read::<i32>()?).ok()?);
        let mut indexes = Vec::new();
        for _ in 0..count.min(PARTITIONS_MAX) {
            indexes.extend(u32::try_from(reader.read::<i32>()?));
        }
        reader.skip(count.saturating_sub(PARTITIONS_MAX) * size_of::<i32>())?;
        Some(AssignedTopic { name, indexes })
    }
}
