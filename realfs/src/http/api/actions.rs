//! The actions that both `/v1` and the page's `/api` offer. Each takes its connection and sends its requests here.
//!
//! Nothing here knows JSON. A route reads its own form of the arguments, and words the result and the errors.

use super::pool::{Pool, PooledConnection};
use super::position::Targets;
use super::scope::Scope;
use crate::http::access::Access;
use crate::http::answer::Refusal;
use crate::http::caller::Caller;
use plimsoll_client::{Error, Failed, Level, Outcome, Partition, Position, SeekTo};

/// Acts on behalf of one caller.
#[derive(Clone, Copy)]
pub(in crate::http) struct Actions<'a> {
    pub(crate) access: &'a Access,
    pub(crate) pool: &'a Pool,
    pub(crate) caller: &'a Caller,
}

/// A publish that the broker has stored.
pub(in crate::http) struct Stored {
    pub(crate) position: Position,
    pub(crate) level: Level,
    pub(crate) is_duplicate: bool,
}

/// Where a group is after a seek.
pub(in crate::http) struct Moved {
    /// In the first partition.
    pub(crate) committed: u64,
    /// In each partition. Empty for [`Scope::OneLog`].
    pub(crate) positions: Vec<Position>,
}

/// What to do with failed jobs.
#[derive(Clone, Copy)]
pub(in crate::http) enum Settlement {
    Retry,
    Discard,
}

