//! Connects the broker's side of a pair (`pair/`) with its sessions, its topics and its copies.

use super::kafka;
use crate::api::{BrokerCommand, Level, Reply, TransactionPage};
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::coordinator::Coordinator;
use crate::effect::FieldValue;
use crate::error::{Code, ErrorKind, RequestError};
use crate::event::{LinkEvent, RelayEvent};
use crate::maintenance::replication::Replication;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::pair::{Pair, Primary, TopicList};
use crate::partition::Partitions;
use crate::session::Sessions;
use alloc::format;
use alloc::vec::Vec;

/// A client waits so long for the first probe of the former partner.
const FIRST_PROBE_MS: u64 = 3_000;
const FORMER_PARTNER_RUNS: &str = "the other machine of this directory's pair is running, so Kafka's clients are left \
                                   to it; restart this broker with --pair";

/// The owners that a pair concerns.
pub(super) struct PairOwners<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) pair: &'a mut Option<Pair>,
    pub(super) replication: &'a mut Option<Replication>,
    pub(super) sessions: &'a mut Sessions,
    pub(super) partitions: &'a Partitions,
    pub(super) coordinator: &'a Coordinator,
}

impl PairOwners<'_> {
    pub(super) fn link_event(self, event: LinkEvent) {
        let PairOwners { cx, pair, replication, sessions, partitions, coordinator } = self;
        match (&mut *pair, replication) {
            (Some(Pair::Standby(standby)), _) if !cx.has_ended() => {
                let before = (cx.provisioned.standing(), cx.provisioned.registry().digest());
                standby.link_event(cx, event);
                let link = pair.as_mut().expect("it is a standby").link();
                link.adopt_differences(cx);
                cx.may_lack_users = link.has_other_users();
                if link.forwarder.len() > 0 {
                    cx.notify(Notice::Wake(WakeCondition::Topics));
                }
                if before != (cx.provisioned.standing(), cx.provisioned.registry().digest()) {
                    sessions.update_provisioned(cx);
                }
            }
            (Some(Pair::Primary(primary)), Some(replication)) if !cx.has_ended() => {
                let (health, leader_epoch) = (replication.health(cx), partitions.storage().leader_epoch());
                for connection in primary.link_event(cx, event, health, leader_epoch, |cx| topics(cx, partitions)) {
                    // A share consumer's jobs would go to others.
                    if !coordinator.has_jobs(partitions, connection) {
                        sessions.close(connection);
                    }
                }
                let lost = primary.lost_in_store(cx);
                if !lost.is_empty() && cx.is_serving() {
                    replication.upload_again(cx, lost);
                }
            }
            (None, _) if let LinkEvent::Probed { is_running } = event => report_former_partner(cx, is_running),
            _ => {}
        }
    }

    pub(super) fn relay_event(self, event: RelayEvent) {
        match (self.pair, self.replication) {
            (Some(Pair::Standby(standby)), _) => standby.relay_event(self.cx, event),
            (Some(Pair::Primary(_)), Some(replication)) => replication.relay_event(self.cx, event),
            _ => {}
        }
    }

    /// Call this before each heartbeat into the store.
    pub(super) fn prepare_heartbeat(self) {
        if let (Some(Pair::Primary(primary)), Some(replication)) = (self.pair, self.replication) {
            let health = replication.health(self.cx);
            replication.say_in_heartbeats(primary.heartbeat(self.cx, health));
        }
    }

    /// The last step of a stop: hands over to a standby that is ready. Returns whether the stop has to wait for that.
    pub(super) fn hand_over(self) -> bool {
        let (Some(Pair::Primary(primary)), Some(replication)) = (self.pair, self.replication) else { return false };
        if replication.has_released() {
            primary.released(self.cx);
            return false;
        }
        let health = replication.health(self.cx);
        primary.has_ready_standby(self.cx, health) && replication.release(self.cx)
    }

    pub(super) fn switch_over(self) -> HandlerResult {
        let error = |reason: &str| RequestError::new(Code::BadRequest, format!("{reason}; nothing has changed"));
        let (Some(Pair::Primary(primary)), Some(replication)) = (self.pair, self.replication) else {
            return Err(error("this broker is in no pair; start both machines with --pair"));
        };
        let address = primary.switch_over(self.cx, replication.health(self.cx)).map_err(|reason| error(&reason))?;
        self.cx.notify(Notice::Stop);
        Ok(HandlerOutcome::Done(Reply::Switching { address }))
    }

    pub(super) fn accept_settings(self, op: &Operation) -> HandlerResult {
        let Some(primary) = primary(self.pair) else {
            return Err(RequestError::new(
                Code::BadRequest,
                "this broker is in no pair, so there is nothing to accept",
            ));
        };
        primary.accept(self.cx, op);
        Ok(HandlerOutcome::Pending)
    }

    pub(super) fn serve_alone(self, op: &Operation) -> HandlerResult {
        let error = |reason: &str| RequestError::new(Code::BadRequest, format!("{reason}; nothing has changed"));
        let Some(replication) = self.replication else {
            return Err(error("this broker has no copies, so it serves alone anyway"));
        };
        if self.cx.is_alone {
            return Ok(HandlerOutcome::Done(Reply::Forced { level: Level::Durable }));
        }
        if replication.has_enough_copies() {
            return Err(error("the broker can replicate, so it need not serve alone"));
        }
        if replication.serve_alone() {
            let (principal, peer) = (op.caller.principal().clone(), op.caller.peer());
            let fields = [("action", "SERVEALONE"), ("user", principal.name()), ("peer", peer)];
            self.cx.report("AUDIT", fields.map(|(name, text)| (name, FieldValue::Text(text.into()))));
            self.cx.timers.set(self.cx.now(), Timer::Changes);
        }
        Ok(HandlerOutcome::wait([WakeCondition::Copies]))
    }

    /// What a standby answers in place of a broker that serves. `None`: the usual handler is right.
    pub(super) fn answer_as_standby(self, op: &Operation, command: &BrokerCommand) -> Option<HandlerResult> {
        let Some(Pair::Standby(standby)) = self.pair.as_mut().filter(|_| self.cx.phase() == Phase::StandingBy) else {
            return None;
        };
        // Admin clients ask every broker for its groups, transactions and logs, and join the lists.
        Some(Ok(HandlerOutcome::Done(match command {
            BrokerCommand::DescribeCluster { topics } => {
                return Some(standby.describe_cluster(self.cx, op, topics.as_deref()));
            }
            BrokerCommand::Forward { input } => {
                let is_ending = standby.decision().is_some();
                return Some(self.pair.as_mut()?.link().forward(self.cx, op, input, is_ending));
            }
            BrokerCommand::ListKafkaGroups => Reply::KafkaGroups(Vec::new()),
            BrokerCommand::ListTransactions { .. } => {
                Reply::Transactions(TransactionPage { page: Vec::new(), next: None })
            }
            BrokerCommand::CompleteDeadLetters { .. } => Reply::Done,
            _ => return None,
        })))
    }
}

