//! The messages of the log [`FLOWS`](super::layout::FLOWS). The latest message of a key is all that counts, and a null
//! value removes it.
//!
//! | key | value |
//! |---|---|
//! | the escaped name of a flow | a line of `name=value` words, and then the value of its follow-up |
//! | `<flow's number> <queue's id> <first offset>` | a page: `<topic> <partition> <queue> <a letter for each offset>` |

use super::message::{Batch, Head, Message, Nulls};
use super::words::{attributes, number, word};
use super::{names, percent};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// The header with the name of the flow, on its jobs and on its follow-up. It only informs.
pub const NAME_HEADER: &str = "plimsoll-flow";
/// The header of a follow-up that says how many jobs have failed, if any has.
pub(crate) const FAILED_HEADER: &str = "plimsoll-flow-failed";
/// A page is for so many consecutive offsets.
pub(crate) const PAGE_OFFSETS: u64 = 64;
/// The letter for an offset that has no job of the flow.
const NO_JOB: u8 = b'.';

/// What a client says of a flow. All names are escaped.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct FlowDefinition {
    /// That of the follow-up.
    pub(crate) topic: String,
    /// The follow-up does not wait for the retries of failed jobs.
    pub(crate) continues_on_failure: bool,
    /// In a topic with several work queues, one of these counts.
    pub(crate) queues: Vec<String>,
    pub(crate) priority: u32,
    pub(crate) key: Option<Vec<u8>>,
    pub(crate) headers: Vec<(Vec<u8>, Vec<u8>)>,
    pub(crate) value: Vec<u8>,
}

impl FlowDefinition {
    /// A program that opens a flow again does so in another trace, so the headers of a trace context may differ.
    pub(crate) fn is_repeated_by(&self, other: &FlowDefinition) -> bool {
        self.without_trace() == other.without_trace()
    }

    fn without_trace(&self) -> FlowDefinition {
        let mut definition = self.clone();
        definition.headers.retain(|(name, _)| !matches!(&name[..], b"traceparent" | b"tracestate" | b"baggage"));
        definition
    }
}

/// How far a flow is. It never goes back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum FlowStage {
    #[default]
    Open,
    Closed,
    /// It is closed, and nothing that has failed holds it up.
    ClosedAnyway,
    /// Its follow-up has this place.
    Done {
        partition: u32,
        offset: u64,
    },
    Cancelled,
}

/// All that is stored of a flow, apart from its jobs. Times are milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Flow {
    /// The offset of its first message. A later flow of its name has another one.
    pub(crate) number: u64,
    pub(crate) definition: Rc<FlowDefinition>,
    pub(crate) stage: FlowStage,
    pub(crate) opened_ms: i64,
    /// When it has reached its stage.
    pub(crate) changed_ms: i64,
    /// A repair may have given up some of its messages.
    pub(crate) is_in_doubt: bool,
}

/// What has become of a job of a flow.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FlowJobState {
    Unfinished,
    Done,
    /// Its retry has taken its place.
    Retried,
    DeadLetter,
    Cancelled,
    Replaced,
    /// Its message is gone.
    Removed,
    /// Its queue was moved past it.
    Skipped,
    /// Its queue or its topic is gone.
    QueueDeleted,
}

const STATES: [(FlowJobState, u8, &str); 9] = [
    (FlowJobState::Unfinished, b'u', "unfinished"),
    (FlowJobState::Done, b'd', "done"),
    (FlowJobState::Retried, b'r', "retried"),
    (FlowJobState::DeadLetter, b'f', "dead-letter"),
    (FlowJobState::Cancelled, b'c', "cancelled"),
    (FlowJobState::Replaced, b'p', "replaced"),
    (FlowJobState::Removed, b'm', "removed"),
    (FlowJobState::Skipped, b's', "skipped"),
    (FlowJobState::QueueDeleted, b'q', "queue-deleted"),
];

/// A job in one work queue.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct JobKey {
    /// As in the queue's dead letters and results.
    pub(crate) queue_id: u64,
    pub(crate) offset: u64,
}

/// Where a work queue is. Both names are escaped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct QueuePlace {
    pub(crate) topic: String,
    pub(crate) partition: u32,
    pub(crate) queue: String,
}

/// Names a page.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct PageKey {
    pub(crate) flow_number: u64,
    /// Its offset is a multiple of [`PAGE_OFFSETS`].
    pub(crate) first: JobKey,
}

/// The jobs of one flow among some consecutive offsets of one queue.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Page {
    pub(crate) place: Rc<QueuePlace>,
    pub(crate) jobs: [Option<FlowJobState>; PAGE_OFFSETS as usize],
}

/// One message of the log. `None` removes.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum FlowRecord {
    Flow(Rc<str>, Option<Flow>),
    Page(PageKey, Option<Page>),
}

