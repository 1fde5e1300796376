//! The operations of Kafka's ACLs that each request needs for its topics, groups and transactional ids. Every command
//! of the request's script is checked against them. Handlers check those for the cluster.

use super::*;
use crate::acl::AclOperation::{self, *};
use crate::acl::{RequiredAcls, RequiredOperations};

const NONE: RequiredOperations = RequiredOperations { on_resource: None, on_cluster: None };

const fn on(operation: AclOperation) -> RequiredOperations {
    RequiredOperations::of(operation)
}

const fn by_cluster(operation: AclOperation) -> RequiredOperations {
    RequiredOperations { on_resource: None, on_cluster: Some(operation) }
}

const fn needs(
    topic: RequiredOperations,
    group: RequiredOperations,
    transactional_id: RequiredOperations,
) -> RequiredAcls {
    RequiredAcls { topic, group, transactional_id }
}

/// A request that is not here can touch none.
const TABLE: &[(&[Api], RequiredAcls)] = &[
    (&[produce::API, add_partitions_to_txn::API], needs(on(Write), NONE, on(Write))),
    (&[init_producer_id::API, end_txn::API], needs(NONE, NONE, on(Write))),
    (&[add_offsets_to_txn::API, txn_offset_commit::API], needs(on(Read), on(Read), on(Write))),
    (&[describe_transactions::API, list_transactions::API], needs(on(Describe), NONE, on(Describe))),
    (&[fetch::API, describe_producers::API], needs(on(Read), NONE, NONE)),
    (&[metadata::API, list_offsets::API, offset_for_leader_epoch::API], needs(on(Describe), NONE, NONE)),
    // Kafka lets a member subscribe with Describe alone. Here that holds retention back, or creates a work queue.
    (
        &[
            join_group::API,
            sync_group::API,
            heartbeat::API,
            leave_group::API,
            offset_commit::API,
            consumer_group_heartbeat::API,
            share_group_heartbeat::API,
            share_fetch::API,
            share_acknowledge::API,
            alter_share_group_offsets::API,
        ],
        needs(on(Read), on(Read), NONE),
    ),
    (
        &[
            offset_fetch::API,
            describe_groups::API,
            consumer_group_describe::API,
            share_group_describe::API,
            describe_share_group_offsets::API,
        ],
        needs(on(Describe), on(Describe), NONE),
    ),
    (
        &[list_groups::API],
        needs(NONE, RequiredOperations { on_resource: Some(Describe), on_cluster: Some(Describe) }, NONE),
    ),
    // To delete a share group deletes its work queues.
    (&[delete_groups::API, offset_delete::API, delete_share_group_offsets::API], needs(on(Read), on(Delete), NONE)),
    (&[create_topics::API], needs(RequiredOperations::CREATION, NONE, NONE)),
    (&[delete_topics::API, delete_records::API], needs(on(Delete), NONE, NONE)),
    (&[create_partitions::API], needs(on(Alter), NONE, NONE)),
    (&[describe_configs::API], needs(on(DescribeConfigs), on(DescribeConfigs), NONE)),
    (&[alter_configs::API, incremental_alter_configs::API], needs(on(AlterConfigs), on(AlterConfigs), NONE)),
    (&[list_config_resources::API], needs(by_cluster(DescribeConfigs), by_cluster(DescribeConfigs), NONE)),
    (&[describe_log_dirs::API], needs(by_cluster(Describe), NONE, NONE)),
];

pub(in crate::wire::kafka) fn needs_of(key: i16) -> RequiredAcls {
    for (apis, needs) in TABLE {
        if apis.iter().any(|api| api.key == key) {
            return *needs;
        }
    }
    RequiredAcls::default()
}
