//! One file for each request: its versions, its fields, those of its response, and its logic.

mod add_offsets_to_txn;
mod add_partitions_to_txn;
mod alter_client_quotas;
mod alter_configs;
mod alter_partition_reassignments;
mod alter_share_group_offsets;
mod alter_user_scram_credentials;
mod api_versions;
mod changes;
mod consumer_group_describe;
mod consumer_group_heartbeat;
mod create_acls;
mod create_partitions;
mod create_topics;
mod delete_acls;
mod delete_groups;
mod delete_records;
mod delete_share_group_offsets;
mod delete_topics;
mod describe_acls;
mod describe_client_quotas;
mod describe_cluster;
mod describe_configs;
mod describe_groups;
mod describe_log_dirs;
mod describe_producers;
mod describe_quorum;
mod describe_share_group_offsets;
mod describe_transactions;
mod describe_user_scram_credentials;
mod elect_leaders;
mod end_txn;
mod fetch;
mod find_coordinator;
mod heartbeat;
mod incremental_alter_configs;
mod init_producer_id;
mod join_group;
mod leave_group;
mod list_config_resources;
mod list_groups;
mod list_offsets;
mod list_partition_reassignments;
mod list_transactions;
mod metadata;
mod offset_commit;
mod offset_delete;
mod offset_fetch;
mod offset_for_leader_epoch;
mod operations;
mod produce;
mod sasl_authenticate;
mod sasl_handshake;
mod share_acknowledge;
mod share_fetch;
mod share_group_describe;
mod share_group_heartbeat;
mod sync_group;
#[cfg(test)]
mod tests;
mod txn_offset_commit;
mod write_txn_markers;

pub(super) use operations::needs_of;

use super::exchange::{Api, Redirection};
use super::failure::{NOT_CONTROLLER, NOT_COORDINATOR};
use super::forward::FOR_ANY_BROKER;
use crate::format::kafka_fields::FieldReader;

pub(super) const PRODUCE: i16 = produce::API.key;
pub(super) const API_VERSIONS: i16 = api_versions::API.key;

/// The requests that are served, in the order of their keys.
pub(super) static APIS: &[Api] = &[
    produce::API,
    fetch::API,
    list_offsets::API,
    metadata::API,
    offset_commit::API,
    offset_fetch::API,
    find_coordinator::API,
    join_group::API,
    heartbeat::API,
    leave_group::API,
    sync_group::API,
    describe_groups::API,
    list_groups::API,
    sasl_handshake::API,
    api_versions::API,
    create_topics::API,
    delete_topics::API,
    delete_records::API,
    init_producer_id::API,
    offset_for_leader_epoch::API,
    add_partitions_to_txn::API,
    add_offsets_to_txn::API,
    end_txn::API,
    write_txn_markers::API,
    txn_offset_commit::API,
    describe_acls::API,
    create_acls::API,
    delete_acls::API,
    describe_configs::API,
    alter_configs::API,
    describe_log_dirs::API,
    sasl_authenticate::API,
    create_partitions::API,
    delete_groups::API,
    elect_leaders::API,
    incremental_alter_configs::API,
    alter_partition_reassignments::API,
    list_partition_reassignments::API,
    offset_delete::API,
    describe_client_quotas::API,
    alter_client_quotas::API,
    describe_user_scram_credentials::API,
    alter_user_scram_credentials::API,
    describe_quorum::API,
    describe_cluster::API,
    describe_producers::API,
    describe_transactions::API,
    list_transactions::API,
    consumer_group_heartbeat::API,
    consumer_group_describe::API,
    list_config_resources::API,
    share_group_heartbeat::API,
    share_group_describe::API,
    share_fetch::API,
    share_acknowledge::API,
    describe_share_group_offsets::API,
    alter_share_group_offsets::API,
    delete_share_group_offsets::API,
];

/// Whether a standby forwards this request.
pub(super) fn needs_primary(key: i16, request: &FieldReader) -> bool {
    FOR_ANY_BROKER.contains(&key)
        && !(key == describe_configs::API.key && describe_configs::is_for_broker(request.clone()))
}

/// What makes a client take this kind of request from a standby to the primary. Some keep their coordinator or their
/// controller until they get just these codes.
pub(super) fn redirection(key: i16) -> Redirection {
    const FOR_COORDINATOR: [Api; 20] = [
        offset_commit::API,
        offset_fetch::API,
        join_group::API,
        heartbeat::API,
        sync_group::API,
        describe_groups::API,
        init_producer_id::API,
        add_partitions_to_txn::API,
        add_offsets_to_txn::API,
        end_txn::API,
        txn_offset_commit::API,
        delete_groups::API,
        offset_delete::API,
        describe_transactions::API,
        consumer_group_heartbeat::API,
        consumer_group_describe::API,
        share_group_heartbeat::API,
        share_group_describe::API,
        describe_share_group_offsets::API,
        delete_share_group_offsets::API,
    ];
    // KafkaJS ends its process at an error in the response to LeaveGroup. Share consumers repeat theirs at once.
    const WITHOUT_CODE: [Api; 7] = [
        leave_group::API,
        share_fetch::API,
        share_acknowledge::API,
        describe_configs::API,
        alter_configs::API,
        incremental_alter_configs::API,
        describe_log_dirs::API,
    ];
    const FOR_CONTROLLER: [Api; 4] =
        [create_topics::API, delete_topics::API, create_partitions::API, alter_partition_reassignments::API];
    let is_among = |apis: &[Api]| apis.iter().any(|api| api.key == key);
    if is_among(&FOR_COORDINATOR) {
        Redirection::Code(NOT_COORDINATOR)
    } else if is_among(&FOR_CONTROLLER) {
        Redirection::Code(NOT_CONTROLLER)
    } else if is_among(&WITHOUT_CODE) {
        Redirection::NoResponse
    } else {
        Redirection::AsDuringStart
    }
}
