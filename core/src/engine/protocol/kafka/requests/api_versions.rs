//! ApiVersions lists the requests that are offered. A version of it that is not offered runs as version -1.

use crate::engine::protocol::SuspectedProducer;
use crate::engine::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 18, versions: 0..=4, flexible_from: Some(3), handle: |exchange| Box::pin(handle(exchange)) };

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
    }

    struct ApiVersion {
        api_key: i16,
        min_version: i16,
        max_version: i16,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let ApiVersionsRequest { client_software_name: name, client_software_version: version } =
        exchange.request.read()?;
    // Its bindings give names of their own, and most add its version to theirs.
    if name.starts_with("confluent-kafka") || name.contains("rdkafka") || version.contains("rdkafka") {
        let connection = &mut *exchange.connection.borrow_mut();
        (connection.is_librdkafka, connection.suspect) = (true, Some(SuspectedProducer::Unnamed));
    }
    let mut api_keys = Vec::new();
    for Api { key, versions, .. } in exchange.apis {
        api_keys.push(ApiVersion { api_key: *key, min_version: *versions.start(), max_version: *versions.end() });
    }
    let error_code = if exchange.version < 0 { UNSUPPORTED_VERSION } else { 0 };
    exchange.response.write(&ApiVersionsResponse { error_code, api_keys: &api_keys, ..Default::default() });
    Some(())
}
