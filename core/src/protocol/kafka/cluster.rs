//! What a client learns of the cluster, which is one broker: Metadata, FindCoordinator, DescribeCluster, DescribeLogDirs and DescribeAcls.

use super::exchange::{Exchange, NODE, new_topic};
use super::failure::*;
use super::produce::no_transactions;
use super::wire::{Reader, Writer};
use crate::format::{layout, names};
use crate::protocol::{Cluster, Command, Reply, Request, TopicView};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// In place of the operations that a client may carry out.
pub(super) const NOT_TOLD: i32 = i32::MIN;

impl Writer {
    /// The id, the host and the port of the broker.
    fn node(&mut self, cluster: &Cluster) -> &mut Writer {
        let (host, port) = cluster.address.rsplit_once(':').unwrap_or_default();
        self.i32(NODE).string(host.trim_matches(['[', ']'])).i32(port.parse().unwrap_or(0))
    }

    fn cluster_id(&mut self, cluster: &Cluster) -> &mut Writer {
        self.string(&format!("{:032x}", cluster.id))
    }
}

pub(super) async fn metadata(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let wanted = r.nullable_structs(|r| Some((if version >= 10 { r.uuid()? } else { 0 }, r.string()?)))?;
    let wanted: Option<BTreeSet<(u128, String)>> =
        wanted.filter(|it| version > 0 || !it.is_empty()).map(BTreeSet::from_iter);
    let creates = version < 4 || r.bool()?;
    // A response can't say that the broker is starting, or that the client has to sign in. An empty list would be a lie.
    let mut cluster = x.cluster(wanted.as_ref().map(|_| Vec::new())).await.ok()?;
    let mut topics: BTreeMap<(String, u128), Outcome<TopicView>> = BTreeMap::new();
    for (name, view) in core::mem::take(&mut cluster.topics) {
        topics.insert((names::unescape(&name).into(), 0), view.map_err(Failure::of_topic));
    }
    let by_id =
        if wanted.iter().flatten().any(|(id, _)| *id != 0) { x.topics_by_id().await.ok()? } else { BTreeMap::new() };
    for (id, name) in wanted.into_iter().flatten() {
        x.next_entry().await;
        match by_id.get(&id).map(|name| names::unescape(name).into()).or((id == 0 || !name.is_empty()).then_some(name))
        {
            Some(name) => topics.insert((name.clone(), 0), find_or_create(x, &name, creates && id == 0).await),
            None => topics.insert((String::new(), id), Err(Failure::new(UNKNOWN_TOPIC_ID, ""))),
        };
    }
    let w = x.response.when(version >= 3, |w| w.throttle());
    w.structs([()], |w, ()| w.node(&cluster).when(version >= 1, |w| w.nullable_string(None)));
    w.when(version >= 2, |w| w.cluster_id(&cluster)).when(version >= 1, |w| w.i32(NODE));
    w.structs(topics, |w, ((name, id), view)| {
        let (id, partitions) = view.as_ref().map_or((id, 0), |view| (view.id, view.partitions));
        w.code(&view).nullable_string(Some(&name[..]).filter(|_| version < 12 || view.is_ok() || id == 0));
        w.when(version >= 10, |w| w.uuid(id)).when(version >= 1, |w| w.bool(name == layout::KAFKA_COMMITS));
        w.structs(0..partitions, |w, index| {
            w.i16(0).i32(index as i32).i32(NODE).when(version >= 7, |w| w.i32(cluster.leader_epoch as i32));
            // All replicas, those that are in sync, and those that are offline.
            w.length(1).i32(NODE).length(1).i32(NODE).when(version >= 5, |w| w.length(0))
        });
        w.when(version >= 8, |w| w.i32(NOT_TOLD))
    });
    w.when((8..=10).contains(&version), |w| w.i32(NOT_TOLD));
    Some(())
}

