//! The broker of a pair that serves. It answers its standby, names it to Kafka's clients, and hands over to it.

use super::agreement::Agreement;
use super::keeper::{PredecessorInfo, SettingsKeeper};
use super::link::{Link, LinkTarget, PairStatus, STILL_COPYING, node_of, other_node};
use super::message::{LinkMessage, PeerState, TopicList};
use super::proxy::Proxy;
use super::set_aside;
use super::watch::patience;
use crate::addresses::ClientAddresses;
use crate::api::{Cluster, Node};
use crate::config::{Config, TAKEOVER_AFTER_MS_MIN};
use crate::context::tasks::Tasks;
use crate::context::{Context, Phase};
use crate::copies::{PrimaryHealth, Succession};
use crate::damage::running_copies::reader;
use crate::effect::{ConnectionId, CopyId, Halt, HaltKind};
use crate::event::LinkEvent;
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::frame::LogId;
use crate::io::{Io, IoResult, TaskId, TaskOwner};
use crate::operation::Operation;
use crate::ordered::OrderedSet;
use crate::units::Instant;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;

/// Once a primary has served for this long, the count of takeovers in a row is reset. This time grows by the same
/// factor as the standby's waits.
const SETTLED_MS: u64 = 60_000;

/// How long a new primary expects the other machine to return as its standby, which usually takes less. Until then the
/// standby does not count as missing.
const RETURN_MS: u64 = 10_000;

pub(crate) struct Primary {
    pub(super) link: Link,
    link_addresses: Vec<String>,
    node: i32,
    /// Where clients reached the previous primary, if there was one.
    predecessor: ClientAddresses,
    /// The directory of `--data`, if the broker serves from another one.
    home: Option<CopyId>,
    /// How many takeovers in a row have led to this broker, and when it first served.
    takeovers: u32,
    serves_since: Option<Instant>,
    /// The health of this broker's disk and store at the last link message or heartbeat.
    health: PrimaryHealth,
    /// How often the topics have changed.
    topic_changes: u32,
    /// The connections whose last Metadata named no standby.
    told_alone: OrderedSet<ConnectionId>,
    /// The task that counts the messages that are set aside.
    tasks: Tasks<IoResult<u64>>,
    has_counted: bool,
    /// The obstacle that was last reported to the operator. Empty: the pair was reported as ready.
    reported: Option<String>,
    /// The operator has ordered a switch-over, so the process goes on as the standby.
    is_switching: bool,
    pub(crate) inheritance: PredecessorInfo,
    /// Keeps the settings that this primary goes by. `None` until the start has ended.
    pub(crate) keeper: Option<SettingsKeeper>,
}

impl Primary {
    pub(crate) fn new(set: LogId, home: Option<CopyId>, succession: &Succession) -> Primary {
        let known = succession.known();
        let mut link = Link::default();
        link.aim(Some(LinkTarget { key: set, addresses: None }));
        Primary {
            link,
            link_addresses: known.link_addresses.clone(),
            node: node_of(set),
            predecessor: known.predecessor.clone(),
            home,
            takeovers: known.takeovers,
            serves_since: None,
            health: PrimaryHealth::default(),
            topic_changes: 0,
            told_alone: OrderedSet::new(),
            tasks: Tasks::new(TaskOwner::Pair),
            has_counted: false,
            reported: None,
            is_switching: false,
            inheritance: PredecessorInfo::new(set, known.predecessor_settings.clone(), known.predecessor_link.clone()),
            keeper: None,
        }
    }

    /// Called when the start has ended. `agreement` has the settings that the start went by.
    pub(crate) fn started(&mut self, cx: &mut Context, agreement: Agreement) {
        self.keeper = Some(SettingsKeeper::new(cx, &mut self.link, agreement));
        self.link.proxy.is_offered = true;
        cx.leader_lease.extend(cx.now().after_ms(TAKEOVER_AFTER_MS_MIN));
    }

    /// Called when the operator has changed this machine's settings. Returns the configuration to put into effect.
    pub(crate) fn reconfigure(&mut self, cx: &mut Context, own: Config) -> Config {
        self.keeper.as_mut().expect("it serves").reconfigure(cx, &mut self.link, own)
    }

    /// The operator accepts all differences. The operation is answered later.
    pub(crate) fn accept(&mut self, cx: &mut Context, op: &Operation) {
        self.keeper.as_mut().expect("it serves").accept(cx, &mut self.link, op);
    }

