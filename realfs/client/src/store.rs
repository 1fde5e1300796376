//! Publishing where `Ok` means stored, at the level that was asked for.

use crate::client::requests;
use crate::error::{Code, Error};
use crate::level::Level;
use crate::position::Position;
use crate::publish::Outcome;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Nulls, Publication, encode_publish, encode_publish_batch, encode_publish_with_nulls};
use std::time::Instant;

/// The broker has a message, at least at the level that was asked for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Receipt {
    /// Its partition. `None` unless [`Client::has_partitions`](crate::Client::has_partitions).
    pub partition: Option<u32>,
    /// Its offset. Of a batch: the offset of the first message.
    pub offset: u64,
    /// How safe it is.
    pub level: Level,
    /// Whether the topic already had a message with this id, perhaps from an attempt whose reply was lost. The receipt then describes that
    /// message. `None`: the broker is too old to tell.
    pub duplicate: Option<bool>,
}

impl Receipt {
    /// The name of the job, as `cancel_jobs` takes it. `None` if [`Receipt::partition`] is unknown.
    pub fn position(&self) -> Option<Position> {
        Some(Position::new(self.partition?, self.offset))
    }
}

requests! {
    /// Publishes a message, and succeeds only if it has reached `level`. Unlike with `publish`, `?` overlooks nothing: a refusal is
    /// [`Error::Broker`], a lower level is [`Error::BelowLevel`], and an unknown outcome is an error that [`Error::is_indeterminate`].
    ///
    /// A message with an id is repeated after a lost reply: at least once, and for up to
    /// [`Options::reconnect_for`](crate::Options::reconnect_for).
    fn store(topic: Option<&str>, level: Level, message: &Publication<'_>) -> Receipt {
        store(level, message.id.is_some(), |out| encode_publish(out, topic, level, message))
    }

    /// As `store`, for a message with null parts.
    fn store_with_nulls(topic: Option<&str>, level: Level, message: &Publication<'_>, nulls: &Nulls) -> Receipt {
        store(level, message.id.is_some(), |out| encode_publish_with_nulls(out, topic, level, message, nulls))
    }

    /// As `store`, for a batch (see `publish_batch`).
    fn store_batch(topic: Option<&str>, level: Level, id: Option<(u64, u32)>, messages: &[Publication<'_>]) -> Receipt {
        store(level, id.is_some(), |out| encode_publish_batch(out, topic, level, id, messages))
    }
}

impl<T: Transport> Session<T> {
    pub(crate) async fn store(
        &mut self,
        level: Level,
        has_id: bool,
        encode: impl Fn(&mut Vec<u8>) -> Result<(), Error>,
    ) -> Result<Receipt, Error> {
        let loss = match self.try_store(level, has_id, &encode).await {
            Err(loss) if has_id && loss.is_indeterminate() => loss,
            result => return result,
        };
        let deadline = Instant::now() + self.options.reconnect_for;
        loop {
            match self.try_store(level, has_id, &encode).await {
                stored @ (Ok(_) | Err(Error::BelowLevel { .. })) => return stored,
                Err(error) if error.is_indeterminate() && Instant::now() < deadline => {}
                // Even if the repetition was refused, the first attempt may have stored the message.
                Err(_) => return Err(loss),
            }
        }
    }

    async fn try_store(
        &mut self,
        asked: Level,
        has_id: bool,
        encode: &impl Fn(&mut Vec<u8>) -> Result<(), Error>,
    ) -> Result<Receipt, Error> {
        let deadline = self.start_deadline();
        loop {
            let outcome = self.publish_and_wait(asked, has_id, encode).await?;
            let result = self.receipt(asked, outcome);
            if !self.is_starting(&result, deadline).await {
                return result;
            }
        }
    }

    fn receipt(&self, asked: Level, outcome: Outcome) -> Result<Receipt, Error> {
        match outcome {
            Outcome::Stored { offset, level } if level < asked.least() => {
                Err(Error::BelowLevel { offset, asked, level })
            }
            Outcome::Stored { offset, level } => Ok(Receipt {
                partition: self.publishes.partition,
                offset,
                level,
                duplicate: self.publishes.was_duplicate,
            }),
            Outcome::Refused(error) if error.known() == Some(Code::Halted) => {
                Err(Error::Disconnected { address: self.current_address().to_owned(), detail: error.to_string() })
            }
            Outcome::Refused(error) => Err(Error::Broker(error)),
            Outcome::Unknown => Err(self.loss.clone().expect("the outcome is unknown because a connection was lost")),
        }
    }
}
