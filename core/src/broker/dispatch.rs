//! Dispatch: passes each completion, timer and notice to the owner that it concerns.

use super::{Broker, BrokerTaskResult, paired, reprieves};
use crate::api::Reply;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::coordinator::TransactionStorage;
use crate::effect::{EffectId, Effects};
use crate::event::{Event, Now};
use crate::io::{EffectOwner, IoResult, LogKey, PartitionId, TaskId, TaskOwner};
use crate::log::LogProgress;
use crate::operation::WakeCondition;
use crate::pair::{EffectInterceptor, Pair};
use crate::partition::Partition;
use alloc::vec::Vec;

impl Broker {
    /// Delivers all results and handles all notices. Call this before the next operation, completion or timer.
    #[inline(always)]
    pub(super) fn dispatch(&mut self) {
        loop {
            if !self.cx.outbox.is_empty() {
                self.sessions.deliver(&mut self.cx);
            }
            if !self.cx.has_notices() {
                return;
            }
            self.next_notice();
        }
    }

    fn next_notice(&mut self) {
        let Broker { cx, sessions, partitions, catalogue, waits, dead_letters, maintenance, replication, .. } = self;
        match cx.next_notice().expect("there is one") {
            Notice::Resume(task) => self.resume(task),
            Notice::Halted => self.halted(),
            Notice::Stop => self.stop(),

            Notice::Retry(operation) => self.retry(operation),
            Notice::GiveUp(operation) => self.give_up(operation),
            Notice::Refuse(operation, error) => self.refuse(operation, error),
            Notice::Wake(cause) => waits.take(&cause).into_iter().for_each(|id| cx.notify(Notice::Retry(id))),
            Notice::RefuseWaiters(cause, error) => {
                waits.take(&cause).into_iter().for_each(|id| cx.notify(Notice::Refuse(id, error.clone())));
            }
            // A stop has ended all waits before this one.
            Notice::Park(parked) if !cx.is_serving() => cx.outbox.answer(parked.0.id, Reply::no_messages()),
            Notice::Park(parked) => self.park(parked.0, parked.1),
            Notice::Continue(next) => self.run(&next.0, &next.1),
            Notice::Ready(queue) => self.wake_consumer(queue),

            Notice::FreeSpace => {
                dead_letters.advance(cx, catalogue, partitions);
                self.coordinator.free_space_changed(cx, partitions);
                self.coordinator.register_assigned(cx, partitions);
            }
            Notice::Durable(key) if partitions.storage().sharing.is_commit_log(key) => {
                self.commit_log.durable_moved(cx, partitions)
            }
            Notice::Durable(key) => {
                self.coordinator.durable_moved(cx, partitions, key);
                if let Some(replication) = replication {
                    partitions.log(key).into_iter().for_each(|log| replication.durable_moved(log));
                }
                if self.flows.are_in_use() {
                    self.flows().durable_moved(key);
                }
            }
            Notice::Aborted => maintenance.transaction_aborted(cx, partitions),
            Notice::RecordsLost(key) => {
                reprieves::records_lost(cx, partitions, key);
                self.coordinator.records_lost(cx, partitions, key);
            }
            Notice::Rolled => maintenance.rolled(cx, partitions),
            Notice::Confirmed(partition) => maintenance.confirmed(cx, partitions, partition),
            Notice::DeadLetter(letter) => self.flows().note_dead_letter(letter),
            Notice::NotedDeadLetter(letter) => dead_letters.add(cx, catalogue, partitions, *letter),
            Notice::Damaged => maintenance.heal_for_readers(cx, partitions),
            Notice::CloseFiles(files) => {
                sessions.let_go_of(cx, &files);
                for file in files {
                    partitions.storage().forget_unpacked(file);
                    cx.io.close(file);
                }
            }
            Notice::LogClosed(key) => sessions.callers().for_each(|caller| caller.usage().forget_log(key)),
            Notice::QueueDeleted(partition) => {
                catalogue.queue_deleted(partition);
                partitions.queue_deleted(cx, partition);
                self.coordinator.queues_changed();
            }
            // The queue asks again if this fails.
            Notice::WantsFeatures(features) => _ = maintenance.enable_features(cx, features),
            Notice::SpaceFreed => {
                catalogue.space_freed();
                cx.notify(Notice::Wake(WakeCondition::Capacity));
                cx.notify(Notice::FreeSpace);
            }
            Notice::DiskFull(error, log) => {
                maintenance.disk_full(cx, partitions, &error);
                if let Some(key) = log {
                    self.in_partition(key.partition, |partition, cx| {
                        partition.progress(cx, key, LogProgress::FREE_SPACE)
                    });
                    self.scheduling().refuse_unstored_changes(key);
                    self.flows().refuse_unstored_changes(key);
                }
            }
            Notice::TopicsChanged => self.topics_changed(),
            Notice::TopicCreated(folder) => self.topic_created(&folder),
            Notice::Altered(folder) => catalogue.settings_changed(cx, partitions, &folder),
            Notice::SettingsStored(partition, result) => catalogue.settings_stored(cx, partitions, partition, result),
            Notice::SettingsCopied { partition, is_stored } => catalogue.settings_copied(partition, is_stored),
            Notice::TopicDeleted(topic, groups) => {
                self.coordinator.topic_deleted(cx, &topic, &groups);
                self.scheduling().topic_deleted(&topic);
            }
            Notice::Sealed => self.lifecycle.sealed(),

            Notice::AwaitCopies => replication.iter_mut().for_each(|replication| replication.hurry()),
            Notice::Replicate(reply) => replication.as_mut().expect("the level was checked").hold(cx, reply),
            Notice::LevelsChanged => self.levels_changed(),
            Notice::CopyFailed(copy, error) => {
                replication.iter_mut().for_each(|it| it.failed(cx, partitions, copy, &error));
            }
            Notice::CopyLost(copy, reason) => replication.iter_mut().for_each(|it| it.lose(cx, copy, &reason)),
        }
    }

