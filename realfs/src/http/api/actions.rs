//! The actions that both `/v1` and the page's `/api` offer. Each takes its connection and sends its requests here.
//!
//! Nothing here knows JSON. A route reads its own form of the arguments, and words the result and the errors.

use super::pool::{Pool, PooledConnection};
use crate::http::access::Access;
use crate::http::answer::HttpError;
use crate::http::caller::Caller;
use crate::text::borrowed;
use plimsoll_client::{AsyncClient, Error, Failed, Features, Level, Partition, Position, Receipt, SeekTo};

/// Acts on behalf of one caller.
#[derive(Clone, Copy)]
pub(in crate::http) struct Actions<'a> {
    pub(crate) access: &'a Access,
    pub(crate) pool: &'a Pool,
    pub(crate) caller: &'a Caller,
}

/// What to do with failed jobs.
#[derive(Clone, Copy)]
pub(in crate::http) enum Settlement {
    Retry,
    Discard,
}

impl Settlement {
    /// Returns the number of letters that it has dealt with.
    pub(crate) async fn apply(
        self,
        client: &mut AsyncClient,
        topic: &str,
        which: &Failed<'_>,
        only: Option<&[Position]>,
    ) -> Result<u64, Error> {
        match self {
            Settlement::Retry => client.retry(topic, which, only).await,
            Settlement::Discard => client.discard(topic, which, only).await,
        }
    }
}

impl Actions<'_> {
    /// A connection to the broker. It returns to the pool when it is dropped.
    pub(crate) async fn client(self) -> Result<PooledConnection, HttpError> {
        self.pool.lend(self.access, self.caller, Features::All).await
    }

    /// A connection on which each name means one log, also `<topic>.dead`, for going through the logs of a topic.
    pub(crate) async fn log_client(self) -> Result<PooledConnection, HttpError> {
        self.pool.lend(self.access, self.caller, Features::SingleLogs).await
    }

    pub(super) async fn consumer(self, name: &str) -> Result<PooledConnection, HttpError> {
        let mut client = self.client().await?;
        client.consume_as(name).await.map_err(|error| HttpError::of(&error).in_field("consumer"))?;
        Ok(client)
    }

    /// For a route that refuses a wrong password before it checks its arguments.
    pub(crate) async fn sign_in(self) -> Result<(), HttpError> {
        self.client().await.map(drop)
    }

    /// Sends encoded publishes, and stops soon after one has failed. `refused` words the broker's error for the request
    /// with an index.
    pub(crate) async fn publish(
        self,
        level: Level,
        requests: Vec<Vec<u8>>,
        refused: impl Fn(usize, &Error) -> HttpError,
    ) -> Result<Vec<Receipt>, HttpError> {
        const IN_FLIGHT_MAX: usize = 256;
        let mut client = self.client().await?;
        let (mut requests, mut receipts) = (requests.into_iter(), Vec::new());
        while requests.len() > 0 {
            for request in requests.by_ref().take(IN_FLIGHT_MAX) {
                client.publish_encoded(level, &request).await?;
            }
            let mut failure = None;
            while let Some(reply) = client.recv_reply().await {
                match reply {
                    Ok(receipt) => receipts.push(receipt),
                    Err(_) if failure.is_some() => {}
                    Err(error @ Error::Broker(_)) => failure = Some(refused(receipts.len(), &error)),
                    Err(_) => failure = Some(HttpError::unknown()),
                }
            }
            failure.map_or(Ok(()), Err)?;
        }
        Ok(receipts)
    }

    /// For each log of a topic, the offset of the first message that was accepted at this time or later.
    pub(crate) async fn find_time(self, topic: &str, time_ms: i64) -> Result<Vec<(Partition, u64)>, HttpError> {
        let (mut client, mut found) = (self.log_client().await?, Vec::new());
        for log in client.partitions(topic).await? {
            let positions = client.find_time(&log.name, time_ms).await?;
            found.extend(positions.first().map(|position| (log, position.offset)));
        }
        Ok(found)
    }

    /// The reply to CREATE does not tell whether the topic is new.
    pub(crate) async fn has_topic(self, topic: &str) -> Result<bool, HttpError> {
        Ok(self.client().await?.settings(topic).await.is_ok())
    }

    pub(crate) async fn create_topic(self, topic: &str, settings: &[(&str, String)]) -> Result<(), HttpError> {
        self.client().await?.create(topic, &borrowed(settings)).await?;
        Ok(())
    }

    pub(crate) async fn alter_topic(
        self,
        topic: &str,
        settings: &[(&str, String)],
        is_forced: bool,
    ) -> Result<(), HttpError> {
        Ok(self.client().await?.alter(topic, &borrowed(settings), is_forced).await?)
    }

    pub(crate) async fn set_paused(self, topic: &str, group: &str, is_paused: bool) -> Result<(), HttpError> {
        let mut client = self.client().await?;
        let changed = if is_paused { client.pause(topic, group).await } else { client.resume(topic, group).await };
        Ok(changed?)
    }

    /// Adds a work queue to the partitions that lack it. Returns how many have it then.
    pub(crate) async fn extend_queue(self, topic: &str, queue: &str, from: SeekTo) -> Result<usize, HttpError> {
        Ok(self.client().await?.extend_queue(topic, queue, from).await?.len())
    }

    /// Returns whether such a transaction was open.
    pub(crate) async fn abort_kafka_transaction(self, id: &str, serial: Option<u64>) -> Result<bool, HttpError> {
        Ok(self.client().await?.abort_kafka_transaction(id, serial).await?)
    }
}
