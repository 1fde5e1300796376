//! Leader epochs tell a consumer when it has read what a takeover has lost (P4).
//!
//! - No read succeeds before the consumer was sent back to the first lost offset.
//! - It is never sent back behind what was replicated when it read it.
//! - The leader epoch never goes back: Java's client would ignore that broker.

use crate::excuse::Excuse;
use crate::history::History;
use crate::history::call::{LogOp, Outcome, Reader, ReplyError};
use crate::history::log::{Follower, FollowerStep};
use crate::promise::{Check, broken};

pub(super) fn answered(history: &mut History, log: usize, op: &LogOp, outcome: &Outcome) -> Check {
    let mut follower = history.logs[log].follower;
    let is_read = matches!(op, LogOp::Read { reader: Reader::Follower { .. }, .. });
    let wrong = |history: &History, what: &str| {
        broken("P4", format!("{what}: {:?} of {} gets {outcome:?}", history.logs[log].follower, history.address(log)))
    };
    match (op, outcome) {
        (_, Outcome::Refused(ReplyError::OldLeaderEpoch)) => follower.step = FollowerStep::FindLeader,
        (_, Outcome::Delivered(_) | Outcome::Refused(ReplyError::OutOfRange))
            if is_read && follower.diverged_at.is_some() =>
        {
            return wrong(history, "an old leader epoch is not fenced");
        }
        (_, Outcome::Refused(ReplyError::OutOfRange)) if is_read => follower = Follower::default(),
        (_, Outcome::Delivered(delivery)) if is_read => {
            follower.position = delivery.span().map_or(follower.position, |span| span.end);
            follower.read_in = delivery.leader_epoch.or(follower.read_in);
            follower.safe = follower.position.min(history.logs[log].replicated_end());
        }
        (LogOp::GetLeaderEpoch, Outcome::Done { value, .. }) => {
            if *value <= follower.leader {
                return wrong(history, "the leader epoch has not grown");
            }
            follower.leader = *value;
            follower.step = FollowerStep::CheckPosition;
            if follower.read_in.is_none() {
                follower.position = history.logs[log].start(u64::MAX);
                (follower.step, follower.diverged_at) = (FollowerStep::Read, None);
            }
        }
        (LogOp::GetEndOfEpoch { leader, read_in }, Outcome::EpochEnded { epoch, end }) => {
            // The history keeps 16 starts of a log, and gives earlier ones the lowest end (docs/healing.md).
            let is_forgotten = leader - read_in >= 16 && history.census["starts"] > 16;
            let must_be_exact = history.excuses.must_check("P4", Excuse::ForgottenEpoch.when(is_forgotten));
            if (must_be_exact && *end < follower.safe) || follower.diverged_at.is_some_and(|at| *end > at) {
                return wrong(history, "a leader epoch has a wrong end");
            }
            if follower.diverged_at.take().is_some() {
                history.count("consumers that had read what is lost");
                if history.logs[log].durable_end(u64::MAX) >= follower.position {
                    history.count("consumers whose offsets were used again");
                }
            }
            if *end < follower.position {
                (follower.position, follower.read_in) = (*end, Some(*epoch));
                follower.safe = follower.safe.min(*end);
            }
            follower.step = FollowerStep::Read;
        }
        _ => {}
    }
    history.logs[log].follower = follower;
    Ok(())
}
