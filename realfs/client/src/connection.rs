//! One connection with its buffers.

use crate::error::Error;
use crate::socket::LINE_BYTES_MAX;
use crate::transport::{Moved, Transport};
use crate::wire::Inbox;
use std::io::{self, ErrorKind};
use std::time::Duration;

/// When the outbox has this many bytes, it should be sent.
pub(crate) const OUTBOX_BYTES: usize = 64 << 10;

/// A socket with its buffers.
#[derive(Debug)]
pub(crate) struct Connection<T> {
    address: String,
    transport: T,
    /// Requests that are still to be sent.
    pub(crate) outbox: Vec<u8>,
    /// How much of the outbox was sent.
    sent: usize,
    pub(crate) inbox: Inbox,
    /// The first bytes of the inbox hold a reply that the caller may still use. The next request drops them.
    pub(crate) lent: usize,
    /// Why sending failed. Replies that the broker had sent before are still received: they tell which requests were carried
    /// out, and perhaps why the broker closed the connection.
    send_failure: Option<io::Error>,
    /// Why the client leaves this broker. Nothing more is sent, and the next request ends with this error.
    pub(crate) abandoned: Option<Error>,
    /// So many of the next replies are those to [`Connection::introduce`].
    unanswered_introductions: usize,
}

impl<T: Transport> Connection<T> {
    /// `address` is for messages.
    pub(crate) fn new(address: &str, transport: T) -> Connection<T> {
        Connection {
            address: address.to_owned(),
            transport,
            outbox: Vec::with_capacity(OUTBOX_BYTES * 2),
            sent: 0,
            inbox: Inbox::default(),
            lent: 0,
            send_failure: None,
            abandoned: None,
            unanswered_introductions: 0,
        }
    }

    /// The request, ENABLE or WORKER, is sent with the next one, and no caller sees its reply. No other reply may be
    /// outstanding.
    pub(crate) fn introduce(&mut self, request: &[u8]) {
        self.outbox.extend_from_slice(request);
        self.unanswered_introductions += 1;
    }

    fn awaits_introduction(&self) -> bool {
        self.unanswered_introductions > 0
    }

    /// The bytes of the callers' replies that have come. The beginning of the reply to an introduction is none of them:
    /// it is taken out of the inbox when it is complete.
    pub(crate) fn replies(&self) -> &[u8] {
        if self.awaits_introduction() { &[] } else { self.inbox.unused() }
    }

    /// Call this when `bytes` were received into the room of the inbox.
    fn received(&mut self, bytes: usize) {
        self.inbox.received(bytes);
        while self.awaits_introduction()
            && let Some(end) = self.inbox.line()
        {
            self.unanswered_introductions -= 1;
            // An error concerns the whole connection, and so is the reply to the caller's request too.
            let line = &self.inbox.unused()[..end];
            if line == b"OK" || line.starts_with(b"ENABLED") {
                self.inbox.consume(end + 1);
            }
        }
    }

    /// Frees what large requests and replies have taken.
    pub(crate) fn shrink(&mut self) {
        self.inbox.consume(std::mem::take(&mut self.lent));
        self.inbox.shrink();
        self.outbox.shrink_to(OUTBOX_BYTES * 2);
    }

    /// Whether the connection is there, and nothing has come that nobody has asked for.
    pub(crate) fn is_quiet(&mut self) -> bool {
        self.send_failure.is_none()
            && self.inbox.unused().len() == self.lent
            && self.transport.is_quiet(self.inbox.room())
    }

    /// Sends the outbox. If that fails, the next [`Connection::fill`] returns the error.
    pub(crate) async fn flush(&mut self, timeout: Duration) {
        while (self.sent < self.outbox.len() || self.transport.has_unsent())
            && self.send_failure.is_none()
            && self.abandoned.is_none()
        {
            let failure = |kind, words: &str| Some(io::Error::new(kind, words));
            match self.transport.exchange(&self.outbox[self.sent..], self.inbox.room(), timeout).await {
                Ok(Moved::Sent(n)) => self.sent += n,
                Ok(Moved::Received(0)) => {
                    self.send_failure = failure(ErrorKind::UnexpectedEof, "the broker closed it");
                }
                Ok(Moved::Received(n)) => self.received(n),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::TimedOut => {
                    self.send_failure = failure(ErrorKind::TimedOut, "the broker takes nothing");
                }
                Err(error) => self.send_failure = Some(error),
            }
        }
        self.outbox.clear();
        self.sent = 0;
    }

    /// Sends the outbox and receives until the inbox begins with a whole line. Returns the line's length without its end.
    ///
    /// # Errors
    /// As [`Connection::fill`], and [`Error::Protocol`] where no line ends.
    pub(crate) async fn receive_line(&mut self, timeout: Duration) -> Result<usize, Error> {
        loop {
            if let Some(end) = self.inbox.line() {
                return Ok(end);
            }
            if self.inbox.unused().len() > LINE_BYTES_MAX {
                return Err(Error::Protocol("a line has no end".into()));
            }
            // The broker can refuse a large request before all of it is sent.
            let received = self.inbox.unused().len();
            self.flush(timeout).await;
            if self.inbox.unused().len() == received {
                self.fill(timeout).await?;
            }
        }
    }

    /// Waits until at least one more byte has been received.
    ///
    /// # Errors
    /// [`Error::Timeout`], [`Error::Disconnected`].
    pub(crate) async fn fill(&mut self, timeout: Duration) -> Result<(), Error> {
        if let Some(reason) = &self.abandoned {
            return Err(reason.clone());
        }
        loop {
            match self.transport.receive(self.inbox.room(), timeout).await {
                Ok(0) => {
                    let closed = || io::Error::new(ErrorKind::UnexpectedEof, "the broker closed it");
                    let reason = self.send_failure.take().unwrap_or_else(closed);
                    return Err(self.disconnected(&reason));
                }
                Ok(n) => {
                    self.received(n);
                    return Ok(());
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                    return Err(Error::Timeout { address: self.address.clone(), after: timeout });
                }
                Err(error) => return Err(self.disconnected(&error)),
            }
        }
    }

    pub(crate) fn disconnected(&self, reason: &dyn std::fmt::Display) -> Error {
        Error::Disconnected { address: self.address.clone(), detail: reason.to_string() }
    }
}
