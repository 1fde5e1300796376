//! The second phase: the faults have stopped, or only a minority of the copies stays broken. Every consumer gets all
//! that it is owed (P6), publishing resumes, and space is freed (P22). The broker is not restarted for that.

use super::state::{Flow, MILLIS, MONTH_MS, PROGRESS_MS, World, fail};
use crate::check::durability::stored_value;
use crate::check::{queues, space};
use crate::clients::{KAFKA, LINE, REDIS};
use crate::excuse::Excuse;
use crate::feature::Feature;
use crate::history::call::{Call, Group, LogOp, Operation, Outcome, Queue, QueueOp, Reader, ReplyError};
use crate::history::log::Retention;
use crate::history::register::{Cell, NONE};
use crate::kafka::wire;
use crate::stored::image::{LogImage, MessageContent};
use plimsoll_core::api::Level;
use plimsoll_core::copies::Needed;
use plimsoll_core::format::layout;
use plimsoll_core::format::names::escape;
use serde_json::json;

impl World {
    pub(super) fn calm(&mut self) -> Flow {
        self.add_step(format_args!("the faults stop"));
        (self.dice.scope, self.is_calm) = ("calm".into(), true);
        self.recover_fully()?;
        self.disconnect_all();
        self.machine.now.wall_ms = self.machine.now.wall_ms.max(self.history.wall_max_ms);
        self.history.timetable.begins_anew(self.machine.now.wall_ms, self.machine.now.wall_ms);
        let has_spare = self.plan.directories > 2 && self.copies.needed < self.plan.directories as u64;
        if has_spare && self.plan.needed != Needed::Number(1) && self.dice.percent("a copy stays broken", 40) {
            self.break_copy(self.plan.directories - 1);
        }
        for topic in 0..self.history.topics.len() {
            while let Some(call) = self.next_change_of(topic) {
                self.eventually(|world| {
                    let outcome = world.ask(LINE, call.clone())?;
                    Ok(world.history.topics[topic].unfinished.map(|op| format!("{op:?} is answered {outcome:?}")))
                })?;
            }
        }
        self.schedule_catches_up()?;
        self.provisioning_resumes()?;
        self.consumers_resume()?;
        self.lift_limits()?;
        self.transactions_end()?;
        self.all_partitions_get_owners()?;
        if self.dice.percent("a client names whole topics", self.plan.with(Feature::Partitions, 50)) {
            self.consume_whole_topics()?;
        }
        let logs = self.history.live_logs();
        // Messages and stamps of tombstones get a time that is far ahead. Their space is freed all the same.
        if self.has_wild_clock {
            self.set_clock_by(MONTH_MS);
        }
        for log in logs.iter().copied() {
            self.publishing_resumes(log)?;
            // Each queue has to pass the retries of the others.
            for queue in [Queue::Shared, Queue::Jobs, Queue::ByKey, Queue::Jobs, Queue::Shared, Queue::Stream] {
                self.drain(log, queue)?;
            }
            self.groups_finish(log)?;
        }
        if self.has_wild_clock {
            self.set_clock_by(-MONTH_MS);
        }
        if self.dice.percent("a static member restarts", self.plan.with(Feature::KafkaGroups, 10)) {
            self.static_member_restarts()?;
        }
        if self.history.has_lost_data {
            self.ask_kafka("DeleteGroups", 0, &json!({"groups": ["lost-commits"]}))?;
        }
        // The last segment is closed by its age.
        self.wait(50)?;
        self.eventually(|world| Ok(logs.iter().find_map(|log| space::not_freed(&world.history, *log, world.disk()))))?;
        self.lift_total_capacity();
        self.recover_fully()?;
        if self.dice.percent("a group comes late", self.plan.with(Feature::KafkaGroups, 50)) {
            self.group_reads_packed_logs()?;
        }
        if self.dice.percent("nobody works", 20) {
            self.logs_come_to_rest()?;
        }
        self.copies_are_equal()?;
        self.stranded_messages_are_safe()?;
        self.lose_power_in_calm()?;
        self.check_access_after_start()?;
        self.resident_returns()?;
        self.monitor_catches_up()
    }

    fn consumers_resume(&mut self) -> Flow {
        for log in self.history.live_logs() {
            let is_stored = |world: &World, cell| stored_value(&world.history, log, cell, world.disk()) != Some(NONE);
            for cell in Cell::PAUSED {
                let Cell::Paused(queue) = cell else { continue };
                if !self.may_exist(log, cell) {
                    continue;
                }
                // RESUME is refused if a partition has neither the consumer nor its pause.
                let consumer = queue.map_or(Cell::Committed(Group::Ordered), Cell::QueueExists);
                let resume = Call::on_log(log, LogOp::Pause { queue, is_paused: false });
                if is_stored(self, cell) || is_stored(self, consumer) {
                    self.insist(LINE, &resume)?;
                } else if queue.is_none() {
                    // An ordered group can exist without a file.
                    self.ask(LINE, resume)?;
                }
            }
        }
        Ok(())
    }

