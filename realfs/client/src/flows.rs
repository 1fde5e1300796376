//! Flows: a follow-up job that the broker publishes when a set of jobs is done (P32).

use crate::client::requests;
use crate::error::Error;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Word, header_word, percent};

/// What [`Client::open_flow`](crate::Client::open_flow) is given: the job that follows the jobs of the flow.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct FollowUp<'a> {
    /// The topic to which it is published.
    pub topic: &'a str,
    /// The job itself.
    pub value: &'a [u8],
    /// Its key.
    pub key: Option<&'a [u8]>,
    /// Its headers as (name, value). The broker adds `plimsoll-flow`.
    pub headers: &'a [(Vec<u8>, Vec<u8>)],
    /// As [`Publication::priority`](crate::Publication::priority).
    pub priority: u32,
    /// Whether it also comes if jobs have failed for good.
    pub continues_on_failure: bool,
    /// In a topic with several work queues, the flow's jobs count in the one that is named here.
    pub queues: &'a [&'a str],
}

impl<'a> FollowUp<'a> {
    /// A job with this value in this topic.
    pub fn new(topic: &'a str, value: &'a [u8]) -> FollowUp<'a> {
        FollowUp { topic, value, key: None, headers: &[], priority: 0, continues_on_failure: false, queues: &[] }
    }

    /// The same, but it does not wait for the retries of failed jobs.
    pub fn continue_on_failure(self) -> FollowUp<'a> {
        FollowUp { continues_on_failure: true, ..self }
    }
}

/// A flow in one word.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum FlowState {
    /// It is not closed yet.
    Open,
    /// It is closed, and waits for its jobs.
    Running,
    /// Without a retry of a job, or a command, its follow-up will not come.
    Failed,
    /// Its follow-up is published.
    Done,
    /// Its follow-up will never come.
    Cancelled,
}

impl FlowState {
    /// All states.
    pub const ALL: [FlowState; 5] =
        [FlowState::Open, FlowState::Running, FlowState::Failed, FlowState::Done, FlowState::Cancelled];

    /// The word in requests and replies.
    pub fn as_str(self) -> &'static str {
        match self {
            FlowState::Open => "open",
            FlowState::Running => "running",
            FlowState::Failed => "failed",
            FlowState::Done => "done",
            FlowState::Cancelled => "cancelled",
        }
    }

    /// The state with this word.
    pub fn named(word: &str) -> Option<FlowState> {
        FlowState::ALL.into_iter().find(|state| state.as_str() == word)
    }
}

/// A flow, as the broker has it. Times are milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Flow {
    /// Its name.
    pub name: String,
    /// The topic of its follow-up.
    pub topic: String,
    /// How far it is.
    pub state: FlowState,
    /// Whether it was closed, or has ended.
    pub is_closed: bool,
    /// As [`FollowUp::continues_on_failure`].
    pub continues_on_failure: bool,
    /// How many of its jobs have not ended.
    pub unfinished: u64,
    /// How many were confirmed.
    pub done: u64,
    /// How many have ended in another way, and were not retried.
    pub failed: u64,
    /// One of those.
    pub failed_job: Option<FlowJob>,
    /// When it was opened.
    pub opened_ms: i64,
    /// When its follow-up was published, or it was cancelled.
    pub ended_ms: Option<i64>,
    /// Where its follow-up is.
    pub follow_up: Option<Position>,
    /// What holds it up apart from its jobs, for people.
    pub problem: Option<String>,
    /// Whether the request that returned this has changed it.
    pub was_changed: bool,
}

/// A job of a [`Flow`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct FlowJob {
    /// Its topic.
    pub topic: String,
    /// Its position there.
    pub position: Position,
    /// The work queue in which it counts.
    pub queue: String,
    /// `unfinished`, `done`, or how it has failed: `dead-letter`, `cancelled`, `replaced`, `removed`, `skipped` or
    /// `queue-deleted`.
    pub state: String,
    /// In a list of results: its own, if its queue has kept one.
    pub result: Option<Vec<u8>>,
    /// The text of its id. It comes with the result.
    pub id_text: Option<String>,
    /// Where a list goes on after it.
    pub cursor: String,
}

