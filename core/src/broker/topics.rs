//! The table of topics: their names, settings, groups and work queues. Also creates topics. The messages are in the
//! logs (see `logs.rs`).

use super::Broker;
use super::requests::Outcome;
use super::waits::Cause;
use crate::account::{Account, Part};
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::frame;
use crate::format::layout::{self, LogName};
use crate::format::topic_file::TopicToml;
use crate::group::consumer::Consumer;
use crate::group::cursor::{Group, Holder};
use crate::io::{Io, LogKey};
use crate::log::create::{self, new_log_id};
use crate::log::{Parts, Trouble};
use crate::memory::Use;
use crate::meter;
use crate::protocol::{Messages, Reply, Ticket, TopicRef, TopicStatus};
use crate::recovery::inspect::Damage;
use crate::settings::{Change, Policy, Setting, Settings};
use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;
use core::cell::RefCell;
use core::ops::Bound;

/// How many topics are looked at before the work is counted.
const TOPICS_AT_ONCE: u64 = 64;

/// What a topic knows about one of its work queues.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct QueueRef {
    pub(super) journal: LogKey,
    /// All messages below this offset are confirmed, and the confirmations are forced.
    pub(super) confirmed: u64,
}

/// One topic.
pub(super) struct Topic {
    pub(super) name: String,
    pub(super) toml: TopicToml,
    /// The settings in force: the topic's own, and the broker's defaults for the rest.
    pub(super) policy: Policy,
    pub(super) alters: Alters,
    groups: BTreeMap<String, Group>,
    queues: BTreeMap<String, QueueRef>,
    /// Messages were confirmed since the last search for a segment to pack.
    pub(super) packing_due: bool,
    /// After a failed pack: the earliest time for the next one.
    pub(super) packing_retry_ns: u64,
    /// The address of the client that has created it since the start. Empty: none.
    maker: String,
    /// What its groups take of the memory, and of the disk.
    memory: Part,
    disk: Part,
    /// How many messages groups and work queues have got.
    pub(super) delivered: u64,
}

/// The memory for a group (P13).
const GROUP_BYTES: u64 = 640;

/// A change to what `topic.toml` says.
#[derive(Clone, Debug)]
pub(super) enum Alteration {
    Settings(Change),
    /// A group or work queue is paused, or goes on.
    Pause {
        group: String,
        pauses: bool,
    },
}

/// Changes to a topic. Each one replaces `topic.toml`. They run one at a time, in the order of the requests.
#[derive(Debug, Default)]
pub(super) struct Alters {
    waiting: VecDeque<(Alteration, Ticket)>,
    running: Option<(TopicToml, Alteration, Ticket)>,
}

impl Alters {
    pub(super) fn push(&mut self, alteration: Alteration, ticket: Ticket) {
        self.waiting.push_back((alteration, ticket));
    }

    /// Starts the next change, unless one is already running. `now` is what the file says. Returns what to store.
    pub(super) fn begin(&mut self, now: &TopicToml) -> Option<TopicToml> {
        if self.running.is_some() {
            return None;
        }
        let (alteration, ticket) = self.waiting.pop_front()?;
        let mut toml = now.clone();
        match &alteration {
            Alteration::Settings(change) => toml.settings = change.apply(toml.settings),
            Alteration::Pause { group, pauses: true } => drop(toml.paused.insert(group.clone())),
            Alteration::Pause { group, pauses: false } => drop(toml.paused.remove(group)),
        }
        self.running = Some((toml.clone(), alteration, ticket));
        Some(toml)
    }

    /// Ends the running change. Returns what was to be stored, the change and the request.
    pub(super) fn end(&mut self) -> (TopicToml, Alteration, Ticket) {
        self.running.take().expect("a change was under way")
    }

    /// Whether no change is running or waiting.
    pub(super) fn is_settled(&self) -> bool {
        self.running.is_none() && self.waiting.is_empty()
    }
}

impl Topic {
    pub(super) fn groups(&self) -> impl Iterator<Item = &Group> {
        self.groups.values()
    }

    pub(super) fn named_groups(&self) -> &BTreeMap<String, Group> {
        &self.groups
    }

