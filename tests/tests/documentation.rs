//! README.md and docs/ must show what really happens. This test runs every `console` block, and sends every
//! `transcript` block to a broker.
//!
//! In the expected output, `…` inside a line stands for any text, and a line with only `…` stands for any number of
//! lines.
//!
//! A block that begins like `python docs/examples/orders.py` must be equal to that file. The commands of its page find
//! it in their directory. `tests/kafka/run` and `tests/frameworks/run` run the programs that need other packages.

use plimsoll_tests::broker::{Broker, Connection, PATIENCE, binary, example, injecting_binary, lasting_port};
use plimsoll_tests::page::{Block, blocks, expects, matches};
use plimsoll_tests::{assert_declared, files, workspace};
use rustix::process::{Pid, Signal, kill_process_group};
use std::collections::VecDeque;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdin, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Instant;

/// All pages with blocks that are checked.
fn pages() -> Vec<PathBuf> {
    let mut pages = files(&workspace().join("docs"), ".md");
    pages.extend(["README.md", "CONTRIBUTING.md", "CHANGELOG.md"].map(|name| workspace().join(name)));
    pages
}

fn blocks_of(page: &Path) -> Vec<Block> {
    blocks(&std::fs::read_to_string(page).unwrap_or_else(|e| panic!("{}: {e}", page.display())))
}

/// The file of the repository that a block shows.
fn file_of(block: &Block) -> Option<PathBuf> {
    let (language, path) = block.info.split_once(' ')?;
    ["python", "rust", "java", "go", "javascript", "typescript", "sh", "yaml", "properties"]
        .contains(&language)
        .then(|| workspace().join(path))
}

#[test]
fn every_block_is_of_a_kind_that_is_checked_or_plain_text() {
    for page in pages() {
        for block in blocks_of(&page) {
            let kind = block.info.split(' ').next().unwrap_or_default();
            let at = format!("{}:{}", page.display(), block.line);
            if let Some(file) = file_of(&block) {
                let source = std::fs::read_to_string(&file).unwrap_or_else(|e| panic!("{at}: {e}"));
                assert_eq!(block.lines, source.lines().collect::<Vec<_>>(), "{at}: differs from {}", file.display());
                continue;
            }
            // `worker::the_code_of_the_guide_runs` checks these.
            if kind == "rust" && page.ends_with("rust.md") {
                continue;
            }
            assert!(["console", "transcript", "hex", "text"].contains(&kind), "{at}: a block of kind {kind:?}");
            if kind == "text" {
                let command = block.lines.iter().find(|line| line.starts_with("$ ") || line.starts_with("plimsoll "));
                assert_eq!(command, None, "{at}: a command that is not run");
            }
        }
    }
}

#[test]
fn links_lead_somewhere() {
    for page in pages() {
        let text = std::fs::read_to_string(&page).expect("a page");
        for target in text.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
            if file.contains("://") {
                continue;
            }
            let there = if file.is_empty() { page.clone() } else { page.parent().expect("a folder").join(file) };
            let bytes = std::fs::read(&there).unwrap_or_else(|e| panic!("{}: {target}: {e}", page.display()));
            let text = String::from_utf8_lossy(&bytes);
            let anchors = text.lines().filter(|line| line.starts_with('#')).map(|heading| {
                let words = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
                words.chars().filter(|c| c.is_alphanumeric() || *c == '-').collect::<String>()
            });
            assert!(anchor.is_empty() || anchors.into_iter().any(|a| a == anchor), "{}: {target}", page.display());
        }
    }
}

#[test]
fn the_reference_pages_are_current() {
    let mut check = plimsoll_tests::command("python3");
    check.arg(workspace().join("docs/reference")).arg("--check").arg(binary());
    let checked = check.output().expect("python3 can be started");
    assert!(checked.status.success(), "{}", String::from_utf8_lossy(&checked.stderr));
}

