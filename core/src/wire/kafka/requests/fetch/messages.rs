//! The fields of Fetch and of its response.

use crate::wire::kafka::encode::InPlace;
use crate::wire::kafka::prelude::*;

/// The first version that names topics by their ids.
pub(super) const TOPIC_IDS_FROM: i16 = 13;

request! {
    struct FetchRequest {
        replica_id: i32 = -1,
        max_wait_ms: i32,
        min_bytes: i32,
        max_bytes: i32,
        isolation_level: i8,
        session_id: i32 [7..],
        session_epoch: i32 [7..] = -1,
        topics: Vec<FetchTopic>,
        forgotten_topics_data: Vec<ForgottenTopic> [7..],
        rack_id: String [11..],
        cluster_id: Option<String> [12.., tag 0],
    }

    struct FetchTopic {
        topic: String [0..=12],
        topic_id: u128 [13..],
        partitions: Vec<FetchPartition>,
    }

    struct FetchPartition {
        partition: i32,
        current_leader_epoch: i32 [9..] = -1,
        fetch_offset: i64,
        last_fetched_epoch: i32 [12..] = -1,
        log_start_offset: i64 [5..] = -1,
        partition_max_bytes: i32,
    }

    struct ForgottenTopic {
        topic: String [0..=12],
        topic_id: u128 [13..],
        partitions: Vec<i32>,
    }
}

response! {
    struct FetchResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16 [7..],
        session_id: i32 [7..],
        responses: Streamed<TopicResponse<'a>>,
    }

    struct TopicResponse<'a> {
        topic: &'a str [0..=12],
        topic_id: u128 [13..],
        partitions: Streamed<PartitionResponse<'a>>,
    }

    struct PartitionResponse<'a> {
        partition_index: i32,
        error_code: i16,
        high_watermark: i64 = -1,
        last_stable_offset: i64 = -1,
        log_start_offset: i64 [5..] = -1,
        /// Always empty: the broker leaves their records out. Clients could do that only while the markers exist.
        aborted_transactions: &'a [AbortedTransaction],
        preferred_read_replica: i32 [11..] = -1,
        records: InPlace<'a>,
    }

    struct AbortedTransaction {
        producer_id: i64,
        first_offset: i64,
    }
}
