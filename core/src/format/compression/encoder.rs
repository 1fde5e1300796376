//! The encoders for what compaction or healing has left of a compressed batch.

use alloc::boxed::Box;
use alloc::vec::Vec;
use core::fmt;
use core::panic::RefUnwindSafe;
use miniz_oxide::deflate::core::{self as deflate, CompressorOxide, TDEFLFlush, TDEFLStatus};

/// Compresses the records of one batch in steps, into a form that all of Kafka's consumers read.
pub trait Encoder {
    /// Takes the next bytes. `None`: it has failed.
    fn write(&mut self, input: &[u8]) -> Option<()>;
    /// Returns all compressed bytes. `None`: it has failed.
    fn finish(self: Box<Self>) -> Option<Vec<u8>>;
    /// Roughly how many bytes of memory it has now.
    fn memory(&self) -> usize;
}

/// An encoder of zstd, which a backend can supply.
pub trait ZstdEncoder: Sync + RefUnwindSafe + fmt::Debug {
    /// Begins a frame for about `bytes` of input, at a level of libzstd. Its window must not exceed 8 MiB.
    fn begin(&self, level: i32, bytes: usize) -> Option<Box<dyn Encoder>>;
}

/// Leaves the records as they are.
#[derive(Default)]
pub(crate) struct NoEncoder(Vec<u8>);

impl Encoder for NoEncoder {
    fn write(&mut self, input: &[u8]) -> Option<()> {
        self.0.extend_from_slice(input);
        Some(())
    }

    fn finish(self: Box<Self>) -> Option<Vec<u8>> {
        Some(self.0)
    }

    fn memory(&self) -> usize {
        self.0.capacity()
    }
}

/// Writes one member of RFC 1952.
pub(crate) struct GzipEncoder {
    deflate: Box<CompressorOxide>,
    checksum: crc32fast::Hasher,
    input_bytes: u32,
    out: Vec<u8>,
}

impl GzipEncoder {
    pub(crate) fn new(level: i32) -> GzipEncoder {
        const HEADER: [u8; 10] = [0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff];
        /// A negative size leaves out zlib's own header.
        const WINDOW_BITS: i32 = -15;
        let flags = deflate::create_comp_flags_from_zip_params(level, WINDOW_BITS, 0);
        let deflate = Box::new(CompressorOxide::new(flags));
        GzipEncoder { deflate, checksum: crc32fast::Hasher::new(), input_bytes: 0, out: HEADER.to_vec() }
    }

    fn compress(&mut self, input: &[u8], flush: TDEFLFlush, expected: TDEFLStatus) {
        let result = deflate::compress_to_output(&mut self.deflate, input, flush, |bytes| {
            self.out.extend_from_slice(bytes);
            true
        });
        assert_eq!(result, (expected, input.len()), "the output has no limit");
    }
}

impl Encoder for GzipEncoder {
    fn write(&mut self, input: &[u8]) -> Option<()> {
        self.checksum.update(input);
        self.input_bytes += input.len() as u32;
        self.compress(input, TDEFLFlush::None, TDEFLStatus::Okay);
        Some(())
    }

    fn finish(mut self: Box<Self>) -> Option<Vec<u8>> {
        self.compress(&[], TDEFLFlush::Finish, TDEFLStatus::Done);
        self.out.extend_from_slice(&self.checksum.finalize().to_le_bytes());
        self.out.extend_from_slice(&self.input_bytes.to_le_bytes());
        Some(self.out)
    }

    fn memory(&self) -> usize {
        const TABLE_BYTES: usize = 320 << 10;
        TABLE_BYTES + self.out.capacity()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p13_an_encoder_counts_the_output_that_it_holds() {
        let noise =
            Vec::from_iter((0..250_000_u64).flat_map(|n| crc32fast::hash(&(n * n).to_le_bytes()).to_le_bytes()));
        let encoders: [Box<dyn Encoder>; 2] = [Box::new(NoEncoder::default()), Box::new(GzipEncoder::new(1))];
        for mut encoder in encoders {
            encoder.write(&noise).unwrap();
            let memory = encoder.memory();
            let output_bytes = encoder.finish().unwrap().len();
            assert!((output_bytes..3 * output_bytes).contains(&memory), "{memory} for {output_bytes}");
        }
    }
}
