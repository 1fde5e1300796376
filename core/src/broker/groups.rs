//! Ordered consumer groups: FETCH, ACK, SEEK, GROUPS and the DELETE of a group (P5, P6). The state of one group is in
//! `group/cursor.rs`.

use super::Broker;
use super::reading::out_of_range;
use super::requests::{Carried, Outcome};
use super::waits::{Cause, Stall};
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::history::Removal;
use crate::format::layout;
use crate::format::offset_file::encode_offset;
use crate::group::consumer::Consumer;
use crate::group::cursor::{Group, Holder, Purpose, Replacement, Requester};
use crate::history;
use crate::io::LogKey;
use crate::log::read::{self, Delivered, Wanted};
use crate::log::{Trouble, clean, files};
use crate::memory::Use;
use crate::meter;
use crate::protocol::{GroupStatus, Level, Reply, Request, SeekTo, Ticket, TopicRef};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

impl Broker {
    pub(super) fn fetch(
        &mut self,
        ticket: Ticket,
        topic: &TopicRef,
        group: &str,
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        self.hold_group(ticket.connection, key, group)?;
        self.note_active(ticket.connection, key, group);
        if self.topics.get(key).is_some_and(|topic| topic.is_paused(group)) {
            return Ok(self.no_messages_yet(Vec::from([Cause::Line(key)]), wait_ms));
        }
        let limit = self.visible_in(key)?;
        let (next, hint) = self.group(key, group).and_then(Group::next_delivery).expect("just held");
        if next < limit {
            let bytes_max = self.reply_bytes_max(ticket.connection);
            let wanted = Wanted { next, limit, messages_max: max, bytes_max, hint };
            let (log, name) = (self.logs[key].clone(), String::from(group));
            self.clients.is_busy_with(ticket);
            self.spawn(
                Some(key),
                |io| read::deliver(io, log, wanted),
                move |broker, delivered| {
                    broker.fetched(ticket, key, &name, meta, delivered);
                },
            );
            return Ok(Outcome::Later);
        }
        Ok(self.no_messages_yet(Vec::from([Cause::Line(key)]), wait_ms))
    }

    /// Messages were read for a FETCH: moves the position of the consumer and sends the reply. The connection may be
    /// gone by now.
    fn fetched(&mut self, ticket: Ticket, key: LogKey, name: &str, meta: bool, delivered: Delivered) {
        if self.clients.get(ticket.connection).is_none() {
            return;
        }
        let Delivered { messages, next, hint, damage, .. } = delivered;
        self.note_active(ticket.connection, key, name);
        let consumer = self.clients.consumer(ticket.connection);
        if let Some(holder) = self.topics.holder_mut(key, name, &consumer) {
            // Don't move the position back: an ACK of the previous holder may have moved it further in the meantime.
            if next >= holder.next {
                (holder.next, holder.hint) = (next, hint);
            }
        }
        if let Some(damage) = &damage {
            self.report_damage(damage);
        }
        self.topics.delivered(key, &messages);
        let reply = match damage {
            Some(damage) if messages.is_empty() => Reply::Error(damage),
            _ => Reply::Messages { messages, meta },
        };
        self.clients.answer(ticket, &reply);
    }

    pub(super) fn group(&self, topic: LogKey, name: &str) -> Option<&Group> {
        self.topics.get(topic)?.named_groups().get(name)
    }

    /// Makes this client the holder of the group. Fails if another consumer holds it and is not idle.
    fn hold_group(&mut self, id: ConnectionId, topic: LogKey, name: &str) -> Result<(), RequestError> {
        self.is_ordered_or_error(topic, name)?;
        self.make_group(id, topic, name)?;
        let consumer = self.clients.consumer(id);
        if self.topics.holder_mut(topic, name, &consumer).is_some() {
            return Ok(());
        }
        self.take_from_other(id, topic, name)?;
        let group = self.topics.groups_mut(topic).get_mut(name).expect("just made");
        if group.is_sought_by_other(id) {
            let sentence = format!("a SEEK of another connection in group {name} is being carried out; try again");
            return Err(RequestError::new(Code::GroupBusy, sentence));
        }
        let active_ns = self.io.now().monotonic_ns;
        let is_named = matches!(consumer, Consumer::Named(_));
        group.holder = Some(Holder { consumer, connection: id, next: group.committed, hint: None, active_ns });
        if is_named {
            self.held_by_name(topic, name);
        } else if let Some(client) = self.clients.get_mut(id) {
            client.held.push((topic, name.into()));
        }
        Ok(())
    }

