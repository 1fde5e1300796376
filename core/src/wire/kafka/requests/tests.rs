//! The crate kafka-protocol, which is generated from Kafka's schemas, judges every declaration in every version.
//!
//! A message is filled with drawn values and encoded. The judge must read all its bytes, and find each value under the
//! same name. From the bytes of a request, the broker must then read the same values.

use super::consumer_group_describe::ConsumerGroupDescribeResponse;
use super::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest;
use super::share_group_describe::ShareGroupDescribeResponse;
use super::share_group_heartbeat::ShareGroupHeartbeatRequest;
use super::*;
use crate::format::kafka_fields::{Decode, FieldReader};
use crate::ordered::OrderedMap;
use crate::wire::kafka::descriptions::DescribeRequest;
use crate::wire::kafka::encode::{Encode, Writer};
use crate::wire::kafka::heartbeats::HeartbeatResponse;
use crate::wire::kafka::message::response;
use crate::wire::kafka::sample::{Sample, Sampler};
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use bytes::Bytes;
use core::fmt::Debug;
use kafka_protocol::messages;
use kafka_protocol::protocol::{Decodable, Request};

const SEEDS: u64 = 16;
/// The judge lacks the last version of these requests, and the fields that it adds. The simulator's client has them.
const NEWER_THAN_JUDGE: [i16; 4] =
    [list_offsets::API.key, share_fetch::API.key, share_acknowledge::API.key, describe_share_group_offsets::API.key];
/// The last one is older than the judge.
const NEWER_FIELDS: [&str; 5] =
    [".share_acquire_mode", ".is_renew_ack", ".acquisition_lock_timeout_ms", ".lag", ".max_num_offsets"];

#[test]
fn kafka_protocol_agrees_with_every_version_of_every_message() {
    macro_rules! judge_all {
        ($($file:ident: $request:ident, $response:ident;)*) => {
            [$(judge_api::<$file::$request, $file::$response, messages::$request>(&$file::API)),*]
        };
    }
    let judged = judge_all! {
        produce: ProduceRequest, ProduceResponse;
        fetch: FetchRequest, FetchResponse;
        list_offsets: ListOffsetsRequest, ListOffsetsResponse;
        metadata: MetadataRequest, MetadataResponse;
        offset_commit: OffsetCommitRequest, OffsetCommitResponse;
        offset_fetch: OffsetFetchRequest, OffsetFetchResponse;
        find_coordinator: FindCoordinatorRequest, FindCoordinatorResponse;
        join_group: JoinGroupRequest, JoinGroupResponse;
        heartbeat: HeartbeatRequest, HeartbeatResponse;
        leave_group: LeaveGroupRequest, LeaveGroupResponse;
        sync_group: SyncGroupRequest, SyncGroupResponse;
        describe_groups: DescribeGroupsRequest, DescribeGroupsResponse;
        list_groups: ListGroupsRequest, ListGroupsResponse;
        sasl_handshake: SaslHandshakeRequest, SaslHandshakeResponse;
        api_versions: ApiVersionsRequest, ApiVersionsResponse;
        create_topics: CreateTopicsRequest, CreateTopicsResponse;
        delete_topics: DeleteTopicsRequest, DeleteTopicsResponse;
        delete_records: DeleteRecordsRequest, DeleteRecordsResponse;
        init_producer_id: InitProducerIdRequest, InitProducerIdResponse;
        offset_for_leader_epoch: OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse;
        add_partitions_to_txn: AddPartitionsToTxnRequest, AddPartitionsToTxnResponse;
        add_offsets_to_txn: AddOffsetsToTxnRequest, AddOffsetsToTxnResponse;
        end_txn: EndTxnRequest, EndTxnResponse;
        write_txn_markers: WriteTxnMarkersRequest, WriteTxnMarkersResponse;
        txn_offset_commit: TxnOffsetCommitRequest, TxnOffsetCommitResponse;
        describe_acls: DescribeAclsRequest, DescribeAclsResponse;
        create_acls: CreateAclsRequest, CreateAclsResponse;
        delete_acls: DeleteAclsRequest, DeleteAclsResponse;
        describe_configs: DescribeConfigsRequest, DescribeConfigsResponse;
        alter_configs: AlterConfigsRequest, AlterConfigsResponse;
        describe_log_dirs: DescribeLogDirsRequest, DescribeLogDirsResponse;
        sasl_authenticate: SaslAuthenticateRequest, SaslAuthenticateResponse;
        create_partitions: CreatePartitionsRequest, CreatePartitionsResponse;
        delete_groups: DeleteGroupsRequest, DeleteGroupsResponse;
        incremental_alter_configs: IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse;
        elect_leaders: ElectLeadersRequest, ElectLeadersResponse;
        alter_partition_reassignments: AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse;
        list_partition_reassignments: ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse;
        describe_client_quotas: DescribeClientQuotasRequest, DescribeClientQuotasResponse;
        alter_client_quotas: AlterClientQuotasRequest, AlterClientQuotasResponse;
        describe_user_scram_credentials: DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse;
        alter_user_scram_credentials: AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse;
        describe_quorum: DescribeQuorumRequest, DescribeQuorumResponse;
        offset_delete: OffsetDeleteRequest, OffsetDeleteResponse;
        describe_cluster: DescribeClusterRequest, DescribeClusterResponse;
        describe_producers: DescribeProducersRequest, DescribeProducersResponse;
        describe_transactions: DescribeTransactionsRequest, DescribeTransactionsResponse;
        list_transactions: ListTransactionsRequest, ListTransactionsResponse;
        list_config_resources: ListConfigResourcesRequest, ListConfigResourcesResponse;
        share_fetch: ShareFetchRequest, ShareFetchResponse;
        share_acknowledge: ShareAcknowledgeRequest, ShareAcknowledgeResponse;
        describe_share_group_offsets: DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse;
        alter_share_group_offsets: AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse;
        delete_share_group_offsets: DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse;
    };
    let with_shared_types = [
        judge_api::<ConsumerGroupHeartbeatRequest, HeartbeatResponse, messages::ConsumerGroupHeartbeatRequest>(
            &consumer_group_heartbeat::API,
        ),
        judge_api::<ShareGroupHeartbeatRequest, HeartbeatResponse, messages::ShareGroupHeartbeatRequest>(
            &share_group_heartbeat::API,
        ),
        judge_api::<DescribeRequest, ConsumerGroupDescribeResponse, messages::ConsumerGroupDescribeRequest>(
            &consumer_group_describe::API,
        ),
        judge_api::<DescribeRequest, ShareGroupDescribeResponse, messages::ShareGroupDescribeRequest>(
            &share_group_describe::API,
        ),
    ];
    let mut judged = [&judged[..], &with_shared_types].concat();
    judged.sort_unstable();
    assert_eq!(Vec::from_iter(APIS.iter().map(|api| api.key)), judged, "every request needs a row here");
}

