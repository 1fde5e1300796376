//! The features and the faults of which a seed draws a subset, and which of them have met in a run.

use std::collections::{BTreeMap, BTreeSet};

/// Declares an enum whose variants have names in tapes and tables.
macro_rules! named {
    ($(#[$doc:meta])* $name:ident { $($variant:ident => $word:literal, $meaning:literal;)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum $name {
            $(#[doc = $meaning] $variant,)*
        }

        impl $name {
            /// All of them.
            pub const ALL: &[$name] = &[$($name::$variant,)*];

            /// Its name in tapes and tables.
            pub fn name(self) -> &'static str {
                match self {
                    $($name::$variant => $word,)*
                }
            }
        }
    };
}

named! {
    /// A feature of the broker. Each variant says when it counts as having acted on a topic.
    Feature {
        Line => "line", "A client of the line protocol has published or got a message.";
        Redis => "redis", "A Redis client has published or got a message.";
        Kafka => "kafka", "A Kafka client has published or got a message.";
        Partitions => "partitions", "A partition other than the first has stored a message.";
        Compaction => "compaction", "A replaced message or a tombstone is gone.";
        Retention => "retention", "A policy has moved the start of a log.";
        Packing => "packing", "A confirmed message is gone from the middle of a log.";
        Groups => "groups", "An ordered group has stored its progress.";
        KafkaGroups => "kafka-groups", "A Kafka group has committed.";
        Queues => "queues", "A work queue has confirmed a message.";
        Jobs => "jobs", "A message was delivered that was scheduled, retried, or ordered by its key.";
        Transactions => "transactions", "A transaction was committed.";
        Dedup => "dedup", "A repeated publish was answered with its first offset.";
        Purge => "purge", "A client has removed the oldest messages.";
        Deletion => "deletion", "The topic was deleted.";
        Users => "users", "A request was refused for a lack of rights.";
        Limits => "limits", "A request was refused for a limit of capacity, memory or pending messages.";
        Copies => "copies", "A reply has said `REPLICATED`, with several directories.";
        Store => "store", "A reply has said `REPLICATED`, with an object store.";
        Takeover => "takeover", "Another directory or machine has begun to serve the topic's messages.";
        Backup => "backup", "A broker has started on a backup of the topic's messages.";
        Repair => "repair", "A file of the topic was healed or repaired.";
        Compression => "compression", "A compressed batch was stored.";
        Sessions => "sessions", "A fetch has continued a session.";
        KafkaTransactions => "kafka-txns", "A Kafka producer has committed a transaction with records.";
        ConsumerProtocol => "kip-848", "A member has committed with an epoch of Kafka's consumer protocol.";
        ShareGroups => "share-groups", "A share consumer has accepted a record.";
    }
}

named! {
    /// Something that goes wrong.
    Hazard {
        Kill => "kill", "The process is killed.";
        PowerLoss => "power-loss", "The power fails.";
        Stop => "stop", "The broker is stopped while clients work.";
        FullDisk => "full-disk", "The primary's disk is full.";
        IoError => "io-error", "An effect on a disk fails.";
        Disconnect => "disconnect", "A client loses its connection before a reply.";
        Clock => "clock", "The wall clock is set.";
        BrokenCopy => "broken-copy", "A copy or the store hangs, stalls or fails.";
        MissingDisk => "missing-disk", "A disk is missing at a start.";
        LostDisk => "lost-disk", "A disk or a machine is lost for good.";
        Damage => "damage", "A file is changed or removed behind the broker's back.";
    }
}

/// What has met in one run.
#[derive(Clone, Debug, Default)]
pub struct Meetings {
    /// By the number of a topic.
    features: BTreeMap<usize, BTreeSet<Feature>>,
    hazards: BTreeSet<(Feature, Hazard)>,
}

impl Meetings {
    /// Whether both have acted on one topic.
    pub fn have_met(&self, one: Feature, other: Feature) -> bool {
        self.features.values().any(|features| features.contains(&one) && features.contains(&other))
    }

    /// Whether the hazard has struck a topic on which the feature had acted.
    pub fn has_struck(&self, feature: Feature, hazard: Hazard) -> bool {
        self.hazards.contains(&(feature, hazard))
    }

    pub(crate) fn acted(&mut self, topic: usize, feature: Feature) {
        self.features.entry(topic).or_default().insert(feature);
    }

    pub(crate) fn struck(&mut self, topic: usize, hazard: Hazard) {
        for feature in self.features.get(&topic).into_iter().flatten() {
            self.hazards.insert((*feature, hazard));
        }
    }

    pub(crate) fn struck_all(&mut self, hazard: Hazard) {
        for feature in self.features.values().flatten() {
            self.hazards.insert((*feature, hazard));
        }
    }
}
