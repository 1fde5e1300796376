//! The table of the lines that the broker prints. `docs/reference` makes docs/printed-lines.md from it.

use Urgency::{Error, Info, Warning};

/// How urgent a line is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Urgency {
    /// Messages are damaged, or the broker can't go on.
    Error,
    /// Somebody should look soon.
    Warning,
    /// Everything is as it should be.
    Info,
}

/// Lines with their fields, how urgent they are, and what they mean, in Markdown.
#[rustfmt::skip]
pub(crate) const PRINTED_LINES: &[(&[&str], Urgency, &str)] = &[
    (&["RECOVERY topic=… [queue=…] status=… records=… durable=… …"], Info,
        "What a start found in a log. A journal adds `pending` and `bytes`. `fromCommitLog` counts what only the commit log (`topic=.commit`) had."),
    (&["TMP_REMOVED path=…", "GROUP_TMP_REMOVED file=…", "INDEX_REMOVED path=…"], Info,
        "A leftover of a crash or backup was removed. Nothing is lost."),
    (&["STARTING topicsRead=… topics=… bytesRead=… elapsedMs=…"], Info,
        "Progress of a long start, every second."),
    (&["PAGE address=…"], Info,
        "The [web page](monitoring.md) answers."),
    (&["NEW_DATA_DIRECTORY path=…"], Info,
        "The broker has found no data there, and begins empty. If you expected messages, check `--data` and the \
         working directory."),
    (&["READY address=…"], Info,
        "The broker serves; one line for each address."),
    (&["OPERATOR peer=… operation=…"], Info,
        "A change from the web page, with its result."),
    (&["CONFIG_RELOADED changed=…", "CONFIG_UNCHANGED", "CONFIG_NEEDS_RESTART settings=…"], Info,
        "The result of a SIGHUP, or of a renewed certificate."),
    (&["CONFIG_REFUSED reason=…"], Warning,
        "The new settings are wrong or unreadable. Nothing changes."),
    (&["UNKNOWN_FILE path=…"], Warning,
        "A foreign file, which is left alone."),
    (&["STRAY_PARTITION topic=…"], Warning,
        "It was made as a partition, but no topic has it. It is served as a topic; delete it if you don't need it."),
    (&["MISSING_PARTITION topic=…"], Error,
        "A topic of an earlier version [lacks this partition](repair.md#partitions)."),
    (&["PARTITION_REMOVED topic=…"], Info,
        "The start has finished a deletion, or undone a creation or growth."),
    (&["AUDIT action=… … user=… peer=…"], Info,
        "[A change or a refusal](security.md#what-the-operator-sees). The user can be `(unknown)` or `(operator)`."),
    (&["REFUSE_START [topic=…] reason=…"], Error,
        "Exit code 3 or 5."),
    (&["HALTED reason=…"], Error,
        "An I/O failure or a takeover; exit code 4 or 10."),
    (&["DISK_FULL reason=…"], Error,
        "Publishing is refused."),
    (&["DISK_FREE"], Info,
        "Publishing resumes."),
    (&["LIMIT_REACHED limit=… error=…"], Warning,
        "The broker has begun to refuse requests for this limit. `error` is the first refusal, and says what helps. \
         The line comes again after a minute without refusals."),
    (&["SCHEDULE_WAITS topic=… schedule=… reason=…"], Warning,
        "The topic refuses a run of a [schedule](schedules.md). The broker keeps trying."),
    (&["SCHEDULE_REMOVED topic=… schedule=… reason=…"], Info,
        "Its topic is gone."),
    (&["FLOW_JOB_FAILED flow=… topic=… job=… state=…"], Warning,
        "A job of a [flow](flows.md) has ended without a confirmation, and no other job of it is in that state."),
    (&["FLOW_WAITS flow=… topic=… reason=…"], Warning,
        "The topic refuses the follow-up of a flow. The broker keeps trying."),
    (&["GROUP_NOT_STORED group=… reason=…"], Warning,
        "The disk is slow or full, so a change to the members of this Kafka group is not durable. The reason says \
         whether they wait or go on."),
    (&["GROUP_NOT_RESTORED group=… waitMs=…"], Warning,
        "The broker ended while a full disk had no room for the members of this Kafka group. They may still read, \
         so nobody can join it for this time."),
    (&["GROUP_EXPIRED group=…"], Info,
        "`--kafka-group-expiry` has deleted the commits of this group. Retention no longer waits for it."),
    (&["TRANSACTION_ABORTED id=… reason=… ageMs=…"], Warning,
        "The broker has aborted a [transaction of Kafka's](kafka-transactions.md), and fenced its producer. The reason \
         is `timeout`, `operator`, `new-producer` if another has taken its id, or `lost-records` after a restore, \
         a repair or the removal of its records."),
    (&["TRANSACTIONAL_IDS_EXPIRED ids=… first=… reason=…"], Warning,
        "Many [transactional ids](memory.md#transactional-ids) have made some expire early. At most once a minute."),
    (&["PRODUCERS_FORGOTTEN producers=… reason=…"], Warning,
        "[Memory](memory.md) is short, so the producers that were silent longest are forgotten. \
         At most once a minute."),
    (&["DAMAGED topic=… offset=… file=… position=… reason=…"], Error,
        "The [scrub](repair.md#the-scrub) found damage."),
    (&["HEALED file=… [kept=…] from=…", "COPY_HEALED file=… [kept=…] directory=…"], Warning,
        "A file of the primary, or of a copy, was [healed](healing.md). `kept` is the damaged one."),
    (&["COPY_DIFFERED file=… kept=… directory=…"], Warning,
        "A copy had data that the primary never had, or has lost for good."),
    (&["HEAL_FAILED file=… [kept=…] reason=…"], Error,
        "The file [stays damaged](healing.md#when-nothing-heals)."),
    (&["DELETION_FETCHED log=…"], Info,
        "The directory that takes over had missed this deletion, and another copy had got it."),
    (&["MESSAGES_LEFT_OUT log=… from=… next=… reason=…"], Error,
        "A start had [no room to fetch](healing.md#when-nothing-heals) these offsets from a copy."),
    (&["SCRUBBED bytes=… damaged=… elapsedMs=…"], Info,
        "A scrub is complete. `damaged` omits what was healed."),
    (&["QUARANTINED topic=… reason=…"], Error,
        "A damaged topic is not served."),
    (&["CORRUPT_RECORD reason=…"], Error,
        "A reader met damage (P7)."),
    (&["JOBS_REMOVED topic=… queue=… jobs=… reason=…"], Error,
        "The topic's own [retention](retention.md#unfinished-jobs) has removed jobs that this queue had not finished."),
    (&["SCHEDULED_REMOVED topic=… group=… messages=…"], Warning,
        "Jobs were removed before they were due. Each becomes a `GAP` at its time."),
    (&["DEAD_LETTERS_WAIT topic=… reason=…"], Warning,
        "A dead letter can't be stored yet; retried every second."),
    (&["PACK_FAILED topic=… segment=… reason=…"], Warning,
        "[Packing](retention.md#packing) or compaction failed."),
    (&["DIRECTORY path=…"], Info,
        "The primary."),
    (&["COPIES needed=… complete=… copies=…"], Info,
        "How many directories are complete, including the primary, and which copies count."),
    (&["COPY_LOST directory=… reason=…"], Error,
        "A copy was dropped. It is rebuilt, or the reason says what it awaits."),
    (&["COPY_SILENT directory=… reason=…"], Warning,
        "The object store does not answer."),
    (&["COPY_GROWS directory=… reason=…"], Warning,
        "The object store refuses to delete old objects. It still counts as a copy."),
    (&["COPY_LEFT_OUT directory=… reason=…"], Warning,
        "The broker was [started without this copy](copies.md#a-start-without-a-copy), or can't use it."),
    (&["STANDBY store=…"], Info,
        "A [standby](pair.md) waits."),
    (&["PAIR_READY partner=…"], Info,
        "The standby of a [pair](pair.md) could take over now."),
    (&["PAIR_NOT_READY reason=…"], Warning,
        "It could not, or not quickly."),
    (&["PAIR_PROMISE state=… reason=…"], Warning,
        "What a durable reply [means from now on](pair.md#which-promise-holds)."),
    (&["PAIR_DIFFERS setting=… reason=…"], Warning,
        "The machines of a pair differ in a [setting](pair-reference.md#settings-that-differ)."),
    (&["PAIR_AGREES"], Info,
        "Each such difference is gone, or accepted."),
    (&["HANDED_OVER partner=…"], Info,
        "The primary has stopped, and its standby takes over with every message."),
    (&["SET_ASIDE topic=… from=… next=…"], Error,
        "Only this machine has these messages. [Import or discard them](pair-reference.md#messages-that-were-set-aside)."),
    (&["TAKING_OVER reason=…"], Warning,
        "The standby takes over."),
    (&["ONLY_HERE topic=… from=… next=…"], Error,
        "The [new broker](pair-reference.md#a-store-without-a-pair) lacks these `DURABLE` messages."),
    (&["SERVING_FROM_COPY reason=…"], Warning,
        "The last primary is missing, and perhaps messages that were only `DURABLE`."),
    (&["SNAPSHOT_NOT_REMOVED reason=…"], Warning,
        "A snapshot takes space until the next backup or start."),
    (&["CLIENT_OVER_MEMORY bytes=… peer=…"], Warning,
        "A client was [disconnected](memory.md). At most one line a second."),
    (&["REPEATED event=… lines=…", "LINES_LOST lines=…"], Warning,
        "Lines were suppressed in the last minute, or dropped unread."),
    (&["WARN …"], Warning,
        "For example, an unsafe file system."),
];

impl Urgency {
    pub(crate) fn of(name: &str) -> Urgency {
        let has_name = |lines: &[&str]| lines.iter().any(|line| line.split(' ').next() == Some(name));
        PRINTED_LINES.iter().find(|(lines, ..)| has_name(lines)).map_or(Info, |(_, urgency, _)| *urgency)
    }

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Error => "error",
            Warning => "warning",
            Info => "info",
        }
    }
}
