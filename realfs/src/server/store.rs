//! The copy in an object store. The default build has none, because the libraries for it take longer to compile than everything else.

#[cfg(not(feature = "store"))]
pub(crate) use not_built_in::{Checked, Store, check, measure_puts, remove_all};
#[cfg(feature = "store")]
pub(crate) use plimsoll_store::{Checked, Store, check, measure_puts, remove_all};

/// Whether a text is the address of a store, and not the path of a directory.
pub(crate) fn is_address(text: &str) -> bool {
    text.contains("://")
}

/// The same as in the crate `plimsoll-store`. Everything fails with a sentence that says how to get it.
#[cfg(not(feature = "store"))]
mod not_built_in {
    use plimsoll_core::effect::{Completion, Effect, EffectId};
    use std::time::Duration;

    pub(crate) enum Store {}

    impl Store {
        pub(crate) fn open(
            address: &str,
            _: impl Fn(Vec<Completion>) + Send + Sync + 'static,
        ) -> Result<Store, String> {
            Err(error(address))
        }

        pub(crate) fn submit(&self, _: Vec<(EffectId, Effect)>) {
            match *self {}
        }

        pub(crate) fn changed_deletion_refusal(&mut self) -> Option<Option<String>> {
            match *self {}
        }
    }

    pub(crate) struct Checked {
        pub(crate) credentials: Option<&'static str>,
        pub(crate) has_database: bool,
        pub(crate) put: Duration,
        pub(crate) danger: Option<String>,
    }

    pub(crate) fn check(address: &str) -> Result<Checked, String> {
        Err(error(address))
    }

    pub(crate) fn measure_puts(address: &str, _: usize, _: Duration) -> Result<Vec<Duration>, String> {
        Err(error(address))
    }

    pub(crate) fn remove_all(address: &str) -> Result<(), String> {
        Err(error(address))
    }

    fn error(address: &str) -> String {
        format!(
            "{address} is an object store, and this program was built without them; build it again with cargo install --path realfs --features store"
        )
    }
}
