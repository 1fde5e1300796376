//! The four codecs of Kafka's batches. Each unpacks in steps, between which other clients have their turns, and stops
//! at a limit (P13).
//!
//! A wrong checksum or size of the codec's own is malformed. But the decoders accept more forms than those of Kafka's
//! consumers do, so they also say whether the input is *portable*. Only then may it be stored and sent as it is.

mod encoder;
mod fse;
mod gzip;
mod huffman;
mod lz4;
mod lz4_block;
mod sequences;
mod snappy;
mod zstd;

pub use encoder::{Encoder, ZstdEncoder};
pub(super) use encoder::{GzipEncoder, NoEncoder};

use alloc::vec::Vec;
use core::fmt;
use core::ops::Range;
use core::panic::RefUnwindSafe;
use core::pin::pin;
use core::task::{Context, Poll, Waker};

/// Roughly how much one step reads or unpacks.
pub(crate) const STEP_BYTES: usize = 64 << 10;
/// Unpacking so many bytes is one unit of [work](crate::budget::meter), in the slowest codec.
const BYTES_A_UNIT: usize = 16;

/// A codec, with Kafka's number for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[repr(u8)]
pub enum Compression {
    /// The records as they are.
    #[default]
    None = 0,
    /// RFC 1952.
    Gzip = 1,
    /// One raw block, or several in the framing of snappy-java.
    Snappy = 2,
    /// LZ4's frame format.
    Lz4 = 3,
    /// RFC 8878.
    Zstd = 4,
}

impl Compression {
    /// `None` if no codec has this number.
    pub(crate) fn from_number(number: u8) -> Option<Compression> {
        [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd].get(usize::from(number)).copied()
    }

    /// The value of a producer's `compression.type`.
    pub fn name(self) -> &'static str {
        ["none", "gzip", "snappy", "lz4", "zstd"][self as usize]
    }
}

/// A faster decoder of zstd than the core's own, which a backend can supply.
///
/// It must refuse what RFC 8878 forbids, or the broker could store a batch that its own decoder can't read. Only
/// Huffman-coded literals and the window are exempt, because the core checks those itself.
pub trait ZstdDecoder: Sync + RefUnwindSafe + fmt::Debug {
    /// Unpacks `frame`, which is one whole frame, into the capacity of the empty vector `out`. Returns false if the
    /// frame is invalid, has a wrong checksum, or does not fit.
    fn decompress(&self, frame: &[u8], out: &mut Vec<u8>) -> bool;
}

/// The decoders to use. The default is the core's own.
#[derive(Clone, Copy, Debug, Default)]
pub struct Decoders {
    zstd: Option<&'static dyn ZstdDecoder>,
    pub(super) zstd_encoder: Option<&'static dyn ZstdEncoder>,
}

impl Decoders {
    /// Tries this decoder first for zstd.
    pub fn with_zstd(mut self, zstd: &'static dyn ZstdDecoder) -> Decoders {
        self.zstd = Some(zstd);
        self
    }

    /// Lets compaction compress with zstd. The core has only an encoder of gzip.
    pub fn with_zstd_encoder(mut self, encoder: &'static dyn ZstdEncoder) -> Decoders {
        self.zstd_encoder = Some(encoder);
        self
    }

    /// Unpacks and checks a producer's bytes as the broker does, but in one step.
    ///
    /// # Errors
    /// Fails if they are malformed, or unpack to more than `bytes_max`.
    pub fn decompress(
        self,
        compression: Compression,
        input: &[u8],
        bytes_max: usize,
    ) -> Result<Decompressed, DecompressError> {
        at_once(self.decompress_in_steps(compression, input, Source::Producer { bytes_max }, &async |_, _| {}))
    }

    /// After each step it calls `pause` with the [work](crate::budget::meter) of that step and the memory in
    /// use.
    pub(crate) async fn decompress_in_steps(
        self,
        compression: Compression,
        input: &[u8],
        source: Source,
        pause: &impl AsyncFn(u64, usize),
    ) -> Result<Decompressed, DecompressError> {
        let (Source::Producer { bytes_max } | Source::Stored { bytes: bytes_max }) = source;
        let is_stored = matches!(source, Source::Stored { .. });
        let mut output = DecoderOutput {
            bytes: Vec::new(),
            bytes_max,
            is_stored,
            is_portable: !is_stored,
            is_too_large: false,
            unpaused_bytes: 0,
            pause,
        };
        let result = match compression {
            Compression::None => output.check(input.len()).map(|()| output.bytes.extend_from_slice(input)),
            Compression::Gzip => gzip::decompress(input, &mut output).await,
            Compression::Snappy => snappy::decompress(input, &mut output).await,
            Compression::Lz4 => lz4::decompress(input, &mut output).await,
            Compression::Zstd => zstd::decompress(input, self.zstd, &mut output).await,
        };
        pause((output.unpaused_bytes / BYTES_A_UNIT) as u64, output.bytes.capacity()).await;
        match result {
            Some(()) => Ok(Decompressed { bytes: output.bytes, is_portable: output.is_portable && !input.is_empty() }),
            None if output.is_too_large => Err(DecompressError::TooLarge),
            None => Err(DecompressError::Malformed),
        }
    }
}

