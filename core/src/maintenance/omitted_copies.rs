//! Waits for the operator to give up the copies that the broker was started without (`copies/omitted.rs`).

use crate::context::Context;
use crate::context::former_partner::FormerPartner;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::copies::{CopyStatus, omitted};
use crate::io::{TaskId, TaskOwner};
use crate::log::LogStorage;
use alloc::string::String;
use alloc::vec::Vec;

const POLL_NS: u64 = 1_000_000_000;

pub(super) struct OmittedCopies {
    addresses: Vec<String>,
    /// At most one, which returns the addresses that remain.
    polling: Tasks<Vec<String>>,
}

impl OmittedCopies {
    pub(super) fn new() -> OmittedCopies {
        OmittedCopies { addresses: Vec::new(), polling: Tasks::new(TaskOwner::Maintenance) }
    }

    pub(super) fn watch(&mut self, cx: &mut Context, addresses: Vec<String>) {
        self.addresses = addresses.clone();
        cx.lacks_store = addresses.iter().any(|address| omitted::is_store(address));
        if !cx.lacks_store {
            cx.former_partner = FormerPartner::default();
        }
        if !addresses.is_empty() {
            self.polling.spawn(cx, None, |io| async move {
                io.sleep(POLL_NS).await;
                omitted::remaining(&io, addresses).await
            });
        }
    }

    /// Continues a task, if it is this one's.
    pub(super) fn resume(&mut self, cx: &mut Context, storage: &LogStorage, task: TaskId) {
        let Some(remaining) = self.polling.resume(task) else { return };
        for forgotten in self.addresses.iter().filter(|address| !remaining.contains(address)) {
            let recorder = storage.recorder().expect("the addresses come from the history");
            recorder.change(|history| history.addresses.retain(|address| address != forgotten));
        }
        let lacked_store = cx.lacks_store;
        self.watch(cx, remaining);
        if cx.lacks_store != lacked_store {
            cx.notify(Notice::LevelsChanged);
        }
    }

    pub(super) fn status(&self) -> impl Iterator<Item = (String, CopyStatus)> {
        self.addresses
            .iter()
            .map(|address| (address.clone(), CopyStatus { is_left_out: true, ..CopyStatus::default() }))
    }

    pub(super) fn stop(&mut self) {
        self.polling = Tasks::new(TaskOwner::Maintenance);
    }
}
