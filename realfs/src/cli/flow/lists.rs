//! `plimsoll flow list`, `show`, `jobs` and `results`.

use super::Named;
use crate::cli::connection::Connection;
use crate::cli::failure::{Failure, complain, output, say};
use crate::cli::table::{Column, Table, When};
use crate::cli::view::ViewArgs;
use crate::cli::{escape, job, time, values};
use crate::exit;
use crate::flow_json::{self, FlowJobSelection, ShownFlow, ShownFlowJob};
use plimsoll_client::worker_policy::is_temporary;
use plimsoll_client::{Client, Error, Flow, FlowJob, FlowJobs, FlowState, JobName, JobStep, Position};
use std::io::Write;
use std::thread;
use std::time::{Duration, Instant};

/// `show` names so many unfinished jobs, and so many that have failed.
const JOBS_SHOWN: usize = 5;
/// During a wait, the flow is asked for again after this time.
const PAUSE: Duration = Duration::from_millis(100);

/// List the flows
#[derive(clap::Args, Debug)]
pub(super) struct ListArgs {
    /// Only those in this state
    #[arg(long, value_enum)]
    state: Option<flow_json::FlowState>,
    #[command(flatten)]
    view: ViewArgs,
    #[command(flatten)]
    connection: Connection,
}

/// Show how far a flow is, what it waits for, and which of its jobs have failed
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Exit codes: 0 found, 1 the broker answered ERR, 2 usage, 6 cannot connect. With --wait: 0 it is done, \
1 it has failed or is cancelled, 7 it has not ended in that time.")]
pub(super) struct ShowArgs {
    #[command(flatten)]
    named: Named,
    /// Wait so long until it is done, has failed or is cancelled
    #[arg(long, value_name = "TIME", value_parser = values::duration)]
    wait: Option<Duration>,
}

/// List the jobs of a flow, one on each line
#[derive(clap::Args, Debug)]
pub(super) struct JobsArgs {
    #[command(flatten)]
    named: Named,
    /// Only those in this state
    #[arg(long, value_enum, default_value_t = FlowJobSelection::All)]
    state: FlowJobSelection,
}

/// Print the results of a flow's jobs that are done
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Each result is printed byte for byte, and ends with a newline. Those of one partition are in the order of their jobs. \
With --json each line is an object, which also names the job. The work queues need --keep-results.

Exit codes: 0 all were printed, 8 a job that is done has no result, 1 the broker answered ERR, 2 usage, \
6 cannot connect.")]
pub(super) struct ResultsArgs {
    #[command(flatten)]
    named: Named,
}

const COLUMNS: [Column<Flow>; 9] = [
    ("name", When::Always, |it| it.name.clone()),
    ("state", When::Always, |it| it.state.as_str().into()),
    ("unfinished", When::Always, |it| it.unfinished.to_string()),
    ("done", When::Always, |it| it.done.to_string()),
    ("failed", When::Always, |it| it.failed.to_string()),
    ("follow-up", When::Always, |it| it.follow_up.map_or(it.topic.clone(), |job| format!("{} {job}", it.topic))),
    ("opened", When::Always, |it| time::show(it.opened_ms)),
    ("ended", When::Wide, |it| it.ended_ms.map_or("-".into(), time::show)),
    ("on-failure", When::Wide, |it| if it.continues_on_failure { "continue" } else { "wait" }.into()),
];

pub(super) fn list(args: &ListArgs) -> Result<(), Failure> {
    args.view.print("flow list", args.connection.connect()?, |client, out| {
        let all = client.flows(args.state.map(Into::into))?;
        if args.view.json {
            let objects = serde_json::to_value(Vec::from_iter(all.iter().map(ShownFlow::of)))?;
            return Ok(writeln!(out, "{}", escape::json(&objects))?);
        }
        Table::of(&COLUMNS, &all, args.view.wide).print(out)?;
        for flow in &all {
            let failed = flow.failed_job.as_ref().filter(|_| flow.state == FlowState::Failed).map(describe);
            for problem in flow.problem.iter().chain(&failed) {
                writeln!(out, "{}", escape::text(format!("{}: {problem}", flow.name)))?;
            }
        }
        Ok(())
    })
}

/// Returns the exit code.
pub(super) fn show(ShowArgs { named, wait }: &ShowArgs) -> Result<i32, Failure> {
    let mut client = named.connection.connect()?;
    let flow = await_end(&mut client, &named.name, wait.unwrap_or_default())?;
    if named.json {
        say(escape::json(&serde_json::to_value(ShownFlow::of(&flow))?))?;
    } else {
        print_details(&mut client, &flow)?;
    }
    Ok(match wait.map(|_| flow.state) {
        None | Some(FlowState::Done) => 0,
        Some(FlowState::Open | FlowState::Running) => exit::UNKNOWN,
        Some(_) => exit::REFUSED,
    })
}

fn await_end(client: &mut Client, name: &str, wait: Duration) -> Result<Flow, Failure> {
    let begun = Instant::now();
    loop {
        match client.flow(name) {
            Ok(flow) if !matches!(flow.state, FlowState::Open | FlowState::Running) => return Ok(flow),
            Err(error) if !is_temporary(&error) => return Err(error.into()),
            result if begun.elapsed() >= wait => return Ok(result?),
            _ => thread::sleep(PAUSE),
        }
    }
}

