//! TLS over a socket that doesn't block.
//!
//! [`Tls`] is for [`Options`](crate::Options). [`Encrypted`] is for programs that serve many connections with one thread, as the broker
//! does.

mod advice;
mod pem;

pub(crate) use advice::{explain, is_untrusted};
pub use pem::Pem;

use crate::error::Error;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, ClientConnection, RootCertStore};
use std::fmt;
use std::io::{self, ErrorKind, IoSlice, Read, Write};
use std::path::Path;
use std::sync::Arc;

/// How a client recognises its broker, and proves who it is itself.
#[derive(Clone)]
pub struct Tls(Arc<ClientConfig>);

impl fmt::Debug for Tls {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Tls")
    }
}

impl Tls {
    /// The broker's certificate must be signed by one in the file `authorities` (PEM), or else by one that this machine trusts. If the broker
    /// asks for a certificate of the client, `identity` names the files with its certificate and its key (PEM).
    ///
    /// # Errors
    /// [`Error::Request`]: a file can't be used, or is larger than 1 MiB.
    pub fn new(authorities: Option<&Path>, identity: Option<(&Path, &Path)>) -> Result<Tls, Error> {
        let read = |path: Option<&Path>| path.map(Pem::read).transpose().map_err(Error::Request);
        let (certificate, key) = identity.unzip();
        Tls::from_pem(read(authorities)?.as_ref(), read(certificate)?.as_ref().zip(read(key)?.as_ref()))
    }

    /// As [`Tls::new`], with the contents of the files.
    ///
    /// # Errors
    /// [`Error::Request`]: a text can't be used.
    pub fn from_pem(authorities: Option<&Pem>, identity: Option<(&Pem, &Pem)>) -> Result<Tls, Error> {
        let mut roots = RootCertStore::empty();
        match authorities {
            Some(pem) => {
                for certificate in pem.certificates().map_err(Error::Request)? {
                    roots.add(certificate).map_err(|error| Error::Request(format!("{}: {error}", pem.name)))?;
                }
            }
            None => drop(roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs)),
        }
        let unusable = |error: rustls::Error| Error::Request(format!("TLS: {error}"));
        let config = ClientConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(unusable)?
            .with_root_certificates(roots);
        let config = match identity {
            None => config.with_no_client_auth(),
            Some((certificate, key)) => {
                let chain = certificate.certificates().map_err(Error::Request)?;
                let (key_name, name) = (&key.name, &certificate.name);
                config.with_client_auth_cert(chain, key.private_key().map_err(Error::Request)?).map_err(|error| {
                    Error::Request(match error {
                        rustls::Error::InconsistentKeys(_) => {
                            format!("the key {key_name} does not belong to the certificate {name}; use the key that it was made with")
                        }
                        error => format!("the certificate {name} can't be used with the key {key_name}: {error}"),
                    })
                })?
            }
        };
        Ok(Tls(Arc::new(config)))
    }

    /// Prepares a connection to `host:port`. Nothing is sent yet.
    ///
    /// # Errors
    /// [`Error::Request`]: the host can't be in a certificate.
    pub fn encrypt<S: Read + Write>(&self, address: &str, socket: S) -> Result<Encrypted<S>, Error> {
        let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
        let wrong = |what: String| Error::Request(format!("TLS with {address}: {what}"));
        let name = ServerName::try_from(host.to_owned()).map_err(|error| wrong(error.to_string()))?;
        let tls = ClientConnection::new(self.0.clone(), name).map_err(|error| wrong(error.to_string()))?;
        Ok(Encrypted::new(tls, socket))
    }
}

/// What does the cryptography. Another provider would take minutes to compile.
#[expect(deprecated, reason = "it is called so because it has no algorithms against quantum computers")]
pub fn provider() -> Arc<rustls::crypto::CryptoProvider> {
    Arc::new(rustls::crypto::ring::default_provider())
}

/// The certificates in a file, at least one.
///
/// # Errors
/// One sentence.
pub fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    Pem::read(path)?.certificates()
}

/// The private key in a file.
///
/// # Errors
/// One sentence.
pub fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, String> {
    Pem::read(path)?.private_key()
}

/// The most bytes that one call receives.
const RECEIVE_BYTES: usize = 16 << 10;

/// An encrypted connection over a socket that doesn't block.
pub struct Encrypted<S> {
    tls: rustls::Connection,
    socket: S,
    /// Received bytes. Those from `decrypted` to `end` are still to be decrypted.
    received: Vec<u8>,
    decrypted: usize,
    end: usize,
    ended: bool,
}

impl<S> fmt::Debug for Encrypted<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Encrypted")
    }
}

