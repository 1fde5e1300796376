//! IncrementalAlterConfigs changes some configs of topics and groups, and keeps the others.

use super::changes;
use crate::wire::kafka::configs::{ConfigAlteration, ResourceChange};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::{configs, duplicates};

pub(super) const API: Api = Api {
    key: 44,
    versions: 0..=1,
    flexible_from: Some(1),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

request! {
    struct IncrementalAlterConfigsRequest {
        resources: Vec<ResourceRequest>,
        validate_only: bool,
    }

    struct ResourceRequest {
        resource_type: i8,
        resource_name: String,
        configs: Vec<Config>,
    }

    struct Config {
        name: String,
        config_operation: i8,
        value: Option<String>,
    }
}

response! {
    struct IncrementalAlterConfigsResponse<'a> {
        throttle_time_ms: i32,
        responses: Streamed<ResourceResponse<'a>>,
    }

    struct ResourceResponse<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        resource_type: i8,
        resource_name: &'a str,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: IncrementalAlterConfigsRequest = exchange.request.read()?;
    changes::unless_validating(exchange, request.validate_only);
    exchange.response.write(&IncrementalAlterConfigsResponse {
        responses: Streamed::new(request.resources.len()),
        ..Default::default()
    });
    let occurrences = duplicates::find(&request.resources, |it| (it.resource_type, &it.resource_name));
    for (resource, occurrence) in request.resources.into_iter().zip(occurrences) {
        let ResourceRequest { resource_type, resource_name, configs } = resource;
        exchange.next_entry().await;
        let mut alterations = Vec::new();
        for config in configs {
            alterations.push(ConfigAlteration {
                name: config.name,
                operation: config.config_operation,
                value: config.value,
            });
        }
        let change =
            ResourceChange { resource_type, name: &resource_name, occurrence, alterations, replaces_all: false };
        let altered = configs::alter(exchange, change, request.validate_only).await;
        exchange.response.write(&ResourceResponse {
            error_code: altered.error_code(),
            error_message: altered.error_message(),
            resource_type,
            resource_name: &resource_name,
        });
    }
    Some(())
}
