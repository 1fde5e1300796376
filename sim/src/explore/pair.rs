//! For a while the machine has a standby, and the two take turns without an operator (P19).

use super::state::{Flow, MILLIS, Partner, World, fail};
use crate::check::set_aside::AnsweredMessages;
use crate::clients::LINE;
use crate::driver::advance_to;
use crate::feature::{Feature, Hazard};
use crate::history::call::{Call, LogOp, Operation, Outcome, TopicOp};
use crate::machine::{Condition, Ended, Machine, PairState, SimLink, Stall};
use plimsoll_core::api::Level;
use plimsoll_core::effect::{CopyId, HaltKind};

/// How long a takeover may take: after an order, after a failure that the link shows, and at worst.
const ORDERED_MS: u64 = 2_000;
const QUICK_MS: u64 = 10_000;
const SLOW_MS: u64 = 120_000;
/// Longer than every wait of a standby.
const OUTAGE_MS: u64 = 100_000;
/// Longer than the pause between two updates of the standby's mirror, and than a row of takeovers lasts.
const SETTLED_MS: u64 = 65_000;

type Round = fn(&mut World) -> Flow;

const ROUNDS: [(&str, u32, Round); 12] = [
    ("a switch-over", 4, World::switch_over),
    ("a stop", 2, World::hand_over_at_stop),
    ("the primary is lost", 5, World::primary_is_lost),
    ("the primary is cut off", 4, World::primary_is_cut_off),
    ("the primary loses the store", 2, World::primary_loses_store),
    ("the primary freezes", 2, World::primary_freezes),
    ("its disk hangs", 2, World::primary_disk_hangs),
    ("the primary restarts", 3, World::primary_restarts),
    ("the link is cut", 1, World::link_is_cut),
    ("the store fails for both", 2, World::store_fails_for_both),
    ("the standby restarts", 1, World::standby_restarts),
    ("the primary restarts while the store fails", 2, World::primary_restarts_without_store),
];

impl World {
    pub(super) fn live_as_pair(&mut self) -> Flow {
        let scope = self.dice.scope.clone();
        self.recover_fully()?;
        self.wait(self.replacement_ms())?;
        let was_calm = std::mem::replace(&mut self.is_calm, true);
        self.history.count("pairs");
        let is_direct = self.dice.percent_aside("direct replication", 75);
        self.restart_with(Some(PairState::new()), is_direct)?;
        let mut machine = self.new_machine();
        machine.pair = Some(PairState::new());
        self.partner = Some(Partner::new(machine, SimLink::default()));
        self.partner_may_crash();
        self.pair_becomes_ready()?;
        let mut quick_rounds = 0;
        for number in 1..=self.dice.pick("rounds", &[1, 2, 2, 4]) {
            self.dice.scope = format!("{scope}, round {number}");
            self.clients_act_meanwhile(&[5, 0, 20])?;
            // After more takeovers in a row the standby waits longer.
            quick_rounds += 1;
            if quick_rounds > 2 || self.dice.percent("a quiet minute", 30) {
                self.wait(SETTLED_MS)?;
                quick_rounds = 1;
            }
            self.pair_becomes_ready()?;
            self.dice.scope = format!("{scope}, round {number}, then");
            self.clients_act_meanwhile(&[5, 0, 20])?;
            // With little memory they can outrun the store.
            if !self.are_copies_complete() {
                self.pair_becomes_ready()?;
            }
            let name = self.dice.weighted("what happens", &ROUNDS.map(|(name, weight, _)| (name, weight)));
            self.add_step(format_args!("round {number}: {name}"));
            let (_, _, round) = ROUNDS.iter().find(|(other, ..)| *other == name).expect("it is one of them");
            let crashes = self.history.census.get("crashes of a standby").copied();
            round(self)?;
            self.pair_becomes_ready()?;
            // A takeover that was interrupted counts too, and a row of three lasts twice as long.
            if self.history.census.get("crashes of a standby").copied() != crashes {
                self.wait(2 * SETTLED_MS)?;
                quick_rounds = 0;
            }
        }
        self.dice.scope = scope;
        self.partner = None;
        self.restart_with(None, false)?;
        self.is_calm = was_calm;
        Ok(())
    }

    fn restart_with(&mut self, pair: Option<PairState>, is_direct: bool) -> Flow {
        self.stop()?;
        (self.history.is_direct, self.machine.config.replicates_directly) = (is_direct, is_direct);
        self.history.is_in_pair = pair.is_some();
        self.machine.pair = pair;
        self.serve()
    }

    fn partner(&mut self) -> &mut Partner {
        self.partner.as_mut().expect("the world has a pair")
    }

    fn has_successor(&self) -> bool {
        self.partner.as_ref().is_some_and(Partner::has_begun_to_serve)
    }

