//! The broker's state machine: it receives events and emits effects.

pub mod metrics;

use crate::config::{Config, ConfigV2};
use crate::copies::{Choice, Location};
use crate::effect::convert::ReleasedBackend;
use crate::effect::{CopyId, Effects};
use crate::engine::broker as engine;
use crate::event::{Event, EventV2, Now};
use crate::format::compression::Decoders;
use alloc::string::String;
use alloc::vec::Vec;

/// The broker.
///
/// It is deterministic (P17): the same events at the same times give the same effects, on any machine. Nothing here
/// reads a clock, draws a random number or depends on the order of a hash map.
///
/// # How to drive it
///
/// 1. Call [`Broker::new`], then [`Broker::handle`] with [`Event::Start`]. Recovery begins. When it has ended, the
///    broker reports `READY`.
/// 2. Pass everything that happens to [`Broker::handle`]. Carry out the effects that it emits, in any order that their
///    contract allows (see [`crate::effect`]). Pass the result of each effect back as [`Event::Completed`].
/// 3. Send [`Event::Wake`] at the time that [`Broker::next_wake`] returns, in `monotonic_ns`.
/// 4. Send [`Event::Stop`] for a clean stop; it ends with [`Effect::Stopped`]. [`Effect::Halt`] can come at any time.
///    After either, the broker may still emit replies to clients, but no disk effects.
///
/// [`Effect::Stopped`]: crate::effect::Effect::Stopped
/// [`Effect::Halt`]: crate::effect::Effect::Halt
pub struct Broker {
    engine: engine::Broker,
}

impl Broker {
    /// Creates a broker. It does nothing before [`Event::Start`].
    ///
    /// # Errors
    /// Returns the error of [`Config::validate`].
    pub fn new(config: Config) -> Result<Broker, String> {
        Broker::new_v2(config.into())
    }

    /// As [`Broker::new`], with every setting.
    ///
    /// # Errors
    /// Returns the error of [`ConfigV2::validate`].
    pub fn new_v2(config: ConfigV2) -> Result<Broker, String> {
        let engine = engine::Broker::new(config.into())?;
        engine.allow_silent_closes();
        Ok(Broker { engine })
    }

    /// Serves from the directory that was chosen, and uses the others as its copies. Call this before the first event.
    pub fn serve_from(&mut self, choice: &Choice) {
        self.engine.serve_from(choice);
    }

    /// Says where all directories and the store are, by [`CopyId`]. Call this after
    /// [`Broker::serve_from`].
    pub fn locate_copies(&mut self, locations: Vec<Location>) {
        self.engine.locate_copies(locations);
    }

    /// Says that the path of a copy no longer leads to the directory that it had. From now on its effects go to the one
    /// that was `found`, or fail for this reason. Call this only after `READY`, and pass an [`Event::Wake`] next.
    pub fn replace_copy(&mut self, copy: CopyId, found: Result<Location, String>) {
        self.engine.replace_copy(copy, found);
    }

    /// Unpacks compressed batches with these decoders, which only changes how long that takes.
    pub fn use_decoders(&mut self, decoders: Decoders) {
        self.engine.use_decoders(decoders);
    }

    /// Handles one event and emits the effects that follow from it.
    pub fn handle(&mut self, now: Now, event: Event, effects: &mut dyn Effects) {
        self.handle_v2(now, event.into(), effects);
    }

    /// As [`Broker::handle`], for any event.
    pub fn handle_v2(&mut self, now: Now, event: EventV2, effects: &mut dyn Effects) {
        let event = event.into_engine(self.engine.config());
        self.engine.handle(now, event, &mut ReleasedBackend(effects));
    }

    /// The time of the next [`Event::Wake`], in `monotonic_ns`. `None` if no timer is set. If the last call of
    /// [`Broker::handle`] has left work, this is the time of that call: pass on first what has happened meanwhile.
    pub fn next_wake(&self) -> Option<u64> {
        self.engine.next_wake()
    }

    /// How many bytes of `--memory` are in use (P13).
    pub fn memory_bytes(&self) -> u64 {
        self.engine.memory_bytes()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::convert::released_result;
    use crate::engine::testing::Files;
    use alloc::boxed::Box;
    use alloc::collections::VecDeque;

    /// Handles the event, and the completions that follow from it.
    fn run(broker: &mut Broker, files: &mut Files, event: impl Into<EventV2>) {
        let mut events = VecDeque::from([event.into()]);
        while let Some(event) = events.pop_front() {
            let mut effects = Vec::new();
            broker.handle_v2(Now::default(), event, &mut effects);
            for (id, effect) in effects {
                if let Some(result) = files.carry_out(&effect.into()).map(released_result) {
                    events.push_back(Event::Completed { id, result }.into());
                }
            }
            if events.is_empty() && broker.next_wake() == Some(0) {
                events.push_back(Event::Wake.into());
            }
        }
    }

    #[test]
    fn only_a_complete_configuration_changes_an_added_setting_of_the_broker() {
        let config = ConfigV2 { kafka_group_expiry_ms: 5000, ..ConfigV2::default() };
        let (mut broker, mut files) = (Broker::new_v2(config).expect("a valid configuration"), Files::default());
        run(&mut broker, &mut files, Event::Start);
        let config = Box::new(Config { topics_max: 3, ..Config::default() });
        run(&mut broker, &mut files, Event::Reconfigure { config, kept_elsewhere: Vec::new() });
        assert_eq!((broker.engine.config().topics_max, broker.engine.config().kafka_group_expiry_ms), (3, 5000));
        let complete =
            EventV2::Reconfigure { config: Box::default(), changed_elsewhere: Vec::new(), kept_elsewhere: Vec::new() };
        run(&mut broker, &mut files, complete);
        assert_eq!(*broker.engine.config(), Default::default());
    }
}
