//! The keys and proofs of SCRAM (RFC 5802, RFC 7677), with which Kafka's clients sign in without sending a password.
//!
//! `wire/kafka/scram.rs` has the messages, and `session/sign_in.rs` decides who gets in.

use crate::secret::Secret;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use base64::prelude::{BASE64_STANDARD, Engine};
use core::fmt;
use core::num::NonZeroU32;
use subtle::ConstantTimeEq;
use zeroize::Zeroizing;

/// Kafka's default, and the least that clients accept. A client does this work for every connection.
const ITERATIONS: NonZeroU32 = NonZeroU32::new(4096).expect("not zero");
const SALT_BYTES: usize = 16;

/// The password after PBKDF2 with each hash function.
pub(crate) type SaltedPasswords = ([u8; 32], [u8; 64]);

/// The hash function of a mechanism.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Algorithm {
    Sha256,
    Sha512,
}

impl Algorithm {
    pub(crate) const fn mechanism(self) -> &'static str {
        match self {
            Algorithm::Sha256 => "SCRAM-SHA-256",
            Algorithm::Sha512 => "SCRAM-SHA-512",
        }
    }

    pub(crate) fn of_mechanism(name: &str) -> Option<Algorithm> {
        [Algorithm::Sha256, Algorithm::Sha512].into_iter().find(|algorithm| algorithm.mechanism() == name)
    }

    fn hash(self, message: &[u8]) -> Zeroizing<Vec<u8>> {
        Zeroizing::new(match self {
            Algorithm::Sha256 => hmac_sha256::Hash::hash(message).to_vec(),
            Algorithm::Sha512 => hmac_sha512::Hash::hash(message).to_vec(),
        })
    }

    fn hmac(self, key: &[u8], message: &[u8]) -> Zeroizing<Vec<u8>> {
        Zeroizing::new(match self {
            Algorithm::Sha256 => hmac_sha256::HMAC::mac(message, key).to_vec(),
            Algorithm::Sha512 => hmac_sha512::HMAC::mac(message, key).to_vec(),
        })
    }
}

/// What a client needs to compute its proof.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Challenge {
    pub(crate) salt: Vec<u8>,
    pub(crate) iterations: NonZeroU32,
    /// The broker's part of the nonce.
    pub(crate) nonce: u128,
}

/// A client's claim to know a password.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Proof {
    pub(crate) algorithm: Algorithm,
    /// What both sides have sent, which includes the nonce.
    pub(crate) auth_message: String,
    pub(crate) client_proof: Vec<u8>,
}

/// A secret that all verifiers of a file of users share. The broker derives from it the salts that it shows for unknown
/// users. They must stay the same through restarts and changes of other users, or they would reveal who exists.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Seed(pub(crate) [u8; 16]);

impl Seed {
    fn derive(self, purpose: &[u8], input: &[u8]) -> [u8; 16] {
        *Algorithm::Sha256.hmac(&self.0, &[purpose, input].concat()).first_chunk().expect("32 bytes")
    }

    /// A verifier that no password fits: nobody knows a key whose hash is all zeros.
    pub(crate) fn decoy(self, user: &str) -> Verifier {
        let zeros = |bytes| Zeroizing::new(alloc::vec![0; bytes]);
        let keys = |bytes| ScramKeys { stored: zeros(bytes), server: zeros(bytes) };
        let salt = self.derive(b"salt:", user.as_bytes());
        Verifier { iterations: ITERATIONS, salt, seed: self, sha256: keys(32), sha512: keys(64) }
    }
}

/// What the broker stores of a password for SCRAM-SHA-256 and SCRAM-SHA-512. It is never printed.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Verifier {
    iterations: NonZeroU32,
    salt: [u8; SALT_BYTES],
    pub(crate) seed: Seed,
    sha256: ScramKeys,
    sha512: ScramKeys,
}

/// The RFC's StoredKey and ServerKey.
#[derive(Clone, PartialEq, Eq)]
struct ScramKeys {
    stored: Zeroizing<Vec<u8>>,
    server: Zeroizing<Vec<u8>>,
}

