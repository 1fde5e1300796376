//! Runs a task of recovery for a tool, without a broker.

use crate::effect::{EffectId, Effects, Outcome};
use crate::event::{Event, Now};
use crate::io::directory_forces::DirectoryForces;
use crate::io::{EffectOwner, Io, IoResult, Task, TaskId, poll};
use alloc::boxed::Box;
use alloc::string::String;

/// A task that a tool runs on a data directory. The tool carries out the effects. `T` is the result.
pub struct Tool<T> {
    io: Io,
    task: Task<Result<T, String>>,
    started: bool,
    directory_forces: DirectoryForces,
}

impl<T> Tool<T> {
    pub(crate) fn running<F: Future<Output = Result<T, String>> + 'static>(task: impl FnOnce(Io) -> F) -> Tool<T> {
        let io = Io::new().owned_by(EffectOwner::Task(TaskId::ONLY));
        Tool { task: Box::pin(task(io.clone())), io, started: false, directory_forces: DirectoryForces::default() }
    }

    /// Takes an event: first `Start`, then each `Completed`. At the end it returns the result, or a sentence that says
    /// why there is none.
    pub fn handle(&mut self, now: Now, event: Event, effects: &mut dyn Effects) -> Option<Result<T, String>> {
        self.io.set_now(now);
        match event {
            Event::Start => self.started = true,
            Event::Completed { id, result } => self.complete(id, result)?,
            _ => return None,
        }
        let mut ended = if self.started { poll(self.task.as_mut()) } else { None };
        // A tool has no clients to give way to.
        while ended.is_none()
            && let Some(id) = self.io.next_to_continue()
        {
            self.io.begin_turn();
            self.complete(id, Ok(Outcome::Done));
            ended = poll(self.task.as_mut());
        }
        self.io.drain(&mut self.directory_forces.watch(effects));
        ended
    }

    /// `None`: the task has nothing new, and may have ended.
    fn complete(&mut self, id: EffectId, result: IoResult) -> Option<()> {
        let result = self.directory_forces.completed(&self.io, id, result)?;
        self.io.complete(id, result).map(drop)
    }
}
