//! Signing in with SASL: SCRAM, and signing in again.

use crate::common::{plain, reports};
use crate::kafka_client::{Kafka, record, request};
use base64::prelude::{BASE64_STANDARD, Engine};
use plimsoll_core::access::{Identity, Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::records::{self, ANYBODY};
use plimsoll_sim::kafka::wire::{self, Parts};
use plimsoll_sim::passwords;
use serde_json::json;
use std::collections::BTreeSet;

const SHA_256: &str = "SCRAM-SHA-256";
const SHA_512: &str = "SCRAM-SHA-512";
const MECHANISMS: [&str; 3] = ["PLAIN", SHA_256, SHA_512];
const WRONG: &str = "the user or the password is wrong; the connection is closed";
const TOPIC_AUTHORIZATION_FAILED: i64 = 29;
const UNSUPPORTED_SASL_MECHANISM: i64 = 33;
const ILLEGAL_SASL_STATE: i64 = 34;
const SASL_AUTHENTICATION_FAILED: i64 = 58;

fn user(name: &str, password: &str) -> User {
    let mut rights = Rights::default();
    rights.grant(Right::Publish, "default").unwrap();
    User { name: name.into(), hash: passwords::hash(password), rights }
}

/// One HMAC stands for PBKDF2, which the broker never runs.
fn add(users: &mut Users, name: &str, password: &str) {
    let random =
        ["salt", "seed"].map(|what| hmac(SHA_256, what, format!("{name} {password}"))[..16].try_into().unwrap());
    users.insert_with_scram(user(name, password), random, |salt, _| {
        (hmac_sha256::HMAC::mac(salt, password), hmac_sha512::HMAC::mac(salt, password))
    });
}

fn broker() -> Kafka {
    let mut users = Users::default();
    add(&mut users, "anna", "secret");
    add(&mut users, "bert", "secret");
    Kafka::new(Config { users: Some(users), ..plain() })
}

fn reload(k: &mut Kafka, change: impl FnOnce(&mut Users)) {
    change(k.config.users.as_mut().unwrap());
    k.h.reconfigure(k.config.clone());
}

/// Also waits for the end of the pause after a wrong password.
fn reconnect(k: &mut Kafka) {
    k.h.advance_ms(60);
    k.client = k.h.connect();
}

fn publish(k: &mut Kafka) -> Result<i64, i64> {
    k.produce(("default", 0), &records::batch(ANYBODY, &[record("key", Some("value"))]))
}

fn hmac(mechanism: &str, key: impl AsRef<[u8]>, message: impl AsRef<[u8]>) -> Vec<u8> {
    match mechanism {
        SHA_256 => hmac_sha256::HMAC::mac(message, key).into(),
        _ => hmac_sha512::HMAC::mac(message, key).into(),
    }
}

fn attribute<'a>(message: &'a str, prefix: &str) -> &'a str {
    message.split(',').find_map(|it| it.strip_prefix(prefix)).expect(prefix)
}

fn authenticate(token: &str) -> Vec<u8> {
    request("SaslAuthenticate", &json!({"secret": token}))
}

/// How a client signs in.
#[derive(Clone, Copy, Debug)]
struct Login {
    mechanism: &'static str,
    /// That of the handshake.
    version: i16,
    user: &'static str,
    password: &'static str,
    header: &'static str,
    extensions: &'static str,
    /// The client's last message up to the nonce.
    before_nonce: &'static str,
}

const ANNA: Login = Login {
    mechanism: SHA_256,
    version: 1,
    user: "anna",
    password: "secret",
    header: "n,,",
    extensions: "",
    before_nonce: "c=biws,r=",
};

impl Login {
    fn handshake(self, k: &mut Kafka) {
        let body = json!({"mechanism": self.mechanism});
        assert_eq!(k.exchange(&wire::request(wire::api("SaslHandshake"), self.version, 0, &body)).int("error"), 0);
    }

    /// The broker's token, or its error, which version 0 can't tell. An error must close the connection.
    fn send(self, k: &mut Kafka, token: &str) -> Result<String, String> {
        let result = if self.version == 0 {
            k.h.send(k.client, &[&(token.len() as u32).to_be_bytes()[..], token.as_bytes()].concat());
            let bytes = k.h.reply_bytes(k.client);
            bytes.split_first_chunk().ok_or_else(String::new).map(|(length, token)| {
                assert_eq!(u32::from_be_bytes(*length) as usize, token.len());
                String::from_utf8(token.to_vec()).unwrap()
            })
        } else {
            let response = k.exchange(&authenticate(token));
            match response.int("error") {
                0 => Ok(response.text("secret").to_owned()),
                SASL_AUTHENTICATION_FAILED => Err(response.text("message").to_owned()),
                _ => panic!("{response}"),
            }
        };
        assert_eq!(k.h.is_connected(k.client), result.is_ok(), "{self:?}: {result:?}");
        result
    }

