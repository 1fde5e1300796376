//! Makes requests of commands. Some commands concern only the protocol: they are answered here.

use super::arguments::{ParsedCommand, Strings, answer, checked_string, word};
use super::encode::{Dialect, Write};
use super::fields::LastField;
use super::multi::{self, Multi, MultiStep, QueuedCommand};
use super::streams::{self, Add, Setup};
use super::{kafka_groups, kafka_transactions};
use crate::api::{Attributes, Body, Content, Level, Publish, Request, TopicRef, command, percent};
use crate::error::{Code, RequestError};
use crate::scripts::failed::FailedJobsResponse;
use crate::wire::features::{DUPLICATES, ENABLE, Features, TRANSACTIONS};
use crate::wire::line::{self, LastTopic, Verb, names, parse_number, quoted};
use crate::wire::{Form, Next, RequestLimits};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;

/// The prefix of a publish that gets no reply.
pub(super) const QUIET: &str = "QUIET";
/// A longer line is not kept after its command, because no budget counts it (P13).
const LINE_BYTES_KEPT: usize = 512;
/// The most bytes of a client's name.
const NAME_BYTES_MAX: usize = 100;

type ReadCommand = fn(&mut Commands, Strings<'_>) -> Result<ParsedCommand, RequestError>;

/// The commands that concern the connection, as the clients of Redis expect them.
static COMMANDS: [(&str, ReadCommand); 10] = [
    ("AUTH", |commands, strings| {
        commands.dialect.greets = false;
        let (user, password) = match strings.collect::<Vec<_>>()[..] {
            [password] => (&b"default"[..], password),
            [user, password] => (user, password),
            _ => return Err(RequestError::new(Code::BadRequest, "expected AUTH [<user>] <password>")),
        };
        sign_in(user, password).map(ParsedCommand::Request)
    }),
    ("CLIENT", Commands::client),
    // Clients use the list of commands to find the keys in them. Here no command has keys.
    ("COMMAND", |_, _| Ok(answer(|out| out.array(0)))),
    ("ECHO", |_, mut strings| Ok(answer(|out| out.bulk(strings.next().unwrap_or_default())))),
    (ENABLE, |commands, strings| {
        let names = commands.features.enable(&[DUPLICATES, TRANSACTIONS], strings)?;
        Ok(answer(|out| {
            out.array(names.len() as u64);
            names.iter().for_each(|name| out.simple(name));
        }))
    }),
    ("HELLO", Commands::hello),
    ("INFO", |_, _| Ok(answer(|out| out.bulk(INFO.as_bytes())))),
    ("PING", |_, mut strings| match strings.next() {
        Some(text) => Ok(answer(|out| out.bulk(text))),
        None => Ok(ParsedCommand::Request(command::Ping {}.into())),
    }),
    ("RESET", |commands, _| {
        commands.dialect.version = 2;
        commands.name.clear();
        Ok(ParsedCommand::Request(command::Reset {}.into()))
    }),
    ("SELECT", |_, mut strings| match strings.next() {
        Some(b"0") => Ok(answer(|out| out.simple("OK"))),
        _ => Ok(answer(|out| out.error("ERR", "there is only the database 0"))),
    }),
];

/// Some clients wait until nothing is `loading`, and some choose their commands by the version of Redis whose replies these are.
const INFO: &str = concat!(
    "# Server\r\nredis_version:7.0.0\r\nredis_mode:standalone\r\nserver_name:plimsoll\r\nplimsoll_version:",
    env!("CARGO_PKG_VERSION"),
    "\r\nloading:0\r\n"
);

/// Commands that can't be carried out as clients expect, and what to use instead.
static REFUSED: [(&[&str], &str); 8] = [
    (&["WATCH", "UNWATCH"], "an XACK after MULTI lets EXEC run only if its message is pending"),
    (&["TX"], "it needs the line protocol; use MULTI and EXEC"),
    (
        &[
            "SUBSCRIBE",
            "PSUBSCRIBE",
            "SSUBSCRIBE",
            "UNSUBSCRIBE",
            "PUNSUBSCRIBE",
            "SUNSUBSCRIBE",
            "PUBLISH",
            "SPUBLISH",
        ],
        "messages are not pushed; use PUB, and FETCH or RESERVE with a wait",
    ),
    (
        &["XDEL", "XDELEX", "XACKDEL"],
        "single messages can't be removed; XTRIM removes the oldest, and the setting retain-consumed those that all groups have confirmed",
    ),
    (
        &["EVAL", "EVALSHA", "EVAL_RO", "EVALSHA_RO", "SCRIPT", "FCALL", "FCALL_RO", "FUNCTION"],
        "there is no Lua; MULTI and EXEC make XADD and XACK atomic",
    ),
    (&["XSETID", "XCFGSET"], "the broker gives each message its number"),
    (&["PUBN"], "use PUB, which takes any bytes, a key and headers"),
    (&["READRAW"], "it needs the line protocol; use READ"),
];

/// The publish whose reply is an id.
const XADD: &str = "XADD";

/// Appends the words of a publish to a line, as the line protocol has them after the verb, and returns the body.
type ReadPublish = fn(&mut Vec<u8>, &Bytes, Strings<'_>) -> Result<Body, RequestError>;

/// The verbs that publish. Here they have another usage than in the line protocol, because an argument can hold any bytes.
static PUBLISHES: [(Verb, ReadPublish); 2] = [
    (
        Verb {
            name: "PUB",
            usage: "PUB [topic] <level> <value> [key=<key>] [id=<text>|<producer>:<sequence>] [delay=<ms>|at=<ms since 1970>] [sent=<ms since 1970>] \
                    [priority=<number>] [h.<name>=<value>]… [null=<parts>]",
        },
        message,
    ),
    (
        Verb {
            name: "PUBB",
            usage: "PUBB [topic] <level> <messages> <value>… [id=<producer>:<sequence>] [priority=<number>], or with \
                    META at the end <attributes> <value>…",
        },
        batch,
    ),
];

/// Answers as Redis does, because some clients look at the text.
fn unknown(name: &[u8], strings: Strings<'_>) -> ParsedCommand {
    let arguments: String = strings.take(3).map(|string| format!("{} ", quoted(string))).collect();
    let message = format!("unknown command {}, with args beginning with: {arguments}", quoted(name));
    answer(|out| out.error("ERR", message.trim_end()))
}

/// Reads the commands of one connection.
#[derive(Debug)]
pub(super) struct Commands {
    pub(super) limits: RequestLimits,
    pub(super) dialect: Dialect,
    pub(super) features: Features,
    pub(super) multi: Multi,
    /// What the client calls itself.
    name: Vec<u8>,
    last_topic: LastTopic,
    last_field: LastField,
    /// The words of a publish. It is kept, because a new one would cost an allocation for each of them.
    line: Vec<u8>,
}

impl Commands {
    pub(super) fn new(limits: RequestLimits, connection: u64) -> Commands {
        let dialect = Dialect {
            version: 2,
            connection,
            greets: false,
            xadd_level: Level::Durable,
            default_level: Level::Durable,
        };
        Commands {
            limits,
            dialect,
            features: Features::default(),
            multi: Multi::default(),
            name: Vec::new(),
            last_topic: LastTopic::default(),
            last_field: LastField::default(),
            line: Vec::new(),
        }
    }

    /// Reads a whole command. `None`: it gets no reply, and there is nothing to run.
    pub(super) fn read(&mut self, command: &Bytes) -> Option<Next> {
        let mut strings = Strings::of(command);
        let name = strings.next()?;
        let is_quiet = name.eq_ignore_ascii_case(QUIET.as_bytes());
        let meaning = match self.multi.step(name, strings.clone()) {
            MultiStep::Run if is_quiet => return self.quiet(command, strings),
            MultiStep::Done(_) if is_quiet => return None,
            MultiStep::Run => self.meaning(command, name, strings),
            MultiStep::Queue => {
                let checked = self.part(command).map(drop);
                self.multi.queue(command, checked, &self.limits)
            }
            MultiStep::Execute(commands) => {
                Ok(multi::transaction(self.setup(), commands.iter().map(|command| self.part(command))))
            }
            MultiStep::Done(meaning) => meaning,
        };
        Some(match meaning {
            Ok(ParsedCommand::Request(request)) => Next::Request(request),
            Ok(ParsedCommand::InForm(request, form)) => Next::InForm(request, form),
            Ok(ParsedCommand::Script(script)) => Next::Script(script),
            Ok(ParsedCommand::Reply(reply)) => Next::Answered(reply),
            Err(error) => Next::Refused(error),
        })
    }

    /// The parts and the length of the command at the front of `piece`, if it is `XADD <stream> * <field> <value>` with the field of the
    /// last one, and nothing is wrong with it. Most commands of a producer are like that. [`Commands::read`] gives the same result, but
    /// reads each string twice and moves the request through five functions.
    #[inline]
    pub(super) fn add_like_the_last<'a>(
        &mut self,
        piece: &'a [u8],
    ) -> Option<(TopicRef, &Attributes, &'a [u8], usize)> {
        let mut rest = piece.strip_prefix(b"*5\r\n$4\r\n").filter(|_| !self.multi.is_open())?;
        rest = rest.strip_prefix(b"XADD\r\n").or_else(|| rest.strip_prefix(b"xadd\r\n"))?;
        let stream = checked_string(&mut rest).filter(|stream| !stream.starts_with(b"@"))?;
        rest = rest.strip_prefix(b"$1\r\n*\r\n")?;
        let (name, value) = (checked_string(&mut rest)?, checked_string(&mut rest)?);
        let attributes = self.last_field.known(name, value)?;
        line::check_size(attributes, value.len(), &self.limits).ok()?;
        let topic = self.last_topic.or_new(stream, names::NameForm::Raw).ok()?;
        Some((topic, attributes, value, piece.len() - rest.len()))
    }

    /// What a command means on its own. `strings` are those after its name.
    #[inline]
    fn meaning(&mut self, command: &Bytes, name: &[u8], strings: Strings<'_>) -> Result<ParsedCommand, RequestError> {
        let is_name = |other: &str| name.eq_ignore_ascii_case(other.as_bytes());
        if is_name(XADD) {
            Add::parse(command, strings, &self.limits, (&mut self.last_topic, &mut self.last_field))
                .map(|add| add.meaning(self.setup()))
        } else if let Some(published) = self.publish(command, name, strings.clone()) {
            published.map(ParsedCommand::Request)
        } else if let Some((_, read)) = COMMANDS.iter().find(|(name, _)| is_name(name)) {
            read(self, strings)
        } else if let Some(meaning) = streams::read(self.setup(), name, strings.clone()) {
            meaning
        } else if let Some((_, reason)) = REFUSED.iter().find(|(names, _)| names.iter().any(|name| is_name(name))) {
            let name = String::from_utf8_lossy(name).to_ascii_uppercase();
            Err(RequestError::new(Code::BadRequest, format!("{name} is not supported: {reason}")))
        } else if line::has_verb(name) {
            request(name, strings, self.dialect, self.limits)
        } else {
            Ok(unknown(name, strings))
        }
    }

    fn setup(&self) -> Setup {
        Setup { dialect: self.dialect, lease_ms: self.limits.lease_ms_max }
    }

    /// What an XADD or XACK means in a transaction.
    fn part(&mut self, command: &Bytes) -> Result<QueuedCommand, RequestError> {
        let mut strings = Strings::of(command);
        let name = strings.next().unwrap_or_default();
        if !name.eq_ignore_ascii_case(XADD.as_bytes()) {
            return Ok(match self.meaning(command, name, strings)? {
                ParsedCommand::InForm(confirm, _) => QueuedCommand::Request(confirm, None),
                _ => QueuedCommand::NoSuchMessage,
            });
        }
        match Add::parse(command, strings, &self.limits, (&mut self.last_topic, &mut self.last_field))? {
            Add { publish, trim, creates: true } => Ok(QueuedCommand::Request(Request::Publish(publish), trim)),
            _ => Err(RequestError::new(Code::BadRequest, "NOMKSTREAM is not supported after MULTI: ask EXISTS before")),
        }
    }

    /// A publish without a reply. If it is refused, there is no reply either.
    fn quiet(&mut self, command: &Bytes, mut strings: Strings<'_>) -> Option<Next> {
        let name = strings.next().unwrap_or_default();
        let published = match name.eq_ignore_ascii_case(XADD.as_bytes()) {
            true => match Add::parse(command, strings, &self.limits, (&mut self.last_topic, &mut self.last_field)) {
                Ok(Add { trim: Some(_), .. }) => None,
                add => Some(add.map(|add| Request::Publish(add.publish))),
            },
            false => self.publish(command, name, strings),
        };
        match published {
            Some(published) => published.ok().map(|publish| Next::InForm(publish, Form::Nothing)),
            None => {
                let message = "QUIET can stand before PUB and PUBB; nothing was done";
                Some(Next::Refused(RequestError::new(Code::BadRequest, message)))
            }
        }
    }

    /// `None`: the command is no publish.
    fn publish(&mut self, command: &Bytes, name: &[u8], strings: Strings<'_>) -> Option<Result<Request, RequestError>> {
        let (verb, read) = PUBLISHES.iter().find(|(verb, _)| name.eq_ignore_ascii_case(verb.name.as_bytes()))?;
        if name.len() == PUBLISHES[0].0.name.len()
            && let Some(ValueAlone { topic, level, value }) = value_alone(strings.clone())
        {
            let topic = topic.map_or(Ok(None), |name| self.last_topic.or_new(name, names::NameForm::Raw));
            return Some(topic.and_then(|topic| {
                let (attributes, value) = (Attributes::default(), Body::from(command.slice_ref(value)));
                line::check_size(&attributes, value.len(), &self.limits)?;
                Ok(Request::Publish(Publish {
                    topic,
                    level,
                    id: None,
                    priority: 0,
                    flow: None,
                    content: Content::Message { attributes, value },
                }))
            }));
        }
        self.line.clear();
        let published = read(&mut self.line, command, strings).and_then(|body| {
            line::publish(verb, &self.line, self.dialect.default_level, body, &self.limits, &mut self.last_topic)
        });
        if self.line.capacity() > LINE_BYTES_KEPT {
            self.line = Vec::new();
        }
        Some(published)
    }

    /// `HELLO [<version> [AUTH <user> <password>] [SETNAME <name>]]`
    fn hello(&mut self, mut strings: Strings<'_>) -> Result<ParsedCommand, RequestError> {
        let version = match strings.next() {
            None => self.dialect.version,
            Some(b"2") => 2,
            Some(b"3") => 3,
            Some(_) => return Ok(answer(|out| out.error("NOPROTO", "unsupported protocol version"))),
        };
        let mut request = None;
        while let Some(option) = strings.next() {
            if option.eq_ignore_ascii_case(b"AUTH") {
                let (user, password) = (strings.next().unwrap_or_default(), strings.next().unwrap_or_default());
                request = Some(sign_in(user, password)?);
            } else if option.eq_ignore_ascii_case(b"SETNAME") {
                self.set_name(strings.next().unwrap_or_default())?;
            } else {
                let message = format!("{} is not AUTH or SETNAME", quoted(option));
                return Err(RequestError::new(Code::BadRequest, message));
            }
        }
        (self.dialect.version, self.dialect.greets) = (version, request.is_some());
        Ok(match request {
            Some(request) => ParsedCommand::Request(request),
            None => answer(|out| self.dialect.greet(out)),
        })
    }

    fn client(&mut self, mut strings: Strings<'_>) -> Result<ParsedCommand, RequestError> {
        let subcommand = strings.next().unwrap_or_default();
        Ok(match &subcommand.to_ascii_uppercase()[..] {
            b"ID" => answer(|out| out.integer(self.dialect.connection)),
            b"GETNAME" => answer(|out| out.bulk(&self.name)),
            b"SETNAME" => {
                self.set_name(strings.next().unwrap_or_default())?;
                answer(|out| out.simple("OK"))
            }
            // What the client library is called. Nobody asks for it.
            b"SETINFO" => answer(|out| out.simple("OK")),
            _ => {
                let message = format!("unknown subcommand {}", quoted(subcommand));
                answer(|out| out.error("ERR", &message))
            }
        })
    }

    fn set_name(&mut self, name: &[u8]) -> Result<(), RequestError> {
        if name.len() > NAME_BYTES_MAX {
            let message = format!("the name of a client has at most {NAME_BYTES_MAX} bytes");
            return Err(RequestError::new(Code::BadName, message));
        }
        self.name = name.into();
        Ok(())
    }
}

/// Reads a request that has the same words as in the line protocol.
fn request(
    name: &[u8],
    strings: Strings<'_>,
    dialect: Dialect,
    limits: RequestLimits,
) -> Result<ParsedCommand, RequestError> {
    let mut line = Vec::new();
    strings.into_iter().try_for_each(|string| word(&mut line, string))?;
    if let Some(command) = line::read_kafka_groups(name, &line) {
        return Ok(ParsedCommand::Script(
            command?.script(move |out, response| kafka_groups::write(out, response, dialect)),
        ));
    }
    if let Some(command) = line::read_kafka_transactions(name, &line) {
        let script = command?.script(move |out, response| kafka_transactions::write(out, response, dialect));
        return Ok(ParsedCommand::Script(script));
    }
    let write = move |out: &mut Vec<u8>, result| match result {
        Ok(reply) => dialect.encode(out, &reply),
        Err(error) => out.request_error(&error),
    };
    if let Some(query) = line::read_job_query(name, &line) {
        return Ok(ParsedCommand::Script(query?.script(write)));
    }
    if let Some(script) = line::read_flow_script(name, &line) {
        return Ok(ParsedCommand::Script(script?.script(write)));
    }
    match line::read_failed(name, &line, limits) {
        Some(failed) => Ok(ParsedCommand::Script(failed?.script(move |out, result| match result {
            Ok(FailedJobsResponse::Reply(reply)) => dialect.encode(out, &reply),
            Ok(FailedJobsResponse::Redriven(letters)) => {
                out.array(letters.len() as u64);
                for redriven in letters {
                    out.array(2);
                    out.integer(redriven.letter);
                    match redriven.stored {
                        Ok(offset) => out.integer(offset),
                        Err(error) => out.request_error(&error),
                    }
                }
            }
            Err(error) => out.request_error(&error),
        }))),
        None => Ok(ParsedCommand::Request(line::request(name, &line, dialect.default_level)?)),
    }
}

fn sign_in(user: &[u8], password: &[u8]) -> Result<Request, RequestError> {
    let mut line = Vec::new();
    // An error must not show the word: it can be a part of a password.
    word(&mut line, user).map_err(|error| RequestError::new(error.kind, "this can't be the name of a user"))?;
    line.extend_from_slice(password);
    line::request(b"AUTH", &line, Level::Durable)
}

fn number(line: &mut Vec<u8>, number: usize) {
    line.extend_from_slice(itoa::Buffer::new().format(number).as_bytes());
    line.push(b' ');
}

/// Appends the topic, if there is one, and the level. A topic can have an `@` before it.
fn topic_and_level(line: &mut Vec<u8>, strings: &mut Strings<'_>) -> Result<(), RequestError> {
    let mut next = strings.next().unwrap_or_default();
    if Level::parse(next).is_none() {
        line.push(b'@');
        word(line, next.strip_prefix(b"@").unwrap_or(next))?;
        next = strings.next().unwrap_or_default();
    }
    word(line, next)
}

/// The strings of a PUB without attributes.
struct ValueAlone<'a> {
    topic: Option<&'a [u8]>,
    level: Level,
    value: &'a [u8],
}

