//! What the slots of a worker share.

use super::damage::DamageWatch;
use super::notice::Notice;
use super::presence::Presence;
use super::runs::Runs;
use super::stopper::Stopper;
use std::sync::Arc;

pub(super) struct Plan {
    pub(super) topic: String,
    pub(super) queue: String,
    /// `None`: that of the queue.
    pub(super) lease_ms: Option<u64>,
    pub(super) creates_queue: bool,
    pub(super) presence: Arc<Presence>,
    pub(super) slots: usize,
    pub(super) runs: Runs,
    pub(super) damage: DamageWatch,
    pub(super) report: Box<dyn Fn(&Notice) + Send + Sync>,
    pub(super) stopper: Stopper,
}
