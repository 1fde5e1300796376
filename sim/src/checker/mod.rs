//! The checker: reads every reply of the broker and reports the promise that it breaks.
//!
//! It reads a reply at the moment at which the broker emits it, because from then on the client may have it. It compares the reply with
//! the [reference model](crate::model) and with the files on the simulated disk. So a reply that comes before its force is found at
//! once, and not only when a later power loss takes the message (P3, P4).
//!
//! | question | file |
//! |---|---|
//! | which requests there are | `ask.rs` |
//! | which reply belongs to which request | `conversation.rs`, `reply.rs` |
//! | which replies and errors are legal | `judge.rs` |
//! | messages and levels | `messages.rs` |
//! | ordered groups | `groups.rs` |
//! | topics and their settings | `topics.rs` |
//! | topics and groups that are deleted | `deletion.rs` |
//! | repeated publishes | `producers.rs` |
//! | work queues, dead letters | `queues.rs`, `dead_letters.rs` |
//! | times, keys, settings and retries of jobs | `jobs.rs` |
//! | transactions | `transactions.rs` |
//! | packed segments | `packing.rs` |
//! | starts, failures and halts | `process.rs` |

mod ask;
mod conversation;
mod dead_letters;
mod deletion;
mod groups;
mod jobs;
mod judge;
mod messages;
mod packing;
mod process;
mod producers;
mod queues;
mod reply;
mod topics;
mod transactions;

pub(crate) use ask::{Ask, SETTING};
pub(crate) use reply::Seen;

use crate::model::Model;
use crate::model::work_queue::JobSettings;
use crate::promise::{Check, broken};
use crate::stored::{Layer, StoredLog};
use conversation::{Asked, Conversation};
use jobs::Jobs;
use plimsoll_core::engine::config::Config;
use plimsoll_core::engine::effect::ConnectionId;
use plimsoll_core::engine::settings::Setting;
use process::Life;
use producers::Producers;
use queues::Queues;
use std::collections::{BTreeMap, BTreeSet};

/// The checker of one run.
pub(crate) struct Checker {
    /// What the reference broker knows.
    pub(crate) model: Model,
    /// The configuration of the broker. Its limits decide which errors are legal.
    limits: Config,
    conversations: BTreeMap<ConnectionId, Conversation>,
    /// Each log as far as it was read from the disk.
    stored: BTreeMap<(String, Layer), StoredLog>,
    life: Life,
    clock: Clock,
    /// The number of the last request.
    last_request: u64,
    producers: Producers,
    queues: Queues,
    jobs: Jobs,
    /// The transactions since the last start, each with its parts.
    transactions: Vec<Vec<Asked>>,
    /// The groups that a client has asked to SEEK, by topic and name.
    moved_back: BTreeSet<(String, String)>,
    /// A client has asked to delete something.
    has_deletions: bool,
    /// The most messages that one request published.
    largest_batch: u64,
    /// How many replies were checked.
    pub(crate) replies: u64,
    /// The disk was damaged. From then on the broker must detect damage, and no other promise holds (P7).
    pub(crate) damaged: bool,
}

/// The clocks of the world.
#[derive(Clone, Copy, Debug, Default)]
struct Clock {
    now_ns: u64,
    /// The wall time that the broker was told last, and the latest that it was ever told.
    wall_ms: i64,
    wall_max_ms: i64,
    /// How often the wall clock was set.
    times_set: u32,
}

impl Checker {
    /// A checker of a broker with this configuration, whose clients may give their work queues these settings.
    pub(crate) fn new(config: &Config, settings: Option<JobSettings>) -> Checker {
        Checker {
            model: Model::default(),
            limits: config.clone(),
            conversations: BTreeMap::new(),
            stored: BTreeMap::new(),
            life: Life::default(),
            clock: Clock::default(),
            last_request: 0,
            producers: Producers::default(),
            queues: Queues::default(),
            jobs: Jobs::new(settings),
            transactions: Vec::new(),
            moved_back: BTreeSet::new(),
            has_deletions: false,
            largest_batch: 0,
            replies: 0,
            damaged: false,
        }
    }

    /// Time has passed.
    pub(crate) fn time_is(&mut self, now_ns: u64) {
        self.clock.now_ns = now_ns;
    }

    /// The broker is told this wall time.
    pub(crate) fn wall_time_is(&mut self, wall_ms: i64) {
        self.clock.wall_ms = wall_ms;
        self.clock.wall_max_ms = self.clock.wall_max_ms.max(wall_ms);
    }

    /// The wall clock was set. From then on nobody can tell how old the broker believes a message to be.
    pub(crate) fn clock_was_set(&mut self) {
        self.clock.times_set += 1;
    }

    /// Whether the bytes of a topic, or of all topics together, are limited.
    pub(crate) fn has_capacity(&self) -> bool {
        self.limits.topic_defaults.get(Setting::CapacityBytes).is_some() || self.limits.total_capacity_bytes > 0
    }

    /// At the end, after every group and queue was read to its end: nobody has missed a message (P6).
    pub(crate) fn everyone_got_everything(&self) -> Check {
        for (topic, log) in &self.model.logs {
            for (name, group) in log.groups.iter().filter(|(_, group)| !group.was_sought) {
                let missed = (0..log.firm_end).find(|offset| !group.delivered.contains(offset));
                if let Some(missed) = missed {
                    return broken("P6", format!("group {name} of {topic} was never sent offset {missed}"));
                }
            }
        }
        self.every_queue_is_done()
    }
}
