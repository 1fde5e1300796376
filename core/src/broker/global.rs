//! Runs the commands for the whole broker, or for several topics.

use super::listing::{Listing, ListingContent};
use super::metrics::{MetricCollector, OfBroker};
use super::{Broker, BrokerTaskResult, kafka, paired, provisioning};
use crate::api::{
    Awaited, BrokerCommand, Hello, Level, ReadFrom, Reply, Request, TopicRef, broker_configs, command, name_of,
};
use crate::budget::meter;
use crate::coordinator::NotDone;
use crate::error::{Code, RequestError};
use crate::format::{layout, names};
use crate::log::create::new_log_id;
use crate::log::defaults;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, ReplyAt, Wait, WakeCondition};
use crate::partition::{ReadSource, ReadyRead};
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::mem;

impl Broker {
    #[inline(never)]
    pub(super) fn run_global(&mut self, op: &Operation, command: &BrokerCommand) -> HandlerResult {
        if let Some(result) = self.paired().answer_as_standby(op, command) {
            return result;
        }
        let Broker { cx, partitions, catalogue, coordinator, maintenance, .. } = self;
        match command {
            BrokerCommand::Hello => Ok(HandlerOutcome::Done(self.hello())),
            BrokerCommand::Topics => Ok(self.list(Listing::new(op, ListingContent::Topics(0)))),
            BrokerCommand::Metrics => Ok(self.list(Listing::new(op, self.metrics()))),
            BrokerCommand::Scrub { now } => {
                if *now {
                    maintenance.scrub_now(cx, partitions)?;
                }
                let content = ListingContent::Scrub(maintenance.scrub_status(cx, partitions));
                Ok(self.list(Listing::new(op, content)))
            }
            BrokerCommand::Snapshot { end } => maintenance.snapshot(cx, partitions, op, *end),
            BrokerCommand::Force { level } => Ok(self.force(op, *level)),
            BrokerCommand::ForceOwnDisk => Ok(self.await_unforced(op).unwrap_or(HandlerOutcome::Done(Reply::Done))),
            BrokerCommand::Read { from, max, wait_ms, meta } => self.read(op, from, *max, *wait_ms, *meta),
            BrokerCommand::Await { awaited, wait_ms, is_poll } => self.await_any(op, awaited, *wait_ms, *is_poll),
            BrokerCommand::Take { reserves, wait_ms } => self.take(op, reserves, *wait_ms),
            BrokerCommand::AwaitChange { watcher, wait_ms } => {
                let has_changed = watcher.has_fired();
                if !has_changed {
                    watcher.wake_at_next_change(op.id.connection);
                }
                if has_changed || *wait_ms == 0 {
                    return Ok(HandlerOutcome::Done(Reply::Watched { has_changed }));
                }
                Ok(HandlerOutcome::no_messages(
                    &cx.config,
                    cx.now(),
                    [WakeCondition::Watched(op.id.connection)],
                    *wait_ms,
                ))
            }
            BrokerCommand::DescribeCluster { topics } => {
                if let Some(result) = paired::leave_to_former_partner(cx, op) {
                    return result;
                }
                let mut cluster = kafka::cluster(cx, partitions, op, topics.as_deref());
                if let Some(primary) = paired::primary(&mut self.pair) {
                    primary.describe(cx, op, &mut cluster);
                }
                Ok(HandlerOutcome::Done(Reply::Cluster(Box::new(cluster))))
            }
            BrokerCommand::DescribeBroker => Ok(HandlerOutcome::Done(Reply::BrokerConfigs(broker_configs(&cx.config)))),
            BrokerCommand::EnsureCommits if partitions.named(layout::KAFKA_COMMITS).is_some() => {
                Ok(HandlerOutcome::Done(Reply::Done))
            }
            BrokerCommand::EnsureCommits => {
                catalogue.begin_creation(cx, partitions, layout::KAFKA_COMMITS, defaults::of_commits(), "")
            }
            BrokerCommand::CheckAcl { .. } => Ok(HandlerOutcome::Done(Reply::Done)),
            BrokerCommand::ListOperations { resource, name } => Ok(HandlerOutcome::Done(Reply::Operations(
                provisioning::authorized_operations(cx, op, *resource, name),
            ))),
            BrokerCommand::ListProvisioned { is_durable } => self.provisioning().list(*is_durable),
            BrokerCommand::CheckProvision { user } => {
                provisioning::check_usable(cx)?;
                user.iter().try_for_each(|user| provisioning::check_user(cx, user))?;
                Ok(HandlerOutcome::Done(Reply::Done))
            }
            BrokerCommand::Provision { changes } => self.provisioning().provision(op, changes),
            BrokerCommand::SwitchOver => self.paired().switch_over(),
            BrokerCommand::AcceptSettings => self.paired().accept_settings(op).inspect(|_| self.go_by_agreement()),
            BrokerCommand::ServeAlone => self.paired().serve_alone(op),
            // The standby has taken over since the request came.
            BrokerCommand::Forward { .. } => Err(RequestError::new(Code::Starting, "this is no standby any more")),
            BrokerCommand::CompleteDeadLetters { topic } => {
                Ok(catalogue.complete_dead_letters(cx, partitions, op, topic.as_deref()))
            }
            BrokerCommand::NewProducerId => {
                let random = u128::from_be_bytes(new_log_id(&cx.io, &cx.config, "a producer"));
                Ok(HandlerOutcome::Done(Reply::ProducerId(random as u64)))
            }
            BrokerCommand::EnableFeatures { features } => maintenance.enable_features(cx, *features),
            BrokerCommand::ListSchedules { filter } => self.scheduling().list(op, filter),
            BrokerCommand::ListFlows { after, state } => self.flows().list(op, after.as_deref(), *state),
            BrokerCommand::ListKafkaGroups => coordinator.list(cx, partitions, op),
            BrokerCommand::ListTransactions { only_open, with_blockers, after } => coordinator
                .list_transactions(cx, partitions, op, *only_open, *with_blockers, after.as_deref())
                .or_else(NotDone::into_result),
        }
    }