#[test]
fn the_judge_finds_swapped_fields_a_wrong_version_and_a_wrong_default() {
    response! {
        struct Swapped {
            error_code: i16,
            throttle_time_ms: i32,
        }

        struct TooEarly {
            throttle_time_ms: i32,
            error_code: i16,
        }

        struct WrongDefault {
            throttle_time_ms: i32 [1..] = -1,
            error_code: i16,
        }
    }
    let (api, read) = (&heartbeat::API, read_as::<messages::HeartbeatResponse>);
    assert!(judge::<Swapped>(api, 1, 0, read).is_err());
    assert!(judge::<TooEarly>(api, 1, 0, read).is_ok());
    assert!(judge::<TooEarly>(api, 0, 0, read).is_err());
    assert!(judge::<WrongDefault>(api, 0, 0, read).is_err());
}

#[test]
fn unknown_tagged_fields_are_skipped_and_a_cut_request_is_malformed() {
    let mut writer = writer_for(&fetch::API, 12);
    writer.write(&fetch::FetchRequest::default());
    assert_eq!(writer.out.pop(), Some(0), "the number of tagged fields");
    writer.tagged_fields(&[Some((0, &"cluster")), Some((300, &7i64))]);
    let bytes = Bytes::from(writer.out);
    let read = |bytes| reader_for(&fetch::API, 12, bytes).read::<fetch::FetchRequest>();
    assert_eq!(read(bytes.clone()).unwrap().cluster_id.as_deref(), Some("cluster"));
    for length in 0..bytes.len() {
        assert_eq!(read(bytes.slice(..length)), None);
    }
}

