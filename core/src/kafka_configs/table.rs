//! Every topic config of Kafka 4.4: its values, its default, and the setting that it stands for.

use crate::settings::{PAYLOAD_BYTES_CEILING, Setting};
use alloc::format;
use alloc::string::{String, ToString};

pub(crate) const CLEANUP_POLICY: &str = "cleanup.policy";
pub(crate) const MAX_COMPACTION_LAG: &str = "max.compaction.lag.ms";
pub(crate) const MAX_DECOMPRESSED_BYTES: &str = "max.decompressed.message.bytes";
pub(crate) const MAX_MESSAGE_BYTES: &str = "max.message.bytes";
pub(crate) const MIN_COMPACTION_LAG: &str = "min.compaction.lag.ms";
pub(crate) const MIN_INSYNC_REPLICAS: &str = "min.insync.replicas";
pub(crate) const TIMESTAMP_AFTER_MAX: &str = "message.timestamp.after.max.ms";
pub(crate) const TIMESTAMP_BEFORE_MAX: &str = "message.timestamp.before.max.ms";
pub(crate) const COMPRESSION_TYPE: &str = "compression.type";
pub(crate) const TIMESTAMP_TYPE: &str = "message.timestamp.type";
pub(crate) const LOG_APPEND_TIME: &str = "LogAppendTime";

const UNLIMITED: &str = "9223372036854775807";
const CODECS: [&str; 6] = ["producer", "uncompressed", "gzip", "snappy", "lz4", "zstd"];
/// In the order of the words of [`Setting::Compact`].
const POLICIES: [&str; 3] = ["delete", "compact", "compact,delete"];

/// A later row needs another feature of the format, because this version takes an unknown name for damage.
pub(crate) static CONFIGS: &[ConfigDefinition] = &[
    mapped(CLEANUP_POLICY, ConfigValues::Policies, Setting::Compact, Mapping::Policy),
    stored("compression.gzip.level", ConfigValues::GzipLevel, "-1"),
    stored("compression.lz4.level", ConfigValues::Int { min: 1, max: 17 }, "9"),
    stored(COMPRESSION_TYPE, ConfigValues::Word(&CODECS), "producer"),
    stored("compression.zstd.level", ConfigValues::Int { min: -131_072, max: 22 }, "3"),
    mapped("delete.retention.ms", long(0), Setting::TombstoneMs, Mapping::Number),
    stored("errors.deadletterqueue.group.enable", ConfigValues::Boolean, "false"),
    stored("file.delete.delay.ms", long(0), "60000"),
    stored("flush.messages", long(1), UNLIMITED),
    stored("flush.ms", long(0), UNLIMITED),
    stored("follower.replication.throttled.replicas", ConfigValues::Replicas, ""),
    stored("index.interval.bytes", int(0), "4096"),
    stored("leader.replication.throttled.replicas", ConfigValues::Replicas, ""),
    stored("local.retention.bytes", long(-2), "-2"),
    stored("local.retention.ms", long(-2), "-2"),
    mapped(MAX_COMPACTION_LAG, long(1), Setting::CompactMaxLagMs, Mapping::Limit { off: i64::MAX }),
    stored(MAX_DECOMPRESSED_BYTES, ConfigValues::Int { min: 1, max: i32::MAX - 8 }, "2147483639"),
    // Kafka takes more, but no frame could hold such a message.
    mapped(
        MAX_MESSAGE_BYTES,
        ConfigValues::Int { min: 0, max: PAYLOAD_BYTES_CEILING as i32 },
        Setting::MaxMessageBytes,
        Mapping::Limit { off: -1 },
    ),
    // Kafka's default is an hour. That would refuse records that earlier versions have taken.
    stored(TIMESTAMP_AFTER_MAX, long(0), UNLIMITED),
    stored(TIMESTAMP_BEFORE_MAX, long(0), UNLIMITED),
    stored(TIMESTAMP_TYPE, ConfigValues::Word(&["CreateTime", LOG_APPEND_TIME]), "CreateTime"),
    stored("min.cleanable.dirty.ratio", ConfigValues::Ratio, "0.5"),
    mapped(MIN_COMPACTION_LAG, long(0), Setting::CompactLagMs, Mapping::Number),
    stored(MIN_INSYNC_REPLICAS, int(1), "1"),
    stored("preallocate", ConfigValues::Boolean, "false"),
    stored("remote.copy.lag.bytes", long(-1), "-1"),
    stored("remote.copy.lag.ms", long(-1), "0"),
    stored("remote.log.copy.disable", ConfigValues::Boolean, "false"),
    stored("remote.log.delete.on.disable", ConfigValues::Boolean, "false"),
    stored("remote.storage.enable", ConfigValues::Boolean, "false"),
    mapped("retention.bytes", long(i64::MIN), Setting::RetainBytes, Mapping::Limit { off: -1 }),
    mapped("retention.ms", long(-1), Setting::RetainMs, Mapping::Limit { off: -1 }),
    // The least of Kafka 3, from which topics move in too.
    stored("segment.bytes", int(14), "1073741824"),
    stored("segment.index.bytes", int(4), "10485760"),
    stored("segment.jitter.ms", long(0), "0"),
    mapped("segment.ms", long(1), Setting::RollMs, Mapping::Limit { off: i64::MAX }),
    stored("unclean.leader.election.enable", ConfigValues::Boolean, "false"),
    unlisted("internal.segment.bytes", int(i32::MIN)),
    // Kafka 4 has dropped these two. Topics that move in from Kafka 3 can have them.
    unlisted("message.downconversion.enable", ConfigValues::Boolean),
    unlisted("message.format.version", ConfigValues::Version),
];

