//! A transaction of the line protocol or of Redis, and the rules for its parts.

use crate::api::{Content, GroupCommand, Level, Publish, QueueCommand, Request};
use crate::error::{Code, RequestError};
use crate::format::fingerprint;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// Publishes, acknowledgements and confirmations of which all are done, or none (P21).
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Transaction {
    pub(crate) level: Level,
    pub(crate) parts: Vec<Request>,
}

/// What one part decides for its whole transaction.
struct PartRole {
    level: Option<Level>,
    has_id: bool,
}

impl PartRole {
    /// `None`: a transaction can't have such a part.
    fn of(part: &Request) -> Option<PartRole> {
        match part.unwrapped() {
            Request::Publish(publish) => Some(PartRole { level: Some(publish.level), has_id: publish.id.is_some() }),
            Request::Group { command: GroupCommand::Ack { level, .. }, .. }
            | Request::Queue { command: QueueCommand::Confirm { level, .. }, .. } => {
                Some(PartRole { level: *level, has_id: false })
            }
            _ => None,
        }
    }
}

impl Transaction {
    /// The most parts of a transaction.
    pub(crate) const PARTS_MAX: usize = 1000;
    pub(crate) const VERBS: &str = "a transaction can only publish, acknowledge and confirm";
    pub(crate) const UNDONE: &str = "nothing of the transaction was done";

    pub(crate) fn new(level: Level, parts: Vec<Request>) -> Result<Transaction, RequestError> {
        let mut transaction = Transaction { level: Transaction::level_of(level, &parts)?, parts };
        transaction.extend_fingerprint();
        Ok(transaction)
    }

    /// An id stands for the whole transaction, so its fingerprint must cover all publishes (P16).
    fn extend_fingerprint(&mut self) {
        if self.publishes().all(|publish| publish.content.fingerprint().is_none()) {
            return;
        }
        let batches = Vec::from_iter(self.publishes().map(|publish| publish.content.to_batch()));
        let whole = fingerprint::of(batches.iter().flat_map(|batch| batch.messages()));
        for part in &mut self.parts {
            if let Request::Publish(publish) = part
                && let Content::Batch(batch) | Content::Single(batch) = &mut publish.content
                && batch.fingerprint().is_some()
            {
                batch.set_fingerprint(whole);
            }
        }
    }

    /// Checks a transaction, and returns the highest level that it or a part names. At most one publish has an id,
    /// which stands for the whole transaction.
    fn level_of(mut level: Level, parts: &[Request]) -> Result<Level, RequestError> {
        let wrong = |code: Code, what: &str| Err(RequestError::new(code, format!("{what}; {}", Transaction::UNDONE)));
        if !level.definition().needs_force {
            return wrong(
                Code::BadRequest,
                &format!("a transaction is always forced, so its level can't be {}", level.as_str()),
            );
        }
        if parts.is_empty() {
            return wrong(Code::Empty, "a transaction has at least one part");
        }
        Transaction::check_count(parts.len())?;
        let mut has_id = false;
        for (index, part) in parts.iter().enumerate() {
            let error = |what| Err(error_of_part(part, index, RequestError::new(Code::BadRequest, what)));
            let Some(role) = PartRole::of(part) else { return error(Transaction::VERBS) };
            if role.has_id && has_id {
                return error("an earlier part has an id, which stands for all parts");
            }
            has_id |= role.has_id;
            level = level.max(role.level.unwrap_or(level));
        }
        Ok(level)
    }

    /// Fails if a transaction has more parts than it may.
    pub(crate) fn check_count(parts: usize) -> Result<(), RequestError> {
        if parts <= Transaction::PARTS_MAX {
            return Ok(());
        }
        let message = format!("a transaction has at most {} parts; {}", Transaction::PARTS_MAX, Transaction::UNDONE);
        Err(RequestError::new(Code::TooLarge, message))
    }

    /// Fails if a transaction takes more bytes in its request than it may.
    pub(crate) fn check_size(bytes: usize, max: u32) -> Result<(), RequestError> {
        if bytes <= max as usize {
            return Ok(());
        }
        let message = format!(
            "a transaction of {bytes} bytes is over the limit of {max}; {}; send less, or start the broker with a \
             larger --max-publish-batch",
            Transaction::UNDONE
        );
        Err(RequestError::new(Code::TooLarge, message))
    }

    pub(crate) fn has_ack(&self) -> bool {
        let is_ack =
            |part: &Request| matches!(part.unwrapped(), Request::Group { command: GroupCommand::Ack { .. }, .. });
        self.parts.iter().any(is_ack)
    }

    pub(crate) fn publishes(&self) -> impl Iterator<Item = &Publish> {
        self.parts.iter().filter_map(Request::as_publish)
    }

    /// The error of a part that is no request, as that of the transaction.
    pub(crate) fn unreadable(index: usize, error: &RequestError) -> RequestError {
        let message = format!("part {}: {}; {}", index + 1, error.message, Transaction::UNDONE);
        RequestError { part: Some(index as u32 + 1), message, ..*error }
    }

    /// The error of one part as that of the transaction.
    pub(crate) fn error_of_part(&self, index: usize, error: RequestError) -> RequestError {
        error_of_part(&self.parts[index], index, error)
    }
}

/// The error of the part with this index, as that of the transaction.
fn error_of_part(part: &Request, index: usize, error: RequestError) -> RequestError {
    let topic = part.topic().map_or_else(String::new, |topic| format!(" @{topic}"));
    let message = format!("part {} ({}{topic}): {}; {}", index + 1, part.verb(), error.message, Transaction::UNDONE);
    RequestError { part: Some(index as u32 + 1), message, ..error }
}
