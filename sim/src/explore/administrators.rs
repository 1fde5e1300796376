//! The clients of `provisioning.rs`, and the requests that they send.

use crate::check::access::PROMISE;
use crate::history::call::Moment;
use crate::history::register::{AdminObject, NONE, YES};
use crate::kafka::acls;
use crate::kafka::wire::Parts;
use crate::promise::{Broken, broken};
use plimsoll_core::effect::ConnectionId;
use serde_json::Value;

pub(super) const USER: &str = "app";
/// The ACLs are for this topic, which always exists.
pub(super) const TOPIC: &str = "default";

/// The clients. They lose their connections when all others do.
#[derive(Default)]
pub(super) struct Provisioning {
    /// Each administrator has at most one request without a response.
    pub(super) open: [Option<OpenAdminRequest>; 2],
    /// The error in the last response to one of them.
    pub(super) last_error: Option<i64>,
    /// The user's connection, with the password that has opened it.
    pub(super) session: Option<(ConnectionId, i64)>,
    /// When the last process had started whose entries were checked.
    pub(super) checked_start: Moment,
}

#[derive(Clone, Copy)]
pub(super) struct OpenAdminRequest {
    pub(super) connection: ConnectionId,
    pub(super) request: Request,
    pub(super) sent: Moment,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Request {
    DescribeAcls,
    DescribeCredentials,
    Create(AdminObject),
    Delete(AdminObject),
    DeleteAllAcls,
    SetPassword(i64),
}

impl Request {
    pub(super) fn encode(self) -> Vec<u8> {
        match self {
            Request::DescribeAcls => acls::describe(),
            Request::DescribeCredentials => acls::describe_credentials(),
            Request::Create(entry) => acls::create(&[acl_of(entry)]),
            Request::Delete(AdminObject::Credential) => acls::delete_password(USER),
            Request::Delete(entry) => acls::delete(&[acl_of(entry)]),
            Request::DeleteAllAcls => acls::delete(&[acls::any()]),
            // Describe shows only the iterations, so they tell the passwords apart.
            Request::SetPassword(value) => acls::set_password(USER, &value.to_string(), acls::ITERATIONS_MIN + value),
        }
    }

    pub(super) fn writes(self) -> Vec<(AdminObject, i64)> {
        match self {
            Request::DescribeAcls | Request::DescribeCredentials => Vec::new(),
            Request::Create(entry) => vec![(entry, YES)],
            Request::Delete(entry) => vec![(entry, NONE)],
            Request::DeleteAllAcls => AdminObject::ACLS.map(|entry| (entry, NONE)).into(),
            Request::SetPassword(value) => vec![(AdminObject::Credential, value)],
        }
    }

    /// The values that a response without an error describes.
    pub(super) fn values_in(self, response: &Value) -> Result<Vec<(AdminObject, i64)>, Broken> {
        let (values, count) = match self {
            Request::DescribeAcls => {
                let listed = acls::described(response);
                let value = |entry| if listed.contains(&acl_of(entry)) { YES } else { NONE };
                (AdminObject::ACLS.map(|entry| (entry, value(entry))).to_vec(), listed.len())
            }
            Request::DescribeCredentials => {
                let own = response.list("results").iter().filter(|result| result.text("user") == USER);
                let listed = Vec::from_iter(own.flat_map(|result| result.list("credentials")));
                let value = listed.first().map_or(NONE, |it| it.int("iterations") - acls::ITERATIONS_MIN);
                (vec![(AdminObject::Credential, value)], listed.len())
            }
            _ => return Ok(Vec::new()),
        };
        if values.iter().filter(|(_, value)| *value != NONE).count() != count {
            return broken(PROMISE, format!("{self:?} shows something that nobody has created: {response}"));
        }
        Ok(values)
    }
}

fn acl_of(entry: AdminObject) -> Value {
    match entry {
        AdminObject::AllowLiteral => acls::acl(USER, acls::ALLOW, acls::DESCRIBE, acls::LITERAL, TOPIC),
        AdminObject::AllowPrefixed => acls::acl(USER, acls::ALLOW, acls::READ, acls::PREFIXED, &TOPIC[..3]),
        AdminObject::Deny => acls::acl(USER, acls::DENY, acls::ALL, acls::PREFIXED, &TOPIC[..1]),
        AdminObject::Credential => unreachable!("a credential is no ACL"),
    }
}
