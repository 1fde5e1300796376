//! `kafka`: runs seeds whose clients speak the protocol of Kafka, and reports the broken promises.

use super::Exit;
pub(crate) use super::streams::Args;

pub(crate) const ABOUT: &str = "Produce, consume in a group and compact as Kafka's clients, on a broker that loses power";

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    super::streams::run_world(args, "kafka", plimsoll_sim::kafka::run)
}
