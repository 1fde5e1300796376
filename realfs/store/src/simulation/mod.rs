//! Runs this package and its database under seeds, on one thread and in simulated time (docs/simulation.md).
//!
//! The simulator of the core assumes that a store keeps its contract. These runs check that it does.

mod history;
mod link;
mod process;
mod requests;
mod world;

use chrono::TimeDelta;
use link::Link;
use process::Process;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};
use world::{Defect, World};

/// As in P22.
const PROGRESS: Duration = Duration::from_secs(60);

struct Run {
    world: Arc<World>,
    /// How wrong a clock can be.
    skew_seconds: i64,
    brokers: Vec<(Link, JoinHandle<()>)>,
    processes: usize,
}

impl Run {
    fn start_process(&mut self) -> (Link, Process) {
        self.processes += 1;
        let (link, skew) = (Link::new(self.world.clone(), self.processes), self.world.dice.pick(&[-1, 0, 1]));
        self.world.note(link.process, &format!("STARTS, and its clock is {} s ahead", skew * self.skew_seconds));
        (link.clone(), Process::start(link, TimeDelta::seconds(skew * self.skew_seconds)))
    }

    fn start_broker(&mut self) {
        let (link, process) = self.start_process();
        self.brokers.push((link, tokio::spawn(process.serve())));
    }

    async fn with_faults(&mut self) {
        let world = self.world.clone();
        let fault_rate = world.dice.pick(&[1, 5, 20, 80]);
        world.state().fault_rate = fault_rate;
        let standby = tokio::spawn(self.start_process().1.stand_by());
        let is_alone = world.dice.below(4) == 0;
        self.start_broker();
        for _ in 0..8 {
            sleep(world.dice.duration(&[300, 5000, 30_000, 120_000])).await;
            let (link, task) = self.brokers.last().unwrap();
            let until = Some(Instant::now() + world.delay(&world.dice));
            match world.dice.pick(&["goes on", "is cut off", "is refused", "is killed"]) {
                "is cut off" => link.state().cut_until = until,
                "is refused" => link.state().down_until = until,
                "is killed" if !is_alone => kill(link, task),
                _ => {}
            }
            let successors = if is_alone { 0 } else { world.dice.pick(&[0, 1, 1, 2]) };
            (0..successors).for_each(|_| self.start_broker());
        }
        assert!(!standby.is_finished(), "the standby has panicked");
        standby.abort();
        world.state().fault_rate = 0;
    }

    /// The store is as fast as S3, and loses so many of 1,000 requests. Nothing fails but by a takeover.
    async fn with_losses(&mut self, loss_rate: u64) {
        let world = self.world.clone();
        world.state().loss_rate = Some(loss_rate);
        let standby = tokio::spawn(self.start_process().1.stand_by());
        for _ in 0..2 {
            self.start_broker();
            let forced = world.state().history.forced;
            sleep(PROGRESS + world.dice.duration(&[60_000])).await;
            if world.state().history.forced.epoch == forced.epoch {
                world.violation(self.processes, "P22: a new broker forces nothing");
            }
        }
        assert!(!standby.is_finished(), "the standby has panicked");
        standby.abort();
        let mut state = world.state();
        let has_failed = |line: &&String| line.contains("FAILS") && !line.contains("another process has claimed");
        let mut violations = Vec::from_iter(state.trace.iter().filter(has_failed).cloned());
        if state.repeats > state.losses {
            violations.push(format!("{} requests are repeated, and {} were lost", state.repeats, state.losses));
        }
        state.history.violations.extend(violations);
        state.loss_rate = Some(0);
    }

    /// When all that was delayed has arrived, a broker that is left makes progress, and so does its successor.
    async fn without_faults(&mut self) -> Result<(), String> {
        self.world.until_delays_end().await;
        let forced = self.world.state().history.forced;
        sleep(PROGRESS).await;
        if self.brokers.iter().any(|(_, task)| !task.is_finished()) && self.world.state().history.forced == forced {
            return Err("P22: a broker is not fenced, and forces nothing".into());
        }
        for (link, task) in self.brokers.drain(..) {
            kill(&link, &task);
            if task.await.is_err_and(|error| error.is_panic()) {
                return Err(format!("process {} has panicked", link.process));
            }
        }
        sleep(Duration::from_secs(1)).await;
        let (_, mut last) = self.start_process();
        let taken = timeout(PROGRESS, async {
            last.claim().await?;
            last.write().await
        })
        .await;
        taken.map_err(|_| "P22: a takeover does not end")?.map_err(|error| format!("P18: a takeover fails: {error}"))
    }
}

