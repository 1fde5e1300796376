//! Known bugs that are planted in the broker. The exhaustive mode must find each one and name the broken promise, and
//! the path that it reports must lead to the bug again.

#[path = "negative_controls/directed.rs"]
mod directed;
#[path = "negative_controls/queues.rs"]
mod queues;
#[path = "negative_controls/single_fault.rs"]
mod single_fault;
#[path = "negative_controls/transactions.rs"]
mod transactions;
mod witnesses;

use plimsoll_core::config::Config;
use plimsoll_core::planted::Planted;
use plimsoll_sim::batch;
use plimsoll_sim::enumerate::{Settings, WORKLOADS, enumerate, replay};
use plimsoll_sim::mutant::Mutant;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The planted bug, the workload that shows it, the number of crashes that this takes, and the promise that is broken
/// first.
const CONTROLS: [(Planted, &str, usize, &str); 61] = [
    (Planted::AcknowledgeBeforeForce, "levels", 1, "P3"),
    (Planted::LengthOnlyRecovery, "ahead", 1, "P8"),
    (Planted::NoByteSearch, "rot", 1, "P1"),
    (Planted::TruncateWithoutEvidence, "rot", 1, "P1"),
    (Planted::NoDirectoryForceAtRoll, "roll", 1, "P3"),
    (Planted::RenameBeforeForce, "acks", 1, "P5"),
    (Planted::NoTailCopy, "failed-force", 2, "P4"),
    (Planted::ResetUnreadableOffset, "rot", 1, "P5"),
    (Planted::ReadPastLine, "levels", 1, "P4"),
    (Planted::ReplyBeforeCompletion, "levels", 1, "P3"),
    (Planted::SlotBeforeForce, "levels", 1, "P8"),
    (Planted::ForceWrongFile, "levels", 1, "P3"),
    (Planted::ForceCoversLater, "levels", 1, "P3"),
    (Planted::EvidenceOffByOne, "levels", 1, "P8"),
    (Planted::NoDirectoryForceAtAck, "acks", 1, "P5"),
    (Planted::TailInPlace, "levels", 2, "P9"),
    (Planted::RunningSlotFirst, "anchors", 2, "P8"),
    (Planted::NoGroupRewrite, "failed-force", 2, "P6"),
    (Planted::BatchInTwoFrames, "atomic-batch", 1, "P12"),
    (Planted::WindowForgotten, "repeats", 1, "P16"),
    (Planted::NoDirectoryForceAtAlter, "settings", 1, "P3"),
    (Planted::NoSettingsRewrite, "settings-failed-force", 2, "P3"),
    (Planted::PolicyTakesOneMore, "retain-age", 1, "P12"),
    (Planted::CapacityDrops, "reject", 1, "P12"),
    (Planted::CapacityDrops, "total-capacity", 1, "P12"),
    (Planted::RenewedNameBelieved, "purge-failed-force", 1, "P12"),
    (Planted::DeletedInPlace, "delete", 1, "P12"),
    (Planted::ConfirmBeforeForce, "queue", 1, "P15"),
    (Planted::LeaseWithoutOwner, "queue", 1, "P15"),
    (Planted::DeliveriesForgotten, "queue", 1, "P15"),
    (Planted::RemovalBeforeCheckpoint, "journal", 1, "P15"),
    (Planted::ConfirmBeforeBurial, "dead-letters", 1, "P6"),
    (Planted::RenameBeforePackForce, "packing", 1, "P8"),
    (Planted::CommitLogBehindParts, "transaction", 1, "P21"),
    (Planted::CommitLogFreedBeforeForce, "checkpoint", 1, "P1"),
    (Planted::JobKeyFreedBeforeForce, "order-by-key", 1, "P15"),
    (Planted::JobKeyForgotten, "order-by-key", 1, "P15"),
    (Planted::JobCancelledBeforeForce, "cancel", 1, "P15"),
    (Planted::JobSettingsNotStored, "configure", 1, "P3"),
    (Planted::NoDirectoryForceAtAlter, "configure", 1, "P3"),
    (Planted::MergeRemovesNewestFirst, "merging", 1, "P12"),
    (Planted::JobReasonForgotten, "reason", 1, "P15"),
    (Planted::JobExpiresUnrecorded, "expire", 1, "P16"),
    (Planted::JobRetryNotForced, "retry", 1, "P6"),
    (Planted::JobRetriedEverywhere, "retry", 1, "P15"),
    (Planted::KafkaTombstoneGoesFirst, "compaction", 1, "P20"),
    (Planted::KafkaLastValueRemoved, "compaction", 1, "P12"),
    (Planted::RenameBeforePackForce, "compaction", 1, "P12"),
    (Planted::KafkaCommitAnsweredEarly, "kafka-first-commit", 1, "P5"),
    (Planted::KafkaCommitAnsweredEarly, "kafka-commits", 1, "P5"),
    (Planted::RenameBeforePackForce, "kafka-commits", 1, "P5"),
    (Planted::KafkaBatchBeforeFeature, "first-compressed", 1, "P1"),
    (Planted::RenameBeforePackForce, "split-batch", 1, "P12"),
    (Planted::TxnCommitAnsweredEarly, "kafka-txn-commit", 1, "P24"),
    (Planted::TxnOffsetsLost, "kafka-txn-commit", 1, "P5"),
    (Planted::TxnStartForgetsCommit, "kafka-txn-full", 1, "P24"),
    (Planted::TxnMarkerMissing, "kafka-txn-fence", 1, "P24"),
    (Planted::TxnRecordsLostAtStart, "kafka-txn-begin", 1, "P24"),
    (Planted::PastPendingPartitionStays, "create-partitions", 1, "P9"),
    (Planted::PastPendingPartitionStays, "grow-partitions", 1, "P9"),
    (Planted::PastFirstPartitionGoesLast, "delete-partitions", 1, "P8"),
];

