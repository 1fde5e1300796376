//! Writes the replies to KAFKATXNS and KAFKAABORT.

use super::encode::{Dialect, Write};
use super::kafka_groups::field;
use crate::api::{Reply, TransactionView};
use crate::format::names::unescape;
use crate::scripts::kafka_transactions::{TransactionsResponse, state_name};
use alloc::string::{String, ToString};
use alloc::vec::Vec;

pub(super) fn write(out: &mut Vec<u8>, response: &TransactionsResponse, dialect: Dialect) {
    match response {
        TransactionsResponse::Transaction(view) => write_transaction(out, view, dialect),
        TransactionsResponse::End(count) => dialect.encode(out, &Reply::End(*count)),
        TransactionsResponse::Aborted { was_open } => out.integer(u64::from(*was_open)),
        TransactionsResponse::Refused(error) => out.request_error(error),
    }
}

/// A map, in which `partitions` is an array of maps, and `groups` one of names.
fn write_transaction(out: &mut Vec<u8>, view: &TransactionView, dialect: Dialect) {
    dialect.map(out, 7);
    field(out, "id", &view.id);
    field(out, "serial", &view.serial.to_string());
    field(out, "state", state_name(view.state).unwrap_or_default());
    field(out, "ageMs", &view.age_ms.to_string());
    field(out, "timeoutMs", &view.timeout_ms.to_string());
    out.bulk(b"partitions");
    out.array(view.partitions.len() as u64);
    for (place, first_offset) in &view.partitions {
        dialect.map(out, 3);
        field(out, "topic", &unescape(&place.topic));
        field(out, "partition", &place.index.to_string());
        field(out, "first", &first_offset.map_or_else(|| String::from("-"), |offset| offset.to_string()));
    }
    out.bulk(b"groups");
    out.array(view.groups.len() as u64);
    for group in &view.groups {
        out.bulk(group.as_bytes());
    }
}
