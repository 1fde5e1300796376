//! The file `producers` of a topic. `log/dedup.rs` uses it. It says what the next start would otherwise have to read from
//! closed segments:
//!
//! - the publishes with an id, so that repeated publishes are still recognised, also when their messages were removed;
//! - the time of the newest message of each closed segment, for retention;
//! - the open and the aborted transactions, if the directory has had any.

use crate::format::frame::LogId;
use crate::format::message::Fingerprint;
use crate::format::transaction_index::TransactionIndex;
use alloc::vec::Vec;
use core::ops::Range;

/// Identifies a publish: the producer's id, and the sequence of the publish.
pub type Id = (u64, u32);

/// The first 16 bits of the producer in an id that was made from a text. The other 80 bits are a hash.
const TEXT: u64 = 0x7e87;

/// The id that stands for a text.
pub fn id_of_text(text: &[u8]) -> Id {
    let hash = siphasher::sip128::SipHasher24::new().hash(text);
    (TEXT << 48 | hash.h1 >> 16, hash.h2 as u32)
}

#[inline]
pub(crate) fn is_of_text((producer, _): Id) -> bool {
    producer >> 48 == TEXT
}

/// Where a publish with an id was stored.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StoredPublish {
    /// Its offset. For a batch, the offset of the first message.
    pub offset: u64,
    /// How many messages it has.
    pub count: u32,
    /// When it was accepted.
    pub time_ms: i64,
    /// `None`: a repeat is not compared with it, because its id is no text or is from before 0.8.0.
    pub fingerprint: Option<Fingerprint>,
}

impl StoredPublish {
    pub(crate) fn offsets(&self) -> Range<u64> {
        self.offset..self.offset.saturating_add(self.count.into())
    }
}

/// A closed segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ClosedSegment {
    /// Its base offset.
    pub base: u64,
    /// The base offset of the segment after it.
    pub end: u64,
    /// The length of its file.
    pub bytes: u64,
    /// The time of its newest message. `i64::MIN`: it has none.
    pub newest_ms: i64,
}

/// The content of the file.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Producers {
    /// The publishes that are remembered, in the order of their offsets.
    pub publishes: Vec<(Id, StoredPublish)>,
    /// The file has all remembered publishes below this offset.
    pub below: u64,
    /// The closed segments below this offset, in order.
    pub closed: Vec<ClosedSegment>,
}

impl Producers {
    /// Forgets everything from the offset `end` on.
    pub(crate) fn keep_below(&mut self, end: u64) {
        self.publishes.retain(|(_, first)| first.offset < end);
        self.below = self.below.min(end);
        self.closed.retain(|closed| closed.end <= end);
    }
}

const MAGIC: [u8; 4] = *b"PLP2";
/// The file also has transactions.
const MAGIC_3: [u8; 4] = *b"PLP3";
/// As [`MAGIC`] and [`MAGIC_3`], and the publishes are followed by the fingerprints of those whose id is a text.
const MAGIC_4: [u8; 4] = *b"PLP4";
const MAGIC_5: [u8; 4] = *b"PLP5";
/// The file of earlier versions has only publishes.
const MAGIC_1: [u8; 4] = *b"PLPR";
const HEAD_BYTES: usize = 4 + 16 + 4;
const ENTRY_BYTES: usize = 8 + 4 + 8 + 4 + 8;
pub(crate) const FINGERPRINT_BYTES: u64 = 4;
const CLOSED_BYTES: usize = 8 + 8 + 8 + 8;

/// The size of the file, without transactions and fingerprints.
pub(crate) fn file_bytes(publishes: u64, closed: u64) -> u64 {
    (HEAD_BYTES + 8 + 4) as u64 + publishes * ENTRY_BYTES as u64 + closed * CLOSED_BYTES as u64
}

/// Encodes the file of a log without transactions.
pub(crate) fn encode(producers: &Producers, log_id: &LogId) -> Vec<u8> {
    encode_with_transactions(producers, &TransactionIndex::default(), log_id)
}

