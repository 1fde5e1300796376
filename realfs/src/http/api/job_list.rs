//! One page of a list of jobs, in the order of their positions.

use super::call::Call;
use super::fields::{Max, Offset};
use super::position::Position;
use super::scope::Scope;
use crate::http::answer::Refusal;
use plimsoll_client::{AsyncClient, Code, Error, PendingStatus, Waiting};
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
        client.enable_run_times();
        client.pending(Some(log), queue, from, max).await
    }
}

impl Listed for Waiting {
    fn offset(&self) -> u64 {
        self.offset
    }

    async fn list(client: &mut AsyncClient, log: &str, queue: &str, from: u64, max: u64) -> Result<Vec<Self>, Error> {
        client.scheduled(Some(log), queue, from, max).await
    }
}

/// The jobs that a request asks for, each with its partition and the text of its id.
pub(super) async fn page<T: Listed>(call: &Call) -> Result<Vec<(u32, Option<String>, T)>, Refusal> {
    let jobs = page_without_ids::<T>(call).await?;
    let name = |(partition, job): &(u32, T)| Position::new(*partition, job.offset()).0;
    let names = Vec::from_iter(jobs.iter().map(name));
    let mut ids = call.client_in(Scope::OneLog).await?.id_texts(call.topic(), &names).await?;
    Ok(jobs.into_iter().map(|job| (job.0, ids.remove(&name(&job)), job.1)).collect())
}

async fn page_without_ids<T: Listed>(call: &Call) -> Result<Vec<(u32, T)>, Refusal> {
    let JobList { offset, position, max } = call.query_from(&[])?;
    let (mut client, topic) = (call.client_in(Scope::OneLog).await?, &call.names[0]);
    let scope = call.scope()?;
    let logs = if scope == Scope::Topic { client.partition_list(topic).await? } else { Vec::new() };
    if scope == Scope::OneLog || offset.is_some() {
        let listed = T::list(&mut client, topic, call.group(), offset.unwrap_or(0), max.0).await;
        let jobs = call.advise(listed.map_err(Refusal::from), "list it with ?position=0:0, and no offset").await?;
        let partition = logs.first().map_or(0, |log| log.index);
        return Ok(jobs.into_iter().map(|job| (partition, job)).collect());
    }
    let Position(first) = position.unwrap_or(Position::new(0, 0));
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
                jobs.extend(listed?.into_iter().map(|job| (log.index, job)));
                has_queue = true;
            }
        }
    }
    match no_queue {
        Some(error) if !has_queue => Err(error.into()),
        _ => Ok(jobs),
    }
}
