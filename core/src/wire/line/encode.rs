//! Writes the bytes of replies. Messages are the hot path: everything is appended to one buffer, and numbers are
//! formatted on the stack.

use crate::api::{
    DoneJob, FlowJobView, FlowView, GroupStatus, Item, JobCounts, JobState, JobStep, KeyBacklog, LEVELS, Level,
    PartitionLabel, PartitionList, PendingState, PendingStatus, QueueLimit, QueueStatus, Reply, RunTime, ScheduleView,
    SettingValue, StepResult, TopicStatus, WaitingState, percent,
};
use crate::error::{ErrorKind, RequestError};
use crate::format::flow::{Flow, FlowStage};
use crate::format::layout;
use crate::format::message::{Message, Nulls};
use crate::metric::{Decimal, Histogram, Value};
use crate::settings::Origin;
use crate::wire::{Codec, Features};
use alloc::string::{String, ToString};
use alloc::vec::Vec;

/// Appends a reply: all its lines, each with a newline.
pub(crate) fn encode_reply(out: &mut Vec<u8>, reply: &Reply) {
    encode_for(out, reply, Features::default());
}

/// The same, with the fields that a connection has asked for.
pub(super) fn encode_for(out: &mut Vec<u8>, reply: &Reply, features: Features) {
    match reply {
        Reply::Published { offset, level, batch } => published(out, *offset, *level, *batch),
        Reply::Acked { committed, level } => with_level(out, "ACKED ", *committed, *level),
        Reply::Found { offset } => number(out, "FOUND ", *offset),
        Reply::Sought { offset } => number(out, "SOUGHT ", *offset),
        Reply::Messages { messages, meta } => {
            // A buffer that grows step by step is copied at each step.
            out.reserve(messages.count().saturating_mul(96).min(256 << 10) as usize);
            let mut partitions = messages.partitions();
            messages.for_each(|item| match item {
                Item::Topic(name) => source_line(out, name, partitions.next().flatten()),
                Item::Gap { first, next } => encode_gap(out, first, next),
                Item::Message { offset, message, deliveries } => {
                    message_lines(out, offset, &message, (*meta, features.job_details), deliveries);
                }
            });
            return encode_end(out, messages.count());
        }
        Reply::Frames { first, frames } => {
            let (bytes, salt) = frames.map_or((0, 0), |(range, salt)| (range.length, salt.0));
            number(out, "FRAMES ", *first);
            number(out, " ", bytes);
            number(out, " ", salt);
        }
        Reply::Status(status) => return encode_status(out, status),
        Reply::Topics(topics) => {
            for topic in topics {
                topic_line(out, topic);
            }
            return;
        }
        Reply::End(count) => return encode_end(out, *count),
        Reply::Groups(groups) => return encode_groups(out, groups),
        Reply::Scrub(status) => {
            text(out, "SCRUB running=", if status.is_running { "yes" } else { "no" });
            number(out, " checkedBytes=", status.checked_bytes);
            number(out, " totalBytes=", status.total_bytes);
            number(out, " uncheckedBytes=", status.unchecked_bytes);
            number(out, " damagedSegments=", status.damaged_segments);
        }
        Reply::Metrics(measured) => {
            for of in measured {
                text(out, "METRIC ", of.scope);
                for (name, label) in &of.labels {
                    named(out, name);
                    escaped(out, "", label);
                }
                for (name, value) in &of.values {
                    named(out, name);
                    match value {
                        Value::Number(number) => decimal(out, *number),
                        Value::Histogram(histogram) => encode_histogram(out, histogram),
                    }
                }
                out.push(b'\n');
            }
            return;
        }
        Reply::Confirmed { count, level } => with_level(out, "CONFIRMED ", *count, *level),
        Reply::Opened { next, is_new } => {
            number(out, "OPENED ", *next);
            text(out, " ", if *is_new { "new" } else { "old" });
        }
        Reply::Committed { level, results } => {
            text(out, "COMMITTED ", level.as_str());
            match results {
                Some(results) => results.iter().for_each(|result| number(out, " ", *result)),
                None => text(out, " duplicate=", "yes"),
            }
        }
        Reply::Forced { level } => text(out, "FORCED ", level.as_str()),
        Reply::Consumers(consumers) => {
            for consumer in consumers {
                escaped(out, "CONSUMER name=", if consumer.name.is_empty() { "(none)" } else { &consumer.name });
                number(out, " connection=", consumer.connection);
                number(out, " reserved=", consumer.reserved);
                number(out, " idleMs=", consumer.idle_ms);
                number(out, " first=", consumer.first);
                number(out, " last=", consumer.last);
                counts_above_zero(out, [(" hung=", consumer.hung), (" stuck=", consumer.is_stuck.into())]);
                out.push(b'\n');
            }
            return encode_end(out, consumers.len() as u64);
        }
        Reply::Aborted { offset } => number(out, "ABORTED ", *offset),
        Reply::Extended { offset } => number(out, "EXTENDED ", *offset),
        Reply::Stolen { offset } => number(out, "STOLEN ", *offset),
        Reply::Rejected { offset } => number(out, "REJECTED ", *offset),
        Reply::Promoted { count } => number(out, "PROMOTED ", *count),
        Reply::JobSteps(steps) => return job_steps(out, steps, features.job_details),
        Reply::Schedules(views) => return schedules(out, views),
        Reply::Flows(views) => return flows(out, views),
        Reply::FlowJobs(jobs) => return flow_jobs(out, jobs),
        Reply::DoneJobs(jobs) => {
            for job in jobs {
                number(out, "DONE ", job.offset);
                done_fields(out, job);
                out.push(b'\n');
            }
            return encode_end(out, jobs.len() as u64);
        }
        Reply::KeyBacklogs(keys) => return key_backlogs(out, keys),
        Reply::IdTexts(texts) => {
            for (offset, text) in texts {
                number(out, "ID ", *offset);
                id_text(out, Some(text));
                out.push(b'\n');
            }
            return encode_end(out, texts.len() as u64);
        }
        Reply::Searched(searched) => {
            number(out, "SEARCHED next=", searched.next);
            number(out, " left=", searched.left);
            for (name, offsets) in [(" found=", &searched.found), (" retries=", &searched.retries)] {
                text(out, name, &Vec::from_iter(offsets.iter().map(u64::to_string)).join(","));
            }
            out.push(b'\n');
            return encode_end(out, 1);
        }
        Reply::Cancelled { count } => number(out, "CANCELLED ", *count),
        Reply::Retried { count } => number(out, "RETRIED ", *count),
        Reply::Dropped { count } => number(out, "DROPPED ", *count),
        Reply::Configured(settings) => {
            text(out, "CONFIGURED", "");
            for (row, value) in settings.iter() {
                named(out, row.name);
                text(out, "", &row.show(value));
            }
        }
        Reply::Waiting(messages) => {
            for (offset, state) in messages {
                number(out, "WAITING ", *offset);
                match state {
                    WaitingState::Ready => text(out, " state=", "ready"),
                    WaitingState::Blocked => text(out, " state=", "blocked"),
                    WaitingState::Scheduled { at_ms } => number(out, " state=scheduled at=", *at_ms),
                }
                out.push(b'\n');
            }
            return encode_end(out, messages.len() as u64);
        }
        Reply::Partitions(PartitionList { logs, .. }) => {
            for log in logs {
                text(out, "PARTITION name=", &log.name);
                number(out, " index=", log.index);
                out.push(b'\n');
            }
            return encode_end(out, logs.len() as u64);
        }
        Reply::TopicsWithPartitions(topics) => {
            for (status, set) in topics {
                topic_line(out, status);
                if let Some(set) = set {
                    add_field(out, "topic", [&set.name]);
                    add_partition(out, set.index);
                }
            }
            return;
        }
        Reply::Queues(queues) => return encode_queues(out, queues),
        Reply::Pending(messages) => return encode_pending(out, messages),
        Reply::Created { topic } => text(out, "CREATED ", topic),
        Reply::Paused { group, is_paused } => text(out, if *is_paused { "PAUSED " } else { "RESUMED " }, group),
        Reply::Purged { start } => number(out, "PURGED ", *start),
        Reply::Deleted { topic, group } => {
            text(out, "DELETED ", topic);
            if let Some(group) = group {
                text(out, " ", group);
            }
        }
        Reply::Altered { topic } => text(out, "ALTERED ", topic),
        Reply::Settings(settings) => {
            for SettingValue { name, value, origin } in settings {
                setting(out, name, value, *origin);
            }
            return encode_end(out, settings.len() as u64);
        }
        Reply::Snapshot { directory } => {
            text(out, "SNAPSHOT ", "");
            out.extend(one_line(directory));
            text(out, "/", layout::SNAPSHOT);
        }
        Reply::SnapshotEnded => text(out, "SNAPSHOT END", ""),
        Reply::Switching { address } => text(out, "SWITCHING ", address),
        Reply::Authenticated { user } => text(out, "AUTHENTICATED ", user),
        Reply::Reset => out.extend_from_slice(b"RESET"),
        Reply::Consuming { name } => escaped(out, "CONSUMING ", name),
        Reply::Pong => text(out, "PONG", ""),
        Reply::Hello { hello, is_detached } => {
            text(out, "HELLO version=", hello.version);
            number(out, " maxPayload=", hello.payload_bytes_max);
            number(out, " maxPublishBatch=", hello.publish_batch_bytes_max);
            number(out, " maxPublishBatchMessages=", hello.queue_messages);
            number(out, " maxUnanswered=", hello.unanswered_max);
            number(out, " maxFetchWaitMs=", hello.fetch_wait_ms_max);
            number(out, " maxFetchBytes=", hello.fetch_bytes_max);
            if *is_detached {
                text(out, " store=", "detached");
            }
        }
        Reply::Bye => text(out, "BYE", ""),
        // Only scripts get the other replies.
        _ => text(out, "OK", ""),
    }
    out.push(b'\n');
}

