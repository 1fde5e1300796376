//! Which logs a topic has, and which topic a log belongs to.
//!
//! A command that goes through the logs itself uses `Connection::connect_to_logs`. There each name means one log,
//! even `orders.dead`, which otherwise stands for the dead letters of all partitions.

use plimsoll_client::{Client, Code, Error};
use plimsoll_core::format::layout;
use plimsoll_core::settings::Setting;
use std::collections::{BTreeMap, BTreeSet};

/// A partition, or a topic that has only one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Log {
    pub(crate) name: String,
    pub(crate) partition: u32,
}

/// The logs of a topic, by rising partition. There is at least one.
pub(crate) fn logs(client: &mut Client, topic: &str) -> Result<Vec<Log>, Error> {
    let listed = client.partitions(topic)?;
    if listed.is_empty() {
        // There are no dead letters yet, and the next request says so.
        return Ok(vec![Log { name: topic.to_owned(), partition: 0 }]);
    }
    Ok(listed.into_iter().map(|log| Log { name: log.name, partition: log.index }).collect())
}

/// Whether the partitions of a topic are priorities.
pub(crate) fn has_priorities(client: &mut Client, topic: &str) -> Result<bool, Error> {
    let requested = Setting::Priorities.definition().name;
    Ok(client.settings(topic)?.iter().any(|(name, value, _)| name == requested && value != "0"))
}

/// Removes the damaged ones of several logs. A command shows the others, and then fails with the returned error.
pub(crate) fn remove_damaged(client: &mut Client, logs: &mut Vec<Log>) -> Option<Error> {
    let mut first_error = None;
    if logs.len() > 1 {
        logs.retain(|log| match client.status(&log.name) {
            Err(error) if error.is(Code::Corrupt) => {
                first_error.get_or_insert(error);
                false
            }
            // The command's own request meets any other error again.
            _ => true,
        });
    }
    first_error
}

/// The logs that a listing shows. A command shows them, and then calls [`ServedLogs::finish`].
pub(crate) struct ServedLogs {
    pub(crate) logs: Vec<String>,
    /// Why the first damaged log is left out.
    damage: Option<Error>,
}

impl ServedLogs {
    /// The logs of one topic, or of all, without those that are set aside.
    pub(crate) fn ask(client: &mut Client, topic: Option<&str>) -> Result<ServedLogs, Error> {
        if let Some(topic) = topic {
            let mut logs = logs(client, topic)?;
            let damage = remove_damaged(client, &mut logs);
            return Ok(ServedLogs { logs: logs.into_iter().map(|log| log.name).collect(), damage });
        }
        let mut served = ServedLogs { logs: Vec::new(), damage: None };
        for log in client.topics()? {
            if log.quarantined.is_none() {
                served.logs.push(log.name);
            } else if served.damage.is_none() {
                served.damage = client.status(&log.name).err();
            }
        }
        Ok(served)
    }

    /// Fails if the listing was not complete.
    pub(crate) fn finish(self) -> Result<(), Error> {
        self.damage.map_or(Ok(()), Err)
    }
}

/// Whether an offset alone does not name a message of this topic.
pub(crate) fn needs_positions(topic: &str, logs: &[Log]) -> bool {
    logs.len() > 1 || (layout::is_of_dead_letters(topic) && logs[0].name != topic)
}

/// Sends a request about a message that this log has delivered. If the log was a whole topic then, and that has grown
/// since, the message is in partition 0.
pub(crate) fn in_log<T>(
    client: &mut Client,
    log: &str,
    request: impl Fn(&mut Client, &str) -> Result<T, Error>,
) -> Result<T, Error> {
    match request(client, log) {
        Err(error) if error.is(Code::BadName) => {
            let first = logs(client, log)?.swap_remove(0);
            request(client, &first.name)
        }
        result => result,
    }
}

/// The topics that logs belong to.
#[derive(Default)]
pub(crate) struct Owners {
    topic_by_log: BTreeMap<String, String>,
}

impl Owners {
    /// A name only suggests which topic to ask about: `room#1` can be a topic of its own.
    pub(crate) fn ask<'a>(client: &mut Client, logs: impl Iterator<Item = &'a str>) -> Result<Owners, Error> {
        let mut candidates = BTreeSet::new();
        for (topic, rest) in logs.filter_map(|log| log.rsplit_once('#')).filter(|(topic, _)| !topic.is_empty()) {
            let is_dead = layout::is_of_dead_letters(rest);
            candidates.insert(if is_dead { layout::dead_letters(topic) } else { topic.to_owned() });
        }
        let mut topic_by_log = BTreeMap::new();
        for topic in candidates {
            match client.partitions(&topic) {
                Ok(logs) => {
                    let partitions = logs.into_iter().map(|log| log.name).filter(|log| *log != topic);
                    topic_by_log.extend(partitions.map(|log| (log, topic.clone())));
                }
                // There is no such topic for this user, so the logs are shown under their own names.
                Err(Error::Broker(_) | Error::Request(_)) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Owners { topic_by_log })
    }

    pub(crate) fn topic_of<'a>(&'a self, log: &'a str) -> &'a str {
        self.topic_by_log.get(log).map_or(log, String::as_str)
    }
}

/// Adds each row to the first one that has the same key.
pub(crate) fn merge_rows<T, K: Ord>(
    rows: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> K,
    add: impl Fn(&mut T, T),
) -> Vec<T> {
    let mut merged = Vec::new();
    let mut indexes = BTreeMap::new();
    for row in rows {
        let index = *indexes.entry(key(&row)).or_insert(merged.len());
        match merged.get_mut(index) {
            Some(first) => add(first, row),
            None => merged.push(row),
        }
    }
    merged
}
