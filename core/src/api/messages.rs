//! Messages on their way from a log to a client. They share the bytes of the log's frames and don't copy them. The
//! codec reads the messages from the frames when it writes the reply.

use crate::format::frame;
use crate::format::message::Message;
use crate::format::record_batch::RecordBatch;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// Messages in the order in which they are delivered, and the gaps between them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Messages {
    parts: Vec<MessagesPart>,
    count: u64,
    /// For a work queue: how often each message was handed out. Otherwise empty.
    deliveries: Vec<u32>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum MessagesPart {
    /// The parts after this one come from this log. It has an index if it is one partition of several.
    Topic(String, Option<u32>),
    /// The messages with these offsets were removed.
    Gap(Range<u64>),
    /// Whole frames, one after the other. Only their messages with these offsets are delivered.
    Frames { frames: Bytes, offsets: Range<u64> },
    /// The frame of a compressed batch. Its reader wants the records with these offsets, which are its last ones.
    Compressed { frame: Bytes, offsets: Range<u64> },
}

/// One entry for a reader that has asked for compressed batches.
pub(crate) enum StoredItem<'a> {
    Plain(Item<'a>),
    /// The marker of a transaction has no `offsets`.
    Compressed {
        batch: &'a RecordBatch<'a>,
        offsets: Range<u64>,
    },
}

/// Which records of Kafka's transactions a reader gets.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Isolation {
    /// Only committed ones, and nothing from the last stable offset on.
    #[default]
    Committed,
    Uncommitted,
}

/// One entry of a reply.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Item<'a> {
    /// The messages after this entry come from this topic. Used only if the request named several topics, or a
    /// partition.
    Topic(&'a str),
    /// The messages from `first` up to but not including `next` were removed.
    Gap {
        /// The offset of the first removed message.
        first: u64,
        /// The offset after the last removed message.
        next: u64,
    },
    /// A message.
    Message {
        /// Its offset.
        offset: u64,
        /// Its content.
        message: Message<'a>,
        /// For a work queue: how often the message was handed out, including this time.
        deliveries: Option<u32>,
    },
}

impl Messages {
    /// How many messages there are. Gaps don't count.
    pub(crate) fn count(&self) -> u64 {
        self.count
    }

    /// How many entries there are: messages, gaps and topics.
    pub(crate) fn items(&self) -> u64 {
        self.count
            + self.parts.iter().filter(|part| matches!(part, MessagesPart::Topic(..) | MessagesPart::Gap(_))).count()
                as u64
    }

