//! Share sessions: the partitions that a member of a share group fetches from, and the order of its requests.
//!
//! A member is a named consumer of the group's work queues. Its requests can come over any connection of its user. Its
//! session ends with the connection that has opened it, and its jobs go to others then. But if the broker has closed
//! that only for a new sign-in, the session waits for its member as long as it has jobs.

use super::records::topic_exists;
use crate::access::Right;
use crate::api::{
    AcknowledgeType, Acknowledgement, AcquireLimits, GroupConfig, OperationId, Reply, SessionView, ShareCommand,
    TopicIdPartition, TopicPartition, command,
};
use crate::budget::account::{Account, Reservation};
use crate::budget::memory::MemoryCategory;
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::context::limits::Limit;
use crate::context::notice::Notice;
use crate::effect::ConnectionId;
use crate::error::{Code, KafkaError, RequestError};
use crate::format::group_record::GroupRecord;
use crate::format::names;
use crate::io::LogKey;
use crate::operation::{Caller, Consumer, HandlerOutcome, HandlerResult, Operation, WakeCondition};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::partition::{Partition, Partitions, WorkerLoad};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Each fetch looks at all partitions of its session (P13).
const PARTITIONS_MAX: usize = 1 << 14;
/// A consumer has one. Kafka allows as many in a whole broker.
const SESSIONS_PER_CONNECTION_MAX: usize = 2000;
/// The memory for a session with the longest names, and for each partition and queue that it has.
const SESSION_BYTES: usize = 2560;
const ENTRY_BYTES: usize = 64;
/// How often a session without a connection is checked for jobs.
const ORPHAN_MS: u64 = 5_000;

/// A group, and a member with its user.
type SessionKey = (Arc<str>, Consumer);

/// The share sessions of all members of share groups.
#[derive(Default)]
pub(super) struct ShareSessions {
    sessions: OrderedMap<SessionKey, ShareSession>,
    by_connection: OrderedMap<ConnectionId, OrderedSet<SessionKey>>,
    /// The closed connections whose sessions wait for their members, each with the time of its next check.
    orphans: OrderedMap<ConnectionId, Instant>,
    /// The memory of the sessions of each user.
    by_user: OrderedMap<String, Account>,
}

struct ShareSession {
    connection: ConnectionId,
    next_epoch: i32,
    partitions: OrderedSet<TopicIdPartition>,
    /// The search for jobs begins here, so that no partition starves.
    next_partition: TopicIdPartition,
    /// What it has acquired last.
    acquired: WorkerLoad,
    /// The journals of the queues from which it has got jobs.
    queues: OrderedSet<LogKey>,
    /// Its last operation that has waited for jobs.
    waiting: Option<OperationId>,
    memory: Reservation,
    /// The same bytes in [`ShareSessions::by_user`].
    user_memory: Reservation,
}

/// An operation of a member, whose caller consumes under the member's name.
pub(super) struct SessionCall<'a> {
    pub(super) op: &'a Operation,
    pub(super) group: &'a Arc<str>,
    pub(super) member: &'a Arc<str>,
    pub(super) record: &'a GroupRecord,
}

impl ShareSessions {
    pub(super) fn run(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        call: &SessionCall<'_>,
        command: &ShareCommand,
    ) -> HandlerResult {
        let key = (call.group.clone(), call.op.caller.consumer());
        let result = match command {
            ShareCommand::Advance { epoch, added, forgotten } => {
                let advanced = self.advance(cx, call.op, key, *epoch, added, forgotten);
                advanced.map(|session| Reply::ShareSession(session.view(cx, partitions, call)))
            }
            ShareCommand::Acknowledge { partition, acknowledgements } => {
                return call.acknowledge(cx, partitions, *partition, acknowledgements);
            }
            ShareCommand::Acquire { limits, excluded } => match self.sessions.get_mut(&key) {
                Some(session) => return Ok(session.acquire(cx, partitions, call, *limits, excluded)),
                None => Err(KafkaError::NoSession),
            },
            ShareCommand::Close => {
                self.close(cx, partitions, &key);
                Ok(Reply::Done)
            }
        };
        Ok(HandlerOutcome::Done(result?))
    }

    pub(super) fn disconnected(&mut self, cx: &mut Context, partitions: &mut Partitions, caller: &Caller) {
        if caller.may_return() {
            self.keep_if_working(cx, partitions, caller.connection());
        } else {
            self.close_all(cx, partitions, caller.connection());
        }
    }

