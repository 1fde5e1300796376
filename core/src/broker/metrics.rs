//! METRICS: everything that the broker measures about itself. To add a metric, add a row to one of the tables.
//!
//! A row has the name, the kind, the help text, and the function that finds the value. Gateways make their pages from
//! the same rows ([`SCOPES`]).

use super::flows::FlowMetrics;
use super::schedules::{DelayedSchedule, ScheduleMetrics};
use crate::api::{GroupStatus, LEVELS, Level, QueueStatus, ScrubStatus, TopicStatus};
use crate::config::ProcessSetup;
use crate::context::Context;
use crate::context::limits::Limit;
use crate::coordinator::TransactionStatus;
use crate::copies::{CopyStatus, PairPromise};
use crate::error::Code;
use crate::format::names::unescape;
use crate::log::storage::DiskState;
use crate::metric::MetricKind::{Counter, Gauge, Histogram as Buckets};
use crate::metric::{Decimal, Histogram, Measured, Metric, MetricKind, Value};
use crate::pair::{Difference, PairStatus};
use crate::partition::Partition;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::string::{String, ToString};
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::mem;

/// The most values in one reply (P13). A reply with more would take the event loop away from producers for too long.
/// What is left out is counted.
const VALUES_MAX: usize = 100_000;
/// A younger transaction is not named. Flink takes a new id for each one, and each name is a series in Prometheus.
const NAMED_AFTER_MS: u64 = 30_000;

/// What the last start has found.
#[derive(Clone, Copy, Default)]
pub(super) struct StartResult {
    pub(super) took_ns: u64,
    pub(super) topics: u64,
    pub(super) bytes_read: u64,
    pub(super) torn_tails: u64,
}

/// What the owners of state know about the broker as a whole.
pub(super) struct OfBroker<'a> {
    pub(super) cx: &'a Context,
    pub(super) disk: &'a DiskState,
    pub(super) connections: usize,
    pub(super) connections_total: u64,
    /// How many operations were refused, in the order of [`Code::ALL`].
    pub(super) refused: &'a [u64],
    pub(super) topics: usize,
    pub(super) quarantined: usize,
    pub(super) commit_log: crate::commit_log::CommitLogStatus,
    pub(super) kafka_transactions: TransactionStatus,
    /// The id of the one that has been open longest.
    pub(super) oldest_transaction: Option<Arc<str>>,
    pub(super) healed: u64,
    pub(super) start: StartResult,
    pub(super) copies: Vec<(String, CopyStatus)>,
    pub(super) pair: Option<PairStatus>,
    pub(super) schedules: Option<ScheduleMetrics>,
    pub(super) flows: Option<FlowMetrics>,
}

/// A kind of thing that is measured.
pub struct Scope {
    /// Its name. The metrics of Prometheus begin with it, except those of the broker itself.
    pub name: &'static str,
    /// What it is called by.
    pub labels: &'static [&'static str],
    /// Its metrics.
    pub metrics: fn() -> Vec<Metric>,
}

/// All kinds of things that are measured.
pub const SCOPES: &[Scope] = &[
    BROKER_SCOPE,
    SCRUB_SCOPE,
    LIST_SCOPE,
    LEVEL_SCOPE,
    CODE_SCOPE,
    COPY_SCOPE,
    TOPIC_SCOPE,
    GROUP_SCOPE,
    QUEUE_SCOPE,
    LIMIT_SCOPE,
    TRANSACTION_SCOPE,
    PAIR_SCOPE,
    PROMISE_SCOPE,
    DIFFERENCE_SCOPE,
    SCHEDULES_SCOPE,
    SCHEDULE_SCOPE,
    FLOWS_SCOPE,
    PRIORITY_SCOPE,
    SETUP_SCOPE,
];

