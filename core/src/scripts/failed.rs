//! FAILED, RETRY, REDRIVE and DROP: the dead letters that nobody has dealt with. They are [scripts](super::script).
//!
//! A letter is dealt with when the work queue `redrive` of the dead-letter topic has confirmed it. A retry first publishes it
//! again, with a header that names its queue, forces that, and then cancels it there. After a crash in between, the letter is still
//! listed. The next retry publishes it with the same id, so it is stored once (P16).
//!
//! A redrive is a retry without that header, so all readers of the topic get the message.
//!
//! Letters outlive their topic. Those of an earlier topic of the same name belong to no queue, like those of a deleted
//! queue, even if another queue has its name now.

use super::redrive::{self, CheckLimits, RedriveResult};
use super::script::{Client, Script, ScriptOrder};
use crate::api::{
    Attributes, Body, Content, FlowEntry, Item, Level, LogContents, Messages, PartitionList, PartitionName,
    PendingStatus, Publish, QueueContents, ReadFrom, Reply, Request, SeekTo, TopicRef, WaitingKind, command, name_of,
};
use crate::error::{Code, RequestError};
use crate::format::flow::{JobKey, NAME_HEADER};
use crate::format::message::Message;
use crate::format::{job, layout, names};
use crate::ordered::{OrderedMap, OrderedSet};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// The work queue of a dead-letter topic that records which letters are dealt with.
pub const REDRIVE_QUEUE: &str = "redrive";
/// So many letters are read at once. The dedup window of the topic has to cover them.
pub(crate) const AT_ONCE: u64 = 100;
/// A list ends when it has so many bytes.
const LIST_BYTES: u64 = 4 << 20;

/// One of the four requests.
#[derive(Clone)]
pub(crate) struct FailedJobsRequest {
    pub(crate) action: FailedJobsAction,
    pub(crate) readers: Readers,
    pub(crate) topic: TopicRef,
    /// `None`: of every queue.
    pub(crate) group: Option<String>,
    /// Offsets in the dead-letter topic.
    pub(crate) range: Range<u64>,
    /// Only these. Empty: all.
    pub(crate) only: OrderedSet<u64>,
    pub(crate) key: Option<Vec<u8>>,
    /// The text of the id with which the job was published.
    pub(crate) id: Option<Vec<u8>>,
    /// A part of the value or of the error.
    pub(crate) text: Option<Vec<u8>>,
    /// Only those that are younger than the topic, and so not of an earlier topic of the same name.
    pub(crate) since_creation: bool,
    pub(crate) scope: DeadLetterScope,
    /// Only the jobs that had these partitions and offsets in the topic. Empty: all.
    pub(crate) jobs: OrderedSet<(u32, u64)>,
}

/// The dead-letter logs that a request covers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum DeadLetterScope {
    /// The client knows no partitions, so a topic with several is refused.
    Unpartitioned,
    AllLogs,
    /// Only the log `<topic>.dead`.
    OwnLog,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FailedJobsAction {
    /// At most so many.
    List(u64),
    Retry,
    Drop,
}

/// Who gets the message of a retry.
#[derive(Clone)]
pub(crate) enum Readers {
    /// The work queue in which the job has failed.
    OwnQueue,
    /// Every queue and group. For them it is a new message, so it must be within the limits of a publish.
    All(CheckLimits),
}

/// The result of a request.
pub(crate) enum FailedJobsResponse {
    Reply(Reply),
    Redriven(Vec<RedriveResult>),
}

/// What a request has done so far.
#[derive(Default)]
struct RequestProgress {
    /// The letters that it has marked as dealt with.
    count: u64,
    redriven: Vec<RedriveResult>,
}

/// The work queues of the topic. A retry for one that is gone would reach nobody.
struct TopicQueues {
    by_name: OrderedMap<Vec<u8>, QueueContents>,
    topic_created_ms: i64,
}

