//! Writes the replies to KAFKAGROUPS, KAFKARESET and KAFKADELETE.

use super::encode::{Dialect, Write};
use crate::api::Reply;
use crate::format::names::unescape;
use crate::scripts::kafka_groups::{GroupSummary, GroupsResponse};
use crate::wire::kafka::state_name;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

pub(super) fn write(out: &mut Vec<u8>, response: &GroupsResponse, dialect: Dialect) {
    match response {
        GroupsResponse::Group(report) => write_group(out, report, dialect),
        GroupsResponse::End(count) => dialect.encode(out, &Reply::End(*count)),
        GroupsResponse::Reset(offsets) => out.integer(offsets.len() as u64),
        GroupsResponse::Deleted => out.simple("OK"),
        GroupsResponse::Refused(error) => out.request_error(error),
    }
}

/// A map, in which `members` and `offsets` are arrays of maps.
fn write_group(out: &mut Vec<u8>, report: &GroupSummary, dialect: Dialect) {
    let view = &report.view;
    dialect.map(out, 6);
    field(out, "name", &view.name);
    field(out, "state", state_name(view.state));
    field(out, "protocol", &view.protocol);
    field(out, "lag", &report.lag().to_string());
    out.bulk(b"members");
    out.array(view.members.len() as u64);
    for (member, places) in view.members.iter().zip(&report.assigned) {
        dialect.map(out, 4);
        field(out, "id", &member.id);
        field(out, "client", &member.client);
        field(out, "host", member.host.trim_start_matches('/'));
        out.bulk(b"assigned");
        out.array(places.len() as u64);
        for place in places {
            out.bulk(format!("{}:{}", unescape(&place.topic), place.index).as_bytes());
        }
    }
    out.bulk(b"offsets");
    out.array(report.offsets.len() as u64);
    for offset in &report.offsets {
        dialect.map(out, 6);
        field(out, "topic", &unescape(&offset.place.topic));
        field(out, "partition", &offset.place.index.to_string());
        field(out, "committed", &offset.committed.map_or_else(|| String::from("-"), |offset| offset.to_string()));
        field(out, "end", &offset.end.to_string());
        field(out, "lag", &offset.lag.to_string());
        field(out, "member", report.member_of(&offset.place).unwrap_or_default());
    }
}

pub(super) fn field(out: &mut Vec<u8>, name: &str, value: &str) {
    out.bulk(name.as_bytes());
    out.bulk(value.as_bytes());
}
