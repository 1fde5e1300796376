//! The command line as people use it, also while the broker crashes and while other commands run.

use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, injecting_binary, lasting_address, run};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Command, Output, Stdio};
use std::time::{Duration, Instant};

#[test]
fn every_verb_explains_itself_with_examples() {
    let (code, help, _) = told(run(["--help"]));
    assert_eq!(code, 0);
    let commands = help.lines().take_while(|line| *line != "Options:").filter_map(|line| line.strip_prefix("  "));
    let verbs: Vec<&str> = commands.filter_map(|line| line.split(' ').next()).collect();
    assert!(verbs.contains(&"serve") && verbs.contains(&"pub") && verbs.len() > 8, "{help}");
    for verb in verbs {
        let (code, help, error) = told(run([verb, "--help"]));
        assert_eq!((code, error.as_str()), (0, ""), "{verb}");
        assert!(help.contains("Examples:\n") && help.contains(&format!("  plimsoll {verb}")), "{verb}: {help}");
        // Each paragraph is wrapped to the width of the terminal, or to 100 columns if there is no terminal.
        let lines: Vec<&str> = help.lines().collect();
        for pair in lines.windows(2).filter(|pair| pair.iter().all(|line| !line.starts_with(' ') && !line.is_empty())) {
            let first_word = pair[1].split(' ').next().unwrap_or("");
            let fits = pair[0].chars().count() + 1 + first_word.chars().count() <= 100;
            assert!(!fits || pair[0].ends_with(':'), "{verb} is wrapped in the middle: {pair:?}");
        }
    }
    let (code, version, _) = told(run(["--version"]));
    let release = version.strip_prefix(concat!("plimsoll ", env!("CARGO_PKG_VERSION"), " (time zones 20"));
    assert!(code == 0 && release.is_some_and(|release| release.len() == "26f)\n".len()), "{version}");
}

#[test]
fn what_is_meant_for_programs_parses() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let json = |args: &[&str]| -> serde_json::Value {
        let (code, out, error) = told(client(&broker, args));
        assert_eq!((code, error.as_str()), (0, ""), "{args:?}");
        serde_json::from_str(&out).unwrap_or_else(|e| panic!("{args:?}: {e}: {out}"))
    };
    assert_eq!(json(&["pub", "--json", "one", "two"])["last_offset"], 1);
    assert_eq!(json(&["consume", "--group", "g", "--count", "1", "--format", "json"])["value"], "one");
    assert_eq!(json(&["groups", "--json"])[0]["committed"], 1);
    assert_eq!(json(&["topic", "list", "--json"]), serde_json::json!(["default"]));
    assert_eq!(json(&["status", "--json"])[0]["durable"], 2);
    assert!(broker.stop().success());
}

#[test]
fn a_bench_with_an_object_store_leaves_nothing_there() {
    let (data, store) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let address = format!("file://{}", store.path().display());
    let args = ["bench", "--json", "--rounds", "1", "--messages", "40", "--store", &address, "--data"];
    let output = Command::new(injecting_binary()).args(args).arg(data.path()).output().unwrap();
    let (code, out, error) = told(output);
    assert_eq!(code, 0, "{error}");
    let object: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(object["cases"].as_array().unwrap().len(), 6, "{out}");
    assert!(object["ratios"].as_object().unwrap().values().all(|ratio| ratio.as_f64().unwrap() > 0.0), "{out}");
    for dir in [data, store] {
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0, "something was left behind");
    }
}

/// With `--retry` a file is published completely, even if the broker crashes. The program says that there may be
/// duplicates, and how many.
#[test]
fn a_file_is_published_through_a_crash() {
    let data = tempfile::tempdir().unwrap();
    let (file, lines) = many_lines();
    let address = lasting_address();
    let broker = Broker::start(data.path(), &["--listen", &address]);
    let publishing = spawn(&broker, &["pub", "--file", file.path().to_str().unwrap(), "--retry", "--in-flight", "64"]);
    kill_after(broker, 2000);
    std::thread::sleep(Duration::from_millis(100));
    let broker = Broker::start(data.path(), &["--listen", &address]);
    let (code, out, error) = finish(publishing);
    assert_eq!(code, 0, "{error}");
    assert!(out.starts_with(&format!("{} messages DURABLE, offsets 0 to ", lines.len())), "{out}");
    let (waiting, others): (Vec<&str>, Vec<&str>) = error.lines().partition(|line| line.contains("trying again"));
    assert!(waiting.len() <= 1, "it says only once that it waits: {error}");
    let repeated: usize = match others[..] {
        [] => 0,
        [line] if line.contains("may be stored twice") => {
            line.split_whitespace().find_map(|word| word.parse().ok()).expect("a number of messages")
        }
        _ => panic!("{error}"),
    };
    let mut times: BTreeMap<String, usize> = BTreeMap::new();
    let (_, all, _) = told(client(&broker, &["consume", "--offset", "0"]));
    for line in all.lines() {
        *times.entry(line.to_owned()).or_default() += 1;
    }
    assert_eq!(times.len(), lines.len(), "a line is missing, or one is there that nobody sent");
    let twice = times.values().filter(|times| **times > 1).count();
    assert!(
        twice <= repeated && times.values().all(|times| *times <= 2),
        "{twice} are there twice, {repeated} repeated"
    );
    assert!(broker.stop().success());
}

