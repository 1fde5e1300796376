//! Shows, resets and deletes a group of Kafka's clients for the page. Names are without the prefix `kafka:`.

use super::answer::{CompleteRequest, Done, HttpError};
use super::{Gateway, body, operations};
use plimsoll_client::Position;
use plimsoll_core::effect::FieldValue;
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Named {
    group: String,
}

/// `/api/kafka-group`.
pub(super) fn describe(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let Named { group } = body::parse(&request.body)?;
    let group = gateway.access.connect_to_logs(&request.caller)?.kafka_group(&group)?;
    let (mut members, mut offsets) = (Vec::new(), Vec::new());
    for member in &group.members {
        let assigned: Vec<_> = member.assigned.iter().map(|one| (&one.topic, one.partition)).collect();
        members.push(json!({ "id": member.id, "client": member.client, "host": member.host, "assigned": assigned }));
    }
    for offset in &group.offsets {
        offsets.push(json!({
            "topic": offset.topic,
            "partition": offset.partition,
            "committed": offset.committed,
            "end": offset.end,
            "lag": offset.lag,
            "member": offset.member,
        }));
    }
    Ok(json!({ "protocol": group.protocol, "members": members, "offsets": offsets }))
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Reset {
    topic: String,
    group: String,
    /// A position, or what [`operations::place`] reads.
    to: String,
}

/// `/api/reset-kafka-group`.
pub(super) fn reset(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    let Reset { topic, group, to } = body::parse(&request.body)?;
    let mut client = gateway.access.connect_to_logs(&request.caller)?;
    let commits = match to.parse::<Position>() {
        Ok(position) => client.reset_kafka_group_to(&topic, &group, &[position])?,
        Err(_) => client.reset_kafka_group(&topic, &group, operations::place(&to)?)?,
    };
    let told = [("topic", topic), ("group", group), ("to", to)].map(|(name, text)| (name, FieldValue::Text(text)));
    Ok(Done { answer: json!({ "partitions": commits.len() }), told: told.into() })
}

/// `/api/delete-kafka-group`.
pub(super) fn delete(gateway: &Gateway, request: &CompleteRequest) -> Result<Done, HttpError> {
    let Named { group } = body::parse(&request.body)?;
    gateway.access.connect_to_logs(&request.caller)?.delete_kafka_group(&group)?;
    Ok(Done { answer: json!({ "deleted": group }), told: vec![("group", FieldValue::Text(group))] })
}