impl<S: Read + Write> Encrypted<S> {
    /// A connection whose handshake has not begun.
    pub fn new(tls: impl Into<rustls::Connection>, socket: S) -> Encrypted<S> {
        Encrypted { tls: tls.into(), socket, received: Vec::new(), decrypted: 0, end: 0, ended: false }
    }

    /// The socket.
    pub fn socket(&self) -> &S {
        &self.socket
    }

    /// The socket, for example to register it.
    pub fn socket_mut(&mut self) -> &mut S {
        &mut self.socket
    }

    /// The handshake is not finished: nothing can be written yet.
    pub fn is_handshaking(&self) -> bool {
        self.tls.is_handshaking()
    }

    /// The other side sends nothing more.
    pub fn has_ended(&self) -> bool {
        self.ended
    }

    /// Some bytes were encrypted, but not sent yet. [`Encrypted::send`] sends them.
    pub fn has_unsent(&self) -> bool {
        self.tls.wants_write()
    }

    /// On the side of a server: the host name that the client has asked for (SNI).
    pub fn server_name(&self) -> Option<&str> {
        match &self.tls {
            rustls::Connection::Server(server) => server.server_name(),
            rustls::Connection::Client(_) => None,
        }
    }

    /// The certificate that the other side has shown.
    pub fn peer_certificate(&self) -> Option<&CertificateDer<'static>> {
        self.peer_certificates().first()
    }

    /// That certificate, and the intermediates that came with it.
    pub fn peer_certificates(&self) -> &[CertificateDer<'static>] {
        self.tls.peer_certificates().unwrap_or_default()
    }

    /// Receives. Fewer bytes than `out` has room for mean that the socket has no more now, or that the other side has ended.
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`]: there is nothing now. All other errors end the connection.
    pub fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let mut filled = 0;
        while filled < out.len() && !self.ended {
            match self.tls.reader().read(&mut out[filled..]) {
                Ok(0) => self.ended = true,
                Ok(n) => filled += n,
                // The other side has closed the socket without a word.
                Err(error) if error.kind() == ErrorKind::UnexpectedEof => self.ended = true,
                Err(error) if error.kind() == ErrorKind::WouldBlock => match self.take_in() {
                    Err(error) if filled > 0 => {
                        // What came before the error is not lost.
                        self.ended = error.kind() != ErrorKind::WouldBlock;
                        break;
                    }
                    taken => taken?,
                },
                Err(error) => return Err(error),
            }
        }
        Ok(filled)
    }

    /// Encrypts and sends. Returns how many bytes were taken. They may not be sent yet ([`Encrypted::has_unsent`]).
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`]: the socket takes nothing now, or the handshake is not finished. All other errors end the connection.
    pub fn write(&mut self, slices: &[IoSlice<'_>]) -> io::Result<usize> {
        self.send()?;
        if self.is_handshaking() {
            return Err(ErrorKind::WouldBlock.into());
        }
        let taken = self.tls.writer().write_vectored(slices)?;
        self.send_what_fits()?;
        Ok(taken)
    }

    /// Sends what was encrypted.
    ///
    /// # Errors
    /// As [`Encrypted::write`].
    pub fn send(&mut self) -> io::Result<()> {
        while self.tls.wants_write() {
            match self.tls.write_tls(&mut self.socket) {
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                sent => drop(sent?),
            }
        }
        Ok(())
    }

    /// Tells the other side that nothing more will be sent.
    pub fn close(&mut self) {
        self.tls.send_close_notify();
        let _ = self.send();
    }

    fn send_what_fits(&mut self) -> io::Result<()> {
        match self.send() {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(()),
            sent => sent,
        }
    }

    /// Receives and decrypts once. Answers what belongs to the handshake.
    ///
    /// # Errors
    /// [`ErrorKind::WouldBlock`]: there is nothing now. All other errors end the connection.
    pub fn take_in(&mut self) -> io::Result<()> {
        if self.decrypted == self.end {
            self.received.resize(RECEIVE_BYTES, 0);
            (self.decrypted, self.end) = (0, 0);
            self.end = loop {
                match self.socket.read(&mut self.received) {
                    Err(error) if error.kind() == ErrorKind::Interrupted => {}
                    read => break read?,
                }
            };
            if self.end == 0 && self.is_handshaking() {
                return Err(io::Error::new(ErrorKind::UnexpectedEof, "the connection was closed during the handshake"));
            }
        }
        // Without bytes this notes that the socket was closed.
        self.decrypted += self.tls.read_tls(&mut &self.received[self.decrypted..self.end])?;
        let processed = self.tls.process_new_packets();
        // Also if the other side has made a mistake: this tells it which.
        let sent = self.send_what_fits();
        processed.map_err(|error| io::Error::new(ErrorKind::InvalidData, error))?;
        sent
    }
}
