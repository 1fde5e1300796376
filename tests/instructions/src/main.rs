//! Runs the core without a disk and without a network, so that its instructions can be counted (`tests/instructions/run`). Nothing here depends on time,
//! so each run takes the same ones.
//!
//!     count-instructions                  the names of the cases
//!     count-instructions CASE MESSAGES

#[path = "../../../core/src/testing/files.rs"]
mod files;

use bytes::Bytes;
use files::Files;
use plimsoll_core::access::Identity;
use plimsoll_core::broker::Broker;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{self, ConnectionId, Effect, EffectId, ReplyPart};
use plimsoll_core::event::{Event, Now};
use std::collections::VecDeque;
use std::process::ExitCode;

/// So many messages are in flight, or in one reply.
const AT_ONCE: u64 = 64;

const CLIENT: ConnectionId = ConnectionId(1);

/// What is counted for [`AT_ONCE`] messages, and what has to be done before it. `{…}` are the offsets of these messages.
static CASES: [(&str, &str, &str); 6] = [
    ("PUB-ACCEPTED", "", "PUB ACCEPTED"),
    ("PUB-WRITTEN", "", "PUB WRITTEN"),
    ("PUB-DURABLE", "", "PUB DURABLE"),
    ("FETCH", "PUB DURABLE", "FETCH billing 64 0"),
    ("RESERVE", "PUB DURABLE", "RESERVE mails 64 0 60000"),
    ("CONFIRM", "PUB DURABLE\nRESERVE mails 64 0 60000", "CONFIRM mails {…}"),
];

struct Run {
    broker: Broker,
    files: Files,
    events: VecDeque<Event>,
    now: Now,
    replies: Vec<u8>,
    is_counted: bool,
}

/// Callgrind counts what happens in here.
#[inline(never)]
fn counted(broker: &mut Broker, now: Now, event: Event, emitted: &mut Vec<(EffectId, Effect)>) {
    broker.handle(now, event, emitted);
}

impl Run {
    fn new() -> Run {
        let config = Config { reserved_max: 1 << 20, ..Config::default() };
        let now = Now { monotonic_ns: 1_000_000_000, wall_ms: 1_700_000_000_000 };
        let broker = Broker::new(config).expect("a valid configuration");
        let events = VecDeque::from([Event::Start]);
        let mut run = Run { broker, files: Files::default(), events, now, replies: Vec::new(), is_counted: false };
        run.go_on();
        run.events.push_back(Event::Connected {
            connection: CLIENT,
            peer: "client:1".into(),
            identity: Identity::Operator,
        });
        run.go_on();
        run
    }

    /// Handles events until nothing happens any more.
    fn go_on(&mut self) {
        let mut emitted = Vec::new();
        while let Some(event) = self.events.pop_front() {
            self.now.monotonic_ns += 1_000;
            match self.is_counted {
                true => counted(&mut self.broker, self.now, event, &mut emitted),
                false => self.broker.handle(self.now, event, &mut emitted),
            }
            for (id, effect) in emitted.drain(..) {
                if let Some(result) = self.files.carry_out(&effect) {
                    self.events.push_back(Event::Completed { id, result });
                } else if let Effect::Reply { connection, part: ReplyPart::Bytes(bytes) } = effect {
                    self.replies.extend_from_slice(&bytes);
                    self.events.push_back(Event::Sent { connection, bytes: bytes.len() as u64 });
                } else if let Effect::Halt(halt) = effect {
                    panic!("the broker has halted: {}", halt.reason);
                }
            }
            // A force can wait this long for more producers.
            let gather_ns = Config::default().gather_ns_max;
            let soon = self.broker.next_wake().filter(|at_ns| *at_ns <= self.now.monotonic_ns + gather_ns);
            if let Some(at_ns) = soon.filter(|_| self.events.is_empty()) {
                self.now.monotonic_ns = self.now.monotonic_ns.max(at_ns);
                self.events.push_back(Event::Wake);
            }
        }
    }

    /// Sends a request for the messages from this offset on, and checks that none was refused.
    fn ask(&mut self, request: &str, first: u64, is_counted: bool) {
        let lines = if request.starts_with("PUB") {
            format!("{request} {}\n", "x".repeat(128)).repeat(AT_ONCE as usize)
        } else {
            let offsets: Vec<String> = (first..first + AT_ONCE).map(|offset| offset.to_string()).collect();
            format!("{}\n", request.replace("{…}", &offsets.join(" ")))
        };
        self.replies.clear();
        self.is_counted = is_counted;
        self.events.push_back(Event::Received { connection: CLIENT, bytes: Bytes::from(lines) });
        merge_freed_blocks();
        self.go_on();
        let replies = String::from_utf8_lossy(&self.replies);
        let is_right = match request.split(' ').next() {
            Some("PUB") => replies.lines().filter(|line| line.starts_with("OK ")).count() as u64 == AT_ONCE,
            Some("CONFIRM") => replies == format!("CONFIRMED {AT_ONCE}\n"),
            _ => replies.ends_with(&format!("END {AT_ONCE}\n")),
        };
        assert!(is_right, "{request}: {}", replies.lines().next().unwrap_or_default());
    }
}

/// glibc merges small freed blocks at the next large allocation. What this program has freed must not be counted.
fn merge_freed_blocks() {
    drop(std::hint::black_box(Vec::<u8>::with_capacity(4096)));
}

fn main() -> ExitCode {
    let mut words = std::env::args().skip(1).peekable();
    if words.peek().is_none() {
        CASES.iter().for_each(|(name, ..)| println!("{name}"));
        return ExitCode::SUCCESS;
    }
    let case = words.next().and_then(|name| CASES.iter().find(|(other, ..)| *other == name));
    let (Some((_, before, request)), Some(Ok(messages))) = (case, words.next().map(|word| word.parse::<u64>())) else {
        let names = CASES.map(|(name, ..)| name).join(" ");
        eprintln!("count-instructions: expected CASE MESSAGES, with one of the cases {names}");
        return ExitCode::from(2);
    };
    let mut run = Run::new();
    for first in (0..messages).step_by(AT_ONCE as usize) {
        for request in before.lines() {
            run.ask(request, first, false);
        }
        run.ask(request, first, true);
    }
    ExitCode::SUCCESS
}
