//! Start, new settings, clean stop and halt of the broker. Recovery is in `recovery/`.

use super::flows::{self, LoadedFlows};
use super::metrics::StartResult;
use super::provisioning::{self, LoadResult};
use super::schedules::{self, LoadedSchedules};
use super::{Broker, BrokerTaskResult, paired};
use crate::config::{Config, Reload};
use crate::context::Phase;
use crate::context::notice::Notice;
use crate::context::timers::Timer;
use crate::coordinator::DirectoryOrigin;
use crate::copies::handover::Handover;
use crate::copies::start::start;
use crate::damage::aside::next_folder;
use crate::effect::{Effect, FieldValue, Halt, IoError, IoErrorKind};
use crate::format::copies_file::Membership;
use crate::io::{Io, StartProgress};
use crate::log::history::HistoryRecorder;
use crate::maintenance::replication::Replication;
use crate::operation::WakeCondition;
use crate::pair::{Agreement, Pair, store_at_start};
use crate::partition::Partition;
use crate::recovery::start::{LogRole, RecoveredDirectory, StartedLog, halt};
use crate::session::InheritedClients;
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::vec::Vec;

/// If a stop takes longer than this, the broker halts: for example because a full disk blocks its last writes. The
/// final anchoring may take longer, as long as it makes progress.
const STOP_MS_MAX: u64 = 5_000;

/// The longest time for which scripts delay a stop.
const DRAIN_MS_MAX: u64 = 1_000;

/// How often a start says how far it is. Requests that arrive before the first time wait: most starts are shorter, and
/// then clients don't notice them.
const START_REPORT_MS: u64 = 1_000;

/// With clients of the standby they wait so long. A request for Kafka's Metadata would lose its connection.
const TAKEOVER_WAIT_MS: u64 = 15_000;

/// The longest time for which a standby finishes requests before it takes over.
const BEQUEST_MS_MAX: u64 = 200;

/// The result of recovery.
pub(super) type RecoveryResult = Result<Recovered, Halt>;

pub(super) struct Recovered {
    started: RecoveredDirectory,
    recorder: Option<Rc<HistoryRecorder>>,
    origin: DirectoryOrigin,
    provisioned: LoadResult,
    schedules: Option<LoadedSchedules>,
    flows: Option<LoadedFlows>,
    agreement: Option<Agreement>,
}

/// A new configuration. See [`Event::Reconfigure`](crate::event::Event::Reconfigure).
pub(super) struct NewConfig {
    pub(super) config: Config,
    pub(super) changed_elsewhere: Vec<&'static str>,
    pub(super) kept_elsewhere: Vec<&'static str>,
}

/// The state of the start and of a stop.
#[derive(Default)]
pub(super) struct Lifecycle {
    /// What `copies.toml` said at the start.
    pub(super) membership: Membership,
    /// Which directory was chosen among copies.
    pub(super) handover: Handover,
    /// The name by which the history knows that directory, if it has no copies now.
    pub(super) address: String,
    /// The clients of the standby that this process was, until the start begins.
    pub(super) inherited: Option<InheritedClients>,
    /// Requests wait for the end of the start at least until then.
    silent_until: Instant,
    begun: Instant,
    start_timer: Option<Instant>,
    start_result: StartResult,
    /// A configuration that arrived during the start. It is applied when the start has ended.
    requested_config: Option<NewConfig>,
    /// A stop was requested, perhaps before the start had ended.
    wants_stop: bool,
    /// A log was anchored since the stop's timer was set.
    has_sealed: bool,
}

impl Lifecycle {
    pub(super) fn start_result(&self) -> StartResult {
        self.start_result
    }

    pub(super) fn sealed(&mut self) {
        self.has_sealed = true;
    }
}