    /// Returns whether it may.
    fn partner_may_crash(&mut self) -> bool {
        let crashes = self.dice.percent("the partner loses power", 30);
        let changes = crashes.then(|| self.dice.pick("within so many changes", &[30, 8, 100, 400]));
        self.partner().changes_until_crash = changes.map(|changes| self.dice.below("after", changes) as u32);
        crashes
    }

    /// All faults end, and then a takeover becomes possible again (P22).
    fn pair_becomes_ready(&mut self) -> Flow {
        self.mend_pair();
        let is_ready = |machine: &Machine| machine.pair_status().is_some_and(|status| status.obstacle.is_empty());
        let are_ready = |world: &World| {
            let standby = &world.partner.as_ref().expect("the world has a pair").machine;
            world.are_copies_complete() && is_ready(&world.machine) && is_ready(standby) && standby.first().is_none()
        };
        self.run_until(SLOW_MS, |world| are_ready(world) || world.has_successor())?;
        self.has_kept_place("nothing has failed")?;
        if !are_ready(self) {
            let (primary, standby) = (self.machine.pair_status(), self.partner().machine.pair_status());
            return fail("P22", format!("the pair does not become ready: {primary:?}, and {standby:?}"));
        }
        self.partner().changes_until_crash = None;
        Ok(())
    }

    fn mend_pair(&mut self) {
        self.mend_copies();
        self.store.borrow_mut().is_read_only = false;
        let partner = self.partner();
        (partner.wire.is_cut, partner.is_down) = (false, false);
        for place in partner.machine.places() {
            partner.machine.set_condition(place, Condition::Works);
            partner.machine.stall(place, None);
        }
    }

    fn has_kept_place(&mut self, although: &str) -> Flow {
        self.history.excuses.check("P19");
        if self.has_successor() || !self.is_serving() {
            return fail("P19", format!("{although}, and the primary loses its place: {:?}", self.machine.ended));
        }
        Ok(())
    }

    // ---- the primary hands over ----

    fn switch_over(&mut self) -> Flow {
        let operator = self.machine.connect();
        self.history.process.is_stopping = true;
        let reply = self.command(operator, "SWITCHOVER")?;
        if !reply.starts_with("SWITCHING ") {
            return fail("P22", format!("the pair is ready, and a switch-over is answered {reply:?}"));
        }
        self.finish_handover(true)
    }

    fn hand_over_at_stop(&mut self) -> Flow {
        self.history.process.is_stopping = true;
        self.machine.stop();
        self.finish_handover(false)
    }

    fn finish_handover(&mut self, returns_at_once: bool) -> Flow {
        self.strike(Hazard::Stop, format_args!("the primary hands over"));
        self.history.count("switch-overs");
        let is_disturbed = self.partner_may_crash();
        self.observe()?;
        // The store stays behind for as long as the standby would need to claim it.
        self.machine.set_condition(self.machine.store_id(), Condition::Hangs);
        self.wait(10)?;
        self.machine.set_condition(self.machine.store_id(), Condition::Works);
        self.expect("the primary stops", |world| !world.machine.is_running())?;
        if self.machine.ended != Some(Ended::Stopped) {
            return fail("P19", format!("a switch-over ends with {:?}", self.machine.ended));
        }
        self.clear_away_process();
        self.history.replicated_before = self.history.tick();
        if returns_at_once {
            self.judge_end()?;
            self.start(false)?;
        }
        self.machines_change_places(if is_disturbed { SLOW_MS } else { ORDERED_MS }, returns_at_once && is_disturbed)
    }

    // ---- the primary fails ----

    fn primary_is_lost(&mut self) -> Flow {
        let has_outage = self.history.is_direct && self.dice.percent_aside("after an outage of the store", 40);
        if has_outage {
            self.serve_without_store()?;
        }
        self.make_last_change()?;
        let hazard = self.dice.pick("how", &[Hazard::PowerLoss, Hazard::Kill]);
        self.partner().wire.is_cut = hazard == Hazard::PowerLoss;
        self.crash(hazard);
        if self.has_relay_record() {
            self.history.count("takeovers with a relay log");
        }
        self.standby_takes_over(if has_outage { SLOW_MS } else { QUICK_MS })
    }