/// The topic, the level and the value of a PUB that has nothing else. Most are like that, and need not be written as a line.
fn value_alone(mut strings: Strings<'_>) -> Option<ValueAlone<'_>> {
    let (first, second) = (strings.next()?, strings.next()?);
    let (topic, level, value) = match Level::parse(first) {
        Some(level) => (None, level, second),
        None => (Some(first.strip_prefix(b"@").unwrap_or(first)), Level::parse(second)?, strings.next()?),
    };
    (strings.next().is_none() && !value.is_empty()).then_some(ValueAlone { topic, level, value })
}

/// The words are those of a PUBN, and the value is its body.
fn message(line: &mut Vec<u8>, command: &Bytes, mut strings: Strings<'_>) -> Result<Body, RequestError> {
    topic_and_level(line, &mut strings)?;
    let value = strings.next().unwrap_or_default();
    number(line, value.len());
    for attribute in strings {
        let Some(equals) = memchr::memchr(b'=', attribute) else {
            word(line, attribute)?;
            continue;
        };
        percent::encode(line, &attribute[..equals]);
        line.push(b'=');
        percent::encode(line, &attribute[equals + 1..]);
        line.push(b' ');
    }
    Ok(if value.is_empty() { Body::default() } else { Body::from(command.slice_ref(value)) })
}

/// With `META` at the end there are two strings for each message: its attributes, as in the line protocol, and its value.
fn batch(line: &mut Vec<u8>, _: &Bytes, mut strings: Strings<'_>) -> Result<Body, RequestError> {
    topic_and_level(line, &mut strings)?;
    let count = strings.next().unwrap_or_default();
    word(line, count)?;
    let count = parse_number(count).and_then(|count| usize::try_from(count).ok()).unwrap_or(0);
    let strings: Vec<&[u8]> = strings.collect();
    // With attributes there are more strings than a batch without them can have.
    let with_attributes = count.saturating_mul(2);
    let of_messages = if strings.len() > with_attributes { with_attributes } else { count };
    let Some((messages, options)) = strings.split_at_checked(of_messages) else {
        let message = format!("{count} messages are announced, and there are {}", strings.len());
        return Err(RequestError::new(Code::BadRequest, message));
    };
    let mut body = Vec::with_capacity(messages.iter().map(|string| 4 + string.len()).sum());
    for string in messages {
        body.extend_from_slice(&(string.len() as u32).to_be_bytes());
        body.extend_from_slice(string);
    }
    number(line, body.len());
    options.iter().try_for_each(|option| word(line, option))?;
    Ok(Body::from(Bytes::from(body)))
}
