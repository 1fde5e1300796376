//! Topics and groups that are deleted, and created again under the same name (P12).
//!
//! Every log has an id on the disk, so the checker reads there which log has the name of a topic. In the [model](crate::model) each log
//! has its own *generation*.
//!
//! A request that was on its way while its topic was deleted may have been carried out on the old log or on the new one. So only the form
//! of its reply is checked, and both logs may have changed. Every other request is about one log, and its reply is checked completely.

use super::conversation::{Asked, Conversation, Cursor};
use super::{Ask, Checker, Seen};
use crate::disk::SimDisk;
use crate::model::{Log, OpenChange};
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::format::frame::LogId;
use plimsoll_core::engine::format::layout;
use plimsoll_core::engine::format::offset_file::parse_offset;

impl Checker {
    /// The running process may have changed which log has the name of this topic. Now it is the one with this id.
    pub(crate) fn log_is(&mut self, topic: &str, log_id: Option<LogId>) -> Check {
        self.log_is_now(topic, log_id, "P12")
    }

    /// After a crash: checks which log has the name of each topic.
    pub(crate) fn logs_after_a_crash(&mut self, disk: &SimDisk) -> Check {
        if self.damaged {
            return Ok(());
        }
        let topics: Vec<String> = self.model.logs.keys().cloned().collect();
        for topic in &topics {
            let log_id = StoredLog::new(Layer::Cache, topic).log_id(disk);
            let is_the_same = self.model.log(topic).log_id == log_id;
            let is_former = |(name, log): &(String, Log)| name == topic && log.log_id == log_id;
            let former = self.model.former.iter().rposition(is_former).filter(|_| !is_the_same && log_id.is_some());
            let Some(former) = former else {
                self.log_is_now(topic, log_id, "P1")?;
                continue;
            };
            if self.model.former[former].1.is_gone {
                return broken("P12", format!("{topic} was deleted, and a power loss brought it back"));
            }
            self.queues_begin_anew(topic);
            if self.model.restore_former(topic, former).exists {
                let what = format!("{topic} was deleted and created again, and a power loss brought the old one back");
                return broken("P1", what);
            }
        }
        Ok(())
    }

    fn log_is_now(&mut self, topic: &str, log_id: Option<LogId>, promise: &'static str) -> Check {
        let log = self.model.log(topic);
        if log.log_id.is_none() {
            log.log_id = log_id;
        }
        if log.log_id == log_id || self.damaged {
            return Ok(());
        }
        if log.exists && log.deletions.is_empty() {
            return broken(promise, format!("{topic} is gone, and nobody has asked to delete it"));
        }
        self.begin_generation(topic);
        self.model.log(topic).log_id = log_id;
        Ok(())
    }

    fn begin_generation(&mut self, topic: &str) {
        self.model.begin_generation(topic);
        self.queues_begin_anew(topic);
        // The broker creates the topic of dead letters when it needs it.
        self.model.log(topic).may_exist |= layout::is_of_dead_letters(topic);
        self.another_file_stands(topic);
        let (life, is_ready) = (self.life.number, self.life.ready);
        let Checker { conversations, model, limits, .. } = self;
        for conversation in conversations.values_mut() {
            conversation.cursors.retain(|(of, _), _| of != topic);
            for asked in conversation.asked.iter_mut().filter(|asked| asked.topic == topic) {
                let log = model.log(topic);
                // A process that is not ready has not taken up any request. So all of them are about the new log.
                if !is_ready {
                    (asked.generation, asked.existed, asked.firm_end, asked.start) = (log.generation, false, 0, 0);
                    (asked.moment, asked.moments) = (0, Default::default());
                }
                let Asked { id, ask, .. } = asked;
                let change = |value, seek| OpenChange { id: *id, value, seek, life, abandoned: is_ready };
                match ask {
                    Ask::Publish(number) => {
                        log.may_exist |= limits.auto_create;
                        model.topic_changed_under(*number, !is_ready);
                    }
                    Ask::Create => log.may_exist = true,
                    Ask::Delete => drop(log.deletions.insert(*id)),
                    Ask::Ack { group, offset } => {
                        log.groups.entry(group.clone()).or_default().asked(change(Some(*offset + 1), false));
                    }
                    Ask::Seek { group, to } => log.groups.entry(group.clone()).or_default().asked(change(*to, true)),
                    Ask::DeleteGroup { group } => {
                        log.groups.entry(group.clone()).or_default().asked(change(Some(0), true));
                    }
                    Ask::Alter(value) => log.setting.asked(change(Some(*value), true)),
                    Ask::Purge { before } => log.start_max = log.start_max.max(*before),
                    _ => {}
                }
            }
        }
    }

    /// A process is ready. Topics that were deleted before are gone completely.
    pub(super) fn deletions_are_done(&mut self, disk: &SimDisk) -> Check {
        if self.damaged || self.has_failure() {
            return Ok(());
        }
        for (_, log) in &mut self.model.former {
            log.is_gone = true;
        }
        for name in disk.cached_names(layout::TOPICS).unwrap_or_default() {
            if name != layout::COMMIT_LOG && !self.model.log(&name).may_exist {
                return broken("P12", format!("after the start there is topics/{name}, which nobody has created"));
            }
        }
        Ok(())
    }