const BROKER_SCOPE: Scope = Scope { name: "broker", labels: &[], metrics: || metrics_of(&broker_rows()) };
const SCRUB_SCOPE: Scope = Scope { name: "scrub", labels: &[], metrics: || metrics_of(&SCRUB) };
const LIST_SCOPE: Scope = Scope { name: "list", labels: &[], metrics: || metrics_of(&LIST) };
const LEVEL_SCOPE: Scope = Scope { name: "publish", labels: &["level"], metrics: || metrics_of(&LEVEL) };
const CODE_SCOPE: Scope = Scope { name: "refused", labels: &["code"], metrics: || metrics_of(&CODE) };
const COPY_SCOPE: Scope = Scope { name: "copy", labels: &["directory"], metrics: || metrics_of(&COPY) };
const TOPIC_SCOPE: Scope = Scope { name: "topic", labels: &["topic"], metrics: || metrics_of(&TOPIC) };
const GROUP_SCOPE: Scope = Scope { name: "group", labels: &["topic", "group"], metrics: || metrics_of(&GROUP) };
const QUEUE_SCOPE: Scope = Scope { name: "queue", labels: &["topic", "queue"], metrics: || metrics_of(&QUEUE) };
const LIMIT_SCOPE: Scope = Scope { name: "limit", labels: &["limit"], metrics: || metrics_of(&LIMIT) };
const TRANSACTION_SCOPE: Scope =
    Scope { name: "oldest_kafka_transaction", labels: &["id"], metrics: || metrics_of(&TRANSACTION) };

const PAIR_SCOPE: Scope = Scope { name: "pair", labels: &["partner", "obstacle"], metrics: || metrics_of(&PAIR) };
const PROMISE_SCOPE: Scope =
    Scope { name: "pair_promise", labels: &["state", "description"], metrics: || metrics_of(&PROMISE) };
const DIFFERENCE_SCOPE: Scope =
    Scope { name: "pair_difference", labels: &["setting", "description"], metrics: || metrics_of(&DIFFERENCE) };

const SCHEDULES_SCOPE: Scope = Scope { name: "schedules", labels: &[], metrics: || metrics_of(&SCHEDULES) };
const SCHEDULE_SCOPE: Scope =
    Scope { name: "schedule", labels: &["topic", "schedule"], metrics: || metrics_of(&SCHEDULE) };
const FLOWS_SCOPE: Scope = Scope { name: "flows", labels: &[], metrics: || metrics_of(&FLOWS) };
const PRIORITY_SCOPE: Scope =
    Scope { name: "priority", labels: &["topic", "queue", "priority"], metrics: || metrics_of(&PRIORITY) };
const SETUP_SCOPE: Scope = Scope { name: "setup", labels: &[], metrics: || metrics_of(&SETUP) };

/// A metric, and how its value is found.
type MetricRow<T> = (Metric, fn(&T) -> Value);

const fn row<T>(name: &'static str, kind: MetricKind, help: &'static str, value: fn(&T) -> Value) -> MetricRow<T> {
    (Metric { name, kind, help }, value)
}

fn metrics_of<T>(rows: &[MetricRow<T>]) -> Vec<Metric> {
    rows.iter().map(|(metric, _)| *metric).collect()
}

fn number(number: impl TryInto<u64>) -> Value {
    Value::Number(Decimal::whole(number.try_into().unwrap_or(u64::MAX)))
}

fn histogram(histogram: &Histogram) -> Value {
    Value::Histogram(Box::new(histogram.clone()))
}

