//! The work queues of a partition: their names, and how they are created and deleted. One queue is in `queue/`.

use super::queue::Queue;
use super::queues_dir::QueuesDir;
use super::removal::{ClosedLogs, RemovalResult};
use super::topic::{PartitionState, no_topic};
use crate::api::{OperationId, Reply, SeekTo, command};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::effect::IoError;
use crate::error::{Code, RequestError};
use crate::format::layout::LogName;
use crate::format::names;
use crate::format::queue_state::QueueState;
use crate::format::topic_file::TopicToml;
use crate::io::{LogKey, StorageError, TaskId, TaskOwner};
use crate::log::create::{self, new_log_id};
use crate::log::{Driver, LogHandle, LogParts, read};
use crate::operation::{HandlerOutcome, Operation, WakeCondition};
use crate::ordered::OrderedMap;
use crate::queue_settings::QueueSettings;
use crate::settings::Settings;
use crate::units::Offset;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// All work queues of a partition.
pub(super) struct Queues {
    /// Also those that are being deleted, until their files are closed.
    by_key: OrderedMap<LogKey, Queue>,
    /// Those that requests can find.
    names: OrderedMap<String, LogKey>,
    /// The names of those that are being created, each with the address of the client that has asked for it.
    creating: OrderedMap<String, String>,
    /// The names of those that are being deleted, each with its key and the operations that have asked for it.
    deleting: OrderedMap<String, (LogKey, Vec<OperationId>)>,
    dir: Rc<QueuesDir>,
    tasks: Tasks<QueueTaskResult>,
}

/// What a new work queue stores. See [`TopicToml`].
pub(super) struct QueueCreation {
    pub(super) begins: Offset,
    pub(super) settings: QueueSettings,
    pub(super) topic_begins: Option<Arc<[u64]>>,
}

/// The result of a task.
enum QueueTaskResult {
    Creation {
        name: String,
        toml: Box<TopicToml>,
        opener: Option<OperationId>,
        /// How often the broker had given space back when this began.
        releases: u64,
        result: Result<LogHandle, StorageError>,
    },
    /// The search for the time at which an OPEN wants to begin.
    Search {
        op: Operation,
        name: String,
        settings: Box<QueueSettings>,
        found: Result<Offset, RequestError>,
    },
    Removal(RemovalResult),
}

impl Queues {
    pub(super) fn new(topic: &PartitionState) -> Queues {
        Queues {
            by_key: OrderedMap::new(),
            names: OrderedMap::new(),
            creating: OrderedMap::new(),
            deleting: OrderedMap::new(),
            dir: Rc::new(QueuesDir::new(topic.toml.index() == 0)),
            tasks: Tasks::new(TaskOwner::Log(topic.log.key())),
        }
    }

    /// How many have a name.
    pub(super) fn len(&self) -> usize {
        self.names.len()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.names.contains_key(name)
    }

    pub(super) fn named(&mut self, name: &str) -> Option<&mut Queue> {
        self.by_key.get_mut(self.names.get(name)?)
    }

    pub(super) fn find(&self, name: &str) -> Option<&Queue> {
        self.by_key.get(self.names.get(name)?)
    }

    pub(super) fn toml_of(&self, name: &str) -> Option<&TopicToml> {
        self.find(name).map(Queue::toml)
    }

    pub(super) fn get(&self, key: LogKey) -> Option<&Queue> {
        self.by_key.get(&key)
    }

    pub(super) fn get_mut(&mut self, key: LogKey) -> Option<&mut Queue> {
        self.by_key.get_mut(&key)
    }

    /// Those that have a name, sorted by it.
    pub(super) fn by_name(&self) -> impl Iterator<Item = &Queue> {
        self.names.values().map(|key| &self.by_key[key])
    }

    pub(super) fn each_named(&mut self, mut visit: impl FnMut(&mut Queue)) {
        self.names.values().for_each(|key| visit(self.by_key.get_mut(key).expect("it has a name")));
    }

    /// All whose journals are open.
    pub(super) fn all(&self) -> impl Iterator<Item = &Queue> {
        self.by_key.values()
    }

    pub(super) fn all_mut(&mut self) -> impl Iterator<Item = &mut Queue> {
        self.by_key.values_mut()
    }

    pub(super) fn is_creating(&self) -> bool {
        !self.creating.is_empty()
    }

    pub(super) fn is_deleting(&self) -> bool {
        !self.deleting.is_empty()
    }

    pub(super) fn is_being_created(&self, name: &str) -> bool {
        self.creating.contains_key(name)
    }

