//! Predicts what producers will see, without a broker.
//!
//! A loop takes messages from TCP connections, does with a file only what their level needs, and answers. Messages that arrived during a
//! force are forced together, as in the broker. So the result has the costs of the disk, of the network and of waking up processes. What
//! the broker itself costs is estimated ([`OWN_WORK`]).

use super::super::bench::interrupt::Interrupt;
use super::super::bench::load::{self, Limit, Load, Slice};
use super::super::bench::raw;
use super::super::bench::socket::{self, Socket};
use super::super::failure::Failure;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token, Waker};
use plimsoll_client::{Level, Options};
use plimsoll_core::config::Config;
use plimsoll_core::format::frame::OVERHEAD_BYTES;
use plimsoll_core::format::layout::DEFAULT_TOPIC;
use std::cell::RefCell;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::os::fd::AsRawFd;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

/// How much of the file is filled with zeros before. At the end the loop begins again at the start.
const SPACE: u64 = 8 << 20;

/// The thread that forces the file wakes the loop with this token. The connections have the smaller ones.
const FORCED: Token = Token(usize::MAX);

/// The broker needs more processor time for a message than this loop. So the loop spends the time for receiving once more, this many
/// times. The number was chosen with `--check`.
const OWN_WORK: u32 = 3;

/// A file for the messages, in space that was reserved and zeroed.
pub(super) struct Log(File);

impl Log {
    /// Creates the file in a temporary directory.
    pub(super) fn create(dir: &Path) -> Result<Log, Failure> {
        let file = File::create_new(dir.join("prediction")).map_err(failure)?;
        raw::fill_with_zeros(&file, SPACE).map_err(failure)?;
        Ok(Log(file))
    }

    /// Lets producers publish to the loop until the limit.
    pub(super) fn predict(&self, load: &Load, limit: Limit, interrupt: &Interrupt) -> Result<Slice, Failure> {
        let (producers, accepted) = connect(load.producers)?;
        let producers = RefCell::new(producers);
        let next = move || Ok(producers.borrow_mut().pop().expect("there is one for each producer"));
        let poll = watch(&accepted).map_err(failure)?;
        let waker = Waker::new(poll.registry(), FORCED).map_err(failure)?;
        let (start, started) = channel();
        let (end, ended) = channel();
        let answering = Answering {
            file: &self.0,
            load: *load,
            poll,
            events: Events::with_capacity(load.producers + 1),
            producers: Producers { sockets: accepted.into_iter().map(Some).collect(), answered: 0 },
            position: 0,
            written: Vec::new(),
        };
        thread::scope(|scope| {
            scope.spawn(move || {
                for () in started {
                    // These fail only if the loop has ended.
                    let _ = end.send(self.0.sync_data());
                    let _ = waker.wake();
                }
            });
            let answering = scope.spawn(move || answering.run(&start, &ended));
            // At its end all connections are closed, also after an error. That ends both threads.
            let slice = load::run(next, DEFAULT_TOPIC, load, limit, 0, interrupt);
            answering.join().expect("it does not panic").and(slice)
        })
    }
}

/// The loop that takes and answers messages. Another thread forces the file.
struct Answering<'a> {
    file: &'a File,
    load: Load,
    poll: Poll,
    events: Events,
    producers: Producers,
    /// Where the next message is written.
    position: u64,
    /// The producers whose messages are written, and not yet being forced.
    written: Vec<usize>,
}

