//! Runs a program for each job of a work queue, with the message on its standard input. Start it as often as you like: each job is given to
//! one worker at a time. A job whose program fails is tried again after ten seconds.
//!
//! `cargo run --example worker -- ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT]...`

use plimsoll_client::{Client, Code, Delivered, Error, Options};
use std::io::Write;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

const LEASE_MS: u64 = 60_000;

type Failure = Box<dyn std::error::Error>;

fn main() -> Result<(), Failure> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [address, topic, queue, name, program, arguments @ ..] = &given[..] else {
        return Err("usage: worker ADDRESS TOPIC QUEUE NAME PROGRAM [ARGUMENT]...".into());
    };
    // With a name, the worker can confirm what it has done also after its connection was lost.
    let options =
        Options { consumer: Some(name.clone()), reconnect_for: Duration::from_secs(30), ..Options::default() };
    let mut client = Client::connect(address, options)?;
    // After a lost lease the job may be with another worker.
    let is_temporary = |error: &Error| error.is_indeterminate() || error.is(Code::NotReserved);
    loop {
        match work(&mut client, topic, queue, Command::new(program).args(arguments)) {
            Err(error) if error.downcast_ref().is_some_and(is_temporary) => eprintln!("{error}"),
            result => result?,
        }
    }
}

/// Reserves a job, runs the program, and confirms the job.
fn work(client: &mut Client, topic: &str, queue: &str, command: &mut Command) -> Result<(), Failure> {
    let batch = client.reserve(Some(topic), queue, 1, 30_000, LEASE_MS, false)?;
    let job = batch.iter().find_map(|delivered| match delivered {
        Delivered::Message(message) => Some((message.offset, message.value.to_vec())),
        Delivered::Gap { .. } => None,
    });
    let Some((offset, value)) = job else { return Ok(()) };
    // The message is data. As a part of a command, it would let every publisher run anything here.
    let mut child = match command.stdin(Stdio::piped()).spawn() {
        Ok(child) => child,
        Err(error) => {
            client.abort(Some(topic), queue, offset, 0)?;
            return Err(format!("cannot run {}: {error}", command.get_program().display()).into());
        }
    };
    let mut input = child.stdin.take().expect("it is piped");
    thread::spawn(move || input.write_all(&value));
    match wait(&mut child, || client.extend(Some(topic), queue, offset, LEASE_MS))? {
        true => Ok(client.confirm(Some(topic), queue, &[offset])?),
        false => Ok(client.abort(Some(topic), queue, offset, 10_000)?),
    }
}

/// Whether the program succeeds. Extends the lease meanwhile, and stops the program if that fails.
fn wait(child: &mut Child, mut extend: impl FnMut() -> Result<(), Error>) -> Result<bool, Failure> {
    let mut extended = Instant::now();
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status.success());
        }
        thread::sleep(Duration::from_millis(50));
        if extended.elapsed() > Duration::from_millis(LEASE_MS / 3) {
            if let Err(error) = extend() {
                child.kill()?;
                child.wait()?;
                return Err(error.into());
            }
            extended = Instant::now();
        }
    }
}
