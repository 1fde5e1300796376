//! ListTransactions lists the transactional ids that the user may see.

use crate::api::{TransactionPage, TransactionState, TransactionView, command};
use crate::ordered::OrderedSet;
use crate::wire::kafka::prelude::*;
use crate::wire::kafka::transactions::{STATE_NAMES, coordinate, state_name};
use alloc::sync::Arc;

pub(super) const API: Api =
    Api { key: 66, versions: 0..=1, flexible_from: Some(0), handle: |exchange| Box::pin(handle(exchange)) };

request! {
    /// A filter that is empty or negative lets all ids pass.
    struct ListTransactionsRequest {
        state_filters: Vec<String>,
        producer_id_filters: Vec<i64>,
        duration_filter: i64 [1..] = -1,
    }
}

response! {
    struct ListTransactionsResponse<'a> {
        throttle_time_ms: i32,
        error_code: i16,
        unknown_state_filters: &'a [&'a str],
        transaction_states: Streamed<Transaction<'a>>,
    }

    struct Transaction<'a> {
        transactional_id: &'a str,
        producer_id: i64,
        transaction_state: &'a str,
    }
}

async fn handle(exchange: &mut Exchange) -> Option<()> {
    let request: ListTransactionsRequest = exchange.request.read()?;
    let filter = Filter {
        states: OrderedSet::from_iter(request.state_filters),
        producers: OrderedSet::from_iter(request.producer_id_filters),
        older_than_ms: request.duration_filter.try_into().ok(),
    };
    let listed = list(exchange, &filter).await;
    let entries = listed.as_deref().unwrap_or_default();
    let unknown = Vec::from_iter(filter.states.iter().map(String::as_str).filter(|name| !STATE_NAMES.contains(name)));
    exchange.response.write(&ListTransactionsResponse {
        error_code: listed.error_code(),
        unknown_state_filters: &unknown,
        transaction_states: Streamed::new(entries.len()),
        ..Default::default()
    });
    for entry in entries {
        exchange.next_entry().await;
        exchange.response.write(&Transaction {
            transactional_id: &entry.id,
            producer_id: entry.producer_id,
            transaction_state: state_name(entry.state),
        });
    }
    Some(())
}

struct Filter {
    states: OrderedSet<String>,
    producers: OrderedSet<i64>,
    older_than_ms: Option<u64>,
}

impl Filter {
    /// As in Kafka, an id without any transaction counts as very old.
    fn accepts(&self, view: &TransactionView) -> bool {
        (self.states.is_empty() || self.states.contains(state_name(view.state)))
            && (self.producers.is_empty() || self.producers.contains(&view.producer.id))
            && self.older_than_ms.is_none_or(|ms| view.began_ms.is_none() || view.age_ms > ms)
    }
}

struct MatchingTransaction {
    id: Arc<str>,
    producer_id: i64,
    state: TransactionState,
}

async fn list(exchange: &mut Exchange, filter: &Filter) -> KafkaResult<Vec<MatchingTransaction>> {
    let only_open = filter.states.len() == 1 && filter.states.contains(state_name(TransactionState::Open));
    let (mut entries, mut after) = (Vec::new(), None);
    loop {
        let command = command::ListTransactions { only_open, with_blockers: false, after };
        let TransactionPage { page, next } = coordinate(exchange, command).await?;
        for view in page.into_iter().filter(|view| filter.accepts(view)) {
            exchange.kept_bytes += 2 * size_of::<MatchingTransaction>() + view.id.len();
            entries.push(MatchingTransaction { id: view.id, producer_id: view.producer.id, state: view.state });
        }
        if next.is_none() {
            return Ok(entries);
        }
        after = next;
    }
}