#[test]
fn transcripts_are_what_the_broker_answers() {
    let mut spoken = 0;
    for page in pages() {
        let transcripts: Vec<Block> = blocks_of(&page).into_iter().filter(|block| block.info == "transcript").collect();
        if transcripts.is_empty() {
            continue;
        }
        let scratch = tempfile::tempdir().expect("a temporary directory");
        let broker = Broker::start(&scratch.path().join("data"), &[]);
        let mut connection = Connection::open(broker.address());
        let mut skips = false;
        for block in transcripts {
            for (index, line) in block.lines.iter().enumerate() {
                let at = format!("{}:{}", page.display(), block.line + 1 + index);
                if let Some(sent) = line.strip_prefix("> ").or((line == ">").then_some("")) {
                    connection.send(format!("{sent}\n"));
                    spoken += 1;
                } else if line == "…" {
                    skips = true;
                } else {
                    let expected = line.strip_prefix("< ").unwrap_or_else(|| panic!("{at}: neither > nor <"));
                    let mut came = connection.line();
                    while skips && !came.is_empty() && !matches(expected, &came) {
                        came = connection.line();
                    }
                    skips = false;
                    assert!(matches(expected, &came), "{at}: expected {expected:?}, came {came:?}");
                }
            }
        }
        assert_eq!(broker.stop().code(), Some(0));
    }
    assert!(spoken > 20, "only {spoken} lines");
}

#[test]
fn the_rust_program_prints_what_its_page_shows() {
    let scratch = tempfile::tempdir().expect("a temporary directory");
    let broker = Broker::start(&scratch.path().join("data"), &[]);
    let output =
        std::process::Command::new(example("orders")).arg(broker.address()).output().expect("it can be started");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let blocks = blocks_of(&workspace().join("docs/rust.md"));
    let shown = blocks.iter().find(|block| block.info == "text").expect("the page shows the output");
    assert_eq!(shown.lines, String::from_utf8_lossy(&output.stdout).lines().collect::<Vec<_>>());
}

/// Makes a test for each page with commands. So pages run side by side, and each has its own needs.
macro_rules! pages_with_commands {
    ($($test:ident: $page:literal,)+) => {
        const PAGES_WITH_COMMANDS: &[&str] = &[$($page),+];

        $(#[test]
        fn $test() {
            run_page(&workspace().join($page));
        })+
    };
}

pages_with_commands! {
    commands_of_readme: "README.md",
    commands_of_backup: "docs/backup.md",
    commands_of_copies: "docs/copies.md",
    commands_of_evidence: "docs/evidence.md",
    commands_of_export: "docs/export.md",
    commands_of_flows: "docs/flows.md",
    commands_of_healing: "docs/healing.md",
    commands_of_how_to: "docs/how-to.md",
    commands_of_http: "docs/http.md",
    commands_of_kafka_acls: "docs/kafka-acls.md",
    commands_of_monitoring: "docs/monitoring.md",
    commands_of_node: "docs/node.md",
    commands_of_pair: "docs/pair.md",
    commands_of_pair_reference: "docs/pair-reference.md",
    commands_of_partitions: "docs/partitions.md",
    commands_of_performance: "docs/performance.md",
    commands_of_power_loss: "docs/power-loss.md",
    commands_of_production: "docs/production.md",
    commands_of_publishing: "docs/publishing.md",
    commands_of_python: "docs/python.md",
    commands_of_python_jobs: "docs/python-jobs.md",
    commands_of_redis: "docs/redis.md",
    commands_of_repair: "docs/repair.md",
    commands_of_job_keys: "docs/job-keys.md",
    commands_of_job_results: "docs/job-results.md",
    commands_of_schedules: "docs/schedules.md",
    commands_of_security: "docs/security.md",
    commands_of_settings: "docs/settings.md",
    commands_of_simulation: "docs/simulation.md",
    commands_of_stores: "docs/stores.md",
    commands_of_transactions: "docs/transactions.md",
    commands_of_tutorial: "docs/tutorial.md",
    commands_of_web_workers: "docs/web-workers.md",
    commands_of_work_queues: "docs/work-queues.md",
}

#[test]
fn every_page_with_commands_has_a_test() {
    for page in pages().iter().filter(|page| !consoles_of(page).is_empty()) {
        let has_test = PAGES_WITH_COMMANDS.iter().any(|name| workspace().join(name) == *page);
        assert!(has_test, "add {} to pages_with_commands!", page.display());
    }
}

fn consoles_of(page: &Path) -> Vec<Block> {
    blocks_of(page).into_iter().filter(|block| block.info == "console").collect()
}

/// A word in a command, and the need of `tests/needs/table` that a page with this word has.
const NEEDS: [(&str, &str); 8] = [
    ("power-loss", "fuse"),
    ("redis-cli", "redis-cli"),
    ("curl", "curl"),
    ("openssl", "openssl"),
    ("python3", "python3"),
    ("node ", "node"),
    ("--release", "release"),
    ("./tests/", "tools"),
];

