//! DescribeConfigs reads the configs of topics and groups, and the common ones of the broker.

use crate::acl::AclOperation;
use crate::api::{BrokerConfig, GroupConfig, GroupValues, command};
use crate::format::kafka_fields::FieldReader;
use crate::kafka_configs::{ConfigValues, DescribedConfig};
use crate::ordered::OrderedMap;
use crate::settings::Origin;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::{configs, group_configs};

pub(super) const API: Api =
    Api { key: 32, versions: 1..=4, flexible_from: Some(4), handle: |exchange| Box::pin(handle(exchange)) };

/// The types of configs.
const BOOLEAN: i8 = 1;
const STRING: i8 = 2;
const INT: i8 = 3;
const LONG: i8 = 5;
const DOUBLE: i8 = 6;
const LIST: i8 = 7;
/// Kafka's number for a value that was set for a group.
const SOURCE_GROUP: i8 = 8;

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

/// Whether it asks only for the configs of the broker that it is sent to.
pub(super) fn is_for_broker(mut request: FieldReader) -> bool {
    let request: Option<DescribeConfigsRequest> = request.read();
    request.is_none_or(|request| request.resources.iter().all(|it| it.resource_type == configs::BROKER))
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: DescribeConfigsRequest = exchange.request.read()?;
    exchange
        .response
        .write(&DescribeConfigsResponse { results: Streamed::new(request.resources.len()), ..Default::default() });
    for ResourceRequest { resource_type, resource_name, configuration_keys: keys } in request.resources {
        exchange.next_entry().await;
        let mut described = match resource_type {
            configs::TOPIC => {
                let all = configs::of_topic(exchange, &resource_name).await;
                all.map(|all| all.into_iter().map(of_topic).collect())
            }
            configs::GROUP => group_configs::own_values(exchange, &resource_name).await.map(of_group),
            configs::BROKER => {
                let allowed = check_cluster(exchange, AclOperation::DescribeConfigs).await;
                let all = allowed.and(exchange.command(command::DescribeBroker {}).await);
                all.map(|all| all.into_iter().map(of_broker).collect())
            }
            _ => Err(configs::unknown_resource()),
        };
        if let Ok(entries) = &mut described {
            entries.retain(|entry| keys.is_empty() || keys.iter().any(|key| key == entry.name));
        }
        exchange.response.write(&ResourceResponse {
            error_code: described.error_code(),
            error_message: described.error_message(),
            resource_type,
            resource_name: &resource_name,
            configs: Streamed::new(described.as_ref().map_or(0, Vec::len)),
        });
        for ResourceConfig { name, config_type, values } in described.unwrap_or_default() {
            let mut synonyms = Vec::new();
            for (value, origin) in &values {
                let is_set_for_group = resource_type == configs::GROUP && *origin == Origin::Topic;
                let source = if is_set_for_group { SOURCE_GROUP } else { configs::source(*origin) };
                synonyms.push(Synonym { name, value: Some(value), source });
            }
            exchange.response.write(&Config {
                name,
                value: synonyms[0].value,
                read_only: resource_type == configs::BROKER,
                config_source: synonyms[0].source,
                synonyms: if request.include_synonyms { &synonyms } else { &[] },
                config_type,
                ..Default::default()
            });
        }
    }
    Some(())
}

/// A config of any resource.
struct ResourceConfig {
    name: &'static str,
    config_type: i8,
    /// See [`DescribedConfig::values`].
    values: Vec<(String, Origin)>,
}

fn of_topic(config: DescribedConfig) -> ResourceConfig {
    ResourceConfig {
        name: config.definition.name,
        config_type: type_of(config.definition.values),
        values: config.values,
    }
}

fn type_of(values: ConfigValues) -> i8 {
    match values {
        ConfigValues::Boolean => BOOLEAN,
        ConfigValues::Word(_) | ConfigValues::Version => STRING,
        ConfigValues::Int { .. } | ConfigValues::GzipLevel => INT,
        ConfigValues::Long { .. } => LONG,
        ConfigValues::Ratio => DOUBLE,
        ConfigValues::Policies | ConfigValues::Replicas => LIST,
    }
}

fn of_group(mut own_values: OrderedMap<String, String>) -> Vec<ResourceConfig> {
    let mut entries = Vec::new();
    for config in GroupConfig::ALL {
        let config_type = match config.values {
            GroupValues::Int { .. } => INT,
            GroupValues::Boolean => BOOLEAN,
            GroupValues::Isolation | GroupValues::Start | GroupValues::Text => STRING,
        };
        let mut values = Vec::from_iter(own_values.remove(config.name).map(|value| (value, Origin::Topic)));
        values.push((config.default.into(), Origin::Default));
        entries.push(ResourceConfig { name: config.name, config_type, values });
    }
    entries
}

fn of_broker(BrokerConfig { name, values, value, origin }: BrokerConfig) -> ResourceConfig {
    ResourceConfig { name, config_type: type_of(values), values: Vec::from([(value, origin)]) }
}