fn broker_rows<'a>() -> [MetricRow<OfBroker<'a>>; 27] {
    [
        row("connections", Gauge, "Clients that are connected", |of| number(of.connections)),
        row("connections_total", Counter, "Clients that have connected", |of| number(of.connections_total)),
        row("topics", Gauge, "Topics that are served", |of| number(of.topics)),
        row("quarantined_topics", Gauge, "Topics that are not served, because they are damaged", |of| {
            number(of.quarantined)
        }),
        row("healed_files_total", Counter, "Damaged files that were healed while the broker served", |of| {
            number(of.healed)
        }),
        row("disk_bytes", Gauge, "Disk space that all topics take, as it counts towards --total-capacity", |of| {
            number(of.disk.used_bytes())
        }),
        row("force_seconds", Buckets, "Time of each force of a log", |of| histogram(&of.cx.statistics.forces)),
        row("force_messages", Buckets, "Messages that each force has made durable", |of| {
            histogram(&of.cx.statistics.forced_messages)
        }),
        row("commit_log_bytes", Gauge, "Records of the commit log that wait for a checkpoint", |of| {
            number(of.commit_log.bytes)
        }),
        row("commit_log_forces_total", Counter, "Forces that topics and groups have shared", |of| {
            number(of.commit_log.forces)
        }),
        row("checkpoints_total", Counter, "Checkpoints of the commit log", |of| number(of.commit_log.checkpoints)),
        row("transactions_total", Counter, "Transactions that were committed", |of| number(of.commit_log.transactions)),
        row("disk_full", Gauge, "1 while publishing is refused because the disk is full, else 0", |of| {
            number(of.disk.is_full())
        }),
        row(
            "forgotten_producers_total",
            Counter,
            "Producers and text ids that a partition has forgotten because memory was short",
            |of| number(of.cx.statistics.forgotten_producers),
        ),
        row("memory_bytes", Gauge, "How much of --memory is in use, with caches", |of| number(of.cx.memory.used())),
        row("evicted_clients_total", Counter, "Clients that were disconnected because memory was short", |of| {
            number(of.cx.statistics.evicted_clients)
        }),
        row("start_seconds", Gauge, "How long the last start took", |of| Value::Number(Decimal::ns(of.start.took_ns))),
        row("start_topics", Gauge, "Topics that the last start has found", |of| number(of.start.topics)),
        row("start_read_bytes", Gauge, "Bytes that the last start has read", |of| number(of.start.bytes_read)),
        row("start_torn_tails", Gauge, "Logs whose torn tail the last start has cut off. Normal after a crash", |of| {
            number(of.start.torn_tails)
        }),
        row("index_bytes", Gauge, "Memory that the indexes of closed segments may take", |of| {
            number(of.cx.config.index_bytes)
        }),
        row("total_capacity_bytes", Gauge, "Bytes that all topics may have together. 0: no limit", |of| {
            number(of.cx.config.total_capacity_bytes)
        }),
        row(
            "kafka_transactional_ids",
            Gauge,
            "Transactional ids of Kafka's producers that the broker remembers",
            |of| number(of.kafka_transactions.ids),
        ),
        row("kafka_transactions_open", Gauge, "Kafka's transactions that are open", |of| {
            number(of.kafka_transactions.open)
        }),
        row("kafka_transactions_committed_total", Counter, "Kafka's transactions that were committed", |of| {
            number(of.kafka_transactions.committed)
        }),
        row(
            "kafka_transactions_aborted_total",
            Counter,
            "Kafka's transactions that were aborted, for any reason",
            |of| number(of.kafka_transactions.aborted),
        ),
        row(
            "kafka_transactions_timed_out_total",
            Counter,
            "Kafka's transactions that were aborted at their timeout",
            |of| number(of.kafka_transactions.timed_out),
        ),
    ]
}

static SCRUB: [MetricRow<ScrubStatus>; 5] = [
    row("running", Gauge, "1 while the stored files are being checked, else 0", |of| number(of.is_running)),
    row("checked_bytes", Gauge, "Bytes that this check has read", |of| number(of.checked_bytes)),
    row("total_bytes", Gauge, "Bytes that this check has to read", |of| number(of.total_bytes)),
    row("unchecked_bytes", Gauge, "Bytes of closed segments that were not read since the start", |of| {
        number(of.unchecked_bytes)
    }),
    row("damaged_segments", Gauge, "Segments in which damage was found since the start", |of| {
        number(of.damaged_segments)
    }),
];

static LIST: [MetricRow<u64>; 1] = [row(
    "left_out",
    Gauge,
    "Topics, groups and work queues that are not in this list, because it would be too long",
    |left_out| number(*left_out),
)];

static LEVEL: [MetricRow<Histogram>; 1] =
    [row("seconds", Buckets, "Time from a publish to its reply, by the level that it asked for", histogram)];

static CODE: [MetricRow<u64>; 1] =
    [row("total", Counter, "Requests that were refused, by the code of the error", |count| number(*count))];

struct OfLimit {
    refusals: u64,
    is_reached: bool,
}

static LIMIT: [MetricRow<OfLimit>; 2] = [
    row("reached", Gauge, "1 if a request was refused for this limit in the last minute, else 0", |of| {
        number(of.is_reached)
    }),
    row("refusals_total", Counter, "Requests that were refused for this limit", |of| number(of.refusals)),
];

static TRANSACTION: [MetricRow<u64>; 1] = [row(
    "age_seconds",
    Gauge,
    "Age of the oldest open transaction. 0: there is none. The id is empty for its first 30 seconds",
    |age_ms| Value::Number(Decimal::ms(*age_ms)),
)];

