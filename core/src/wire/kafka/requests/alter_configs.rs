//! AlterConfigs replaces the configs of topics and groups: those that it leaves out get their defaults.

use super::changes;
use crate::wire::kafka::configs::{ConfigAlteration, ResourceChange};
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::{configs, duplicates};

pub(super) const API: Api = Api {
    key: 33,
    versions: 0..=2,
    flexible_from: Some(2),
    handle: |exchange| Box::pin(changes::of_topics(exchange, handle)),
};

request! {
    struct AlterConfigsRequest {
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
        value: Option<String>,
    }
}

response! {
    struct AlterConfigsResponse<'a> {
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
    let request: AlterConfigsRequest = exchange.request.read()?;
    changes::unless_validating(exchange, request.validate_only);
    exchange
        .response
        .write(&AlterConfigsResponse { responses: Streamed::new(request.resources.len()), ..Default::default() });
    let occurrences = duplicates::find(&request.resources, |it| (it.resource_type, &it.resource_name));
    for (resource, occurrence) in request.resources.into_iter().zip(occurrences) {
        let ResourceRequest { resource_type, resource_name, configs } = resource;
        exchange.next_entry().await;
        let mut alterations = Vec::new();
        for config in configs {
            alterations.push(ConfigAlteration { name: config.name, operation: configs::SET, value: config.value });
        }
        let change =
            ResourceChange { resource_type, name: &resource_name, occurrence, alterations, replaces_all: true };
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