    fn first_bare(self) -> String {
        format!("n={},r=own={}", self.user, self.extensions)
    }

    fn challenge(self, k: &mut Kafka) -> Result<String, String> {
        self.handshake(k);
        self.send(k, &format!("{}{}", self.header, self.first_bare()))
    }

    /// The client's last message, and the answer that it expects.
    fn prove(self, challenge: &str) -> (String, String) {
        let mechanism = self.mechanism;
        let salted = hmac(mechanism, self.password, BASE64_STANDARD.decode(attribute(challenge, "s=")).unwrap());
        let client_key = hmac(mechanism, &salted, "Client Key");
        let stored_key: Vec<u8> = match mechanism {
            SHA_256 => hmac_sha256::Hash::hash(&client_key).into(),
            _ => hmac_sha512::Hash::hash(&client_key).into(),
        };
        let last = format!("{}{}{}", self.before_nonce, attribute(challenge, "r="), self.extensions);
        let signed = format!("{},{challenge},{last}", self.first_bare());
        let proof: Vec<u8> = client_key.iter().zip(hmac(mechanism, stored_key, &signed)).map(|(a, b)| a ^ b).collect();
        let signature = hmac(mechanism, hmac(mechanism, salted, "Server Key"), signed);
        (format!("{last},p={}", BASE64_STANDARD.encode(proof)), format!("v={}", BASE64_STANDARD.encode(signature)))
    }

    fn sign_in(self, k: &mut Kafka) -> Result<(), String> {
        let (token, expected) = if self.mechanism == "PLAIN" {
            self.handshake(k);
            (format!("\0{}\0{}", self.user, self.password), String::new())
        } else {
            self.prove(&self.challenge(k)?)
        };
        assert_eq!(self.send(k, &token)?, expected);
        Ok(())
    }
}

#[test]
fn each_mechanism_takes_only_the_right_password_in_both_versions_of_the_handshake() {
    let mut k = broker();
    let refused = k.call("SaslHandshake", json!({"mechanism": "GSSAPI"}));
    assert_eq!((refused.int("error"), &refused["mechanisms"]), (UNSUPPORTED_SASL_MECHANISM, &json!(MECHANISMS)));
    for mechanism in MECHANISMS {
        for version in [0, 1] {
            let login = Login { mechanism, version, ..ANNA };
            reconnect(&mut k);
            assert!(Login { password: "Secret", ..login }.sign_in(&mut k).is_err(), "{login:?}");
            reconnect(&mut k);
            assert_eq!(login.sign_in(&mut k), Ok(()), "{login:?}");
            assert!(publish(&mut k).is_ok(), "{login:?}");
            assert_eq!(k.exchange(&authenticate("more")).int("error"), ILLEGAL_SASL_STATE);
        }
    }
}

#[test]
fn p14_a_challenge_gives_no_right() {
    let mut k = broker();
    ANNA.challenge(&mut k).unwrap();
    assert_eq!(publish(&mut k), Err(TOPIC_AUTHORIZATION_FAILED));
}

#[test]
fn the_forms_of_real_clients_are_accepted() {
    let mut k = broker();
    for (client, login) in [
        ("older librdkafka", Login { before_nonce: "c=biws,r=own=", ..ANNA }),
        ("franz-go with an authorization id", Login { header: "n,a=anna,", ..ANNA }),
        ("sarama with one", Login { header: "n,a=anna,", before_nonce: "c=bixhPWFubmEs,r=", ..ANNA }),
        ("one that could bind the channel", Login { header: "y,,", before_nonce: "c=eSws,r=", ..ANNA }),
        ("one with extensions", Login { extensions: ",tokenauth=false,x=y", ..ANNA }),
    ] {
        reconnect(&mut k);
        assert_eq!(login.sign_in(&mut k), Ok(()), "{client}");
    }
}