    /// FORCE: answers when everything that the connection has published has reached a level. So a client can publish
    /// quickly at a lower level, and wait once.
    fn force(&mut self, op: &Operation, level: Level) -> HandlerOutcome {
        if let Some(wait) = self.await_unforced(op) {
            return wait;
        }
        self.cx.answer_at(Some(level), ReplyAt::forced(op.id));
        HandlerOutcome::Pending
    }

    /// `None`: everything that the connection has published is durable.
    fn await_unforced(&mut self, op: &Operation) -> Option<HandlerOutcome> {
        let unforced = &mut op.caller.usage().unforced;
        unforced.retain(|id, end| {
            let log = self.partitions.get(*id).map(|partition| partition.log()).filter(|log| log.durable() < *end);
            log.inspect(|log| log.want_durable(&mut self.cx, *end - 1)).is_some()
        });
        unforced.keys().next().map(|id| HandlerOutcome::wait([WakeCondition::Durable(*id)]))
    }

    /// Goes on with a list. If its turn ends, a task brings it back after the others have had theirs.
    pub(super) fn list(&mut self, listing: Listing) -> HandlerOutcome {
        if let Some(mut listing) = listing.advance(&mut self.cx, &self.partitions) {
            let memory = self.cx.memory.clone();
            self.tasks.spawn(&mut self.cx, None, |io| async move {
                listing.pause(&io, &memory).await;
                BrokerTaskResult::Pause(Box::new(listing))
            });
        }
        HandlerOutcome::BLOCKING
    }

