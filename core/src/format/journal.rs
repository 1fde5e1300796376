//! The operations of a work queue, as its journal stores them. The journal is a log like that of a topic, in a
//! directory of its own, with one frame for each operation. docs/file-format.md describes the bytes.
//! `partition/queue/ledger/` has the state of a running work queue.
//!
//! - A reservation is written before the message is delivered, but it is not forced. So after a process crash every
//!   delivery is counted. After a power loss the counts can be too low.
//! - A confirmation is forced before it is answered (P15). So a confirmed message stays confirmed.
//! - A checkpoint repeats the complete state. The operations before it are no longer needed.

use super::frame::LogId;
use super::kept_lease::KeptLease;
pub use super::offset_run::OffsetRun;
use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Range;

/// As the time of an [`JournalOperation::Abort`]: the last delivery does not count. An earlier release counts it all the same,
/// and takes this for a time long ago, or for a lease of no length.
pub const NOT_BEGUN: i64 = i64::MIN;

/// Why a message became a dead letter: what happened after its last delivery.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u8)]
pub enum Reason {
    /// The consumer gave the message back.
    Aborted = 1,
    /// The lease expired.
    Expired = 2,
    /// The connection of the consumer was lost.
    Disconnected = 3,
    /// The broker was restarted while the message was reserved.
    Restarted = 4,
    /// An operator took the message away from its consumer.
    Stolen = 5,
    /// The message has waited for longer than the queue's `expire-ms`.
    TooOld = 6,
}

impl Reason {
    const ALL: [(Reason, &'static str); 6] = [
        (Reason::Aborted, "aborted"),
        (Reason::Expired, "expired"),
        (Reason::Disconnected, "disconnected"),
        (Reason::Restarted, "restarted"),
        (Reason::Stolen, "stolen"),
        (Reason::TooOld, "too-old"),
    ];

    /// The word in a dead letter's header.
    pub fn as_str(self) -> &'static str {
        Reason::ALL[self as usize - 1].1
    }

    fn from_byte(byte: u8) -> Option<Reason> {
        Reason::ALL.into_iter().map(|(reason, _)| reason).find(|reason| *reason as u8 == byte)
    }
}

/// The producer id of the dead letters of the queue with this journal.
pub(crate) fn letters_producer(journal: &LogId) -> u64 {
    u64::from_be_bytes(*journal.first_chunk().expect("it has 16 bytes"))
}

/// Says that a message must become a dead letter. However often it is published there, it always has this sequence, so
/// it is stored only once.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct PendingDeadLetter {
    /// Together with the first eight bytes of the journal's log id, this is the publish id of the dead letter (P16).
    pub sequence: u32,
    /// What happened after its last delivery.
    pub reason: Reason,
}

/// The state of an unconfirmed message, as far as it survives a restart.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct PendingMessage {
    /// How often it was delivered.
    pub deliveries: u32,
    /// It is not delivered again before this time: milliseconds since 1970, wall clock. 0: at once.
    /// Negative: it is a [`KeptLease`].
    pub due_ms: i64,
    /// How long `due_ms` was ahead when it was recorded, in milliseconds. This follows from the timestamp of the frame,
    /// so it is 0 in an [`JournalOperation`].
    pub delay_ms: u64,
    /// Set if the message must become a dead letter.
    pub dying: Option<PendingDeadLetter>,
}

/// The content of one frame of a journal.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum JournalOperation {
    /// These messages were delivered once more.
    Reserve(Vec<OffsetRun>),
    /// These messages were confirmed, or are no longer in the log.
    Confirm(Vec<OffsetRun>),
    /// A message was given back.
    Abort {
        /// The message.
        offset: u64,
        /// When it may be delivered again, in milliseconds since 1970.
        due_ms: i64,
    },
    /// A message must become a dead letter.
    Dying {
        /// The message.
        offset: u64,
        /// Its sequence as a dead letter, and the reason.
        dying: PendingDeadLetter,
    },
    /// The complete state. The operations before it are no longer needed.
    Checkpoint {
        /// No message from this offset on was ever delivered.
        next: u64,
        /// The sequence of the next dead letter.
        sequence: u32,
        /// All unconfirmed messages below `next`, in the order of their offsets.
        pending: Vec<(u64, PendingMessage)>,
    },
}

