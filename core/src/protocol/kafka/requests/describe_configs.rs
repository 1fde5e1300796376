//! DescribeConfigs reads the configs of topics, and a few of the broker.

use crate::protocol::kafka::configs;
use crate::protocol::kafka::configs::Described;
use crate::protocol::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 32, versions: 1..=4, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeConfigsRequest {
        resources: Vec<ResourceRequest>,
        include_synonyms: bool,
        include_documentation: bool [3..],
    }

    struct ResourceRequest {
        resource_type: i8,
        resource_name: String,
        /// Null or empty means all.
        configuration_keys: Vec<String>,
    }
}

response! {
    struct DescribeConfigsResponse<'a> {
        throttle_time_ms: i32,
        results: Streamed<ResourceResponse<'a>>,
    }

    struct ResourceResponse<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        resource_type: i8,
        resource_name: &'a str,
        configs: Streamed<Config<'a>>,
    }

    struct Config<'a> {
        name: &'a str,
        value: Option<&'a str>,
        read_only: bool,
        config_source: i8,
        is_sensitive: bool,
        synonyms: &'a [Synonym<'a>],
        config_type: i8 [3..],
        documentation: Option<&'a str> [3..],
    }

    struct Synonym<'a> {
        name: &'a str,
        value: Option<&'a str>,
        source: i8,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeConfigsRequest = exchange.request.read()?;
    exchange
        .response
        .write(&DescribeConfigsResponse { results: Streamed::new(request.resources.len()), ..Default::default() });
    for ResourceRequest { resource_type, resource_name, configuration_keys: keys } in request.resources {
        exchange.next_entry().await;
        let described = match resource_type {
            configs::TOPIC => configs::of_topic(exchange, &resource_name).await,
            // Tools look for these before they offer to do something.
            configs::BROKER => Ok(Vec::from([
                configs::fixed("default.replication.factor", "1"),
                configs::fixed("delete.topic.enable", "true"),
            ])),
            _ => Err(configs::only_topics()),
        };
        let configs: Vec<&Described> =
            described.iter().flatten().filter(|it| keys.is_empty() || keys.iter().any(|key| key == it.name)).collect();
        exchange.response.write(&ResourceResponse {
            error_code: described.error_code(),
            error_message: described.error_message(),
            resource_type,
            resource_name: &resource_name,
            configs: Streamed::new(configs.len()),
        });
        for config in configs {
            let (name, value) = (config.name, Some(&config.value[..]));
            exchange.response.write(&Config {
                name,
                value,
                read_only: config.is_read_only,
                config_source: config.source,
                synonyms: &[Synonym { name, value, source: config.source }],
                ..Default::default()
            });
        }
    }
    Some(())
}
