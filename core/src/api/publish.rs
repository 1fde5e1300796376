//! A publish, as plain data.

use super::{Body, Level};
use crate::format::features::FrameFeatures;
use crate::format::fingerprint;
use crate::format::flow::JobKey;
use crate::format::job::{self, Due};
use crate::format::message::{Batch, Fingerprint, Head, Message, Nulls};
use alloc::borrow::Cow;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// The [escaped](crate::format::names) topic name in a request. `None` is the default topic. The codec has
/// checked it. The name is shared, because most clients name the same topic in each request.
pub type TopicRef = Option<Rc<str>>;

/// One message or one batch to publish.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Publish {
    /// The topic.
    pub topic: TopicRef,
    /// The level that the message must reach before the broker replies.
    pub level: Level,
    /// The producer id and the sequence. They identify a repeated publish (P16).
    pub id: Option<(u64, u32)>,
    /// Which partition of a topic with priorities takes it. 0 also once `topic` names that partition.
    pub priority: u32,
    /// The flow to which it adds its jobs.
    pub flow: Option<Rc<FlowEntry>>,
    /// The message or the batch.
    pub content: Content,
}

/// How a publish joins a flow (P32).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FlowEntry {
    /// Escaped.
    pub(crate) name: String,
    /// It is the retry of this job, and joins only if that is a failed job of the flow.
    pub(crate) retried: Option<JobKey>,
}

/// The content of one publish.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Content {
    /// One message.
    Message {
        /// The time, the key and the headers.
        attributes: Attributes,
        /// The value.
        value: Body,
    },
    /// Several messages. After any crash, either all of them are stored or none.
    Batch(Batch),
    /// One message, encoded as a batch of one. Only this can have an empty value, null parts or the text of its id.
    Single(Batch),
}

impl Content {
    /// One message. `id` is that of its publish.
    #[inline]
    pub(crate) fn message(attributes: Attributes, nulls: &Nulls, value: Body, id: Option<(u64, u32)>) -> Content {
        Content::with_id_text(attributes, nulls, value, id, None)
    }

    /// The same for one that may keep the text of its id.
    #[inline(always)]
    pub(crate) fn with_id_text(
        attributes: Attributes,
        nulls: &Nulls,
        value: Body,
        id: Option<(u64, u32)>,
        id_text: Option<&[u8]>,
    ) -> Content {
        if !value.is_empty() && nulls.is_empty() && id_text.is_none() {
            return Content::Message { attributes, value };
        }
        Content::single(&attributes.head(id), nulls, &value, id_text)
    }

    fn single(head: &Head<'_>, nulls: &Nulls, value: &Body, id_text: Option<&[u8]>) -> Content {
        // The fields have a count, and each a tag and a length. A text is followed by a fingerprint.
        let fields_bytes = 5 + id_text.map_or(0, |text| text.len() + 6);
        let mut single = Batch::with_capacity(Batch::MESSAGE_BYTES + head.bytes() + fields_bytes + value.len());
        single.push_with_id_text(head, nulls, id_text, value.len(), |out| {
            value.pieces().iter().for_each(|piece| out.extend_from_slice(piece));
        });
        Content::Single(single)
    }

    /// One message without an id, which keeps nothing of its arguments.
    #[inline]
    pub(crate) fn encoded(attributes: &Attributes, value: &[u8]) -> Content {
        let head = attributes.head(None);
        let mut single = Batch::with_capacity(Batch::MESSAGE_BYTES + head.bytes() + value.len());
        single.push(&head, value.len(), |out| out.extend_from_slice(value));
        Content::Single(single)
    }

    /// When its last message is due.
    #[inline]
    pub(crate) fn due(&self) -> Due {
        match self {
            Content::Message { attributes, .. } => {
                Due::default().with(attributes.headers.iter().map(|(name, value)| (name, value)))
            }
            Content::Batch(batch) | Content::Single(batch) => batch.due(),
        }
    }

    #[inline]
    pub(crate) fn has_id_text(&self) -> bool {
        matches!(self, Content::Batch(batch) | Content::Single(batch) if batch.has_id_text())
    }

