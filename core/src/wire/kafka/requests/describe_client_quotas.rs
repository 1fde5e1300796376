//! DescribeClientQuotas lists none, because there are none.

use crate::acl::AclOperation;
use crate::format::kafka_fields::Float64;
use crate::wire::kafka::authorized::check_cluster;
use crate::wire::kafka::prelude::*;

pub(super) const API: Api =
    Api { key: 48, versions: 0..=1, flexible_from: Some(1), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    struct DescribeClientQuotasRequest {
        components: Vec<Component>,
        strict: bool,
    }

    struct Component {
        entity_type: String,
        match_type: i8,
        _match: Option<String>,
    }
}

response! {
    struct DescribeClientQuotasResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        error_message: Option<&'a str>,
        entries: &'a [Entry<'a>],
    }

    struct Entry<'a> {
        entity: &'a [Entity<'a>],
        values: &'a [Quota<'a>],
    }

    struct Entity<'a> {
        entity_type: &'a str,
        entity_name: Option<&'a str>,
    }

    struct Quota<'a> {
        key: &'a str,
        value: Float64,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let _: DescribeClientQuotasRequest = exchange.request.read()?;
    let error_code = check_cluster(exchange, AclOperation::DescribeConfigs).await.error_code();
    exchange.response.write(&DescribeClientQuotasResponse { error_code, ..Default::default() });
    Some(())
}
