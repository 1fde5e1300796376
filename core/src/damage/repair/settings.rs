//! The settings of a log whose `topic.toml` or `queue.toml` is damaged.
//!
//! A line that can be read is probably right, so it is kept. But no checksum vouches for it, and a lost line may have
//! turned a default of the broker off. So all that removes messages is off until the operator sets it again (P12).

use super::correction;
use crate::format::layout::{self, LogName};
use crate::format::topic_file::TopicToml;
use crate::queue_settings::QueueSetting;
use crate::settings::{Change, Setting, Settings};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The smallest valid file. A line of a damaged file counts as readable if it parses when appended to this.
const SMALLEST_FILE: &str = "format = 1\nlog_id = \"00000000000000000000000000000000\"\ncreated_ms = 0\n";

/// The original content of a damaged file, if its checksum is enough to correct it.
pub(super) fn corrected(file: &[u8]) -> Option<TopicToml> {
    let in_format_1 = [b"format = 1\n", &correction::toml(file)?[..]].concat();
    TopicToml::parse(&in_format_1).ok().or_else(|| corrected_with_features(file))
}

/// Like [`corrected`], but only for a file of format 2.
pub(super) fn corrected_with_features(file: &[u8]) -> Option<TopicToml> {
    TopicToml::parse(&correction::toml(file)?).ok()
}

/// Builds a log's new settings file from the readable lines of the damaged `file`, with everything that removes
/// messages turned off. `anew` supplies the log id and the creation time.
pub(super) fn salvaged(log: &LogName, file: &[u8], anew: TopicToml) -> TopicToml {
    if is_brokers_own(log) {
        return anew;
    }
    let TopicToml { settings, paused, name, queue, kafka_configs, deleted_queues, .. } = readable_lines(file);
    let mut toml = TopicToml { settings, paused, name, queue, kafka_configs, deleted_queues, ..anew };
    if log.queue.is_some() {
        toml.queue.set(QueueSetting::MaxDeliveries, Some(0));
        toml.queue.set(QueueSetting::ExpireMs, None);
        // No broker writes a lease time of 0, and with it every lease would end at once.
        if toml.queue.get(QueueSetting::LeaseMs) == Some(0) {
            toml.queue.set(QueueSetting::LeaseMs, None);
        }
    } else {
        let mut change = Change::default();
        for (row, value) in removing_nothing().iter() {
            change.add(row.setting, Some(value));
        }
        // The partition count is taken from the other partitions.
        change.add(Setting::Partitions, None);
        toml.change_settings(&change);
    }
    toml
}

/// Tells the operator what [`salvaged`] has done, and what to do.
pub(super) fn advice(log: &LogName, toml: &TopicToml) -> String {
    if is_brokers_own(log) {
        return "it gets the settings that the broker gives this topic".into();
    }
    if log.queue.is_some() {
        let all = Vec::from_iter(toml.queue.iter().map(|(row, value)| format!("{}={}", row.name, row.show(value))));
        return format!(
            "its settings are uncertain, so no job becomes a dead letter until you set --max-deliveries and --expire \
             with plimsoll queue alter; check the others too, it now has {}; if the queue began at a later offset, it \
             may deliver earlier messages",
            all.join(", ")
        );
    }
    let all = Vec::from_iter(toml.settings.iter().map(|(row, value)| format!("{}={}", row.name, row.show(value))));
    format!(
        "its settings are uncertain, so it keeps all messages, whatever the broker's defaults are, until you set its \
         retention, compaction, capacity and --max-deliveries with plimsoll topic alter; check the others too, it now \
         has {}; paused groups may go on",
        all.join(", ")
    )
}

/// With these settings no default of the broker removes a message, or makes it a dead letter.
fn removing_nothing() -> Settings {
    Settings::keeping_all().with(Setting::MaxDeliveries, 0)
}

pub(super) fn is_brokers_own(log: &LogName) -> bool {
    log.queue.is_none() && (log.topic == layout::COMMIT_LOG || layout::has_brokers_state(&log.topic))
}

/// Whether the damaged file of a partition still shows which consumers are paused. The line that lists them, if there
/// is one, comes directly before the topic's name and id, so the line in that position must be readable.
pub(super) fn shows_pauses(file: &[u8]) -> bool {
    let text = String::from_utf8_lossy(file);
    let lines = Vec::from_iter(text.lines());
    let Some(after) = lines.iter().position(|line| line.starts_with("name = ") || line.starts_with("topic_id = "))
    else {
        return false;
    };
    lines[..after].last().is_some_and(|last| TopicToml::parse(format!("{SMALLEST_FILE}{last}\n").as_bytes()).is_ok())
}

fn readable_lines(file: &[u8]) -> TopicToml {
    let (mut text, mut toml) = (String::from(SMALLEST_FILE), TopicToml::default());
    // A line without its end may have lost digits.
    for line in String::from_utf8_lossy(file).split_inclusive('\n').filter(|line| line.ends_with('\n')) {
        let longer = format!("{text}{line}");
        if let Ok(parsed) = TopicToml::parse(longer.as_bytes()) {
            (text, toml) = (longer, parsed);
        }
    }
    toml
}
