//! The event loop. It owns the broker and all sockets, tells the broker what happened, and has its effects carried out.
//!
//! One round of the loop:
//!
//! 1. Tell the broker which disk effects have completed, and what other threads have sent.
//! 2. Accept clients, receive requests, and wake the broker if it asked for that.
//! 3. Tell the broker what has completed in the meantime.
//! 4. Send the replies. They are sent last, so that all replies of a round to one client go out in one system call.
//! 5. Give large reads and computations to the workers.
//! 6. Sleep until something happens.

mod bulk_work;
mod transfers;

use super::advertiser::Advertiser;
use super::backend::{Backend, ExitReason};
use super::clock::{monotonic_ns, now};
use super::copies::Storage;
use super::descriptors::{self, DescriptorLimits};
use super::directory::Directory;
use super::disk::FailedForce;
use super::entrance::{Entrance, StandbyClients};
use super::handshake::{CertificateNames, ToldRefusals};
use super::link::{Link, LinkNews};
use super::listener::{Listener, NewClient};
use super::local::{Connector, LocalClient};
use super::memory::FreedMemory;
use super::net::{self, Connection};
use super::options::{ProcessOptions, ReloadedSettings, SettingsLoader};
use super::partner_probe::PartnerProbe;
use super::passwords::Passwords;
use super::polling::{POLL_NS, Polling};
use super::relay::RelayConnection;
use super::renewal::CurrentTls;
use super::secure::{self, ServerTls};
use super::signals::Signals;
use super::socket::{SharedSocket, Socket};
use super::workers::Workers;
use super::{Disk, advertise, memory};
use crate::http::{StandbyState, StandbyStatus};
use mio::net::UnixStream;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token, Waker};
use plimsoll_core::access::Identity;
use plimsoll_core::broker::Broker;
use plimsoll_core::effect::{ConnectionId, FieldValue, Outcome, Report};
use plimsoll_core::event::{Event, LinkEvent, RelayEvent};
use rustix::fd::{AsRawFd, OwnedFd};
use rustix::time::{Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::mpsc::Receiver;
use std::time::Duration;

const WAKER: Token = Token(0);
const TIMER: Token = Token(1);
const SIGNALS: Token = Token(2);
const RELAY: Token = Token(3);
const FIRST_LISTENER: usize = 4;
/// The token of a connection is its id plus this.
const FIRST_CONNECTION: usize = 1 << 16;

/// Limits of one round, so that no kind of work delays the others for long: connections accepted from one listener,
/// and the time for each step that tells the broker something.
const ACCEPTS: usize = 64;
const STEP_NS: u64 = 1_000_000;
/// The time for the broker's own work, which it can continue at any time.
const WAKE_NS: u64 = STEP_NS / 4;
/// Accepting ends after this time, if it has taken so many clients of a listener.
const ACCEPTS_MIN: usize = 8;
const ACCEPT_NS: u64 = STEP_NS / 4;
/// How often a round sends. Sending makes room, into which the broker may put more replies.
const FLUSHES: usize = 2;
/// How long the loop accepts nobody after the process has run out of descriptors.
const ACCEPT_PAUSE_NS: u64 = 100_000_000;
/// At most this many closed connections do that at the same time.
const LINGERING: usize = 128;
/// How many clients on Unix sockets are accepted when there are as many others as there may be. Their descriptors are among those that are
/// kept for everything else.
const OPERATORS: usize = 8;
/// How long a TLS handshake may take.
const HANDSHAKE_NS: u64 = 10_000_000_000;

/// What the event loops of one process have in common. That of a standby is followed by another one.
pub(super) struct Shared<'a> {
    pub(super) options: ProcessOptions,
    /// The certificate that the broker's configuration describes.
    pub(super) tls: Option<ServerTls>,
    pub(super) current_tls: Option<CurrentTls>,
    pub(super) signals: &'a mut Signals,
    pub(super) reload: &'a mut SettingsLoader,
    pub(super) pairing: Option<Pairing<'a>>,
}

/// What the event loop of a pair needs.
pub(super) struct Pairing<'a> {
    pub(super) link: &'a Link,
    /// The listener to which the other machine sends its clients.
    pub(super) clients: Option<SocketAddr>,
    /// For the page of a standby.
    pub(super) status: Option<StandbyStatus>,
}

