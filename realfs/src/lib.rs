//! The program `plimsoll`: the broker on Linux files and TCP, and its command line.
//!
//! The client library is a package of its own, `plimsoll-client`.

mod ages;
mod calls;
pub mod cli;
mod escape;
mod exit;
mod http;
mod json;
mod letters;
mod owner;
pub mod server;
mod text;
