//! The lines of the link for the requests that a standby passes on to its primary.
//!
//! Like the rest of a message they are state: the standby repeats a request until it has the response, and the primary
//! repeats that until the request is missing. So a lost message does no harm, and no primary runs a request twice.

use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use base64::prelude::{BASE64_STANDARD, Engine};

/// The most forwarded requests that can be in flight (P13).
pub(super) const REQUESTS_MAX: usize = 16;

/// A request of one of the standby's clients.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct ForwardedRequest {
    /// The user as whom the client has signed in. Empty: the client has not signed in.
    pub(super) user: String,
    pub(super) peer: String,
    /// The bytes that the primary is to handle as the input of a new connection.
    pub(super) input: Vec<u8>,
}

/// The part of a link message that carries forwarded requests and their responses. Each request has a random id.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Forwarding {
    /// The sender is a primary that takes requests.
    pub(super) is_offered: bool,
    pub(super) requests: Vec<(u128, ForwardedRequest)>,
    /// For each finished request, all that the primary has sent on its connection. Empty: the connection was closed
    /// instead.
    pub(super) outputs: Vec<(u128, Vec<u8>)>,
}

impl Forwarding {
    pub(super) fn render(&self) -> String {
        let mut text = String::from(if self.is_offered { "forwarding offered\n" } else { "" });
        for (id, ForwardedRequest { user, peer, input }) in &self.requests {
            let [user, peer, input] = [user.as_bytes(), peer.as_bytes(), input].map(|it| BASE64_STANDARD.encode(it));
            text += &format!("forwarded {id} {user} {peer} {input}\n");
        }
        for (id, output) in &self.outputs {
            text += &format!("answered {id} {}\n", BASE64_STANDARD.encode(output));
        }
        text
    }

    /// Parses the lines for forwarding out of a whole link message. `None`: one of them has an invalid value.
    pub(super) fn parse(message: &[u8]) -> Option<Forwarding> {
        let bytes = |word: &str| BASE64_STANDARD.decode(word).ok();
        let text = |word: &str| String::from_utf8(bytes(word)?).ok();
        let mut all = Forwarding::default();
        for line in str::from_utf8(message).ok()?.lines() {
            let mut words = line.split(' ');
            match words.next()? {
                "forwarding" => all.is_offered = true,
                "forwarded" => {
                    let (id, user, peer) = (words.next()?.parse().ok()?, text(words.next()?)?, text(words.next()?)?);
                    all.requests.push((id, ForwardedRequest { user, peer, input: bytes(words.next()?)? }));
                }
                "answered" => all.outputs.push((words.next()?.parse().ok()?, bytes(words.next()?)?)),
                _ => {}
            }
        }
        Some(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lines_come_back_among_others() {
        let request =
            |user: &str| ForwardedRequest { user: user.into(), peer: "[::1]:2".into(), input: [0, 10, 255].into() };
        let all = Forwarding {
            is_offered: true,
            requests: [(1, request("CN=a b\n")), (u128::MAX, request(""))].into(),
            outputs: [(3, Vec::new()), (4, [10].into())].into(),
        };
        assert_eq!(Forwarding::parse(format!("state serving\n{}", all.render()).as_bytes()), Some(all));
        assert_eq!(Forwarding::parse(b"state serving\n"), Some(Forwarding::default()));
    }
}
