//! Tests of several codecs, and fuzz targets. Each codec has its other tests in its own folder.

pub(super) mod decoding;
mod fuzz_protocol;
mod fuzz_redis;
#[path = "../../../tests/seeded.rs"]
mod seeded;
mod text;