    /// A client has used its group. Only that keeps the group: a consumer that hangs may still answer a PING.
    pub(super) fn note_active(&mut self, id: ConnectionId, topic: LogKey, name: &str) {
        let (now_ns, consumer) = (self.now().monotonic_ns, self.clients.consumer(id));
        if let Some(holder) = self.topics.holder_mut(topic, name, &consumer) {
            (holder.active_ns, holder.connection) = (now_ns, id);
        }
    }

    /// Fails if the group is a work queue.
    fn is_ordered_or_error(&self, topic: LogKey, name: &str) -> Result<(), RequestError> {
        match self.topics.get(topic).is_some_and(|topic| topic.queues().contains_key(name)) {
            true => Err(wrong_kind(name, "a work queue", "RESERVE and CONFIRM")),
            false => Ok(()),
        }
    }

    fn make_group(&mut self, id: ConnectionId, topic: LogKey, name: &str) -> Result<(), RequestError> {
        if self.group(topic, name).is_none() {
            let maker = self.clients.address(id);
            self.room_for_group(topic, &maker)?;
            self.topics.groups_mut(topic).insert(name.into(), Group::new(maker));
        }
        Ok(())
    }

    /// Fails if the topic can't have another group, or none of a client at this address. Ordered groups and work queues
    /// count together.
    pub(super) fn room_for_group(&self, topic: LogKey, maker: &str) -> Result<(), RequestError> {
        self.memory.check(Use::State)?;
        let (max, own_max) = (self.config.groups_max as usize, self.config.groups_per_client_max as usize);
        let topic = self.topics.get(topic).expect("just found");
        if topic.named_groups().len() + topic.queues().len() >= max {
            let sentence = format!("topic {} has {max} groups already, the most that --max-groups allows", topic.name);
            return Err(RequestError::new(Code::BadRequest, sentence));
        }
        self.io.spend((topic.named_groups().len() + topic.queues().len()) as u64 * meter::TOPIC);
        let queues = topic.queues().values().filter_map(|queue| self.queues.get(queue.journal));
        let makers = topic.groups().map(|group| &group.maker).chain(queues.map(|queue| &queue.maker));
        if makers.filter(|other| *other == maker).count() >= own_max {
            let sentence = format!(
                "clients at {maker} have made {own_max} groups of topic {}, the most that --max-groups-per-client allows; DELETE some",
                topic.name
            );
            return Err(RequestError::new(Code::BadRequest, sentence));
        }
        Ok(())
    }

    /// Takes the group from another consumer, if one holds it. Fails if that consumer is not idle.
    pub(super) fn take_from_other(&mut self, id: ConnectionId, topic: LogKey, name: &str) -> Result<(), RequestError> {
        let holder = self.group(topic, name).and_then(|group| group.holder.as_ref());
        let Some(other) = holder.filter(|holder| holder.consumer != self.clients.consumer(id)).cloned() else {
            return Ok(());
        };
        self.take_from_idle(&other, topic, name)?;
        self.topics.groups_mut(topic).get_mut(name).expect("it is held").holder = None;
        Ok(())
    }

    /// Removes the group from its holder, if the holder has not used it for `group_idle_ms`. Fails otherwise.
    fn take_from_idle(&mut self, holder: &Holder, topic: LogKey, name: &str) -> Result<(), RequestError> {
        let (idle_ms, unused_ms) = (self.config.group_idle_ms, self.unused_ms(holder));
        let has_left = match holder.consumer {
            Consumer::Connection(id) => self.clients.get(id).is_none() || self.has_left(id),
            Consumer::Named(_) => false,
        };
        if !has_left && (unused_ms < idle_ms || self.uses_group(holder, topic, name)) {
            return Err(RequestError::new(
                Code::GroupBusy,
                format!(
                    "group {name} is held by {}, which has not used it for {unused_ms} ms; after {idle_ms} ms it can be taken over",
                    holder.consumer.as_other()
                ),
            ));
        }
        if let Some(other) = self.clients.get_mut(holder.connection) {
            other.forget_group(topic, name);
        }
        if has_left {
            self.stop_waiting(holder.connection);
        }
        Ok(())
    }

