//! What the page of a work queue shows beside its jobs: its settings and its workers.

use super::answer::{CompleteRequest, Refusal};
use super::{Gateway, body};
use plimsoll_client::{Client, Code, Error};
use plimsoll_core::engine::queue_settings::{QUEUE_SETTINGS, QueueDefinition};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::BTreeMap;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QueueName {
    topic: String,
    queue: String,
}

/// `/api/queue`: its settings, each under the name of its flag.
pub(super) fn settings(gateway: &Gateway, asked: &CompleteRequest) -> Result<Value, Refusal> {
    let QueueName { topic, queue } = body::parse(&asked.body)?;
    let held = gateway.access.connect(&asked.caller)?.configure(Some(&topic), &queue, &[])?;
    let shown = |row: &QueueDefinition| {
        let value = held.iter().find(|(name, _)| name == row.name).map_or("0", |(_, value)| value);
        json!({ "name": row.flag, "value": value, "is_time": row.name.ends_with("-ms"), "help": row.help })
    };
    Ok(json!({ "settings": QUEUE_SETTINGS.iter().map(shown).collect::<Value>() }))
}

/// `/api/workers`: each with its jobs in all partitions, and the members of its share group.
pub(super) fn workers(gateway: &Gateway, asked: &CompleteRequest) -> Result<Value, Refusal> {
    let QueueName { topic, queue } = body::parse(&asked.body)?;
    let mut client = gateway.access.connect(&asked.caller)?.with_partitions();
    client.enable_run_times();
    // Connections can have the same address, for example those of a Unix socket.
    let mut running = BTreeMap::<(String, u64), u64>::new();
    for worker in client.workers(Some(&topic), &queue)? {
        *running.entry((worker.name, worker.connection)).or_default() += worker.running;
    }
    let workers = running.iter().map(|((name, _), running)| json!({ "name": name, "running": running }));
    Ok(json!({ "workers": workers.collect::<Value>(), "members": members(&mut client, &queue)? }))
}

fn members(client: &mut Client, group: &str) -> Result<Vec<Value>, Error> {
    let members = match client.share_group_members(group) {
        Ok(members) => members,
        Err(error) if [Code::NoGroup, Code::Denied, Code::BadName].iter().any(|code| error.is(*code)) => Vec::new(),
        Err(error) => return Err(error),
    };
    Ok(members.iter().map(|member| json!({ "id": member.id, "client": member.client, "host": member.host })).collect())
}
