//! Kafka's configs of a group. They are stored as text, and two of them stand for settings of a work queue.

use crate::format::group_record::GroupRecord;
use crate::queue_settings::QueueSetting;
use alloc::format;
use alloc::string::String;

const VALUE_BYTES_MAX: usize = 256;
const HOUR_MS: u64 = 3_600_000;

/// One config.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct GroupConfig {
    pub(crate) name: &'static str,
    pub(crate) values: GroupValues,
    pub(crate) default: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum GroupValues {
    Int { min: u64, max: u64 },
    Boolean,
    Isolation,
    Start,
    Text,
}

/// Where a work queue begins that a share group creates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum ShareStart {
    Earliest,
    Latest,
    AgeMs(u64),
}

const fn config(name: &'static str, values: GroupValues, default: &'static str) -> GroupConfig {
    GroupConfig { name, values, default }
}

const SESSION: GroupValues = GroupValues::Int { min: 100, max: HOUR_MS / 2 };
const INTERVAL: GroupValues = GroupValues::Int { min: 10, max: HOUR_MS / 2 };
const ANY_INT: GroupValues = GroupValues::Int { min: 0, max: i32::MAX as u64 };

impl GroupConfig {
    pub(crate) const CONSUMER_SESSION: GroupConfig = config("consumer.session.timeout.ms", SESSION, "45000");
    pub(crate) const CONSUMER_INTERVAL: GroupConfig = config("consumer.heartbeat.interval.ms", INTERVAL, "5000");
    pub(crate) const SHARE_SESSION: GroupConfig = config("share.session.timeout.ms", SESSION, "45000");
    pub(crate) const SHARE_INTERVAL: GroupConfig = config("share.heartbeat.interval.ms", INTERVAL, "5000");
    pub(crate) const RENEW: GroupConfig = config("share.renew.acknowledge.enable", GroupValues::Boolean, "true");
    const START: GroupConfig = config("share.auto.offset.reset", GroupValues::Start, "latest");
    pub(crate) const LOCK: GroupConfig =
        config("share.record.lock.duration.ms", GroupValues::Int { min: 1, max: i32::MAX as u64 }, "30000");
    const DELIVERIES: GroupConfig =
        config("share.delivery.count.limit", GroupValues::Int { min: 0, max: 1_000_000 }, "5");

    pub(crate) const OF_QUEUES: [(GroupConfig, QueueSetting); 2] =
        [(GroupConfig::LOCK, QueueSetting::LeaseMs), (GroupConfig::DELIVERIES, QueueSetting::MaxDeliveries)];

    /// Those without a constant have no effect.
    pub(crate) const ALL: &[GroupConfig] = &[
        config("consumer.assignment.interval.ms", ANY_INT, "0"),
        config("consumer.assignor.offload.enable", GroupValues::Boolean, "false"),
        GroupConfig::CONSUMER_INTERVAL,
        GroupConfig::CONSUMER_SESSION,
        config("errors.deadletterqueue.copy.record.enable", GroupValues::Boolean, "true"),
        config("errors.deadletterqueue.topic.name", GroupValues::Text, ""),
        config("share.assignment.interval.ms", ANY_INT, "0"),
        config("share.assignor.offload.enable", GroupValues::Boolean, "false"),
        GroupConfig::START,
        GroupConfig::DELIVERIES,
        GroupConfig::SHARE_INTERVAL,
        config("share.isolation.level", GroupValues::Isolation, "read_committed"),
        config("share.partition.max.record.locks", ANY_INT, "2000"),
        GroupConfig::LOCK,
        GroupConfig::RENEW,
        GroupConfig::SHARE_SESSION,
    ];

