//! Carries the messages between the two brokers of a pair. The core says with whom, and what.
//!
//! It has threads of its own, so the event loop never waits for the other machine. But every message comes from the
//! loop, so a broker that hangs is silent.
//!
//! These threads also open the connection for direct replication (`relay.rs`), and hand it to the event loop.

use super::link_stream::{self, LinkReceiver, LinkSender};
use super::pair_tls::{self, Purpose};
use super::relay::RelayConnection;
use mio::Waker;
use plimsoll_core::pair::LinkTarget;
use rustls::Connection;
use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Shutdown, SocketAddr, TcpListener, TcpStream, ToSocketAddrs};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

/// A connection that is silent for so long is given up. The two talk four times a second.
const SILENCE: Duration = Duration::from_secs(3);
const CONNECT: Duration = Duration::from_millis(700);
const REDIAL: Duration = Duration::from_millis(200);
/// How long the last message may delay the end of a broker.
const LAST_MESSAGE: Duration = Duration::from_millis(500);
/// Strangers can't take more threads than these.
const HANDSHAKES_MAX: usize = 16;
/// Each message replaces the earlier ones, so the oldest go first.
const HEARD_MAX: usize = 8;

/// What has happened on the link.
pub(super) enum LinkNews {
    /// With the address of this machine on that connection.
    Connected(IpAddr),
    Message(Vec<u8>),
    Refused,
    OtherVersion,
}

/// It lasts as long as the process.
pub(super) struct Link(Arc<Shared>);

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    target: Option<LinkTarget>,
    /// The connection, and its number.
    connection: Option<(u64, TcpStream)>,
    connections: u64,
    handshakes: usize,
    /// The address at which the target was reached last.
    reached: Option<String>,
    outbox: Option<Vec<u8>>,
    is_sending: bool,
    heard: VecDeque<LinkNews>,
    waker: Option<Arc<Waker>>,
    /// The connection for direct replication that the event loop has not taken yet.
    relay: Option<RelayConnection>,
    /// A thread opens such a connection.
    is_dialling_relay: bool,
}

impl Link {
    pub(super) fn start(listener: TcpListener) -> io::Result<Link> {
        let shared = Arc::<Shared>::default();
        let (accepting, dialling) = (shared.clone(), shared.clone());
        thread::Builder::new().name("link-accept".into()).spawn(move || accepting.accept(&listener))?;
        thread::Builder::new().name("link-dial".into()).spawn(move || dialling.dial())?;
        Ok(Link(shared))
    }

    /// Another broker of this process begins. It gets a connection of its own.
    pub(super) fn attach(&self, waker: Arc<Waker>) {
        let mut state = self.0.state();
        state.forget();
        state.waker = Some(waker);
    }

    /// Does what [`Broker::link`](plimsoll_core::broker::Broker::link) says.
    pub(super) fn carry_out(&self, target: Option<&LinkTarget>, message: Option<Vec<u8>>) {
        let mut state = self.0.state();
        if state.target.as_ref().map(|old| old.key) != target.map(|new| new.key) {
            state.forget();
        }
        if state.target.as_ref() != target || message.is_some() {
            state.target = target.cloned();
            state.outbox = message.or(state.outbox.take()).filter(|_| state.connection.is_some());
            self.0.changed.notify_all();
        }
    }

    pub(super) fn next(&self) -> Option<LinkNews> {
        self.0.state().heard.pop_front()
    }

    /// Returns a new connection for direct replication. If there is none and one `is_wanted`, begins to open it.
    pub(super) fn take_relay(&self, is_wanted: bool) -> Option<RelayConnection> {
        let mut state = self.0.state();
        if is_wanted
            && state.relay.is_none()
            && !state.is_dialling_relay
            && let (Some(target), Some((_, link))) = (state.target.clone(), &state.connection)
            && let Ok(primary) = link.peer_addr()
        {
            let shared = self.0.clone();
            let dial = move || shared.dial_relay(primary, &target);
            state.is_dialling_relay = thread::Builder::new().name("link-relay".into()).spawn(dial).is_ok();
        }
        state.relay.take()
    }