    fn metrics(&self) -> ListingContent {
        let (connections_total, refused) = self.sessions.counts();
        let broker = OfBroker {
            disk: &self.partitions.storage().disk,
            cx: &self.cx,
            connections: self.sessions.callers().len(),
            connections_total,
            refused,
            topics: self.partitions.len(),
            quarantined: self.partitions.quarantined().len(),
            commit_log: self.commit_log.status(),
            kafka_transactions: self.coordinator.transaction_status(&self.cx),
            oldest_transaction: self.coordinator.oldest_transaction(&self.cx),
            healed: self.maintenance.healed(),
            start: self.lifecycle.start_result(),
            copies: self
                .replication
                .iter()
                .flat_map(|replication| replication.status(&self.cx))
                .chain(self.maintenance.omitted_copies())
                .collect(),
            pair: self.pair_status(),
            schedules: self.schedules.metrics(&self.cx),
            flows: self.flows.metrics(&self.cx),
        };
        ListingContent::Metrics(
            MetricCollector::new(&broker),
            self.maintenance.scrub_status(&self.cx, &self.partitions),
        )
    }

    /// Clients with several addresses choose their broker by this reply.
    fn hello(&self) -> Reply {
        let config = &self.cx.config;
        let hello = Box::new(Hello {
            version: env!("CARGO_PKG_VERSION"),
            payload_bytes_max: self.cx.message_bytes_max,
            publish_batch_bytes_max: config.publish_batch_bytes_max,
            queue_messages: config.queue_messages,
            unanswered_max: config.unanswered_max,
            fetch_wait_ms_max: config.fetch_wait_ms_max,
            fetch_bytes_max: config.fetch_bytes_max,
        });
        let is_detached =
            self.cx.lacks_store || self.replication.as_ref().is_some_and(|replication| replication.is_detached());
        Reply::Hello { hello, is_detached }
    }

