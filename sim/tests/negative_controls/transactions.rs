//! The world finds the planted bugs of Kafka's transactions. Most have a short tape, which is written here by actions.

use plimsoll_core::planted::Planted;
use plimsoll_sim::batch;
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::tape::Tape;
use plimsoll_sim::verdict::Verdict;

/// The first step of a producer gets its id, and each later one sends a batch.
const INIT: &str = "incident: a producer goes on";
const PRODUCE: &str = INIT;
const OFFSET: &str = "incident: a producer goes on; step: offset";
const COMMIT: &str = "incident: a producer goes on; step: commit";
const ABORT: &str = "incident: a producer goes on; step: abort";
const READ: &str = "request: read; client: kafka-2";
/// Three of them close a segment.
const FILL: &str = "request: publish; key: abc; bytes: 200; pause: Milliseconds(60)";
const KILL: &str = "incident: kill";

/// The bug, the promise that is broken first, and the decisions of each action or of the plan.
const TAPES: &[(Planted, &str, &[&str])] = &[
    (Planted::TxnLateEndAccepted, "P24", &["incident: a late end"]),
    (Planted::TxnLateBatchAccepted, "P24", &["incident: a late batch"]),
    (Planted::TxnZombieAccepted, "P24", &[INIT, "incident: a producer goes on; client: 1; takes any id: yes", PRODUCE]),
    (Planted::TxnAbortedRead, "P24", &[INIT, PRODUCE, ABORT, READ]),
    (Planted::TxnOpenRead, "P24", &[INIT, PRODUCE, "request: read; client: redis-1"]),
    (Planted::TxnStableOffByOne, "P24", &[INIT, PRODUCE, READ]),
    (
        Planted::TxnStableBeforeMarker,
        "P24",
        &[
            "plan, segment bytes: 2048",
            INIT,
            PRODUCE,
            READ,
            "request: transact in Kafka; step: commit; pause: WithoutForces",
            "request: read; pause: WithoutForces",
        ],
    ),
    (Planted::TxnRecordsLostAtStart, "P24", &[INIT, PRODUCE, KILL, OFFSET, COMMIT]),
    (
        Planted::TxnRestoreFencesNobody,
        "P24",
        &[INIT, PRODUCE, "incident: backup", PRODUCE, "incident: restore", COMMIT],
    ),
    (
        Planted::TxnPurgedRecordsCommit,
        "P24",
        &[INIT, PRODUCE, "request: purge; offset: end; pause: Milliseconds(60)", COMMIT],
    ),
    (Planted::TxnOffsetsLost, "P5", &[INIT, PRODUCE, OFFSET, COMMIT]),
    (
        Planted::TxnPendingOffsetsIgnored,
        "P24",
        &[INIT, OFFSET, "request: look at commits; requires stable offsets: yes"],
    ),
    (Planted::TxnCommitAnsweredEarly, "P24", &[INIT, PRODUCE, COMMIT]),
    (
        Planted::TxnMarkerMissing,
        "P24",
        &["plan, topic 0, partitions: 2", INIT, PRODUCE, "incident: a producer goes on; partition: 1", COMMIT],
    ),
    (Planted::TxnNeverTimesOut, "P22", &["incident: a producer goes on; timeout ms: 3000", PRODUCE]),
    (Planted::TxnZeroOffset, "P2", &[INIT, PRODUCE, PRODUCE]),
    (
        Planted::TxnCompactionCommitsAborted,
        "P24",
        &["plan, topic 0, compacts: yes", "plan, topic 0, compact max lag ms: 500", INIT, PRODUCE, ABORT, FILL, FILL],
    ),
    (Planted::TxnAbortsForgotten, "P24", &[INIT, PRODUCE, ABORT, FILL, FILL, FILL, KILL, READ]),
    (Planted::TxnRepairCommitsAborted, "P24", &[INIT, PRODUCE, ABORT, "incident: damage; percent into it: 90"]),
    (Planted::TxnEndNeedsRoom, "P22", &["plan, space ahead: 512", "incident: an end on a full disk; publishes: 10"]),
    (
        Planted::TxnAnsweredBeforeCopies,
        "P18",
        &["plan, directories: 2", INIT, PRODUCE, "request: transact in Kafka; step: commit; pause: PrimaryOnly"],
    ),
];

fn tape_of(actions: &[&str]) -> Tape {
    let mut text = String::from("# plimsoll-sim tape 2\n");
    for (number, action) in (1..).zip(actions) {
        let scope = if action.starts_with("plan, ") { String::new() } else { format!("action {number}, ") };
        for decision in action.split("; ") {
            text += &format!("{scope}{decision}\n");
        }
    }
    Tape::parse(&text).unwrap()
}

#[test]
fn p24_each_tape_fails_only_with_its_bug() {
    for (bug, promise, actions) in TAPES {
        let tape = tape_of(actions);
        let clean = batch::replay(&tape, None, false);
        assert_eq!((clean.verdict, clean.unmet), (Verdict::Clean, Vec::new()), "without {bug:?}:\n{tape}");
        let verdict = batch::replay(&tape, Some(Mutant::Planted(*bug)), false).verdict;
        assert_eq!(verdict.promise(), *promise, "{bug:?}: {verdict:?}\n{tape}");
    }
}
