//! Turns the engine's requests into released ones, and released replies into the engine's. A codec needs no more.

use super::form::StreamForm;
use super::{Call, Form, Reply, Request, Transaction};
use crate::engine::api::{
    self as engine, BrokerCommand, GroupCommand, LogCommand, QueueCommand, SessionCommand, SettingValue, TopicCommand,
    TopicRef, name_of,
};
use crate::engine::error::RequestError;
use crate::engine::wire;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

pub(super) fn request(from: engine::Request) -> Request {
    match from {
        engine::Request::Publish(publish) => {
            Request::Publish(engine::Publish { content: publish.content.without_id_text(publish.id), ..publish })
        }
        engine::Request::Transaction(transaction) => {
            let parts = transaction.parts.into_iter().map(request).collect();
            Request::Transaction(Box::new(Transaction { level: transaction.level, parts }))
        }
        engine::Request::Session { command } => for_session(command),
        engine::Request::Broker { command } => for_broker(command),
        engine::Request::Topic { topic, command } => for_topic(topic, command),
        engine::Request::Log { topic, command } => for_log(topic, command),
        engine::Request::Group { topic, group, command } => for_group(topic, group, command),
        engine::Request::Queue { topic, group, command } => for_queue(topic, group, command),
        other => opaque(other),
    }
}

/// For a request that has no released variant, or that only scripts make.
fn opaque(request: engine::Request) -> Request {
    Request::Call(Call(Rc::new(request)))
}

fn for_session(command: SessionCommand) -> Request {
    match command {
        SessionCommand::Auth { user, password } => Request::Auth { user, password },
        SessionCommand::Consumer { name } => Request::Consumer { name },
        SessionCommand::Reset => Request::Reset,
        SessionCommand::Ping => Request::Ping,
        SessionCommand::Quit => Request::Quit,
        command => opaque(engine::Request::Session { command }),
    }
}

fn for_broker(command: BrokerCommand) -> Request {
    match command {
        BrokerCommand::Hello => Request::Hello,
        BrokerCommand::Topics => Request::Topics,
        BrokerCommand::Metrics => Request::Metrics,
        BrokerCommand::Scrub { now } => Request::Scrub { now },
        BrokerCommand::Snapshot { end } => Request::Snapshot { end },
        BrokerCommand::Force { level } => Request::Force { level },
        BrokerCommand::Read { from, max, wait_ms, meta } => Request::Read { from, max, wait_ms, meta },
        command => opaque(engine::Request::Broker { command }),
    }
}

fn for_topic(topic: TopicRef, command: TopicCommand) -> Request {
    let name = String::from(name_of(&topic));
    match command {
        TopicCommand::Create { settings } => Request::Create { topic: name, settings: Box::new((*settings).into()) },
        TopicCommand::Alter { change, is_forced: false } => {
            Request::Alter { topic: name, change: Box::new((*change).into()) }
        }
        TopicCommand::DeleteTopic { covers_dead_letters: false } => Request::Delete { topic: name, group: None },
        TopicCommand::ListSettings => Request::Settings { topic },
        command => opaque(engine::Request::Topic { topic, command }),
    }
}

fn for_log(topic: TopicRef, command: LogCommand) -> Request {
    match command {
        LogCommand::Status => Request::Status { topic },
        LogCommand::Groups => Request::Groups { topic },
        LogCommand::Queues => Request::Queues { topic },
        LogCommand::Find { time_ms } => Request::Find { topic, time_ms },
        LogCommand::ReadRaw { offset, max_bytes, decodes_all: false } => Request::ReadRaw { topic, offset, max_bytes },
        LogCommand::ReadRaw { offset, max_bytes, .. } => Request::ReadRawAll { topic, offset, max_bytes },
        LogCommand::Purge { before } => Request::Purge { topic, before },
        command => opaque(engine::Request::Log { topic, command }),
    }
}

fn for_group(topic: TopicRef, group: String, command: GroupCommand) -> Request {
    match command {
        GroupCommand::Fetch { max, wait_ms, meta } => Request::Fetch { topic, group, max, wait_ms, meta },
        GroupCommand::Ack { offset, level } => Request::Ack { topic, group, offset, level },
        GroupCommand::Seek { to } => Request::Seek { topic, group, to },
        GroupCommand::Pause { pauses } => Request::Pause { topic, group, pauses },
        GroupCommand::DeleteGroup => Request::Delete { topic: name_of(&topic).into(), group: Some(group) },
    }
}

/// A released request has 0 where the queue's own lease or delay applies.
fn for_queue(topic: TopicRef, group: String, command: QueueCommand) -> Request {
    match command {
        QueueCommand::Open { at, makes_topic, settings: None } => Request::Open { topic, group, at, makes_topic },
        QueueCommand::Open { at, settings: Some(settings), .. } => {
            Request::OpenWith { topic, group, at, settings: Box::new((*settings).into()) }
        }
        QueueCommand::Configure { change } => Request::Configure { topic, group, change: Box::new((*change).into()) },
        QueueCommand::Reserve { makes, max, wait_ms, lease_ms, meta, .. } => {
            Request::Reserve { topic, group, makes, max, wait_ms, lease_ms: lease_ms.unwrap_or(0), meta }
        }
        QueueCommand::Claim { claim, lease_ms, meta, .. } => Request::Claim { topic, group, claim, lease_ms, meta },
        QueueCommand::Confirm { offsets, any, level } => Request::Confirm { topic, group, offsets, any, level },
        QueueCommand::Abort { offset, delay_ms, error: None } => {
            Request::Abort { topic, group, offset, delay_ms: delay_ms.unwrap_or(0) }
        }
        QueueCommand::Abort { offset, delay_ms, error: Some(error) } => {
            Request::Fail { topic, group, offset, delay_ms: delay_ms.unwrap_or(0), error }
        }
        QueueCommand::Extend { offset, lease_ms } => {
            Request::Extend { topic, group, offset, lease_ms: lease_ms.unwrap_or(0) }
        }
        QueueCommand::Cancel { offsets } => Request::Cancel { topic, group, offsets },
        QueueCommand::Steal { offset } => Request::Steal { topic, group, offset },
        QueueCommand::Waiting { kind, from, max } => Request::Waiting { topic, group, kind, from, max },
        QueueCommand::Pending { from, max, idle_ms, consumer } => {
            Request::Pending { topic, group, from, max, idle_ms, consumer }
        }
        QueueCommand::Consumers => Request::Consumers { topic, group },
        command => opaque(engine::Request::Queue { topic, group, command }),
    }
}

