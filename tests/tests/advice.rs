//! Common mistakes on the command line get a warning or an error that says what to do.

use crate::consuming::Shell;
use plimsoll_tests::web::broker_with_page;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

#[test]
fn a_command_can_get_its_message_as_a_line() {
    let shell = Shell::new(&[]);
    for verb in ["consume", "queue work q --wait 0s"] {
        let out = shell.ok(&format!("plimsoll {verb} --newline --exec 'while read l; do echo $l; done'"));
        assert!(out.starts_with("one\ntwo\nthree\n"), "{out}");
    }
}

#[test]
fn pub_warns_of_arguments_that_were_meant_otherwise() {
    let shell = Shell::new(&[]);
    shell.ok("plimsoll topic create m && seq 1001 > f");
    shell.ends("cat f | plimsoll pub @m -", 0, "leave it out");
    shell.ends("cat f | plimsoll pub m", 0, "plimsoll pub @m");
    shell.ends("plimsoll pub @m f", 0, "use --file");
    shell.ends("plimsoll pub --producer 1 --file f", 0, "use --once");
    assert_eq!(shell.ok("cat f | plimsoll pub word 2>&1 >/dev/null"), "");
}

#[test]
fn once_sends_nothing_of_a_file_with_a_line_that_is_too_long() {
    let shell = Shell::new(&[]);
    shell.ends("printf 'a\\n%5000000s\\n' b > f; plimsoll pub --once --file f", 1, "TOO_LARGE line 2");
    assert_eq!(shell.ok("plimsoll consume"), "one\ntwo\nthree\n");
}

#[test]
fn consumers_explain_why_they_get_no_further() {
    let shell = Shell::new(&[]);
    shell.ok("plimsoll queue work q --wait 0s --delay 5m --exec false");
    shell.ends("plimsoll queue work q --wait 0s --exec cat", 0, "3 messages still delayed");
    shell.ends("plimsoll consume --group q", 1, "plimsoll queue work");
    shell.ends("printf '#!/bin/sh\\r\\n' > s; chmod +x s; plimsoll consume --exec ./s", 2, "CRLF");
    shell.ok("plimsoll consume --group g 2> e | timeout 60 sh -c 'until grep -qs waiting e; do sleep 0.1; done'");
}

#[test]
fn a_setting_that_would_not_do_what_it_says_is_refused() {
    let shell = Shell::new(&[]);
    shell.ends("plimsoll queue create q --max-deliveries 0", 2, "only once");
    shell.ends("plimsoll queue create q --concurrency 0", 2, "pause the queue");
    shell.ends("plimsoll queue create q --retry-max 1m", 1, "no effect without retry");
    shell.ok("plimsoll queue create q --rate 5");
    shell.ok("plimsoll queue alter q --rate-period 1m");
    shell.ends("plimsoll queue alter q --rate off --rate-period 2m", 1, "no effect without rate");
    shell.ends("plimsoll schedule set s --cron '*/90 * * * *' x", 1, "the step 90 exceeds the minute");
    for setting in ["--takeover-after 5s", "--pair-listen 127.0.0.1:0", "--pair-founder one:7717"] {
        shell.ends(&format!("plimsoll serve --data unused {setting}"), 2, "no effect without --pair");
    }
    shell.ends("plimsoll serve --data unused --tls-common-name on", 2, "no effect without --tls-client-ca");
}

