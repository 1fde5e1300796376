//! Where the requests of the page and of monitoring run, and how many at a time (P13).
//!
//! Each needs a connection to the broker. Probes have lanes of their own, so that no slow request holds them up.

use super::answer::{Answer, HttpError};
use super::capacity::{Capacity, Share};
use super::measuring_thread::MeasuringThread;
use hyper::StatusCode;
use serde_json::Value;
use std::sync::Arc;
use tokio::sync::{Semaphore, oneshot};

/// A kind of request that blocks its thread.
#[derive(Clone, Copy)]
pub(super) enum Lane {
    Page,
    Readiness,
    Metrics,
    /// `/status.json`, and the same for the page.
    Status,
}

pub(super) struct Lanes {
    capacity: Arc<Capacity>,
    page: Arc<Semaphore>,
    page_tasks: Arc<Semaphore>,
    readiness: Arc<Semaphore>,
    metrics: Arc<Semaphore>,
    status: Arc<Semaphore>,
    measuring: MeasuringThread,
}

impl Lanes {
    pub(super) fn new(capacity: Arc<Capacity>, measuring: MeasuringThread) -> Lanes {
        let turns = |count| Arc::new(Semaphore::new(count));
        Lanes {
            capacity,
            page: turns(8),
            page_tasks: turns(8),
            readiness: turns(2),
            metrics: turns(1),
            status: turns(1),
            measuring,
        }
    }

    /// Runs a handler in another thread, when it has its turn.
    pub(super) async fn answer(
        &self,
        lane: Lane,
        handler: impl FnOnce() -> Result<Answer, HttpError> + Send + 'static,
    ) -> Result<Answer, HttpError> {
        let (turns, memory) = match lane {
            Lane::Page => (&self.page, Some(&self.capacity.answers)),
            Lane::Readiness => (&self.readiness, None),
            Lane::Metrics => (&self.metrics, Some(&self.capacity.metrics)),
            Lane::Status => (&self.status, Some(&self.capacity.answers)),
        };
        let turn = turns.clone().acquire_owned().await;
        memory.map_or(Ok(()), |memory| memory.check_room())?;
        let (sender, answered) = oneshot::channel();
        let work = move || {
            // An error means that the client has left.
            let _ = sender.send(handler());
            drop(turn);
        };
        match lane {
            Lane::Page | Lane::Readiness => drop(tokio::task::spawn_blocking(work)),
            Lane::Metrics | Lane::Status => self.measuring.spawn(work),
        }
        let answer = answered.await.map_err(|_| gateway_failed())??;
        Ok(match memory {
            Some(memory) => counted(answer, memory),
            None => answer,
        })
    }

    /// Runs a request of the page in a task of its own, when it has its turn.
    pub(super) async fn answer_in_task(
        &self,
        answering: impl Future<Output = Result<Value, HttpError>> + Send + 'static,
    ) -> Result<Answer, HttpError> {
        let turn = self.page_tasks.clone().acquire_owned().await;
        self.capacity.answers.check_room()?;
        let task = tokio::spawn(async move {
            let _turn = turn;
            answering.await
        });
        let value = task.await.map_err(|_| gateway_failed())??;
        Ok(counted(Answer::of_value(&value), &self.capacity.answers))
    }
}

/// Counts an answer until it is sent.
fn counted(Answer { kind, body }: Answer, memory: &Arc<Share>) -> Answer {
    Answer { kind, body: memory.count(body.len() as u64).attach_to(body) }
}

fn gateway_failed() -> HttpError {
    HttpError::new(StatusCode::INTERNAL_SERVER_ERROR, "the gateway has failed")
}