impl Broker {
    pub(super) fn start(&mut self) {
        let Broker { cx, lifecycle, .. } = self;
        if cx.phase() != Phase::New {
            return;
        }
        cx.io.set_threshold_divisor(cx.config.threshold_divisor);
        cx.enter(if matches!(self.pair, Some(Pair::Standby(_))) { Phase::StandingBy } else { Phase::Starting });
        if let Some(clients) = lifecycle.inherited.take() {
            self.sessions.inherit(cx, clients);
            if self.sessions.callers().len() > 0 {
                lifecycle.silent_until = cx.now().after_ms(TAKEOVER_WAIT_MS);
            }
        }
        if let Some(pair @ Pair::Standby(_)) = &mut self.pair {
            pair.link().apply_config(cx);
        }
        if let Some(Pair::Standby(standby)) = &mut self.pair {
            standby.start(cx);
            return self.sessions.serve_all();
        }
        lifecycle.begun = cx.now();
        cx.timers.reset(&mut lifecycle.start_timer, Some(cx.now().after_ms(START_REPORT_MS)), Timer::Start);
        let (config, storage, membership) =
            (cx.config.clone(), self.partitions.storage().clone(), lifecycle.membership);
        let copies = self.replication.as_ref().map(Replication::copies);
        let handover = core::mem::take(&mut lifecycle.handover);
        let address = core::mem::take(&mut lifecycle.address);
        let inheritance = paired::primary(&mut self.pair).map(|primary| primary.inheritance.clone());
        let recover = async move |io: Io| -> RecoveryResult {
            let agreement = match inheritance {
                Some(inheritance) => Some(inheritance.read(&io, config.clone()).await),
                None => None,
            };
            let config = agreement.as_ref().map_or(config, |agreement| Rc::new(agreement.config()));
            let (started, recorder) =
                start(io.clone(), config, storage, membership, address, copies, &handover).await?;
            let former_primary = recorder.as_ref().and_then(|it| handover.former_primary(it.get().epoch())).cloned();
            let mut origin = DirectoryOrigin { former_primary, ..DirectoryOrigin::default() };
            if membership.run > 0 {
                (origin.set, origin.primary) = (membership.set, handover.primary);
            } else if started.has_damaged {
                origin.next_repair = next_repair(&io).await;
            }
            let provisioned = provisioning::load_at_start(&io, &started).await;
            let schedules = schedules::load_at_start(&io, &started).await;
            let flows = flows::load_at_start(&io, &started).await;
            if let Some(agreement) = &agreement {
                let stored = store_at_start(&io, agreement).await;
                stored.map_err(|error| halt(error, "writing the settings of the pair"))?;
            }
            Ok(Recovered { started, recorder, origin, provisioned, schedules, flows, agreement })
        };
        self.tasks.spawn(cx, None, |io| async move { BrokerTaskResult::Start(Box::new(recover(io).await)) });
    }

    /// The start's timer has fired: reports the progress, and answers the requests that have waited.
    pub(super) fn start_takes_long(&mut self) {
        let Broker { cx, lifecycle, .. } = self;
        let StartProgress { topics, topics_read, bytes_read } = cx.io.progress();
        let fields = [
            ("topicsRead", topics_read),
            ("topics", topics),
            ("bytesRead", bytes_read),
            ("elapsedMs", cx.now().ms_since(lifecycle.begun)),
        ];
        cx.report("STARTING", fields.map(|(name, number)| (name, FieldValue::Number(number))));
        cx.timers.reset(&mut lifecycle.start_timer, Some(cx.now().after_ms(START_REPORT_MS)), Timer::Start);
        if cx.now() >= lifecycle.silent_until {
            self.sessions.serve_all();
        }
    }

    pub(super) fn started(&mut self, recovery: RecoveryResult) {
        let Broker { cx, lifecycle, partitions, maintenance, replication, .. } = self;
        let Recovered { started, recorder, origin, provisioned, schedules, flows, agreement } = match recovery {
            Ok(recovered) => recovered,
            Err(halt) => return cx.halt_with(halt),
        };
        if let (Some(primary), Some(agreement)) = (paired::primary(&mut self.pair), agreement) {
            cx.config = Rc::new(agreement.config());
            replication.iter_mut().for_each(|replication| replication.begin_as_primary(cx));
            primary.started(cx, agreement);
        }
        if let Some(recorder) = recorder {
            partitions.storage().set_recorder(recorder);
        }
        cx.timers.reset(&mut lifecycle.start_timer, None, Timer::Start);
        let StartProgress { topics, bytes_read, .. } = cx.io.progress();
        let took_ns = cx.now().ns_since(lifecycle.begun);
        lifecycle.start_result = StartResult { took_ns, topics, bytes_read, torn_tails: started.torn_tails };
        cx.enter(Phase::Serving);
        if started.is_new && !cx.config.directory.is_empty() {
            cx.report("NEW_DATA_DIRECTORY", [("path", FieldValue::Text(cx.config.directory.clone()))]);
        }
        cx.report("READY", []);
        for damaged in started.quarantined {
            partitions.quarantine(damaged.topic, damaged.log_number, damaged.damage);
        }
        let mut queues = Vec::new();
        for StartedLog { log, topic, role, placeholders } in started.logs {
            match role {
                LogRole::Topic { toml, groups } => {
                    let mut partition = Partition::new(cx, log, *toml, groups);
                    partition.add_placeholders(cx, &placeholders);
                    partitions.add(partition);
                }
                LogRole::Journal { group, toml, state } => queues.push((topic, group, log, (*toml, *state))),
            }
        }
        // A queue looks at messages at once, so its partition must have the settings of the topic by then.
        for topic in started.topics {
            partitions.set_topic(cx, topic);
        }
        for (topic, group, journal, stored) in queues {
            partitions.named_mut(&topic).expect("a journal has a topic").add_queue(cx, group, journal, stored);
        }
        partitions.find_missing_queues(cx);
        partitions.add_paused_groups(cx);
        partitions.all_mut().for_each(|partition| partition.started(cx));
        self.clock.started(cx, partitions);
        self.commit_log.open(cx, partitions, started.kept);
        self.coordinator.started(cx, partitions, &origin);
        cx.notify(Notice::TopicsChanged);
        let copies = replication.as_ref().map(Replication::copies);
        maintenance.started(cx, partitions, copies, (started.ballast, started.reserve_bytes));
        if self.pair.is_none() {
            cx.former_partner.link_addresses = started.former_partner;
        }
        maintenance.watch_omitted_copies(cx, started.omitted_copies);
        // Clients may have connected during the start.
        self.sessions.update_traits(cx);
        self.provisioning().loaded(provisioned);
        self.scheduling().loaded(schedules);
        self.flows().loaded(flows);
        self.paired().prepare_heartbeat();
        if let Some(replication) = &mut self.replication {
            let reserve_bytes = self.maintenance.reserve_bytes(&self.cx);
            replication.started(&mut self.cx, &self.partitions, reserve_bytes);
        }
        if let Some(requested) = self.lifecycle.requested_config.take() {
            self.reconfigure(requested);
        }
        self.sessions.serve_all();
        if self.lifecycle.wants_stop {
            self.stop();
        }
    }

