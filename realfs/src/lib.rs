//! The program `plimsoll`: the broker on Linux files and TCP, and its command line.
//!
//! The client library is a package of its own, `plimsoll-client`.

mod ages;
mod calls;
pub mod cli;
mod clock;
mod decoders;
mod escape;
mod exit;
mod flow_json;
mod http;
mod job_steps;
mod json;
mod letters;
mod owner;
mod printed_lines;
mod queue_settings;
mod replay;
mod schedule_json;
pub mod server;
mod single_log;
mod text;