/// The event loop and everything that it owns.
pub(super) struct Driver<'a> {
    broker: Broker,
    backend: Backend,
    workers: Workers,
    /// Until this time the loop has a short time slice.
    short_slice_until_ns: Option<u64>,
    poll: Poll,
    timer: OwnedFd,
    /// When the timer will expire, by `monotonic_ns`.
    alarm: Option<u64>,
    signals: &'a mut Signals,
    reload: &'a mut SettingsLoader,
    pairing: Option<Pairing<'a>>,
    /// The connection for direct replication.
    relay: Option<RelayConnection>,
    partner_probe: PartnerProbe,
    /// The broker was told to stop.
    stopping: bool,
    listeners: Vec<Listener>,
    advertiser: Advertiser,
    /// Where the other broker of the pair reaches this one.
    link_ip: Option<IpAddr>,
    /// For the connections that are accepted from now on.
    tls: Option<ServerTls>,
    /// Differs from `tls` after a renewal, until the loop has applied it.
    current_tls: Option<CurrentTls>,
    /// The connections before this one were accepted with earlier CAs.
    tls_since: ConnectionId,
    told_refusals: ToldRefusals,
    /// The options of the start, apart from `config` and `advertised_listeners`, which are those of the last SIGHUP.
    /// They name the files that are read again then.
    options: ProcessOptions,
    /// Connections whose TLS handshake has begun, and when it must be finished, in order.
    handshakes: VecDeque<(u64, ConnectionId)>,
    /// Clients inside the process that have connected.
    local: Receiver<LocalClient>,
    connector: Connector,
    /// Clients may be waiting to be accepted. They are accepted at this time or later.
    accept: bool,
    accept_after_ns: u64,
    next_connection: u64,
    sockets_max: usize,
    /// A buffer to receive into.
    scratch: Vec<u8>,
    /// What was received or sent, and the broker was not told yet.
    untold: Vec<Event>,
    /// Closed connections whose input is dropped, and until when.
    lingering: BTreeMap<Token, (SharedSocket, u64)>,
    polling: Polling,
    freed_memory: FreedMemory,
    /// When the broker was told something last, or the loop looked for events.
    told_ns: u64,
    /// When the loop has last looked for events of the kernel.
    looked_ns: u64,
    /// When the loop tries again to send to clients whose sockets are full, if there are any.
    retry_ns: Option<u64>,
    send_stall: Duration,
    /// Keeps the data directory locked.
    locked: Option<Arc<Directory>>,
}

impl<'a> Driver<'a> {
    /// Prepares the loop.
    ///
    /// # Errors
    /// The process has too few descriptors or threads.
    pub(super) fn new(
        broker: Broker,
        Shared { options, tls, current_tls, signals, reload, pairing }: Shared<'a>,
        (Entrance { listeners, connected }, addresses): (Entrance, Vec<String>),
        Storage { first, path, mut copies }: Storage,
    ) -> io::Result<Driver<'a>> {
        let poll = Poll::new()?;
        let waker = Arc::new(Waker::new(poll.registry(), WAKER)?);
        let (connector, local) = Connector::new(waker.clone(), broker.config().memory_bytes);
        let timer =
            rustix::time::timerfd_create(TimerfdClockId::Monotonic, TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC)?;
        poll.registry().register(&mut SourceFd(&timer.as_raw_fd()), TIMER, Interest::READABLE)?;
        poll.registry().register(&mut SourceFd(&signals.came.as_raw_fd()), SIGNALS, Interest::READABLE)?;
        pairing.iter().for_each(|pairing| pairing.link.attach(waker.clone()));

