//! The broker that stands by. It polls the store, mirrors it, asks the primary how it is, and ends with a [`Decision`].
//!
//! [`Standby`] starts the tasks, and connects the types that have its state:
//!
//! | file | type | what it has |
//! |---|---|---|
//! | `side.rs` | `Side` | this machine's messages, and the result of the last survey |
//! | `polls.rs` | `StorePolls` | when the store is polled |
//! | `rounds.rs` | `MirrorRounds` | when the store's files are read, and by which task |
//! | `mirror.rs` | `MirrorStatus` | how far the mirror is |
//! | `count.rs` | `SetAsideCounts` | when the messages that are set aside are counted |
//! | `topics.rs` | `PrimaryTopics` | what Kafka's clients are told |
//! | `ending.rs` | `Ending` | the operator's order, the decision and the stop |
//! | `../watch.rs`, `../fitness.rs` | `FailureDetector`, `Fitness` | whether it should take over, and whether it can |

mod count;
mod ending;
mod mirror;
mod polls;
mod rounds;
mod side;
mod topics;

pub use ending::Decision;

use super::fitness::Fitness;
use super::link::{Link, LinkTarget, PairStatus, STILL_COPYING, node_of};
use super::message::{LinkMessage, PeerState};
use super::set_aside;
use super::survey::{self, MirrorResult, SurveyResult, store_of};
use super::watch::{FailureDetector, TakeoverReason};
use crate::api::Reply;
use crate::config::TAKEOVER_AFTER_MS_MIN;
use crate::context::Context;
use crate::context::notice::Notice;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::copies::direct::RelayLog;
use crate::copies::{ConfiguredPlaces, ConfirmedState, HOME, RelayChannel, ResyncError, Succession};
use crate::effect::{Effect, FieldValue, IoErrorKind};
use crate::event::{LinkEvent, RelayEvent};
use crate::format::alive::{HeartbeatStage, PairHeartbeat};
use crate::format::frame::LogId;
use crate::format::stamp::UploadStamp;
use crate::format::topic_file;
use crate::io::{Io, IoResult, TaskId, TaskOwner};
use crate::log::ballast;
use crate::operation::{HandlerOutcome, HandlerResult, Operation, Wait, WakeCondition};
use crate::units::Instant;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use count::SetAsideCounts;
use ending::Ending;
use mirror::{MirrorStatus, UploadProgress};
use polls::StorePolls;
use rounds::{MirrorRounds, RoundCauses};
use side::Side;
use topics::{PrimaryTopics, primary_unheard};

/// How often the standby sends its state to the primary, which answers each message.
const TICK_MS: u64 = 250;
/// After this long without an answer from the primary, the standby polls the store more often.
const DOUBT_MS: u64 = 600;
/// A broker that has claimed the store and is then silent for this long has failed before it could serve.
const ABANDONED_MS: u64 = 15_000;
/// After a failed takeover the next one waits, so that the old primary can come first. The wait doubles from the first
/// value to the second.
const BACKOFF_MS: (u64, u64) = (4_000, 64_000);
/// How long a starting machine waits for its first survey before it treats the store as unreachable, and says so.
const STORE_WAIT_MS: u64 = 3_000;
/// How long the link may take to come up before the status tells the operator to check it.
const CONNECTING_MS: u64 = 3_000;
/// How long Metadata waits for the primary to confirm the list of topics.
const CONFIRM_MS: u64 = 1_000;
/// How long Metadata waits while no primary is known, as just after a switch-over. Metadata has no error code for that.
const FIND_PRIMARY_MS: u64 = 5_000;

pub(crate) struct StandbySettings {
    pub(crate) configured: ConfiguredPlaces,
    pub(crate) takeover_after_ms: u64,
    /// Never begin without any data.
    pub(crate) requires_data: bool,
}

enum StandbyResult {
    /// The id of the messages in this machine's directories, and the primary from which this machine last took over.
    Directories(Option<LogId>, Option<LinkTarget>),
    Poll(Instant, IoResult<Option<String>>),
    Survey(IoResult<SurveyResult>),
    Mirror(Result<MirrorResult, ResyncError>),
    Claim(IoResult<()>),
    /// Whether a takeover waits for this probe, and the probe's result.
    StoreProbe(bool, IoResult<()>),
    DiskProbe(IoResult<()>),
    Count(IoResult<u64>),
}

