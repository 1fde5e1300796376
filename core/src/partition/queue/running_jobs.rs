//! What a queue knows of the jobs that run, beside their leases: their progress, and the ids for their results.
//! Nothing of it is stored.

use super::ledger::LeaseTable;
use crate::api::{Item, Messages};
use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::context::Context;
use crate::context::tasks::Tasks;
use crate::io::{LogKey, TaskId, TaskOwner};
use crate::log::{LogHandle, read};
use crate::units::Offset;
use alloc::collections::BTreeMap;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The memory for a job beside its texts (P13).
const JOB_BYTES: u64 = 96;
/// It looks for jobs that have ended without a confirmation when it has so many more than twice the pending ones.
const SPARE_JOBS: u64 = 64;

/// The text of a job's id. `None`: it has none.
type IdText = Option<Vec<u8>>;

/// Invariant: it has at most twice as many jobs as were pending when the last one was added, and [`SPARE_JOBS`].
pub(super) struct RunningJobs {
    jobs: BTreeMap<Offset, RunningJob>,
    memory: Reservation,
    tasks: Tasks<Vec<(Offset, IdText)>>,
}

#[derive(Default)]
struct RunningJob {
    /// `None`: the queue has not read it.
    id: Option<IdText>,
    progress: Option<Rc<str>>,
}

impl RunningJob {
    fn memory(&self) -> u64 {
        let id_bytes = self.id.iter().flatten().map(Vec::len).sum::<usize>();
        JOB_BYTES + (id_bytes + self.progress.as_deref().map_or(0, str::len)) as u64
    }
}

impl RunningJobs {
    pub(super) fn new(memory: &Memory, queue: LogKey) -> RunningJobs {
        let tasks = Tasks::new(TaskOwner::Log(queue));
        RunningJobs { jobs: BTreeMap::new(), memory: memory.part(MemoryCategory::State), tasks }
    }

    /// These messages are delivered, so their progress begins anew. `keeps_ids`: their results will need their ids.
    #[inline]
    pub(super) fn delivered(&mut self, leases: &LeaseTable, messages: &Messages, keeps_ids: bool) {
        if !keeps_ids && self.jobs.is_empty() {
            return;
        }
        messages.for_each(|item| {
            let Item::Message { offset, message, .. } = item else { return };
            self.remove(Offset(offset));
            if keeps_ids {
                self.change(leases, Offset(offset), |job| job.id = Some(message.id_text().map(Vec::from)));
            }
        });
    }

    #[inline]
    pub(super) fn remove(&mut self, offset: Offset) {
        if let Some(job) = self.jobs.remove(&offset) {
            self.memory.set(self.memory.bytes() - job.memory());
        }
    }

    /// Forgets the jobs that have ended without a confirmation, if all have.
    #[inline]
    pub(super) fn forget_if_none_pending(&mut self, leases: &LeaseTable) {
        if leases.pending() == 0 && !self.jobs.is_empty() {
            self.jobs.clear();
            self.memory.set(0);
        }
    }

    pub(super) fn progress(&self, offset: Offset) -> Option<Rc<str>> {
        self.jobs.get(&offset)?.progress.clone()
    }

    pub(super) fn set_progress(&mut self, leases: &LeaseTable, offset: Offset, text: &str) {
        self.change(leases, offset, |job| job.progress = (!text.is_empty()).then(|| text.into()));
    }

    /// `None`: the queue has not read it, as when a restart or the setting has come after the job's delivery.
    pub(super) fn id(&self, offset: Offset) -> Option<&IdText> {
        self.jobs.get(&offset)?.id.as_ref()
    }

    pub(super) fn is_reading(&self) -> bool {
        !self.tasks.is_empty()
    }

    /// Begins to read the ids of these jobs. One that can't be read counts as a job without an id.
    pub(super) fn read_ids(&mut self, cx: &mut Context, topic: &LogHandle, offsets: Vec<Offset>) {
        let log = topic.clone();
        self.tasks.spawn(cx, topic.in_use(), |io| async move {
            let mut ids = Vec::new();
            for offset in offsets {
                let stored = read::message(io.clone(), log.clone(), offset.0).await;
                ids.push((offset, stored.ok().flatten().and_then(|stored| stored.id_text)));
            }
            ids
        });
    }

    /// Continues a task. Returns whether it was this one's, and has ended.
    pub(super) fn resume(&mut self, leases: &LeaseTable, task: TaskId) -> bool {
        let Some(ids) = self.tasks.resume(task) else { return false };
        for (offset, id) in ids.into_iter().filter(|(offset, _)| leases.is_pending(*offset)) {
            self.change(leases, offset, |job| job.id = Some(id));
        }
        true
    }

    fn change(&mut self, leases: &LeaseTable, offset: Offset, change: impl FnOnce(&mut RunningJob)) {
        if self.jobs.len() as u64 > 2 * leases.pending() + SPARE_JOBS {
            self.jobs.retain(|offset, _| leases.is_pending(*offset));
            self.memory.set(self.jobs.values().map(RunningJob::memory).sum());
        }
        let before = self.jobs.get(&offset).map_or(0, RunningJob::memory);
        let job = self.jobs.entry(offset).or_default();
        change(job);
        self.memory.set(self.memory.bytes() + job.memory() - before);
    }
}