    fn read(
        &mut self,
        op: &Operation,
        from: &[(TopicRef, ReadFrom)],
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> HandlerResult {
        let mut read = ReadyRead { from: Vec::new(), resolved: Vec::new(), max, wait_ms, meta };
        let (mut causes, mut resolved) = (Vec::new(), Vec::new());
        for (topic, place) in from {
            let set = if op.knows_partitions { self.partitions.set_of(name_of(topic)) } else { None };
            let index = set.map(|set| set.index);
            let partition = self.partitions.find(name_of(topic))?;
            let (next, has_messages) = partition.locate(&self.cx, *place)?;
            read.from.extend(has_messages.then(|| ReadSource {
                topic: topic.clone(),
                log: partition.log().clone(),
                next,
                index,
            }));
            causes.push(WakeCondition::Visible(partition.id()));
            resolved.push((topic.clone(), ReadFrom::Offset(next.0)));
        }
        if let Some(first) = read.from.first().and_then(|first| self.partitions.get_mut(first.log.key().partition)) {
            return Ok(first.read(&mut self.cx, op, ReadyRead { resolved, ..read }));
        }
        for (topic, place) in resolved.iter().filter(|_| wait_ms == 0) {
            if let ReadFrom::Offset(next) = *place
                && let Some(result) = self.await_known_end(topic, &Awaited::Offset(next))
            {
                return result;
            }
        }
        let mut outcome = HandlerOutcome::no_messages(&self.cx.config, self.cx.now(), causes, wait_ms);
        if let HandlerOutcome::Wait(wait) = &mut outcome {
            // After the wait the request reads from the same offsets. The end will be another one then.
            wait.request = Some(Box::new(command::Read { from: resolved, max, wait_ms, meta }.into()));
        }
        Ok(outcome)
    }

    fn await_known_end(&self, topic: &TopicRef, awaited: &Awaited) -> Option<HandlerResult> {
        self.partitions.named(name_of(topic))?.await_known_end(&self.cx, awaited)
    }

    /// See [`BrokerCommand::Await`].
    fn await_any(
        &mut self,
        op: &Operation,
        awaited: &[(TopicRef, Awaited)],
        wait_ms: u64,
        is_poll: bool,
    ) -> HandlerResult {
        self.cx.io.spend(awaited.len() as u64 * meter::TOPIC);
        let (mut causes, mut ready, mut awaited) = (Vec::new(), Vec::new(), awaited.to_vec());
        for (index, (topic, what)) in awaited.iter_mut().enumerate() {
            let cause = match (self.partitions.find(name_of(topic)), &*what) {
                (Ok(partition), _) => {
                    if let Awaited::Offset(offset) = *what {
                        *what = Awaited::OffsetOrDeletion(offset);
                    }
                    partition.cause_of(&self.cx, what)?
                }
                (Err(error), Awaited::Offset(_)) if error.is(Code::NoTopic) => {
                    Some(WakeCondition::Topic(names::folder(name_of(topic)).into()))
                }
                (Err(error), Awaited::OffsetOrDeletion(_)) if error.is(Code::NoTopic) => None,
                (Err(error), _) => return Err(error),
            };
            ready.extend(cause.is_none().then_some(index));
            causes.extend(cause);
        }
        for (topic, what) in awaited.iter().filter(|_| is_poll && ready.is_empty()) {
            if let Some(result) = self.await_known_end(topic, what) {
                return result;
            }
        }
        // Without a limit of time, the connection of a client that was killed would stay for ever.
        if !ready.is_empty() || wait_ms == 0 || op.caller.has_ended() {
            return Ok(HandlerOutcome::Done(Reply::Ready(ready)));
        }
        // Otherwise one message would run it again for each time that its topic is named (P13).
        causes.sort_unstable();
        causes.dedup();
        let deadline = (wait_ms < u64::MAX).then(|| self.cx.now().after_ms(wait_ms));
        Ok(HandlerOutcome::Wait(Wait {
            causes,
            deadline,
            request: Some(Box::new(command::Await { awaited, wait_ms, is_poll }.into())),
        }))
    }

    /// TAKE: asks several work queues in the client's order, and the first one with jobs answers (P15). They are asked
    /// and the operation is parked in one step, so no wake-up is lost.
    ///
    /// `reserves` has a RESERVE for each queue. An error of one of them has its number as `part`.
    fn take(&mut self, op: &Operation, reserves: &[Request], wait_ms: u64) -> HandlerResult {
        // A new queue of the same name uses the same positions. The worker would take its old jobs for the new ones.
        if mem::take(&mut op.caller.usage().has_lost_queue) {
            let message = "a work queue of this worker was deleted; extend the running jobs to learn which are left, \
                           and ask again";
            return Err(RequestError::new(Code::NoGroup, message));
        }
        if reserves.len() > 1
            && let Some(pause) = self.partitions.pause_for_suspect(&self.cx, op, reserves, wait_ms)
        {
            return Ok(pause);
        }
        let now = self.cx.now();
        let mut deadline = op.deadline.unwrap_or(now.after_ms(wait_ms.min(self.cx.config.fetch_wait_ms_max)));
        let mut causes = Vec::new();
        for (place, reserve) in (1..).zip(reserves) {
            self.cx.io.spend(meter::REQUEST);
            let op = Operation { knows_partitions: true, place_in_take: Some(place), ..op.clone() };
            let outcome = self.route_to_partitions(&op, reserve);
            match outcome.map_err(|error| RequestError { part: Some(place.into()), ..error })? {
                HandlerOutcome::Wait(wait) => {
                    deadline = wait.deadline.map_or(deadline, |own| own.min(deadline));
                    causes.extend(wait.causes);
                }
                // This queue names nothing to wait for, so the client has to ask again.
                HandlerOutcome::Done(_) => deadline = now,
                delivery => return Ok(delivery),
            }
        }
        if deadline <= now {
            return Ok(HandlerOutcome::Done(Reply::no_messages()));
        }
        causes.sort_unstable();
        causes.dedup();
        causes.retain(|cause| *cause != WakeCondition::Rotation);
        causes.push(WakeCondition::Rotation);
        Ok(HandlerOutcome::Wait(Wait { causes, deadline: Some(deadline), request: None }))
    }
}