        let limit = descriptors::raise_limit() - copies.descriptors;
        let shares =
            DescriptorLimits::of(limit, u64::from(options.config.connections_max) + (LINGERING + ACCEPTS) as u64);
        if (shares.sockets as u64) < u64::from(options.config.connections_max) {
            options.log.warn(format!(
                "the process may have {limit} descriptors, enough for {} clients at once, and {} of HTTP; more \
                 than that wait to be accepted, or are refused; raise ulimit -n",
                shares.sockets, shares.http.connections
            ));
        }
        let passwords = Passwords::new(waker.clone());
        let partner_probe = PartnerProbe::new(waker.clone());
        copies.watch(&waker)?;
        let wake = move || {
            // If this fails, the loop sees the completions when it wakes up for another reason.
            let _ = waker.wake();
        };
        let workers = Workers::start(wake.clone())?;
        let root = first.root.try_clone()?;
        let disk = Disk::new(root, Arc::from(path.as_path()), options.disk_threads, shares.files, wake)?;
        let backend = Backend::new(disk, copies, options.log, addresses, passwords);
        let send_stall = Duration::from_millis(options.config.send_stall_ms_max);
        let mut driver = Driver {
            broker,
            backend,
            workers,
            short_slice_until_ns: None,
            poll,
            timer,
            alarm: None,
            signals,
            reload,
            pairing,
            relay: None,
            partner_probe,
            stopping: false,
            advertiser: Advertiser::new(&options, &listeners),
            link_ip: None,
            listeners,
            tls,
            current_tls,
            tls_since: ConnectionId(0),
            told_refusals: ToldRefusals::default(),
            options,
            handshakes: VecDeque::new(),
            local,
            connector,
            accept: false,
            accept_after_ns: 0,
            next_connection: 0,
            sockets_max: shares.sockets,
            scratch: vec![0; net::RECEIVE_BYTES],
            untold: Vec::new(),
            lingering: BTreeMap::new(),
            polling: Polling::default(),
            freed_memory: FreedMemory::default(),
            told_ns: 0,
            looked_ns: monotonic_ns(),
            retry_ns: None,
            send_stall,
            locked: Some(first),
        };
        connected.into_iter().try_for_each(|connected| driver.inherit(connected))?;
        Ok(driver)
    }

    fn inherit(&mut self, StandbyClients { sessions, connections, next_connection }: StandbyClients) -> io::Result<()> {
        self.broker.inherit_clients(sessions);
        self.next_connection = next_connection;
        for (id, mut connection) in connections {
            (connection.to_flush, connection.to_receive, connection.turn) = (false, false, None);
            self.watch(id, &mut connection.stream())?;
            self.add(id, connection);
            self.backend.receive_later(id);
            self.backend.flush_later(id);
        }
        // The CAs were read again meanwhile.
        self.replace_tls(self.tls.clone());
        Ok(())
    }

    /// Runs the loop until the broker has stopped or halted. Returns the exit code.
    ///
    /// # Errors
    /// The kernel refuses to wait for events.
    pub(super) fn run(&mut self) -> io::Result<i32> {
        let mut events = Events::with_capacity(1024);
        self.backend.disk.starting();
        // Accept clients from the beginning. The broker tells them how far its start is.
        self.accept = true;
        for (index, listener) in self.listeners.iter_mut().enumerate() {
            listener.register(self.poll.registry(), Token(FIRST_LISTENER + index))?;
        }
        self.tell(Event::Start);
        loop {
            self.broker.set_gateway_bytes(self.connector.memory().used());
            self.receive_relayed();
            self.take_from_workers();
            self.complete();
            self.accept();
            self.receive();
            self.wake();
            self.complete();
            self.retry();
            self.tell_of_changed_copies();
            if let Some(is_running) = self.partner_probe.poll(self.broker.former_partner()) {
                self.tell(Event::Link(LinkEvent::Probed { is_running }));
            }
            for _ in 0..FLUSHES {
                self.flush();
                self.complete();
            }
            if self.pairing.is_some() {
                self.talk_to_partner();
            }
            self.backend.copies.begin();
            if let Some(code) = self.end() {
                self.pairing.iter().for_each(|pairing| pairing.link.detach());
                return Ok(code);
            }
            // A force in this thread delays everything else. It may run only while all active clients wait.
            self.backend.waiting.advance(self.told_ns);
            self.backend.disk.set_lone(self.backend.waiting.all_wait());
            self.backend.disk.run_deferred();
            self.backend.disk.close_unused(self.told_ns);
            self.give_to_workers();
            if self.freed_memory.is_due(self.broker.memory_bytes(), self.told_ns)
                || self.freed_memory.is_over(self.broker.config().memory_bytes, memory::resident_bytes, self.told_ns)
            {
                memory::release_free();
            }
            if self.backend.disk.has_completions() && self.told_ns < self.looked_ns + STEP_NS {
                continue;
            }
            self.wait(&mut events)?;
            self.told_ns = monotonic_ns();
            self.looked_ns = self.told_ns;
        }
    }

    /// Tells the broker what happened.
    fn tell(&mut self, event: Event) {
        let now = now();
        self.told_ns = now.monotonic_ns;
        self.broker.handle(now, event, &mut self.backend);
    }

    /// Tells the broker which disk effects have completed, also those that complete at once meanwhile.
    fn complete(&mut self) {
        self.backend.disk.collect();
        self.tell_of_failed_forces();
        let mut end_ns = None;
        while let Some((id, result)) = self.backend.disk.take_completion() {
            self.tell(Event::Completed { id, result });
            if self.told_ns >= *end_ns.get_or_insert(self.told_ns + STEP_NS) {
                break;
            }
        }
        while let Some((id, result)) = self.backend.copies.take_completion() {
            self.tell(Event::Completed { id, result });
            if self.told_ns >= *end_ns.get_or_insert(self.told_ns + STEP_NS) {
                break;
            }
        }
        while let Some((id, is_right)) = self.backend.passwords.next() {
            self.tell(Event::Completed { id, result: Ok(Outcome::Checked(is_right)) });
        }
        for token in self.backend.disk.take_warmed() {
            let id = ConnectionId(token);
            if let Some(connection) = self.backend.connections.get_mut(&id) {
                connection.warmed();
                self.backend.flush_later(id);
            }
        }
    }

    fn is_standby(&self) -> bool {
        self.pairing.as_ref().is_some_and(|pairing| pairing.status.is_some())
    }

    fn tell_of_failed_forces(&mut self) {
        while let Some(FailedForce { path, error }) = self.backend.disk.take_failed_force() {
            self.broker.force_failed(None, &path, &error);
            self.tell(Event::Wake);
        }
        while (self.backend.ready || self.is_standby())
            && let Some((copy, FailedForce { path, error })) = self.backend.copies.next_failed_force()
        {
            self.broker.force_failed(Some(copy), &path, &error);
            self.tell(Event::Wake);
        }
    }

    fn tell_of_changed_copies(&mut self) {
        while self.backend.ready
            && let Some((copy, found)) = self.backend.copies.next_replacement()
        {
            self.broker.replace_copy(copy, found);
            self.tell(Event::Wake);
        }
        if self.backend.ready
            && let Some((store, reason)) = self.backend.copies.changed_deletion_refusal()
        {
            self.broker.set_deletion_refusal(store, reason.as_deref());
            self.tell(Event::Wake);
        }
    }

    /// Passes on what the other broker of the pair has said, and what this one has to say.
    fn talk_to_partner(&mut self) {
        let Some(Pairing { link, clients, .. }) = self.pairing else { return };
        while let Some(heard) = link.next() {
            match heard {
                LinkNews::Connected(ip) => {
                    self.link_ip = Some(ip);
                    self.advertise_to_partner();
                    self.tell(Event::Link(LinkEvent::Connected { own_address: self.own_address(ip, clients) }));
                }
                LinkNews::Message(bytes) => self.tell(Event::Link(LinkEvent::Received(bytes))),
                LinkNews::OtherVersion => self.tell(Event::Link(LinkEvent::OtherVersion)),
                LinkNews::Refused => self.tell(Event::Link(LinkEvent::Refused)),
            }
        }
        let (target, message) = self.broker.link();
        link.carry_out(target, message);
        self.send_relayed(link);
        if let Some(Pairing { status: Some(status), .. }) = &self.pairing {
            let state = match self.broker.silent_ms() {
                _ if self.broker.decision().is_some() => StandbyState::TakingOver,
                Some(silent_ms) => StandbyState::Watching(Duration::from_millis(silent_ms)),
                None => StandbyState::NoStore,
            };
            status.set(state, self.broker.pair_status());
        }
    }

    fn receive_relayed(&mut self) {
        let Some(relay) = self.relay.as_mut().filter(|relay| relay.is_readable) else { return };
        let mut bytes = Vec::new();
        let received = relay.receive(&mut bytes);
        if !bytes.is_empty() {
            self.tell(Event::Relay(RelayEvent::Received(bytes.into())));
        }
        if received.is_err() {
            self.lose_relay();
        }
    }

    /// Does what [`Broker::take_relay_output`] says, and takes a new connection from the link.
    fn send_relayed(&mut self, link: &Link) {
        loop {
            let output = self.broker.take_relay_output();
            self.relay.take_if(|_| output.must_close);
            if self.relay.as_mut().is_some_and(|relay| relay.send(output.outbox).is_err()) {
                self.lose_relay();
            }
            let Some(mut relay) = link.take_relay(output.is_wanted && self.relay.is_none()) else { return };
            if relay.register(self.poll.registry(), RELAY).is_ok() {
                self.relay = Some(relay);
                self.tell(Event::Relay(RelayEvent::Connected));
            }
        }
    }

    fn lose_relay(&mut self) {
        self.relay = None;
        self.tell(Event::Relay(RelayEvent::Closed));
    }

    /// Where the clients of the other broker reach this one. `link_ip`: where that broker itself does.
    fn own_address(&self, link_ip: IpAddr, clients: Option<SocketAddr>) -> String {
        let certificate = self.tls.as_ref().and_then(|tls| tls.chain.first());
        let found = || Some(advertise::for_partner(clients?, link_ip, certificate));
        self.options.advertise.clone().or_else(found).unwrap_or_default()
    }

    fn advertise_to_partner(&mut self) {
        let Some(link_ip) = self.link_ip else { return };
        let certificate = self.tls.as_ref().and_then(|tls| tls.chain.first());
        self.tell(Event::Link(LinkEvent::Listeners(self.advertiser.for_partner(&self.options, link_ip, certificate))));
    }

    /// The options of the start, with what reloads have changed.
    pub(super) fn current_options(&self) -> ProcessOptions {
        ProcessOptions { config: self.broker.config().clone(), ..self.options.clone() }
    }

    pub(super) fn broker(&self) -> &Broker {
        &self.broker
    }

    /// For a standby that has ended: waits until the process can lock its directories again. Returns its clients.
    pub(super) fn release(&mut self) -> io::Result<Entrance> {
        self.locked = None;
        self.backend.copies.release();
        self.listeners.iter_mut().try_for_each(|listener| listener.deregister(self.poll.registry()))?;
        let sessions = self.broker.bequeath_clients();
        let connections = Vec::from_iter(self.backend.connections.extract_if(|id, _| sessions.contains(*id)));
        for (_, connection) in &connections {
            self.poll.registry().deregister(&mut *connection.stream())?;
        }
        let connected = StandbyClients { sessions, connections, next_connection: self.next_connection };
        Ok(Entrance { listeners: std::mem::take(&mut self.listeners), connected: Some(connected) })
    }

    /// For gateways in other threads of this process.
    pub(super) fn connector(&self) -> Connector {
        self.connector.clone()
    }

    fn accept(&mut self) {
        while let Ok(LocalClient { stream, peer }) = self.local.try_recv() {
            let socket = Socket::Unix(UnixStream::from_std(stream));
            self.connect(NewClient { socket, peer, identity: Identity::Unknown });
        }
        if !self.accept || self.stopping || monotonic_ns() < self.accept_after_ns {
            return;
        }
        self.accept = false;
        let end_ns = self.told_ns + ACCEPT_NS;
        for index in 0..self.listeners.len() {
            for accepted in 1..=ACCEPTS {
                // Some more are for the operator, who comes by a Unix socket.
                let places = self.sockets_max + if self.listeners[index].is_unix() { OPERATORS } else { 0 };
                if self.backend.connections.len() + self.lingering.len() >= places {
                    self.accept_later();
                    break;
                }
                match self.listeners[index].accept(self.tls.as_ref().map(|tls| &tls.config)) {
                    Ok(client) => self.connect(client),
                    Err(error) if error.kind() == io::ErrorKind::WouldBlock => break,
                    Err(error) if descriptors::are_used_up(&error) => {
                        self.backend.disk.give_back_descriptors(8);
                        self.accept_later();
                        return;
                    }
                    // This client has disconnected already. Try the next one.
                    Err(_) => {}
                }
                if accepted >= ACCEPTS_MIN && self.told_ns >= end_ns {
                    break;
                }
            }
            // If more clients wait, the next round continues. The listener doesn't announce them again.
            self.accept |= self.has_waiting(index);
        }
    }

    fn accept_later(&mut self) {
        self.accept = true;
        self.accept_after_ns = monotonic_ns() + ACCEPT_PAUSE_NS;
    }

    /// Whether clients may wait at a listener. If poll fails they may, and nothing would announce them again.
    fn has_waiting(&self, index: usize) -> bool {
        let mut fds = [rustix::event::PollFd::new(&self.listeners[index], rustix::event::PollFlags::IN)];
        let zero = Timespec { tv_sec: 0, tv_nsec: 0 };
        rustix::event::poll(&mut fds, Some(&zero)) != Ok(0)
    }

    fn connect(&mut self, NewClient { mut socket, peer, identity }: NewClient) {
        let id = ConnectionId(self.next_connection);
        if self.watch(id, &mut socket).is_err() {
            return;
        }
        self.next_connection += 1;
        self.add(id, Connection::new(socket, self.send_stall));
        self.tell(Event::Connected { connection: id, peer, identity });
        self.advertise_to(id);
    }

    fn watch(&self, id: ConnectionId, socket: &mut Socket) -> io::Result<()> {
        self.poll.registry().register(socket, token_of(id), Interest::READABLE | Interest::WRITABLE)
    }

    fn add(&mut self, id: ConnectionId, connection: Connection) {
        if connection.is_handshaking() {
            self.handshakes.push_back((monotonic_ns() + HANDSHAKE_NS, id));
        }
        self.backend.connections.insert(id, connection);
    }

    /// Tells the broker which address this client is to be told. A TLS handshake and a reload can change that.
    #[cold]
    fn advertise_to(&mut self, id: ConnectionId) {
        let Some(socket) = self.backend.connections.get(&id).map(Connection::stream) else { return };
        let local = socket.local_address();
        let (listener, chosen) = self.advertiser.for_client(&self.options, local);
        let certificate = self.tls.as_ref().and_then(|tls| tls.chain.first()).filter(|_| !socket.is_handshaking());
        let named = || advertise::with_tls(local?, socket.server_name(), certificate?);
        let address = chosen.map(str::to_owned).or_else(named).or_else(|| Some(local?.to_string()));
        drop(socket);
        if let Some(address) = address {
            self.tell(Event::Reached { connection: id, address, listener });
        }
    }

    /// Wakes the broker if it asked for that. If it has more work than for one event, it asks again at once.
    fn wake(&mut self) {
        let begun_ns = monotonic_ns();
        let mut now_ns = begun_ns;
        while now_ns < begun_ns + WAKE_NS && self.broker.next_wake().is_some_and(|at| at <= now_ns) {
            self.tell(Event::Wake);
            now_ns = monotonic_ns();
        }
    }

    /// Sleeps until something happens, and notes what it was.
    fn wait(&mut self, events: &mut Events) -> io::Result<()> {
        let now_ns = monotonic_ns();
        self.connector.record_turn(self.looked_ns, now_ns);
        let next_wake = self.broker.next_wake();
        let has_work = !self.backend.to_receive.is_empty()
            || !self.backend.to_flush.is_empty()
            || self.backend.disk.has_completions()
            || self.backend.copies.has_completions()
            || self.relay.as_ref().is_some_and(|relay| relay.is_readable)
            || (self.accept && !self.stopping && self.accept_after_ns <= now_ns)
            || next_wake.is_some_and(|at| at <= now_ns);
        let idle = !has_work
            && !self.polling.is_on(now_ns)
            // Waking up so soon would take longer than to stay awake.
            && next_wake.is_none_or(|at| at > now_ns + POLL_NS)
            && self.set_alarm(now_ns)?
            && self.workers.fall_asleep()
            && self.backend.disk.fall_asleep();
        match self.poll.poll(events, if idle { None } else { Some(Duration::ZERO) }) {
            Ok(()) if !idle && !has_work && events.is_empty() => {
                std::thread::yield_now();
                self.polling.yielded(now_ns, monotonic_ns());
            }
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::Interrupted => return Ok(()),
            Err(error) => return Err(error),
        }
        if idle && !self.backend.disk.is_running() && !self.backend.waiting.all_wait() {
            self.polling.slept(monotonic_ns() - now_ns);
        }
        for event in events.iter() {
            match event.token() {
                WAKER => {}
                TIMER => {
                    let _ = rustix::io::read(&self.timer, &mut [0_u8; 8]);
                    self.alarm = None;
                }
                SIGNALS => self.signalled(),
                RELAY => self.relay.iter_mut().for_each(|relay| relay.is_readable = true),
                Token(listener) if listener < FIRST_CONNECTION => self.accept = true,
                token => self.notice(token, event),
            }
        }
        while let Some((_, id)) = self.handshakes.pop_front_if(|(until, _)| *until <= monotonic_ns()) {
            if self.backend.connections.get(&id).is_some_and(Connection::is_handshaking) {
                self.backend.cut(id);
            }
        }
        if !self.lingering.is_empty() {
            let now_ns = monotonic_ns();
            self.lingering.retain(|_, (_, until)| *until > now_ns);
        }
        Ok(())
    }

    fn notice(&mut self, token: Token, event: &mio::event::Event) {
        let id = ConnectionId((token.0 - FIRST_CONNECTION) as u64);
        if let Some(connection) = self.backend.connections.get_mut(&id) {
            connection.notice(event);
            if connection.cut || (event.is_writable() && !connection.is_empty()) {
                self.backend.flush_later(id);
            }
            self.backend.receive_later(id);
        } else if let Some((stream, _)) = self.lingering.get(&token)
            && net::drain(&stream.lock(), &mut self.scratch)
        {
            self.lingering.remove(&token);
        }
    }

    fn signalled(&mut self) {
        self.signals.clear();
        // A standby that has decided is at its end, and leaves the reload to the broker that follows it.
        if self.broker.decision().is_none() && self.signals.take_reload() {
            self.read_configuration();
        }
        if self.broker.decision().is_none() {
            self.apply_renewal();
        }
        if self.signals.take_takeover() {
            if self.broker.order_takeover() {
                self.tell(Event::Wake);
            } else {
                let message = "the signal USR1 is ignored: it is for a standby, and this broker serves";
                self.backend.log.warn(message.to_owned());
            }
        }
        if self.signals.is_stop() {
            self.stop();
        }
    }

    /// Reads the settings again. If they have a mistake, they are reported and nothing changes.
    fn read_configuration(&mut self) {
        let requested =
            (self.reload)().and_then(|requested| self.options.validate(&requested.config).map(|()| requested));
        match requested.and_then(|requested| Ok((requested, secure::read(&self.options)?))) {
            Ok((ReloadedSettings { mut config, advertised_listeners, kept }, secured)) => {
                secured.warnings.into_iter().for_each(|warning| self.backend.log.warn(warning));
                let mut changed_elsewhere = secure::changed(self.tls.as_ref(), secured.tls.as_ref());
                if let (Some(current), Some(tls)) = (&self.current_tls, &secured.tls) {
                    current.set(tls.clone());
                }
                self.replace_tls(secured.tls);
                if advertised_listeners != self.options.advertised_listeners {
                    self.options.advertised_listeners = advertised_listeners;
                    self.advertise_again();
                    changed_elsewhere.push("advertise-listener");
                }
                (config.users, config.process) = (secured.users, secured.process);
                config.memory_bytes = memory::budget(config.memory_bytes);
                self.options.config = config.clone();
                self.tell(Event::Reconfigure { config: Box::new(config), changed_elsewhere, kept_elsewhere: kept });
                self.connector.memory().set_budget(self.broker.config().memory_bytes);
            }
            Err(message) => {
                let fields = vec![("reason", FieldValue::Text(message))];
                self.backend.log.print(&Report { name: "CONFIG_REFUSED", fields });
            }
        }
    }

    /// Only the certificate changes. The files of settings and users may be half edited, and wait for SIGHUP.
    fn apply_renewal(&mut self) {
        let Some(renewed) = self.current_tls.as_ref().map(CurrentTls::get) else { return };
        let changed_elsewhere = secure::changed(self.tls.as_ref(), Some(&renewed));
        if changed_elsewhere.is_empty() {
            return;
        }
        self.options.config.process = renewed.compared(&self.options);
        self.replace_tls(Some(renewed));
        // Not the broker's own configuration: in a pair, that can have values which it holds for its predecessor.
        let config = Box::new(self.options.config.clone());
        self.tell(Event::Reconfigure { config, changed_elsewhere, kept_elsewhere: Vec::new() });
    }

    /// Clients ask for addresses on the connections that they have.
    fn advertise_again(&mut self) {
        for id in self.backend.connections.keys().copied().collect::<Vec<_>>() {
            self.advertise_to(id);
        }
        self.advertise_to_partner();
    }

    /// Also ends the connections that the new CAs would refuse. A handshake that has begun is checked when it ends.
    fn replace_tls(&mut self, tls: Option<ServerTls>) {
        self.tls = tls;
        self.tls_since = ConnectionId(self.next_connection);
        for id in self.backend.connections.keys().copied().collect::<Vec<_>>() {
            self.cut_if_untrusted(id);
        }
    }

    /// Returns whether the connection was cut.
    fn cut_if_untrusted(&mut self, id: ConnectionId) -> bool {
        let (Some(tls), Some(connection)) = (&self.tls, self.backend.connections.get(&id)) else { return false };
        let Err(error) = tls.verify(connection.stream().certificates()) else { return false };
        let CertificateNames { dns, common } = CertificateNames::of(connection.stream().certificates());
        let name = dns.or(common.filter(|_| self.options.trusts_common_name)).unwrap_or_else(|| "(unknown)".to_owned());
        let fields = [("action", "CERTIFICATE_REFUSED".to_owned()), ("user", name), ("reason", error.to_string())];
        self.backend
            .log
            .print(&Report { name: "AUDIT", fields: fields.map(|(key, text)| (key, FieldValue::Text(text))).into() });
        self.backend.cut(id);
        true
    }

    /// Tells the broker to stop cleanly.
    fn stop(&mut self) {
        if !self.stopping {
            self.stopping = true;
            // New clients are refused from now on.
            self.listeners.clear();
            self.tell(Event::Stop);
        }
    }

    /// Sets the timer to the next time at which something is due. `false`: something is due already.
    fn set_alarm(&mut self, now_ns: u64) -> io::Result<bool> {
        let mut due = self.broker.next_wake();
        let mut also = |at: u64| due = Some(due.map_or(at, |due| due.min(at)));
        if self.accept && !self.stopping {
            also(self.accept_after_ns);
        }
        if let Some((until, _)) = self.handshakes.front() {
            also(*until);
        }
        self.retry_ns.into_iter().chain(self.freed_memory.due_ns).for_each(&mut also);
        if let Some(at) = self.backend.disk.next_closing_ns() {
            also(at);
        }
        if let Some(until) = self.lingering.values().map(|(_, until)| *until).min() {
            also(until);
        }
        if let Some(ExitReason { since_ns: Some(since_ns), at_most_ns, at_least_ns, .. }) = self.backend.ending {
            let at = since_ns + at_least_ns;
            also(if at > now_ns { at } else { since_ns + at_most_ns });
        }
        let Some(due) = due else { return Ok(true) };
        if due <= now_ns {
            return Ok(false);
        }
        // If the timer expires earlier, leave it: setting it again costs as much as waking up once for nothing.
        if self.alarm.is_none_or(|alarm| alarm > due) {
            let value = Timespec { tv_sec: (due / 1_000_000_000) as i64, tv_nsec: (due % 1_000_000_000) as _ };
            let once = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: value };
            rustix::time::timerfd_settime(&self.timer, TimerfdTimerFlags::ABSTIME, &once)?;
            self.alarm = Some(due);
        }
        Ok(true)
    }

    /// The exit code, when the process is to end and has sent its last replies, or has no more time for them.
    fn end(&mut self) -> Option<i32> {
        let ending = self.backend.ending.as_mut()?;
        let now_ns = monotonic_ns();
        let since_ns = *ending.since_ns.get_or_insert(now_ns);
        let all_sent = self.backend.connections.values().all(Connection::is_empty);
        let due = now_ns >= since_ns + ending.at_most_ns || (all_sent && now_ns >= since_ns + ending.at_least_ns);
        due.then_some(ending.exit_code)
    }
}

impl Drop for Driver<'_> {
    fn drop(&mut self) {
        self.end_short_slice();
        for (_, connection) in std::mem::take(&mut self.backend.connections) {
            let _ = connection.end();
        }
    }
}

fn token_of(id: ConnectionId) -> Token {
    Token(FIRST_CONNECTION + id.0 as usize)
}
