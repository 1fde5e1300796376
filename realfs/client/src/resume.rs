//! Reading by offset across a failover. On a new connection the client first compares what it has read with what this broker has.

use crate::error::{Code, Error};
use crate::history::Fingerprint;
use crate::place::SeekTo;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Delivered, Word};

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
        topic: &str,
        from: Position,
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        if !self.fails_over {
            return self.read_unchecked(topic, from, max, wait_ms, meta).await;
        }
        self.drop_if_closed();
        self.connected().await?;
        let connection = self.connections;
        let history = self.history(topic, from);
        history.rewind(from.offset);
        if history.read.is_empty() {
            // A reader that waits at the end has read nothing yet, and still relies on what is before it.
            if from.offset > 0 {
                match self.look_up(topic, from.with_offset(from.offset - 1), 0).await {
                    Ok(Found::Message(before)) => self.history(topic, from).read.push(before),
                    Ok(_) | Err(Error::Broker(_)) => {}
                    Err(error) => return Err(error),
                }
            }
        } else if history.connection != connection && !self.compare(topic, from, wait_ms).await? {
            return Ok(Batch::EMPTY);
        }
        self.history(topic, from).connection = connection;
        // Equal values are common, so the time is needed to tell messages apart.
        self.read_unchecked(topic, from, max, wait_ms, true).await?;
        Ok(self.remember_reply(topic, from))
    }

    /// Goes back through the history of the log with this position, to the newest message that this broker has too.
    /// `false`: it does not show them yet.
    async fn compare(&mut self, topic: &str, log: Position, wait_ms: u64) -> Result<bool, Error> {
        let (mut shared, mut oldest_missing) = (None, None);
        for read in self.history(topic, log).read.clone().into_iter().rev() {
            match self.look_up(topic, log.with_offset(read.offset), wait_ms).await? {
                Found::Message(found) if found == read => {
                    shared = Some(read);
                    break;
                }
                Found::Message(_) | Found::Nothing => oldest_missing = Some(read),
                Found::Removed => {}
                Found::Invisible => return Ok(false),
            }
        }
        let offset = match (oldest_missing, shared) {
            (None, _) => return Ok(true),
            (Some(_), Some(shared)) => shared.offset + 1,
            // The logs part before the first message that was read. What the new broker has accepted is younger than that one.
            (Some(missing), None) => {
                let found = self.ask_at_place("FIND", topic, None, SeekTo::TimeMs(missing.time_ms), "FOUND ").await?;
                let in_this_log = |found: &&Position| found.with_offset(0) == log.with_offset(0);
                // A bare offset is in the first log, or in the only one.
                found.iter().find(in_this_log).or(found.first()).map_or(0, |found| found.offset.min(missing.offset))
            }
        };
        // The history stays, so a caller that ignores the error gets it again.
        Err(Error::Diverged { address: self.current_address().to_owned(), resume: log.with_offset(offset) })
    }

    async fn look_up(&mut self, topic: &str, position: Position, wait_ms: u64) -> Result<Found, Error> {
        let offset = position.offset;
        // The reply is empty both at the end of the log and for an invisible message. Only the next offset tells which it is.
        for (at, wait_ms) in [(offset, 0), (offset + 1, 0), (offset, wait_ms)] {
            let read = self.read_unchecked(topic, position.with_offset(at), 1, wait_ms, true).await;
            match read.map(|batch| batch.iter().next()) {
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
        topic: &str,
        from: Position,
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        let words = [Word::Position(from), Word::Number(max), Word::Number(wait_ms), Word::Meta(meta)];
        self.messages("READ", Some(topic), &words, wait_ms).await
    }
}