    pub(crate) fn proxy(&self) -> &Proxy {
        &self.link.proxy
    }

    /// Does the primary's periodic work, and returns the content of the next heartbeat.
    pub(crate) fn heartbeat(&mut self, cx: &mut Context, health: PrimaryHealth) -> PairHeartbeat {
        self.health = health;
        let serves_since = *self.serves_since.get_or_insert(cx.now());
        if cx.now().ms_since(serves_since) >= SETTLED_MS * patience(self.takeovers) {
            self.takeovers = 0;
        }
        if cx.is_serving() {
            self.count_set_aside(cx);
            self.keeper.iter_mut().for_each(|keeper| keeper.store_if_due(cx));
            self.report(cx);
        }
        PairHeartbeat {
            stage: HeartbeatStage::Serving,
            link_addresses: self.link_addresses.clone(),
            takeovers: self.takeovers,
        }
    }

    fn count_set_aside(&mut self, cx: &mut Context) {
        if self.tasks.is_empty() && (!self.has_counted || self.link.set_aside > 0) {
            let (home, config) = (self.home, cx.config.clone());
            self.tasks.spawn(cx, None, |io: Io| async move {
                set_aside::count(&home.map_or(io.clone(), |home| reader(&io, home, &config))).await
            });
        }
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        self.keeper.iter_mut().for_each(|keeper| keeper.resume(cx, task));
        if let Some(count) = self.tasks.resume(task) {
            self.has_counted = true;
            self.link.set_aside = count.unwrap_or(self.link.set_aside);
        }
    }

    pub(crate) fn topics_changed(&mut self) {
        self.topic_changes = self.topic_changes.wrapping_add(1);
    }

    /// Answers the standby. Returns the connections to close, so that their clients ask for Metadata again: otherwise
    /// they would not know for minutes where to go after a takeover.
    pub(crate) fn link_event(
        &mut self,
        cx: &mut Context,
        event: LinkEvent,
        health: PrimaryHealth,
        leader_epoch: u32,
        topics: impl FnOnce(&Context) -> TopicList,
    ) -> OrderedSet<ConnectionId> {
        let Some(standby) = self.link.take_in(cx.now(), event) else { return OrderedSet::new() };
        self.health = health;
        // A primary whose store or disk fails could not learn from the store that it is fenced, and its clients would
        // stay.
        if standby.state == PeerState::TakingOver && !(health.is_store_complete && health.stalled_ms == 0) {
            cx.halt_with(Halt { kind: HaltKind::Superseded, reason: "the standby takes over".into() });
        }
        if standby.state != PeerState::Standby || cx.has_ended() {
            return OrderedSet::new();
        }
        // The standby has heard this broker at that time or later. A later time is from before a reboot.
        if let Some(answered) = standby.answered_ns.map(Instant).filter(|answered| *answered <= cx.now()) {
            cx.leader_lease.extend(answered.after_ms(TAKEOVER_AFTER_MS_MIN));
        }
        if let Some(keeper) = self.keeper.as_mut().filter(|_| cx.is_serving()) {
            keeper.heard(cx, &mut self.link, &standby);
        }
        let has_started = cx.phase() >= Phase::Serving;
        let topics_version = (u64::from(leader_epoch) << 32 | u64::from(self.topic_changes)) * u64::from(has_started);
        self.link.say(LinkMessage {
            state: if has_started { PeerState::Serving } else { PeerState::Starting },
            obstacle: self.obstacle(cx),
            requested_ns: standby.requested_ns,
            answered_ns: Some(cx.now().0),
            topics_version,
            stalled_ms: health.stalled_ms,
            uploaded_bytes: health.is_store_complete.then_some(health.uploaded_bytes),
            takeovers: self.takeovers,
            store_run: Some(if health.is_store_complete { health.store_run } else { 0 }),
            stored: health.stored,
            relay: health.relay,
            promise: has_started.then_some(health.promise),
            holds_users: self.keeper.as_ref().is_some_and(SettingsKeeper::holds_users),
            topics: (has_started && standby.topics_version != topics_version).then(|| topics(cx)),
            ..LinkMessage::default()
        });
        if cx.is_serving() {
            self.report(cx);
        }
        if standby.addresses.default.is_empty() { OrderedSet::new() } else { mem::take(&mut self.told_alone) }
    }

