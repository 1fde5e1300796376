//! Shows and deletes Kafka's groups, each of which can read several topics.

use super::super::connection::Connection;
use super::super::escape;
use super::super::failure::{Failure, say};
use super::super::table::Table;
use super::super::view::ViewArgs;
use plimsoll_client::{KAFKA_GROUP_PREFIX, KafkaGroup, KafkaMember};
use serde_json::{Value, json};
use std::io::Write;

/// Reads `kafka:billing`, and returns `billing`.
pub(super) fn name(text: &str) -> Result<String, &'static str> {
    let name = text.strip_prefix(KAFKA_GROUP_PREFIX).filter(|name| !name.is_empty());
    name.map(str::to_owned).ok_or("a Kafka group is written 'kafka:GROUP', and a topic '@TOPIC'")
}

pub(super) fn display_name(group: &str) -> String {
    format!("{KAFKA_GROUP_PREFIX}{group}")
}

pub(super) fn delete(connection: &Connection, group: &str, is_confirmed: bool) -> Result<(), Failure> {
    let name = display_name(group);
    if !is_confirmed {
        let message = format!("this deletes the committed offsets of group {name} in all topics; confirm with --yes");
        return Err(Failure::Usage(message));
    }
    connection.connect_to_logs()?.delete_kafka_group(group)?;
    say(format_args!("deleted group {name}"))
}

pub(super) fn list(groups: &[KafkaGroup], view: &ViewArgs, out: &mut dyn Write) -> Result<(), Failure> {
    if view.json {
        return Ok(writeln!(out, "{}", escape::json(&groups.iter().map(object).collect::<Value>()))?);
    }
    let mut table = Table::new(&["group", "state", "assignor", "members", "lag", "topics"]);
    for group in groups {
        let mut topics: Vec<&str> = group.offsets.iter().map(|offset| &offset.topic[..]).collect();
        topics.dedup();
        table.row([
            display_name(&group.name),
            group.state.clone(),
            cell(Some(&group.protocol)),
            group.members.len().to_string(),
            group.lag.to_string(),
            cell(Some(&topics.join(","))),
        ]);
    }
    Ok(table.print(out)?)
}

/// Prints the group, its members and its offsets.
pub(super) fn describe(group: &KafkaGroup, view: &ViewArgs, out: &mut dyn Write) -> Result<(), Failure> {
    list(std::slice::from_ref(group), view, out)?;
    if view.json {
        return Ok(());
    }
    let id_cell = |id: Option<&str>| cell(if view.wide { id } else { id.map(short_id) });
    if !group.members.is_empty() {
        let mut table = Table::new(&["member", "host", "partitions"]);
        for member in &group.members {
            table.row([id_cell(Some(&member.id)), member.host.clone(), cell(Some(&partitions(member)))]);
        }
        writeln!(out)?;
        table.print(out)?;
    }
    if !group.offsets.is_empty() {
        let mut table = Table::new(&["topic", "partition", "committed", "end", "lag", "member"]);
        for offset in &group.offsets {
            table.row([
                offset.topic.clone(),
                offset.partition.to_string(),
                cell(offset.committed.map(|committed| committed.to_string()).as_deref()),
                offset.end.to_string(),
                offset.lag.to_string(),
                id_cell(offset.member.as_deref()),
            ]);
        }
        writeln!(out)?;
        table.print(out)?;
    }
    Ok(())
}

/// Such as `orders 0,1; refunds 0`.
fn partitions(member: &KafkaMember) -> String {
    let mut topics = Vec::new();
    for of_topic in member.assigned.chunk_by(|one, next| one.topic == next.topic) {
        let indexes: Vec<String> = of_topic.iter().map(|assigned| assigned.partition.to_string()).collect();
        topics.push(format!("{} {}", of_topic[0].topic, indexes.join(",")));
    }
    topics.join("; ")
}

/// A member's id is its `client.id` and 32 random digits. Eight of them tell the members of a group apart.
pub(super) fn short_id(id: &str) -> &str {
    id.rfind('-').and_then(|dash| id.get(..=dash + 8)).unwrap_or(id)
}

/// An empty cell would shift the columns for a script.
pub(super) fn cell(text: Option<&str>) -> String {
    text.filter(|text| !text.is_empty()).unwrap_or("-").to_owned()
}

fn object(group: &KafkaGroup) -> Value {
    let mut members = Vec::new();
    for KafkaMember { id, client, host, assigned, .. } in &group.members {
        let assigned: Value =
            assigned.iter().map(|it| json!({ "topic": it.topic, "partition": it.partition })).collect();
        members.push(json!({ "id": id, "client": client, "host": host, "assigned": assigned }));
    }
    let mut offsets = Vec::new();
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
    json!({
        "group": display_name(&group.name),
        "state": group.state,
        "assignor": group.protocol,
        "lag": group.lag,
        "members": members,
        "offsets": offsets,
    })
}
