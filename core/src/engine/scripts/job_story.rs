//! JOB: what has become of a job in each work queue. It is a [script](super::script).
//!
//! Nothing is stored for this. A queue knows the jobs that it still owes, and those that were cancelled. Any other job
//! has failed if it has a dead letter, and is done if it certainly has none. A retry has the id of its letter, so the
//! dedup window finds it.
//!
//! The queue is asked before the dead letters are read, because it finishes a failed job only when its letter is
//! durable.

use super::failed::{REDRIVE_QUEUE, job_offset, noted};
use super::job_search::Wanted;
use super::script::{Client, Order, Script};
use crate::engine::api::{
    Failure, Item, JobInQueue, JobState, JobStep, Letters, PartitionList, PartitionName, ReadFrom, Reply, Stage,
    TopicRef, command, name_of,
};
use crate::engine::error::{Code, RequestError};
use crate::engine::format::message::Message;
use crate::engine::format::producers::Id;
use crate::engine::format::{layout, names};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// So many dead letters are read at once.
const LETTERS_AT_ONCE: u64 = 1000;
/// A job is followed through so many retries (P13). The last step names the next one.
const STEPS_MAX: usize = 20;
/// The most messages of a batch that its id names (P13).
const BATCH_MAX: u64 = 100;

/// The request.
pub(crate) struct JobQuery {
    pub(crate) topic: TopicRef,
    pub(crate) job: JobName,
}

pub(crate) enum JobName {
    Position {
        /// `None`: the topic must have only one partition.
        partition: Option<u32>,
        offset: u64,
        /// Instead of telling of that job, it looks for these from there on.
        search: Option<Wanted>,
    },
    /// Any of them.
    Ids(Vec<Id>),
}

/// What the log has at the offset of a job.
enum Stored {
    Message {
        time_ms: i64,
        due_ms: Option<i64>,
        only_queue: Option<Vec<u8>>,
    },
    /// Or it never had a message for readers: a marker, or an aborted record.
    Removed,
    /// It waits for a transaction or for copies.
    Invisible,
}

/// A partition, with the logs that can have its dead letters, the oldest first.
struct Place<'a> {
    partition: &'a PartitionName,
    dead_logs: Vec<String>,
}

impl JobQuery {
    /// `encode` appends the reply in the form of the protocol.
    pub(crate) fn script(self, encode: impl FnOnce(&mut Vec<u8>, Result<Reply, RequestError>) + 'static) -> Script {
        Script::new(Order::Alone, async move |client| {
            let mut out = Vec::new();
            encode(&mut out, self.run(&client).await);
            out
        })
    }

    async fn run(self, client: &Client) -> Result<Reply, RequestError> {
        let PartitionList { logs, .. } = client.call(command::Partitions { topic: self.topic.clone() }).await?;
        let (name, mut steps) = (name_of(&self.topic), Vec::new());
        let place = |partition| Place::of(name, partition);
        match self.job {
            JobName::Position { partition: None, offset, .. } if logs.len() > 1 => {
                let message = format!("topic {name} has several partitions; name the job as in 0:{offset}");
                return Err(RequestError::new(Code::BadName, message));
            }
            JobName::Position { partition: index, offset, search } => {
                let partition = logs.iter().find(|log| index.is_none_or(|index| index == log.index));
                let missing = || format!("{name} has no partition {}", index.unwrap_or(0));
                let partition = partition.ok_or_else(|| RequestError::new(Code::NoTopic, missing()))?;
                if let Some(wanted) = search {
                    let searched = wanted.search(client, place(partition).topic(), offset).await?;
                    return Ok(Reply::Searched(Box::new(searched)));
                }
                place(partition).follow(client, offset, &mut steps).await?;
            }
            JobName::Ids(ids) => {
                for place in logs.iter().map(place) {
                    for &id in &ids {
                        let offsets = client.call(command::FindId { topic: place.topic(), id }).await?;
                        for offset in offsets.take(BATCH_MAX as usize) {
                            place.follow(client, offset, &mut steps).await?;
                        }
                    }
                }
            }
        }
        Ok(Reply::JobSteps(steps))
    }
}

