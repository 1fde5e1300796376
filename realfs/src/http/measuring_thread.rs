//! The one thread that measures. With thousands of topics that takes tens of megabytes, which the allocator would keep
//! for each thread that has done it (P13).

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc;

type Work = Box<dyn FnOnce() + Send>;

#[derive(Clone)]
pub(super) struct MeasuringThread(mpsc::Sender<Work>);

impl MeasuringThread {
    pub(super) fn start() -> io::Result<MeasuringThread> {
        let (sender, to_run) = mpsc::channel::<Work>();
        std::thread::Builder::new().name("measures".into()).spawn(move || {
            for work in to_run {
                // A panic fails only its own work.
                let _ = catch_unwind(AssertUnwindSafe(work));
            }
        })?;
        Ok(MeasuringThread(sender))
    }

    /// Returns at once. The work runs after all that was given before.
    pub(super) fn spawn(&self, work: impl FnOnce() + Send + 'static) {
        self.0.send(Box::new(work)).expect("the thread lasts as long as a sender");
    }

    /// The same, but returns when the work has ended.
    pub(super) fn run(&self, work: impl FnOnce() + Send + 'static) {
        let (end, ended) = mpsc::channel();
        self.spawn(move || {
            work();
            let _ = end.send(());
        });
        let _ = ended.recv();
    }
}
