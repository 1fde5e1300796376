//! The simulated world as a test: a fixed set of seeds, the tape of every bug that was found so far, and planted bugs
//! that must be found.

use plimsoll_sim::batch::{self, Batch};
use plimsoll_sim::mutant::Mutant;
use plimsoll_sim::tape::Tape;
use plimsoll_sim::verdict::Verdict;
use std::fs;
use std::path::Path;

#[test]
fn the_tapes_of_all_bugs_found_so_far_are_clean() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/tapes");
    let mut tapes = 0;
    for entry in fs::read_dir(dir).expect("the directory of tapes") {
        let path = entry.expect("an entry").path();
        let tape = Tape::parse(&fs::read_to_string(&path).expect("a file")).expect("a tape");
        let finished = batch::replay(&tape, None, false);
        assert_eq!(finished.verdict, Verdict::Clean, "{}", path.display());
        tapes += 1;
    }
    assert!(tapes >= 15, "tapes are missing");
}

/// P17. All other tests of the simulator depend on it.
#[test]
fn a_seed_gives_the_same_run_on_any_number_of_threads() {
    let run = |threads| {
        let mut hashes = Vec::new();
        let batch = Batch { first: 0, count: 24, threads, twice: false, mutant: None };
        batch::run(&batch, &mut |result| {
            assert!(result.is_clean(), "seed {}: {}", result.seed, result.verdict.words());
            hashes.push(result.hash);
            true
        });
        hashes
    };
    let hashes = run(1);
    assert_eq!(hashes.len(), 24);
    assert_eq!(run(3), hashes);
}

#[test]
fn a_tape_gives_the_run_that_it_was_recorded_from() {
    for seed in 100..108 {
        let recorded = batch::record_seed(seed, None);
        let tape = Tape::parse(&recorded.tape.to_string()).expect("a tape");
        let replayed = batch::replay(&tape, None, false);
        assert_eq!((replayed.hash, &replayed.verdict), (recorded.hash, &recorded.verdict), "seed {seed}");
        assert_eq!(replayed.unmet, Vec::<String>::new(), "seed {seed}");
    }
}

#[test]
fn p17_a_second_run_shows_outside_entropy() {
    assert!((0..300).any(|seed| batch::run_seed(seed, Some(Mutant::OutsideEntropy), true).differs.is_some()));
}

#[test]
fn an_equivalent_mutant_breaks_no_promise() {
    for (mutant, _) in Mutant::EQUIVALENTS {
        let caught = (0..10).find(|seed| !batch::run_seed(*seed, Some(mutant), true).is_clean());
        assert_eq!(caught, None, "{} breaks a promise", mutant.name());
    }
}

#[test]
fn a_failing_tape_can_be_shrunk_to_a_few_decisions() {
    let mutant = Some(Mutant::DropForceDirOfLog);
    let mut lengths = Vec::new();
    for seed in (0..100).filter(|seed| !batch::run_seed(*seed, mutant, false).is_clean()).take(3) {
        let whole = batch::record_seed(seed, mutant);
        let promise = whole.verdict.promise();
        let shrunk = plimsoll_sim::shrink::shrink(&whole.tape, mutant, promise, 3000);
        assert_eq!(batch::replay(&shrunk.tape, mutant, false).verdict.promise(), promise);
        lengths.push(shrunk.tape.lines.len());
    }
    // Shrinking finds a local minimum, so the median counts.
    lengths.sort_unstable();
    assert!(lengths.len() == 3 && lengths[1] <= 12, "{lengths:?}");
}
