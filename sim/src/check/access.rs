//! An answered change of an ACL or a credential holds, in what Describe shows and in what its user may do. Only a
//! start that may lose replicated messages may undo one. Damage may take all entries away, but never some of them:
//! a DENY that is lost alone would grant a right.

use crate::excuse::Excuse;
use crate::history::History;
use crate::history::call::Moment;
use crate::history::register::{AdminObject, NONE, YES};
use crate::promise::{Check, broken};
use plimsoll_core::api::Level;

pub(crate) const PROMISE: &str = "P14";

/// A broker is ready. A takeover may forget what only Describe has shown, and a restore what came after the backup.
/// `before` and `level` are those of its [`Survival`](super::survival::Survival), and `excuse` covers the rest.
pub(super) fn started(history: &mut History, before: Moment, level: Option<Level>, excuse: Excuse) {
    if !history.access.is_used {
        return;
    }
    let (ended, now) = (history.tick(), history.tick());
    history.access.end_all(ended);
    if before == Moment::MAX {
        return;
    }
    for entry in AdminObject::ALL {
        let (mut values, in_copy) = (history.access.possible(entry, before), history.access.possible_in_copy(entry));
        if level == Some(Level::Replicated) {
            values.retain(|value| in_copy.contains(value));
        } else if !values.is_subset(&in_copy) {
            history.excuses.waive(PROMISE, excuse, 1);
        }
        for value in values {
            history.access.may_be(entry, value, now);
        }
    }
}

/// The response to a Describe that was sent at this moment has these values.
pub(crate) fn described(history: &mut History, values: &[(AdminObject, i64)], sent: Moment) -> Check {
    let now = history.tick();
    for (entry, value) in values.iter().copied() {
        let possible = history.access.possible(entry, sent);
        history.excuses.check(PROMISE);
        if !possible.contains(&value) {
            return broken(PROMISE, format!("{entry:?} is described as {value}, not {possible:?}"));
        }
        history.access.described(entry, value, sent, now);
    }
    Ok(())
}

/// Records of the log may be destroyed, and the broker shows no entry at all.
pub(crate) fn all_are_lost(history: &mut History) {
    let now = history.tick();
    for entry in AdminObject::ALL {
        let was_certain = !history.access.possible(entry, now).contains(&NONE);
        history.excuses.waive(PROMISE, Excuse::DestroyedRecord, was_certain.into());
        history.access.may_be(entry, NONE, now);
    }
}

/// The broker has accepted or refused this password, or has kept or closed a connection that it had opened.
pub(crate) fn authenticated(history: &History, password: i64, is_accepted: bool, sent: Moment) -> Check {
    let possible = history.access.possible(AdminObject::Credential, sent);
    history.excuses.check(PROMISE);
    if possible.iter().any(|value| (*value == password) == is_accepted) {
        return Ok(());
    }
    let verb = if is_accepted { "accepted" } else { "refused" };
    broken(PROMISE, format!("password {password} is {verb}, and the credential is one of {possible:?}"))
}

/// The broker has allowed or denied the user to describe the topic.
pub(crate) fn authorized(history: &History, is_allowed: bool, sent: Moment) -> Check {
    let [literal, prefixed, deny] = AdminObject::ACLS.map(|entry| history.access.possible(entry, sent));
    let may_allow = (literal.contains(&YES) || prefixed.contains(&YES)) && deny.contains(&NONE);
    let may_deny = (literal.contains(&NONE) && prefixed.contains(&NONE)) || deny.contains(&YES);
    history.excuses.check(PROMISE);
    if (is_allowed && may_allow) || (!is_allowed && may_deny) {
        return Ok(());
    }
    let verb = if is_allowed { "allowed" } else { "denied" };
    broken(PROMISE, format!("a request is {verb} with the ALLOWs {literal:?} and {prefixed:?}, and the DENY {deny:?}"))
}
