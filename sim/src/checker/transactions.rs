//! Transactions (P21). Each part is asked and judged like a request of its own. This file divides the one reply among them,
//! and checks after each start that a crash has left all parts or none.

use super::Checker;
use super::ask::Ask;
use super::conversation::{Asked, Conversation};
use super::reply::{self, Seen, Shape};
use crate::disk::SimDisk;
use crate::model::Level;
use crate::promise::{Broken, Check, broken};
use crate::stored::{self, Journal, Layer, StoredLog};
use plimsoll_core::engine::effect::ConnectionId;
use std::collections::{BTreeMap, BTreeSet};

impl Checker {
    /// The last requests of this connection, so many of them, are the parts of a transaction. The first one publishes.
    pub(crate) fn asked_together(&mut self, connection: ConnectionId, parts: usize) {
        let Some(conversation) = self.conversations.get_mut(&connection) else { return };
        let first = conversation.asked.len() - parts;
        conversation.asked[first].parts = parts;
        self.transactions.push(conversation.asked.range(first..).cloned().collect());
    }

    /// Judges the reply at the beginning of `bytes` to the transaction that has waited longest. Returns what it says for
    /// each part, and its length. `None`: it is not complete.
    pub(super) fn judge_transaction(
        &mut self,
        connection: ConnectionId,
        own: &mut Conversation,
        bytes: &[u8],
        disk: &SimDisk,
    ) -> Result<Option<(Vec<Seen>, usize)>, Broken> {
        let Some((seen, length)) = reply::take(Shape::Line, bytes)? else { return Ok(None) };
        let line = String::from_utf8_lossy(&bytes[..length - 1]).into_owned();
        let count = own.asked[0].parts;
        let parts: Vec<Asked> = own.asked.drain(..count).collect();
        self.replies += 1;
        if let Seen::Error(code) = seen {
            let named = line.split(' ').skip_while(|word| *word != "part").nth(1).and_then(|word| word.parse().ok());
            for (number, part) in (1..).zip(&parts) {
                self.judge_error(part, code, number != named.unwrap_or(1))?;
            }
            return Ok(Some((vec![seen; count], length)));
        }
        let results = line.strip_prefix("COMMITTED DURABLE ").unwrap_or_default().split(' ');
        let results: Vec<u64> = results.map_while(|result| result.parse().ok()).collect();
        if results.len() != count {
            return broken("P14", format!("a transaction of {count} parts was answered by {line}"));
        }
        let mut all = Vec::new();
        for (part, result) in parts.iter().zip(results) {
            let seen = match part.ask {
                Ask::Publish(_) => Seen::Published { offset: result, level: Level::Durable, count: None },
                Ask::Ack { .. } => Seen::Acked(result),
                _ => Seen::Lines(vec![format!("CONFIRMED {result}")]),
            };
            self.judge(connection, own, part, &seen, disk)?;
            all.push(seen);
        }
        Ok(Some((all, length)))
    }

    /// A process is ready. If a message of a transaction is there, so are its other parts, unless they can have been removed.
    pub(super) fn transactions_are_whole(&mut self, disk: &SimDisk) -> Check {
        let mut values: BTreeMap<String, BTreeSet<Vec<u8>>> = BTreeMap::new();
        for parts in std::mem::take(&mut self.transactions).into_iter().filter(|_| !self.damaged) {
            let mut is_there = |part: &Asked| {
                let read = || StoredLog::new(Layer::Platter, &part.topic).messages(disk).into_iter().map(|(_, it)| it);
                let Ask::Publish(number) = part.ask else { return false };
                let stored = values.entry(part.topic.clone()).or_insert_with(|| read().collect());
                stored.contains(&self.model.attempts[number].payload[..])
            };
            let Some(there) = parts.iter().find(|part| is_there(part)) else { continue };
            if let Some(lost) = parts.iter().find(|part| !is_there(part) && self.is_missing(part, disk)) {
                let Asked { ask, topic, .. } = there;
                let what = format!("{ask:?} of {topic} is stored, and {:?} of {} is not", lost.ask, lost.topic);
                return broken("P21", format!("a crash has left a part of a transaction: {what}"));
            }
        }
        Ok(())
    }

    /// Whether a part is missing that nothing else can have undone. For a publish, the caller has looked for it.
    fn is_missing(&self, part: &Asked, disk: &SimDisk) -> bool {
        let log = &self.model.logs[&part.topic];
        let is_untouched = part.existed && log.generation == part.generation && !self.has_deletions;
        is_untouched
            && match &part.ask {
                Ask::Ack { group, offset } => {
                    let committed = stored::committed(Layer::Platter, &part.topic, group, disk);
                    !self.moved_back.contains(&(part.topic.clone(), group.clone())) && committed <= Some(*offset)
                }
                Ask::Confirm { queue, offsets } => Journal::read(Layer::Platter, &part.topic, queue, disk)
                    .is_none_or(|journal| offsets.iter().any(|offset| !journal.is_done(*offset))),
                _ => log.start_max <= part.firm_end && log.packed.last() < Some(&part.firm_end),
            }
    }
}
