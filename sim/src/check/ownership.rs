//! In Kafka's consumer protocol a partition has one owner, and an earlier owner can't commit for it (P25). No member is
//! lost before its timeout, not even by a restart (P23).
//!
//! A member owns a partition from the response that assigns it until it sends a heartbeat that releases it.

use crate::feature::Feature;
use crate::history::call::{Heartbeat, Membership, Moment, Outcome, Partitions, ReplyError};
use crate::history::members::{JOINS, PartitionOwner};
use crate::history::{History, OpenRequest};
use crate::promise::{Check, broken};

pub(super) fn sent(history: &mut History, heartbeat: &Heartbeat) {
    let (members, Heartbeat { member, owned, .. }) = (&mut history.members, heartbeat);
    members.were_tried = true;
    if heartbeat.is_wrong {
        return;
    }
    if member.epoch() <= JOINS {
        members.by_id.remove(&member.id);
        members.ended.remove(&member.id);
    }
    // Epochs can begin anew when the group was empty.
    if member.epoch() == JOINS {
        members.tenures.retain(|(earlier, _), _| earlier.id != member.id);
    }
    if let Some(owner) = members.by_id.get_mut(&member.id) {
        owner.attempts += 1;
        let owned = owned.as_ref().filter(|_| !heartbeat.is_partial);
        owner.owns.retain(|partition, _| owned.is_none_or(|owned| owned.contains(partition)));
    }
}

pub(super) fn answered(history: &mut History, sent: &OpenRequest, heartbeat: &Heartbeat, outcome: &Outcome) -> Check {
    let member = &heartbeat.member;
    match outcome {
        Outcome::Heard { .. } if heartbeat.is_wrong => broken("P25", format!("{member:?} is taken for a member")),
        _ if heartbeat.is_wrong || member.epoch() < JOINS => Ok(()),
        Outcome::Heard { .. } if history.members.ended.contains(&member.id) => {
            broken("P23", format!("{member:?} is still a member after a restore or a takeover"))
        }
        Outcome::Heard { epoch, assignment } => {
            heard(history, sent, heartbeat, assignment.as_ref());
            is_only_owner(history, &Membership::with_epoch(&member.id, *epoch))
        }
        Outcome::Refused(error @ (ReplyError::Rejoin | ReplyError::JoinAs(_) | ReplyError::Conflict)) => {
            let known = alive(history, member).filter(|it| !it.is_unknown);
            if let Some(owner) = known.filter(|it| *error != ReplyError::Rejoin || it.attempts == 1) {
                let promise = if owner.joined < history.process.started { "P23" } else { "P25" };
                return broken(promise, format!("{member:?} has missed no timeout, and is refused: {error:?}"));
            }
            if history.members.ended.contains(&member.id) {
                history.excuses.check("P23");
            }
            if history.members.by_id.remove(&member.id).is_some() {
                history.count("members with an epoch fenced");
            }
            Ok(())
        }
        _ => Ok(()),
    }
}

/// The outcome of a commit, or of an offset in a transaction.
pub(super) fn committed(
    history: &mut History,
    sent: &OpenRequest,
    member: &Membership,
    log: usize,
    outcome: &Outcome,
) -> Check {
    let tenure = history.members.tenures.get(&(member.clone(), history.id_of(log)));
    let has_lost_it = tenure.is_some_and(|ended| *ended < sent.moment) && history.is_live(log);
    history.excuses.check("P25");
    match (outcome.error(), has_lost_it) {
        (None, true) => {
            return broken("P25", format!("{member:?} commits for {}, which another has got", history.address(log)));
        }
        (None, false) => history.acted(log, Feature::ConsumerProtocol),
        (Some(_), true) => history.count("commits of an earlier owner"),
        (Some(_), false) => {}
    }
    Ok(())
}

/// The broker has done what only a group without such members allows.
pub(super) fn was_empty(history: &History, sent: &OpenRequest) -> Check {
    match history.members.alive(history.now_ns).find(|(_, owner)| owner.joined < sent.moment) {
        Some((id, _)) => broken("P25", format!("{:?} succeeds while {id} is a member", sent.call.operations)),
        None => Ok(()),
    }
}

/// Whether this process has given the log to a member before that moment, which still has it.
pub(super) fn has_owner(history: &History, log: usize, since: Moment) -> bool {
    let mut grants = history.members.alive(history.now_ns).filter_map(|(_, owner)| owner.owns.get(&history.id_of(log)));
    grants.any(|granted| (history.process.started..since).contains(granted))
}

fn alive<'a>(history: &'a History, member: &Membership) -> Option<&'a PartitionOwner> {
    history.members.alive(history.now_ns).find(|(id, _)| **id == member.id).map(|(_, owner)| owner)
}

fn heard(history: &mut History, sent: &OpenRequest, heartbeat: &Heartbeat, assignment: Option<&Partitions>) {
    let (now, member) = (history.tick(), &heartbeat.member);
    if member.epoch() == JOINS {
        let owner = PartitionOwner { joined: now, rebalance_ms: heartbeat.rebalance_ms, ..PartitionOwner::default() };
        history.members.by_id.insert(member.id.clone(), owner);
        if history.generation.is_some() {
            history.count("joins after a change of protocol");
        }
    }
    // A member that the history had to forget counts only after its next join.
    let Some(owner) = history.members.by_id.get_mut(&member.id) else { return };
    let was_in_step = std::mem::take(&mut owner.attempts) <= 1;
    let is_within = |all: &Partitions| heartbeat.owned.as_ref().is_some_and(|owned| owned.is_subset(all));
    // Otherwise it may have had to revoke something since an earlier heartbeat.
    if member.epoch() == JOINS || (was_in_step && !heartbeat.is_partial && is_within(&owner.assignment)) {
        owner.heard_ns = sent.at_ns;
    }
    if let Some(assignment) = assignment {
        owner.assignment.clone_from(assignment);
        for partition in assignment {
            owner.owns.entry(*partition).or_insert(now);
        }
    }
    if owner.joined < history.process.started {
        history.excuses.check("P23");
        history.count("heartbeats of restored members");
    }
}

fn is_only_owner(history: &mut History, member: &Membership) -> Check {
    // A response can come so late that its member has been evicted.
    let Some(owns) = alive(history, member).map(|owner| owner.owns.clone()) else { return Ok(()) };
    history.excuses.check("P25");
    for (id, other) in history.members.alive(history.now_ns).filter(|(id, _)| **id != member.id) {
        if let Some(partition) = owns.keys().find(|partition| other.owns.contains_key(partition)) {
            return broken("P25", format!("{} gets {partition:?}, which {id} has not released", member.id));
        }
    }
    let now = history.tick();
    for ((earlier, partition), ended) in &mut history.members.tenures {
        if earlier.id != member.id && owns.contains_key(partition) && *ended > now {
            *ended = now;
            *history.census.entry("partitions handed over").or_default() += 1;
        }
    }
    history.members.tenures.extend(owns.into_keys().map(|partition| ((member.clone(), partition), Moment::MAX)));
    Ok(())
}