/// Encodes the file of any log. `transactions` must have all frames of `producers.closed`, which a start may skip.
pub(crate) fn encode_with_transactions(
    producers: &Producers,
    transactions: &TransactionIndex,
    log_id: &LogId,
) -> Vec<u8> {
    let Producers { publishes, below, closed } = producers;
    let has_transactions = transactions.is_stored();
    let mut out = Vec::with_capacity(file_bytes(publishes.len() as u64, closed.len() as u64) as usize);
    let has_fingerprints = publishes.iter().any(|(_, publish)| publish.fingerprint.is_some());
    out.extend_from_slice(match (has_fingerprints, has_transactions) {
        (false, false) => &MAGIC,
        (false, true) => &MAGIC_3,
        (true, false) => &MAGIC_4,
        (true, true) => &MAGIC_5,
    });
    out.extend_from_slice(log_id);
    out.extend_from_slice(&(publishes.len() as u32).to_be_bytes());
    for ((producer, sequence), StoredPublish { offset, count, time_ms, .. }) in publishes {
        out.extend_from_slice(&producer.to_be_bytes());
        out.extend_from_slice(&sequence.to_be_bytes());
        out.extend_from_slice(&offset.to_be_bytes());
        out.extend_from_slice(&count.to_be_bytes());
        out.extend_from_slice(&time_ms.to_be_bytes());
    }
    for (_, publish) in publishes.iter().filter(|(id, _)| has_fingerprints && is_of_text(*id)) {
        out.extend_from_slice(&publish.fingerprint.map_or(0, Fingerprint::get).to_be_bytes());
    }
    out.extend_from_slice(&below.to_be_bytes());
    if has_transactions {
        transactions.encode(&mut out);
    }
    for ClosedSegment { base, end, bytes, newest_ms } in closed {
        for number in [base, end, bytes] {
            out.extend_from_slice(&number.to_be_bytes());
        }
        out.extend_from_slice(&newest_ms.to_be_bytes());
    }
    let checksum = crc32c::crc32c(&out);
    out.extend_from_slice(&checksum.to_be_bytes());
    out
}

/// Decodes the file, but for its transactions. `None` if it is damaged or belongs to another log.
pub(crate) fn parse(file: &[u8], log_id: &LogId) -> Option<Producers> {
    parse_with_transactions(file, log_id).map(|(producers, _)| producers)
}

/// Decodes the whole file. The index can reach beyond `below`.
pub fn parse_with_transactions(file: &[u8], log_id: &LogId) -> Option<(Producers, TransactionIndex)> {
    let (body, checksum) = file.split_last_chunk::<4>()?;
    let (head, rest) = body.split_at_checked(HEAD_BYTES)?;
    let count = u32::from_be_bytes(*head.last_chunk()?) as usize;
    let magic = head.first_chunk::<4>()?;
    let is_ours = [MAGIC, MAGIC_1, MAGIC_3, MAGIC_4, MAGIC_5].contains(magic) && head[4..20] == log_id[..];
    if !is_ours || crc32c::crc32c(body).to_be_bytes() != *checksum {
        return None;
    }
    let (entries, mut rest) = rest.split_at_checked(count.checked_mul(ENTRY_BYTES)?)?;
    let publishes: Option<Vec<(Id, StoredPublish)>> =
        entries.as_chunks::<ENTRY_BYTES>().0.iter().map(read_entry).collect();
    let mut publishes = publishes.filter(|publishes| {
        publishes
            .is_sorted_by(|(_, a), (_, b)| a.offset.checked_add(u64::from(a.count)).is_some_and(|end| end <= b.offset))
    })?;
    if *magic == MAGIC_1 {
        let below = publishes.last().map_or(0, |(_, last)| last.offset + 1);
        let producers = Producers { publishes, below, closed: Vec::new() };
        return rest.is_empty().then_some((producers, TransactionIndex::default()));
    }
    if [MAGIC_4, MAGIC_5].contains(magic) {
        for (_, publish) in publishes.iter_mut().filter(|(id, _)| is_of_text(*id)) {
            let (fingerprint, after) = rest.split_first_chunk()?;
            (publish.fingerprint, rest) = (Fingerprint::new(u32::from_be_bytes(*fingerprint)), after);
        }
    }
    let (below, mut rest) = rest.split_first_chunk()?;
    let transactions = if [MAGIC_3, MAGIC_5].contains(magic) {
        TransactionIndex::parse(&mut rest)?
    } else {
        TransactionIndex::default()
    };
    let (closed, []) = rest.as_chunks::<CLOSED_BYTES>() else { return None };
    let closed = closed.iter().map(|bytes| {
        let (numbers, _) = bytes.as_chunks::<8>();
        let [base, end, bytes, newest_ms] = [0, 1, 2, 3].map(|at| u64::from_be_bytes(numbers[at]));
        ClosedSegment { base, end, bytes, newest_ms: newest_ms as i64 }
    });
    Some((Producers { publishes, below: u64::from_be_bytes(*below), closed: closed.collect() }, transactions))
}

