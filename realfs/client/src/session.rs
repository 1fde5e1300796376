//! What both clients do: connect, send requests and receive their replies.

use crate::backoff::Backoff;
use crate::connection::Connection;
use crate::error::{Code, Error};
use crate::failover;
use crate::history::History;
use crate::in_flight::InFlight;
use crate::options::Options;
use crate::position::Position;
use crate::socket::{OpenError, Socket};
use crate::transport::Transport;
use crate::wire::{Batch, BatchParser, Progress, Word, encode_request, expect_reply, parse_number, unexpected};
use crate::worker_terms::WorkerTerms;
use std::collections::BTreeMap;
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// The pause before a request is sent again to a broker that is starting.
const STARTING_PAUSE: Duration = Duration::from_millis(200);
/// A longer wait for a starting broker is reported.
const STARTING_SILENCE: Duration = Duration::from_secs(5);
/// After a pause of this length the client checks its connection before it sends. A busy client saves that system call.
const IDLE: Duration = Duration::from_millis(5);
/// The requests that rely on what the broker keeps for a connection: a position, leases, a name or a snapshot.
const STATEFUL: [&str; 9] = ["FETCH", "ACK", "RESERVE", "CLAIM", "CONFIRM", "ABORT", "EXTEND", "CONSUMER", "SNAPSHOT"];

/// A connection to a broker, which is made again when it is lost.
#[derive(Debug)]
pub(crate) struct Session<T> {
    pub(crate) address: String,
    /// Whether it can connect again after the connection was lost.
    pub(crate) reconnects: bool,
    /// The addresses in `address`, beginning with that of the last connection.
    addresses: Vec<String>,
    /// Whether the next connection can lead to another broker.
    pub(crate) fails_over: bool,
    /// A broker that halts or stops accepts connections until its process ends. So from now on even a single address is probed.
    has_met_an_ending_broker: bool,
    /// The request WORKER, with which each connection begins. Empty: none.
    introduction: Vec<u8>,
    /// Each connection tells the broker that it belongs to this worker.
    worker: Option<u64>,
    /// The deadline of the last request whose wait for a starting broker was reported.
    told_of_start: Option<Instant>,
    /// How many connections were made.
    pub(crate) connections: u64,
    /// How many of them went to another address than the one before.
    pub(crate) failovers: u64,
    /// When the broker last said whether it is healthy.
    checked: Instant,
    /// Grows with each lost connection, until a request succeeds. Connecting proves nothing: a proxy accepts even without a broker.
    pub(crate) backoff: Backoff,
    /// The earliest time for the next connection. It counts from the start of the last one, so one that has lasted is replaced at once.
    reconnect_at: Instant,
    /// By the name of the topic, and the first position of the log.
    histories: BTreeMap<(String, Position), History>,
    pub(crate) options: Options,
    /// `None` after it was lost. The next request connects again.
    pub(crate) connection: Option<Connection<T>>,
    /// A request has begun, and its reply was not received. If that is so when the next one begins, its caller has given up waiting.
    pub(crate) is_asking: bool,
    /// When the last request ended.
    idle_since: Instant,
    /// Whether a connection that was closed between two requests is replaced without an error.
    pub(crate) replaces_closed: bool,
    /// A request in [`STATEFUL`] was sent on this connection.
    has_state: bool,
    /// Such a connection was replaced. The next request in [`STATEFUL`] fails with this.
    unreported_loss: Option<Error>,
    pub(crate) publishes: InFlight,
    /// Why the last lost connection was lost.
    pub(crate) loss: Option<Error>,
    parser: BatchParser,
}

impl<T: Transport> Session<T> {
    fn new(address: &str, reconnects: bool, options: Options) -> Session<T> {
        let addresses = if reconnects { failover::addresses(address) } else { vec![address.to_owned()] };
        Session {
            address: address.to_owned(),
            reconnects,
            fails_over: addresses.len() > 1,
            addresses,
            has_met_an_ending_broker: false,
            introduction: Vec::new(),
            told_of_start: None,
            worker: None,
            connections: 0,
            failovers: 0,
            checked: Instant::now(),
            backoff: Backoff::default(),
            reconnect_at: Instant::now(),
            histories: BTreeMap::new(),
            options,
            connection: None,
            is_asking: false,
            idle_since: Instant::now(),
            replaces_closed: reconnects,
            has_state: false,
            unreported_loss: None,
            publishes: InFlight::default(),
            loss: None,
            parser: BatchParser::default(),
        }
    }

