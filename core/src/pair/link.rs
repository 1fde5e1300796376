//! The link between the two brokers of a pair, as the core sees it. The backend connects, encrypts and carries the
//! messages. It keeps one connection, and may drop any message.

use super::compared::{self, Difference};
use super::forwarded::Forwarding;
use super::forwarder::{Forwarder, LinkAvailability};
use super::message::{LinkMessage, PeerState};
use super::proxy::Proxy;
use crate::access::Users;
use crate::addresses::ClientAddresses;
use crate::context::Context;
use crate::copies::PairPromise;
use crate::copies::settings_file::ComparedSettings;
use crate::effect::FieldValue;
use crate::event::LinkEvent;
use crate::format::frame::LogId;
use crate::operation::{HandlerResult, Operation};
use crate::units::Instant;
use alloc::string::String;
use alloc::vec::Vec;

/// How long the other broker counts as linked after its last message. The standby sends four messages a second.
const LINKED_MS: u64 = 2_000;

/// An obstacle that both sides can see.
pub(super) const STILL_COPYING: &str = "the standby is still copying from the store";

/// The peer to which the backend is to keep a connection.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LinkTarget {
    /// Both sides must have this secret. It is the id of the primary's directories, which the standby reads in the
    /// store.
    pub key: LogId,
    /// The standby connects to one of these. `None`: this side accepts.
    pub addresses: Option<Vec<String>>,
}

/// What an operator wants to know of a pair.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct PairStatus {
    /// Whether this broker is the one that serves.
    pub is_primary: bool,
    /// Where clients reach the other broker, as it last reported. Empty: it has not been heard.
    pub partner: String,
    /// Whether the two brokers hear each other.
    pub is_linked: bool,
    /// Why no switch-over or quick takeover could happen now. Empty: it could.
    pub obstacle: String,
    /// How many messages this machine has set aside.
    pub set_aside: u64,
    /// How many messages the other machine has set aside, as it last reported.
    pub partner_set_aside: u64,
    /// The settings in which the two machines differ, or in which the primary holds its predecessor's value.
    pub differences: Vec<Difference>,
    /// What the primary's replies mean now. `None`: this standby does not hear a primary that says so.
    pub promise: Option<PairPromise>,
}

#[derive(Default)]
pub(crate) struct Link {
    pub(crate) target: Option<LinkTarget>,
    /// The message that the backend has not taken yet.
    pub(crate) outbox: Option<Vec<u8>>,
    /// Where clients reach this broker.
    own_addresses: ClientAddresses,
    /// How many messages this machine has set aside.
    pub(super) set_aside: u64,
    /// The last message of the other broker, and when it came.
    last: Option<(LinkMessage, Instant)>,
    /// When the standby last found a primary with another version of the link.
    other_version_at: Option<Instant>,
    /// See [`LinkMessage::settings`].
    pub(super) settings: String,
    /// On a standby: its own settings, from which `settings` is rendered.
    values: ComparedSettings,
    /// On a standby: its own users, which it sends to a primary that holds users.
    users: Option<Users>,
    /// The settings that differ. The primary computes this list, and the standby keeps the last one that it received.
    differences: Vec<Difference>,
    /// The last message that this broker has sent, without the lines for forwarded requests.
    said: Vec<u8>,
    pub(crate) forwarder: Forwarder,
    pub(crate) proxy: Proxy,
}

impl Link {
    /// Handles an event of the link. Returns the other broker's message, if the event carries a valid one.
    pub(super) fn take_in(&mut self, now: Instant, event: LinkEvent) -> Option<LinkMessage> {
        match event {
            LinkEvent::Connected { own_address } => self.own_addresses.default = own_address,
            LinkEvent::Listeners(listeners) => self.own_addresses.listeners = listeners,
            LinkEvent::OtherVersion => self.other_version_at = Some(now),
            LinkEvent::Refused | LinkEvent::Probed { .. } => {}
            LinkEvent::Received(bytes) => {
                let mut message = LinkMessage::parse(&bytes)?;
                let mut forwarding = Forwarding::parse(&bytes)?;
                self.forwarder.take_in(now, &mut forwarding);
                self.proxy.take_in(forwarding.requests);
                let topics = message.topics.take();
                self.last = Some((message.clone(), now));
                return Some(LinkMessage { topics, ..message });
            }
        }
        None
    }

    pub(super) fn say(&mut self, message: LinkMessage) {
        let message = LinkMessage { addresses: self.own_addresses.clone(), set_aside: self.set_aside, ..message };
        let differences = if message.state == PeerState::Standby { Vec::new() } else { self.differences.clone() };
        let users = self.users.as_ref().filter(|_| self.last().is_some_and(|primary| primary.holds_users)).cloned();
        self.said = LinkMessage { settings: self.settings.clone(), differences, users, ..message }.render();
        self.say_again();
    }

    fn say_again(&mut self) {
        let (requests, outputs) = (self.forwarder.unanswered(), self.proxy.outputs());
        let forwarding = Forwarding { is_offered: self.proxy.is_offered, requests, outputs };
        self.outbox = Some([&self.said, forwarding.render().as_bytes()].concat());
    }

    /// Sends new responses to forwarded requests at once, without waiting for the standby's next message.
    pub(crate) fn say_new_outputs(&mut self) {
        if self.proxy.take_news() {
            self.say_again();
        }
    }

