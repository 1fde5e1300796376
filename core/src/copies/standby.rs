//! A broker on another machine that waits until it is needed. The broker that uses the object store writes a new
//! heartbeat into it every few seconds.

use super::store::read_text;
use super::take_over::copy_ahead;
use crate::effect::CopyId;
use crate::event::Now;
use crate::format::copies_file::Membership;
use crate::format::layout;
use crate::recovery::Tool;
use alloc::string::{String, ToString};

/// Decides when to take over.
pub struct Standby {
    /// How long the other broker may be silent. `None`: the standby never takes over by itself.
    silence_ns: Option<u64>,
    last: Option<String>,
    /// When the standby first saw the latest heartbeat.
    since_ns: Option<u64>,
}

impl Standby {
    /// Creates a standby that takes over after `silence_ns` without a new heartbeat.
    pub fn new(silence_ns: Option<u64>) -> Standby {
        Standby { silence_ns, last: None, since_ns: None }
    }

    /// Whether a directory has messages, so that its broker need not wait. `copies` is its file [`layout::COPIES`].
    ///
    /// Crash story: two standbys took over at the same time. The one that was too late had copied everything already,
    /// and took that for messages of its own. So it did not wait again, and took over from the first one, which was
    /// serving.
    pub fn has_messages(has_format: bool, copies: Option<&[u8]>) -> bool {
        let membership = copies.and_then(|file| Membership::parse(file).ok());
        has_format && membership.is_none_or(|membership| membership.has_messages())
    }

    /// Reads the heartbeat from the store.
    pub fn look(store: CopyId) -> Tool<Option<String>> {
        Tool::running(move |io| async move {
            read_text(&io.on_copy(store), layout::ALIVE).await.map_err(|error| error.to_string())
        })
    }

    /// Copies closed segments from the store into this directory, so that a takeover has less to do. Returns how many
    /// files it has copied.
    pub fn copy_ahead(store: CopyId) -> Tool<u64> {
        Tool::running(move |io| async move { copy_ahead(&io, store).await.map_err(|error| error.into_error().detail) })
    }

    /// Takes what [`Standby::look`] has returned, or any text that changes with each write to the store. Returns
    /// whether to take over now.
    ///
    /// Only silence that the standby has observed counts. While the store is unreachable, the other broker may well be
    /// alive.
    pub fn saw(&mut self, now: Now, sign: Result<Option<String>, String>) -> bool {
        let Ok(Some(sign)) = sign else {
            self.since_ns = None;
            return false;
        };
        if self.since_ns.is_none() || self.last.as_ref() != Some(&sign) {
            (self.last, self.since_ns) = (Some(sign), Some(now.monotonic_ns));
        }
        self.silence_ns.is_some_and(|silence_ns| self.silent_ns(now) >= Some(silence_ns))
    }

    /// For how long the standby has seen no new heartbeat. `None`: its last read found none, or failed.
    pub fn silent_ns(&self, now: Now) -> Option<u64> {
        self.since_ns.map(|since_ns| now.monotonic_ns - since_ns)
    }

    /// The last heartbeat that the standby has seen.
    pub fn last_sign(self) -> Option<String> {
        self.last
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unfinished_takeover_has_no_messages() {
        let set = [7; 16];
        let file = |membership: Membership| membership.render().into_bytes();
        let unfinished = file(Membership { set, ..Membership::default() });
        let complete = file(Membership { set, run: 3, ..Membership::default() });
        assert!(!Standby::has_messages(false, None) && Standby::has_messages(true, None));
        assert!(!Standby::has_messages(true, Some(&unfinished)) && Standby::has_messages(true, Some(&complete)));
    }

    #[test]
    fn only_silence_that_was_seen_counts() {
        let mut standby = Standby::new(Some(10));
        let mut saw = |at, sign: Result<Option<&str>, &str>| {
            let sign = sign.map(|sign| sign.map(String::from)).map_err(String::from);
            standby.saw(Now { monotonic_ns: at, wall_ms: 0 }, sign)
        };
        assert!(!saw(100, Ok(Some("1"))) && !saw(109, Ok(Some("1"))) && saw(110, Ok(Some("1"))));
        assert!(!saw(119, Ok(Some("2"))) && !saw(128, Ok(Some("2"))));
        // The store was out of reach.
        assert!(!saw(130, Err("no answer")) && !saw(140, Ok(Some("2"))) && saw(150, Ok(Some("2"))));
        // Nobody has used the store.
        assert!(!saw(160, Ok(None)) && !saw(190, Ok(None)));
        let mut patient = Standby::new(None);
        assert!(!patient.saw(Now::default(), Ok(Some("1".into()))));
        assert!(!patient.saw(Now { monotonic_ns: u64::MAX, wall_ms: 0 }, Ok(Some("1".into()))));
    }
}
