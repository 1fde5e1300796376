//! Calls the method that runs each request, and handles its outcome: reply now, reply later, or wait. Also says which right
//! each request needs.

use super::Broker;
use super::waits::Cause;
use crate::access::{Right, Rights};
use crate::error::RequestError;
use crate::format::layout;
use crate::group::share::after_ms;
use crate::protocol::{Reply, Request, Ticket, TopicRef};
use alloc::boxed::Box;
use alloc::vec::Vec;

/// The outcome of running a request once.
pub(super) enum Outcome {
    /// Send this reply now.
    Answered(Reply),
    /// The reply comes later, from the code that has the ticket.
    Later,
    /// The request can't be carried out yet. Run it again when this happens.
    Wait(Cause),
    /// There are no messages yet. Run it again when any of these happens. At this time, reply that there are none.
    WaitForMessages(Vec<Cause>, u64),
}

/// What a RESERVE asks for.
#[derive(Clone, Copy)]
pub(super) struct Asked {
    pub(super) max: u64,
    pub(super) wait_ms: u64,
    pub(super) lease_ms: u64,
    pub(super) meta: bool,
}

pub(super) type Carried = Result<Outcome, RequestError>;

/// Whether a client with these rights may send this request. `None`: the client has not signed in.
pub(super) fn is_allowed(request: &Request, rights: Option<&Rights>) -> bool {
    let Some(rights) = rights else {
        return matches!(request, Request::Auth { .. } | Request::Ping | Request::Quit | Request::Reset);
    };
    let may = |right, topic: &TopicRef| rights.allow(right, topic.as_deref().unwrap_or(layout::DEFAULT_TOPIC));
    match request {
        // `TOPICS` lists only what the client may see.
        Request::Auth { .. } | Request::Ping | Request::Hello | Request::Quit | Request::Reset => true,
        Request::Topics | Request::Consumer { .. } | Request::Force { .. } => true,
        Request::As { request, .. } => is_allowed(request, Some(rights)),
        Request::Publish(publish) => may(Right::Publish, &publish.topic),
        Request::Fetch { topic, .. }
        | Request::Ack { topic, .. }
        | Request::Seek { topic, .. }
        | Request::Open { topic, .. }
        | Request::Reserve { topic, .. }
        | Request::Claim { topic, .. }
        | Request::Confirm { topic, .. }
        | Request::Abort { topic, .. }
        | Request::Extend { topic, .. }
        | Request::ReadRaw { topic, .. }
        | Request::Describe { topic }
        | Request::Find { topic, .. } => may(Right::Consume, topic),
        Request::Read { from, .. } => from.iter().all(|(topic, _)| may(Right::Consume, topic)),
        Request::Status { topic }
        | Request::Groups { topic }
        | Request::Queues { topic }
        | Request::Pending { topic, .. }
        | Request::Consumers { topic, .. }
        | Request::Settings { topic } => may(Right::Observe, topic),
        Request::Steal { topic, .. } | Request::Purge { topic, .. } | Request::Pause { topic, .. } => {
            may(Right::Manage, topic)
        }
        Request::Create { topic, .. } | Request::Alter { topic, .. } | Request::Delete { topic, .. } => {
            rights.allow(Right::Manage, topic)
        }
        Request::Scrub { now: false } | Request::Metrics => rights.allow_everywhere(Right::Observe),
        Request::Scrub { now: true } | Request::Snapshot { .. } => rights.allow_everywhere(Right::Manage),
    }
}

