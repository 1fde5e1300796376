//! The process: it is told events and emits effects, is killed or stops, and starts again.

use super::coverage::{EffectFate, Phase};
use super::effects::{Pending, short};
use super::plan::Trouble;
use super::{Flow, MILLIS, Part, SECONDS, Todo, Verdict, World};
use crate::disk::EffectKind;
use crate::driver::panics;
use crate::model::End;
use crate::mutant::Tampering;
use crate::notice::Notice;
use crate::tape::{Concern, Loss, Rate};
use crate::trace::{Kind, Lane};
use plimsoll_core::effect::EffectId;
use plimsoll_core::engine::broker::Broker;
use plimsoll_core::engine::config::Config;
use plimsoll_core::engine::effect::{Effect, FileId, Outcome, ReplyPart};
use plimsoll_core::engine::event::Event;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The process that runs, and what ends with it.
#[derive(Default)]
pub(super) struct Process {
    /// `None`: no process runs.
    pub(super) broker: Option<Broker>,
    /// Effects that the disk has not carried out.
    pub(super) pending: BTreeMap<EffectId, Pending>,
    /// The paths of the open files.
    pub(super) files: BTreeMap<FileId, String>,
    /// A client that has not signed in has tried everything.
    pub(super) has_met_stranger: bool,
    /// The broker has halted, and the process will end.
    pub(super) halting: bool,
    /// Directories of logs in which a roll has begun.
    pub(super) rolling: BTreeSet<String>,
    /// Directories of logs whose start is being moved.
    pub(super) retaining: BTreeSet<String>,
    /// Directories of logs in which a packed segment has taken the old name, and the directory is not forced yet.
    pub(super) packing: BTreeSet<String>,
    /// By directory of a topic: up to where its groups had consumed everything before one of them was moved back, and when that was.
    pub(super) gone_back: BTreeMap<String, (u64, u64)>,
    /// How many bytes of files this process has removed.
    pub(super) removed_bytes: u64,
}

impl World {
    /// Tells the broker an event, and carries out the effects that it emits.
    pub(super) fn tell(&mut self, event: Event) -> Flow {
        let now = self.now();
        self.wall_max_ms = self.wall_max_ms.max(now.wall_ms);
        self.checker.wall_time_is(now.wall_ms);
        let Some(broker) = &mut self.process.broker else { return Ok(()) };
        let mut emitted: Vec<(EffectId, Effect)> = Vec::new();
        panics::catch(|| broker.handle(now, event, &mut emitted))
            .map_err(|words| Verdict::Panicked(format!("the core {words}")))?;
        if emitted.iter().any(|(_, effect)| matches!(effect, Effect::Halt(_))) {
            self.checker.is_halting();
        }
        for (id, effect, tampering) in self.mutation.mutate(emitted, &self.process.files) {
            if tampering != Tampering::None {
                let result = Ok(Outcome::Done);
                self.in_this_life(self.now_ns, Todo::Complete { id, effect: effect.clone(), result });
            }
            if tampering != Tampering::Lost {
                self.carry_out(id, effect)?;
            }
        }
        self.replies_are_within_the_budget()
    }

    fn carry_out(&mut self, id: EffectId, effect: Effect) -> Flow {
        if let Some(kind) = EffectKind::for_effect(&effect) {
            self.note_intent(&effect);
            self.submit(id, kind, effect);
            return Ok(());
        }
        match effect {
            Effect::Reply { connection, part } => {
                let (bytes, in_memory) = match part {
                    ReplyPart::Bytes(bytes) => (bytes, true),
                    ReplyPart::FileRange { file, position, length } => {
                        (self.disk.read_range(file, position, length).unwrap_or_default(), false)
                    }
                };
                self.reply(connection, bytes, in_memory)
            }
            Effect::SetReading { connection, on } => {
                if let Some(conn) = self.conns.get_mut(&connection) {
                    conn.reading = on;
                    self.in_this_life(self.now_ns, Todo::Arrive(connection));
                }
                Ok(())
            }
            Effect::Disconnect { connection, now } => {
                if let Some(conn) = self.conns.get_mut(&connection) {
                    conn.closing = true;
                    let wait = if now || conn.unsent == 0 { 0 } else { MILLIS };
                    if now {
                        conn.unsent = 0;
                    }
                    self.in_this_life(self.now_ns + wait, Todo::Gone(connection));
                }
                Ok(())
            }
            Effect::Report(report) => {
                self.trace.note(self.now_ns, Lane::Broker, format_args!("{report}"));
                let notice = Notice::of(&report);
                if notice.is_refusal() || notice == Notice::Ready {
                    self.chain_ends(notice.is_refusal())?;
                }
                if notice == Notice::Ready {
                    self.limit_the_disk();
                }
                Ok(self.checker.reported(&report, &self.disk)?)
            }
            Effect::Halt(halt) => {
                self.trace.note(self.now_ns, Lane::Broker, format_args!("halts: {}", halt.reason));
                self.trace.mark_as(Kind::Failure);
                self.process.halting = true;
                self.in_this_life(self.now_ns + 2 * MILLIS, Todo::Exit { stopped: false });
                if !self.checker.is_ready() && !self.checker.is_stopping() && !self.checker.has_failure() {
                    self.chain_ends(true)?;
                }
                self.start_had_room(&halt)?;
                Ok(self.checker.halted(&halt)?)
            }
            Effect::Stopped => {
                self.in_this_life(self.now_ns + 2 * MILLIS, Todo::Exit { stopped: true });
                Ok(())
            }
            other => unreachable!("the disk carries out {other:?}"),
        }
    }