    /// Repeats an attempt until it names no obstacle, which has to be in time (P22).
    pub(super) fn eventually(&mut self, mut attempt: impl FnMut(&mut World) -> Flow<Option<String>>) -> Flow {
        let (end_ns, mut pause_ms) = (self.now_ns() + PROGRESS_MS * MILLIS, 10);
        self.history.excuses.check("P22");
        let began = self.history.tick();
        while let Some(obstacle) = attempt(self)? {
            if self.now_ns() >= end_ns || !self.machine.is_running() {
                return fail("P22", format!("after {} s {obstacle}", PROGRESS_MS / 1000));
            }
            if self.is_calm && self.history.process.over_capacity > began && self.is_total_capacity_used_up() {
                self.history.excuses.waive("P22", Excuse::UsedUpCapacity, 1);
                self.lift_total_capacity();
            }
            self.wait(pause_ms.min((end_ns - self.now_ns()).div_ceil(MILLIS)))?;
            pause_ms = (3 * pause_ms).min(2000);
        }
        Ok(())
    }

    /// Whether the logs that `drop-oldest` can't shrink leave no room for a batch. Only a higher limit helps then.
    fn is_total_capacity_used_up(&self) -> bool {
        const BATCH_BYTES_MAX: u64 = 1500;
        let (disk, capacity) = (self.disk(), self.machine.config.total_capacity_bytes);
        if capacity == 0 {
            return false;
        }
        let mut folders = disk.cached_names(layout::TOPICS).unwrap_or_default();
        for log in self.history.live_logs() {
            if self.history.plan_of(log).retention == Retention::DropOldest {
                folders.retain(|folder| *folder != self.history.logs[log].folder());
            }
        }
        let mut bytes = 0;
        for dir in folders.iter().map(|folder| layout::log(&layout::topic(folder))) {
            for name in disk.cached_names(&dir).unwrap_or_default() {
                bytes += disk.read_file(&format!("{dir}/{name}")).map_or(0, |file| file.len() as u64);
            }
        }
        bytes + BATCH_BYTES_MAX > capacity
    }

    fn lift_total_capacity(&mut self) {
        if std::mem::take(&mut self.machine.config.total_capacity_bytes) > 0 {
            self.machine.reconfigure();
        }
    }

    fn logs_come_to_rest(&mut self) -> Flow {
        let watermarks = |world: &World| {
            Vec::from_iter(world.history.logs.iter().map(|log| world.disk().read_file(&layout::watermark(&log.dir()))))
        };
        self.eventually(|world| {
            let before = watermarks(world);
            world.wait(1200)?;
            Ok((watermarks(world) != before).then(|| "an idle broker still writes watermarks".into()))
        })
    }

    /// Repeats a request until it is not refused.
    pub(super) fn insist(&mut self, client: usize, call: &Call) -> Flow<Outcome> {
        let mut outcome = Outcome::DONE;
        self.eventually(|world| {
            outcome = world.ask_with_memory(client, call)?;
            Ok(outcome.error().map(|error| format!("{:?} is refused: {error:?}", call.operations)))
        })?;
        Ok(outcome)
    }

    /// An addition is refused while the memory is used up (P13). The operator does what the error says, but only for
    /// this request: the consumers that exist must go on without that help.
    fn ask_with_memory(&mut self, client: usize, call: &Call) -> Flow<Outcome> {
        let outcome = self.ask(client, call.clone())?;
        let lacks_memory = match outcome.error() {
            Some(ReplyError::AnyOf(all)) => all.contains(&ReplyError::OverMemory) && self.process.lacked_memory,
            error => error == Some(&ReplyError::OverMemory),
        };
        if !lacks_memory || !call.operations.iter().any(|operation| self.is_addition(operation)) {
            return Ok(outcome);
        }
        self.add_step(format_args!("the operator raises the memory for an addition"));
        self.machine.config.memory_bytes *= 2;
        self.machine.reconfigure();
        let outcome = self.ask(client, call.clone())?;
        self.machine.config.memory_bytes /= 2;
        self.machine.reconfigure();
        Ok(outcome)
    }