    /// Applies a new configuration, as far as that is possible without a restart. Work that has already started is
    /// finished with the old one. A broker that stops ignores it.
    pub(super) fn reconfigure(&mut self, requested: NewConfig) {
        let cx = &mut self.cx;
        if matches!(cx.phase(), Phase::New | Phase::Starting) {
            self.lifecycle.requested_config = Some(requested);
            return;
        }
        if cx.phase() > Phase::Serving {
            return;
        }
        let primary = paired::primary(&mut self.pair);
        let keeper = primary.as_ref().and_then(|primary| primary.keeper.as_ref());
        let own = keeper.map_or(&*cx.config, |keeper| keeper.own_config());
        let Reload { mut config, changed, kept } = own.reload(&requested.config);
        if let Some(primary) = primary {
            config = primary.reconfigure(cx, config);
        }
        self.go_by(config);
        let cx = &self.cx;
        if let Some(pair @ Pair::Standby(_)) = &mut self.pair {
            pair.link().apply_config(cx);
        }
        let names = |names: &[&str]| FieldValue::Text(names.join(","));
        let (changed, kept) =
            ([changed, requested.changed_elsewhere].concat(), [kept, requested.kept_elsewhere].concat());
        match changed[..] {
            [] => cx.report("CONFIG_UNCHANGED", []),
            _ => cx.report("CONFIG_RELOADED", [("changed", names(&changed))]),
        }
        if !kept.is_empty() {
            cx.report("CONFIG_NEEDS_RESTART", [("settings", names(&kept))]);
        }
    }

    /// The primary of a pair may have let go of a value of its predecessor.
    pub(super) fn go_by_agreement(&mut self) {
        if let Some(config) = paired::primary(&mut self.pair).and_then(|it| it.keeper.as_mut()?.take_config()) {
            self.go_by(config);
        }
    }

    pub(super) fn levels_changed(&mut self) {
        let Broker { cx, sessions, partitions, .. } = self;
        partitions.storage().awaits_store.set(sessions.has_store && !cx.is_alone);
        sessions.update_traits(cx);
        partitions.all_mut().for_each(|partition| partition.reconfigure(cx));
        cx.notify(Notice::Wake(WakeCondition::Copies));
    }

    fn go_by(&mut self, config: Config) {
        let Broker { cx, sessions, partitions, maintenance, .. } = self;
        let before = core::mem::replace(&mut cx.config, Rc::new(config));
        cx.memory.set_budget(cx.config.memory_bytes);
        cx.io.set_memory(cx.config.memory_bytes);
        sessions.reconfigure(cx, before.users.as_ref());
        if (before.defaults_to_safest, before.xadd_level) != (cx.config.defaults_to_safest, cx.config.xadd_level) {
            sessions.update_traits(cx);
        }
        if cx.is_serving() {
            partitions.all_mut().for_each(|partition| partition.reconfigure(cx));
            maintenance.reconfigure(cx, partitions);
            self.coordinator.reconfigure(cx);
            cx.notify(Notice::TopicsChanged);
            cx.notify(Notice::SpaceFreed);
        }
    }

