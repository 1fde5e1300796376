//! What the page of a work queue shows beside its jobs: its settings, its keys and its workers.

use super::answer::{CompleteRequest, HttpError};
use super::{Gateway, body};
use crate::job_steps::backlog_object;
use crate::queue_settings::with_defaults;
use plimsoll_client::{Client, Code, Error};
use plimsoll_core::queue_settings::{QUEUE_SETTINGS, QueueDefinition};
use plimsoll_core::setting_table::Unit;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

const KEYS_SHOWN: u64 = 10;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct QueueName {
    topic: String,
    queue: String,
}

/// `/api/queue`: its settings, each under the name of its flag.
pub(super) fn settings(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let QueueName { topic, queue } = body::parse(&request.body)?;
    let held = with_defaults(gateway.access.connect_to_logs(&request.caller)?.configure(&topic, &queue, &[])?);
    let shown = |row: &QueueDefinition| {
        let value = held.iter().find(|(name, _)| name == row.name).map_or("0", |(_, value)| value);
        // Where 0 is not off, as in a debounce of 0 s, the word says that.
        let value = if value == "0" && !matches!(row.unit, Unit::Optional(..)) { "off" } else { value };
        json!({ "name": row.flag, "value": value, "is_time": row.name.ends_with("-ms"), "help": row.help })
    };
    Ok(json!({ "settings": QUEUE_SETTINGS.iter().map(shown).collect::<Value>() }))
}

/// `/api/keys`: those with the most waiting jobs.
pub(super) fn keys(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let QueueName { topic, queue } = body::parse(&request.body)?;
    let backlogs = gateway.access.connect(&request.caller)?.backlogs(&topic, &queue, KEYS_SHOWN)?;
    Ok(json!({ "keys": backlogs.iter().map(backlog_object).collect::<Value>() }))
}

/// The consumers of one name.
#[derive(Default)]
struct Worker {
    connections: BTreeSet<u64>,
    running: u64,
    hung: u64,
    is_stuck: bool,
}

/// `/api/workers`: each with its jobs in all partitions, and the members of its share group.
pub(super) fn workers(gateway: &Gateway, request: &CompleteRequest) -> Result<Value, HttpError> {
    let QueueName { topic, queue } = body::parse(&request.body)?;
    let mut client = gateway.access.connect(&request.caller)?;
    let mut by_name = BTreeMap::<String, Worker>::new();
    for slot in client.workers(&topic, &queue)? {
        let worker = by_name.entry(slot.name).or_default();
        worker.connections.insert(slot.connection);
        (worker.running, worker.hung) = (worker.running + slot.running, worker.hung + slot.hung);
        worker.is_stuck |= slot.is_stuck;
    }
    let workers = by_name.iter().map(|(name, Worker { connections, running, hung, is_stuck })| {
        json!({ "name": name, "slots": connections.len(), "running": running, "hung": hung, "stuck": is_stuck })
    });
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