impl Broker {
    /// Runs a request, for the first time or after a wait.
    pub(super) fn run(&mut self, ticket: Ticket, request: &Request) {
        if let Some(denial) = self.denial(ticket, request) {
            return self.clients.answer(ticket, &Reply::Error(denial));
        }
        let carried = match request {
            Request::Publish(publish) => self.publish(ticket, publish),
            Request::Fetch { topic, group, max, wait_ms, meta } => {
                self.fetch(ticket, topic, group, *max, *wait_ms, *meta)
            }
            Request::Ack { topic, group, offset, level } => self.ack(ticket, topic, group, *offset, *level),
            Request::Seek { topic, group, to } => self.seek(ticket, topic, group, *to),
            Request::Groups { topic } => self.groups(topic),
            Request::Open { topic, group, at, makes_topic } => self.open(ticket, topic, group, *at, *makes_topic),
            Request::Reserve { topic, group, makes, max, wait_ms, lease_ms, meta } => {
                let asked = Asked { max: *max, wait_ms: *wait_ms, lease_ms: *lease_ms, meta: *meta };
                self.reserve(ticket, topic, group, *makes, asked)
            }
            Request::Claim { topic, group, claim, lease_ms, meta } => {
                self.claim(ticket, topic, group, claim, *lease_ms, *meta)
            }
            Request::Confirm { topic, group, offsets, any, level } => {
                self.confirm(ticket, topic, group, offsets, *any, *level)
            }
            Request::Abort { topic, group, offset, delay_ms } => self.abort(ticket, topic, group, *offset, *delay_ms),
            Request::Extend { topic, group, offset, lease_ms } => self.extend(ticket, topic, group, *offset, *lease_ms),
            Request::Steal { topic, group, offset } => self.steal(topic, group, *offset),
            Request::Queues { topic } => self.queues_of(topic),
            Request::Pending { topic, group, from, max, idle_ms, consumer } => {
                self.pending(ticket, topic, group, (*from, *max), (*idle_ms, consumer.as_deref()))
            }
            Request::Consumers { topic, group } => self.consumers_of(topic, group),
            Request::Read { from, max, wait_ms, meta } => self.read(ticket, from, *max, *wait_ms, *meta),
            Request::ReadRaw { topic, offset, max_bytes } => self.read_raw(ticket, topic, *offset, *max_bytes),
            Request::Find { topic, time_ms } => self.find(ticket, topic, *time_ms),
            Request::Status { topic } => self
                .topics
                .find_or_error(topic)
                .map(|key| Outcome::Answered(Reply::Status(Box::new(self.topic_status(key))))),
            Request::Describe { topic } => self.describe(ticket, topic),
            Request::Topics => Ok(self.all_topics(ticket)),
            Request::Scrub { now } => self.scrub(ticket, *now),
            Request::Metrics => Ok(self.measure(ticket)),
            Request::Pause { topic, group, pauses } => self.pause(ticket, topic, group, *pauses),
            Request::Create { topic, settings } => self.create(ticket, topic, **settings),
            Request::Alter { topic, change } => self.alter(ticket, topic, **change),
            Request::Settings { topic } => self.settings(topic),
            Request::Purge { topic, before } => self.purge(ticket, topic, *before),
            Request::Delete { topic, group: Some(group) } => self.delete_group(ticket, topic, group),
            Request::Delete { topic, group: None } => self.delete_topic(ticket, topic),
            Request::Snapshot { end: false } => self.snapshot(ticket),
            Request::Snapshot { end: true } => self.end_snapshot(ticket),
            Request::Auth { user, password } => self.sign_in(ticket, user, password),
            Request::Reset => Ok(self.reset(ticket)),
            Request::Consumer { name } => Ok(self.consume_as(ticket, name)),
            Request::As { consumer, request } => {
                self.consume_as(ticket, consumer);
                return self.run(ticket, request);
            }
            Request::Force { level } => self.force(ticket, *level),
            Request::Ping => Ok(Outcome::Answered(Reply::Pong)),
            Request::Hello => Ok(Outcome::Answered(self.hello())),
            Request::Quit => {
                if let Some(client) = self.clients.get_mut(ticket.connection) {
                    client.closing = true;
                }
                Ok(Outcome::Answered(Reply::Bye))
            }
        };
        if let Ok(Outcome::Answered(_) | Outcome::Later) = carried {
            self.audit(ticket, request);
        }
        match carried {
            Ok(Outcome::Answered(reply)) => self.clients.answer(ticket, &reply),
            Ok(Outcome::Later) => {}
            Ok(Outcome::Wait(cause)) => self.wait(ticket, request.clone(), Vec::from([cause]), None),
            Ok(Outcome::WaitForMessages(causes, until_ns)) => {
                self.wait(ticket, request.clone(), causes, Some(until_ns))
            }
            Err(error) => self.clients.answer(ticket, &Reply::Error(error)),
        }
    }
    /// The outcome of a FETCH, READ or RESERVE that finds no message: it waits for as long as it asks, within the limit.
    pub(super) fn no_messages_yet(&self, causes: Vec<Cause>, wait_ms: u64) -> Outcome {
        if wait_ms == 0 {
            return Outcome::Answered(Reply::nothing());
        }
        let until_ns = after_ms(self.now().monotonic_ns, wait_ms.min(self.config.fetch_wait_ms_max));
        Outcome::WaitForMessages(causes, until_ns)
    }
}