/// Which jobs of a flow to list.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum FlowJobs {
    /// All of them. A retry takes the place of its job.
    All,
    /// Those that have not ended.
    Unfinished,
    /// Those that were confirmed.
    Done,
    /// Those that have ended in another way.
    Failed,
    /// Those that were confirmed, with their results.
    Results,
}

impl FlowJobs {
    /// The word in the request.
    pub fn as_str(self) -> &'static str {
        match self {
            FlowJobs::All => "all",
            FlowJobs::Unfinished => "unfinished",
            FlowJobs::Done => "done",
            FlowJobs::Failed => "failed",
            FlowJobs::Results => "results",
        }
    }
}

requests! {
    /// Opens a flow. Add jobs with [`Publication::flow`](crate::Publication::flow), and then close it. The same request
    /// again changes nothing, also after the flow has ended.
    fn open_flow(name: &str, follow_up: &FollowUp<'_>) -> Flow {
        open_flow(name, follow_up)
    }

    /// Lets the follow-up come when all jobs of the flow are done. Until then, more can be added.
    fn close_flow(name: &str) -> Flow {
        one_flow("FLOW", &[Word::Name(name), Word::Text("close")])
    }

    /// The same, but jobs that have failed don't hold the follow-up back.
    fn close_flow_anyway(name: &str) -> Flow {
        one_flow("FLOW", &[Word::Name(name), Word::Text("close"), Word::Text("anyway")])
    }

    /// Ends a flow without its follow-up, and cancels its jobs, apart from those that are running.
    fn cancel_flow(name: &str) -> Flow {
        one_flow("FLOWCANCEL", &[Word::Name(name)])
    }

    /// Forgets a flow that has ended, so that its name is free. Returns what it was.
    fn delete_flow(name: &str) -> Flow {
        one_flow("FLOW", &[Word::Name(name), Word::Text("delete")])
    }

    /// One flow. If there is none, the error has the cause [`NoFlow`](crate::Cause::NoFlow).
    fn flow(name: &str) -> Flow {
        one_flow("FLOW", &[Word::Name(name), Word::Text("show")])
    }

    /// The flows in this state, or with `None` all that the user may see, sorted by name.
    fn flows(state: Option<FlowState>) -> Vec<Flow> {
        flows(state)
    }

    /// Up to 100 of them that come after this name. Ask again until the reply is empty.
    #[doc(hidden)]
    fn flows_after(state: Option<FlowState>, after: Option<&str>) -> Vec<Flow> {
        flows_after(state, after)
    }

    /// The next few jobs of a flow after this [cursor](FlowJob::cursor). Ask again until the reply is empty.
    fn flow_jobs(name: &str, which: FlowJobs, after: Option<&str>) -> Vec<FlowJob> {
        flow_jobs(name, which, after)
    }

    /// All jobs of a flow that are done, with their results. Those of one partition are in order.
    fn flow_results(name: &str) -> Vec<FlowJob> {
        flow_results(name)
    }
}

impl<T: Transport> Session<T> {
    async fn open_flow(&mut self, name: &str, it: &FollowUp<'_>) -> Result<Flow, Error> {
        let (priority, mut topic) = (it.priority.to_string(), b"@".to_vec());
        percent::encode_name(&mut topic, it.topic);
        let topic = String::from_utf8_lossy(&topic);
        let headers: Vec<String> = it.headers.iter().map(|(name, _)| header_word(name)).collect();
        let mut words = vec![
            Word::Name(name),
            Word::Text("open"),
            Word::Text(&topic),
            Word::Setting("on-failure", if it.continues_on_failure { "continue" } else { "wait" }),
            Word::Setting("priority", &priority),
            Word::Bytes("value", it.value),
        ];
        words.extend(it.queues.iter().map(|queue| Word::Bytes("queue", queue.as_bytes())));
        words.extend(it.key.map(|key| Word::Bytes("key", key)));
        words.extend(headers.iter().zip(it.headers).map(|(word, (_, value))| Word::Bytes(word, value)));
        self.one_flow("FLOW", &words).await
    }