    /// Does nothing if the partition was deleted in the meantime.
    #[inline]
    pub(super) fn in_partition(&mut self, id: PartitionId, call: impl FnOnce(&mut Partition, &mut Context)) {
        if let Some(partition) = self.partitions.get_mut(id) {
            call(partition, &mut self.cx);
        }
    }

    pub(super) fn topics_changed(&mut self) {
        paired::primary(&mut self.pair).into_iter().for_each(|primary| primary.topics_changed());
        self.coordinator.topics_changed(&mut self.cx, &mut self.partitions);
        self.coordinator.retention_changed(&mut self.cx, &mut self.partitions);
        self.maintenance.topics_changed(&mut self.cx, &self.partitions);
        self.catalogue.set_age_timer(&mut self.cx, self.partitions.iter());
        self.result_index.forget_removed(&self.partitions);
        self.budget.bound_caches(&self.cx, &self.partitions);
        self.cx.notify(Notice::Wake(WakeCondition::Topics));
        let limits = self.partitions.iter().map(Partition::message_bytes_max);
        let highest = limits.fold(self.cx.config.payload_bytes_max, u32::max);
        if core::mem::replace(&mut self.cx.message_bytes_max, highest) != highest {
            self.sessions.update_limits(&self.cx);
        }
    }

    /// Does the same without a look at all other topics. Otherwise the time to create many would grow with the square
    /// of their number.
    fn topic_created(&mut self, folder: &str) {
        paired::primary(&mut self.pair).into_iter().for_each(|primary| primary.topics_changed());
        let Broker { cx, partitions, .. } = self;
        self.coordinator.topics_changed(cx, partitions);
        if partitions.of_topic(folder).any(|partition| partition.compaction().is_some()) {
            self.maintenance.topics_changed(cx, partitions);
        }
        self.catalogue.set_age_timer(cx, partitions.of_topic(folder));
        self.budget.bound_caches_of_new(cx, partitions, folder);
        cx.notify(Notice::Wake(WakeCondition::Topics));
        let highest = partitions.of_topic(folder).map(Partition::message_bytes_max).max().unwrap_or(0);
        if highest > cx.message_bytes_max {
            cx.message_bytes_max = highest;
            self.sessions.update_limits(cx);
        }
    }