/// The side of a pair that waits. After each tick, message and task, [`Standby::advance`] does what has become due.
pub(crate) struct Standby {
    configured: Rc<ConfiguredPlaces>,
    takeover_after_ms: u64,
    succession: Succession,
    tasks: Tasks<StandbyResult>,
    begun: Instant,
    /// When a survey has first shown the present primary.
    found_primary: Instant,
    link: Link,
    relay_log: RelayLog,
    side: Side,
    watch: FailureDetector,
    polls: StorePolls,
    rounds: MirrorRounds,
    mirror: MirrorStatus,
    fitness: Fitness,
    counts: SetAsideCounts,
    topics: PrimaryTopics,
    ending: Ending,
    /// The obstacle that was last reported to the operator. Empty: the pair was reported as ready.
    reported: Option<String>,
}

impl Standby {
    pub(crate) fn new(settings: StandbySettings, succession: Succession) -> Standby {
        let (mut link, from) = (Link::default(), succession.known().from.take());
        let has_failed = from.is_some();
        if let Some(key) = from {
            // The takeover may have failed because of the store. Then only the link tells the old primary to go on.
            let mut known = succession.known();
            link.aim(Some(LinkTarget { key, addresses: Some(known.predecessor_link.clone()) }));
            known.failures += 1;
        }
        Standby {
            configured: Rc::new(settings.configured),
            takeover_after_ms: settings.takeover_after_ms,
            relay_log: RelayLog::new(succession.clone()),
            succession,
            tasks: Tasks::new(TaskOwner::Pair),
            begun: Instant::default(),
            found_primary: Instant::default(),
            link,
            side: Side::new(settings.requires_data),
            watch: if has_failed { FailureDetector::after_failed_takeover() } else { FailureDetector::default() },
            polls: StorePolls::default(),
            rounds: MirrorRounds::new(),
            mirror: MirrorStatus::default(),
            fitness: Fitness::default(),
            counts: SetAsideCounts::default(),
            topics: PrimaryTopics::default(),
            ending: Ending::default(),
            reported: None,
        }
    }

    pub(crate) fn start(&mut self, cx: &mut Context) {
        self.begun = cx.now();
        let configured = self.configured.clone();
        let look = |io| async move {
            StandbyResult::Directories(survey::own_set(&io, &configured).await, survey::old_primary(&io).await)
        };
        self.rounds.set_reader(self.tasks.spawn(cx, None, look));
        self.tick(cx);
    }

    pub(crate) fn decision(&self) -> Option<&Decision> {
        self.ending.decision()
    }

    pub(super) fn link(&mut self) -> &mut Link {
        &mut self.link
    }

    /// Cancels all tasks. That is safe at any step, because a crash could interrupt them there too.
    pub(crate) fn stop(&mut self) {
        self.tasks = Tasks::new(TaskOwner::Pair);
        self.relay_log.stop();
        self.ending.stop();
        // Otherwise the primary would consider this standby ready a little longer, and hand over to nobody.
        if self.ending.decision().is_none() && !self.side.has_messages() {
            self.link.say(LinkMessage { state: PeerState::Stopped, ..LinkMessage::default() });
        }
    }

    /// The operator orders a takeover.
    pub(crate) fn order(&mut self) {
        self.ending.order_takeover();
    }

    pub(crate) fn tick(&mut self, cx: &mut Context) {
        if self.ending.is_stopped() {
            return;
        }
        cx.timers.set(cx.now().after_ms(TICK_MS), Timer::Pair);
        self.aim_as_owner(cx.now());
        self.speak(cx.now());
        self.relay_log.tick();
        self.advance(cx);
    }

    pub(crate) fn relay_channel(&mut self) -> &mut RelayChannel {
        &mut self.relay_log.channel
    }

    pub(crate) fn relay_event(&mut self, cx: &mut Context, event: RelayEvent) {
        self.relay_log.event(cx, event, self.keeps_relay_log());
    }

