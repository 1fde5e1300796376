//! Publishing: gives a message its offset, and replies when the message has reached the requested level (P3). Whether
//! the log can take the message is decided in `log/admit.rs`.

use super::Broker;
use super::replies::Replies;
use super::requests::{Carried, Outcome};
use super::waits::Cause;
use crate::log::Log;
use crate::log::admit::Admission;
use crate::log::commit::{Answer, Waiter};
use crate::protocol::{Level, Publish, Reply, Ticket};
use crate::settings::Settings;

impl Broker {
    /// FORCE: answers when everything that the connection has published has reached a level. So a client can publish quickly at a lower level, and wait
    /// once.
    pub(super) fn force(&mut self, ticket: Ticket, level: Level) -> Carried {
        self.can_reach(level)?;
        let Some(client) = self.clients.get_mut(ticket.connection) else { return Ok(Outcome::Later) };
        let logs = &self.logs;
        client.unforced.retain(|key, end| logs[*key].borrow().durable() < *end);
        let unforced = client.unforced.clone();
        unforced.iter().for_each(|(key, end)| self.want_durable(*key, end - 1));
        if let Some((key, _)) = unforced.first_key_value() {
            return Ok(Outcome::Wait(Cause::Forced(*key)));
        }
        self.answer_at(ticket, Some(level), 0, |_, level| Reply::Forced { level: level.unwrap_or(Level::Durable) });
        Ok(Outcome::Later)
    }

    pub(super) fn publish(&mut self, ticket: Ticket, publish: &Publish) -> Carried {
        self.can_reach(publish.level)?;
        let key = match (self.topics.find_or_error(&publish.topic), &publish.topic) {
            (Ok(key), _) => key,
            (Err(_), Some(name)) if self.config.auto_create => {
                let maker = self.clients.address(ticket.connection);
                return self.create_topic(name, Settings::NONE, maker).map(Outcome::Wait);
            }
            (Err(error), _) => return Err(error),
        };
        let Some(client) = self.clients.get_mut(ticket.connection) else { return Ok(Outcome::Later) };
        let shared = self.logs[key].clone();
        let mut log = shared.borrow_mut();
        let (now_ns, since_ns) = (self.io.now().monotonic_ns, client.last_request_ns);
        let mut is_answered = false;
        let admission = log.admit(ticket.connection, &mut client.mark, publish);
        if publish.level < Level::Durable
            && let Admission::Admitted(_) | Admission::Known(_) = admission
        {
            // That may include messages of others.
            client.unforced.insert(key, log.next());
        }
        let outcome = match admission {
            Admission::Admitted(offset) => {
                is_answered =
                    published(&mut log, &mut client.replies, ticket, publish, offset, publish.batch(), since_ns);
                Outcome::Later
            }
            // A repeated publish (P16). The stored message may not have reached the requested level yet.
            Admission::Known(first) => {
                let batch = publish.batch().map(|_| first.count);
                client.replies.mark_duplicate(ticket.request);
                is_answered = published(&mut log, &mut client.replies, ticket, publish, first.offset, batch, since_ns);
                Outcome::Later
            }
            Admission::Wait => Outcome::Wait(Cause::Room(key)),
            Admission::OverTotal(over) => {
                drop(log);
                self.over_total(key, &over)?
            }
            Admission::Refused(error) => return Err(error),
        };
        if let Some(copies) = self.copies.as_ref().filter(|_| publish.level.definition().needs_copies) {
            // It can be durable already, if it is a repeated one.
            copies.borrow_mut().hurry();
        }
        if is_answered {
            self.metrics.acknowledged(publish.level, now_ns.saturating_sub(since_ns));
        }
        self.logs.pump_soon(key);
        Ok(outcome)
    }
}

/// Answers a publish that has an offset: at once if the message has already reached the requested level (returns true),
/// else when it does. Most requests are publishes, so this does not search for the client again.
fn published(
    log: &mut Log,
    replies: &mut Replies,
    ticket: Ticket,
    publish: &Publish,
    offset: u64,
    batch: Option<u32>,
    since_ns: u64,
) -> bool {
    let level = publish.level;
    let is_reached = offset < log.mark(level);
    if is_reached {
        replies.published(ticket.request, offset, level, batch);
    } else {
        log.commit.wait(level, Waiter { offset, ticket, answer: Answer::Published { batch, since_ns } });
    }
    is_reached
}
