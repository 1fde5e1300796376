//! Transactions (P21). `TX a; b` in a workload has the parts `a` and `b`. Each is noted and answered like a request of its
//! own. A part that begins with `+` is for the second topic.

use super::{Awaited, Ledger};
use crate::enumerate::workload::{BESIDE, ClientId};
use crate::promise::{Check, broken};

impl Ledger {
    /// A client sends a transaction with these parts.
    pub(super) fn note_transaction(&mut self, client: ClientId, parts: &str, groups: &[&'static str]) {
        let owners: Vec<ClientId> =
            parts.split("; ").map(|it| if it.starts_with('+') { BESIDE } else { client }).collect();
        self.waiting.entry(client).or_default().push_back(Awaited::Transaction(owners.clone()));
        let mut noted = Vec::new();
        for (part, owner) in parts.split("; ").zip(owners) {
            self.note(owner, part.trim_start_matches('+'), groups);
            let ledger = if owner == BESIDE { self.beside.as_deref().expect("a second topic") } else { &*self };
            noted.push((owner == BESIDE, ledger.waiting[&owner].back().expect("just noted").clone()));
        }
        self.transactions.push(noted);
    }

    /// The reply to a transaction whose parts these clients wait for.
    pub(super) fn transaction_ended(&mut self, client: ClientId, owners: &[ClientId], line: &str) -> Check {
        self.waiting.get_mut(&client).expect("it waits").pop_front();
        let results: Vec<&str> =
            line.strip_prefix("COMMITTED DURABLE ").map_or(Vec::new(), |it| it.split(' ').collect());
        if !line.starts_with("ERR ") && results.len() != owners.len() {
            return broken("P14", format!("a transaction of {} parts was answered {line}", owners.len()));
        }
        for (at, owner) in owners.iter().enumerate() {
            let ledger = if *owner == BESIDE { self.beside.as_deref().expect("a second topic") } else { &*self };
            let reply = match (&ledger.waiting[owner][0], results.get(at)) {
                (_, None) => line.to_owned(),
                (Awaited::Publish(_), Some(offset)) => format!("OK {offset} DURABLE"),
                (Awaited::Ack(..), Some(committed)) => format!("ACKED {committed}"),
                (_, Some(count)) => format!("CONFIRMED {count}"),
            };
            self.line(*owner, &reply)?;
        }
        Ok(())
    }

    /// Clients have read everything back, and have reserved all that the work queues deliver. No workload acknowledges or
    /// confirms in another way what a transaction does.
    pub(in crate::enumerate) fn check_transactions(&self) -> Check {
        for parts in &self.transactions {
            let is_done = |(is_beside, part): &(bool, Awaited)| {
                let ledger = self.beside.as_deref().filter(|_| *is_beside).unwrap_or(self);
                match part {
                    Awaited::Publish(payloads) => ledger.contents.log.values().any(|stored| *stored == payloads[0]),
                    Awaited::Ack(group, offset) => ledger.contents.committed[group] > *offset,
                    Awaited::Confirm(queue, offsets) => !ledger.queues[queue].held().any(|held| held == offsets[0]),
                    other => panic!("no transaction has {other:?}"),
                }
            };
            let (done, undone): (Vec<_>, Vec<_>) = parts.iter().partition(|part| is_done(part));
            if let (Some((_, done)), Some((_, undone))) = (done.first(), undone.first()) {
                return broken("P21", format!("of one transaction {done:?} is done, and {undone:?} is not"));
            }
        }
        Ok(())
    }

    /// Clients go on with the contents, so from now on a part can be done in another way.
    pub(in crate::enumerate) fn forget_confirmations(&mut self) {
        self.transactions.iter_mut().for_each(|parts| parts.retain(|(_, part)| !matches!(part, Awaited::Confirm(..))));
    }
}
