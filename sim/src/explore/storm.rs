//! The first phase: clients act while faults happen.

use super::state::{Flow, MONTH_MS, World};
use crate::clients::LINE;
use crate::clients::actions::{ACTIONS, Action, Actor};
use crate::feature::{Feature, Hazard};
use crate::history::call::{Call, Operation, TopicOp};

/// A client with so many requests without a reply waits.
const OPEN_MAX: usize = 5;

/// So many actions at the end of a dense run have more faults.
const DENSE_ACTIONS: usize = 15;

/// Something that the operator or bad luck does.
struct Incident {
    name: &'static str,
    /// How often it happens for 2000 actions of clients. In the shortest runs it is ten times as frequent.
    weight: fn(&World) -> u32,
    happen: fn(&mut World) -> Flow,
}

const fn incident(name: &'static str, weight: fn(&World) -> u32, happen: fn(&mut World) -> Flow) -> Incident {
    Incident { name, weight, happen }
}

const INCIDENTS: &[Incident] = &[
    incident("power loss", |it| it.plan.ending(Hazard::PowerLoss, 16), |it| it.crash_soon(Hazard::PowerLoss)),
    incident("kill", |it| it.plan.ending(Hazard::Kill, 8), |it| it.crash_soon(Hazard::Kill)),
    incident("io error", |it| it.plan.ending(Hazard::IoError, 8), |it| it.crash_soon(Hazard::IoError)),
    incident("stop", |it| it.plan.against(Hazard::Stop, 4), World::stop_under_load),
    incident("disconnect", |it| it.plan.against(Hazard::Disconnect, 30), World::drop_connections),
    incident("set the clock", |it| it.plan.against(Hazard::Clock, 6), World::set_clock),
    incident("full disk", |it| it.plan.against(Hazard::FullDisk, 8), |it| it.quietly(World::fill_disk)),
    incident("room", |it| if it.is_disk_full() { 120 } else { 0 }, |it| it.quietly(World::make_room)),
    incident("broken copy", |it| it.plan.against(Hazard::BrokenCopy, 14), World::break_any_copy),
    incident("mend copies", |it| if it.process.is_hindered { 25 } else { 0 }, |it| it.quietly(World::mend_copies)),
    incident("recover fully", |it| if it.are_copies_complete() { 0 } else { 15 }, World::recover_fully),
    incident("copy ahead", |it| it.plan.with(Feature::Takeover, 10), |it| it.quietly(World::copy_ahead)),
    incident("takeover", |it| it.plan.with(Feature::Takeover, 16), World::take_over),
    incident("old image", |it| it.plan.with(Feature::Store, 2), World::start_on_old_image),
    incident("backup", |it| it.plan.with(Feature::Backup, 14), World::back_up),
    incident("restore", |it| it.plan.against(Hazard::LostDisk, 8), World::restore),
    incident("displaced copy", |it| it.plan.against(Hazard::LostDisk, 1), World::displace_copy),
    incident("a group runs ahead", |it| it.plan.with(Feature::Retention, 30), World::one_group_runs_ahead),
    incident("crowd", |it| it.plan.with(Feature::Limits, 3), World::crowd),
    incident("lost indexes", |it| it.plan.against(Hazard::Damage, 6), |it| it.quietly(World::remove_indexes)),
    incident("damage", |it| it.plan.with(Feature::Repair, it.plan.against(Hazard::Damage, 12)), World::damage),
    incident("false torn tail", |it| it.plan.against(Hazard::Damage, 4), World::false_torn_tail),
    incident(
        "damage after a deletion",
        |it| it.with_compaction(it.plan.against(Hazard::Damage, if it.plan.has_copies() { 12 } else { 3 })),
        World::damage_after_deletion,
    ),
    incident(
        "takeover after a deletion",
        |it| it.with_compaction(it.plan.against(Hazard::LostDisk, 14)),
        World::takeover_after_deletion,
    ),
    incident(
        "takeover behind a reader",
        |it| it.plan.with(Feature::Kafka, it.plan.against(Hazard::LostDisk, 4)),
        World::takeover_behind_reader,
    ),
    incident("a producer goes on", |it| it.plan.with(Feature::KafkaTransactions, 50), World::producer_goes_on),
    incident("a late end", |it| it.plan.with(Feature::KafkaTransactions, 6), World::end_comes_late),
    incident(
        "an end on a full disk",
        |it| it.plan.with(Feature::KafkaTransactions, it.plan.against(Hazard::FullDisk, 10)),
        World::end_on_full_disk,
    ),
    incident("a late batch", |it| it.plan.with(Feature::KafkaTransactions, 4), World::batch_comes_late),
    incident("a read during a commit", |it| it.plan.with(Feature::KafkaTransactions, 8), World::read_during_commit),
    incident("members go on", |it| it.plan.with(Feature::ConsumerProtocol, 40), World::members_go_on),
    incident("a share group is reset", |it| it.plan.with(Feature::ShareGroups, 20), World::reset_share_group),
    incident("a job stays behind", |it| if it.packing_logs().is_empty() { 0 } else { 50 }, World::one_job_stays_behind),
    incident("a wrong index", |it| it.plan.against(Hazard::Damage, 6), |it| it.quietly(World::change_index)),
    incident("a stranger", |it| it.plan.with(Feature::Users, 10), World::stranger_is_refused),
    incident("a scrub", |_| 4, World::begin_scrub),
    incident("a pair", |it| it.plan.pair_weight, World::live_as_pair),
    incident("an administrator", |it| it.plan.with(Feature::Users, 160), World::administrator_acts),
    incident("a provisioned user", |it| it.plan.with(Feature::Users, 100), World::provisioned_user_acts),
    incident("a revocation before a fault", |it| it.plan.with(Feature::Users, 12), World::revocation_meets_fault),
    incident("a lag monitor", World::weight_of_monitor, World::monitor_reads),
    incident("a queue is limited", |it| if it.history.limits.is_some() { 25 } else { 0 }, World::limit_a_queue),
    incident("a schedule is changed", World::weight_of_schedule, World::schedule_is_changed),
    incident("jobs have priorities", |it| if it.has_priorities { 15 } else { 0 }, World::jobs_have_priorities),
    incident("keys take turns", |it| if it.has_keyed_queues { 10 } else { 0 }, World::keys_take_turns),
    incident("jobs are debounced", |it| if it.has_keyed_queues { 10 } else { 0 }, World::jobs_are_debounced),
    incident("jobs have results", |it| if it.has_keyed_queues { 10 } else { 0 }, World::jobs_have_results),
    incident("jobs form a flow", |it| if it.has_keyed_queues { 15 } else { 0 }, World::jobs_form_flow),
    incident("a queue is declared", |it| if it.has_keyed_queues { 6 } else { 0 }, World::queue_is_declared),
];

