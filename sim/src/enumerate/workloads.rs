//! The workloads, and the configurations that they need.

use super::workload::WorkloadStep::{Effects, Has, Kafka, Ms, Prepare, Quiet, Reboot, Restart, Send, Stop};
use super::workload::{BESIDE, COMPACTED_MS, FailureSelection, KEEPS_ALL, LATER_MS, Workload, WorkloadStep};
use crate::disk::{BTRFS, EXT4, POSIX, POSIX_TORN};
use crate::history::log::{CAPACITY_BYTES, RETAIN_MS, Retention, TopicPlan};
use plimsoll_core::config::Config;
use plimsoll_core::settings::Setting;

const PLAIN: Workload = Workload {
    name: "",
    about: "",
    depth: 2,
    profile: &POSIX,
    sector_bytes: 512,
    config: tiny,
    before: Some(&[Send(0, "PUB DURABLE m0\n"), Quiet]),
    steps: &[],
    topic: "default",
    beside: None,
    plan: KEEPS_ALL,
    restart_ms: 60_000,
    fails: FailureSelection::Nothing,
    rots: false,
};

fn tiny() -> Config {
    Config {
        segment_bytes: 512,
        space_ahead: 0,
        gather_ns_max: 0,
        ballast_bytes: 0,
        idle_anchor_ms: 10,
        recent_bytes: 1 << 16,
        block_bytes: 0,
        // A workload ends when nothing is left to do. The timers of idle clients would never end.
        idle_ms_max: 0,
        request_ms_max: 0,
        ..Config::default()
    }
}

fn roomy() -> Config {
    Config { segment_bytes: 4096, ..tiny() }
}

fn ahead() -> Config {
    Config { segment_bytes: 1024, space_ahead: 512, ..tiny() }
}

fn tail_copied_alone() -> Config {
    Config { copy_whole_bytes_max: 0, ..roomy() }
}

/// Every frame has an index entry, and no index of a closed segment stays in memory.
fn indexed() -> Config {
    Config { index_stride_bytes: 1, index_bytes: 0, recent_bytes: 0, ..tiny() }
}

fn flushed_later() -> Config {
    let mut config = roomy();
    config.topic_defaults.set(Setting::FlushIntervalMs, Some(5));
    config
}

fn consumed() -> Config {
    let mut config = tiny();
    config.topic_defaults.set(Setting::RetainConsumed, Some(1));
    config
}

fn aged() -> Config {
    let mut config = Config { idle_anchor_ms: 10_000, ..roomy() };
    config.topic_defaults.set(Setting::RetainMs, Some(RETAIN_MS as u64));
    config.topic_defaults.set(Setting::RollMs, Some(400));
    config
}

/// Room for four frames of 150 bytes.
fn full(drops: bool) -> Config {
    let mut config = tiny();
    config.topic_defaults.set(Setting::CapacityBytes, Some(CAPACITY_BYTES));
    config.topic_defaults.set(Setting::OnFull, Some(u64::from(drops)));
    config
}

/// Room for four frames of 200 bytes and a few small ones, in all topics together.
fn full_together() -> Config {
    Config { total_capacity_bytes: 1140, ..tiny() }
}

/// A journal begins a new segment at nearly every operation.
fn rotating() -> Config {
    Config { journal_bytes: 512, ..roomy() }
}

/// A segment is packed when half of it is confirmed.
fn packing() -> Config {
    let mut config = Config { journal_bytes: 4096, index_stride_bytes: 1, ..consumed() };
    config.topic_defaults.set(Setting::PackBelow, Some(60));
    config
}

/// Two segments are enough for a merge. There are no sidecars, because each multiplies the states.
fn merging() -> Config {
    Config { threshold_divisor: 4, index_stride_bytes: 4096, ..packing() }
}

fn compacting() -> Config {
    let mut config = tiny();
    config.topic_defaults.set(Setting::Compact, Some(1));
    config.topic_defaults.set(Setting::TombstoneMs, Some(1000));
    config
}

fn padded() -> Config {
    Config { pad_forces: 512, ..roomy() }
}

const CHANGES: &[WorkloadStep] =
    &[Send(0, "ALTER 100001\n"), Effects(3), Send(1, "ALTER 100002\nPUB DURABLE m1\n"), Quiet];

/// Eight operations for a journal.
const AGAIN: &str = "ABORT jobs 1\nRESERVE jobs 1 0 1000\nABORT jobs 1\nRESERVE jobs 1 0 1000\n";

/// Three messages in a closed segment and one in the next, all reserved by one consumer.
const STUCK: &[WorkloadStep] = &[
    Send(0, "OPEN stream\n"),
    Quiet,
    Send(0, "PUB DURABLE m0*140\nPUB DURABLE m1*140\nPUB DURABLE m2*140\nPUB DURABLE m3*140\n"),
    Quiet,
    Send(1, "RESERVE stream 4 0 1000000\n"),
    Quiet,
    Ms(20),
    Quiet,
];

/// The second message is confirmed only later.
const PACKED: &[WorkloadStep] =
    &[Send(1, "CONFIRM stream 0\nCONFIRM stream 2\n"), Quiet, Ms(1_500), Quiet, Send(1, "CONFIRM stream 1\n"), Quiet];

