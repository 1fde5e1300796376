//! A data directory with ACLs and SCRAM credentials. It is kept apart from the others, because its broker needs users.
//! `tests/tests/provisioned_users.rs` knows what it has.

use plimsoll_sim::kafka::acls::{self, ALL, ALLOW, DENY, ITERATIONS_MIN, LITERAL, PREFIXED, READ};
use plimsoll_sim::kafka::wire;
use plimsoll_tests::broker::{Broker, serve};
use plimsoll_tests::kept::pack;
use ring::pbkdf2;
use serde_json::json;
use std::fs;
use std::io::{Read, Write};
use std::num::NonZeroU32;
use std::os::unix::net::UnixStream;
use std::path::Path;

const SALT: &str = "sixteen bytes...";

/// Returns it as text.
pub(crate) fn make(binary: &Path) -> String {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let (data, users) = (scratch.path().join("data"), scratch.path().join("users"));
    fs::write(&users, "admin $hash provision=*\n").expect("a file");
    let broker =
        Broker::spawn(serve(binary, &data, &["--ballast-bytes", "0", "--users", users.to_str().expect("text")]));
    let revoked = [acls::acl("shop", ALLOW, ALL, LITERAL, "*")];
    let mut from_one_host = acls::acl("shop", DENY, ALL, LITERAL, "büro 1");
    from_one_host["host"] = "192.0.2.7".into();
    let mut operator = UnixStream::connect(data.join("socket")).expect("the broker listens");
    for request in [
        set_password("shop", 256, "replaced"),
        set_password("former", 256, "deleted"),
        acls::create(&revoked),
        acls::create(&[acls::acl("shop", ALLOW, READ, PREFIXED, "def"), from_one_host]),
        set_password("shop", 256, "secret of shop"),
        set_password("shop", 512, "secret of shop"),
        acls::delete(&revoked),
        acls::delete_password("former"),
    ] {
        operator.write_all(&request).expect("it reads");
        let mut length = [0; 4];
        operator.read_exact(&mut length).expect("a response");
        let mut response = length.to_vec();
        (&operator).take(u32::from_be_bytes(length).into()).read_to_end(&mut response).expect("a response");
        let (_, response) = wire::take(&mut response).expect("a whole response");
        assert_eq!(acls::error(&response), 0, "{response}");
    }
    assert!(broker.stop().success());
    pack(&data)
}

fn set_password(user: &str, bits: usize, password: &str) -> Vec<u8> {
    let (mechanism, algorithm) =
        if bits == 256 { (1, pbkdf2::PBKDF2_HMAC_SHA256) } else { (2, pbkdf2::PBKDF2_HMAC_SHA512) };
    let (iterations, mut salted) = (NonZeroU32::new(ITERATIONS_MIN as u32).expect("not 0"), vec![0; bits / 8]);
    pbkdf2::derive(algorithm, iterations, SALT.as_bytes(), password.as_bytes(), &mut salted);
    let salted = wire::from_bytes(&salted);
    let upsertion =
        json!({"user": user, "mechanism": mechanism, "iterations": ITERATIONS_MIN, "salt": SALT, "salted": salted});
    wire::request(wire::api("AlterUserScramCredentials"), 0, 0, &json!({"upsertions": [upsertion]}))
}
