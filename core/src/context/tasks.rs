//! The running tasks of one owner: async functions that carry out several disk effects in sequence.
//!
//! A task has no access to its owner. It ends with a value, which the owner gets from [`Tasks::resume`].

use crate::budget::account::InUse;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::io::{EffectOwner, Io, Task, TaskId, TaskOwner, poll};
use crate::ordered::OrderedMap;
use alloc::boxed::Box;

/// Tasks that end with a `T`.
pub(crate) struct Tasks<T> {
    home: TaskOwner,
    running: OrderedMap<TaskId, SpawnedTask<T>>,
}

struct SpawnedTask<T> {
    state: TaskState<T>,
    /// What the task works on.
    _uses: Option<InUse>,
    /// Its share of [`Context::has_tasks`].
    _counted: InUse,
}

enum TaskState<T> {
    Waiting(Task<T>),
    /// It had nothing to wait for.
    Ended(T),
}

impl<T: 'static> Tasks<T> {
    /// `home` tells the broker whom to pass the completions of these tasks.
    pub(crate) fn new(home: TaskOwner) -> Tasks<T> {
        Tasks { home, running: OrderedMap::new() }
    }

    /// Starts a task, and runs it up to its first effect. So nothing comes between the caller's checks and that effect.
    pub(crate) fn spawn<F>(&mut self, cx: &mut Context, uses: Option<InUse>, begin: impl FnOnce(Io) -> F) -> TaskId
    where
        F: Future<Output = T> + 'static,
    {
        let id = self.insert(cx, uses, begin);
        let running = self.running.get_mut(&id).expect("just inserted");
        if let TaskState::Waiting(task) = &mut running.state
            && let Some(result) = poll(task.as_mut())
        {
            running.state = TaskState::Ended(result);
            cx.notify(Notice::Resume(id));
        }
        id
    }

    /// Starts a task when the notices that were given so far are handled.
    pub(crate) fn spawn_later<F>(&mut self, cx: &mut Context, uses: Option<InUse>, begin: impl FnOnce(Io) -> F)
    where
        F: Future<Output = T> + 'static,
    {
        let id = self.insert(cx, uses, begin);
        cx.notify(Notice::Resume(id));
    }

    fn insert<F>(&mut self, cx: &mut Context, uses: Option<InUse>, begin: impl FnOnce(Io) -> F) -> TaskId
    where
        F: Future<Output = T> + 'static,
    {
        let (number, counted) = cx.count_task();
        let id = TaskId { number, home: self.home };
        let task = Box::pin(begin(cx.io.owned_by(EffectOwner::Task(id))));
        self.running.insert(id, SpawnedTask { state: TaskState::Waiting(task), _uses: uses, _counted: counted });
        id
    }

    /// Continues a task. Returns its result if it has ended. `None` also for a task of somebody else.
    pub(crate) fn resume(&mut self, id: TaskId) -> Option<T> {
        let result = match &mut self.running.get_mut(&id)?.state {
            TaskState::Waiting(task) => Some(poll(task.as_mut())?),
            TaskState::Ended(_) => None,
        };
        match self.running.remove(&id)?.state {
            TaskState::Waiting(_) => result,
            TaskState::Ended(result) => Some(result),
        }
    }

    /// Ends a task at once.
    pub(crate) fn cancel(&mut self, id: TaskId) {
        self.running.remove(&id);
    }

    pub(crate) fn len(&self) -> usize {
        self.running.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.running.is_empty()
    }
}