    /// Waits until the last message is sent, and ends the connection.
    pub(super) fn detach(&self) {
        let is_busy = |state: &mut State| state.connection.is_some() && (state.outbox.is_some() || state.is_sending);
        let waited = self.0.changed.wait_timeout_while(self.0.state(), LAST_MESSAGE, is_busy);
        let (mut state, _) = waited.unwrap_or_else(PoisonError::into_inner);
        // Its thread reads on until the other side closes too. To close with unread input could lose that message.
        state.connection.take().into_iter().for_each(|(_, stream)| drop(stream.shutdown(Shutdown::Write)));
        state.forget();
    }
}

impl State {
    fn forget(&mut self) {
        self.connection.take().into_iter().for_each(|(_, stream)| drop(stream.shutdown(Shutdown::Both)));
        (self.target, self.reached, self.outbox, self.relay) = (None, None, None, None);
        self.heard.clear();
    }

    fn has_connection(&self, number: u64) -> bool {
        self.connection.as_ref().is_some_and(|(current, _)| *current == number)
    }

    fn tell(&mut self, heard: LinkNews) {
        if self.heard.len() == HEARD_MAX {
            let oldest = self.heard.iter().position(|heard| !matches!(heard, LinkNews::Connected(_)));
            self.heard.remove(oldest.unwrap_or(0));
        }
        self.heard.push_back(heard);
        self.wake();
    }

    fn hand_over(&mut self, relay: RelayConnection, target: &LinkTarget) {
        if self.target.as_ref().is_some_and(|now| now.key == target.key) {
            self.relay = Some(relay);
            self.wake();
        }
    }

