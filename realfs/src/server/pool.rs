//! Threads for the disk or for bulk work, with a queue of jobs and a list of results.

use super::time_slice::TimeSlice;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, Thread};

/// The kind of a job. Commits go first.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Class {
    /// Forces, writes, and changes of names: a producer may be waiting for the acknowledgement.
    Commit,
    /// Reads that wait for the device. They never occupy all threads. Otherwise a consumer of old messages on a slow disk would stop all
    /// producers.
    Read,
}

/// So many short jobs share the waking of one thread, which takes as long as a few of them.
const JOBS_FOR_A_THREAD: usize = 12;

type Job<T> = Box<dyn FnOnce() -> T + Send + Sync>;

/// Some threads that run jobs. Each job returns a `T`.
pub(super) struct Pool<T> {
    shared: Arc<Shared<T>>,
    /// Short jobs that the threads don't have yet.
    held: Vec<Job<T>>,
}

struct Shared<T> {
    todo: Mutex<Todo<T>>,
    done: Mutex<Done<T>>,
    wake: Box<dyn Fn() + Send + Sync>,
}

struct Todo<T> {
    commits: VecDeque<Job<T>>,
    reads: VecDeque<Job<T>>,
    reading: usize,
    reading_max: usize,
    /// The threads that sleep. The last one is woken up first: its caches are warm, and it stays on its core. A condition variable
    /// would let all threads take turns with the forces of one file.
    idle: Vec<Thread>,
    end: bool,
}

struct Done<T> {
    finished: Vec<T>,
    /// The owner is about to sleep and must be woken up. This is protected by the same lock as the results, so that no result is
    /// missed. While the owner is awake, no time is spent on waking it up.
    asleep: bool,
}

impl<T: Send + 'static> Pool<T> {
    /// Starts the threads. They call `wake` when there is a result after [`Pool::fall_asleep`] has returned `true`.
    pub(super) fn start(
        name: &str,
        threads: usize,
        time_slice: TimeSlice,
        wake: impl Fn() + Send + Sync + 'static,
    ) -> std::io::Result<Pool<T>> {
        let shared = Arc::new(Shared {
            todo: Mutex::new(Todo {
                commits: VecDeque::new(),
                reads: VecDeque::new(),
                reading: 0,
                reading_max: (threads / 2).max(1),
                idle: Vec::new(),
                end: false,
            }),
            done: Mutex::new(Done { finished: Vec::new(), asleep: false }),
            wake: Box::new(wake),
        });
        let pool = Pool { shared, held: Vec::new() };
        for index in 0..threads.max(1) {
            let shared = pool.shared.clone();
            thread::Builder::new().name(format!("{name}-{index}")).spawn(move || {
                time_slice.apply();
                shared.work();
            })?;
        }
        Ok(pool)
    }

    /// Adds a job to the queue.
    pub(super) fn run(&self, class: Class, job: impl FnOnce() -> T + Send + Sync + 'static) {
        let mut todo = lock(&self.shared.todo);
        match class {
            Class::Commit => todo.commits.push_back(Box::new(job)),
            Class::Read => todo.reads.push_back(Box::new(job)),
        }
        wake_one(todo);
    }

    /// Adds a short job of the class `Commit`. It begins when there are several, or when the owner looks for results.
    pub(super) fn run_with_others(&mut self, job: impl FnOnce() -> T + Send + Sync + 'static) {
        self.held.push(Box::new(job));
        if self.held.len() == JOBS_FOR_A_THREAD {
            self.release_held();
        }
    }

    fn release_held(&mut self) {
        if !self.held.is_empty() {
            let mut todo = lock(&self.shared.todo);
            todo.commits.extend(self.held.drain(..));
            wake_one(todo);
        }
    }

    /// Moves the results to the end of `into`.
    pub(super) fn collect(&mut self, into: &mut VecDeque<T>) {
        self.release_held();
        let mut done = lock(&self.shared.done);
        done.asleep = false;
        into.extend(done.finished.drain(..));
    }

    /// Announces that the owner will sleep until it is woken up. `false`: there are results, don't sleep.
    pub(super) fn fall_asleep(&mut self) -> bool {
        self.release_held();
        let mut done = lock(&self.shared.done);
        done.asleep = done.finished.is_empty();
        done.asleep
    }
}

impl<T> Drop for Pool<T> {
    /// Tells the threads to end, and doesn't wait for them: one may be in a force that never returns.
    fn drop(&mut self) {
        let mut todo = lock(&self.shared.todo);
        todo.end = true;
        todo.idle.drain(..).for_each(|thread| thread.unpark());
    }
}

impl<T> Shared<T> {
    fn work(&self) {
        while let Some((job, class)) = self.next_job() {
            let result = job();
            if class == Class::Read {
                let mut todo = lock(&self.todo);
                todo.reading -= 1;
                if !todo.reads.is_empty() {
                    // A read that had to wait can start now, in any thread.
                    wake_one(todo);
                }
            }
            let mut done = lock(&self.done);
            done.finished.push(result);
            let wake = std::mem::take(&mut done.asleep);
            drop(done);
            if wake {
                (self.wake)();
            }
        }
    }

    fn next_job(&self) -> Option<(Job<T>, Class)> {
        let mut todo = lock(&self.todo);
        loop {
            if todo.end {
                return None;
            }
            if let Some(job) = todo.commits.pop_front() {
                return Some((job, Class::Commit));
            }
            if todo.reading < todo.reading_max
                && let Some(job) = todo.reads.pop_front()
            {
                todo.reading += 1;
                return Some((job, Class::Read));
            }
            let me = thread::current();
            todo.idle.push(me.clone());
            drop(todo);
            thread::park();
            todo = lock(&self.todo);
            // It can wake up without a reason.
            todo.idle.retain(|thread| thread.id() != me.id());
        }
    }
}

fn wake_one<T>(mut todo: MutexGuard<'_, Todo<T>>) {
    let idle = todo.idle.pop();
    drop(todo);
    idle.iter().for_each(Thread::unpark);
}

/// Locks the mutex even if another thread has panicked while it had the lock.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
