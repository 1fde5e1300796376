//! Lists and aborts Kafka's open transactions for the clients of other protocols. Each command is a
//! [script](super::script).

use super::kafka_groups::{LIST_BYTES_MAX, run_command};
use super::script::{Client, Script, ScriptOrder};
use crate::api::{TransactionPage, TransactionState, TransactionView, command};
use crate::budget::meter;
use crate::error::{Code, KafkaError, RequestError};
use alloc::sync::Arc;
use alloc::vec::Vec;

/// Transactional ids are not escaped.
pub(crate) enum TransactionRequest {
    List { id: Option<Arc<str>> },
    Abort { id: Arc<str>, serial: Option<u64> },
}

/// A reply, or a part of one.
pub(crate) enum TransactionsResponse {
    Transaction(TransactionView),
    /// Ends a list of so many transactions.
    End(u64),
    Aborted {
        was_open: bool,
    },
    Refused(RequestError),
}

/// Appends a response in the form of a protocol.
type EncodeResponse = dyn Fn(&mut Vec<u8>, &TransactionsResponse);

impl TransactionRequest {
    pub(crate) fn script(self, encode: impl Fn(&mut Vec<u8>, &TransactionsResponse) + 'static) -> Script {
        Script::new(ScriptOrder::Alone, async move |client| {
            let mut out = Vec::new();
            let result = match self {
                TransactionRequest::List { id: None } => list(&client, &mut out, &encode).await,
                TransactionRequest::List { id: Some(id) } => list_one(&client, id, &mut out, &encode).await,
                TransactionRequest::Abort { id, serial } => abort(&client, id, serial).await,
            };
            // An abort waits for the copies by itself. Its repetition finds nothing to abort.
            if matches!(result, Ok(TransactionsResponse::Aborted { was_open: false })) {
                client.tells_of_change(&result);
            }
            if result.is_err() {
                out = Vec::new();
            }
            encode(&mut out, &result.unwrap_or_else(TransactionsResponse::Refused));
            out
        })
    }
}

/// `None`: the id has no transaction that could hold readers back.
pub(crate) fn state_name(state: TransactionState) -> Option<&'static str> {
    match state {
        TransactionState::Open => Some("open"),
        TransactionState::Committing => Some("committing"),
        TransactionState::Aborting => Some("aborting"),
        TransactionState::Empty | TransactionState::Committed | TransactionState::Aborted => None,
    }
}

async fn list(
    client: &Client,
    out: &mut Vec<u8>,
    encode: &EncodeResponse,
) -> Result<TransactionsResponse, RequestError> {
    let (mut after, mut count) = (None, 0);
    loop {
        let command = command::ListTransactions { only_open: true, with_blockers: true, after };
        let TransactionPage { page, next } = run_command(client, command).await?;
        for view in page {
            if out.len() > LIST_BYTES_MAX {
                let message = "the list of Kafka's open transactions is too long; name a transactional id";
                return Err(RequestError::new(Code::TooLarge, message));
            }
            client.pause(meter::REQUEST + view.partitions.len() as u64 * meter::ENTRY).await;
            encode(out, &TransactionsResponse::Transaction(view));
            client.set_memory_usage(out.capacity());
            count += 1;
        }
        if next.is_none() {
            return Ok(TransactionsResponse::End(count));
        }
        after = next;
    }
}

async fn list_one(
    client: &Client,
    id: Arc<str>,
    out: &mut Vec<u8>,
    encode: &EncodeResponse,
) -> Result<TransactionsResponse, RequestError> {
    match run_command(client, command::DescribeTransaction { id }).await {
        Err(error) if error.for_kafka().is_none() => Err(error),
        Ok(view) if state_name(view.state).is_some() => {
            encode(out, &TransactionsResponse::Transaction(view));
            Ok(TransactionsResponse::End(1))
        }
        _ => Ok(TransactionsResponse::End(0)),
    }
}

async fn abort(client: &Client, id: Arc<str>, serial: Option<u64>) -> Result<TransactionsResponse, RequestError> {
    match run_command(client, command::AbortTransaction { id, serial }).await {
        Err(error) if error.for_kafka() == Some(KafkaError::NotReplicated) => {
            let message =
                "too few copies have the end of this transaction, so a takeover could reopen it; bring one back";
            Err(RequestError::new(Code::NoCopies, message))
        }
        Err(error) if error.for_kafka().is_some() => Ok(TransactionsResponse::Aborted { was_open: false }),
        Err(error) => Err(error),
        Ok(()) => Ok(TransactionsResponse::Aborted { was_open: true }),
    }
}