impl Actions<'_> {
    /// A connection to the broker. It returns to the pool when it is dropped.
    pub(crate) async fn client(self, scope: Scope) -> Result<PooledConnection, Refusal> {
        self.pool.lend(self.access, self.caller, scope == Scope::Topic).await
    }

    pub(super) async fn consumer(self, scope: Scope, name: &str) -> Result<PooledConnection, Refusal> {
        let mut client = self.client(scope).await?;
        client.consume_as(name).await.map_err(|error| Refusal::of(&error).in_field("consumer"))?;
        Ok(client)
    }

    /// For a route that refuses a wrong password before it checks its arguments.
    pub(crate) async fn sign_in(self) -> Result<(), Refusal> {
        self.client(Scope::Topic).await.map(drop)
    }

    /// Sends an encoded publish. `refusal` words an error of the broker.
    pub(crate) async fn publish(
        self,
        level: Level,
        request: Vec<u8>,
        refusal: impl FnOnce(&Error) -> Refusal,
    ) -> Result<Stored, Refusal> {
        let mut client = self.client(Scope::Topic).await?;
        client.publish_encoded(level, &request).await?;
        drop(request);
        match client.recv_reply().await.expect("one publish is in flight") {
            Outcome::Stored { offset, level } => Ok(Stored {
                position: Position::new(client.last_partition().unwrap_or(0), offset),
                level,
                is_duplicate: client.was_duplicate() == Some(true),
            }),
            Outcome::Refused(error) => Err(refusal(&Error::Broker(error))),
            Outcome::Unknown => Err(Refusal::unknown()),
        }
    }

    /// For each log of a topic, the offset of the first message that was accepted at this time or later.
    pub(crate) async fn find_time(self, topic: &str, time_ms: i64) -> Result<Vec<(Partition, u64)>, Refusal> {
        let (mut client, mut found) = (self.client(Scope::OneLog).await?, Vec::new());
        for log in client.partition_list(topic).await? {
            let offset = client.find_time(Some(&log.name), time_ms).await?;
            found.push((log, offset));
        }
        Ok(found)
    }

    /// The reply to CREATE does not tell whether the topic is new.
    pub(crate) async fn has_topic(self, topic: &str) -> Result<bool, Refusal> {
        Ok(self.client(Scope::Topic).await?.settings(Some(topic)).await.is_ok())
    }

    pub(crate) async fn create_topic(self, topic: &str, settings: &[(&str, String)]) -> Result<(), Refusal> {
        self.client(Scope::Topic).await?.create_with(topic, settings).await?;
        Ok(())
    }

    pub(crate) async fn alter_topic(
        self,
        topic: &str,
        settings: &[(&str, String)],
        is_forced: bool,
    ) -> Result<(), Refusal> {
        let mut client = self.client(Scope::Topic).await?;
        match is_forced {
            true => client.force_alter(topic, settings).await?,
            false => client.alter(topic, settings).await?,
        }
        Ok(())
    }

    /// Deletes a group or a work queue, or without one the topic.
    pub(crate) async fn delete(self, scope: Scope, topic: &str, group: Option<&str>) -> Result<(), Refusal> {
        Ok(self.client(scope).await?.delete(topic, group).await?)
    }

    pub(crate) async fn set_paused(self, topic: &str, group: &str, is_paused: bool) -> Result<(), Refusal> {
        Ok(self.client(Scope::Topic).await?.pause(Some(topic), group, is_paused).await?)
    }

    /// Moves a group. If a consumer holds it, that takes its name.
    pub(crate) async fn seek(
        self,
        scope: Scope,
        consumer: Option<&str>,
        topic: &str,
        group: &str,
        to: SeekTo,
    ) -> Result<Moved, Refusal> {
        let mut client = match consumer {
            Some(name) => self.consumer(scope, name).await?,
            None => self.client(scope).await?,
        };
        if scope == Scope::OneLog {
            return Ok(Moved { committed: client.seek(Some(topic), group, to).await?, positions: Vec::new() });
        }
        let positions = client.seek_all(Some(topic), group, to).await?;
        Ok(Moved { committed: positions.first().map_or(0, |position| position.offset), positions })
    }

    /// Adds a work queue to the partitions that lack it. Returns how many have it then.
    pub(crate) async fn extend_queue(self, topic: &str, queue: &str, from: SeekTo) -> Result<usize, Refusal> {
        Ok(self.client(Scope::Topic).await?.extend_queue(Some(topic), queue, from).await?.len())
    }

    /// Returns how many of the jobs were still waiting.
    pub(crate) async fn cancel(self, scope: Scope, topic: &str, queue: &str, jobs: &Targets) -> Result<u64, Refusal> {
        let mut client = self.client(scope).await?;
        Ok(match jobs {
            Targets::Offsets(offsets) => client.cancel(Some(topic), queue, offsets).await?,
            Targets::Positions(jobs) => client.cancel_jobs(Some(topic), queue, jobs).await?,
        })
    }

    /// Returns the number of letters that it has dealt with. Offsets in `only` are those of the log `<topic>.dead`.
    pub(crate) async fn settle_failed(
        self,
        settlement: Settlement,
        scope: Scope,
        topic: &str,
        which: &Failed<'_>,
        only: Option<&Targets>,
    ) -> Result<u64, Refusal> {
        use Settlement::{Discard, Retry};
        let (mut client, topic) = (self.client(scope).await?, Some(topic));
        Ok(match (settlement, only) {
            (Retry, None) => client.retry(topic, which, None).await?,
            (Retry, Some(Targets::Positions(jobs))) => client.retry_jobs(topic, which, jobs).await?,
            (Retry, Some(Targets::Offsets(letters))) => client.retry_in_own_log(topic, which, letters).await?,
            (Discard, None) => client.discard(topic, which, None).await?,
            (Discard, Some(Targets::Positions(jobs))) => client.discard_jobs(topic, which, jobs).await?,
            (Discard, Some(Targets::Offsets(letters))) => client.discard_in_own_log(topic, which, letters).await?,
        })
    }

    /// Returns whether such a transaction was open.
    pub(crate) async fn abort_kafka_transaction(self, id: &str, serial: Option<u64>) -> Result<bool, Refusal> {
        Ok(self.client(Scope::Topic).await?.abort_kafka_transaction(id, serial).await?)
    }
}