static COPY: [MetricRow<CopyStatus>; 5] = [
    row("complete", Gauge, "1 if the copy has everything and REPLICATED waits for it, else 0", |of| {
        number(of.is_complete)
    }),
    row("behind_bytes", Gauge, "Memory that holds what the copy has not carried out yet", |of| number(of.behind_bytes)),
    row("behind_seconds", Gauge, "How long ago the oldest of that was carried out in the primary directory", |of| {
        Value::Number(Decimal::ns(of.behind_ns))
    }),
    row("left_out", Gauge, "1 if the broker was started without the copy, can't use it or has lost it, else 0", |of| {
        number(of.is_left_out)
    }),
    row("refuses_deletions", Gauge, "1 if the copy is a store that grows because it refuses deletions, else 0", |of| {
        number(of.refuses_deletions)
    }),
];

static PAIR: [MetricRow<PairStatus>; 6] = [
    row("primary", Gauge, "1 on the machine of a pair that serves, 0 on its standby", |of| number(of.is_primary)),
    row("linked", Gauge, "1 if the two machines hear each other, else 0", |of| number(of.is_linked)),
    row("ready", Gauge, "1 if the standby could take over now, else 0, and `obstacle` says why", |of| {
        number(of.obstacle.is_empty())
    }),
    row(
        "set_aside_messages",
        Gauge,
        "Messages that only this machine has, until they are imported or discarded",
        |of| number(of.set_aside),
    ),
    row("partner_set_aside_messages", Gauge, "The same on the other machine, as it said last", |of| {
        number(of.partner_set_aside)
    }),
    row("differences", Gauge, "Settings in which the machines differ, and that nobody has accepted", |of| {
        number(of.differences.iter().filter(|difference| !difference.is_accepted).count() as u64)
    }),
];

static PROMISE: [MetricRow<PairPromise>; 1] =
    [row("covers_durable", Gauge, "1 if what is answered DURABLE now survives a takeover, else 0", |of| {
        number(of.covers_durable())
    })];

static DIFFERENCE: [MetricRow<Difference>; 1] =
    [row("accepted", Gauge, "1 if this difference is accepted, else 0", |of| number(of.is_accepted))];

static SCHEDULES: [MetricRow<ScheduleMetrics>; 6] = [
    row("defined", Gauge, "Schedules that there are", |of| number(of.count)),
    row("paused", Gauge, "Schedules that are paused", |of| number(of.paused)),
    row("late", Gauge, "Schedules with a run that is due and can't be published", |of| number(of.late)),
    row("damaged", Gauge, "1 if the schedules can't be read, so that none runs, else 0", |of| number(of.is_unreadable)),
    row("runs_total", Counter, "Runs that were published since the start", |of| number(of.published)),
    row("skipped_runs_total", Counter, "Runs that were left out since the start", |of| number(of.skipped)),
];

static SCHEDULE: [MetricRow<DelayedSchedule>; 2] = [
    row(
        "late_seconds",
        Gauge,
        "How long its run has waited. Only 100 schedules that are late or skip are listed",
        |of| Value::Number(Decimal::ms(of.late_ms)),
    ),
    row("skipped_runs", Gauge, "Runs that were left out since its latest job", |of| number(of.skipped)),
];

static FLOWS: [MetricRow<FlowMetrics>; 8] = [
    row("open", Gauge, "Flows that are not closed yet, and have not failed", |of| number(of.open)),
    row("running", Gauge, "Flows that are closed, and wait for their jobs", |of| number(of.running)),
    row("failed", Gauge, "Flows whose follow-up will not come without a retry or a command", |of| number(of.failed)),
    row("late", Gauge, "Flows with a follow-up that is due and can't be published", |of| number(of.late)),
    row("unfinished_jobs", Gauge, "Jobs for which flows wait", |of| number(of.unfinished_jobs)),
    row("oldest_age_seconds", Gauge, "The age of the oldest flow that has not ended", |of| {
        Value::Number(Decimal::ms(of.oldest_ms))
    }),
    row("damaged", Gauge, "1 if the flows can't be read, so that none goes on, else 0", |of| number(of.is_unreadable)),
    row("follow_ups_total", Counter, "Follow-ups that were published since the start", |of| number(of.follow_ups)),
];

