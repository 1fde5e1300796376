//! Reads KAFKATXNS and KAFKAABORT, and writes their replies.

use super::encode::{self, encode_end, escaped, number, text};
use super::quote::quoted;
use super::words::{Verb, Words};
use crate::api::TransactionView;
use crate::error::{Code, RequestError};
use crate::scripts::kafka_transactions::{TransactionRequest, TransactionsResponse, state_name};
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

pub(super) static VERBS: [Verb; 2] = [
    Verb { name: "KAFKATXNS", usage: "KAFKATXNS [<transactional id>]" },
    Verb { name: "KAFKAABORT", usage: "KAFKAABORT <transactional id> [<serial>]" },
];

/// `None`: it is another verb.
pub(in crate::wire) fn read(name: &[u8], rest: &[u8]) -> Option<Result<TransactionRequest, RequestError>> {
    VERBS.iter().find(|verb| verb.is(name)).map(|verb| command(&mut Words::new(verb, rest)))
}

fn command(words: &mut Words<'_>) -> Result<TransactionRequest, RequestError> {
    let has_more = |words: &Words<'_>| words.clone().next().is_some();
    let command = match words.verb.name {
        "KAFKATXNS" => TransactionRequest::List { id: if has_more(words) { Some(id(words)?) } else { None } },
        _ => TransactionRequest::Abort {
            id: id(words)?,
            serial: if has_more(words) { Some(words.number("the serial")?) } else { None },
        },
    };
    words.end()?;
    Ok(command)
}

fn id(words: &mut Words<'_>) -> Result<Arc<str>, RequestError> {
    let word = words.expect("the transactional id")?;
    String::from_utf8(words.decoded(word, word)?).map(Arc::from).map_err(|_| {
        RequestError::new(Code::BadName, format!("{} can't be a transactional id: that is UTF-8 text", quoted(word)))
    })
}

/// `with_cause`: the connection has asked for the causes of errors.
pub(super) fn write(out: &mut Vec<u8>, response: &TransactionsResponse, with_cause: bool) {
    match response {
        TransactionsResponse::Transaction(view) => write_transaction(out, view),
        TransactionsResponse::End(count) => encode_end(out, *count),
        TransactionsResponse::Aborted { was_open } => {
            number(out, "KAFKAABORTED ", u8::from(*was_open));
            out.push(b'\n');
        }
        TransactionsResponse::Refused(error) => encode::error(out, error, with_cause),
    }
}

fn write_transaction(out: &mut Vec<u8>, view: &TransactionView) {
    escaped(out, "KAFKATXN id=", &view.id);
    number(out, " serial=", view.serial);
    text(out, " state=", state_name(view.state).unwrap_or_default());
    number(out, " ageMs=", view.age_ms);
    number(out, " timeoutMs=", view.timeout_ms);
    out.push(b'\n');
    for (place, first_offset) in &view.partitions {
        text(out, "RECORDS topic=", &place.topic);
        number(out, " partition=", place.index);
        match first_offset {
            Some(offset) => number(out, " first=", *offset),
            None => text(out, " first=", "-"),
        }
        out.push(b'\n');
    }
    for group in &view.groups {
        escaped(out, "OFFSETS group=", group);
        out.push(b'\n');
    }
}
