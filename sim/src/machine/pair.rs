//! A machine of a pair: the steps of its process, as in `realfs/src/server/pair.rs`, and the link to the other one.

use super::link_end::LinkEnd;
use super::relay::RelayConnection;
use super::{Ended, Machine, ProcessStage, Reach};
use crate::disk::{Replay, SimDisk};
use plimsoll_core::broker::Broker;
use plimsoll_core::config::TAKEOVER_AFTER_MS_MIN;
use plimsoll_core::copies::{Choice, Chooser, RelayChannel, Succession};
use plimsoll_core::effect::CopyId;
use plimsoll_core::event::{Event, LinkEvent};
use plimsoll_core::pair::{Decision, LinkTarget, PairStatus};

/// What a machine has because it is in a pair.
pub(crate) struct PairState {
    succession: Succession,
    /// How many brokers it has had. Each gets a connection of its own.
    brokers: u32,
    target: Option<LinkTarget>,
    outbox: Option<Vec<u8>>,
    /// What its broker wants of the connection for direct replication.
    pub(super) relay: RelayChannel,
    /// The directory from which the last process has served.
    first: Option<CopyId>,
    /// That directory as the next process has found it.
    left_behind: Option<SimDisk>,
    last_start_error: Option<String>,
    has_decided_to_serve: bool,
}

impl PairState {
    pub(crate) fn new() -> PairState {
        PairState {
            succession: Succession::new(Vec::new()),
            brokers: 0,
            target: None,
            outbox: None,
            relay: RelayChannel::default(),
            first: None,
            left_behind: None,
            last_start_error: None,
            has_decided_to_serve: false,
        }
    }

    pub(super) fn serve(&mut self, broker: &mut Broker, choice: &Choice) {
        broker.serve_in_pair(choice, &self.succession);
        self.first = Some(choice.first);
        self.begin_broker();
    }

    fn begin_broker(&mut self) {
        self.brokers += 1;
        (self.target, self.outbox, self.relay) = (None, None, RelayChannel::default());
    }
}

impl Machine {
    /// Its next processes are started with `--pair`.
    pub fn give_pair_flag(&mut self) {
        self.pair = Some(PairState::new());
    }

    pub(super) fn paired(&mut self) -> &mut PairState {
        self.pair.as_mut().expect("it is in a pair")
    }

    pub(super) fn begin_in_pair(&mut self) {
        let left_behind = self.paired().first.take().map(|first| self.disk(first).clone());
        let succession = Succession::new(vec![format!("machine{}:7719", self.random)]);
        let pair = self.paired();
        (pair.succession, pair.last_start_error) = (succession, None);
        pair.left_behind = left_behind.or(pair.left_behind.take());
        self.stand_by();
    }

    fn stand_by(&mut self) {
        let configured = self.configured();
        let mut broker = Broker::new(self.config.clone()).expect("a valid configuration");
        broker.stand_by(configured, self.paired().succession.clone(), TAKEOVER_AFTER_MS_MIN, false);
        self.paired().begin_broker();
        self.begin_step(ProcessStage::StandingBy(Box::new(broker)));
    }

    pub(super) fn end_standing_by(&mut self) {
        let ProcessStage::StandingBy(broker) = &self.process else { unreachable!("it stands by") };
        match broker.decision().cloned() {
            None => self.end(Ended::Stopped),
            Some(Decision::Refuse(message)) => self.end(Ended::Refused(message)),
            Some(decision) => {
                self.paired().has_decided_to_serve = decision == Decision::Serve;
                let chooser = Chooser::in_pair(self.configured(), self.paired().succession.clone());
                self.begin_step(ProcessStage::Choosing(Box::new(chooser)));
            }
        }
    }

    /// The other machine may have been faster.
    pub(super) fn refused_in_pair(&mut self, message: String) {
        let pair = self.paired();
        if pair.last_start_error.replace(message.clone()).as_ref() == Some(&message) && pair.has_decided_to_serve {
            return self.end(Ended::Refused(message));
        }
        self.stand_by();
    }

    /// Each step opens the directories and the store anew.
    fn begin_step(&mut self, process: ProcessStage) {
        self.directories.iter_mut().for_each(|of| of.disk.kill(&mut Replay::default()));
        self.store.iter_mut().for_each(Reach::begin_process);
        self.events.clear();
        self.delayed.clear();
        self.workers.end();
        self.process = process;
        self.events.push_back(Event::Start);
    }

    /// Call this after each event. The last message of a broker is still sent after its end.
    pub(super) fn collect_link_output(&mut self) {
        let (ProcessStage::Serving { broker, .. } | ProcessStage::StandingBy(broker)) = &mut self.process else {
            return;
        };
        let Some(pair) = &mut self.pair else { return };
        let (target, message) = broker.link();
        if pair.target.as_ref() != target {
            pair.target = target.cloned();
        }
        pair.outbox = message.or(pair.outbox.take());
        let RelayChannel { is_wanted, must_close, outbox } = broker.take_relay_output();
        (pair.relay.is_wanted, pair.relay.must_close) = (is_wanted, pair.relay.must_close || must_close);
        pair.relay.outbox.extend(outbox);
    }

    /// The directory from which it has served last, as that process has left it.
    pub(crate) fn last_served(&self) -> &SimDisk {
        let pair = self.pair.as_ref().expect("it is in a pair");
        pair.first.map(|first| self.disk(first)).or(pair.left_behind.as_ref()).expect("it has served")
    }

