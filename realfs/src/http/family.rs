//! Metrics that belong together.

use plimsoll_core::metric::Metric;

/// The metrics of one kind of thing.
pub(super) struct Family {
    pub(super) scope: &'static str,
    pub(super) labels: &'static [&'static str],
    pub(super) metrics: Vec<Metric>,
}