    /// When to call [`ShareSessions::expire`].
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.orphans.values().copied().min()
    }

    pub(super) fn expire(&mut self, cx: &mut Context, partitions: &mut Partitions) {
        for (connection, _) in Vec::from_iter(self.orphans.extract_if(|_, at| *at <= cx.now())) {
            self.keep_if_working(cx, partitions, connection);
        }
    }

    fn keep_if_working(&mut self, cx: &mut Context, partitions: &mut Partitions, connection: ConnectionId) {
        if self.has_jobs(partitions, connection) {
            self.orphans.insert(connection, cx.now().after_ms(ORPHAN_MS));
        } else {
            self.close_all(cx, partitions, connection);
        }
    }

    fn close_all(&mut self, cx: &mut Context, partitions: &mut Partitions, connection: ConnectionId) {
        for key in self.by_connection.remove(&connection).unwrap_or_default() {
            self.close(cx, partitions, &key);
        }
    }

    /// A session without a connection gets that of its member's next request.
    fn adopt(&mut self, key: &SessionKey, connection: ConnectionId) {
        let Some(session) = self.sessions.get_mut(key).filter(|it| self.orphans.contains_key(&it.connection)) else {
            return;
        };
        self.by_connection.entry(session.connection).or_default().remove(key);
        self.by_connection.entry(connection).or_default().insert(key.clone());
        session.connection = connection;
    }

    /// Whether a member would lose jobs if this connection were closed.
    pub(super) fn has_jobs(&self, partitions: &Partitions, connection: ConnectionId) -> bool {
        let mut keys = self.by_connection.get(&connection).into_iter().flatten();
        keys.any(|key @ (_, consumer)| partitions.reserved_in(&self.sessions[key].queues, consumer) > 0)
    }

    fn advance(
        &mut self,
        cx: &mut Context,
        op: &Operation,
        key: SessionKey,
        epoch: i32,
        added: &[TopicIdPartition],
        forgotten: &[TopicIdPartition],
    ) -> Result<&ShareSession, KafkaError> {
        if epoch == ShareCommand::FIRST_EPOCH {
            if added.len() > PARTITIONS_MAX {
                return Err(KafkaError::SessionLimit);
            }
            self.check_room(cx, op, usize::from(!self.sessions.contains_key(&key)), added.len())?;
            self.open(cx, op, &key);
        }
        self.adopt(&key, op.id.connection);
        let session = self.sessions.get(&key).ok_or(KafkaError::NoSession)?;
        if epoch == ShareCommand::LAST_EPOCH {
            return Ok(&self.sessions[&key]);
        }
        if epoch != session.next_epoch {
            return Err(KafkaError::OtherSessionEpoch);
        }
        let new = added.iter().filter(|partition| !session.partitions.contains(partition)).count();
        if session.partitions.len() + new > PARTITIONS_MAX {
            return Err(KafkaError::SessionLimit);
        }
        if new > 0 && epoch != ShareCommand::FIRST_EPOCH {
            self.check_room(cx, op, 0, new)?;
        }
        let session = self.sessions.get_mut(&key).expect("just found");
        session.next_epoch = epoch.checked_add(1).unwrap_or(1);
        session.partitions.extend(added);
        for partition in forgotten {
            session.partitions.remove(partition);
        }
        session.recount();
        Ok(session)
    }

    /// Fails if the caller can't have so many more sessions and partitions (P13).
    fn check_room(&self, cx: &Context, op: &Operation, sessions: usize, partitions: usize) -> Result<(), KafkaError> {
        let (principal, added_bytes) =
            (op.caller.principal(), (sessions * SESSION_BYTES + partitions * ENTRY_BYTES) as u64);
        let user = principal.name();
        let bytes = self.by_user.get(user).map_or(0, Account::bytes);
        let of_connection = self.by_connection.get(&op.id.connection).map_or(0, OrderedSet::len);
        let error = if of_connection + sessions > SESSIONS_PER_CONNECTION_MAX {
            format!("{} has {of_connection} share sessions, the most for a connection; close some", op.caller.peer())
        } else if principal.is_among_others(cx.config.users.as_ref())
            && bytes > cx.memory.limit(MemoryCategory::State) / 4
        {
            format!("the share sessions of {user} take an eighth of --memory; close some, or raise --memory")
        } else if self.by_user.values().map(Account::bytes).sum::<u64>() >= allowance(cx)
            && let Err(error) =
                cx.memory.admit(StateGrowth { object: format_args!("share sessions"), bytes, added_bytes })
        {
            error.message
        } else {
            return Ok(());
        };
        cx.limits.refused(&cx.io, Limit::Memory, &error);
        Err(KafkaError::SessionLimit)
    }

    /// A member that opens its session again keeps its jobs.
    fn open(&mut self, cx: &mut Context, op: &Operation, key: &SessionKey) {
        let (connection, mut user_memory) = (op.id.connection, Reservation::default());
        user_memory.join(self.by_user.entry(op.caller.principal().name().into()).or_default());
        let session = ShareSession {
            connection,
            next_epoch: ShareCommand::FIRST_EPOCH,
            partitions: OrderedSet::new(),
            next_partition: TopicIdPartition { topic_id: 0, index: 0 },
            acquired: WorkerLoad::Nothing,
            queues: self.remove(cx, key).map(|before| before.queues).unwrap_or_default(),
            waiting: None,
            memory: cx.memory.part(MemoryCategory::State),
            user_memory,
        };
        self.sessions.insert(key.clone(), session);
        self.by_connection.entry(connection).or_default().insert(key.clone());
    }

    fn close(&mut self, cx: &mut Context, partitions: &mut Partitions, key: &SessionKey) {
        let (_, consumer) = key;
        for journal in self.remove(cx, key).map(|session| session.queues).unwrap_or_default() {
            if let Some(partition) = partitions.get_mut(journal.partition) {
                partition.release_all(cx, journal, consumer);
            }
        }
    }

    fn remove(&mut self, cx: &mut Context, key: &SessionKey) -> Option<ShareSession> {
        let session = self.sessions.remove(key)?;
        if let Some(keys) = self.by_connection.get_mut(&session.connection) {
            keys.remove(key);
        }
        // Nobody would process the jobs that it gets.
        if let Some(waiting) = session.waiting {
            cx.notify(Notice::GiveUp(waiting));
        }
        Some(session)
    }
}

