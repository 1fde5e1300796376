//! A generation has one leader, and each member gets what that has given it. So no partition has two owners. A
//! member of an earlier generation can't commit (P5). A start restores no generation after which a client was told of
//! another (P23).

use super::ownership;
use crate::history::call::{Membership, Outcome, ReplyError, SESSION_MS};
use crate::history::{History, OpenRequest, SoleMember};
use crate::promise::{Check, broken};

pub(super) fn answered(history: &mut History, sent: &OpenRequest, member: &Membership, outcome: &Outcome) -> Check {
    match outcome {
        Outcome::Joined { membership, members } => {
            if (membership.id == membership.generation.leader) != members.contains(&membership.id) {
                return broken("P5", format!("only the leader gets the members, and is among them: {outcome:?}"));
            }
            ownership::was_empty(history, sent)?;
            history.generation = Some(membership.generation.clone());
            let rank = history.generations_told.values().max().map_or(1, |last| last + 1);
            history.generations_told.insert(membership.generation.clone(), rank);
        }
        Outcome::Assigned(logs) => {
            history.excuses.check("P5");
            if history.assignments.get(member) != Some(logs) {
                return broken("P5", format!("{member:?} gets the logs {logs:?}, which its leader has not said"));
            }
            let members = history.assignments.keys().filter(|other| other.generation == member.generation).count();
            if members == 1 && history.open.is_empty() && !history.process.has_lost_replies {
                let until_ns = sent.at_ns + SESSION_MS * 1_000_000;
                history.sole_member = Some(SoleMember { logs: logs.clone(), assigned: history.tick(), until_ns });
            }
            if member.id != member.generation.leader && !logs.is_empty() {
                history.count("rebalances among several members");
            }
        }
        Outcome::Refused(ReplyError::JoinAs(id)) if id.is_empty() && history.generation.is_some() => {
            history.count("members timed out");
        }
        _ => {}
    }
    Ok(())
}

pub(super) fn committed(history: &mut History, sent: &OpenRequest, member: &Membership, outcome: &Outcome) -> Check {
    let is_current = sent.generation.as_ref() == Some(&member.generation);
    if outcome.error().is_some() {
        if !is_current {
            history.count("commits of an old generation");
        }
        return Ok(());
    }
    ownership::was_empty(history, sent)?;
    let told = history.generations_told.get(&member.generation).copied().unwrap_or(0);
    if sent.generation.is_none() {
        history.excuses.check("P23");
        if told < history.process.fenced_before {
            return broken("P23", format!("{member:?} commits after a restart, though a later generation had begun"));
        }
        history.count("commits of a restored generation");
    } else if !is_current {
        return broken("P5", format!("{member:?} commits, and the group is at {:?}", sent.generation));
    }
    Ok(())
}
