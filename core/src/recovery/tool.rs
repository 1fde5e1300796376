//! Runs one of the engine's tools with the released events and effects.

use crate::effect::Effects;
use crate::effect::convert::{ReleasedBackend, engine_result};
use crate::engine;
use crate::event::{Event, Now};
use alloc::string::String;

/// A task that a tool runs on a data directory. The tool carries out the effects. `T` is the result.
pub struct Tool<T> {
    pub(crate) engine: engine::recovery::Tool<T>,
}

impl<T> Tool<T> {
    /// Takes an event: first `Start`, then each `Completed`. At the end it returns the result, or a sentence that says
    /// why there is none.
    pub fn handle(&mut self, now: Now, event: Event, effects: &mut dyn Effects) -> Option<Result<T, String>> {
        let event = match event {
            Event::Start => engine::event::Event::Start,
            Event::Completed { id, result } => engine::event::Event::Completed { id, result: engine_result(result) },
            _ => return None,
        };
        self.engine.handle(now, event, &mut ReleasedBackend(effects))
    }
}

#[doc(hidden)]
impl<T> From<Tool<T>> for engine::recovery::Tool<T> {
    fn from(tool: Tool<T>) -> Self {
        tool.engine
    }
}