impl Answering<'_> {
    /// Answers every message, until all connections are closed. `start` begins a force, `ended` tells its result.
    fn run(mut self, start: &Sender<()>, ended: &Receiver<io::Result<()>>) -> Result<(), Failure> {
        // The producers whose messages are being forced, and since when.
        let mut forcing: Option<(Vec<usize>, Instant)> = None;
        while !self.producers.have_gone() {
            self.look_or_sleep()?;
            self.take().map_err(failure)?;
            if let Ok(result) = ended.try_recv() {
                result.map_err(failure)?;
                let (forced, begun) = forcing.take().expect("a force was running");
                let took = begun.elapsed();
                self.reply(Level::Durable, &forced).map_err(failure)?;
                self.gather(took).map_err(failure)?;
            }
            if forcing.is_none() && !self.written.is_empty() {
                let written = std::mem::take(&mut self.written);
                // While the only producer waits, there is nothing else to do. So the broker uses no other thread either.
                if self.load.producers == 1 && self.load.level == Level::Durable {
                    self.file.sync_data().map_err(failure)?;
                    self.reply(Level::Durable, &written).map_err(failure)?;
                } else if start.send(()).is_ok() {
                    forcing = Some((written, Instant::now()));
                }
            }
        }
        Ok(())
    }

    /// Looks for messages for a short time after a reply, as the broker does, and then sleeps.
    fn look_or_sleep(&mut self) -> Result<(), Failure> {
        const LOOK: Duration = Duration::from_micros(50);
        let begun = Instant::now();
        while begun.elapsed() < LOOK {
            self.poll.poll(&mut self.events, Some(Duration::ZERO)).map_err(failure)?;
            if !self.events.is_empty() {
                return Ok(());
            }
        }
        socket::sleep(&mut self.poll, &mut self.events)
    }

    /// Takes and writes the messages that have arrived.
    fn take(&mut self) -> io::Result<()> {
        let begun = Instant::now();
        let arrived = self.producers.receive(&self.events)?;
        let until = begun.elapsed() * (1 + OWN_WORK);
        while begun.elapsed() < until {
            std::hint::spin_loop();
        }
        self.reply(Level::Accepted, &arrived)?;
        let batch = vec![b'x'; arrived.len() * (self.load.size + OVERHEAD_BYTES)];
        if self.position + batch.len() as u64 > SPACE {
            self.position = 0;
        }
        self.file.write_all_at(&batch, self.position)?;
        self.position += batch.len() as u64;
        self.reply(Level::Written, &arrived)?;
        self.written.extend(arrived);
        Ok(())
    }

    /// Waits for producers that are about to send again, as the broker does, so that the next force covers them too.
    fn gather(&mut self, force: Duration) -> io::Result<()> {
        let longest = (force / 2).min(Duration::from_nanos(Config::default().gather_ns_max));
        let begun = Instant::now();
        while self.written.len() < self.load.producers && begun.elapsed() < longest {
            self.poll.poll(&mut self.events, Some(Duration::ZERO))?;
            self.take()?;
        }
        Ok(())
    }

    /// Answers these producers, if this is the level that they wait for.
    fn reply(&mut self, reached: Level, to: &[usize]) -> io::Result<()> {
        if reached == self.load.level { self.producers.reply(to, reached) } else { Ok(()) }
    }
}

/// Lets a poll report when one of these has received something. The token is its index.
fn watch(sockets: &[TcpStream]) -> io::Result<Poll> {
    let poll = Poll::new()?;
    for (index, socket) in sockets.iter().enumerate() {
        socket.set_nonblocking(true)?;
        socket.set_nodelay(true)?;
        poll.registry().register(&mut SourceFd(&socket.as_raw_fd()), Token(index), Interest::READABLE)?;
    }
    Ok(poll)
}

/// The other ends of the producers' connections.
struct Producers {
    /// `None`: the producer has gone.
    sockets: Vec<Option<TcpStream>>,
    /// How many messages were answered.
    answered: u64,
}

impl Producers {
    fn have_gone(&self) -> bool {
        self.sockets.iter().all(Option::is_none)
    }

    /// Takes the requests that have arrived. Returns which producers have sent one.
    fn receive(&mut self, events: &Events) -> io::Result<Vec<usize>> {
        let mut arrived = Vec::new();
        for event in events {
            let index = event.token().0;
            let Some(Some(socket)) = self.sockets.get_mut(index) else { continue };
            // A producer has one request in flight, which is too small to arrive in parts.
            match socket.read(&mut [0; 4096]) {
                Ok(length) if length > 0 => arrived.push(index),
                Err(error) if error.kind() != ErrorKind::WouldBlock => return Err(error),
                _ => {}
            }
            if event.is_read_closed() {
                self.sockets[index] = None;
            }
        }
        Ok(arrived)
    }

    fn reply(&mut self, to: &[usize], level: Level) -> io::Result<()> {
        for index in to {
            if let Some(socket) = &mut self.sockets[*index] {
                socket.write_all(format!("OK {} {}\n", self.answered, level.as_str()).as_bytes())?;
            }
            self.answered += 1;
        }
        Ok(())
    }
}

/// Connections of this many producers, and their other ends.
fn connect(producers: usize) -> Result<(Vec<Socket>, Vec<TcpStream>), Failure> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).map_err(failure)?;
    let address = listener.local_addr().map_err(failure)?.to_string();
    let pair = || Ok((Socket::connect(&address, &Options::default())?, listener.accept().map_err(failure)?.0));
    (0..producers).map(|_| pair()).collect()
}

fn failure(error: io::Error) -> Failure {
    Failure::Bench(format!("the prediction failed: {error}"))
}