/// Appends the reply to `STATUS`.
pub fn encode_status(out: &mut Vec<u8>, status: &TopicStatus) {
    text(out, "STATUS topic=", &status.topic);
    number(out, " start=", status.start);
    for row in LEVELS.iter().rev().filter(|row| status.has_copies || !row.needs_copies) {
        text(out, " ", row.mark);
        number(out, "=", status.marks[row.level]);
    }
    number(out, " segments=", status.segments);
    number(out, " bytes=", status.bytes);
    number(out, " groups=", status.groups);
    number(out, " forces=", status.forces);
    number(out, " forceMeanUs=", status.force_mean_us);
    number(out, " forceTotalMs=", status.force_total_ms);
    number(out, " unforcedMax=", status.unforced_max);
    number(out, " unforcedMaxMs=", status.unforced_ms_max);
    number(out, " packed=", status.packed);
    number(out, " packedBytes=", status.packed_bytes);
    number(out, " packFailures=", status.pack_failures);
    number(out, " uncheckedBytes=", status.unchecked_bytes);
    number(out, " damagedSegments=", status.damaged_segments);
    number(out, " log=", status.log);
    out.push(b'\n');
}

/// Appends the reply to `GROUPS`.
pub fn encode_groups(out: &mut Vec<u8>, groups: &[GroupStatus]) {
    for group in groups {
        text(out, "GROUP name=", &group.group);
        number(out, " committed=", group.committed);
        number(out, " lag=", group.lag);
        text(out, " held=", if group.held { "yes" } else { "no" });
        encode_paused(out, group.paused);
        out.push(b'\n');
    }
    encode_end(out, groups.len() as u64);
}