impl ScramKeys {
    fn new(algorithm: Algorithm, salted_password: &[u8]) -> ScramKeys {
        ScramKeys {
            stored: algorithm.hash(&algorithm.hmac(salted_password, b"Client Key")),
            server: algorithm.hmac(salted_password, b"Server Key"),
        }
    }

    fn verify(&self, Proof { algorithm, auth_message, client_proof }: &Proof) -> Option<Vec<u8>> {
        let mut client_key = algorithm.hmac(&self.stored, auth_message.as_bytes());
        if client_proof.len() != client_key.len() {
            return None;
        }
        for (byte, mask) in client_key.iter_mut().zip(client_proof) {
            *byte ^= mask;
        }
        let is_right = bool::from(algorithm.hash(&client_key).ct_eq(&self.stored));
        is_right.then(|| algorithm.hmac(&self.server, auth_message.as_bytes()).to_vec())
    }
}

impl Verifier {
    pub(crate) fn new(
        salt: [u8; SALT_BYTES],
        seed: Seed,
        pbkdf2: impl FnOnce(&[u8], NonZeroU32) -> SaltedPasswords,
    ) -> Verifier {
        let salted = Zeroizing::new(pbkdf2(&salt, ITERATIONS));
        let (sha256, sha512) = &*salted;
        Verifier {
            iterations: ITERATIONS,
            salt,
            seed,
            sha256: ScramKeys::new(Algorithm::Sha256, sha256),
            sha512: ScramKeys::new(Algorithm::Sha512, sha512),
        }
    }

    /// Reads what [`Verifier::render`] writes.
    pub(crate) fn parse(text: &str) -> Option<Verifier> {
        let mut fields = text.split(':');
        let iterations = fields.next()?.parse::<NonZeroU32>().ok().filter(|count| *count >= ITERATIONS)?;
        let mut next = |length: usize| {
            let bytes = Zeroizing::new(BASE64_STANDARD.decode(fields.next()?).ok()?);
            (bytes.len() == length).then_some(bytes)
        };
        let verifier = Verifier {
            iterations,
            salt: *next(SALT_BYTES)?.first_chunk()?,
            seed: Seed(*next(size_of::<Seed>())?.first_chunk()?),
            sha256: ScramKeys { stored: next(32)?, server: next(32)? },
            sha512: ScramKeys { stored: next(64)?, server: next(64)? },
        };
        fields.next().is_none().then_some(verifier)
    }

    /// The iterations, and then the other fields in base64, with colons between them.
    pub(crate) fn render(&self) -> Secret {
        let Verifier { iterations, salt, seed, sha256, sha512 } = self;
        let fields: [&[u8]; 6] = [salt, &seed.0, &sha256.stored, &sha256.server, &sha512.stored, &sha512.server];
        let mut text = iterations.to_string();
        for field in fields {
            text.push(':');
            BASE64_STANDARD.encode_string(field, &mut text);
        }
        Secret::new(text)
    }

    /// `unique` must never repeat. It need not be secret, because the nonce is keyed with the seed.
    pub(crate) fn challenge(&self, unique: &[u8]) -> Challenge {
        let nonce = u128::from_be_bytes(self.seed.derive(b"nonce:", unique));
        Challenge { salt: self.salt.into(), iterations: self.iterations, nonce }
    }

    /// If the proof is right, returns the signature with which the broker proves that it has the verifier.
    pub(crate) fn verify(&self, proof: &Proof) -> Option<Vec<u8>> {
        match proof.algorithm {
            Algorithm::Sha256 => self.sha256.verify(proof),
            Algorithm::Sha512 => self.sha512.verify(proof),
        }
    }
}

/// What Kafka's tools store of a password, for one mechanism. It is never printed.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Credential {
    pub(crate) algorithm: Algorithm,
    pub(crate) iterations: NonZeroU32,
    pub(crate) salt: Vec<u8>,
    keys: ScramKeys,
}

