//! JOB: what has become of a job in each work queue. It is a [script](super::script).
//!
//! A job with a stored [result](super::job_results) is done. Otherwise a queue knows the jobs that it still owes, and
//! those that were cancelled. Any other job has failed if it has a dead letter, and is done if it certainly has none. A
//! retry has the id of its letter, so the dedup window finds it.
//!
//! The queue is asked before the dead letters are read, because it finishes a failed job only when its letter is
//! durable.

use super::failed::{REDRIVE_QUEUE, dead_header, job_offset};
use super::job_ids::id_texts;
use super::job_results::{self, LOOK_AGAIN_MS};
use super::job_search::JobFilter;
use super::key_backlogs;
use super::script::{Client, Script, ScriptOrder};
use crate::api::{
    DeadLetterIds, Item, JobFailure, JobInQueue, JobStage, JobState, JobStep, PartitionList, PartitionName, ReadFrom,
    Reply, StepResult, TopicRef, command, name_of,
};
use crate::error::{Code, RequestError};
use crate::format::backlog::BacklogEntry;
use crate::format::job_result::ResultName;
use crate::format::message::Message;
use crate::format::producers::{Id, is_of_text};
use crate::format::{layout, names};
use crate::ordered::OrderedSet;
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
/// The longest wait of one request.
const WAIT_MS_MAX: u64 = 60_000;

/// The request.
pub(crate) struct JobQuery {
    pub(crate) topic: TopicRef,
    pub(crate) job: JobName,
    /// The escaped name of the only queue to tell of.
    pub(crate) queue: Option<String>,
    /// How long to wait until the job has ended in those queues.
    pub(crate) wait_ms: u64,
}

pub(crate) enum JobName {
    Position {
        /// `None`: the topic must have only one partition.
        partition: Option<u32>,
        offset: u64,
        /// Instead of telling of that job, it looks for these from there on.
        search: Option<JobFilter>,
    },
    /// Any of them.
    Ids(Vec<Id>),
    /// Instead of telling of these jobs, it lists the texts of their ids.
    TextsOf(OrderedSet<u64>),
    /// Instead of telling of jobs, it lists the keys of this queue that have the most.
    KeysOf { queue: String, max: u64 },
}

/// What the log has at the offset of a job.
enum StoredJob {
    Message {
        time_ms: i64,
        due_ms: Option<i64>,
        /// The hash of its key.
        key: u64,
        only_queue: Option<Vec<u8>>,
        id_text: Option<Vec<u8>>,
    },
    /// Or it never had a message for readers: a marker, or an aborted record.
    Removed,
    /// It waits for a transaction or for copies.
    Invisible,
}

/// A partition, with the logs that can have its dead letters, the oldest first.
struct JobPartition<'a> {
    partition: &'a PartitionName,
    dead_logs: Vec<String>,
    only_queue: Option<&'a str>,
}

impl JobQuery {
    pub(crate) fn of(topic: TopicRef, job: JobName) -> JobQuery {
        JobQuery { topic, job, queue: None, wait_ms: 0 }
    }

    /// `encode` appends the reply in the form of the protocol.
    pub(crate) fn script(self, encode: impl FnOnce(&mut Vec<u8>, Result<Reply, RequestError>) + 'static) -> Script {
        Script::new(ScriptOrder::Alone, async move |client| {
            let mut out = Vec::new();
            encode(&mut out, self.run(&client).await);
            out
        })
    }

    async fn run(self, client: &Client) -> Result<Reply, RequestError> {
        let PartitionList { logs, .. } = client.call(command::Partitions { topic: self.topic.clone() }).await?;
        let deadline_ms = client.now_ms() + self.wait_ms.min(WAIT_MS_MAX);
        // A wait can end early for each job of a batch.
        let mut rounds_left = WAIT_MS_MAX / LOOK_AGAIN_MS + BATCH_MAX;
        loop {
            let reply = self.look(client, &logs).await?;
            let Reply::JobSteps(steps) = &reply else { return Ok(reply) };
            let wait_ms = deadline_ms.saturating_sub(client.now_ms()).min(LOOK_AGAIN_MS);
            let open = steps.iter().find(|step| step.state.is_open()).filter(|_| wait_ms > 0 && rounds_left > 0);
            let Some(JobStep { partition, offset, queue, .. }) = open else { return Ok(reply) };
            let topic = logs.iter().find(|log| log.index == *partition).map(|log| log.name.as_str().into());
            let wait = command::AwaitEnd { topic, queue: queue.clone(), offset: *offset, wait_ms };
            drop(reply);
            client.set_memory_usage(0);
            client.call(wait).await?;
            rounds_left -= 1;
        }
    }

