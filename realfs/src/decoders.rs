//! The decoders of compressed batches that the program supplies to the core: libzstd.

use plimsoll_core::format::compression::{Decoders, ZstdDecoder};
use std::cell::RefCell;
use zstd_safe::DCtx;

/// Before 1.6.0, libzstd accepts blocks that unpack to more than the format allows.
const STRICT_VERSION: u32 = 10_600;

pub(crate) fn fastest() -> Decoders {
    let own = Decoders::default();
    // A packager can link the system's library in place of the bundled one.
    if zstd_safe::version_number() >= STRICT_VERSION { own.with_zstd(&Libzstd) } else { own }
}

#[derive(Debug)]
struct Libzstd;

thread_local! {
    /// Its size is fixed, whatever the window of a frame is.
    static CONTEXT: RefCell<DCtx<'static>> = RefCell::new(DCtx::create());
}

impl ZstdDecoder for Libzstd {
    fn decompress(&self, frame: &[u8], out: &mut Vec<u8>) -> bool {
        CONTEXT.with_borrow_mut(|context| context.decompress(out, frame).is_ok())
    }
}
