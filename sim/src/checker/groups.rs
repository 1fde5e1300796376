//! Ordered groups: where a delivery begins, and what is committed (P5, P6).

use super::Checker;
use super::ask::Ask;
use super::conversation::{Asked, Conversation, Cursor};
use super::reply::{Delivery, field};
use crate::disk::SimDisk;
use crate::promise::{Check, broken};
use crate::stored::{self, Layer};
use plimsoll_core::engine::effect::ConnectionId;

impl Checker {
    /// A request of this connection was answered, or never will be. If it can take a group from its holder, it has done so by now.
    pub(super) fn claimed(&mut self, connection: ConnectionId, asked: &Asked) {
        if let Some(group) = asked.ask.claims() {
            let state = self.model.log(&asked.topic).groups.entry(group.to_owned()).or_default();
            state.claims.insert(connection, self.last_request);
        }
    }

    /// P5, P6: a delivery begins at the committed offset, or continues the last delivery on the connection.
    pub(super) fn fetched(
        &mut self,
        connection: ConnectionId,
        own: &mut Conversation,
        asked: &Asked,
        group: &str,
        delivery: &Delivery,
    ) -> Check {
        let key = (asked.topic.clone(), group.to_owned());
        let cursor = own.cursors.get(&key).copied();
        let topic = &asked.topic;
        let state = self.model.log(topic).groups.entry(group.to_owned()).or_default();
        // Offsets in a gap count as delivered: the group was told that they are gone.
        state.delivered.extend(delivery.parts().iter().flat_map(|(first, next, _)| *first..*next));
        let Some(first) = delivery.first() else {
            // Where the group is at least. Another connection may have moved it on, if it had the group in between.
            let at_least = match cursor {
                Some(cursor) if cursor.doubtful => None,
                cursor => {
                    let committed = state.committed.highest(asked.moment);
                    committed.map(|committed| cursor.map_or(committed, |cursor| cursor.next.max(committed)))
                }
            };
            let end = asked.firm_end;
            return match at_least {
                Some(next) if next < end && !self.life.stopping && !self.life.halted => broken(
                    "P6",
                    format!("a FETCH for group {group} of {topic} found nothing, but it is at {next} of {end}"),
                ),
                _ => Ok(()),
            };
        };
        if own.consumer.is_some() {
            // It gets everything again that it has not acknowledged.
            return match state.committed.may_be(first, asked.moment) {
                true => Ok(()),
                false => broken("P6", format!("a named consumer of group {group} of {topic} was sent {first} first")),
            };
        }
        let continues = cursor.is_some_and(|cursor| cursor.unknown || cursor.next == first);
        if !continues {
            let moved_on = |next: u64| next < first && state.committed.may_be(first, asked.moment);
            if let Some(cursor) = cursor.filter(|cursor| !cursor.doubtful && !moved_on(cursor.next)) {
                let next = cursor.next;
                return broken("P6", format!("group {group} of {topic} continues at {first} instead of {next}"));
            }
            let what = format!("the committed offset of group {group} of {topic}, by the beginning of a delivery,");
            state.committed.observe(&what, first, asked.moment)?;
            state.committed.settle_before(self.life.number);
        }
        let next = delivery.next().expect("not empty");
        // Another connection may have taken the group away since this request was sent, or may still do so.
        let wants_it = |other: &Asked| other.topic == key.0 && other.ask.claims() == Some(&key.1);
        let was_taken = state.claims.iter().any(|(by, until)| *by != connection && *until >= asked.id);
        let doubtful = was_taken || self.conversations.values().any(|other| other.asked.iter().any(wants_it));
        own.cursors.insert(key, Cursor { next, doubtful, unknown: false });
        Ok(())
    }

    /// An ACK or a SEEK was answered with this committed offset.
    pub(super) fn committed(&mut self, topic: &str, group: &str, value: u64, asked: &Asked, disk: &SimDisk) -> Check {
        if !self.damaged && self.end(topic, Layer::Platter, value, disk) < value {
            return broken("P5", format!("group {group} of {topic} is committed at {value}, which is not durable"));
        }
        let state = self.model.log(topic).groups.entry(group.to_owned()).or_default();
        // An ACK at or below the committed offset changes nothing. It is answered with the value that held when the broker took it up.
        let changes_nothing = matches!(asked.ask, Ask::Ack { offset, .. } if offset + 1 != value);
        if changes_nothing && !state.committed.may_be(value, asked.moment) {
            state.committed.refused(asked.id);
            return Ok(());
        }
        let what = format!("the committed offset of group {group} of {topic}");
        state.committed.answered(&what, asked.id, value, asked.moment)?;
        if self.damaged {
            return Ok(());
        }
        // ACKED must come only after the offset would survive a power loss (crash story: ACKED from the cache).
        let stored = stored::committed(Layer::Platter, topic, group, disk);
        let legal = match stored {
            // A later change may be on the platter already.
            Some(stored) => stored == value || state.committed.may_be(stored, asked.moment),
            // The group may have been deleted since.
            None => state.committed.may_be_reset(asked.moment),
        };
        if !legal && value > 0 {
            return broken("P5", format!("ACKED {value} of group {group}, but the platter has {stored:?}"));
        }
        Ok(())
    }

    /// The reply to GROUPS.
    pub(super) fn groups(&mut self, asked: &Asked, lines: &[String], disk: &SimDisk) -> Check {
        let topic = &asked.topic;
        for line in lines {
            let (Some(group), Some(Ok(committed))) =
                (field(line, "name"), field(line, "committed").map(str::parse::<u64>))
            else {
                return broken("P14", format!("not a line of GROUPS: {line}"));
            };
            if !self.damaged && self.end(topic, Layer::Platter, committed, disk) < committed {
                return broken("P5", format!("the committed offset is not durable: {line}"));
            }
            let moment = asked.moments.get(group).copied().unwrap_or(0);
            let life = self.life.number;
            let state = self.model.log(topic).groups.entry(group.to_owned()).or_default();
            let what = format!("the committed offset of group {group} of {topic}");
            state.committed.observe(&what, committed, moment)?;
            state.committed.settle_before(life);
        }
        // A group that is not in the list has committed nothing.
        for (group, moment) in &asked.moments {
            let is_listed = lines.iter().any(|line| field(line, "name") == Some(group));
            let state = self.model.log(topic).groups.entry(group.clone()).or_default();
            if !is_listed && !state.committed.may_be(0, *moment) {
                return broken("P5", format!("group {group} of {topic} is missing in {lines:?}"));
            }
        }
        Ok(())
    }
}
