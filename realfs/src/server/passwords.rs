//! Checks passwords in a thread of its own, because each takes much time and memory.

use argon2::{Argon2, PasswordHash, PasswordVerifier};
use mio::Waker;
use plimsoll_core::effect::EffectId;
use plimsoll_core::secret::Secret;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

/// Passwords go to the thread, and its results come back.
type Channels = (Sender<Check>, Receiver<(EffectId, bool)>);

/// The thread and its results. The thread begins with the first password.
pub(super) struct Passwords {
    waker: Arc<Waker>,
    thread: Option<Channels>,
}

/// A password, and the hash that it may have.
struct Check {
    id: EffectId,
    password: Secret,
    hash: Secret,
}

impl Passwords {
    /// The thread wakes the event loop when it has a result.
    pub(super) fn new(waker: Arc<Waker>) -> Passwords {
        Passwords { waker, thread: None }
    }

    /// Begins to check a password. [`Passwords::next`] returns the result.
    pub(super) fn check(&mut self, id: EffectId, password: Secret, hash: Secret) {
        let waker = &self.waker;
        let (checks, _) = self.thread.get_or_insert_with(|| start(waker.clone()));
        // The thread ends only together with the process.
        let _ = checks.send(Check { id, password, hash });
    }

    /// The next result.
    pub(super) fn next(&mut self) -> Option<(EffectId, bool)> {
        self.thread.as_ref()?.1.try_recv().ok()
    }
}

fn start(waker: Arc<Waker>) -> Channels {
    let (checks, received) = channel::<Check>();
    let (results, checked) = channel();
    let work = move || {
        // Everything else that the broker does goes first.
        let _ = rustix::process::setpriority_process(None, 15);
        let mut known = PasswordCache::default();
        for Check { id, password, hash } in received {
            if results.send((id, known.is_right(&password, &hash))).is_err() || waker.wake().is_err() {
                return;
            }
        }
    };
    if let Err(error) = thread::Builder::new().name("passwords".into()).spawn(work) {
        // The sender's other end is gone, so no client can sign in until the process has threads again.
        let _ = error;
    }
    (checks, checked)
}

/// Passwords that were right. A program that connects often should not cost a check each time. In place of a password stand two hashes with
/// random keys, which never leave this process.
#[derive(Default)]
struct PasswordCache {
    keys: [RandomState; 2],
    right: BTreeMap<String, [u64; 2]>,
}

/// When so many are known, all are forgotten.
const KNOWN_MAX: usize = 10_000;

impl PasswordCache {
    fn is_right(&mut self, password: &Secret, hash: &Secret) -> bool {
        let short = [0, 1].map(|key| self.keys[key].hash_one(password.expose()));
        if self.right.get(hash.expose()) == Some(&short) {
            return true;
        }
        let parsed = PasswordHash::new(hash.expose());
        let is_right =
            parsed.is_ok_and(|hash| Argon2::default().verify_password(password.expose().as_bytes(), &hash).is_ok());
        if is_right {
            if self.right.len() >= KNOWN_MAX {
                self.right.clear();
            }
            self.right.insert(hash.expose().to_owned(), short);
        }
        is_right
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use argon2::PasswordHasher;

    #[test]
    fn only_the_right_password_fits_the_first_time_and_later() {
        let hash = Argon2::default().hash_password_with_salt(b"right", &[7; 16]).unwrap().to_string();
        let (hash, mut known) = (Secret::new(hash), PasswordCache::default());
        for (password, expected) in [("wrong", false), ("right", true), ("right", true), ("wrong", false)] {
            assert_eq!(known.is_right(&Secret::new(password.into()), &hash), expected);
        }
        assert!(!known.is_right(&Secret::new("right".into()), &Secret::new("$argon2id$nonsense".into())));
    }
}
