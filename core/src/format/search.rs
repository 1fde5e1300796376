//! The search for evidence after damage: it looks for valid frames after the first invalid place in the last segment
//! of a log, byte by byte.
//!
//! After a power loss there can be valid frames after damaged ones, because unforced sectors reach the device in any
//! order. So when recovery finds a place without a valid frame, it asks what the frames after it prove to have been
//! durable. This decides whether only the tail is torn (P8), or durable messages are damaged (P7).
//!
//! # Why the work is bounded
//!
//! A message may consist of bytes that look like the header of a 16 MiB frame at every position. If the checksum of
//! each of these frames were computed from its beginning, the time would grow with the square of the length: 64 MiB
//! would take hours. But a checksum is affine. Let P(i) be the checksum of the first i bytes, and let `shift(c, n)`
//! multiply c by x^8n modulo the CRC polynomial. Then
//!
//! ```text
//! the checksum of bytes i..j, started from s  =  P(j) ^ shift(P(i) ^ s, j - i)
//! ```
//!
//! P is stored for every 64th byte, and x^8n is the product of two powers from tables. So a candidate costs two
//! multiplications and at most 63 checksummed bytes at its end, however long it is. A candidate that passes is
//! checksummed once more in the direct way, so that a mistake in this arithmetic can't create evidence. The search
//! continues after a frame that was found, so this too touches every byte at most once. [`Work`] counts all of it.
//!
//! # Why the search does not look inside a frame that was found
//!
//! The checksum of the frame proves that all its bytes are as they were written. So everything inside is payload. No
//! client can place a valid frame in there, because no client knows the salt. But if a payload has a candidate at every
//! byte, one in 2^32 has the right checksum by chance.
//!
//! # Why an offset has an upper limit
//!
//! If such a frame could have any offset, it could prevent every start from then on. But offsets are dense, and each
//! offset in the last segment takes some bytes: there are no runs, and the smallest message is one in a batch. So a
//! frame that begins n bytes after the place of the offset `expected` has at most the offset `expected + n / 5`. An
//! older version of the same file may have had more messages in these bytes, so its frames may be above this limit.
//! They prove only that messages before the invalid place were durable, and these are the same in both versions.
//!
//! A compressed batch can have more messages than bytes. So in a directory with that feature the limit is much higher.

use crate::format::features::FrameFeatures;
use crate::format::frame::{self, Decoded, Frame, HEADER_BYTES, LENGTH_MAX, LENGTH_MIN, Salt};
use crate::format::record_batch::{self, RECORDS_MAX};
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::array;

/// What the search has found.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SearchOutcome {
    /// Valid frames with the expected offset or a higher one. They don't overlap, because the search continues after
    /// each of them.
    pub frames: u64,
    /// The first of them.
    pub first: Option<FramePosition>,
    /// The strongest evidence among them. If several are equal, the first.
    pub evidence: Option<Evidence>,
    /// The position in the file after the last byte that is not zero.
    pub nonzero_end: Option<u64>,
    /// What the search cost.
    pub work: Work,
}

/// A place in a segment: an offset, and where its frame begins in the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FramePosition {
    /// The position in the file.
    pub position: u64,
    /// The offset.
    pub offset: u64,
}

/// A valid frame's proof that messages were durable when it was written.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Evidence {
    /// Everything below this offset had been forced: the frame's offset − lag.
    pub durable: u64,
    /// Where the frame begins in the file.
    pub position: u64,
}

/// The cost of a search, so that a test can check the bound without a clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Work {
    /// Positions where everything except the checksum looked like a frame.
    pub candidates: u64,
    /// Multiplications modulo the CRC polynomial, including those for the tables of powers.
    pub multiplications: u64,
    /// Bytes that were checksummed: for prefixes, for candidates, and to confirm a frame.
    pub checksummed_bytes: u64,
    /// Bytes that were moved inside the window.
    pub moved_bytes: u64,
}

