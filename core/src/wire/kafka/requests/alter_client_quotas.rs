//! AlterClientQuotas refuses to set a quota, because none would be enforced. To remove one changes nothing.

use super::describe_client_quotas::Entity;
use crate::acl::AclOperation;
use crate::format::kafka_fields::Float64;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 49, versions: 0..=1, flexible_from: Some(1), handle: |exchange| Box::pin(handle(exchange)) };

const REFUSAL: &str = "Plimsoll has no quotas; clients take turns, and its settings limit connections and memory";

request! {
    struct AlterClientQuotasRequest {
        entries: Vec<EntryRequest>,
        validate_only: bool,
    }

    struct EntryRequest {
        entity: Vec<EntityRequest>,
        ops: Vec<Change>,
    }

    struct EntityRequest {
        entity_type: String,
        entity_name: Option<String>,
    }

    struct Change {
        key: String,
        value: Float64,
        remove: bool,
    }
}

response! {
    struct AlterClientQuotasResponse<'a> {
        throttle_time_ms: i32,
        entries: Streamed<EntryResponse<'a>>,
    }

    struct EntryResponse<'a> {
        error_code: i16,
        error_message: Option<&'a str>,
        entity: Streamed<Entity<'a>>,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: AlterClientQuotasRequest = exchange.request.read()?;
    let allowed = check_cluster(exchange, AclOperation::AlterConfigs).await;
    let entries = Streamed::new(request.entries.len());
    exchange.response.write(&AlterClientQuotasResponse { entries, ..Default::default() });
    for EntryRequest { entity, ops } in &request.entries {
        exchange.next_entry().await;
        let mut result = allowed.clone();
        if ops.iter().any(|change| !change.remove) {
            result = result.and(Err(Failure::new(INVALID_REQUEST, REFUSAL)));
        }
        exchange.response.write(&EntryResponse {
            error_code: result.error_code(),
            error_message: result.error_message(),
            entity: Streamed::new(entity.len()),
        });
        for EntityRequest { entity_type, entity_name } in entity {
            exchange.response.write(&Entity { entity_type, entity_name: entity_name.as_deref() });
        }
    }
    Some(())
}