    /// How long the holder has not used its group.
    pub(super) fn unused_ms(&self, holder: &Holder) -> u64 {
        self.io.now().monotonic_ns.saturating_sub(holder.active_ns) / 1_000_000
    }

    /// Whether a FETCH, ACK or SEEK of the holder is running in this group.
    pub(super) fn uses_group(&self, holder: &Holder, topic: LogKey, name: &str) -> bool {
        let runs = match self.clients.get(holder.connection).and_then(|client| client.stall.as_ref()) {
            Some(Stall::Waiting { request, causes, .. }) => {
                matches!(&**request, Request::Fetch { group, .. } if group == name && causes[..] == [Cause::Line(topic)])
            }
            Some(Stall::Busy { .. }) => true,
            None => false,
        };
        runs || !self.group(topic, name).is_none_or(Group::is_settled)
    }

    /// Whether a holder has closed its sending side while it waits for messages, as a consumer that was killed. It can't send an
    /// ACK, so nobody needs to wait for it.
    fn has_left(&self, holder: ConnectionId) -> bool {
        self.clients.get(holder).is_some_and(|client| {
            let waits = matches!(&client.stall, Some(Stall::Waiting { causes, .. })
                if matches!(causes[..], [Cause::Line(_) | Cause::Message(_), ..]));
            client.ended && waits
        })
    }

    /// After a start: a group that has acknowledged nothing has no file. If it is paused, it must still be seen.
    pub(super) fn make_paused_groups(&mut self) {
        for key in self.topics.keys() {
            let topic = self.topics.get(key).expect("just listed");
            let is_unknown =
                |name: &&String| !topic.named_groups().contains_key(*name) && !topic.queues().contains_key(*name);
            let unknown: Vec<String> = topic.toml.paused.iter().filter(is_unknown).cloned().collect();
            for name in unknown {
                self.topics.groups_mut(key).insert(name, Group::default());
            }
        }
    }

    /// Frees the group after its holder has disconnected.
    pub(super) fn leave_group(&mut self, id: ConnectionId, topic: LogKey, name: &str) {
        if let Some(group) = self.topics.groups_mut(topic).get_mut(name)
            && group.holder_mut(&Consumer::Connection(id)).is_some()
        {
            group.holder = None;
            self.forget_empty_group(topic, name);
        }
    }

    pub(super) fn forget_empty_group(&mut self, topic: LogKey, name: &str) {
        let is_paused = self.topics.get(topic).is_some_and(|topic| topic.is_paused(name));
        if !is_paused && self.group(topic, name).is_some_and(Group::is_empty) {
            self.topics.groups_mut(topic).remove(name);
        }
    }

    pub(super) fn ack(
        &mut self,
        ticket: Ticket,
        topic: &TopicRef,
        name: &str,
        offset: u64,
        level: Option<Level>,
    ) -> Carried {
        self.can_reach(level.unwrap_or(Level::Durable))?;
        let key = self.topics.find_or_error(topic)?;
        self.is_ordered_or_error(key, name)?;
        self.note_active(ticket.connection, key, name);
        let committed = self.group(key, name).map_or(0, |group| group.committed);
        if offset < committed {
            self.answer_at(ticket, level, committed, acked);
            return Ok(Outcome::Later);
        }
        let consumer = self.clients.consumer(ticket.connection);
        let delivered = self.topics.holder_mut(key, name, &consumer).map_or(0, |holder| holder.next);
        if offset >= delivered {
            return Err(RequestError::new(
                Code::NotDelivered,
                format!(
                    "offset {offset} was not delivered to {} in group {name}; FETCH it first (committed is {committed})",
                    consumer.as_sender()
                ),
            ));
        }
        if let Consumer::Named(_) = consumer {
            // Its next FETCH starts at the committed offset, so that must be stored first.
            self.clients.is_busy_with(ticket);
        }
        let group = self.topics.groups_mut(key).get_mut(name).expect("just seen");
        group.wish_ack(offset + 1, Requester { ticket, purpose: Purpose::Ack, level });
        self.store_group(key, name);
        Ok(Outcome::Later)
    }