impl TopicQueues {
    /// The name of the queue to which a letter goes back.
    fn of<'a>(&self, letter: &Message<'a>) -> Option<&'a [u8]> {
        let name = dead_header(letter, "group")?;
        let queue = self.by_name.get(name)?;
        // The id is certain, whatever the clock did. The time is for a letter that a repair or import has renumbered.
        let is_its_own = letter.producer.is_some_and(|(producer, _)| producer == queue.letters_producer);
        (is_its_own || (letter.timestamp_ms > queue.created_ms && !self.is_older_than_topic(letter))).then_some(name)
    }

    /// The escaped name of the queue that has given up the letter's job, and the job's offset.
    fn job_of(&self, letter: &Message<'_>) -> Option<(String, u64)> {
        let (name, (producer, _)) = (dead_header(letter, "group")?, letter.producer?);
        self.by_name.get(name).filter(|queue| queue.letters_producer == producer)?;
        Some((names::escape(str::from_utf8(name).ok()?).into(), job_offset(letter)?))
    }

    fn is_older_than_topic(&self, letter: &Message<'_>) -> bool {
        // The id is certain, whatever the clock did. The time is for a queue that was made again in the same topic.
        let is_of_a_queue = |(id, _)| self.by_name.values().any(|queue| queue.letters_producer == id);
        letter.timestamp_ms <= self.topic_created_ms && !letter.producer.is_some_and(is_of_a_queue)
    }
}

/// The retry of one letter.
struct Retry {
    letter: u64,
    /// The ways to publish it. The next one is tried if the message is over a limit.
    attempts: Vec<Result<Request, RequestError>>,
    /// See [`TopicQueues::job_of`].
    job: Option<(String, u64)>,
}

pub(crate) fn job_offset(letter: &Message<'_>) -> Option<u64> {
    str::from_utf8(dead_header(letter, "offset")?).ok()?.parse().ok()
}

pub(crate) fn dead_header<'a>(letter: &Message<'a>, what: &str) -> Option<&'a [u8]> {
    let is_it = |name: &[u8]| name.strip_prefix(job::DEAD.as_bytes()) == Some(what.as_bytes());
    letter.headers().find(|(name, _)| is_it(name)).map(|(_, value)| value)
}

impl FailedJobsRequest {
    /// `encode` appends the reply in the form of the protocol.
    pub(crate) fn script(
        self,
        encode: impl FnOnce(&mut Vec<u8>, Result<FailedJobsResponse, RequestError>) + 'static,
    ) -> Script {
        Script::new(ScriptOrder::Alone, async move |client| {
            let mut out = Vec::new();
            let is_change = !self.is_list();
            let result = self.run(&client).await;
            if is_change {
                client.tells_of_change(&result);
            }
            encode(&mut out, result);
            out
        })
    }

    async fn run(self, client: &Client) -> Result<FailedJobsResponse, RequestError> {
        let (action, is_redrive, mut progress) = (self.action, self.is_redrive(), RequestProgress::default());
        let messages = if self.scope == DeadLetterScope::Unpartitioned {
            let dead = layout::dead_letters(name_of(&self.topic));
            self.run_in_log(client, &dead, &mut progress).await?
        } else {
            self.run_in_partitions(client, &mut progress).await?
        };
        Ok(match action {
            FailedJobsAction::List(_) => FailedJobsResponse::Reply(Reply::Messages { messages, meta: true }),
            FailedJobsAction::Retry if is_redrive => FailedJobsResponse::Redriven(progress.redriven),
            FailedJobsAction::Retry => FailedJobsResponse::Reply(Reply::Retried { count: progress.count }),
            FailedJobsAction::Drop => FailedJobsResponse::Reply(Reply::Dropped { count: progress.count }),
        })
    }

    fn is_redrive(&self) -> bool {
        matches!(self.readers, Readers::All(_))
    }

    fn is_list(&self) -> bool {
        matches!(self.action, FailedJobsAction::List(_))
    }