pub(super) fn reply(from: &Reply) -> Result<engine::Reply, RequestError> {
    use engine::Reply as To;
    Ok(match from.clone() {
        Reply::Error(error) => return Err(RequestError::new(error.code, error.sentence)),
        Reply::Published { offset, level, batch } => To::Published { offset, level, batch },
        Reply::Acked { committed, level } => To::Acked { committed, level },
        Reply::Confirmed { count, level } => To::Confirmed { count, level },
        Reply::Aborted { offset } => To::Aborted { offset },
        Reply::Extended { offset } => To::Extended { offset },
        Reply::Opened { next, is_new } => To::Opened { next, is_new },
        Reply::Forced { level } => To::Forced { level },
        Reply::Committed { level, results } => To::Committed { level, results },
        Reply::Consumers(consumers) => To::Consumers(consumers.into_iter().map(Into::into).collect()),
        Reply::Queues(queues) => {
            To::Queues(queues.into_iter().map(|status| engine::QueueReport { status, ..Default::default() }).collect())
        }
        Reply::Pending(messages) => {
            To::Pending(messages.into_iter().map(|status| engine::PendingJob { status, run: None }).collect())
        }
        Reply::Waiting(messages) => To::Waiting(messages),
        Reply::Configured(settings) => To::Configured(Box::new((*settings).into())),
        Reply::Cancelled { count } => To::Cancelled { count },
        Reply::Retried { count } => To::Retried { count },
        Reply::Dropped { count } => To::Dropped { count },
        Reply::Stolen { offset } => To::Stolen { offset },
        Reply::Sought { offset } => To::Sought { offset },
        Reply::Found { offset } => To::Found { offset },
        Reply::Messages { messages, meta } => To::Messages { messages, meta },
        Reply::Frames { first, frames } => To::Frames { first, frames },
        Reply::Status(status) | Reply::Description { status, .. } => To::Status(status),
        Reply::Topics(topics) => To::Topics(topics),
        Reply::End(count) => To::End(count),
        Reply::Scrub(status) => To::Scrub(status),
        Reply::Metrics(measured) => To::Metrics(measured),
        Reply::Groups(groups) => To::Groups(groups),
        Reply::Created { topic } => To::Created { topic },
        Reply::Paused { group, is_paused } => To::Paused { group, is_paused },
        Reply::Purged { start } => To::Purged { start },
        Reply::Deleted { topic, group } => To::Deleted { topic, group },
        Reply::Altered { topic } => To::Altered { topic },
        Reply::Settings(rows) => {
            let mut values = Vec::new();
            for (row, value, origin) in rows {
                values.push(SettingValue { name: row.name, value: row.show(value), origin });
            }
            To::Settings(values)
        }
        Reply::Snapshot { directory } => To::Snapshot { directory },
        Reply::SnapshotEnded => To::SnapshotEnded,
        Reply::Authenticated { user } => To::Authenticated { user },
        Reply::Consuming { name } => To::Consuming { name },
        Reply::Reset => To::Reset,
        Reply::Pong => To::Pong,
        Reply::Hello(hello) => To::Hello { hello, is_detached: false },
        Reply::DetachedHello(hello) => To::Hello { hello, is_detached: true },
        Reply::Bye => To::Bye,
        // No verb has these replies.
        Reply::Ready(_) | Reply::Reassigned(_) | Reply::Member { .. } | Reply::Called(_) => To::Done,
    })
}

pub(super) fn released_form(form: wire::Form) -> Form {
    let stream_form = match form {
        wire::Form::Nothing => return Form::Nothing,
        wire::Form::Id => return Form::Id,
        wire::Form::Stream(form) => *form,
    };
    Form::Stream(Box::new(match stream_form {
        wire::redis::StreamForm::Id => StreamForm::Id,
        wire::redis::StreamForm::Number => StreamForm::Number,
        wire::redis::StreamForm::Forced => StreamForm::Forced,
        wire::redis::StreamForm::Executed(adds) => StreamForm::Executed(adds),
    }))
}

/// `None`: no command has that form any more, so the reply gets the usual one.
pub(super) fn engine_form(form: &Form) -> Option<wire::Form> {
    let stream_form = match form {
        Form::Nothing => return Some(wire::Form::Nothing),
        Form::Id => return Some(wire::Form::Id),
        Form::Stream(form) => &**form,
    };
    Some(wire::Form::Stream(Box::new(match stream_form {
        StreamForm::Id => wire::redis::StreamForm::Id,
        StreamForm::Number => wire::redis::StreamForm::Number,
        StreamForm::Forced => wire::redis::StreamForm::Forced,
        StreamForm::Executed(adds) => wire::redis::StreamForm::Executed(adds.clone()),
        _ => return None,
    })))
}
