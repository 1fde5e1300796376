//! AUTH: clients sign in with the name of a user and its password.
//!
//! To check a password takes much work, so that nobody can try many of them. So that this work is no attack by itself,
//! only one password is checked at a time, addresses take turns, and there is a pause after a wrong password.
//! A proof of SCRAM is cheap to check, but waits in the same queue, because it is a guess at the password too.

use super::acls::provisioned;
use crate::access::{Identity, User, host};
use crate::acl::RegistryState;
use crate::budget::meter;
use crate::context::tasks::Tasks;
use crate::context::timers::Timer;
use crate::context::{Context, Phase};
use crate::effect::{Effect, FieldValue, Outcome};
use crate::io::{TaskId, TaskOwner};
use crate::operation::{Operation, Principal};
use crate::ordered::OrderedSet;
use crate::scram::{self, Algorithm, Challenge, Proof};
use crate::secret::Secret;
use alloc::collections::VecDeque;
use alloc::format;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;

/// The pause after a wrong password.
const PAUSE_MS: u64 = 50;

/// A hash that no password has. It is checked when there is no such user, so that the answer takes as long as for one.
const NOBODYS_HASH: &str =
    "$argon2id$v=19$m=19456,t=2,p=1$AAAAAAAAAAAAAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

/// The [work](meter) of a challenge, or of checking a proof.
const SCRAM_WORK: u64 = 16 * meter::REQUEST;

const WRONG: &str = "the user or the password is wrong";
/// If any user lacks a verifier, everybody gets this. To say it only to such a user would reveal that it exists.
const WRONG_OR_NO_VERIFIER: &str = "the user or the password is wrong, or the user has no SCRAM verifier yet: then use \
                                    PLAIN, or have the password set again with `plimsoll user password`";

const WRONG_OR_DAMAGED: &str = "the user or the password is wrong, or Kafka's tools have made the user: those users \
                                are damaged, see the broker's output";

/// The clients that want to sign in.
pub(super) struct SignIns {
    /// A password is being checked, or there is a pause.
    is_busy: bool,
    waiting: VecDeque<(SignIn, SignInCredential)>,
    /// The address whose password was checked last.
    last_host: String,
    tasks: Tasks<(SignIn, SignInEvidence)>,
    /// The users whose lack of a verifier was reported since the last reload.
    warned: OrderedSet<String>,
}

/// An AUTH.
pub(super) struct SignIn {
    pub(super) op: Operation,
    pub(super) name: String,
}

/// What a client shows to sign in.
pub(super) enum SignInCredential {
    Password(Secret),
    Scram(Proof),
}

/// What is compared with the users at the end of a check, because they may change during it.
enum SignInEvidence {
    /// The hash that the password has matched.
    Hash(Option<Secret>),
    Scram(Proof),
}

pub(super) enum SignInResult {
    /// Only SCRAM has a signature.
    Accepted {
        principal: Principal,
        /// That of a provisioned user.
        credential: Option<scram::Credential>,
        signature: Option<Vec<u8>>,
    },
    Refused(&'static str),
}

impl SignIns {
    pub(super) fn new() -> SignIns {
        SignIns {
            is_busy: false,
            waiting: VecDeque::new(),
            last_host: String::new(),
            tasks: Tasks::new(TaskOwner::Sessions),
            warned: OrderedSet::new(),
        }
    }

    pub(super) fn push(&mut self, cx: &mut Context, sign_in: SignIn, credential: SignInCredential) {
        self.waiting.push_back((sign_in, credential));
        if !self.is_busy {
            self.check_next(cx);
        }
    }

    /// Begins to check the next password. If the broker stops, refuses all that wait.
    pub(super) fn check_next(&mut self, cx: &mut Context) {
        self.is_busy = false;
        while let Some((sign_in, credential)) = self.next() {
            if cx.phase() > Phase::Serving {
                cx.outbox.refuse(sign_in.op.id, cx.not_serving_error());
            } else if sign_in.op.caller.is_connected() {
                self.is_busy = true;
                return self.check(cx, sign_in, credential);
            }
        }
    }

    fn check(&mut self, cx: &mut Context, sign_in: SignIn, credential: SignInCredential) {
        match credential {
            SignInCredential::Password(password) => {
                let hash =
                    user(cx, &sign_in.name).map_or_else(|| Secret::new(NOBODYS_HASH.into()), |user| user.hash.clone());
                let check = Effect::CheckPassword { password, hash: hash.clone() };
                self.tasks.spawn(cx, None, |io| async move {
                    let is_right = io.call(check).await == Ok(Outcome::Checked(true));
                    (sign_in, SignInEvidence::Hash(is_right.then_some(hash)))
                });
            }
            SignInCredential::Scram(proof) => {
                self.tasks.spawn(cx, None, |io| async move {
                    // After a pause, the whole queue must not be checked in one event (P13).
                    io.spend(SCRAM_WORK);
                    io.give_way().await;
                    (sign_in, SignInEvidence::Scram(proof))
                });
            }
        }
    }

    /// The one that has waited longest, of another address than the last one if possible.
    fn next(&mut self) -> Option<(SignIn, SignInCredential)> {
        let other = self.waiting.iter().position(|(waiting, _)| host(waiting.op.caller.peer()) != self.last_host);
        let next = self.waiting.remove(other.unwrap_or(0))?;
        self.last_host = host(next.0.op.caller.peer()).into();
        Some(next)
    }

