//! Routing: finds who runs an operation, and acts on the outcome. This is the index of all requests; those on one
//! partition continue in `partition/requests.rs`.

use super::calls::{Calls, not_published};
use super::listing::{Content, Listing};
use super::metrics::{List, OfBroker};
use super::partitioned::{self, Resolved};
use super::waits::Parked;
use super::{Broker, Ended, capacity};
use crate::engine::budget::limits::Limit;
use crate::engine::commit_log::NotBegun;
use crate::engine::context::Context;
use crate::engine::effect::ConnectionId;
use crate::engine::error::{Code, CodeV2, RequestError, RequestErrorV2};
use crate::engine::format::{layout, names};
use crate::engine::log::admit::only_for_commits;
use crate::engine::operation::{
    Block, Caller, Cause, Consumer, HandlerResult, Operation, Outcome, Output, ReplyAt, Wait,
};
use crate::engine::partition::{no_topic, several};
use crate::engine::protocol::{
    Command, Hello, Label, Level, Publish, Reply, Request, Ticket, TopicPartition, TopicRequest, Transaction, name_of,
};
use crate::engine::session::audit_request;
use crate::engine::settings::{Setting, Settings};
use crate::engine::topic::Topic;
use alloc::boxed::Box;
use alloc::format;

impl Broker {
    /// Runs an operation, for the first time or after a wait.
    #[inline]
    pub(super) fn run(&mut self, op: &Operation, request: &Request) {
        let authorized = self.sessions.authorize(&mut self.cx, self.partitions.topics(), &op.caller, request);
        let outcome = match (authorized, request) {
            (Err(denial), _) => Ok(Outcome::Refused(denial)),
            (Ok(()), Request::Publish(publish)) => self.publish(op, publish),
            (Ok(()), Request::As { consumer, request }) => {
                self.sessions.consume_as(op.id.connection, consumer);
                return self.run(op, request);
            }
            (Ok(()), _) if op.knows_partitions => self.route_to_partitions(op, request),
            (Ok(()), _) => self.route_and_audit(op, request),
        };
        match outcome {
            Ok(Outcome::Done(reply)) => self.cx.outbox.answer(op.id, reply),
            Ok(Outcome::Refused(error)) => self.cx.outbox.refuse(op.id, error),
            Ok(Outcome::Pending) => {}
            Ok(Outcome::Blocking { reply_bytes }) => self.sessions.block(op.id, Block::Running, reply_bytes),
            Ok(Outcome::Wait(mut wait)) => {
                wait.request.get_or_insert_with(|| Box::new(request.clone()));
                self.park(op.clone(), wait);
            }
            Err(error) => self.cx.outbox.refuse(op.id, error),
        }
    }

    #[inline(never)]
    fn route_to_partitions(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        if let Err(error) = check_limits(&self.cx, request) {
            return Ok(Outcome::Refused(error));
        }
        if let Some(result) = partitioned::run_in_all(&mut self.cx, &mut self.partitions, op, request) {
            return result;
        }
        let mut outcome = self.route_and_audit(op, request)?;
        // If a plain topic grows, its next dead letters go to other logs.
        if let (Outcome::Wait(wait), Request::Fetch { topic, .. } | Request::Reserve { topic, .. }) =
            (&mut outcome, request)
            && wait.deadline.is_some()
            && layout::is_of_dead_letters(name_of(topic))
        {
            if op.deadline.is_some_and(|deadline| deadline <= self.cx.now()) {
                return Ok(Outcome::Done(Reply::nothing()));
            }
            wait.causes.push(Cause::Topics);
        }
        Ok(outcome)
    }

    #[inline]
    fn route_and_audit(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        self.route(op, request).inspect(|outcome| {
            if !matches!(outcome, Outcome::Wait(_) | Outcome::Refused(_)) {
                audit_request(&self.cx, &op.caller, request);
            }
        })
    }

