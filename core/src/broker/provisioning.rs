//! Stores and loads the provisioned users (`acl/`). They are the messages of a compacted log that no client can name
//! (`acl/record.rs`), so recovery, repair, backups and copies treat them as any others.
//!
//! What is on disk if the power fails:
//!
//! 1. The format lists the feature `kafka-access`, so no earlier version opens the directory.
//! 2. The log is created. Before that no change was answered.
//! 3. All changes of a request are one batch: it is there as a whole, or not at all (P2).
//! 4. The client gets its reply when the batch is durable, and with copies when it is replicated.
//!
//! A change holds from step 3 on, so that a revocation does not wait for the disk. A request that changes nothing still
//! appends a digest: it may repeat one that has not reached its level.

use super::catalogue::Catalogue;
use super::kafka::not_published;
use super::state_log::{self, RETRY_NS};
use super::{BrokerTaskResult, paired};
use crate::access::Right;
use crate::acl::record::AccessRecord;
use crate::acl::{AccessChange, AccessReplay, AclOperation, ENTRIES_MAX, RegistryState, Resource, UserRegistry};
use crate::api::{Level, Publish, Reply};
use crate::budget::meter;
use crate::budget::reserve::StateGrowth;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::coordinator::Coordinator;
use crate::effect::FieldValue;
use crate::error::{Code, KafkaError, RequestError};
use crate::format::features::FrameFeatures;
use crate::format::layout::KAFKA_ACCESS;
use crate::format::message::Batch;
use crate::format::{group_commit, names};
use crate::io::Io;
use crate::log::{LogHandle, defaults};
use crate::maintenance::Maintenance;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Principal, WakeCondition};
use crate::pair::Pair;
use crate::partition::{Partitions, Publisher};
use crate::recovery::start::RecoveredDirectory;
use crate::session::{Sessions, audit_provisioning};
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;

const UNREADABLE: &str = "the ACLs and SCRAM credentials of Kafka's tools are damaged, so none holds; unless a copy \
                          heals them, stop the broker and run plimsoll repair";
const INCOMPLETE: &str = "a repair has lost some of the ACLs and SCRAM credentials of Kafka's tools, so none holds; \
                          create them all again";
const UNUSED: &str = "this directory has ACLs or SCRAM credentials, but without --users they don't hold, and every \
                      client may do everything";

/// The stored users, or the reason why there are none.
pub(super) type LoadResult = Result<UserRegistry, RegistryState>;

/// Part of the start, so that no request is decided without them.
pub(super) async fn load_at_start(io: &Io, started: &RecoveredDirectory) -> LoadResult {
    if started.quarantined.iter().any(|damaged| damaged.topic == KAFKA_ACCESS) {
        return Err(RegistryState::Unreadable);
    }
    match started.logs.iter().find(|found| found.topic == KAFKA_ACCESS) {
        Some(found) => load(io, &found.log).await,
        None => Ok(UserRegistry::default()),
    }
}

async fn load(io: &Io, log: &LogHandle) -> LoadResult {
    let mut replay = AccessReplay::default();
    let lost_end = state_log::replay(io, log, |offset, message| replay.take_message(offset, message)).await;
    replay.take_lost_run(lost_end.ok_or(RegistryState::Unreadable)?);
    replay.finish().ok_or(RegistryState::Incomplete)
}

/// The owners that a change of the provisioned users concerns.
pub(super) struct Provisioning<'a> {
    pub(super) cx: &'a mut Context,
    pub(super) partitions: &'a mut Partitions,
    pub(super) catalogue: &'a mut Catalogue,
    pub(super) maintenance: &'a mut Maintenance,
    pub(super) coordinator: &'a mut Coordinator,
    pub(super) sessions: &'a mut Sessions,
    pub(super) pair: &'a mut Option<Pair>,
    pub(super) tasks: &'a mut Tasks<BrokerTaskResult>,
}