#[test]
fn other_forms_are_refused_with_their_reason() {
    let mut k = broker();
    for (login, reason) in [
        (Login { header: "n,a=bert,", ..ANNA }, "act as another"),
        (Login { header: "p=tls-exporter,,", ..ANNA }, "channel binding"),
        (Login { header: "n,,m=must,", ..ANNA }, "malformed"),
        (Login { extensions: ",tokenauth=true", ..ANNA }, "delegation tokens"),
        (Login { extensions: "x".repeat(3000).leak(), ..ANNA }, "too long"),
        (Login { user: "a\nb", ..ANNA }, "name of a user"),
        (Login { user: "a b", mechanism: "PLAIN", ..ANNA }, "name of a user"),
        (Login { before_nonce: "c=eSws,r=", ..ANNA }, "another sign-in"),
        (Login { before_nonce: "c=biws,r=other", ..ANNA }, "another sign-in"),
    ] {
        reconnect(&mut k);
        let error = login.sign_in(&mut k).expect_err(reason);
        assert!(error.contains(reason), "{reason}: {error}");
    }
    let error = ANNA.sign_in(&mut Kafka::new(plain())).unwrap_err();
    assert!(error.contains("has no users"), "{error}");
}

#[test]
fn no_beginning_of_a_proof_is_accepted() {
    let mut k = broker();
    let length = ANNA.prove(&ANNA.challenge(&mut k).unwrap()).0.len();
    for version in [0, 1] {
        let login = Login { version, ..ANNA };
        // A frame has at least two bytes.
        for end in 2..length {
            reconnect(&mut k);
            let (proof, _) = login.prove(&login.challenge(&mut k).unwrap());
            assert!(login.send(&mut k, &proof[..end]).is_err(), "{end} bytes");
        }
    }
}

#[test]
fn an_unknown_user_looks_like_a_wrong_password_and_both_are_audited() {
    let mut k = broker();
    for login in [Login { password: "guess", ..ANNA }, Login { user: "carl", ..ANNA }] {
        reconnect(&mut k);
        assert_eq!(login.sign_in(&mut k), Err(WRONG.to_owned()));
    }
    let audited = ["anna", "carl"].map(|user| format!("AUDIT action=REFUSED verb=AUTH times=1 user={user} peer=sim"));
    assert_eq!(reports(&k.h, "AUDIT"), audited);

    let salts = |k: &mut Kafka| {
        ["bert", "carl", "dora"].map(|user| {
            let challenge = Login { user, ..ANNA }.challenge(k).unwrap();
            assert_eq!((attribute(&challenge, "s=").len(), attribute(&challenge, "i=")), (24, "4096"));
            attribute(&challenge, "s=").to_owned()
        })
    };
    reconnect(&mut k);
    let before = salts(&mut k);
    assert_eq!(BTreeSet::from(before.clone()).len(), 3);
    reload(&mut k, |users| {
        add(users, "aaron", "first");
        users.remove("anna");
    });
    k.config.entropy = [9; 16];
    k.restart();
    assert_eq!(salts(&mut k), before, "a salt that changes would be known as a decoy");

    reload(&mut k, |users| {
        *users = Users::default();
        add(users, "erik", "other");
    });
    assert_ne!(salts(&mut k)[1], before[1], "anybody could compute the decoy");
}

#[test]
fn a_user_without_a_verifier_is_told_what_to_do_and_only_the_operator_learns_who_it_is() {
    let mut k = broker();
    reload(&mut k, |users| drop(users.insert(user("old", "secret"))));
    let old = Login { user: "old", ..ANNA };
    let error = old.sign_in(&mut k).unwrap_err();
    assert!(error.contains("no SCRAM verifier") && error.contains("plimsoll user password"), "{error}");
    for login in [old, Login { user: "carl", ..ANNA }, Login { password: "guess", ..ANNA }] {
        reconnect(&mut k);
        assert_eq!(login.sign_in(&mut k).unwrap_err(), error);
    }
    let warnings = reports(&k.h, "WARN");
    assert!(warnings.len() == 1 && warnings[0].contains("plimsoll user password old"), "{warnings:?}");
    reconnect(&mut k);
    assert_eq!(Login { mechanism: "PLAIN", ..old }.sign_in(&mut k), Ok(()));
}