fn print_details(client: &mut Client, flow: &Flow) -> Result<(), Failure> {
    let mut out = output();
    Table::of(&COLUMNS, std::slice::from_ref(flow), true).print(&mut out)?;
    let mut lines = Vec::from_iter(flow.problem.clone());
    for (which, count) in [(FlowJobs::Unfinished, flow.unfinished), (FlowJobs::Failed, flow.failed)] {
        let jobs = if count > 0 { client.flow_jobs(&flow.name, which, None)? } else { Vec::new() };
        for job in jobs.iter().take(JOBS_SHOWN) {
            let steps = steps_of(client, &job.topic, job.position)?;
            let step = steps.iter().rfind(|step| step.queue == job.queue && step.position == job.position);
            lines.push(line_of_job(job, step));
        }
        if count > JOBS_SHOWN as u64 {
            lines.push(format!("plimsoll flow jobs --state {} lists all {count}", which.as_str()));
        }
    }
    if let Some(position) = flow.follow_up {
        for step in steps_of(client, &flow.topic, position)? {
            lines.push(format!("the follow-up is {} in work queue {}{}", step.state.as_str(), step.queue, why(&step)));
        }
    }
    if flow.state == FlowState::Failed {
        lines.push("plimsoll flow close --anyway lets the follow-up come all the same; flow cancel gives it up".into());
    }
    if !flow.is_closed {
        lines.push("its follow-up comes only after plimsoll flow close".into());
    }
    for line in lines {
        writeln!(out, "{}", escape::text(line))?;
    }
    Ok(out.flush()?)
}

/// Nothing if the topic is gone, or the user may not look at its jobs.
fn steps_of(client: &mut Client, topic: &str, position: Position) -> Result<Vec<JobStep>, Failure> {
    match client.job(topic, JobName::Position(position)) {
        Err(Error::Broker(_)) => Ok(Vec::new()),
        steps => Ok(steps?),
    }
}

/// `step`: what its queue knows of it.
fn line_of_job(job: &FlowJob, step: Option<&JobStep>) -> String {
    let FlowJob { topic, position, queue, state, .. } = job;
    match (state.as_str(), step) {
        ("unfinished", Some(step)) => format!("job {position} of {topic} is {}{}", step.state.as_str(), why(step)),
        ("unfinished", None) => format!("job {position} of {topic} is unfinished"),
        ("dead-letter", Some(step)) if !step.is_settled => {
            format!("{}{}; to go on: plimsoll queue retry {queue} @{topic} {position}", describe(job), why(step))
        }
        ("dead-letter", Some(step)) => format!("{}{}", describe(job), why(step)),
        _ => describe(job),
    }
}

fn why(step: &JobStep) -> String {
    Some(job::details(step)).filter(|text| text != "-").map(|text| format!(" ({text})")).unwrap_or_default()
}

fn describe(FlowJob { topic, position, queue, state, .. }: &FlowJob) -> String {
    format!("job {position} of {topic} has failed in work queue {queue}: {state}")
}

pub(super) fn jobs(JobsArgs { named, state }: &JobsArgs) -> Result<(), Failure> {
    each_job(named, (*state).into(), |job, out| {
        let FlowJob { topic, position, queue, state, .. } = job;
        Ok(writeln!(out, "{}", escape::text(format!("{topic} {position} {queue} {state}")))?)
    })
    .map(drop)
}

/// Returns the exit code.
pub(super) fn results(ResultsArgs { named }: &ResultsArgs) -> Result<i32, Failure> {
    let missing = each_job(named, FlowJobs::Results, |job, out| {
        if let Some(result) = &job.result {
            out.write_all(result.strip_suffix(b"\n").unwrap_or(result))?;
            writeln!(out)?;
        }
        Ok(())
    })?;
    if missing == 0 {
        return Ok(0);
    }
    let advice = "a work queue keeps results only with --keep-results, and only for that time";
    complain("flow results", format_args!("{missing} of the jobs that are done have no result; {advice}"));
    Ok(exit::NOT_FOUND)
}

/// Prints the jobs as they come: as JSON, or with `print`. Returns how many had no result.
fn each_job(
    named: &Named,
    which: FlowJobs,
    print: impl Fn(&FlowJob, &mut dyn Write) -> Result<(), Failure>,
) -> Result<u64, Failure> {
    let (mut client, mut out) = (named.connection.connect()?, output());
    let (mut after, mut without_result) = (None::<String>, 0);
    loop {
        let jobs = client.flow_jobs(&named.name, which, after.as_deref())?;
        let Some(last) = jobs.last() else { break };
        after = Some(last.cursor.clone());
        for job in &jobs {
            without_result += u64::from(job.result.is_none());
            match named.json {
                true => writeln!(out, "{}", escape::json(&serde_json::to_value(ShownFlowJob::of(job))?))?,
                false => print(job, &mut out)?,
            }
        }
    }
    out.flush()?;
    Ok(without_result)
}