    /// An error in one partition does not stop the others. The result is then the first error.
    async fn run_in_partitions(
        mut self,
        client: &Client,
        progress: &mut RequestProgress,
    ) -> Result<Messages, RequestError> {
        let PartitionList { logs: partitions, is_plain } =
            client.call(command::Partitions { topic: self.topic.clone() }).await?;
        let jobs = core::mem::take(&mut self.jobs);
        let is_unknown = |index: u32| partitions.binary_search_by_key(&index, |partition| partition.index).is_err();
        if let Some((index, _)) = jobs.iter().find(|(index, _)| is_unknown(*index)) {
            let message = format!("{} has no partition {index}; nothing was done", name_of(&self.topic));
            return Err(RequestError::new(Code::NoTopic, message));
        }
        let (mut list, mut failure, mut no_group, mut has_group) = (Messages::default(), None, None, false);
        for (partition, dead) in self.logs(&partitions) {
            let mut request = FailedJobsRequest { topic: Some(partition.name.as_str().into()), ..self.clone() };
            request.jobs.extend(jobs.range((partition.index, 0)..=(partition.index, u64::MAX)));
            if request.jobs.is_empty() && !jobs.is_empty() {
                continue;
            }
            // A full list still shows one letter of each log, so that the client knows where to go on.
            if self.is_list() && client.keep(0) >= LIST_BYTES {
                request.action = FailedJobsAction::List(1);
            }
            match request.run_in_log(client, &dead, progress).await {
                Ok(letters) => {
                    has_group = true;
                    if !is_plain && !letters.is_empty() {
                        list.push_partition(dead, partition.index);
                    }
                    list.append(letters);
                }
                Err(error) if error.is(Code::NoGroup) => no_group = no_group.or(Some(error)),
                Err(error) => failure = failure.or(Some(error)),
            }
        }
        if let (Some(error), Some(group)) = (no_group.as_mut().filter(|_| partitions.len() > 1), &self.group) {
            error.message = format!("topic {} has no work queue {group}", name_of(&self.topic));
        }
        failure.or(no_group.filter(|_| !has_group)).map_or(Ok(list), Err)
    }