/// Appends the reply to `QUEUES`.
pub fn encode_queues(out: &mut Vec<u8>, queues: &[QueueStatus]) {
    for queue in queues {
        text(out, "QUEUE name=", &queue.group);
        number(out, " confirmed=", queue.confirmed);
        number(out, " next=", queue.next);
        number(out, " ready=", queue.ready);
        number(out, " reserved=", queue.reserved);
        number(out, " delayed=", queue.delayed);
        number(out, " dying=", queue.dying);
        number(out, " waiting=", queue.waiting);
        number(out, " journalBytes=", queue.journal_bytes);
        number(out, " journalForces=", queue.journal_forces);
        number(out, " damaged=", queue.damaged);
        number(out, " pending=", queue.pending);
        number(out, " consumers=", queue.consumers);
        encode_paused(out, queue.paused);
        let waiting = [(" scheduled=", queue.scheduled), (" blocked=", queue.blocked)];
        counts_above_zero(out, waiting);
        counts_above_zero(out, [(" longestMs=", queue.longest_ms), (" slow=", queue.slow)]);
        let JobCounts { done, failing, hung, stuck_workers, keys, replaced, dropped_results, limited_by } =
            queue.details;
        counts_above_zero(out, [(" done=", done), (" failing=", failing)]);
        counts_above_zero(out, [(" hung=", hung), (" stuckWorkers=", stuck_workers)]);
        counts_above_zero(out, [(" keys=", keys), (" replaced=", replaced), (" droppedResults=", dropped_results)]);
        limit(out, limited_by);
        out.push(b'\n');
    }
    encode_end(out, queues.len() as u64);
}