/// A row of the table.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct ConfigDefinition {
    pub(crate) name: &'static str,
    pub(crate) values: ConfigValues,
    /// Without a default and a setting, it is only listed where it is set.
    pub(crate) default: Option<&'static str>,
    pub(crate) setting: Option<(Setting, Mapping)>,
}

/// The values that a config can have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ConfigValues {
    Boolean,
    Int { min: i32, max: i32 },
    GzipLevel,
    Long { min: i64 },
    Ratio,
    Word(&'static [&'static str]),
    Version,
    Policies,
    Replicas,
}

/// How a config stands for the number of its setting.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mapping {
    Number,
    /// Kafka turns the limit off with this number, and the setting with 0.
    Limit {
        off: i64,
    },
    Policy,
}

const fn mapped(name: &'static str, values: ConfigValues, setting: Setting, mapping: Mapping) -> ConfigDefinition {
    ConfigDefinition { name, values, default: None, setting: Some((setting, mapping)) }
}

const fn stored(name: &'static str, values: ConfigValues, default: &'static str) -> ConfigDefinition {
    ConfigDefinition { name, values, default: Some(default), setting: None }
}

const fn unlisted(name: &'static str, values: ConfigValues) -> ConfigDefinition {
    ConfigDefinition { name, values, default: None, setting: None }
}

const fn int(min: i32) -> ConfigValues {
    ConfigValues::Int { min, max: i32::MAX }
}

const fn long(min: i64) -> ConfigValues {
    ConfigValues::Long { min }
}

impl ConfigDefinition {
    pub(crate) fn named(name: &str) -> Option<&'static ConfigDefinition> {
        CONFIGS.iter().find(|config| config.name == name)
    }

    /// The error says which values it can have.
    pub(crate) fn check(&self, text: &str) -> Result<(), String> {
        if self.values.contain(trim(text)) {
            return Ok(());
        }
        Err(format!("{} must be {}, not {}", self.name, self.values.in_words(), quoted(text)))
    }

    /// The number that a valid value gives its setting, if it has one.
    pub(crate) fn setting_value(&self, text: &str) -> Option<u64> {
        let (setting, mapping) = self.setting?;
        // A hundred years or a pebibyte is never reached, so more makes no difference.
        let max = setting.definition().max;
        Some(match mapping {
            Mapping::Number => number(text)?.unsigned_abs().min(max),
            Mapping::Limit { off } => match number(text)? {
                limit if limit == off || limit < 0 => 0,
                limit => limit.unsigned_abs().clamp(1, max),
            },
            Mapping::Policy => {
                let has = |policy| items(text).any(|item| item == policy);
                if has("compact") { 1 + u64::from(has("delete")) } else { 0 }
            }
        })
    }
}

