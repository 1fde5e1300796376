//! Runs the requests that the standby of a pair has forwarded (`pair/proxy.rs`).

use super::Broker;
use crate::engine::effect::Effects;
use crate::engine::event::{Event, Now};
use crate::engine::pair::{Pair, Tap};
use alloc::vec::Vec;

impl Broker {
    #[inline]
    pub(super) fn may_concern_proxy(&self, event: &Event) -> bool {
        let Some(Pair::Primary(primary)) = &self.pair else { return false };
        primary.proxy().is_busy() || matches!(event, Event::Link(_))
    }

    /// Handles an event, and those of the proxy's connections that follow from it.
    #[cold]
    pub(super) fn handle_with_proxy(&mut self, now: Now, event: Event, backend: &mut dyn Effects) {
        let (mut tap, mut next) = (Tap { backend, kept: Vec::new() }, Some(event));
        while let Some(event) = next {
            self.handle_one(now, event, &mut tap);
            let link = self.pair.as_mut().expect("it is a primary").link();
            tap.kept.drain(..).for_each(|effect| link.proxy.carry_out(effect));
            next = link.proxy.next_event();
            if next.is_none() {
                link.say_new_outputs();
            }
        }
    }
}
