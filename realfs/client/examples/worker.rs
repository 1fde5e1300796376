//! Runs a program for each job of a work queue, with the message on its standard input. Start it as often as you like: each job is given to
//! one worker at a time. A job whose program fails is tried again later.
//!
//! `cargo run --example worker -- ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT]...`

use plimsoll_client::{HandlerError, Options, Worker};
use std::io::Write;
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

fn main() -> Result<(), HandlerError> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [address, topic, queue, name, program, arguments @ ..] = &given[..] else {
        return Err("usage: worker ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT]...".into());
    };
    // With a name, the worker can confirm what it has done also after its connection was lost.
    let options =
        Options { consumer: Some(name.clone()), reconnect_for: Duration::from_secs(30), ..Options::default() };
    let worker = Worker::new(address, topic, queue).options(options);
    let stopper = worker.stopper();
    worker.run(|job| {
        // The message is data. As a part of a command, it would let every publisher run anything here.
        let mut child = Command::new(program).args(arguments).stdin(Stdio::piped()).spawn().map_err(|error| {
            // Every other job would fail too.
            stopper.stop();
            format!("cannot run {program}: {error}")
        })?;
        let mut input = child.stdin.take().expect("it is piped");
        thread::spawn(move || input.write_all(&job.value));
        let status = child.wait()?;
        if status.success() { Ok(()) } else { Err(status.to_string().into()) }
    })?;
    // Nothing else stops this worker.
    Err(format!("cannot run {program}").into())
}