impl World {
    pub(super) fn storm(&mut self) -> Flow {
        self.dice.scope = "beginning".into();
        self.serve()?;
        self.tend_topics()?;
        if !self.dice.percent("in a hurry", 20) {
            self.recover_fully()?;
            self.resident_joins()?;
        }
        for number in 1..=self.plan.actions {
            if self.trace.steps > self.steps_max {
                break;
            }
            self.dice.scope = format!("action {number}");
            let name = self.draw_incident(number);
            if let Some(incident) = INCIDENTS.iter().find(|incident| incident.name == name) {
                self.add_step(format_args!("action {number}: {name}"));
                (incident.happen)(self)?;
                self.observe()?;
            } else if !self.client_acts()? {
                continue;
            }
            self.serve()?;
            self.check_access_after_start()?;
            self.tend_topics()?;
        }
        Ok(())
    }

    fn draw_incident(&mut self, number: usize) -> &'static str {
        let is_short = self.plan.actions < 50 && !self.plan.is_dense;
        let mut names = vec![("none", if is_short { 200 } else { 2000 })];
        names.extend(INCIDENTS.iter().map(|incident| (incident.name, (incident.weight)(self))));
        if self.plan.is_dense && self.plan.actions - number < DENSE_ACTIONS {
            let is_last = number == self.plan.actions;
            for (name, weight) in &mut names {
                *weight *= match *name {
                    "damage" if is_last => 10_000,
                    "power loss" | "kill" | "io error" | "stop" | "broken copy" | "copy ahead" => 6,
                    _ => 1,
                };
            }
        }
        self.dice.weighted("incident", &names)
    }

    /// Clients act in the middle of an incident, as often as one of these numbers says.
    pub(super) fn clients_act_meanwhile(&mut self, counts: &[usize]) -> Flow {
        let scope = self.dice.scope.clone();
        for number in 0..self.dice.pick("actions meanwhile", counts) {
            self.dice.scope = format!("{scope}.{number}");
            if self.is_serving() {
                self.client_acts()?;
            }
        }
        self.dice.scope = scope;
        Ok(())
    }

    /// Returns whether a client has sent something. If not, nothing has changed, so a tape can leave the action out.
    fn client_acts(&mut self) -> Flow<bool> {
        let mut names = vec![("none", 0)];
        for action in ACTIONS {
            let has_client = action.protocols.iter().any(|protocol| self.plan.features.contains(protocol));
            let is_on = has_client && action.feature.is_none_or(|feature| self.plan.features.contains(&feature));
            let factor = if action.name == self.plan.favourite { 8 } else { 1 };
            names.push((action.name, if is_on { action.weight * factor } else { 0 }));
        }
        let name = self.dice.weighted("request", &names);
        let Some(action) = ACTIONS.iter().find(|action| action.name == name) else { return Ok(false) };
        let number = self.draw_client(action);
        if !self.act(number, action.request)? {
            return Ok(false);
        }
        self.pause().map(|()| true)
    }

    /// Returns false if the client has nothing to make this request with.
    pub(super) fn act(&mut self, number: usize, request: impl FnOnce(&mut Actor<'_>) -> Option<Call>) -> Flow<bool> {
        let level_max = self.level_max();
        let client = &mut self.clients[number];
        if client.open.len() < OPEN_MAX {
            let features = &self.plan.features;
            let mut actor = Actor { dice: &mut self.dice, history: &mut self.history, client, features, level_max };
            let Some(call) = request(&mut actor) else { return Ok(false) };
            let call = actor.with_isolation(call);
            let call =
                if actor.client.codec.names_topics() { actor.for_whole_topic(call) } else { actor.in_session(call) };
            // Anybody may have an id.
            if self.clients[number].has_rights || !matches!(call.operations[0], Operation::NewProducer) {
                self.send(number, call)?;
            }
        }
        Ok(true)
    }

    fn draw_client(&mut self, action: &Action) -> usize {
        let mut names = Vec::new();
        for (number, client) in self.clients.iter().enumerate() {
            let protocol = client.codec.protocol();
            if action.protocols.contains(&protocol) && (client.has_rights || self.machine.config.users.is_some()) {
                let is_first = self.clients[..number].iter().all(|other| other.codec.protocol() != protocol);
                let weight = if is_first { 10 } else { 1 + 3 * u32::from(client.has_rights) };
                let weight = if client.codec.names_topics() { self.plan.with(Feature::Partitions, 10) } else { weight };
                names.push((client.name, self.plan.with(protocol, weight)));
            }
        }
        let name = self.dice.weighted("client", &names);
        self.clients.iter().position(|client| client.name == name).expect("it is one of them")
    }

    /// Creates the topics that are missing, and repeats changes that were interrupted.
    fn tend_topics(&mut self) -> Flow {
        for topic in 0..self.history.topics.len() {
            if let Some(call) = self.next_change_of(topic).filter(|_| self.clients[LINE].open.is_empty()) {
                self.send(LINE, call)?;
                self.until_quiet(None)?;
                self.serve()?;
            }
        }
        Ok(())
    }

    pub(super) fn next_change_of(&self, number: usize) -> Option<Call> {
        let topic = &self.history.topics[number];
        let op = topic.unfinished.or(topic.logs.is_empty().then_some(TopicOp::Create))?;
        // Otherwise nobody could tell whether an open request is for the old topic or the new one.
        let mut open = self.history.open.values().flat_map(|sent| &sent.call.operations);
        (!open.any(|it| self.history.topic_in(it) == Some(number))).then(|| Operation::Topic(number, op).into())
    }

    fn quietly(&mut self, change: fn(&mut World)) -> Flow {
        change(self);
        Ok(())
    }

    fn break_any_copy(&mut self) -> Flow {
        self.break_copy(self.other_places().len());
        Ok(())
    }

    fn crash_soon(&mut self, hazard: Hazard) -> Flow {
        if hazard == Hazard::IoError || self.dice.percent("at a later effect", 70) {
            self.schedule_hazard(hazard, 6);
        } else {
            self.crash(hazard);
        }
        Ok(())
    }

    /// A fault may hit one of the next effects.
    pub(super) fn may_interrupt(&mut self, skips_max: usize) {
        if let Some(hazard) = self.draw_hazard("interrupted", 6) {
            self.schedule_hazard(hazard, skips_max);
        }
    }

    /// It runs beside the next actions, and must report no damage where there is none.
    fn begin_scrub(&mut self) -> Flow {
        let connection = self.machine.connect();
        self.command(connection, "SCRUB NOW")?;
        self.machine.disconnect(connection);
        Ok(())
    }

    fn stop_under_load(&mut self) -> Flow {
        self.strike(Hazard::Stop, format_args!("the broker is asked to stop"));
        self.may_interrupt(2);
        self.stop()
    }

    fn drop_connections(&mut self) -> Flow {
        for number in 0..self.clients.len() {
            if !self.clients[number].open.is_empty() {
                let name = self.clients[number].name;
                self.strike(Hazard::Disconnect, format_args!("{name} loses its connection"));
                self.disconnect(number);
            }
        }
        if self.dice.percent_aside("a malformed request", 15) {
            self.send_malformed_request()?;
        }
        Ok(())
    }

    fn set_clock(&mut self) -> Flow {
        let mut by_ms = self.dice.pick("by ms", &[3000, 100, -100, -3000, 600_000]);
        if self.has_wild_clock && self.dice.percent_aside("by a month", 60) {
            by_ms = if by_ms > 100 { MONTH_MS } else { -MONTH_MS };
        }
        self.set_clock_by(by_ms);
        Ok(())
    }

    pub(super) fn set_clock_by(&mut self, by_ms: i64) {
        self.strike(Hazard::Clock, format_args!("the clock is set by {by_ms} ms"));
        self.machine.now.wall_ms += by_ms;
        self.has_right_clock = false;
        self.history.timetable.clock_was_set(self.machine.now.wall_ms - by_ms, self.machine.now.wall_ms);
        self.history.clock_went_back((-by_ms).max(0));
        self.history.wall_ms = self.machine.now.wall_ms;
        self.history.record_clock(self.machine.now.wall_ms);
    }
}