impl ShareSession {
    fn recount(&mut self) {
        self.memory.set((SESSION_BYTES + (self.partitions.len() + self.queues.len()) * ENTRY_BYTES) as u64);
        self.user_memory.set(self.memory.bytes());
    }

    fn view(&self, cx: &Context, partitions: &mut Partitions, call: &SessionCall<'_>) -> SessionView {
        let (queue, mut failures, mut lease_ms) = (call.queue(), Vec::new(), None);
        for partition in &self.partitions {
            match call.find(cx, partitions, *partition) {
                Ok(found) => {
                    lease_ms = found.lease_ms_of(cx, &queue).into_iter().chain(lease_ms).min();
                    if let Err(damage) = found.check_not_stuck(cx, &queue) {
                        failures.push((*partition, Some(damage)));
                    }
                }
                Err(error) => failures.push((*partition, error)),
            }
        }
        SessionView { lease_ms: lease_ms.unwrap_or_else(|| GroupConfig::LOCK.number(call.record)), failures }
    }

    /// The partition that is as far from the last one of its topic as this one is from the first.
    fn mirrored(&self, listed: TopicIdPartition) -> TopicIdPartition {
        let [first, last] = [0, u32::MAX].map(|index| TopicIdPartition { index, ..listed });
        let before = self.partitions.range(first..listed).count();
        *self.partitions.range(first..=last).nth_back(before).expect("it has so many")
    }

    /// Asks the queues and waits for them in one step, so it misses no job, and takes turns with other consumers.
    fn acquire(
        &mut self,
        cx: &mut Context,
        partitions: &mut Partitions,
        call: &SessionCall<'_>,
        limits: AcquireLimits,
        excluded: &[TopicIdPartition],
    ) -> HandlerOutcome {
        // A client that has closed its sending side can't acknowledge.
        if call.op.caller.has_ended() {
            return HandlerOutcome::Done(Reply::no_messages());
        }
        let (queue, mut causes) = (call.queue(), Vec::new());
        let in_queue = |journal: &LogKey| partitions.get(journal.partition)?.holding(cx, *journal, &call.op.caller);
        // The reply still has the jobs of the excluded partitions if they were claimed or have expired meanwhile (P15).
        let in_reply = if excluded.is_empty() { WorkerLoad::Nothing } else { self.acquired };
        let holding = self.queues.iter().filter_map(in_queue).fold(in_reply, WorkerLoad::max);
        // All priorities of a topic have one turn.
        if self.next_partition.index > 0 && call.has_priorities(partitions, self.next_partition.topic_id) {
            self.next_partition.index = u32::MAX;
        }
        let (mut topic_id, mut by_priority, mut is_outranked) = (None, false, false);
        for &listed in self.partitions.range(self.next_partition..).chain(self.partitions.range(..self.next_partition))
        {
            if topic_id.replace(listed.topic_id) != Some(listed.topic_id) {
                (by_priority, is_outranked) = (call.has_priorities(partitions, listed.topic_id), false);
            }
            let partition = if by_priority { self.mirrored(listed) } else { listed };
            // A priority that is in the reply already may have more jobs (P28).
            if is_outranked || excluded.contains(&partition) {
                is_outranked = by_priority;
                continue;
            }
            let Ok(found) = call.find(cx, partitions, partition) else { continue };
            let is_lone = found.is_lone_job_due(cx, &queue);
            if let Some(pause) = holding.pause(cx, call.op, is_lone, limits.wait_ms) {
                return pause;
            }
            match found.acquire(cx, call.op, &queue, partition, limits) {
                None | Some((_, HandlerOutcome::Done(_))) => {}
                Some((_, HandlerOutcome::Wait(wait))) => {
                    is_outranked = by_priority && wait.deadline.is_none();
                    causes.extend(wait.causes);
                }
                Some((journal, delivery)) => {
                    self.next_partition = TopicIdPartition { index: partition.index + 1, ..partition };
                    self.acquired = if is_lone { WorkerLoad::LoneJob } else { WorkerLoad::Jobs };
                    self.queues.insert(journal);
                    self.recount();
                    return delivery;
                }
            }
            if by_priority && let Some(search) = found.search_for_jobs(&queue) {
                is_outranked = true;
                causes.extend((!causes.contains(&search)).then_some(search));
            }
        }
        if call.op.deadline.is_some_and(|deadline| deadline <= cx.now()) {
            return HandlerOutcome::Done(Reply::no_messages());
        }
        self.waiting = Some(call.op.id);
        causes.push(WakeCondition::Rotation);
        HandlerOutcome::no_messages(&cx.config, cx.now(), causes, limits.wait_ms)
    }
}

