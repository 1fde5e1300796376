//! What a broker refuses while the other machine of its pair may have taken over (P15, P19).
//!
//! Crash story: a primary was frozen, and its successor confirmed a job. The old primary woke up, and read a RESERVE
//! before it learned of the takeover. A delivery waits for no replication, so nothing fenced it, and the job ran again.

use crate::api::{BrokerCommand, LogCommand, PartitionCommand, QueueCommand, Request, ShareCommand};
use crate::context::limits::Limit;
use crate::context::{Context, leader_lease};
use crate::error::{Code, KafkaError, RequestError};
use crate::operation::{HandlerOutcome, HandlerResult, WakeCondition};

const WITHOUT_PAIR: &str = "this directory belongs to a pair, whose other machine may serve, so nothing is stored or \
                            delivered; restart the broker with --pair, or give up the store with plimsoll copy forget";

const PARTNER_RUNS: &str = "the other machine of this directory's pair is running, and may have messages that this \
                            broker lacks; ask that one, or restart this broker with --pair";

/// What takes the place of a request while [`Context::may_be_superseded`]. `None`: it may run.
#[cold]
pub(super) fn refuse(cx: &Context, request: &Request) -> Option<HandlerResult> {
    match request {
        Request::At { request, .. } => refuse(cx, request),
        // A share consumer is told no error, and would ask again at once.
        Request::Share { command, .. } if let ShareCommand::Acquire { limits, .. } = &**command => {
            Some(Ok(HandlerOutcome::no_messages(&cx.config, cx.now(), [WakeCondition::Copies], limits.wait_ms)))
        }
        // In a pair, replication fences everything else.
        _ if !cx.former_partner.exists() => delivers(request).then(|| Err(leader_lease::may_be_superseded())),
        Request::Partition { command, .. } if let PartitionCommand::Append { .. } = **command => {
            cx.limits.refused(&cx.io, Limit::Copies, WITHOUT_PAIR);
            Some(Err(KafkaError::TooFewCopies.into()))
        }
        _ if cx.former_partner.is_running == Some(true) && reads(request) => {
            Some(Err(RequestError::new(Code::NoCopies, PARTNER_RUNS)))
        }
        _ if delivers(request) || stores(request) => {
            cx.limits.refused(&cx.io, Limit::Copies, WITHOUT_PAIR);
            Some(Err(RequestError::new(Code::NoCopies, WITHOUT_PAIR)))
        }
        _ => None,
    }
}

/// Whether it gives a consumer messages that no other consumer of its group or queue may have.
fn delivers(request: &Request) -> bool {
    request.is_delivery()
        || matches!(request, Request::Queue { command: QueueCommand::Reassign { .. }, .. })
        || matches!(request, Request::Broker { command: BrokerCommand::Take { .. } })
}

/// Whether its reply would pass for all messages, as in an export or a backup.
fn reads(request: &Request) -> bool {
    matches!(
        request,
        Request::Broker { command: BrokerCommand::Read { .. } | BrokerCommand::Snapshot { end: false } }
            | Request::Log { command: LogCommand::ReadRaw { .. }, .. }
    )
}

/// Whether its reply says that something is stored, which the return to the pair would undo.
fn stores(request: &Request) -> bool {
    let publishes = matches!(request, Request::Publish(_) | Request::Transaction(_));
    let confirms = matches!(request, Request::Queue { command: QueueCommand::Confirm { .. }, .. });
    publishes || confirms || request.is_change() || request.is_creation() || matches!(request, Request::Schedule { .. })
}
