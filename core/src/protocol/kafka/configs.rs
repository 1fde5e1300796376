//! Kafka's names for the settings of a topic, and DescribeConfigs, AlterConfigs and IncrementalAlterConfigs.

use super::exchange::{Exchange, told};
use super::failure::*;
use super::wire::Reader;
use crate::protocol::{CommandResult, Request};
use crate::settings::{Change, Origin, Setting, SettingV2};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;

const TOPIC: i8 = 2;
const BROKER: i8 = 4;

/// How Kafka writes the value of a setting.
#[derive(Clone, Copy)]
enum Form {
    Number,
    /// A bound, which this number turns off.
    Bound(i64),
    /// In the order of the words of [`Setting::Compact`].
    Policy,
}

const POLICIES: [&str; 3] = ["delete", "compact", "compact,delete"];

static MAPPED: [(&str, SettingV2, Form); 8] = [
    ("cleanup.policy", SettingV2::V1(Setting::Compact), Form::Policy),
    ("delete.retention.ms", SettingV2::V1(Setting::TombstoneMs), Form::Number),
    ("max.compaction.lag.ms", SettingV2::CompactMaxLagMs, Form::Bound(i64::MAX)),
    ("max.message.bytes", SettingV2::V1(Setting::MaxMessageBytes), Form::Number),
    ("min.compaction.lag.ms", SettingV2::V1(Setting::CompactLagMs), Form::Number),
    ("retention.bytes", SettingV2::V1(Setting::RetainBytes), Form::Bound(-1)),
    ("retention.ms", SettingV2::V1(Setting::RetainMs), Form::Bound(-1)),
    ("segment.ms", SettingV2::V1(Setting::RollMs), Form::Bound(i64::MAX)),
];

/// What holds for every topic. Only this value is taken.
static FIXED: [(&str, &str); 1] = [("message.timestamp.type", "CreateTime")];

/// They tune what this broker does otherwise, or does not do. Any value is taken, and none is stored.
static IGNORED: [&str; 17] = [
    "compression.gzip.level",
    "compression.lz4.level",
    "compression.type",
    "compression.zstd.level",
    "file.delete.delay.ms",
    "flush.messages",
    "flush.ms",
    "index.interval.bytes",
    "message.downconversion.enable",
    "message.format.version",
    "min.cleanable.dirty.ratio",
    "min.insync.replicas",
    "preallocate",
    "segment.bytes",
    "segment.index.bytes",
    "segment.jitter.ms",
    "unclean.leader.election.enable",
];

/// Adds a config to a change. Without a value it gets its default.
pub(super) fn add(change: &mut Change, name: &str, text: Option<&str>) -> Outcome {
    let wrong = |why: &str| Failure::new(INVALID_CONFIG, format!("{name} {why}; nothing was changed"));
    let Some((_, setting, form)) = MAPPED.iter().find(|(known, ..)| *known == name) else {
        return match FIXED.iter().find(|(known, _)| *known == name) {
            Some((_, only)) if text.is_some_and(|text| text != *only) => Err(wrong(&format!("can only be {only}"))),
            None if !IGNORED.contains(&name) => Err(wrong("is not a setting that Plimsoll has")),
            _ => Ok(()),
        };
    };
    let max = setting.definition().max;
    let value = text.map(|text| match (form, text.trim().parse::<i64>()) {
        (Form::Policy, _) => {
            let mut words: Vec<&str> = text.split(',').map(str::trim).collect();
            words.sort_unstable();
            words.dedup();
            let policy = POLICIES.iter().position(|policy| *policy == words.join(","));
            policy.map(|at| at as u64).ok_or_else(|| wrong("must be delete, compact or both"))
        }
        (Form::Bound(off), Ok(number)) if number == *off => Ok(0),
        // Here 0 would turn the bound off. More than the largest value is never reached.
        (Form::Bound(_), Ok(number @ 0..)) => Ok((number as u64).clamp(1, max)),
        (Form::Number, Ok(number @ 0..)) => Ok((number as u64).min(max)),
        _ => Err(wrong(&format!("can't be {}", text.escape_debug()))),
    });
    if change.add(*setting, value.transpose()?) { Ok(()) } else { Err(wrong("is given twice")) }
}

/// A config as clients are told it.
pub(super) struct Described {
    pub(super) name: &'static str,
    pub(super) value: String,
    pub(super) is_read_only: bool,
    /// Kafka's number for who has set it.
    pub(super) source: i8,
}

const SET_FOR_TOPIC: i8 = 1;
const SET_FOR_BROKER: i8 = 4;
const DEFAULT: i8 = 5;

fn fixed(name: &'static str, value: &str) -> Described {
    Described { name, value: value.into(), is_read_only: true, source: DEFAULT }
}

