//! `plimsoll flow`: a follow-up job that comes when a set of jobs is done.

mod lists;

use super::connection::{Connection, topic_name};
use super::failure::{Failure, exit_code, say};
use super::{escape, topic_names, values};
use crate::flow_json::{OnFailure, ShownFlow};
use clap::Subcommand;
use clap::builder::NonEmptyStringValueParser;
use plimsoll_client::{Flow, FlowState, FollowUp};

/// Run a follow-up job when a set of jobs is done
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  plimsoll flow open book-7 @zips 'book 7'
  seq 100 | plimsoll pub @pages --flow book-7
  plimsoll flow close book-7
  plimsoll flow show book-7 --wait 1m
  plimsoll flow results book-7")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
}

#[derive(Subcommand, Debug)]
enum Verb {
    Open(OpenArgs),
    Close(CloseArgs),
    List(lists::ListArgs),
    Show(lists::ShowArgs),
    Jobs(lists::JobsArgs),
    Results(lists::ResultsArgs),
    /// End a flow without its follow-up, and cancel its jobs that are not running
    Cancel(Named),
    /// Forget a flow that has ended, so that its name is free
    Delete(Named),
}

#[derive(clap::Args, Debug)]
struct Named {
    /// The name of the flow
    #[arg(value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Print JSON
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    connection: Connection,
}

/// Open a flow, and say what its follow-up is
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Add jobs with plimsoll pub --flow NAME, and then close the flow. Opening the same flow again changes nothing, also \
after it has ended. A body that begins with @ or - goes after --.")]
struct OpenArgs {
    #[command(flatten)]
    named: Named,
    /// The topic of the follow-up, also written @zips
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer())]
    topic: String,
    /// The value of the follow-up
    #[arg(value_name = "BODY", default_value = "", hide_default_value = true)]
    body: String,
    /// What the follow-up does if a job has failed for good
    #[arg(long, value_enum, default_value_t = OnFailure::Wait)]
    on_failure: OnFailure,
    /// In a topic with several work queues, the one in which the flow's jobs count. May be given several times
    #[arg(long = "queue", value_name = "QUEUE")]
    queues: Vec<String>,
    /// The priority of the follow-up, if its topic has priorities
    #[arg(long, value_name = "N", default_value_t = 0)]
    priority: u32,
    /// The key of the follow-up
    #[arg(long)]
    key: Option<String>,
    /// A header of the follow-up. May be given several times
    #[arg(long = "header", value_name = "NAME=VALUE", value_parser = values::header)]
    headers: Vec<(Vec<u8>, Vec<u8>)>,
}

/// Let the follow-up come when all jobs are done. Until then, more can be added
#[derive(clap::Args, Debug)]
struct CloseArgs {
    #[command(flatten)]
    named: Named,
    /// Don't wait for the retries of jobs that have failed, or that fail later
    #[arg(long)]
    anyway: bool,
}

/// Runs the verb.
pub(crate) fn run(args: Args) -> i32 {
    match args.verb {
        Verb::Open(args) => exit_code("flow open", open(&args)),
        Verb::Close(args) => exit_code("flow close", close(&args)),
        Verb::List(args) => exit_code("flow list", lists::list(&args)),
        Verb::Show(args) => lists::show(&args).unwrap_or_else(|failure| exit_code("flow show", Err(failure))),
        Verb::Jobs(args) => exit_code("flow jobs", lists::jobs(&args)),
        Verb::Results(args) => lists::results(&args).unwrap_or_else(|failure| exit_code("flow results", Err(failure))),
        Verb::Cancel(named) => exit_code("flow cancel", cancel(&named)),
        Verb::Delete(named) => exit_code("flow delete", delete(&named)),
    }
}

impl Named {
    /// Prints the flow after a change, or else this sentence.
    fn tell(&self, flow: &Flow, sentence: String) -> Result<(), Failure> {
        match self.json {
            true => say(escape::json(&serde_json::to_value(ShownFlow::changed(flow))?)),
            false => say(escape::text(sentence)),
        }
    }
}

fn open(args: &OpenArgs) -> Result<(), Failure> {
    let (name, queues) = (&args.named.name, Vec::from_iter(args.queues.iter().map(String::as_str)));
    let mut follow_up = FollowUp::new(&args.topic, args.body.as_bytes());
    (follow_up.key, follow_up.headers) = (args.key.as_deref().map(str::as_bytes), &args.headers);
    (follow_up.priority, follow_up.queues) = (args.priority, &queues);
    follow_up.continues_on_failure = args.on_failure == OnFailure::Continue;
    let flow = args.named.connection.connect()?.open_flow(name, &follow_up)?;
    let sentence = match flow.was_changed {
        true => format!("opened flow {name}; add its jobs with plimsoll pub --flow, and then close it"),
        false => format!("flow {name} exists already, and is {}; nothing was changed", flow.state.as_str()),
    };
    args.named.tell(&flow, sentence)
}

fn close(CloseArgs { named, anyway }: &CloseArgs) -> Result<(), Failure> {
    let (mut client, name) = (named.connection.connect()?, &named.name);
    let flow = if *anyway { client.close_flow_anyway(name)? } else { client.close_flow(name)? };
    let closed =
        if flow.was_changed { format!("closed flow {name}") } else { format!("flow {name} is closed already") };
    let next = match (flow.state, flow.unfinished) {
        (FlowState::Failed, _) => "it has failed: see plimsoll flow show".to_owned(),
        _ if flow.unfinished + flow.done + flow.failed == 0 => {
            format!("it has no jobs, so its follow-up goes to {} at once", flow.topic)
        }
        (FlowState::Done, _) => format!("its follow-up is in {}", flow.topic),
        (_, 0) => format!("no job is unfinished, so its follow-up goes to {} now", flow.topic),
        (_, 1) => "its follow-up waits for 1 job".to_owned(),
        (_, jobs) => format!("its follow-up waits for {jobs} jobs"),
    };
    named.tell(&flow, format!("{closed}; {next}"))
}

fn cancel(named: &Named) -> Result<(), Failure> {
    let flow = named.connection.connect()?.cancel_flow(&named.name)?;
    named.tell(
        &flow,
        format!(
            "flow {} is cancelled, with its waiting jobs; those that are running go on, and are not retried",
            flow.name
        ),
    )
}

fn delete(named: &Named) -> Result<(), Failure> {
    let flow = named.connection.connect()?.delete_flow(&named.name)?;
    named.tell(&flow, format!("deleted flow {}", flow.name))
}