/// The state that the journal's operations add up to.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct JournalState {
    /// No message from this offset on was ever reserved. All messages below it were durable in the topic, because only
    /// durable messages are delivered (P4).
    pub next: u64,
    /// All unconfirmed messages below `next`.
    pub pending: BTreeMap<u64, PendingMessage>,
    /// The sequence of the next dead letter.
    pub sequence: u32,
}

const RESERVE: u8 = 1;
const CONFIRM: u8 = 2;
const ABORT: u8 = 3;
const DYING: u8 = 4;
const CHECKPOINT: u8 = 5;
/// The highest limit for the unconfirmed messages of one queue. A checkpoint with this many messages still fits into a
/// frame.
pub(crate) const PENDING_CEILING: u64 = 500_000;
const _: () = assert!(PENDING_CEILING * CHECKPOINT_ENTRY_BYTES + 64 < crate::format::frame::LENGTH_MAX as u64);
/// How many bytes one message takes in a checkpoint.
pub(crate) const CHECKPOINT_ENTRY_BYTES: u64 = 8 + 4 + 8 + 4 + 1;

pub(crate) fn encode_reserve(runs: &[OffsetRun]) -> Vec<u8> {
    encode_runs(RESERVE, runs)
}

pub(crate) fn encode_confirm(runs: &[OffsetRun]) -> Vec<u8> {
    encode_runs(CONFIRM, runs)
}

pub(super) fn encode_runs(operation: u8, runs: &[OffsetRun]) -> Vec<u8> {
    let mut out = Vec::with_capacity(1 + runs.len() * 12);
    out.push(operation);
    for (first, count) in runs {
        out.extend_from_slice(&first.to_be_bytes());
        out.extend_from_slice(&count.to_be_bytes());
    }
    out
}

pub(crate) fn encode_abort(offset: u64, due_ms: i64) -> Vec<u8> {
    let mut out = Vec::from([ABORT]);
    out.extend_from_slice(&offset.to_be_bytes());
    out.extend_from_slice(&due_ms.to_be_bytes());
    out
}

pub(crate) fn encode_dying(offset: u64, dying: PendingDeadLetter) -> Vec<u8> {
    let mut out = Vec::from([DYING]);
    out.extend_from_slice(&offset.to_be_bytes());
    out.extend_from_slice(&dying.sequence.to_be_bytes());
    out.push(dying.reason as u8);
    out
}

pub(crate) fn encode_checkpoint(state: &JournalState) -> Vec<u8> {
    encode_state(state.next, state.sequence, state.pending.iter())
}

fn encode_state<'a>(
    next: u64,
    sequence: u32,
    pending: impl ExactSizeIterator<Item = (&'a u64, &'a PendingMessage)>,
) -> Vec<u8> {
    let mut out = Vec::with_capacity(13 + pending.len() * CHECKPOINT_ENTRY_BYTES as usize);
    out.push(CHECKPOINT);
    out.extend_from_slice(&next.to_be_bytes());
    out.extend_from_slice(&sequence.to_be_bytes());
    for (offset, kept) in pending {
        out.extend_from_slice(&offset.to_be_bytes());
        out.extend_from_slice(&kept.deliveries.to_be_bytes());
        out.extend_from_slice(&kept.due_ms.to_be_bytes());
        let (sequence, reason) = kept.dying.map_or((0, 0), |dying| (dying.sequence, dying.reason as u8));
        out.extend_from_slice(&sequence.to_be_bytes());
        out.push(reason);
    }
    out
}