impl<'a> Place<'a> {
    fn of(topic: &str, partition: &'a PartitionName) -> Place<'a> {
        let mut dead_logs = Vec::new();
        // In a topic that has grown, this one has the earlier letters of partition 0.
        if partition.index == 0 {
            dead_logs.push(layout::dead_letters(topic.strip_suffix("%230").unwrap_or(topic)));
        }
        dead_logs.push(layout::dead_letters(&partition.name));
        dead_logs.dedup();
        Place { partition, dead_logs }
    }

    fn topic(&self) -> TopicRef {
        Some(self.partition.name.as_str().into())
    }

    /// Adds the steps of a job, queue by queue.
    async fn follow(&self, client: &Client, first: u64, steps: &mut Vec<JobStep>) -> Result<(), RequestError> {
        let queues = client.call(command::LocateJob { topic: self.topic(), offset: first }).await?;
        if queues.is_empty() {
            let message = format!("topic {} has no work queue, so its messages are no jobs", self.partition.name);
            return Err(RequestError::new(Code::NoGroup, message));
        }
        let stored = self.stored(client, first).await?;
        for in_queue in queues {
            if let Stored::Message { only_queue: Some(only), .. } = &stored
                && only != names::unescape(&in_queue.queue).as_bytes()
            {
                continue;
            }
            let mut next = Some(self.step(client, first, in_queue, &stored).await?);
            for _ in 0..STEPS_MAX {
                let Some(step) = next.take() else { break };
                if let JobState::Failed(Failure { retry: Some(offset), .. }) = step.state {
                    next = self.step_of_retry(client, offset, &step.queue).await?;
                }
                client.keep(size_of::<JobStep>() + step.queue.len() + step.state.error_bytes());
                steps.push(step);
            }
        }
        Ok(())
    }

    /// `None`: the queue was deleted meanwhile.
    async fn step_of_retry(&self, client: &Client, offset: u64, queue: &str) -> Result<Option<JobStep>, RequestError> {
        let queues = client.call(command::LocateJob { topic: self.topic(), offset }).await?;
        let Some(in_queue) = queues.into_iter().find(|it| it.queue == queue) else { return Ok(None) };
        let stored = self.stored(client, offset).await?;
        self.step(client, offset, in_queue, &stored).await.map(Some)
    }

    async fn stored(&self, client: &Client, offset: u64) -> Result<Stored, RequestError> {
        let from = Vec::from([(self.topic(), ReadFrom::Offset(offset))]);
        let messages = match client.call(command::Read { from, max: 1, wait_ms: 0, meta: true }).await {
            Err(error) if error.is(Code::OutOfRange) => return Ok(Stored::Invisible),
            messages => messages?,
        };
        let mut stored = if messages.is_empty() { Stored::Invisible } else { Stored::Removed };
        messages.for_each(|item| match item {
            Item::Message { offset: at, message, .. } if at == offset => {
                let (time_ms, only_queue) = (message.timestamp_ms, message.only_queue().map(Vec::from));
                stored = Stored::Message { time_ms, due_ms: message.due_ms(), only_queue };
            }
            _ => {}
        });
        Ok(stored)
    }

    async fn step(
        &self,
        client: &Client,
        offset: u64,
        JobInQueue { queue, stage, is_paused }: JobInQueue,
        stored: &Stored,
    ) -> Result<JobStep, RequestError> {
        let time_ms = if let Stored::Message { time_ms, .. } = stored { Some(*time_ms) } else { None };
        let state = match (stage, stored) {
            (Stage::Skipped, _) => JobState::Skipped,
            (Stage::Pending(pending), _) if pending.run.is_some() => JobState::Pending(pending),
            (Stage::Finished { is_cancelled, letters }, _) => {
                match self.find_letter(client, (offset, time_ms), &queue, letters).await? {
                    Search::Found(failure) => JobState::Failed(failure),
                    Search::Incomplete => JobState::Unknown,
                    Search::Absent => match (is_cancelled, stored) {
                        (Some(true), _) => JobState::Cancelled,
                        (Some(false), Stored::Message { .. }) => JobState::Done,
                        // Retention may have removed it before it ran.
                        _ => JobState::Unknown,
                    },
                }
            }
            (_, Stored::Removed) => JobState::Unknown,
            (Stage::Pending(pending), _) => JobState::Pending(pending),
            (Stage::Scheduled { at_ms }, _) => JobState::Scheduled { at_ms },
            (Stage::Blocked { behind }, _) => JobState::Blocked { behind },
            (Stage::Unseen, Stored::Invisible) => JobState::Blocked { behind: None },
            (Stage::Unseen, &Stored::Message { due_ms: Some(at_ms), .. }) if at_ms > client.wall_ms() as i64 => {
                JobState::Scheduled { at_ms }
            }
            (Stage::Unseen | Stage::Ready, _) => JobState::Ready,
        };
        Ok(JobStep { partition: self.partition.index, offset, queue, is_paused, time_ms, state })
    }

    /// Reads all dead letters of the partition. Their times can't narrow that, because the clock may have been set.
    async fn find_letter(
        &self,
        client: &Client,
        (offset, time_ms): (u64, Option<i64>),
        queue: &str,
        letters: Option<Letters>,
    ) -> Result<Search, RequestError> {
        let Some(letters) = letters else { return Ok(Search::Absent) };
        let (name, mut found) = (names::unescape(queue), None);
        let (mut count, mut is_in_doubt, mut reaches_back) = (0, false, false);
        for dead in &self.dead_logs {
            let visit = |at, letter: &Message<'_>| {
                let is_of_job = job_offset(letter) == Some(offset) && noted(letter, "group") == Some(name.as_bytes());
                // Letters are removed from the oldest on, so the job's would still be there.
                reaches_back |= letter.producer == Some((letters.producer, 0)) || Some(letter.timestamp_ms) < time_ms;
                match letter.producer.filter(|(producer, _)| *producer == letters.producer) {
                    Some(id) if is_of_job => found = Some((dead, at, id, failure_of(letter))),
                    Some((_, sequence)) => count += u32::from(sequence < letters.stored),
                    // An earlier queue of this name has given it up, or this one before a repair.
                    None => is_in_doubt |= is_of_job,
                }
            };
            let is_whole = each_letter(client, dead, visit).await?;
            is_in_doubt |= !is_whole;
        }
        let Some((dead, letter, id, failure)) = found else {
            let is_certain = !is_in_doubt && (reaches_back || count >= letters.stored);
            return Ok(if is_certain { Search::Absent } else { Search::Incomplete });
        };
        let in_queues = client.call(command::LocateJob { topic: Some(dead.as_str().into()), offset: letter }).await?;
        let is_closed = |it: &JobInQueue| it.queue == REDRIVE_QUEUE && matches!(it.stage, Stage::Finished { .. });
        let retry = client.call(command::FindId { topic: self.topic(), id }).await?.next();
        Ok(Search::Found(Failure { is_open: !in_queues.iter().any(is_closed), retry, ..failure }))
    }
}