fn run_page(page: &Path) {
    let consoles = consoles_of(page);
    for command in consoles.iter().flat_map(|block| &block.lines).filter(|line| line.starts_with("$ ")) {
        for (word, need) in NEEDS {
            if command.contains(word) {
                assert_declared(&[need]);
            }
        }
    }
    // Only the program for tests is built with object stores.
    let needs_store = ["pair.md", "pair-reference.md", "stores.md"].iter().any(|name| page.ends_with(name));
    let mut shell = Shell::start(if needs_store { injecting_binary() } else { binary() });
    for block in blocks_of(page) {
        if let Some(file) = file_of(&block) {
            let copy = shell.work.join(file.file_name().expect("a file"));
            std::fs::write(copy, shell.with_free_ports(&block.lines.join("\n"))).expect("a new file");
        }
    }
    let mut commands = 0;
    for block in &consoles {
        commands += shell.run_block(page, block);
    }
    assert!(commands > 0, "{} has no command", page.display());
}

/// One shell runs all commands of a page, so that `&` and `%1` work as in a reader's terminal. Commands that use files
/// of the repository run in its root, all others in an empty directory.
///
/// Free ports are used instead of 7717, 7718 and 7780. `plimsoll` reads the first two from environment variables.
struct Shell {
    child: Child,
    stdin: ChildStdin,
    lines: Receiver<String>,
    port: u16,
    page_port: u16,
    app_port: u16,
    commands: usize,
    work: PathBuf,
    _scratch: tempfile::TempDir,
}

