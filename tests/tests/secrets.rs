//! Commands and the Rust library keep messages and passwords from those who should not have them.

use crate::consuming::Shell;
use plimsoll_client::{Client, Error, Login, Options};
use plimsoll_tests::assert_declared;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use std::{env, thread};

/// An address that is not loopback, and that only the network namespace of a test has.
const BEYOND: &str = "192.0.2.77";

#[test]
fn not_everybody_can_read_an_export() {
    let shell = Shell::new(&[]);
    let export = "umask 022 && plimsoll export --output lines && stat -c %a lines";
    assert_eq!(shell.ok(export), "600\n");
    assert_eq!(shell.ok(&format!("chmod 644 lines && {export}")), "600\n");
    assert_eq!(shell.ok(&format!("chmod 640 lines && {export}")), "640\n");
}

#[test]
fn a_command_of_exec_does_not_get_the_password() {
    let shell = Shell::new(&[]);
    for verb in ["consume --count 1", "queue work q --count 1"] {
        let printed = shell.ok(&format!("PLIMSOLL_PASSWORD=horse OTHER=kept plimsoll {verb} --exec env"));
        assert!(printed.contains("OTHER=kept") && !printed.contains("horse"), "{printed}");
    }
    let nested = "PLIMSOLL_PASSWORD=horse plimsoll consume --count 1 --exec 'plimsoll pub --user anna again'";
    shell.ends(nested, 1, "does not get PLIMSOLL_PASSWORD, so use --password-file");
}

#[test]
fn beyond_loopback_a_password_needs_tls_or_a_flag() {
    if has_run_in_own_network() {
        return;
    }
    let (address, received) = listen("AUTH ", "AUTHENTICATED anna\n");
    let shell = Shell::empty(&[]);
    let publish = "PLIMSOLL_PASSWORD=horse plimsoll pub x --user anna --address";
    // A list of addresses is tried for a minute, unless the error is permanent.
    for addresses in [address.clone(), format!("{address},{address}")] {
        let error = format!("plimsoll pub: the password would go to {address} in the clear");
        shell.ends(&format!("PLIMSOLL_INSECURE=off timeout 50 env {publish} {addresses}"), 2, &error);
    }
    let login = Some(Login::new("anna", "horse"));
    let options = Options { login, reconnect_for: Duration::from_secs(3600), ..Options::default() };
    assert!(matches!(Client::connect(&address, options.clone()), Err(Error::Request(_))));
    assert!(received.try_recv().is_err());

    Client::connect(&address, Options { insecure: true, ..options }).unwrap();
    assert_eq!(received.try_recv().unwrap(), "AUTH anna horse");
    for allowed in [format!("{publish} {address} --insecure"), format!("PLIMSOLL_INSECURE=on {publish} {address}")] {
        // The server is no broker, so the publish fails.
        shell.ok(&format!("{allowed} || true"));
        assert_eq!(received.try_iter().last().unwrap(), "AUTH anna horse");
    }
}

#[test]
fn beyond_loopback_the_secret_of_a_worker_needs_https_or_a_flag() {
    if has_run_in_own_network() {
        return;
    }
    let (address, received) = listen("authorization: ", "HTTP/1.1 204 No Content\r\n\r\n");
    let shell = Shell::new(&[]);
    let work =
        format!("echo horse > secret; plimsoll queue work q --count 1 --url http://{address} --secret-file secret");
    shell.ends(&work, 2, "in the clear; use https, or allow that with --insecure");
    assert!(received.try_recv().is_err());
    assert!(shell.ok(&format!("{work} --insecure")).starts_with("1 confirmed"));
    assert_eq!(received.try_recv().unwrap(), "authorization: Bearer horse");
}

/// Runs the calling test again in a network namespace that has the address [`BEYOND`]. Returns false in there.
fn has_run_in_own_network() -> bool {
    const INSIDE: &str = "PLIMSOLL_TEST_OWN_NETWORK";
    if env::var_os(INSIDE).is_some() {
        return false;
    }
    assert_declared(&["network"]);
    let script = format!("ip link set lo up && ip address add {BEYOND}/32 dev lo && exec \"$0\" --exact \"$1\"");
    let mut command = Command::new("unshare");
    command.args(["--map-root-user", "--net", "sh", "-c", &script]).arg(env::current_exe().unwrap());
    let output = command.arg(thread::current().name().unwrap()).env(INSIDE, "1").output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    true
}

/// Starts a server that sends `reply` after a line with this beginning. Returns its address, and those lines.
fn listen(beginning: &'static str, reply: &'static str) -> (String, Receiver<String>) {
    let listener = TcpListener::bind((BEYOND, 0)).unwrap();
    let (address, (sender, received)) = (listener.local_addr().unwrap().to_string(), channel());
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let mut lines = BufReader::new(&stream).lines().map_while(Result::ok);
            if let Some(line) = lines.find(|line| line.starts_with(beginning)) {
                sender.send(line).unwrap();
                (&stream).write_all(reply.as_bytes()).unwrap();
                if beginning == "AUTH "
                    && let Some(features) = lines.next()
                {
                    let _ = writeln!(&stream, "{}", features.replace("ENABLE", "ENABLED"));
                }
            }
        }
    });
    (address, received)
}