impl Mapping {
    /// The number of a setting, as Kafka writes it.
    pub(crate) fn show(self, value: u64) -> String {
        match self {
            Mapping::Policy => POLICIES[value as usize].into(),
            Mapping::Limit { off } if value == 0 => off.to_string(),
            Mapping::Number | Mapping::Limit { .. } => value.to_string(),
        }
    }
}

impl ConfigValues {
    pub(crate) fn is_list(self) -> bool {
        matches!(self, ConfigValues::Policies | ConfigValues::Replicas)
    }

    fn contain(self, text: &str) -> bool {
        match self {
            ConfigValues::Boolean => text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false"),
            ConfigValues::Int { min, max } => text.parse().is_ok_and(|value: i32| (min..=max).contains(&value)),
            ConfigValues::GzipLevel => matches!(number(text), Some(-1 | 1..=9)),
            ConfigValues::Long { min } => number(text).is_some_and(|value| value >= min),
            ConfigValues::Ratio => is_ratio(text),
            ConfigValues::Word(words) => words.contains(&text),
            ConfigValues::Version => text.split(['.', '-']).all(|part| is_digits(part.trim_start_matches("IV"))),
            ConfigValues::Policies => items(text).all(|item| item == "delete" || item == "compact"),
            ConfigValues::Replicas => {
                let is_pair = |item: &str| item.split_once(':').is_some_and(|(a, b)| is_digits(a) && is_digits(b));
                text == "*" || items(text).all(|item| item.is_empty() || is_pair(item))
            }
        }
    }

    fn in_words(self) -> String {
        match self {
            ConfigValues::Boolean => "true or false".into(),
            ConfigValues::Int { min, max } => format!("a whole number from {min} to {max}"),
            ConfigValues::GzipLevel => "1 to 9, or -1".into(),
            ConfigValues::Long { min: i64::MIN } => "a whole number of 64 bits".into(),
            ConfigValues::Long { min } => format!("a whole number from {min} to {UNLIMITED}"),
            ConfigValues::Ratio => "a number from 0 to 1".into(),
            ConfigValues::Word(words) => words.join(" or "),
            ConfigValues::Version => "a version such as 3.0-IV1".into(),
            ConfigValues::Policies => "'delete', 'compact', 'compact,delete' or empty".into(),
            ConfigValues::Replicas => "* or a list of partition:broker".into(),
        }
    }
}

/// Only white space that Rust and TOML escape alike.
pub(crate) fn trim(text: &str) -> &str {
    text.trim_matches([' ', '\t', '\r', '\n'])
}

pub(crate) fn number(text: &str) -> Option<i64> {
    trim(text).parse().ok()
}

/// The items of a list. An empty text has none.
pub(crate) fn items(list: &str) -> impl Iterator<Item = &str> {
    let has_items = !trim(list).is_empty();
    list.split(',').map(trim).filter(move |_| has_items)
}

/// The beginning of a client's text, for an error message.
pub(crate) fn quoted(text: &str) -> String {
    format!("{:?}", text.chars().take(60).collect::<String>())
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Whether it is a decimal number from 0 to 1, in any of Java's notations: `0.5`, `.5f`, `5.0E-1`.
fn is_ratio(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let bare = unsigned.strip_suffix(['f', 'F', 'd', 'D']).unwrap_or(unsigned);
    let (mantissa, exponent) = bare.split_once(['e', 'E']).unwrap_or((bare, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = [whole, fraction].concat();
    let Ok(exponent) = exponent.parse::<i32>() else { return false };
    let significant = digits.trim_start_matches('0');
    let before_point = significant.len() as i64 - fraction.len() as i64 + i64::from(exponent);
    let is_at_most_one = before_point < 1 || (before_point == 1 && significant.trim_end_matches('0') == "1");
    is_digits(&digits) && (significant.is_empty() || (is_at_most_one && !text.starts_with('-')))
}