/// A search that gets the bytes piece by piece, in order. It keeps only the bytes that an undecided candidate needs: at
/// most about 33 MiB and one piece (P13), and much less if there is no long candidate.
///
/// ```
/// use plimsoll_core::format::{frame::{self, Kind, Salt}, search::Search};
/// let salt = Salt(7);
/// let mut file = vec![0xff; 100];
/// frame::encode(&mut file, salt, 12, 10, Kind::Message as u8, 0, |out| out.push(b'x'));
/// let mut search = Search::new(4096, 9, salt);
/// file.chunks(50).for_each(|piece| search.push(piece));
/// let found = search.finish();
/// assert_eq!((found.frames, found.first.unwrap().position), (1, 4196));
/// assert_eq!(found.evidence.unwrap().durable, 10);
/// ```
#[derive(Debug)]
pub struct Search {
    salt: Salt,
    expected: u64,
    /// Frames at or above this offset are ignored. `None`: see the module documentation.
    limit: Option<u64>,
    /// Those of the frames that the damage may hide.
    features: FrameFeatures,
    /// The position in the file where the frame with the expected offset should begin.
    begin: u64,
    /// The position in the file of the window's first byte.
    position: u64,
    /// The bytes that are kept. Not all of them are decided.
    window: Vec<u8>,
    /// Every position of the window before this one is decided.
    decided: usize,
    prefixes: Prefixes,
    /// Created for the first candidate. Most tails are zeros and have none.
    powers: Option<Box<Powers>>,
    found: SearchOutcome,
}

/// In a segment without runs, each offset takes more bytes than this. A message in a batch has its length, its kind
/// byte and at least one more: six bytes ([`message::is_batch`](crate::format::message::is_batch) accepts no
/// less).
const OFFSET_BYTES_MIN: u64 = 4 + 1;
/// No compressed batch has so many messages for each byte of its frame.
const OFFSETS_A_BYTE_MAX: u64 = RECORDS_MAX as u64 / record_batch::HEAD_BYTES as u64;
/// The size of the smallest frame.
const FRAME_BYTES_MIN: usize = HEADER_BYTES + LENGTH_MIN as usize;
/// The largest size of the window when a piece arrives.
const WINDOW_BYTES_MAX: usize = 2 * (HEADER_BYTES + LENGTH_MAX as usize);

impl Search {
    /// Creates a search. The bytes begin at this position of the file. Frames below the offset `expected` are ignored,
    /// because they prove nothing new.
    pub fn new(position: u64, expected: u64, salt: Salt) -> Search {
        Search {
            salt,
            expected,
            limit: None,
            features: FrameFeatures::NONE,
            begin: position,
            position,
            window: Vec::new(),
            decided: 0,
            prefixes: Prefixes::default(),
            powers: None,
            found: SearchOutcome::default(),
        }
    }

    /// For a segment that is not the last one: frames may have any offset below this one. A closed segment can have
    /// runs, each of which stands for many offsets.
    pub fn below(self, limit: u64) -> Search {
        Search { limit: Some(limit), ..self }
    }

    pub(crate) fn with_features(self, features: FrameFeatures) -> Search {
        Search { features, ..self }
    }

    /// Takes the next bytes of the file.
    pub fn push(&mut self, piece: &[u8]) {
        // Move the rest only if at least as many bytes are dropped. So fewer bytes are moved than pushed.
        if 2 * self.decided >= self.window.len() {
            self.found.work.moved_bytes += (self.window.len() - self.decided) as u64;
            self.window.drain(..self.decided);
            self.position += self.decided as u64;
            self.decided = 0;
            self.prefixes.clear();
        }
        // Most pieces are unused space, and `zeros` is the faster way to learn that.
        if zeros(piece) < piece.len()
            && let Some(last) = piece.iter().rposition(|&byte| byte != 0)
        {
            self.found.nonzero_end = Some(self.position + (self.window.len() + last + 1) as u64);
        }
        // At this point the undecided bytes are less than a frame, and the decided bytes are fewer than those. So the
        // window never has more than two frames before a piece.
        let (len, capacity) = (self.window.len(), self.window.capacity());
        if len + piece.len() > capacity {
            let doubled = (2 * capacity).min(WINDOW_BYTES_MAX);
            self.window.reserve_exact(doubled.max(len + piece.len()) - len);
        }
        self.window.extend_from_slice(piece);
        self.advance(false);
    }

    /// What was found so far, for a reader that needs only the next frame.
    pub fn found(&self) -> &SearchOutcome {
        &self.found
    }

    /// Decides what is left after the last bytes.
    pub fn end(&mut self) {
        self.advance(true);
    }

    /// Ends the search after the last bytes.
    pub fn finish(mut self) -> SearchOutcome {
        self.end();
        self.found
    }

    /// Decides one position after another, until the end of the window, or until a candidate that may end after it.
    fn advance(&mut self, at_end: bool) {
        while let Some(header) = self.header() {
            if header[..4] == [0; 4] {
                // Skip the zeros. The first length field that is not zero begins three bytes before the first byte that
                // is not zero.
                self.decided += zeros(&self.window[self.decided..]) - 3;
                continue;
            }
            let Some(size) = frame::frame_size(header) else {
                self.decided += 1;
                continue;
            };
            if self.window.len() - self.decided < size {
                if at_end || !self.is_plausible(header) {
                    self.decided += 1;
                    continue;
                }
                return;
            }
            self.decided += self.try_frame(size).unwrap_or(1);
        }
    }