#[test]
fn every_control_is_found_and_can_be_replayed() {
    let mut wrong = Vec::new();
    for (bug, name, depth, promise) in CONTROLS {
        let workload = WORKLOADS.iter().find(|workload| workload.name == name).unwrap();
        let settings = Settings { depth: Some(depth), threads: 1, states_max: 100_000, first_only: true };
        let plant = move |config: &mut Config| config.planted = Some(bug);
        let findings = enumerate(workload, &settings, &plant, &|_| {}).unwrap();
        let Some(broken) = findings.broken.as_ref().filter(|broken| broken.promise == promise) else {
            wrong.push(format!("{bug:?} in {name}: {:?}", findings.broken.map(|it| (it.promise, it.what))));
            continue;
        };
        assert_eq!(broken.story.len(), broken.path.len());
        if broken.path.is_empty() {
            // This bug needs no crash, so it has no path.
            continue;
        }
        let mut told = Vec::new();
        let again = replay(workload, &broken.path.join("/"), &plant, &mut |line| told.push(line)).unwrap();
        let again = again.unwrap_or_else(|| panic!("{bug:?}: {} leads nowhere", broken.path.join("/")));
        assert_eq!((again.promise, &again.what), (broken.promise, &broken.what), "{bug:?}");
        // Without the bug, the same path must do no harm.
        let mended = replay(workload, &broken.path.join("/"), &|_| {}, &mut |_| {});
        assert!(!matches!(mended, Ok(Some(_))), "{bug:?}: {mended:?}");
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn every_witness_fails_with_its_bug() {
    let mut useless = Vec::new();
    for (name, tape) in witnesses::all() {
        let bug = Mutant::named(&name).unwrap_or_else(|| panic!("there is no bug {name}"));
        let verdict = batch::replay(&tape, Some(bug), false).verdict;
        let heading = format!("{} after step", verdict.promise());
        if !tape.comments.iter().any(|line| line.starts_with(&heading)) {
            useless.push(format!("{name}: {verdict:?}"));
        }
    }
    assert!(useless.is_empty(), "{useless:#?}");
}

/// A bug without a tape has another witness that needs no search: a workload of the exhaustive mode, or a story.
#[test]
fn every_bug_has_a_witness() {
    let tapes: Vec<String> = witnesses::all().into_iter().map(|(name, _)| name).collect();
    let stories = [
        include_str!("negative_controls/transactions.rs"),
        include_str!("stories/main.rs"),
        include_str!("stories/commit_log.rs"),
        include_str!("stories/merging.rs"),
    ];
    let mut missing = Vec::new();
    for (bug, _) in Planted::ALL {
        let has_workload = CONTROLS.iter().any(|(other, ..)| *other == bug);
        let mentions = [format!("Planted::{bug:?}"), format!(" {bug:?} => ")];
        let has_story = directed::STORIES.iter().any(|(other, _)| *other == bug)
            || single_fault::CASES.iter().any(|(other, _)| *other == bug)
            || stories.iter().any(|source| mentions.iter().any(|mention| source.contains(mention)));
        if !has_workload && !has_story {
            missing.push(Mutant::Planted(bug).name());
        }
    }
    // This one shows only when two runs are compared, and any seed does that.
    missing.extend(Mutant::all().filter(|mutant| *mutant != Mutant::OutsideEntropy).map(Mutant::name));
    missing.retain(|name| !tapes.contains(name));
    assert_eq!(missing, Vec::<String>::new(), "make them with `plimsoll-sim hunt`");
}
