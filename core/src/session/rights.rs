//! Which right each request needs.

use crate::access::{Right, Rights};
use crate::context::Context;
use crate::format::group_commit;
use crate::protocol::{Ask, GroupAsk, Request, Sought, TopicRef, name_of};

/// Whether a client with these rights may send this request. `None`: the client has not signed in.
pub(super) fn is_allowed(cx: &Context, request: &Request, rights: Option<&Rights>) -> bool {
    let Some(rights) = rights else {
        return matches!(request, Request::Auth { .. } | Request::Ping | Request::Quit | Request::Reset);
    };
    let may = |right, topic: &TopicRef| rights.allow(right, cx.topic_of(name_of(topic)));
    match request {
        // `TOPICS` lists only what the client may see.
        Request::Auth { .. } | Request::Ping | Request::Hello | Request::Quit | Request::Reset => true,
        Request::Topics | Request::Consumer { .. } | Request::Force { .. } => true,
        Request::As { request, .. } => is_allowed(cx, request, Some(rights)),
        Request::Transaction(transaction) => transaction.parts.iter().all(|part| is_allowed(cx, part, Some(rights))),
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
            rights.allow(Right::Manage, cx.topic_of(topic))
        }
        Request::Call(call) => may_ask(cx, call.ask(), rights),
        Request::Scrub { now: false } | Request::Metrics => rights.allow_everywhere(Right::Observe),
        Request::Scrub { now: true } | Request::Snapshot { .. } => rights.allow_everywhere(Right::Manage),
    }
}

/// A group of Kafka's has no topic. Its rights are those for the name `kafka:<group>`.
fn may_ask(cx: &Context, ask: &Ask, rights: &Rights) -> bool {
    match ask {
        // Lists have only what the client may see.
        Ask::Topics(_) | Ask::Groups | Ask::Producer => true,
        // Without `--auto-create on`, the second of these is checked again.
        Ask::Ensure(topic) => rights.allow(Right::Publish, topic) || rights.allow(Right::Manage, topic),
        Ask::Contents { topic, .. } => rights.allow(Right::Observe, cx.topic_of(topic)),
        Ask::May(right, topic) => rights.allow(*right, topic),
        Ask::Append(place, ..) => rights.allow(Right::Publish, &place.topic),
        Ask::Slice { place, .. } | Ask::Locate { place, sought: Sought::Time(_) | Sought::Latest, .. } => {
            rights.allow(Right::Consume, &place.topic)
        }
        Ask::Locate { place, .. } => rights.allow(Right::Observe, &place.topic),
        Ask::Await { places, .. } => places.iter().all(|(place, _)| rights.allow(Right::Consume, &place.topic)),
        Ask::Purge(place, _) => rights.allow(Right::Manage, &place.topic),
        Ask::Group(group, ask) => {
            let may = |right| rights.allow(right, &group_commit::shown_name(group));
            match ask {
                GroupAsk::Describe | GroupAsk::Settle | GroupAsk::Committed => may(Right::Observe),
                GroupAsk::Join(_) | GroupAsk::Sync { .. } | GroupAsk::Heartbeat(_) | GroupAsk::Leave(_) => {
                    may(Right::Consume)
                }
                GroupAsk::Commit(_, offsets) => {
                    may(Right::Consume) && offsets.iter().all(|it| rights.allow(Right::Consume, &it.place.topic))
                }
                GroupAsk::Forget(_) => may(Right::Manage),
            }
        }
    }
}