/// Appends the reply to `PENDING`.
pub fn encode_pending(out: &mut Vec<u8>, messages: &[PendingStatus]) {
    for message in messages {
        number(out, "PENDING ", message.offset);
        number(out, " deliveries=", message.deliveries);
        match &message.state {
            PendingState::Reserved { connection, peer, left_ms } => {
                number(out, " state=reserved connection=", *connection);
                escaped(out, " peer=", peer);
                number(out, " leftMs=", *left_ms);
            }
            PendingState::Ready { due_ms: 0 } => text(out, " state=", "ready"),
            PendingState::Ready { due_ms } => number(out, " state=delayed dueMs=", *due_ms),
            PendingState::Dying => text(out, " state=", "dying"),
        }
        number(out, " idleMs=", message.idle_ms);
        run_time(out, message.run);
        message.error.iter().for_each(|error| escaped(out, " error=", error));
        out.push(b'\n');
    }
    encode_end(out, messages.len() as u64);
}

fn job_steps(out: &mut Vec<u8>, steps: &[JobStep], with_details: bool) {
    for step in steps {
        number(out, "JOB offset=", step.offset);
        number(out, " partition=", step.partition);
        text(out, " queue=", &step.queue);
        text(out, " state=", step.state.word());
        step.time_ms.into_iter().for_each(|time_ms| number(out, " time=", time_ms));
        job_details(out, &step.state);
        if with_details {
            id_text(out, step.id_text.as_deref());
            limit(out, step.limited_by);
            if let JobState::Done(Some(job)) = &step.state {
                done_fields(out, job);
            }
            step.progress.iter().for_each(|progress| escaped(out, " progress=", progress));
            step.result.iter().for_each(|result| result_fields(out, result));
        }
        if step.is_paused {
            text(out, " paused=", "yes");
        }
        out.push(b'\n');
    }
    encode_end(out, steps.len() as u64);
}

fn result_fields(out: &mut Vec<u8>, result: &StepResult) {
    text(out, " resultState=", result.word());
    if let StepResult::Stored(value) = result {
        text(out, " result=", "");
        percent::encode(out, value);
    }
}

fn key_backlogs(out: &mut Vec<u8>, keys: &[KeyBacklog]) {
    for backlog in keys {
        number(out, "KEY waiting=", backlog.waiting);
        number(out, " running=", backlog.running);
        limit(out, backlog.limited_by);
        if let Some(key) = &backlog.key {
            text(out, " key=", "");
            percent::encode(out, key);
        }
        out.push(b'\n');
    }
    encode_end(out, keys.len() as u64);
}

fn limit(out: &mut Vec<u8>, limited_by: Option<QueueLimit>) {
    if let Some(limit) = limited_by {
        text(out, " limitedBy=", limit.as_str());
    }
}

fn job_details(out: &mut Vec<u8>, state: &JobState) {
    match state {
        JobState::Scheduled { at_ms } => number(out, " at=", *at_ms),
        JobState::Blocked { behind: Some(first) } => number(out, " behind=", *first),
        JobState::Pending(pending) => {
            number(out, " deliveries=", pending.deliveries);
            match &pending.state {
                PendingState::Reserved { peer, .. } => escaped(out, " peer=", peer),
                PendingState::Ready { due_ms: due_ms @ 1.. } => number(out, " dueMs=", *due_ms),
                PendingState::Ready { .. } | PendingState::Dying => {}
            }
            run_time(out, pending.run);
            pending.error.iter().for_each(|error| escaped(out, " error=", error));
        }
        JobState::Failed(failure) => {
            number(out, " at=", failure.at_ms);
            escaped(out, " deliveries=", &failure.deliveries);
            escaped(out, " reason=", &failure.reason);
            text(out, " letter=", if failure.is_open { "open" } else { "closed" });
            failure.retry.into_iter().for_each(|offset| number(out, " retry=", offset));
            failure.error.iter().for_each(|error| escaped(out, " error=", error));
        }
        _ => {}
    }
}