    /// Only a machine that has given up its own messages writes into its directory.
    fn keeps_relay_log(&self) -> bool {
        !self.ending.is_stopped() && self.side.is_behind()
    }

    /// Sets the link's target on a machine with messages, which normally listens for its standby. Without the store,
    /// the old primary can't have learned that it is now the standby. So this machine then alternates between listening
    /// and connecting to the old primary, with the old key.
    fn aim_as_owner(&mut self, now: Instant) {
        // A directory that never had copies has no id.
        let Some(key) = self.side.own_set().filter(|set| *set != [0; 16]) else { return };
        // Both machines may do this. They have different periods, so each is reached at some time.
        let period_s = 2 + node_of(key) as u64;
        let is_time_to_call = now.ms_since(self.begun) / 1_000 % period_s == 1;
        let calls = self.side.situation().is_none() && self.lacks_store(now) && is_time_to_call;
        let target = self.side.old_primary().cloned().filter(|_| calls);
        self.link.aim(target.or(Some(LinkTarget { key, addresses: None })));
    }

    pub(crate) fn link_event(&mut self, cx: &mut Context, event: LinkEvent) {
        match event {
            LinkEvent::Refused => self.watch.refused(),
            LinkEvent::OtherVersion => self.watch.heard(PeerState::Serving),
            _ => {}
        }
        if let Some(message) = self.link.take_in(cx.now(), event).filter(|_| !self.side.has_messages()) {
            self.watch.heard(message.state);
            self.remember_primary(&message);
            if self.keeps_relay_log() {
                self.relay_log.heard(cx, message.relay, Instant(message.requested_ns));
            }
            self.topics.heard(cx, message);
        }
        self.advance(cx);
    }

    fn remember_primary(&mut self, primary: &LinkMessage) {
        let mut known = self.succession.known();
        if primary.state == PeerState::Serving {
            known.failures = 0;
        }
        if let (Some(target), Some(run @ 1..), Some(stamp)) = (&self.link.target, primary.store_run, primary.stored) {
            known.confirmed = Some(ConfirmedState { set: target.key, run, stamp });
        }
    }

    pub(crate) fn resume(&mut self, cx: &mut Context, task: TaskId) {
        let Some(ended) = self.tasks.resume(task) else { return self.relay_log.resume(cx, task) };
        self.rounds.task_ended(task);
        match ended {
            StandbyResult::Directories(own_set, old_primary) => {
                self.side.found_directories(own_set, old_primary);
                self.aim_as_owner(cx.now());
                self.begin_round(cx);
            }
            StandbyResult::Poll(begun, last_write) => {
                self.polls.end(begun);
                self.watch.polled(begun, cx.now(), last_write.ok());
            }
            StandbyResult::Survey(Ok(situation)) => self.surveyed(cx, situation),
            StandbyResult::Mirror(Ok(result)) => {
                self.mirror.updated(self.rounds.progress(), result, &self.succession);
                self.rounds.end(None);
            }
            StandbyResult::Mirror(Err(ResyncError::Destination(error))) => {
                self.mirror.disk_failed();
                self.rounds.end(Some(error.detail));
            }
            StandbyResult::Claim(Ok(())) => self.decide(cx, Decision::Serve),
            StandbyResult::Claim(Err(error)) if error.kind == IoErrorKind::Exists => {
                self.side.surveyed(SurveyResult::Emptied)
            }
            StandbyResult::Claim(Err(error)) | StandbyResult::Survey(Err(error))
                if error.kind == IoErrorKind::Superseded =>
            {
                self.begin_round(cx)
            }
            StandbyResult::Survey(Err(error))
            | StandbyResult::Mirror(Err(ResyncError::Source(error)))
            | StandbyResult::Claim(Err(error)) => {
                self.side.doubt_unused_store();
                self.rounds.end(Some(error.detail));
            }
            StandbyResult::StoreProbe(is_for_takeover, written) => {
                if is_for_takeover || written.is_err() {
                    self.watch.probed(written.is_ok());
                }
                if is_for_takeover && let Err(error) = &written {
                    let reason = format!("the store takes no writes, so nobody takes over: {}", error.detail);
                    cx.report("WARN", [("message", FieldValue::Text(reason))]);
                }
                self.fitness.store_probed(written);
            }
            StandbyResult::DiskProbe(result) => self.fitness.disk_probed(result),
            StandbyResult::Count(count) => {
                self.counts.end();
                self.link.set_aside = count.unwrap_or(self.link.set_aside);
            }
        }
        self.advance(cx);
    }

