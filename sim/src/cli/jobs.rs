//! `jobs`: runs seeds whose clients use messages for later, the order by key and retries, and reports the broken promises.

use super::Exit;
pub(crate) use super::streams::Args;

pub(crate) const ABOUT: &str = "Schedule, order, cancel and retry jobs on a broker that loses power";

pub(crate) fn run(args: Args) -> Result<Exit, String> {
    super::streams::run_world(args, "jobs", plimsoll_sim::jobs::run)
}