    /// The names of the dead-letter logs, each after the partition that its letters come from.
    fn logs<'a>(&self, partitions: &'a [PartitionName]) -> Vec<(&'a PartitionName, String)> {
        // In a topic that has grown, this one has the earlier letters of partition 0.
        let own = partitions.first().map(|first| (first, layout::dead_letters(name_of(&self.topic))));
        let mut logs = Vec::from_iter(own);
        if self.scope == DeadLetterScope::AllLogs && partitions.len() > 1 {
            logs.extend(partitions.iter().map(|partition| (partition, layout::dead_letters(&partition.name))));
        }
        logs
    }

    /// Returns the letters of a list. Adds those that it has retried or dropped to `progress`.
    async fn run_in_log(
        mut self,
        client: &Client,
        dead: &str,
        progress: &mut RequestProgress,
    ) -> Result<Messages, RequestError> {
        let queues = self.queues(client).await?;
        // A redrive names letters that are stored already.
        if !self.is_redrive() {
            client.call(command::AwaitDeadLetters { topic: self.topic.clone() }).await?;
        }
        let dead: TopicRef = Some(dead.into());
        match client.call(command::Status { topic: dead.clone() }).await {
            // A job that fails again at once is not retried a second time.
            Ok(status) => {
                self.range = self.range.start.max(status.start)..self.range.end.min(status.marks[Level::Durable]);
            }
            Err(error) if !error.is(Code::NoTopic) => return Err(error),
            _ => self.range = 0..0,
        }
        let (mut list, mut damage) = (Messages::default(), None);
        loop {
            let (mut letters, open) = match self.next_letters(client, &dead).await {
                Ok(Some(next)) => next,
                Ok(None) => break,
                // A list can't have both letters and an error, and a redrive goes by the order of the letters.
                Err(error) if error.is(Code::Corrupt) && !self.is_list() && !self.is_redrive() => {
                    damage = damage.or(Some(error));
                    self.range.start += 1;
                    continue;
                }
                Err(error) => return Err(error),
            };
            let lost = without_letter(&open, &letters);
            let (mut chosen, mut retries) = (Vec::new(), Vec::new());
            letters.for_each(|item| match item {
                Item::Message { message, .. } if self.since_creation && queues.is_older_than_topic(&message) => {}
                Item::Message { offset, message, .. } if open.contains(&offset) && self.takes(offset, &message) => {
                    if self.action == FailedJobsAction::Retry {
                        retries.extend(self.retry(&queues, offset, &message));
                    } else if self.group.is_none() || queues.of(&message).is_some() {
                        chosen.push(offset);
                    }
                }
                _ => {}
            });
            if let FailedJobsAction::List(max) = self.action {
                chosen.truncate((max - list.count()) as usize);
                letters.retain(|offset| chosen.contains(&offset), false);
                let bytes = client.keep(letters.detach());
                list.append(letters);
                if list.count() == max || (bytes >= LIST_BYTES && list.count() > 0) {
                    break;
                }
            } else if !chosen.is_empty() || !retries.is_empty() {
                drop(letters);
                let settled = settle(client, &self, &dead, chosen, retries, progress).await;
                settled.map_err(|error| self.with_count(error, progress))?;
            }
            if !self.is_list() && !lost.is_empty() {
                forget(client, &dead, lost).await.map_err(|error| self.with_count(error, progress))?;
            }
        }
        damage.map_or(Ok(list), |error| Err(self.with_count(error, progress)))
    }

    /// Adds to an error what the request has done nevertheless.
    fn with_count(&self, error: RequestError, progress: &RequestProgress) -> RequestError {
        match progress.count {
            0 if self.is_redrive() => error,
            count => RequestError::new(error.kind, format!("after {count} letters: {}", error.message)),
        }
    }

    async fn queues(&self, client: &Client) -> Result<TopicQueues, RequestError> {
        let LogContents { queues: all, created_ms, .. } =
            client.call(command::CountContents { topic: self.topic.clone(), with_queues: true }).await?;
        if let Some(group) = self.group.as_ref().filter(|group| all.iter().all(|queue| queue.name != **group)) {
            let topic = name_of(&self.topic);
            let message = format!(
                "topic {topic} has no work queue {group}; name its @TOPIC, or * for all queues, also deleted ones"
            );
            return Err(RequestError::new(Code::NoGroup, message));
        }
        let by_name = all.into_iter().map(|queue| (names::unescape(&queue.name).as_bytes().into(), queue));
        Ok(TopicQueues { by_name: by_name.collect(), topic_created_ms: created_ms })
    }

    /// Reads on. Also returns the offsets of those that were not dealt with. `None`: there are no more.
    async fn next_letters(
        &mut self,
        client: &Client,
        dead: &TopicRef,
    ) -> Result<Option<(Messages, OrderedSet<u64>)>, RequestError> {
        let from = self.only.range(self.range.start..).next().copied().unwrap_or(self.range.start);
        if from >= self.range.end {
            return Ok(None);
        }
        let open = open_letters(client, dead, from).await?;
        let Some(&first) = open.first().filter(|first| **first < self.range.end) else { return Ok(None) };
        self.range.start = first;
        let (from, max) = (Vec::from([(dead.clone(), ReadFrom::Offset(first))]), AT_ONCE.min(self.range.end - first));
        let mut messages = client.call(command::Read { from, max, wait_ms: 0, meta: true }).await?;
        // The list of open letters says nothing about those after it.
        let (mut end, known) = (first, first + AT_ONCE);
        messages.for_each(|item| match item {
            Item::Message { offset, .. } if offset < known => end = offset + 1,
            Item::Gap { first, next } if first < known => end = next,
            _ => {}
        });
        messages.narrow_gaps(|_| Vec::new());
        self.range.start = end;
        Ok((end > first).then_some((messages, open.range(..end.min(self.range.end)).copied().collect())))
    }

    fn takes(&self, offset: u64, letter: &Message<'_>) -> bool {
        let is_of = |group: &String| dead_header(letter, "group") == Some(names::unescape(group).as_bytes());
        let has = |text: &Vec<u8>| {
            [letter.value]
                .into_iter()
                .chain(dead_header(letter, "error"))
                .any(|it| memchr::memmem::find(it, text).is_some())
        };
        // By now all jobs are of one partition.
        let is_named =
            |(index, _): &(u32, u64)| job_offset(letter).is_some_and(|offset| self.jobs.contains(&(*index, offset)));
        (self.only.is_empty() || self.only.contains(&offset))
            && self.jobs.first().is_none_or(is_named)
            && self.group.as_ref().is_none_or(is_of)
            && self.key.as_ref().is_none_or(|key| letter.key == Some(key))
            && self.id.as_ref().is_none_or(|id| letter.id_text() == Some(id))
            && self.text.as_ref().is_none_or(has)
    }

    /// `None`: the letter has no reader to go back to.
    fn retry(&self, queues: &TopicQueues, offset: u64, letter: &Message<'_>) -> Option<Retry> {
        let Readers::All(check_limits) = &self.readers else {
            let attempts = Vec::from([Ok(self.again(letter, queues.of(letter)?))]);
            return Some(Retry { letter: offset, attempts, job: queues.job_of(letter) });
        };
        // Without a queue's name, a client has published the letter.
        let is_from_queue = dead_header(letter, "group").is_some();
        if is_from_queue && queues.is_older_than_topic(letter) {
            return None;
        }
        let id = redrive::publish_id(offset, letter, is_from_queue);
        let attempts = redrive::attempts(&self.topic, letter, id, flow_of_retry(letter), check_limits);
        Some(Retry { letter: offset, attempts, job: None })
    }

    /// The message as it was published, for this queue alone.
    fn again(&self, letter: &Message<'_>, queue: &[u8]) -> Request {
        let (mut attributes, mut nulls) = (Attributes::of(letter), letter.nulls());
        attributes.forget_fate(&mut nulls);
        attributes.headers.push((job::QUEUE.into(), queue.into()));
        let value = Body::from(Bytes::copy_from_slice(letter.value));
        let content = Content::with_id_text(attributes, &nulls, value, letter.producer, letter.id_text());
        let flow = flow_of_retry(letter);
        let publish = Publish {
            topic: self.topic.clone(),
            level: Level::Accepted,
            id: letter.producer,
            priority: 0,
            flow,
            content,
        };
        command::Republish { topic: self.topic.clone(), publish }.into()
    }
}

