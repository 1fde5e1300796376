//! A file is damaged that no current copy has. A repair gives up what is damaged, and no more (P7).

use super::state::{Flow, World, fail};
use crate::excuse::Excuse;

use crate::disk::{Seeded, SimDisk, Vandal};
use crate::feature::{Feature, Hazard};
use crate::history::History;
use crate::history::call::{Call, Group, Queue};
use crate::history::register::{Cell, NONE};
use crate::kafka::wire::{self, Parts};
use crate::machine::Condition;
use crate::stored::image::LogImage;
use crate::stored::{Layer, StoredLog};
use plimsoll_core::effect::CopyId;
use plimsoll_core::format::topic_file::TopicToml;
use plimsoll_core::format::{frame, layout, names};
use plimsoll_core::settings::Setting;
use serde_json::json;

/// A kind of file of one log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum DamageTarget {
    Segment,
    KafkaCommits,
    KafkaAccess,
    Schedules,
    GroupOffset,
    Journal(Queue),
    SettingsOfCommits,
    SettingsOfQueue,
    SettingsOfTopic,
}

impl World {
    pub(super) fn damage(&mut self) -> Flow {
        self.recover_fully()?;
        // The store follows within a second.
        self.wait(1500)?;
        let logs = self.history.live_logs();
        let Some(log) = logs.get(self.dice.below("log", logs.len())).copied() else { return Ok(()) };
        self.is_calm = true;
        if self.plan.has_copies() && !self.dice.percent("the copies are stale", 30) {
            self.havoc()?;
        } else {
            // The checkers read the disk when a broker is ready, so that must have healed all of it.
            let unread = std::mem::take(&mut self.machine.config.check_before_ready_bytes);
            if self.plan.has_copies() {
                self.leave_copies_behind()?;
            }
            self.damage_the_primary(log)?;
            self.machine.config.check_before_ready_bytes = unread;
        }
        self.is_calm = false;
        Ok(())
    }

    /// What is left of a directory or the store after a power loss.
    pub(super) fn durable_content(&self, place: CopyId) -> SimDisk {
        if place == self.machine.store_id() {
            return self.machine.stored();
        }
        let (mut disk, mut losses) = (self.machine.content_of(place), Seeded::new(0, 0));
        disk.kill(&mut losses);
        disk.crash(&mut losses);
        disk
    }

    fn leave_copies_behind(&mut self) -> Flow {
        self.strike(Hazard::BrokenCopy, format_args!("all copies fail"));
        self.process.is_hindered = true;
        for place in self.other_places() {
            self.machine.set_condition(place, Condition::Fails);
        }
        self.clients_act_meanwhile(&[40, 10])?;
        // Tombstones expire.
        self.wait(3000)
    }