    /// Continues a check. If it has ended, returns the AUTH with its result.
    pub(super) fn resume(&mut self, cx: &mut Context, task: TaskId) -> Option<(SignIn, SignInResult)> {
        let (sign_in, evidence) = self.tasks.resume(task)?;
        let verdict = match evidence {
            SignInEvidence::Hash(matched) => match user(cx, &sign_in.name) {
                Some(user) if matched.as_ref() == Some(&user.hash) => {
                    SignInResult::Accepted { principal: Principal::User(user), credential: None, signature: None }
                }
                _ => {
                    self.warn_of_mechanism(cx, &sign_in.name, None);
                    SignInResult::Refused(WRONG)
                }
            },
            SignInEvidence::Scram(proof) => self.verify(cx, &sign_in.name, &proof),
        };
        if matches!(verdict, SignInResult::Accepted { .. }) || cx.phase() > Phase::Serving {
            self.check_next(cx);
        } else {
            cx.timers.set(cx.now().after_ms(PAUSE_MS), Timer::SignIn);
        }
        Some((sign_in, verdict))
    }

    fn verify(&mut self, cx: &Context, name: &str, proof: &Proof) -> SignInResult {
        let Some(users) = &cx.config.users else { return SignInResult::Refused(WRONG) };
        if let Some(user) = provisioned(cx, name)
            && let Some(credential) = user.credential(proof.algorithm)
            && let signature @ Some(_) = credential.verify(proof)
        {
            let principal = Principal::Provisioned(user.clone());
            return SignInResult::Accepted { principal, credential: Some(credential.clone()), signature };
        }
        self.warn_of_mechanism(cx, name, Some(proof.algorithm));
        let signature = users.verifier_or_decoy(name).verify(proof);
        if let Some(user) = users.get(name) {
            if signature.is_some() {
                return SignInResult::Accepted {
                    principal: Principal::User(user.clone()),
                    credential: None,
                    signature,
                };
            }
            if !users.has_scram(name) && self.warned.insert(name.into()) {
                let message = format!(
                    "{name} can't sign in with SCRAM, because it has no SCRAM verifier; \
                     run `plimsoll user password {name} --users FILE`, and send SIGHUP"
                );
                cx.report("WARN", [("message", FieldValue::Text(message))]);
            }
        }
        SignInResult::Refused(match cx.provisioned.standing() {
            RegistryState::Unreadable | RegistryState::Incomplete => WRONG_OR_DAMAGED,
            _ if users.all_have_scram() => WRONG,
            _ => WRONG_OR_NO_VERIFIER,
        })
    }

    /// Tells the operator if a provisioned user has no credential for this algorithm, or has sent a plain password.
    /// Its client must not learn that the user exists.
    fn warn_of_mechanism(&mut self, cx: &Context, name: &str, tried: Option<Algorithm>) {
        let Some(user) = provisioned(cx, name) else { return };
        if tried.and_then(|algorithm| user.credential(algorithm)).is_some() || self.warned.contains(name) {
            return;
        }
        // Users come and go without a reload of the file.
        self.warned.retain(|name| provisioned(cx, name).is_some() || self::user(cx, name).is_some());
        self.warned.insert(name.into());
        let mechanisms = Vec::from_iter(user.credentials.iter().map(|credential| credential.algorithm.mechanism()));
        let message = format!(
            "{name} can't sign in with {}, because Kafka's tools have given it {}; see plimsoll user list --address",
            tried.map_or("a plain password", Algorithm::mechanism),
            if mechanisms.is_empty() { "no credential".into() } else { format!("only {}", mechanisms.join(" and ")) },
        );
        cx.report("WARN", [("message", FieldValue::Text(message))]);
    }

    pub(super) fn forget_warnings(&mut self) {
        self.warned.clear();
    }
}

/// Begins a sign-in with SCRAM, whether the user exists or not. `None`: the broker has no users.
pub(super) fn challenge(cx: &Context, name: &str, algorithm: Algorithm) -> Option<Challenge> {
    cx.io.spend(SCRAM_WORK);
    // If a nonce came again, a recorded proof would sign in. The counter differs within a start, and the entropy
    // between starts. The time is for a process that is resumed twice from one image.
    let unique = [&cx.config.entropy[..], &cx.io.unique().to_be_bytes(), &cx.io.now().wall_ms.to_be_bytes()].concat();
    let mut challenge = cx.config.users.as_ref()?.verifier_or_decoy(name).challenge(&unique);
    if let Some(credential) = provisioned(cx, name).and_then(|user| user.credential(algorithm)) {
        (challenge.salt, challenge.iterations) = (credential.salt.clone(), credential.iterations);
    }
    Some(challenge)
}

pub(super) fn user(cx: &Context, name: &str) -> Option<Arc<User>> {
    cx.config.users.as_ref()?.get(name).cloned()
}

/// Who is behind what a connection tells without AUTH.
pub(super) fn principal(cx: &Context, identity: &Identity) -> Principal {
    match identity {
        Identity::Unknown => Principal::Unknown,
        Identity::Operator => Principal::Operator,
        Identity::Named(name) => user(cx, name).map_or(Principal::Unknown, Principal::User),
    }
}
