//! Reading by offset across a failover. On a new connection the client first compares what it has read with what this broker has.

use crate::error::{Code, Error};
use crate::history::Fingerprint;
use crate::place::SeekTo;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Delivered, Word, first_number};

/// What a broker has at an offset.
enum Found {
    Message(Fingerprint),
    Removed,
    /// Its log ends before, or has a marker or an aborted record there.
    Nothing,
    /// A message that consumers don't get yet (`visible=replicated`).
    Invisible,
}

impl<T: Transport> Session<T> {
    pub(crate) async fn read(
        &mut self,
        topic: Option<&str>,
        offset: u64,
        max: u64,
        wait_ms: Option<u64>,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        if !self.fails_over {
            return self.read_unchecked(topic, offset, max, wait_ms, meta).await;
        }
        self.drop_if_closed();
        self.connected().await?;
        let connection = self.connections;
        let history = self.history(topic);
        history.rewind(offset);
        if history.read.is_empty() {
            // A reader that waits at the end has read nothing yet, and still relies on what is before it.
            if offset > 0 {
                match self.look_up(topic, offset - 1, None).await {
                    Ok(Found::Message(before)) => self.history(topic).read.push(before),
                    Ok(_) | Err(Error::Broker(_)) => {}
                    Err(error) => return Err(error),
                }
            }
        } else if history.connection != connection && !self.compare(topic, wait_ms).await? {
            return Ok(Batch::EMPTY);
        }
        self.history(topic).connection = connection;
        // Equal values are common, so the time is needed to tell messages apart.
        self.read_unchecked(topic, offset, max, wait_ms, true).await?;
        Ok(self.remember_reply(topic))
    }

    /// Goes back through the history to the newest message that this broker has too. `false`: it does not show them yet.
    async fn compare(&mut self, topic: Option<&str>, wait_ms: Option<u64>) -> Result<bool, Error> {
        let (mut shared, mut oldest_missing) = (None, None);
        for read in self.history(topic).read.clone().into_iter().rev() {
            match self.look_up(topic, read.offset, wait_ms).await? {
                Found::Message(found) if found == read => {
                    shared = Some(read);
                    break;
                }
                Found::Message(_) | Found::Nothing => oldest_missing = Some(read),
                Found::Removed => {}
                Found::Invisible => return Ok(false),
            }
        }
        let resume = match (oldest_missing, shared) {
            (None, _) => return Ok(true),
            (Some(_), Some(shared)) => shared.offset + 1,
            // The logs part before the first message that was read. What the new broker has accepted is younger than that one.
            (Some(missing), None) => {
                let place = [Word::Place(SeekTo::TimeMs(missing.time_ms))];
                self.ask("FIND", topic, &place, "FOUND ", first_number).await?.min(missing.offset)
            }
        };
        // The history stays, so a caller that ignores the error gets it again.
        Err(Error::Diverged { address: self.current_address().to_owned(), resume })
    }

    async fn look_up(&mut self, topic: Option<&str>, offset: u64, wait_ms: Option<u64>) -> Result<Found, Error> {
        // The reply is empty both at the end of the log and for an invisible message. Only the next offset tells which it is.
        for (at, wait_ms) in [(offset, None), (offset + 1, None), (offset, wait_ms)] {
            match self.read_unchecked(topic, at, 1, wait_ms, true).await.map(|batch| batch.iter().next()) {
                Ok(Some(Delivered::Message(message))) if message.offset == offset => {
                    return Ok(Found::Message(Fingerprint::of(&message)));
                }
                Ok(Some(Delivered::Gap { first, .. })) if at == offset && first <= offset => return Ok(Found::Removed),
                Ok(Some(_)) if at == offset => return Ok(Found::Nothing),
                Ok(_) => {}
                Err(error) if error.is(Code::OutOfRange) => return Ok(Found::Nothing),
                Err(error) => return Err(error),
            }
        }
        Ok(Found::Invisible)
    }

    pub(crate) async fn read_unchecked(
        &mut self,
        topic: Option<&str>,
        offset: u64,
        max: u64,
        wait_ms: Option<u64>,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        let words: Vec<_> =
            [offset, max].into_iter().chain(wait_ms).map(Word::Number).chain([Word::Meta(meta)]).collect();
        self.messages("READ", topic, &words, wait_ms.unwrap_or(0)).await
    }
}
