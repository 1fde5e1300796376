//! KAFKAUSERS lists the provisioned users, with their ACLs and mechanisms.

use super::encode::{self, encode_end, escaped, text};
use super::words::{Verb, Words};
use crate::acl::{ProvisionedUser, show_host};
use crate::api::command;
use crate::budget::meter;
use crate::error::{KafkaError, RequestError};
use crate::scripts::script::{MemoryNeed, Script, ScriptOrder};
use alloc::vec::Vec;

pub(super) static VERB: Verb = Verb { name: "KAFKAUSERS", usage: "KAFKAUSERS" };

/// `None`: it is another verb. `with_cause`: the connection has asked for the causes of errors.
pub(super) fn read(name: &[u8], rest: &[u8], with_cause: bool) -> Option<Result<Script, RequestError>> {
    VERB.is(name).then(|| Words::new(&VERB, rest).end().map(|()| script(with_cause)))
}

fn script(with_cause: bool) -> Script {
    Script::new(ScriptOrder::Alone, async move |client| {
        let mut out = Vec::new();
        match client.call(command::ListProvisioned { is_durable: true }).await {
            Ok(registry) => {
                client.need(MemoryNeed::Response(registry.memory()), 0).await;
                for user in registry.users() {
                    let acls = write_user(&mut out, user);
                    client.set_memory_usage(out.capacity());
                    client.pause((1 + acls) * meter::REQUEST).await;
                }
                encode_end(&mut out, registry.users().count() as u64);
            }
            Err(error) if error.for_kafka() == Some(KafkaError::NoUsers) => encode_end(&mut out, 0),
            Err(error) => encode::error(&mut out, &error, with_cause),
        }
        out
    })
}

/// Returns the number of its ACLs.
fn write_user(out: &mut Vec<u8>, user: &ProvisionedUser) -> u64 {
    let mechanisms = Vec::from_iter(user.credentials.iter().map(|credential| credential.algorithm.mechanism()));
    text(out, "KAFKAUSER name=", &user.name);
    text(out, " mechanisms=", &mechanisms.join(","));
    out.push(b'\n');
    let acls = user.acls();
    for acl in &acls {
        text(out, "ACL permission=", acl.rule.permission.name());
        text(out, " operation=", acl.rule.operation.name());
        text(out, " resource=", acl.resource.name());
        text(out, " pattern=", acl.pattern.name());
        escaped(out, " name=", &acl.name);
        text(out, " host=", &show_host(acl.rule.host));
        out.push(b'\n');
    }
    acls.len() as u64
}
