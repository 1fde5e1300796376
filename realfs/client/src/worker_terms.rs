//! The request `WORKER`.

use crate::wire::percent;

/// How a connection works on jobs.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct WorkerTerms<'a> {
    /// For lists, in place of its address.
    pub name: Option<&'a str>,
    /// Its leases outlast a restart of the broker, for a connection with this token or with its consumer's name.
    pub token: Option<u64>,
    /// Its reservations don't create a missing queue.
    pub creates_no_queue: bool,
}

impl WorkerTerms<'_> {
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut request = b"WORKER".to_vec();
        if let Some(name) = self.name {
            request.extend_from_slice(b" name=");
            percent::encode_name(&mut request, name);
        }
        request.extend(self.token.iter().flat_map(|token| format!(" token={token}").into_bytes()));
        request.extend_from_slice(if self.creates_no_queue { b" no-create\n" } else { b"\n" });
        request
    }
}