    async fn look(&self, client: &Client, logs: &[PartitionName]) -> Result<Reply, RequestError> {
        let (name, mut steps) = (name_of(&self.topic), Vec::new());
        let place = |partition| JobPartition::of(name, partition, self.queue.as_deref());
        match &self.job {
            JobName::Position { partition: None, offset, .. } if logs.len() > 1 => {
                let message = format!("topic {name} has several partitions; name the job as in 0:{offset}");
                return Err(RequestError::new(Code::BadName, message));
            }
            JobName::Position { partition: index, offset, search } => {
                let partition = logs.iter().find(|log| index.is_none_or(|index| index == log.index));
                let missing = || format!("{name} has no partition {}", index.unwrap_or(0));
                let partition = partition.ok_or_else(|| RequestError::new(Code::NoTopic, missing()))?;
                if let Some(requested) = search {
                    let searched = requested.search(client, place(partition).topic(), *offset).await?;
                    return Ok(Reply::Searched(Box::new(searched)));
                }
                place(partition).follow(client, *offset, &mut steps).await?;
            }
            JobName::TextsOf(offsets) => {
                return Ok(Reply::IdTexts(id_texts(client, self.topic.clone(), offsets).await?));
            }
            JobName::KeysOf { queue, max } => {
                return Ok(Reply::KeyBacklogs(key_backlogs::largest(client, logs, queue, *max).await?));
            }
            JobName::Ids(ids) => {
                for place in logs.iter().map(place) {
                    for &id in ids {
                        let offsets = client.call(command::FindId { topic: place.topic(), id }).await?;
                        for offset in offsets.take(BATCH_MAX as usize) {
                            place.follow(client, offset, &mut steps).await?;
                        }
                    }
                }
                // The topic forgets an id long before the result of its job expires.
                if let (Some(id), Some(first)) = (ids.iter().find(|id| is_of_text(**id)), logs.first())
                    && steps.is_empty()
                    && let find = (command::FindResult { topic: place(first).topic(), name: ResultName::Id(*id) })
                    && let Some(result) = client.call(find).await?
                    && let Some(partition) = logs.iter().find(|log| log.index == result.partition)
                    && place(partition).has_queue_of(client, result.queue_id, result.offset).await?
                {
                    place(partition).follow(client, result.offset, &mut steps).await?;
                }
            }
        }
        Ok(Reply::JobSteps(steps))
    }
}