/// Three closed segments, in which only the messages 0 and 6 are not confirmed.
const THINNED: &[WorkloadStep] = &[
    Send(0, "OPEN stream\n"),
    Quiet,
    Send(0, "PUB DURABLE m0*20\nPUB DURABLE m1*200\nPUB DURABLE m2*200\nPUB DURABLE m3*200\nPUB DURABLE m4*200\n"),
    Quiet,
    Send(0, "PUB DURABLE m5*200\nPUB DURABLE m6*20\nPUB DURABLE m7*200\nPUB DURABLE m8*200\n"),
    Quiet,
    Send(1, "RESERVE stream 9 0 1000000\n"),
    Quiet,
    Send(1, "CONFIRM stream 1\nCONFIRM stream 2\nCONFIRM stream 3\n"),
    Send(1, "CONFIRM stream 4\nCONFIRM stream 5\nCONFIRM stream 7\n"),
    Quiet,
    Ms(20),
    Quiet,
];

/// Nothing but a checkpoint or a stop brings records into the topics' files.
fn sharing() -> Config {
    Config { idle_anchor_ms: 1_000_000, ..roomy() }
}

/// A checkpoint begins after two rounds.
fn checkpointing() -> Config {
    Config { commit_log_bytes: 400, ..sharing() }
}

/// A record carries only 64 bytes that are no part of its transaction.
fn carrying_little() -> Config {
    Config { threshold_divisor: 1024, ..sharing() }
}

fn sharing_padded() -> Config {
    Config { pad_forces: 512, ..sharing() }
}

/// Two topics, a group with a file, and a commit log without records.
const SHARING: &[WorkloadStep] = &[
    Send(BESIDE, "CREATE @b\n"),
    Send(0, "TX PUB DURABLE m0\n"),
    Quiet,
    Send(0, "PUB DURABLE m1\nPUB DURABLE m2\n"),
    Quiet,
    Send(2, "FETCH 1\nACK 0\n"),
    Quiet,
    Stop,
    Quiet,
    Reboot,
    Quiet,
];

/// A workload on that directory. It changes many files at a time, and with the harshest profile their states are too many.
const SHARED: Workload =
    Workload { profile: &EXT4, config: sharing, before: Some(SHARING), beside: Some("b"), ..PLAIN };

const fn retaining(retention: Retention) -> TopicPlan {
    TopicPlan { retention, ..KEEPS_ALL }
}

/// Two more messages of this size fit into the capacity.
const ALMOST_FULL: &[WorkloadStep] = &[
    Send(0, "PUB DURABLE m0*150\nPUB DURABLE m1*150\nPUB DURABLE m2*150\n"),
    Send(0, "PUB DURABLE m3*150\nPUB DURABLE m4*150\nPUB DURABLE m5*150\n"),
    Quiet,
];

/// The first of two jobs has failed once, and client 1 has it again.
const LAST_DELIVERY: &[WorkloadStep] = &[
    Prepare("CREATE @default.dead\n"),
    Send(0, "OPEN jobs\nPUB DURABLE m0\nPUB DURABLE m1\n"),
    Quiet,
    Send(1, "RESERVE jobs 1 0 1000\nABORT jobs 0\n"),
    Quiet,
    Ms(20),
    Send(1, "RESERVE jobs 1 0 1000\n"),
    Quiet,
    Ms(20),
    Quiet,
];

const TWO_PARTITIONS: TopicPlan = TopicPlan { partitions: 2, ..KEEPS_ALL };
const TWO_RECORDS: &str = "TXN add\nTXN @t#1 add\nTXN produce\nTXN @t#1 produce";

/// One of Kafka's transactions is aborted. The next has its records, and is open across a restart.
const IN_TRANSACTION: Workload = Workload {
    depth: 1,
    profile: &EXT4,
    config: sharing,
    before: Some(&[
        Send(0, "CREATE\n"),
        Quiet,
        Kafka("TXN init\nTXN add\nTXN produce\nTXN abort"),
        Kafka(TWO_RECORDS),
        Stop,
        Quiet,
        Reboot,
        Quiet,
    ]),
    topic: "t",
    plan: TWO_PARTITIONS,
    ..PLAIN
};