/// Returns the key that the judge has for the request.
#[inline(never)]
fn judge_api<OurRequest, OurResponse, Theirs>(api: &Api) -> i16
where
    OurRequest: Sample + Encode + Decode + PartialEq + Debug,
    OurResponse: Sample + Encode,
    Theirs: Request<Response: Debug> + Debug,
{
    // Kafka 4 has removed the schemas of Produce 0 to 2, which only get an error. The simulator's client has them.
    // So it has that of ListOffsets 0.
    let first = match api.key {
        PRODUCE => 3,
        key if key == super::list_offsets::API.key => 1,
        _ => *api.versions.start(),
    };
    for version in first..=*api.versions.end() - i16::from(NEWER_THAN_JUDGE.contains(&api.key)) {
        assert_eq!(api.is_flexible(version), Theirs::header_version(version) == 2, "key {}", api.key);
        for seed in 0..SEEDS {
            let (request, bytes) = judge::<OurRequest>(api, version, seed, read_as::<Theirs>).unwrap();
            assert_eq!(reader_for(api, version, bytes).read(), Some(request));
            judge::<OurResponse>(api, version, seed, read_as::<Theirs::Response>).unwrap();
        }
    }
    Theirs::KEY
}

/// Takes a message of some version off the bytes, and prints it with one value a line.
type Read = fn(&mut Bytes, i16) -> Result<String, String>;

fn read_as<T: Decodable + Debug>(bytes: &mut Bytes, version: i16) -> Result<String, String> {
    let message = T::decode(bytes, version).map_err(|error| error.to_string())?;
    Ok(format!("{message:#?}"))
}

/// Draws a message, and returns it with its bytes if the judge agrees.
fn judge<T: Sample + Encode>(api: &Api, version: i16, seed: u64, read: Read) -> Result<(T, Bytes), String> {
    let (mut sampler, mut writer) = (Sampler::new(version, seed), writer_for(api, version));
    let message = T::sample(&mut sampler);
    writer.write(&message);
    Ok((message, compare(core::any::type_name::<T>(), sampler, writer, read)?))
}

fn compare(name: &str, sampler: Sampler, mut writer: Writer, read: Read) -> Result<Bytes, String> {
    let wrong = |what: String| format!("{name}, version {}: {what}", sampler.version);
    for write_entry in sampler.streamed {
        write_entry(&mut writer);
    }
    assert!(writer.is_complete());
    let bytes = Bytes::from(writer.out);
    let mut rest = bytes.clone();
    let printed = read(&mut rest, sampler.version).map_err(wrong)?;
    if !rest.is_empty() {
        return Err(wrong(format!("{} bytes are left", rest.len())));
    }
    let theirs = values_in(&printed);
    for (path, value) in &sampler.values {
        let is_newer = !theirs.contains_key(path) && NEWER_FIELDS.iter().any(|field| path.ends_with(field));
        if !is_newer && theirs.get(path) != Some(&value.as_str()) {
            return Err(wrong(format!("{path} is {value}, but the judge has {:?}", theirs.get(path))));
        }
    }
    Ok(bytes)
}

/// The values in the output of `{:#?}`, by their paths.
fn values_in(printed: &str) -> OrderedMap<String, &str> {
    struct Open {
        path: String,
        bracket: char,
        entries: usize,
    }
    let mut values = OrderedMap::new();
    let mut open = Vec::from([Open { path: String::new(), bracket: '(', entries: 0 }]);
    for line in printed.lines().map(|line| line.trim().trim_end_matches(',')) {
        if ["}", "]", ")"].contains(&line) {
            open.pop();
            continue;
        }
        let parent = open.last_mut().expect("brackets match");
        let (path, value) = match (parent.bracket, line.split_once(": ")) {
            ('{', Some((name, value))) => (format!("{}.{name}", parent.path), value),
            ('[', _) => (format!("{}.{}", parent.path, parent.entries), line),
            _ => (parent.path.clone(), line),
        };
        parent.entries += 1;
        if let Some(bracket @ ('{' | '[' | '(')) = value.chars().last() {
            open.push(Open { path, bracket, entries: 0 });
        } else {
            values.insert(path, value);
        }
    }
    values
}

fn writer_for(api: &Api, version: i16) -> Writer {
    let mut writer = Writer::default();
    (writer.version, writer.is_flexible) = (version, api.is_flexible(version));
    writer
}

fn reader_for(api: &Api, version: i16, bytes: Bytes) -> FieldReader {
    let mut reader = FieldReader::new(bytes);
    (reader.version, reader.is_flexible) = (version, api.is_flexible(version));
    reader
}