    pub(super) fn is_being_deleted(&self, name: &str) -> bool {
        self.deleting.contains_key(name)
    }

    /// Whether a queue of this name is being created or deleted.
    pub(super) fn is_changing(&self, name: &str) -> bool {
        self.creating.contains_key(name) || self.deleting.contains_key(name)
    }

    /// Adds a queue that was just created, or found at the start.
    pub(super) fn add(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        full_name: String,
        log: LogHandle,
        stored: (TopicToml, QueueState),
    ) {
        self.dir.set_durable();
        let (key, name) = (cx.new_log_key(Some(topic.id())), String::from(names::folder(&full_name)));
        let maker = self.creating.remove(&name).unwrap_or_default();
        assert!(self.names.insert(name.clone(), key).is_none(), "a name has one queue");
        let driver = Driver::new(cx, key, log);
        self.by_key.insert(key, Queue::start(cx, topic, full_name, maker, driver, stored));
        cx.recount_soon(topic.id());
    }

    /// Starts to create a queue that delivers the messages from `begins` on. An OPEN is answered when it is there.
    pub(super) fn create(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        full_name: &str,
        QueueCreation { begins, settings: queue, topic_begins }: QueueCreation,
        is_open: bool,
    ) {
        let name = &*names::folder(full_name);
        assert!(!self.has(name) && !self.is_changing(name), "its directory must be free");
        // A new queue delivers every message in the log. Cancel a running pack, because it would remove some of them.
        topic.log.cancel_packing();
        self.creating.insert(name.into(), op.caller.address().into());
        let id = new_log_id(&cx.io, &cx.config, &format!("{}", LogName::queue(&topic.name, name)));
        let toml = TopicToml {
            begins: begins.0,
            queue,
            topic_begins,
            ..TopicToml::new(id, cx.io.now().wall_ms, Settings::NONE)
        };
        let toml = Box::new(toml.named(full_name));
        let parts = LogParts::of_journal(cx.io.clone(), &cx.config, topic.log.storage(), &topic.name, name, id);
        let (name, opener) = (String::from(full_name), is_open.then_some(op.id));
        let (dir, log, releases) = (self.dir.clone(), topic.log.clone(), topic.log.storage().disk.releases());
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            let result = match dir.ensure(&io, &log).await {
                Ok(()) => create::create(io, parts, toml.render()).await,
                Err(error) => Err(error),
            };
            QueueTaskResult::Creation { name, toml, opener, releases, result }
        });
        if !self.dir.is_durable() {
            // The log loses its clean mark, so it needs its idle timer again.
            cx.pump_soon(topic.log.key());
        }
    }

    /// Searches the offset for an OPEN at a time. The OPEN continues with that offset.
    pub(super) fn search(
        &mut self,
        cx: &mut Context,
        topic: &PartitionState,
        op: &Operation,
        name: &str,
        (time_ms, settings): (i64, QueueSettings),
    ) -> HandlerOutcome {
        let (log, limit, op, name) = (topic.log.clone(), topic.log.decided_end(), op.clone(), String::from(name));
        self.tasks.spawn(cx, topic.log.in_use(), |io| async move {
            QueueTaskResult::Search {
                op,
                name,
                settings: Box::new(settings),
                found: read::find_time(io, log, time_ms, limit.0).await.map(Offset),
            }
        });
        HandlerOutcome::BLOCKING
    }

    /// Adds an operation to a deletion that is already running. Returns false if there is none.
    pub(super) fn join_deletion(&mut self, name: &str, operation: OperationId) -> bool {
        self.deleting.get_mut(name).map(|(_, deletes)| deletes.push(operation)).is_some()
    }

    /// Steps 1 and 2 of a deletion (see `removal.rs`).
    pub(super) fn delete(
        &mut self,
        cx: &mut Context,
        topic: &mut PartitionState,
        name: &str,
        operation: Option<OperationId>,
    ) {
        let key = self.names.remove(name).expect("the partition has found it");
        self.deleting.insert(name.into(), (key, Vec::from_iter(operation)));
        cx.recount_soon(topic.id());
        let gone = no_queue(topic, name);
        retire(cx, topic, self.by_key.get_mut(&key).expect("it had a name"), &gone);
        cx.notify(Notice::QueueDeleted(topic.id()));
    }

    /// Steps 1 and 2 for all queues, because their topic is deleted.
    pub(super) fn retire_all(&mut self, cx: &mut Context, topic: &mut PartitionState, gone: &RequestError) {
        self.by_key.values_mut().for_each(|queue| retire(cx, topic, queue, gone));
    }

    /// Begins to remove the files of a deleted queue on which nothing works any more. Returns false if there is none.
    pub(super) fn remove_next(&mut self, cx: &mut Context, topic: &PartitionState) -> bool {
        let mut keys = self.deleting.values().map(|(key, _)| *key);
        let Some(key) = keys.find(|key| self.get(*key).is_some_and(Queue::can_close)) else { return false };
        let queue = self.by_key.remove(&key).expect("just found");
        let mut closed = ClosedLogs::default();
        closed.add(cx, None, Vec::from([&queue]));
        let remove = closed.remove(topic.log.storage(), LogName::queue(&topic.name, queue.name()));
        self.tasks.spawn_later(cx, None, |io| async move { QueueTaskResult::Removal(remove(io).await) });
        cx.notify(Notice::SpaceFreed);
        true
    }

    /// Continues a task, if it is this one's.
    pub(super) fn resume(&mut self, cx: &mut Context, topic: &mut PartitionState, task: TaskId) {
        match self.tasks.resume(task) {
            None => {}
            Some(QueueTaskResult::Creation { name, toml, opener, result: Ok(log), .. }) => {
                let next = toml.begins;
                self.add(cx, topic, name.clone(), log, (*toml, QueueState::at(next)));
                // Its topic was deleted meanwhile, and that waits until this journal is at rest too.
                if topic.log.is_deleted() {
                    let gone = no_topic(&topic.name);
                    self.retire_all(cx, topic, &gone);
                }
                opener.into_iter().for_each(|open| cx.outbox.answer(open, Reply::Opened { next, is_new: true }));
                topic.wake(cx, &WakeCondition::Queue(topic.id(), names::folder(&name).into()));
            }
            Some(QueueTaskResult::Creation { name, opener, releases, result: Err(error), .. }) => {
                let name = String::from(names::folder(&name));
                self.creating.remove(&name);
                let place = LogName::queue(&topic.name, &name);
                let Some(error) = not_created(cx, &place, error) else { return };
                let message = format!(
                    "work queue {} of {} could not be made: {error}; make room, and try again",
                    names::unescape(&name),
                    names::unescape(topic.full_name())
                );
                let request_error = RequestError::new(Code::DiskFull, message);
                opener.into_iter().for_each(|open| cx.outbox.refuse(open, request_error.clone()));
                // A first RESERVE may use the space of the ballast (P11).
                if topic.log.storage().disk.helps_retry(&error, releases) {
                    return topic.wake(cx, &WakeCondition::Queue(topic.id(), name));
                }
                topic.refuse(cx, &WakeCondition::Queue(topic.id(), name), &request_error);
            }
            Some(QueueTaskResult::Search { op, name, settings, found: Ok(Offset(offset)) }) => {
                let (topic, at) = (Some(topic.full_name().into()), SeekTo::Offset(offset));
                cx.notify(Notice::Continue(Box::new((
                    op,
                    command::Open { topic, group: name, at, makes_topic: false, settings: Some(settings) }.into(),
                ))));
            }
            Some(QueueTaskResult::Search { op, found: Err(error), .. }) => cx.outbox.refuse(op.id, error),
            Some(QueueTaskResult::Removal(removed)) => {
                let name = removed.name.queue.clone().expect("it was a queue");
                removed.answer(cx, &self.deleting.remove(&name).expect("it was being deleted").1);
                // If it was the slowest consumer of a full topic, no acknowledgement will come that frees the space.
                topic.log.check_retention(cx);
                topic.wake(cx, &WakeCondition::Queue(topic.id(), name));
            }
        }
    }
}

/// Lets a queue finish its work. The consumers that wait get an error: to run their RESERVE again would create the queue
/// again.
fn retire(cx: &mut Context, topic: &mut PartitionState, queue: &mut Queue, gone: &RequestError) {
    queue.retire(cx, topic);
    topic.refuse(cx, &WakeCondition::Message(queue.key()), gone);
    topic.refuse(cx, &WakeCondition::Reads(queue.key()), gone);
}

/// A log could not be created. Returns the error if that is because the disk is full. Otherwise the broker halts.
pub(crate) fn not_created(cx: &mut Context, name: &LogName, error: StorageError) -> Option<IoError> {
    match error {
        StorageError::Full(error) => {
            cx.notify(Notice::DiskFull(error.clone(), None));
            Some(error)
        }
        StorageError::Halt(error) => {
            cx.halt(&format!("making topic {name}"), &error);
            None
        }
    }
}

pub(super) fn no_queue(topic: &PartitionState, name: &str) -> RequestError {
    RequestError::new(Code::NoGroup, format!("topic {} has no work queue {name}; create it first", topic.name))
}
