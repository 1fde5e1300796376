//! The limits and policies of a log, in one value. The owner of the log computes it, so the log itself does not need
//! the settings.

use crate::api::Level;
use crate::config::Config;
use crate::format::layout;
use crate::log::dedup::Window;
use crate::settings::{Policy, Setting, Settings};

/// With a total capacity, the room of a deleted schedule or flow is freed after about this time.
const DELETED_STATE_LAG_MS: u64 = 30_000;

/// For a topic they come from its settings, for a journal from the configuration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Rules {
    /// A segment is closed before it becomes larger than this, in bytes.
    pub(crate) segment_bytes: u64,
    /// A segment takes at least this many frames, even if they are large.
    pub(crate) segment_frames_min: u64,
    /// When to force messages that no request waits for. `None`: at once.
    pub(crate) flush_later: Option<Flush>,
    /// Messages older than this many milliseconds are removed.
    pub(crate) retain_ms: Option<u64>,
    /// The oldest messages are removed as long as at least this many bytes remain.
    pub(crate) retain_bytes: Option<u64>,
    /// Messages that every group has acknowledged are removed.
    pub(crate) retain_consumed: bool,
    /// How long a segment takes new messages, in milliseconds.
    pub(crate) roll_ms: Option<u64>,
    /// A segment is closed for compaction when its oldest message is this many milliseconds old.
    pub(crate) compact_max_lag_ms: Option<u64>,
    /// The largest size of the log, in bytes.
    pub(crate) capacity_bytes: Option<u64>,
    /// If there is no room for a new message, the oldest ones are removed. `false`: the new one is refused.
    pub(crate) drops_oldest: bool,
    /// Which of the rules above remove no unfinished job.
    pub(crate) spares_jobs: SparesJobs,
    /// How many publishes are remembered, and for how long.
    pub(crate) dedup: Window,
    /// Consumers get only messages that have reached this level.
    pub(crate) visible: Level,
    /// The largest message that a client may publish, in bytes. 0: clients may not publish.
    pub(crate) message_bytes_max: u64,
    pub(crate) takes_empty_values: bool,
}

/// A rule spares unfinished jobs if the topic only inherits it from the broker (P12).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct SparesJobs {
    pub(crate) retain_ms: bool,
    pub(crate) retain_bytes: bool,
    pub(crate) drops_oldest: bool,
}

/// Messages that no request waits for are forced when one of these limits is reached, or when the log is idle for a
/// while.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Flush {
    /// The time since the first message that is not forced was written.
    pub(crate) interval_ns: Option<u64>,
    /// The number of messages that are not forced.
    pub(crate) messages: Option<u64>,
}

impl Rules {
    /// For the topic of this name, or for the commit log, which has no settings. `own`: what the topic was told.
    pub(crate) fn of_named(name: &str, policy: &Policy, own: &Settings, config: &Config) -> Rules {
        match name {
            layout::COMMIT_LOG => Rules::of_commit_log(config),
            _ if layout::has_brokers_state(name) => {
                // Commits may exceed the total capacity as a journal may, and only closed segments are compacted.
                let segment_bytes = config.segment_bytes.min(config.journal_bytes);
                let mut rules = Rules { segment_bytes, message_bytes_max: 0, ..Rules::of_topic(policy, own, config) };
                if config.total_capacity_bytes > 0 {
                    // Replaced messages must not fill a small capacity, because no client can remove them.
                    rules.segment_bytes = segment_bytes.min((config.total_capacity_bytes / 16).max(4 << 10));
                    if name == layout::SCHEDULES || name == layout::FLOWS {
                        rules.compact_max_lag_ms = Some(DELETED_STATE_LAG_MS);
                    }
                }
                rules
            }
            _ => Rules::of_topic(policy, own, config),
        }
    }

    fn of_topic(policy: &Policy, own: &Settings, config: &Config) -> Rules {
        let is_inherited = |setting| policy.bound(setting).is_some() && own.get(setting).is_none();
        let interval_ns = policy.bound(Setting::FlushIntervalMs).map(|ms| ms * 1_000_000);
        let messages = policy.bound(Setting::FlushMessages);
        Rules {
            segment_bytes: config.segment_bytes,
            segment_frames_min: 1,
            flush_later: (interval_ns.is_some() || messages.is_some()).then_some(Flush { interval_ns, messages }),
            retain_ms: policy.bound(Setting::RetainMs),
            retain_bytes: policy.bound(Setting::RetainBytes),
            retain_consumed: policy.get(Setting::RetainConsumed) == 1,
            roll_ms: policy.bound(Setting::RollMs),
            compact_max_lag_ms: policy.bound(Setting::Compact).and(policy.bound(Setting::CompactMaxLagMs)),
            capacity_bytes: policy.bound(Setting::CapacityBytes),
            drops_oldest: policy.get(Setting::OnFull) == 1,
            spares_jobs: SparesJobs {
                retain_ms: is_inherited(Setting::RetainMs),
                retain_bytes: is_inherited(Setting::RetainBytes),
                drops_oldest: is_inherited(Setting::OnFull),
            },
            dedup: Window::new(policy, config),
            visible: if policy.get(Setting::Visible) == 1 { Level::Replicated } else { Level::Durable },
            message_bytes_max: policy.bound(Setting::MaxMessageBytes).unwrap_or(config.payload_bytes_max.into()),
            takes_empty_values: config.empty_values,
        }
    }

    /// For the journal of a work queue. Each segment begins with a checkpoint, and must have room for operations after
    /// it, however large the checkpoint is. Otherwise each new segment would be full at once, and the journal would
    /// roll forever.
    pub(crate) fn of_journal(config: &Config, checkpoint_bytes: u64) -> Rules {
        Rules {
            segment_bytes: config.journal_bytes + 2 * checkpoint_bytes,
            segment_frames_min: 2,
            flush_later: Some(Flush { interval_ns: None, messages: None }),
            retain_ms: None,
            retain_bytes: None,
            retain_consumed: false,
            roll_ms: None,
            compact_max_lag_ms: None,
            capacity_bytes: None,
            drops_oldest: false,
            spares_jobs: SparesJobs::default(),
            dedup: Window::NONE,
            visible: Level::Durable,
            message_bytes_max: 0,
            takes_empty_values: false,
        }
    }

    /// For the commit log. Only whole segments are removed, so they are small beside its limit.
    fn of_commit_log(config: &Config) -> Rules {
        let segment_bytes = (config.commit_log_limit() / 4).max(512);
        Rules { segment_bytes, segment_frames_min: 1, ..Rules::of_journal(config, 0) }
    }
}
