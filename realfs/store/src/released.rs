//! The store with the released effects and results (decision 21).

use crate::{EngineStore, FirstRead};
use plimsoll_core::effect::convert::released_result;
use plimsoll_core::effect::{Effect, EffectId, IoError, Outcome};
use plimsoll_core::engine::effect as engine;

/// A completed effect.
pub type Completion = (EffectId, Result<Outcome, IoError>);

/// A store that is in use. It ends when this is dropped.
pub struct Store {
    engine: EngineStore,
}

impl Store {
    /// Begins to use a store, in threads of its own. `done` gets the completions, some at a time.
    ///
    /// # Errors
    /// One sentence: the address is wrong, or there are no threads. Whether the store answers shows the first effect.
    pub fn open(address: &str, done: impl Fn(Vec<Completion>) + Send + Sync + 'static) -> Result<Store, String> {
        Store::open_since(address, None, done)
    }

    /// As [`Store::open`], for a standby. Its first claim fails if another process has claimed the store since any
    /// `Store` with this `first_read` first read it.
    ///
    /// # Errors
    /// As [`Store::open`].
    pub fn open_since(
        address: &str,
        first_read: Option<FirstRead>,
        done: impl Fn(Vec<Completion>) + Send + Sync + 'static,
    ) -> Result<Store, String> {
        let convert = move |completed: Vec<engine::Completion>| {
            done(completed.into_iter().map(|(id, result)| (id, released_result(result))).collect());
        };
        Ok(Store { engine: EngineStore::open_since(address, first_read, convert)? })
    }

    /// Begins to carry out effects.
    pub fn submit(&self, effects: Vec<(EffectId, Effect)>) {
        self.engine.submit(effects.into_iter().map(|(id, effect)| (id, effect.into())).collect());
    }
}
