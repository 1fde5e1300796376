//! The bytes of direct replication (decision 25): the store's *record*, the standby's *relay log*, and the *batches*
//! that the primary sends. All numbers are big-endian.
//!
//! A *position* counts the effects on the primary's topics since its process began (`copies/stream.rs`).

use crate::format::frame::LogId;
use crate::format::layout;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The file `topics/.relay` in a store: what the store lacks is in the relay log with this id.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RelayRecord {
    /// The relay log's random id.
    pub id: LogId,
    /// The store's topics have every change up to this position.
    pub position: u64,
    /// The standby had acknowledged this position. A relay log that ends before it comes from an old image.
    pub(crate) acknowledged: u64,
}

impl RelayRecord {
    /// A line of a fixed length, so it can be overwritten in place.
    pub(crate) fn render(self) -> String {
        let fields = format!("{} {:020} {:020}", render_id(self.id), self.position, self.acknowledged);
        format!("{fields} {:08x}\n", crc32c::crc32c(fields.as_bytes()))
    }

    /// `None`: the file is damaged.
    pub fn parse(text: &str) -> Option<RelayRecord> {
        let mut words = text.split(' ');
        let id = parse_id(words.next()?)?;
        let record =
            RelayRecord { id, position: words.next()?.parse().ok()?, acknowledged: words.next()?.parse().ok()? };
        (record.render() == text).then_some(record)
    }
}

pub(crate) fn render_id(id: LogId) -> String {
    format!("{:032x}", u128::from_be_bytes(id))
}

pub(crate) fn parse_id(text: &str) -> Option<LogId> {
    Some(u128::from_str_radix(text, 16).ok()?.to_be_bytes())
}

/// The path of the relay log's segment that has the changes after the position `base`.
pub(crate) fn segment_path(id: LogId, base: u64) -> String {
    format!("{}/{}-{base:020}", layout::RELAY, render_id(id))
}

/// The id and the base in a segment's file name.
pub fn parse_segment_name(name: &str) -> Option<(LogId, u64)> {
    let (id, base) = name.split_once('-')?;
    Some((parse_id(id)?, base.parse().ok()?))
}

/// A change of the primary's topics. It names files by path, because the standby has none of them open.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RelayChange<'a> {
    /// Its position in the stream.
    pub position: u64,
    /// The file or the directory.
    pub path: &'a str,
    /// What happens to it.
    pub action: RelayAction<'a>,
}

/// Each but the last stands for the [effect](crate::effect::Effect) of the same name.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[expect(missing_docs, reason = "the effects explain them")]
pub enum RelayAction<'a> {
    Write {
        at: u64,
        bytes: &'a [u8],
    },
    Reserve {
        at: u64,
        length: u64,
    },
    Truncate {
        length: u64,
    },
    Create,
    Remove,
    Rename {
        to: &'a str,
    },
    MakeDir,
    RemoveDir,
    /// The following changes can need this feature of the format. The path is unused.
    Feature {
        name: &'a str,
    },
}

impl<'a> RelayChange<'a> {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        let none: &[u8] = &[];
        let (kind, at, length, bytes) = match self.action {
            RelayAction::Write { at, bytes } => (1, at, 0, bytes),
            RelayAction::Reserve { at, length } => (2, at, length, none),
            RelayAction::Truncate { length } => (3, 0, length, none),
            RelayAction::Create => (4, 0, 0, none),
            RelayAction::Remove => (5, 0, 0, none),
            RelayAction::Rename { to } => (6, 0, 0, to.as_bytes()),
            RelayAction::MakeDir => (7, 0, 0, none),
            RelayAction::RemoveDir => (8, 0, 0, none),
            RelayAction::Feature { name } => (9, 0, 0, name.as_bytes()),
        };
        out.push(kind);
        for number in [self.position, at, length] {
            out.extend_from_slice(&number.to_be_bytes());
        }
        put_sized(out, self.path.as_bytes());
        put_sized(out, bytes);
    }

    /// Takes a change off the front. `None`: these bytes are no change that this version knows.
    pub fn decode(input: &mut &'a [u8]) -> Option<RelayChange<'a>> {
        let kind = *input.split_off_first()?;
        let (position, at, length) = (take_number(input)?, take_number(input)?, take_number(input)?);
        let (path, bytes) = (str::from_utf8(take_sized(input)?).ok()?, take_sized(input)?);
        let action = match kind {
            1 => RelayAction::Write { at, bytes },
            2 => RelayAction::Reserve { at, length },
            3 => RelayAction::Truncate { length },
            4 => RelayAction::Create,
            5 => RelayAction::Remove,
            6 => RelayAction::Rename { to: str::from_utf8(bytes).ok()? },
            7 => RelayAction::MakeDir,
            8 => RelayAction::RemoveDir,
            9 => RelayAction::Feature { name: str::from_utf8(bytes).ok()? },
            _ => return None,
        };
        Some(RelayChange { position, path, action })
    }
}

/// A message from the primary. The standby answers with 8 bytes: the last position that it has forced.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct RelayBatch<'a> {
    /// The position of the last change that was sent. In the first batch: the position at which the relay log begins.
    pub(crate) last: u64,
    /// The store's record has reached this position, so the relay log needs only later changes.
    pub(crate) confirmed: u64,
    /// Encoded changes. In the first batch: the id of the relay log.
    pub(crate) body: &'a [u8],
}

impl<'a> RelayBatch<'a> {
    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.last.to_be_bytes());
        out.extend_from_slice(&self.confirmed.to_be_bytes());
        put_sized(out, self.body);
    }

    /// Takes a batch off the front. `None`: it has not arrived completely, and `input` is unchanged.
    pub(crate) fn decode(input: &mut &'a [u8]) -> Option<RelayBatch<'a>> {
        let mut rest = *input;
        let (last, confirmed, body) = (take_number(&mut rest)?, take_number(&mut rest)?, take_sized(&mut rest)?);
        *input = rest;
        Some(RelayBatch { last, confirmed, body })
    }
}