    pub(super) fn stop(&mut self) {
        self.lifecycle.wants_stop = true;
        if let Some(Pair::Standby(standby)) = self.pair.as_mut().filter(|_| !self.cx.has_ended()) {
            standby.stop();
            // The requests that have not begun are for the next broker.
            let until = self.cx.now().after_ms(if standby.decision().is_some() { BEQUEST_MS_MAX } else { 0 });
            return self.cx.timers.reset(&mut self.cx.draining_until, Some(until), Timer::Stop);
        }
        let cx = &mut self.cx;
        if !cx.is_serving() || cx.draining_until.is_some() {
            return;
        }
        if self.sessions.delay_stop() {
            let until = cx.now().after_ms(DRAIN_MS_MAX);
            cx.timers.reset(&mut cx.draining_until, Some(until), Timer::Stop);
        } else {
            self.begin_stop();
        }
    }

    fn begin_stop(&mut self) {
        self.cx.timers.reset(&mut self.cx.draining_until, None, Timer::Stop);
        self.cx.enter(Phase::Stopping);
        self.set_stop_timer();
        for id in self.waits.ids() {
            let result = match self.unpark(id) {
                Some(parked) if parked.is_for_messages() => parked.request.result_at_deadline(),
                _ => Err(self.cx.not_serving_error()),
            };
            self.cx.outbox.finish(id, result);
        }
        self.sessions.check_next_password(&mut self.cx);
        self.sessions.serve_all();
        self.partitions.logs().for_each(|log| log.wind_down(&mut self.cx));
        self.maintenance.stop(&mut self.cx, &self.partitions);
        self.coordinator.stop(&mut self.cx, &self.partitions);
        self.replication.iter_mut().for_each(|replication| replication.stop(&self.cx));
    }

    fn set_stop_timer(&mut self) {
        self.lifecycle.has_sealed = false;
        self.cx.timers.set(self.cx.now().after_ms(STOP_MS_MAX), Timer::Stop);
    }

    /// The stop's timer has fired: it waits for scripts no longer. Later it halts, unless some logs were anchored since
    /// the last time, or copies are waited for.
    pub(super) fn stop_takes_long(&mut self) {
        if self.cx.is_serving() {
            return self.begin_stop();
        }
        if self.cx.phase() == Phase::StandingBy {
            return self.stopped();
        }
        if self.lifecycle.has_sealed || !self.are_copies_up_to_date() {
            return self.set_stop_timer();
        }
        let detail = "what was accepted could not be written in time".into();
        self.cx.halt("stopping", &IoError { kind: IoErrorKind::Other, detail });
    }

    fn are_copies_up_to_date(&self) -> bool {
        self.replication.as_ref().is_none_or(Replication::is_up_to_date)
    }

    /// Starts the next step of a stop, if possible. Returns whether it did.
    #[inline]
    pub(super) fn continue_stop(&mut self) -> bool {
        match self.cx.phase() {
            Phase::StandingBy if self.cx.draining_until.is_some() && !self.sessions.have_scripts() => self.stopped(),
            Phase::Serving if self.cx.draining_until.is_some() && !self.sessions.delay_stop() => self.begin_stop(),
            Phase::Stopping if self.is_settled() => {
                self.cx.enter(Phase::Anchoring);
                // All at once: a thousand logs one after the other would take too long.
                self.partitions.all_mut().for_each(|partition| partition.seal(&mut self.cx));
            }
            Phase::Anchoring if !self.cx.has_tasks() && self.are_copies_up_to_date() => {
                let ends_run = self.replication.as_mut().is_some_and(|replication| replication.end_run(&mut self.cx));
                if !ends_run && !self.paired().hand_over() {
                    self.stopped();
                }
            }
            _ => return false,
        }
        true
    }

    /// Whether all accepted work is finished and answered.
    fn is_settled(&self) -> bool {
        !self.cx.has_tasks()
            && self.catalogue.is_settled()
            && self.commit_log.is_settled()
            && self.partitions.all().all(Partition::is_settled)
    }

    fn stopped(&mut self) {
        self.cx.enter(Phase::Stopped);
        // From here on there are no disk effects.
        self.cx.timers.clear();
        for id in self.sessions.callers().map(|caller| caller.connection()).collect::<Vec<_>>() {
            self.serve(id);
        }
        self.cx.io.tell(Effect::Stopped);
    }

    /// Somebody has called [`Context::halt`](crate::context::Context::halt).
    pub(super) fn halted(&mut self) {
        self.waits = Default::default();
        self.cx.draining_until = None;
        self.sessions.halted(&self.cx);
        if let Some(primary) = paired::primary(&mut self.pair).filter(|_| !self.cx.is_fenced()) {
            primary.halted();
        }
    }
}

/// For [`DirectoryOrigin::next_repair`]. A repair by another user can leave a folder that the broker may never read, so
/// a lasting error stands for the name. A passing one must not, because another name ends all memberships (P23).
async fn next_repair(io: &Io) -> String {
    const RETRIES: usize = 3;
    for _ in 0..RETRIES {
        if let Ok(folder) = next_folder(io).await {
            return folder;
        }
    }
    next_folder(io).await.unwrap_or_else(|error| error.detail)
}