    /// Whether a group or work queue gets no messages for now.
    pub(super) fn is_paused(&self, group: &str) -> bool {
        self.toml.paused.contains(group)
    }

    pub(super) fn queues(&self) -> &BTreeMap<String, QueueRef> {
        &self.queues
    }

    /// A segment is packed when the percentage of its messages that are not confirmed falls below this. `None`: nothing
    /// may be packed now.
    pub(super) fn packs_below(&self) -> Option<u64> {
        // Packing removes confirmed messages. So it needs the setting that lets retention remove consumed messages, and
        // a topic that is read by work queues only: an ordered group could still read them.
        let may = self.policy.get(Setting::RetainConsumed) == 1 && self.groups.is_empty() && !self.queues.is_empty();
        self.policy.bound(Setting::PackBelow).filter(|_| may)
    }

    /// How often a work queue hands out a message before it becomes a dead letter. `None`: there is no limit. A topic of
    /// dead letters has none, whatever the default for all topics is.
    pub(super) fn deliveries_max(&self) -> Option<u64> {
        self.policy.bound(Setting::MaxDeliveries).filter(|_| !layout::is_of_dead_letters(&self.name))
    }

    /// All groups and work queues have acknowledged all messages below this offset. A group that has committed nothing
    /// counts as 0. `None`: the topic has no groups.
    fn consumed(&self) -> Option<u64> {
        let by_groups = self.groups.values().map(Group::lowest);
        by_groups.chain(self.queues.values().map(|queue| queue.confirmed)).min()
    }
}

/// All topics.
#[derive(Default)]
pub(super) struct Topics {
    by_log: BTreeMap<LogKey, Topic>,
    names: BTreeMap<String, LogKey>,
    /// Topics and work queues that are being created, each with the address of the client that has asked for it.
    pub(super) creating: BTreeMap<LogName, String>,
    /// Topics whose groups or work queues may have changed (see [`Broker::update_consumed`]).
    changed: BTreeSet<LogKey>,
    /// Topics with publishes that wait for space in the total capacity.
    pub(super) waiting_for_total: BTreeSet<LogKey>,
    /// What all topics take on the disk.
    pub(super) disk: Account,
    /// The topics that are not served, because they are damaged.
    pub(super) quarantined: BTreeMap<String, Damage>,
    /// The room that the `producers` files of all topics can need.
    producers: Account,
}

impl Topics {
    /// The log of the topic of this name.
    pub(super) fn named(&self, name: &str) -> Option<LogKey> {
        self.names.get(name).copied()
    }

    /// The log of the topic that a request names. It is an error if there is none.
    pub(super) fn find_or_error(&self, topic: &TopicRef) -> Result<LogKey, RequestError> {
        let name = topic.as_deref().unwrap_or(layout::DEFAULT_TOPIC);
        self.named(name).ok_or_else(|| self.refusal(name).unwrap_or_else(|| no_topic(name)))
    }

    /// The error for a topic that is not served, because it is damaged.
    pub(super) fn refusal(&self, name: &str) -> Option<RequestError> {
        let Damage { reason, file, position, .. } = self.quarantined.get(name)?;
        let sentence = format!(
            "topic {name} is not served, because it is damaged ({reason} in {file}, position {position}); to repair it, \
             stop the broker and run plimsoll repair"
        );
        Some(RequestError::new(Code::Corrupt, sentence))
    }

    /// The next topics behind this name, sorted by name, also those that are not served because they are damaged.
    fn names_behind(&self, last: &str, count: usize) -> Vec<String> {
        let behind = (Bound::Excluded(last), Bound::Unbounded);
        let served = self.names.range::<str, _>(behind).take(count).map(|(name, _)| name);
        let quarantined = self.quarantined.range::<str, _>(behind).take(count).map(|(name, _)| name);
        let mut names: Vec<String> = served.chain(quarantined).cloned().collect();
        names.sort();
        names.truncate(count);
        names
    }

    /// The logs of all topics, sorted by topic name.
    pub(super) fn by_name(&self) -> impl Iterator<Item = LogKey> {
        self.names.values().copied()
    }