/// The result of the search for a job's dead letter.
enum Search {
    Found(Failure),
    Absent,
    /// Letters were removed, or can't be read.
    Incomplete,
}

/// Returns whether it could read every letter from the log's start on. A log that does not exist has none.
async fn each_letter(
    client: &Client,
    dead: &str,
    mut visit: impl FnMut(u64, &Message<'_>),
) -> Result<bool, RequestError> {
    let topic: TopicRef = Some(dead.into());
    let extent = match client.call(command::CountContents { topic: topic.clone(), with_queues: false }).await {
        Err(error) if error.is(Code::NoTopic) => return Ok(true),
        contents => contents?.extent,
    };
    let (mut next, mut has_gap) = (extent.start, false);
    while next < extent.end {
        let (from, before) = (Vec::from([(topic.clone(), ReadFrom::Offset(next))]), next);
        match client.call(command::Read { from, max: LETTERS_AT_ONCE, wait_ms: 0, meta: true }).await {
            Ok(letters) => letters.for_each(|item| match item {
                Item::Message { offset, message, .. } => {
                    visit(offset, &message);
                    next = offset + 1;
                }
                Item::Gap { next: end, .. } => (next, has_gap) = (end, true),
                Item::Topic(_) => {}
            }),
            Err(error) if error.is(Code::Corrupt) || error.is(Code::NoTopic) || error.is(Code::OutOfRange) => {}
            Err(error) => return Err(error),
        }
        if next <= before {
            return Ok(false);
        }
    }
    Ok(!has_gap)
}

fn failure_of(letter: &Message<'_>) -> Failure {
    let text = |what| noted(letter, what).map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    Failure {
        at_ms: letter.timestamp_ms,
        deliveries: text("deliveries").unwrap_or_default(),
        reason: text("reason").unwrap_or_default(),
        error: text("error"),
        is_open: true,
        retry: None,
    }
}
