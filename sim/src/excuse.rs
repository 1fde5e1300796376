//! The reasons for which a checker may skip a check, and how often it has.
//!
//! An *obligation* is one fact that a promise demands, such as one durable message at one start. It counts as excused
//! if a row of this table covers it, whether or not the broker has made use of that.

use std::collections::BTreeMap;

macro_rules! excuses {
    ($($(#[$covers:meta])* $variant:ident, $name:literal, $quote:literal;)*) => {
        /// Each variant says what it covers.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Excuse {
            $($(#[$covers])* $variant,)*
        }

        impl Excuse {
            /// All of them.
            pub const ALL: &[Excuse] = &[$(Excuse::$variant,)*];

            /// Its name in tables.
            pub fn name(self) -> &'static str {
                match self {
                    $(Excuse::$variant => $name,)*
                }
            }

            /// The words of docs/promises.md that allow it.
            pub fn quote(self) -> &'static str {
                match self {
                    $(Excuse::$variant => $quote,)*
                }
            }
        }
    };
}

excuses! {
    // ---- lost disks ----

    /// What was not replicated when a copy took over.
    OnlyDurable, "only-durable",
        "With copies, a message that was only `DURABLE` can be on one disk alone for a moment. If that disk is lost, \
         the message is gone";
    /// What was answered after the backup began.
    NewerThanBackup, "newer-than-backup", "a lost disk takes everything that is newer than your last backup";
    /// What existed when as many disks were lost as `REPLICATED` needs, or one before any copy was complete.
    TooManyLostDisks, "too-many-lost-disks",
        "as long as one of the disks is left that had it then or that got a complete copy since";
    /// A reply that has waited until a copy that was given up is between the two renames that make it anew.
    RebuiltCopy, "rebuilt-copy", "as long as one of the disks is left that had it then";
    /// The progress of the logs, if several faults leave the choice of a directory to the operator. The run ends.
    UnclearStart, "unclear-start", "A start that can't know whether it has every such message is refused";
    /// The offsets of such a topic that no reply or report of the running broker has shown to be replicated.
    NotVisible, "not-visible", "In a topic with `visible=replicated` consumers get only messages that P18 holds for.";
    /// The consumers that rely on leader epochs, at such a start.
    UnsafeEpoch, "unsafe-epoch",
        "Kafka's leader epochs miss a takeover if the clock is wrong, or if a second disk fails before any copy has \
         the new epoch.";
    /// One answer to a consumer whose epoch is that old.
    ForgottenEpoch, "forgotten-epoch",
        "A Kafka consumer that has slept through more than 16 starts can read messages again.";
    /// The jobs that a queue has skipped because a purge or retention had removed them.
    UndonePurge, "undone-purge",
        "If that disk or the log's `watermark` is lost before a copy has the change, it is undone. So is a removal by \
         retention.";
    /// The members of that moment, if the broker can rightly keep them or end them.
    EndedMembership, "ended-membership", "After a restore, a repair or a takeover its members join again.";

    // ---- damage ----

    /// Comparisons with the files of the damaged log, until the end of the heal or the repair. Damage to the commit
    /// log concerns every log.
    UnhealedDamage, "unhealed-damage", "Until then an old message can be damaged unnoticed; its reader gets an error.";
    /// The records whose last whole copy was damaged, and the progress that they stored.
    DestroyedRecord, "destroyed-record", "A repair gives up damaged records, and keeps the others.";
    /// The last messages, if they decay before anything shows that they were forced. That looks like a torn tail.
    DecayAtTheTail, "decay-at-the-tail",
        "If the last forced batch of a log decays before anything shows that it was forced, a start takes it for a \
         torn tail";
    /// The progress of the logs, if a record is whole nowhere, or a file in no current copy. The run ends with the
    /// repair.
    BeyondHealing, "beyond-healing", "and no copy heals it (P20), the broker does not start";
    /// The transactions with a part in the repaired log.
    RepairedTransaction, "repaired-transaction",
        "after a repair, which gives up what is damaged, and keeps the other parts";
    /// The Kafka transactions whose marker or stored outcome may be destroyed.
    LostOutcome, "lost-outcome", "If nothing shows an outcome, the operator decides it.";
    /// The Kafka transactions that were open when that file was damaged or healed.
    HealedProducers, "healed-producers",
        "When a partition's file `producers` is healed, the broker aborts an open transaction unless it can show that \
         none of its records was removed.";
    /// The messages of a compacted log that only a stale copy has.
    MayBeDeleted, "may-be-deleted", "one that may be deleted counts as damaged";
    /// One round of damage, if it has hit the files that say which copies are current.
    LostHistory, "lost-history",
        "If no current copy has the history either, stale copies heal nothing, and Kafka's leader epochs are lost";

    // ---- one disk ----

    /// The `WRITTEN` replies of a process in which an effect has failed.
    FailedForce, "failed-force", "there, unless a force had failed before";
    /// The next delivery of each job that was delivered before. A kill, a stop and a switch-over excuse none.
    LostDeliveryCount, "lost-delivery-count",
        "After a power loss, a halt, damage or a lost disk, or without room, the delivery count may be too low";
    /// The jobs that existed while the disk was full.
    LostReason, "lost-reason", "Without room, a restart can also lose the reason that a worker gave for a failure.";
    /// The requests that were sent while there was no such room.
    UsedUpBallast, "used-up-ballast",
        "When that is used up too, acknowledgements are refused, and a new group or the note";
    /// The time limit of the requests that were open on a full disk.
    WaitForRoom, "wait-for-room", "Messages with an offset stay queued, and their replies wait.";
    /// The members of a group that a start reports as not restored.
    UnstoredMembers, "unstored-members",
        "If it also restarts before there is room, the group waits for one session timeout, and its members join again";

    // ---- limits ----

    /// A request that is refused, or a dead letter that waits, because `--total-capacity` is used up. The operator
    /// then raises it.
    UsedUpCapacity, "used-up-capacity", "What exceeds a limit gets a reply that names the limit";
    /// One closed connection for each that the broker has counted as turned away for lack of memory.
    EvictedClient, "evicted-client",
        "A client that uses the most memory while clients have used up their share is disconnected.";
    /// The open requests of a share consumer, whose protocol has no code for a broker that loads or halts.
    NoErrorCode, "no-error-code",
        "Every request gets exactly one reply, in the order of the requests, or the connection is closed.";
    /// As many of the oldest producers as the broker counts.
    ForgottenProducer, "forgotten-producer",
        "When memory is short, the broker forgets the producers that were silent longest, and says so.";

    // ---- halts ----

    /// The halt of a broker whose primary has lost an active segment, a watermark or a temporary file.
    VanishedFile, "vanished-file", "If a directory or a file that is being written vanishes, the broker may halt";

    // ---- others ----

    /// The kept leases from before the fault. A kill, a stop and a switch-over excuse none.
    LostLease, "lost-lease",
        "a power loss, a halt, damage, a lost or full disk, or an unplanned takeover may end such a lease";
}

impl Excuse {
    pub(crate) fn when(self, applies: bool) -> Option<Excuse> {
        applies.then_some(self)
    }
}

/// How many obligations of each promise were checked, and how many excused.
#[derive(Clone, Debug, Default)]
pub struct Obligations {
    counts: BTreeMap<(&'static str, Option<Excuse>), u64>,
}

impl Obligations {
    /// How many of a promise, such as `P7`, were checked.
    pub fn checked(&self, promise: &str) -> u64 {
        self.counts.get(&(promise, None)).copied().unwrap_or(0)
    }

    /// How many of a promise each excuse has covered, the most first.
    pub fn excused(&self, promise: &str) -> Vec<(Excuse, u64)> {
        let mut excused = Vec::new();
        for excuse in Excuse::ALL {
            excused.extend(self.counts.get(&(promise, Some(*excuse))).map(|count| (*excuse, *count)));
        }
        excused.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        excused
    }

    /// Adds those of another run.
    pub fn merge(&mut self, other: &Obligations) {
        for ((promise, excuse), count) in &other.counts {
            self.add(promise, *excuse, *count);
        }
    }

    pub(crate) fn add(&mut self, promise: &'static str, excuse: Option<Excuse>, count: u64) {
        if count > 0 {
            *self.counts.entry((promise, excuse)).or_default() += count;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_excuse_quotes_the_promises() {
        let mut parts = include_str!("../../docs/promises.md").split("](");
        let mut without_links = parts.next().unwrap().to_owned();
        without_links.extend(parts.map(|part| part.split_once(')').unwrap().1));
        let text = Vec::from_iter(without_links.split_whitespace()).join(" ").replace('[', "");
        for excuse in Excuse::ALL {
            assert!(text.contains(excuse.quote()), "docs/promises.md does not say: {}", excuse.quote());
        }
    }
}
