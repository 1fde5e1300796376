//! The record of a confirmed job in `<topic>.results` (P31). It is an ordinary message: its value is the result, and
//! its headers tell of the job's last run. So every protocol, export and backup carries it.

use super::message::{Batch, Head, Message};
use super::producers::{Id, id_of_text};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use bytes::Bytes;
use core::hash::Hasher;
use core::str::FromStr;
use siphasher::sip::SipHasher13;

/// The most bytes of a result. Percent-encoded it still fits into a line of the default size.
pub const RESULT_BYTES_MAX: usize = 256 << 10;

const QUEUE: &str = "result-queue";
const QUEUE_ID: &str = "result-queue-id";
const JOB: &str = "result-job";
const ID: &str = "result-id";
const DELIVERIES: &str = "result-deliveries";
const WORKER: &str = "result-worker";
const RAN_MS: &str = "result-ran-ms";

/// What a confirmation stores.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct JobResult {
    /// Not escaped.
    pub(crate) queue: String,
    /// Tells the queue in this partition from all others, also from an earlier one of its name.
    pub(crate) queue_id: u64,
    pub(crate) partition: u32,
    pub(crate) offset: u64,
    pub(crate) id_text: Option<Vec<u8>>,
    /// When it was confirmed. This is the time of the message.
    pub(crate) at_ms: i64,
    pub(crate) deliveries: u32,
    /// Empty: nobody had its lease.
    pub(crate) worker: String,
    pub(crate) ran_ms: Option<u32>,
    pub(crate) value: Bytes,
}

/// What a result is looked up by.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ResultName {
    Job { queue_id: u64, offset: u64 },
    Id(Id),
}

impl ResultName {
    /// The names of the result in this message. None, if it is another message.
    pub(crate) fn all_of(message: &Message<'_>) -> impl Iterator<Item = ResultName> {
        let job = queue_id(message).zip(position(message));
        let names = job.map(|(queue_id, (_, offset))| names(queue_id, offset, header(message, ID)));
        names.into_iter().flatten()
    }

    pub(crate) fn hash(self) -> u64 {
        let (first, second) = match self {
            ResultName::Job { queue_id, offset } => (queue_id, offset),
            ResultName::Id((high, low)) => (high, low.into()),
        };
        let mut hasher = SipHasher13::new();
        hasher.write([first, second].map(u64::to_be_bytes).as_flattened());
        hasher.finish()
    }
}

impl JobResult {
    pub(crate) fn names(&self) -> impl Iterator<Item = ResultName> {
        names(self.queue_id, self.offset, self.id_text.as_deref())
    }

    pub(crate) fn push_to(&self, batch: &mut Batch) {
        let all = [
            (QUEUE, Some(self.queue.clone().into_bytes())),
            (QUEUE_ID, Some(format!("{:016x}", self.queue_id).into_bytes())),
            (JOB, Some(format!("{}:{}", self.partition, self.offset).into_bytes())),
            (ID, self.id_text.clone()),
            (DELIVERIES, Some(self.deliveries.to_string().into_bytes())),
            (WORKER, (!self.worker.is_empty()).then(|| self.worker.clone().into_bytes())),
            (RAN_MS, self.ran_ms.map(|ms| ms.to_string().into_bytes())),
        ];
        let headers = Vec::from_iter(all.into_iter().filter_map(|(name, value)| Some((name.into(), value?))));
        let head = Head { producer: None, sent_ms: None, key: None, headers: &headers };
        batch.push(&head, self.value.len(), |out| out.extend_from_slice(&self.value));
    }

    /// `None`: it is another message.
    pub(crate) fn parse(message: &Message<'_>) -> Option<JobResult> {
        let (partition, offset) = position(message)?;
        Some(JobResult {
            queue: text(message, QUEUE)?.into(),
            queue_id: queue_id(message)?,
            partition,
            offset,
            id_text: header(message, ID).map(Vec::from),
            at_ms: message.timestamp_ms,
            deliveries: number(message, DELIVERIES)?,
            worker: text(message, WORKER).unwrap_or_default().into(),
            ran_ms: number(message, RAN_MS),
            value: Bytes::copy_from_slice(message.value),
        })
    }
}

fn names(queue_id: u64, offset: u64, id_text: Option<&[u8]>) -> impl Iterator<Item = ResultName> + use<> {
    [ResultName::Job { queue_id, offset }].into_iter().chain(id_text.map(|text| ResultName::Id(id_of_text(text))))
}

fn header<'a>(message: &Message<'a>, name: &str) -> Option<&'a [u8]> {
    message.headers().find(|(other, _)| *other == name.as_bytes()).map(|(_, value)| value)
}

fn text<'a>(message: &Message<'a>, name: &str) -> Option<&'a str> {
    str::from_utf8(header(message, name)?).ok()
}

fn number<T: FromStr>(message: &Message<'_>, name: &str) -> Option<T> {
    text(message, name)?.parse().ok()
}

fn queue_id(message: &Message<'_>) -> Option<u64> {
    u64::from_str_radix(text(message, QUEUE_ID)?, 16).ok()
}

fn position(message: &Message<'_>) -> Option<(u32, u64)> {
    let (partition, offset) = text(message, JOB)?.split_once(':')?;
    Some((partition.parse().ok()?, offset.parse().ok()?))
}
