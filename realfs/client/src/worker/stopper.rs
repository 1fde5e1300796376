//! Tells a worker to stop.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Stops a [`Worker`](crate::Worker).
#[derive(Clone, Debug)]
pub struct Stopper(Arc<AtomicBool>);

impl Stopper {
    pub(super) fn new() -> Stopper {
        Stopper(Arc::default())
    }

    /// The worker asks for no more jobs. Its `run` returns when those that it has are finished, and confirmed or given back.
    /// This does not wait for that.
    pub fn stop(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    #[doc(hidden)]
    pub fn is_stopped(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// Stops the worker also after an early return or a panic.
pub(super) struct StopOnDrop(pub(super) Stopper);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.stop();
    }
}