    /// On a standby: forwards a request to the primary. `is_ending`: the standby has made its decision.
    pub(crate) fn forward(&mut self, cx: &Context, op: &Operation, input: &[u8], is_ending: bool) -> HandlerResult {
        let way = match self.partner(cx.now()) {
            _ if is_ending => LinkAvailability::Ended,
            Some(primary) if primary.state == PeerState::Serving => LinkAvailability::Open,
            _ => LinkAvailability::Interrupted,
        };
        let before = self.forwarder.len();
        let result = self.forwarder.run(cx, op, input, way);
        if self.forwarder.len() > before {
            self.say_again();
        }
        result
    }

    /// Called on a standby when its configuration is set or has changed.
    pub(crate) fn apply_config(&mut self, cx: &Context) {
        (self.values, self.users) = (compared::values_of(&cx.config), cx.config.users.clone());
        compared::mark_if_expired(&mut self.values, &cx.config, cx.io.now().wall_ms);
        self.settings = compared::render(&self.values);
    }

    /// Called on a standby after each event of the link. Checks whether its certificate has expired, and adopts the
    /// primary's list of differences.
    pub(crate) fn adopt_differences(&mut self, cx: &Context) {
        if compared::mark_if_expired(&mut self.values, &cx.config, cx.io.now().wall_ms) {
            self.settings = compared::render(&self.values);
        }
        if let Some(primary) =
            self.last().filter(|it| it.state == PeerState::Serving && it.differences != self.differences)
        {
            self.set_differences(cx, primary.differences.clone());
        }
    }

    pub(crate) fn has_other_users(&self) -> bool {
        self.differences.iter().any(|difference| difference.setting == compared::USERS)
    }

    /// Replaces the list of differences. Reports each new one that is not accepted, and reports when no such one is
    /// left.
    pub(super) fn set_differences(&mut self, cx: &Context, differences: Vec<Difference>) {
        let text = |text: &str| FieldValue::Text(text.into());
        for new in differences.iter().filter(|it| !it.is_accepted && !self.differences.contains(it)) {
            cx.report("PAIR_DIFFERS", [("setting", text(&new.setting)), ("reason", text(&new.description))]);
        }
        let are_settled = |all: &[Difference]| all.iter().all(|difference| difference.is_accepted);
        if are_settled(&differences) && !are_settled(&self.differences) {
            cx.report("PAIR_AGREES", []);
        }
        self.differences = differences;
    }

    /// Sets the link's target. If the key changes, the last message and the unsent one are dropped, because they belong
    /// to another primary.
    pub(super) fn aim(&mut self, target: Option<LinkTarget>) {
        if self.target.as_ref().map(|old| old.key) != target.as_ref().map(|new| new.key) {
            (self.last, self.outbox) = (None, None);
        }
        self.target = target;
    }

    pub(super) fn last(&self) -> Option<&LinkMessage> {
        self.last.as_ref().map(|(message, _)| message)
    }

    /// For how long no message has come. `None`: there never was one.
    pub(super) fn quiet_ms(&self, now: Instant) -> Option<u64> {
        self.last.as_ref().map(|(_, at)| now.ms_since(*at))
    }

    /// The other broker's last message, if that is recent and does not say that the broker has stopped.
    pub(super) fn partner(&self, now: Instant) -> Option<&LinkMessage> {
        self.last().filter(|last| last.state != PeerState::Stopped && self.quiet_ms(now) < Some(LINKED_MS))
    }

    /// Whether the primary runs, and can't be heard only because of its version.
    pub(super) fn has_other_version(&self, now: Instant) -> bool {
        self.other_version_at.is_some_and(|at| now.ms_since(at) < LINKED_MS)
    }

    /// Tells the operator whether a takeover could happen now.
    pub(super) fn report(&self, cx: &Context, obstacle: &str) {
        match obstacle {
            "" => cx.report("PAIR_READY", [("partner", self.partner_address())]),
            _ => cx.report("PAIR_NOT_READY", [("reason", FieldValue::Text(obstacle.into()))]),
        }
    }

    pub(super) fn report_hand_over(&self, cx: &Context) {
        cx.report("HANDED_OVER", [("partner", self.partner_address())]);
    }

    fn partner_address(&self) -> FieldValue {
        FieldValue::Text(self.last().map(|message| message.addresses.default.clone()).unwrap_or_default())
    }

    pub(super) fn status(&self, now: Instant, is_primary: bool, obstacle: String) -> PairStatus {
        PairStatus {
            is_primary,
            partner: self.last().map(|message| message.addresses.default.clone()).unwrap_or_default(),
            is_linked: self.partner(now).is_some(),
            obstacle,
            set_aside: self.set_aside,
            partner_set_aside: self.last().map_or(0, |message| message.set_aside),
            differences: self.differences.clone(),
            promise: self.partner(now).and_then(|primary| primary.promise),
        }
    }
}

/// The node id that Kafka's clients know for the directories with this id. A takeover changes the last bit of that id,
/// so each machine keeps its number, and clients see that the leader has changed.
pub(super) fn node_of(set: LogId) -> i32 {
    1 + i32::from(set[15] & 1)
}

pub(super) fn other_node(node: i32) -> i32 {
    3 - node
}