    fn route(&mut self, op: &Operation, request: &Request) -> HandlerResult {
        let Broker { cx, sessions, partitions, catalogue, maintenance, .. } = self;
        if let Err(error) = check_limits(cx, request) {
            return Ok(Outcome::Refused(error));
        }
        match request {
            Request::Auth { .. } | Request::Consumer { .. } | Request::Reset | Request::Ping | Request::Quit => {
                Ok(sessions.execute(cx, op, request))
            }
            Request::Hello => Ok(Outcome::Done(self.hello())),

            Request::Call(call) => self.call(op, call.command()),
            Request::Alter { .. }
            | Request::Delete { group: None, .. }
            | Request::Purge { .. }
            | Request::Trim { .. }
                if request.verb_and_topic().1 == Some(layout::KAFKA_COMMITS) =>
            {
                Err(only_for_commits())
            }
            Request::Alter { topic, change } => match catalogue.alter(cx, partitions, op, topic, change)? {
                Some(wait) => Ok(wait),
                None => partitions.named_mut(topic).expect("it was checked").execute(cx, op, request, 0),
            },
            Request::Settings { topic } if partitions.with_settings_of(name_of(topic)).is_some() => {
                let id = partitions.with_settings_of(name_of(topic));
                id.and_then(|id| partitions.get_mut(id)).expect("just found").execute(cx, op, request, 0)
            }
            Request::Create { topic, settings } => catalogue.create(cx, partitions, op, topic, **settings),
            Request::Delete { topic, group: None } => catalogue.delete(cx, partitions, op, topic),
            Request::Delete { topic, .. } if partitions.named(topic).is_none() => Err(no_topic(topic)),
            Request::Delete { topic, group: Some(group) } => {
                match partitions.prepare_queue_deletion(cx, topic, &names::folder(group)) {
                    Some(wait) => Ok(wait),
                    None => partitions.find(topic)?.execute(cx, op, request, 0),
                }
            }
            Request::Open { topic: Some(topic), makes_topic: true, .. } if partitions.named(topic).is_none() => {
                self.create_if_allowed(op, topic, initial_settings(&self.cx, op))
            }

            Request::Transaction(transaction) => self.transact(op, transaction),
            Request::Read { from, max, wait_ms, meta } => self.read(op, from, *max, *wait_ms, *meta),
            Request::Await { awaited, wait_ms } => self.await_any(op, awaited, *wait_ms),
            Request::Force { level } => Ok(self.force(op, *level)),
            Request::Topics => Ok(self.list(Listing::new(op, Content::Topics(0)))),
            Request::Metrics => Ok(self.list(Listing::new(op, self.metrics()))),
            Request::Scrub { now } => {
                if *now {
                    maintenance.scrub_now(cx, partitions)?;
                }
                let content = Content::Scrub(maintenance.scrub_status(cx));
                Ok(self.list(Listing::new(op, content)))
            }
            Request::Snapshot { end } => maintenance.snapshot(cx, partitions, op, *end),

            _ => {
                let reserves = matches!(request, Request::Reserve { .. } | Request::Claim { .. });
                let has_no_name = || matches!(op.caller.consumer(), Consumer::Connection(_));
                let reserved = if reserves && has_no_name() { partitions.reserved_by(&op.caller) } else { 0 };
                let topic = request.verb_and_topic().1.expect("every other request names a topic");
                partitions.find(topic)?.execute(cx, op, request, reserved)
            }
        }
    }

    #[inline]
    fn publish(&mut self, op: &Operation, publish: &Publish) -> HandlerResult {
        let Broker { cx, partitions, .. } = self;
        cx.can_reach(publish.level)?;
        let name = name_of(&publish.topic);
        let partition =
            if let Some(partition) = partitions.named_mut(name).filter(|it| it.stands_for_several(name).is_none()) {
                partition
            } else if let Some(count) = partitions.topics().named(name).map(Topic::count) {
                // The id of a stream's entry is its offset, so ids would repeat.
                if op.is_for_streams {
                    return Err(several(name, count));
                }
                let chosen = partitions.choose(name, count, publish)?;
                partitions.find(&chosen)?
            } else {
                let settings = initial_settings(cx, op);
                return self.auto_create(op, name, settings).unwrap_or_else(|| Err(self.partitions.missing(name)));
            };
        if op.knows_partitions && partition.count() > 1 {
            cx.outbox.push(op.id, Output::Label(Label::Index(partition.index())));
        }
        let (id, published) = (partition.id(), partition.publish(cx, op, publish));
        published.or_else(|why| not_published(cx, partitions, id, why))
    }

