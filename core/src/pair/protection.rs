//! The settings with which a successor could lose what its predecessor has kept, or let in whom that has refused.

use super::compared::{CLIENT_AUTHORITIES, NONE, USERS, name_of};
use crate::config::{Config, ROWS};
use crate::copies::settings_file::ComparedSettings;
use crate::settings::{MS_MAX, SETTINGS, Setting};
use alloc::string::ToString;

/// Which values of a setting keep more.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SaferDirection {
    Larger,
    Smaller,
    /// Larger values keep more, and 0 means no limit.
    LargerOrOff,
    /// `no` keeps old values of a key, and `yes` keeps what retention would remove. Only `with-retention` removes all
    /// that the others do.
    Compaction,
}

/// Which values of a topic's setting keep more. `None`: the setting is never held. The match has no default arm, so
/// that a new setting can't be forgotten.
fn of_topic(setting: Setting) -> Option<SaferDirection> {
    use Setting::*;
    match setting {
        RetainMs | RetainBytes | CapacityBytes | DedupMs | MaxDeliveries | CompactMaxLagMs => {
            Some(SaferDirection::LargerOrOff)
        }
        DedupSequences | DedupTexts | CompactLagMs | TombstoneMs | Visible => Some(SaferDirection::Larger),
        RetainConsumed | OnFull | PackBelow => Some(SaferDirection::Smaller),
        Compact => Some(SaferDirection::Compaction),
        FlushIntervalMs | FlushMessages | RollMs | MaxMessageBytes | Partitions | Priorities => None,
        #[cfg(test)]
        Test => None,
    }
}

fn safer(name: &str) -> Option<SaferDirection> {
    match name {
        "total-capacity" | "kafka-group-expiry" => Some(SaferDirection::LargerOrOff),
        "transactional-id-expiry" | "max-producers" => Some(SaferDirection::Larger),
        // `store` also survives the loss of both machines.
        "replicate" => Some(SaferDirection::Smaller),
        _ => of_topic(SETTINGS.iter().find(|row| name_of(row) == name)?.setting),
    }
}

/// Whether a machine with the settings `own` has to go by this value of its predecessor.
pub(super) fn must_hold(own: &ComparedSettings, name: &str, value: &str) -> bool {
    let has_none = |name: &str| own.get(name).is_some_and(|own| own == NONE);
    if [USERS, CLIENT_AUTHORITIES].contains(&name) {
        return value != NONE && has_none(name) && has_none(USERS);
    }
    let own = own.get(name).and_then(|own| own.parse::<u64>().ok());
    let (Some(safer), Some(own), Ok(theirs)) = (safer(name), own, value.parse::<u64>()) else { return false };
    match safer {
        SaferDirection::Larger => theirs > own,
        SaferDirection::Smaller => theirs < own,
        SaferDirection::LargerOrOff => own != 0 && (theirs == 0 || theirs > own),
        SaferDirection::Compaction => theirs != own && theirs < 2,
    }
}

/// Sets a value for which [`must_hold`] is true. The settings for signing in are skipped, because they need the
/// predecessor's users.
pub(super) fn apply(config: &mut Config, name: &str, value: &str) {
    let Ok(value) = value.parse::<u64>() else { return };
    if let Some(row) = ROWS.iter().find(|row| row.name == name) {
        (row.set)(config, value.min(*row.range.end()));
    } else if let Some(row) = SETTINGS.iter().find(|row| name_of(row) == name) {
        config.topic_defaults.set(row.setting, Some(value.min(row.max)));
    }
}

/// The values to assume for a predecessor whose settings can't be read. With them no default removes a message or a
/// commit.
pub(super) fn keeping_all(config: &Config) -> ComparedSettings {
    use Setting::*;
    let mut values = ComparedSettings::from([("kafka-group-expiry".into(), "0".into())]);
    for setting in [RetainMs, RetainBytes, RetainConsumed, OnFull, MaxDeliveries] {
        values.insert(name_of(setting.definition()).into(), "0".into());
    }
    // To turn compaction off could turn a topic's retention on.
    if config.topic_defaults.get_or_default(Compact) > 0 {
        values.insert(name_of(CompactLagMs.definition()).into(), MS_MAX.to_string());
    }
    values
}
