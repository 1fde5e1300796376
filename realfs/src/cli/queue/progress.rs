//! `plimsoll queue progress`: a running job tells how far it is.

use super::super::failure::Failure;
use super::super::partitions;
use super::super::place::TopicAddress;
use super::super::positions::MessageName;
use plimsoll_client::Position;

/// Tell how far a running job is, for `plimsoll job` and the page
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Example, in the command of `queue work --exec`:
  plimsoll queue progress \"$PLIMSOLL_GROUP\" \"$PLIMSOLL_POSITION\" '3 of 10' @orders

The broker keeps 1,024 bytes of the text in memory, until the delivery ends.

Exit codes: 0 done, 1 the job is not running, 2 usage, 6 cannot connect.")]
pub(super) struct Args {
    /// The work queue
    group: String,
    /// The job, such as 2:17
    job: MessageName,
    /// Any text
    text: String,
    #[command(flatten)]
    at: TopicAddress,
}

pub(super) fn tell(Args { group, job, text, at }: &Args) -> Result<(), Failure> {
    let mut client = at.connection.connect_to_logs()?;
    let logs = partitions::logs(&mut client, &at.topic)?;
    Ok(client.progress(&job.log(&at.topic, &logs)?.name, group, Position::bare(job.offset), text)?)
}