impl Credential {
    /// The bounds of the iterations are Kafka's.
    pub(crate) fn new(
        algorithm: Algorithm,
        iterations: i32,
        salt: &[u8],
        salted_password: &[u8],
    ) -> Result<Credential, &'static str> {
        let iterations = NonZeroU32::new(iterations as u32).filter(|count| (4096..=16384).contains(&count.get()));
        let iterations = iterations.ok_or("the iterations must be 4096 to 16384")?;
        if !(1..=256).contains(&salt.len()) {
            return Err("the salt must have 1 to 256 bytes");
        }
        if salted_password.len() != algorithm.hash(&[]).len() {
            return Err("the salted password must be as long as the mechanism's hash");
        }
        Ok(Credential { algorithm, iterations, salt: salt.into(), keys: ScramKeys::new(algorithm, salted_password) })
    }

    /// The iterations, and then the salt and the keys in base64, with colons between them.
    pub(crate) fn render(&self) -> String {
        let [salt, stored, server] =
            [&self.salt[..], &self.keys.stored, &self.keys.server].map(|field| BASE64_STANDARD.encode(field));
        alloc::format!("{}:{salt}:{stored}:{server}", self.iterations)
    }

    /// Reads what [`Credential::render`] writes.
    pub(crate) fn parse(algorithm: Algorithm, text: &str) -> Option<Credential> {
        let [iterations, salt, stored, server] = text.split(':').collect::<Vec<_>>()[..] else { return None };
        let decode = |field| BASE64_STANDARD.decode(field).ok();
        let keys = ScramKeys { stored: decode(stored)?.into(), server: decode(server)?.into() };
        Some(Credential { algorithm, iterations: iterations.parse().ok()?, salt: decode(salt)?, keys })
    }

    /// As [`Verifier::verify`].
    pub(crate) fn verify(&self, proof: &Proof) -> Option<Vec<u8>> {
        self.keys.verify(proof)
    }
}

impl fmt::Debug for Credential {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Credential(…)")
    }
}

impl fmt::Debug for Verifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Verifier(…)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::format;

    fn decode(text: &str) -> Vec<u8> {
        BASE64_STANDARD.decode(text).expect("base64")
    }

    #[test]
    fn the_example_of_rfc_7677_is_verified_and_no_other_proof() {
        let (salt, nonce) = ("W22ZaJ0SNY7soEsUEjb6gQ==", "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
        // PBKDF2 of "pencil".
        let salted = decode("xKSVEDI6tPlSysH6mUQZOeeOp01r6B3fcJbodRPcYV0=").try_into().expect("32 bytes");
        let verifier = Verifier::new(decode(salt).try_into().expect("a salt"), Seed([1; 16]), |_, _| (salted, [0; 64]));
        let proof = Proof {
            algorithm: Algorithm::Sha256,
            auth_message: format!("n=user,r=rOprNGfwEbeRWgbNEkqO,r={nonce},s={salt},i=4096,c=biws,r={nonce}"),
            client_proof: decode("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="),
        };
        assert_eq!(verifier.verify(&proof), Some(decode("6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")));
        assert_eq!(verifier.seed.decoy("user").verify(&proof), None);
        for index in 0..=32 {
            let mut wrong = proof.clone();
            wrong.client_proof.resize(32.max(index + 1), 0);
            wrong.client_proof[index] ^= 1;
            assert_eq!(verifier.verify(&wrong), None, "byte {index}");
        }
    }

    #[test]
    fn only_a_whole_verifier_is_read() {
        let verifier = Verifier::new([1; 16], Seed([2; 16]), |_, _| ([3; 32], [4; 64]));
        let rendered = verifier.render();
        let text = rendered.expose();
        assert_eq!(Verifier::parse(text), Some(verifier));
        for end in 0..text.len() {
            assert_eq!(Verifier::parse(&text[..end]), None, "{end} bytes");
        }
        assert_eq!(Verifier::parse(&format!("{text}:")), None);
        assert_eq!(Verifier::parse(&text.replacen("4096", "4095", 1)), None);
    }
}
