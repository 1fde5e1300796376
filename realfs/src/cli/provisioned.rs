//! Shows the users that Kafka's tools have made, for `plimsoll user list`.

use super::escape;
use super::table::Table;
use plimsoll_client::{KafkaAcl, KafkaUser};
use serde_json::{Value, json};
use std::io::{self, Write};

/// A table with a row for each ACL, and one for a user that has none.
pub(super) fn print(out: &mut impl Write, users: &[KafkaUser]) -> io::Result<()> {
    if users.is_empty() {
        return Ok(());
    }
    writeln!(out)?;
    let mut table = Table::new(&["kafka user", "scram", "acl"]);
    for user in users {
        let scram = if user.mechanisms.is_empty() { "no".to_owned() } else { user.mechanisms.join(",") };
        let acls = if user.acls.is_empty() { vec!["none".to_owned()] } else { user.acls.iter().map(show).collect() };
        for acl in acls {
            table.row([user.name.clone(), scram.clone(), acl]);
        }
    }
    table.print(out)
}

fn show(KafkaAcl { permission, operation, resource, name, is_prefixed, host, .. }: &KafkaAcl) -> String {
    let prefixed = if *is_prefixed { " (prefixed)" } else { "" };
    let from = if host == "*" { String::new() } else { format!(" from {host}") };
    format!("{permission} {operation} on {resource} {}{prefixed}{from}", escape::text(name.as_str()))
}

/// It has the fields of a user of the file too.
pub(super) fn object(user: &KafkaUser) -> Value {
    let mut acls = Vec::new();
    for KafkaAcl { permission, operation, resource, name, is_prefixed, host, .. } in &user.acls {
        acls.push(json!({
            "permission": permission,
            "operation": operation,
            "resource": resource,
            "name": name,
            "prefixed": is_prefixed,
            "host": host,
        }));
    }
    json!({
        "user": user.name,
        "rights": "",
        "scram": !user.mechanisms.is_empty(),
        "source": "kafka",
        "mechanisms": user.mechanisms,
        "acls": acls,
    })
}
