//! Tests of the command line, and of its work without a broker.

mod cli;
mod compacted;
mod jobs;
mod offline;
mod offline_commit_log;
mod offline_compressed;
mod offline_kafka_txn;
mod serve;