fn done_fields(out: &mut Vec<u8>, job: &DoneJob) {
    number(out, " at=", job.at_ms);
    number(out, " deliveries=", job.deliveries);
    job.ran_ms.into_iter().for_each(|ms| number(out, " ranMs=", ms));
    if !job.worker.is_empty() {
        escaped(out, " peer=", &job.worker);
    }
}

#[inline]
fn id_text(out: &mut Vec<u8>, id: Option<&[u8]>) {
    if let Some(id) = id {
        text(out, " idText=", "");
        percent::encode(out, id);
    }
}

fn counts_above_zero<const N: usize>(out: &mut Vec<u8>, counts: [(&str, u64); N]) {
    for (name, count) in counts {
        if count > 0 {
            number(out, name, count);
        }
    }
}

fn run_time(out: &mut Vec<u8>, run: Option<RunTime>) {
    let Some(run) = run else { return };
    number(out, " runningMs=", run.ms);
    if run.is_slow {
        text(out, " slow=", "yes");
    }
}

impl PartitionLabel {
    /// Appends a reply with this label.
    pub(crate) fn encode(&self, out: &mut Vec<u8>, codec: &dyn Codec, reply: &Reply, is_duplicate: bool) {
        match (self, reply) {
            (PartitionLabel::Index(index), Reply::Published { .. }) => {
                match is_duplicate {
                    true => codec.encode_duplicate(out, reply),
                    false => codec.encode(out, reply),
                }
                add_partition(out, *index);
            }
            (
                PartitionLabel::Index(index),
                Reply::Groups(_)
                | Reply::Queues(_)
                | Reply::Pending(_)
                | Reply::Consumers(_)
                | Reply::Waiting(_)
                | Reply::DoneJobs(_),
            ) => {
                let lines = lines_of_partition(out, reply, *index);
                encode_end(out, lines);
            }
            (PartitionLabel::Source(log), Reply::Messages { messages, .. }) if !messages.is_empty() => {
                source_line(out, &log.name, Some(log.index));
                codec.encode(out, reply);
            }
            (PartitionLabel::Taken(from), Reply::Messages { messages, .. }) if !messages.is_empty() => {
                text(out, "FROM ", &from.log.name);
                number(out, " partition=", from.log.index);
                number(out, " part=", from.place);
                number(out, " leaseMs=", from.lease_ms);
                number(out, " timeoutMs=", from.timeout_ms);
                number(out, " retryMs=", from.retry_ms);
                text(out, " more=", if from.has_more { "yes\n" } else { "no\n" });
                codec.encode(out, reply);
            }
            (PartitionLabel::Parts(indexes), Reply::Committed { results: Some(_), .. }) => {
                codec.encode(out, reply);
                add_field(out, "partitions", indexes.iter().map(u32::to_string));
            }
            _ => codec.encode(out, reply),
        }
    }
}

/// Appends the lines of a list without its `END`, each with the partition. Returns their number.
pub(super) fn lines_of_partition(out: &mut Vec<u8>, list: &Reply, index: u32) -> u64 {
    let (mut encoded, mut count) = (Vec::new(), 0);
    encode_reply(&mut encoded, list);
    let mut lines = encoded.split_inclusive(|byte| *byte == b'\n');
    lines.next_back();
    for line in lines {
        out.extend_from_slice(line);
        add_partition(out, index);
        count += 1;
    }
    count
}

/// Adds a field to the last line. It has at least one value, and commas between them.
pub(super) fn add_field(out: &mut Vec<u8>, name: &str, values: impl IntoIterator<Item = impl AsRef<str>>) {
    out.pop();
    named(out, name);
    for value in values {
        text(out, value.as_ref(), ",");
    }
    out.pop();
    out.push(b'\n');
}

