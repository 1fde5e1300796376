//! Finds the broker that serves among several addresses. docs/pair.md describes it for users.
//!
//! A connection proves nothing: the kernel accepts it for a process that hangs. So each broker must answer `HELLO`.

use crate::error::{Code, Error};
use crate::options::Options;
use crate::socket::{OpenError, Socket, not_connected};
use crate::wire::{Fields, expect_reply};
use std::time::Duration;

/// How often a client asks its broker whether it still is the one that serves.
pub(crate) const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// The time that each address gets at first, so that one that hangs does not hold up the others.
const FIRST_TIMEOUT: Duration = Duration::from_secs(1);
pub(crate) const PROBE: &[u8] = b"HELLO\n";

/// The addresses of a list with commas. The path of a Unix socket may have a comma, so only an address with a colon ends it.
pub fn addresses(list: &str) -> Vec<String> {
    let mut all: Vec<String> = Vec::new();
    for part in list.split(',') {
        match all.last_mut() {
            Some(last) if last.starts_with("unix:") && !part.contains(':') => *last += &format!(",{part}"),
            _ if part.trim().is_empty() => {}
            _ => all.push(part.trim_start().to_owned()),
        }
    }
    if !list.contains(',') || all.is_empty() {
        return vec![list.to_owned()];
    }
    all.iter().map(|address| address.trim_end().to_owned()).collect()
}

/// Reads the reply to [`PROBE`]. `false`: the broker is starting, or has lost its object store. Another one may have taken over then,
/// and this one would not know.
pub(crate) fn is_healthy(reply: &[u8]) -> Result<bool, Error> {
    match expect_reply(reply, "HELLO ", |rest| Some(Fields(rest).get("store") != Some(b"detached"))) {
        Err(error) if error.is(Code::Starting) => Ok(false),
        health => health,
    }
}

/// Connects to the first healthy broker, or else to the first one that answers. Returns its index.
pub(crate) fn find(addresses: &[String], options: &Options) -> Result<(usize, Socket), OpenError> {
    let (mut fallback, mut is_untrusted) = (None, false);
    let mut reasons = vec![String::new(); addresses.len()];
    for timeout in [FIRST_TIMEOUT.min(options.connect_timeout), options.connect_timeout] {
        for (index, address) in addresses.iter().enumerate() {
            match probe(address, options, timeout) {
                Ok((socket, true)) => return Ok((index, socket)),
                Ok((socket, false)) => fallback = fallback.or(Some((index, socket))),
                Err(failure) => {
                    is_untrusted |= failure.is_untrusted;
                    reasons[index] = match failure.error {
                        error if error.is(Code::Denied) || matches!(error, Error::Request(_)) => {
                            return Err(OpenError { error, is_untrusted: failure.is_untrusted });
                        }
                        Error::Connect { detail, .. } => detail,
                        error => error.to_string(),
                    };
                }
            }
        }
    }
    fallback.ok_or_else(|| {
        if addresses.len() > 1 {
            reasons.iter_mut().zip(addresses).for_each(|(reason, address)| *reason = format!("{address}: {reason}"));
        }
        let error = Error::Connect { address: addresses.join(","), detail: reasons.join("; ") };
        OpenError { error, is_untrusted }
    })
}

/// The first of these brokers that is healthy and answers quickly.
pub(crate) fn first_healthy(addresses: Vec<String>, options: &Options) -> Option<String> {
    addresses.into_iter().find(|address| matches!(probe(address, options, FIRST_TIMEOUT), Ok((_, true))))
}

fn probe(address: &str, options: &Options, timeout: Duration) -> Result<(Socket, bool), OpenError> {
    let options = Options { connect_timeout: timeout, reply_timeout: timeout, ..options.clone() };
    let mut socket = Socket::open_one(address, &options)?;
    let failed = |error| not_connected(address, &error);
    let is_healthy = is_healthy(&socket.exchange(PROBE, timeout).map_err(failed)?)?;
    Ok((socket, is_healthy))
}

impl Socket {
    /// Connects to `host:port`, or to the Unix socket `unix:/path`. Of several addresses with commas between them, it takes the broker that
    /// serves. Encrypts the connection and signs in, if the options say so.
    ///
    /// # Errors
    /// [`Error::Connect`], [`Error::Request`], and [`Error::Broker`] if the broker refuses the user.
    pub fn open(address: &str, options: &Options) -> Result<Socket, Error> {
        let opened = match &addresses(address)[..] {
            [only] => Socket::open_one(only, options),
            several => find(several, options).map(|(_, socket)| socket),
        };
        opened.map_err(|failure| failure.error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_is_split_but_a_path_is_not() {
        for (list, expected) in [
            ("a:1", &["a:1"][..]),
            ("a:1 , b,[::1]:2,", &["a:1", "b", "[::1]:2"]),
            ("unix:/x,y/socket", &["unix:/x,y/socket"]),
            ("unix:/x,b:1,unix:/y", &["unix:/x", "b:1", "unix:/y"]),
            ("", &[""]),
            (",", &[","]),
        ] {
            assert_eq!(addresses(list), expected);
        }
    }
}