#[test]
fn no_nonce_comes_again_so_a_recorded_proof_is_refused() {
    let mut k = broker();
    let (recorded, _) = ANNA.prove(&ANNA.challenge(&mut k).unwrap());
    // These starts differ only in their entropy.
    let mut nonces = BTreeSet::new();
    for start in 1..=3 {
        let mut k = Kafka::new(Config { entropy: [100 + start; 16], ..k.config.clone() });
        for _ in 0..3 {
            assert!(nonces.insert(attribute(&ANNA.challenge(&mut k).unwrap(), "r=").to_owned()));
        }
        assert!(ANNA.send(&mut k, &recorded).is_err());
    }
    let challenge = ANNA.challenge(&mut k).unwrap();
    let with_new_nonce = recorded.replace(attribute(&recorded, "r="), attribute(&challenge, "r="));
    assert_eq!(ANNA.send(&mut k, &with_new_nonce), Err(WRONG.to_owned()));
}

#[test]
fn p14_signing_in_again_cannot_change_the_user() {
    let mut k = broker();
    for first in MECHANISMS {
        for mechanism in MECHANISMS {
            reconnect(&mut k);
            assert_eq!(Login { mechanism: first, ..ANNA }.sign_in(&mut k), Ok(()));
            assert_eq!(Login { mechanism, ..ANNA }.sign_in(&mut k), Ok(()));
            let error = Login { mechanism, user: "bert", ..ANNA }.sign_in(&mut k).unwrap_err();
            assert!(error.contains("can't change the user"), "{error}");
        }
    }
    assert_eq!(reports(&k.h, "AUDIT"), ["AUDIT action=REFUSED verb=AUTH times=1 user=bert peer=sim"]);
}

#[test]
fn p13_proofs_wait_after_a_wrong_one_and_addresses_take_turns() {
    let mut k = broker();
    let mut attempt = |peer: &str, login: Login| {
        k.client = k.h.connect_as(peer, Identity::Unknown);
        let (proof, _) = login.prove(&login.challenge(&mut k).unwrap());
        k.h.send(k.client, &authenticate(&proof));
        k.client
    };
    let guess = Login { password: "guess", ..ANNA };
    let guessers: Vec<_> = (0..20).map(|port| attempt(&format!("192.0.2.1:{port}"), guess)).collect();
    let anna = attempt("192.0.2.2:1", ANNA);
    assert!(k.responses(anna).is_empty(), "a fast answer would tell a right guess");
    k.h.advance_ms(60);
    assert_eq!(k.responses(anna)[0].int("error"), 0);
    assert_eq!(guessers.iter().filter(|client| k.h.is_connected(**client)).count(), 18);
    k.h.stop();
    assert!(k.h.stopped);
    assert!(k.responses(guessers[19]).is_empty(), "a client would take an error for a wrong password, and give up");
}

#[test]
fn many_right_proofs_are_answered_after_a_pause() {
    let mut k = broker();
    assert!(Login { password: "guess", ..ANNA }.sign_in(&mut k).is_err());
    let mut waiting = Vec::new();
    for _ in 0..100 {
        k.client = k.h.connect();
        let (proof, expected) = ANNA.prove(&ANNA.challenge(&mut k).unwrap());
        k.h.send(k.client, &authenticate(&proof));
        waiting.push((k.client, expected));
    }
    k.h.advance_ms(60);
    for (client, expected) in waiting {
        assert_eq!(k.responses(client)[0].text("secret"), expected);
    }
}

#[test]
fn p14_a_reload_changes_the_rights_of_a_session_or_ends_it() {
    let endings: [fn(&mut Users); 3] = [
        |users| add(users, "anna", "another"),
        |users| drop(users.remove("anna")),
        // Only the verifier goes.
        |users| {
            let anna = users.remove("anna").unwrap();
            users.insert(User::clone(&anna));
        },
    ];
    for ending in endings {
        let mut k = broker();
        ANNA.sign_in(&mut k).unwrap();
        reload(&mut k, |users| drop(users.insert(User { rights: Rights::default(), ..user("anna", "secret") })));
        assert_eq!(publish(&mut k), Err(TOPIC_AUTHORIZATION_FAILED));

        let signed_in = k.client;
        reconnect(&mut k);
        let (proof, _) = ANNA.prove(&ANNA.challenge(&mut k).unwrap());
        reload(&mut k, ending);
        assert!(!k.h.is_connected(signed_in));
        assert!(ANNA.send(&mut k, &proof).is_err(), "the challenge came before the reload");
        assert_eq!(reports(&k.h, "AUDIT").iter().filter(|line| line.contains("action=USER_")).count(), 2);
    }
}