/// How the retry of a letter takes the place of its job in a flow.
fn flow_of_retry(letter: &Message<'_>) -> Option<Rc<FlowEntry>> {
    let (_, name) = letter.headers().find(|(header, _)| *header == NAME_HEADER.as_bytes())?;
    let retried = Some(JobKey { queue_id: letter.producer?.0, offset: job_offset(letter)? });
    Some(Rc::new(FlowEntry { name: names::escape(str::from_utf8(name).ok()?).into(), retried }))
}

/// The first offsets from `from` on that were not dealt with.
async fn open_letters(client: &Client, dead: &TopicRef, from: u64) -> Result<OrderedSet<u64>, RequestError> {
    let (topic, group, max) = (dead.clone(), String::from(REDRIVE_QUEUE), AT_ONCE);
    let mut open = OrderedSet::new();
    match client.call(command::Waiting { topic, group, kind: WaitingKind::All, from, max }).await {
        Ok(waiting) => open.extend(waiting.iter().map(|(offset, _)| offset)),
        Err(error) if !error.is(Code::NoGroup) => return Err(error),
        _ => return Ok((from..from + max).collect()),
    }
    open.extend(pending_letters(client, dead, from).await?.iter().map(|letter| letter.offset));
    Ok(open)
}

fn without_letter(offsets: &OrderedSet<u64>, letters: &Messages) -> Vec<u64> {
    let mut left = offsets.clone();
    letters.for_each(|item| {
        if let Item::Message { offset, .. } = item {
            left.remove(&offset);
        }
    });
    Vec::from_iter(left)
}

