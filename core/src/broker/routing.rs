//! Routing: finds who runs an operation, and acts on the outcome. This is the index of all subjects.

use super::backpressure::Backpressure;
use super::kafka::{KafkaCommands, not_published};
use super::partitioned::{self};
use super::waits::ParkedOperation;
use super::{Broker, state_log, superseded};
use crate::api::{
    BrokerCommand, FlowCommand, GroupCommand, JobsCommand, KafkaTopicCommand, Level, LogCommand, OperationId,
    PartitionCommand, PartitionLabel, Publish, QueueCommand, Reply, Request, ScheduleCommand, ShareCommand,
    TopicCommand, TopicPartition, TopicRef, Transaction, command, name_of,
};
use crate::commit_log::{CommitLog, TransactionReply};
use crate::context::Context;
use crate::context::limits::Limit;
use crate::effect::{ConnectionId, FieldValue};
use crate::error::{Code, ErrorKind, KafkaError, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::producers::is_of_text;
use crate::format::schedule::ScheduleKey;
use crate::format::{layout, names};
use crate::io::PartitionId;
use crate::log::admit::{frame_bytes, only_for_commits};
use crate::operation::{
    BlockReason, Caller, Consumer, HandlerOutcome, HandlerResult, Operation, Output, Wait, WakeCondition,
};
use crate::partition::{Publisher, no_topic, several};
use crate::queue_settings::{QueueSettings, needs_key_notes};
use crate::session::audit_request;
use crate::settings::{Change, Setting, Settings};
use crate::topic::Topic;
use alloc::boxed::Box;
use alloc::format;

const WITHOUT_STORE: &str = "this broker was started without its object store, and another one may serve, so nothing \
                             is stored; restart it with the store, or give that up with plimsoll copy forget";
const TOO_FEW_COPIES: &str = "there are too few copies, so nothing is stored; try again later; plimsoll status says \
                              which is missing, and plimsoll copy alone lets the broker go on without it";
const SERVES_ALONE: &str = "the broker serves alone and can't reach REPLICATED, so nothing is stored; try again when \
    its copies are back, or name no level";
const CANNOT_REPLICATE: &str = "the primary can't replicate, so nothing is stored; try again later; plimsoll status \
                                says why, and plimsoll pair alone lets it serve without replication";

impl Broker {
    /// Runs an operation, for the first time or after a wait.
    #[inline]
    pub(super) fn run(&mut self, op: &Operation, request: &Request) {
        let authorized = self.sessions.authorize(&mut self.cx, self.partitions.topics(), op, request);
        let outcome = match (authorized, request) {
            (Err(denial), _) => Err(denial),
            (Ok(()), _)
                if self.cx.may_be_superseded()
                    && let Some(instead) = superseded::refuse(&self.cx, request) =>
            {
                instead
            }
            (Ok(()), Request::Publish(publish)) if publish.priority == 0 => self.publish(op, publish),
            (Ok(()), Request::As { consumer, request }) => {
                self.sessions.consume_as(op.id.connection, consumer);
                return self.run(op, request);
            }
            (Ok(()), _) if op.knows_partitions => self.route_to_partitions(op, request),
            (Ok(()), _) => self.route_and_audit(op, request),
        };
        match outcome {
            Ok(HandlerOutcome::Done(reply)) => self.cx.outbox.answer(op.id, reply),
            Ok(HandlerOutcome::Pending) => {}
            Ok(HandlerOutcome::Blocking { reply_bytes }) => {
                self.sessions.block(op.id, BlockReason::Running, reply_bytes)
            }
            Ok(HandlerOutcome::Wait(mut wait)) => {
                wait.request.get_or_insert_with(|| Box::new(request.clone()));
                self.park(op.clone(), wait);
            }
            Err(error) => self.cx.outbox.refuse(op.id, error),
        }
    }

    #[inline(never)]
    pub(super) fn route_to_partitions(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        check_limits(&self.cx, request)?;
        if let Some(result) = partitioned::run_in_all(&mut self.cx, &mut self.partitions, op, request) {
            return result;
        }
        let mut outcome = self.route_and_audit(op, request)?;
        // If a plain topic grows, its next dead letters go to other logs.
        if let HandlerOutcome::Wait(wait) = &mut outcome
            && request.delivery_wait_ms().is_some()
            && wait.deadline.is_some()
            && request.topic().is_some_and(layout::is_of_dead_letters)
        {
            if op.deadline.is_some_and(|deadline| deadline <= self.cx.now()) {
                return Ok(HandlerOutcome::Done(Reply::no_messages()));
            }
            wait.causes.push(WakeCondition::Topics);
        }
        Ok(outcome)
    }

    #[inline]
    fn route_and_audit(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        self.route(op, request).inspect(|outcome| {
            if !matches!(outcome, HandlerOutcome::Wait(_)) {
                audit_request(&self.cx, &op.caller, request);
            }
        })
    }

    fn route(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        check_limits(&self.cx, request)?;
        if sets_key_rules(request) && !self.cx.io.enabled_features().contains(FrameFeatures::JOBS_BY_KEY) {
            return self.maintenance.enable_features(&mut self.cx, FrameFeatures::JOBS_BY_KEY);
        }
        let Broker { cx, sessions, partitions, catalogue, coordinator, .. } = self;
        match request {
            Request::As { .. } => unreachable!("`run` has a shorter way for it"),
            Request::Publish(publish) => {
                let publish = partitioned::in_its_partition(partitions, publish)?;
                self.publish(op, &publish)
            }
            Request::Transaction(transaction) => self.transact(op, transaction),
            Request::Session { command } => sessions.execute(cx, op, command),
            Request::Broker { command } => self.run_global(op, command),
            Request::Topic { topic, command } => self.run_for_topic(op, topic, command),
            Request::Log { topic, .. } | Request::Group { topic, .. } | Request::Queue { topic, .. } => {
                self.run_in_log(op, name_of(topic), request)
            }
            Request::Jobs { topic, command } => {
                let name = name_of(topic);
                if let JobsCommand::FindResult { name: result } = **command {
                    return self.results().find(op, name, result);
                }
                if let JobsCommand::Republish { publish } = &**command
                    && let Some(result) = self.retry_with_note(op, name, publish)
                {
                    return result;
                }
                let Broker { cx, partitions, .. } = self;
                let Some(partition) = partitions.named_mut(name) else { return Err(partitions.missing(name)) };
                let (id, result) = (partition.id(), partition.run_for_jobs(cx, op, command));
                result.or_else(|why| not_published(cx, partitions, id, why))
            }
            Request::Schedule { topic, name, command } => {
                let key = ScheduleKey { topic: name_of(topic).into(), name: name.as_str().into() };
                if matches!(command, ScheduleCommand::SetSchedule { definition } if definition.priority == 0)
                    && partitions.topic(&key.topic).is_err_and(|error| error.is(Code::NoTopic))
                    && let Some(creation) = self.auto_create(op, &key.topic, Settings::NONE)
                {
                    return creation;
                }
                self.scheduling().execute(op, &key, command)
            }
            Request::Flow { name, command } => {
                if let FlowCommand::OpenFlow { definition } = command
                    && definition.priority == 0
                    && partitions.topic(&definition.topic).is_err_and(|error| error.is(Code::NoTopic))
                    && let Some(creation) = self.auto_create(op, &definition.topic, Settings::NONE)
                {
                    return creation;
                }
                self.flows().execute(op, name, command)
            }
            Request::KafkaTopic { topic, command } => {
                if matches!(command, KafkaTopicCommand::EnsureTopic)
                    && partitions.named(topic).is_none()
                    && partitions.topics().named(topic).is_none()
                    && let Some(creation) = self.auto_create(op, topic, Settings::NONE)
                {
                    return creation;
                }
                self.kafka().run_for_topic(topic, command)
            }
            Request::Config { topic, command } => catalogue.run(cx, partitions, op, topic, command),
            Request::Partition { place, command } => match &**command {
                PartitionCommand::Append { options, .. } if cx.lacks_store && options.wants_safest => {
                    cx.limits.refused(&cx.io, Limit::Copies, WITHOUT_STORE);
                    Err(KafkaError::TooFewCopies.into())
                }
                PartitionCommand::Append { publish, options }
                    if cx.awaited_level(publish.level).definition().needs_copies =>
                {
                    self.backpressure().pace(op, frame_bytes(publish));
                    if self.lacks_copies_for(place, publish)? {
                        let wait_ms = self.backpressure().wait_ms_for(publish, options.wait_ms);
                        return self.await_copies(op, wait_ms);
                    }
                    if let Some(instead) = self.backpressure().await_late_store(op, publish, options.wait_ms) {
                        return instead;
                    }
                    let appended = self.kafka().run_in_partition(op, place, command);
                    let outcome = appended
                        .map_err(|request_error| self.cx.leader_lease.error_or_retry(self.cx.now(), request_error))?;
                    self.backpressure().batch_stored(op, place, publish, options.wait_ms);
                    Ok(outcome)
                }
                _ => self.kafka().run_in_partition(op, place, command),
            },
            Request::KafkaGroup { group, command } => self.kafka().run_for_group(op, group, command),
            Request::Share { group, member, command } => {
                sessions.consume_as(op.id.connection, member);
                coordinator.run_share_session(cx, partitions, op, group, member, command)
            }
            Request::KafkaTransaction { id, command } => {
                let result = self.kafka().run_for_transaction(op, id, command);
                result.map_err(|request_error| self.cx.leader_lease.error_or_retry(self.cx.now(), request_error))
            }
            Request::At { indexes, request } => {
                let request = partitioned::at_positions(partitions, indexes, request)?;
                self.route_and_audit(op, &request)
            }
        }
    }

    /// Publishes the retry of a job that belongs to a flow or a schedule. `None`: it belongs to neither.
    fn retry_with_note(&mut self, op: &Operation, log: &str, retry: &Publish) -> Option<HandlerResult> {
        let id = self.partitions.named(log).map(|partition| partition.id());
        let in_flow = id.and_then(|id| self.flows().publish(op, id, retry));
        in_flow.or_else(|| self.scheduling().retry_run(op, log, retry))
    }

    fn backpressure(&mut self) -> Backpressure<'_> {
        let Broker { cx, replication, sessions, partitions, published, .. } = self;
        Backpressure { cx, replication, sessions, partitions, published }
    }

    fn kafka(&mut self) -> KafkaCommands<'_> {
        let Broker { cx, partitions, catalogue, coordinator, commit_log, .. } = self;
        KafkaCommands { cx, partitions, catalogue, coordinator, commit_log }
    }

    #[inline]
    fn run_in_log(&mut self, op: &Operation, name: &str, request: &Request) -> HandlerResult {
        if let Request::Queue { command: QueueCommand::Confirm { level, .. }, .. } = request
            && let Some(result) = self.results().confirm(op, request, *level)
        {
            return result;
        }
        let Broker { cx, partitions, .. } = self;
        let mut reserved = 0;
        match request {
            Request::Log { command: LogCommand::Purge { .. } | LogCommand::Trim { .. }, .. }
                if name == layout::KAFKA_COMMITS =>
            {
                return Err(only_for_commits());
            }
            Request::Group { group, command: GroupCommand::DeleteGroup, .. } => {
                partitions.named(name).ok_or_else(|| no_topic(name))?;
                if let Some(wait) = partitions.prepare_queue_deletion(cx, name, &names::folder(group)) {
                    return Ok(wait);
                }
            }
            Request::Queue { topic: Some(_), command: QueueCommand::Open { makes_topic: true, .. }, .. }
                if partitions.named(name).is_none() =>
            {
                return self.create_if_allowed(op, name, initial_settings(&self.cx, op));
            }
            Request::Queue { command: QueueCommand::Reserve { .. } | QueueCommand::Claim { .. }, .. }
                if matches!(op.caller.consumer(), Consumer::Connection(_)) =>
            {
                reserved = partitions.reserved_by(&op.caller)
            }
            _ => {}
        }
        partitions.check_first_use(cx, op, name, request)?;
        match partitions.find(name)?.execute(cx, op, request, reserved) {
            Ok(HandlerOutcome::Done(Reply::NeedsFeatures(features))) => self.maintenance.enable_features(cx, features),
            result => result,
        }
    }

    #[inline(never)]
    fn run_for_topic(&mut self, op: &Operation, topic: &TopicRef, command: &TopicCommand) -> HandlerResult {
        let Broker { cx, partitions, catalogue, .. } = self;
        let name = name_of(topic);
        match command {
            TopicCommand::Create { settings } => {
                let settings = partitions.align_priorities(name, Change::to(**settings))?.apply(Settings::NONE);
                catalogue.create(cx, partitions, op, name, settings)
            }
            TopicCommand::Alter { .. } | TopicCommand::DeleteTopic { .. } if name == layout::KAFKA_COMMITS => {
                Err(only_for_commits())
            }
            TopicCommand::Alter { change, is_forced } => {
                let change = &partitions.align_priorities(name, **change)?;
                if !is_forced {
                    partitions.check_keys_can_move(cx, name, change)?;
                }
                match catalogue.alter(cx, partitions, op, name, change)? {
                    Some(wait) => Ok(wait),
                    None => Ok(partitions.named_mut(name).expect("it was checked").alter(cx, op, change)),
                }
            }
            TopicCommand::DeleteTopic { covers_dead_letters } => {
                let knows_partitions = op.knows_partitions || *covers_dead_letters;
                catalogue.delete(cx, partitions, &Operation { knows_partitions, ..op.clone() }, name)
            }
            TopicCommand::ListSettings => {
                let partition = match partitions.with_settings_of(name) {
                    Some(id) => partitions.get_mut(id).expect("just found"),
                    None => partitions.find(name)?,
                };
                Ok(HandlerOutcome::Done(partition.list_settings(cx)))
            }
            TopicCommand::Partitions => {
                Ok(HandlerOutcome::Done(Reply::Partitions(partitioned::list(cx, partitions, name)?)))
            }
            TopicCommand::PurgeAll => {
                let before = partitions.find(name)?.log().durable().0;
                self.route_and_audit(op, &command::Purge { topic: topic.clone(), before }.into())
            }
            // With several partitions it has fanned out. A single log has nothing to extend the queue to.
            TopicCommand::ExtendQueue { group, at } => {
                partitions.find(name)?.check_queue(&names::folder(group))?;
                let (topic, group) = (topic.clone(), group.clone());
                self.route(op, &command::Open { topic, group, at: *at, makes_topic: false, settings: None }.into())
            }
            TopicCommand::CreateQueue { queue } => {
                let set = partitions.log_set(name).ok_or_else(|| partitions.missing(name))?;
                partitions.create_queue_in(cx, op, &set, queue)
            }
            TopicCommand::CheckFirstUse { group } => {
                partitions.check_first_use_of_topic(cx, name, group).map(|()| HandlerOutcome::Done(Reply::Done))
            }
            TopicCommand::DeleteQueue { group } => {
                if let Some(set) = partitions.log_set(name).filter(|set| !set.is_empty()) {
                    return partitioned::delete_queue(cx, partitions, op, &set, topic, group);
                }
                partitions.find(name)?.check_queue(&names::folder(group))?;
                self.route_and_audit(op, &command::DeleteGroup { topic: topic.clone(), group: group.clone() }.into())
            }
            TopicCommand::AwaitDeletion { group } => Ok(partitioned::await_deletion(cx, partitions, name, group)),
        }
    }

    #[inline]
    fn publish(&mut self, op: &Operation, publish: &Publish) -> HandlerResult {
        if publish.content.has_id_text()
            && let wait @ HandlerOutcome::Wait(_) =
                self.maintenance.enable_features(&mut self.cx, publish.content.id_features())?
        {
            return Ok(wait);
        }
        if self.cx.lacks_store {
            self.admit_without_store(op, publish.level)?;
        }
        if self.cx.awaited_level(publish.level).definition().needs_copies {
            self.backpressure().pace(op, frame_bytes(publish));
            if let Some(wait) = self.admit_replicated(op, publish.level)? {
                return Ok(wait);
            }
        }
        let Broker { cx, partitions, .. } = self;
        let name = name_of(&publish.topic);
        let partition =
            if let Some(partition) = partitions.named_mut(name).filter(|it| it.stands_for_several(name).is_none()) {
                partition
            } else if let Some(count) = partitions.topics().named(name).map(Topic::count) {
                // The id of a stream's entry is its offset, so ids would repeat.
                if op.has_stream_rules {
                    return Err(several(name, count));
                }
                let chosen = partitions.choose(name, count, publish.priority, publish)?;
                partitions.find(&chosen)?
            } else {
                let settings = initial_settings(cx, op);
                return self.auto_create(op, name, settings).unwrap_or_else(|| Err(self.partitions.missing(name)));
            };
        let partition = match publish.id {
            Some(id) if is_of_text(id) => {
                let target = partition.id();
                if let Some(cause) = partitions.check_text_id(cx, target, id, publish)? {
                    return Ok(HandlerOutcome::wait([cause]));
                }
                partitions.get_mut(target).expect("it was just found")
            }
            _ => partition,
        };
        if op.knows_partitions && partition.count() > 1 {
            cx.outbox.push(op.id, Output::Label(PartitionLabel::Index(partition.index())));
        }
        let id = partition.id();
        if publish.flow.is_some() {
            return self.publish_in_flow(op, id, publish);
        }
        let published = partition.append(cx, op, publish, Publisher::Client);
        published.or_else(|why| not_published(cx, partitions, id, why))
    }

    #[inline(never)]
    fn publish_in_flow(&mut self, op: &Operation, id: PartitionId, publish: &Publish) -> HandlerResult {
        self.flows().publish(op, id, publish).unwrap_or_else(|| {
            let Broker { cx, partitions, .. } = self;
            let published = partitions.get(id).expect("it was just found").append(cx, op, publish, Publisher::Client);
            published.or_else(|why| not_published(cx, partitions, id, why))
        })
    }

    /// Refuses a publish whose client would take the reply for a promise of the pair (see [`Broker::lacks_store`]).
    #[cold]
    fn admit_without_store(&mut self, op: &Operation, level: Level) -> Result<(), RequestError> {
        if !op.has_stream_rules && !level.definition().needs_copies {
            return Ok(());
        }
        self.cx.limits.refused(&self.cx.io, Limit::Copies, WITHOUT_STORE);
        Err(RequestError::new(Code::NoCopies, WITHOUT_STORE))
    }

    /// Returns the wait of a request that needs the copies, while there are too few. It must not be stored: it would
    /// fail, and each repetition would store it once more. All such requests share one deadline, or a pipeline would
    /// wait once for each.
    #[inline(never)]
    fn admit_replicated(&mut self, op: &Operation, level: Level) -> Result<Option<HandlerOutcome>, RequestError> {
        let Broker { cx, replication, .. } = self;
        cx.can_reach(level)?;
        let since = replication.as_ref().and_then(|replication| replication.lacks_copies_since(cx));
        let Some(since) = since else { return Ok(None) };
        let deadline = since.after_ms(cx.config.replicated_wait_ms);
        if cx.now() < deadline && !op.caller.has_ended() {
            return Ok(Some(HandlerOutcome::Wait(Wait {
                causes: [WakeCondition::Copies].into(),
                deadline: Some(deadline),
                request: None,
            })));
        }
        let message = why_nothing_is_stored(cx);
        cx.limits.refused(&cx.io, Limit::Copies, message);
        Err(RequestError::new(Code::NoCopies, message))
    }

    fn await_copies(&mut self, op: &Operation, wait_ms: u64) -> HandlerResult {
        let error = why_nothing_is_stored(&self.cx);
        // That is so for a moment after every takeover.
        const USUAL_IN_PAIR_MS: u64 = 2_000;
        let since = self.replication.as_ref().and_then(|replication| replication.lacks_copies_since(&self.cx));
        if self.pair.is_none() || since.is_some_and(|since| self.cx.now().ms_since(since) >= USUAL_IN_PAIR_MS) {
            self.cx.limits.refused(&self.cx.io, Limit::Copies, error);
        }
        if wait_ms == 0 || op.caller.has_ended() {
            return Err(KafkaError::TooFewCopies.into());
        }
        let deadline = Some(self.cx.now().after_ms(wait_ms));
        Ok(HandlerOutcome::Wait(Wait { causes: [WakeCondition::Copies].into(), deadline, request: None }))
    }

    /// Whether a batch must not be stored now. Kafka's clients send a batch again that has not reached its level, so
    /// each attempt would store it once more. One that is stored already must not be said to be refused.
    fn lacks_copies_for(&mut self, place: &TopicPartition, batch: &Publish) -> Result<bool, RequestError> {
        let is_short = self.replication.as_ref().is_some_and(|replication| !replication.has_enough_copies());
        if !is_short {
            return Ok(false);
        }
        Ok(self.partitions.at(place)?.log().known(batch).is_none())
    }

    /// Begins to create the missing topic of a publish. `None`: the settings don't allow that.
    fn auto_create(&mut self, op: &Operation, name: &str, settings: Settings) -> Option<HandlerResult> {
        let Broker { cx, partitions, catalogue, .. } = self;
        if !(cx.config.auto_create || (op.has_stream_rules && cx.config.auto_create_streams)) {
            return None;
        }
        if let Err(error) = partitions.check_not_a_priority(name) {
            return Some(Err(error));
        }
        // Released programs may have streams such as `room` and `room#2`, so this is not refused.
        if let Some((topic, index)) = names::split_partition(name).filter(|(topic, _)| partitions.topic(topic).is_ok())
        {
            let topic = names::unescape(topic);
            let warning =
                format!("{topic} has no partition {index}, so a client makes {topic}#{index} a topic of its own");
            cx.report("WARN", [("message", FieldValue::Text(warning))]);
        }
        Some(match cx.config.auto_create {
            true => catalogue.begin_topic(cx, partitions, name, settings, op),
            false => self.create_if_allowed(op, name, settings),
        })
    }

    fn create_if_allowed(&mut self, op: &Operation, name: &str, settings: Settings) -> HandlerResult {
        let Broker { cx, sessions, partitions, catalogue, .. } = self;
        let create = command::Create { topic: Some(name.into()), settings: Box::default() };
        sessions.authorize(cx, partitions.topics(), op, &create.into())?;
        catalogue.begin_topic(cx, partitions, name, settings, op)
    }

    // ---- operations on several partitions ----

    fn transact(&mut self, op: &Operation, transaction: &Transaction) -> HandlerResult {
        for Publish { content, .. } in transaction.publishes().filter(|publish| publish.content.has_id_text()) {
            if let wait @ HandlerOutcome::Wait(_) =
                self.maintenance.enable_features(&mut self.cx, content.id_features())?
            {
                return Ok(wait);
            }
        }
        if self.cx.lacks_store {
            self.admit_without_store(op, transaction.level)?;
        }
        // A transaction is answered as durable, whichever level it names.
        if self.cx.awaits_replication(Some(transaction.level)) {
            self.backpressure().pace(op, transaction.publishes().map(frame_bytes).sum());
            if let Some(wait) = self.admit_replicated(op, transaction.level)? {
                return Ok(wait);
            }
        }
        let mut names = transaction.publishes().filter_map(|publish| publish.topic.as_deref());
        let missing = names.find(|name| self.partitions.named(name).is_none());
        if let Some(creation) = missing.and_then(|name| self.auto_create(op, name, initial_settings(&self.cx, op))) {
            return creation;
        }
        let resolved = partitioned::resolve_parts(&mut self.cx, &mut self.partitions, op, transaction)?;
        let transaction = resolved.as_ref().unwrap_or(transaction);
        // The first attempt has used up the leases, so this comes before they are checked.
        if let Some(outcome) = CommitLog::answer_if_repeated(&mut self.cx, &mut self.partitions, op, transaction)? {
            return Ok(outcome);
        }
        let joining = self.flows().prepare_transaction(op, transaction)?;
        let pages = joining.as_ref().map(|joining| &joining.pages);
        let result = self.results().transact(op, transaction, pages).unwrap_or_else(|| {
            let Broker { cx, partitions, commit_log, .. } = self;
            let begun =
                commit_log.transact(cx, partitions, op, transaction, pages.as_slice(), TransactionReply::Committed);
            begun.or_else(|not_begun| state_log::wait_or_refuse(cx, partitions, not_begun))
        });
        if let Some(joining) = joining {
            self.flows().finish_transaction(joining);
        }
        result
    }

    // ---- waits ----

    pub(super) fn park(&mut self, mut op: Operation, Wait { causes, deadline, request }: Wait) {
        op.deadline = op.deadline.or(deadline);
        let parked = ParkedOperation { op, request: request.expect("a wait that is parked has its request"), causes };
        let block = if parked.is_for_messages() { BlockReason::WaitingForMessages } else { BlockReason::Waiting };
        self.sessions.block(parked.op.id, block, parked.memory());
        self.waits.park(&mut self.cx, &mut self.partitions, parked);
    }

    /// `None`: the operation does not wait any more.
    pub(super) fn unpark(&mut self, id: OperationId) -> Option<ParkedOperation> {
        let parked = self.waits.unpark(&mut self.cx, &mut self.partitions, id)?;
        self.sessions.unblock(id);
        Some(parked)
    }

    pub(super) fn retry(&mut self, id: OperationId) {
        if let Some(ParkedOperation { op, request, .. }) = self.unpark(id) {
            self.run(&op, &request);
        }
    }

    /// Ends a wait that was in vain: the time is over, or the client has closed its sending side.
    pub(super) fn give_up(&mut self, id: OperationId) {
        let Some(parked) = self.unpark(id) else { return };
        let is_over = parked.op.deadline.is_some_and(|deadline| deadline <= self.cx.now());
        // The last attempt reports a partition that could not be read.
        if (is_over && parked.is_for_several_logs() && !parked.op.caller.has_ended()) || parked.has_own_deadline() {
            return self.run(&parked.op, &parked.request);
        }
        let ParkedOperation { op, request, .. } = parked;
        if let Request::Group { topic, group, command: GroupCommand::Fetch { .. } } = &*request
            && let Some(partition) = self.partitions.named_mut(name_of(topic))
        {
            partition.fetch_ended(&self.cx, &op.caller, &names::folder(group));
        }
        self.cx.outbox.finish(id, request.result_at_deadline());
    }

    /// A client has closed its sending side. Waits without a limit end now. So do those for copies: a producer that has
    /// given up its connection sends the batch again on another one. A share consumer's jobs must go to others soon.
    pub(super) fn input_ended(&mut self, connection: ConnectionId) {
        self.sessions.input_ended(&mut self.cx, connection);
        for id in self.sessions.caller(connection).map(Caller::waiting).unwrap_or_default() {
            let ends = |parked: &ParkedOperation| match &*parked.request {
                Request::Broker { command: BrokerCommand::Await { .. } } => true,
                Request::Share { command, .. } if let ShareCommand::Acquire { .. } = **command => true,
                _ => parked.causes == [WakeCondition::Copies],
            };
            if self.waits.get(id).is_some_and(ends) {
                self.give_up(id);
            }
        }
    }

    pub(super) fn refuse(&mut self, id: OperationId, error: RequestError) {
        if self.unpark(id).is_some() {
            self.cx.outbox.refuse(id, error);
        }
    }
}

