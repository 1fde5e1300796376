//! All schedules in memory, and the agenda that says when each needs attention.

use crate::budget::account::Reservation;
use crate::budget::memory::{Memory, MemoryCategory};
use crate::format::schedule::{Schedule, ScheduleDefinition, ScheduleKey};
use crate::ordered::{OrderedMap, OrderedSet};
use crate::recurrence::{Recurrence, Zones};
use alloc::boxed::Box;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Bound;

/// A time on the agenda that is always due.
pub(super) const AT_ONCE: i64 = i64::MIN;
/// If the latest run is further ahead of the clock, the clock was wrong then. To wait for it would end the schedule.
const SET_BACK_MS_MAX: i64 = 86_400_000;

/// A schedule, with what is not stored.
pub(super) struct ScheduleEntry {
    pub(super) stored: Schedule,
    /// The error: this version does not know the zone.
    pub(super) recurrence: Result<Recurrence, String>,
    /// A run that is due, and could not be published yet.
    pub(super) delay: Option<Delay>,
    /// A repair has given up later messages of the log, which may have told of its latest run.
    pub(super) may_have_run: bool,
    /// A client has deleted its topic since the start.
    pub(super) is_topic_deleted: bool,
    /// The time at which the clock was found to be before `stored.after_ms`.
    set_back_ms: Option<i64>,
    agenda_ms: Option<i64>,
}

pub(super) struct Delay {
    pub(super) due_ms: i64,
    /// `None`: it only waits for the disk.
    pub(super) reason: Option<String>,
}

impl ScheduleEntry {
    /// Its runs count from this time, if the clock shows `now_ms`.
    pub(super) fn counts_after(&self, now_ms: i64) -> i64 {
        let after_ms = self.set_back_ms.unwrap_or(self.stored.after_ms.min(now_ms));
        let last_ms = self.stored.last_ms.filter(|last_ms| *last_ms <= after_ms.saturating_add(SET_BACK_MS_MAX));
        last_ms.map_or(after_ms, |last_ms| last_ms.max(after_ms))
    }

    /// Remembers from when runs count on a clock that was set back, until that clock jumps again.
    pub(super) fn track_clock(&mut self, watching_since_ms: i64, now_ms: i64) {
        self.set_back_ms.take_if(|time_ms| !(watching_since_ms..=now_ms).contains(time_ms));
        if self.stored.after_ms > now_ms {
            self.set_back_ms.get_or_insert(now_ms);
        }
    }

    /// Takes a later state with the same definition.
    pub(super) fn update(&mut self, stored: Schedule) {
        if stored.after_ms != self.stored.after_ms || stored.is_paused {
            (self.set_back_ms, self.delay, self.may_have_run) = (None, None, false);
        }
        self.stored = stored;
    }
}

/// All schedules, and the time at which each is due.
pub(super) struct ScheduleTable {
    entries: OrderedMap<ScheduleKey, Box<ScheduleEntry>>,
    /// By wall time.
    agenda: OrderedSet<(i64, ScheduleKey)>,
    zones: Zones,
    entry_bytes: u64,
    memory: Reservation,
}

impl ScheduleTable {
    pub(super) fn new(memory: &Memory) -> ScheduleTable {
        let (entries, agenda, zones) = (OrderedMap::new(), OrderedSet::new(), Zones::default());
        ScheduleTable { entries, agenda, zones, entry_bytes: 0, memory: memory.part(MemoryCategory::State) }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    pub(super) fn memory(&self) -> u64 {
        self.memory.bytes()
    }

    pub(super) fn get(&self, key: &ScheduleKey) -> Option<&ScheduleEntry> {
        self.entries.get(key).map(Box::as_ref)
    }

    /// The key must be in the table.
    pub(super) fn entry(&mut self, key: &ScheduleKey) -> &mut ScheduleEntry {
        self.entries.get_mut(key).expect("it was looked up")
    }

    pub(super) fn from(
        &self,
        first: Bound<&ScheduleKey>,
    ) -> impl Iterator<Item = (&ScheduleKey, &ScheduleEntry)> + use<'_> {
        self.entries.range::<ScheduleKey>((first, Bound::Unbounded)).map(|(key, entry)| (key, &**entry))
    }

    pub(super) fn keys_of(&self, topic: &str) -> Vec<ScheduleKey> {
        let keys = self.from(Bound::Included(&first_key_of(topic))).map(|(key, _)| key);
        keys.take_while(|key| *key.topic == *topic).cloned().collect()
    }

    pub(super) fn recurrence_of(&mut self, definition: &ScheduleDefinition) -> Result<Recurrence, String> {
        Recurrence::new(&definition.cron, &definition.zone, &mut self.zones)
    }

    /// Adds or replaces a schedule. It needs attention at once.
    pub(super) fn insert(&mut self, key: &ScheduleKey, stored: Schedule) {
        self.remove(key);
        let recurrence = self.recurrence_of(&stored.definition);
        self.entry_bytes += memory_of(key, &stored.definition);
        let entry = ScheduleEntry {
            stored,
            recurrence,
            delay: None,
            may_have_run: false,
            is_topic_deleted: false,
            set_back_ms: None,
            agenda_ms: None,
        };
        self.entries.insert(key.clone(), Box::new(entry));
        self.set_next_check(key, Some(AT_ONCE));
        self.recount();
    }

    pub(super) fn remove(&mut self, key: &ScheduleKey) {
        self.set_next_check(key, None);
        if let Some(entry) = self.entries.remove(key) {
            self.entry_bytes -= memory_of(key, &entry.stored.definition);
        }
        if self.entries.is_empty() {
            self.zones = Zones::default();
        }
        self.recount();
    }

    fn recount(&mut self) {
        self.memory.set(self.entry_bytes + self.zones.memory());
    }

    /// Says when a schedule needs attention next. `None`: only when a client changes it.
    pub(super) fn set_next_check(&mut self, key: &ScheduleKey, time_ms: Option<i64>) {
        let Some(entry) = self.entries.get_mut(key) else { return };
        if let Some(before_ms) = core::mem::replace(&mut entry.agenda_ms, time_ms) {
            self.agenda.remove(&(before_ms, key.clone()));
        }
        self.agenda.extend(time_ms.map(|time_ms| (time_ms, key.clone())));
    }

    pub(super) fn check_all_at_once(&mut self) {
        self.agenda = self.entries.keys().map(|key| (AT_ONCE, key.clone())).collect();
        self.entries.values_mut().for_each(|entry| entry.agenda_ms = Some(AT_ONCE));
    }

    /// The first item of the agenda.
    pub(super) fn next(&self) -> Option<&(i64, ScheduleKey)> {
        self.agenda.first()
    }
}

/// It sorts before all schedules of this topic.
pub(super) fn first_key_of(topic: &str) -> ScheduleKey {
    ScheduleKey { topic: topic.into(), name: "".into() }
}

pub(super) fn memory_of(key: &ScheduleKey, definition: &ScheduleDefinition) -> u64 {
    /// For the entry, its parsed pattern, its place on the agenda, and the reason for a delay.
    const ENTRY_BYTES: usize = 1280;
    const HEADER_BYTES: usize = 80;
    let texts = key.topic.len() + key.name.len() + definition.zone.len() + 2 * definition.cron.len();
    (ENTRY_BYTES + texts + definition.message_bytes() + definition.headers.len() * HEADER_BYTES) as u64
}