    fn surveyed(&mut self, cx: &mut Context, situation: SurveyResult) {
        match &situation {
            SurveyResult::Behind { set, alive } | SurveyResult::Incomplete { set, alive } => {
                self.follow_primary(cx.now(), *set, alive)
            }
            SurveyResult::Owner(alive) | SurveyResult::Yielded(alive) => {
                self.succession.known().takeovers = alive.takeovers
            }
            _ => {}
        }
        self.side.surveyed(situation);
        // During a takeover the next heartbeat matters more: it says where the new primary is.
        match self.side.situation() {
            Some(SurveyResult::Behind { set, alive }) if alive.stage != HeartbeatStage::TakingOver => {
                self.update_mirror(cx, *set)
            }
            _ => self.rounds.end(None),
        }
    }

    /// A survey has found the data and the heartbeat of another machine in the store.
    fn follow_primary(&mut self, now: Instant, set: LogId, alive: &PairHeartbeat) {
        if self.link.target.as_ref().is_some_and(|target| target.key != set) {
            self.watch = FailureDetector::default();
            self.topics.forget();
            self.mirror.forget_update();
            self.rounds.reset_pause();
            self.polls.hurry();
        }
        if self.link.target.as_ref().is_none_or(|target| target.key != set) {
            self.found_primary = now;
        }
        self.link.aim(Some(LinkTarget { key: set, addresses: Some(alive.link_addresses.clone()) }));
        // Even if its primary is never heard, a store with an earlier set is then known to be put back.
        self.succession.known().confirmed.get_or_insert(ConfirmedState { set, run: 0, stamp: UploadStamp::default() });
        // The survey may have set messages aside.
        self.counts.hurry();
        if alive.stage == HeartbeatStage::Abandoned && self.link.last().is_none() {
            self.watch.saw_abandoned();
        }
    }

    fn update_mirror(&mut self, cx: &mut Context, set: LogId) {
        debug_assert!(!self.side.has_messages(), "only a machine without messages mirrors the store");
        let (configured, succession) = (self.configured.clone(), self.succession.clone());
        let update =
            |io| async move { StandbyResult::Mirror(survey::mirror(&io, &configured, &succession, set).await) };
        self.rounds.set_reader(self.tasks.spawn(cx, None, update));
    }

    /// Makes the [`Decision`] if it can, and otherwise starts the tasks that are due.
    fn advance(&mut self, cx: &mut Context) {
        if self.ending.has_ended() {
            return;
        }
        if let Some(decision) = self.next_decision(cx) {
            return self.decide(cx, decision);
        }
        self.poll_if_due(cx);
        self.count_if_due(cx);
        if !self.rounds.is_reading() {
            self.read_if_due(cx);
        }
        if self.side.is_behind() {
            self.probe_store_if_due(cx, false);
            self.probe_disk_if_due(cx);
        }
        self.report(cx);
    }

