//! The four messages of SCRAM (RFC 5802, section 7), as Kafka's clients send them.

use crate::scram::{Algorithm, Challenge, Proof};
use alloc::format;
use alloc::string::String;
use base64::prelude::{BASE64_STANDARD, Engine};

/// The most bytes of a client's message (P13). Those of real clients have under 400.
const MESSAGE_BYTES_MAX: usize = 2 << 10;

const MALFORMED: &str = "the SCRAM message is malformed";
pub(super) const ACTS_AS_OTHER: &str = "a user can't act as another one, so leave the authorization id empty";

/// The client's first message.
pub(super) struct ClientFirst<'a> {
    gs2_header: &'a str,
    /// All after the header.
    bare: &'a str,
    /// The RFC escapes `,` and `=`, which no user's name has.
    pub(super) user: &'a str,
    nonce: &'a str,
}

impl<'a> ClientFirst<'a> {
    pub(super) fn parse(token: &'a [u8]) -> Result<ClientFirst<'a>, &'static str> {
        let message = text(token)?;
        let (binding, rest) = message.split_once(',').ok_or(MALFORMED)?;
        let (acting_as, bare) = rest.split_once(',').ok_or(MALFORMED)?;
        let mut attributes = bare.split(',');
        let user = value(attributes.next(), "n=")?;
        let nonce = value(attributes.next(), "r=")?;
        // With `y` the client could bind, and has seen that the broker can't.
        if !matches!(binding, "n" | "y") {
            return Err("channel binding is not supported");
        }
        if !nonce.bytes().all(|byte| byte.is_ascii_graphic()) {
            return Err(MALFORMED);
        }
        if !acting_as.is_empty() && acting_as.strip_prefix("a=") != Some(user) {
            return Err(ACTS_AS_OTHER);
        }
        // Other extensions are ignored, but they are signed.
        if attributes.any(|extension| extension.eq_ignore_ascii_case("tokenauth=true")) {
            return Err("delegation tokens are not supported, so sign in as a user");
        }
        Ok(ClientFirst { gs2_header: &message[..message.len() - bare.len()], bare, user, nonce })
    }

    /// The broker's first message, and what it must remember until the client's last.
    pub(super) fn answer(&self, algorithm: Algorithm, challenge: &Challenge) -> (String, Conversation) {
        let nonce = format!("{}{:032x}", self.nonce, challenge.nonce);
        let server_first =
            format!("r={nonce},s={},i={}", BASE64_STANDARD.encode(&challenge.salt), challenge.iterations);
        let conversation = Conversation {
            algorithm,
            user: self.user.into(),
            binding: BASE64_STANDARD.encode(self.gs2_header),
            client_nonce: self.nonce.into(),
            nonce,
            transcript: format!("{},{server_first}", self.bare),
        };
        (server_first, conversation)
    }
}

/// A sign-in that waits for the client's proof.
pub(super) struct Conversation {
    algorithm: Algorithm,
    pub(super) user: String,
    /// The GS2 header in base64.
    binding: String,
    client_nonce: String,
    /// The parts of both sides.
    nonce: String,
    /// The first two messages, as they are signed.
    transcript: String,
}

impl Conversation {
    /// Reads the client's last message.
    pub(super) fn proof(&self, token: &[u8]) -> Result<Proof, &'static str> {
        let (signed, proof) = text(token)?.rsplit_once(",p=").ok_or(MALFORMED)?;
        let mut attributes = signed.split(',');
        let binding = value(attributes.next(), "c=")?;
        let nonce = value(attributes.next(), "r=")?;
        // franz-go sends `n,,` here even if its header had an authorization id.
        let binding_fits = binding == self.binding || binding == "biws";
        // Older versions of librdkafka put their own nonce in front once more.
        let nonce_fits = nonce == self.nonce || nonce.strip_prefix(&self.client_nonce) == Some(&self.nonce);
        if !binding_fits || !nonce_fits {
            return Err("the SCRAM proof belongs to another sign-in");
        }
        Ok(Proof {
            algorithm: self.algorithm,
            auth_message: format!("{},{signed}", self.transcript),
            client_proof: BASE64_STANDARD.decode(proof).map_err(|_| MALFORMED)?,
        })
    }

    pub(super) fn memory(&self) -> usize {
        let texts = [&self.user, &self.binding, &self.client_nonce, &self.nonce, &self.transcript];
        size_of::<Conversation>() + texts.into_iter().map(String::capacity).sum::<usize>()
    }
}

/// The broker's last message.
pub(super) fn server_final(signature: &[u8]) -> String {
    format!("v={}", BASE64_STANDARD.encode(signature))
}

fn text(token: &[u8]) -> Result<&str, &'static str> {
    if token.len() > MESSAGE_BYTES_MAX {
        return Err("the SCRAM message is too long");
    }
    str::from_utf8(token).map_err(|_| MALFORMED)
}

fn value<'a>(attribute: Option<&'a str>, prefix: &str) -> Result<&'a str, &'static str> {
    attribute.and_then(|it| it.strip_prefix(prefix)).filter(|value| !value.is_empty()).ok_or(MALFORMED)
}