    /// No copy is current, so the damage may need a repair.
    fn damage_the_primary(&mut self, log: usize) -> Flow {
        self.stop()?;
        if !self.history.is_live(log) {
            return Ok(());
        }
        let folder = self.history.logs[log].folder();
        let in_copy = self.other_places().first().map(|copy| LogImage::read(&folder, &self.durable_content(*copy)));
        // A value that may be deleted or aborted is not healed.
        let healable =
            in_copy.filter(|_| !self.history.outdates_copies(log)).map(|copy| copy.messages).unwrap_or_default();
        let before = LogImage::read(&folder, self.disk());
        let toml = self.disk().read_file(&layout::log_toml(&layout::topic(&folder))).unwrap_or_default();
        let is_one_bit = self.dice.percent_aside("only one bit", 40);
        // A log has only some kinds of files.
        let Some(victim) = (0..4).find_map(|_| {
            let victim = self.draw_victim();
            self.flip_bits(log, victim, is_one_bit).map(|()| victim)
        }) else {
            return Ok(());
        };
        let now = self.history.tick();
        let known = &mut self.history.logs[log];
        match victim {
            DamageTarget::Segment => {
                // The decoder stops at the damaged frame, which has at most one batch.
                let first = LogImage::read(&known.folder(), self.machine.disk(CopyId(self.copies.primary))).end;
                let number = before.messages.range(first..).next().and_then(|(_, content)| History::number_in(content));
                let batch = number.map(|number| &self.history.batches[self.history.messages[number].batch]);
                let count = BATCH_MESSAGES_MAX.max(batch.map_or(0, |batch| batch.messages.len() as u64));
                let hit = before.messages.range(first..first + count).map(|(offset, _)| *offset);
                known.destroyed.extend(hit.filter(|offset| !healable.contains_key(offset)));
                self.history.record_damaged_segment(log);
                if !is_one_bit && before.markers.contains(&first) {
                    self.history
                        .may_lose_outcomes(|history, number| history.logs_of_transaction(number).contains(&log));
                }
                self.commits_are_not_denied(log)?;
            }
            // The checksum shows which bit it is.
            _ if is_one_bit => {}
            DamageTarget::KafkaCommits => {
                for known in &mut self.history.logs {
                    for cell in [Group::Members, Group::Assigned].map(Cell::Committed) {
                        self.history.excuses.waive("P5", Excuse::DestroyedRecord, known.cells.was_set(cell).into());
                        known.cells.may_go_back(cell, now);
                    }
                }
                self.history.may_lose_outcomes(|history, number| !history.kafka.all[number].has_all_markers);
            }
            DamageTarget::Schedules => {
                (self.history.timetable.is_damaged, self.history.timetable.is_paused) = (true, None)
            }
            DamageTarget::GroupOffset => {
                self.history.excuses.waive("P5", Excuse::DestroyedRecord, 1);
                known.cells.begin(Cell::Committed(Group::Ordered), before.start as i64, now);
            }
            DamageTarget::Journal(queue) => {
                self.history.excuses.waive("P15", Excuse::DestroyedRecord, known.cells.done_from(queue, 0).len());
                known.cells.begin(Cell::AllDone(queue), NONE, now);
                known.may_lose_verdicts(queue, 0);
                known.repaired_journals.insert(queue, before.end);
                known.deliveries.values_mut().for_each(|deliveries| deliveries.answered = 0);
                // The record of a lease is that of its delivery.
                for (_, lease) in known.leases.iter_mut().filter(|((of, _), _)| *of == queue) {
                    self.history.excuses.waive("P15", Excuse::LostLease, 1);
                    lease.until_ns = 0;
                }
            }
            DamageTarget::SettingsOfQueue => {
                self.history.excuses.waive("P3", Excuse::DestroyedRecord, 1);
                // A repair trusts the whole files of the other partitions more than the lines of a damaged one.
                let setting = Cell::QueueSetting(Queue::ByKey);
                for other in self.history.topic_of(log).logs.clone() {
                    if other != log && self.history.logs[other].cells.was_set(Cell::QueueExists(Queue::ByKey)) {
                        for value in self.history.logs[other].cells.possible(setting, now) {
                            self.history.logs[log].cells.begin(setting, value, now);
                        }
                    }
                }
            }
            DamageTarget::SettingsOfTopic | DamageTarget::SettingsOfCommits | DamageTarget::KafkaAccess => {}
        }
        self.heal_or_repair(log)?;
        self.check_access_after_damage(victim == DamageTarget::KafkaAccess && !is_one_bit)?;
        if victim == DamageTarget::SettingsOfTopic && !is_one_bit {
            self.set_retention_again(log, &toml)?;
        }
        Ok(())
    }

    /// The operator does what the repair says, but only after the broker's defaults have had time to remove messages.
    fn set_retention_again(&mut self, log: usize, old_toml: &[u8]) -> Flow {
        use Setting::{CapacityBytes, Compact, MaxDeliveries, OnFull, RetainBytes, RetainConsumed, RetainMs};
        self.wait(3000)?;
        if !self.history.is_live(log) {
            return Ok(());
        }
        let settings = TopicToml::parse(old_toml).expect("it was whole").settings;
        let mut request = format!("ALTER @{}", names::escape(&self.history.topic_of(log).name));
        for setting in [RetainMs, RetainBytes, RetainConsumed, CapacityBytes, OnFull, Compact, MaxDeliveries] {
            let row = setting.definition();
            let value = settings.get(setting).map_or("default".into(), |value| row.show(value));
            request += &format!(" {}={value}", row.name);
        }
        let connection = self.machine.connect();
        self.eventually(|world| {
            let reply = world.command(connection, &request)?;
            Ok((!reply.starts_with("ALTERED")).then(|| format!("{request} is answered {reply}")))
        })?;
        self.machine.disconnect(connection);
        // The history does not know these settings, so no takeover may undo them.
        self.wait(1500)
    }

    /// A segment of this log is damaged.
    pub(super) fn recover_from_damage(&mut self, log: usize) -> Flow {
        self.history.record_damaged_segment(log);
        self.heal_or_repair(log)
    }