    /// Decides whether the process is killed here, or the power fails.
    pub(super) fn maybe_crash(&mut self, when: fmt::Arguments<'_>, kind: EffectKind) -> Flow {
        let answers = [None, Some(EffectFate::PowerLost), Some(EffectFate::ProcessKilled)];
        let words = |picked: usize| answers[picked].map_or("nothing", EffectFate::as_str).to_owned();
        let both = self.rates.kill.times + self.rates.power.times;
        self.died = when.to_string();
        let picked = if both == 0 {
            self.d.rarely(Concern::Crashes, Rate::NEVER, 3, when, &words)
        } else {
            let per_100_000 = |rate: Rate| {
                let rate = if self.phase == Phase::Packing { rate.at_a_rare_place() } else { rate };
                100_000 * rate.times / rate.of
            };
            let (kill, power) = (per_100_000(self.rates.kill), per_100_000(self.rates.power));
            self.d.weighted(Concern::Crashes, &[100_000 - kill - power, power, kill], when, &words)
        };
        // No process runs here only if somebody has edited the tape.
        let Some(fate) = answers[picked].filter(|_| self.process.broker.is_some()) else { return Ok(()) };
        *self.stats.coverage.entry((kind, fate, self.phase)).or_insert(0) += 1;
        if fate == EffectFate::PowerLost { self.power_loss() } else { self.kill(false) }
    }

    /// The power fails while a process runs.
    pub(super) fn power_loss(&mut self) -> Flow {
        self.fired.insert(Trouble::PowerLoss);
        self.stats.power_losses += 1;
        self.trace.note(self.now_ns, Lane::World, format_args!("POWER LOST"));
        self.trace.mark_as(Kind::Crash);
        self.checker.dead_letters_are_durable(&self.disk)?;
        self.end_process(End::PowerLost);
        self.crash_disk();
        self.trace.bytes(&self.disk.hash().to_be_bytes());
        Ok(())
    }

    fn kill(&mut self, by_itself: bool) -> Flow {
        let words = if by_itself { "the process ends by itself" } else { "PROCESS KILLED" };
        self.trace.note(self.now_ns, Lane::World, format_args!("{words}"));
        if !by_itself {
            self.trace.mark_as(Kind::Crash);
            self.fired.insert(Trouble::Kill);
            self.stats.kills += 1;
        }
        self.checker.dead_letters_are_durable(&self.disk)?;
        self.end_process(End::Killed { after_failure: false });
        self.disk.kill(&mut Loss { decider: &mut self.d, when: &self.died });
        Ok(())
    }

    /// The disk loses what no force covers. The report shows what became of each file.
    fn crash_disk(&mut self) {
        let before = if self.trace.lines.is_some() { self.disk.tree() } else { BTreeMap::new() };
        let data_bytes = self.data_bytes();
        self.disk.crash(&mut Loss { decider: &mut self.d, when: &self.died });
        self.settle_space(data_bytes);
        self.show_survivors(&before);
    }

    fn show_survivors(&mut self, before: &BTreeMap<String, Option<Vec<u8>>>) {
        if self.trace.lines.is_none() {
            return;
        }
        let after = self.disk.tree();
        let mut same = 0;
        let mut show = |kind, text: fmt::Arguments<'_>| self.trace.tell(self.now_ns, Lane::Disk, kind, text);
        for (path, was) in before {
            let name = short(path);
            match (was, after.get(path)) {
                (_, None) => show(Kind::Lost, format_args!("lost: {name}")),
                (Some(was), Some(Some(is))) if was != is => {
                    let differ = was.iter().zip(is).filter(|(was, is)| was != is).count();
                    let (was, is) = (was.len(), is.len());
                    show(Kind::Lost, format_args!("{name}: {is} of {was} bytes are left, {differ} of them changed"));
                }
                _ => same += 1,
            }
        }
        for path in after.keys().filter(|path| !before.contains_key(*path)) {
            show(Kind::Kept, format_args!("back again: {}", short(path)));
        }
        show(Kind::Kept, format_args!("unchanged: {same} files and directories"));
    }

