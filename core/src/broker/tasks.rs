//! Running tasks: async functions that carry out several disk effects in sequence, each with a function that handles
//! the result.

use super::Broker;
use crate::io::{Io, LogKey, Owner, Task, TaskId, poll};
use alloc::boxed::Box;
use alloc::collections::BTreeMap;

/// Handles the result when a task has ended.
type Then = Box<dyn FnOnce(&mut Broker)>;

/// The running tasks.
#[derive(Default)]
pub(super) struct Tasks {
    last: u64,
    running: BTreeMap<TaskId, Running>,
}

struct Running {
    /// The log that it works on.
    log: Option<LogKey>,
    task: Task<Then>,
}

impl Tasks {
    pub(super) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }

    pub(super) fn has(&self, id: TaskId) -> bool {
        self.running.contains_key(&id)
    }

    /// Ends a task at once.
    pub(super) fn drop_task(&mut self, id: TaskId) {
        self.running.remove(&id);
    }

    pub(super) fn clear(&mut self) {
        self.running.clear();
    }

    /// Whether a task works on this log. The log must not be deleted then.
    pub(super) fn has_work_on(&self, log: LogKey) -> bool {
        self.running.values().any(|running| running.log == Some(log))
    }
}

impl Broker {
    /// Starts a task. `then` gets its result: at once if the task did not have to wait for anything, else after its
    /// last effect has completed. `log` is the log that the task works on. Returns the number of the task.
    pub(super) fn spawn<F>(
        &mut self,
        log: Option<LogKey>,
        begin: impl FnOnce(Io) -> F,
        then: impl FnOnce(&mut Broker, F::Output) + 'static,
    ) -> TaskId
    where
        F: Future + 'static,
        F::Output: 'static,
    {
        self.tasks.last += 1;
        let id = TaskId(self.tasks.last);
        let mut future = Box::pin(begin(self.io.owned_by(Owner::Task(id))));
        if let Some(outcome) = poll(future.as_mut()) {
            then(self, outcome);
            return id;
        }
        let task = Box::pin(async move {
            let outcome = future.await;
            Box::new(move |broker: &mut Broker| then(broker, outcome)) as Then
        });
        self.tasks.running.insert(id, Running { log, task });
        id
    }

    /// Continues a task after one of its effects has completed.
    pub(super) fn poll_task(&mut self, id: TaskId) {
        let Some(mut running) = self.tasks.running.remove(&id) else { return };
        match poll(running.task.as_mut()) {
            Some(then) => then(self),
            None => {
                self.tasks.running.insert(id, running);
            }
        }
    }
}