fn add_partition(out: &mut Vec<u8>, index: u32) {
    add_field(out, "partition", [itoa::Buffer::new().format(index)]);
}

#[cold]
fn source_line(out: &mut Vec<u8>, name: &str, index: Option<u32>) {
    text(out, "FROM ", name);
    out.push(b'\n');
    if let Some(index) = index {
        add_partition(out, index);
    }
}

fn topic_line(out: &mut Vec<u8>, topic: &TopicStatus) {
    text(out, "TOPIC name=", &topic.topic);
    number(out, " start=", topic.start);
    number(out, " durable=", topic.marks[Level::Durable]);
    number(out, " next=", topic.marks[Level::Accepted]);
    number(out, " bytes=", topic.bytes);
    if let Some(reason) = topic.quarantined {
        text(out, " quarantined=", reason);
    }
    out.push(b'\n');
}

/// Appends an error. `with_cause`: the connection has asked for the fields that follow the code.
pub(crate) fn error(out: &mut Vec<u8>, error: &RequestError, with_cause: bool) {
    text(out, "ERR ", error.code().as_str());
    if with_cause {
        text(out, ";cause=", cause(error.kind));
        if let ErrorKind::BadQueueSetting(name) = error.kind {
            text(out, ";setting=", name);
        }
        if let Some(part) = error.part {
            number(out, ";part=", part);
        }
    }
    out.push(b' ');
    out.extend(one_line(&error.message));
    out.push(b'\n');
}

/// Clients compare these words, so they never change.
fn cause(kind: ErrorKind) -> &'static str {
    match kind {
        ErrorKind::Fenced => "fenced",
        ErrorKind::SignInRequired => "sign-in-required",
        ErrorKind::UnknownVerb => "unknown-verb",
        ErrorKind::OtherSettings => "other-settings",
        ErrorKind::DelayTooLong => "delay-too-long",
        ErrorKind::NoCopiesConfigured => "not-configured",
        ErrorKind::BadQueueSetting(_) => "bad-queue-setting",
        ErrorKind::BadHeader | ErrorKind::BadHeaderName => "bad-header",
        ErrorKind::BadNulls => "bad-nulls",
        ErrorKind::TimedOut => "timed-out",
        ErrorKind::ResultTooLarge => "result-too-large",
        ErrorKind::NoSchedule => "no-schedule",
        ErrorKind::NoFlow => "no-flow",
        ErrorKind::FlowEnded => "flow-ended",
        ErrorKind::Plain(_)
        | ErrorKind::RedisErr
        | ErrorKind::RedisNoGroup
        | ErrorKind::ResultDropped
        | ErrorKind::AskPartner
        | ErrorKind::Kafka(_) => "other",
    }
}

/// The reply to `ENABLE`.
pub(super) fn enabled(names: &[&str]) -> Vec<u8> {
    let mut out = Vec::from(*b"ENABLED");
    names.iter().for_each(|name| text(&mut out, " ", name));
    out.push(b'\n');
    out
}

/// Appends free text, such as a path, as one word. Only `%` and what could end a word or a line are percent-encoded, so
/// clients that don't decode still show ordinary paths as they are.
pub(super) fn escaped(out: &mut Vec<u8>, before: &str, value: &str) {
    out.extend_from_slice(before.as_bytes());
    for character in value.chars() {
        let mut buffer = [0; 4];
        let bytes = character.encode_utf8(&mut buffer).as_bytes();
        if character == '%' || character.is_whitespace() || character.is_control() {
            percent::encode(out, bytes);
        } else {
            out.extend_from_slice(bytes);
        }
    }
}

/// A text that may not be from the broker, such as the name of a file. Control characters are replaced, so that it stays one line.
pub(in crate::wire) fn one_line(text: &str) -> impl Iterator<Item = u8> {
    text.bytes().map(|byte| if byte.is_ascii_control() { b' ' } else { byte })
}

