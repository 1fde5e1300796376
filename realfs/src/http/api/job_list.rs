//! One page of a list of jobs, in the order of their positions.

use super::call::Call;
use super::fields::{Max, Offset};
use super::offsets::check_takes_offsets;
use super::position::Position;
use crate::http::answer::HttpError;
use plimsoll_client::{self as client, AsyncClient, Code, Error, PendingStatus, Waiting};
use serde::Deserialize;
use utoipa::IntoParams;

/// The broker lists at most so many jobs of a partition. With the same limit for a page, a partition whose list was
/// cut short is the last one of its page, and the next page skips nothing.
const JOBS_MAX: u64 = 10_000;

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(super) struct JobList {
    /// The first offset to list, in a topic with one partition
    #[param(value_type = Offset, required = false)]
    offset: Option<u64>,
    /// Instead of an offset: the first position to list. Later partitions follow
    #[param(value_type = Position, required = false)]
    position: Option<Position>,
    #[serde(default)]
    #[param(default = Max::default)]
    max: Max,
}

/// A kind of job that the broker lists.
pub(super) trait Listed: Sized {
    fn offset(&self) -> u64;

    async fn list(client: &mut AsyncClient, log: &str, queue: &str, from: u64, max: u64) -> Result<Vec<Self>, Error>;
}

impl Listed for PendingStatus {
    fn offset(&self) -> u64 {
        self.offset
    }

    async fn list(client: &mut AsyncClient, log: &str, queue: &str, from: u64, max: u64) -> Result<Vec<Self>, Error> {
        client.pending(log, queue, from, max).await
    }
}

impl Listed for Waiting {
    fn offset(&self) -> u64 {
        self.offset
    }

    async fn list(client: &mut AsyncClient, log: &str, queue: &str, from: u64, max: u64) -> Result<Vec<Self>, Error> {
        client.scheduled(log, queue, from, max).await
    }
}

/// An entry of a list.
pub(super) struct ListedJob<T> {
    pub(super) position: client::Position,
    pub(super) id_text: Option<String>,
    pub(super) job: T,
}

/// The jobs that a request asks for.
pub(super) async fn page<T: Listed>(call: &Call) -> Result<Vec<ListedJob<T>>, HttpError> {
    let mut jobs = page_without_ids::<T>(call).await?;
    let positions = Vec::from_iter(jobs.iter().map(|job| job.position));
    let mut ids = call.log_client().await?.id_texts(call.topic(), &positions).await?;
    for job in &mut jobs {
        job.id_text = ids.remove(&client::Position::new(job.position.partition, job.position.offset));
    }
    Ok(jobs)
}

async fn page_without_ids<T: Listed>(call: &Call) -> Result<Vec<ListedJob<T>>, HttpError> {
    let JobList { offset, position, max } = call.query_from(&[])?;
    let (mut client, topic) = (call.log_client().await?, call.topic());
    let logs = client.partitions(topic).await?;
    if offset.is_some() {
        check_takes_offsets(&mut client, topic, "list it with ?position=0:0, and no offset").await?;
    }
    let first = match (offset.zip(logs.first()), position) {
        (Some((offset, log)), _) => log.position(offset),
        (None, Some(Position(position))) => position,
        (None, None) => client::Position::new(0, 0),
    };
    let (mut jobs, mut has_queue, mut no_queue) = (Vec::new(), false, None);
    for log in logs.iter().filter(|log| log.index >= first.partition) {
        let left = max.0.min(JOBS_MAX).saturating_sub(jobs.len() as u64);
        if left == 0 {
            break;
        }
        let from = if log.index == first.partition { first.offset } else { 0 };
        match T::list(&mut client, &log.name, call.group(), from, left).await {
            // A queue can exist in only some partitions.
            Err(error) if error.is(Code::NoGroup) => no_queue = no_queue.or(Some(error)),
            listed => {
                for job in listed? {
                    jobs.push(ListedJob { position: log.position(job.offset()), id_text: None, job });
                }
                has_queue = true;
            }
        }
    }
    match no_queue {
        Some(error) if !has_queue => Err(error.into()),
        _ => Ok(jobs),
    }
}