    /// DELETED comes only after no power loss can bring the topic back.
    pub(super) fn deleted(&mut self, asked: &Asked, disk: &SimDisk) -> Check {
        let topic = &asked.topic;
        let log = self.model.log(topic);
        let (may_exist_again, generation) = (log.may_exist, log.generation);
        for log in self.model.all_logs(topic) {
            log.deletions.remove(&asked.id);
        }
        if self.damaged {
            return Ok(());
        }
        if asked.existed && asked.generation == generation {
            return broken("P12", format!("DELETED {topic}, but the topic is still there"));
        }
        let forced = StoredLog::new(Layer::Platter, topic).log_id(disk);
        let was_meant =
            |log: &&mut Log| log.generation < asked.generation || (asked.existed && log.generation == asked.generation);
        for log in self.model.all_logs(topic).filter(|log| log.generation != generation).filter(was_meant) {
            if forced.is_some() && log.log_id == forced {
                return broken("P12", format!("DELETED {topic}, but a power loss would bring it back"));
            }
            log.is_gone = true;
        }
        let names = disk.cached_names(layout::TOPICS).unwrap_or_default();
        let left = names.iter().find(|name| *name == topic || **name == layout::tmp(topic));
        match left.filter(|_| !may_exist_again) {
            Some(left) => broken("P12", format!("DELETED {topic}, but there is still topics/{left}")),
            None => Ok(()),
        }
    }

    /// DELETED for a group. A group of the same name begins at 0.
    pub(super) fn group_deleted(
        &mut self,
        own: &mut Conversation,
        asked: &Asked,
        group: &str,
        disk: &SimDisk,
    ) -> Check {
        let topic = &asked.topic;
        own.cursors.remove(&(topic.clone(), group.to_owned()));
        let committed = &mut self.model.log(topic).groups.entry(group.to_owned()).or_default().committed;
        let what = format!("the committed offset of the deleted group {group} of {topic}");
        committed.answered(&what, asked.id, 0, asked.moment)?;
        // No file means the same as a file that says 0.
        let path = layout::group_offset(&layout::topic(topic), group);
        let file = disk.forced_file(&path, 0, 100).filter(|_| !self.damaged);
        let stored = file.map_or(0, |text| parse_offset(&text).unwrap_or(u64::MAX));
        if stored != 0 && !committed.may_be(stored, asked.moment) {
            return broken("P12", format!("DELETED group {group} of {topic}, but the platter has it at {stored}"));
        }
        Ok(())
    }

    /// The reply to a request that was on its way while its topic was deleted.
    pub(super) fn answered_across_deletion(&mut self, own: &mut Conversation, asked: &Asked, seen: &Seen) -> Check {
        let topic = &asked.topic;
        match (&asked.ask, seen) {
            (Ask::Publish(number), Seen::Published { count, .. })
                if self.model.attempts[*number].batch.map(|(_, count)| count as u64) == *count =>
            {
                self.model.published_somewhere(*number);
            }
            (Ask::Fetch { group, .. }, Seen::Messages(delivery)) => {
                let state = self.model.log(topic).groups.entry(group.clone()).or_default();
                state.delivered.extend(delivery.parts().iter().flat_map(|(first, next, _)| *first..*next));
                let cursor = Cursor { next: 0, doubtful: true, unknown: true };
                own.cursors.insert((topic.clone(), group.clone()), cursor);
            }
            (Ask::Ack { group, .. }, Seen::Acked(_))
            | (Ask::Seek { group, .. }, Seen::Sought(_))
            | (Ask::DeleteGroup { group }, Seen::Lines(_)) => self.abandoned(topic, Some(group), asked.id),
            (Ask::Alter(_), Seen::Lines(_)) => self.abandoned(topic, None, asked.id),
            (Ask::Read { .. }, Seen::Messages(_))
            | (Ask::ReadRaw { .. }, Seen::Frames { .. })
            | (Ask::Purge { .. }, Seen::Purged(_))
            | (Ask::Status | Ask::Groups | Ask::Settings | Ask::Create, Seen::Lines(_)) => {}
            (ask, seen) => return broken("P14", format!("{ask:?} was answered by {seen:?}")),
        }
        Ok(())
    }

    /// Nobody can tell whether a change of a group (`None`: of the setting) was carried out, and on which log.
    pub(super) fn abandoned(&mut self, topic: &str, group: Option<&str>, id: u64) {
        for log in self.model.all_logs(topic) {
            match group {
                Some(group) => log.groups.get_mut(group).into_iter().for_each(|group| group.committed.abandoned(id)),
                None => log.setting.abandoned(id),
            }
        }
    }

    /// A request was refused. It has changed no log.
    pub(super) fn was_refused(&mut self, topic: &str, ask: &Ask, id: u64) {
        for log in self.model.all_logs(topic) {
            match ask {
                Ask::Ack { group, .. } | Ask::Seek { group, .. } | Ask::DeleteGroup { group } => {
                    log.groups.get_mut(group).into_iter().for_each(|group| group.committed.refused(id));
                }
                Ask::Alter(_) => log.setting.refused(id),
                Ask::Delete => drop(log.deletions.remove(&id)),
                _ => {}
            }
        }
    }

    /// Another connection has asked for the group. The one that reads for it may lose it.
    pub(super) fn others_may_lose(&mut self, connection: ConnectionId, topic: &str, group: &str) {
        let key = (topic.to_owned(), group.to_owned());
        for (_, conversation) in self.conversations.iter_mut().filter(|(other, _)| **other != connection) {
            if let Some(cursor) = conversation.cursors.get_mut(&key) {
                cursor.doubtful = true;
            }
        }
    }
}
