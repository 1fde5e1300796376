//! What the lines that the broker prints for the operator mean to the simulator.

use plimsoll_core::engine::effect::{FieldValue, Report};

/// The meaning of a line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Notice {
    /// Recovery is done, and the broker serves clients.
    Ready,
    /// The broker refuses to start.
    StartRefused,
    /// Recovery found a topic corrupt.
    TopicCorrupt,
    /// A reader met a damaged record.
    RecordCorrupt,
    /// Memory was short, so repeated publishes may not be recognised.
    ProducersForgotten,
    /// The simulator does not decide anything by this line.
    Other,
}

impl Notice {
    /// The meaning of this line.
    pub(crate) fn of(report: &Report) -> Notice {
        let is_corrupt = |(key, value): &(&str, FieldValue)| {
            *key == "status" && matches!(value, FieldValue::Text(status) if status == "CORRUPT")
        };
        match report.name {
            "READY" => Notice::Ready,
            "REFUSE_START" => Notice::StartRefused,
            "CORRUPT_RECORD" => Notice::RecordCorrupt,
            "PRODUCERS_FORGOTTEN" => Notice::ProducersForgotten,
            _ if report.fields.iter().any(is_corrupt) => Notice::TopicCorrupt,
            _ => Notice::Other,
        }
    }

    /// Whether no client will be served.
    pub(crate) fn is_refusal(self) -> bool {
        matches!(self, Notice::StartRefused | Notice::TopicCorrupt)
    }
}
