//! `pub --once`: publishes only the lines of a file that the topic lacks.
//!
//! The id of a line is a hash of the whole file, and the line's number. The broker remembers only a producer's latest ids, so the topic is
//! searched for the ids instead.

use super::super::failure::Failure;
use super::super::import::reader::Reader;
use super::super::partitions;
use super::super::positions::Ranges;
use super::super::progress::{self, Unit};
use super::outlet::Outlet;
use plimsoll_client::{Client, Code, Level, Position, Publication, Publisher};
use ring::digest::{Context, SHA256};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Seek};

/// The lines that earlier runs have stored.
#[derive(Default)]
pub(super) struct StoredLines {
    producer: u64,
    /// A bit for each line, in words of 64.
    stored: BTreeMap<u32, u64>,
    pub(super) skipped: Skipped,
}

/// The lines that were not sent, because the topic has them.
#[derive(Default)]
pub(super) struct Skipped {
    pub(super) count: u64,
    /// `None`: there are none.
    pub(super) level: Option<Level>,
    pub(super) ranges: Ranges,
}

/// Hashes all that decides what the messages are, and rewinds the file. Topics store the result, so the recipe must not change.
pub(super) fn producer(file: &File, template: &Publication<'_>, is_raw: bool) -> io::Result<u64> {
    let metadata = file.metadata()?;
    if !metadata.is_file() {
        return Err(io::Error::other("--once reads it twice, so it must be a regular file"));
    }
    let mut hash = Context::new(&SHA256);
    hash.update(&serde_json::to_vec(&(template.key, template.headers, is_raw))?);
    hash.update(template.flow.unwrap_or_default().as_bytes());
    let bar = progress::begin("pub", Unit::Bytes, metadata.len());
    let mut reader = BufReader::with_capacity(1 << 20, file);
    while let chunk @ [_, ..] = reader.fill_buf()? {
        hash.update(chunk);
        let length = chunk.len();
        reader.consume(length);
        bar.inc(length as u64);
    }
    bar.finish_and_clear();
    reader.rewind()?;
    Ok(u64::from_be_bytes(*hash.finish().as_ref().first_chunk().expect("SHA-256 has 32 bytes")))
}

impl StoredLines {
    /// Searches on the publisher's connection, so that both talk to the same broker.
    pub(super) fn search(
        mut publisher: Publisher,
        topic: &str,
        producer: u64,
    ) -> Result<(Publisher, StoredLines), Failure> {
        let mut once = StoredLines { producer, ..StoredLines::default() };
        let client = publisher.settled_client()?;
        let logs = match partitions::logs(client, topic) {
            // The first publish may create it.
            Err(error) if error.is(Code::NoTopic) => return Ok((publisher, once)),
            logs => logs?,
        };
        let statuses = logs.iter().map(|log| client.status(&log.name)).collect::<Result<Vec<_>, _>>()?;
        let bar = progress::begin("pub", Unit::Messages, 0);
        let mut reader = Reader::new(publisher, &statuses, bar.clone());
        // The topic may have grown since an earlier run, so a line can be in any partition.
        let searched = statuses.iter().enumerate().try_for_each(|(index, status)| {
            reader.search(index as u32, status.start..status.next, |(found, line), Position { offset, .. }| {
                if found == producer && !once.has(line) {
                    *once.stored.entry(line / u64::BITS).or_default() |= 1 << (line % u64::BITS);
                    once.skipped.count += 1;
                    once.skipped.ranges.add(Position::new(logs[index].partition, offset), 1);
                    bar.inc(1);
                }
            })
        });
        bar.finish_and_clear();
        match searched {
            Err(Failure::Client(error)) if error.is(Code::Denied) => Err(Failure::Refused(format!(
                "{error}; --once reads the topic, so the user needs the right to consume"
            ))),
            searched => searched.map(|()| (reader.publisher, once)),
        }
    }

    /// The stored lines are durable, but an earlier run may have failed to replicate them.
    pub(super) fn await_level(&mut self, client: &mut Client, requested: Level) -> Result<(), Failure> {
        if self.skipped.count > 0 {
            self.skipped.level = Some(if requested > Level::Durable { client.force(requested)? } else { requested });
        }
        Ok(())
    }

    /// Publishes the message of this line, unless the topic has it.
    pub(super) fn push(&self, publisher: &mut Outlet<'_>, line: u64, message: Publication<'_>) -> Result<(), Failure> {
        let too_long = |_| Failure::Usage(format!("--once takes at most {} lines; split the file", u32::MAX));
        let sequence = u32::try_from(line).map_err(too_long)?;
        if !self.has(sequence) {
            publisher.push(line, &Publication { id: Some((self.producer, sequence).into()), ..message })?;
        }
        Ok(())
    }

    fn has(&self, line: u32) -> bool {
        self.stored.get(&(line / u64::BITS)).is_some_and(|word| word & (1 << (line % u64::BITS)) != 0)
    }
}
