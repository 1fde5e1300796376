//! The connection for direct replication, from the standby to the link's port. The core says what goes over it.
//!
//! It uses TLS 1.3 with raw public keys (RFC 7250). Both machines derive both keys from the link's secret, so there
//! is nothing to configure, and each accepts only the other's key. The link's threads make the handshake. After that
//! the event loop has the socket, because a reply waits for each exchange.

use bytes::{Buf, Bytes};
use mio::{Interest, Registry, Token};
use plimsoll_client::tls::provider;
use ring::hkdf::{HKDF_SHA256, Salt};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{AlwaysResolvesClientRawPublicKeys, Resumption};
use rustls::crypto::ring::sign;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime};
use rustls::server::AlwaysResolvesServerRawPublicKeys;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::sign::CertifiedKey;
use rustls::{
    CertificateError, ClientConfig, ClientConnection, Connection, DigitallySignedStruct, DistinguishedName,
    PeerIncompatible, ServerConfig, ServerConnection, SignatureScheme, version,
};
use std::collections::VecDeque;
use std::io::{self, BufRead, ErrorKind, Write};
use std::net::TcpStream;
use std::sync::Arc;
use zeroize::Zeroizing;

/// What the standby sends in place of the link's greeting.
pub(super) const GREETING: &[u8; 16] = b"plimsoll relay1\n";
/// An Ed25519 key in PKCS #8 is these bytes, and then its seed (RFC 8410).
const PKCS8_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];
/// The event loop turns to other work after it has received this much.
const ROUND_BYTES: usize = 1 << 20;

/// A connection whose handshake has ended.
pub(super) struct RelayConnection {
    stream: mio::net::TcpStream,
    tls: Connection,
    /// What TLS has not taken yet.
    unsent: VecDeque<Bytes>,
    /// The socket may have input.
    pub(super) is_readable: bool,
}

impl RelayConnection {
    /// Makes the handshake on a blocking socket, after the greetings.
    pub(super) fn open(mut stream: TcpStream, secret: &[u8], is_standby: bool) -> io::Result<RelayConnection> {
        let mut tls = begin_tls(secret, is_standby).map_err(io::Error::other)?;
        while tls.is_handshaking() {
            tls.complete_io(&mut stream)?;
        }
        stream.set_nonblocking(true)?;
        let stream = mio::net::TcpStream::from_std(stream);
        Ok(RelayConnection { stream, tls, unsent: VecDeque::new(), is_readable: true })
    }

    pub(super) fn register(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        registry.register(&mut self.stream, token, Interest::READABLE | Interest::WRITABLE)
    }

    /// Appends what has arrived. After an error the connection is of no more use.
    pub(super) fn receive(&mut self, out: &mut Vec<u8>) -> io::Result<()> {
        while out.len() < ROUND_BYTES {
            let mut reader = self.tls.reader();
            match reader.fill_buf() {
                Ok([]) => return Err(ErrorKind::UnexpectedEof.into()),
                Ok(plain) => {
                    out.extend_from_slice(plain);
                    let length = plain.len();
                    reader.consume(length);
                    continue;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(error) => return Err(error),
            }
            match self.tls.read_tls(&mut self.stream) {
                Ok(_) => {
                    self.tls.process_new_packets().map_err(io::Error::other)?;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    self.is_readable = false;
                    break;
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Sends these bytes after the earlier ones, as far as the socket has room. The core bounds what is left.
    pub(super) fn send(&mut self, bytes: Vec<Bytes>) -> io::Result<()> {
        self.unsent.extend(bytes);
        loop {
            while let Some(next) = self.unsent.front_mut() {
                next.advance(self.tls.writer().write(next)?);
                if !next.is_empty() {
                    break;
                }
                self.unsent.pop_front();
            }
            if !self.tls.wants_write() {
                return Ok(());
            }
            match self.tls.write_tls(&mut self.stream) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
                Err(error) if error.kind() != ErrorKind::Interrupted => return Err(error),
                _ => {}
            }
        }
    }
}

fn begin_tls(secret: &[u8], is_standby: bool) -> Result<Connection, rustls::Error> {
    let provider = provider();
    let (own, other) = (derive_key(secret, is_standby)?, derive_key(secret, !is_standby)?);
    let algorithms = provider.signature_verification_algorithms;
    let verifier = Arc::new(PinnedKey { key: other.end_entity_cert()?.clone().into_owned(), algorithms });
    if is_standby {
        let mut config = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&version::TLS13])?
            .dangerous()
            .with_custom_certificate_verifier(verifier)
            .with_client_cert_resolver(Arc::new(AlwaysResolvesClientRawPublicKeys::new(own)));
        config.resumption = Resumption::disabled();
        let name = ServerName::try_from("primary").expect("a valid name");
        return Ok(ClientConnection::new(Arc::new(config), name)?.into());
    }
    let mut config = ServerConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&version::TLS13])?
        .with_client_cert_verifier(verifier)
        .with_cert_resolver(Arc::new(AlwaysResolvesServerRawPublicKeys::new(own)));
    config.send_tls13_tickets = 0;
    Ok(ServerConnection::new(Arc::new(config))?.into())
}