    /// Whether it adds a consumer to a log, or a publish that must be remembered (memory.md).
    fn is_addition(&self, operation: &Operation) -> bool {
        let Operation::Log(log, op) = operation else { return false };
        let is_missing = |cell| stored_value(&self.history, *log, cell, self.disk()) == Some(NONE);
        match *op {
            LogOp::Queue(_, QueueOp::Retry) => true,
            LogOp::Queue(queue, QueueOp::Open) => is_missing(Cell::QueueExists(queue)),
            LogOp::Fetch { .. } => is_missing(Cell::Committed(Group::Ordered)),
            LogOp::Commit { group, .. } => group != Group::Ordered && is_missing(Cell::Committed(group)),
            _ => false,
        }
    }

    pub(super) fn plain_publish(&mut self, log: usize, level: Level) -> Call {
        let content =
            MessageContent { value: format!("{}.", self.history.messages.len()), ..MessageContent::default() };
        let batch = self.history.add_batch(log, vec![(content, None)]);
        Call { level, ..Call::on_log(log, LogOp::publish(batch)) }
    }

    fn publishing_resumes(&mut self, log: usize) -> Flow {
        for (client, level) in [(REDIS, self.history.xadd_level()), (KAFKA, self.level_max()), (LINE, self.level_max())]
        {
            self.eventually(|world| {
                world.purge_if_bounded(log)?;
                let call = world.plain_publish(log, level);
                Ok(match world.ask(client, call)? {
                    Outcome::Done { level: reached, .. } if reached == level => None,
                    other => Some(format!("a publish to {} is answered {other:?}", world.history.address(log))),
                })
            })?;
        }
        Ok(())
    }

    fn purge_if_bounded(&mut self, log: usize) -> Flow {
        if self.history.plan_of(log).retention == Retention::Reject {
            let mut before = self.read_to_end(log)?;
            // Aborted records after the last message take room too.
            if self.history.has_transactions(log) {
                before = before.max(LogImage::read(&self.history.logs[log].folder(), self.disk()).end);
            }
            self.insist(LINE, &Call::on_log(log, LogOp::Purge { before }))?;
        }
        Ok(())
    }

    /// Returns the end.
    pub(super) fn read_to_end(&mut self, log: usize) -> Flow<u64> {
        let mut from = 0;
        loop {
            let read = Call::on_log(log, LogOp::Read { from, max: 1000, reader: Reader::Anybody });
            match self.insist(LINE, &read)? {
                Outcome::Delivered(delivery) if let Some(span) = delivery.span() => from = span.end,
                _ => return Ok(from),
            }
        }
    }

    fn may_exist(&self, log: usize, cell: Cell) -> bool {
        self.history.logs[log].cells.possible(cell, u64::MAX) != [NONE].into()
    }

    /// If a crash has interrupted the creation of such a queue, the other partitions keep their jobs for it (P12).
    fn is_queue_of_whole_topic(&self, log: usize, queue: Queue) -> bool {
        self.history.topic_of(log).logs.iter().any(|other| {
            let path = layout::log_toml(&layout::queue(&self.history.logs[*other].dir(), &queue.escaped()));
            self.disk().read_file(&path).is_some_and(|toml| String::from_utf8_lossy(&toml).contains("\ntopic_begins"))
        })
    }

    /// A worker retries all dead letters, and confirms all that it gets.
    fn drain(&mut self, log: usize, queue: Queue) -> Flow {
        if !self.may_exist(log, Cell::QueueExists(queue)) && !self.is_queue_of_whole_topic(log, queue) {
            return Ok(());
        }
        let call = |op| Call::on_log(log, LogOp::Queue(queue, op));
        self.insist(LINE, &call(QueueOp::Open))?;
        if queue == Queue::Stream && self.dice.percent("claims by id", self.plan.with(Feature::Redis, 50)) {
            self.claim_by_id(log)?;
        }
        let shares = self.history.logs[log].shared.contains(&queue) && self.dice.percent("a share consumer works", 70);
        self.eventually(|world| {
            if queue != Queue::Stream {
                world.ask_with_memory(LINE, &call(QueueOp::Retry))?;
            }
            if shares {
                world.accept_all(log, queue)?;
            }
            let reserve = (!shares).then_some(QueueOp::Reserve { max: 100, lease_ms: 10_000 });
            // Redis's consumers keep their messages without a connection.
            for take in [QueueOp::Claim { max: 100, ids_from: None }].into_iter().chain(reserve) {
                let mut rounds = 0;
                while let Outcome::Delivered(delivery) = world.ask(LINE, call(take))?
                    && delivery.span().is_some()
                {
                    rounds += 1;
                    if rounds > world.history.end_max(log) + 10 {
                        return Ok(Some(format!("a worker confirms all that it gets, and still gets {delivery:?}")));
                    }
                    let confirm = |offset| Operation::Log(log, LogOp::Queue(queue, QueueOp::Confirm { offset }));
                    for (offset, _) in delivery.messages {
                        world.send(LINE, confirm(offset).into())?;
                    }
                    world.expect("confirmations are answered", |world| world.history.open.is_empty())?;
                }
            }
            // No client is refused then, but the operator is told.
            if world.process.letters_wait {
                world.history.process.over_capacity = world.history.tick();
            }
            let (offset, name) =
                (queues::unfinished(&world.history, log, queue, world.disk()), world.history.address(log));
            Ok(offset.map(|offset| format!("the queue {} of {name} still owes offset {offset}", queue.name())))
        })
    }