    pub(crate) async fn connect(address: &str, options: Options) -> Result<Session<T>, Error> {
        let mut session = Session::new(address, true, options);
        session.connected().await?;
        Ok(session)
    }

    pub(crate) async fn over(stream: UnixStream, address: &str, options: Options) -> Result<Session<T>, Error> {
        let mut session = Session::new(address, false, options.clone());
        let name = address.to_owned();
        let socket = T::run(move || Socket::over(stream.into(), &name, &options)).await?;
        let mut connection = session.connection_over(socket)?;
        if let Some(request) = session.options.features.request() {
            connection.introduce(&request);
        }
        session.connection = Some(connection);
        Ok(session)
    }

    fn connection_over(&self, socket: Socket) -> Result<Connection<T>, Error> {
        let transport = T::over(socket)
            .map_err(|error| Error::Connect { address: self.address.clone(), detail: error.to_string() })?;
        let mut connection = Connection::new(self.current_address(), transport);
        if let Some(worker) = self.worker {
            connection.introduce(&join_request(worker));
        }
        if !self.introduction.is_empty() {
            connection.introduce(&self.introduction);
        }
        Ok(connection)
    }

    pub(crate) fn introduce_worker(&mut self, terms: &WorkerTerms<'_>) {
        let request = terms.encode();
        let is_known =
            request == self.introduction || (self.introduction.is_empty() && *terms == WorkerTerms::default());
        if !is_known {
            self.idle_connection().into_iter().for_each(|connection| connection.introduce(&request));
            self.introduction = request;
        }
    }

    pub(crate) fn join_worker(&mut self, worker: u64) {
        self.worker = Some(worker);
        if let Some(connection) = self.idle_connection() {
            connection.introduce(&join_request(worker));
        }
    }

    /// If a reply is outstanding, an introduction is left to the next connection.
    fn idle_connection(&mut self) -> Option<&mut Connection<T>> {
        let is_idle = !self.is_asking && self.in_flight() == 0;
        self.connection.as_mut().filter(|_| is_idle)
    }

    pub(crate) fn current_address(&self) -> &str {
        &self.addresses[0]
    }

    /// The connection, ready for a request. Connects if there is none.
    pub(crate) async fn connected(&mut self) -> Result<&mut Connection<T>, Error> {
        self.drop_if_cancelled();
        if self.connection.is_none() {
            if !self.reconnects {
                let detail = "the connection was lost and can't be made again".to_owned();
                return Err(Error::Connect { address: self.address.clone(), detail });
            }
            self.connection = Some(self.connect_patiently().await?);
        }
        let connection = self.connection.as_mut().expect("there is one now");
        let lent = std::mem::take(&mut connection.lent);
        connection.inbox.consume(lent);
        if self.in_flight() == 0 && self.is_check_due() {
            self.check().await;
        }
        Ok(self.connection.as_mut().expect("there is one now"))
    }

    /// The reply to a cancelled request may still come, and would be taken for that to the next one.
    fn drop_if_cancelled(&mut self) {
        if std::mem::take(&mut self.is_asking) {
            self.publishes.sent.clear();
            self.disconnect();
        }
    }

    /// A request on a connection that the broker has already closed would have an unknown outcome for no reason.
    pub(crate) fn drop_if_closed(&mut self) {
        let is_idle = !self.is_asking && self.in_flight() == 0 && self.idle_since.elapsed() >= IDLE;
        if let Some(connection) = self.connection.as_mut().filter(|_| is_idle && self.replaces_closed)
            && !connection.is_quiet()
        {
            self.loss = Some(connection.disconnected(&"the broker closed it"));
            if self.has_state {
                self.unreported_loss = self.loss.clone();
            }
            self.disconnect();
        }
    }

    pub(crate) fn disconnect(&mut self) {
        (self.connection, self.has_state) = (None, false);
        self.publishes.record_disconnect();
    }

    pub(crate) fn record_idle(&mut self) {
        (self.is_asking, self.idle_since) = (false, Instant::now());
    }

    /// The check happens before the next request that finds nothing in flight.
    pub(crate) fn is_check_due(&self) -> bool {
        self.addresses.len() > 1 && self.checked.elapsed() >= failover::CHECK_INTERVAL
    }