    /// The operator sends the signal USR1.
    #[cfg(test)]
    pub(super) fn order_takeover(&mut self) {
        let ProcessStage::StandingBy(broker) = &mut self.process else { panic!("it does not stand by") };
        broker.order_takeover();
        self.events.push_back(Event::Wake);
        self.handle_events();
    }

    /// `None`: no broker runs.
    pub(crate) fn pair_status(&self) -> Option<PairStatus> {
        let (ProcessStage::Serving { broker, .. } | ProcessStage::StandingBy(broker)) = &self.process else {
            return None;
        };
        broker.pair_status()
    }

    /// Which broker of which machine this is, and what it wants of the link.
    fn link_end(&self) -> Option<(LinkEnd, &LinkTarget)> {
        let has_broker = matches!(self.process, ProcessStage::Serving { .. } | ProcessStage::StandingBy(_));
        let pair = self.pair.as_ref().filter(|_| has_broker)?;
        Some((LinkEnd { machine: self.random, broker: pair.brokers }, pair.target.as_ref()?))
    }

    /// Its present broker, or the last one.
    pub(super) fn last_broker(&self) -> LinkEnd {
        LinkEnd { machine: self.random, broker: self.pair.as_ref().map_or(0, |pair| pair.brokers) }
    }

    pub(super) fn runs(&self, broker: LinkEnd) -> bool {
        self.link_end().is_some_and(|(end, _)| end == broker)
    }

    fn tell_link(&mut self, event: LinkEvent) {
        self.events.push_back(Event::Link(event));
        self.handle_events();
    }
}

/// The link between two machines.
#[derive(Default)]
pub(crate) struct SimLink {
    /// Nothing gets through, not even the refusal of a connection.
    pub(crate) is_cut: bool,
    /// A firewall refuses every connection.
    pub(crate) is_refused: bool,
    /// Every third message is lost.
    pub(crate) loses_messages: bool,
    messages: u64,
    /// The broker that has dialled, and the one that has accepted.
    connection: Option<[LinkEnd; 2]>,
    /// The broker that has got through last, until it is told that nobody listens any more.
    has_reached: Option<LinkEnd>,
    relay: RelayConnection,
    is_reset: bool,
    /// The next message of the second machine waits in the socket of the first one, which is frozen.
    holds_next: bool,
    held: Option<Vec<u8>>,
}

impl SimLink {
    /// Carries what the two have to say. Returns whether each has received anything.
    pub(crate) fn carry(&mut self, one: &mut Machine, other: &mut Machine) -> [bool; 2] {
        let mut received = [false; 2];
        if self.is_cut {
            if let Some(message) = other.paired().outbox.take_if(|_| self.holds_next) {
                (self.held, self.holds_next) = (Some(message), false);
            }
            (self.connection, one.paired().outbox, other.paired().outbox) = (None, None, None);
            return received;
        }
        // A question and its answer.
        for _ in 0..2 {
            received[1] |= self.deliver(one, other);
            received[0] |= self.deliver(other, one);
        }
        if !self.dial(one, other) && !self.dial(other, one) {
            self.connection = None;
        }
        self.relay.carry([one, other], self.connection, std::mem::take(&mut self.is_reset) || self.is_refused);
        received
    }

    /// The first machine of [`SimLink::carry`] freezes.
    pub(crate) fn cut_and_hold_next_message(&mut self) {
        (self.is_cut, self.holds_next, self.held) = (true, true, None);
    }

    /// The frozen machine wakes up, and reads its socket.
    pub(crate) fn deliver_held_message(&mut self, woken: &mut Machine) {
        if let Some(message) = self.held.take() {
            woken.tell_link(LinkEvent::Received(message));
        }
    }

    /// The connection ends, and has to be made again.
    pub(crate) fn reset(&mut self) {
        (self.connection, self.is_reset) = (None, true);
    }

    /// Returns whether a message has arrived.
    fn deliver(&mut self, from: &mut Machine, to: &mut Machine) -> bool {
        let Some(message) = from.paired().outbox.take() else { return false };
        self.messages += 1;
        let sender = LinkEnd { machine: from.random, broker: from.paired().brokers };
        let receiver = to.link_end().map(|(end, _)| end);
        let is_connected =
            self.connection.is_some_and(|ends| ends.contains(&sender) && receiver.is_some_and(|it| ends.contains(&it)));
        let arrives = is_connected && !(self.loses_messages && self.messages.is_multiple_of(3));
        if arrives {
            to.tell_link(LinkEvent::Received(message));
        }
        arrives
    }

    /// Returns whether there is a connection in this direction.
    fn dial(&mut self, from: &mut Machine, to: &mut Machine) -> bool {
        let Some((dialler, LinkTarget { key, addresses: Some(addresses) })) = from.link_end() else { return false };
        let is_named = addresses.contains(&format!("machine{}:7719", to.random));
        let accepts = |(_, target): &(LinkEnd, &LinkTarget)| target.key == *key && target.addresses.is_none();
        let Some((acceptor, _)) = to.link_end().filter(accepts).filter(|_| is_named && !self.is_refused) else {
            if (!to.is_running() || self.is_refused) && self.has_reached.take() == Some(dialler) {
                from.tell_link(LinkEvent::Refused);
            }
            return false;
        };
        if self.connection.replace([dialler, acceptor]) != Some([dialler, acceptor]) {
            self.has_reached = Some(dialler);
            for machine in [from, to] {
                machine.tell_link(LinkEvent::Connected { own_address: format!("machine{}:7717", machine.random) });
            }
        }
        true
    }
}
