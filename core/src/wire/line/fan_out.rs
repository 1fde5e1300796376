//! Runs a request in each partition of a topic, and joins the replies.
//!
//! It is a [script](crate::scripts::script), so other clients have their turns in between, and the reply
//! counts as the connection's memory while it grows (P13). A crash can leave it done in only some partitions. The
//! client has no reply then, and repeats it.

use super::encode::{self, encode_end, encode_reply};
use crate::api::{
    FanOut, Level, LogCommand, NewQueue, PartitionList, PartitionName, QueueCommand, Reply, Request, SeekTo,
    TopicCommand, TopicStatus, command,
};
use crate::error::{Code, RequestError};
use crate::ordered::{OrderedSet, sort_by_key};
use crate::scripts::queue_creation::create_in_topic;
use crate::scripts::script::{Client, Script, ScriptOrder};
use crate::wire::Features;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::ToString;
use alloc::vec::Vec;

/// A longer list is refused, because a part of it would look like the whole (P13).
const LIST_BYTES_MAX: usize = 16 << 20;

impl FanOut {
    pub(crate) fn script(self, features: Features) -> Script {
        let bytes = self.logs.iter().map(|log| size_of::<PartitionName>() + log.name.len()).sum();
        let script = Script::new(ScriptOrder::Alone, async move |client| {
            let mut out = Vec::new();
            let result = self.run(&client, &mut out).await;
            if self.request.is_creation() {
                client.mark_creation();
            }
            if self.request.is_change() || self.request.is_creation() {
                client.tells_of_change(&result);
            }
            if let Err(error) = result {
                out = Vec::new();
                encode::error(&mut out, &error, features.causes);
            }
            out
        });
        script.keeping(bytes)
    }

    fn topic(&self) -> &str {
        self.request.topic().expect("it is for a topic")
    }

    async fn run(&self, client: &Client, out: &mut Vec<u8>) -> Result<(), RequestError> {
        let queue = |name: &str| NewQueue { name: name.into(), ..NewQueue::default() };
        let (queue, at) = match &self.request {
            Request::Queue { group, command: QueueCommand::Open { at, settings, .. }, .. } => {
                (NewQueue { settings: settings.as_deref().copied().unwrap_or_default(), ..queue(group) }, at)
            }
            Request::Topic { command: TopicCommand::ExtendQueue { group, at }, .. } => {
                (NewQueue { extends: true, ..queue(group) }, at)
            }
            Request::Log { command: LogCommand::Status, .. } => return self.status(client, out).await,
            request if request.is_list() => return self.list(client, out).await,
            _ => return self.apply(client, out).await,
        };
        self.open(client, out, queue, *at).await
    }

    /// An error in one partition does not stop the others. The reply is then the first error.
    async fn apply(&self, client: &Client, out: &mut Vec<u8>) -> Result<(), RequestError> {
        let (mut first, mut failure, mut no_group, mut offsets) = (None, None, None, Vec::new());
        let mut logs = self.logs.clone();
        while let Some(log) = logs.get(offsets.len()) {
            let result = client.run(self.request.in_log(&log.name)).await;
            offsets.push((log.index, result.as_ref().ok().and_then(offset_of)));
            match result {
                Ok(reply) => first = first.or(Some(reply)),
                Err(error) if error.is(Code::NoGroup) => no_group = no_group.or(Some(error)),
                Err(error) => failure = failure.or(Some((log.index, error))),
            }
            // Logs that were added meanwhile may have copied the state from before the request.
            if offsets.len() == logs.len()
                && let Ok(PartitionList { logs: all, .. }) =
                    client.call(command::Partitions { topic: Some(self.topic().into()) }).await
                && all.len() > logs.len()
            {
                let visited = OrderedSet::from_iter(logs.iter().map(|log| &log.name));
                let added = Vec::from_iter(all.into_iter().filter(|log| !visited.contains(&log.name)));
                logs.extend(added);
            }
        }
        // A worker asks for its settings, and must go on beside a partition that is set aside.
        let only_asks = match &self.request {
            Request::Queue { command: QueueCommand::Configure { change }, .. } => change.is_empty(),
            Request::Queue { command: QueueCommand::Expect { .. }, .. } => true,
            _ => false,
        };
        if let Some((index, mut error)) = failure.filter(|_| !only_asks || first.is_none()) {
            if first.is_some() {
                error.message = format!(
                    "partition {index}: {}; other partitions have done it, so repeat the request",
                    error.message
                );
            }
            return Err(error);
        }
        let mut reply = first.ok_or_else(|| no_group.expect("there is a log"))?;
        if let Reply::Deleted { topic, .. } = &mut reply {
            *topic = self.topic().into();
        }
        sort_by_key(&mut offsets, |(index, _)| *index);
        encode_with_offsets(out, &reply, &Vec::from_iter(offsets.into_iter().map(|(_, offset)| offset)));
        Ok(())
    }