    pub(super) fn has(&self, key: LogKey) -> bool {
        self.by_log.contains_key(&key)
    }

    pub(super) fn get(&self, key: LogKey) -> Option<&Topic> {
        self.by_log.get(&key)
    }

    pub(super) fn get_mut(&mut self, key: LogKey) -> Option<&mut Topic> {
        self.by_log.get_mut(&key)
    }

    /// All topics, in the order in which they were added.
    pub(super) fn iter(&self) -> impl Iterator<Item = &Topic> {
        self.by_log.values()
    }

    pub(super) fn keys(&self) -> Vec<LogKey> {
        self.by_log.keys().copied().collect()
    }

    pub(super) fn len(&self) -> usize {
        self.by_log.len()
    }

    /// The bytes that the `producers` files of all topics can need.
    pub(super) fn producers_bytes(&self) -> u64 {
        self.producers.bytes()
    }

    /// Whether a change to the settings of this topic is running or waiting.
    pub(super) fn is_altering(&self, key: LogKey) -> bool {
        self.get(key).is_some_and(|topic| !topic.alters.is_settled())
    }

    /// The groups of a topic, for changes.
    pub(super) fn groups_mut(&mut self, key: LogKey) -> &mut BTreeMap<String, Group> {
        self.changed.insert(key);
        &mut self.by_log.get_mut(&key).expect("a topic with work under way is not deleted").groups
    }

    /// The state of this consumer in a group, if it holds the group.
    pub(super) fn holder_mut(&mut self, key: LogKey, group: &str, consumer: &Consumer) -> Option<&mut Holder> {
        self.by_log.get_mut(&key)?.groups.get_mut(group)?.holder_mut(consumer)
    }

    /// The work queues of a topic, for changes.
    pub(super) fn queues_mut(&mut self, key: LogKey) -> &mut BTreeMap<String, QueueRef> {
        self.changed.insert(key);
        &mut self.by_log.get_mut(&key).expect("a topic with work under way is not deleted").queues
    }

    /// Counts messages that a group or a work queue gets.
    pub(super) fn delivered(&mut self, key: LogKey, messages: &Messages) {
        if let Some(topic) = self.by_log.get_mut(&key) {
            topic.delivered += messages.count();
        }
    }

    /// Removes the name of a topic, so that no request finds it any more.
    pub(super) fn take_name(&mut self, name: &str) {
        self.names.remove(name);
    }

    /// Removes a topic.
    pub(super) fn take(&mut self, key: LogKey) -> Option<Topic> {
        self.changed.remove(&key);
        self.by_log.remove(&key)
    }
}

pub(super) fn no_topic(name: &str) -> RequestError {
    let sentence = format!("there is no topic {name}; make it with CREATE @{name} (plimsoll topic create {name})");
    RequestError::new(Code::NoTopic, sentence)
}

impl Broker {
    /// Adds a topic whose log was just created, or found at the start.
    pub(super) fn add_topic(&mut self, key: LogKey, name: String, toml: TopicToml, groups: Vec<(String, u64)>) {
        let policy = Policy::new(&toml.settings, &self.config.topic_defaults);
        let groups = groups.into_iter().map(|(name, offset)| (name, Group::recovered(offset))).collect();
        self.logs[key].borrow_mut().size.join(&self.topics.disk);
        self.logs[key].borrow_mut().dedup.room.join(&self.topics.producers);
        self.topics.names.insert(name.clone(), key);
        self.topics.changed.insert(key);
        let mut topic = Topic {
            toml,
            policy,
            alters: Alters::default(),
            groups,
            queues: BTreeMap::new(),
            packing_due: false,
            packing_retry_ns: 0,
            maker: self.topics.creating.get(&LogName::topic(&name)).cloned().unwrap_or_default(),
            memory: self.memory.part(Use::State),
            disk: Part::default(),
            name,
            delivered: 0,
        };
        topic.disk.join(&self.topics.disk);
        self.topics.by_log.insert(key, topic);
    }

