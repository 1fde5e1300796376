//! A client's connection, with flow control in both directions and no delay.

use plimsoll_core::effect::{Effect, ReplyPart};
use plimsoll_core::event::Event;
use std::collections::VecDeque;

#[derive(Default)]
pub(crate) struct Client {
    pub(crate) closed: bool,
    /// The broker does not read, so requests wait in `unread`.
    pub(crate) paused: bool,
    pub(crate) unread: VecDeque<Event>,
    /// The client does not read, so the bytes of replies add up in `untaken`.
    pub(crate) stalled: bool,
    pub(crate) untaken: u64,
    pub(crate) received: Vec<u8>,
}

impl Client {
    pub(crate) fn send(&mut self, event: Event, events: &mut VecDeque<Event>) {
        if !self.closed {
            if self.paused { &mut self.unread } else { events }.push_back(event);
        }
    }

    /// Carries out an effect on this connection. The caller reads file ranges first.
    pub(crate) fn carry_out(&mut self, effect: Effect, events: &mut VecDeque<Event>) {
        match effect {
            Effect::SetReading { on, .. } => {
                self.paused = !on;
                if on && !self.closed {
                    events.append(&mut self.unread);
                }
            }
            _ if self.closed => {}
            Effect::Reply { connection, part: ReplyPart::Bytes(bytes) } => {
                self.received.extend_from_slice(&bytes);
                match self.stalled {
                    true => self.untaken += bytes.len() as u64,
                    false => events.push_back(Event::Sent { connection, bytes: bytes.len() as u64 }),
                }
            }
            // A graceful close waits until everything was sent, which a stalled client prevents.
            Effect::Disconnect { now: false, .. } if self.untaken > 0 => {}
            Effect::Disconnect { connection, .. } => {
                self.closed = true;
                events.push_back(Event::Disconnected { connection });
            }
            other => unreachable!("a connection can't carry out {other:?}"),
        }
    }
}