    /// The header at the first undecided position, if there is still room for a frame.
    fn header(&self) -> Option<&[u8; HEADER_BYTES]> {
        let rest = &self.window[self.decided..];
        if rest.len() < FRAME_BYTES_MIN { None } else { rest.first_chunk() }
    }

    /// Whether it is worth waiting for the rest of a frame with this header.
    fn is_plausible(&self, header: &[u8; HEADER_BYTES]) -> bool {
        let kind_byte = self.window[self.decided + HEADER_BYTES + 4];
        self.is_possible(offset_of(header)) && frame::Kind::from_byte(kind_byte).is_some()
    }

    /// Whether a frame with this offset can begin at the first undecided position.
    fn is_possible(&self, offset: u64) -> bool {
        let behind = self.position + self.decided as u64 - self.begin;
        let hidden_max = match self.features.contains(FrameFeatures::RECORD_BATCHES) {
            true => behind.saturating_mul(OFFSETS_A_BYTE_MAX),
            false => behind / OFFSET_BYTES_MIN,
        };
        let limit = self.limit.unwrap_or_else(|| self.expected.saturating_add(hidden_max).saturating_add(1));
        (self.expected..limit).contains(&offset)
    }

    /// If there is a frame of this size at the first undecided position, counts it and returns the size.
    fn try_frame(&mut self, size: usize) -> Option<usize> {
        let start = self.decided;
        let end = start + size;
        let bytes = &self.window[start..end];
        let header: &[u8; HEADER_BYTES] = bytes.first_chunk()?;
        let offset = offset_of(header);
        if !self.is_possible(offset) {
            return None;
        }
        frame::outline(offset, &bytes[HEADER_BYTES..])?;

        let work = &mut self.found.work;
        work.candidates += 1;
        let powers = self.powers.get_or_insert_with(|| {
            work.multiplications += Powers::MULTIPLICATIONS;
            Box::new(Powers::new())
        });
        // The checksum covers the length (header bytes 0..4) and everything from the offset (byte 8) on, but not
        // itself.
        let after_length = append_length(self.salt.0, header);
        let before = self.prefixes.at_next_start(&self.window, start + 8, work);
        let through = self.prefixes.at(&self.window, end, work);
        let shifted = powers.shift(before ^ after_length, size - 8, work);
        if through ^ shifted != checksum_of(header) {
            return None;
        }

        work.checksummed_bytes += size as u64;
        let decoded = frame::decode(bytes, self.salt);
        let Decoded::Frame(frame) = decoded else {
            // The checksum is correct, but the content of this batch contradicts itself. No broker writes that.
            debug_assert_eq!(
                decoded,
                Decoded::Invalid(frame::Invalid::UnknownKind),
                "prefix arithmetic and the checksum disagree"
            );
            return None;
        };
        self.found.count(&frame, self.position + start as u64);
        Some(size)
    }
}

/// The salt that makes the frame at the beginning of `bytes` valid. With it a segment can be read when its log id is
/// lost.
///
/// Anything that looks like a frame has such a salt, so the result means something only if other frames have the same
/// one. `None` if there is no complete frame of a known kind.
///
/// For n covered bytes, checksum = (the checksum from 0) ^ shift(salt, n). A shift can be reversed, because x has an
/// inverse modulo the CRC polynomial.
///
/// ```
/// use plimsoll_core::format::{frame::{self, Kind, Salt}, search::derive_salt};
/// let mut file = Vec::new();
/// frame::encode(&mut file, Salt(7), 12, 10, Kind::Message as u8, 0, |out| out.push(b'x'));
/// assert_eq!(derive_salt(&file), Some(Salt(7)));
/// ```
pub fn derive_salt(bytes: &[u8]) -> Option<Salt> {
    let header: &[u8; HEADER_BYTES] = bytes.first_chunk()?;
    let payload = bytes.get(HEADER_BYTES..frame::frame_size(header)?)?;
    frame::interpret(offset_of(header), payload)?;
    let from_zero = Salt(0).checksum(payload.len() as u32, offset_of(header), payload);
    let covered = 4 + 8 + payload.len();
    Some(Salt(multiply(checksum_of(header) ^ from_zero, power(X8_INVERSE, covered))))
}

impl SearchOutcome {
    fn count(&mut self, frame: &Frame<'_>, position: u64) {
        self.frames += 1;
        self.first.get_or_insert(FramePosition { position, offset: frame.offset });
        if let Some(durable) = frame.evidence()
            && self.evidence.is_none_or(|strongest| durable > strongest.durable)
        {
            self.evidence = Some(Evidence { durable, position });
        }
    }
}