    /// Leaves a broker that has lost its store, if another one serves. It can't learn that it is fenced, and would answer for ever.
    ///
    /// The next request then fails as after any lost connection: its caller must know that leases and unforced publishes stay behind.
    async fn check(&mut self) {
        let connection = self.connection.as_mut().expect("the caller has connected");
        self.is_asking = true;
        connection.outbox.extend_from_slice(failover::PROBE);
        connection.flush(self.options.reply_timeout).await;
        let health = connection.receive_line(self.options.reply_timeout).await.and_then(|end| {
            let health = failover::is_healthy(&connection.inbox.unused()[..end]);
            connection.inbox.consume(end + 1);
            health
        });
        connection.abandoned = match health {
            Ok(true) => None,
            Ok(false) => {
                let (others, options) = (self.addresses[1..].to_vec(), self.options.clone());
                let other = T::run(move || failover::first_healthy(others, &options)).await;
                other.map(|other| connection.disconnected(&format!("{other} has taken over")))
            }
            Err(error) if error.is_indeterminate() => Some(error),
            Err(error) => Some(connection.disconnected(&error)),
        };
        (self.is_asking, self.checked) = (false, Instant::now());
    }

    /// One attempt to connect. The broker of the lost connection is tried last.
    async fn open(&mut self) -> Result<Socket, OpenError> {
        let (mut addresses, options) = (self.addresses.clone(), self.options.clone());
        let probes = addresses.len() > 1 || self.has_met_an_ending_broker;
        let first = usize::from(self.connections > 0);
        addresses.rotate_left(first);
        let open = move || {
            let (index, mut socket) = match probes {
                true => failover::find(&addresses, &options)?,
                false => (0, Socket::open_one(&addresses[0], &options)?),
            };
            socket.enable_features(&addresses[index], &options).map(|()| (index, socket))
        };
        let (index, socket) = T::run(open).await?;
        let index = (first + index) % self.addresses.len();
        self.addresses.rotate_left(index);
        self.failovers += u64::from(self.connections > 0 && index > 0);
        self.connections += 1;
        (self.checked, self.reconnect_at) = (Instant::now(), Instant::now());
        Ok(socket)
    }

    /// Another attempt would not correct a password, an address or a certificate. But a broker that was trusted before may be renewing its certificate.
    fn is_permanent(&self, failure: &OpenError) -> bool {
        let is_wrong_server = matches!(failure.error, Error::OldBroker { .. } | Error::HttpPort | Error::Protocol(_));
        failure.error.is(Code::Denied) || is_wrong_server || (failure.is_untrusted && self.connections == 0)
    }

    async fn connect_patiently(&mut self) -> Result<Connection<T>, Error> {
        let deadline = Instant::now() + self.options.reconnect_for;
        if let Some(pause) = self.reconnect_at.checked_duration_since(Instant::now()) {
            T::sleep(pause).await;
        }
        let mut attempts = Backoff::default();
        let mut on_wait = self.options.on_wait;
        loop {
            let pause = attempts.next_pause();
            match self.open().await {
                Err(failure) if !self.is_permanent(&failure) && Instant::now() + pause <= deadline => {
                    if let Some(tell) = on_wait.take() {
                        tell(&failure.error);
                    }
                    T::sleep(pause).await;
                }
                opened => return self.connection_over(opened.map_err(|failure| failure.error)?),
            }
        }
    }

    pub(crate) fn free(&mut self) {
        self.parser = BatchParser::default();
        if let Some(connection) = &mut self.connection {
            connection.shrink();
        }
    }

    pub(crate) fn is_ready(&mut self) -> bool {
        let is_clean = !self.is_asking && self.in_flight() == 0;
        is_clean && self.connection.as_mut().is_some_and(Connection::is_quiet)
    }

    pub(crate) async fn flush(&mut self) {
        if let Some(connection) = &mut self.connection {
            connection.flush(self.options.reply_timeout).await;
        }
    }