#[inline]
pub(super) fn message_lines(
    out: &mut Vec<u8>,
    offset: u64,
    message: &Message<'_>,
    (meta, with_id_text): (bool, bool),
    deliveries: Option<u32>,
) {
    let value = message.value;
    // The payload, two numbers of 20 digits and the words around them. So the buffer grows at most once for a message.
    out.reserve(value.len() + 64);
    if meta {
        number(out, "MSGX ", offset);
        number(out, " ", value.len() as u64);
        number(out, " time=", message.timestamp_ms);
        if let Some((producer, sequence)) = message.producer {
            number(out, " id=", producer);
            number(out, ":", u64::from(sequence));
        }
        if with_id_text {
            id_text(out, message.id_text());
        }
        if let Some(sent_ms) = message.sent_ms {
            number(out, " sent=", sent_ms);
        }
        if let Some(key) = message.key {
            text(out, " key=", "");
            percent::encode(out, key);
        }
        for (name, value) in message.headers() {
            text(out, " h.", "");
            percent::encode(out, name);
            out.push(b'=');
            percent::encode(out, value);
        }
        let nulls = message.nulls();
        if !nulls.is_empty() {
            text(out, " null=", &null_list(&nulls));
        }
        if let Some(deliveries) = deliveries {
            number(out, " deliveries=", deliveries);
        }
        out.push(b'\n');
    } else if value.is_empty() || value.ends_with(b"\r") || memchr::memchr(b'\n', value).is_some() {
        number(out, "MSGN ", offset);
        number(out, " ", value.len() as u64);
        out.push(b'\n');
    } else {
        number(out, "MSG ", offset);
        out.push(b' ');
    }
    out.extend_from_slice(value);
    out.push(b'\n');
}

/// What follows `null=`: the word `value`, and the indexes of headers.
pub(in crate::wire) fn null_list(nulls: &Nulls) -> String {
    let headers = nulls.headers.iter().map(u16::to_string);
    nulls.value.then(|| "value".into()).into_iter().chain(headers).collect::<Vec<_>>().join(",")
}

/// Appends `GAP`: the messages from `first` up to but not including `next` were removed.
pub(super) fn encode_gap(out: &mut Vec<u8>, first: u64, next: u64) {
    number(out, "GAP ", first);
    number(out, " ", next);
    out.push(b'\n');
}

fn schedules(out: &mut Vec<u8>, views: &[ScheduleView]) {
    for ScheduleView { key, schedule, next, problem, shows_message, is_changed } in views {
        text(out, "SCHEDULE topic=", &key.topic);
        text(out, " name=", &key.name);
        schedule.definition.write_timing(out);
        schedule.write_progress(out);
        if !next.is_empty() {
            text(out, " next=", &Vec::from_iter(next.iter().map(|(time_ms, _)| time_ms.to_string())).join(","));
            text(out, " nextLocal=", &Vec::from_iter(next.iter().map(|(_, local)| local.as_str())).join(","));
        }
        if let Some(problem) = problem {
            escaped(out, " problem=", problem);
        }
        if let Some(is_changed) = is_changed {
            text(out, " changed=", if *is_changed { "yes" } else { "no" });
        }
        if *shows_message {
            schedule.definition.write_attributes(out);
            text(out, " value=", "");
            percent::encode(out, &schedule.definition.value);
        }
        out.push(b'\n');
    }
    encode_end(out, views.len() as u64);
}

fn flows(out: &mut Vec<u8>, views: &[FlowView]) {
    for view in views {
        let Flow { definition, stage, opened_ms, changed_ms, .. } = &view.flow;
        text(out, "FLOW name=", &view.name);
        text(out, " topic=", &definition.topic);
        text(out, " state=", view.state.word());
        text(out, " closed=", if *stage == FlowStage::Open { "no" } else { "yes" });
        let continues = definition.continues_on_failure || *stage == FlowStage::ClosedAnyway;
        text(out, " on-failure=", if continues { "continue" } else { "wait" });
        number(out, " unfinished=", view.unfinished);
        number(out, " done=", view.done);
        number(out, " failed=", view.failed);
        number(out, " opened=", *opened_ms);
        if stage.has_ended() {
            number(out, " ended=", *changed_ms);
        }
        if let FlowStage::Done { partition, offset } = *stage {
            number(out, " job=", partition);
            number(out, ":", offset);
        }
        if let Some(job) = &view.first_failed {
            flow_job_fields(out, [" failedTopic=", " failedJob=", " failedQueue=", " failedState="], job);
        }
        if let Some(problem) = &view.problem {
            escaped(out, " problem=", problem);
        }
        if let Some(is_changed) = view.is_changed {
            text(out, " changed=", if is_changed { "yes" } else { "no" });
        }
        out.push(b'\n');
    }
    encode_end(out, views.len() as u64);
}

