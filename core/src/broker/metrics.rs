//! METRICS: everything that the broker measures about itself.

use crate::engine::broker::metrics as engine;

pub use crate::engine::broker::metrics::Scope;

/// All kinds of things that are measured.
pub fn scopes_v2() -> impl Iterator<Item = &'static Scope> {
    engine::SCOPES.iter()
}

/// Kinds of things that are measured. The array is closed (decision 21): see [`scopes_v2`].
pub static SCOPES: [Scope; 9] =
    [scope(0), scope(1), scope(2), scope(3), scope(4), scope(5), scope(6), scope(7), scope(8)];

const fn scope(index: usize) -> Scope {
    let Scope { name, labels, metrics } = engine::SCOPES[index];
    Scope { name, labels, metrics }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_released_scopes_keep_their_places() {
        let names = ["broker", "scrub", "list", "publish", "refused", "copy", "topic", "group", "queue"];
        assert_eq!(SCOPES.each_ref().map(|scope| scope.name), names);
        let with_added = names.into_iter().chain(["limit", "oldest_kafka_transaction"]);
        assert!(scopes_v2().take(11).map(|scope| scope.name).eq(with_added));
    }
}
