//! Sends a transaction (P21).

use crate::client::requests;
use crate::error::{Code, Error};
use crate::level::Level;
use crate::position::Position;
use crate::session::Session;
use crate::transaction::Transaction;
use crate::transport::Transport;
use crate::wire::{Fields, expect_reply, parse_level, parse_number, parse_partition, words};
use std::time::Instant;

/// The broker has done all parts of a transaction.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Committed {
    /// How safe it is.
    pub level: Level,
    /// For each part: the offset of a publish, the committed offset after an `ack`, the number of messages of a `confirm`. Empty for
    /// a duplicate.
    pub results: Vec<u64>,
    /// The partition of each result.
    pub partitions: Vec<u32>,
    /// Its id was known, perhaps from an attempt whose reply was lost. No part was done again.
    pub duplicate: bool,
}

impl Committed {
    /// Where the publish with this index among the parts is stored. `None` for a duplicate.
    pub fn position(&self, part_index: usize) -> Option<Position> {
        Some(Position::new(*self.partitions.get(part_index)?, *self.results.get(part_index)?))
    }
}

requests! {
    /// Carries out a transaction, and succeeds only if it has reached `level`. A transaction is always at least [`Level::Durable`].
    /// `force` does not raise its level later.
    ///
    /// After [`Error::Broker`] nothing was done, and the sentence names the part.
    /// After an error that [`Error::is_indeterminate`], all parts were done or none.
    ///
    /// A transaction with an id is repeated after a lost reply, as in `publish`.
    fn commit(level: Level, transaction: &Transaction) -> Committed {
        commit(level.max(Level::Durable), transaction)
    }
}

impl<T: Transport> Session<T> {
    async fn commit(&mut self, level: Level, transaction: &Transaction) -> Result<Committed, Error> {
        let request = transaction.encode(level)?;
        let loss = match self.try_commit(level, transaction, &request).await {
            Err(loss) if transaction.has_id() && loss.is_indeterminate() => loss,
            result => return result,
        };
        let deadline = Instant::now() + self.options.reconnect_for;
        loop {
            match self.try_commit(level, transaction, &request).await {
                Ok(committed) => return Ok(committed),
                Err(error) if error.is_indeterminate() && Instant::now() < deadline => {}
                // Even if the repetition was refused, the first attempt may have been carried out.
                Err(_) => return Err(loss),
            }
        }
    }

    /// Never repeats the transaction on another connection.
    pub(crate) async fn try_commit(
        &mut self,
        requested: Level,
        transaction: &Transaction,
        request: &[u8],
    ) -> Result<Committed, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = self.exchange_transaction(requested, transaction, request).await;
            if self.is_starting(&reply, deadline).await {
                continue;
            }
            return match reply {
                Err(error) if error.is(Code::Halted) => {
                    Err(Error::Disconnected { address: self.current_address().to_owned(), detail: error.to_string() })
                }
                reply => reply,
            };
        }
    }

    async fn exchange_transaction(
        &mut self,
        requested: Level,
        transaction: &Transaction,
        request: &[u8],
    ) -> Result<Committed, Error> {
        self.check_none_in_flight()?;
        self.drop_if_closed();
        self.connected_for(transaction.settles).await?;
        self.send_now(request).await;
        let parse = |rest: &[u8]| committed(rest, requested, transaction.parts());
        self.receive_line(|line| expect_reply(line, "COMMITTED ", parse)).await
    }
}

fn committed(rest: &[u8], requested: Level, parts: usize) -> Option<Committed> {
    let level = parse_level(words(rest).next()?, requested)?;
    let duplicate = words(rest).any(|word| word == b"duplicate=yes");
    let numbers = words(rest).skip(1).filter(|word| !word.contains(&b'='));
    let results: Vec<u64> = numbers.map(parse_number).collect::<Option<_>>()?;
    let partitions = match Fields(rest).get("partitions").filter(|_| !duplicate) {
        Some(list) => list.split(|byte| *byte == b',').map(parse_partition).collect::<Option<_>>()?,
        None => vec![0; results.len()],
    };
    (duplicate || results.len() == parts).then_some(Committed { level, results, partitions, duplicate })
}