fn report_former_partner(cx: &mut Context, is_running: bool) {
    if !cx.former_partner.exists() || cx.former_partner.is_running == Some(is_running) {
        return;
    }
    cx.former_partner.is_running = Some(is_running);
    cx.notify(Notice::Wake(WakeCondition::Topics));
    if is_running {
        cx.report("WARN", [("message", FieldValue::Text(FORMER_PARTNER_RUNS.into()))]);
    }
}

/// What a broker without its pair answers in place of a description of the cluster. `None`: it may give one.
pub(super) fn leave_to_former_partner(cx: &Context, op: &Operation) -> Option<HandlerResult> {
    let deadline = op.deadline.unwrap_or(cx.now().after_ms(FIRST_PROBE_MS));
    match cx.former_partner.is_running {
        Some(true) => Some(Err(RequestError::new(ErrorKind::AskPartner, FORMER_PARTNER_RUNS))),
        None if cx.former_partner.exists() && cx.now() < deadline => Some(Ok(HandlerOutcome::Wait(Wait {
            causes: [WakeCondition::Topics].into(),
            deadline: Some(deadline),
            request: None,
        }))),
        _ => None,
    }
}

pub(super) fn primary(pair: &mut Option<Pair>) -> Option<&mut Primary> {
    if let Some(Pair::Primary(primary)) = pair { Some(primary) } else { None }
}

fn topics(cx: &Context, partitions: &Partitions) -> TopicList {
    let mut topics = TopicList {
        cluster_id: kafka::cluster_id(partitions),
        leader_epoch: partitions.storage().leader_epoch(),
        provisioned: cx.provisioned.registry().clone(),
        ..TopicList::default()
    };
    for name in kafka::topic_names(partitions) {
        topics.rows.insert(name.into(), super::consumer_offsets::describe(partitions, name).ok());
    }
    topics
}