    /// The process ends by itself, after a halt or a clean stop.
    pub(super) fn exit(&mut self, stopped: bool) -> Flow {
        self.died = format!("end of process {}", self.life);
        if !stopped {
            if self.checker.damaged {
                self.refused()?;
            }
            return self.kill(true);
        }
        self.trace.note(self.now_ns, Lane::World, format_args!("the process has stopped"));
        self.checker.dead_letters_are_durable(&self.disk)?;
        self.end_process(End::Stopped);
        self.disk.kill(&mut Loss { decider: &mut self.d, when: &self.died });
        Ok(())
    }

    fn end_process(&mut self, end: End) {
        self.interrupted = !self.checker.is_ready();
        self.stats.recoveries_interrupted += u64::from(self.interrupted);
        self.was_ready |= !self.interrupted;
        self.chain_is_interrupted(end == End::PowerLost);
        self.process = Process::default();
        self.checker.process_ended(end);
        let connections: Vec<_> = self.conns.keys().copied().collect();
        for connection in connections {
            self.cut(connection);
        }
        self.life += 1;
        let waits = [MILLIS, 40 * MILLIS, 4 * SECONDS];
        let died = self.died.clone();
        let wait = self.d.rarely(
            Concern::Schedule,
            self.rates.slow,
            waits.len(),
            format_args!("{died}, restart"),
            &|picked| format!("after {} ms", waits[picked] / MILLIS),
        );
        self.in_this_life(self.now_ns + waits[wait], Todo::Restart);
    }

    /// A new process starts.
    pub(super) fn restart(&mut self) -> Flow {
        if self.life == 0 {
            self.life = 1;
        } else {
            self.maybe_lose_power_between_processes();
        }
        self.stats.starts += 1;
        self.checker.logs_after_a_crash(&self.disk)?;
        self.before_start();
        self.trace.note(self.now_ns, Lane::World, format_args!("process {} starts", self.life));
        let mut entropy = [7; 16];
        entropy[..4].copy_from_slice(&self.life.to_be_bytes());
        let config = Config { entropy, ..self.plan.config.clone() };
        self.chain_begins_or_goes_on(&config);
        let broker = Broker::new(config)
            .map_err(|sentence| Verdict::Panicked(format!("the plan has no valid configuration: {sentence}")))?;
        self.process.broker = Some(broker);
        self.checker.process_began();
        if self.part != Part::Storm {
            self.at(self.now_ns + MILLIS, Todo::AuditTurn);
        }
        self.tell(Event::Start)
    }

    /// The operator removes the limit for memory. What was refused before must work from then on.
    pub(super) fn raise_memory(&mut self) -> Flow {
        if self.plan.config.memory_bytes == 0 {
            return Ok(());
        }
        self.plan.config.memory_bytes = 0;
        let config = Box::new(self.plan.config.clone());
        self.tell(Event::Reconfigure { config, changed_elsewhere: Vec::new(), kept_elsewhere: Vec::new() })
    }

    fn maybe_lose_power_between_processes(&mut self) {
        let rate = if self.rates.power.times > 0 { Rate::one_in(8) } else { Rate::NEVER };
        let question = format!("{}, before the restart", self.died);
        let answers = [(false, "power stays"), (true, "power lost")];
        if self.d.rarely_from(Concern::Crashes, rate, &answers, format_args!("{question}")).0 {
            self.trace.note(self.now_ns, Lane::World, format_args!("POWER LOST while no process runs"));
            self.trace.mark_as(Kind::Crash);
            self.stats.power_losses += 1;
            self.checker.process_ended(End::PowerLost);
            self.chain_is_interrupted(true);
            self.crash_disk();
        }
    }

    /// The operator asks the process to stop.
    pub(super) fn ask_to_stop(&mut self) -> Flow {
        if self.process.broker.is_none() || self.process.halting {
            return Ok(());
        }
        self.trace.note(self.now_ns, Lane::World, format_args!("the process is asked to stop"));
        self.checker.stop_asked();
        self.in_this_life(self.now_ns + 4 * SECONDS, Todo::StopLate);
        self.in_this_life(self.now_ns + 60 * SECONDS, Todo::StopOverdue);
        self.tell(Event::Stop)
    }
}