    /// No process runs. A start heals the primary, or the operator repairs it.
    fn heal_or_repair(&mut self, log: usize) -> Flow {
        self.history.has_lost_data = true;
        let is_in_log = |call: &mut Call| call.operations.iter().any(|part| part.log() == Some(log));
        let repaired = self.history.transactions.extract_if(.., is_in_log).count();
        self.history.excuses.waive("P21", Excuse::RepairedTransaction, repaired);
        self.restart_producers(Excuse::DestroyedRecord);
        self.history.acted(log, Feature::Repair);
        self.may_need_repair = self.dice.percent("a start is tried first", 60);
        if !self.may_need_repair {
            self.repair()?;
        }
        self.recover_fully()?;
        self.history.damage.clear();
        self.may_need_repair = false;
        Ok(())
    }

    /// If `--serve-healthy` said that a damaged partition has no commit, its consumer would skip to the end (P6).
    fn commits_are_not_denied(&self, log: usize) -> Flow {
        let group = Group::Assigned;
        if self.plan.has_copies() || !self.history.is_set(log, Cell::Committed(group)) {
            return Ok(());
        }
        let mut machine = self.second_machine(self.disk().clone());
        machine.config.serve_healthy = true;
        machine.start();
        machine.run_until(|machine| machine.is_ready() && machine.runnable().is_empty());
        let topic = json!({"name": self.history.topic_of(log).name, "partitions": [self.history.logs[log].index]});
        let (connection, body) = (machine.connect(), json!({"group": group.name(), "topics": [topic]}));
        machine.send_bytes(connection, &wire::request(wire::api("OffsetFetch"), 1, 0, &body));
        machine.run_until(|machine| machine.has_reply(connection));
        match machine.received(connection).and_then(wire::take) {
            Some((_, reply)) if reply.partitions().all(|it| it.int("error") != 0 || it.int("offset") >= 0) => Ok(()),
            reply => fail("P6", format!("with --serve-healthy a group that has committed is told {reply:?}")),
        }
    }

    /// Somebody removes the indexes in the primary. Nothing may depend on them.
    pub(super) fn remove_indexes(&mut self) {
        self.machine.tamper(self.primary(), &|disk| {
            for path in disk.tree().into_keys().filter(|path| path.ends_with(layout::INDEX_SUFFIX)) {
                Vandal::of_sidecars(disk).delete(&path);
            }
        });
    }

    /// The same for one that is changed, or replaced by that of another segment.
    pub(super) fn change_index(&mut self) {
        let mut indexes = Vec::new();
        for (path, bytes) in self.disk().tree() {
            let length = bytes.map_or(0, |bytes| bytes.len() as u64);
            if path.ends_with(layout::INDEX_SUFFIX) && length > 1 {
                indexes.push((path, length));
            }
        }
        let Some((path, length)) = indexes.get(self.dice.below("index", indexes.len())) else { return };
        let (other, _) = &indexes[self.dice.below("other index", indexes.len())];
        let change = self.dice.pick("it is", &["replaced", "replaced", "zeroed", "cut", "flipped"]);
        self.machine.tamper(self.primary(), &|disk| {
            let mut vandal = Vandal::of_sidecars(disk);
            match change {
                "replaced" => vandal.copy_file(other, path),
                "zeroed" => vandal.zero(path),
                "cut" => vandal.truncate(path, length / 2),
                _ => vandal.flip(path, length / 3, 4),
            }
        });
    }

    fn draw_victim(&mut self) -> DamageTarget {
        let rare = [
            DamageTarget::GroupOffset,
            DamageTarget::SettingsOfCommits,
            DamageTarget::SettingsOfQueue,
            DamageTarget::SettingsOfTopic,
        ];
        let usual = [
            DamageTarget::Segment,
            DamageTarget::Segment,
            DamageTarget::Segment,
            DamageTarget::KafkaCommits,
            DamageTarget::KafkaCommits,
        ];
        let queues = Queue::ALL.into_iter().filter(|queue| *queue != Queue::Shared || self.history.has_share_members);
        let access = vec![DamageTarget::KafkaAccess; if self.history.access.is_used { 8 } else { 0 }];
        let schedules = vec![DamageTarget::Schedules; if self.history.timetable.is_used { 8 } else { 0 }];
        let journals = Vec::from_iter(queues.map(DamageTarget::Journal));
        self.dice.pick("file", &[&usual[..], &rare, &journals, &access, &schedules].concat())
    }

