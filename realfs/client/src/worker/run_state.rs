//! What a running job and its slot tell each other.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

/// The state of one run. Its clones share it.
#[derive(Clone, Debug, Default)]
pub struct RunState(Arc<Shared>);

#[derive(Debug, Default)]
struct Shared {
    is_lost: AtomicBool,
    /// `None`: the broker was told the latest.
    progress: Mutex<Option<String>>,
    result: Mutex<Vec<u8>>,
}

impl RunState {
    /// Whether the worker no longer has the job.
    pub fn is_lost(&self) -> bool {
        self.0.is_lost.load(Ordering::Relaxed)
    }

    /// Sets what the confirmation of the job stores.
    pub fn set_result(&self, result: Vec<u8>) {
        *self.0.result.lock().unwrap_or_else(PoisonError::into_inner) = result;
    }

    pub(super) fn record_loss(&self) {
        self.0.is_lost.store(true, Ordering::Relaxed);
    }

    pub(super) fn take_result(&self) -> Vec<u8> {
        std::mem::take(&mut self.0.result.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn set_progress(&self, text: String) {
        *self.0.progress.lock().unwrap_or_else(PoisonError::into_inner) = Some(text);
    }

    pub(super) fn take_progress(&self) -> Option<String> {
        self.0.progress.lock().unwrap_or_else(PoisonError::into_inner).take()
    }
}

/// It does not tell two deliveries apart.
impl PartialEq for RunState {
    fn eq(&self, _: &RunState) -> bool {
        true
    }
}

impl Eq for RunState {}