async fn find_or_create(x: &Exchange, name: &str, creates: bool) -> Outcome<TopicView> {
    let found = match x.topic(name).await {
        Err(failure) if creates && failure.code == UNKNOWN_TOPIC_OR_PARTITION && name != layout::KAFKA_COMMITS => {
            match x.ask(Command::Ensure(new_topic(name)?)).await {
                // It goes on asking until somebody else has created the topic.
                Err(refusal) if refusal.code == TOPIC_AUTHORIZATION_FAILED => Err(failure),
                created => created.and(x.topic(name).await),
            }
        }
        found => found,
    };
    found.map(|(_, view)| view).map_err(|failure| match failure.code {
        NOT_LEADER_OR_FOLLOWER | KAFKA_STORAGE_ERROR => Failure { code: LEADER_NOT_AVAILABLE, ..failure },
        _ => failure,
    })
}

pub(super) async fn find_coordinator(x: &mut Exchange) -> Option<()> {
    let (version, r) = (x.version, &mut x.request);
    let key = if version < 4 { Some(r.string()?) } else { None };
    let kind = if version >= 1 { r.i8()? } else { 0 };
    let keys = if version >= 4 { r.array(Reader::string)? } else { Vec::from_iter(key) };
    let cluster = match kind {
        0 => x.cluster(Some(Vec::new())).await.map_err(|failure| match failure.code {
            TOPIC_AUTHORIZATION_FAILED => Failure { code: GROUP_AUTHORIZATION_FAILED, ..failure },
            _ => Failure { code: COORDINATOR_NOT_AVAILABLE, ..failure },
        }),
        1 => Err(no_transactions(x)),
        _ => Err(Failure::new(INVALID_REQUEST, "Plimsoll does not support share groups; use a consumer group")),
    };
    fn node<'a>(w: &'a mut Writer, cluster: &Outcome<Cluster>) -> &'a mut Writer {
        if let Ok(cluster) = cluster { w.node(cluster) } else { w.i32(-1).string("").i32(-1) }
    }
    let w = x.response.when(version >= 1, |w| w.throttle());
    if version >= 4 {
        w.length(keys.len());
        for key in keys {
            x.next_entry().await;
            node(x.response.string(&key), &cluster).code(&cluster).sentence(&cluster).tags();
        }
    } else {
        node(w.code(&cluster).when(version >= 1, |w| w.sentence(&cluster)), &cluster);
    }
    Some(())
}

pub(super) async fn describe_cluster(x: &mut Exchange) -> Option<()> {
    let cluster = x.cluster(Some(Vec::new())).await.ok()?;
    let w = x.response.throttle().i16(0).nullable_string(None).cluster_id(&cluster).i32(NODE);
    w.structs([()], |w, ()| w.node(&cluster).nullable_string(None)).i32(NOT_TOLD);
    Some(())
}

/// The size of each partition. The path of the data directory is not told.
pub(super) async fn describe_log_dirs(x: &mut Exchange) -> Option<()> {
    let wanted = x.request.nullable_structs(|r| Some((r.string()?, BTreeSet::from_iter(r.array(Reader::i32)?))))?;
    let wanted = wanted.map(BTreeMap::from_iter);
    let Ok(Reply::Topics(logs)) = x.run(Request::Topics, Failure::of_topic).await else { return None };
    let sizes: BTreeMap<String, u64> = logs.into_iter().map(|log| (log.topic, log.bytes)).collect();
    let of_topic = |(escaped, view): (Arc<str>, Result<TopicView, _>)| {
        let (name, count) = (String::from(names::unescape(&escaped)), view.ok()?.partitions);
        let indexes = wanted.as_ref().map_or(Some(None), |wanted| wanted.get(&name).map(Some))?;
        let size = |index| sizes.get(&if count == 1 { (*escaped).into() } else { names::partition(&escaped, index) });
        let indexes = (0..count).filter(|index| indexes.is_none_or(|wanted| wanted.contains(&(*index as i32))));
        Some((name, indexes.filter_map(|index| Some((index as i32, *size(index)?))).collect()))
    };
    let topics = x.cluster(None).await.ok()?.topics.into_iter().filter_map(of_topic).collect();
    x.response.throttle().structs([topics], |w, topics| {
        w.i16(0).string("/").partitions(topics, |w, bytes: u64| w.i64(bytes as i64).i64(0).bool(false))
    });
    Some(())
}

pub(super) fn describe_acls(x: &mut Exchange) -> Option<()> {
    let sentence = "Plimsoll has no ACLs; rights are in its file of users (plimsoll user --help)";
    x.response.throttle().i16(SECURITY_DISABLED).string(sentence).length(0);
    Some(())
}
