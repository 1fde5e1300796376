//! Lists the users that Kafka's tools have made.

use crate::client::requests;
use crate::error::Error;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, expect_reply, parse_number};

/// A user that has an ACL or a SCRAM credential from Kafka's tools.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaUser {
    /// Its name, without `User:`.
    pub name: String,
    /// Those with which it can sign in, such as `SCRAM-SHA-512`.
    pub mechanisms: Vec<String>,
    /// Sorted by resource.
    pub acls: Vec<KafkaAcl>,
}

/// An ACL of a [`KafkaUser`], in Kafka's words.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct KafkaAcl {
    /// `Allow` or `Deny`.
    pub permission: String,
    /// Such as `Read`.
    pub operation: String,
    /// `Topic`, `Group`, `TransactionalId` or `Cluster`.
    pub resource: String,
    /// The name of the resource, or `*` for all.
    pub name: String,
    /// It is for all resources whose name begins with `name`.
    pub is_prefixed: bool,
    /// The client's IP address, or `*` for any.
    pub host: String,
}

requests! {
    /// The users that Kafka's tools have made, sorted by name.
    fn kafka_users() -> Vec<KafkaUser> {
        kafka_users()
    }
}

impl<T: Transport> Session<T> {
    async fn kafka_users(&mut self) -> Result<Vec<KafkaUser>, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = self.ask_kafka_users().await;
            if !self.is_starting(&reply, deadline).await {
                return reply;
            }
        }
    }

    async fn ask_kafka_users(&mut self) -> Result<Vec<KafkaUser>, Error> {
        self.send("KAFKAUSERS", None, &[]).await?;
        let mut all = Vec::new();
        while self.receive_line(|line| add_line(&mut all, line)).await? {}
        Ok(all)
    }
}

/// Returns whether more lines follow.
fn add_line(all: &mut Vec<KafkaUser>, line: &[u8]) -> Result<bool, Error> {
    if line.strip_prefix(b"END ").and_then(parse_number) == Some(all.len() as u64) {
        return Ok(false);
    }
    match all.last_mut() {
        Some(last) if line.starts_with(b"ACL ") => last.acls.push(expect_reply(line, "ACL ", acl)?),
        _ => all.push(expect_reply(line, "KAFKAUSER ", user)?),
    }
    Ok(true)
}

fn user(rest: &[u8]) -> Option<KafkaUser> {
    let fields = Fields(rest);
    let mechanisms = fields.text("mechanisms")?.split_terminator(',').map(String::from).collect();
    Some(KafkaUser { name: fields.text("name")?, mechanisms, acls: Vec::new() })
}

fn acl(rest: &[u8]) -> Option<KafkaAcl> {
    let fields = Fields(rest);
    Some(KafkaAcl {
        permission: fields.text("permission")?,
        operation: fields.text("operation")?,
        resource: fields.text("resource")?,
        name: fields.text("name")?,
        is_prefixed: fields.get("pattern")? == b"Prefixed",
        host: fields.text("host")?,
    })
}