fn why_nothing_is_stored(cx: &Context) -> &'static str {
    if cx.is_alone {
        SERVES_ALONE
    } else if cx.replicates_durable() {
        CANNOT_REPLICATE
    } else {
        TOO_FEW_COPIES
    }
}

/// Fails if a request asks for more than this broker gives, whatever its topic.
fn check_limits(cx: &Context, request: &Request) -> Result<(), RequestError> {
    let lease = |ms, consequence| within("a lease", ms, "--max-lease", cx.config.lease_ms_max, consequence);
    match request {
        Request::Group { command: GroupCommand::Ack { level: Some(level), .. }, .. }
        | Request::Broker { command: BrokerCommand::Force { level } } => cx.can_reach(*level),
        Request::Queue { command, .. } => match *command {
            QueueCommand::Confirm { level: Some(level), .. } => cx.can_reach(level),
            QueueCommand::Reserve { lease_ms: Some(lease_ms), .. }
            | QueueCommand::Claim { lease_ms, .. }
            | QueueCommand::Reassign { lease_ms, .. } => lease(lease_ms, "nothing was reserved"),
            QueueCommand::Extend { lease_ms: Some(lease_ms), .. } => lease(lease_ms, "the lease was not extended"),
            QueueCommand::Abort { delay_ms: Some(delay_ms), .. } | QueueCommand::Release { delay_ms, .. } => {
                within("a delay", delay_ms, "--max-delay", cx.config.delay_ms_max, "nothing was given back")
                    .map_err(|error| RequestError::new(ErrorKind::DelayTooLong, error.message))
            }
            _ => Ok(()),
        },
        _ => Ok(()),
    }
}