impl FlowDefinition {
    /// The size of the follow-up's key, headers and value.
    pub(crate) fn message_bytes(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.key.as_ref().map_or(0, Vec::len) + headers + self.value.len()
    }
}

impl FlowStage {
    pub(crate) fn has_ended(self) -> bool {
        matches!(self, FlowStage::Done { .. } | FlowStage::Cancelled)
    }
}

impl FlowJobState {
    pub(crate) fn word(self) -> &'static str {
        STATES[self as usize].2
    }

    pub(crate) fn is_failure(self) -> bool {
        !matches!(self, FlowJobState::Unfinished | FlowJobState::Done | FlowJobState::Retried)
    }
}

impl JobKey {
    /// Its index in its page.
    pub(crate) fn slot(self) -> usize {
        (self.offset % PAGE_OFFSETS) as usize
    }
}

impl PageKey {
    pub(crate) fn of(flow_number: u64, job: JobKey) -> PageKey {
        PageKey { flow_number, first: JobKey { offset: job.offset - job.slot() as u64, ..job } }
    }

    /// Adds the message that stores this page, or with `None` removes it.
    pub(crate) fn push_to(self, batch: &mut Batch, page: Option<&Page>) {
        let key = format!("{} {} {}", self.flow_number, self.first.queue_id, self.first.offset);
        push(batch, &key, page.map(Page::render));
    }

    fn parse(key: &str) -> Option<PageKey> {
        let mut numbers = key.split(' ').map(|number| number.parse().ok());
        let (flow_number, queue_id, offset) = (numbers.next()??, numbers.next()??, numbers.next()??);
        let key = PageKey::of(flow_number, JobKey { queue_id, offset });
        (key.first.offset == offset && numbers.next().is_none()).then_some(key)
    }
}

impl Page {
    pub(crate) fn new(place: Rc<QueuePlace>) -> Page {
        Page { place, jobs: [None; _] }
    }

    /// Its jobs in order, if it has this key.
    pub(crate) fn jobs(&self, PageKey { first, .. }: PageKey) -> impl Iterator<Item = (JobKey, FlowJobState)> {
        let slots = self.jobs.iter().zip(0..);
        slots.filter_map(move |(state, slot)| Some((JobKey { offset: first.offset + slot, ..first }, (*state)?)))
    }

    fn render(&self) -> Vec<u8> {
        let QueuePlace { topic, partition, queue } = &*self.place;
        let mut out = format!("{topic} {partition} {queue} ").into_bytes();
        out.extend(self.jobs.map(|state| state.map_or(NO_JOB, |state| STATES[state as usize].1)));
        out
    }

    fn parse(stored: &[u8]) -> Option<Page> {
        let [topic, partition, queue, letters] = str::from_utf8(stored).ok()?.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        let place = QueuePlace { topic: topic.into(), partition: partition.parse().ok()?, queue: queue.into() };
        let mut page = Page::new(Rc::new(place));
        for (state, letter) in page.jobs.iter_mut().zip(letters.bytes()).filter(|(_, letter)| *letter != NO_JOB) {
            *state = Some(STATES.iter().find(|(_, known, _)| *known == letter)?.0);
        }
        (letters.len() == page.jobs.len()).then_some(page)
    }
}

impl Flow {
    /// The message that stores the flow of this name, or with `None` removes it.
    pub(crate) fn message(name: &str, flow: Option<&Flow>) -> Batch {
        let mut batch = Batch::default();
        push(&mut batch, name, flow.map(Flow::render));
        batch
    }

    fn render(&self) -> Vec<u8> {
        let Flow { number: own, definition, stage, opened_ms, changed_ms, is_in_doubt } = self;
        let mut out = format!("number={own} opened={opened_ms} changed={changed_ms} doubt={is_in_doubt}").into_bytes();
        match stage {
            FlowStage::Open => word(&mut out, "stage", b"open"),
            FlowStage::Closed => word(&mut out, "stage", b"closed"),
            FlowStage::ClosedAnyway => word(&mut out, "stage", b"anyway"),
            FlowStage::Cancelled => word(&mut out, "stage", b"cancelled"),
            FlowStage::Done { partition, offset } => word(&mut out, "job", format!("{partition}:{offset}").as_bytes()),
        }
        word(&mut out, "topic", definition.topic.as_bytes());
        word(&mut out, "continues", if definition.continues_on_failure { b"true" } else { b"false" });
        for queue in &definition.queues {
            word(&mut out, "queue", queue.as_bytes());
        }
        number(&mut out, "priority", definition.priority);
        attributes(&mut out, definition.key.as_deref(), &definition.headers);
        out.push(b'\n');
        out.extend_from_slice(&definition.value);
        out
    }