    fn wake(&self) {
        // If this fails, the loop sees it when it wakes up for another reason.
        self.waker.iter().for_each(|waker| drop(waker.wake()));
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn accept(self: Arc<Shared>, listener: &TcpListener) {
        for stream in listener.incoming() {
            let Ok(stream) = stream else {
                // The process has no descriptor left.
                thread::sleep(REDIAL);
                continue;
            };
            let mut state = self.state();
            let target = state.target.clone().filter(|target| target.addresses.is_none());
            let Some(target) = target.filter(|_| state.handshakes < HANDSHAKES_MAX) else { continue };
            let shared = self.clone();
            let serve = move || {
                let opened = open_accepted(stream, &target);
                shared.state().handshakes -= 1;
                match opened {
                    Ok(Incoming::Link(opened)) => shared.serve(*opened, &target, None),
                    Ok(Incoming::Relay(relay)) => shared.state().hand_over(*relay, &target),
                    Err(_) => {}
                }
            };
            state.handshakes += usize::from(thread::Builder::new().name("link".into()).spawn(serve).is_ok());
        }
    }

    fn dial(self: Arc<Shared>) {
        loop {
            let is_idle = |state: &mut State| state.target.as_ref().is_none_or(|target| target.addresses.is_none());
            let state = self.changed.wait_while(self.state(), is_idle).unwrap_or_else(PoisonError::into_inner);
            let (target, reached) = (state.target.clone().expect("it was waited for"), state.reached.clone());
            drop(state);
            // Most addresses of a machine lead nowhere from here, so the one that has worked is tried between them.
            for other in target.addresses.iter().flatten() {
                let mut addresses = reached.iter().filter(|reached| *reached != other).chain([other]);
                if addresses.any(|address| self.try_address(address, &target)) {
                    break;
                }
            }
            thread::sleep(REDIAL);
        }
    }

    fn dial_relay(&self, primary: SocketAddr, target: &LinkTarget) {
        let open = || {
            let mut stream = TcpStream::connect_timeout(&primary, CONNECT)?;
            prepare(&stream)?;
            let tls = pair_tls::open(&mut stream, Purpose::Relay, &target.key)?;
            RelayConnection::new(stream, tls)
        };
        match open() {
            Ok(relay) => self.state().hand_over(relay, target),
            Err(_) => thread::sleep(REDIAL),
        }
        self.state().is_dialling_relay = false;
    }

    /// Returns whether the primary was there, when the connection has ended.
    fn try_address(self: &Arc<Shared>, address: &str, target: &LinkTarget) -> bool {
        for resolved in address.to_socket_addrs().into_iter().flatten() {
            match TcpStream::connect_timeout(&resolved, CONNECT).and_then(|stream| open_dialled(stream, target)) {
                Ok(opened) => {
                    self.serve(opened, target, Some(address));
                    return true;
                }
                Err(error) if error.kind() == ErrorKind::Unsupported => {
                    let mut state = self.state();
                    if state.target.as_ref() == Some(target) {
                        state.reached = Some(address.to_owned());
                        state.tell(LinkNews::OtherVersion);
                    }
                    return true;
                }
                Err(error) => {
                    let mut state = self.state();
                    if error.kind() == ErrorKind::ConnectionRefused && state.reached.as_deref() == Some(address) {
                        state.tell(LinkNews::Refused);
                    }
                }
            }
        }
        false
    }

    /// Receives until the connection ends. A second standby has to wait for that.
    fn serve(self: &Arc<Shared>, opened: OpenLink, target: &LinkTarget, dialled: Option<&str>) {
        let OpenLink { stream, own_ip, sending, mut receiving } = opened;
        let mut state = self.state();
        if state.connection.is_some() || state.target.as_ref().is_none_or(|now| now.key != target.key) {
            return;
        }
        state.connections += 1;
        let (number, shared) = (state.connections, self.clone());
        if thread::Builder::new().name("link-send".into()).spawn(move || shared.send(number, sending)).is_err() {
            return;
        }
        (state.connection, state.reached) = (Some((number, stream)), dialled.map(str::to_owned));
        state.tell(LinkNews::Connected(own_ip));
        drop(state);
        while let Ok(message) = receiving.receive() {
            let mut state = self.state();
            if state.has_connection(number) {
                state.tell(LinkNews::Message(message));
            }
        }
        let ended = self.state().connection.take_if(|(current, _)| *current == number);
        ended.into_iter().for_each(|(_, stream)| drop(stream.shutdown(Shutdown::Both)));
        self.changed.notify_all();
    }

    fn send(&self, number: u64, mut sending: LinkSender) {
        loop {
            let is_idle = |state: &mut State| state.has_connection(number) && state.outbox.is_none();
            let (mut state, _) =
                self.changed.wait_timeout_while(self.state(), SILENCE, is_idle).unwrap_or_else(PoisonError::into_inner);
            if !state.has_connection(number) {
                return;
            }
            let Some(message) = state.outbox.take() else { continue };
            state.is_sending = true;
            drop(state);
            let sent = sending.send(&message);
            self.state().is_sending = false;
            self.changed.notify_all();
            // The other side then falls silent, which ends the connection.
            if sent.is_err() {
                return;
            }
        }
    }
}

struct OpenLink {
    stream: TcpStream,
    own_ip: IpAddr,
    sending: LinkSender,
    receiving: LinkReceiver,
}

enum Incoming {
    Link(Box<OpenLink>),
    Relay(Box<RelayConnection>),
}

fn prepare(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(SILENCE))?;
    stream.set_write_timeout(Some(SILENCE))
}

fn open_accepted(mut stream: TcpStream, target: &LinkTarget) -> io::Result<Incoming> {
    prepare(&stream)?;
    Ok(match pair_tls::accept(&mut stream, &target.key)? {
        (Purpose::Relay, tls) => Incoming::Relay(Box::new(RelayConnection::new(stream, tls)?)),
        (Purpose::Link, tls) => Incoming::Link(Box::new(open(stream, tls)?)),
    })
}

fn open_dialled(mut stream: TcpStream, target: &LinkTarget) -> io::Result<OpenLink> {
    prepare(&stream)?;
    let tls = pair_tls::open(&mut stream, Purpose::Link, &target.key)?;
    open(stream, tls)
}

fn open(stream: TcpStream, tls: Connection) -> io::Result<OpenLink> {
    let (sending, receiving) = link_stream::split(&stream, tls)?;
    Ok(OpenLink { own_ip: stream.local_addr()?.ip().to_canonical(), stream, sending, receiving })
}
