//! What a reply has promised is on the platter (P3, P4, P5), and at `REPLICATED` in enough copies (P18).

use super::relayed::store_with_relay_log;
use crate::disk::SimDisk;
use crate::excuse::Excuse;
use crate::history::History;
use crate::history::call::{Group, Moment, Queue};
use crate::history::log::Log;
use crate::history::register::{Cell, NONE, YES};
use crate::machine::Machine;
use crate::promise::{Check, broken};
use crate::stored::image::{self, LogImage};
use crate::stored::{self, Journal, Layer};
use plimsoll_core::api::Level;
use plimsoll_core::config::Config;
use plimsoll_core::format::layout;
use plimsoll_core::settings::Setting;

/// The disks of the broker that has answered.
#[derive(Clone, Copy)]
pub(crate) struct Disks<'a> {
    pub(crate) primary: &'a SimDisk,
    pub(crate) config: &'a Config,
    /// With the copies. `None`: there are none.
    pub(crate) machine: Option<&'a Machine>,
    /// How many directories `REPLICATED` needs.
    pub(crate) needed: u64,
    /// With direct replication: the disk that can have a relay log.
    pub(crate) standby: Option<&'a SimDisk>,
}

impl Disks<'_> {
    fn are_enough(&self, has_it: impl Fn(&SimDisk) -> bool) -> bool {
        let Some(machine) = self.machine else { return false };
        let directories = machine.directories.iter().filter(|directory| has_it(&directory.disk)).count();
        let is_relayed = || {
            let replayed = self.standby.and_then(|standby| store_with_relay_log(machine.stored(), standby));
            replayed.is_some_and(|replayed| has_it(&replayed))
        };
        directories as u64 >= self.needed && (machine.store.is_none() || has_it(&machine.stored()) || is_relayed())
    }
}

/// What a reply to the request that was `sent` at that moment says about a log.
#[derive(Clone, Copy)]
pub(super) struct DurabilityClaim {
    pub(super) log: usize,
    pub(super) level: Level,
    pub(super) sent: Moment,
}

/// `promise`: the one that is broken if the primary lacks the message.
pub(super) fn message(
    history: &History,
    disks: Disks<'_>,
    claim: DurabilityClaim,
    offset: u64,
    promise: &'static str,
) -> Check {
    let log = &history.logs[claim.log];
    let layer = match claim.level {
        Level::Accepted => return Ok(()),
        Level::Written if history.process.had_io_error => {
            history.excuses.waive(promise, Excuse::FailedForce, 1);
            return Ok(());
        }
        Level::Written => Layer::Cache,
        Level::Durable | Level::Replicated => Layer::Platter,
    };
    let has_it = |disk: &SimDisk| image::has_offset(layer, &log.folder(), log.id, offset, disk);
    verify(history, disks, claim, promise, &has_it, &|| format!("offset {offset}"))
}

/// The disks have a value of the cell that a reader may see from now on.
pub(super) fn cell(history: &History, disks: Disks<'_>, claim: DurabilityClaim, cell: Cell) -> Check {
    let is_in_coordinator = matches!(cell, Cell::Committed(group) if group != Group::Ordered);
    if is_in_coordinator && history.is_coordinator_damaged() {
        history.excuses.waive(promise_of(cell), Excuse::UnhealedDamage, 1);
        return Ok(());
    }
    let possible = history.logs[claim.log].cells.possible(cell, Moment::MAX);
    let has_it = |disk: &SimDisk| stored_value(history, claim.log, cell, disk).is_none_or(|it| possible.contains(&it));
    // A later write, which needs no copies, may have been answered first.
    let is_alone = history.logs[claim.log].cells.is_last(cell, claim.sent);
    let level = if is_alone { claim.level } else { Level::Durable };
    verify(history, disks, DurabilityClaim { level, ..claim }, promise_of(cell), &has_it, &|| {
        format!("{cell:?} = {possible:?}")
    })
}

