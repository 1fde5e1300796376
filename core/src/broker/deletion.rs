//! DELETE of a topic or a work queue. A crash at any step does no harm. (For an ordered group see `groups.rs`.)
//!
//! 1. The topic loses its name in memory. From now on requests for it are answered `NO_TOPIC`.
//! 2. The broker finishes and answers what it had accepted before.
//! 3. When nothing works on the topic any more, the broker removes it from memory, and renames its directory to a name
//!    that no start serves ([`create::unname`]).
//! 4. It removes the files in that directory.
//!
//! So a crash leaves either the whole topic, or a leftover that the next start removes. A new topic of the same name is
//! created only after the last step, and gets another log id. A work queue is deleted in the same way, alone or with
//! its topic.

use super::requests::{Carried, Outcome};
use super::topics::no_topic;
use super::waits::Cause;
use super::{Broker, Phase};
use crate::error::{Code, RequestError};
use crate::format::history::Removal;
use crate::format::layout::{self, LogName};
use crate::group::cursor::Group;
use crate::history;
use crate::io::{Io, LogKey};
use crate::log::{Roll, Trouble, create, files};
use crate::protocol::{Level, Reply, Ticket};
use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use core::mem;

/// A topic or a work queue that is being deleted.
struct Deletion {
    /// Its log.
    log: LogKey,
    /// Its files are being removed.
    has_begun: bool,
    /// The requests that asked for the deletion.
    waiting: Vec<Ticket>,
    /// Publishes and PURGEs that were not finished before the deletion. They get an error.
    orphans: Vec<Ticket>,
}

/// All deletions that are under way.
#[derive(Default)]
pub(super) struct Deletions(BTreeMap<LogName, Deletion>);

impl Deletions {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has(&self, place: &LogName) -> bool {
        self.0.contains_key(place)
    }

    /// Adds a request to a deletion that is already running. Returns false if there is none.
    fn join(&mut self, place: &LogName, ticket: Ticket) -> bool {
        let deletion = self.0.get_mut(place);
        deletion.map(|deletion| deletion.waiting.push(ticket)).is_some()
    }

    fn add(&mut self, place: LogName, log: LogKey, ticket: Ticket) {
        let deletion = Deletion { log, has_begun: false, waiting: Vec::from([ticket]), orphans: Vec::new() };
        self.0.insert(place, deletion);
    }
}

impl Broker {
    pub(super) fn delete_topic(&mut self, ticket: Ticket, name: &str) -> Carried {
        if name == layout::DEFAULT_TOPIC {
            let sentence = format!("topic {name} can't be deleted; PURGE @{name} takes its messages away");
            return Err(RequestError::new(Code::BadRequest, sentence));
        }
        let place = LogName::topic(name);
        if self.deletions.join(&place, ticket) {
            return Ok(Outcome::Later);
        }
        let key = self.topics.named(name).ok_or_else(|| no_topic(name))?;
        self.topics.take_name(name);
        self.deletions.add(place, key, ticket);
        for log in self.logs_of(key) {
            self.let_finish(log);
        }
        Ok(Outcome::Later)
    }

    pub(super) fn delete_group(&mut self, ticket: Ticket, topic: &str, group: &str) -> Carried {
        let key = self.topics.named(topic).ok_or_else(|| no_topic(topic))?;
        let place = LogName::queue(topic, group);
        if self.deletions.join(&place, ticket) {
            return Ok(Outcome::Later);
        }
        // Otherwise a new group of this name would be paused, and nobody would know why.
        if self.topics.get(key).is_some_and(|topic| topic.is_paused(group)) {
            let sentence = format!("group {group} is paused; RESUME it first");
            return Err(RequestError::new(Code::GroupBusy, sentence));
        }
        let Some(queue) = self.topics.get(key).and_then(|topic| topic.queues().get(group)).copied() else {
            return self.delete_ordered_group(ticket, key, group);
        };
        self.topics.queues_mut(key).remove(group);
        self.deletions.add(place, queue.journal, ticket);
        self.let_finish(queue.journal);
        Ok(Outcome::Later)
    }

    /// The log of a topic and the journals of its work queues. For the key of a journal: only this journal.
    fn logs_of(&self, key: LogKey) -> Vec<LogKey> {
        let queues = self.topics.get(key).into_iter().flat_map(|topic| topic.queues().values());
        [key].into_iter().chain(queues.map(|queue| queue.journal)).collect()
    }

    /// Lets a log finish its work and starts nothing new in it. Requests that wait for something in this log run again,
    /// and get an error.
    fn let_finish(&mut self, key: LogKey) {
        {
            let mut log = self.logs[key].borrow_mut();
            log.deleting = true;
            log.packing.cancelled = true;
            // Force the rest at once, whatever the flush policy says.
            log.commit.flush_now = true;
            if log.roll == Roll::Wanted {
                log.roll = Roll::No;
            }
        }
        self.room_in(key);
        self.wake(&Cause::Line(key));
        self.refuse_reservations(key);
        self.logs.pump_soon(key);
    }

