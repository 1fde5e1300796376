//! Says on standard error what was probably meant. These are only hints, so errors are ignored.

use super::escape;
use super::failure::{Failure, complain};
use crate::single_log;
use plimsoll_client::FailedPage;
use plimsoll_client::{Client, Delivered, Failed, KAFKA_GROUP_PREFIX};
use plimsoll_core::format::layout;
use std::collections::BTreeSet;

/// So many logs are asked, and so many topics named.
const LOGS_MAX: usize = 200;
const NAMES_MAX: usize = 3;
const LETTERS_MAX: u64 = 1000;

/// For a command that has found no work queue, or none of this name, in the topic that it takes if none is named.
pub(super) fn tell_of_queues_elsewhere(client: &mut Client, verb: &str, topic: &str, name: Option<&str>) {
    let has_it = |client: &mut Client, log: &str| {
        client.queues(log).is_ok_and(|all| all.iter().any(|queue| name.is_none_or(|name| queue.group == name)))
    };
    let what = name.map_or("work queues".to_owned(), |name| format!("a work queue {name}"));
    tell(client, verb, topic, &what, has_it);
}

/// For a command that would find nothing to do, and so look as if all were well.
pub(super) fn tell_if_without_queues(client: &mut Client, verb: &str, topic: &str) {
    if topic == layout::DEFAULT_TOPIC && client.queues(topic).is_ok_and(|queues| queues.is_empty()) {
        tell_of_queues_elsewhere(client, verb, topic, None);
    }
}

/// For a retry of all queues, which leaves these letters alone. `client` has enabled partitions.
pub(super) fn tell_of_letters_without_queue(client: &mut Client, verb: &str, topic: &str, which: &Failed<'_>) {
    let Ok(queues) = client.queues(topic) else { return };
    let Ok(letters) = client.failed(topic, which, FailedPage::new(0, LETTERS_MAX)) else { return };
    let mut gone = BTreeSet::new();
    for delivered in letters.iter() {
        let Delivered::Message(letter) = delivered else { continue };
        let queue = letter.decoded_headers().filter(|(name, _)| **name == *b"dead-group").last();
        gone.extend(queue.map(|(_, name)| String::from_utf8_lossy(&name).into_owned()));
    }
    // A new queue does not list the letters of an earlier one of its name.
    let has_letters = |client: &mut Client, name: &str| {
        client.failed(topic, &Failed::of(name), FailedPage::new(0, 1)).is_ok_and(|letters| !letters.is_empty())
    };
    gone.retain(|name| queues.iter().all(|queue| queue.group != *name) || !has_letters(client, name));
    for name in gone.iter().take(NAMES_MAX) {
        let advice = "use `queue redrive` or `queue discard`";
        let why = match queues.iter().any(|queue| queue.group == *name) {
            true => "they are of an earlier work queue of that name",
            false => "that work queue is gone",
        };
        complain(verb, format_args!("dead letters of {name} were left, because {why}; {advice}"));
    }
}

pub(super) fn tell_of_groups_elsewhere(client: &mut Client, verb: &str, topic: &str) {
    tell(client, verb, topic, "groups", |client, log| client.groups(log).is_ok_and(|all| !all.is_empty()));
}

fn tell(client: &mut Client, verb: &str, topic: &str, what: &str, has_it: impl Fn(&mut Client, &str) -> bool) {
    if topic != layout::DEFAULT_TOPIC {
        return;
    }
    let mut found = Vec::new();
    for log in single_log::names(client).unwrap_or_default().into_iter().take(LOGS_MAX) {
        let is_partition = |(_, index): &(&str, &str)| index.parse::<u32>().is_ok();
        let owner = log.rsplit_once('#').filter(is_partition).map_or(log.as_str(), |(owner, _)| owner);
        let word = escape::shell_word(&format!("@{owner}")).to_string();
        let is_candidate = owner != topic && !layout::is_of_dead_letters(&log) && !found.contains(&word);
        if is_candidate && found.len() < NAMES_MAX && has_it(client, &log) {
            found.push(word);
        }
    }
    if !found.is_empty() {
        complain(verb, format_args!("this is the topic {topic}; for {what} elsewhere, add {}", found.join(" or ")));
    }
}

/// The work queue that a name such as `kafka:billing` stands for, if that is a share group.
pub(super) fn queue_of_share_group<'a>(client: &mut Client, topic: &str, group: &'a str) -> Option<&'a str> {
    let name = group.strip_prefix(KAFKA_GROUP_PREFIX)?;
    client.queues(topic).ok()?.iter().any(|queue| queue.group == name).then_some(name)
}

/// The refusal of a verb that was given a share group as if it were another of Kafka's groups.
pub(super) fn is_a_work_queue(group: &str, queue: &str, advice: &str) -> Failure {
    Failure::Refused(format!("{group} is the work queue {queue}, because a share group is one; {advice}"))
}
