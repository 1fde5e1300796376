//! By when, and at which level, somebody must serve. The times are those of docs/pair.md.

use super::case::{Fault, Moment, Place, Step};
use super::faults::{ActiveFault, SLOW_DISK_MS, SLOW_STORE_MS};
use super::load::Service;
use super::site::{STORE_DELAY_MS, Site};
use crate::promise::{Check, broken};

/// The silence before a takeover: from a primary that the standby has heard, and from one that it has not.
const HEARD_MS: u64 = 4_000;
const NEVER_HEARD_MS: u64 = 45_000;
/// A primary that has handed over waits so long for a standby that has fallen silent.
const NEVER_TAKEN_MS: u64 = 15_000;
/// From a primary that has lost only the store.
const WITHOUT_STORE_MS: u64 = 60_000;
/// The standby sees a silence only at its polls, which come every 5 s while the primary answers.
const POLLS_MS: u64 = 2_000;
const SLOW_POLLS_MS: u64 = 15_000;
/// With direct replication: the longest pause after a fault that the other way of replication makes up for.
const BYPASS_MS: u64 = 2_000;
/// The wait for a refusal if nothing replicates.
const ERROR_WAIT_MS: u64 = 20_000;
/// A takeover or a start takes at most so many requests to the store, and so many effects on the disk.
const REQUESTS: u64 = 80;
const EFFECTS: u64 = 2_000;

/// From `since_ms` on, no pause between answers is longer than `pause_ms`.
#[derive(Clone, Copy)]
pub(super) struct Expectation {
    since_ms: u64,
    pause_ms: u64,
}

impl Expectation {
    pub(super) fn after_fault(site: &Site, struck: &ActiveFault) -> Expectation {
        let case = struck.case;
        let has_lost_store = struck.machine.is_some() && matches!(case.fault, Fault::Refusal | Fault::LostRequest);
        let is_unheard = site.nodes.iter().any(|node| !node.is_serving && !node.has_heard);
        // The primary still serves at the moment of the fault, but has agreed to hand over.
        let hands_over_in_vain =
            case.moment == Moment::SwitchOver && case.place == Place::Standby && site.now_ms() == struck.at_ms;
        let silence_ms = match (has_lost_store, is_unheard || site.serving().is_none()) {
            (true, _) => WITHOUT_STORE_MS + SLOW_POLLS_MS,
            (_, true) => NEVER_HEARD_MS + POLLS_MS,
            _ if hands_over_in_vain => NEVER_TAKEN_MS + POLLS_MS,
            _ => HEARD_MS + POLLS_MS,
        };
        if case.is_direct && case.moment == Moment::Steady && site.now_ms() == struck.at_ms && is_bypassed(struck) {
            return Expectation { since_ms: site.now_ms(), pause_ms: BYPASS_MS };
        }
        let silence_ms = if struck.disables_store() { silence_ms + ERROR_WAIT_MS } else { silence_ms };
        let work_ms = match (case.fault, case.place) {
            (Fault::Overload, Place::Store) => REQUESTS * SLOW_STORE_MS,
            (Fault::Overload, Place::Standby) => REQUESTS * STORE_DELAY_MS + EFFECTS * SLOW_DISK_MS,
            _ => REQUESTS * STORE_DELAY_MS,
        };
        Expectation { since_ms: site.now_ms(), pause_ms: silence_ms + work_ms }
    }

    /// If the step has stopped the only machine that can serve, the time counts from its next start.
    pub(super) fn after_step(site: &Site, struck: &ActiveFault, stopped: Option<usize>) -> Expectation {
        let mut expectation = Expectation::after_fault(site, struck);
        // A primary that was struck during a switch-over can be the standby by now.
        let is_standby = struck.case.place == Place::Standby || struck.machine == Some(1 - site.last_served);
        if struck.case.step == Step::SwitchOver && is_standby {
            expectation.pause_ms = expectation.pause_ms.max(NEVER_TAKEN_MS + POLLS_MS + REQUESTS * STORE_DELAY_MS);
        }
        let Some(stopped) = stopped else { return expectation };
        let other = 1 - stopped;
        // Without the store, or with one that has lost something, only the machine that has served has everything.
        let is_store_lacking = struck.disables_store()
            || (struck.case.place == Place::Store && matches!(struck.case.fault, Fault::FlippedBit | Fault::OldImage));
        let starts = site.nodes.each_ref().map(|node| node.start_at_ms.unwrap_or(site.now_ms()));
        expectation.since_ms = match is_store_lacking || struck.disables(site, other) {
            true => starts[stopped],
            false if struck.disables(site, stopped) => starts[other],
            false => starts[stopped].min(starts[other]),
        };
        expectation
    }

    pub(super) fn deadline_ms(&self) -> u64 {
        self.since_ms + self.pause_ms
    }

    pub(super) fn check_until_now(&self, site: &Site, struck: &ActiveFault) -> Check {
        let (Expectation { since_ms, pause_ms }, service) = (*self, service_during(site, struck));
        let answers = site.load.answers.iter().filter(|(at_ms, given)| *at_ms > since_ms && *given >= service);
        let mut last_ms = since_ms;
        for at_ms in answers.map(|(at_ms, _)| *at_ms).chain([site.now_ms()]) {
            if at_ms > last_ms + pause_ms {
                let what = format!("nobody serves at the level {service:?} from {last_ms} to {at_ms} ms");
                return broken("P22", format!("{what}, and {pause_ms} ms are allowed: {}", site.describe()));
            }
            last_ms = at_ms;
        }
        Ok(())
    }
}

/// Whether the fault leaves the primary working, and either its standby or the store.
fn is_bypassed(struck: &ActiveFault) -> bool {
    match struck.case.place {
        Place::Primary => false,
        Place::Standby | Place::Link => true,
        Place::Store => struck.case.fault != Fault::OldImage,
    }
}

fn service_during(site: &Site, struck: &ActiveFault) -> Service {
    /// From the last look of a takeover at its disk until the broker is ready.
    const START_MS: u64 = 10 * STORE_DELAY_MS;
    // A disk that fills under a broker is no reason to leave that place, as it is none for a lone broker.
    let was_serving = site.starts.iter().rfind(|(at_ms, _)| *at_ms <= struck.at_ms + START_MS).map(|(_, index)| *index);
    match struck.case.fault {
        _ if struck.disables_store() => {
            // No relay log can begin without the store.
            let keeps_relay_log = struck.case.is_direct && struck.case.moment == Moment::Steady && !site.has_taken_step;
            if keeps_relay_log { Service::Replicated } else { Service::Refusal }
        }
        Fault::FullDisk if struck.machine == was_serving || struck.case.place == Place::Primary => Service::DiskFull,
        _ => Service::Replicated,
    }
}
