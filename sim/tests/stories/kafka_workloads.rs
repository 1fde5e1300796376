//! The exhaustive mode finds planted bugs of compaction, compressed batches, and Kafka's commits and transactions.

use plimsoll_core::config::Config;
use plimsoll_core::planted::Planted;
use plimsoll_sim::enumerate::{Settings, enumerate, workloads_v2};

#[test]
fn each_workload_finds_its_planted_bugs() {
    for (bug, name, promise) in [
        (Planted::KafkaTombstoneGoesFirst, "compaction", "P6"),
        (Planted::KafkaLastValueRemoved, "compaction", "P6"),
        (Planted::RenameBeforePackForce, "compaction", "P8"),
        (Planted::KafkaCommitAnsweredEarly, "kafka-first-commit", "P5"),
        (Planted::KafkaCommitAnsweredEarly, "kafka-commits", "P5"),
        (Planted::RenameBeforePackForce, "kafka-commits", "P8"),
        (Planted::KafkaBatchBeforeFeature, "first-compressed", "P1"),
        (Planted::RenameBeforePackForce, "split-batch", "P8"),
        (Planted::TxnCommitAnsweredEarly, "kafka-txn-commit", "P24"),
        (Planted::TxnOffsetsLost, "kafka-txn-commit", "P24"),
        (Planted::TxnStartForgetsCommit, "kafka-txn-full", "P24"),
        (Planted::TxnMarkerMissing, "kafka-txn-fence", "P24"),
        (Planted::TxnRecordsLostAtStart, "kafka-txn-begin", "P24"),
    ] {
        let workload = workloads_v2().find(|workload| workload.name == name).unwrap();
        let settings = Settings { depth: Some(1), threads: 1, states_max: 100_000, first_only: true };
        let plant = |config: &mut Config| config.planted = Some(bug);
        let broken = enumerate(workload, &settings, &plant, &|_| {}).unwrap().broken;
        let broken = broken.unwrap_or_else(|| panic!("{bug:?} was not found by {name}"));
        println!("{bug:?} in {name}: {}", broken.what);
        assert_eq!(broken.promise, promise);
    }
}
