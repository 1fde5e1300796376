//! Reads FLOW, FLOWS, FLOWCANCEL and FLOWJOBS.

use super::attributes::add_header;
use super::names::{self, NameForm};
use super::quote::quoted;
use super::words::{Verb, Words, parse_number, split_at_equals};
use crate::api::{Attributes, FlowState, JobSelection, Request, command};
use crate::error::RequestError;
use crate::format::flow::{FlowDefinition, JobKey};
use crate::scripts::flows::FlowScript;
use alloc::rc::Rc;
use alloc::vec::Vec;

/// The most work queues that a flow can name.
const QUEUES_MAX: usize = 100;

/// The verbs that are scripts.
pub(super) static VERBS: [Verb; 2] = [
    Verb { name: "FLOWCANCEL", usage: "FLOWCANCEL <name>" },
    Verb { name: "FLOWJOBS", usage: "FLOWJOBS <name> all|unfinished|done|failed|results [after=<cursor>]" },
];

pub(super) fn read_command(words: &mut Words<'_>) -> Result<Request, RequestError> {
    let name = names::flow(words.expect("the flow's name")?)?;
    let action = words.expect("what to do")?;
    Ok(match &action.to_ascii_lowercase()[..] {
        b"open" => command::OpenFlow { name, definition: Rc::new(read_definition(words)?) }.into(),
        b"close" => command::CloseFlow { name, anyway: words.takes("anyway") }.into(),
        b"show" => command::ShowFlow { name }.into(),
        b"delete" => command::DeleteFlow { name }.into(),
        _ => return Err(words.wrong(format_args!("{} can't be done with FLOW", quoted(action)))),
    })
}

fn read_definition(words: &mut Words<'_>) -> Result<FlowDefinition, RequestError> {
    let mut definition = FlowDefinition { topic: words.named_topic()?, ..FlowDefinition::default() };
    let (mut attributes, mut seen) = (Attributes::default(), Vec::new());
    while let Some(word) = words.next() {
        let (name, value) = split_at_equals(word);
        match (name, value) {
            _ if let Some(header) = name.strip_prefix(b"h.") => {
                add_header(&mut attributes, words.decoded(word, header)?, words.decoded(word, value)?)?;
                continue;
            }
            (b"queue", _) if definition.queues.len() == QUEUES_MAX => {
                return Err(words.wrong(format_args!("a flow names at most {QUEUES_MAX} work queues")));
            }
            (b"queue", _) => {
                definition.queues.push(names::group(value, NameForm::Escaped)?);
                continue;
            }
            _ if seen.contains(&name) => return Err(words.wrong(format_args!("{} stands there twice", quoted(name)))),
            (b"on-failure", b"wait" | b"continue") => definition.continues_on_failure = value == b"continue",
            (b"priority", _) => definition.priority = words.priority(word)?,
            (b"key", _) => definition.key = Some(words.decoded(word, value)?),
            (b"value", _) => definition.value = words.decoded(word, value)?,
            _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(word)))),
        }
        seen.push(name);
    }
    Ok(FlowDefinition { headers: attributes.headers, ..definition })
}

pub(super) fn read_list(words: &mut Words<'_>) -> Result<Request, RequestError> {
    const STATES: [FlowState; 5] =
        [FlowState::Open, FlowState::Running, FlowState::Failed, FlowState::Done, FlowState::Cancelled];
    let (mut after, mut state) = (None, None);
    while let Some(word) = words.next() {
        match split_at_equals(word) {
            (b"after", name) => after = Some(names::flow(name)?.into()),
            (b"state", name) if let Some(named) = STATES.into_iter().find(|it| it.word().as_bytes() == name) => {
                state = Some(named);
            }
            _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(word)))),
        }
    }
    Ok(command::ListFlows { after, state }.into())
}

/// `None`: it is another verb.
pub(in crate::wire) fn read_script(verb: &[u8], rest: &[u8]) -> Option<Result<FlowScript, RequestError>> {
    Some(script_of(Words::new(VERBS.iter().find(|known| known.is(verb))?, rest)))
}

fn script_of(mut words: Words<'_>) -> Result<FlowScript, RequestError> {
    let name = names::flow(words.expect("the flow's name")?)?;
    if words.verb.name == "FLOWCANCEL" {
        words.end()?;
        return Ok(FlowScript::Cancel { name });
    }
    let which = words.expect("which jobs to list")?;
    let selection = match which {
        b"all" => JobSelection::All,
        b"unfinished" => JobSelection::Unfinished,
        b"done" | b"results" => JobSelection::Done,
        b"failed" => JobSelection::Failed,
        _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(which)))),
    };
    let wrong = |word| words.verb.wrong(format_args!("{} is not after= and the cursor of a job", quoted(word)));
    let after = words.clone().next().map(|word| cursor(word).ok_or_else(|| wrong(word))).transpose()?;
    words.next();
    words.end()?;
    Ok(FlowScript::ListJobs { name, selection, after, with_results: which == b"results" })
}

fn cursor(word: &[u8]) -> Option<JobKey> {
    let (queue_id, offset) = str::from_utf8(word.strip_prefix(b"after=")?).ok()?.split_once('-')?;
    Some(JobKey { queue_id: parse_number(queue_id.as_bytes())?, offset: parse_number(offset.as_bytes())? })
}