    /// An administrative change that is answered as done has to survive the takeover that follows at once (P19).
    fn make_last_change(&mut self) -> Flow {
        let change = self.dice.pick("the last change", &["none", "a setting", "a purge", "a deletion"]);
        let is_settled = |log: &usize| self.history.topic_of(*log).unfinished.is_none();
        let Some(log) = self.addressable_logs().into_iter().find(is_settled) else { return Ok(()) };
        let (topic, end) = (self.history.logs[log].topic, self.history.logs[log].durable_end(u64::MAX));
        let call = match change {
            "none" => return Ok(()),
            "a setting" => {
                Operation::Topic(topic, TopicOp::Alter { value: 100_000 + self.history.tick() as i64 }).into()
            }
            "a purge" => Call::on_log(log, LogOp::Purge { before: end }),
            _ => Operation::Topic(topic, TopicOp::Delete).into(),
        };
        // Another request could be answered after the change was made, and so need not be in the store.
        let is_alone = self.history.open.is_empty();
        if matches!(self.ask(LINE, call)?, Outcome::Done { .. }) && is_alone {
            self.history.count("changes just before a takeover");
            self.history.replicated_before = self.history.tick();
        }
        Ok(())
    }

    fn primary_is_cut_off(&mut self) -> Flow {
        self.partner().wire.is_cut = true;
        let serves_alone = self.dice.percent_aside("it serves alone", 40);
        // Then the first message that the successor lacks was answered.
        if serves_alone && self.dice.percent_aside("nobody publishes before", 50) {
            self.lose_store();
        } else {
            self.serve_without_store()?;
        }
        if serves_alone {
            self.serve_alone()?;
        }
        self.standby_takes_over(QUICK_MS)
    }

    fn primary_loses_store(&mut self) -> Flow {
        self.serve_without_store()?;
        self.standby_takes_over(SLOW_MS)
    }

    fn serve_without_store(&mut self) -> Flow {
        self.lose_store();
        self.publish_durably()?;
        self.clients_act_in_scope("alone")
    }

    fn lose_store(&mut self) {
        let condition = self.dice.pick("the store", &[Condition::Hangs, Condition::Fails]);
        self.machine.set_condition(self.machine.store_id(), condition);
        (self.process.is_hindered, self.history.process.has_missed_store) = (true, true);
        self.strike(Hazard::BrokenCopy, format_args!("the primary does not reach the store"));
    }

    fn clients_act_in_scope(&mut self, name: &str) -> Flow {
        let scope = format!("{}, {name}", self.dice.scope);
        let scope = std::mem::replace(&mut self.dice.scope, scope);
        self.clients_act_meanwhile(&[5, 0, 12])?;
        self.dice.scope = scope;
        Ok(())
    }

    pub(super) fn publish_durably(&mut self) -> Flow {
        for log in self.addressable_logs() {
            let call = self.plain_publish(log, Level::Durable);
            self.send(LINE, call)?;
        }
        self.until_quiet(None)
    }

    fn primary_freezes(&mut self) -> Flow {
        let has_worker = self.dice.percent_aside("a worker stays connected", 70);
        let worker = if has_worker { self.connect_worker_with_ready_job()? } else { None };
        self.strike(Hazard::BrokenCopy, format_args!("the primary freezes"));
        self.disconnect_all();
        self.partner().wire.cut_and_hold_next_message();
        let end_ns = self.now_ns() + QUICK_MS * MILLIS;
        while !self.has_successor() && self.now_ns() < end_ns {
            let next_ns = self.now_ns() + 10 * MILLIS;
            advance_to(&mut self.machine.now, next_ns);
            self.partner_keeps_up()?;
        }
        if let Some(worker) = worker.filter(|_| self.has_successor()) {
            self.woken_primary_delivers_no_job(worker)?;
        }
        self.machines_change_places(0, false)
    }

    fn primary_disk_hangs(&mut self) -> Flow {
        let (primary, stall) = (self.primary(), self.dice.pick("for", &[Stall::Forces, Stall::Changes]));
        self.machine.stall(primary, Some(stall));
        self.process.is_hindered = true;
        self.strike(Hazard::BrokenCopy, format_args!("the primary's disk hangs"));
        self.publish_durably()?;
        self.wait(100)?;
        if !self.machine.has_stalled_effect(primary) {
            return Ok(());
        }
        self.disconnect_all();
        self.standby_takes_over(QUICK_MS)
    }

    fn standby_takes_over(&mut self, within_ms: u64) -> Flow {
        let is_disturbed = self.partner_may_crash();
        // Each crash makes the standby wait as one that never heard the primary.
        self.machines_change_places(if is_disturbed { 2 * SLOW_MS } else { within_ms }, false)
    }

    // ---- the primary keeps its place ----

    fn primary_restarts(&mut self) -> Flow {
        let hazard = self.dice.pick("how", &[Hazard::Kill, Hazard::PowerLoss]);
        self.crash(hazard);
        // The later ones race with the takeover.
        let after_ms = self.dice.pick("after ms", &[0, 1_500, 4_000, 4_250, 4_500, 4_750, 5_000, 5_250]);
        let end_ns = self.now_ns() + after_ms * MILLIS;
        while self.now_ns() < end_ns && !self.has_successor() {
            self.idle_until(end_ns)?;
        }
        if !self.has_successor() {
            self.start(false)?;
        }
        // With a relay log, it leaves the place to its standby.
        if after_ms > 2_000 || self.history.is_direct {
            return self.machines_change_places(SLOW_MS, true);
        }
        self.keeps_place_for(QUICK_MS, "the primary restarts at once")
    }

