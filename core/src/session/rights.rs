//! Which right each request needs.

use crate::access::{Right, Rights};
use crate::protocol::{Request, TopicRef, name_of};

/// Whether a client with these rights may send this request. `None`: the client has not signed in.
pub(super) fn is_allowed(request: &Request, rights: Option<&Rights>) -> bool {
    let Some(rights) = rights else {
        return matches!(request, Request::Auth { .. } | Request::Ping | Request::Quit | Request::Reset);
    };
    let may = |right, topic: &TopicRef| rights.allow(right, name_of(topic));
    match request {
        // `TOPICS` lists only what the client may see.
        Request::Auth { .. } | Request::Ping | Request::Hello | Request::Quit | Request::Reset => true,
        Request::Topics | Request::Consumer { .. } | Request::Force { .. } => true,
        Request::As { request, .. } => is_allowed(request, Some(rights)),
        Request::Transaction(transaction) => transaction.parts.iter().all(|part| is_allowed(part, Some(rights))),
        Request::Publish(publish) => may(Right::Publish, &publish.topic),
        Request::Fetch { topic, .. }
        | Request::Ack { topic, .. }
        | Request::Seek { topic, .. }
        | Request::Open { topic, .. }
        | Request::Reserve { topic, .. }
        | Request::Claim { topic, .. }
        | Request::Confirm { topic, .. }
        | Request::Abort { topic, .. }
        | Request::Fail { topic, .. }
        | Request::Cancel { topic, .. }
        | Request::OpenWith { topic, .. }
        | Request::Extend { topic, .. }
        | Request::ReadRaw { topic, .. }
        | Request::ReadRawAll { topic, .. }
        | Request::Move { topic, .. }
        | Request::Reassign { topic, .. }
        | Request::Member { topic, .. }
        | Request::Describe { topic }
        | Request::Find { topic, .. } => may(Right::Consume, topic),
        Request::Read { from, .. } => from.iter().all(|(topic, _)| may(Right::Consume, topic)),
        Request::Await { awaited, .. } => awaited.iter().all(|(topic, _)| may(Right::Consume, topic)),
        Request::Status { topic }
        | Request::Groups { topic }
        | Request::Queues { topic }
        | Request::Pending { topic, .. }
        | Request::Waiting { topic, .. }
        | Request::Consumers { topic, .. }
        | Request::Settings { topic } => may(Right::Observe, topic),
        Request::Configure { topic, change, .. } => {
            may(if change.is_empty() { Right::Observe } else { Right::Manage }, topic)
        }
        Request::Steal { topic, .. }
        | Request::Purge { topic, .. }
        | Request::Trim { topic, .. }
        | Request::Pause { topic, .. } => may(Right::Manage, topic),
        Request::Create { topic, .. } | Request::Alter { topic, .. } | Request::Delete { topic, .. } => {
            rights.allow(Right::Manage, topic)
        }
        Request::Scrub { now: false } | Request::Metrics => rights.allow_everywhere(Right::Observe),
        Request::Scrub { now: true } | Request::Snapshot { .. } => rights.allow_everywhere(Right::Manage),
    }
}
