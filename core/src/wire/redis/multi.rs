//! `MULTI`, `EXEC` and `DISCARD`: queued `XADD` and `XACK` commands become one transaction (P21).
//!
//! The broker knows nothing of them before `EXEC`. Until then they are an unfinished request of the connection, with its limits
//! of memory and time (P13).

use super::arguments::{ParsedCommand, Strings, answer};
use super::encode::Write;
use super::form::StreamForm;
use super::streams::{Setup, Trim, in_form, script_in};
use crate::api::{Reply, Request, Transaction};
use crate::error::{Code, RequestError};
use crate::scripts::script::ScriptOrder;
use crate::wire::RequestLimits;
use crate::wire::line::quoted;
use alloc::boxed::Box;
use alloc::format;
use alloc::vec::Vec;
use bytes::Bytes;

/// What a connection has queued.
#[derive(Debug, Default)]
pub(super) enum Multi {
    /// Commands run at once.
    #[default]
    Closed,
    /// The commands, as they were sent, and where each ends. Parsed ones would keep whole receive buffers, and their headers
    /// take many times their length.
    Open { commands: Vec<u8>, ends: Vec<usize> },
    /// A command was refused. Nothing is kept, and `EXEC` will fail.
    Failed,
}

/// What a command means for the queue.
pub(super) enum MultiStep {
    /// It is read as outside a transaction.
    Run,
    /// Check it, and give it to [`Multi::queue`].
    Queue,
    /// Give these commands to [`transaction`].
    Execute(Vec<Bytes>),
    /// It has this result.
    Done(Result<ParsedCommand, RequestError>),
}

impl Multi {
    /// Takes the name of the next command. Errors have the words of Redis, because clients look at them.
    pub(super) fn step(&mut self, name: &[u8], mut arguments: Strings<'_>) -> MultiStep {
        let is = |other: &str| name.eq_ignore_ascii_case(other.as_bytes());
        let error = |code, message: &str| MultiStep::Done(Ok(answer(|out| out.error(code, message))));
        let ok = || MultiStep::Done(Ok(answer(|out| out.simple("OK"))));
        let Some(verb) = ["multi", "exec", "discard"].into_iter().find(|verb| is(verb)) else {
            return if !self.is_open() {
                MultiStep::Run
            } else if is("RESET") || (is("QUIT") && arguments.next().is_none()) {
                *self = Multi::Closed;
                MultiStep::Run
            } else if is("XADD") || is("XACK") {
                MultiStep::Queue
            } else {
                self.fail();
                let message = format!(
                    "{} is not supported after MULTI: use XADD and XACK, or a pipeline without a transaction",
                    quoted(name)
                );
                MultiStep::Done(Err(RequestError::new(Code::BadRequest, message)))
            };
        };
        if arguments.next().is_some() {
            let message = format!("wrong number of arguments for '{verb}' command");
            if verb == "exec" {
                *self = Multi::Closed;
                return error("EXECABORT", &format!("Transaction discarded because of: {message}"));
            }
            self.fail();
            return error("ERR", &message);
        }
        if verb == "multi" {
            if self.is_open() {
                return error("ERR", "MULTI calls can not be nested");
            }
            *self = Multi::Open { commands: Vec::new(), ends: Vec::new() };
            return ok();
        }
        match core::mem::take(self) {
            Multi::Closed => error("ERR", &format!("{} without MULTI", verb.to_ascii_uppercase())),
            _ if verb == "discard" => ok(),
            Multi::Failed => error("EXECABORT", "Transaction discarded because of previous errors."),
            Multi::Open { commands, ends } => {
                let (commands, begins) = (Bytes::from(commands), [0].into_iter().chain(ends.iter().copied()));
                MultiStep::Execute(begins.zip(&ends).map(|(begin, end)| commands.slice(begin..*end)).collect())
            }
        }
    }

    /// Keeps a command, if `checked` and the limits allow that.
    pub(super) fn queue(
        &mut self,
        command: &[u8],
        checked: Result<(), RequestError>,
        limits: &RequestLimits,
    ) -> Result<ParsedCommand, RequestError> {
        let kept = checked.and_then(|()| {
            if let Multi::Open { commands, ends } = self {
                Transaction::check_count(ends.len() + 1)?;
                Transaction::check_size(commands.len() + command.len(), limits.batch_bytes_max)?;
                commands.extend_from_slice(command);
                ends.push(commands.len());
            }
            Ok(answer(|out| out.simple("QUEUED")))
        });
        kept.inspect_err(|_| self.fail())
    }

    /// A command was refused. Without it, the others must not run.
    pub(super) fn fail(&mut self) {
        if self.is_open() {
            *self = Multi::Failed;
        }
    }

    pub(super) fn is_open(&self) -> bool {
        !matches!(self, Multi::Closed)
    }

    /// See [`Codec::unfinished_bytes`](crate::wire::Codec::unfinished_bytes).
    pub(super) fn memory(&self) -> Option<u64> {
        match self {
            Multi::Closed => None,
            Multi::Open { commands, ends } => Some((commands.capacity() + ends.capacity() * size_of::<usize>()) as u64),
            Multi::Failed => Some(0),
        }
    }
}

/// A queued command.
pub(super) enum QueuedCommand {
    /// With what is to be removed after it.
    Request(Request, Option<Trim>),
    /// An XACK of ids that no message can have.
    NoSuchMessage,
}

/// What `EXEC` means. An error of a command: the limits were lowered since it was queued.
pub(super) fn transaction(
    setup: Setup,
    commands: impl ExactSizeIterator<Item = Result<QueuedCommand, RequestError>>,
) -> ParsedCommand {
    if commands.len() == 0 {
        return answer(|out| out.array(0));
    }
    let mut trims = Vec::new();
    let parts = commands.enumerate().map(|(index, part)| {
        let error = match part {
            Ok(QueuedCommand::Request(request, trim)) => {
                if let (Request::Publish(publish), Some(trim)) = (&request, trim) {
                    trims.push((index, publish.topic.clone(), trim));
                }
                return Ok(request);
            }
            Ok(QueuedCommand::NoSuchMessage) => RequestError::new(Code::NotReserved, "no message has one of these ids"),
            Err(error) => error,
        };
        Err(Transaction::unreadable(index, &error))
    });
    let level = setup.dialect.xadd_level;
    let transaction = match parts.collect::<Result<_, _>>().and_then(|parts| Transaction::new(level, parts)) {
        Ok(transaction) => transaction,
        Err(error) => return answer(|out| out.aborted(&error)),
    };
    let form = StreamForm::Executed(transaction.parts.iter().map(|part| matches!(part, Request::Publish(_))).collect());
    let request = Request::Transaction(Box::new(transaction));
    if trims.is_empty() {
        return in_form(request, form);
    }
    script_in(ScriptOrder::Alone, setup, async move |run, out| {
        run.client.keep(request.memory() as usize);
        let commit = async {
            for (_, topic, trim) in &trims {
                trim.check(run, topic).await?;
            }
            run.client.run(request).await
        };
        let reply = match commit.await {
            Ok(reply) => reply,
            Err(error) => {
                out.stream_error(&error, &form);
                return Ok(());
            }
        };
        if let Reply::Committed { results: Some(results), .. } = &reply {
            // The last one of a stream usually leaves nothing for the others to do.
            for (index, topic, trim) in trims.iter().rev() {
                trim.after(run, topic, results[*index]).await;
            }
        }
        run.dialect.encode_for_stream(out, &reply, &form);
        Ok(())
    })
}