impl JournalOperation {
    /// Parses the content of a frame. `None` if it is no operation.
    pub fn parse(operation: &[u8]) -> Option<JournalOperation> {
        let (kind, mut rest) = operation.split_first()?;
        let operation = match *kind {
            RESERVE => JournalOperation::Reserve(all_runs(&mut rest)?),
            CONFIRM => JournalOperation::Confirm(all_runs(&mut rest)?),
            ABORT => JournalOperation::Abort {
                offset: u64::from_be_bytes(take(&mut rest)?),
                due_ms: i64::from_be_bytes(take(&mut rest)?),
            },
            DYING => {
                JournalOperation::Dying { offset: u64::from_be_bytes(take(&mut rest)?), dying: dying(&mut rest)?? }
            }
            CHECKPOINT => {
                let next = u64::from_be_bytes(take(&mut rest)?);
                let sequence = u32::from_be_bytes(take(&mut rest)?);
                let mut pending: Vec<(u64, PendingMessage)> = Vec::new();
                while !rest.is_empty() {
                    let offset = u64::from_be_bytes(take(&mut rest)?);
                    let kept = PendingMessage {
                        deliveries: u32::from_be_bytes(take(&mut rest)?),
                        due_ms: i64::from_be_bytes(take(&mut rest)?),
                        delay_ms: 0,
                        dying: dying(&mut rest)?,
                    };
                    let is_behind = pending.last().is_none_or(|(before, _)| *before < offset);
                    if offset >= next || !is_behind {
                        return None;
                    }
                    pending.push((offset, kept));
                }
                JournalOperation::Checkpoint { next, sequence, pending }
            }
            _ => return None,
        };
        rest.is_empty().then_some(operation)
    }

    /// The bytes that [`JournalOperation::parse`] reads.
    pub fn encode(&self) -> Vec<u8> {
        match self {
            JournalOperation::Reserve(runs) => encode_reserve(runs),
            JournalOperation::Confirm(runs) => encode_confirm(runs),
            JournalOperation::Abort { offset, due_ms } => encode_abort(*offset, *due_ms),
            JournalOperation::Dying { offset, dying } => encode_dying(*offset, *dying),
            JournalOperation::Checkpoint { next, sequence, pending } => {
                encode_state(*next, *sequence, pending.iter().map(|(offset, kept)| (offset, kept)))
            }
        }
    }
}

impl JournalState {
    /// Applies the content of one frame, which was recorded at `recorded_ms` (wall clock). `None` if it is no
    /// operation, or one that no broker writes at this place.
    pub fn apply(&mut self, operation: &[u8], recorded_ms: i64) -> Option<()> {
        self.apply_parsed(JournalOperation::parse(operation)?, recorded_ms)
    }

    pub(super) fn apply_parsed(&mut self, operation: JournalOperation, recorded_ms: i64) -> Option<()> {
        let delay_ms = |due_ms: i64| u64::try_from(due_ms.saturating_sub(recorded_ms)).unwrap_or(0);
        match operation {
            JournalOperation::Reserve(runs) => {
                let due_ms = KeptLease::of_reservation(&runs).map_or(0, KeptLease::as_due_ms);
                for offset in runs.into_iter().flat_map(range) {
                    self.reach(offset + 1)?;
                    if let Some(kept) = self.pending.get_mut(&offset) {
                        kept.deliveries = kept.deliveries.saturating_add(1);
                        (kept.due_ms, kept.delay_ms) = (due_ms, 0);
                    }
                }
            }
            JournalOperation::Confirm(runs) => {
                for run in runs.into_iter().map(range) {
                    self.reach(run.start)?;
                    // Don't go through the messages one by one: after a removal there can be very many.
                    self.next = self.next.max(run.end);
                    self.pending.extract_if(run, |_, _| true).for_each(drop);
                }
            }
            JournalOperation::Abort { offset, due_ms: NOT_BEGUN } => {
                if let Some(kept) = self.pending.get_mut(&offset) {
                    kept.deliveries = kept.deliveries.saturating_sub(1);
                }
            }
            JournalOperation::Abort { offset, due_ms } => {
                if let Some(kept) = self.pending.get_mut(&offset) {
                    (kept.due_ms, kept.delay_ms) = (due_ms, delay_ms(due_ms));
                }
            }
            JournalOperation::Dying { offset, dying } => {
                self.sequence = self.sequence.max(dying.sequence.saturating_add(1));
                if let Some(kept) = self.pending.get_mut(&offset) {
                    kept.dying = Some(dying);
                }
            }
            JournalOperation::Checkpoint { next, sequence, pending } => {
                let dated = |(offset, kept): (u64, PendingMessage)| {
                    (offset, PendingMessage { delay_ms: delay_ms(kept.due_ms), ..kept })
                };
                *self = JournalState { next, sequence, pending: pending.into_iter().map(dated).collect() };
            }
        }
        Some(())
    }