#[test]
fn an_error_names_the_command_that_helps() {
    let shell = Shell::new(&[]);
    shell.ends("plimsoll pub --once hello", 2, "plimsoll pub: --once needs --file; for arguments");
    shell.ok("plimsoll topic create orders");
    shell.ends("plimsoll topic create orders --max-deliveries 3", 1, "`plimsoll topic alter orders`");
    shell.ok(r#"printf '{"value":"a"}\n\n{"value":b}\n{"value":"c"}\n' > f"#);
    shell.ends("plimsoll import @orders f", 2, "correct line 3, and import only from there on (tail -n +3)");
    shell.ok(r#"sed 's/:b/:"b"/' f | tail -n +3 | plimsoll import @orders"#);
    assert_eq!(shell.ok("plimsoll consume @orders"), "a\nb\nc\n");
}

#[test]
fn missing_rights_are_named() {
    let shell = Shell::new(&[]);
    let add = "echo secret | plimsoll user add u --users users --publish default";
    shell.ok(&format!("{add} --consume default"));
    shell.ends(add, 0, "no longer has consume=default");
    let guarded = Shell::empty(&["--users", shell.ok("realpath users").trim()]);
    guarded.ends("plimsoll pub a", 1, "--user");
    let publish = "PLIMSOLL_PASSWORD=secret plimsoll pub --user u --file f";
    guarded.ends(&format!("echo a > f; {publish} && {publish} --once"), 1, "--once reads the topic");
}

/// A server that follows one of these scripts on each connection. Returns its address.
///
/// Each reply waits for its request, and so does the hang-up: after a short pause the client replaces a connection on
/// which anything has arrived unasked.
fn scripted(scripts: &'static [&str]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for script in scripts {
            let stream = listener.accept().unwrap().0;
            let mut requests = BufReader::new(&stream).lines().map_while(Result::ok);
            // The scripts leave out the features, and the replies that only let lists show ids.
            let next_request = &mut || {
                while let Some(request) = requests.next().filter(|it| it.starts_with("ENABLE") || it.starts_with("IDS"))
                {
                    let reply = request.strip_prefix("ENABLE").map_or("END 0".into(), |all| format!("ENABLED{all}"));
                    let _ = writeln!(&stream, "{reply}");
                }
            };
            next_request();
            for line in script.split_inclusive('\n') {
                (&stream).write_all(line.as_bytes()).unwrap();
                let ends_reply = ["END", "ERR", "OK"].iter().any(|word| line.starts_with(word));
                if ends_reply {
                    next_request();
                }
            }
            let _ = stream.shutdown(std::net::Shutdown::Write);
            requests.for_each(drop);
        }
    });
    address
}

#[test]
fn an_http_port_is_recognised() {
    let data = tempfile::tempdir().unwrap();
    let (_broker, page) = broker_with_page(&data.path().join("data"), &[]);
    let shell = Shell::empty(&[]);
    for verb in ["status", "status --user u", "pub a", "pub @t a --id 7", "consume", "queue work q --exec true"] {
        let out = shell.ends(&format!("PLIMSOLL_PASSWORD=p plimsoll {verb} --address {page}"), 6, "is an HTTP port");
        assert_eq!(out, "");
    }
}

#[test]
fn duplicates_from_a_retry_are_explained() {
    let address = scripted(&["END 0\n", "OK 0 DURABLE duplicate=yes\n"]);
    Shell::empty(&[]).ends(
        &format!("plimsoll pub a --producer 1 --retry --address {address}"),
        0,
        "keeps the first copy",
    );
}

#[test]
fn advice_follows_the_cause_and_not_the_sentence() {
    let shell = Shell::empty(&[]);
    let cases: [(&str, &'static [&str], &str); 5] = [
        ("topics", &["ERR DENIED;cause=sign-in-required who?\n"], "DENIED who?; on the command line"),
        ("topics", &["ERR DENIED;cause=other sign in first\n"], "DENIED sign in first\n"),
        ("topics", &["ERR BAD_REQUEST;cause=unknown-verb what?\n"], "so upgrade it"),
        ("queue pending q", &["ERR NO_GROUP;cause=other none\n"], "`plimsoll queue create`"),
        ("queue retry q --all", &["ERR NO_GROUP;cause=other none\n"], "name no queue"),
    ];
    for (verb, replies, advice) in cases {
        shell.ends(&format!("plimsoll {verb} --address {}", scripted(replies)), 1, advice);
    }
    let address = scripted(&["END 0\nERR BAD_REQUEST;cause=other-settings taken\n"]);
    shell.ends(&format!("plimsoll topic create t --address {address}"), 1, "BAD_REQUEST topic t already exists");
}

#[test]
fn a_json_list_is_printed_as_its_parts_arrive() {
    let shell = Shell::empty(&[]);
    let cases: [(&str, &'static [&str], &str); 3] = [
        (
            "failed",
            &["PARTITION name=default index=0\nEND 1\nMSGX 4 1 time=1\nx\nEND 1\nERR STOPPING now\n"],
            r#""letter":4"#,
        ),
        (
            "pending",
            &["PARTITION name=default index=0\nEND 1\n\
                 PENDING 4 deliveries=1 idleMs=0 state=ready\nEND 1\nPARTITION name=default index=0\nEND 1\nERR STOPPING now\n"],
            r#""offset":4"#,
        ),
        (
            "scheduled",
            &["PARTITION name=default index=0\nEND 1\n\
                 WAITING 4 state=scheduled at=9\nEND 1\nPARTITION name=default index=0\nEND 1\nERR STOPPING now\n"],
            r#""offset":4"#,
        ),
    ];
    for (verb, replies, first) in cases {
        let out = shell.ends(&format!("plimsoll queue {verb} q --json --address {}", scripted(replies)), 1, "STOPPING");
        // Without its end, nobody takes it for the whole list.
        assert!(out.starts_with("[{") && out.contains(first) && out.ends_with('}'), "{verb}: {out}");
    }
}