impl Shell {
    fn start(program: &Path) -> Shell {
        let scratch = tempfile::tempdir().expect("a temporary directory");
        let programs = scratch.path().join("bin");
        std::fs::create_dir(&programs).expect("an empty directory");
        std::os::unix::fs::symlink(program, programs.join("plimsoll")).expect("a new name");
        let built = binary().parent().expect("a folder");
        let path = std::env::var("PATH").expect("there is a PATH");
        let path = format!("{}:{}:{path}", programs.display(), built.display());
        let (port, page_port, app_port) = (lasting_port(), lasting_port(), lasting_port());
        let address = format!("127.0.0.1:{port}");
        let work = scratch.path().join("work");
        std::fs::create_dir(&work).expect("an empty directory");
        // In a terminal, curl shows no progress.
        std::fs::write(scratch.path().join(".curlrc"), "silent\n").expect("a new file");
        // As if the TypeScript library was installed, above the directory that the commands see.
        let scope = scratch.path().join("node_modules/@plimsoll-broker");
        std::fs::create_dir_all(&scope).expect("an empty directory");
        std::os::unix::fs::symlink(workspace().join("realfs/client/typescript"), scope.join("client")).expect("a name");
        std::fs::write(scratch.path().join("package.json"), r#"{"type": "module"}"#).expect("a new file");
        let mut child = plimsoll_tests::command("bash")
            .args(["--noprofile", "--norc"])
            .current_dir(&work)
            .env("PATH", path)
            .env("PLIMSOLL_DATA", work.join("plimsoll-data"))
            .env("PLIMSOLL_LISTEN", &address)
            .env("PLIMSOLL_ADDRESS", &address)
            .env("PLIMSOLL_HTTP", format!("127.0.0.1:{page_port}"))
            .env("CURL_HOME", scratch.path())
            // As if the library was installed.
            .env("PYTHONPATH", workspace().join("realfs/client/python"))
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .env("NODE_OPTIONS", "--conditions=plimsoll-source")
            .env("CARGO_TERM_QUIET", "true")
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit())
            .process_group(0)
            .spawn()
            .expect("bash can be started");
        let stdin = child.stdin.take().expect("piped");
        let stdout = child.stdout.take().expect("piped");
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                if sender.send(line).is_err() {
                    return;
                }
            }
        });
        let mut shell = Shell { child, stdin, lines, port, page_port, app_port, commands: 0, work, _scratch: scratch };
        shell.tell("exec 2>&1");
        shell.tell(&format!("root={}", workspace().display()));
        shell
    }

    fn tell(&mut self, line: &str) {
        writeln!(self.stdin, "{line}").expect("bash takes a line");
    }

    fn with_free_ports(&self, line: &str) -> String {
        let ports = [("7717", self.port), ("7718", self.page_port), ("7780", self.app_port)];
        let (mut replaced, mut rest) = (String::new(), line);
        // In one pass, because a free port can have the digits of another.
        while let Some((at, port)) = ports.iter().filter_map(|(usual, free)| Some((rest.find(usual)?, free))).min() {
            replaced += &format!("{}{port}", &rest[..at]);
            rest = &rest[at + 4..];
        }
        replaced + rest
    }

    /// Runs the commands of a block, and returns their number.
    fn run_block(&mut self, page: &Path, block: &Block) -> usize {
        let mut commands: Vec<(usize, &str, Vec<&str>)> = Vec::new();
        for (index, line) in block.lines.iter().enumerate() {
            match (line.strip_prefix("$ "), commands.last_mut()) {
                (Some(command), _) => commands.push((block.line + 1 + index, command, Vec::new())),
                (None, Some((_, _, expected))) => expected.push(line),
                (None, None) => panic!("{}:{}: output before a command", page.display(), block.line),
            }
        }
        for (line, command, expected) in &commands {
            self.run(&format!("{}:{line}: $ {command}", page.display()), command, expected);
        }
        commands.len()
    }

    fn run(&mut self, at: &str, command: &str, expected: &[&str]) {
        self.commands += 1;
        let of_repository = command.starts_with("./") || command.starts_with("cargo ");
        let done = format!("\u{1}{}", self.commands);
        if command.starts_with("kill ") {
            // A reader takes a moment too. A broker that has just begun does not handle signals yet.
            self.tell("sleep 0.5");
        }
        if let (true, Some(in_background)) = (of_repository, command.strip_suffix('&')) {
            self.tell(&format!("(cd \"$root\" && exec {in_background}) &"));
        } else if of_repository {
            self.tell(&format!("(cd \"$root\" && {command})"));
        } else {
            let command = self.with_free_ports(command);
            self.tell(&command);
        }
        self.tell(&format!("echo \"{done} $?\""));
        if command.starts_with("kill ") && !command.starts_with("kill -USR1 ") {
            // Wait until the process has ended, as a reader would before the next command.
            let job = if command.starts_with("kill %2") || command == "kill -9 %2" { "%2" } else { "%1" };
            self.tell(&format!("while kill -0 {job}; do sleep 0.01; done 2>/dev/null"));
        }
        let shown = expected.iter().map(|line| self.with_free_ports(line));
        // The broker in the background writes these while a command runs, so they come at any place of its output, or after it.
        let is_report = |line: &str| line.starts_with("AUDIT ") || line.starts_with("COPIES ");
        let (mut reports, missing): (Vec<String>, Vec<String>) = shown.partition(|line| is_report(line));
        let mut missing = VecDeque::from(missing);
        let deadline = Instant::now() + if of_repository { 10 * PATIENCE } else { PATIENCE };
        let mut ended = false;
        // A background process may print after the end marker of its command.
        while !ended || !reports.is_empty() || (command.ends_with('&') && missing.iter().any(|line| line != "…")) {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.lines.recv_timeout(left) {
                Ok(came) if came.starts_with(&done) => {
                    assert_eq!(came, format!("{done} 0"), "{at}: exit status");
                    ended = true;
                }
                Ok(came) if is_report(&came) && reports.iter().any(|line| matches(line, &came)) => {
                    reports.retain(|line| !matches(line, &came));
                }
                Ok(came) if expects(&mut missing, &came) => {}
                // Ignore what depends on the environment: in a terminal the shell prints "[1]+ Killed" instead, and the
                // temporary directory may be in memory.
                Ok(came)
                    if ["bash: line ", "WARN ", "PAGE "].iter().any(|start| came.starts_with(start))
                        || of_repository => {}
                // A command shows its progress if the machine is slow.
                Ok(came) if came.starts_with("plimsoll ") && came.contains(" of ") && came.contains(" left") => {}
                Ok(came) => panic!("{at}: printed {came:?}, expected {missing:?}"),
                Err(RecvTimeoutError::Timeout) => {
                    panic!("{at}: has not printed {missing:?} {reports:?}, ended: {ended}")
                }
                Err(RecvTimeoutError::Disconnected) => panic!("{at}: the shell is gone"),
            }
        }
        assert!(missing.iter().all(|line| line == "…"), "{at}: has not printed {missing:?}");
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        // Kill the shell, and everything that it has started.
        let _ = kill_process_group(Pid::from_child(&self.child), Signal::KILL);
        let _ = self.child.wait();
    }
}
