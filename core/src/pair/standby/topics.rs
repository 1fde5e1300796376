//! The primary's topics, from which a standby answers Kafka's Metadata.

use crate::access::Right;
use crate::api::{Cluster, Node};
use crate::context::Context;
use crate::context::notice::Notice;
use crate::error::{Code, ErrorKind, RequestError};
use crate::operation::{Operation, WakeCondition};
use crate::pair::link::{Link, node_of, other_node};
use crate::pair::message::{LinkMessage, TopicList};
use crate::units::Instant;
use alloc::format;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The list of topics that the primary has sent last.
///
/// Invariant: only an answer with the version of this list confirms it.
#[derive(Default)]
pub(super) struct PrimaryTopics {
    /// The list, after its version.
    list: Option<(u64, TopicList)>,
    /// When the standby sent the last message whose answer confirmed that the list is current.
    confirmed: Instant,
}

impl PrimaryTopics {
    /// 0: there is no list.
    pub(super) fn version(&self) -> u64 {
        self.list.as_ref().map_or(0, |(version, _)| *version)
    }

    /// Takes the list from a message of the primary, if that has one. Wakes the requests that wait for a confirmation.
    pub(super) fn heard(&mut self, cx: &mut Context, message: LinkMessage) {
        if let Some(mut topics) = message.topics {
            cx.provisioned.set(Ok(core::mem::take(&mut topics.provisioned)));
            self.list = Some((message.topics_version, topics));
        }
        if self.list.as_ref().is_some_and(|(version, _)| *version == message.topics_version) {
            self.confirmed = Instant(message.requested_ns);
            cx.notify(Notice::Wake(WakeCondition::Topics));
        }
    }

    /// The store belongs to another primary now.
    pub(super) fn forget(&mut self) {
        self.list = None;
    }

    /// Whether the list is current enough for a request for these topics. `None`: for all.
    pub(super) fn is_confirmed_for(&self, op: &Operation, names: Option<&[Arc<str>]>) -> bool {
        self.confirmed >= op.received || names.is_some_and(|names| names.is_empty())
    }

    /// The cluster, in which the primary leads every partition. `None`: no primary has sent its topics.
    pub(super) fn describe(
        &self,
        cx: &Context,
        op: &Operation,
        link: &Link,
        names: Option<&[Arc<str>]>,
    ) -> Option<Cluster> {
        let (primary, (_, topics), target) = (link.last()?, self.list.as_ref()?, link.target.as_ref()?);
        let is_confirmed = self.is_confirmed_for(op, names);
        let may = |right, name: &str| cx.allows(op, right, name);
        let view = |name: &Arc<str>| match topics.rows.get(name) {
            // The error is the same whether the topic exists or not (P14).
            _ if !may(Right::Observe, name) => {
                let message = format!("{} has no right for the topic {name}", op.caller.principal().name());
                Err(RequestError::new(Code::Denied, message))
            }
            Some(Some(row)) => Ok(row.view(may(Right::Consume, name))),
            Some(None) => Err(RequestError::new(Code::Corrupt, format!("the topic {name} is damaged"))),
            None if !is_confirmed => Err(primary_unheard()),
            None => Err(RequestError::new(Code::NoTopic, format!("there is no topic {name}"))),
        };
        let all: Vec<Arc<str>> = match names {
            Some(names) => names.to_vec(),
            None => topics.rows.keys().filter(|name| may(Right::Observe, name)).cloned().collect(),
        };
        let leader =
            Node { id: node_of(target.key), address: primary.addresses.for_client(op.caller.listener()).into() };
        Some(Cluster {
            id: topics.cluster_id,
            standby: Some(Node { id: other_node(leader.id), address: op.caller.reached() }),
            leader,
            leader_epoch: topics.leader_epoch,
            topics: all.into_iter().map(|name| (name.clone(), view(&name))).collect(),
        })
    }
}

/// The error for a request that only the primary could answer.
pub(super) fn primary_unheard() -> RequestError {
    RequestError::new(ErrorKind::AskPartner, "this is a standby, and it does not hear the primary")
}
