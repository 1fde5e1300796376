//! Notes the requests of clients: what each waits for, and what may happen without a reply.

use super::{Awaited, LETTERS, Ledger, SETTING};
use crate::enumerate::contents::Payload;
use crate::enumerate::workload::{self, ClientId};

impl Ledger {
    /// A client is about to send these requests, one a line. `groups` are the groups of the workload.
    pub(in crate::enumerate) fn note(&mut self, client: ClientId, requests: &str, groups: &[&'static str]) {
        if let Some(beside) = self.beside(client) {
            return beside.note(client, requests, groups);
        }
        for request in requests.lines() {
            if let Some(parts) = request.strip_prefix("TX ") {
                self.note_transaction(client, parts, groups);
                continue;
            }
            let words: Vec<&str> = request.split(' ').filter(|word| !word.starts_with('@')).collect();
            let awaited = if request == LETTERS {
                Awaited::Letters
            } else if let Some([id, _, payload]) = workload::with_id(&words.join(" ")) {
                self.publish_with_id(id, payload)
            } else if let Some(awaited) = self.job_request(&words).or_else(|| self.queue_request(&words)) {
                awaited
            } else {
                self.other_request(&words, groups)
            };
            self.waiting.entry(client).or_default().push_back(awaited);
        }
    }

    fn publish_with_id(&mut self, id: &str, payload: &str) -> Awaited {
        let payload: Payload = payload.into();
        self.sent.insert(payload.clone());
        self.sent_ms.entry(payload.clone()).or_insert(self.clock_ms);
        let known = self.ids.entry(id.into()).or_insert_with(|| payload.clone());
        assert_eq!(*known, payload, "an id belongs to one payload");
        Awaited::Publish(vec![payload])
    }

    /// `None`: the request is not about a work queue.
    fn queue_request(&mut self, words: &[&str]) -> Option<Awaited> {
        let (name, queue) = self.queues.iter_mut().find(|(queue, _)| words.get(1) == Some(queue))?;
        Some(match (words[0], &words[2..]) {
            ("RESERVE", [_, _, lease_ms]) => {
                queue.reserve_asked();
                Awaited::Reserve(name, number(lease_ms) as i64, self.clock_ms)
            }
            ("CONFIRM", offsets) => {
                let offsets: Vec<u64> = offsets.iter().map(|offset| number(offset)).collect();
                queue.confirm_asked(&offsets);
                Awaited::Confirm(name, offsets)
            }
            ("ABORT", [offset, ..]) => {
                queue.abort_asked(number(offset));
                Awaited::Abort(name, number(offset))
            }
            ("PENDING", []) => Awaited::Pending(name),
            ("DELETE", []) => {
                queue.deletion_asked();
                Awaited::DeleteQueue(name)
            }
            _ => panic!("no workload sends {words:?}"),
        })
    }

    fn other_request(&mut self, words: &[&str], groups: &[&'static str]) -> Awaited {
        let group = |name: &str| *groups.iter().find(|group| **group == name).expect("a group of the workload");
        match words {
            ["PUB", _, payload] => Awaited::Publish(vec![self.sent(payload)]),
            ["PUBB", _, payloads @ ..] => {
                let batch: Vec<Payload> = payloads.iter().map(|payload| self.sent(payload)).collect();
                self.batches.push(batch.clone());
                Awaited::Publish(batch)
            }
            ["READ", offset, "1"] => Awaited::ReadOne(number(offset)),
            ["READ", ..] => Awaited::Read,
            ["FETCH", name, ..] => Awaited::Fetch(group(name)),
            ["ACK", name, offset] => {
                let (name, offset) = (group(name), number(offset));
                self.asks_for(name, offset + 1);
                Awaited::Ack(name, offset)
            }
            // Workloads only move back.
            ["SEEK", name, offset] => {
                self.acked.insert(group(name), number(offset));
                Awaited::Seek(group(name), number(offset))
            }
            ["ALTER", change] => {
                let value = change.strip_prefix(SETTING).and_then(|value| value.strip_prefix('='));
                let value = number(value.expect("workloads change only this setting"));
                self.asks_for(SETTING, value);
                Awaited::Alter(value)
            }
            ["OPEN", "redrive", _] => Awaited::Job,
            ["SETTINGS"] => Awaited::Settings,
            ["STATUS"] => Awaited::Status,
            ["PURGE", before] => {
                let before = number(before);
                self.purge_asked = self.purge_asked.max(before);
                Awaited::Purge(before)
            }
            ["DELETE"] => {
                self.may_be_gone = true;
                Awaited::Delete
            }
            ["DELETE", name] => {
                // The group may begin at 0 again from now on.
                self.acked.insert(group(name), 0);
                Awaited::DeleteGroup(group(name))
            }
            ["CREATE", ..] => {
                self.may_be_gone |= self.sent.iter().all(|sent| self.deleted.contains(sent));
                Awaited::Create
            }
            _ => panic!("no workload sends {words:?}"),
        }
    }

    fn sent(&mut self, payload: &str) -> Payload {
        let payload: Payload = payload.into();
        assert!(self.sent.insert(payload.clone()), "each payload is sent once: {payload}");
        self.sent_ms.insert(payload.clone(), self.clock_ms);
        payload
    }

    /// A client asks to commit this offset or value.
    fn asks_for(&mut self, name: &'static str, value: u64) {
        let asked = self.asked.entry(name).or_default();
        *asked = (*asked).max(value);
    }
}

fn number(word: &str) -> u64 {
    word.parse().expect("a number")
}