fn checksum_of(header: &[u8; HEADER_BYTES]) -> u32 {
    u32::from_be_bytes(array::from_fn(|i| header[4 + i]))
}

fn offset_of(header: &[u8; HEADER_BYTES]) -> u64 {
    u64::from_be_bytes(array::from_fn(|i| header[8 + i]))
}

/// The number of zero bytes at the beginning.
fn zeros(bytes: &[u8]) -> usize {
    // Compare 16 bytes at a time, because nearly all of a segment may be unused space.
    let (blocks, _) = bytes.as_chunks::<16>();
    let whole = 16 * blocks.iter().take_while(|block| u128::from_ne_bytes(**block) == 0).count();
    whole + bytes[whole..].iter().take_while(|&&byte| byte == 0).count()
}

/// The checksums of the first bytes of the window, for different lengths.
#[derive(Debug, Default)]
struct Prefixes {
    /// The checksums of the first 0, 64, 128 … bytes, as far as they were needed.
    every_64: Vec<u32>,
    /// The last argument of [`Prefixes::at_next_start`], and its result. On hostile content the next one is only a byte
    /// further.
    last_start: (usize, u32),
}

impl Prefixes {
    const STEP: usize = 64;

    /// Forgets everything, because the window begins at another byte now.
    fn clear(&mut self) {
        self.every_64.clear();
        self.last_start = (0, 0);
    }

    /// The checksum of `window[..i]`.
    fn at(&mut self, window: &[u8], i: usize, work: &mut Work) -> u32 {
        let index = i / Prefixes::STEP;
        if self.every_64.is_empty() {
            self.every_64.push(0);
        }
        while self.every_64.len() <= index {
            let known = self.every_64.len() - 1;
            let block = &window[known * Prefixes::STEP..(known + 1) * Prefixes::STEP];
            self.every_64.push(append(self.every_64[known], block, work));
        }
        append(self.every_64[index], &window[index * Prefixes::STEP..i], work)
    }

    /// The same as [`Prefixes::at`], but fast if `i` grows by a few bytes. It must never become smaller.
    fn at_next_start(&mut self, window: &[u8], i: usize, work: &mut Work) -> u32 {
        let (last, checksum) = self.last_start;
        let checksum =
            if i - last < Prefixes::STEP { append(checksum, &window[last..i], work) } else { self.at(window, i, work) };
        self.last_start = (i, checksum);
        checksum
    }
}

fn append(checksum: u32, bytes: &[u8], work: &mut Work) -> u32 {
    work.checksummed_bytes += bytes.len() as u64;
    crc32c::crc32c_append(checksum, bytes)
}

/// The checksum after the length field of a frame. For four bytes this is faster than the CRC library.
fn append_length(salt: u32, header: &[u8; HEADER_BYTES]) -> u32 {
    !times_x32(!salt ^ u32::from_le_bytes(array::from_fn(|i| header[i])))
}

/// Powers of x^8 modulo the CRC polynomial. The exponent is split into two digits, with one table for each. Polynomials
/// are written as in CRC-32C: the highest bit is the coefficient of x^0.
#[derive(Debug)]
struct Powers {
    /// x^8n.
    low: [u32; Powers::RADIX],
    /// x^(8 · 4096 n).
    high: [u32; Powers::HIGH],
}

impl Powers {
    const RADIX: usize = 4096;
    /// Enough for the offset and the payload of the longest frame.
    const HIGH: usize = (8 + LENGTH_MAX as usize) / Powers::RADIX + 1;
    const MULTIPLICATIONS: u64 = (Powers::RADIX + Powers::HIGH) as u64;
    const ONE: u32 = 1 << 31;
    const X8: u32 = Powers::ONE >> 8;

    fn new() -> Powers {
        let mut power = Powers::ONE;
        let low = array::from_fn(|_| {
            let this = power;
            power = multiply(power, Powers::X8);
            this
        });
        // `power` is x^(8 · 4096) now.
        let step = power;
        power = Powers::ONE;
        let high = array::from_fn(|_| {
            let this = power;
            power = multiply(power, step);
            this
        });
        Powers { low, high }
    }

    /// How the difference between two checksums changes when the same n bytes are added to both.
    fn shift(&self, difference: u32, n: usize, work: &mut Work) -> u32 {
        work.multiplications += 2;
        let product = multiply(difference, self.low[n % Powers::RADIX]);
        multiply(product, self.high[n / Powers::RADIX])
    }
}