/// Marks letters that a repair has given up as dealt with. Otherwise they would count for ever.
async fn forget(client: &Client, dead: &TopicRef, offsets: Vec<u64>) -> Result<(), RequestError> {
    match client.call(command::Cancel { topic: dead.clone(), group: REDRIVE_QUEUE.into(), offsets }).await {
        Err(error) if !error.is(Code::NoGroup) => Err(error),
        _ => Ok(()),
    }
}

async fn pending_letters(client: &Client, dead: &TopicRef, from: u64) -> Result<Vec<PendingStatus>, RequestError> {
    let (topic, group) = (dead.clone(), String::from(REDRIVE_QUEUE));
    client.call(command::Pending { topic, group, from, max: AT_ONCE, idle_ms: 0, consumer: None }).await
}

/// Returns the offset of the new message, or the error of the last attempt.
async fn publish(client: &Client, attempts: Vec<Result<Request, RequestError>>) -> Result<u64, RequestError> {
    let mut attempts = attempts.into_iter();
    loop {
        let reply = match attempts.next().expect("the last attempt ends the loop") {
            Ok(request) => client.run(request).await,
            Err(error) => Err(error),
        };
        match reply {
            Ok(Reply::Published { offset, .. }) => return Ok(offset),
            Ok(_) => unreachable!("that is its reply"),
            Err(error) if attempts.len() > 0 && redrive::is_over_a_limit(&error) => {}
            Err(error) => return Err(error),
        }
    }
}

/// Publishes the retries, and then marks their letters and `offsets` as dealt with. Counts those that nobody else has
/// marked meanwhile.
async fn settle(
    client: &Client,
    request: &FailedJobsRequest,
    dead: &TopicRef,
    mut offsets: Vec<u64>,
    mut retries: Vec<Retry>,
    progress: &mut RequestProgress,
) -> Result<(), RequestError> {
    let (topic, group) = (dead.clone(), String::from(REDRIVE_QUEUE));
    let open = command::Open {
        topic: topic.clone(),
        group: group.clone(),
        at: SeekTo::Start,
        makes_topic: false,
        settings: None,
    };
    client.call(open).await?;
    // The hold lasts until the letters are marked. It leaves out those that an earlier release's redrive has reserved.
    let held;
    if !retries.is_empty() {
        let letters = retries.iter().map(|retry| retry.letter).collect();
        held = client.call(command::Hold { topic: topic.clone(), group: group.clone(), offsets: letters }).await?;
        retries.retain(|retry| held.contains(&retry.letter));
    }
    let mut result = Ok(());
    let mut retried: OrderedMap<String, OrderedSet<u64>> = OrderedMap::new();
    for Retry { letter, attempts, job } in retries {
        let stored = publish(client, attempts).await;
        if stored.as_ref().err().is_none_or(|error| error.is(Code::NotReplicated)) {
            offsets.push(letter);
        }
        if request.is_redrive() {
            progress.redriven.push(RedriveResult { letter, stored });
        } else if let Err(error) = stored {
            result = Err(RequestError::new(error.kind, format!("letter {letter}: {}", error.message)));
            break;
        }
        if let Some((queue, offset)) = job {
            retried.entry(queue).or_default().insert(offset);
        }
    }
    // Crash story: *the retry that was lost*.
    client.call(command::ForceOwnDisk {}).await?;
    for (queue, jobs) in retried {
        let dead_header = client.call(command::NoteRetried { topic: request.topic.clone(), queue, jobs });
        // A queue that was deleted meanwhile can't be reset either.
        if let Some(error) = dead_header.await.err().filter(|error| !error.is(Code::NoGroup)) {
            return Err(error);
        }
    }
    if !offsets.is_empty() {
        progress.count += client.call(command::Cancel { topic, group, offsets }).await?;
    }
    result
}