/// What the standby appends to a segment with one write and one force. So only the last block can be torn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RelayBlock<'a> {
    /// The `last` of the block before it, or the segment's base.
    pub previous: u64,
    /// The position of its last change.
    pub last: u64,
    /// The encoded changes.
    pub changes: &'a [u8],
}

impl<'a> RelayBlock<'a> {
    /// The id, the fields and their checksum, then zeros up to a multiple of `align`.
    pub(crate) fn encode(&self, id: LogId, align: usize) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.changes.len() + 64);
        out.extend_from_slice(&id);
        out.extend_from_slice(&self.previous.to_be_bytes());
        out.extend_from_slice(&self.last.to_be_bytes());
        put_sized(&mut out, self.changes);
        let checksum = crc32c::crc32c(&out);
        out.extend_from_slice(&checksum.to_be_bytes());
        out.resize(out.len().next_multiple_of(align.max(1)), 0);
        out
    }

    /// Takes the first valid block of the relay log `id` off the front, with all that is before it: padding, or damage.
    pub fn find(input: &mut &'a [u8], id: LogId) -> Option<RelayBlock<'a>> {
        loop {
            let start = input.windows(id.len()).position(|window| window == id)?;
            *input = &input[start..];
            if let Some(block) = RelayBlock::decode(input, id.len()) {
                return Some(block);
            }
            *input = &input[1..];
        }
    }

    fn decode(input: &mut &'a [u8], id_bytes: usize) -> Option<RelayBlock<'a>> {
        let mut rest = &input[id_bytes..];
        let (previous, last, changes) = (take_number(&mut rest)?, take_number(&mut rest)?, take_sized(&mut rest)?);
        let covered = &input[..input.len() - rest.len()];
        let (checksum, rest) = rest.split_first_chunk()?;
        if u32::from_be_bytes(*checksum) != crc32c::crc32c(covered) {
            return None;
        }
        *input = rest;
        Some(RelayBlock { previous, last, changes })
    }
}

fn put_sized(out: &mut Vec<u8>, bytes: &[u8]) {
    let length = u32::try_from(bytes.len()).expect("no write is that large");
    out.extend_from_slice(&length.to_be_bytes());
    out.extend_from_slice(bytes);
}

fn take_sized<'a>(input: &mut &'a [u8]) -> Option<&'a [u8]> {
    let (length, rest) = input.split_first_chunk()?;
    *input = rest;
    input.split_off(..u32::from_be_bytes(*length) as usize)
}

pub(crate) fn take_number(input: &mut &[u8]) -> Option<u64> {
    let (number, rest) = input.split_first_chunk()?;
    *input = rest;
    Some(u64::from_be_bytes(*number))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: LogId = [0xab; 16];

    #[test]
    fn every_change_comes_back_and_a_part_of_one_is_none() {
        let actions = [
            RelayAction::Write { at: 3, bytes: b"abc" },
            RelayAction::Reserve { at: 4, length: 5 },
            RelayAction::Truncate { length: 6 },
            RelayAction::Create,
            RelayAction::Remove,
            RelayAction::Rename { to: "topics/b" },
            RelayAction::MakeDir,
            RelayAction::RemoveDir,
            RelayAction::Feature { name: "record-batches" },
        ];
        for action in actions {
            let (change, mut bytes) = (RelayChange { position: 7, path: "topics/a", action }, Vec::new());
            change.encode(&mut bytes);
            assert_eq!(RelayChange::decode(&mut &bytes[..]), Some(change));
            assert!((0..bytes.len()).all(|length| RelayChange::decode(&mut &bytes[..length]).is_none()));
        }
    }

    #[test]
    fn a_batch_is_taken_only_when_it_is_complete() {
        let (batch, mut bytes) = (RelayBatch { last: 1, confirmed: 2, body: b"abc" }, Vec::new());
        batch.encode(&mut bytes);
        for length in 0..bytes.len() {
            let mut input = &bytes[..length];
            assert_eq!((RelayBatch::decode(&mut input), input.len()), (None, length));
        }
        assert_eq!(RelayBatch::decode(&mut &bytes[..]), Some(batch));
    }

    #[test]
    fn no_flipped_bit_changes_a_block_or_hides_the_next() {
        let blocks = [
            RelayBlock { previous: 1, last: 2, changes: b"one" },
            RelayBlock { previous: 2, last: 5, changes: b"two" },
        ];
        let first_bytes = blocks[0].encode(ID, 0).len();
        let segment = [blocks[0].encode(ID, 512), blocks[1].encode(ID, 512)].concat();
        assert_eq!(segment.len(), 1024);
        for bit in 0..512 * 8 {
            let mut damaged = segment.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            let mut input = &damaged[..];
            let found: Vec<RelayBlock<'_>> = core::iter::from_fn(|| RelayBlock::find(&mut input, ID)).collect();
            assert_eq!(found, blocks[usize::from(bit / 8 < first_bytes)..]);
        }
    }

    #[test]
    fn a_record_has_one_length_and_no_damage_gives_another() {
        let record = RelayRecord { id: ID, position: 17, acknowledged: u64::MAX };
        let text = record.render();
        assert_eq!(RelayRecord::parse(&text), Some(record));
        assert_eq!(text.len(), RelayRecord { id: [0; 16], position: 0, acknowledged: 0 }.render().len());
        for bit in 0..text.len() * 8 {
            let mut bytes = text.clone().into_bytes();
            bytes[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(RelayRecord::parse(&String::from_utf8_lossy(&bytes)), None);
        }
    }
}