    /// Raises `next`. The disk may have been too full to record the reservations of the messages in between, so they
    /// are added as unconfirmed, with no delivery.
    pub(super) fn reach(&mut self, next: u64) -> Option<()> {
        while self.next < next {
            // No broker allows this many unconfirmed messages, so these bytes are from another writer. Memory must stay
            // bounded (P13).
            if self.pending.len() as u64 >= PENDING_CEILING {
                return None;
            }
            self.pending.insert(self.next, PendingMessage::default());
            self.next += 1;
        }
        Some(())
    }
}

pub(super) fn all_runs(rest: &mut &[u8]) -> Option<Vec<OffsetRun>> {
    let mut runs = Vec::new();
    while !rest.is_empty() {
        let (first, count) = (u64::from_be_bytes(take(rest)?), u32::from_be_bytes(take(rest)?));
        first.checked_add(u64::from(count))?;
        runs.push((first, count));
    }
    Some(runs)
}

pub(super) fn range((first, count): OffsetRun) -> Range<u64> {
    first..first + u64::from(count)
}

/// Reads a [`PendingDeadLetter`]. If sequence and reason are both 0, there is none.
fn dying(rest: &mut &[u8]) -> Option<Option<PendingDeadLetter>> {
    let sequence = u32::from_be_bytes(take(rest)?);
    let [reason] = take(rest)?;
    match (sequence, reason) {
        (0, 0) => Some(None),
        (_, reason) => Some(Some(PendingDeadLetter { sequence, reason: Reason::from_byte(reason)? })),
    }
}

pub(super) fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    let (taken, left) = rest.split_first_chunk()?;
    *rest = left;
    Some(*taken)
}