    /// Updates what follows from the groups of a topic, where they may have changed: their memory, and the offset up to
    /// which all of them have acknowledged. Retention uses it.
    pub(super) fn update_consumed(&mut self) {
        while let Some(key) = self.topics.changed.pop_first() {
            let (Some(topic), Some(log)) = (self.topics.by_log.get_mut(&key), self.logs.get(key)) else { continue };
            topic.memory.set((topic.groups.len() + topic.queues.len()) as u64 * GROUP_BYTES);
            topic.disk.set(topic.groups.len() as u64 * self.config.block_bytes);
            log.borrow_mut().retention.consumed = topic.consumed();
        }
    }

    pub(super) fn topic_status(&self, key: LogKey) -> TopicStatus {
        let (topic, log) = (self.topics.get(key).expect("it was just found"), self.logs[key].borrow());
        TopicStatus {
            topic: topic.name.clone(),
            log: frame::log_number(&log.id),
            start: log.start,
            marks: log.marks(),
            has_copies: self.has_copies(),
            segments: log.segments.len() as u64,
            bytes: log.size.bytes(),
            groups: topic.groups.len() as u64,
            forces: log.commit.forces,
            force_mean_us: log.commit.force_mean_ns / 1000,
            force_total_ms: log.commit.force_total_ns / 1_000_000,
            packed: log.packing.packed,
            packed_bytes: log.packing.saved_bytes,
            pack_failures: log.packing.failed,
            unforced_max: log.commit.unforced_max,
            unforced_ms_max: log.commit.unforced_ns_max / 1_000_000,
            unchecked_bytes: self.unread_bytes(key),
            damaged_segments: self.damaged_segments(key),
            quarantined: None,
        }
    }

    /// TOPICS: all topics by name, also those that are not served because they are damaged.
    pub(super) fn all_topics(&mut self, ticket: Ticket) -> Outcome {
        self.clients.is_busy_with(ticket);
        let list = move |broker: &mut Broker, count: &mut u64, names: &[String]| {
            let seen = names.iter().filter(|name| broker.may_see(ticket.connection, name));
            let topics: Vec<TopicStatus> = seen.map(|name| broker.topic_in_list(name)).collect();
            *count += topics.len() as u64;
            broker.clients.hold_more(ticket, &Reply::Topics(topics))
        };
        self.for_all_topics(String::new(), 0, list, move |broker, count| {
            broker.clients.hold_more(ticket, &Reply::End(count));
            broker.clients.release(ticket);
        });
        Outcome::Later
    }

    fn topic_in_list(&self, name: &str) -> TopicStatus {
        match self.topics.named(name) {
            Some(key) => self.topic_status(key),
            None => TopicStatus {
                topic: name.into(),
                quarantined: self.topics.quarantined.get(name).map(|damage| damage.reason),
                ..TopicStatus::default()
            },
        }
    }