fn flow_jobs(out: &mut Vec<u8>, jobs: &[FlowJobView]) {
    for job in jobs {
        flow_job_fields(out, ["FLOWJOB topic=", " job=", " queue=", " state="], job);
        number(out, " cursor=", job.key.queue_id);
        number(out, "-", job.key.offset);
        id_text(out, job.id_text.as_deref());
        if let Some(result) = &job.result {
            result_fields(out, result);
        }
        out.push(b'\n');
    }
    encode_end(out, jobs.len() as u64);
}

fn flow_job_fields(out: &mut Vec<u8>, [topic, position, queue, state]: [&str; 4], job: &FlowJobView) {
    text(out, topic, &job.place.topic);
    number(out, position, job.place.partition);
    number(out, ":", job.key.offset);
    text(out, queue, &job.place.queue);
    text(out, state, job.state.word());
}

/// Appends `END`, with the number of messages (or of lines of a list) before it.
pub(super) fn encode_end(out: &mut Vec<u8>, count: u64) {
    number(out, "END ", count);
    out.push(b'\n');
}

/// Most groups are not paused, so the field is left out for them.
fn encode_paused(out: &mut Vec<u8>, is_paused: bool) {
    if is_paused {
        text(out, " paused=", "yes");
    }
}

/// Appends the number of observations up to each bound, as `<bound>:<number>`, and their sum.
fn encode_histogram(out: &mut Vec<u8>, histogram: &Histogram) {
    for (bound, count) in histogram.buckets() {
        match bound {
            Some(bound) => decimal(out, bound),
            None => text(out, "", "inf"),
        }
        number(out, ":", count);
        out.push(b',');
    }
    text(out, "", "sum:");
    decimal(out, histogram.sum());
}

fn named(out: &mut Vec<u8>, name: &str) {
    text(out, " ", name);
    out.push(b'=');
}

/// Appends a number without zeros at the end of its fraction.
fn decimal(out: &mut Vec<u8>, decimal: Decimal) {
    let (whole, mut fraction) = decimal.parts();
    number(out, "", whole);
    let mut places = usize::from(decimal.places);
    if fraction == 0 {
        return;
    }
    while fraction % 10 == 0 {
        (fraction, places) = (fraction / 10, places - 1);
    }
    let mut buffer = itoa::Buffer::new();
    let digits = buffer.format(fraction);
    out.push(b'.');
    out.resize(out.len() + places - digits.len(), b'0');
    text(out, "", digits);
}

fn setting(out: &mut Vec<u8>, name: &str, value: &str, origin: Origin) {
    text(out, "SETTING ", name);
    text(out, " ", value);
    text(out, " ", origin.as_str());
    out.push(b'\n');
}

fn with_level(out: &mut Vec<u8>, before: &str, value: u64, level: Option<Level>) {
    number(out, before, value);
    if let Some(level) = level {
        text(out, " ", level.as_str());
    }
}

/// It stands apart, because the compiler inlines nothing more into a function as large as [`encode_for`].
#[inline(never)]
fn published(out: &mut Vec<u8>, offset: u64, level: Level, batch: Option<u32>) {
    let mut digits = itoa::Buffer::new();
    out.extend_from_slice(b"OK ");
    out.extend_from_slice(digits.format(offset).as_bytes());
    out.push(b' ');
    out.extend_from_slice(level.as_str().as_bytes());
    if let Some(count) = batch {
        number(out, " ", count);
    }
}

#[inline]
pub(super) fn number(out: &mut Vec<u8>, before: &str, value: impl itoa::Integer) {
    text(out, before, itoa::Buffer::new().format(value));
}

#[inline]
pub(super) fn text(out: &mut Vec<u8>, before: &str, text: &str) {
    out.extend_from_slice(before.as_bytes());
    out.extend_from_slice(text.as_bytes());
}
