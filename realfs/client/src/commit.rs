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
    /// The partition of each result. Empty unless [`Client::has_partitions`](crate::Client::has_partitions).
    pub partitions: Vec<u32>,
    /// Its id was known, perhaps from an attempt whose reply was lost. No part was done again.
    pub duplicate: bool,
}

impl Committed {
    /// Where the publish with this index among the parts is stored. `None` for a duplicate, and if
    /// [`Committed::partitions`] is empty.
    pub fn position(&self, part_index: usize) -> Option<Position> {
        Some(Position::new(*self.partitions.get(part_index)?, *self.results.get(part_index)?))
    }
}

requests! {
    /// Carries out a transaction, and succeeds only if it has reached `level`. A transaction is always at least [`Level::Durable`].
    /// `force` does not raise its level later.
    ///
    /// After [`Error::Broker`] nothing was done, and the sentence names the part. A lower level is [`Error::CommittedBelowLevel`].
    /// After an error that [`Error::is_indeterminate`], all parts were done or none. A broker that is too old for transactions gets
    /// nothing of it: that is [`Error::Request`].
    ///
    /// A transaction with an id is repeated after a lost reply, as in `store`.
    fn commit(level: Level, transaction: &Transaction) -> Committed {
        commit(level.max(Level::Durable), transaction)
    }
}

impl<T: Transport> Session<T> {
    async fn commit(&mut self, level: Level, transaction: &Transaction) -> Result<Committed, Error> {
        self.commit_partitions.clear();
        let request = transaction.encode(level)?;
        let loss = match self.try_commit(level, transaction, &request).await {
            Err(loss) if transaction.has_id() && loss.is_indeterminate() => loss,
            result => return result,
        };
        let deadline = Instant::now() + self.options.reconnect_for;
        loop {
            match self.try_commit(level, transaction, &request).await {
                done @ (Ok(_) | Err(Error::CommittedBelowLevel { .. })) => return done,
                Err(error) if error.is_indeterminate() && Instant::now() < deadline => {}
                // Even if the repetition was refused, the first attempt may have been carried out.
                Err(_) => return Err(loss),
            }
        }
    }

    /// Never repeats the transaction on another connection.
    pub(crate) async fn try_commit(
        &mut self,
        asked: Level,
        transaction: &Transaction,
        request: &[u8],
    ) -> Result<Committed, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = self.exchange_transaction(asked, transaction, request).await;
            if self.is_starting(&reply, deadline).await {
                continue;
            }
            return match reply {
                Ok(Committed { level, results, duplicate, .. }) if level < asked.least() => {
                    Err(Error::CommittedBelowLevel { asked, level, results, duplicate })
                }
                Err(error) if error.is(Code::Halted) => {
                    Err(Error::Disconnected { address: self.current_address().to_owned(), detail: error.to_string() })
                }
                reply => reply,
            };
        }
    }

    async fn exchange_transaction(
        &mut self,
        asked: Level,
        transaction: &Transaction,
        request: &[u8],
    ) -> Result<Committed, Error> {
        self.check_none_in_flight()?;
        self.drop_if_closed();
        // An older broker would refuse the first line and run the parts one by one. Nothing may connect again between the
        // question and the transaction: after a failover it could be such a broker.
        if !self.connected_for(transaction.settles).await?.has_transactions {
            self.send_now(b"ENABLE transactions\n").await;
            if !self.receive_line(has_transactions).await? {
                let address = self.current_address();
                return Err(Error::Request(format!("the broker at {address} has no transactions; upgrade it")));
            }
            self.connection.as_mut().expect("it has just answered").has_transactions = true;
        }
        // After a late `enable_partitions` the answer is still to come. An older broker then refuses the whole.
        let is_known = self.connection.as_ref().is_some_and(|connection| !connection.awaits_enabled());
        if transaction.has_positions && is_known && !self.tells_partitions() {
            return Err(self.no_positions());
        }
        self.send_now(request).await;
        let parse = |rest: &[u8]| committed(rest, asked, transaction.parts());
        let mut committed = self.receive_line(|line| expect_reply(line, "COMMITTED ", parse)).await?;
        if self.tells_partitions() && committed.partitions.is_empty() {
            committed.partitions = vec![0; committed.results.len()];
        }
        self.commit_partitions.clone_from(&committed.partitions);
        Ok(committed)
    }
}

fn has_transactions(line: &[u8]) -> Result<bool, Error> {
    match expect_reply(line, "ENABLED", |rest| Some(words(rest).any(|word| word == b"transactions"))) {
        Err(error) if error.is(Code::BadRequest) => Ok(false),
        answer => answer,
    }
}

fn committed(rest: &[u8], asked: Level, parts: usize) -> Option<Committed> {
    let level = parse_level(words(rest).next()?, asked)?;
    let duplicate = words(rest).any(|word| word == b"duplicate=yes");
    let numbers = words(rest).skip(1).filter(|word| !word.contains(&b'='));
    let results: Vec<u64> = numbers.map(parse_number).collect::<Option<_>>()?;
    let partitions = match Fields(rest).get("partitions").filter(|_| !duplicate) {
        Some(list) => list.split(|byte| *byte == b',').map(parse_partition).collect::<Option<_>>()?,
        None => Vec::new(),
    };
    (duplicate || results.len() == parts).then_some(Committed { level, results, partitions, duplicate })
}
