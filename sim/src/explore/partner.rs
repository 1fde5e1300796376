//! The machine of a pair that the clients don't use. It runs beside the world's machine, and never lags behind it.

use super::state::{Flow, MILLIS, Partner, World, fail};
use crate::disk::{EffectKind, Replay};
use crate::machine::{Ended, Machine, SimLink};
use crate::trace::Lane;
use plimsoll_core::effect::{ConnectionId, HaltKind};

impl Partner {
    pub(super) fn new(machine: Machine, wire: SimLink) -> Partner {
        Partner { machine, wire, changes_until_crash: None, is_down: false, alone_up_to: ConnectionId(u64::MAX) }
    }

    /// When the world has to stop idling for it.
    pub(super) fn next_turn_ns(&self, now_ns: u64) -> u64 {
        let is_busy = !self.has_begun_to_serve() && !self.machine.runnable().is_empty();
        let wake_ns = self.machine.next_wake().filter(|_| !self.has_begun_to_serve());
        if is_busy { now_ns + MILLIS } else { wake_ns.map_or(u64::MAX, |wake_ns| wake_ns.max(now_ns + 1)) }
    }

    /// From then on it waits, so that the world sees its whole start.
    pub(super) fn has_begun_to_serve(&self) -> bool {
        self.machine.chosen.is_some()
    }
}

impl World {
    pub(super) fn partner_keeps_up(&mut self) -> Flow {
        let Some(mut partner) = self.partner.take() else { return Ok(()) };
        let kept_up = self.run_partner(&mut partner);
        self.partner = Some(partner);
        kept_up
    }

    fn run_partner(&mut self, partner: &mut Partner) -> Flow {
        if self.machine.pair_status().is_none_or(|status| !status.is_linked) {
            partner.alone_up_to = self.machine.last_connection();
        }
        while !partner.has_begun_to_serve() {
            partner.wire.carry(&mut self.machine, &mut partner.machine);
            for report in std::mem::take(&mut partner.machine.reports) {
                self.trace.add_step(self.now_ns(), Lane::Broker, format_args!("the partner: {report}"));
            }
            if !partner.machine.is_running() && !partner.is_down {
                self.restart_partner(partner)?;
            }
            let (now_ns, own_ns) = (self.now_ns(), partner.machine.now.monotonic_ns);
            if own_ns >= now_ns || partner.has_begun_to_serve() {
                break;
            }
            let Some(effect) = partner.machine.runnable().into_iter().min_by_key(|(_, id)| *id) else {
                let wake_ns = partner.machine.next_wake().map_or(now_ns, |wake_ns| wake_ns.clamp(own_ns + 1, now_ns));
                partner.machine.wait(wake_ns - own_ns);
                continue;
            };
            let reads = [EffectKind::List, EffectKind::Open, EffectKind::Read, EffectKind::Close];
            let is_change = partner.machine.kind_of(effect).is_some_and(|kind| !reads.contains(&kind));
            partner.machine.execute(effect);
            if let Some(left) = partner.changes_until_crash.filter(|_| is_change && partner.machine.first().is_none()) {
                partner.changes_until_crash = left.checked_sub(1);
                if left == 0 {
                    self.crash_partner(&mut partner.machine);
                }
            }
        }
        Ok(())
    }

    pub(super) fn crash_partner(&mut self, machine: &mut Machine) {
        let when = format!("{}, the partner", self.dice.scope);
        self.add_step(format_args!("THE PARTNER LOSES POWER"));
        self.history.count("crashes of a standby");
        machine.lose_power(&mut self.dice.loss(&when));
    }

    /// Only a fence and a switch-over end a process of the partner.
    fn restart_partner(&mut self, partner: &mut Partner) -> Flow {
        let machine = &mut partner.machine;
        let ended = machine.ended.take();
        if !matches!(ended, None | Some(Ended::Stopped)) && machine.halt != Some(HaltKind::Superseded) {
            return fail("P19", format!("the other machine of the pair does not go on: {ended:?}"));
        }
        machine.kill(&mut Replay::default());
        machine.start();
        Ok(())
    }
}
