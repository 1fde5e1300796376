//! `plimsoll queue run`: lets jobs run that wait for a time.

use super::super::failure::{Failure, Unreplicated, complain, say};
use super::super::place::TopicAddress;
use super::super::positions::MessageRange;
use super::super::{hints, partitions};
use super::ids::Ids;
use plimsoll_client::JobName;
use plimsoll_client::{Code, JobState, Position};

/// Let jobs run now that are scheduled, or wait for a retry
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll queue run mails 0:1207 @orders
  plimsoll queue run mails --id order-77 @orders

The jobs become ready in this work queue only. With --order key they still wait for earlier jobs of their keys.

Exit codes: 0 all are ready now, 1 at least one did not wait for a time, 2 usage, 6 cannot connect, \
7 outcome unknown.")]
pub(super) struct Args {
    /// The work queue
    group: String,
    /// The jobs, as `pub` or `queue scheduled` printed them, or ranges such as 2:17-20
    #[arg(required_unless_present = "ids")]
    jobs: Vec<MessageRange>,
    #[command(flatten)]
    ids: Ids,
    #[command(flatten)]
    at: TopicAddress,
}

/// Returns how many of the jobs did not wait for a time.
pub(super) fn run_now(Args { group, jobs, ids, at }: &Args) -> Result<usize, Failure> {
    let mut client = at.connection.connect_to_logs()?;
    hints::tell_if_without_queues(&mut client, "queue run", &at.topic);
    let logs = partitions::logs(&mut client, &at.topic)?;
    // A wrong name is found before anything is changed.
    let names = jobs.iter().flat_map(MessageRange::names).chain(ids.jobs(&mut client, &at.topic, group)?);
    let jobs = names.map(|job| Ok((job, job.log(&at.topic, &logs)?))).collect::<Result<Vec<_>, Failure>>()?;
    let (mut refused, mut unreplicated) = (0, Unreplicated::default());
    for (job, log) in jobs {
        let Some(promoted) = unreplicated.note(client.promote(&log.name, group, Position::bare(job.offset))) else {
            continue;
        };
        let why = match promoted {
            Ok(true) => {
                say(format_args!("{job} is due now in {group}"))?;
                continue;
            }
            Ok(false) => {
                let steps = client
                    .job(&at.topic, JobName::Position(Position::new(log.partition, job.offset)))
                    .unwrap_or_default();
                match steps.iter().find(|step| step.queue == *group).map(|step| step.state) {
                    Some(JobState::Failed) => "it has failed; `plimsoll queue retry` runs it again".to_owned(),
                    None | Some(JobState::Unknown) => "it does not wait for a time".to_owned(),
                    Some(state) => format!("it is {}", state.as_str()),
                }
            }
            Err(error) if error.is(Code::OutOfRange) => {
                "the topic has no such message yet, or it waits for an open transaction".to_owned()
            }
            Err(error) => return Err(error.into()),
        };
        complain("queue run", format_args!("{job} was NOT changed in {group}: {why}"));
        refused += 1;
    }
    unreplicated.check()?;
    Ok(refused)
}