#[test]
fn without_retry_the_outcome_of_the_rest_is_unknown() {
    let data = tempfile::tempdir().unwrap();
    let (file, _) = many_lines();
    let broker = Broker::start(data.path(), &[]);
    let publishing = spawn(&broker, &["pub", "--file", file.path().to_str().unwrap(), "--in-flight", "64"]);
    kill_after(broker, 2000);
    let (code, out, error) = finish(publishing);
    assert_eq!(code, 7, "{out}{error}");
    let unknown = out.lines().find_map(|line| line.strip_prefix("UNKNOWN ")).expect("what is unknown is told");
    let unknown: u64 = unknown.split(':').next().unwrap().parse().unwrap();
    assert!((1..=64).contains(&unknown), "{out}");
    assert!(error.starts_with("plimsoll pub: outcome unknown: ") && error.lines().count() == 1, "{error}");
    let acknowledged: u64 = out.split(' ').next().unwrap().parse().unwrap();

    let broker = Broker::start(data.path(), &[]);
    let status = Connection::open(broker.address()).ask("STATUS");
    let stored: u64 = status.split(' ').find_map(|word| word.strip_prefix("durable=")).unwrap().parse().unwrap();
    assert!((acknowledged..=acknowledged + unknown).contains(&stored), "{stored} stored: {out}");
    assert!(broker.stop().success());
}

#[test]
fn a_follower_goes_on_after_a_crash() {
    let data = tempfile::tempdir().unwrap();
    let address = lasting_address();
    let broker = Broker::start(data.path(), &["--listen", &address]);
    let mut following = spawn(&broker, &["consume", "--group", "g", "--follow", "--count", "2"]);
    let mut printed = BufReader::new(following.stdout.take().unwrap()).lines().map_while(Result::ok);
    assert_eq!(told(client(&broker, &["pub", "before"])).0, 0);
    assert_eq!(printed.next().as_deref(), Some("before"));
    // The message is acknowledged after it was printed. Wait for that: after a crash in between it would be delivered
    // again.
    wait_until(|| Connection::open(broker.address()).ask("GROUPS").contains("committed=1"));
    broker.kill();
    drop(broker);
    let broker = Broker::start(data.path(), &["--listen", &address]);
    assert_eq!(told(client(&broker, &["pub", "after"])).0, 0);
    assert_eq!(printed.next().as_deref(), Some("after"));
    let (code, _, error) = finish(following);
    assert_eq!(code, 0, "{error}");
    assert!(error.contains("connecting again"), "{error}");
    assert!(broker.stop().success());
}

/// The second consumer of a group gets an error that names the problem. It need not wait after the first one has ended.
#[test]
fn a_consumer_takes_over_from_one_that_was_ended() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let first = spawn(&broker, &["consume", "--group", "g", "--follow"]);
    wait_until(|| Connection::open(broker.address()).ask("GROUPS").contains("held=yes"));
    let (code, out, error) = told(client(&broker, &["consume", "--group", "g"]));
    assert_eq!((code, out.as_str()), (1, ""));
    assert!(error.starts_with("plimsoll consume: GROUP_BUSY ") && error.lines().count() == 1, "{error}");
    let mut first = first;
    first.kill().unwrap();
    first.wait().unwrap();
    assert_eq!(told(client(&broker, &["pub", "for the second"])).0, 0);
    let (code, out, error) = told(client(&broker, &["consume", "--group", "g"]));
    assert_eq!((code, out.as_str(), error.as_str()), (0, "for the second\n", ""));
    assert!(broker.stop().success());
}

/// If a message can't be stored, the error names it. The messages before it are stored.
#[test]
fn a_line_that_is_too_long_is_named() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &["--max-payload", "100"]);
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), format!("one\ntwo\n{}\nfour\n", "x".repeat(101))).unwrap();
    let (code, out, error) =
        told(client(&broker, &["pub", "--in-flight", "1", "--file", file.path().to_str().unwrap()]));
    assert_eq!(code, 1, "{out}{error}");
    assert!(out.starts_with("2 messages DURABLE, offsets 0 to 1, "), "{out}");
    assert_eq!(
        error,
        "plimsoll pub: TOO_LARGE line 3 has more than the 100 bytes that the broker takes; 2 messages published, \
         nothing after line 2 was sent\n"
    );
}

fn many_lines() -> (tempfile::NamedTempFile, Vec<String>) {
    let lines: Vec<String> = (0..60_000).map(|n| format!("line {n}")).collect();
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), lines.join("\n")).unwrap();
    (file, lines)
}

/// Kills the broker when this many messages are stored.
fn kill_after(broker: Broker, messages: u64) {
    let mut connection = Connection::open(broker.address());
    wait_until(|| {
        let status = connection.ask("STATUS");
        let stored = status.split(' ').find_map(|word| word.strip_prefix("durable=")).unwrap();
        stored.parse::<u64>().unwrap() >= messages
    });
    broker.kill();
}

fn client(broker: &Broker, args: &[&str]) -> Output {
    run(args.iter().chain(&["--address", broker.address()]))
}

fn spawn(broker: &Broker, args: &[&str]) -> Child {
    Command::new(binary())
        .args(args)
        .args(["--address", broker.address()])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap()
}

/// Waits until the process ends. Returns its exit code, its output and its errors.
fn finish(mut child: Child) -> (i32, String, String) {
    let (mut out, mut error) = (String::new(), String::new());
    if let Some(mut stdout) = child.stdout.take() {
        stdout.read_to_string(&mut out).unwrap();
    }
    child.stderr.take().unwrap().read_to_string(&mut error).unwrap();
    (child.wait().unwrap().code().unwrap(), out, error)
}

fn told(output: Output) -> (i32, String, String) {
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (output.status.code().unwrap(), text(output.stdout), text(output.stderr))
}

fn wait_until(mut holds: impl FnMut() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !holds() {
        assert!(Instant::now() < deadline, "it never came true");
        std::thread::sleep(Duration::from_millis(2));
    }
}
