//! One connection: the requests that a client has sent, and the replies that belong to them.

use super::Checker;
use super::ask::Ask;
use super::reply::{self, Seen};
use crate::disk::SimDisk;
use crate::model::{Log, OpenChange};
use crate::promise::{Broken, Check, broken};
use plimsoll_core::engine::effect::ConnectionId;
use std::collections::{BTreeMap, VecDeque};

/// A request, with what was certain when it was sent.
#[derive(Clone, Debug)]
pub(super) struct Asked {
    /// The number of the request.
    pub(super) id: u64,
    pub(super) topic: String,
    pub(super) ask: Ask,
    /// For the first part of a transaction: how many parts that has. Otherwise 0.
    pub(super) parts: usize,
    /// The generation of the topic's log.
    pub(super) generation: u32,
    /// The topic existed.
    pub(super) existed: bool,
    /// For `RETRY`: its work queue existed.
    pub(super) queue_existed: bool,
    /// Every message below was durable.
    pub(super) firm_end: u64,
    /// Every message below was removed.
    pub(super) start: u64,
    /// The moment in the history of the committed offset, or of the setting, that the request is about.
    pub(super) moment: usize,
    /// For `GROUPS`: that moment for each group.
    pub(super) moments: BTreeMap<String, usize>,
    /// For `TOPICS`: the topics that certainly existed (`true`) or did not, with their generations.
    pub(super) topics: BTreeMap<String, (u32, bool)>,
}

/// Where a connection continues to read for a group.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cursor {
    pub(super) next: u64,
    /// Another connection has asked for the group since, and may have it now.
    pub(super) doubtful: bool,
    /// `next` is unknown.
    pub(super) unknown: bool,
}

/// One connection.
#[derive(Default)]
pub(super) struct Conversation {
    /// Requests without a reply.
    pub(super) asked: VecDeque<Asked>,
    /// The beginning of a reply that is not complete.
    buffer: Vec<u8>,
    /// How many bytes of replies the broker has emitted.
    emitted: u64,
    /// Replies that the client has not received completely, each with the number of bytes after which it has.
    seen: VecDeque<(u64, Seen)>,
    /// By topic and group.
    pub(super) cursors: BTreeMap<(String, String), Cursor>,
    /// The broker has refused the connection, because there are too many.
    turned_away: bool,
    /// A request has lost the framing, so the broker must close the connection.
    fatal: bool,
    /// The last message that the client has published to each topic, with the generation of the log.
    pub(super) published: BTreeMap<String, (u32, u64)>,
    /// The number of the name that the client has given, after the broker has answered that.
    pub(super) consumer: Option<ConnectionId>,
}

impl Checker {
    /// A client has connected.
    pub(crate) fn connected(&mut self, connection: ConnectionId) {
        self.conversations.insert(connection, Conversation::default());
    }

    /// The connection is gone. Requests without a reply were carried out, or not.
    pub(crate) fn disconnected(&mut self, connection: ConnectionId) {
        let Some(conversation) = self.conversations.remove(&connection) else { return };
        self.queues_lose(connection);
        for asked in conversation.asked {
            self.claimed(connection, &asked);
            match &asked.ask {
                Ask::Ack { group, .. } | Ask::Seek { group, .. } | Ask::DeleteGroup { group } => {
                    self.abandoned(&asked.topic, Some(group), asked.id);
                }
                Ask::Alter(_) => self.abandoned(&asked.topic, None, asked.id),
                _ => {}
            }
        }
    }

    /// Who consumes with the requests of this connection.
    pub(super) fn consumer(&self, connection: ConnectionId) -> ConnectionId {
        self.conversations.get(&connection).and_then(|own| own.consumer).unwrap_or(connection)
    }