static PRIORITY: [MetricRow<u64>; 1] =
    [row("ready_messages", Gauge, "Jobs of this priority that can be reserved now", |ready| number(*ready))];

struct OfSetup {
    process: ProcessSetup,
    has_users: bool,
    certificate_end_seconds: u64,
    last_scrape_seconds: u64,
}

static SETUP: [MetricRow<OfSetup>; 5] = [
    row("users", Gauge, "1 if clients must sign in, else 0", |of| number(of.has_users)),
    row("insecure", Gauge, "1 with --insecure, else 0", |of| number(of.process.is_insecure)),
    row("requires_data", Gauge, "1 with --require-data, else 0", |of| number(of.process.requires_data)),
    row("certificate_end_timestamp_seconds", Gauge, "When the certificate expires. 0: there is none", |of| {
        number(of.certificate_end_seconds)
    }),
    row("last_scrape_timestamp_seconds", Gauge, "When /metrics was last read. 0: never", |of| {
        number(of.last_scrape_seconds)
    }),
];

/// The metrics of a pair, for a gateway that has no broker to ask.
pub fn of_pair(status: &PairStatus) -> Vec<Measured> {
    let mut list = MetricCollector::default();
    add_pair(&mut list, status);
    list.measured
}

fn add_pair(list: &mut MetricCollector, status: &PairStatus) {
    list.add(&PAIR_SCOPE, &[&status.partner, &status.obstacle], &PAIR, status);
    if let Some(promise) = &status.promise {
        list.add(&PROMISE_SCOPE, &[promise.word(), promise.description()], &PROMISE, promise);
    }
    for difference in &status.differences {
        list.add(&DIFFERENCE_SCOPE, &[&difference.setting, &difference.description], &DIFFERENCE, difference);
    }
}

/// A topic, and what its log does not know.
struct OfTopic {
    status: TopicStatus,
    created_ms: u64,
    delivered: u64,
    queues: u64,
    below_replicated: u64,
    keeps_everything: bool,
    priorities: u32,
    removed_jobs: u64,
}

static TOPIC: [MetricRow<OfTopic>; 24] = [
    row("start_offset", Gauge, "Offset of the first message that is still there", |of| number(of.status.start)),
    row("durable_offset", Gauge, "All messages below this offset are durable", |of| {
        number(of.status.marks[Level::Durable])
    }),
    row("written_offset", Gauge, "All messages below this offset are written", |of| {
        number(of.status.marks[Level::Written])
    }),
    row("next_offset", Gauge, "Offset of the next message", |of| number(of.status.marks[Level::Accepted])),
    row(
        "replicated_offset",
        Gauge,
        "All messages below this offset are on the disks of enough copies. 0: there are none",
        |of| number(of.status.marks[Level::Replicated]),
    ),
    row("published_messages_total", Counter, "Messages that were published since the topic was created", |of| {
        number(of.status.marks[Level::Accepted])
    }),
    row(
        "delivered_messages_total",
        Counter,
        "Messages that groups, work queues and Kafka's consumers have got since the start",
        |of| number(of.delivered),
    ),
    row("created_timestamp_seconds", Gauge, "When the topic was created, in seconds since 1970", |of| {
        Value::Number(Decimal::ms(of.created_ms))
    }),
    row("bytes", Gauge, "Size of the log", |of| number(of.status.bytes)),
    row("keeps_everything", Gauge, "1 if neither retention nor compaction removes its messages, else 0", |of| {
        number(u64::from(of.keeps_everything))
    }),
    row("priorities", Gauge, "How many priorities its topic has. 0: none", |of| number(of.priorities)),
    row("segments", Gauge, "Files that hold the messages", |of| number(of.status.segments)),
    row("groups", Gauge, "Ordered groups", |of| number(of.status.groups)),
    row("queues", Gauge, "Work queues", |of| number(of.queues)),
    row("forces_total", Counter, "Forces of the log since the start", |of| number(of.status.forces)),
    row(
        "unforced_messages_max",
        Gauge,
        "The most messages since the start that had an offset and were not durable",
        |of| number(of.status.unforced_max),
    ),
    row(
        "unforced_seconds_max",
        Gauge,
        "The longest time since the start that a written message was not durable",
        |of| Value::Number(Decimal::ms(of.status.unforced_ms_max)),
    ),
    row("packed_segments_total", Counter, "Segments that were packed since the start", |of| number(of.status.packed)),
    row("packed_bytes_total", Counter, "Bytes that packing has freed since the start", |of| {
        number(of.status.packed_bytes)
    }),
    row("pack_failures_total", Counter, "Attempts to pack that have failed since the start", |of| {
        number(of.status.pack_failures)
    }),
    row("unchecked_bytes", Gauge, "Bytes of closed segments that were not read since the start", |of| {
        number(of.status.unchecked_bytes)
    }),
    row("damaged_segments", Gauge, "Segments in which damage was found since the start", |of| {
        number(of.status.damaged_segments)
    }),
    row(
        "publishes_below_replicated_total",
        Counter,
        "Publishes since the start that asked for less than REPLICATED, and so can be missing after a takeover",
        |of| number(of.below_replicated),
    ),
    row("removed_jobs_total", Counter, "Unfinished jobs that its own retention has removed since the start", |of| {
        number(of.removed_jobs)
    }),
];