    async fn one_flow(&mut self, verb: &str, words: &[Word<'_>]) -> Result<Flow, Error> {
        let found = self.list(verb, None, words, "FLOW ", flow).await?.pop();
        found.ok_or_else(|| Error::Protocol("expected FLOW, got \"END 0\"".into()))
    }

    async fn flows(&mut self, state: Option<FlowState>) -> Result<Vec<Flow>, Error> {
        let mut all: Vec<Flow> = Vec::new();
        loop {
            let page = self.flows_after(state, all.last().map(|last| last.name.as_str())).await?;
            if page.is_empty() {
                return Ok(all);
            }
            all.extend(page);
        }
    }

    async fn flows_after(&mut self, state: Option<FlowState>, after: Option<&str>) -> Result<Vec<Flow>, Error> {
        let mut words = Vec::from_iter(state.map(|state| Word::Setting("state", state.as_str())));
        words.extend(after.map(|name| Word::Bytes("after", name.as_bytes())));
        self.list("FLOWS", None, &words, "FLOW ", flow).await
    }

    async fn flow_jobs(&mut self, name: &str, which: FlowJobs, after: Option<&str>) -> Result<Vec<FlowJob>, Error> {
        let mut words = vec![Word::Name(name), Word::Text(which.as_str())];
        words.extend(after.map(|cursor| Word::Setting("after", cursor)));
        let parse = |rest: &[u8]| job(&Fields(rest), ["topic", "job", "queue", "state"]);
        self.list("FLOWJOBS", None, &words, "FLOWJOB ", parse).await
    }

    async fn flow_results(&mut self, name: &str) -> Result<Vec<FlowJob>, Error> {
        let mut all: Vec<FlowJob> = Vec::new();
        loop {
            let page = self.flow_jobs(name, FlowJobs::Results, all.last().map(|last| last.cursor.as_str())).await?;
            if page.is_empty() {
                return Ok(all);
            }
            all.extend(page);
        }
    }
}

fn flow(rest: &[u8]) -> Option<Flow> {
    let fields = Fields(rest);
    Some(Flow {
        name: fields.text("name")?,
        topic: fields.text("topic")?,
        state: FlowState::named(&fields.text("state")?)?,
        is_closed: fields.get("closed")? == b"yes",
        continues_on_failure: fields.get("on-failure")? == b"continue",
        unfinished: fields.number("unfinished")?,
        done: fields.number("done")?,
        failed: fields.number("failed")?,
        failed_job: job(&fields, ["failedTopic", "failedJob", "failedQueue", "failedState"]),
        opened_ms: fields.text("opened")?.parse().ok()?,
        ended_ms: fields.text("ended").and_then(|ended_ms| ended_ms.parse().ok()),
        follow_up: fields.text("job").and_then(|job| job.parse().ok()),
        problem: fields.text("problem"),
        was_changed: fields.get("changed") == Some(b"yes"),
    })
}

/// The job in the fields with these names.
fn job(fields: &Fields<'_>, [topic, position, queue, state]: [&str; 4]) -> Option<FlowJob> {
    Some(FlowJob {
        topic: fields.text(topic)?,
        position: fields.text(position)?.parse().ok()?,
        queue: fields.text(queue)?,
        state: fields.text(state)?,
        result: fields.get("result").and_then(percent::decode),
        id_text: fields.text("idText"),
        cursor: fields.text("cursor").unwrap_or_default(),
    })
}