    /// A client sends a request.
    pub(crate) fn asked(&mut self, connection: ConnectionId, topic: &str, ask: Ask) {
        self.last_request += 1;
        let id = self.last_request;
        let log = self.model.log(topic);
        let (generation, existed, firm_end, start) = (log.generation, log.exists, log.firm_end, log.start);
        match &ask {
            Ask::Purge { before } => log.start_max = log.start_max.max(*before),
            Ask::Create => log.may_exist = true,
            Ask::Publish(_) => log.may_exist |= self.limits.auto_create,
            Ask::Delete => drop(log.deletions.insert(id)),
            Ask::Seek { group, .. } => drop(self.moved_back.insert((topic.into(), group.clone()))),
            _ => {}
        }
        self.has_deletions |= matches!(ask, Ask::Delete | Ask::DeleteGroup { .. } | Ask::DeleteQueue { .. });
        if let Ask::Publish(number) = ask {
            self.model.asked(number);
            if let Some(repeats) = &self.model.attempts[number].repeats {
                self.producers.sent(topic, repeats.id.0, number, self.clock);
            }
            self.largest_batch = self.largest_batch.max(self.model.together(number).len() as u64);
        }
        let mut queue_existed = false;
        if let Ask::Retry { queue } = &ask {
            self.retry_asked(topic, queue);
            queue_existed = self.queue(topic, queue).exists;
        }
        self.asked_of_queues(id, connection, topic, &ask);
        let moment = self.asked_for_a_change(id, connection, topic, &ask);
        let moments = match ask {
            Ask::Groups => {
                let groups = self.model.log(topic).groups.iter();
                groups.map(|(name, group)| (name.clone(), group.committed.moment())).collect()
            }
            _ => BTreeMap::new(),
        };
        let topics = match ask {
            Ask::Topics => {
                let exists = |log: &Log| log.exists && log.firm_end > 0 && log.deletions.is_empty();
                let certain = self.model.logs.iter().filter(|(_, log)| exists(log) || !log.may_exist);
                certain.map(|(name, log)| (name.clone(), (log.generation, log.exists))).collect()
            }
            _ => BTreeMap::new(),
        };
        let topic = topic.to_owned();
        if let Some(conversation) = self.conversations.get_mut(&connection) {
            let asked = Asked {
                id,
                topic,
                ask,
                parts: 0,
                generation,
                existed,
                queue_existed,
                firm_end,
                start,
                moment,
                moments,
                topics,
            };
            conversation.asked.push_back(asked);
        }
    }

    /// If the request is about a committed offset or a setting: notes the change that it asks for, and returns the moment before it.
    fn asked_for_a_change(&mut self, id: u64, connection: ConnectionId, topic: &str, ask: &Ask) -> usize {
        let change = |value, seek| OpenChange { id, value, seek, life: self.life.number, abandoned: false };
        let (group, change) = match ask {
            Ask::Fetch { group, .. } => (group, None),
            Ask::Ack { group, offset } => (group, Some(change(Some(offset + 1), false))),
            Ask::Seek { group, to } => (group, Some(change(*to, true))),
            Ask::DeleteGroup { group } => (group, Some(change(Some(0), true))),
            Ask::Alter(value) => {
                let (change, setting) = (change(Some(*value), true), &mut self.model.log(topic).setting);
                let moment = setting.moment();
                setting.asked(change);
                return moment;
            }
            Ask::Settings => return self.model.log(topic).setting.moment(),
            _ => return 0,
        };
        let state = self.model.log(topic).groups.entry(group.clone()).or_default();
        let moment = state.committed.moment();
        if let Ask::Ack { offset, .. } = ask {
            // A client that acknowledges messages before it has received them does not want them.
            let is_coming = |asked: &Asked| {
                asked.topic == topic && matches!(&asked.ask, Ask::Fetch { group: of, .. } if of == group)
            };
            let conversation = self.conversations.get(&connection);
            // A named consumer may have been sent them on an earlier connection, and not have received them.
            let may_not_know = |own: &Conversation| own.consumer.is_some() || own.asked.iter().any(is_coming);
            if !state.delivered.contains(offset) && conversation.is_some_and(may_not_know) {
                state.delivered.extend(0..=*offset);
            }
        }
        change.into_iter().for_each(|change| state.asked(change));
        if !matches!(ask, Ask::Ack { .. }) {
            self.others_may_lose(connection, topic, group);
        }
        moment
    }