/// The inverse of [`Powers::X8`]: their product is [`Powers::ONE`].
const X8_INVERSE: u32 = {
    let mut value = Powers::ONE;
    let mut bit = 0;
    while bit < 8 {
        // One step of a checksum in reverse. If the coefficient of x^0 is set, the step has added the polynomial.
        value = if value & Powers::ONE == 0 { value << 1 } else { (value ^ POLYNOMIAL) << 1 | 1 };
        bit += 1;
    }
    value
};

/// `base` to the power n, by squaring.
fn power(mut base: u32, mut n: usize) -> u32 {
    let mut product = Powers::ONE;
    while n > 0 {
        if n & 1 == 1 {
            product = multiply(product, base);
        }
        base = multiply(base, base);
        n >>= 1;
    }
    product
}

/// Multiplies modulo the CRC polynomial, four bits at a time.
fn multiply(a: u32, b: u32) -> u32 {
    let mut multiples = [0u64; 16];
    for i in 1..16 {
        multiples[i] = if i % 2 == 0 { multiples[i / 2] << 1 } else { multiples[i - 1] ^ u64::from(b) };
    }
    let mut product = 0;
    for shift in (0..32).step_by(4) {
        product ^= multiples[(a >> shift & 15) as usize] << shift;
    }
    // In this order of the bits, the product of two constants is at bit 62. Shift it by one: then the upper half has
    // the coefficients below x^32, and the lower half those from x^32 on.
    product <<= 1;
    (product >> 32) as u32 ^ times_x32(product as u32)
}

/// Multiplies by x^32. Four zero bytes do the same to a checksum, except that its bits are inverted before and after.
fn times_x32(a: u32) -> u32 {
    let [b0, b1, b2, b3] = a.to_le_bytes().map(usize::from);
    TIMES_X32[0][b0] ^ TIMES_X32[1][b1] ^ TIMES_X32[2][b2] ^ TIMES_X32[3][b3]
}

/// The CRC-32C polynomial (Castagnoli), bits in the order described at [`Powers`].
const POLYNOMIAL: u32 = 0x82f6_3b78;