    /// What a directory must list before it stores content that [has the text of an id](Content::has_id_text).
    pub(crate) fn id_features(&self) -> FrameFeatures {
        if self.fingerprint().is_some() { FrameFeatures::ID_FINGERPRINTS } else { FrameFeatures::ID_TEXTS }
    }

    /// Only a client's publish with a text as its id has one.
    pub(crate) fn fingerprint(&self) -> Option<Fingerprint> {
        match self {
            Content::Message { .. } => None,
            Content::Batch(batch) | Content::Single(batch) => batch.fingerprint(),
        }
    }

    /// For a publish with a text as its id. Such content is always encoded.
    pub(crate) fn add_fingerprint(&mut self) {
        if let Content::Batch(batch) | Content::Single(batch) = self {
            batch.set_fingerprint(fingerprint::of(batch.messages()));
        }
    }

    /// Its messages, encoded.
    pub(crate) fn to_batch(&self) -> Cow<'_, Batch> {
        match self {
            Content::Message { attributes, value } => {
                let mut batch = Batch::default();
                batch.push(&attributes.head(None), value.len(), |out| {
                    value.pieces().iter().for_each(|piece| out.extend_from_slice(piece));
                });
                Cow::Owned(batch)
            }
            Content::Batch(batch) | Content::Single(batch) => Cow::Borrowed(batch),
        }
    }

    pub(crate) fn has_empty_value(&self) -> bool {
        matches!(self, Content::Batch(batch) | Content::Single(batch) if batch.has_empty_value())
    }

    /// The bytes of its largest message, as limits count them.
    pub(crate) fn largest(&self) -> usize {
        match self {
            Content::Message { attributes, value } => {
                let headers = attributes.headers.iter().map(|(name, value)| (&name[..], &value[..]));
                attributes.key.as_ref().map_or(0, Vec::len) + job::counted_bytes(headers) + value.len()
            }
            Content::Batch(batch) | Content::Single(batch) => batch.largest(),
        }
    }
}

/// The optional parts of a message.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Attributes {
    /// The time at which the producer has sent it, in milliseconds since 1970.
    pub sent_ms: Option<i64>,
    /// The key.
    pub key: Option<Vec<u8>>,
    /// Headers in the order of the request.
    pub headers: Vec<(Vec<u8>, Vec<u8>)>,
}

impl Attributes {
    pub(crate) fn of(message: &Message<'_>) -> Attributes {
        let headers = message.headers().map(|(name, value)| (name.to_vec(), value.to_vec())).collect();
        Attributes { sent_ms: message.sent_ms, key: message.key.map(<[u8]>::to_vec), headers }
    }

    /// Removes the headers of a dead letter, and those that work queues act on.
    pub(crate) fn forget_fate(&mut self, nulls: &mut Nulls) {
        let is_kept = |(name, _): &(Vec<u8>, Vec<u8>)| !name.starts_with(job::DEAD.as_bytes()) && !job::is_header(name);
        let kept = self.headers.iter().enumerate().filter(|(_, header)| is_kept(header)).zip(0..);
        nulls.headers = kept.filter(|((before, _), _)| nulls.has_header(*before)).map(|(_, index)| index).collect();
        self.headers.retain(is_kept);
    }

    /// The attributes as they are stored, together with the id of the publish.
    pub fn head(&self, producer: Option<(u64, u32)>) -> Head<'_> {
        Head { producer, sent_ms: self.sent_ms, key: self.key.as_deref(), headers: &self.headers }
    }

    /// The total size of the key and of the names and values of the headers, in bytes.
    #[inline]
    pub fn bytes(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.key.as_ref().map_or(0, Vec::len) + headers
    }
}

impl Publish {
    /// Messages of the broker's own, for a log that the caller has chosen.
    pub(crate) fn of_broker(batch: Batch) -> Publish {
        Publish {
            topic: None,
            level: Level::Durable,
            id: None,
            priority: 0,
            flow: None,
            content: Content::Batch(batch),
        }
    }

    /// How many messages it publishes.
    pub fn count(&self) -> u32 {
        self.batch().unwrap_or(1)
    }

    /// For a batch: its number of messages.
    pub fn batch(&self) -> Option<u32> {
        match &self.content {
            Content::Message { .. } | Content::Single(_) => None,
            Content::Batch(batch) => Some(batch.count()),
        }
    }
}
