//! What the lines that the broker prints for the operator mean to the simulator.

use plimsoll_core::effect::Report;

/// The meaning of a line.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Notice {
    /// Recovery is done, and the broker serves clients.
    Ready,
    /// The broker refuses to start.
    StartRefused,
    /// It has begun to refuse requests for a limit.
    LimitReached,
    /// The simulator does not decide anything by this line.
    Other,
}

impl Notice {
    /// The meaning of this line.
    pub(crate) fn of(report: &Report) -> Notice {
        match report.name {
            "READY" => Notice::Ready,
            "REFUSE_START" => Notice::StartRefused,
            "LIMIT_REACHED" => Notice::LimitReached,
            _ => Notice::Other,
        }
    }
}