    /// Sends a request of one line and receives its reply of one line. `parse` is given what follows `start` in the reply.
    pub(crate) async fn ask<R>(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        words: &[Word<'_>],
        start: &str,
        parse: impl Fn(&[u8]) -> Option<R>,
    ) -> Result<R, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = match self.send(verb, topic, words).await {
                Ok(()) => self.receive_line(|line| expect_reply(line, start, &parse)).await,
                Err(error) => Err(error),
            };
            if !self.is_starting(&reply, deadline).await {
                return reply;
            }
        }
    }

    pub(crate) fn start_deadline(&self) -> Instant {
        Instant::now() + self.options.start_timeout
    }

    /// Notes that a request has ended. If the broker has answered that it is starting, it has done nothing of the request: waits, and
    /// returns true.
    ///
    /// The loops around this are repeated. With an async closure for what differs, a task could not take the client to another thread.
    pub(crate) async fn is_starting<R>(&mut self, reply: &Result<R, Error>, deadline: Instant) -> bool {
        self.record_idle();
        if reply.is_ok() {
            self.backoff = Backoff::default();
        }
        let error = match reply {
            Err(error) if error.is(Code::Starting) => error,
            _ => return false,
        };
        let now = Instant::now();
        if now >= deadline {
            return false;
        }
        let waited = self.options.start_timeout.saturating_sub(deadline - now);
        if waited >= STARTING_SILENCE
            && self.told_of_start != Some(deadline)
            && let Some(tell) = self.options.on_wait
        {
            self.told_of_start = Some(deadline);
            tell(error);
        }
        T::sleep(STARTING_PAUSE).await;
        true
    }

    /// Sends a request and receives its reply: a line that begins with `start` for each entry, and `END <count>`.
    pub(crate) async fn list<R>(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        words: &[Word<'_>],
        start: &str,
        parse: impl Fn(&[u8]) -> Option<R>,
    ) -> Result<Vec<R>, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = match self.send(verb, topic, words).await {
                Ok(()) => self.receive_list(start, &parse).await,
                Err(error) => Err(error),
            };
            if !self.is_starting(&reply, deadline).await {
                return reply;
            }
        }
    }

    async fn receive_list<R>(&mut self, start: &str, parse: &impl Fn(&[u8]) -> Option<R>) -> Result<Vec<R>, Error> {
        let mut found = Vec::new();
        loop {
            let count = found.len() as u64;
            let read = |line: &[u8]| match line.strip_prefix(b"END ") {
                Some(number) if parse_number(number) == Some(count) => Ok(None),
                Some(_) => Err(unexpected(&format!("END {count}"), line)),
                None => expect_reply(line, start, parse).map(Some),
            };
            match self.receive_line(read).await? {
                Some(entry) => found.push(entry),
                None => return Ok(found),
            }
        }
    }

    /// Sends a request and receives its reply: messages. The broker may wait for `wait_ms` before it replies.
    pub(crate) async fn messages(
        &mut self,
        verb: &str,
        topic: Option<&str>,
        words: &[Word<'_>],
        wait_ms: u64,
    ) -> Result<Batch<'_>, Error> {
        let deadline = self.start_deadline();
        loop {
            let reply = match self.send(verb, topic, words).await {
                Ok(()) => {
                    let received = self.receive_messages(topic, Duration::from_millis(wait_ms)).await;
                    self.record_loss(received)
                }
                Err(error) => Err(error),
            };
            if !self.is_starting(&reply, deadline).await {
                reply?;
                break;
            }
        }
        let connection = self.connection.as_ref().expect("the reply has just been received");
        Ok(self.parser.batch(&connection.inbox.unused()[..connection.lent]))
    }

    pub(crate) fn history(&mut self, topic: &str, log: Position) -> &mut History {
        self.histories.entry((topic.to_owned(), log.with_offset(0))).or_default()
    }

    /// Adds the messages that were just received to the topic's history, and returns them.
    pub(crate) fn remember_reply(&mut self, topic: &str, log: Position) -> Batch<'_> {
        let connection = self.connection.as_ref().expect("the reply has just been received");
        let batch = self.parser.batch(&connection.inbox.unused()[..connection.lent]);
        self.histories.entry((topic.to_owned(), log.with_offset(0))).or_default().remember(batch);
        batch
    }

    async fn receive_messages(&mut self, topic: Option<&str>, wait: Duration) -> Result<(), Error> {
        let timeout = self.options.reply_timeout + wait;
        let connection = self.connection.as_mut().expect("the request was sent on this connection");
        self.parser.clear();
        self.parser.set_topic(topic.unwrap_or_default());
        loop {
            match self.parser.advance(connection.replies())? {
                Progress::NeedMore => connection.fill(timeout).await?,
                Progress::Whole(bytes) => {
                    connection.lent = bytes;
                    return Ok(());
                }
                Progress::Refused(error, bytes) => {
                    connection.lent = bytes;
                    return Err(Error::Broker(error));
                }
            }
        }
    }

    pub(crate) async fn send(&mut self, verb: &str, topic: Option<&str>, words: &[Word<'_>]) -> Result<(), Error> {
        self.check_none_in_flight()?;
        let mut request = Vec::new();
        encode_request(&mut request, verb, topic, words)?;
        // After a failover, `read` must compare the logs first. So it checks the connection itself.
        if !(self.fails_over && verb == "READ") {
            self.drop_if_closed();
        }
        self.connected_for(STATEFUL.contains(&verb)).await?;
        self.send_now(&request).await;
        Ok(())
    }

    /// As [`Session::connected`]. `is_stateful`: the request is like those in [`STATEFUL`].
    pub(crate) async fn connected_for(&mut self, is_stateful: bool) -> Result<&mut Connection<T>, Error> {
        if let Some(loss) = self.unreported_loss.take_if(|_| is_stateful) {
            return Err(loss);
        }
        self.connected().await?;
        self.has_state |= is_stateful;
        Ok(self.connection.as_mut().expect("there is one now"))
    }

    /// Sends a request on the connection that the caller has made sure of.
    pub(crate) async fn send_now(&mut self, request: &[u8]) {
        self.connection.as_mut().expect("the caller has connected").outbox.extend_from_slice(request);
        self.is_asking = true;
        self.flush().await;
    }

    /// Replies come in the order of the requests. So the replies to publishes must be taken before another request is sent.
    pub(crate) fn check_none_in_flight(&mut self) -> Result<(), Error> {
        self.drop_if_cancelled();
        match self.in_flight() {
            0 => Ok(()),
            n => Err(Error::Request(format!("{n} publishes are in flight: take their replies first (recv_reply)"))),
        }
    }

    pub(crate) fn in_flight(&self) -> u64 {
        self.publishes.count()
    }

    /// Receives one line and reads it with `parse`.
    pub(crate) async fn receive_line<R>(&mut self, parse: impl FnOnce(&[u8]) -> Result<R, Error>) -> Result<R, Error> {
        let timeout = self.options.reply_timeout;
        let connection = self.connection.as_mut().expect("the request was sent on this connection");
        let result = connection.receive_line(timeout).await.and_then(|end| {
            let result = parse(&connection.inbox.unused()[..end]);
            connection.inbox.consume(end + 1);
            result
        });
        self.record_loss(result)
    }

    /// Receives until the inbox has this many bytes, and lends them to the caller.
    pub(crate) async fn receive_bytes(&mut self, count: usize) -> Result<&[u8], Error> {
        let timeout = self.options.reply_timeout;
        let connection = self.connection.as_mut().expect("the request was sent on this connection");
        let mut result = Ok(());
        while result.is_ok() && connection.inbox.unused().len() < count {
            result = connection.fill(timeout).await;
        }
        connection.lent = count;
        self.record_loss(result)?;
        Ok(&self.connection.as_ref().expect("the bytes have just been received").inbox.unused()[..count])
    }

    /// After an error that leaves open where the next reply begins, the connection can't be used any more. The broker
    /// closes one for which it has no place.
    fn record_loss<R>(&mut self, result: Result<R, Error>) -> Result<R, Error> {
        let result = match result {
            Err(error) if self.fails_over && (error.is(Code::Halted) || error.is(Code::Stopping)) => {
                self.has_met_an_ending_broker = true;
                Err(Error::Disconnected { address: self.current_address().to_owned(), detail: error.to_string() })
            }
            result => result,
        };
        if let Err(error) = &result
            && (error.is_indeterminate() || matches!(error, Error::HttpPort) || error.is(Code::TooManyConnections))
        {
            self.disconnect();
            self.reconnect_at += self.backoff.next_pause();
            self.loss = Some(error.clone());
        }
        result
    }
}

fn join_request(worker: u64) -> Vec<u8> {
    format!("ENABLE worker={worker}\n").into_bytes()
}