    /// Flips one bit, or two in different bytes of one frame or file. `None`: the primary has no such file.
    fn flip_bits(&mut self, log: usize, victim: DamageTarget, is_one_bit: bool) -> Option<()> {
        let place = self.primary();
        let (disk, known) = (self.machine.content_of(place), &self.history.logs[log]);
        let mut segment = |folder: &str| {
            let bases = StoredLog::new(Layer::Cache, folder).bases(&disk);
            let base = bases.iter().nth_back(self.dice.below("segment from the end", bases.len()))?;
            Some(layout::segment(&layout::topic(folder), *base))
        };
        let path = match victim {
            DamageTarget::Segment => segment(&known.folder())?,
            DamageTarget::KafkaCommits => segment(layout::KAFKA_COMMITS)?,
            DamageTarget::KafkaAccess => segment(layout::KAFKA_ACCESS)?,
            DamageTarget::Schedules => segment(layout::SCHEDULES)?,
            DamageTarget::Journal(queue) => segment(&layout::queue(&known.folder(), &queue.escaped()))?,
            DamageTarget::GroupOffset => layout::group_offset(&known.dir(), Group::Ordered.name()),
            DamageTarget::SettingsOfTopic => layout::log_toml(&known.dir()),
            DamageTarget::SettingsOfCommits => layout::log_toml(&layout::topic(layout::KAFKA_COMMITS)),
            DamageTarget::SettingsOfQueue => layout::log_toml(&layout::queue(&known.dir(), &Queue::ByKey.escaped())),
        };
        let file = disk.read_file(&path)?;
        // A file can end in zeros.
        let used: Vec<usize> = (0..file.len()).filter(|at| file[*at] != 0).collect();
        let position = match victim {
            // All settings can still be read then, so a repair has to keep those that remove nothing.
            DamageTarget::SettingsOfQueue | DamageTarget::SettingsOfTopic if !is_one_bit => {
                file.windows(7).position(|word| word == b"created")?
            }
            _ => *used.get(used.len() * self.dice.below("percent into it", 100) / 100)?,
        };
        let mut positions = vec![position];
        if !is_one_bit {
            positions.push(second_position(&path, &file, position));
        }
        self.add_step(format_args!("{}: {path} has flipped bits at {positions:?}", self.machine.name_of(place)));
        self.history.meetings.struck(self.history.logs[log].topic, Hazard::Damage);
        self.history.count("files damaged");
        self.history.damage.add(place, &path);
        // This bit turns no digit into another, so no file names a newer format afterwards.
        for position in positions {
            self.machine.tamper(place, &|disk| Vandal::new(disk).flip(&path, position as u64, 0x40));
        }
        Some(())
    }

    /// `plimsoll repair --in-place` on the primary, with all copies.
    pub(super) fn repair(&mut self) -> Flow {
        self.members_may_rejoin();
        self.history.record_break();
        self.make_room();
        let (primary, copies) = (self.primary(), self.other_places());
        if let Some(effects) =
            self.dice.pick("the repair loses power", &[None, None, None, Some(60), Some(150), Some(400)])
        {
            self.machine.repair(primary, &copies, effects);
            self.crash(Hazard::PowerLoss);
        }
        let repaired = self.machine.repair(primary, &copies, u64::MAX);
        self.clear_away_process();
        self.add_step(format_args!("a repair: {repaired:?}"));
        self.restart_followers(Excuse::DestroyedRecord);
        self.history.excuses.check("P7");
        match repaired {
            Some(Ok(repair)) if repair.questions.is_empty() => Ok(()),
            other => fail("P7", format!("a repair fails: {other:?}")),
        }
    }
}

/// Another byte under the same checksum.
fn second_position(path: &str, file: &[u8], first: usize) -> usize {
    if !path.ends_with(layout::LOG_SUFFIX) {
        return if first + 1 < file.len() { first + 1 } else { first - 1 };
    }
    let mut start = 0;
    while let Some(size) = file[start..].first_chunk().and_then(frame::frame_size)
        && start + size <= first
    {
        start += size;
    }
    let checksum = start + size_of::<u32>();
    checksum + usize::from(first == checksum)
}

/// Only a compressed batch can be larger.
const BATCH_MESSAGES_MAX: u64 = 5;
