//! Kafka's protocol can't tell a client that its request is not served. So the operator is told, once.

use crate::context::Context;
use crate::effect::FieldValue;
use crate::operation::Caller;
use crate::ordered::OrderedSet;
use crate::wire::UnservedRequest;
use alloc::format;

/// No more are reported, in all and for one version of a request. Some clients have a new id for each connection (P13).
const REPORTS_MAX: usize = 256;
const CLIENTS_MAX: usize = 8;

/// Those that were reported.
#[derive(Default)]
pub(super) struct UnservedRequests(OrderedSet<UnservedRequest>);

impl UnservedRequests {
    #[cold]
    pub(super) fn report(&mut self, cx: &Context, caller: &Caller, request: UnservedRequest) {
        let alike = self.0.iter().filter(|known| known.name == request.name && known.version == request.version);
        if self.0.contains(&request) || alike.count() >= CLIENTS_MAX || self.0.len() >= REPORTS_MAX {
            return;
        }
        let UnservedRequest { name, version, client, served } = &request;
        let advice = match served {
            Some((first, last)) => format!("this broker serves the versions {first} to {last}"),
            None => "this broker does not serve that request".into(),
        };
        let peer = caller.peer();
        let message = format!(
            "the Kafka client {client:?} at {peer} has sent {name} version {version}, and was disconnected; {advice}"
        );
        cx.report("WARN", [("message", FieldValue::Text(message))]);
        self.0.insert(request);
    }
}
