//! Reads the verbs whose requests are one line of words. To add one, add a row to [`VERBS`]. The verbs that publish are
//! in [`publish`].

use super::names::{self, NameForm};
use super::quote::quoted;
use super::words::{Verb, Words, parse_number};
use super::{
    failed, flows, job_story, kafka_groups, kafka_transactions, kafka_users, publish, schedules, transaction, workers,
};
use crate::api::{Claim, Level, Request, SeekTo, WaitingKind, command};
use crate::error::{Code, RequestError};
use crate::queue_settings::{QueueSettings, with_redis_lease};
use crate::settings::Settings;
use crate::wire::features::ENABLE;
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The most lines in a reply to PENDING or WAITING (P13).
const PENDING_MAX: u64 = 10_000;
/// The most topics that one READ may name: each costs at least one search.
const TOPICS_MAX: usize = 100;

/// Reads the words after a verb, up to the last optional one.
type ReadWords = fn(&mut Words<'_>) -> Result<Request, RequestError>;

/// The verbs whose requests are one line of words.
static VERBS: [(Verb, ReadWords); 55] = [
    (Verb { name: "FETCH", usage: "FETCH [@topic] <group> <max messages> <wait ms> [META]" }, |words| {
        Ok(command::Fetch {
            topic: words.topic()?,
            group: words.group()?,
            max: words.positive("the number of messages")?,
            wait_ms: words.number("the wait in ms")?,
            meta: words.meta()?,
        }
        .into())
    }),
    (Verb { name: "ACK", usage: "ACK [@topic] <group> <offset> [<level>]" }, |words| {
        Ok(command::Ack {
            topic: words.topic()?,
            group: words.group()?,
            offset: words.number("the offset")?,
            level: words.level_if_any()?,
        }
        .into())
    }),
    (
        Verb {
            name: "OPEN",
            usage: "OPEN [@topic] <group> <offset>|start|end|time=<ms since 1970> [extend|<setting>=<value>]…",
        },
        |words| {
            let (topic, group, at) = (words.topic()?, words.group()?, words.seek_to()?);
            if words.takes("extend") {
                if let SeekTo::Offset(_) = at {
                    return Err(words.wrong(format_args!("extend needs start, end or time=")));
                }
                return Ok(command::ExtendQueue { topic, group, at }.into());
            }
            let change = words.queue_change()?;
            let settings = (!change.is_empty()).then(|| Box::new(with_redis_lease(change).apply(QueueSettings::NONE)));
            Ok(command::Open { topic, group, at, makes_topic: false, settings }.into())
        },
    ),
    (Verb { name: "CONFIGURE", usage: "CONFIGURE [@topic] <group> [expect] [<setting>=<value>|default]…" }, |words| {
        let (topic, group, only_compares) = (words.topic()?, words.group()?, words.takes("expect"));
        let change = words.queue_change()?;
        if only_compares {
            return Ok(command::Expect { topic, group, settings: Box::new(change) }.into());
        }
        Ok(command::Configure { topic, group, change: Box::new(change) }.into())
    }),
    (
        Verb { name: "RESERVE", usage: "RESERVE [@topic] <group> <max messages> <wait ms> <lease ms>|default [META]" },
        |words| {
            Ok(command::Reserve {
                topic: words.topic()?,
                group: words.group()?,
                makes: true,
                max: words.positive("the number of messages")?,
                wait_ms: words.number("the wait in ms")?,
                lease_ms: words.lease()?,
                meta: words.meta()?,
                shares_reply: false,
            }
            .into())
        },
    ),
    (
        Verb {
            name: "CLAIM",
            usage: "CLAIM [@topic] <group> <max messages> <idle ms>|own <lease ms> [<from offset>] [META]",
        },
        |words| {
            let (topic, group) = (words.topic()?, words.group()?);
            let max = words.positive("the number of messages")?;
            let own = words.takes("own");
            let idle_ms = if own { 0 } else { words.number("the time without a delivery in ms")? };
            let lease_ms = words.positive("the lease in ms")?;
            let from = words.number_if_any("the offset")?;
            let claim = Claim { own, idle_ms, from, max, only: Vec::new() };
            Ok(command::Claim { topic, group, claim, lease_ms, meta: words.meta()?, shares_reply: false }.into())
        },
    ),
    (
        Verb {
            name: "CONFIRM",
            usage: "CONFIRM [@topic] <group> <offset>… [result=<value>|result-too-large] [any] [<level>]",
        },
        |words| {
            let (topic, group, offsets) = (words.topic()?, words.group()?, words.offsets()?);
            let (result, any) = (words.result()?.map(Box::new), words.takes("any"));
            if result.is_some() && offsets.len() > 1 {
                return Err(words.wrong(format_args!("a result belongs to one job; confirm the others separately")));
            }
            if !any && !words.is_at_level() && !words.rest.is_empty() {
                words.number("the offset")?;
                return Err(words.wrong(format_args!("the offsets come before the result")));
            }
            Ok(command::Confirm { topic, group, offsets, any, level: words.level_if_any()?, result }.into())
        },
    ),
    (Verb { name: "PROGRESS", usage: "PROGRESS [@topic] <group> <offset> text=<text>" }, |words| {
        let (topic, group, offset) = (words.topic()?, words.group()?, words.number("the offset")?);
        let text = words.short_text("text=")?.ok_or_else(|| words.wrong(format_args!("text= is missing")))?;
        Ok(command::Progress { topic, group, offset, text }.into())
    }),
    (Verb { name: "ABORT", usage: "ABORT [@topic] <group> <offset> [<delay ms>] [reason=<text>]" }, |words| {
        let (topic, group, offset) = (words.topic()?, words.group()?, words.number("the offset")?);
        let (delay_ms, error) = match words.reason()? {
            None => (words.number_or("the delay in ms", 0)?, words.reason()?),
            error => (0, error),
        };
        let (delay_ms, error) = (Some(delay_ms).filter(|ms| *ms > 0), error.filter(|error| !error.is_empty()));
        Ok(command::Abort { topic, group, offset, delay_ms, error }.into())
    }),
    (Verb { name: "RELEASE", usage: "RELEASE [@topic] <group> <offset> [<delay ms> [pause-key]]" }, |words| {
        let (topic, group, offset) = (words.topic()?, words.group()?, words.number("the offset")?);
        let (delay_ms, pauses_key) = (words.number_or("the delay in ms", 0)?, words.takes("pause-key"));
        if pauses_key && delay_ms == 0 {
            return Err(words.wrong(format_args!("a key is paused for the delay, so that must be at least 1")));
        }
        Ok(command::Release { topic, group, offset, delay_ms, pauses_key }.into())
    }),
    (Verb { name: "REJECT", usage: "REJECT [@topic] <group> <offset> [reason=<text>]" }, |words| {
        let (topic, group, offset) = (words.topic()?, words.group()?, words.number("the offset")?);
        Ok(command::Reject { topic, group, offset, error: words.reason()?.filter(|error| !error.is_empty()) }.into())
    }),
    (Verb { name: "PROMOTE", usage: "PROMOTE [@topic] <group> <offset>" }, |words| {
        let (topic, group) = (words.topic()?, words.group()?);
        Ok(command::Promote { topic, group, offset: words.number("the offset")? }.into())
    }),
    (Verb { name: "CANCEL", usage: "CANCEL [@topic] <group> <offset>…" }, |words| {
        Ok(command::Cancel { topic: words.topic()?, group: words.group()?, offsets: words.offsets()? }.into())
    }),
    (
        Verb { name: "WAITING", usage: "WAITING [@topic] <group> [scheduled|due] [<from offset> [<max messages>]]" },
        |words| {
            let (topic, group) = (words.topic()?, words.group()?);
            let kinds = [("scheduled", WaitingKind::Scheduled), ("due", WaitingKind::Due)];
            let kind = kinds.into_iter().find(|(word, _)| words.takes(word)).map_or(WaitingKind::All, |(_, kind)| kind);
            let from = words.number_or("the offset", 0)?;
            let max = words.number_or("the number of messages", PENDING_MAX)?.clamp(1, PENDING_MAX);
            Ok(command::Waiting { topic, group, kind, from, max }.into())
        },
    ),
    (Verb { name: "RENEW", usage: "RENEW [@topic] <group>" }, |words| {
        Ok(command::Renew { topic: words.topic()?, group: words.group()? }.into())
    }),
    (Verb { name: "EXTEND", usage: "EXTEND [@topic] <group> <offset> <lease ms>|default" }, |words| {
        Ok(command::Extend {
            topic: words.topic()?,
            group: words.group()?,
            offset: words.number("the offset")?,
            lease_ms: words.lease()?,
        }
        .into())
    }),
    (Verb { name: "BUSY", usage: "BUSY [@topic] <group> <offset> <ms> [ALL]" }, |words| {
        let (topic, group, offset) = (words.topic()?, words.group()?, words.number("the offset")?);
        let for_ms = words.number("the time in ms")?;
        Ok(command::Busy { topic, group, offset, for_ms, fills_worker: words.flag("ALL")? }.into())
    }),
    (Verb { name: "DONE", usage: "DONE [@topic] <group> [<max messages>]" }, |words| {
        let (topic, group) = (words.topic()?, words.group()?);
        Ok(command::ListDone { topic, group, max: words.number_or("the number of messages", PENDING_MAX)? }.into())
    }),
    (
        Verb {
            name: "SCHEDULE",
            usage: "SCHEDULE [@topic] <name> pause|resume|run|delete|set [cron=<pattern>] [zone=<zone>] \
                    [overlap=allow|skip] [priority=<number>] [key=<key>] [h.<name>=<value>]… [value=<value>]",
        },
        schedules::read_command,
    ),
    (
        Verb { name: "SCHEDULES", usage: "SCHEDULES [@topic] [name=<name>] [afterTopic=<topic>] [after=<name>]" },
        schedules::read_list,
    ),
    (
        Verb {
            name: "FLOW",
            usage: "FLOW <name> show|delete|close|open [anyway] [@topic] [on-failure=wait|continue] [queue=<group>]… \
                    [priority=<number>] [key=<key>] [h.<name>=<value>]… [value=<value>]",
        },
        flows::read_command,
    ),
    (
        Verb { name: "FLOWS", usage: "FLOWS [state=open|running|failed|done|cancelled] [after=<name>]" },
        flows::read_list,
    ),
    (Verb { name: "QUEUES", usage: "QUEUES [@topic]" }, |words| Ok(command::Queues { topic: words.topic()? }.into())),
    (
        Verb { name: "PENDING", usage: "PENDING [@topic] <group> [<from offset> [<max messages> [<idle ms>]]]" },
        |words| {
            Ok(command::Pending {
                topic: words.topic()?,
                group: words.group()?,
                from: words.number_or("the offset", 0)?,
                max: words.number_or("the number of messages", PENDING_MAX)?.clamp(1, PENDING_MAX),
                idle_ms: words.number_or("the time without a delivery in ms", 0)?,
                consumer: None,
            }
            .into())
        },
    ),
    (Verb { name: "CONSUMERS", usage: "CONSUMERS [@topic] <group>" }, |words| {
        Ok(command::Consumers { topic: words.topic()?, group: words.group()? }.into())
    }),
    (Verb { name: "STEAL", usage: "STEAL [@topic] <group> <offset>" }, |words| {
        Ok(command::Steal { topic: words.topic()?, group: words.group()?, offset: words.number("the offset")? }.into())
    }),
    (
        Verb {
            name: "READ",
            usage: "READ [@topic] <offset>|end [@topic <offset>|end]… <max messages> [<wait ms>] [META]",
        },
        |words| {
            let mut from = Vec::from([(words.topic()?, words.read_from()?)]);
            while words.is_at_topic() {
                from.push((words.topic()?, words.read_from()?));
            }
            if from.len() > TOPICS_MAX {
                return Err(words.wrong(format_args!("at most {TOPICS_MAX} topics can be named")));
            }
            Ok(command::Read {
                from,
                max: words.positive("the number of messages")?,
                wait_ms: words.number_if_any("the wait in ms")?,
                meta: words.meta()?,
            }
            .into())
        },
    ),
    (Verb { name: "READRAW", usage: "READRAW [@topic] <offset> <max bytes> [ALL]" }, |words| {
        let (topic, offset) = (words.topic()?, words.number("the offset")?);
        let max_bytes = words.number("the number of bytes")?;
        Ok(command::ReadRaw { topic, offset, max_bytes, decodes_all: words.flag("ALL")? }.into())
    }),
    (Verb { name: "SEEK", usage: "SEEK [@topic] <group> <offset>|start|end|time=<ms since 1970>" }, |words| {
        Ok(command::Seek { topic: words.topic()?, group: words.group()?, to: words.seek_to()? }.into())
    }),
    (Verb { name: "FIND", usage: "FIND [@topic] time=<ms since 1970>" }, |words| {
        Ok(command::Find { topic: words.topic()?, time_ms: words.time()? }.into())
    }),
    (Verb { name: "STATUS", usage: "STATUS [@topic]" }, |words| Ok(command::Status { topic: words.topic()? }.into())),
    (Verb { name: "TOPICS", usage: "TOPICS" }, |_| Ok(command::Topics {}.into())),
    (Verb { name: "PARTITIONS", usage: "PARTITIONS [@topic]" }, |words| {
        Ok(command::Partitions { topic: words.topic()? }.into())
    }),
    (Verb { name: "SCRUB", usage: "SCRUB [NOW]" }, |words| Ok(command::Scrub { now: words.flag("NOW")? }.into())),
    (Verb { name: "PAUSE", usage: "PAUSE [@topic] <group>" }, |words| {
        Ok(command::Pause { topic: words.topic()?, group: words.group()?, pauses: true }.into())
    }),
    (Verb { name: "RESUME", usage: "RESUME [@topic] <group>" }, |words| {
        Ok(command::Pause { topic: words.topic()?, group: words.group()?, pauses: false }.into())
    }),
    (Verb { name: "METRICS", usage: "METRICS" }, |_| Ok(command::Metrics {}.into())),
    (Verb { name: "GROUPS", usage: "GROUPS [@topic]" }, |words| Ok(command::Groups { topic: words.topic()? }.into())),
    (Verb { name: "PURGE", usage: "PURGE [@topic] <before offset>|end" }, |words| {
        let topic = words.topic()?;
        if words.takes("end") {
            return Ok(command::PurgeAll { topic }.into());
        }
        Ok(command::Purge { topic, before: words.number("the offset")? }.into())
    }),
    (Verb { name: "DELETE", usage: "DELETE @topic [<group>]" }, |words| {
        let topic = Some(words.named_topic()?.into());
        Ok(match words.group_if_any()? {
            Some(group) => command::DeleteGroup { topic, group }.into(),
            None => command::DeleteTopic { topic, covers_dead_letters: false }.into(),
        })
    }),
    (Verb { name: "CREATE", usage: "CREATE @topic [<setting>=<value>]…" }, |words| {
        let (topic, change) = (Some(words.named_topic()?.into()), words.change()?);
        Ok(command::Create { topic, settings: Box::new(change.apply(Settings::NONE)) }.into())
    }),
    (Verb { name: "ALTER", usage: "ALTER @topic [force] <setting>=<value>|default …" }, |words| {
        let (topic, is_forced) = (Some(words.named_topic()?.into()), words.takes("force"));
        let change = words.change()?;
        if change.is_empty() {
            return Err(words.wrong(format_args!("a setting is missing")));
        }
        Ok(command::Alter { topic, change: Box::new(change), is_forced }.into())
    }),
    (Verb { name: "SETTINGS", usage: "SETTINGS [@topic]" }, |words| {
        Ok(command::ListSettings { topic: words.topic()? }.into())
    }),
    (Verb { name: "SNAPSHOT", usage: "SNAPSHOT [END]" }, |words| {
        Ok(command::Snapshot { end: words.flag("END")? }.into())
    }),
    (Verb { name: "SWITCHOVER", usage: "SWITCHOVER" }, |_| Ok(command::SwitchOver {}.into())),
    (Verb { name: "ACCEPTSETTINGS", usage: "ACCEPTSETTINGS" }, |_| Ok(command::AcceptSettings {}.into())),
    (Verb { name: "SERVEALONE", usage: "SERVEALONE" }, |_| Ok(command::ServeAlone {}.into())),
    (Verb { name: "AUTH", usage: "AUTH <user> <password>" }, |words| {
        Ok(command::Auth { user: words.user()?, password: words.password()? }.into())
    }),
    (Verb { name: "CONSUMER", usage: "CONSUMER <name>" }, |words| {
        Ok(command::Consumer { name: words.consumer()? }.into())
    }),
    (Verb { name: "WORKER", usage: "WORKER [name=<name>] [token=<number>] [no-create]" }, |words| {
        let (mut name, mut token, mut creates_queues) = (None, None, true);
        while let Some(word) = words.next() {
            let number = word.strip_prefix(b"token=").and_then(parse_number);
            match word.strip_prefix(b"name=") {
                Some(text) if name.is_none() => name = Some(names::consumer(text, NameForm::Escaped)?),
                None if number.is_some() && token.is_none() => token = number,
                None if word == b"no-create" => creates_queues = false,
                _ => return Err(words.wrong(format_args!("{} is not expected here", quoted(word)))),
            }
        }
        Ok(command::Worker { name, token, creates_queues }.into())
    }),
    (Verb { name: "FORCE", usage: "FORCE [DURABLE|REPLICATED]" }, |words| {
        let level = words.level_if_any()?.unwrap_or(words.default_level);
        if !level.definition().needs_force {
            return Err(words.wrong(format_args!("{} needs no force", level.as_str())));
        }
        Ok(command::Force { level }.into())
    }),
    (Verb { name: "RESET", usage: "RESET" }, |_| Ok(command::Reset {}.into())),
    (Verb { name: "PING", usage: "PING" }, |_| Ok(command::Ping {}.into())),
    (Verb { name: "HELLO", usage: "HELLO" }, |_| Ok(command::Hello {}.into())),
    (Verb { name: "QUIT", usage: "QUIT" }, |_| Ok(command::Quit {}.into())),
];

/// Reads a request from its verb and the rest of its line.
pub(in crate::wire) fn request(name: &[u8], rest: &[u8], default_level: Level) -> Result<Request, RequestError> {
    let Some((verb, read)) = VERBS.iter().find(|(verb, _)| verb.is(name)) else {
        return Err(unknown_verb(name));
    };
    let mut words = Words { verb, rest, default_level };
    let request = read(&mut words)?;
    words.end()?;
    Ok(request)
}

/// All verbs. Those that publish come first.
pub(super) fn all() -> impl Iterator<Item = &'static Verb> {
    publish::VERBS
        .iter()
        .chain([&transaction::VERB])
        .chain(VERBS.iter().map(|(verb, _)| verb))
        .chain(&failed::VERBS)
        .chain(&flows::VERBS)
        .chain(&job_story::VERBS)
        .chain([&workers::TAKE, &workers::DECLARE])
        .chain(&kafka_groups::VERBS)
        .chain(&kafka_transactions::VERBS)
        .chain([&kafka_users::VERB])
}

fn unknown_verb(verb: &[u8]) -> RequestError {
    let known = all().map(|verb| verb.name).chain([ENABLE]).collect::<Vec<_>>().join(" ");
    let what = if verb.is_empty() {
        String::from("a line begins with a verb")
    } else {
        format!("{} is not a verb", quoted(verb))
    };
    RequestError::new(Code::BadRequest, format!("{what}; there are {known}"))
}