/// x^32 times each value of each of the four bytes.
static TIMES_X32: [[u32; 256]; 4] = {
    let mut table = [[0; 256]; 4];
    let mut i = 0;
    while i < 4 * 256 {
        let mut value = (i as u32 % 256) << (8 * (i / 256));
        let mut bit = 0;
        while bit < 32 {
            value = if value & 1 == 0 { value >> 1 } else { value >> 1 ^ POLYNOMIAL };
            bit += 1;
        }
        table[i / 256][i % 256] = value;
        i += 1;
    }
    table
};

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::frame::Kind;
    use alloc::vec;
    use proptest::prelude::*;

    const SALT: Salt = Salt(0x5eed_0001);

    /// The same search, done in the simplest way.
    fn naive(bytes: &[u8], position: u64, expected: u64) -> SearchOutcome {
        let mut found = SearchOutcome::default();
        let mut at = 0;
        while at < bytes.len() {
            match frame::decode(&bytes[at..], SALT) {
                Decoded::Frame(frame) if (expected..=expected + at as u64 / 5).contains(&frame.offset) => {
                    found.count(&frame, position + at as u64);
                    at += frame.size();
                }
                _ => at += 1,
            }
        }
        found.nonzero_end = bytes.iter().rposition(|&byte| byte != 0).map(|last| position + last as u64 + 1);
        found
    }

    fn search(bytes: &[u8], piece: usize, position: u64, expected: u64) -> SearchOutcome {
        let mut search = Search::new(position, expected, SALT);
        for bytes in bytes.chunks(piece) {
            search.push(bytes);
            assert!(search.window.capacity() <= (33 << 20) + piece);
        }
        search.finish()
    }

    /// The value of a batch with the smallest possible messages.
    fn smallest_batch(count: u32) -> Vec<u8> {
        let mut value = count.to_be_bytes().to_vec();
        (0..count).for_each(|_| value.extend_from_slice(&[0, 0, 0, 2, 0, b'x']));
        value
    }

    fn without_work(found: SearchOutcome) -> SearchOutcome {
        SearchOutcome { work: Work::default(), ..found }
    }

    fn frame(salt: Salt, offset: u64, durable: u64, kind: Kind, body: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        frame::encode(&mut out, salt, offset, durable, kind as u8, 0, |out| out.extend_from_slice(body));
        out
    }

    fn some_frame() -> impl Strategy<Value = Vec<u8>> {
        let kind = prop_oneof![
            4 => Just(Kind::Message),
            1 => Just(Kind::LostRun),
            1 => Just(Kind::PlainBatch),
            1 => Just(Kind::Padding),
            1 => Just(Kind::QueueOperation),
        ];
        let salt = prop_oneof![4 => Just(SALT), 1 => Just(Salt(1))];
        let offset = prop_oneof![4 => 0u64..40, 1 => Just(u64::MAX), 1 => any::<u64>()];
        let body = prop_oneof![
            2 => some_bytes(),
            1 => Just(vec![0, 0, 0, 0, 0, 0, 0, 3]),
            1 => (1u32..5).prop_map(smallest_batch)
        ];
        (salt, offset, any::<u8>(), kind, body).prop_map(|(salt, offset, lag, kind, body)| {
            frame(salt, offset, offset.saturating_sub(u64::from(lag)), kind, &body)
        })
    }

    fn some_bytes() -> impl Strategy<Value = Vec<u8>> {
        prop_oneof![
            prop::collection::vec(any::<u8>(), 1..60),
            // Bytes that often form a length, a kind and an offset.
            prop::collection::vec(prop::sample::select(&[0, 0, 0, 1, 0x0f, 0x20][..]), 1..300),
            (1usize..300).prop_map(|n| vec![0; n]),
        ]
    }

    fn nested_frame() -> impl Strategy<Value = Vec<u8>> {
        (some_bytes(), some_frame(), some_bytes())
            .prop_map(|(before, inner, after)| frame(SALT, 20, 10, Kind::Message, &[before, inner, after].concat()))
    }

    /// Frames and other bytes, some of them partly overwritten by the next one, and cut anywhere.
    fn tail() -> impl Strategy<Value = Vec<u8>> {
        let part = prop_oneof![some_bytes(), some_frame(), some_frame(), nested_frame()];
        (prop::collection::vec((part, 0usize..40), 0..12), 0usize..50).prop_map(|(parts, cut)| {
            let mut bytes = Vec::new();
            for (part, back) in parts {
                // One part in five overwrites the end of the part before it.
                let at = if back < 8 { bytes.len() - back.min(bytes.len()) } else { bytes.len() };
                bytes.truncate(at);
                bytes.extend_from_slice(&part);
            }
            bytes.truncate(bytes.len() - cut.min(bytes.len()));
            bytes
        })
    }

    proptest! {
        #[test]
        fn it_finds_what_the_naive_search_finds(
            bytes in tail(), position in 0u64..5000, expected in 0u64..30, piece in 1usize..200,
        ) {
            let found = search(&bytes, piece, position, expected);
            prop_assert_eq!(without_work(found), naive(&bytes, position, expected));
        }

        #[test]
        fn shifting_is_what_zero_bytes_do(difference: u32, n in 0usize..20_000) {
            let zeros = vec![0; n];
            let by_bytes = crc32c::crc32c_append(difference, &zeros) ^ crc32c::crc32c_append(0, &zeros);
            prop_assert_eq!(POWERS.with(|powers| powers.shift(difference, n, &mut Work::default())), by_bytes);
        }

        #[test]
        fn zeros_are_counted(before in 0usize..100, after in prop::collection::vec(any::<u8>(), 0..40)) {
            let mut bytes = vec![0; before];
            bytes.extend_from_slice(&after);
            prop_assert_eq!(zeros(&bytes), bytes.iter().take_while(|&&byte| byte == 0).count());
        }
    }

    std::thread_local! {
        static POWERS: Powers = Powers::new();
    }

    #[test]
    fn the_longest_frame_is_found_behind_garbage() {
        let body = vec![7; LENGTH_MAX as usize - frame::PREFIX_BYTES];
        let mut bytes = vec![0xee; 12_345];
        bytes.extend_from_slice(&frame(SALT, 100, 90, Kind::Message, &body));
        bytes.extend_from_slice(&frame(SALT, 101, 95, Kind::Message, b"behind it"));
        let found = search(&bytes, 1 << 20, 0, 50);
        assert_eq!(found.frames, 2);
        assert_eq!(found.first, Some(FramePosition { position: 12_345, offset: 100 }));
        assert_eq!(found.evidence, Some(Evidence { durable: 95, position: (bytes.len() - 38) as u64 }));
    }

    #[test]
    fn a_saturated_lag_is_a_frame_but_no_evidence() {
        let bytes = frame(SALT, 1 << 40, 0, Kind::Message, b"x");
        let found = search(&bytes, 1000, 0, 1 << 40);
        assert_eq!((found.frames, found.evidence), (1, None));
    }

    #[test]
    fn an_offset_that_the_bytes_before_it_cannot_hold_is_luck_and_no_evidence() {
        for (behind, offset, frames) in
            [(0, 5, 1), (0, 6, 0), (99, 24, 1), (99, 25, 0), (100, 25, 1), (100, 1 << 60, 0)]
        {
            let mut bytes = vec![0xee; behind];
            bytes.extend_from_slice(&frame(SALT, offset, offset, Kind::Message, b"x"));
            for piece in [1, 1000] {
                let found = search(&bytes, piece, 4096, 5);
                assert_eq!(found.frames, frames, "offset {offset}, {behind} bytes behind offset 5");
                assert_eq!(found.evidence.is_some(), frames > 0);
            }
        }
        // Even batches of the smallest messages stay below the limit.
        for count in [1, 2, 1000, 100_000] {
            let mut bytes = frame(SALT, 5, 5, Kind::PlainBatch, &smallest_batch(count));
            bytes.extend_from_slice(&frame(SALT, 5 + u64::from(count), 5, Kind::Message, b"x"));
            assert_eq!(search(&bytes, 1000, 0, 5).frames, 2, "{count} messages");
        }
    }

    #[test]
    fn the_strongest_evidence_counts_and_of_equals_the_first() {
        let evidence = |durables: &[u64]| {
            let frames = durables.iter().zip(100..).map(|(&durable, n)| frame(SALT, n, durable, Kind::Message, b"x"));
            search(&frames.collect::<Vec<_>>().concat(), 1000, 0, 100).evidence
        };
        assert_eq!(evidence(&[7, 9, 9, 8]), Some(Evidence { durable: 9, position: 30 }));
        assert_eq!(evidence(&[9, 7, 9]), Some(Evidence { durable: 9, position: 0 }));
    }

    #[test]
    fn a_frame_of_another_segment_is_none() {
        let bytes = frame(Salt(SALT.0 ^ 1), 9, 9, Kind::Message, b"smuggled");
        assert_eq!(search(&bytes, 1000, 0, 9).frames, 0);
    }

    #[test]
    fn zeros_cost_nothing_and_are_not_kept() {
        let zeros = vec![0; 1 << 20];
        let mut search = Search::new(4096, 0, SALT);
        search.push(&zeros);
        // The last three zeros may be the beginning of a length.
        [1000, 1 << 20, 1 << 20].into_iter().for_each(|end| search.push(&zeros[3..end]));
        assert_eq!(search.window.capacity(), 1 << 20);
        assert_eq!(
            search.finish(),
            SearchOutcome { work: Work { moved_bytes: 3 * 3, ..Work::default() }, ..SearchOutcome::default() }
        );
    }

    #[test]
    fn a_frame_costs_two_multiplications_and_its_bytes_twice() {
        let bytes = frame(SALT, 5, 5, Kind::Message, &[7; 1000]);
        let mut search = Search::new(0, 5, SALT);
        search.push(&bytes);
        assert_eq!(search.found().frames, 1);
        // The tables of powers have 4096 and 4113 entries. The 8 bytes are those before the offset, whose prefix is
        // needed too.
        let checksummed_bytes = 8 + 2 * bytes.len() as u64;
        let work = Work { candidates: 1, multiplications: 4096 + 4113 + 2, checksummed_bytes, moved_bytes: 0 };
        assert_eq!(search.finish().work, work);
    }

    #[test]
    fn only_what_may_be_a_frame_is_waited_for() {
        for (offset, kind_byte, waits) in
            [(5u64, Kind::Message as u8, true), (6, Kind::Message as u8, false), (5, 0x0f, false)]
        {
            let mut bytes = vec![0xee; 64];
            bytes[..4].copy_from_slice(&LENGTH_MAX.to_be_bytes());
            bytes[8..HEADER_BYTES].copy_from_slice(&offset.to_be_bytes());
            bytes[HEADER_BYTES + 4] = kind_byte;
            let mut search = Search::new(0, 5, SALT);
            search.push(&bytes);
            assert_eq!(search.decided == 0, waits, "offset {offset}, kind byte {kind_byte}");
        }
    }

    #[test]
    fn the_window_is_doubled_up_to_two_frames() {
        // Two places that look like the longest frame. When the first is decided, less than half of the window can be
        // dropped.
        let mut bytes = vec![0; 26 << 20];
        for begin in [0, 8 << 20] {
            bytes[begin..begin + 4].copy_from_slice(&LENGTH_MAX.to_be_bytes());
        }
        let mut search = Search::new(0, 0, SALT);
        let capacities = bytes.chunks(1_100_000).map(|piece| {
            search.push(piece);
            search.window.capacity()
        });
        let mut capacities: Vec<usize> = capacities.collect();
        capacities.dedup();
        assert_eq!(capacities, [1_100_000, 2_200_000, 4_400_000, 8_800_000, 17_600_000, 33_685_536]);
    }

    /// Debug builds search fewer bytes, because each takes a hundred times as long.
    const WORST_BYTES: usize = if cfg!(debug_assertions) { 2 << 20 } else { 64 << 20 };

    fn assert_linear(found: &SearchOutcome, bytes: usize) {
        let (bytes, work) = (bytes as u64, found.work);
        assert!(work.candidates <= bytes);
        assert_eq!(work.multiplications, 2 * work.candidates + Powers::MULTIPLICATIONS);
        // All bytes twice for the prefixes, which start anew when bytes are moved. Once for the starts, and once for
        // frames that are found. And for each candidate its end, which is half a step on average.
        assert!(work.checksummed_bytes <= 4 * bytes + 32 * work.candidates, "{work:?}");
        assert!(work.moved_bytes <= bytes);
    }

    /// Searches a repeated pattern. Offset 0 is expected, so the pattern must have small offsets eight bytes after its
    /// lengths.
    fn worst(period: &[u8]) -> SearchOutcome {
        let bytes: Vec<u8> = period.iter().copied().cycle().take(WORST_BYTES).collect();
        let found = search(&bytes, 1 << 20, 0, 0);
        assert_linear(&found, bytes.len());
        assert_eq!(found.frames, 0);
        found
    }

    #[test]
    fn the_content_with_the_most_candidates_is_searched_in_linear_work() {
        // A valid length has a byte that is not zero. A possible offset follows eight bytes later, and begins with four
        // zeros. This pattern has the lengths 15, 3840 and 983,040. As offsets, these numbers are possible after a
        // while.
        let found = worst(&[0, 0, 0, 15, 0, 0, 0, 0, 0, 0, 0, 0]);
        let fitting = (WORST_BYTES - (1 << 20)) / 12 * 2 + WORST_BYTES.saturating_sub(6 << 20) / 12;
        assert!(found.work.candidates >= fitting as u64, "{:?}", found.work);
    }

    #[test]
    fn the_content_with_the_longest_candidates_is_searched_in_linear_work() {
        // The lengths are 256 bytes, 64 KiB and 16 MiB, with the offsets 0, 1 and 256.
        let found = worst(&[0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        let fitting = (WORST_BYTES - (1 << 20)) / 14 * 2 + WORST_BYTES.saturating_sub(17 << 20) / 14;
        assert!(found.work.candidates >= fitting as u64, "{:?}", found.work);
    }

    #[test]
    fn a_batch_is_not_walked_before_its_checksum_fits() {
        // A batch whose content contradicts itself is counted as a candidate, so its messages were not checked. It is
        // no frame, whether its checksum is correct or not.
        let mut bytes = frame(SALT, 3, 3, Kind::PlainBatch, &[0, 0, 0, 9, 1, 2, 3]);
        let sealed = search(&bytes, 1000, 0, 3);
        assert_eq!((sealed.work.candidates, sealed.frames), (1, 0));
        bytes[4] ^= 1;
        let found = search(&bytes, 1000, 0, 3);
        assert_eq!((found.work.candidates, found.frames), (1, 0));
    }

    #[test]
    fn frames_within_frames_are_confirmed_once() {
        // Only a writer who knows the salt can do this: each frame is the body of the next one.
        let mut bytes = vec![1];
        for offset in (10..3000).rev() {
            bytes = frame(SALT, offset, offset, Kind::Message, &bytes);
        }
        let found = search(&bytes, 1 << 20, 0, 10);
        assert_eq!(found.frames, 1);
        assert_linear(&found, bytes.len());
    }

    #[test]
    fn a_frame_yields_the_salt_it_was_sealed_with() {
        assert_eq!(multiply(X8_INVERSE, Powers::X8), Powers::ONE);
        for salt in [Salt(0), Salt(1), SALT, Salt(u32::MAX)] {
            for size in [1, 2, 3, 4, 100, 4096, 70_001] {
                let mut bytes = Vec::new();
                frame::encode(&mut bytes, salt, 1 << 40, 3, Kind::Message as u8, -5, |out| {
                    out.resize(out.len() + size, b'v')
                });
                assert_eq!(derive_salt(&bytes), Some(salt), "{size} bytes");
                assert_eq!(derive_salt(&bytes[..bytes.len() - 1]), None);
                let last = bytes.len() - 1;
                bytes[last] ^= 1;
                assert_ne!(derive_salt(&bytes), Some(salt));
            }
        }
        assert_eq!(derive_salt(&[0; 64]), None);
        assert_eq!(derive_salt(&[]), None);
    }
}
