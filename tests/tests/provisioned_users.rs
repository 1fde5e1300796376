//! The real program with the users that Kafka's tools have made. It opens the directories in `tests/data/provisioned`,
//! which `keep-directories` has written with released versions.

use crate::access::{Authority, add_user, printed, text};
use crate::kafka_sign_in::{METADATA, call, connect, scram};
use plimsoll_client::tls::{certificates, private_key, provider};
use plimsoll_tests::broker::{Broker, Connection, run};
use plimsoll_tests::kept::unpack;
use plimsoll_tests::{files, workspace};
use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use serde_json::{Value, json};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::Arc;
use tempfile::TempDir;

const PASSWORD: &str = "secret of shop";

struct Kept {
    root: TempDir,
    data: PathBuf,
    users: PathBuf,
}

impl Kept {
    fn all() -> Vec<Kept> {
        let paths = files(&workspace().join("tests/data/provisioned"), ".files");
        assert!(!paths.is_empty());
        paths.iter().map(|path| Kept::unpack(path)).collect()
    }

    fn newest() -> Kept {
        Kept::all().pop().unwrap()
    }

    fn unpack(path: &Path) -> Kept {
        let root = tempfile::tempdir().unwrap();
        let (data, users) = (root.path().join("data"), root.path().join("users"));
        unpack(&fs::read_to_string(path).unwrap(), &data);
        add_user(&users, "admin", &["--provision"]);
        Kept { root, data, users }
    }

    fn start(&self, flags: &[&str]) -> Broker {
        Broker::start(&self.data, &[&["--users", text(&self.users)], flags].concat())
    }

    fn socket(&self) -> String {
        format!("unix:{}", self.data.join("socket").display())
    }

    fn list(&self, flags: &[&str]) -> Output {
        succeeds(&[&["user", "list", "--users", text(&self.users)], flags].concat())
    }

    fn assert_is_whole(&self) {
        let broker = self.start(&[]);
        let listed: Value =
            serde_json::from_slice(&self.list(&["--json", "--address", &self.socket()]).stdout).unwrap();
        let acl = |permission, operation, name, prefixed, host| {
            json!({"permission": permission, "operation": operation, "resource": "Topic", "name": name,
                "prefixed": prefixed, "host": host})
        };
        let shop = json!({
            "user": "shop", "rights": "", "scram": true, "source": "kafka",
            "mechanisms": ["SCRAM-SHA-256", "SCRAM-SHA-512"],
            "acls": [acl("Deny", "All", "büro 1", false, "192.0.2.7"), acl("Allow", "Read", "def", true, "*")],
        });
        assert_eq!(listed, json!([{"user": "admin", "rights": "provision=*", "scram": true}, shop]));
        assert!(scram(&broker, 256, PASSWORD).is_some() && scram(&broker, 512, PASSWORD).is_some());
        assert_eq!(scram(&broker, 256, "replaced"), None);
        assert!(broker.stop().success());
    }
}

fn succeeds(args: &[&str]) -> Output {
    let output = run(args);
    assert!(output.status.success(), "{args:?}: {}", printed(&output));
    output
}

#[test]
fn the_provisioned_users_of_each_release_are_kept_also_in_a_backup() {
    for mut kept in Kept::all() {
        succeeds(&["verify", text(&kept.data)]);
        kept.assert_is_whole();
        let (backups, restored) = (kept.root.path().join("backups"), kept.root.path().join("restored"));
        succeeds(&["backup", "--data", text(&kept.data), text(&backups)]);
        succeeds(&["restore", text(&backups), text(&restored)]);
        kept.data = restored;
        kept.assert_is_whole();
    }
}

#[test]
fn the_list_of_users_shows_provisioned_ones_and_says_which_do_not_count() {
    let kept = Kept::newest();
    assert!(printed(&kept.list(&[])).contains("add --address"));
    add_user(&kept.users, "shop", &["--observe", "default"]);
    let _broker = kept.start(&[]);
    let listed = printed(&kept.list(&["--address", &kept.socket()]));
    for part in ["Allow Read on Topic def (prefixed)", "büro 1 from 192.0.2.7", "warning: shop is in the file"] {
        assert!(listed.contains(part), "{listed}");
    }
}

#[test]
fn the_broker_warns_of_a_plain_password_and_of_a_start_without_users() {
    let kept = Kept::newest();
    let broker = kept.start(&[]);
    assert!(Connection::open(broker.address()).ask("AUTH shop secret").starts_with("ERR DENIED"));
    broker.wait_for_line("WARN shop can't sign in with a plain password");
    assert!(broker.stop().success());
    Broker::start(&kept.data, &[])
        .wait_for_line("WARN this directory has ACLs or SCRAM credentials, but without --users");
}

#[test]
fn p7_a_damaged_log_of_acls_is_found_and_signs_nobody_in() {
    let kept = Kept::newest();
    let [segment] = &files(&kept.data.join("topics/.access/log"), ".log")[..] else { panic!("one segment") };
    let mut bytes = fs::read(segment).unwrap();
    let denial = bytes.windows(4).position(|word| word == b"Deny").unwrap();
    bytes[denial..denial + 4].copy_from_slice(b"dENY");
    fs::write(segment, bytes).unwrap();
    let verified = run(["verify", text(&kept.data)]);
    assert!(!verified.status.success() && printed(&verified).contains(".access"), "{}", printed(&verified));
    succeeds(&["repair", text(&kept.data), "--in-place"]);
    let broker = kept.start(&[]);
    broker.wait_for_line("WARN a repair has lost some of the ACLs");
    assert_eq!(scram(&broker, 256, PASSWORD), None);
}

#[test]
fn a_certificate_signs_a_provisioned_user_in_but_only_in_kafkas_protocol() {
    let kept = Kept::newest();
    let authority = Authority::new(kept.root.path(), "ca");
    let [certificate, key, own_certificate, own_key] =
        ["broker.pem", "broker.key", "shop.pem", "shop.key"].map(|name| kept.root.path().join(name));
    authority.sign(&certificate, &key, &["localhost", "127.0.0.1"]);
    authority.sign(&own_certificate, &own_key, &["shop"]);
    let ca = authority.certificate();
    let broker = kept.start(&["--tls-cert", text(&certificate), "--tls-key", text(&key), "--tls-client-ca", text(&ca)]);
    succeeds(&["topic", "create", "hidden", "--address", &kept.socket()]);

    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(certificates(&ca).unwrap());
    let builder = ClientConfig::builder_with_provider(provider()).with_safe_default_protocol_versions().unwrap();
    let (chain, secret) = (certificates(&own_certificate).unwrap(), private_key(&own_key).unwrap());
    let config = builder.with_root_certificates(roots).with_client_auth_cert(chain, secret).unwrap();
    let tls = ClientConnection::new(Arc::new(config), "localhost".try_into().unwrap()).unwrap();
    let all_topics = call(&mut StreamOwned::new(tls, connect(&broker)), METADATA, &[0; 4]);
    let all_topics = String::from_utf8_lossy(&all_topics);
    assert!(all_topics.contains("default") && !all_topics.contains("hidden"), "{all_topics:?}");

    let identity = ["--ca", text(&ca), "--client-cert", text(&own_certificate), "--client-key", text(&own_key)];
    let refused = run([&["pub", "a", "--address", broker.address()][..], &identity].concat());
    assert!(!refused.status.success() && printed(&refused).contains("sign in"), "{}", printed(&refused));
}