    /// Passes the names of all topics behind `last` to `each`, some at a time, and then calls `then`. There can be
    /// thousands of them, so others have their turns in between. What is created or deleted meanwhile may be missed. If
    /// `each` returns false, nobody needs the result any more.
    pub(super) fn for_all_topics<T: 'static>(
        &mut self,
        mut last: String,
        mut result: T,
        mut each: impl FnMut(&mut Broker, &mut T, &[String]) -> bool + 'static,
        then: impl FnOnce(&mut Broker, T) + 'static,
    ) {
        let at_once = self.io.scaled(TOPICS_AT_ONCE) as usize;
        loop {
            let mut names = self.topics.names_behind(&last, at_once);
            if !names.is_empty() && !each(self, &mut result, &names) {
                return;
            }
            let is_turn_over = self.io.spend(names.len() as u64 * meter::TOPIC);
            match names.pop() {
                Some(name) if names.len() + 1 == at_once => last = name,
                _ => return then(self, result),
            }
            if is_turn_over {
                let give_way = |io: Io| async move { io.give_way().await };
                self.spawn(None, give_way, move |broker, ()| broker.for_all_topics(last, result, each, then));
                return;
            }
        }
    }

    /// Starts to create a topic, unless one of this name is already being created or deleted. `maker` is the address of the
    /// client that wants it, or empty. Returns the cause to wait for.
    pub(super) fn create_topic(
        &mut self,
        name: &str,
        settings: Settings,
        maker: String,
    ) -> Result<Cause, RequestError> {
        if let Some(refusal) = self.topics.refusal(name) {
            return Err(refusal);
        }
        let place = LogName::topic(name);
        let cause = Cause::Name(place.clone());
        if self.topics.creating.contains_key(&place) || self.deletions.has(&place) {
            return Ok(cause);
        }
        let max = self.config.topics_max as usize;
        if self.topics.len() + self.topics.creating.len() >= max {
            return Err(RequestError::new(
                Code::BadRequest,
                format!("there are {max} topics already, the most that --max-topics allows"),
            ));
        }
        self.has_quota(&maker)?;
        self.memory.check(Use::State)?;
        if let Some(wait) = self.room_for_topic()? {
            return Ok(wait);
        }
        self.topics.creating.insert(place.clone(), maker);
        let id = new_log_id(&self.io, &self.config, name);
        let toml = TopicToml::new(id, self.now().wall_ms, settings);
        let parts = Parts::of_topic(self.io.clone(), &self.config, &self.indexes, name, &toml);
        let text = toml.render();
        self.spawn(
            None,
            |io| create::create(io, parts, text),
            move |broker, result| {
                let result = result.map(|log| {
                    let key = broker.logs.add(Rc::new(RefCell::new(log)));
                    broker.add_topic(key, place.topic.clone(), toml, Vec::new());
                    broker.arm_age();
                    broker.share_recent();
                });
                broker.making_ended(&place, result);
            },
        );
        Ok(cause)
    }

    /// Fails if clients at this address have created as many topics as they may. Otherwise one client could use up
    /// `--max-topics`.
    fn has_quota(&self, maker: &str) -> Result<(), RequestError> {
        let max = self.config.topics_per_client_max as usize;
        let all = self.topics.len() + self.topics.creating.len();
        if maker.is_empty() || all < max {
            return Ok(());
        }
        // Without this, clients that are refused again and again would stop all others for seconds (P13).
        self.io.spend(all as u64 * meter::TOPIC);
        let creating = self.topics.creating.iter().filter(|(place, _)| place.queue.is_none()).map(|(_, of)| of);
        // A topic that is being deleted has no name any more.
        let topics = self.topics.by_name().filter_map(|key| self.topics.get(key));
        let makers = topics.map(|topic| &topic.maker).chain(creating);
        if makers.filter(|other| *other == maker).count() < max {
            return Ok(());
        }
        let sentence = format!(
            "clients at {maker} have created {max} topics, the most that --max-topics-per-client allows; DELETE some"
        );
        Err(RequestError::new(Code::BadRequest, sentence))
    }

    /// Handles the result of creating a topic or a work queue: runs the requests that wait for it again, or refuses
    /// them.
    pub(super) fn making_ended(&mut self, place: &LogName, result: Result<(), Trouble>) {
        self.topics.creating.remove(place);
        let cause = Cause::Name(place.clone());
        match result {
            Ok(()) => {
                self.wake(&cause);
                self.bury_all();
            }
            Err(Trouble::Full(error)) => {
                self.disk_is_full(Some(&error));
                let sentence = format!("topic {place} could not be made: {error}");
                let refusal = Reply::Error(RequestError::new(Code::DiskFull, sentence));
                while let Some(connection) = self.waits.pop(&cause) {
                    self.refuse_waiting(connection, &refusal);
                }
            }
            Err(Trouble::Halt(error)) => self.halt(&format!("making topic {place}"), &error),
        }
    }

    fn refuse_waiting(&mut self, connection: ConnectionId, refusal: &Reply) {
        if let Some((ticket, _)) = self.end_wait(connection) {
            self.clients.answer(ticket, refusal);
        }
    }

    /// Divides the memory for recent batches equally among the topics (P13).
    pub(super) fn share_recent(&mut self) {
        let share = self.caches_max().0 / self.topics.len().max(1) as u64;
        for key in self.topics.keys() {
            self.logs[key].borrow_mut().commit.recent.set_bytes_max(share);
        }
    }
}
