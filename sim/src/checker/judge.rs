//! Which replies and which errors are legal.

use super::Checker;
use super::ask::Ask;
use super::conversation::{Asked, Conversation};
use super::queues::named_consumer;
use super::reply::Seen;
use crate::disk::SimDisk;
use crate::model::Level;
use crate::promise::{Check, broken};
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::error::Code;

impl Checker {
    /// Judges a reply.
    pub(super) fn judge(
        &mut self,
        connection: ConnectionId,
        own: &mut Conversation,
        asked: &Asked,
        seen: &Seen,
        disk: &SimDisk,
    ) -> Check {
        let topic = &asked.topic;
        if let Seen::Error(code) = seen {
            return self.judge_error(asked, *code, false);
        }
        let acknowledges = matches!(seen, Seen::Published { .. } | Seen::Acked(_) | Seen::Sought(_) | Seen::Purged(_))
            || matches!(asked.ask, Ask::Create | Ask::Alter(_) | Ask::Delete | Ask::DeleteGroup { .. })
            || matches!(
                asked.ask,
                Ask::Confirm { .. } | Ask::ConfirmAny { .. } | Ask::Open { .. } | Ask::Force | Ask::DeleteQueue { .. }
            );
        let acknowledges = acknowledges || matches!(asked.ask, Ask::Cancel { .. } | Ask::Configure { sets: true, .. });
        if acknowledges && let Some(failure) = &self.life.failure {
            return broken("P10", format!("the reply {seen:?} came after {failure}"));
        }
        if asked.ask == Ask::Delete {
            return match seen {
                Seen::Lines(lines) if lines[0].starts_with("DELETED ") => self.deleted(asked, disk),
                _ => broken("P14", format!("{:?} was answered by {seen:?}", asked.ask)),
            };
        }
        if asked.ask.is_of_topic() {
            let log = self.model.log(topic);
            if log.generation != asked.generation {
                if let Some(result) = self.judge_queues(asked, seen, true, disk) {
                    return result;
                }
                return self.answered_across_deletion(own, asked, seen);
            }
            if !log.may_exist && !self.damaged {
                return broken("P12", format!("{:?} was answered for {topic}, which nobody has created", asked.ask));
            }
            // The broker answers for a topic only after no crash can take it any more.
            log.exists = true;
        }
        if let Some(result) = self.judge_queues(asked, seen, false, disk) {
            return result;
        }
        match (&asked.ask, seen) {
            (Ask::Publish(number), Seen::Published { offset, level, count })
                if self.model.attempts[*number].batch.map(|(_, count)| count as u64) == *count =>
            {
                let is_in_window = self.producers.is_in_window(self.clock, &self.limits, &self.model, *number);
                self.model.published(*number, *offset, *level, is_in_window)?;
                let last = *offset + count.unwrap_or(1) - 1;
                let (generation, published) = own.published.entry(topic.clone()).or_default();
                *published = if *generation == asked.generation { last.max(*published) } else { last };
                *generation = asked.generation;
                self.level_is_reached(topic, last, *level, disk)
            }
            // Everything that was published before on this connection is as safe as if it had been published DURABLE.
            (Ask::Force, Seen::Lines(lines)) if lines[0] == "FORCED DURABLE" => {
                for (topic, (generation, last)) in &own.published {
                    let log = self.model.log(topic);
                    if log.generation == *generation && log.deletions.is_empty() {
                        log.firm_end = log.firm_end.max(last + 1);
                        self.level_is_reached(topic, *last, Level::Durable, disk)?;
                    }
                }
                Ok(())
            }
            (Ask::Fetch { group, max }, Seen::Messages(delivery)) => {
                self.messages(asked, delivery, *max, disk)?;
                self.fetched(connection, own, asked, group, delivery)
            }
            (Ask::Read { offset, max }, Seen::Messages(delivery)) => {
                self.messages(asked, delivery, *max, disk)?;
                match delivery.first() {
                    Some(first) if first != *offset => {
                        broken("P2", format!("READ of {topic} from {offset} begins at {first}"))
                    }
                    None if *offset < asked.firm_end => {
                        let end = asked.firm_end;
                        broken("P1", format!("READ of {topic} finds nothing at {offset}, but the log ends at {end}"))
                    }
                    _ => Ok(()),
                }
            }
            (Ask::ReadRaw { offset }, Seen::Frames { first, salt, bytes }) => {
                self.frames(asked, *offset, *first, *salt, bytes, disk)
            }
            (Ask::Ack { group, offset }, Seen::Acked(committed)) => {
                if committed <= offset {
                    return broken("P5", format!("ACK {offset} of {group} was answered by {committed}"));
                }
                self.committed(topic, group, *committed, asked, disk)
            }
            (Ask::Seek { group, .. }, Seen::Sought(committed)) => {
                self.committed(topic, group, *committed, asked, disk)?;
                if let Some(cursor) = own.cursors.get_mut(&(topic.clone(), group.clone())) {
                    (cursor.next, cursor.unknown) = (*committed, false);
                }
                Ok(())
            }
            (Ask::Retry { queue }, _) => self.retried(topic, queue, seen),
            (Ask::Status, Seen::Lines(lines)) => self.status(asked, &lines[0]),
            (Ask::Topics, Seen::Lines(lines)) => self.topics(asked, lines),
            (Ask::Groups, Seen::Lines(lines)) => self.groups(asked, lines, disk),
            (Ask::Purge { before }, Seen::Purged(start)) => self.purged(topic, *before, *start),
            (Ask::Create, Seen::Lines(lines)) if lines[0].starts_with("CREATED ") => self.created(topic, disk),
            (Ask::DeleteGroup { group }, Seen::Lines(lines)) if lines[0].starts_with("DELETED ") => {
                self.group_deleted(own, asked, group, disk)
            }
            (Ask::Alter(value), Seen::Lines(lines)) if lines[0].starts_with("ALTERED ") => {
                self.altered(asked, *value, disk)
            }
            (Ask::Settings, Seen::Lines(lines)) => self.settings(asked, lines),
            (Ask::Consumer(name), Seen::Lines(lines)) if lines[0] == format!("CONSUMING {name}") => {
                own.consumer = named_consumer(name);
                Ok(())
            }
            (Ask::Word(word), Seen::Lines(lines)) if lines[0].starts_with(word) => Ok(()),
            _ => broken("P14", format!("{:?} was answered by {seen:?} (connection {})", asked.ask, connection.0)),
        }
    }

