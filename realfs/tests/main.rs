//! Tests of the command line, and of its work without a broker.

mod cli;
mod offline;
mod released;
mod serve;