/// A file for the log `log_id` with the same publishes, with which a start reads all segments and so finds the
/// transactions anew. `None`: this one is damaged, or knows of no transaction.
pub(crate) fn without_transactions(file: &[u8], log_id: &LogId) -> Option<Vec<u8>> {
    let (producers, transactions) = parse_with_transactions(file, &self::log_id(file)?)?;
    (transactions.end() > 0).then(|| encode(&Producers { closed: Vec::new(), ..producers }, log_id))
}

/// The id of the log that an undamaged file belongs to.
pub(crate) fn log_id(file: &[u8]) -> Option<LogId> {
    let id = *file.get(MAGIC.len()..)?.first_chunk()?;
    parse(file, &id).map(|_| id)
}

fn read_entry(entry: &[u8; ENTRY_BYTES]) -> Option<(Id, StoredPublish)> {
    let (producer, rest) = entry.split_first_chunk()?;
    let (sequence, rest) = rest.split_first_chunk()?;
    let (offset, rest) = rest.split_first_chunk()?;
    let (count, rest) = rest.split_first_chunk()?;
    let time_ms = i64::from_be_bytes(*rest.first_chunk()?);
    let first = StoredPublish {
        offset: u64::from_be_bytes(*offset),
        count: u32::from_be_bytes(*count),
        time_ms,
        fingerprint: None,
    };
    (first.count > 0).then_some(((u64::from_be_bytes(*producer), u32::from_be_bytes(*sequence)), first))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const LOG_ID: LogId = [7; 16];

    #[test]
    fn what_is_hurt_is_refused() {
        let publishes = [
            ((1, 1), StoredPublish { offset: 0, count: 1, time_ms: 5, fingerprint: None }),
            (id_of_text(b"a"), StoredPublish { offset: 1, count: 3, time_ms: 6, fingerprint: Fingerprint::new(9) }),
        ];
        let closed = [
            ClosedSegment { base: 0, end: 2, bytes: 70, newest_ms: 5 },
            ClosedSegment { base: 2, end: 4, bytes: 80, newest_ms: i64::MIN },
        ];
        let producers = Producers { publishes: publishes.into(), below: 4, closed: closed.into() };
        let file = encode(&producers, &LOG_ID);
        assert_eq!(parse(&file, &LOG_ID), Some(producers));
        assert_eq!(parse(&file, &[8; 16]), None, "of another log");
        for at in 0..file.len() {
            assert_eq!(parse(&file[..at], &LOG_ID), None, "cut at {at}");
            let mut flipped = file.clone();
            flipped[at] ^= 1;
            assert_eq!(parse(&flipped, &LOG_ID), None, "byte {at}");
        }
    }

    #[test]
    fn a_file_of_an_earlier_version_is_read() {
        let mut file = Vec::from(MAGIC_1);
        file.extend_from_slice(&LOG_ID);
        file.extend_from_slice(&1_u32.to_be_bytes());
        file.extend_from_slice(&[0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 9, 0, 0, 0, 2]);
        file.extend_from_slice(&50_i64.to_be_bytes());
        file.extend_from_slice(&crc32c::crc32c(&file).to_be_bytes());
        let publishes = Vec::from([((3, 7), StoredPublish { offset: 9, count: 2, time_ms: 50, fingerprint: None })]);
        assert_eq!(parse(&file, &LOG_ID), Some(Producers { publishes, below: 10, closed: Vec::new() }));
    }

    proptest! {
        #[test]
        fn any_bytes_are_read_without_a_panic(mut bytes: Vec<u8>, mended: bool, old: bool) {
            if mended && bytes.len() >= HEAD_BYTES {
                bytes[..4].copy_from_slice(if old { &MAGIC_1 } else { &MAGIC });
                bytes[4..20].copy_from_slice(&LOG_ID);
                let checksum = crc32c::crc32c(&bytes);
                bytes.extend_from_slice(&checksum.to_be_bytes());
            }
            let _ = parse(&bytes, &LOG_ID);
        }
    }
}