fn kill(link: &Link, task: &JoinHandle<()>) {
    link.world.note(link.process, "IS KILLED");
    link.state().is_killed = true;
    task.abort();
}

/// Returns the violations and the trace.
fn run(seed: u64, defect: Option<Defect>) -> (Vec<String>, Vec<String>) {
    run_with(seed, defect, Run::with_faults)
}

fn run_with(seed: u64, defect: Option<Defect>, faults: impl AsyncFnOnce(&mut Run)) -> (Vec<String>, Vec<String>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    runtime.block_on(async {
        let world = World::new(seed, defect);
        let skew_seconds = world.dice.pick(&[0, 0, 2, 120]);
        let mut run = Run { world: world.clone(), skew_seconds, brokers: Vec::new(), processes: 0 };
        faults(&mut run).await;
        let progress = run.without_faults().await;
        let state = &mut *world.state();
        let mut violations = std::mem::take(&mut state.history.violations);
        violations.extend(state.history.check_terms().err());
        violations.extend(progress.err());
        (violations, std::mem::take(&mut state.trace))
    })
}

fn number_from_environment(name: &str) -> Option<u64> {
    Some(std::env::var(name).ok()?.parse().unwrap_or_else(|_| panic!("{name} must be a number")))
}

#[test]
fn p19_a_store_keeps_its_contract_under_faulty_requests() {
    check_seeds(|seed| run(seed, None));
}

#[test]
fn p22_a_store_keeps_its_contract_and_its_pace_if_requests_are_lost() {
    check_seeds(|seed| run_with(seed, None, async |run| run.with_losses([0, 10, 30, 100][seed as usize % 4]).await));
}

fn check_seeds(run: impl Fn(u64) -> (Vec<String>, Vec<String>)) {
    let first = number_from_environment("PROPTEST_RNG_SEED").unwrap_or(1);
    let count = number_from_environment("STORE_SEEDS").unwrap_or(10);
    let mut failed = Vec::new();
    for seed in first..first + count {
        let (violations, trace) = run(seed);
        if count == 1 {
            println!("{}", trace.join("\n"));
        }
        if let Some(violation) = violations.first() {
            println!("FAILED seed={seed} {violation}");
            failed.push(seed);
        }
        if (seed + 1 - first).is_multiple_of(100) {
            println!("seeds {first} to {seed}: {} failed", failed.len());
        }
    }
    assert!(failed.is_empty(), "{failed:?} fail; PROPTEST_RNG_SEED=<seed> with STORE_SEEDS=1 prints the trace of one");
}

#[test]
fn a_seed_gives_the_same_requests_each_time() {
    for seed in 0..2 {
        let ((_, mut first), (_, mut second)) = (run(seed, None), run(seed, None));
        // Within a millisecond the order is Tokio's choice.
        first.sort();
        second.sort();
        assert_eq!(first.iter().zip(&second).find(|(one, other)| one != other), None, "seed {seed}");
        assert_eq!(first.len(), second.len());
    }
}

#[test]
fn the_checker_finds_the_forces_that_a_defective_bucket_loses() {
    for defect in [Defect::OverwritesLog, Defect::AnswersEarly] {
        let is_found = |seed| run(seed, Some(defect)).0.iter().any(|violation| violation.starts_with("P19"));
        assert!((0..30).any(is_found), "{defect:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn p19_a_read_that_hangs_until_the_log_is_collected_shows_no_old_state() {
    let world = World::new(0, None);
    let mut run = Run { world: world.clone(), skew_seconds: 0, brokers: Vec::new(), processes: 0 };
    run.start_broker();
    for _ in 0..10 {
        sleep(Duration::from_secs(7)).await;
        let (link, standby) = run.start_process();
        link.state().hang = Some(("get store/wal/".into(), Duration::from_secs(200)));
        tokio::spawn(standby.stand_by());
    }
    sleep(Duration::from_secs(210)).await;
    assert_eq!(world.state().history.violations, Vec::<String>::new());
}