    /// Serves the consumer of a work queue that has waited longest, if there is a message for it. The next one follows
    /// when that is done.
    fn wake_consumer(&mut self, queue: LogKey) {
        let partition = self.partitions.get_mut(queue.partition);
        let Some(id) = partition.and_then(|partition| partition.next_to_wake(&self.cx, queue)) else { return };
        // A client that has closed its sending side can't confirm.
        match self.waits.get(id).is_some_and(|parked| parked.op.caller.has_ended()) {
            true => self.give_up(id),
            false => self.retry(id),
        }
        self.cx.notify(Notice::Ready(queue));
    }

    /// Passes the result of an effect to its owner.
    pub(super) fn completed(&mut self, id: EffectId, result: IoResult) {
        let Broker { cx, partitions, maintenance, replication, directory_forces, .. } = self;
        if let Some(replication) = replication {
            replication.completed(cx, id, result.as_ref().err().map(|error| error.kind));
        }
        let Some(result) = directory_forces.completed(&cx.io, id, result) else { return };
        let Some((owner, result)) = cx.io.complete(id, result).filter(|_| !cx.has_ended()) else { return };
        match (owner, result.map(|result| result.map(|_| ()))) {
            (EffectOwner::Task(task), _) => self.resume(task),
            (EffectOwner::Log(key, work), Some(result)) => {
                self.in_partition(key.partition, |partition, cx| partition.completed(cx, key, work, id, result));
            }
            (EffectOwner::BallastRemoved, Some(result)) => maintenance.ballast_removed(cx, partitions, result),
            (EffectOwner::Follower(copy), Some(result)) => {
                replication.as_mut().expect("it has a follower").followed(cx, partitions, copy, id, result);
            }
            (EffectOwner::Nobody, _) | (_, None) => {}
        }
    }

    /// Continues a task. After a halt none does (P10).
    pub(super) fn resume(&mut self, task: TaskId) {
        let Broker { cx, sessions, partitions, catalogue, maintenance, replication, .. } = self;
        match task.home {
            _ if cx.has_ended() => {}
            TaskOwner::Log(key) => self.in_partition(key.partition, |partition, cx| partition.resume(cx, task)),
            TaskOwner::CommitLog => self.commit_log.resume(cx, partitions, task),
            TaskOwner::Coordinator => self.coordinator.resume(cx, partitions, task),
            TaskOwner::Sessions => sessions.resume(cx, task),
            TaskOwner::Catalogue => catalogue.resume(cx, partitions, task),
            TaskOwner::Maintenance => {
                maintenance.resume(cx, partitions, task, &|since| sessions.was_active_since(since))
            }
            TaskOwner::Replication => replication.iter_mut().for_each(|it| it.resume(cx, partitions, task)),
            TaskOwner::Pair => match self.pair.as_mut().expect("it has a task") {
                Pair::Primary(primary) => primary.resume(cx, task),
                Pair::Standby(standby) => standby.resume(cx, task),
            },
            TaskOwner::Broker => match self.tasks.resume(task) {
                Some(BrokerTaskResult::Start(result)) => self.started(*result),
                Some(BrokerTaskResult::Pause(listing)) => drop(self.list(*listing)),
                Some(BrokerTaskResult::Provisioned(loaded)) => self.provisioning().loaded(*loaded),
                Some(BrokerTaskResult::Schedules(loaded)) => self.scheduling().loaded(*loaded),
                Some(BrokerTaskResult::ScheduleTurn) => self.scheduling().take_turn(),
                Some(BrokerTaskResult::Flows(result)) => self.flows().task_ended(*result),
                Some(BrokerTaskResult::Lookup(step)) => self.results().step_ended(*step),
                None => {}
            },
        }
    }