const HOLDS_RETENTION: &str = "1 if retention waits for it, because no other consumer is further behind, else 0";

static GROUP: [MetricRow<(GroupStatus, bool)>; 5] = [
    row("committed_offset", Gauge, "All messages below this offset are acknowledged", |of| number(of.0.committed)),
    row("lag_messages", Gauge, "Durable messages that are not acknowledged, and still there", |of| number(of.0.lag)),
    row("held", Gauge, "1 if a connection or a Kafka member reads for the group, else 0", |of| number(of.0.held)),
    row("paused", Gauge, "1 if the group is paused, else 0", |of| number(of.0.paused)),
    row("holds_retention", Gauge, HOLDS_RETENTION, |of| number(of.1)),
];

struct OfQueue {
    status: QueueStatus,
    holds_retention: bool,
    held_back: u64,
}

static QUEUE: [MetricRow<OfQueue>; 26] = [
    row("confirmed_offset", Gauge, "All messages below this offset are confirmed", |of| number(of.status.confirmed)),
    row("next_offset", Gauge, "Offset of the first message that was never reserved", |of| number(of.status.next)),
    row("ready_messages", Gauge, "Messages that can be reserved now", |of| number(of.status.ready)),
    row("reserved_messages", Gauge, "Messages that consumers have", |of| number(of.status.reserved)),
    row("delayed_messages", Gauge, "Messages that were given back and can be reserved later", |of| {
        number(of.status.delayed)
    }),
    row("scheduled_messages", Gauge, "Messages that were published for later and are not due", |of| {
        number(of.status.scheduled)
    }),
    row("blocked_messages", Gauge, "Messages that wait for another one of their key", |of| number(of.status.blocked)),
    row("dying_messages", Gauge, "Messages that are being moved to the dead letters", |of| number(of.status.dying)),
    row("damaged_messages", Gauge, "Messages that can't be read and are set aside", |of| number(of.status.damaged)),
    row("dead_letters_total", Counter, "Messages that became dead letters since the queue was created", |of| {
        number(of.status.dead_letters)
    }),
    row("waiting_consumers", Gauge, "Consumers that wait for a message. Many over HTTP count as one", |of| {
        number(of.status.waiting)
    }),
    row("paused", Gauge, "1 if the queue is paused, else 0", |of| number(of.status.paused)),
    row("journal_bytes", Gauge, "Size of the journal", |of| number(of.status.journal_bytes)),
    row("journal_forces_total", Counter, "Forces of the journal since the start", |of| {
        number(of.status.journal_forces)
    }),
    row("holds_retention", Gauge, HOLDS_RETENTION, |of| number(of.holds_retention)),
    row("held_back_messages", Gauge, "Messages that wait for the end of a Kafka transaction", |of| {
        number(of.held_back)
    }),
    row("longest_running_seconds", Gauge, "How long the oldest running job has run", |of| {
        Value::Number(Decimal::ns(of.status.longest_ms.saturating_mul(1_000_000)))
    }),
    row("slow_messages", Gauge, "Jobs that have run far longer than the others", |of| number(of.status.slow)),
    row("done_messages_total", Counter, "Jobs that were confirmed since the start", |of| {
        number(of.status.details.done)
    }),
    row("failing_messages", Gauge, "Jobs that have failed ten times or more, and are still retried", |of| {
        number(of.status.details.failing)
    }),
    row("hung_messages", Gauge, "Runs that go on after their timeout or the loss of their lease", |of| {
        number(of.status.details.hung)
    }),
    row("stuck_workers", Gauge, "Workers whose slots are all held by such runs", |of| {
        number(of.status.details.stuck_workers)
    }),
    row("keys", Gauge, "Keys that have due jobs, in a queue that goes by keys", |of| number(of.status.details.keys)),
    row("replaced_messages_total", Counter, "Jobs that later ones of their keys have replaced since the start", |of| {
        number(of.status.details.replaced)
    }),
    row("dropped_results_total", Counter, "Results that were dropped for lack of room since the start", |of| {
        number(of.status.details.dropped_results)
    }),
    row("limited", Gauge, LIMITED_HELP, |of| number(of.status.details.limited_by.map_or(0, |limit| limit as u8))),
];

