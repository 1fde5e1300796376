//! The Rust worker of the scenarios. `run` describes what it does.

use plimsoll_client::{Delivery, HandlerError, Options, Publication, Reject, Transaction, Worker};
use signal_hook::consts::SIGTERM;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{sleep, spawn};
use std::time::Duration;

const POLL: Duration = Duration::from_millis(10);

fn main() -> Result<(), HandlerError> {
    let [address, gate] = &Vec::from_iter(std::env::args().skip(1))[..] else {
        return Err("usage: scenario-worker ADDRESS GATE".into());
    };
    let options = Options { reconnect_for: Duration::from_secs(30), ..Options::default() };
    let worker = Worker::new(address, "work", "work").options(options).concurrency(2);
    let (stopper, is_signalled) = (worker.stopper(), Arc::new(AtomicBool::new(false)));
    signal_hook::flag::register(SIGTERM, is_signalled.clone())?;
    spawn(move || {
        while !is_signalled.load(Ordering::Relaxed) {
            sleep(POLL);
        }
        stopper.stop();
    });
    Ok(worker.run_with_results(|job| handle(&job, Path::new(gate)))?)
}

fn handle(job: &Delivery, gate: &Path) -> Result<Transaction, HandlerError> {
    let data: serde_json::Value = serde_json::from_slice(&job.value)?;
    let name = data["name"].as_str().ok_or("the job has no name")?;
    println!("begin {name} {}", job.deliveries);
    match data["action"].as_str() {
        Some("hold" | "block") => {
            while !gate.exists() {
                sleep(POLL);
            }
        }
        Some("hang") => {
            while !job.should_stop() {
                sleep(POLL);
            }
            println!("told {name}");
        }
        Some("fail") => return Err("out of paper".into()),
        Some("reject") => return Err(Reject::new("no such address").into()),
        _ => {}
    }
    job.set_result(data["name"].to_string());
    let mut results = Transaction::new();
    results.publish("out", &Publication::new(name.as_bytes()));
    Ok(results)
}