    /// Begins a deletion whose files can be removed now. Returns false if there is none.
    pub(super) fn begin_next_deletion(&mut self) -> bool {
        let next = self.deletion_to_begin();
        next.inspect(|place| self.begin_deletion(place)).is_some()
    }

    /// A deletion whose files can be removed now.
    fn deletion_to_begin(&self) -> Option<LogName> {
        let may_begin = matches!(self.phase, Phase::Serving | Phase::Stopping) && !self.snapshot.needs_files();
        if self.deletions.is_empty() || !may_begin {
            return None;
        }
        // If some of the topic's queues are being deleted by requests of their own, the topic has to wait for them.
        let has_queue =
            |topic: &str| self.deletions.0.keys().any(|other| other.topic == topic && other.queue.is_some());
        let is_ready = |place: &LogName, deletion: &Deletion| {
            let is_alone = place.queue.is_some() || !has_queue(&place.topic);
            !deletion.has_begun && is_alone && self.logs_of(deletion.log).into_iter().all(|log| self.is_free(log))
        };
        let ready = self.deletions.0.iter().find(|(place, deletion)| is_ready(place, deletion));
        ready.map(|(place, _)| place.clone())
    }

    /// Whether nothing works on a log any more.
    fn is_free(&self, key: LogKey) -> bool {
        let topic = self.topics.get(key);
        let is_altering = self.topics.is_altering(key);
        let log = self.logs[key].borrow();
        // Don't wait for writes that wait for disk space: perhaps only this deletion frees the space.
        let is_settled = (log.is_settled() || (log.commit.is_stuck() && log.space.coming.is_none())) && !is_altering;
        let is_stored = topic.is_none_or(|topic| topic.groups().all(Group::is_settled));
        is_settled && is_stored && !self.tasks.has_work_on(key)
    }

    fn begin_deletion(&mut self, place: &LogName) {
        let key = self.deletions.0[place].log;
        let dir = self.logs[key].borrow().dir.clone();
        let removals = self.logs_of(key).into_iter().map(|log| Removal::of_log(self.logs[log].borrow().id)).collect();
        let recorder = self.recorder.clone();
        for log in self.logs_of(key) {
            self.forget_log(place, log);
        }
        self.share_recent();
        self.total_may_have_room();
        let place = place.clone();
        let remove = |io: Io| async move {
            let removing = async {
                let nameless = create::unname(&io, &dir).await?;
                files::remove_tree(&io, &nameless).await.map_err(Trouble::Halt)
            };
            history::remove(&io, recorder.as_deref(), removals, removing).await
        };
        self.spawn(None, remove, move |broker, result| broker.deleted(&place, result));
    }

    /// Closes the files of a log and removes it from memory.
    fn forget_log(&mut self, place: &LogName, key: LogKey) {
        let deletion = self.deletions.0.get_mut(place).expect("it was just found");
        deletion.has_begun = true;
        let log = self.logs.take(key).expect("a log stays in the table until its deletion begins");
        self.queues.remove(key);
        self.topics.take(key);
        let files = {
            let mut log = log.borrow_mut();
            log.size.leave();
            log.dedup.room.leave();
            for level in Level::ALL {
                deletion
                    .orphans
                    .extend(mem::take(&mut log.commit.waiting[level]).into_iter().map(|waiter| waiter.ticket));
            }
            deletion.orphans.extend(mem::take(&mut log.retention.purges).into_iter().map(|(_, ticket)| ticket));
            let files = log.files();
            files.iter().for_each(|file| log.indexes.forget(*file));
            files
        };
        for client in self.clients.iter_mut() {
            client.held.retain(|(topic, _)| *topic != key);
            client.queues.remove(&key);
            client.unforced.remove(&key);
        }
        self.let_go_of(&files);
        self.wake(&Cause::Forced(key));
    }

    fn deleted(&mut self, place: &LogName, result: Result<(), Trouble>) {
        if let Err(Trouble::Full(error) | Trouble::Halt(error)) = result {
            return self.halt(&format!("deleting topic {place}"), &error);
        }
        let Some(deletion) = self.deletions.0.remove(place) else { return };
        let LogName { topic, queue } = place;
        let gone = Reply::Error(match queue {
            None => no_topic(topic),
            Some(group) => RequestError::new(Code::NoGroup, format!("work queue {group} was deleted meanwhile")),
        });
        deletion.orphans.into_iter().for_each(|ticket| self.clients.answer(ticket, &gone));
        let deleted = Reply::Deleted { topic: String::from(topic), group: queue.clone() };
        deletion.waiting.into_iter().for_each(|ticket| self.clients.answer(ticket, &deleted));
        self.wake(&Cause::Name(place.clone()));
    }
}
