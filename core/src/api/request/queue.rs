//! The commands for a work queue, which `partition/requests.rs` runs, and the steps of scripts that concern the jobs of
//! a log, which `partition/jobs.rs` runs.

use super::table::commands;
use crate::access::Right;
use crate::access::Right::{Consume, Manage, Observe};
use crate::api;
use crate::api::{
    ConfirmedResult, ConsumerStatus, DeclaredQueue, JobInQueue, KeyBacklog, KeyWait, Level, Messages, PendingStatus,
    Publish, Reply, SeekTo, TopicRef, WaitingKind, WaitingState,
};
use crate::format::job_result::{JobResult, ResultName};
use crate::ordered::OrderedSet;
use crate::queue_settings::{QueueChange, QueueSettings};
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

commands! {
    QueueCommand for Request::Queue { topic: TopicRef, group: String };

    /// Creates the queue unless it exists, and returns whether it is new. It delivers the messages from `at` on.
    Open { at: SeekTo, makes_topic: bool, settings: Option<Box<QueueSettings>> }
        verb "OPEN", needs Consume, returns bool { Reply::Opened { is_new, .. } => is_new };

    /// Changes settings, if it names any, and returns all.
    Configure { change: Box<QueueChange> }
        verb "CONFIGURE", needs if change.is_empty() { Observe } else { Manage }, changes !change.is_empty(),
        returns QueueSettings { Reply::Configured(settings) => *settings };

    /// Returns all settings, or fails if one of these has another value.
    Expect { settings: Box<QueueChange> } verb "CONFIGURE", needs Observe;

    /// The settings that the queue has stored, and its last declaration.
    GetDeclaration verb "DECLARE", needs Observe, returns DeclaredQueue { Reply::Declaration(queue) => *queue };

    /// Stores a declaration whose settings are applied.
    StoreDeclaration { declared: Box<QueueSettings> } verb "DECLARE", needs Manage, changes true;

    Reserve {
        /// Creates the queue if there is none of this name.
        makes: bool,
        max: u64,
        wait_ms: u64,
        /// `None`: as the queue's `lease-ms` says.
        lease_ms: Option<u64>,
        /// Each message comes with its time, key, headers and number of deliveries.
        meta: bool,
        /// Returns nothing if the next job has to be alone in its reply (P15).
        shares_reply: bool,
    } verb "RESERVE", needs Consume, returns Messages { Reply::Messages { messages, .. } => messages };

    /// `shares_reply`: it ends before a job that has to be alone in its reply (P15).
    Claim { claim: api::Claim, lease_ms: u64, meta: bool, shares_reply: bool }
        verb "CLAIM", needs Consume, returns Messages { Reply::Messages { messages, .. } => messages };

    /// `JUSTID` of Redis: a claim that returns only offsets, and counts no delivery.
    Reassign { claim: api::Claim, lease_ms: u64 }
        verb "CLAIM", needs Consume, returns Vec<u64> { Reply::Reassigned(offsets) => offsets };

    Confirm {
        /// If this consumer has not reserved one of them, none is confirmed.
        offsets: Vec<u64>,
        /// Confirms those that were delivered, whoever has them, and leaves out the others.
        any: bool,
        /// `None`: `DURABLE`, which the reply does not say.
        level: Option<Level>,
        /// That of the only job. A queue without `keep-results` ignores it.
        result: Option<Box<ConfirmedResult>>,
    } verb "CONFIRM", needs Consume, returns u64 { Reply::Confirmed { count, .. } => count };

    /// Gives a message back. Without a delay, the queue's `retry-ms` applies. `error`: why the delivery has failed.
    Abort { offset: u64, delay_ms: Option<u64>, error: Option<String> } verb "ABORT", needs Consume;

    /// Gives a message back that its consumer could not begin. The delivery does not count.
    /// `pauses_key`: no job of its key begins during the delay.
    Release { offset: u64, delay_ms: u64, pauses_key: bool } verb "RELEASE", needs Consume;

    /// Makes a message a dead letter, however often it was delivered.
    Reject { offset: u64, error: Option<String> } verb "REJECT", needs Consume;

    /// Makes a message due that is scheduled, or waits for a retry.
    Promote { offset: u64 } verb "PROMOTE", needs Consume, changes true;

    /// Notes how far a running job is.
    Progress { offset: u64, text: String } verb "PROGRESS", needs Consume;

    /// Renews a lease. Without a length, the queue's `lease-ms` applies.
    Extend { offset: u64, lease_ms: Option<u64> } verb "EXTEND", needs Consume;

    /// Renews all leases that have the caller's token or name, and leaves them with their connections.
    Renew verb "RENEW", needs Consume;

    /// Leaves out the messages that a consumer has, or that are done, and returns the number of the others.
    Cancel { offsets: Vec<u64> }
        verb "CANCEL", needs Consume, changes true, returns u64 { Reply::Cancelled { count } => count };

    /// Returns those of the messages that could be cancelled now. Until the script drops the result, no other
    /// connection can hold or cancel them.
    Hold { offsets: OrderedSet<u64> }
        verb "REDRIVE", needs Consume, returns Rc<OrderedSet<u64>> { Reply::Holding(offsets) => offsets };

    /// Takes a message from its consumer.
    Steal { offset: u64 } verb "STEAL", needs Manage;

    /// `XGROUP SETID` of Redis: the queue delivers the messages from `to` on, also those that were confirmed.
    Move { to: u64 } verb "SEEK", needs Consume, changes true;

    /// `XGROUP CREATECONSUMER` and `DELCONSUMER` of Redis. Returns whether the consumer was listed before.
    Member { consumer: String, is_listed: bool }
        verb "CONSUMERS", needs Consume, returns bool { Reply::Member { was_listed } => was_listed };

    Waiting { kind: WaitingKind, from: u64, max: u64 }
        verb "WAITING", needs Observe, returns Vec<(u64, WaitingState)> { Reply::Waiting(messages) => messages };

    /// Lists the unconfirmed messages that were delivered at least `idle_ms` ago, of one consumer or of all.
    Pending { from: u64, max: u64, idle_ms: u64, consumer: Option<String> }
        verb "PENDING", needs Observe, returns Vec<PendingStatus> { Reply::Pending(jobs) => jobs };

    Consumers verb "CONSUMERS", needs Observe, returns Vec<ConsumerStatus> { Reply::Consumers(all) => all };

    /// The caller's worker runs this job without a lease, so it must not get it for `for_ms`. `fills_worker`: such jobs
    /// hold all its slots.
    Busy { offset: u64, for_ms: u64, fills_worker: bool } verb "BUSY", needs Consume;

    /// Lists the latest jobs that were confirmed, the newest first.
    ListDone { max: u64 } verb "DONE", needs Observe;
}