    /// Each group reads the log to its end, and commits that.
    fn groups_finish(&mut self, log: usize) -> Flow {
        // The last retries become visible.
        self.until_quiet(None)?;
        // Only now is the start on the disk that of the readers. During the read, a timer can begin to move it.
        let start = LogImage::read(&self.history.logs[log].folder(), self.disk()).start;
        let next = self.read_to_end(log)?;
        if self.history.plan_of(log).packs {
            return self.kafka_groups_finish(log, next);
        }
        self.lag_is_at_most(log, next - start)?;
        let mut last = None;
        while let Outcome::Delivered(delivery) = self.insist(LINE, &Call::on_log(log, LogOp::Fetch { max: 1000 }))?
            && delivery.span().is_some()
        {
            last = delivery.messages.last().map(|(offset, _)| *offset).or(last);
        }
        // Retries can follow, which the group will never get.
        if let Some(last) = last {
            self.insist(
                LINE,
                &Call::on_log(log, LogOp::Commit { group: Group::Ordered, next: last + 1, member: None }),
            )?;
            self.lag_is_at_most(log, 0)?;
        }
        self.insist(LINE, &Call::on_log(log, LogOp::Commit { group: Group::Ordered, next, member: None }))?;
        self.kafka_groups_finish(log, next)
    }

    fn kafka_groups_finish(&mut self, log: usize, next: u64) -> Flow {
        for group in [Group::Members, Group::Assigned] {
            let first = self.history.topic_of(log).logs[0];
            let had_members = self.history.members.were_tried || !self.history.assignments.is_empty();
            if self.history.logs[first].cells.was_set(Cell::Subscribed(group))
                || (group == Group::Members
                    && had_members
                    && self.history.plan_of(log).retention == Retention::Unconsumed)
            {
                // All others are done, so only this group holds retention back.
                self.until_quiet(None)?;
                self.ask(KAFKA, Call::on_log(log, LogOp::GetStart))?;
                let commit = Call::on_log(log, LogOp::Commit { group, next, member: None });
                self.insist(KAFKA, &Call { level: self.level_max(), ..commit })?;
            }
        }
        Ok(())
    }

    /// A group prevents packing, so it can meet a packed log only afterwards.
    fn group_reads_packed_logs(&mut self) -> Flow {
        let mut ends = Vec::new();
        for log in self.history.live_logs() {
            if self.history.plan_of(log).packs {
                ends.push((log, self.read_to_end(log)?));
            }
        }
        for (log, next) in ends {
            let from = LogImage::read(&self.history.logs[log].folder(), self.disk()).start;
            self.ask(KAFKA, Call::on_log(log, LogOp::Read { from, max: 1000, reader: Reader::Anybody }))?;
            let commit = Call::on_log(log, LogOp::Commit { group: Group::Assigned, next, member: None });
            self.insist(KAFKA, &Call { level: self.level_max(), ..commit })?;
        }
        Ok(())
    }

    fn lag_is_at_most(&mut self, log: usize, most: u64) -> Flow {
        let connection = self.machine.connect();
        let groups = self.command(connection, &format!("GROUPS @{}", escape(&self.history.address(log))))?;
        self.machine.disconnect(connection);
        let line = groups.lines().find(|line| line.contains(Group::Ordered.name())).unwrap_or_default();
        if line.split(' ').find_map(|word| word.strip_prefix("lag=")?.parse().ok()) > Some(most) {
            return fail("P6", format!("a group will get at most {most} messages, and is shown as {line}"));
        }
        Ok(())
    }

    /// A request of the operator that the history does not know.
    pub(super) fn ask_kafka(&mut self, name: &str, version: i16, body: &serde_json::Value) -> Flow<serde_json::Value> {
        let connection = self.machine.connect();
        self.machine.send_bytes(connection, &wire::request(wire::api(name), version, 0, body));
        self.expect(&format!("{name} is answered"), |world| world.machine.has_reply(connection))?;
        let reply = self.machine.received(connection).and_then(wire::take);
        self.machine.disconnect(connection);
        reply.map_or_else(|| fail("P14", format!("{name} gets no reply")), |(_, reply)| Ok(reply))
    }
}
