//! Reads SCHEDULE and SCHEDULES.

use super::attributes::add_header;
use super::names::{self, NameForm};
use super::quote::quoted;
use super::words::{Words, split_at_equals};
use crate::api::{Attributes, Request, ScheduleFilter, command};
use crate::error::RequestError;
use crate::format::schedule::{ScheduleDefinition, ScheduleKey};
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

pub(super) fn read_command(words: &mut Words<'_>) -> Result<Request, RequestError> {
    let topic = words.topic()?;
    let name = names::schedule(words.expect("the schedule's name")?)?;
    let action = words.expect("what to do")?;
    Ok(match &action.to_ascii_lowercase()[..] {
        b"set" => command::SetSchedule { topic, name, definition: Rc::new(read_definition(words)?) }.into(),
        b"pause" => command::PauseSchedule { topic, name, pauses: true }.into(),
        b"resume" => command::PauseSchedule { topic, name, pauses: false }.into(),
        b"run" => command::RunScheduleNow { topic, name }.into(),
        b"delete" => command::DeleteSchedule { topic, name }.into(),
        _ => return Err(words.wrong(format_args!("{} can't be done with a schedule", quoted(action)))),
    })
}

fn read_definition(words: &mut Words<'_>) -> Result<ScheduleDefinition, RequestError> {
    let mut definition = ScheduleDefinition { zone: "UTC".into(), ..ScheduleDefinition::default() };
    let (mut attributes, mut seen) = (Attributes::default(), Vec::new());
    while let Some(word) = words.next() {
        let (name, value) = split_at_equals(word);
        let decoded = words.decoded(word, value)?;
        match (name, value) {
            _ if let Some(header) = name.strip_prefix(b"h.") => {
                add_header(&mut attributes, words.decoded(word, header)?, decoded)?;
                continue;
            }
            _ if seen.contains(&name) => return Err(words.wrong(format_args!("{} stands there twice", quoted(name)))),
            (b"cron", _) => {
                definition.cron = Vec::from_iter(String::from_utf8_lossy(&decoded).split_whitespace()).join(" ");
            }
            (b"zone", _) => definition.zone = String::from_utf8_lossy(&decoded).into(),
            (b"overlap", b"skip" | b"allow") => definition.skips_overlap = value == b"skip",
            (b"priority", _) => definition.priority = words.priority(word)?,
            (b"key", _) => definition.key = Some(decoded),
            (b"value", _) => definition.value = decoded,
            _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(word)))),
        }
        seen.push(name);
    }
    if definition.cron.is_empty() {
        return Err(words.wrong(format_args!("cron= is missing")));
    }
    Ok(ScheduleDefinition { headers: attributes.headers, ..definition })
}

pub(super) fn read_list(words: &mut Words<'_>) -> Result<Request, RequestError> {
    let topic = if words.is_at_topic() { Some(words.named_topic()?) } else { None };
    let (mut name, mut after, mut after_topic) = (None, None, topic.clone());
    while let Some(word) = words.next() {
        match split_at_equals(word) {
            (b"name", value) => name = Some(names::schedule(value)?),
            (b"after", value) => after = Some(names::schedule(value)?),
            (b"afterTopic", value) => after_topic = Some(names::topic_name(value, NameForm::Escaped)?),
            _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(word)))),
        }
    }
    if (name.is_some() && topic.is_none()) || (after.is_some() && after_topic.is_none()) {
        return Err(words.wrong(format_args!("the topic of that schedule is missing")));
    }
    let after = after_topic.zip(after).map(|(topic, name)| ScheduleKey { topic: topic.into(), name: name.into() });
    Ok(command::ListSchedules { filter: Box::new(ScheduleFilter { topic, name, after }) }.into())
}
