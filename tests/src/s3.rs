//! A mock of S3 on loopback that has the faults of real stores. `bucket.rs` has what it does without faults. It checks no signature.

mod bucket;
mod wire;

use bucket::Bucket;
use std::collections::BTreeMap;
use std::io::{self, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::Command;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::Duration;
use wire::{Request, Response};

/// The address of the store for a command that was given to [`MockS3::configure`].
pub const STORE: &str = "s3://bucket/shop";

/// What happens to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It gets this status and code, and is not carried out.
    Refuse(u16, &'static str),
    /// It is carried out, and gets the status 500.
    FailAfterStoring,
    /// It is carried out as if it had no `If-None-Match`.
    IgnoreConditions,
    /// It waits until [`MockS3::heal`].
    Hang,
    /// It is not carried out, and never answered.
    LoseRequest,
    /// It is carried out, and never answered.
    LoseReply,
    /// It is carried out, and the last byte of its reply never comes.
    StallReply,
}

/// The server. It ends when this is dropped.
pub struct MockS3 {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    bucket: Bucket,
    rule: Option<Rule>,
    /// By access key: the methods that it may not use.
    denied: BTreeMap<&'static str, &'static [&'static str]>,
    latency: Duration,
    /// Requests that S3 bills as writes (put, list), and all others.
    requests: [u64; 2],
    has_ended: bool,
}

struct Rule {
    pattern: &'static str,
    fault: Fault,
    left: u64,
}

impl MockS3 {
    /// Listens on a free port. A list has at most `page_keys` entries on each page.
    pub fn start(page_keys: usize) -> MockS3 {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a free port");
        let state = Arc::new(Mutex::new(State { bucket: Bucket::new(page_keys), ..State::default() }));
        let mock = MockS3 { address: listener.local_addr().expect("it listens"), state: state.clone() };
        thread::spawn(move || {
            for stream in listener.incoming().flatten().take_while(|_| !lock(&state).has_ended) {
                let state = state.clone();
                thread::spawn(move || serve(&stream, &state));
            }
        });
        mock
    }

    /// Gives a command this endpoint and dummy keys, and nothing of the real account of whoever runs the test.
    pub fn configure(&self, mut command: Command) -> Command {
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("AWS_")) {
            command.env_remove(name);
        }
        command.env("AWS_ENDPOINT", format!("http://{}", self.address)).env("AWS_ALLOW_HTTP", "true");
        command.env("AWS_ACCESS_KEY_ID", "dummy").env("AWS_SECRET_ACCESS_KEY", "dummy").env("NO_PROXY", "127.0.0.1");
        command
    }

    /// So many of the next requests whose method and key begin with `pattern`, such as `PUT shop/wal/`, get this fault.
    pub fn inject(&self, pattern: &'static str, fault: Fault, times: u64) {
        lock(&self.state).rule = Some(Rule { pattern, fault, left: times });
    }

    /// Ends the fault. Returns how many times it was still to happen.
    pub fn heal(&self) -> u64 {
        lock(&self.state).rule.take().map_or(0, |rule| rule.left)
    }

    /// From now on this `AWS_ACCESS_KEY_ID` gets 403 for these methods, and for no others. A delete is a `POST`.
    pub fn deny(&self, access_key: &'static str, methods: &'static [&'static str]) {
        lock(&self.state).denied.insert(access_key, methods);
    }

    /// Every request takes so much longer.
    pub fn set_latency(&self, latency: Duration) {
        lock(&self.state).latency = latency;
    }

    /// How many requests have come: those that put or list, and all others.
    pub fn requests(&self) -> [u64; 2] {
        lock(&self.state).requests
    }

    /// The keys of all objects.
    pub fn keys(&self) -> Vec<String> {
        lock(&self.state).bucket.objects.keys().cloned().collect()
    }

    /// Deletes the objects whose key begins like this.
    pub fn delete(&self, prefix: &str) {
        lock(&self.state).bucket.objects.retain(|key, _| !key.starts_with(prefix));
    }
}

impl Drop for MockS3 {
    fn drop(&mut self) {
        self.heal();
        lock(&self.state).has_ended = true;
        // Wakes the thread that accepts.
        let _ = TcpStream::connect(self.address);
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().expect("no thread panics")
}

/// Answers until the client has left.
fn serve(stream: &TcpStream, state: &Mutex<State>) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let mut input = BufReader::new(stream);
    loop {
        let mut request = Request::read(&mut input)?;
        let (fault, latency) = lock(state).admit(&request);
        thread::sleep(latency);
        while fault == Some(Fault::Hang) && lock(state).rule.is_some() {
            thread::sleep(Duration::from_millis(10));
        }
        if fault == Some(Fault::IgnoreConditions) {
            request.headers.remove("if-none-match");
        }
        let mut response = match fault {
            Some(Fault::Refuse(status, code)) => Response::error(status, code),
            Some(Fault::LoseRequest) => return stay_silent(input),
            _ => lock(state).bucket.answer(&request),
        };
        if fault == Some(Fault::FailAfterStoring) {
            response = Response::error(500, "InternalError");
        }
        let bytes = response.render(request.method != "HEAD");
        let sent = match fault {
            Some(Fault::LoseReply) => 0,
            Some(Fault::StallReply) => bytes.len() - 1,
            _ => bytes.len(),
        };
        input.get_mut().write_all(&bytes[..sent]).ok()?;
        if sent < bytes.len() {
            return stay_silent(input);
        }
    }
}

/// Keeps the connection open until the client has left.
fn stay_silent(mut input: BufReader<&TcpStream>) -> Option<()> {
    io::copy(&mut input, &mut io::sink()).ok().map(drop)
}

impl State {
    fn admit(&mut self, request: &Request) -> (Option<Fault>, Duration) {
        let is_write = request.method == "PUT" || request.query.contains_key("list-type");
        self.requests[usize::from(!is_write)] += 1;
        let denied = request.access_key().and_then(|access_key| self.denied.get(access_key));
        if denied.is_some_and(|methods| methods.contains(&request.method.as_str())) {
            return (Some(Fault::Refuse(403, "AccessDenied")), self.latency);
        }
        let line = format!("{} {}", request.method, request.key);
        let fault = self.rule.as_mut().filter(|rule| rule.left > 0 && line.starts_with(rule.pattern)).map(|rule| {
            rule.left -= 1;
            rule.fault
        });
        (fault, self.latency)
    }
}
