//! A pair is never worse than one machine: every single fault in every place and moment, then an ordinary step.
//!
//! Each [`Case`] runs two machines with a store as slow as S3, under load. Nothing is excused. It checks that
//!
//! - somebody serves within the time and at the level that docs/pair.md gives (`expectation.rs`),
//! - nothing that was answered `DURABLE`, and no answered change of a setting, is lost or set aside (`ledger.rs`),
//! - the status is true: a standby is ready only if it can take over, and what is set aside is counted right.
//!
//! The seed chooses the exact instant, how long a killed process stays away, and what a power loss leaves.

mod case;
mod expectation;
mod faults;
mod ledger;
mod load;
mod site;

pub use case::{Case, Fault, Moment, Place, Step};

use crate::driver::panics;
use crate::promise::{Broken, Check, broken};
use crate::verdict::Verdict;
use expectation::Expectation;
use faults::ActiveFault;
use load::Service;
use plimsoll_core::config::Config;
use site::Site;

/// Longer than the age of an old image, and than it takes until segments have rolled.
const WARM_UP_MS: u64 = 25_000;
/// How long the fault lasts beyond the time in which somebody must serve. Longer than every wait of a standby.
const WATCHED_MS: u64 = 80_000;
/// After the fault has ended, the pair is ready again within this time (P22).
const RECOVERY_MS: u64 = 120_000;
/// A switch-over to a standby that is ready takes no longer.
const SWITCH_OVER_MS: u64 = 8_000;

/// How a case has ended, and what happened in it.
pub struct Finished {
    /// Whether a check has failed.
    pub verdict: Verdict,
    /// The faults, the steps and what both brokers have printed, each with its time.
    pub trace: Vec<String>,
}

/// Runs a case. `configure` changes the settings of both machines.
pub fn run(case: Case, seed: u64, configure: &dyn Fn(&mut Config)) -> Finished {
    let mut site = Site::new(seed, &|config| {
        config.replicates_directly = case.is_direct;
        configure(config);
    });
    let verdict = match panics::catch(|| go_through(&mut site, case)) {
        Ok(Ok(())) => Verdict::Clean,
        Ok(Err(broken)) => Verdict::Broken(broken),
        Err(panic) => Verdict::Panicked(panic),
    };
    Finished { verdict, trace: site.trace }
}

fn go_through(site: &mut Site, case: Case) -> Check {
    site.start(0);
    site.run_until(RECOVERY_MS, |site| site.serving().is_some());
    site.start(1);
    become_ready(site)?;
    site.run_for(WARM_UP_MS);

    let struck = strike_at_moment(site, case)?;
    let mut expectation = Expectation::after_fault(site, &struck);
    let pause_ms = site.pick(&[100, 3_000, 40_000]);
    site.run_for(pause_ms);
    if case.step != Step::Nothing {
        expectation.check_until_now(site, &struck)?;
        let stopped = take_step(site, case.step);
        expectation = Expectation::after_step(site, &struck, stopped);
    }
    site.run_until_ms(expectation.deadline_ms() + WATCHED_MS);
    expectation.check_until_now(site, &struck)?;
    struck.check_status(site)?;
    if case.fault == Fault::FullDisk && site.is_ready() {
        switch_over(site)?;
    }

    struck.mend(site);
    become_ready(site)?;
    ledger::check(site, &struck)?;
    become_ready(site)?;
    switch_over(site)?;
    become_ready(site)?;
    ledger::check(site, &struck)
}

/// At each moment, the primary is the machine that serves when it begins.
fn strike_at_moment(site: &mut Site, case: Case) -> Result<ActiveFault, Broken> {
    let mut primary = 0;
    if case.moment == Moment::Return {
        site.add_step("the primary is killed, so that it has to return");
        site.kill(0, None);
        site.run_until(RECOVERY_MS, |site| site.serving() == Some(1));
        site.run_for(5_000);
        primary = 1;
    }
    // A machine that changes its settings while it serves does so at the operator's will.
    let early = (case.fault == Fault::OtherSettings).then(|| ActiveFault::strike(site, case, primary));
    match case.moment {
        Moment::Steady => {}
        Moment::SwitchOver => {
            site.run_for(if early.is_some() { 3_000 } else { 0 });
            if !site.order_switch_over() {
                return broken("P22", "the pair is ready, and a switch-over is refused");
            }
        }
        Moment::Return => site.start(0),
    }
    let into_moment_ms = site.below(if case.moment == Moment::Steady { 5_000 } else { 2_000 });
    site.run_for(into_moment_ms);
    Ok(early.unwrap_or_else(|| ActiveFault::strike(site, case, primary)))
}

/// Returns the machine that it has stopped.
fn take_step(site: &mut Site, step: Step) -> Option<usize> {
    let machine = site.serving().unwrap_or(site.last_served);
    site.has_taken_step = true;
    match step {
        Step::Nothing => return None,
        Step::SwitchOver => {
            site.order_switch_over();
            return None;
        }
        Step::Sigterm => site.terminate(machine, 150_000),
        Step::Reboot => site.lose_power(machine, 20_000),
    }
    Some(machine)
}

fn become_ready(site: &mut Site) -> Check {
    let begun_ms = site.now_ms();
    let is_ready = |site: &Site| site.is_ready() && site.load.last_answer_ms(Service::Replicated) > Some(begun_ms);
    if site.run_until(RECOVERY_MS, is_ready) {
        return Ok(());
    }
    broken("P22", format!("nothing fails, and the pair does not become ready: {}", site.describe()))
}

/// Call this while the pair is ready. The successor must answer `REPLICATED`.
fn switch_over(site: &mut Site) -> Check {
    let successor = site.serving().map(|primary| 1 - primary);
    if site.order_switch_over() && site.run_until(SWITCH_OVER_MS, |site| site.serving() == successor) {
        let begun_ms = site.now_ms();
        if site.run_until(SWITCH_OVER_MS, |site| site.load.last_answer_ms(Service::Replicated) > Some(begun_ms)) {
            return Ok(());
        }
    }
    broken("P22", format!("the standby was called ready, and does not take over: {}", site.describe()))
}
