//! BACKLOGS: the keys of a work queue that have the most jobs waiting. It is a [script](super::script).
//!
//! A queue knows only the hashes of its keys, so this reads one job of each key that it lists.

use super::script::Client;
use crate::api::{Item, KeyBacklog, PartitionName, ReadFrom, command};
use crate::error::{Code, RequestError};
use crate::ordered::{OrderedMap, sort_by_key};
use alloc::vec::Vec;
use core::cmp::Reverse;

/// The most keys of a reply. Each partition names so many, so that the sums of the first ones are whole.
pub(crate) const KEYS_MAX: u64 = 100;

pub(super) async fn largest(
    client: &Client,
    logs: &[PartitionName],
    queue: &str,
    max: u64,
) -> Result<Vec<KeyBacklog>, RequestError> {
    // Each key with the log of its `job`.
    let mut sums: OrderedMap<u64, (KeyBacklog, &str)> = OrderedMap::new();
    let (mut has_queue, mut no_queue) = (false, None);
    for log in logs {
        let request =
            command::KeyBacklogs { topic: Some(log.name.as_str().into()), queue: queue.into(), max: KEYS_MAX };
        match client.call(request).await {
            Ok(backlogs) => {
                has_queue = true;
                for backlog in backlogs {
                    add(&mut sums, backlog, &log.name);
                }
                client.keep(KEYS_MAX as usize * size_of::<KeyBacklog>());
            }
            Err(error) if error.is(Code::NoGroup) => no_queue = Some(error),
            Err(error) => return Err(error),
        }
    }
    if let Some(error) = no_queue.filter(|_| !has_queue) {
        return Err(error);
    }
    let mut sums = Vec::from_iter(sums.into_values());
    sort_by_key(&mut sums, |(backlog, _)| Reverse(backlog.waiting));
    let mut listed = Vec::new();
    for (mut backlog, log) in sums.into_iter().take(max as usize) {
        if let Some(job) = backlog.job.filter(|_| backlog.hash != 0) {
            backlog.key = key_of(client, log, job).await?;
            client.keep(backlog.key.as_ref().map_or(0, Vec::len));
        }
        // Otherwise the job was removed meanwhile, and the key would look like the jobs that have none.
        if backlog.key.is_some() || backlog.hash == 0 {
            listed.push(backlog);
        }
    }
    Ok(listed)
}

fn add<'a>(sums: &mut OrderedMap<u64, (KeyBacklog, &'a str)>, backlog: KeyBacklog, log: &'a str) {
    let Some((sum, log_of_job)) = sums.get_mut(&backlog.hash) else {
        sums.insert(backlog.hash, (backlog, log));
        return;
    };
    sum.waiting += backlog.waiting;
    sum.running += backlog.running;
    if sum.job.is_none() {
        (sum.job, *log_of_job) = (backlog.job, log);
    }
}

async fn key_of(client: &Client, log: &str, job: u64) -> Result<Option<Vec<u8>>, RequestError> {
    let from = Vec::from([(Some(log.into()), ReadFrom::Offset(job))]);
    let messages = match client.call(command::Read { from, max: 1, wait_ms: 0, meta: true }).await {
        Err(error) if error.is(Code::OutOfRange) || error.is(Code::Corrupt) => return Ok(None),
        messages => messages?,
    };
    let mut key = None;
    messages.for_each(|item| match item {
        Item::Message { offset, message, .. } if offset == job => key = message.key.map(Vec::from),
        _ => {}
    });
    Ok(key)
}
