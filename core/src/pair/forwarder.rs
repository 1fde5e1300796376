//! The standby's side of forwarding. Kafka's admin clients send some requests to any broker, and give up at every
//! error code. So the standby has its primary answer them.

use super::forwarded::{ForwardedRequest, Forwarding, REQUESTS_MAX};
use crate::api::{OperationId, Reply};
use crate::context::Context;
use crate::log::create::new_log_id;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Principal, Wait, WakeCondition};
use crate::ordered::OrderedMap;
use crate::units::Instant;
use alloc::string::String;
use alloc::vec::Vec;

/// How long a request waits for its response: less than the 30 s after which Kafka's clients give up.
const RESPONSE_MS: u64 = 25_000;
/// How long a request waits while no primary serves, as just after a switch-over.
const FIND_PRIMARY_MS: u64 = 5_000;

#[derive(Default)]
pub(crate) struct Forwarder {
    /// Whether the primary accepts forwarded requests, as it last reported. An earlier version does not.
    is_offered: bool,
    open: OrderedMap<OperationId, OpenRequest>,
}

struct OpenRequest {
    id: u128,
    request: ForwardedRequest,
    deadline: Instant,
    output: Option<Vec<u8>>,
}

/// Whether a request can reach the primary now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LinkAvailability {
    Open,
    /// The standby hears no primary that serves.
    Interrupted,
    /// The standby is about to end.
    Ended,
}

impl Forwarder {
    /// Runs the command `Forward`, for the first time or after a wait. An error means that nothing was sent.
    pub(super) fn run(&mut self, cx: &Context, op: &Operation, input: &[u8], way: LinkAvailability) -> HandlerResult {
        let now = cx.now();
        let deadline = op.deadline.unwrap_or(now.after_ms(if way == LinkAvailability::Open {
            RESPONSE_MS
        } else {
            FIND_PRIMARY_MS
        }));
        let is_over = way == LinkAvailability::Ended || now >= deadline;
        if let Some(open) = self.open.get(&op.id) {
            if open.output.is_some() || is_over {
                let output = self.open.remove(&op.id).and_then(|open| open.output);
                return Ok(HandlerOutcome::Done(Reply::Forwarded(output.unwrap_or_default())));
            }
        } else if is_over || (way == LinkAvailability::Open && !self.is_offered) {
            return Err(cx.not_serving_error());
        } else if way == LinkAvailability::Open && self.open.len() < REQUESTS_MAX {
            let user = match &*op.caller.principal() {
                Principal::Unknown | Principal::Operator => String::new(),
                user => user.name().into(),
            };
            let request = ForwardedRequest { user, peer: op.caller.peer().into(), input: input.into() };
            let id = u128::from_be_bytes(new_log_id(&cx.io, &cx.config, "a forwarded request"));
            self.open.insert(op.id, OpenRequest { id, request, deadline, output: None });
        }
        Ok(HandlerOutcome::Wait(Wait {
            causes: Vec::from([WakeCondition::Topics]),
            deadline: Some(deadline),
            request: None,
        }))
    }

    pub(super) fn take_in(&mut self, now: Instant, heard: &mut Forwarding) {
        self.is_offered = heard.is_offered;
        // Drop requests that are long overdue: their clients have gone. A request whose client still waits is removed
        // at its deadline.
        self.open.retain(|_, open| now < open.deadline.after_ms(FIND_PRIMARY_MS));
        for (id, output) in heard.outputs.drain(..) {
            if let Some(open) = self.open.values_mut().find(|open| open.id == id) {
                open.output = Some(output);
            }
        }
    }

    pub(super) fn unanswered(&self) -> Vec<(u128, ForwardedRequest)> {
        self.open.values().filter(|open| open.output.is_none()).map(|open| (open.id, open.request.clone())).collect()
    }

    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }
}