impl<'a> JobPartition<'a> {
    fn of(topic: &str, partition: &'a PartitionName, only_queue: Option<&'a str>) -> JobPartition<'a> {
        let mut dead_logs = Vec::new();
        // In a topic that has grown, this one has the earlier letters of partition 0.
        if partition.index == 0 {
            dead_logs.push(layout::dead_letters(topic.strip_suffix("%230").unwrap_or(topic)));
        }
        dead_logs.push(layout::dead_letters(&partition.name));
        dead_logs.dedup();
        JobPartition { partition, dead_logs, only_queue }
    }

    fn topic(&self) -> TopicRef {
        Some(self.partition.name.as_str().into())
    }

    /// Whether the queue with this id still exists, and keeps results. Otherwise the offset may name another job now.
    async fn has_queue_of(&self, client: &Client, queue_id: u64, offset: u64) -> Result<bool, RequestError> {
        match client.call(command::LocateJob { topic: self.topic(), offset }).await {
            Err(error) if error.is(Code::OutOfRange) => Ok(false),
            queues => Ok(queues?.iter().any(|it| it.results.is_some_and(|source| source.queue_id == queue_id))),
        }
    }

    /// Adds the steps of a job, queue by queue.
    async fn follow(&self, client: &Client, first: u64, steps: &mut Vec<JobStep>) -> Result<(), RequestError> {
        let queues = client.call(command::LocateJob { topic: self.topic(), offset: first }).await?;
        if queues.is_empty() {
            let message = format!("topic {} has no work queue, so its messages are no jobs", self.partition.name);
            return Err(RequestError::new(Code::NoGroup, message));
        }
        let stored = self.stored(client, first).await?;
        for in_queue in queues.into_iter().filter(|it| self.only_queue.is_none_or(|only| only == it.queue)) {
            if let StoredJob::Message { only_queue: Some(only), .. } = &stored
                && only != names::unescape(&in_queue.queue).as_bytes()
            {
                continue;
            }
            let mut next = Some(self.step(client, first, in_queue, &stored).await?);
            for _ in 0..STEPS_MAX {
                let Some(mut step) = next.take() else { break };
                if let JobState::Failed(JobFailure { retry: Some(offset), .. }) = step.state {
                    next = self.step_of_retry(client, offset, &step.queue).await?;
                }
                client.keep(
                    size_of::<JobStep>()
                        + step.queue.len()
                        + step.id_text.as_ref().map_or(0, Vec::len)
                        + step.state.error_bytes()
                        + job_results::limit_reply(steps, &mut step),
                );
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

    async fn stored(&self, client: &Client, offset: u64) -> Result<StoredJob, RequestError> {
        let from = Vec::from([(self.topic(), ReadFrom::Offset(offset))]);
        let messages = match client.call(command::Read { from, max: 1, wait_ms: 0, meta: true }).await {
            Err(error) if error.is(Code::OutOfRange) => return Ok(StoredJob::Invisible),
            messages => messages?,
        };
        let mut stored = if messages.is_empty() { StoredJob::Invisible } else { StoredJob::Removed };
        messages.for_each(|item| match item {
            Item::Message { offset: at, message, .. } if at == offset => {
                let (time_ms, only_queue) = (message.timestamp_ms, message.only_queue().map(Vec::from));
                let id_text = message.id_text().map(Vec::from);
                let key = BacklogEntry::of(at, &message, true).key;
                stored = StoredJob::Message { time_ms, due_ms: message.due_ms(), key, only_queue, id_text };
            }
            _ => {}
        });
        Ok(stored)
    }

    async fn step(
        &self,
        client: &Client,
        offset: u64,
        JobInQueue { queue, stage, is_paused, progress, results }: JobInQueue,
        stored: &StoredJob,
    ) -> Result<JobStep, RequestError> {
        let (time_ms, id_text) = match stored {
            StoredJob::Message { time_ms, id_text, .. } => (Some(*time_ms), id_text.clone()),
            StoredJob::Removed | StoredJob::Invisible => (None, None),
        };
        let may_be_done = match &stage {
            JobStage::Done(job) => !job.is_result_dropped,
            JobStage::Finished { is_cancelled, .. } => *is_cancelled != Some(true),
            _ => false,
        };
        let stored_result = match results.filter(|_| may_be_done) {
            Some(source) => job_results::of_job(client, self.topic(), source, offset).await?,
            None => None,
        };
        let mut state = match (stage, stored) {
            _ if stored_result.is_some() => JobState::Done(None),
            (JobStage::Replaced, _) => JobState::Replaced,
            (JobStage::Skipped, _) => JobState::Skipped,
            (JobStage::Done(job), _) => JobState::Done(Some(job)),
            (JobStage::Pending(pending), _) if pending.run.is_some() => JobState::Pending(pending),
            (JobStage::Finished { is_cancelled, letters }, _) => {
                match self.find_letter(client, (offset, time_ms), &queue, letters).await? {
                    DeadLetterSearch::Found(failure) => JobState::Failed(failure),
                    DeadLetterSearch::Incomplete => JobState::Unknown,
                    DeadLetterSearch::Absent => match (is_cancelled, stored) {
                        (Some(true), _) => JobState::Cancelled,
                        (Some(false), StoredJob::Message { .. }) => JobState::Done(None),
                        // Retention may have removed it before it ran.
                        _ => JobState::Unknown,
                    },
                }
            }
            (_, StoredJob::Removed) => JobState::Unknown,
            (JobStage::Pending(pending), _) => JobState::Pending(pending),
            (JobStage::Scheduled { at_ms }, _) => JobState::Scheduled { at_ms },
            (JobStage::Blocked { behind }, _) => JobState::Blocked { behind },
            (JobStage::Unseen, StoredJob::Invisible) => JobState::Blocked { behind: None },
            (JobStage::Unseen, &StoredJob::Message { due_ms: Some(at_ms), .. }) if at_ms > client.wall_ms() as i64 => {
                JobState::Scheduled { at_ms }
            }
            (JobStage::Unseen | JobStage::Ready, _) => JobState::Ready,
        };
        let mut limited_by = None;
        if let (StoredJob::Message { key, .. }, "ready" | "blocked") = (stored, state.word()) {
            let wait = client.call(command::FindWait { topic: self.topic(), queue: queue.clone(), key: *key }).await?;
            match wait.behind.filter(|first| *first != offset && !matches!(state, JobState::Pending(_))) {
                Some(first) => state = JobState::Blocked { behind: Some(first) },
                None => limited_by = wait.limited_by,
            }
        }
        let result = match &state {
            JobState::Done(Some(job)) if job.is_result_dropped => Some(StepResult::Dropped),
            JobState::Done(_) => results.map(|_| StepResult::Missing),
            _ => None,
        };
        let partition = self.partition.index;
        let mut step =
            JobStep { partition, offset, queue, is_paused, time_ms, id_text, state, limited_by, progress, result };
        if let Some(stored_result) = stored_result {
            job_results::complete(&mut step, *stored_result);
        }
        Ok(step)
    }

    /// Reads all dead letters of the partition. Their times can't narrow that, because the clock may have been set.
    async fn find_letter(
        &self,
        client: &Client,
        (offset, time_ms): (u64, Option<i64>),
        queue: &str,
        letters: Option<DeadLetterIds>,
    ) -> Result<DeadLetterSearch, RequestError> {
        let Some(letters) = letters else { return Ok(DeadLetterSearch::Absent) };
        let (name, mut found) = (names::unescape(queue), None);
        let (mut count, mut is_in_doubt, mut reaches_back) = (0, false, false);
        for dead in &self.dead_logs {
            let visit = |at, letter: &Message<'_>| {
                let is_of_job =
                    job_offset(letter) == Some(offset) && dead_header(letter, "group") == Some(name.as_bytes());
                // Letters are removed from the oldest on, so the job's would still be there.
                reaches_back |= letter.producer == Some((letters.producer, 0)) || Some(letter.timestamp_ms) < time_ms;
                match letter.producer.filter(|(producer, _)| *producer == letters.producer) {
                    Some(id) if is_of_job => found = Some((dead, at, id, failure_of(letter))),
                    Some((_, sequence)) => count += u32::from(sequence < letters.stored),
                    // This queue has given it up before a repair, unless an earlier one of its name has.
                    None => is_in_doubt |= is_of_job && letter.timestamp_ms >= letters.since_ms,
                }
            };
            let is_whole = each_letter(client, dead, visit).await?;
            is_in_doubt |= !is_whole;
        }
        let Some((dead, letter, id, failure)) = found else {
            let is_certain = !is_in_doubt && (reaches_back || count >= letters.stored);
            return Ok(if is_certain { DeadLetterSearch::Absent } else { DeadLetterSearch::Incomplete });
        };
        let in_queues = client.call(command::LocateJob { topic: Some(dead.as_str().into()), offset: letter }).await?;
        let is_closed = |it: &JobInQueue| {
            it.queue == REDRIVE_QUEUE && matches!(it.stage, JobStage::Finished { .. } | JobStage::Done(_))
        };
        let retry = client.call(command::FindId { topic: self.topic(), id }).await?.next();
        Ok(DeadLetterSearch::Found(JobFailure { is_open: !in_queues.iter().any(is_closed), retry, ..failure }))
    }
}

/// The result of the search for a job's dead letter.
enum DeadLetterSearch {
    Found(JobFailure),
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

fn failure_of(letter: &Message<'_>) -> JobFailure {
    let text = |what| dead_header(letter, what).map(|bytes| String::from_utf8_lossy(bytes).into_owned());
    JobFailure {
        at_ms: letter.timestamp_ms,
        deliveries: text("deliveries").unwrap_or_default(),
        reason: text("reason").unwrap_or_default(),
        error: text("error"),
        is_open: true,
        retry: None,
    }
}
