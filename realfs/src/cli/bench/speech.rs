//! The protocols in which producers can speak to the broker.

use plimsoll_client::wire::{Inbox, encode_publish, expect_reply, parse_number, publish_reply};
use plimsoll_client::{Error, Level, Publication};

/// A protocol.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub(crate) enum Protocol {
    /// The line protocol
    #[default]
    Line,
    /// That of Redis
    Redis,
}

impl Protocol {
    /// Appends the request that publishes a value.
    pub(super) fn publish(self, out: &mut Vec<u8>, topic: &str, level: Level, value: &[u8]) {
        match self {
            Protocol::Line => {
                encode_publish(out, topic, level, &Publication::new(value)).expect("it has no headers");
            }
            Protocol::Redis => {
                out.extend_from_slice(b"*4\r\n$3\r\nPUB");
                for part in [topic.as_bytes(), level.as_str().as_bytes(), value] {
                    out.extend_from_slice(b"\r\n$");
                    append_number(out, part.len());
                    out.extend_from_slice(b"\r\n");
                    out.extend_from_slice(part);
                }
                out.extend_from_slice(b"\r\n");
            }
        }
    }

    /// Takes the next reply to a publish, if it has come completely.
    pub(super) fn next_reply(self, inbox: &mut Inbox, requested: Level) -> Option<Result<(u64, Level), Error>> {
        let (reply, length) = match self {
            Protocol::Line => {
                let end = inbox.line()?;
                (
                    publish_reply(&inbox.unused()[..end], requested)
                        .map(|receipt| (receipt.position.offset, receipt.level)),
                    end + 1,
                )
            }
            Protocol::Redis => {
                // An array of an offset and a level has three lines, and an error has one.
                let bytes = inbox.unused();
                let lines = if bytes.first()? == &b'-' { 1 } else { 3 };
                let end = memchr::memchr_iter(b'\n', bytes).nth(lines - 1)?;
                (redis_reply(&bytes[..end - 1]), end + 1)
            }
        };
        inbox.consume(length);
        Some(reply)
    }
}

/// Formatting would take longer than all the rest.
fn append_number(out: &mut Vec<u8>, number: usize) {
    if number >= 10 {
        append_number(out, number / 10);
    }
    out.push(b'0' + (number % 10) as u8);
}

fn redis_reply(text: &[u8]) -> Result<(u64, Level), Error> {
    let published = || {
        let rest = text.strip_prefix(b"*2\r\n:")?;
        let end = memchr::memchr(b'\r', rest)?;
        let level = rest[end..].strip_prefix(b"\r\n+")?;
        let level = Level::ALL.into_iter().find(|known| known.as_str().as_bytes() == level)?;
        Some((parse_number(&rest[..end])?, level))
    };
    match text.strip_prefix(b"-") {
        Some(error) => expect_reply(&[b"ERR ", error].concat(), "OK ", |_| None),
        None => published().ok_or_else(|| Error::Protocol(text.escape_ascii().to_string())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plimsoll_client::Code;

    #[test]
    fn a_reply_of_redis_is_read_when_it_is_complete() {
        let mut inbox = Inbox::default();
        let whole = b"*2\r\n:17\r\n+DURABLE\r\n-QUEUE_FULL try again\r\n";
        let mut replies = Vec::new();
        for byte in whole {
            inbox.room()[0] = *byte;
            inbox.received(1);
            replies.extend(Protocol::Redis.next_reply(&mut inbox, Level::Durable));
        }
        assert_eq!(replies[0], Ok((17, Level::Durable)));
        assert!(replies[1].as_ref().is_err_and(|error| error.is(Code::QueueFull)) && replies.len() == 2);
    }
}