    async fn open(
        &self,
        client: &Client,
        out: &mut Vec<u8>,
        mut queue: NewQueue,
        at: SeekTo,
    ) -> Result<(), RequestError> {
        queue.begins_at_end = at == SeekTo::End;
        if let SeekTo::TimeMs(time_ms) = at {
            for log in &self.logs {
                let found = client.call(command::Find { topic: Some(log.name.as_str().into()), time_ms }).await?;
                queue.offsets.insert(log.name.clone(), found);
            }
        }
        let scope = create_in_topic(client, self.topic(), queue).await?;
        let mut offsets = Vec::new();
        for log in &self.logs {
            // A new queue may have looked ahead by now.
            offsets.push(scope.new_logs.get(&log.name).or(scope.logs.get(&log.name)).copied());
        }
        let next = offsets.iter().flatten().next().copied().unwrap_or(0);
        encode_with_offsets(out, &Reply::Opened { next, is_new: !scope.new_logs.is_empty() }, &offsets);
        Ok(())
    }

    async fn list(&self, client: &Client, out: &mut Vec<u8>) -> Result<(), RequestError> {
        let (mut lines, mut no_group) = (None, None);
        for log in &self.logs {
            let bytes_before = out.len();
            match client.run(self.request.in_log(&log.name)).await {
                Ok(list) => *lines.get_or_insert(0) += encode::lines_of_partition(out, &list, log.index),
                Err(error) if error.is(Code::NoGroup) => no_group = no_group.or(Some(error)),
                Err(error) => return Err(error),
            }
            if out.len() > LIST_BYTES_MAX {
                let message = format!(
                    "the list of all partitions is over {LIST_BYTES_MAX} bytes; ask for fewer lines, or name one \
                     partition"
                );
                return Err(RequestError::new(Code::TooLarge, message));
            }
            client.keep(out.len() - bytes_before);
            client.pause(crate::budget::meter::bytes(out.len() - bytes_before)).await;
        }
        encode_end(out, lines.ok_or_else(|| no_group.expect("there is a log"))?);
        Ok(())
    }

    async fn status(&self, client: &Client, out: &mut Vec<u8>) -> Result<(), RequestError> {
        let mut sum: Option<Box<TopicStatus>> = None;
        for log in &self.logs {
            let status = client.call(command::Status { topic: Some(log.name.as_str().into()) }).await?;
            match &mut sum {
                Some(sum) => add_status(sum, &status),
                None => sum = Some(status),
            }
        }
        let mut sum = sum.expect("there is a log");
        sum.topic = self.topic().into();
        encode_reply(out, &Reply::Status(sum));
        encode::add_field(out, "partitions", [self.logs.len().to_string()]);
        Ok(())
    }
}

fn offset_of(reply: &Reply) -> Option<u64> {
    match *reply {
        Reply::Sought { offset } | Reply::Found { offset } => Some(offset),
        Reply::Opened { next, .. } => Some(next),
        Reply::Purged { start } => Some(start),
        _ => None,
    }
}

fn encode_with_offsets(out: &mut Vec<u8>, reply: &Reply, offsets: &[Option<u64>]) {
    encode_reply(out, reply);
    if offset_of(reply).is_some() {
        let rendered = offsets.iter().map(|offset| offset.map_or_else(|| "-".into(), |offset| offset.to_string()));
        encode::add_field(out, "offsets", rendered);
    }
}

fn add_status(sum: &mut TopicStatus, other: &TopicStatus) {
    sum.start += other.start;
    for level in Level::ALL {
        sum.marks[level] += other.marks[level];
    }
    sum.segments += other.segments;
    sum.bytes += other.bytes;
    sum.forces += other.forces;
    sum.force_total_ms += other.force_total_ms;
    sum.packed += other.packed;
    sum.packed_bytes += other.packed_bytes;
    sum.pack_failures += other.pack_failures;
    sum.unchecked_bytes += other.unchecked_bytes;
    sum.damaged_segments += other.damaged_segments;
    // A group of the topic is in each partition.
    sum.groups = sum.groups.max(other.groups);
    sum.force_mean_us = sum.force_mean_us.max(other.force_mean_us);
    sum.unforced_max = sum.unforced_max.max(other.unforced_max);
    sum.unforced_ms_max = sum.unforced_ms_max.max(other.unforced_ms_max);
}