const LIMITED_HELP: &str = "All ready jobs wait for a limit. 0: none. 1: concurrency. 2: rate. 3: key-concurrency. \
                            4: key-rate. 5: a paused key";

/// Collects the values, up to the limit.
#[derive(Default)]
pub(super) struct MetricCollector {
    /// Those that were not written yet.
    measured: Vec<Measured>,
    lines: u64,
    values: usize,
    left_out: u64,
}

impl MetricCollector {
    fn add<T>(&mut self, scope: &Scope, labels: &[&str], rows: &[MetricRow<T>], of: &T) {
        if self.values + rows.len() > VALUES_MAX {
            self.left_out += 1;
            return;
        }
        self.values += rows.len();
        self.lines += 1;
        let labels = scope.labels.iter().copied().zip(labels.iter().map(|label| String::from(*label))).collect();
        let values = rows.iter().map(|(metric, value)| (metric.name, value(of))).collect();
        self.measured.push(Measured { scope: scope.name, labels, values });
    }

    /// Begins the list with the broker as a whole.
    pub(super) fn new(broker: &OfBroker<'_>) -> MetricCollector {
        let mut list = MetricCollector::default();
        list.add(&BROKER_SCOPE, &[], &broker_rows(), broker);
        for row in &LEVELS {
            list.add(&LEVEL_SCOPE, &[row.word], &LEVEL, &broker.cx.statistics.acknowledged[row.level]);
        }
        for (word, count) in by_word(broker.refused) {
            list.add(&CODE_SCOPE, &[word], &CODE, &count);
        }
        for (limit, name) in Limit::ALL {
            let refusals = broker.cx.limits.refusals(limit);
            let of_limit = OfLimit { refusals: refusals.count, is_reached: refusals.are_recent(broker.cx.now()) };
            list.add(&LIMIT_SCOPE, &[name], &LIMIT, &of_limit);
        }
        let age_ms = broker.kafka_transactions.oldest_open_ms;
        let id = broker.oldest_transaction.as_deref().filter(|_| age_ms >= NAMED_AFTER_MS);
        list.add(&TRANSACTION_SCOPE, &[id.unwrap_or_default()], &TRANSACTION, &age_ms);
        for (directory, status) in &broker.copies {
            list.add(&COPY_SCOPE, &[directory], &COPY, status);
        }
        if let Some(pair) = &broker.pair {
            add_pair(&mut list, pair);
        }
        let config = &broker.cx.config;
        if let Some(process) = config.process.setup {
            let setup = OfSetup {
                process,
                has_users: config.users.is_some(),
                certificate_end_seconds: config.process.certificate_ends_ms.map_or(0, |ms| (ms / 1000).max(1) as u64),
                last_scrape_seconds: broker.cx.statistics.last_scrape_seconds,
            };
            list.add(&SETUP_SCOPE, &[], &SETUP, &setup);
        }
        if let Some(flows) = &broker.flows {
            list.add(&FLOWS_SCOPE, &[], &FLOWS, flows);
        }
        if let Some(schedules) = &broker.schedules {
            list.add(&SCHEDULES_SCOPE, &[], &SCHEDULES, schedules);
            for delayed in &schedules.delayed {
                list.add(
                    &SCHEDULE_SCOPE,
                    &[&unescape(&delayed.key.topic), &unescape(&delayed.key.name)],
                    &SCHEDULE,
                    delayed,
                );
            }
        }
        list
    }

