//! Kafka's requests for ACLs and SCRAM credentials.

use super::wire::{self, Parts};
use hmac_sha256::HMAC;
use serde_json::{Value, json};

/// The resource type of a topic.
pub const TOPIC: i64 = 2;
/// The pattern type of a whole name.
pub const LITERAL: i64 = 3;
/// The pattern type of the beginning of a name.
pub const PREFIXED: i64 = 4;
/// The operation that implies every other.
pub const ALL: i64 = 2;
/// An operation that implies [`DESCRIBE`] if it is allowed.
pub const READ: i64 = 3;
/// The operation that Metadata needs.
pub const DESCRIBE: i64 = 8;
/// The permission type that overrules the other.
pub const DENY: i64 = 2;
/// The permission type that grants.
pub const ALLOW: i64 = 3;
/// The lowest number of iterations that a credential may have.
pub const ITERATIONS_MIN: i64 = 4096;

const ANY: i64 = 1;
const SHA_256: i64 = 1;
const SALT: &str = "sixteen bytes...";

/// An ACL for topics and all hosts. As a filter it matches only itself.
pub fn acl(user: &str, permission: i64, operation: i64, pattern: i64, name: &str) -> Value {
    json!({
        "kind": TOPIC, "name": name, "pattern": pattern, "principal": format!("User:{user}"), "host": "*",
        "operation": operation, "permission": permission,
    })
}

/// The filter that matches every ACL.
pub fn any() -> Value {
    json!({"kind": ANY, "pattern": ANY, "operation": ANY, "permission": ANY})
}

/// CreateAcls.
pub fn create(acls: &[Value]) -> Vec<u8> {
    request("CreateAcls", &json!({"acls": acls}))
}

/// DeleteAcls.
pub fn delete(filters: &[Value]) -> Vec<u8> {
    request("DeleteAcls", &json!({"acls": filters}))
}

/// DescribeAcls for all of them.
pub fn describe() -> Vec<u8> {
    request("DescribeAcls", &any())
}

/// The ACLs in a response to DescribeAcls, each as [`acl`] makes it.
pub fn described(response: &Value) -> Vec<Value> {
    let mut all = Vec::new();
    for resource in response.list("resources") {
        for mut acl in resource.list("acls").iter().cloned() {
            for field in ["kind", "name", "pattern"] {
                acl[field] = resource[field].clone();
            }
            all.push(acl);
        }
    }
    all
}

/// Sets the credential for SCRAM-SHA-256 with which [`super::scram::sign_in`] succeeds.
pub fn set_password(user: &str, password: &str, iterations: i64) -> Vec<u8> {
    let salted = wire::from_bytes(&salted_password(password));
    let upsertion =
        json!({"user": user, "mechanism": SHA_256, "iterations": iterations, "salt": SALT, "salted": salted});
    request("AlterUserScramCredentials", &json!({"upsertions": [upsertion]}))
}

/// What [`set_password`] sends instead of the password.
pub fn salted_password(password: &str) -> [u8; 32] {
    HMAC::mac(SALT, password)
}

/// Deletes that credential.
pub fn delete_password(user: &str) -> Vec<u8> {
    request("AlterUserScramCredentials", &json!({"deletions": [{"user": user, "mechanism": SHA_256}]}))
}

/// DescribeUserScramCredentials for all users.
pub fn describe_credentials() -> Vec<u8> {
    request("DescribeUserScramCredentials", &json!({}))
}

/// The first error in a response to any of these requests, or 0.
pub fn error(response: &Value) -> i64 {
    let mut parts = vec![response];
    for result in response.list("results") {
        parts.push(result);
        parts.extend(result.list("acls"));
    }
    parts.into_iter().map(|part| part.int("error")).find(|error| *error != 0).unwrap_or(0)
}

fn request(name: &str, body: &Value) -> Vec<u8> {
    let api = wire::api(name);
    wire::request(api, *api.versions.end(), 0, body)
}
