//! ApiVersions lists the requests that are offered. A version of it that is not offered runs as version -1.

use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 18, versions: 0..=4, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

/// The features of Kafka's that tools ask for, all at level 1. At a higher level of `transaction.version`, producers
/// would expect a new epoch for each transaction.
const FEATURES: [&str; 3] = ["group.version", "share.version", "transaction.version"];

/// librdkafka always has a name, but the programs that contain it choose any. So only other clients can be told.
const OTHER_CLIENTS: [&str; 5] = ["apache-kafka-java", "kgo", "sarama", "kafka-python", "aiokafka"];

request! {
    struct ApiVersionsRequest {
        client_software_name: String [3..],
        client_software_version: String [3..],
    }
}

response! {
    struct ApiVersionsResponse<'a> {
        error_code: i16,
        api_keys: &'a [ApiVersion],
        throttle_time_ms: i32 [1..],
        supported_features: &'a [SupportedFeature<'a>] [3.., tag 0],
        finalized_features_epoch: i64 [3.., tag 1] = -1,
        finalized_features: &'a [FinalizedFeature<'a>] [3.., tag 2],
    }

    #[derive(PartialEq)]
    struct SupportedFeature<'a> {
        name: &'a str,
        min_version: i16,
        max_version: i16,
    }

    #[derive(PartialEq)]
    struct FinalizedFeature<'a> {
        name: &'a str,
        max_version_level: i16,
        min_version_level: i16,
    }

    struct ApiVersion {
        api_key: i16,
        min_version: i16,
        max_version: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let ApiVersionsRequest { client_software_name: name, .. } = exchange.request.read()?;
    exchange.connection.borrow_mut().may_be_librdkafka =
        Some(!name.is_empty() && !OTHER_CLIENTS.contains(&name.as_str()));
    let mut api_keys = Vec::new();
    for Api { key, versions, .. } in exchange.apis {
        api_keys.push(ApiVersion { api_key: *key, min_version: *versions.start(), max_version: *versions.end() });
    }
    let error_code = if exchange.version < 0 { UNSUPPORTED_VERSION } else { 0 };
    exchange.response.write(&ApiVersionsResponse {
        error_code,
        api_keys: &api_keys,
        supported_features: &FEATURES.map(|name| SupportedFeature { name, min_version: 1, max_version: 1 }),
        finalized_features_epoch: 0,
        finalized_features: &FEATURES.map(|name| FinalizedFeature { name, max_version_level: 1, min_version_level: 1 }),
        ..Default::default()
    });
    Some(())
}