    pub(super) fn seek(&mut self, ticket: Ticket, topic: &TopicRef, name: &str, to: SeekTo) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        self.is_ordered_or_error(key, name)?;
        let (start, limit) = self.range_of(key);
        self.make_group(ticket.connection, key, name)?;
        self.take_from_other(ticket.connection, key, name)?;
        let offset = match to {
            // Crash story: *the group above the line*. A committed offset must not be above the durable watermark.
            SeekTo::Offset(offset) if offset < start || offset > limit => {
                self.forget_empty_group(key, name);
                return Err(out_of_range(offset, start, limit));
            }
            SeekTo::Offset(offset) => offset,
            SeekTo::Start => start,
            SeekTo::End => limit,
            SeekTo::TimeMs(time_ms) => {
                self.seek_time(ticket, key, name, time_ms, limit);
                return Ok(Outcome::Later);
            }
        };
        self.seek_offset(ticket, key, name, offset);
        Ok(Outcome::Later)
    }

    fn seek_offset(&mut self, ticket: Ticket, key: LogKey, name: &str, offset: u64) {
        // Run no further request of this client before the offset is stored. A FETCH after the SEEK must start at the
        // new offset.
        self.clients.is_busy_with(ticket);
        let group = self.topics.groups_mut(key).entry(name.into()).or_default();
        group.wish_seek(offset, Requester { ticket, purpose: Purpose::Seek, level: None });
        self.store_group(key, name);
    }

    fn seek_time(&mut self, ticket: Ticket, key: LogKey, name: &str, time_ms: i64, limit: u64) {
        self.clients.is_busy_with(ticket);
        let (log, name) = (self.logs[key].clone(), String::from(name));
        self.spawn(
            Some(key),
            |io| read::find_time(io, log, time_ms, limit),
            move |broker, result| {
                if broker.clients.get(ticket.connection).is_none() {
                    return broker.forget_empty_group(key, &name);
                }
                // Another connection may have become the holder during the search.
                let free = result.and_then(|offset| {
                    broker.take_from_other(ticket.connection, key, &name)?;
                    Ok(offset)
                });
                match free {
                    Ok(offset) => broker.seek_offset(ticket, key, &name, offset),
                    Err(error) => {
                        broker.clients.answer(ticket, &Reply::Error(error));
                        broker.forget_empty_group(key, &name);
                    }
                }
            },
        );
    }

    /// DELETE of an ordered group. The broker first stores the offset 0, and then removes the file. If a power loss
    /// brings the file back, it says 0, which means the same as no file.
    pub(super) fn delete_ordered_group(&mut self, ticket: Ticket, key: LogKey, name: &str) -> Carried {
        if self.group(key, name).is_none() {
            let topic = &self.topics.get(key).expect("just found").name;
            let sentence = format!("topic {topic} has no group {name}; GROUPS @{topic} lists them");
            return Err(RequestError::new(Code::NoGroup, sentence));
        }
        self.take_from_other(ticket.connection, key, name)?;
        let group = self.topics.groups_mut(key).get_mut(name).expect("just seen");
        group.wish_delete(Requester { ticket, purpose: Purpose::Delete, level: None });
        // Run no further request of this client before the group is deleted. A FETCH after the DELETE creates a new
        // group.
        self.clients.is_busy_with(ticket);
        self.store_group(key, name);
        Ok(Outcome::Later)
    }

    /// Starts to replace the offset file of a group. If a replacement is already running, the next one contains this
    /// change.
    fn store_group(&mut self, key: LogKey, name: &str) {
        let begun = self.topics.groups_mut(key).get_mut(name).and_then(Group::begin);
        let Some((offset, purpose)) = begun else { return };
        self.write_group(key, name.into(), offset, purpose, Some(self.disk.probes()));
    }

    /// `probes`: `None` for the second attempt, which is made if the broker's own try for room had taken the space (P11).
    fn write_group(&mut self, key: LogKey, name: String, offset: u64, purpose: Purpose, probes: Option<u64>) {
        let log = self.logs[key].clone();
        let dir = log.borrow().dir.clone();
        let (groups, path) = (layout::groups(&dir), layout::group_offset(&dir, &name));
        let (recorder, removal) = (self.recorder.clone(), Removal::of_group(log.borrow().id, &name));
        let store = |io| async move {
            clean::clear(&io, &log).await?;
            files::replace(&io, &groups, &path, Bytes::from(encode_offset(offset))).await?;
            if purpose != Purpose::Delete {
                return history::revive(&io, recorder.as_deref(), &removal).await;
            }
            history::remove(&io, recorder.as_deref(), Vec::from([removal]), files::remove(&io, &groups, &path)).await
        };
        self.spawn(None, store, move |broker, result| match result {
            Err(Trouble::Full(_)) if probes.is_some_and(|probes| broker.disk.was_probed_since(probes)) => {
                broker.after_probe(move |broker| broker.write_group(key, name, offset, purpose, None));
            }
            result => broker.stored(key, &name, result),
        });
    }

    fn stored(&mut self, key: LogKey, name: &str, result: Result<(), Trouble>) {
        let full = match result {
            Ok(()) => None,
            Err(Trouble::Full(error)) => Some(error),
            Err(Trouble::Halt(error)) => return self.halt(&format!("storing the offset of group {name}"), &error),
        };
        let group = self.topics.groups_mut(key).get_mut(name).expect("a group is kept while it is being stored");
        let done = if full.is_none() { group.stored() } else { group.refused() };
        let committed = group.committed;
        // After a DELETE the holder loses the group, and the next FETCH creates a new one. If the disk was full,
        // nothing changes.
        let is_gone = full.is_none() && done.purpose == Purpose::Delete;
        if let Some(holder) = group.holder.take_if(|_| is_gone)
            && let Some(client) = self.clients.get_mut(holder.connection)
        {
            client.forget_group(key, name);
        }
        // Retention can depend on the committed offsets, so let it check again.
        self.logs[key].borrow_mut().retention.due = true;
        self.logs.pump_soon(key);
        self.answer_stored(key, name, done, full.is_some(), committed);
        if let Some(error) = full {
            self.disk_is_full(Some(&error));
        }
        self.store_group(key, name);
        self.forget_empty_group(key, name);
    }

    fn answer_stored(&mut self, key: LogKey, name: &str, done: Replacement, is_full: bool, committed: u64) {
        for Requester { ticket, purpose, level } in done.waiters {
            let reply = match purpose {
                _ if is_full => Reply::Error(RequestError::new(
                    Code::DiskFull,
                    format!("no room to store the offset of group {name}; it stays at {committed}; try again"),
                )),
                Purpose::Ack => {
                    self.answer_at(ticket, level, committed, acked);
                    continue;
                }
                Purpose::Seek => Reply::Sought { offset: committed },
                Purpose::Delete => {
                    let topic = self.topics.get(key).expect("it has a group").name.clone();
                    Reply::Deleted { topic, group: Some(name.into()) }
                }
            };
            self.clients.answer(ticket, &reply);
        }
    }

    pub(super) fn groups(&self, topic: &TopicRef) -> Carried {
        let key = self.topics.find_or_error(topic)?;
        let (_, durable) = self.range_of(key);
        let topic = self.topics.get(key).expect("just found");
        let status = |(name, group): (&String, &Group)| self.group_status(name, group, durable, topic.is_paused(name));
        Ok(Outcome::Answered(Reply::Groups(topic.named_groups().iter().map(status).collect())))
    }

    /// The state of a group. `durable` is the durable watermark of its topic.
    pub(super) fn group_status(&self, name: &str, group: &Group, durable: u64, paused: bool) -> GroupStatus {
        GroupStatus {
            group: name.into(),
            committed: group.committed,
            lag: durable - group.committed.min(durable),
            held: group.holder.as_ref().is_some_and(|holder| !self.has_left(holder.connection)),
            paused,
        }
    }
}

fn acked(committed: u64, level: Option<Level>) -> Reply {
    Reply::Acked { committed, level }
}

/// The error for a verb that belongs to the other kind of group.
pub(super) fn wrong_kind(group: &str, is: &str, verbs: &str) -> RequestError {
    RequestError::new(Code::WrongKind, format!("{group} is {is}; its verbs are {verbs}"))
}