    pub(super) fn timer_fired(&mut self, timer: Timer) {
        let Broker { cx, sessions, partitions, catalogue, dead_letters, maintenance, replication, .. } = self;
        match timer {
            Timer::Pump(key) => cx.pump_soon(key),
            // The commit log looks at the time after every event.
            Timer::Round | Timer::Checkpoint => {}
            // So does replication.
            Timer::Changes => {}
            Timer::Idle(key) => self.in_partition(key.partition, |partition, cx| partition.idle_timer(cx, key)),
            Timer::Queue(key) => self.in_partition(key.partition, |partition, cx| partition.queue_timer(cx, key)),
            Timer::Holds(id) => self.in_partition(id, Partition::holds_timer),
            Timer::Wait(operation) => self.give_up(operation),
            Timer::Reprieves => reprieves::timer_fired(cx, partitions, &mut self.waits),
            Timer::DeadLetters => {
                dead_letters.timer_fired();
                dead_letters.advance(cx, catalogue, partitions);
            }
            Timer::Schedules => self.scheduling().timer_fired(),
            Timer::Flows => self.flows().timer_fired(),
            Timer::Age => {
                catalogue.age_timer(cx, partitions);
                self.result_index.forget_removed(partitions);
            }

            Timer::Session(id) => {
                let is_working = sessions.caller(id).is_some_and(|caller| partitions.has_unfinished(caller))
                    || self.coordinator.has_jobs(partitions, id)
                    || maintenance.has_snapshot_for(id);
                let suspect = sessions.take_suspect(cx, id).filter(|_| cx.is_serving());
                if suspect.is_some_and(|suspect| self.coordinator.awaits_offsets(&suspect)) {
                    sessions.close(id);
                }
                sessions.check_deadlines(cx, id, is_working);
            }
            Timer::SignIn => sessions.check_next_password(cx),
            Timer::Refusals => sessions.report_refusals(cx),

            Timer::Members => self.coordinator.timer_fired(cx, partitions),
            Timer::Commits => self.coordinator.commits_timer(cx, partitions, catalogue.is_deleting()),
            Timer::Transactions => {
                let (commit_log, is_deleting) = (&mut self.commit_log, catalogue.is_deleting());
                self.coordinator
                    .transactions_timer(cx, &mut TransactionStorage { partitions, commit_log, is_deleting });
            }

            Timer::Compact => maintenance.compact_timer(cx, partitions),
            Timer::Pack => maintenance.pack_timer(cx, partitions),
            Timer::Scrub => maintenance.scrub_timer(cx, partitions, &|since| sessions.was_active_since(since)),
            Timer::Full => maintenance.probe_for_space(cx),

            Timer::Copies => {
                replication.iter_mut().for_each(|it| it.look(cx, partitions, maintenance.reserve_bytes(cx)))
            }
            Timer::Heartbeat => {
                self.paired().prepare_heartbeat();
                self.replication.iter_mut().for_each(|replication| replication.heartbeat_timer(&mut self.cx));
                self.maintenance.heal_for_readers(&self.cx, &self.partitions);
            }
            Timer::Pair => {
                if let Some(Pair::Standby(standby)) = &mut self.pair {
                    standby.tick(cx);
                }
            }

            Timer::Start => self.start_takes_long(),
            Timer::Stop => self.stop_takes_long(),
        }
    }

    // ---- the requests that the standby of a pair has forwarded (`pair/proxy.rs`) ----

    #[inline]
    pub(super) fn may_concern_proxy(&self, event: &Event) -> bool {
        let Some(Pair::Primary(primary)) = &self.pair else { return false };
        primary.proxy().is_busy() || matches!(event, Event::Link(_))
    }

    /// Handles an event, and those of the proxy's connections that follow from it.
    #[cold]
    pub(super) fn handle_with_proxy(&mut self, now: Now, event: Event, backend: &mut dyn Effects) {
        let (mut tap, mut next) = (EffectInterceptor { backend, kept: Vec::new() }, Some(event));
        while let Some(event) = next {
            self.handle_one(now, event, &mut tap);
            let link = self.pair.as_mut().expect("it is a primary").link();
            tap.kept.drain(..).for_each(|effect| link.proxy.carry_out(effect));
            next = link.proxy.next_event();
            if next.is_none() {
                link.say_new_outputs();
            }
        }
    }
}
