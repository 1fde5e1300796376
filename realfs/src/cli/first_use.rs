//! The first consumer creates a group or a work queue. With a misspelt name, everything that is done would silently be done again.

use super::failure::{Failure, complain, messages};
use plimsoll_client::{Client, Code, Error, SeekTo};
use std::io::{self, IsTerminal};

/// How many names a line lists.
const NAMES_MAX: usize = 8;

/// Whether the topic has neither a group nor a work queue of this name. A list can't tell that, because it shortens long names.
pub(super) fn is_missing(client: &mut Client, topic: &str, name: &str) -> Result<bool, Error> {
    match client.pending(topic, name, 0, 1) {
        Err(error) if error.is(Code::NoGroup) => Ok(true),
        Err(error) if !error.is(Code::WrongKind) => Err(error),
        _ => Ok(false),
    }
}

/// Tells of a work queue that was just created. A script is not told of the topic's first one, which repeats no work.
pub(super) fn tell_of_queue(client: &mut Client, topic: &str, name: &str) -> Result<(), Error> {
    let (own, others): (Vec<_>, Vec<_>) = client.queues(topic)?.into_iter().partition(|it| it.group == name);
    if others.is_empty() && !io::stderr().is_terminal() {
        return Ok(());
    }
    let count = match own.is_empty() {
        false => own.iter().map(|own| own.ready + own.blocked + own.scheduled + own.pending).sum(),
        true => stored(client, topic)?,
    };
    let others: Vec<String> = others.into_iter().map(|queue| queue.group).collect();
    complain("queue work", created("work queue", topic, name, count, &others));
    Ok(())
}

/// Warns if only some partitions have a work queue, because nobody runs the jobs of the others. This is only a hint,
/// so an error is ignored.
pub(super) fn warn_of_partial_queue(client: &mut Client, topic: &str, name: &str) {
    let all = client.partitions(topic).map_or(0, |logs| logs.len());
    let queues = if all > 1 { client.queues(topic).unwrap_or_default() } else { Vec::new() };
    let own = queues.iter().filter(|queue| queue.group == name).count();
    // This finishes a creation for the whole topic that was interrupted, as the first reservation would.
    if (1..all).contains(&own) && client.open(topic, name, SeekTo::Start).map_or(own, |logs| logs.len()) < all {
        let advice = "`plimsoll queue extend` adds it to the others";
        complain(
            "queue work",
            format_args!("warning: {name} is in only {own} of the {all} partitions of {topic}; {advice}"),
        );
    }
}

/// The error for `queue work --no-create`.
pub(super) fn no_queue(client: &mut Client, topic: &str, name: &str) -> Failure {
    let others: Vec<_> = client.queues(topic).unwrap_or_default().into_iter().map(|it| it.group).collect();
    refused("work queue", topic, name, &others, "`plimsoll queue create`")
}

/// Before `consume` uses a group. Scripts read the `GAP` lines on its standard error, so only a terminal is told of a new group.
pub(super) fn check_group(client: &mut Client, topic: &str, name: &str, may_create: bool) -> Result<(), Failure> {
    let is_new = match may_create {
        // The request for messages meets the same error, and handles it.
        true => io::stderr().is_terminal() && is_missing(client, topic, name).unwrap_or(false),
        false => is_missing(client, topic, name)?,
    };
    if !is_new {
        return Ok(());
    }
    let others: Vec<_> = client.groups(topic)?.into_iter().map(|it| it.group).collect();
    if !may_create {
        return Err(refused("group", topic, name, &others, "`plimsoll seek --create`"));
    }
    complain("consume", created("group", topic, name, stored(client, topic)?, &others));
    Ok(())
}

fn stored(client: &mut Client, topic: &str) -> Result<u64, Error> {
    client.status(topic).map(|status| status.durable.saturating_sub(status.start))
}

fn created(kind: &str, topic: &str, name: &str, count: u64, others: &[String]) -> String {
    let told = format!("{name} is a new {kind} of {topic}, with {} to deliver", messages(count));
    match others {
        [] => told,
        _ => format!("{told}; the topic already has {}; --no-create refuses a misspelt name", listed(others)),
    }
}

fn refused(kind: &str, topic: &str, name: &str, others: &[String], command: &str) -> Failure {
    let only = if others.is_empty() { String::new() } else { format!(", only {}", listed(others)) };
    Failure::Refused(format!("topic {topic} has no {kind} {name}{only}; correct the name, or create it with {command}"))
}

fn listed(names: &[String]) -> String {
    // Each partition lists the same names.
    let mut names = names.to_vec();
    names.sort();
    names.dedup();
    match names.split_at_checked(NAMES_MAX) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}
