//! Publishes that wait for their reply.

use crate::client::requests;
use crate::error::{Code, Error};
use crate::level::Level;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Id, Publication, Receipt, encode_batch, encode_publish};
use std::time::Instant;

requests! {
    /// Publishes a message, and succeeds only if it has reached `level`. A refusal is [`Error::Broker`], and an unknown
    /// outcome is an error that [`Error::is_indeterminate`].
    ///
    /// A message with an id is repeated after a lost reply: at least once, and for up to
    /// [`Options::reconnect_for`](crate::Options::reconnect_for).
    fn publish(topic: &str, level: Level, message: &Publication<'_>) -> Receipt {
        publish(level, message.id.is_some(), |out| encode_publish(out, topic, level, message))
    }

    /// As `publish`, for messages of which the broker stores all or none, also in a crash. The id is that of the whole
    /// batch, so the messages have none. `hello` tells how many messages and bytes a batch may have.
    fn publish_batch(topic: &str, level: Level, id: Option<Id<'_>>, messages: &[Publication<'_>]) -> Receipt {
        publish(level, id.is_some(), |out| encode_batch(out, topic, level, id, messages))
    }
}

impl<T: Transport> Session<T> {
    async fn publish(
        &mut self,
        level: Level,
        has_id: bool,
        encode: impl Fn(&mut Vec<u8>) -> Result<(), Error>,
    ) -> Result<Receipt, Error> {
        let loss = match self.publish_once(level, &encode).await {
            Err(loss) if has_id && loss.is_indeterminate() => loss,
            result => return result,
        };
        let deadline = Instant::now() + self.options.reconnect_for;
        loop {
            match self.publish_once(level, &encode).await {
                Ok(receipt) => return Ok(receipt),
                Err(error) if error.is_indeterminate() && Instant::now() < deadline => {}
                // Even if the repetition was refused, the first attempt may have stored the message.
                Err(_) => return Err(loss),
            }
        }
    }

    /// Repeats the publish only while the broker is starting.
    async fn publish_once(
        &mut self,
        level: Level,
        encode: &impl Fn(&mut Vec<u8>) -> Result<(), Error>,
    ) -> Result<Receipt, Error> {
        let deadline = self.start_deadline();
        loop {
            self.check_none_in_flight()?;
            self.publish_nowait(level, encode).await?;
            self.is_asking = true;
            let result = match self.recv_reply().await.expect("one publish is in flight") {
                Err(error) if error.is(Code::Halted) => {
                    Err(Error::Disconnected { address: self.current_address().to_owned(), detail: error.to_string() })
                }
                result => result,
            };
            if !self.is_starting(&result, deadline).await {
                return result;
            }
        }
    }
}
