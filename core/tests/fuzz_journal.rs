//! Fuzz target for the operations of a work queue's journal. `cargo test` runs it as a plain test. `cargo bolero test
//! -p plimsoll-core fuzz_journal` runs the fuzzer.

use crate::seeded;
use plimsoll_core::format::journal::{JournalOperation, JournalState, PendingMessage};

/// Reads any bytes as operations of a journal. Either they are no operation, or the operation encodes to the same
/// bytes. A checkpoint of the final state must give the same state again.
#[test]
fn fuzz_journal() {
    seeded::check!(20).with_type::<Vec<(u8, Vec<u8>)>>().for_each(|frames| {
        let mut state = JournalState::default();
        for (kind, rest) in frames {
            let bytes = [&[kind % 7], &rest[..]].concat();
            let Some(operation) = JournalOperation::parse(&bytes) else {
                assert_eq!(state.clone().apply(&bytes, 0), None);
                continue;
            };
            assert_eq!(operation.encode(), bytes, "{operation:?}");
            // No broker writes such an operation. It is refused, and the state after it is undefined.
            if state.apply(&bytes, 0).is_none() {
                return;
            }
            assert!(state.pending.keys().all(|offset| *offset < state.next));
        }
        let mut again = JournalState::default();
        let pending: Vec<(u64, PendingMessage)> = state.pending.iter().map(|(offset, kept)| (*offset, *kept)).collect();
        let checkpoint = JournalOperation::Checkpoint { next: state.next, sequence: state.sequence, pending };
        assert_eq!(again.apply(&checkpoint.encode(), 0), Some(()));
        assert_eq!(again, state);
    });
}