    /// Why no switch-over could happen now. Empty: it could.
    fn obstacle(&self, cx: &Context) -> String {
        let Some(standby) = self.standby(cx) else {
            if self.is_new(cx) && self.link.last().is_none() {
                return "no standby has connected yet".into();
            }
            return "no standby is connected; start one, or check --pair-listen".into();
        };
        let lacked = cx.io.features().names().find(|name| !standby.features.iter().any(|known| known == name));
        match lacked {
            Some(feature) => format!("the standby's version lacks the feature {feature}; upgrade the standby"),
            None if cx.phase() < Phase::Serving => "the primary is starting".into(),
            None if !self.health.is_store_complete => "the primary's copy in the store is not up to date".into(),
            None if standby.obstacle.is_empty()
                && standby.store_run.is_some_and(|run| run != self.health.store_run) =>
            {
                STILL_COPYING.into()
            }
            None => standby.obstacle.clone(),
        }
    }

    /// The files that the standby has found to have lost parts in the store, since the store's copy was last rebuilt.
    pub(crate) fn lost_in_store(&self, cx: &Context) -> &[String] {
        let is_current = |standby: &&LinkMessage| standby.store_run == Some(self.health.store_run);
        self.standby(cx).filter(is_current).map_or(&[], |standby| &standby.lost)
    }

    fn is_new(&self, cx: &Context) -> bool {
        self.serves_since.is_none_or(|since| cx.now().ms_since(since) < RETURN_MS)
    }

    fn standby(&self, cx: &Context) -> Option<&LinkMessage> {
        self.link.partner(cx.now()).filter(|partner| partner.state == PeerState::Standby)
    }

    fn report(&mut self, cx: &Context) {
        let obstacle = self.obstacle(cx);
        if self.reported.as_ref() != Some(&obstacle) {
            self.link.report(cx, &obstacle);
            self.reported = Some(obstacle);
        }
    }

    pub(super) fn status(&self, cx: &Context) -> PairStatus {
        self.link.status(cx.now(), true, self.obstacle(cx))
    }

    /// Adds the pair to what a client is told of the cluster.
    pub(crate) fn describe(&mut self, cx: &Context, op: &Operation, cluster: &mut Cluster) {
        let addresses = match self.link.last() {
            Some(_) => self.standby(cx).map(|standby| &standby.addresses),
            // The predecessor usually returns soon as the standby, and then no client has to be disconnected.
            None => self.is_new(cx).then_some(&self.predecessor),
        };
        cluster.leader.id = self.node;
        let address = addresses.map(|all| all.for_client(op.caller.listener())).filter(|address| !address.is_empty());
        cluster.standby = address.map(|address| Node { id: other_node(self.node), address: address.into() });
        if cluster.standby.is_none() {
            self.told_alone.insert(op.id.connection);
        }
    }

    pub(crate) fn disconnected(&mut self, connection: ConnectionId) {
        self.told_alone.remove(&connection);
    }

    /// The operator orders a switch-over. Returns the standby's address, or why the standby can't take over now.
    pub(crate) fn switch_over(&mut self, cx: &Context, health: PrimaryHealth) -> Result<String, String> {
        self.health = health;
        let PairStatus { obstacle, partner, .. } = self.status(cx);
        self.is_switching = obstacle.is_empty();
        if self.is_switching { Ok(partner) } else { Err(obstacle) }
    }

    pub(crate) fn is_switching(&self) -> bool {
        self.is_switching
    }

    /// Whether a stop is to end by handing over.
    pub(crate) fn has_ready_standby(&mut self, cx: &Context, health: PrimaryHealth) -> bool {
        self.health = health;
        self.obstacle(cx).is_empty()
    }

    /// Called when the store has everything, and its heartbeat says that this broker has handed over.
    pub(crate) fn released(&mut self, cx: &Context) {
        self.link.report_hand_over(cx);
        self.link.say(LinkMessage { state: PeerState::Released, ..LinkMessage::default() });
    }

    /// Tells the standby that this broker has halted: it can't go on with its disk, and a restart may end in the same
    /// way.
    pub(crate) fn halted(&mut self) {
        self.link.say(LinkMessage { state: PeerState::Halted, takeovers: self.takeovers, ..LinkMessage::default() });
    }
}