    /// How many requests of this connection have no reply.
    pub(crate) fn unanswered(&self, connection: ConnectionId) -> usize {
        self.conversations.get(&connection).map_or(0, |conversation| conversation.asked.len())
    }

    /// The client has received this many bytes in total. Returns the replies that are complete now.
    pub(crate) fn received(&mut self, connection: ConnectionId, bytes: u64) -> Vec<Seen> {
        let Some(conversation) = self.conversations.get_mut(&connection) else { return Vec::new() };
        let complete = conversation.seen.partition_point(|(end, _)| *end <= bytes);
        conversation.seen.drain(..complete).map(|(_, seen)| seen).collect()
    }

    /// The broker emits a piece of a reply.
    pub(crate) fn replied(&mut self, connection: ConnectionId, bytes: &[u8], disk: &SimDisk) -> Check {
        let Some(mut conversation) = self.conversations.remove(&connection) else { return Ok(()) };
        conversation.emitted += bytes.len() as u64;
        conversation.buffer.extend_from_slice(bytes);
        let result = self.read_replies(connection, &mut conversation, disk);
        self.conversations.insert(connection, conversation);
        // On a damaged disk every wrong reply means that the broker did not detect the damage.
        result.map_err(|broken| if self.damaged { Broken { promise: "P7", ..broken } } else { broken })
    }

    fn read_replies(&mut self, connection: ConnectionId, own: &mut Conversation, disk: &SimDisk) -> Check {
        let begun = own.emitted - own.buffer.len() as u64;
        if begun == 0 && own.buffer.starts_with(b"ERR TOO_MANY_CONNECTIONS ") && own.buffer.ends_with(b"\n") {
            let others = self.conversations.len();
            if others < self.limits.connections_max as usize {
                return broken("P13", format!("a connection was refused, with only {others} other connections"));
            }
            own.turned_away = true;
            own.asked.clear();
        }
        if begun == 0 && own.buffer.starts_with(b"ERR OVER_MEMORY requests and replies of clients ") {
            if self.limits.memory_bytes == 0 {
                return broken("P13", "a connection was refused for lack of memory, and there is no limit for it");
            }
            own.turned_away = true;
        }
        if own.turned_away {
            own.buffer.clear();
            return Ok(());
        }
        let mut at = 0;
        while at < own.buffer.len() {
            let Some(asked) = own.asked.front() else {
                let more = String::from_utf8_lossy(&own.buffer[at..]);
                return broken("P14", format!("a reply without a request: {more:?}"));
            };
            if own.fatal {
                return broken("P14", "another reply after the framing was lost");
            }
            if asked.parts > 0 {
                let line = own.buffer[at..].split_inclusive(|byte| *byte == b'\n').next().unwrap_or_default().to_vec();
                let Some((parts, length)) = self.judge_transaction(connection, own, &line, disk)? else { break };
                at += length;
                own.seen.extend(parts.into_iter().map(|seen| (begun + at as u64, seen)));
                continue;
            }
            let Some((seen, length)) = reply::take(asked.ask.shape(), &own.buffer[at..])? else { break };
            at += length;
            let asked = own.asked.pop_front().expect("just seen");
            own.fatal = matches!(asked.ask, Ask::Fatal(_));
            self.replies += 1;
            self.claimed(connection, &asked);
            self.judge(connection, own, &asked, &seen, disk)?;
            own.seen.push_back((begun + at as u64, seen));
        }
        own.buffer.drain(..at);
        Ok(())
    }
}