    pub(crate) fn named(name: &str) -> Option<&'static GroupConfig> {
        GroupConfig::ALL.iter().find(|config| config.name == name)
    }

    /// The error says which values it can have.
    pub(crate) fn check(&self, text: &str) -> Result<(), String> {
        let value = text.trim();
        let is_one_of = |words: [&str; 2]| words.iter().any(|word| word.eq_ignore_ascii_case(value));
        let expected = match self.values {
            _ if text.len() > VALUE_BYTES_MAX => format!("at most {VALUE_BYTES_MAX} bytes long"),
            GroupValues::Int { min, max } if !value.parse().is_ok_and(|number: u64| (min..=max).contains(&number)) => {
                format!("a number from {min} to {max}")
            }
            GroupValues::Boolean if !is_one_of(["true", "false"]) => "true or false".into(),
            GroupValues::Isolation if !is_one_of(["read_committed", "read_uncommitted"]) => {
                "read_committed or read_uncommitted".into()
            }
            GroupValues::Start if ShareStart::parse(value).is_none() => {
                "earliest, latest, or a duration such as by_duration:PT2H".into()
            }
            _ => return Ok(()),
        };
        Err(format!("{} must be {expected}", self.name))
    }

    /// The value that was set for a group.
    pub(crate) fn own<'a>(&self, record: &'a GroupRecord) -> Option<&'a str> {
        record.configs.get(self.name).map(|text| text.trim()).filter(|text| self.check(text).is_ok())
    }

    /// The value that holds for a group. It must be a config for numbers.
    pub(crate) fn number(&self, record: &GroupRecord) -> u64 {
        self.own(record).unwrap_or(self.default).parse().expect("it was checked")
    }

    pub(crate) fn is_true(&self, record: &GroupRecord) -> bool {
        self.own(record).unwrap_or(self.default).eq_ignore_ascii_case("true")
    }
}

impl ShareStart {
    pub(crate) fn of(record: &GroupRecord) -> ShareStart {
        GroupConfig::START.own(record).and_then(ShareStart::parse).unwrap_or(ShareStart::Latest)
    }

    fn parse(text: &str) -> Option<ShareStart> {
        match text {
            "earliest" => Some(ShareStart::Earliest),
            "latest" => Some(ShareStart::Latest),
            _ => duration_ms(&text.strip_prefix("by_duration:")?.to_ascii_uppercase()).map(ShareStart::AgeMs),
        }
    }
}

/// Reads the form `PnDTnHnMn.nS` of ISO 8601.
fn duration_ms(text: &str) -> Option<u64> {
    let text = text.strip_prefix('P').filter(|rest| !rest.is_empty() && !rest.ends_with('T'))?;
    let (days, mut time) = text.split_once('T').unwrap_or((text, ""));
    let whole = |digits: &str| digits.parse::<u32>().ok().map(u64::from);
    let mut ms = if days.is_empty() { 0 } else { whole(days.strip_suffix('D')?)? * 24 * HOUR_MS };
    for (unit, unit_ms) in [('H', HOUR_MS), ('M', 60_000)] {
        if let Some((count, rest)) = time.split_once(unit) {
            ms += whole(count)? * unit_ms;
            time = rest;
        }
    }
    if !time.is_empty() {
        let seconds = time.strip_suffix('S')?;
        let (seconds, fraction) = seconds.split_once('.').unwrap_or((seconds, ""));
        ms += whole(seconds)? * 1000 + whole(&format!("{fraction:0<9}")).filter(|_| fraction.len() <= 9)? / 1_000_000;
    }
    Some(ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_default_is_valid() {
        for config in GroupConfig::ALL {
            assert_eq!(config.check(config.default), Ok(()));
        }
    }

    #[test]
    fn durations_are_read_as_in_iso_8601() {
        for (text, ms) in [("P2D", 172_800_000), ("PT1H30M", 5_400_000), ("PT0.25S", 250), ("P1DT1S", 86_401_000)] {
            assert_eq!(duration_ms(text), Some(ms), "{text}");
        }
        for text in ["", "P", "PT", "P1H", "PT1M1H", "PT-1S", "PT1", "P1DT", "PT1.xS"] {
            assert_eq!(duration_ms(text), None, "{text}");
        }
    }
}
