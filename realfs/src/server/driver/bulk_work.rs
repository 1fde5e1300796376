//! The steps of the event loop that give work to the [workers](crate::server::workers), and take their results.

use super::Driver;
use super::transfers::RECEIVE_NS;
use crate::server::time_slice::TimeSlice;
use crate::server::workers::Finished;

/// From this size on, to verify or encode bytes takes longer than to hand them to another thread.
const COMPUTATION_BYTES_MIN: u32 = 128 << 10;
/// For so long after bulk work the loop keeps a short time slice. When it has all the work itself, that would only
/// interrupt it more often.
const SHORT_SLICE_FOR_NS: u64 = 100_000_000;

impl Driver<'_> {
    /// Whether other threads are to do the work that would delay small requests. For a lone client they would only add
    /// their hand-overs. A standby keeps its sockets, because it passes them on when it takes over.
    pub(super) fn hands_off_bulk_work(&self) -> bool {
        self.backend.waiting.has_several_clients() && !self.is_standby()
    }

    pub(super) fn give_to_workers(&mut self) {
        while let Some(read) = self.backend.disk.take_large_read() {
            self.workers.read(read);
        }
        while let Some(computation) = self.broker.take_computation() {
            self.workers.compute(computation);
        }
        if self.workers.are_busy() {
            if self.short_slice_until_ns.replace(self.told_ns + SHORT_SLICE_FOR_NS).is_none() {
                TimeSlice::Short.apply();
            }
        } else if self.short_slice_until_ns.is_some_and(|until_ns| until_ns <= self.told_ns) {
            self.end_short_slice();
        }
        let hands_off = self.hands_off_bulk_work();
        self.backend.disk.hand_off_large_reads(hands_off);
        self.broker.hand_off_computations(hands_off.then_some(COMPUTATION_BYTES_MIN));
    }

    pub(super) fn end_short_slice(&mut self) {
        if self.short_slice_until_ns.take().is_some() {
            TimeSlice::Usual.apply();
        }
    }

    pub(super) fn take_from_workers(&mut self) {
        let end_ns = self.told_ns + RECEIVE_NS;
        while self.told_ns < end_ns
            && let Some(finished) = self.workers.next()
        {
            match finished {
                Finished::Transfer(id, transfer) => self.take_back_socket(id, transfer),
                Finished::Computed(result) => self.broker.computed(result),
                Finished::Read(read) => self.backend.disk.end_large_read(read),
            }
        }
        self.tell_untold();
    }
}