/// All workloads, in the order in which they run.
pub static WORKLOADS: &[Workload] = &[
    Workload {
        name: "levels",
        about: "publishes at all levels with group commit, and readers at the durable watermark",
        steps: &[
            Send(0, "PUB WRITTEN w1\n"),
            Send(1, "PUB DURABLE d1\n"),
            Send(2, "PUB ACCEPTED a1\n"),
            Effects(1),
            Send(3, "READ 0 100\n"),
            Send(4, "FETCH 100\n"),
            Send(0, "PUB WRITTEN w2\n"),
            Effects(1),
            Send(1, "PUB DURABLE d2\n"),
            Send(3, "READ 0 100\n"),
            Send(4, "FETCH 100\n"),
            Effects(2),
            Send(3, "READ 0 100\n"),
            Send(4, "FETCH 100\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "batch",
        about: "frames over several sectors, so that a power loss can damage one in the middle",
        config: roomy,
        steps: &[Send(0, "PUB WRITTEN w1*400\nPUB ACCEPTED a1*400\n"), Quiet, Send(0, "PUB DURABLE d1*300\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "atomic-batch",
        about: "a batch over several sectors is stored as a whole or not at all",
        config: roomy,
        steps: &[
            Send(0, "PUBB DURABLE b1*300 b2*200 b3\n"),
            Quiet,
            Send(0, "PUBB WRITTEN c1 c2*100\n"),
            Send(1, "PUB DURABLE d1\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "repeats",
        about: "publishes with an id, repeated before and after every crash, also over a roll",
        steps: &[
            Send(0, "ID 7:1 WRITTEN i1*150\n"),
            Effects(1),
            Send(1, "ID 7:1 DURABLE i1*150\n"),
            Quiet,
            Send(0, "ID 7:2 ACCEPTED i2*150\nID 8:1 DURABLE i3*150\n"),
            Send(1, "ID 7:2 DURABLE i2*150\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "roll",
        about: "publishes over a roll",
        depth: 3,
        before: Some(&[Send(0, "PUB DURABLE m0*365\n"), Quiet]),
        steps: &[
            Send(0, "PUB DURABLE d1\n"),
            Send(1, "PUB ACCEPTED a1\n"),
            Send(2, "PUB WRITTEN w1\n"),
            Send(0, "PUB DURABLE d2\n"),
            Quiet,
            Send(0, "PUB DURABLE d3\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "roll-under-load",
        about: "a roll while every producer waits, and a second one right after it",
        before: Some(&[Send(0, "PUB DURABLE m0*300\n"), Quiet]),
        steps: &[Send(0, "PUB WRITTEN w1*200\nPUB DURABLE d1*200\n"), Send(1, "PUB DURABLE d2*200\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "sidecar",
        about: "the index of a closed segment is written after a roll, and reads use it",
        config: indexed,
        before: Some(&[Send(0, "PUB DURABLE m0*120\nPUB DURABLE m1*120\nPUB DURABLE m2*100\n"), Quiet]),
        steps: &[
            Send(0, "PUB DURABLE d1\n"),
            Send(1, "PUB DURABLE d2*100\n"),
            Effects(9),
            Send(2, "READ 1 1\nREAD 2 1\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "ahead",
        about: "publishes into reserved space, until a roll truncates the rest of it",
        config: ahead,
        before: Some(&[]),
        steps: &[
            Send(0, "PUB DURABLE d1*300\n"),
            Send(1, "PUB WRITTEN w1\n"),
            Quiet,
            Send(0, "PUB DURABLE d2*300\n"),
            Quiet,
            Send(0, "PUB DURABLE d3*300\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "acks",
        about: "a group fetches and acknowledges, twice in a row, and once more than it has got",
        before: Some(&[Send(0, "PUB DURABLE m0\nPUB DURABLE m1\nPUB DURABLE m2\n"), Quiet]),
        steps: &[
            Send(1, "FETCH 2\n"),
            Quiet,
            Send(1, "ACK 0\n"),
            Effects(2),
            Send(1, "ACK 1\n!ACK 2\n"),
            Quiet,
            Send(1, "FETCH 1\nACK 2\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload { name: "settings", about: "the settings of a topic are changed twice", steps: CHANGES, ..PLAIN },
    Workload {
        name: "settings-failed-force",
        about: "the same, and each force fails once in each way",
        steps: CHANGES,
        fails: FailureSelection::Forces,
        ..PLAIN
    },
    Workload {
        name: "flush-policy",
        about: "messages that are forced later, one that is forced at once, and readers at the durable watermark",
        config: flushed_later,
        steps: &[
            Send(0, "PUB WRITTEN w1\nPUB ACCEPTED a1\n"),
            Quiet,
            Ms(6),
            Send(0, "PUB WRITTEN w2\n"),
            Quiet,
            Send(1, "PUB DURABLE d1\n"),
            Send(2, "FETCH 100\n"),
            Quiet,
            Send(0, "PUB ACCEPTED a2\n"),
            Quiet,
            Ms(6),
        ],
        ..PLAIN
    },
    Workload {
        name: "anchors",
        about: "the watermark is anchored when the broker is idle, and when it stops",
        depth: 3,
        steps: &[
            Send(0, "PUB DURABLE m1\n"),
            Quiet,
            Ms(20),
            Quiet,
            Send(0, "PUB DURABLE m2\nPUB ACCEPTED a1\n"),
            Effects(3),
            Stop,
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "second-life",
        about: "after a clean stop the next process continues in the reserved space",
        config: ahead,
        steps: &[
            Send(0, "PUB ACCEPTED a1\nPUB DURABLE d1\n"),
            Quiet,
            Stop,
            Quiet,
            Restart,
            Quiet,
            Send(0, "PUB WRITTEN w2*300\nPUB DURABLE d2*300\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "tail",
        about: "recovery copies the doubtful tail into a new segment",
        config: tail_copied_alone,
        steps: &[
            Send(0, "PUB DURABLE m1\n"),
            Quiet,
            Send(0, "PUB WRITTEN w1*440\nPUB WRITTEN w2\n"),
            Send(1, "PUB DURABLE m2\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "padded",
        about: "padded forces on a device without power-safe overwrite",
        profile: &POSIX_TORN,
        config: padded,
        steps: &[Send(0, "PUB DURABLE m1\n"), Send(1, "PUB WRITTEN w1\n"), Quiet, Send(0, "PUB DURABLE m2\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "purge",
        about: "a part of the log is purged while a group is below the new start, then all of it; the watermark is anchored",
        before: Some(&[Send(0, "PUB DURABLE m0*300\nPUB DURABLE m1*300\n"), Quiet]),
        steps: &[
            Send(0, "PURGE 1\n"),
            Effects(3),
            Send(1, "PUB DURABLE d1\n"),
            Quiet,
            Send(2, "FETCH 1\nACK 0\n"),
            Quiet,
            Send(0, "PURGE 3\n"),
            Quiet,
            Ms(20),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "purge-failed-force",
        about: "the process is killed while it writes a new start, and each force of the recovery fails once in each way",
        depth: 1,
        sector_bytes: 4096,
        before: Some(&[Send(0, "PUB DURABLE m0*300\nPUB DURABLE m1*300\n"), Quiet, Send(0, "PURGE 1\n"), Effects(1)]),
        steps: &[Restart, Quiet, Restart, Quiet],
        fails: FailureSelection::Forces,
        ..PLAIN
    },
    Workload {
        name: "retain-consumed",
        about: "messages are removed when a group and a queue are done with them, and not when one is",
        config: consumed,
        before: Some(&[
            Send(1, "OPEN stream\nFETCH 1\n"),
            Quiet,
            Send(0, "PUB DURABLE m0*190\nPUB DURABLE m1*190\nPUB DURABLE m2*190\n"),
            Quiet,
            Send(1, "FETCH 100\nACK 0\nRESERVE stream 3 0 1000\nCONFIRM stream 0\nCONFIRM stream 1\n"),
            Quiet,
            Ms(20),
            Has(&[0, 1, 2]),
        ]),
        steps: &[
            Send(1, "ACK 2\n"),
            Effects(4),
            Send(0, "PUB DURABLE d1*190\n"),
            Quiet,
            Send(2, "READ 0 100\n"),
            Quiet,
            Has(&[2, 3]),
        ],
        plan: retaining(Retention::Unconsumed),
        sector_bytes: 4096,
        ..PLAIN
    },
    Workload {
        name: "retain-age",
        about: "a segment is closed because of its age, and removed when its last message is too old",
        config: aged,
        before: Some(&[Send(0, "PUB DURABLE m0\n"), Quiet]),
        steps: &[
            Ms(450),
            Send(0, "PUB DURABLE d1\n"),
            Quiet,
            Ms(1700),
            Send(1, "READ 0 100\n"),
            Quiet,
            Has(&[1]),
            Send(0, "PUB ACCEPTED a1\n"),
            Quiet,
        ],
        plan: retaining(Retention::ByAge),
        // When this process ends, the second message is too young to be removed. When the next one starts, it may be too old.
        restart_ms: 2300,
        ..PLAIN
    },
    Workload {
        name: "drop-oldest",
        about: "a full topic removes its oldest segment for a new message, and no other",
        config: || full(true),
        before: Some(ALMOST_FULL),
        steps: &[
            Send(0, "PUB DURABLE d1*150\nPUB WRITTEN w1*150\n"),
            Send(1, "PUB DURABLE d2*150\n"),
            Quiet,
            Send(2, "READ 0 100\n"),
            Quiet,
            Has(&[2, 3, 4, 5, 6, 7, 8]),
        ],
        plan: retaining(Retention::DropOldest),
        ..PLAIN
    },
    Workload {
        name: "reject",
        about: "a full topic refuses messages and stores nothing of them, and a PURGE makes room",
        config: || full(false),
        plan: retaining(Retention::Reject),
        before: Some(ALMOST_FULL),
        steps: &[
            Send(0, "PUB DURABLE d1*150\nPUB DURABLE d2*150\n"),
            Send(1, "PUB WRITTEN w1*150\n"),
            Quiet,
            Send(0, "PURGE 2\n"),
            Effects(3),
            Send(0, "PUB DURABLE d3*150\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "total-capacity",
        about: "all topics together are full: one removes its oldest segment, the other refuses messages",
        config: full_together,
        before: Some(&[
            Send(0, "CREATE @t\n"),
            Quiet,
            Send(0, "PUB @t DURABLE m0*200\nPUB @t DURABLE m1*200\n"),
            Quiet,
            Send(BESIDE, "PUB @default DURABLE n0*200\nPUB @default DURABLE n1*200\n"),
            Quiet,
        ]),
        steps: &[
            Send(BESIDE, "PUB @default WRITTEN n2*200\n"),
            Quiet,
            Send(0, "PUB @t DURABLE d1*200\nREAD @t 0 100\n"),
            Quiet,
            Has(&[2]),
            Send(BESIDE, "PUB @default DURABLE n3*200\nPUB @default DURABLE n4*200\n"),
            Quiet,
            Send(0, "READ @t 0 100\n"),
            Quiet,
            Has(&[]),
        ],
        topic: "t",
        beside: Some("default"),
        plan: retaining(Retention::DropOldest),
        ..PLAIN
    },
    Workload {
        name: "delete",
        sector_bytes: 4096,
        about: "a group and a topic are deleted, and a topic of the same name is created",
        before: Some(&[
            Send(0, "CREATE @t\n"),
            Quiet,
            Send(0, "PUB @t DURABLE m0\n"),
            Quiet,
            Send(1, "FETCH 1\nACK 0\n"),
            Quiet,
        ]),
        steps: &[
            Send(1, "DELETE group\n"),
            Quiet,
            Send(0, "PUB @t WRITTEN w1\n"),
            Send(2, "DELETE @t\n"),
            Quiet,
            Send(2, "CREATE @t\n"),
            Quiet,
            Send(0, "PUB @t DURABLE d1\n"),
            Quiet,
        ],
        topic: "t",
        ..PLAIN
    },
    Workload {
        name: "queue",
        about: "two consumers of a work queue reserve, give back and confirm messages, and a lease ends",
        config: roomy,
        before: Some(&[Send(0, "PUB DURABLE m0\nPUB DURABLE m1\n"), Quiet, Send(1, "RESERVE jobs 1 0 100\n"), Quiet]),
        steps: &[
            Send(2, "RESERVE jobs 1 0 100\n"),
            Effects(1),
            Send(3, "!CONFIRM jobs 0\n"),
            Send(1, "CONFIRM jobs 0\n"),
            Effects(2),
            Send(0, "PUB WRITTEN w1\n"),
            Send(2, "RESERVE jobs 2 100 100\n"),
            Quiet,
            Ms(150),
            Quiet,
            Send(1, "RESERVE jobs 1 0 100\nABORT jobs 1 1000\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "journal",
        about: "the journal of a work queue begins new segments with a checkpoint, and the old ones are removed",
        config: rotating,
        sector_bytes: 4096,
        before: Some(&[
            Send(0, "PUB DURABLE m0\nPUB DURABLE m1\nPUB DURABLE m2\n"),
            Quiet,
            Send(1, "RESERVE jobs 2 0 1000\nCONFIRM jobs 0\n"),
            Send(1, AGAIN),
            Send(1, AGAIN),
            Quiet,
        ]),
        steps: &[
            Send(1, "ABORT jobs 1\nRESERVE jobs 1 0 1000\n"),
            Effects(3),
            Send(2, "RESERVE jobs 1 0 1000\nCONFIRM jobs 2\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "scheduled",
        about: "messages for later wait in the backlog while the journal begins a new segment, and one becomes due",
        config: rotating,
        sector_bytes: 4096,
        before: Some(&[
            Send(0, "PUB DURABLE m0\nPUB DURABLE later1\nPUB DURABLE m2\n"),
            Quiet,
            Send(1, "RESERVE jobs 2 0 1000\nCONFIRM jobs 0\n"),
            Send(1, "ABORT jobs 2\nRESERVE jobs 1 0 1000\nABORT jobs 2\nRESERVE jobs 1 0 1000\n"),
            Quiet,
        ]),
        steps: &[
            Send(0, "PUB DURABLE later3\n"),
            Quiet,
            Send(1, "ABORT jobs 2\nRESERVE jobs 2 0 1000\nCONFIRM jobs 2\n"),
            Quiet,
            Ms(LATER_MS as u64 + 1),
            Send(2, "RESERVE jobs 1 0 1000\nCONFIRM jobs 1\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "dead-letters",
        about: "a message becomes a dead letter that is forced before the queue is done with it",
        // A start forces three logs together here. A power loss before that leaves too many disks to try. Workloads with one log do that.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(LAST_DELIVERY),
        steps: &[Send(1, "ABORT jobs 0\n"), Quiet, Send(2, "RESERVE jobs 1 0 1000\nCONFIRM jobs 1\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "order-by-key",
        about: "a consumer waits for the next message of a key while the one before it is confirmed",
        // The checks confirm every message, so each recovery has many crashes of its own.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(&[
            Send(0, "OPEN by%20key\n"),
            Quiet,
            // Otherwise the next delivery would be the last, and come alone whatever its key is.
            Prepare("CONFIGURE by%20key max-deliveries=0\n"),
            Send(0, "PUB DURABLE a/0\nPUB DURABLE b/1\nPUB DURABLE a/2\nPUB DURABLE b/3\n"),
            Quiet,
            Send(1, "RESERVE by%20key 2 0 1000\n"),
            Quiet,
            Ms(20),
            Quiet,
        ]),
        steps: &[Send(2, "RESERVE by%20key 2 1000 1000\n"), Send(1, "CONFIRM by%20key 0\n"), Quiet, Ms(20), Quiet],
        ..PLAIN
    },
    Workload {
        name: "cancel",
        about: "a scheduled message is cancelled, and then one that the queue has not looked at",
        // The workload `scheduled` has the crashes of a recovery with a backlog.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(&[Send(0, "OPEN jobs\nPUB DURABLE m0\nPUB DURABLE later1\n"), Quiet, Ms(20), Quiet]),
        steps: &[
            Send(1, "CANCEL jobs 1\n"),
            Quiet,
            Send(0, "PUB DURABLE m2\nPUB DURABLE m3\n"),
            Quiet,
            Send(1, "CANCEL jobs 0\nCANCEL jobs 3\n"),
            Quiet,
        ],
        ..PLAIN
    },
    Workload {
        name: "configure",
        about: "the settings of a work queue are changed twice",
        // The file is replaced as for the settings of a topic, and their workloads have the crashes of a recovery.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(&[Send(0, "OPEN jobs\nPUB DURABLE m0\n"), Quiet, Ms(20), Quiet]),
        steps: &[Send(1, "CONFIGURE jobs 40000\n"), Quiet, Send(1, "CONFIGURE jobs 50000\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "reason",
        about: "a message is given back with a reason, and its dead letter has that",
        // As for `dead-letters`.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(LAST_DELIVERY),
        steps: &[Send(1, "ABORT jobs 0\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "expire",
        about: "a message that was never delivered is too old, and becomes one dead letter",
        // As for `dead-letters`.
        depth: 1,
        config: roomy,
        sector_bytes: 4096,
        before: Some(&[
            Prepare("CREATE @default.dead\n"),
            Send(0, "OPEN jobs\nEXPIRE jobs 10\nPUB DURABLE m0\n"),
            Quiet,
            Ms(20),
            Quiet,
        ]),
        steps: &[Send(1, "RESERVE jobs 1 0 1000\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "retry",
        about: "a dead letter is retried for one of two work queues, and the retry is repeated after the crash",
        // As for `dead-letters`.
        depth: 1,
        // Five logs have a slot that is not forced. If each could tear, there would be too many disks to try.
        profile: &EXT4,
        config: flushed_later,
        sector_bytes: 4096,
        before: Some(&[
            Prepare("CREATE @default.dead\nOPEN @default.dead redrive start\n"),
            Send(0, "OPEN jobs\nOPEN stream\nPUB DURABLE m0\n"),
            Quiet,
            Send(1, "RESERVE jobs 1 0 1000\nABORT jobs 0\nRESERVE stream 1 0 1000\nCONFIRM stream 0\n"),
            Quiet,
            Ms(20),
            Send(1, "RESERVE jobs 1 0 1000\nABORT jobs 0\n"),
            Quiet,
            Ms(40),
            Quiet,
        ]),
        steps: &[Send(1, "RETRY jobs\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "queue-delete",
        about: "a work queue is created, deleted, and created again",
        config: roomy,
        sector_bytes: 4096,
        before: Some(&[
            Send(0, "PUB DURABLE m0\nPUB DURABLE m1\nPUB DURABLE m2\n"),
            Quiet,
            Send(1, "RESERVE stream 2 0 1000\nCONFIRM stream 0\nCONFIRM stream 1\n"),
            Quiet,
            Ms(20),
            Quiet,
        ]),
        steps: &[Send(2, "DELETE stream\n"), Quiet, Send(1, "RESERVE stream 1 0 1000\nCONFIRM stream 0\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "packing",
        about: "a mostly confirmed segment is packed, and removed when its last message is confirmed",
        sector_bytes: 4096,
        config: packing,
        before: Some(STUCK),
        steps: PACKED,
        plan: retaining(Retention::Unconsumed),
        ..PLAIN
    },
    Workload {
        name: "packing-btrfs",
        about: "the same on btrfs, where a later removal or rename may survive and an earlier one be lost",
        profile: &BTRFS,
        sector_bytes: 4096,
        config: packing,
        before: Some(STUCK),
        steps: PACKED,
        plan: retaining(Retention::Unconsumed),
        ..PLAIN
    },
    Workload {
        name: "packing-fails",
        about: "each effect of packing fails in turn, also because the disk is full, and packing is tried again",
        depth: 1,
        sector_bytes: 4096,
        config: packing,
        before: Some(STUCK),
        steps: &[
            Send(1, "CONFIRM stream 0\nCONFIRM stream 2\n"),
            Quiet,
            Ms(1_500),
            Quiet,
            Send(0, "PUB DURABLE d1\n"),
            Quiet,
            Ms(31_000),
            Quiet,
            Send(0, "PUB DURABLE d2\n"),
            Quiet,
        ],
        plan: retaining(Retention::Unconsumed),
        fails: FailureSelection::Packing,
        ..PLAIN
    },
    Workload {
        name: "first-start",
        about: "an empty directory becomes a data directory",
        sector_bytes: 4096,
        before: None,
        steps: &[Quiet, Send(0, "PUB DURABLE m0\n"), Quiet],
        ..PLAIN
    },
    Workload {
        name: "failed-force",
        about: "each force fails once in each way, and the next process does not rely on the page cache",
        before: Some(&[Send(0, "PUB DURABLE m0*320\n"), Quiet]),
        steps: &[
            Send(0, "PUB WRITTEN w1\n"),
            Quiet,
            Send(1, "PUB DURABLE m1*100\n"),
            Quiet,
            Send(1, "FETCH 1\nACK 0\n"),
            Quiet,
            Send(1, "PUB DURABLE m2*60\n"),
            Quiet,
        ],
        fails: FailureSelection::Forces,
        ..PLAIN
    },
    Workload {
        name: "shared-force",
        about: "two topics and a group share forces, and a record also covers what was only written",
        steps: &[
            Send(2, "FETCH 9\n"),
            Quiet,
            Send(2, "ACK 1\n"),
            Send(BESIDE, "PUB @b WRITTEN w1\n"),
            Send(0, "PUB DURABLE d1\n"),
            Effects(2),
            Send(BESIDE, "PUB @b DURABLE d2\n"),
            Send(3, "READ 0 100\n"),
            Quiet,
            Send(3, "READ 0 100\n"),
            Quiet,
        ],
        ..SHARED
    },
    Workload {
        name: "checkpoint",
        about: "a checkpoint frees the commit log while more comes, and a SEEK waits for it",
        config: checkpointing,
        steps: &[
            Send(2, "FETCH 9\nACK 2\n"),
            Send(0, "TX PUB DURABLE d1*150\n"),
            Effects(4),
            Send(BESIDE, "PUB @b DURABLE d2\n"),
            Send(2, "SEEK 1\n"),
            Quiet,
        ],
        ..SHARED
    },
    Workload {
        name: "shared-force-fails",
        about: "each force of a round and of the checkpoint of a stop fails",
        depth: 1,
        steps: &[Send(2, "FETCH 9\nACK 2\n"), Send(0, "TX PUB DURABLE t1; PUB @b DURABLE t2\n"), Quiet, Stop, Quiet],
        fails: FailureSelection::Forces,
        ..SHARED
    },
    Workload {
        name: "first-transaction",
        about: "the first transaction creates the commit log and the file of its group",
        before: Some(&[Send(0, "PUB DURABLE m0\n"), Quiet, Stop, Quiet, Reboot, Quiet]),
        steps: &[Send(2, "FETCH 9\n"), Quiet, Send(2, "TX PUB DURABLE t1; ACK 0\n"), Quiet],
        beside: None,
        depth: 1,
        ..SHARED
    },
    Workload {
        name: "transaction",
        about: "a transaction publishes to two topics, acknowledges and confirms: all or nothing",
        before: Some(&[
            Send(BESIDE, "CREATE @b\n"),
            Send(0, "TX PUB DURABLE m0\nPUB DURABLE m1\n"),
            Quiet,
            Send(2, "FETCH 9\nACK 0\nRESERVE jobs 1 0 1000000\n"),
            Quiet,
            Stop,
            Quiet,
            Reboot,
            Quiet,
            Send(2, "FETCH 9\nRESERVE jobs 1 0 1000000\n"),
            Quiet,
        ]),
        steps: &[
            Send(2, "TX PUB DURABLE t1; PUB @b DURABLE t2; CONFIRM jobs 0; ACK 1\n"),
            Send(0, "PUB WRITTEN w1\n"),
            Quiet,
        ],
        depth: 1,
        ..SHARED
    },
    Workload {
        name: "transaction-recovery",
        about: "a transaction in two topics, with the crashes of its recovery",
        profile: &POSIX,
        steps: &[Send(0, "TX PUB DURABLE t1; PUB @b DURABLE t2\n"), Quiet],
        ..SHARED
    },
    Workload {
        name: "transaction-behind-much",
        about: "a transaction waits until a topic has forced what is too large for its record",
        config: carrying_little,
        steps: &[Send(0, "PUB ACCEPTED a1*200\nTX PUB DURABLE t1; PUB @b DURABLE t2\nPUB DURABLE d1*100\n"), Quiet],
        depth: 1,
        ..SHARED
    },
    Workload {
        name: "transaction-padded",
        about: "transactions and shared forces on a device that tears the sector that it writes",
        profile: &POSIX_TORN,
        config: sharing_padded,
        steps: &[Send(0, "PUB DURABLE d1\nTX PUB DURABLE t1; PUB DURABLE t2\n"), Quiet],
        depth: 1,
        ..SHARED
    },
    Workload {
        name: "rot",
        about: "a bit of each byte flips after a crash, and that is detected or does no harm",
        depth: 1,
        steps: &[
            Send(0, "PUB DURABLE m1\n"),
            Quiet,
            Send(0, "PUB DURABLE m2\n"),
            Quiet,
            Send(1, "FETCH 3\nACK 0\n"),
            Quiet,
            Send(0, "PUB DURABLE m3\n"),
            Quiet,
            Send(0, "PUB ACCEPTED a1\n"),
            Quiet,
        ],
        rots: true,
        ..PLAIN
    },
    Workload {
        name: "merging",
        about: "three packed segments are merged, and their runs are joined",
        depth: 1,
        sector_bytes: 4096,
        config: merging,
        before: Some(THINNED),
        steps: &[Ms(1_500), Quiet],
        plan: retaining(Retention::Unconsumed),
        ..PLAIN
    },
    Workload {
        name: "compaction",
        about: "a replaced and a deleted value are removed, and later the tombstone",
        depth: 1,
        config: compacting,
        plan: TopicPlan { compacts: true, ..KEEPS_ALL },
        before: Some(&[
            Kafka("PUB DURABLE deleted/*150"),
            Kafka("PUB DURABLE replaced/*150"),
            Kafka("PUB DURABLE replaced/*150"),
            Ms(20),
        ]),
        steps: &[
            Kafka("PUB DURABLE deleted/null"),
            Kafka("PUB DURABLE kept/*150"),
            Kafka("PUB DURABLE active/*150"),
            Ms(COMPACTED_MS),
            Has(&[2, 4, 5]),
        ],
        ..PLAIN
    },
    Workload {
        name: "first-compressed",
        about: "the first compressed batch adds a feature to the format, and is stored whole or not at all",
        depth: 1,
        before: Some(&[Kafka("PUB DURABLE a/*150"), Ms(20)]),
        steps: &[Kafka("LZ4 b/*150 c/*150 d/*150"), Kafka("LZ4 e/*150 f/*150")],
        ..PLAIN
    },
    Workload {
        name: "split-batch",
        about: "compaction removes a value from the middle of a compressed batch",
        depth: 1,
        config: compacting,
        plan: TopicPlan { compacts: true, ..KEEPS_ALL },
        before: Some(&[
            Kafka("LZ4 a/*150 b/*150 replaced/*150 c/*150"),
            Kafka("PUB DURABLE replaced/*150"),
            Kafka("PUB DURABLE d/*150"),
            Ms(20),
        ]),
        steps: &[Kafka("PUB DURABLE e/*150"), Ms(COMPACTED_MS), Has(&[0, 1, 3, 4, 5, 6])],
        ..PLAIN
    },
    Workload {
        name: "kafka-first-commit",
        about: "the first commit of a Kafka group creates the topic of the commits",
        depth: 1,
        sector_bytes: 4096,
        before: Some(&[Kafka("PUB DURABLE a/*150"), Ms(20)]),
        steps: &[Kafka("COMMIT assigned 1")],
        ..PLAIN
    },
    Workload {
        name: "kafka-commits",
        about: "a Kafka group commits forwards and back, another is deleted, and the commits are compacted",
        profile: &EXT4,
        depth: 1,
        before: Some(&[
            Send(BESIDE, "CREATE @b\n"),
            Quiet,
            Kafka("PUB DURABLE a\nPUB DURABLE b\nCOMMIT members 1\nCOMMIT @b assigned 0"),
            Kafka("COMMIT assigned 1\nCOMMIT assigned 0\nCOMMIT members 2"),
            Kafka("COMMIT assigned 2\nCOMMIT assigned 0"),
            Ms(20),
        ]),
        steps: &[
            Kafka("COMMIT assigned 1\nUNSUBSCRIBE members\nCOMMIT assigned 2\nCOMMIT assigned 0"),
            Ms(COMPACTED_MS),
        ],
        beside: Some("b"),
        ..PLAIN
    },
    Workload {
        name: "create-partitions",
        about: "a topic with two partitions is created",
        depth: 1,
        profile: &EXT4,
        sector_bytes: 4096,
        before: Some(&[Quiet]),
        steps: &[Send(0, "CREATE\n"), Quiet],
        topic: "t",
        plan: TWO_PARTITIONS,
        ..PLAIN
    },
    Workload {
        name: "grow-partitions",
        about: "a topic gets a second partition, with its work queue and its group",
        depth: 1,
        profile: &EXT4,
        sector_bytes: 4096,
        before: Some(&[
            Send(0, "CREATE\n"),
            Quiet,
            Send(0, "PUB DURABLE a\nOPEN stream\n"),
            Quiet,
            Send(0, "SEEK 1\n"),
            Quiet,
            Reboot,
            Quiet,
        ]),
        steps: &[Send(0, "GROW 2\n"), Quiet],
        topic: "t",
        ..PLAIN
    },
    Workload {
        name: "delete-partitions",
        about: "a topic with two partitions is deleted",
        depth: 1,
        profile: &EXT4,
        sector_bytes: 4096,
        before: Some(&[Send(0, "CREATE\n"), Quiet, Send(0, "PUB @t#1 DURABLE a\n"), Quiet, Reboot, Quiet]),
        steps: &[Send(0, "DELETE\n"), Quiet],
        topic: "t",
        plan: TWO_PARTITIONS,
        ..PLAIN
    },
    Workload {
        name: "kafka-txn-commit",
        about: "a Kafka transaction commits records in two partitions and an offset: all or nothing",
        steps: &[Kafka("TXN group\nTXN offset\nTXN commit")],
        ..IN_TRANSACTION
    },
    Workload {
        name: "kafka-txn-full",
        about: "on a full disk a Kafka transaction commits in two steps: first its outcome, then its markers",
        before: Some(&[
            Send(0, "CREATE\n"),
            Quiet,
            Kafka("TXN init"),
            Kafka(TWO_RECORDS),
            Kafka("TXN group\nTXN offset"),
            Stop,
            Quiet,
            Reboot,
            Quiet,
            WorkloadStep::WithoutRoom("!CONFIG 100000"),
        ]),
        steps: &[Kafka("TXN commit")],
        ..IN_TRANSACTION
    },
    Workload {
        name: "kafka-txn-fence",
        about: "a new producer aborts the open Kafka transaction of its id, and begins its own",
        steps: &[Kafka("TXN init\nTXN add")],
        ..IN_TRANSACTION
    },
    Workload {
        name: "kafka-txn-begin",
        about: "a Kafka transaction begins and gets its records, and commits each once after any crash",
        before: Some(&[Send(0, "CREATE\n"), Quiet, Kafka("TXN init"), Stop, Quiet, Reboot, Quiet]),
        steps: &[Kafka(TWO_RECORDS), Kafka("TXN group")],
        ..IN_TRANSACTION
    },
];
