//! The decoders of compressed batches that the program supplies to the core: libzstd.

use plimsoll_core::format::compression::{Decoders, ZstdDecoder};
use std::cell::RefCell;
use zstd_safe::{DCtx, DParameter, InBuffer, OutBuffer, ResetDirective};

pub(crate) fn fastest() -> Decoders {
    Decoders::default().with_zstd(&Libzstd)
}

#[derive(Debug)]
struct Libzstd;

thread_local! {
    /// It has tables and a buffer for one block, whatever the window is.
    static CONTEXT: RefCell<DCtx<'static>> = RefCell::new({
        let mut context = DCtx::create();
        context.set_parameter(DParameter::StableOutBuffer(true)).expect("the bundled library has this option");
        context
    });
}

impl ZstdDecoder for Libzstd {
    fn decompress(&self, frame: &[u8], out: &mut Vec<u8>) -> bool {
        // Given a whole frame at once, libzstd takes a path that allows blocks of any size.
        let Some((first, rest)) = frame.split_at_checked(1) else { return false };
        let (mut first, mut rest, mut out) = (InBuffer::around(first), InBuffer::around(rest), OutBuffer::around(out));
        CONTEXT.with_borrow_mut(|context| {
            context.reset(ResetDirective::SessionOnly).is_ok()
                && context.decompress_stream(&mut out, &mut first).is_ok()
                && context.decompress_stream(&mut out, &mut rest) == Ok(0)
                && rest.pos() == rest.src.len()
        })
    }
}