    fn next_decision(&mut self, cx: &mut Context) -> Option<Decision> {
        let (now, is_ordered) = (cx.now(), self.ending.take_order());
        let (set, alive) = match self.side.situation() {
            Some(SurveyResult::Owner(_)) => return Some(Decision::Serve),
            Some(SurveyResult::Refused(message)) => return Some(Decision::Refuse(message.clone())),
            Some(SurveyResult::Yielded(alive)) => {
                let is_image = alive.stage == HeartbeatStage::Serving;
                let silence_ms = if is_image { TAKEOVER_AFTER_MS_MIN } else { ABANDONED_MS };
                let is_current = self.watch.last_write() == Some(self.rounds.last_write());
                let is_silent = is_current && self.watch.silent_ms() >= silence_ms;
                let is_declined = self.link.partner(now).is_some_and(|standby| standby.declines);
                return (!self.rounds.is_reading() && (is_silent || is_declined)).then_some(Decision::Serve);
            }
            // While the other machine waits, nobody has taken over.
            Some(SurveyResult::Unfenced) => {
                let is_waiting = self.link.partner(now).is_some_and(|other| other.state == PeerState::Standby);
                return (is_ordered || is_waiting).then_some(Decision::Serve);
            }
            None if self.side.has_messages() && self.lacks_store(now) => {
                let is_waiting = |other: &LinkMessage| match other.state {
                    PeerState::Starting | PeerState::Released => self.link.target.as_ref() == self.side.old_primary(),
                    state => state == PeerState::Standby,
                };
                return self.link.partner(now).is_some_and(is_waiting).then_some(Decision::Serve);
            }
            Some(SurveyResult::Behind { set, alive }) if self.mirror.is_readable() => (*set, alive),
            _ => {
                if is_ordered {
                    let reason = format!("the signal USR1 is ignored: {}", self.obstacle(now));
                    cx.report("WARN", [("message", FieldValue::Text(reason))]);
                }
                return None;
            }
        };
        if !is_ordered && self.why_it_declines(now).is_some() {
            return None;
        }
        let takeovers = self.link.last().map_or(alive.takeovers, |primary| primary.takeovers);
        let is_released = alive.stage == HeartbeatStage::Released && self.link.last().is_none();
        let reason = match (is_ordered, is_released) {
            (true, _) => TakeoverReason::Ordered,
            (_, true) => TakeoverReason::Released,
            _ => self.watch.reason(self.takeover_after_ms, self.link.last().zip(self.link.quiet_ms(now)), takeovers)?,
        };
        if reason == TakeoverReason::LeftStore && !self.is_in_doubt(now) && !self.watch.has_missed_writable_store() {
            if self.watch.needs_probe() {
                self.probe_store_if_due(cx, true);
            }
            return None;
        }
        debug_assert!(!self.side.has_messages(), "only a machine without messages takes over");
        debug_assert!(
            self.link.target.as_ref().is_some_and(|target| target.key == set),
            "the link belongs to the primary that is replaced"
        );
        cx.report("TAKING_OVER", [("reason", FieldValue::Text(reason.description().into()))]);
        let mut known = self.succession.known();
        (known.from, known.is_ordered, known.serves_healthy) = (Some(set), is_ordered, cx.config.serve_healthy);
        known.start_bytes = ballast::start_bytes(&cx.io, &cx.config);
        known.predecessor_link.clone_from(&alive.link_addresses);
        if let Some(primary) = self.link.last() {
            known.predecessor.clone_from(&primary.addresses);
            known.predecessor_settings.clone_from(&primary.settings);
        }
        // A primary that hears of the takeover halts. If one of its writes arrives late, the wait must not begin anew.
        let may_go_on = reason.rests_on_silence() && (reason != TakeoverReason::LeftStore || self.is_in_doubt(now));
        known.last_write = self.watch.last_write().cloned().flatten().filter(|_| may_go_on);
        known.takeovers = reason.takeovers_after(takeovers);
        Some(Decision::TakeOver)
    }

