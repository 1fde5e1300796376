//! Fuzz targets. `cargo test` runs them as plain tests, `cargo bolero test` with a fuzzer.

mod fuzz_journal;
mod fuzz_record;
mod fuzz_record_batch;
mod fuzz_search;
mod seeded;