    /// Adds a topic with its groups and work queues. `status` is its own.
    pub(super) fn add_topic(&mut self, cx: &Context, partition: &Partition, status: TopicStatus) {
        let (name, queues): (_, Vec<_>) = (&*unescape(partition.full_name()), partition.queue_status(cx).collect());
        let created_ms = u64::try_from(partition.toml().created_ms).unwrap_or(0);
        let whole = OfTopic {
            status,
            created_ms,
            delivered: partition.delivered(),
            queues: queues.len() as u64,
            below_replicated: partition.publishes_below_replicated(),
            keeps_everything: partition.log().has_no_retention() && partition.compaction().is_none(),
            priorities: partition.priority().map_or(0, |_| partition.count()),
            removed_jobs: partition.removed_jobs(),
        };
        self.add(&TOPIC_SCOPE, &[name], &TOPIC, &whole);
        let (log, (groups, left_out)) = (partition.log(), partition.measured_groups(cx));
        self.left_out += left_out;
        for status in groups {
            let holds_retention = log.is_retention_held_at(status.committed);
            let group = (status, holds_retention);
            self.add(&GROUP_SCOPE, &[name, &unescape(&group.0.group)], &GROUP, &group);
        }
        let first_spared = log.first_spared_job();
        for status in queues {
            let holds_retention = log.is_retention_held_at(status.confirmed)
                || first_spared.is_some_and(|first| status.confirmed <= first);
            if let Some(priority) = partition.priority() {
                let labels = [&*unescape(partition.topic_name()), &unescape(&status.group), &priority.to_string()];
                self.add(&PRIORITY_SCOPE, &labels, &PRIORITY, &status.ready);
            }
            let held_back = partition.log().held_back(Offset(status.next));
            let queue = OfQueue { status, holds_retention, held_back };
            self.add(&QUEUE_SCOPE, &[name, &unescape(&queue.status.group)], &QUEUE, &queue);
        }
    }

    /// What was added since the last call.
    pub(super) fn take(&mut self) -> Vec<Measured> {
        mem::take(&mut self.measured)
    }

    /// The rest of the list, which always fits, and the number of all its lines.
    pub(super) fn finish(mut self, scrub: &ScrubStatus) -> (Vec<Measured>, u64) {
        let left_out = self.left_out;
        self.values = 0;
        self.add(&SCRUB_SCOPE, &[], &SCRUB, scrub);
        self.add(&LIST_SCOPE, &[], &LIST, &left_out);
        (self.measured, self.lines)
    }
}

/// How many operations were refused, by the word of the code. Some codes share a word.
fn by_word(refused: &[u64]) -> Vec<(&'static str, u64)> {
    let mut words: Vec<(&'static str, u64)> = Vec::new();
    for ((_, word), count) in Code::ALL.iter().zip(refused) {
        match words.iter_mut().find(|(known, _)| known == word) {
            Some((_, sum)) => *sum += count,
            None => words.push((word, *count)),
        }
    }
    words
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ordered::OrderedSet;
    use alloc::format;

    /// P13: a reply has a limited size, and says how much it leaves out.
    #[test]
    fn what_does_not_fit_is_counted() {
        let mut list = MetricCollector::default();
        for _ in 0..VALUES_MAX + 3 {
            list.add(&LIST_SCOPE, &[], &LIST, &0);
        }
        assert_eq!((list.measured.len(), list.left_out), (VALUES_MAX, 3));
    }

    /// Prometheus's conventions, and one name for one metric.
    #[test]
    fn names_say_what_a_metric_is() {
        let mut names = OrderedSet::new();
        for scope in SCOPES {
            for Metric { name, kind, help } in (scope.metrics)() {
                assert!(names.insert(format!("{}_{name}", scope.name)), "{name} is there twice");
                assert_eq!(name == "total" || name.ends_with("_total"), kind == Counter, "{name}");
                assert!(!help.is_empty() && !help.ends_with('.') && !help.contains(['\n', '\\']), "{help}");
                assert!(!scope.labels.contains(&name), "{name} is a label too");
            }
        }
    }
}