    fn call(&mut self, op: &Operation, command: &Command) -> HandlerResult {
        if let Command::Partitioned(request) = command {
            let knows_partitions = op.knows_partitions || matches!(request, TopicRequest::DeleteTopic(_));
            return match partitioned::resolve(&mut self.cx, &mut self.partitions, op, request)? {
                Resolved::Outcome(outcome) => Ok(outcome),
                Resolved::Request(request) => {
                    self.route_and_audit(&Operation { knows_partitions, ..op.clone() }, &request)
                }
            };
        }
        if let Command::EnableFeatures(features) = command {
            return self.maintenance.enable_features(&mut self.cx, *features);
        }
        if let Command::Ensure(topic) = command
            && self.partitions.named(topic).is_none()
            && self.partitions.topics().named(topic).is_none()
            && let Some(creation) = self.auto_create(op, topic, Settings::NONE)
        {
            return creation;
        }
        if let Command::Append(place, batch, options) = command
            && self.lacks_copies_for(place, batch)?
        {
            let error = "there are too few copies, so nothing is stored for Kafka's producers with acks=all; bring a \
                         copy back, or lower --copies-needed";
            self.cx.limits.refused(&self.cx.io, Limit::Copies, error);
            if options.wait_ms == 0 || op.caller.has_ended() {
                return Ok(Outcome::Done(Reply::nothing()));
            }
            let deadline = Some(self.cx.now().after_ms(options.wait_ms));
            return Ok(Outcome::Wait(Wait { causes: [Cause::Copies].into(), deadline, request: None }));
        }
        let Broker { cx, sessions, partitions, catalogue, coordinator, commit_log, .. } = self;
        Calls { cx, sessions, partitions, catalogue, coordinator, commit_log }.run(op, command)
    }

    /// Whether a batch must not be stored now. Kafka's clients send a batch again that has not reached its level, so
    /// each attempt would store it once more. One that is stored already must not be said to be refused.
    fn lacks_copies_for(&mut self, place: &TopicPartition, batch: &Publish) -> Result<bool, RequestError> {
        let is_short = self.replication.as_ref().is_some_and(|replication| !replication.has_enough_copies());
        if !is_short || !batch.level.definition().needs_copies {
            return Ok(false);
        }
        Ok(self.partitions.at(place)?.log().known(batch).is_none())
    }

    /// Begins to create the missing topic of a publish. `None`: the settings don't allow that.
    fn auto_create(&mut self, op: &Operation, name: &str, settings: Settings) -> Option<HandlerResult> {
        let Broker { cx, partitions, catalogue, .. } = self;
        if cx.config.auto_create {
            return Some(catalogue.begin_topic(cx, partitions, name, settings, op.caller.address()));
        }
        (op.is_for_streams && cx.config.auto_create_streams).then(|| self.create_if_allowed(op, name, settings))
    }

    fn create_if_allowed(&mut self, op: &Operation, name: &str, settings: Settings) -> HandlerResult {
        let Broker { cx, sessions, partitions, catalogue, .. } = self;
        let create = Request::Create { topic: name.into(), settings: Box::default() };
        if let Err(denial) = sessions.authorize(cx, partitions.topics(), &op.caller, &create) {
            return Ok(Outcome::Refused(denial));
        }
        catalogue.begin_topic(cx, partitions, name, settings, op.caller.address())
    }

    // ---- operations on several partitions ----

    fn transact(&mut self, op: &Operation, transaction: &Transaction) -> HandlerResult {
        self.cx.can_reach(transaction.level)?;
        let mut names = transaction.publishes().filter_map(|publish| publish.topic.as_deref());
        let missing = names.find(|name| self.partitions.named(name).is_none());
        if let Some(creation) = missing.and_then(|name| self.auto_create(op, name, initial_settings(&self.cx, op))) {
            return creation;
        }
        let Broker { cx, partitions, commit_log, .. } = self;
        let resolved = match op.knows_partitions.then(|| partitioned::resolve_parts(cx, partitions, op, transaction)) {
            Some(Err(error)) => return Ok(Outcome::Refused(error)),
            Some(Ok(resolved)) => resolved,
            None => None,
        };
        let transaction = resolved.as_ref().unwrap_or(transaction);
        commit_log.transact(cx, partitions, op, transaction).or_else(|not_begun| match not_begun {
            NotBegun::Refused(error) => Ok(Outcome::Refused(error)),
            NotBegun::Wait(cause) => Ok(Outcome::wait([cause])),
            NotBegun::OverTotal(log, over) => capacity::make_room_for_publish(cx, partitions, &log, &over),
        })
    }

    /// FORCE: answers when everything that the connection has published has reached a level. So a client can publish
    /// quickly at a lower level, and wait once.
    fn force(&mut self, op: &Operation, level: Level) -> Outcome {
        let unforced = &mut op.caller.usage().unforced;
        unforced.retain(|id, end| {
            let log = self.partitions.get(*id).map(|partition| partition.log()).filter(|log| log.durable() < *end);
            log.inspect(|log| log.want_durable(&mut self.cx, *end - 1)).is_some()
        });
        if let Some(id) = unforced.keys().next() {
            return Outcome::wait([Cause::Durable(*id)]);
        }
        self.cx.answer_at(Some(level), ReplyAt::forced(op.id));
        Outcome::Pending
    }

