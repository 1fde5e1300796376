//! The socket of a client: TCP or a Unix socket, with or without TLS.

use crate::error::{Error, TLS_TAG};
use crate::options::Options;
#[cfg(feature = "tls")]
use crate::tls::{Encrypted, Tls, explain, is_untrusted};
use crate::wire::{Word, encode_request, expect_reply};
use rustix::event::{PollFd, PollFlags, poll};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::net::{RecvFlags, SendFlags, recv, send, sockopt};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::os::unix::net::UnixStream;
use std::time::{Duration, Instant};

/// Begins the address of a Unix socket. Its path follows.
const UNIX: &str = "unix:";
/// The longest line is that of a job, whose result of 256 KiB is percent-encoded.
pub(crate) const LINE_BYTES_MAX: usize = 1 << 20;

/// A new connection, and where it really leads.
struct Connected {
    socket: OwnedFd,
    /// It is a Unix socket, or its peer has a loopback address.
    is_local: bool,
}

/// Connects to the first address of the name that answers.
fn connect(address: &str, timeout: Duration) -> io::Result<Connected> {
    if let Some(path) = address.strip_prefix(UNIX) {
        return Ok(Connected { socket: UnixStream::connect(path)?.into(), is_local: true });
    }
    let mut last = io::Error::new(ErrorKind::NotFound, "the name has no address");
    for resolved in address.to_socket_addrs()? {
        match TcpStream::connect_timeout(&resolved, timeout) {
            // If nobody listens on a port of this machine, the kernel may connect a socket with itself. That would also keep the broker from
            // its port.
            Ok(stream) if stream.local_addr()? == stream.peer_addr()? => last = ErrorKind::ConnectionRefused.into(),
            Ok(stream) => {
                stream.set_nodelay(true)?;
                let is_local = stream.peer_addr()?.ip().to_canonical().is_loopback();
                return Ok(Connected { socket: stream.into(), is_local });
            }
            Err(error) => last = error,
        }
    }
    Err(last)
}

/// A connection without buffers. [`Client`](crate::Client) has one. Use it directly for a program that serves many connections with one
/// thread, together with [`wire`](crate::wire).
#[derive(Debug)]
pub struct Socket(Kind);

#[derive(Debug)]
enum Kind {
    Plain {
        socket: Raw,
        read_timeout: Option<Duration>,
    },
    #[cfg(feature = "tls")]
    Encrypted(Box<Encrypted<Raw>>),
}

/// Calls that never wait.
#[derive(Debug)]
struct Raw(OwnedFd);

impl Read for Raw {
    fn read(&mut self, room: &mut [u8]) -> io::Result<usize> {
        Ok(recv(&self.0, room, RecvFlags::DONTWAIT)?.0)
    }
}

impl Write for Raw {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        Ok(send(&self.0, bytes, SendFlags::DONTWAIT | SendFlags::NOSIGNAL)?)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        match &self.0 {
            Kind::Plain { socket, .. } => socket.0.as_fd(),
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) => encrypted.socket().0.as_fd(),
        }
    }
}

impl Socket {
    /// Connects to one address. Encrypts the connection and signs in, if the options say so.
    pub(crate) fn open_one(address: &str, options: &Options) -> Result<Socket, OpenError> {
        let failed = |error: io::Error| Error::Connect { address: address.to_owned(), detail: error.to_string() };
        let Connected { socket, is_local } = connect(address, options.connect_timeout).map_err(failed)?;
        let socket = Raw(socket);
        #[cfg(feature = "tls")]
        let mut opened = match &options.tls {
            Some(tls) if !address.starts_with(UNIX) => Socket(Kind::encrypted(socket, tls, address, options)?),
            _ => Socket(Kind::Plain { socket, read_timeout: None }),
        };
        #[cfg(not(feature = "tls"))]
        let mut opened = Socket(Kind::Plain { socket, read_timeout: None });
        if options.login.is_some() && matches!(opened.0, Kind::Plain { .. }) && !is_local && !options.insecure {
            let advice = "use TLS (--tls, Options::tls), or allow that (--insecure, Options::insecure)";
            let error = Error::Request(format!("the password would go to {address} in the clear; {advice}"));
            return Err(OpenError { error, is_untrusted: true });
        }
        opened.introduce(address, options)?;
        Ok(opened)
    }