pub(super) fn verify(
    history: &History,
    disks: Disks<'_>,
    claim: DurabilityClaim,
    promise: &'static str,
    has_it: &dyn Fn(&SimDisk) -> bool,
    subject: &dyn Fn() -> String,
) -> Check {
    if !history.is_live(claim.log) || !history.excuses.must_check(promise, history.unhealed_damage(claim.log)) {
        return Ok(());
    }
    let said =
        || format!("a reply says that {} of {} is {}", subject(), history.address(claim.log), claim.level.as_str());
    if !has_it(disks.primary) {
        return broken(promise, format!("{}, and the primary lacks it", said()));
    }
    if claim.level < Level::Replicated {
        return Ok(());
    }
    // A reply can wait behind others while a copy that had it is made anew. It is then between two renames.
    let is_rebuilt = |disk: &SimDisk| {
        let is_switching =
            disk.cached_names(layout::TOPICS_OLD).is_some() && disk.cached_names(layout::TOPICS).is_none();
        history.process.lost_copy > claim.sent && is_switching
    };
    let is_met = disks.are_enough(has_it);
    let excuse = Excuse::RebuiltCopy.when(!is_met && disks.are_enough(|disk| has_it(disk) || is_rebuilt(disk)));
    if history.excuses.must_check("P18", excuse) && !is_met {
        return broken("P18", format!("{}, and too few copies have it", said()));
    }
    Ok(())
}

/// The promise that is broken if a cell has a wrong value.
pub(super) fn promise_of(cell: Cell) -> &'static str {
    match cell {
        Cell::Exists
        | Cell::Partitions
        | Cell::Setting
        | Cell::KafkaConfig
        | Cell::QueueSetting(_)
        | Cell::Access(_)
        | Cell::Paused(_) => "P3",
        Cell::Committed(_) | Cell::Subscribed(_) => "P5",
        Cell::QueueExists(_) | Cell::Done(..) | Cell::AllDone(_) => "P15",
    }
}

pub(super) fn journal(log: &Log, queue: Queue, disk: &SimDisk) -> Option<Journal> {
    Journal::read(Layer::Platter, &log.folder(), &queue.escaped(), disk)
}

/// The value of a cell on the platter. `None`: it is not stored as such.
pub(crate) fn stored_value(history: &History, number: usize, cell: Cell, disk: &SimDisk) -> Option<i64> {
    let log = &history.logs[number];
    let of_topic = || image::settings(&log.dir(), disk).filter(|toml| toml.log_id == log.id);
    let of_queue = |queue: Queue| image::settings(&layout::queue(&log.dir(), &queue.escaped()), disk);
    let value = match cell {
        Cell::Subscribed(_) | Cell::AllDone(_) | Cell::Access(_) => return None,
        Cell::Exists => of_topic().map(|_| YES),
        Cell::Partitions => of_topic().map(|toml| toml.partitions_if_first().unwrap_or(1) as i64),
        Cell::Setting => of_topic().and_then(|toml| toml.settings.get(Setting::DedupTexts)).map(|value| value as i64),
        Cell::KafkaConfig => of_topic().and_then(|_| image::kafka_config(&log.dir(), "flush.ms", disk)),
        Cell::Committed(group @ Group::Ordered) => {
            stored::committed(Layer::Platter, &log.folder(), group.name(), disk).map(|offset| offset as i64)
        }
        Cell::Committed(group) => {
            let topic = history.topic_of(number).stored_name(0);
            LogImage::read(layout::KAFKA_COMMITS, disk).commit(group.name(), &log.id, &topic, log.index)
        }
        Cell::Paused(queue) => {
            let name = queue.map_or(Group::Ordered.name(), Queue::name);
            of_topic().filter(|toml| toml.is_paused(name)).map(|_| YES)
        }
        Cell::QueueExists(queue) => of_queue(queue).map(|_| YES),
        // It follows the configs of its group, which are no cell.
        Cell::QueueSetting(Queue::Shared) => None,
        Cell::QueueSetting(queue) => {
            let lease = of_queue(queue).and_then(|toml| toml.queue.iter().find(|(row, _)| row.name == "lease-ms"));
            lease.map(|(_, value)| value as i64)
        }
        Cell::Done(queue, offset) => journal(log, queue, disk).filter(|it| it.is_done(offset)).map(|_| YES),
    };
    Some(value.unwrap_or(NONE))
}
