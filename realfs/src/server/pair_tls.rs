//! How a connection between the two machines of a pair begins.
//!
//! The primary greets with the version of this protocol, and the standby with the purpose of the connection. Then they
//! use TLS 1.3 with raw public keys (RFC 7250). Both machines derive both keys from the link's secret, so there is
//! nothing to configure, and each accepts only the other's key.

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
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use zeroize::Zeroizing;

const GREETING_BYTES: usize = 16;
const PRIMARY_GREETING: &[u8; GREETING_BYTES] = b"plimsoll pair 2\n";
/// The greeting of every version begins with this.
pub(super) const GREETING_START: &[u8] = b"plimsoll pair ";
/// An Ed25519 key in PKCS #8 is these bytes, and then its seed (RFC 8410).
const PKCS8_PREFIX: [u8; 16] = [0x30, 0x2e, 2, 1, 0, 0x30, 5, 6, 3, 0x2b, 0x65, 0x70, 4, 0x22, 4, 0x20];

/// What a connection carries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Purpose {
    /// The state of both machines: `link.rs`.
    Link,
    /// Direct replication: `relay.rs`.
    Relay,
}

impl Purpose {
    fn greeting(self) -> &'static [u8; GREETING_BYTES] {
        match self {
            Purpose::Link => b"plimsoll link 2\n",
            Purpose::Relay => b"plimsoll relay2\n",
        }
    }
}

/// The standby's side, on a blocking socket. [`ErrorKind::Unsupported`]: the primary speaks another version.
pub(super) fn open(stream: &mut TcpStream, purpose: Purpose, secret: &[u8]) -> io::Result<Connection> {
    let mut greeting = [0; GREETING_BYTES];
    stream.read_exact(&mut greeting)?;
    if greeting != *PRIMARY_GREETING {
        let kind = if greeting.starts_with(GREETING_START) { ErrorKind::Unsupported } else { ErrorKind::InvalidData };
        return Err(kind.into());
    }
    stream.write_all(purpose.greeting())?;
    shake_hands(stream, purpose, secret, true)
}

/// The primary's side, on a blocking socket.
pub(super) fn accept(stream: &mut TcpStream, secret: &[u8]) -> io::Result<(Purpose, Connection)> {
    let mut greeting = [0; GREETING_BYTES];
    stream.write_all(PRIMARY_GREETING)?;
    stream.read_exact(&mut greeting)?;
    let known = [Purpose::Link, Purpose::Relay].into_iter().find(|purpose| *purpose.greeting() == greeting);
    let purpose = known.ok_or(ErrorKind::InvalidData)?;
    Ok((purpose, shake_hands(stream, purpose, secret, false)?))
}

fn shake_hands(stream: &mut TcpStream, purpose: Purpose, secret: &[u8], is_standby: bool) -> io::Result<Connection> {
    let mut tls = begin(purpose, secret, is_standby).map_err(io::Error::other)?;
    while tls.is_handshaking() {
        tls.complete_io(stream)?;
    }
    Ok(tls)
}

fn begin(purpose: Purpose, secret: &[u8], is_standby: bool) -> Result<Connection, rustls::Error> {
    let provider = provider();
    let (own, other) = (derive_key(purpose, secret, is_standby)?, derive_key(purpose, secret, !is_standby)?);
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

/// The key of one side. Greetings are not protected, so each purpose has its own keys.
fn derive_key(purpose: Purpose, secret: &[u8], of_standby: bool) -> Result<Arc<CertifiedKey>, rustls::Error> {
    let mut pkcs8 = Zeroizing::new([&PKCS8_PREFIX[..], &[0; 32]].concat());
    let (secret, side) = (Salt::new(HKDF_SHA256, purpose.greeting()).extract(secret), [&[u8::from(of_standby)][..]]);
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
pub(super) mod tests {
    use super::*;
    use std::net::TcpListener;
    use std::thread;

    /// Returns the standby's side and the primary's.
    pub(in crate::server) fn connect(purpose: Purpose, secret: &[u8]) -> [io::Result<(TcpStream, Connection)>; 2] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
        let primary = thread::spawn(move || {
            let mut stream = listener.accept().unwrap().0;
            let (requested, tls) = accept(&mut stream, b"secret")?;
            assert_eq!(requested, purpose);
            Ok((stream, tls))
        });
        [open(&mut stream, purpose, secret).map(|tls| (stream, tls)), primary.join().unwrap()]
    }

    #[test]
    fn only_the_same_secret_connects() {
        for purpose in [Purpose::Link, Purpose::Relay] {
            assert!(connect(purpose, b"another").iter().all(Result::is_err));
            let [_, (_, primary)] = connect(purpose, b"secret").map(Result::unwrap);
            assert_eq!(primary.protocol_version(), Some(rustls::ProtocolVersion::TLSv1_3));
        }
    }

    #[test]
    fn another_version_is_told_from_another_program() {
        for (greeting, kind) in
            [(b"plimsoll pair 1\n", ErrorKind::Unsupported), (b"SSH-2.0-OpenSSH_", ErrorKind::InvalidData)]
        {
            let listener = TcpListener::bind("127.0.0.1:0").unwrap();
            let mut stream = TcpStream::connect(listener.local_addr().unwrap()).unwrap();
            listener.accept().unwrap().0.write_all(greeting).unwrap();
            assert_eq!(open(&mut stream, Purpose::Link, b"secret").unwrap_err().kind(), kind);
        }
    }
}
