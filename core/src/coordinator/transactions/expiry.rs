//! Lets idle transactional ids expire (P22), and some of them early while there are many (P13).

use super::changes::ms_since;
use super::ids::TransactionalIds;
use crate::context::Context;
use crate::effect::FieldValue;
use crate::units::Instant;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::ops::Bound;

/// The most ids that one step looks at.
const STEP_IDS: usize = 256;
/// The time between two searches for ids that expire early.
const SEARCH_EVERY_MS: u64 = 1_000;
const REPORT_EVERY_MS: u64 = 60_000;

/// Removes transactional ids that are idle.
#[derive(Default)]
pub(super) struct Expiry {
    /// A search continues after this entry of [`TransactionalIds::idle`].
    cursor: Option<(i64, Arc<str>)>,
    next_search: Instant,
    /// How many have expired early since the last report, and the first of them.
    unreported: Option<(u64, Arc<str>)>,
    next_report: Instant,
}

impl Expiry {
    /// The time until there may be something to do.
    pub(super) fn ms_left(&self, cx: &Context, ids: &TransactionalIds) -> Option<u64> {
        let idle_ms = ids.idle.first().map(|(since_ms, _)| ms_since(cx, *since_ms));
        let usual = idle_ms.map(|idle_ms| cx.config.transactional_id_expiry_ms.saturating_sub(idle_ms));
        let early = idle_ms.filter(|_| ids.are_many(cx)).map(|idle_ms| {
            cx.config.transaction_timeout_ms_max.saturating_sub(idle_ms).max(self.next_search.ms_since(cx.now()))
        });
        let report = self.unreported.as_ref().map(|_| self.next_report.ms_since(cx.now()));
        [usual, early, report].into_iter().flatten().min()
    }

    /// The next ids to remove.
    pub(super) fn next_due(&mut self, cx: &Context, ids: &TransactionalIds) -> Vec<Arc<str>> {
        let expired = ids.idle.iter().take(STEP_IDS).take_while(|(since_ms, _)| !is_early(cx, *since_ms));
        let mut due = Vec::from_iter(expired.map(|(_, id)| id.clone()));
        if !due.is_empty() || !ids.are_many(cx) || cx.now() < self.next_search {
            return due;
        }
        let rest = ids.idle.range((self.cursor.take().map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded));
        // A producer that recovers within its timeout still learns the outcome.
        let old = rest.take_while(|(since_ms, _)| ms_since(cx, *since_ms) >= cx.config.transaction_timeout_ms_max);
        for (count, entry @ (_, id)) in (1..).zip(old) {
            if ids.crowds.contains(&ids.entries[id].user, id) {
                due.push(id.clone());
            }
            if count == STEP_IDS {
                self.cursor = Some(entry.clone());
                return due;
            }
        }
        self.next_search = cx.now().after_ms(SEARCH_EVERY_MS);
        due
    }

    /// An id that was idle since this time is gone.
    pub(super) fn removed(&mut self, cx: &Context, id: &Arc<str>, since_ms: i64) {
        if is_early(cx, since_ms) {
            let (count, _) = self.unreported.get_or_insert_with(|| (0, id.clone()));
            *count += 1;
        }
    }

    pub(super) fn report_if_due(&mut self, cx: &Context) {
        let Some((count, first)) = self.unreported.take_if(|_| cx.now() >= self.next_report) else { return };
        self.next_report = cx.now().after_ms(REPORT_EVERY_MS);
        let reason = "ids take over an eighth of --memory, so these have expired before --transactional-id-expiry; \
                      reuse ids, or raise --memory";
        let fields = [
            ("ids", FieldValue::Number(count)),
            ("first", FieldValue::Text((*first).into())),
            ("reason", FieldValue::Text(reason.into())),
        ];
        cx.report("TRANSACTIONAL_IDS_EXPIRED", fields);
    }
}

fn is_early(cx: &Context, idle_since_ms: i64) -> bool {
    ms_since(cx, idle_since_ms) < cx.config.transactional_id_expiry_ms
}