    fn parse(stored: &[u8]) -> Option<Flow> {
        let line_end = memchr::memchr(b'\n', stored)?;
        let mut definition = FlowDefinition { value: stored[line_end + 1..].into(), ..FlowDefinition::default() };
        let mut flow = Flow::default();
        for word in str::from_utf8(&stored[..line_end]).ok()?.split(' ') {
            let (name, value) = word.split_once('=')?;
            let bytes = || percent::decode(value.as_bytes());
            match (name, value) {
                ("number", _) => flow.number = value.parse().ok()?,
                ("opened", _) => flow.opened_ms = value.parse().ok()?,
                ("changed", _) => flow.changed_ms = value.parse().ok()?,
                ("doubt", _) => flow.is_in_doubt = value.parse().ok()?,
                ("stage", "open") => flow.stage = FlowStage::Open,
                ("stage", "closed") => flow.stage = FlowStage::Closed,
                ("stage", "anyway") => flow.stage = FlowStage::ClosedAnyway,
                ("stage", "cancelled") => flow.stage = FlowStage::Cancelled,
                ("job", _) => {
                    let (partition, offset) = value.split_once(':')?;
                    flow.stage = FlowStage::Done { partition: partition.parse().ok()?, offset: offset.parse().ok()? };
                }
                ("topic", _) => definition.topic = String::from_utf8(bytes()?).ok()?,
                ("continues", _) => definition.continues_on_failure = value.parse().ok()?,
                ("queue", _) => definition.queues.push(String::from_utf8(bytes()?).ok()?),
                ("priority", _) => definition.priority = value.parse().ok()?,
                ("key", _) => definition.key = Some(bytes()?),
                _ => definition.headers.push((percent::decode(name.strip_prefix("h.")?.as_bytes())?, bytes()?)),
            }
        }
        Some(Flow { definition: Rc::new(definition), ..flow })
    }
}

impl FlowRecord {
    /// `None`: this version has not written it.
    pub(crate) fn parse(message: &Message<'_>) -> Option<FlowRecord> {
        let key = str::from_utf8(message.key?).ok()?;
        match (names::is_escaped(key), message.is_null()) {
            (true, true) => Some(FlowRecord::Flow(key.into(), None)),
            (true, false) => Some(FlowRecord::Flow(key.into(), Some(Flow::parse(message.value)?))),
            (false, true) => Some(FlowRecord::Page(PageKey::parse(key)?, None)),
            (false, false) => Some(FlowRecord::Page(PageKey::parse(key)?, Some(Page::parse(message.value)?))),
        }
    }
}

fn push(batch: &mut Batch, key: &str, value: Option<Vec<u8>>) {
    let head = Head { key: Some(key.as_bytes()), ..Head::default() };
    let (nulls, value) = (Nulls { value: value.is_none(), ..Nulls::NONE }, value.unwrap_or_default());
    batch.push_with_nulls(&head, &nulls, value.len(), |out| out.extend_from_slice(&value));
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn a_flow_comes_back(
            (topic, continues_on_failure, queues, priority) in any::<(String, bool, Vec<String>, u32)>(),
            (key, headers, value) in any::<(Option<Vec<u8>>, Vec<(Vec<u8>, Vec<u8>)>, Vec<u8>)>(),
            (number, opened_ms, changed_ms, is_in_doubt) in any::<(u64, i64, i64, bool)>(),
            (stage, partition, offset) in (0..5usize, any::<u32>(), any::<u64>()),
        ) {
            use FlowStage::*;
            let definition = FlowDefinition { topic, continues_on_failure, queues, priority, key, headers, value };
            let stage = [Open, Closed, ClosedAnyway, Cancelled, Done { partition, offset }][stage];
            let flow = Flow { number, definition: Rc::new(definition), stage, opened_ms, changed_ms, is_in_doubt };
            let stored = Flow::message("a%20b", Some(&flow));
            let read = FlowRecord::parse(&stored.messages().next().unwrap());
            prop_assert_eq!(read, Some(FlowRecord::Flow("a%20b".into(), Some(flow))));
        }

        #[test]
        fn a_page_comes_back(
            (flow_number, queue_id, offset, partition) in any::<(u64, u64, u64, u32)>(),
            states in prop::collection::vec(0..=STATES.len(), PAGE_OFFSETS as usize),
        ) {
            let mut page = Page::new(Rc::new(QueuePlace { topic: "t".into(), partition, queue: "q".into() }));
            for (job, state) in page.jobs.iter_mut().zip(states) {
                *job = STATES.get(state).map(|(state, ..)| *state);
            }
            let (key, mut stored) = (PageKey::of(flow_number, JobKey { queue_id, offset }), Batch::default());
            key.push_to(&mut stored, Some(&page));
            key.push_to(&mut stored, None);
            let read = Vec::from_iter(stored.messages().filter_map(|message| FlowRecord::parse(&message)));
            prop_assert_eq!(read, [FlowRecord::Page(key, Some(page)), FlowRecord::Page(key, None)]);
        }
    }
}