/// The key of one side.
fn derive_key(secret: &[u8], of_standby: bool) -> Result<Arc<CertifiedKey>, rustls::Error> {
    let mut pkcs8 = Zeroizing::new([&PKCS8_PREFIX[..], &[0; 32]].concat());
    let (secret, side) = (Salt::new(HKDF_SHA256, GREETING).extract(secret), [&[u8::from(of_standby)][..]]);
    let seed = secret.expand(&side, HKDF_SHA256).and_then(|seed| seed.fill(&mut pkcs8[PKCS8_PREFIX.len()..]));
    seed.expect("a seed is as long as a hash");
    let key = sign::any_eddsa_type(&PrivatePkcs8KeyDer::from(&pkcs8[..]))?;
    let public = CertificateDer::from(key.public_key().expect("an Ed25519 key has one").to_vec());
    Ok(Arc::new(CertifiedKey::new(vec![public], key)))
}

/// Accepts one public key, from a peer that proves that it has the private one.
#[derive(Debug)]
struct PinnedKey {
    key: CertificateDer<'static>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl PinnedKey {
    fn check_key(&self, key: &CertificateDer<'_>) -> Result<(), rustls::Error> {
        if *key == self.key { Ok(()) } else { Err(CertificateError::UnknownIssuer.into()) }
    }

    fn check_signature(
        &self,
        message: &[u8],
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let key = SubjectPublicKeyInfoDer::from(self.key.as_ref());
        verify_tls13_signature_with_raw_key(message, &key, signature, &self.algorithms)
    }
}

/// The methods that the verifiers of both sides have.
macro_rules! signature_methods {
    () => {
        fn verify_tls12_signature(
            &self,
            _: &[u8],
            _: &CertificateDer<'_>,
            _: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            Err(PeerIncompatible::Tls12NotOffered.into())
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            _: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Result<HandshakeSignatureValid, rustls::Error> {
            self.check_signature(message, signature)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            vec![SignatureScheme::ED25519]
        }

        fn requires_raw_public_keys(&self) -> bool {
            true
        }
    };
}

impl ServerCertVerifier for PinnedKey {
    fn verify_server_cert(
        &self,
        key: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.check_key(key).map(|()| ServerCertVerified::assertion())
    }

    signature_methods!();
}

impl ClientCertVerifier for PinnedKey {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        key: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        self.check_key(key).map(|()| ClientCertVerified::assertion())
    }

    signature_methods!();
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    fn connect(secret: &'static [u8]) -> [io::Result<RelayConnection>; 2] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let primary = std::thread::spawn(move || RelayConnection::open(listener.accept().unwrap().0, b"secret", false));
        [RelayConnection::open(stream, secret, true), primary.join().unwrap()]
    }

    #[test]
    fn only_the_same_secret_connects_and_more_than_a_socket_holds_arrives_in_order() {
        assert!(connect(b"another").iter().all(Result::is_err));
        let [mut standby, mut primary] = connect(b"secret").map(Result::unwrap);
        assert_eq!(primary.tls.protocol_version(), Some(rustls::ProtocolVersion::TLSv1_3));
        let sent: Vec<u8> = (0..3_000_000_u32).flat_map(u32::to_be_bytes).collect();
        primary.send(sent.chunks(100_001).map(Bytes::copy_from_slice).collect()).unwrap();
        let mut received = Vec::new();
        while received.len() < sent.len() {
            let mut part = Vec::new();
            standby.receive(&mut part).unwrap();
            received.extend(part);
            primary.send(Vec::new()).unwrap();
        }
        assert!(received == sent);
        drop(primary);
        while standby.receive(&mut Vec::new()).is_ok() {}
    }
}
