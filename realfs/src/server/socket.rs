//! The socket of a client: TCP, with or without TLS, or a Unix socket.

use mio::event::Source;
use mio::net::{TcpStream, UnixStream};
use mio::{Interest, Registry, Token};
use plimsoll_client::tls::Encrypted;
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustls::pki_types::CertificateDer;
use std::io::{self, IoSlice, Read, Write};
use std::net::{Shutdown, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most bytes of a file that are sent at once without sendfile.
const COPIED_BYTES: usize = 64 << 10;

/// A socket that never blocks.
pub(crate) enum Socket {
    Tcp(TcpStream),
    Unix(UnixStream),
    Tls(Box<Encrypted<TcpStream>>),
}

/// A socket that the event loop can lend to another thread.
#[derive(Clone)]
pub(crate) struct SharedSocket(Arc<Mutex<Socket>>);

impl SharedSocket {
    pub(crate) fn new(socket: Socket) -> SharedSocket {
        SharedSocket(Arc::new(Mutex::new(socket)))
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Socket> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Socket {
    /// Closes the sending direction.
    pub(crate) fn end(&mut self) {
        let _ = match self {
            Socket::Tcp(stream) => stream.shutdown(Shutdown::Write),
            Socket::Unix(stream) => stream.shutdown(Shutdown::Write),
            Socket::Tls(tls) => {
                // Before the handshake, the client may be one that reads plain text.
                if !tls.is_handshaking() {
                    tls.close();
                }
                tls.socket().shutdown(Shutdown::Write)
            }
        };
    }

    /// The address that the client has connected to.
    pub(crate) fn local_address(&self) -> Option<SocketAddr> {
        let address = match self {
            Socket::Tcp(stream) => stream.local_addr().ok()?,
            Socket::Tls(tls) => tls.socket().local_addr().ok()?,
            Socket::Unix(_) => return None,
        };
        Some(SocketAddr::new(address.ip().to_canonical(), address.port()))
    }

    /// The host name that the client has asked for in its TLS handshake.
    pub(crate) fn server_name(&self) -> Option<&str> {
        match self {
            Socket::Tls(tls) => tls.server_name(),
            _ => None,
        }
    }

    /// The TLS handshake is not finished. Nothing can be sent yet.
    pub(crate) fn is_handshaking(&self) -> bool {
        matches!(self, Socket::Tls(tls) if tls.is_handshaking())
    }

    /// Bytes that were written are not sent yet. [`Socket::send_rest`] sends them.
    pub(crate) fn has_unsent(&self) -> bool {
        matches!(self, Socket::Tls(tls) if tls.has_unsent())
    }

    /// Sends what was written and is not sent yet.
    pub(crate) fn send_rest(&mut self) -> io::Result<()> {
        match self {
            Socket::Tls(tls) => tls.send(),
            _ => Ok(()),
        }
    }

    /// The client has said that it sends nothing more, while its socket stays open.
    pub(crate) fn has_ended(&self) -> bool {
        matches!(self, Socket::Tls(tls) if tls.has_ended())
    }

    /// Whether the kernel takes more after a write that has taken everything or not.
    pub(crate) fn takes_more(&self, took_everything: bool) -> bool {
        match self {
            Socket::Tls(tls) => !tls.has_unsent(),
            _ => took_everything,
        }
    }

    /// Sends bytes of a file, from `position` on.
    pub(crate) fn send_file(&mut self, file: &OwnedFd, position: u64, length: usize) -> io::Result<usize> {
        if !matches!(self, Socket::Tls(_)) {
            let mut offset = position;
            match rustix::fs::sendfile(&*self, file, Some(&mut offset), length) {
                // The file system does not support the call, or it is filtered.
                Err(Errno::INVAL | Errno::NOSYS | Errno::PERM) => {}
                sent => return Ok(sent?),
            }
        }
        let mut bytes = vec![0; length.min(COPIED_BYTES)];
        match rustix::io::pread(file, &mut bytes, position)? {
            0 => Ok(0),
            read => self.write(&bytes[..read]),
        }
    }

    /// The client's certificate, and its intermediates.
    pub(crate) fn certificates(&self) -> &[CertificateDer<'static>] {
        match self {
            Socket::Tls(tls) => tls.peer_certificates(),
            _ => &[],
        }
    }

    /// The address of a client that uses TLS.
    pub(crate) fn tls_peer(&self) -> Option<SocketAddr> {
        if let Socket::Tls(tls) = self { tls.socket().peer_addr().ok() } else { None }
    }

    fn source(&mut self) -> &mut dyn Source {
        match self {
            Socket::Tcp(stream) => stream,
            Socket::Unix(stream) => stream,
            Socket::Tls(tls) => tls.socket_mut(),
        }
    }
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match self {
            Socket::Tcp(stream) => stream.read(buffer),
            Socket::Unix(stream) => stream.read(buffer),
            Socket::Tls(tls) => tls.read(buffer),
        }
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_vectored(&[IoSlice::new(bytes)])
    }

    fn write_vectored(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        match self {
            // send(2) skips the layer of files, which writev(2) goes through.
            Socket::Tcp(stream) if slices.len() == 1 => stream.write(&slices[0]),
            Socket::Tcp(stream) => stream.write_vectored(slices),
            Socket::Unix(stream) => stream.write_vectored(slices),
            Socket::Tls(tls) => tls.write(slices),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsFd for Socket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        match self {
            Socket::Tcp(stream) => stream.as_fd(),
            Socket::Unix(stream) => stream.as_fd(),
            Socket::Tls(tls) => tls.socket().as_fd(),
        }
    }
}

impl Source for Socket {
    fn register(&mut self, registry: &Registry, token: Token, interests: Interest) -> io::Result<()> {
        self.source().register(registry, token, interests)
    }

    fn reregister(&mut self, registry: &Registry, token: Token, interests: Interest) -> io::Result<()> {
        self.source().reregister(registry, token, interests)
    }

    fn deregister(&mut self, registry: &Registry) -> io::Result<()> {
        self.source().deregister(registry)
    }
}