    /// Goes on with a list. If its turn ends, a task brings it back after the others have had theirs.
    pub(super) fn list(&mut self, listing: Listing) -> Outcome {
        if let Some(mut listing) = listing.advance(&mut self.cx, &self.partitions) {
            let memory = self.cx.memory.clone();
            self.tasks.spawn(&mut self.cx, None, |io| async move {
                listing.pause(&io, &memory).await;
                Ended::Pause(Box::new(listing))
            });
        }
        Outcome::BLOCKING
    }

    fn metrics(&self) -> Content {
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
        };
        Content::Metrics(List::new(&broker), self.maintenance.scrub_status(&self.cx))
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
        let is_detached = self.replication.as_ref().is_some_and(|replication| replication.is_detached());
        if is_detached { Reply::DetachedHello(hello) } else { Reply::Hello(hello) }
    }

    // ---- waits ----

    pub(super) fn park(&mut self, mut op: Operation, Wait { causes, deadline, request }: Wait) {
        op.deadline = op.deadline.or(deadline);
        let parked = Parked { op, request: request.expect("a wait that is parked has its request"), causes };
        let block = if parked.is_for_messages() { Block::WaitingForMessages } else { Block::Waiting };
        self.sessions.block(parked.op.id, block, parked.memory());
        self.waits.park(&mut self.cx, &mut self.partitions, parked);
    }

    /// `None`: the operation does not wait any more.
    pub(super) fn unpark(&mut self, id: Ticket) -> Option<Parked> {
        let parked = self.waits.unpark(&mut self.cx, &mut self.partitions, id)?;
        self.sessions.unblock(id);
        Some(parked)
    }

    pub(super) fn retry(&mut self, id: Ticket) {
        if let Some(Parked { op, request, .. }) = self.unpark(id) {
            self.run(&op, &request);
        }
    }

    /// Ends a wait with a reply without messages: the time is over, or the client has closed its sending side.
    pub(super) fn give_up(&mut self, id: Ticket) {
        let Some(parked) = self.unpark(id) else { return };
        let is_over = parked.op.deadline.is_some_and(|deadline| deadline <= self.cx.now());
        // The last attempt reports a partition that could not be read.
        if (is_over && parked.is_for_several_logs() && !parked.op.caller.has_ended()) || parked.has_own_deadline() {
            return self.run(&parked.op, &parked.request);
        }
        let Parked { op, request, .. } = parked;
        if let Request::Fetch { topic, group, .. } = &*request
            && let Some(partition) = self.partitions.named_mut(name_of(topic))
        {
            partition.fetch_ended(&self.cx, &op.caller, &names::folder(group));
        }
        self.cx.outbox.answer(id, Reply::nothing());
    }

    /// A client has closed its sending side. Waits without a limit end now. So do those for copies: a producer that has
    /// given up its connection sends the batch again on another one. A share consumer's jobs must go to others soon.
    pub(super) fn input_ended(&mut self, connection: ConnectionId) {
        self.sessions.input_ended(&mut self.cx, connection);
        for id in self.sessions.caller(connection).map(Caller::waiting).unwrap_or_default() {
            let ends = |parked: &Parked| match &*parked.request {
                Request::Await { .. } => true,
                Request::Call(call) if call.is_share_fetch() => true,
                _ => parked.causes == [Cause::Copies],
            };
            if self.waits.get(id).is_some_and(ends) {
                self.give_up(id);
            }
        }
    }

    pub(super) fn refuse(&mut self, id: Ticket, error: RequestError) {
        if self.unpark(id).is_some() {
            self.cx.outbox.refuse(id, error);
        }
    }
}

/// Fails if a request asks for more than this broker gives, whatever its topic.
fn check_limits(cx: &Context, request: &Request) -> Result<(), RequestErrorV2> {
    let lease = |ms, consequence| Ok(within("a lease", ms, "--max-lease", cx.config.lease_ms_max, consequence)?);
    match *request {
        Request::Ack { level: Some(level), .. }
        | Request::Confirm { level: Some(level), .. }
        | Request::Force { level } => Ok(cx.can_reach(level)?),
        Request::Reserve { lease_ms, .. } | Request::Claim { lease_ms, .. } | Request::Reassign { lease_ms, .. } => {
            lease(lease_ms, "nothing was reserved")
        }
        Request::Extend { lease_ms, .. } => lease(lease_ms, "the lease was not extended"),
        Request::Abort { delay_ms, .. } | Request::Fail { delay_ms, .. } => {
            within("a delay", delay_ms, "--max-delay", cx.config.delay_ms_max, "nothing was given back")
                .map_err(|error| RequestErrorV2::new(CodeV2::DelayTooLong, error.sentence))
        }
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
    if op.is_for_streams && cx.config.topic_defaults.partitions() > 1 {
        settings.set(Setting::Partitions, Some(1));
    }
    settings
}
