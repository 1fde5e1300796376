//! Kafka's names for the settings of a topic, and what the requests about them share.

use super::exchange::command_result;
use super::prelude::*;
use crate::access::Right;
use crate::protocol::{CommandResult, Request};
use crate::settings::{Change, Origin, SETTINGS, Setting, SettingV2};
use alloc::format;
use alloc::string::ToString;

/// Types of resources.
pub(super) const TOPIC: i8 = 2;
pub(super) const BROKER: i8 = 4;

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

/// A config as responses describe it.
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

pub(super) fn fixed(name: &'static str, value: &str) -> Described {
    Described { name, value: value.into(), is_read_only: true, source: DEFAULT }
}

pub(super) async fn of_topic(exchange: &Exchange, name: &str) -> Outcome<Vec<Described>> {
    let request = Request::Settings { topic: Some((*exchange.topic(name).await?.0).into()) };
    let CommandResult::Settings(settings) = command_result(exchange.run(request, Failure::of_topic).await?) else {
        unreachable!("they were asked for")
    };
    let mapped = MAPPED.iter().map(|&(name, setting, form)| {
        let (_, value, origin) = settings[setting.index()];
        let value = match form {
            Form::Policy => POLICIES[value as usize].into(),
            Form::Bound(off) if value == 0 => off.to_string(),
            _ if value == 0 && setting == Setting::MaxMessageBytes.into() => exchange.message_bytes_max.to_string(),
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

pub(super) fn only_topics() -> Failure {
    Failure::new(
        INVALID_REQUEST,
        "only topics have configs here; plimsoll config show lists the settings of the broker",
    )
}

pub(super) fn partition_count(count: i32, least: u32) -> Outcome<u64> {
    let max = SETTINGS[Setting::Partitions as usize].max;
    let count = u64::try_from(count).ok().filter(|count| (least.into()..=max).contains(count));
    count.ok_or_else(|| Failure::new(INVALID_PARTITIONS, format!("the number of partitions must be {least} to {max}")))
}

/// A change of one config.
pub(super) struct Alteration {
    pub(super) name: String,
    pub(super) operation: i8,
    pub(super) value: Option<String>,
}

/// The operations of an [`Alteration`].
pub(super) const SET: i8 = 0;
const DELETE: i8 = 1;
const APPEND: i8 = 2;
const SUBTRACT: i8 = 3;

/// Gives the configs that are not named their defaults.
pub(super) fn delete_others(alterations: &mut Vec<Alteration>) {
    for (name, ..) in &MAPPED {
        if alterations.iter().all(|alteration| alteration.name != *name) {
            alterations.push(Alteration { name: (*name).into(), operation: DELETE, value: None });
        }
    }
}

pub(super) async fn alter(
    exchange: &Exchange,
    resource_type: i8,
    name: &str,
    alterations: Vec<Alteration>,
    validate_only: bool,
) -> Outcome {
    if resource_type != TOPIC {
        return Err(only_topics());
    }
    exchange.authorize(Right::Manage, name).await?;
    let (policy, mut change) = (of_topic(exchange, name).await?.remove(0), Change::default());
    for Alteration { name: config, operation, value } in alterations {
        let value = match (operation, value) {
            (SET, value) => value,
            (DELETE, _) => None,
            (APPEND, Some(more)) if config == policy.name => Some(format!("{},{more}", policy.value)),
            (SUBTRACT, Some(less)) if config == policy.name => Some(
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
    if !validate_only && !change.is_empty() {
        exchange
            .run(
                Request::Alter { topic: (*exchange.topic(name).await?.0).into(), change: Box::new(change) },
                Failure::of_topic,
            )
            .await?;
    }
    Ok(())
}