/// Combines offsets, which must be in ascending order, into runs.
pub(crate) fn runs(offsets: impl IntoIterator<Item = u64>) -> Vec<OffsetRun> {
    let mut runs: Vec<OffsetRun> = Vec::new();
    for offset in offsets {
        match runs.last_mut() {
            Some((first, count)) if *first + u64::from(*count) == offset => *count += 1,
            _ => runs.push((offset, 1)),
        }
    }
    runs
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const RECORDED_MS: i64 = 90;

    fn replay(operations: &[Vec<u8>]) -> JournalState {
        let mut state = JournalState::default();
        operations.iter().for_each(|operation| state.apply(operation, RECORDED_MS).expect("an operation"));
        state
    }

    #[test]
    fn what_is_reserved_is_pending_until_it_is_confirmed() {
        let dying = PendingDeadLetter { sequence: 7, reason: Reason::Expired };
        let state = replay(&[
            encode_reserve(&[(0, 3)]),
            encode_confirm(&[(1, 1)]),
            encode_abort(2, 99),
            encode_reserve(&[(0, 1)]),
            encode_dying(0, dying),
            // No reservation of 3 and 4 was recorded.
            encode_confirm(&[(5, 1)]),
        ]);
        let kept = |deliveries, due_ms, dying| PendingMessage {
            deliveries,
            due_ms,
            delay_ms: if due_ms == 0 { 0 } else { 9 },
            dying,
        };
        let pending: Vec<_> = state.pending.clone().into_iter().collect();
        assert_eq!(
            pending,
            [(0, kept(2, 0, Some(dying))), (2, kept(1, 99, None)), (3, kept(0, 0, None)), (4, kept(0, 0, None))]
        );
        assert_eq!((state.next, state.sequence), (6, 8));
        assert_eq!(replay(&[encode_reserve(&[(9, 1)]), encode_checkpoint(&state)]), state);
    }

    #[test]
    fn what_no_broker_writes_is_told() {
        let whole = [
            encode_reserve(&[(0, 3)]),
            encode_abort(2, 99),
            encode_dying(2, PendingDeadLetter { sequence: 0, reason: Reason::Stolen }),
            encode_checkpoint(&replay(&[encode_reserve(&[(0, 3)])])),
        ];
        for operation in &whole {
            for cut in 1..operation.len() {
                let mut state = JournalState::default();
                // After a cut between two entries, the rest is still an operation, with fewer entries.
                let between = match operation[0] {
                    RESERVE => cut == 1,
                    CHECKPOINT => cut >= 13 && (cut as u64 - 13).is_multiple_of(CHECKPOINT_ENTRY_BYTES),
                    _ => false,
                };
                assert_eq!(state.apply(&operation[..cut], 0).is_some(), cut >= 1 && between, "{operation:?} at {cut}");
            }
            assert_eq!(JournalState::default().apply(&[operation, &[0][..]].concat(), 0), None, "{operation:?}");
        }
        for wrong in [
            &[][..],
            &[0],
            &[6],
            &encode_reserve(&[(u64::MAX, 1)]),
            &encode_reserve(&[(PENDING_CEILING, 1)]),
            &[&encode_dying(1, PendingDeadLetter { sequence: 0, reason: Reason::Stolen })[..13], &[7]].concat(),
        ] {
            assert_eq!(JournalState::default().apply(wrong, 0), None, "{wrong:?}");
        }
        let mut state = JournalState { next: 1, ..JournalState::default() };
        state.pending.insert(1, PendingMessage::default());
        assert_eq!(JournalState::default().apply(&encode_checkpoint(&state), 0), None, "pending at next");
        let twice = [encode_checkpoint(&replay(&[encode_reserve(&[(0, 1)])])), Vec::from([0; 25])].concat();
        assert_eq!(JournalState::default().apply(&twice, 0), None, "pending twice");
    }

    #[test]
    fn every_reason_comes_back() {
        for (at, (reason, word)) in Reason::ALL.into_iter().enumerate() {
            assert_eq!((reason.as_str(), reason as usize), (word, at + 1));
            let mut state = replay(&[encode_reserve(&[(4, 1)])]);
            let dying = PendingDeadLetter { sequence: u32::MAX, reason };
            state.apply(&encode_dying(4, dying), 0).expect("an operation");
            assert_eq!(state.pending[&4].dying, Some(dying));
            assert_eq!(replay(&[encode_checkpoint(&state)]), state);
        }
    }

    proptest! {
        #[test]
        fn no_bytes_panic(operation in prop::collection::vec(any::<u8>(), 0..60)) {
            let _ = JournalState::default().apply(&operation, 0);
        }

        #[test]
        fn runs_hold_the_offsets(offsets in prop::collection::btree_set(0u64..200, 0..60)) {
            let runs = runs(offsets.iter().copied());
            let all: Vec<u64> = runs.iter().flat_map(|(first, count)| *first..*first + u64::from(*count)).collect();
            prop_assert_eq!(&all, &offsets.into_iter().collect::<Vec<_>>());
            prop_assert!(runs.windows(2).all(|pair| pair[0].0 + u64::from(pair[0].1) < pair[1].0));
        }
    }
}
