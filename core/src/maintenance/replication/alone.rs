//! The operator lets a broker that has too few copies go on without them (`pair alone`, `copy alone`). That ends when
//! it can replicate again, and at a restart.

use super::{Replication, ReplicationResult};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::copies::stamps;
use crate::partition::Partitions;
use core::mem;

#[derive(Default)]
pub(super) struct AloneState {
    /// The operator has given the order, and the broker has not been able to replicate since.
    is_ordered: bool,
    /// A task makes a pair's stamp say that durable replies no longer wait.
    pub(super) is_changing_stamp: bool,
}

impl Replication {
    /// Returns false if the operator has said that before.
    pub(crate) fn serve_alone(&mut self) -> bool {
        !mem::replace(&mut self.alone.is_ordered, true)
    }

    /// Lets [`Context::is_alone`] follow the operator's order.
    pub(super) fn update_mode(&mut self, cx: &mut Context, partitions: &Partitions) {
        if self.alone.is_ordered && self.has_enough_copies() {
            self.alone.is_ordered = false;
            cx.notify(Notice::LevelsChanged);
        }
        if self.alone.is_changing_stamp || (cx.is_primary && !self.update_stamps(cx)) {
            return;
        }
        if mem::replace(&mut cx.is_alone, self.alone.is_ordered) == cx.is_alone {
            return;
        }
        if cx.is_alone {
            self.refuse_unreplicated(cx, partitions, cx.now());
        }
        cx.notify(Notice::LevelsChanged);
        if cx.is_primary {
            self.report_promise(cx);
        }
    }

    /// Returns whether the stamps agree with the operator's order.
    ///
    /// While the stamp says that all durable replies have waited, this machine sets nothing aside after a takeover. So
    /// it must durably say otherwise before the first reply that has not waited.
    fn update_stamps(&mut self, cx: &mut Context) -> bool {
        let mut copies = self.copies.borrow_mut();
        if !self.alone.is_ordered {
            if copies.stamps.direct_since.is_none() {
                copies.begin_direct();
            }
            return true;
        }
        copies.stamps.direct_since = None;
        if !copies.stamps.says_direct {
            return true;
        }
        drop(copies);
        self.alone.is_changing_stamp = true;
        let copies = self.copies();
        let end = |io| async move { ReplicationResult::EndOfDirect(stamps::end_direct(io, copies).await) };
        self.tasks.spawn(cx, None, end);
        false
    }
}
