//! Reads `TX`. Its body has the parts, each written as it is outside a transaction. So nothing is ever left open: a
//! transaction is complete in the connection's input, or the broker knows nothing of it.

use super::words::{Verb, Words};
use crate::api::{Level, Request, Transaction};
use crate::error::{Code, RequestError};
use crate::wire::{Next, RequestLimits};
use alloc::boxed::Box;
use alloc::vec::Vec;

pub(super) static VERB: Verb = Verb {
    name: "TX",
    usage: "TX DURABLE|REPLICATED <number of bytes> and then the bytes (requests PUB, PUBN, PUBB, ACK and CONFIRM) and a newline",
};

/// Reads the line of a transaction whose body has `bytes` bytes, and returns its level.
pub(super) fn line(mut words: Words<'_>, bytes: usize, limits: &RequestLimits) -> Result<Level, RequestError> {
    let level = words.level()?;
    words.next();
    words.end()?;
    Transaction::check_size(bytes, limits.batch_bytes_max)?;
    Ok(level)
}

/// The error for a body that does not end with the newline of a part.
pub(super) fn cut_off() -> RequestError {
    VERB.wrong(format_args!(
        "its bytes end within a part; count each part with its newline; {} and the connection is closed",
        Transaction::UNDONE
    ))
}

/// Makes a transaction of what `next` finds in its body. `None`: the body has ended after a whole request.
pub(super) fn body(
    level: Level,
    mut next: impl FnMut() -> Option<Result<Next, RequestError>>,
) -> Result<Request, RequestError> {
    let mut parts = Vec::new();
    while let Some(found) = next().filter(|_| parts.len() <= Transaction::PARTS_MAX) {
        let error = match found {
            Ok(Next::Request(request)) => {
                parts.push(request);
                continue;
            }
            Err(error) => error,
            // Its own sentence says that the connection is closed. But the length of TX tells where the next request begins.
            Ok(Next::Broken(error)) => {
                RequestError::new(error.kind, "where it ends can't be known; check its number of bytes")
            }
            Ok(Next::NeedMore) => {
                RequestError::new(Code::BadRequest, "it does not end within the number of bytes of TX")
            }
            Ok(_) => RequestError::new(Code::BadRequest, Transaction::VERBS),
        };
        return Err(Transaction::unreadable(parts.len(), &error));
    }
    Ok(Request::Transaction(Box::new(Transaction::new(level, parts)?)))
}