    /// Whether there are neither messages nor gaps.
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty()
    }

    /// The size of the frames that have them.
    pub(crate) fn stored_bytes(&self) -> usize {
        let bytes = |part: &MessagesPart| match part {
            MessagesPart::Frames { frames: bytes, .. } | MessagesPart::Compressed { frame: bytes, .. } => bytes.len(),
            MessagesPart::Topic(..) | MessagesPart::Gap(_) => 0,
        };
        self.parts.iter().map(bytes).sum()
    }

    /// For a work queue: the offset of each message, and how often it was handed out.
    pub(crate) fn deliveries(&self) -> impl Iterator<Item = (u64, u32)> {
        let offsets = self.parts.iter().flat_map(|part| match part {
            MessagesPart::Frames { offsets, .. } | MessagesPart::Compressed { offsets, .. } => offsets.clone(),
            MessagesPart::Topic(..) | MessagesPart::Gap(_) => 0..0,
        });
        offsets.zip(self.deliveries.iter().copied())
    }

    /// The gaps, in order.
    pub(crate) fn gaps(&self) -> impl Iterator<Item = &Range<u64>> {
        self.parts.iter().filter_map(|part| match part {
            MessagesPart::Gap(offsets) => Some(offsets),
            MessagesPart::Frames { .. } | MessagesPart::Compressed { .. } | MessagesPart::Topic(..) => None,
        })
    }

    /// Sets the topic of the messages that are appended next.
    pub(crate) fn push_topic(&mut self, name: String) {
        self.parts.push(MessagesPart::Topic(name, None));
    }

    /// The same for a partition.
    pub(crate) fn push_partition(&mut self, name: String, index: u32) {
        self.parts.push(MessagesPart::Topic(name, Some(index)));
    }

    /// The index of the partition for each [`Item::Topic`].
    pub(crate) fn partitions(&self) -> impl Iterator<Item = Option<u32>> {
        self.parts.iter().filter_map(|part| if let MessagesPart::Topic(_, index) = part { Some(*index) } else { None })
    }

    /// Replaces each gap by those of its parts that `lost` returns.
    pub(crate) fn narrow_gaps(&mut self, mut lost: impl FnMut(Range<u64>) -> Vec<Range<u64>>) {
        let narrow = |part| match part {
            MessagesPart::Gap(offsets) => lost(offsets).into_iter().map(MessagesPart::Gap).collect(),
            other => Vec::from([other]),
        };
        self.parts = core::mem::take(&mut self.parts).into_iter().flat_map(narrow).collect();
    }

    /// Appends a gap.
    pub(crate) fn push_gap(&mut self, offsets: Range<u64>) {
        self.parts.push(MessagesPart::Gap(offsets));
    }

    /// Appends the messages with these offsets, which are all in `frames`.
    pub(crate) fn push_frames(&mut self, frames: Bytes, offsets: Range<u64>) {
        self.count += offsets.end - offsets.start;
        self.parts.push(MessagesPart::Frames { frames, offsets });
    }

    /// Appends a compressed batch. From now on only [`Messages::for_each_stored`] can read the entries.
    pub(crate) fn push_compressed(&mut self, frame: Bytes, offsets: Range<u64>) {
        self.count += offsets.end - offsets.start;
        self.parts.push(MessagesPart::Compressed { frame, offsets });
    }

    /// Sets how often the messages that are appended next were handed out.
    pub(crate) fn push_deliveries(&mut self, deliveries: impl IntoIterator<Item = u32>) {
        self.deliveries.extend(deliveries);
    }

    /// Appends everything in `other`.
    pub(crate) fn append(&mut self, mut other: Messages) {
        self.parts.append(&mut other.parts);
        self.deliveries.append(&mut other.deliveries);
        self.count += other.count;
    }

    /// Keeps only some messages, and all compressed batches. `with_gaps`: gaps stand for the others.
    pub(crate) fn retain(&mut self, keeps: impl Fn(u64) -> bool, with_gaps: bool) {
        let Messages { parts, deliveries, .. } = core::mem::take(self);
        let mut deliveries = deliveries.into_iter();
        for part in parts {
            let MessagesPart::Frames { frames, offsets } = part else {
                if let MessagesPart::Compressed { offsets, .. } = &part {
                    self.count += offsets.end - offsets.start;
                }
                self.parts.push(part);
                continue;
            };
            // The frames from `begin` up to `end` hold the messages from `first` up to `next`.
            let (mut begin, mut end, mut next) = (0, 0, offsets.start);
            let mut first = next;
            while let Some(frame) = frame::decoded_before(&frames[end..]) {
                let (at, behind) = (end, offsets.end.min(frame.offset + frame.count));
                end += frame.size();
                for offset in next..behind {
                    if offset == first {
                        begin = at;
                    }
                    if offset + 1 == offsets.end || keeps(offset) != keeps(offset + 1) {
                        let counts: Vec<u32> = deliveries.by_ref().take((offset + 1 - first) as usize).collect();
                        if keeps(offset) {
                            self.push_deliveries(counts);
                            self.push_frames(frames.slice(begin..end), first..offset + 1);
                        } else if with_gaps {
                            self.push_gap(first..offset + 1);
                        }
                        first = offset + 1;
                    }
                }
                next = next.max(behind);
            }
        }
    }

    /// Replaces the messages that are for one work queue alone by gaps.
    pub(crate) fn hide_those_for_one_queue(&mut self) {
        let mut hidden = Vec::new();
        self.for_each_stored(|item| match item {
            StoredItem::Plain(Item::Message { offset, message, .. }) if message.only_queue().is_some() => {
                hidden.push(offset)
            }
            _ => {}
        });
        if !hidden.is_empty() {
            self.retain(|offset| hidden.binary_search(&offset).is_err(), true);
        }
    }

    /// Copies its frames, so that it keeps no larger buffer alive. Returns their size.
    pub(crate) fn detach(&mut self) -> usize {
        let mut bytes = 0;
        for part in &mut self.parts {
            if let MessagesPart::Frames { frames, .. } = part {
                *frames = Bytes::copy_from_slice(frames);
                bytes += frames.len();
            }
        }
        bytes
    }

    /// Calls `visit` for each entry, in order.
    #[inline]
    pub(crate) fn for_each(&self, mut visit: impl FnMut(Item<'_>)) {
        self.for_each_stored(
            #[inline(always)]
            |item| match item {
                StoredItem::Plain(item) => visit(item),
                StoredItem::Compressed { .. } => {
                    unreachable!("only a reader that asks for them gets compressed batches")
                }
            },
        );
    }

    /// The same for a reader that has asked for compressed batches.
    #[inline]
    pub(crate) fn for_each_stored(&self, mut visit: impl FnMut(StoredItem<'_>)) {
        let mut deliveries = self.deliveries.iter().copied();
        for part in &self.parts {
            match part {
                MessagesPart::Topic(name, _) => visit(StoredItem::Plain(Item::Topic(name))),
                MessagesPart::Gap(offsets) => {
                    visit(StoredItem::Plain(Item::Gap { first: offsets.start, next: offsets.end }))
                }
                MessagesPart::Compressed { frame, offsets } => {
                    let batch = frame::decoded_before(frame).and_then(|frame| frame.record_batch());
                    visit(StoredItem::Compressed { batch: &batch.expect("it was decoded"), offsets: offsets.clone() });
                }
                MessagesPart::Frames { frames, offsets } => {
                    let mut rest = &frames[..];
                    while let Some(frame) = frame::decoded_before(rest) {
                        rest = &rest[frame.size()..];
                        frame.visit_messages(
                            #[inline(always)]
                            |offset, message| {
                                if offsets.contains(&offset) {
                                    let deliveries = deliveries.next();
                                    visit(StoredItem::Plain(Item::Message { offset, message, deliveries }));
                                }
                                true
                            },
                        );
                    }
                }
            }
        }
    }
}