    fn link_is_cut(&mut self) -> Flow {
        self.partner().wire.is_cut = true;
        self.keeps_place_for(OUTAGE_MS, "only the link is cut")
    }

    fn store_fails_for_both(&mut self) -> Flow {
        if self.dice.percent("only for changes", 40) {
            self.store.borrow_mut().is_read_only = true;
            self.process.is_hindered = true;
        } else {
            let standby = &mut self.partner().machine;
            standby.set_condition(standby.store_id(), Condition::Fails);
            self.partner().wire.is_cut = self.dice.percent("the link too", 50);
            self.serve_without_store()?;
        }
        self.keeps_place_for(OUTAGE_MS, "the store fails for both")
    }

    /// It can't know any more what the store lacks.
    fn primary_restarts_without_store(&mut self) -> Flow {
        let standby = &mut self.partner().machine;
        standby.set_condition(standby.store_id(), Condition::Fails);
        let has_transactions = self.plan.features.contains(&Feature::KafkaTransactions);
        let transaction = if has_transactions { self.open_new_transaction()? } else { None };
        self.machine.set_condition(self.machine.store_id(), Condition::Hangs);
        transaction.into_iter().try_for_each(|number| self.send_commit(number))?;
        self.serve_without_store()?;
        self.crash(Hazard::Kill);
        self.copies.away = Some(self.machine.store_id());
        self.serve()?;
        self.history.process.has_missed_store = true;
        transaction.into_iter().try_for_each(|number| self.ask_for_records(number))?;
        self.clients_act_in_scope("restarted")?;
        self.keeps_place_for(QUICK_MS, "the store fails for both")
    }

    fn standby_restarts(&mut self) -> Flow {
        let mut partner = self.partner.take().expect("the world has a pair");
        self.crash_partner(&mut partner.machine);
        self.partner = Some(partner);
        self.partner_may_crash();
        Ok(())
    }

    fn keeps_place_for(&mut self, ms: u64, although: &str) -> Flow {
        self.run_until(ms, World::has_successor)?;
        self.history.count("primaries that kept their place");
        self.has_kept_place(although)
    }

    // ---- the change ----

    /// Waits for the standby, and moves the clients to it. `may_stay`: or until the old primary is back in its place.
    fn machines_change_places(&mut self, within_ms: u64, may_stay: bool) -> Flow {
        let end_ns = self.now_ns() + within_ms * MILLIS;
        self.process.is_hindered |= may_stay;
        let stays = |world: &World| {
            let standby = world.partner.as_ref().and_then(|partner| partner.machine.pair_status());
            may_stay
                && world.is_serving()
                && world.are_copies_complete()
                && standby.is_some_and(|it| it.obstacle.is_empty())
        };
        while !self.has_successor() {
            if stays(self) {
                return Ok(());
            }
            if self.now_ns() >= end_ns {
                let standby = self.partner().machine.pair_status();
                return fail("P22", format!("the standby does not take over in time: {standby:?}"));
            }
            if self.machine.is_running() {
                self.run_until(100, World::has_successor)?;
            } else if may_stay && self.machine.halt == Some(HaltKind::Superseded) {
                self.clear_away_process();
                self.start(false)?;
            } else {
                self.disconnect_all();
                self.idle_until(end_ns)?;
            }
        }
        self.move_to_partner()
    }

    fn move_to_partner(&mut self) -> Flow {
        self.strike(Hazard::LostDisk, format_args!("the other machine has taken over"));
        self.history.count("takeovers in a pair");
        self.history.count("starts");
        self.disconnect_all();
        let answered = AnsweredMessages::in_history(&self.history, self.machine.last_served());
        self.expected = Some(self.replicated_survives("P19"));
        let Partner { mut machine, wire, .. } = self.partner.take().expect("the world has a pair");
        advance_to(&mut machine.now, self.now_ns());
        let old = self.move_to(machine);
        let is_down = !old.is_running();
        self.partner = Some(Partner { is_down, ..Partner::new(old, wire) });
        self.serve()?;
        let new = self.disk().clone();
        self.dice.scope = format!("{}, the return", self.dice.scope);
        self.clients_act_meanwhile(&[0, 5, 20])?;
        self.partner_may_crash();
        self.pair_becomes_ready()?;
        let returned = &self.partner.as_ref().expect("it is back").machine;
        self.history.excuses.check("P19");
        let count = answered.are_kept(returned.last_served(), &new, returned.disk(CopyId(0)))?;
        *self.history.census.entry("messages set aside").or_default() += count;
        Ok(())
    }
}