    /// Why a takeover would fail, or should leave the place to the old primary.
    fn why_it_declines(&self, now: Instant) -> Option<&'static str> {
        let failures = self.succession.known().failures;
        let backoff_ms = (BACKOFF_MS.0 << failures.saturating_sub(1).min(8)).min(BACKOFF_MS.1);
        let is_backing_off = failures > 0 && now.ms_since(self.begun) < backoff_ms;
        if let Some(obstacle) = self.fitness.obstacle(now) {
            Some(obstacle)
        } else if self.mirror.has_disk_failed() {
            Some("the standby can't copy from the store to its disk")
        } else if !self.mirror.lost().is_empty() {
            Some(
                "the store has lost a part of a file, which the primary has to upload again; if the primary is gone \
                 for good, send the standby the signal USR1",
            )
        } else if is_backing_off && self.succession.known().lacks_relay_log {
            Some(
                "this machine lacks the relay log with the last messages; start the primary or its standby; if \
                 both are gone for good, send this machine the signal USR1, which loses those messages",
            )
        } else if is_backing_off {
            Some("the standby's last takeover has failed; see its output")
        } else {
            None
        }
    }

    fn probe_store_if_due(&mut self, cx: &mut Context, is_for_takeover: bool) {
        if self.fitness.begin_store_probe(cx.now(), is_for_takeover) {
            let store = store_of(&self.configured);
            self.tasks.spawn(cx, None, |io| async move {
                StandbyResult::StoreProbe(is_for_takeover, io.on_copy(store).call(Effect::ProbeWrite).await.map(drop))
            });
        }
    }

    fn probe_disk_if_due(&mut self, cx: &mut Context) {
        let (lag_bytes, is_in_round) = (self.mirror.lag_bytes(self.upload_progress()), self.rounds.is_reading());
        // A running round needs the free space itself. Meanwhile a probe only shows that the disk works.
        if is_in_round && (!self.mirror.has_update() || self.fitness.lacks_space()) {
            return;
        }
        if self.fitness.begin_disk_probe(cx.now(), if is_in_round { None } else { Some(lag_bytes) }) {
            let bytes = if is_in_round { 0 } else { lag_bytes + ballast::start_bytes(&cx.io, &cx.config) };
            let probe = |io: Io| async move {
                StandbyResult::DiskProbe(ballast::probe_free_space(&io.on_copy(HOME), bytes).await)
            };
            self.tasks.spawn(cx, None, probe);
        }
    }

    fn upload_progress(&self) -> UploadProgress {
        UploadProgress::of(self.link.last())
    }

    fn decide(&mut self, cx: &mut Context, decision: Decision) {
        if decision == Decision::TakeOver {
            self.link.say(LinkMessage { state: PeerState::TakingOver, ..LinkMessage::default() });
        }
        self.succession.known().serves_without_store = decision == Decision::Serve && self.side.situation().is_none();
        self.ending.decide(decision);
        cx.notify(Notice::Wake(WakeCondition::Topics));
        cx.notify(Notice::Stop);
    }

    fn lacks_store(&self, now: Instant) -> bool {
        self.rounds.failure().is_some() || now.ms_since(self.begun) >= STORE_WAIT_MS
    }

    /// Whether the primary has missed an answer or was never heard. Always true on a machine that has messages itself.
    fn is_in_doubt(&self, now: Instant) -> bool {
        self.side.has_messages() || self.link.quiet_ms(now).is_none_or(|quiet_ms| quiet_ms >= DOUBT_MS)
    }

    fn poll_if_due(&mut self, cx: &mut Context) {
        let (now, store) = (cx.now(), store_of(&self.configured));
        let missing_ms = self.takeover_after_ms.checked_sub(self.watch.silent_ms()).filter(|ms| *ms > 0);
        if self.polls.begin_if_due(now, self.is_in_doubt(now), missing_ms) {
            let poll = |io: Io| async move { StandbyResult::Poll(now, io.on_copy(store).last_write().await) };
            self.tasks.spawn(cx, None, poll);
        }
    }

    fn count_if_due(&mut self, cx: &mut Context) {
        if self.counts.begin_if_due(cx.now(), self.link.set_aside) {
            let count = |io: Io| async move { StandbyResult::Count(set_aside::count(&io.on_copy(HOME)).await) };
            self.tasks.spawn(cx, None, count);
        }
    }

    fn read_if_due(&mut self, cx: &mut Context) {
        let (now, last_write) = (cx.now(), self.watch.last_write().cloned());
        let has_changed = last_write.as_ref().is_some_and(|last_write| last_write != self.rounds.last_write());
        if let (Some(SurveyResult::Unused), Some(last_write), false) = (self.side.situation(), last_write, has_changed)
            && (last_write.is_none() || self.watch.silent_ms() >= ABANDONED_MS)
        {
            let store = store_of(&self.configured);
            let claim =
                |io: Io| async move { StandbyResult::Claim(survey::claim_unused(io.on_copy(store), last_write).await) };
            self.rounds.set_reader(self.tasks.spawn(cx, None, claim));
            return;
        }
        let causes = RoundCauses {
            mirror: &self.mirror,
            primary: self.upload_progress(),
            is_in_doubt: self.is_in_doubt(now),
            has_store_changed: has_changed,
            lacks_space: self.fitness.lacks_space(),
            awaits_takeover: self.side.awaits_takeover(),
        };
        if self.rounds.take_due(now, &causes) {
            self.begin_round(cx);
        }
    }

    fn begin_round(&mut self, cx: &mut Context) {
        self.rounds.begin(cx.now(), self.watch.last_write().cloned().flatten(), self.upload_progress());
        // A survey reads the store's database twice more, and would only confirm what the primary says.
        if let Some(&SurveyResult::Behind { set, .. }) = self.side.situation()
            && self.rounds.failure().is_none()
            && self.mirror.has_update()
            && !self.side.awaits_takeover()
            && !self.is_in_doubt(cx.now())
        {
            return self.update_mirror(cx, set);
        }
        let (configured, succession) = (self.configured.clone(), self.succession.clone());
        let look = |io| async move { StandbyResult::Survey(survey::survey(&io, &configured, &succession).await) };
        self.rounds.set_reader(self.tasks.spawn(cx, None, look));
    }

    fn speak(&mut self, now: Instant) {
        let state = match (self.side.situation(), self.side.own_set()) {
            (Some(SurveyResult::Yielded(PairHeartbeat { stage: HeartbeatStage::Released, .. })), _) => {
                PeerState::Released
            }
            (_, Some(_)) => PeerState::Starting,
            (_, None) => PeerState::Standby,
        };
        let link_addresses = self.succession.known().link_addresses.clone();
        self.link.say(LinkMessage {
            state,
            obstacle: self.own_obstacle(now).unwrap_or_default().into(),
            requested_ns: now.0,
            answered_ns: self.link.last().and_then(|primary| primary.answered_ns),
            topics_version: self.topics.version(),
            features: topic_file::known_features().map(String::from).collect(),
            store_run: Some(self.mirror.store_run()),
            lost: self.mirror.lost().to_vec(),
            declines: self.why_it_declines(now).is_some(),
            link_addresses,
            ..LinkMessage::default()
        });
    }

    /// Why this machine is not ready to take over, apart from the link. Anybody may see these messages, so they name
    /// neither the store nor a topic.
    fn own_obstacle(&self, now: Instant) -> Option<&'static str> {
        Some(match self.side.situation() {
            None if self.rounds.failure().is_none() && !self.is_store_away(now) => "the pair is starting",
            None if self.side.has_messages() => {
                "this machine has served last, but reaches neither the store nor its standby, so it waits; to serve \
                 alone, start it with --copy in place of --pair"
            }
            None => "the standby can't read the store",
            Some(SurveyResult::Owner(_) | SurveyResult::Refused(_) | SurveyResult::Unused) => "the pair is starting",
            Some(SurveyResult::Yielded(PairHeartbeat { stage: HeartbeatStage::Serving, .. })) => {
                "another host has served from this directory or an image of it; this machine waits while that one runs"
            }
            Some(SurveyResult::Yielded(_)) => "this machine waits until the other one has taken over",
            Some(SurveyResult::Unfenced) => {
                "the store was put back to an earlier time, so this machine waits for the other one, which may have \
                 taken over since; to serve without it, send the signal USR1"
            }
            Some(SurveyResult::Incomplete { .. }) => "the primary has not finished its first copy in the store",
            Some(SurveyResult::Emptied) => {
                "the store is empty or damaged; check --pair, mount it, or start the machine that has the data and see \
                 its output; if its disk is lost too, start it empty and without --require-data, and this machine sets \
                 its mirror aside"
            }
            Some(SurveyResult::Newer) => NEWER,
            Some(SurveyResult::Behind { .. }) if !self.mirror.is_readable() => NEWER,
            Some(SurveyResult::Behind { .. }) if self.is_store_away(now) => "the standby can't reach the store",
            Some(SurveyResult::Behind { .. }) if let Some(reason) = self.why_it_declines(now) => reason,
            Some(SurveyResult::Behind { .. }) if self.rounds.failure().is_some() => {
                "the standby can't copy from the store"
            }
            Some(SurveyResult::Behind { .. }) if self.side.awaits_takeover() => "the other machine is taking over",
            Some(SurveyResult::Behind { .. })
                if !self.mirror.has_update() || self.mirror.is_store_remade(self.upload_progress()) =>
            {
                STILL_COPYING
            }
            Some(SurveyResult::Behind { .. }) if !self.fitness.has_results() => {
                "the standby checks its disk and the store"
            }
            Some(SurveyResult::Behind { .. }) => return None,
        })
    }

    fn is_store_away(&self, now: Instant) -> bool {
        self.polls.hangs(now) || self.watch.has_poll_failed()
    }

    fn obstacle(&self, now: Instant) -> String {
        match (self.own_obstacle(now), self.link.partner(now)) {
            (Some(obstacle), _) => obstacle.into(),
            (None, Some(primary)) => primary.obstacle.clone(),
            // The store is enough for a takeover, and an upgrade must go on to the primary.
            (None, None) if self.link.has_other_version(now) => String::new(),
            (None, None) if self.link.last().is_none() && now.ms_since(self.found_primary) < CONNECTING_MS => {
                "the standby is connecting to the primary".into()
            }
            (None, None) => {
                "the standby does not hear the primary; if that runs and has no other standby, check --pair-listen"
                    .into()
            }
        }
    }

    pub(super) fn status(&self, cx: &Context) -> PairStatus {
        self.link.status(cx.now(), false, self.obstacle(cx.now()))
    }

    /// For the metrics: for how long the primary has not written. `None`: the store can't be read, or is of no use.
    pub(crate) fn silent_ms(&self) -> Option<u64> {
        let has_store = self.side.is_behind() && self.watch.last_write().is_some();
        has_store.then(|| self.watch.silent_ms())
    }

    /// Prints the obstacle if it has changed. A start that is about to serve prints nothing.
    fn report(&mut self, cx: &Context) {
        let now = cx.now();
        if matches!(self.side.situation(), None | Some(SurveyResult::Unused)) && !self.lacks_store(now) {
            return;
        }
        if self.reported.is_none() {
            let store = self.configured.store.as_ref().expect("a pair has a store").name.clone();
            cx.report("STANDBY", [("store", FieldValue::Text(store))]);
        }
        let mut obstacle = self.obstacle(now);
        let failure = self.rounds.failure().or(self.fitness.error().map(|error| &error.detail));
        obstacle.extend(failure.map(|failure| format!(": {failure}")));
        if self.reported.as_ref() != Some(&obstacle) {
            self.link.report(cx, &obstacle);
            self.reported = Some(obstacle);
        }
    }

    /// Answers Kafka's Metadata on a standby: the primary leads every partition. The response must be right about a
    /// topic that the primary has just created or deleted, so the request waits for one answer of the primary. If none
    /// comes, the response lists the known topics, because some clients exit at an error.
    pub(crate) fn describe_cluster(
        &mut self,
        cx: &Context,
        op: &Operation,
        names: Option<&[Arc<str>]>,
    ) -> HandlerResult {
        let now = cx.now();
        let may_wait = self.ending.decision().is_none() && op.deadline.is_none_or(|deadline| now < deadline);
        let wait = |ms: u64| {
            let deadline = op.deadline.or(Some(now.after_ms(ms)));
            Ok(HandlerOutcome::Wait(Wait { causes: Vec::from([WakeCondition::Topics]), deadline, request: None }))
        };
        if !self.topics.is_confirmed_for(op, names) && may_wait && !self.is_in_doubt(now) {
            if op.deadline.is_none() {
                self.speak(now);
            }
            return wait(CONFIRM_MS);
        }
        match self.topics.describe(cx, op, &self.link, names) {
            Some(cluster) => Ok(HandlerOutcome::Done(Reply::Cluster(Box::new(cluster)))),
            None if may_wait => wait(FIND_PRIMARY_MS),
            None => Err(primary_unheard()),
        }
    }
}

const NEWER: &str = "the data needs a feature that the standby's version lacks; upgrade the standby";