/// Fails if a client asks for a longer time than the setting allows. Otherwise a mistake in the client could hide a
/// message for ever.
fn within(what: &str, ms: u64, setting: &str, ms_max: u64, consequence: &str) -> Result<(), RequestError> {
    if ms <= ms_max {
        return Ok(());
    }
    let message = format!("{what} of {ms} ms is over the limit of {ms_max} ms ({setting}); {consequence}");
    Err(RequestError::new(Code::BadRequest, message))
}

/// The settings of a topic that is created by its first use. A stream is one log, whatever the broker's default is.
#[cold]
fn initial_settings(cx: &Context, op: &Operation) -> Settings {
    let mut settings = Settings::NONE;
    if op.has_stream_rules && cx.config.topic_defaults.partitions() > 1 {
        settings.set(Setting::Partitions, Some(1));
    }
    settings
}

/// Whether a request gives a work queue settings with which its journal needs the feature `jobs-by-key`.
#[inline]
fn sets_key_rules(request: &Request) -> bool {
    match request {
        Request::Queue { command: QueueCommand::Open { settings: Some(settings), .. }, .. } => {
            needs_key_notes(settings)
        }
        Request::Queue { command: QueueCommand::Configure { change }, .. } => {
            needs_key_notes(&change.apply(QueueSettings::NONE))
        }
        Request::Topic { command: TopicCommand::CreateQueue { queue }, .. } => needs_key_notes(&queue.settings),
        _ => false,
    }
}
