//! Transactions of clients: some new messages, and what the client has got from a group and a work queue.

use super::choices::NO_OR_YES;
use super::{InFlight, Turn, World};
use crate::checker::Ask;
use crate::model::Level;
use crate::trace::Lane;

impl World {
    pub(super) fn transact(&mut self, turn: &Turn) {
        let mut parts: Vec<(String, Ask, Vec<u8>)> = Vec::new();
        for at in 0..self.number(turn, "messages", &[2, 1, 3]) {
            let topic = self.topic(&Turn { name: format!("{}, message {at}", turn.name), ..*turn });
            let number = self.new_message(&topic);
            parts.push((topic, Ask::Publish(number), self.publish_request(number, Level::Durable, false)));
        }
        let finishes = !self.one_from(turn, "only publishes", &NO_OR_YES);
        let client = &mut self.clients[turn.client];
        if let Some(((topic, queue), offsets)) = finishes.then(|| client.reserved.pop_first()).flatten() {
            let words: String = offsets.iter().map(|offset| format!(" {offset}")).collect();
            let line = format!("CONFIRM @{topic} {queue}{words}\n");
            parts.push((topic, Ask::Confirm { queue, offsets }, line.into()));
        }
        if let Some(((topic, group), offset)) = finishes.then(|| client.delivered.pop_first()).flatten() {
            let line = format!("ACK @{topic} {group} {offset}\n");
            parts.push((topic, Ask::Ack { group, offset }, line.into()));
        }
        let mut body = Vec::new();
        parts.retain(|(.., request)| {
            let fits = body.len() + request.len() <= self.plan.config.publish_batch_bytes_max as usize;
            body.extend_from_slice(if fits { request } else { &[] });
            fits
        });
        if !matches!(parts.first(), Some((_, Ask::Publish(_), _))) {
            return;
        }
        let count = parts.len();
        for (topic, ask, _) in parts {
            self.trace.note(self.now_ns, Lane::Client(turn.client), format_args!("sends in a TX {ask:?} of {topic}"));
            self.checker.asked(turn.connection, &topic, ask);
            self.clients[turn.client].in_flight.push_back(InFlight::Other);
        }
        self.checker.asked_together(turn.connection, count);
        self.trace.bytes(&body);
        self.send(turn.connection, [format!("TX DURABLE {}\n", body.len()).as_bytes(), &body, b"\n"].concat());
    }
}