    /// Uses a connection that exists already. Signs in, if the options say so.
    pub(crate) fn over(socket: OwnedFd, address: &str, options: &Options) -> Result<Socket, Error> {
        let mut opened = Socket(Kind::Plain { socket: Raw(socket), read_timeout: None });
        opened.introduce(address, options).map_err(|failure| failure.error)?;
        Ok(opened)
    }

    /// Signs in, and gives the consumer's name.
    fn introduce(&mut self, address: &str, options: &Options) -> Result<(), OpenError> {
        let failed = |error| not_connected(address, &error);
        if let Some(login) = &options.login {
            let reply = self.exchange(&login.request()?, options.reply_timeout).map_err(failed)?;
            expect_reply(&reply, "AUTHENTICATED ", |_| Some(()))?;
        }
        if let Some(name) = &options.consumer {
            let mut request = Vec::new();
            encode_request(&mut request, "CONSUMER", None, &[Word::Name(name)])?;
            let reply = self.exchange(&request, options.reply_timeout).map_err(failed)?;
            expect_reply(&reply, "CONSUMING ", |_| Some(()))?;
        }
        Ok(())
    }

    /// Asks for the features, and fails if the broker lacks one. This is also where a client learns that the broker has
    /// refused its certificate, because in TLS 1.3 its handshake ends before that.
    pub(crate) fn enable_features(&mut self, address: &str, options: &Options) -> Result<(), OpenError> {
        let Some(request) = options.features.request() else { return Ok(()) };
        let reply = self.exchange(&request, options.reply_timeout).map_err(|error| not_connected(address, &error))?;
        Ok(options.features.check_reply(&reply, address)?)
    }

    /// Sends a request and receives its reply of one line. Nothing else may be on its way.
    pub(crate) fn exchange(&mut self, request: &[u8], timeout: Duration) -> io::Result<Vec<u8>> {
        let mut sent = 0;
        while sent < request.len() || self.has_unsent() {
            match self.send(&request[sent..]) {
                Ok(n) => sent += n,
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    wait_for(self.as_fd(), PollFlags::OUT, timeout)?;
                }
                Err(error) => return Err(error),
            }
        }
        let (mut line, mut room) = (Vec::new(), [0; 512]);
        while line.last() != Some(&b'\n') {
            match self.receive_within(&mut room, timeout) {
                Ok(0) => return Err(io::Error::new(ErrorKind::UnexpectedEof, "the broker closed the connection")),
                Ok(_) if line.len() > LINE_BYTES_MAX => return Err(io::Error::other("the reply has no end")),
                Ok(n) => line.extend_from_slice(&room[..n]),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
                    return Err(io::Error::other(format!("no reply within {} s", timeout.as_secs_f64())));
                }
                Err(error) => return Err(error),
            }
        }
        line.pop();
        Ok(line)
    }

    /// Sends as much as the socket takes now, and returns how much that was. Call it also without bytes while
    /// [`Socket::has_unsent`].
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`]: the socket takes nothing now. Most other errors end the connection.
    pub fn send(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match &mut self.0 {
            Kind::Plain { socket, .. } => socket.write(bytes),
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) if bytes.is_empty() => encrypted.send().map(|()| 0),
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) => encrypted.write(&[io::IoSlice::new(bytes)]),
        }
    }

    /// Bytes that [`Socket::send`] has taken are not sent yet.
    pub fn has_unsent(&self) -> bool {
        match &self.0 {
            Kind::Plain { .. } => false,
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) => encrypted.has_unsent(),
        }
    }

    /// Receives what has come. 0: the broker sends nothing more. Fewer bytes than there is room for: there is nothing more now.
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`]: nothing has come. Most other errors end the connection.
    pub fn receive(&mut self, room: &mut [u8]) -> io::Result<usize> {
        match &mut self.0 {
            Kind::Plain { socket, .. } => socket.read(room),
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) => encrypted.read(room).map_err(explain),
        }
    }

    /// Waits until something has come, and receives it.
    pub(crate) fn receive_within(&mut self, room: &mut [u8], timeout: Duration) -> io::Result<usize> {
        match &mut self.0 {
            Kind::Plain { socket, read_timeout } => {
                if *read_timeout != Some(timeout) {
                    sockopt::set_socket_timeout(&socket.0, sockopt::Timeout::Recv, Some(timeout))?;
                    *read_timeout = Some(timeout);
                }
                Ok(rustix::io::read(&socket.0, room)?)
            }
            #[cfg(feature = "tls")]
            Kind::Encrypted(encrypted) => loop {
                match encrypted.read(room) {
                    Err(error) if error.kind() == ErrorKind::WouldBlock => {
                        wait_for(encrypted.socket().0.as_fd(), PollFlags::IN, timeout)?;
                    }
                    received => return received.map_err(explain),
                }
            },
        }
    }
}