impl PartialEq for Decoders {
    fn eq(&self, other: &Decoders) -> bool {
        fn address<T: ?Sized>(supplied: Option<&T>) -> Option<*const ()> {
            supplied.map(|supplied| core::ptr::from_ref(supplied).cast())
        }
        address(self.zstd) == address(other.zstd) && address(self.zstd_encoder) == address(other.zstd_encoder)
    }
}

impl Eq for Decoders {}

/// Where compressed bytes come from.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    Producer {
        bytes_max: usize,
    },
    /// They were found portable before they were stored, and unpack to so many bytes.
    Stored {
        bytes: usize,
    },
}

/// The result of [`Decoders::decompress`].
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Decompressed {
    /// The unpacked bytes.
    pub bytes: Vec<u8>,
    /// Whether the input has the strict form that the decoders of Kafka's consumers need.
    pub is_portable: bool,
}

/// Why bytes were not unpacked.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DecompressError {
    /// They are not in the format of their codec, or state a wrong checksum or size.
    #[error("the compressed bytes are malformed")]
    Malformed,
    /// They unpack to more than the limit.
    #[error("the compressed bytes unpack to more than the limit")]
    TooLarge,
}

/// Runs steps whose pauses don't wait.
pub(crate) fn at_once<T>(steps: impl Future<Output = T>) -> T {
    match pin!(steps).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => result,
        Poll::Pending => unreachable!("no pause waits"),
    }
}

/// What a decoder writes to. Decoders return `None` if the input is malformed or too large.
struct DecoderOutput<'a, P> {
    bytes: Vec<u8>,
    bytes_max: usize,
    is_stored: bool,
    /// False from the start for stored bytes, which spares them the checks.
    is_portable: bool,
    is_too_large: bool,
    unpaused_bytes: usize,
    pause: &'a P,
}

impl<P: AsyncFn(u64, usize)> DecoderOutput<'_, P> {
    /// Allocates for the likely size, because a vector that grows is copied.
    fn reserve_for(&mut self, input: &[u8]) {
        const USUAL_RATIO: usize = 6;
        const GUESS_MAX: usize = 5 << 18;
        let guess = (USUAL_RATIO * input.len()).min(GUESS_MAX);
        self.bytes.reserve_exact(if self.is_stored { self.bytes_max + 1 } else { guess });
    }

    /// Makes `bytes` at least so long, or one byte longer than the limit.
    fn grow_to(&mut self, length: usize) {
        let length = length.min(self.bytes_max.saturating_add(1));
        if length > self.bytes.len() {
            self.reserve(length);
            self.bytes.resize(length, 0);
        }
    }

    /// Makes room for so many bytes in all. The capacity doubles, but not beyond the limit.
    fn reserve(&mut self, length: usize) {
        if length > self.bytes.capacity() {
            let doubled = (2 * self.bytes.capacity()).min(self.bytes_max.saturating_add(1));
            self.bytes.reserve_exact(length.max(doubled) - self.bytes.len());
        }
    }

    /// Checks a checksum or a size that the input states. Those of stored bytes were checked before they were stored.
    fn verify(&self, is_right: impl FnOnce() -> bool) -> Option<()> {
        (self.is_stored || is_right()).then_some(())
    }

    fn check(&mut self, bytes: usize) -> Option<()> {
        self.is_too_large = bytes > self.bytes_max;
        (!self.is_too_large).then_some(())
    }

    /// Counts work on so many more bytes, and pauses after a step. `decoder_bytes`: the decoder's own memory.
    async fn worked(&mut self, bytes: usize, decoder_bytes: usize) {
        self.unpaused_bytes += bytes + BYTES_A_UNIT;
        if self.unpaused_bytes >= STEP_BYTES {
            let work = core::mem::take(&mut self.unpaused_bytes) / BYTES_A_UNIT;
            (self.pause)(work as u64, self.bytes.capacity() + decoder_bytes).await;
        }
    }
}

#[inline]
fn take<'a>(input: &mut &'a [u8], bytes: usize) -> Option<&'a [u8]> {
    input.split_off(..bytes)
}

/// Takes a little-endian number of so many bytes.
#[inline]
fn little(input: &mut &[u8], bytes: usize) -> Option<usize> {
    Some(take(input, bytes)?.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

/// Fills `target` with the bytes from `source` on, which is before it. The copy can reach into its own bytes.
#[inline]
fn repeat(bytes: &mut [u8], source: usize, mut target: Range<usize>) {
    while !target.is_empty() {
        let part = (target.start - source).min(target.len());
        bytes.copy_within(source..source + part, target.start);
        target.start += part;
    }
}
