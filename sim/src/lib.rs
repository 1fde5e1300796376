//! Runs the Plimsoll broker on a simulated disk that loses power, and checks that it keeps its promises.
//!
//! | to see | start at |
//! |---|---|
//! | a random run: a broker with its clients, network, disk and operator | [`world`] |
//! | small workloads that are crashed at every possible moment | [`enumerate`](mod@enumerate) |
//! | a broker with copies on several disks | [`copies`] |
//! | a broker for a scripted test | [`harness`] |
//! | what a file system may lose | [`disk`] |
//! | which promises are checked, and by which check | [`promise`] |
//! | how a seed or a tape decides what happens | [`tape`] |
//! | many seeds at once, a shorter tape, a run as a page | [`batch`], [`shrink`], [`report`] |
//! | how the checks are tested | [`mutant`] |
//! | what `plimsoll demo` shows | [`power_loss`] |
#![forbid(unsafe_code)]

pub mod batch;
mod checker;
mod clean_mark;
pub mod copies;
pub mod disk;
mod driver;
pub mod enumerate;
pub mod harness;
mod model;
pub mod mutant;
mod notice;
pub mod passwords;
mod paths;
pub mod power_loss;
pub mod promise;
pub mod report;
pub mod shrink;
mod stored;
pub mod tape;
pub mod trace;
pub mod world;
