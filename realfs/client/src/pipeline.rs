//! Sends publishes without waiting, and matches the replies to them.

use crate::backoff::Backoff;
use crate::connection::OUTBOX_BYTES;
use crate::error::Error;
use crate::level::Level;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Receipt, Word, parse_level, publish_reply};
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

impl<T: Transport> Session<T> {
    /// Never yields once the publish is in the outbox. Otherwise a cancelled call would leave a reply that the caller takes for the next one's.
    pub(crate) async fn publish_nowait(
        &mut self,
        level: Level,
        encode: impl FnOnce(&mut Vec<u8>) -> Result<(), Error>,
    ) -> Result<(), Error> {
        self.drop_if_closed();
        if self.connected().await?.outbox.len() >= OUTBOX_BYTES {
            self.flush().await;
        }
        let outbox = &mut self.connection.as_mut().expect("it has just connected").outbox;
        encode(outbox)?;
        self.publishes.sent.push_back(level);
        if outbox.len() >= OUTBOX_BYTES {
            let mut flush = pin!(self.flush());
            let _ = poll_fn(|context| Poll::Ready(flush.as_mut().poll(context))).await;
        }
        Ok(())
    }

    pub(crate) async fn recv_reply(&mut self) -> Option<Result<Receipt, Error>> {
        let result = match self.publishes.sent.front().copied() {
            _ if self.publishes.unknown > 0 => Err(self.unknown_outcome()),
            Some(level) => self.receive_line(|line| publish_reply(line, level)).await,
            None => return None,
        };
        if let Ok(receipt) = &result {
            self.publishes.record_stored(receipt.level);
            self.backoff = Backoff::default();
        }
        // If the connection was lost just now, all publishes in flight have become unknown, this one too.
        if self.publishes.unknown > 0 {
            self.publishes.unknown -= 1;
        } else {
            self.publishes.sent.pop_front();
        }
        if self.in_flight() == 0 {
            self.record_idle();
        }
        Some(result)
    }

    /// The error of a publish whose connection was lost before its reply came.
    fn unknown_outcome(&self) -> Error {
        match self.loss.clone().expect("a connection was lost") {
            loss if loss.is_indeterminate() => loss,
            loss => Error::Disconnected { address: self.current_address().to_owned(), detail: loss.to_string() },
        }
    }

    pub(crate) fn has_reply(&mut self) -> bool {
        let received =
            self.connection.as_ref().map_or(&[][..], |connection| &connection.inbox.unused()[connection.lent..]);
        self.publishes.unknown > 0 || received.contains(&b'\n')
    }

    pub(crate) async fn force(&mut self, level: Level) -> Result<Level, Error> {
        let reached =
            self.ask("FORCE", None, &[Word::Text(level.as_str())], "FORCED ", |rest| parse_level(rest, level)).await?;
        self.publishes.record_forced(level, reached)
    }
}