impl SessionCall<'_> {
    fn queue(&self) -> String {
        queue_of(self.group)
    }

    fn has_priorities(&self, partitions: &Partitions, topic_id: u128) -> bool {
        self.record.queues.get(&topic_id).is_some_and(|queue| partitions.priorities_of(&queue.topic) > 0)
    }

    /// The error `None`: the group uses no topic with that id.
    fn find<'p>(
        &self,
        cx: &Context,
        partitions: &'p mut Partitions,
        TopicIdPartition { topic_id, index }: TopicIdPartition,
    ) -> Result<&'p mut Partition, Option<RequestError>> {
        cx.io.spend(meter::REQUEST);
        let queue = self.record.queues.get(&topic_id).ok_or(None)?;
        if !cx.allows(self.op, Right::Consume, &queue.topic) {
            let message = format!("{} may not consume this topic", self.op.caller.principal().name());
            return Err(Some(RequestError::new(Code::Denied, message)));
        }
        if !topic_exists(partitions, topic_id, queue) {
            return Err(None);
        }
        partitions.at(&TopicPartition { topic: queue.topic.clone(), index }).map_err(Some)
    }

    fn acknowledge(
        &self,
        cx: &mut Context,
        partitions: &mut Partitions,
        partition: TopicIdPartition,
        acknowledgements: &[Acknowledgement],
    ) -> HandlerResult {
        // The operation has waited, and only its force is left. A refusal would say that nothing has happened.
        let has_taken_effect = acknowledgements.is_empty();
        let found = match self.find(cx, partitions, partition) {
            Ok(found) => found,
            Err(_) if has_taken_effect => return Err(KafkaError::NotForced.into()),
            Err(Some(error)) => return Err(error),
            Err(None) => return Err(KafkaError::OtherTopicId.into()),
        };
        if acknowledgements.iter().any(|it| it.verdict == AcknowledgeType::Renew)
            && !GroupConfig::RENEW.is_true(self.record)
        {
            let message = format!("the group has {}=false; nothing was acknowledged", GroupConfig::RENEW.name);
            return Err(RequestError::new(Code::NotReserved, message));
        }
        let queue = self.queue();
        if !has_taken_effect && let Some(outcome) = found.acknowledge(cx, self.op, &queue, acknowledgements)? {
            return Ok(outcome);
        }
        let mut outcome = found.await_force(cx, self.op, &queue)?;
        if let HandlerOutcome::Wait(wait) = &mut outcome {
            let (group, member) = (self.group.clone(), self.member.clone());
            let only_force = command::Acknowledge { group, member, partition, acknowledgements: Vec::new() };
            wait.request = Some(Box::new(only_force.into()));
        }
        Ok(outcome)
    }
}

/// Members, and likewise sessions, may take so many bytes even if the memory is full. It may be full of jobs that only
/// they can finish (P22).
pub(super) fn allowance(cx: &Context) -> u64 {
    (cx.memory.limit(MemoryCategory::State) / 32).min(1 << 20)
}

/// The folder of the work queues of a share group.
pub(super) fn queue_of(group: &str) -> String {
    names::folder(&names::escape(group)).into()
}