pub(super) async fn of_topic(x: &Exchange, name: &str) -> Outcome<Vec<Described>> {
    let request = Request::Settings { topic: Some((*x.topic(name).await?.0).into()) };
    let CommandResult::Settings(settings) = told(x.run(request, Failure::of_topic).await?) else {
        unreachable!("they were asked for")
    };
    let mapped = MAPPED.iter().map(|&(name, setting, form)| {
        let (_, value, origin) = settings[setting.index()];
        let value = match form {
            Form::Policy => POLICIES[value as usize].into(),
            Form::Bound(off) if value == 0 => off.to_string(),
            _ if value == 0 && setting == Setting::MaxMessageBytes.into() => x.message_bytes_max.to_string(),
            _ => value.to_string(),
        };
        let source = match origin {
            Origin::Topic => SET_FOR_TOPIC,
            Origin::Broker => SET_FOR_BROKER,
            Origin::Default => DEFAULT,
        };
        Described { name, value, is_read_only: false, source }
    });
    Ok(mapped
        .chain(FIXED.iter().map(|(name, value)| fixed(name, value)))
        .chain([fixed("min.insync.replicas", "1")])
        .collect())
}

fn only_topics() -> Failure {
    Failure::new(
        INVALID_REQUEST,
        "only topics have configs here; plimsoll config show lists the settings of the broker",
    )
}

pub(super) async fn describe_configs(x: &mut Exchange) -> Option<()> {
    let version = x.version;
    let resources = x.request.structs(|r| Some((r.i8()?, r.string()?, r.array(Reader::string)?)))?;
    x.response.throttle().length(resources.len());
    for (kind, name, keys) in resources {
        x.next_entry().await;
        let described = match kind {
            TOPIC => of_topic(x, &name).await,
            // Tools look for these before they offer to do something.
            BROKER => Ok(Vec::from([fixed("default.replication.factor", "1"), fixed("delete.topic.enable", "true")])),
            _ => Err(only_topics()),
        };
        let configs: Vec<&Described> =
            described.iter().flatten().filter(|it| keys.is_empty() || keys.iter().any(|key| key == it.name)).collect();
        let w =
            x.response.code(&described).sentence(&described).i8(kind).string(&name).structs(configs, |w, config| {
                w.string(config.name).string(&config.value).bool(config.is_read_only).i8(config.source).bool(false);
                // It is its own only synonym, and has no type and no documentation.
                w.structs([config], |w, it| w.string(it.name).string(&it.value).i8(it.source));
                w.when(version >= 3, |w| w.i8(0).nullable_string(None))
            });
        w.tags();
    }
    Some(())
}

/// Without `is_incremental`, the configs that a request leaves out get their defaults.
pub(super) async fn alter_configs(x: &mut Exchange, is_incremental: bool) -> Option<()> {
    let config = |r: &mut Reader| Some((r.string()?, if is_incremental { r.i8()? } else { 0 }, r.nullable_string()?));
    let resources = x.request.structs(|r| Some((r.i8()?, r.string()?, r.structs(config)?)))?;
    let only_checks = x.request.bool()?;
    x.response.throttle().length(resources.len());
    for (kind, name, mut configs) in resources {
        x.next_entry().await;
        let left_out =
            MAPPED.iter().filter(|(known, ..)| !is_incremental && configs.iter().all(|(name, ..)| name != known));
        configs.extend(left_out.map(|(name, ..)| (String::from(*name), 0, None)).collect::<Vec<_>>());
        let altered = if kind == TOPIC { alter(x, &name, configs, only_checks).await } else { Err(only_topics()) };
        x.response.code(&altered).sentence(&altered).i8(kind).string(&name).tags();
    }
    Some(())
}

async fn alter(x: &Exchange, name: &str, configs: Vec<(String, i8, Option<String>)>, only_checks: bool) -> Outcome {
    x.authorize(crate::access::Right::Manage, name).await?;
    let (policy, mut change) = (of_topic(x, name).await?.remove(0), Change::default());
    for (config, operation, value) in configs {
        let value = match (operation, value) {
            (0, value) => value,
            (1, _) => None,
            (2, Some(more)) if config == policy.name => Some(format!("{},{more}", policy.value)),
            (3, Some(less)) if config == policy.name => Some(
                policy
                    .value
                    .split(',')
                    .filter(|word| less.split(',').all(|it| it != *word))
                    .collect::<Vec<_>>()
                    .join(","),
            ),
            _ => return Err(Failure::new(INVALID_CONFIG, format!("{config} is no list; nothing was changed"))),
        };
        add(&mut change, &config, value.as_deref())?;
    }
    if !only_checks && !change.is_empty() {
        x.run(Request::Alter { topic: (*x.topic(name).await?.0).into(), change: Box::new(change) }, Failure::of_topic)
            .await?;
    }
    Ok(())
}