impl Provisioning<'_> {
    /// Goes by what was read. If that has failed, reads again soon.
    pub(super) fn loaded(&mut self, loaded: LoadResult) {
        let standing = loaded.as_ref().err().copied();
        if standing != Some(self.cx.provisioned.standing()) {
            if let Some(standing) = standing {
                let message = if standing == RegistryState::Unreadable { UNREADABLE } else { INCOMPLETE };
                self.cx.report("WARN", [("message", FieldValue::Text(message.into()))]);
                self.cx.notify(Notice::Damaged);
            }
            if self.cx.config.users.is_none() && loaded.as_ref().is_ok_and(|registry| registry.entries() > 0) {
                self.cx.report("WARN", [("message", FieldValue::Text(UNUSED.into()))]);
            }
            self.set(loaded);
        }
        if standing == Some(RegistryState::Unreadable)
            && let Some(partition) = self.partitions.named(KAFKA_ACCESS).filter(|_| self.cx.is_serving())
        {
            let log = partition.log().clone();
            self.cx.provisioned.rereads = self.cx.provisioned.rereads.saturating_add(1);
            self.tasks.spawn(self.cx, log.in_use(), |io| async move {
                io.sleep(RETRY_NS).await;
                BrokerTaskResult::Provisioned(Box::new(load(&io, &log).await))
            });
        }
    }

    fn set(&mut self, loaded: LoadResult) {
        self.cx.provisioned.set(loaded);
        self.sessions.update_provisioned(self.cx);
        self.coordinator.rights_changed();
        if let Some(primary) = paired::primary(self.pair) {
            primary.topics_changed();
        }
    }

    /// `is_durable`: answers when all that it tells is durable.
    pub(super) fn list(&self, is_durable: bool) -> HandlerResult {
        check_usable(self.cx)?;
        if is_durable
            && let Some(partition) = self.partitions.named(KAFKA_ACCESS)
            && partition.log().durable() < partition.log().next()
        {
            return Ok(HandlerOutcome::wait([WakeCondition::Durable(partition.id())]));
        }
        let registry = self.cx.provisioned.registry();
        self.cx.io.spend(registry.entries() as u64 * meter::ENTRY);
        Ok(HandlerOutcome::Done(Reply::Provisioned(Box::new(registry.clone()))))
    }

    pub(super) fn provision(&mut self, op: &Operation, changes: &[AccessChange]) -> HandlerResult {
        let Provisioning { cx, partitions, catalogue, maintenance, .. } = self;
        for change in changes.iter().filter(|change| !change.is_removal()) {
            check_user(cx, change.user())?;
        }
        check_usable(cx)?;
        // The ballast is for what can't wait (P11).
        if partitions.storage().disk.is_full() && !changes.iter().all(AccessChange::is_revocation) {
            return Err(RequestError::new(Code::DiskFull, "the disk is full, so rights can only be taken away now"));
        }
        if changes.is_empty() && partitions.named(KAFKA_ACCESS).is_none() {
            return Ok(HandlerOutcome::Done(Reply::Done));
        }
        if let wait @ HandlerOutcome::Wait(_) = maintenance.enable_features(cx, FrameFeatures::KAFKA_ACCESS)? {
            return Ok(wait);
        }
        let Some(partition) = partitions.named(KAFKA_ACCESS) else {
            return catalogue.begin_creation(cx, partitions, KAFKA_ACCESS, defaults::of_commits(), "");
        };

        let (mut registry, mut batch) = (cx.provisioned.registry().clone(), Batch::default());
        cx.io.spend(registry.entries() as u64 * meter::ENTRY + changes.len() as u64 * meter::TOPIC);
        if cx.provisioned.standing() == RegistryState::Incomplete {
            AccessRecord::reset().push_to(&mut batch);
        }
        let mut effective = Vec::new();
        for change in changes {
            if registry.apply(change) {
                AccessRecord::of(change).push_to(&mut batch);
                effective.push(change);
            }
        }
        AccessRecord::digest(registry.digest()).push_to(&mut batch);
        check_room(cx, &registry)?;

        let level = if cx.awaits_copies() { Level::Replicated } else { Level::Durable };
        let publish = Publish { level, ..Publish::of_broker(batch) };
        let (id, appended) = (partition.id(), partition.append(cx, op, &publish, Publisher::Broker));
        let outcome = appended.or_else(|why| not_published(cx, partitions, id, why))?;
        if matches!(outcome, HandlerOutcome::Pending) {
            for change in effective {
                audit_provisioning(cx, &op.caller, change);
            }
            self.set(Ok(registry));
        }
        Ok(outcome)
    }
}

/// Fails if ACLs can't be listed or changed now.
pub(super) fn check_usable(cx: &Context) -> Result<(), RequestError> {
    if cx.config.users.is_none() {
        return Err(KafkaError::NoUsers.into());
    }
    if cx.provisioned.standing() == RegistryState::Unreadable {
        return Err(RequestError::new(Code::Corrupt, UNREADABLE));
    }
    Ok(())
}

/// Fails if this user can't be provisioned.
pub(super) fn check_user(cx: &Context, name: &str) -> Result<(), RequestError> {
    if cx.config.users.as_ref().is_some_and(|users| users.get(name).is_some()) {
        let message = format!("{name} is in the broker's file of users, so only plimsoll user can change it");
        return Err(RequestError::new(Code::BadName, message));
    }
    Ok(())
}

fn check_room(cx: &Context, next: &UserRegistry) -> Result<(), RequestError> {
    let bytes = cx.provisioned.registry().memory();
    if next.memory() <= bytes {
        return Ok(());
    }
    if next.is_over_limit() {
        let message =
            format!("there can be {ENTRIES_MAX} ACLs and credentials, in 3 MiB; use prefixes, or delete some");
        return Err(RequestError::new(Code::TooLarge, message));
    }
    cx.memory.admit(StateGrowth { object: format_args!("acls"), bytes, added_bytes: next.memory() - bytes }).map(drop)
}

/// Kafka's *authorized operations* for the resource with this unescaped name. They don't depend on whether it exists
/// (P14).
pub(super) fn authorized_operations(cx: &Context, op: &Operation, resource: Resource, name: &str) -> i32 {
    use AclOperation::*;
    let has_right = |operation| {
        let right = match (resource, operation) {
            (Resource::Cluster, Describe | DescribeConfigs | IdempotentWrite) => return true,
            (_, Describe | DescribeConfigs) => Right::Observe,
            (_, Read) => Right::Consume,
            (_, Write) => Right::Publish,
            _ => Right::Manage,
        };
        match resource {
            Resource::Cluster => cx.allows(op, right, ""),
            Resource::Group => cx.allows(op, right, &group_commit::rendered_name(name)),
            _ => cx.allows(op, right, &names::escape(name)),
        }
    };
    let mut bits = 0;
    for &operation in resource.operations() {
        let is_authorized = match &*op.caller.principal() {
            Principal::Provisioned(user) => user.may(operation, resource, name, op.caller.peer()),
            _ => has_right(operation),
        };
        if is_authorized {
            bits |= operation.bit();
        }
    }
    bits
}