commands! {
    JobsCommand for Request::Jobs { topic: TopicRef };

    /// Whether the next job has to be alone in its reply. `own`: among those of this consumer, from this offset on.
    DeliversAlone { queue: String, own: Option<(String, u64)> }
        verb "PENDING", needs Observe, returns bool { Reply::DeliversAlone(is_alone) => is_alone };

    /// Whether the queue has a job that goes before those of lower partitions. `None`: the topic has no priorities.
    Outranks { queue: String } verb "RESERVE", needs Consume,
        returns Option<bool> { Reply::Outranks(has_job) => has_job };

    /// Waits briefly until the jobs that were given up are in the dead-letter topic.
    AwaitDeadLetters verb "PENDING", needs Observe;

    /// What each work queue knows of the job at this offset.
    LocateJob { offset: u64 } verb "JOB", needs Observe, returns Vec<JobInQueue> { Reply::JobInQueues(all) => all };

    /// The latest result with this name that the jobs of the topic have.
    FindResult { name: ResultName }
        verb "JOB", needs Consume, returns Option<Box<JobResult>> { Reply::JobResult(result) => result };

    /// Waits until the job is confirmed or a dead letter, and at most so long.
    AwaitEnd { queue: String, offset: u64, wait_ms: u64 } verb "JOB", needs Observe;

    /// What holds back the jobs of the key with this hash.
    FindWait { queue: String, key: u64 } verb "JOB", needs Observe, returns KeyWait { Reply::KeyWait(wait) => wait };

    /// The keys with the most due jobs, the largest first.
    KeyBacklogs { queue: String, max: u64 }
        verb "BACKLOGS", needs Consume, returns Vec<KeyBacklog> { Reply::KeyBacklogs(keys) => keys };

    /// The offsets of the publish with this id. None, if it is not in the dedup window.
    FindId { id: (u64, u32) } verb "JOB", needs Consume, returns Range<u64> { Reply::Offsets(offsets) => offsets };

    /// The offsets whose messages can have the text of their id.
    FindIdTexts verb "IDS", needs Consume, returns Range<u64> { Reply::Offsets(offsets) => offsets };

    /// Publishes a dead letter again in the log from which it came.
    Republish { publish: Publish } verb "PUB", needs Right::Publish;

    /// Notes that the retries of the jobs with these offsets are durable.
    NoteRetried { queue: String, jobs: OrderedSet<u64> } verb "RETRY", needs Right::Publish;
}