#[cfg(feature = "tls")]
impl Kind {
    /// Encrypts a connection, and waits for the end of the handshake.
    fn encrypted(socket: Raw, tls: &Tls, address: &str, options: &Options) -> Result<Kind, OpenError> {
        let failed = |error: io::Error| {
            let is_unanswered = matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::UnexpectedEof);
            let hint = if is_unanswered { "; does this port speak TLS?" } else { "" };
            let error = explain(error);
            let detail = format!("{TLS_TAG}{error}{hint}");
            OpenError {
                error: Error::Connect { address: address.to_owned(), detail },
                is_untrusted: is_untrusted(&error),
            }
        };
        let mut encrypted = tls.encrypt(address, socket)?;
        while encrypted.is_handshaking() {
            match encrypted.send().and_then(|()| encrypted.take_in()) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    let flags = if encrypted.has_unsent() { PollFlags::OUT } else { PollFlags::IN };
                    wait_for(encrypted.socket().0.as_fd(), flags, options.connect_timeout).map_err(failed)?;
                }
                done => done.map_err(failed)?,
            }
        }
        Ok(Kind::Encrypted(Box::new(encrypted)))
    }
}

/// Why no connection was made.
pub(crate) struct OpenError {
    pub(crate) error: Error,
    /// One side has refused the certificate of the other, or the connection is not safe enough for the password.
    pub(crate) is_untrusted: bool,
}

impl From<Error> for OpenError {
    fn from(error: Error) -> OpenError {
        OpenError { error, is_untrusted: false }
    }
}

/// The error of an exchange before the caller's first request.
pub(crate) fn not_connected(address: &str, error: &io::Error) -> OpenError {
    let layer = if error.kind() == ErrorKind::InvalidData { TLS_TAG } else { "" };
    let detail = format!("{layer}{error}");
    OpenError { error: Error::Connect { address: address.to_owned(), detail }, is_untrusted: is_untrusted(error) }
}

#[cfg(not(feature = "tls"))]
fn is_untrusted(_: &io::Error) -> bool {
    false
}

/// Waits until a socket is ready for one of these. Returns for what.
pub(crate) fn wait_for(socket: BorrowedFd<'_>, flags: PollFlags, timeout: Duration) -> io::Result<PollFlags> {
    let begun = Instant::now();
    let mut ready = [PollFd::new(&socket, flags)];
    loop {
        let left = timeout.saturating_sub(begun.elapsed()).try_into().map_err(|_| ErrorKind::InvalidInput)?;
        match poll(&mut ready, Some(&left)) {
            Ok(0) => return Err(ErrorKind::TimedOut.into()),
            Ok(_) => return Ok(ready[0].revents()),
            // Any signal with a handler interrupts poll, even with SA_RESTART (signal(7)).
            Err(rustix::io::Errno::INTR) => {}
            Err(errno) => return Err(errno.into()),
        }
    }
}