    /// Judges an error. `is_of_other`: it is about another part of the same transaction.
    pub(super) fn judge_error(&mut self, asked: &Asked, code: Code, is_of_other: bool) -> Check {
        if let Some(result) = self.judge_queue_error(asked, code, is_of_other) {
            return result;
        }
        if let Ask::Retry { queue } = &asked.ask {
            return self.judge_retry_error(asked, queue, code);
        }
        let topic = &asked.topic;
        let log = self.model.log(topic);
        // The topic may have been deleted and created again since the request was sent.
        let is_across = asked.ask.is_of_topic() && log.generation != asked.generation;
        let legal = match code {
            Code::NoTopic => is_across || !asked.existed || !log.deletions.is_empty(),
            Code::OutOfRange if is_across => matches!(
                asked.ask,
                Ask::Read { .. } | Ask::ReadRaw { .. } | Ask::Seek { to: Some(_), .. } | Ask::Purge { .. }
            ),
            Code::OutOfRange => match asked.ask {
                Ask::Read { offset, .. } | Ask::Purge { before: offset } => offset > asked.firm_end,
                // The topic can be deleted while it is read.
                Ask::ReadRaw { .. } if !log.deletions.is_empty() => true,
                // READ skips messages that were removed. These two do not.
                Ask::ReadRaw { offset } | Ask::Seek { to: Some(offset), .. } => {
                    offset > asked.firm_end || offset < log.start_max
                }
                _ => false,
            },
            Code::NoGroup => match &asked.ask {
                Ask::DeleteGroup { group } => is_across || log.groups[group].committed.may_be(0, asked.moment),
                _ => false,
            },
            Code::Halted | Code::Stopping | Code::Starting => self.life.explains(code),
            Code::DiskFull => {
                let writes = matches!(
                    asked.ask,
                    Ask::Publish(_)
                        | Ask::Ack { .. }
                        | Ask::Seek { .. }
                        | Ask::DeleteGroup { .. }
                        | Ask::Purge { .. }
                        | Ask::Create
                        | Ask::Alter(_)
                        | Ask::Word("SNAPSHOT")
                );
                writes && self.life.full
            }
            Code::OverCapacity => self.has_capacity() && matches!(asked.ask, Ask::Publish(_)),
            Code::QueueFull => matches!(asked.ask, Ask::Publish(_)),
            Code::OverMemory => self.limits.memory_bytes > 0,
            Code::Corrupt => {
                let reads =
                    matches!(asked.ask, Ask::Fetch { .. } | Ask::Read { .. } | Ask::ReadRaw { .. } | Ask::Seek { .. });
                reads && (self.life.read_failed || self.damaged)
            }
            Code::NoSnapshot => asked.ask == Ask::Word("SNAPSHOT"),
            Code::GroupBusy => matches!(asked.ask, Ask::Fetch { .. } | Ask::Seek { .. } | Ask::DeleteGroup { .. }),
            Code::NotDelivered => matches!(asked.ask, Ask::Ack { .. }),
            code => match &asked.ask {
                Ask::Wrong(codes) | Ask::Fatal(codes) => codes.contains(&code),
                _ => false,
            },
        };
        if !legal && !is_of_other {
            let promise = match code {
                Code::DiskFull => "P11",
                Code::OverCapacity => "P12",
                Code::Corrupt | Code::OutOfRange | Code::NoTopic => "P1",
                Code::NoGroup => "P5",
                Code::Halted => "P10",
                Code::OverMemory => "P13",
                _ => "P14",
            };
            return broken(promise, format!("{:?} of topic {topic} was answered by ERR {code}", asked.ask));
        }
        match &asked.ask {
            // After HALTED nobody knows whether the request was carried out. Every other error says that it was not.
            _ if code == Code::Halted => {}
            Ask::Publish(number) => self.model.refused(*number),
            ask => self.was_refused(topic, ask, asked.id),
        }
        Ok(())
    }
}
