//! The features through the command line.

use super::{Addresses, Interface, Message, Missing, Place, Position, run};
use plimsoll_tests::broker::{PATIENCE, binary};
use serde_json::Value;
use std::process::Command;

const MISSING: &[Missing] = &[
    Missing {
        feature: "transaction",
        reason: "no command runs a transaction; `pub --batch` is atomic in one partition",
    },
    Missing { feature: "results", reason: "a command of `queue work` returns only its exit code to the worker" },
];

#[test]
fn every_feature_works_on_every_kind_of_topic() {
    run(Cli::connect, MISSING);
}

struct Cli {
    address: String,
}

impl Cli {
    fn connect(addresses: &Addresses) -> Cli {
        Cli { address: addresses.line.clone() }
    }

    /// Runs `plimsoll` in a shell, where `$0` names it again. Returns standard output.
    fn run(&self, arguments: &str) -> String {
        let mut command = Command::new("bash");
        command.args(["-o", "pipefail", "-c", &format!("\"$0\" {arguments}")]).arg(binary());
        let output = command.env("PLIMSOLL_ADDRESS", &self.address).output().expect("bash runs");
        assert!(output.status.success(), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
        String::from_utf8(output.stdout).expect("text")
    }

    fn lines(&self, arguments: &str) -> Vec<Value> {
        self.run(arguments).lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
    }

    fn list(&self, arguments: &str) -> Vec<Value> {
        serde_json::from_str(&self.run(&format!("{arguments} --json"))).expect("a JSON array")
    }

    fn published(&self, arguments: &str) -> Position {
        name(&self.lines(&format!("pub {arguments} --json"))[0]["position"])
    }

    fn worker(&self, topic: &str, queue: &str, count: usize, script: &str) -> String {
        self.run(&format!(
            "queue work {queue} @{topic} --count {count} --wait {}s --exec '{script}'",
            PATIENCE.as_secs()
        ))
    }

    fn on_jobs(&self, verb: &str, topic: &str, queue: &str, jobs: &[Position]) {
        let names: Vec<String> = jobs.iter().map(Position::to_string).collect();
        self.run(&format!("queue {verb} {queue} @{topic} {}", names.join(" ")));
    }
}

impl Interface for Cli {
    fn publish(&mut self, topic: &str, key: &str, value: &str) -> Position {
        self.published(&format!("@{topic} {value} --key {key}"))
    }

    fn publish_once(&mut self, topic: &str, id: &str, value: &str) -> Position {
        self.published(&format!("@{topic} {value} --id {id}"))
    }

    fn schedule(&mut self, topic: &str, key: &str, value: &str) -> Position {
        self.published(&format!("@{topic} {value} --key {key} --delay 1h"))
    }

    fn read(&mut self, topic: &str) -> Vec<Message> {
        self.lines(&format!("consume @{topic} --format json")).iter().map(message).collect()
    }

    fn consume(&mut self, topic: &str, group: &str) -> Vec<Message> {
        self.lines(&format!("consume @{topic} --group {group} --format json")).iter().map(message).collect()
    }

    fn seek(&mut self, topic: &str, group: &str, to: Place) {
        let to = match to {
            Place::Start => "start".to_owned(),
            Place::End => "end".to_owned(),
            Place::TimeMs(time_ms) => format!("time={time_ms}"),
            Place::Position(position) => position.to_string(),
        };
        self.run(&format!("seek {group} {to} @{topic}"));
    }

    fn create_queue(&mut self, topic: &str, queue: &str, max_deliveries: u32) {
        self.run(&format!("queue create {queue} @{topic} --max-deliveries {max_deliveries}"));
    }

    fn work(&mut self, topic: &str, queue: &str, count: usize) -> Vec<Message> {
        let out = self.worker(topic, queue, count, "echo $PLIMSOLL_POSITION=$(cat)");
        let jobs = out.lines().filter_map(|line| line.split_once('='));
        jobs.map(|(name, value)| Message { position: name.parse().expect("a position"), value: value.into() }).collect()
    }

    fn fail(&mut self, topic: &str, queue: &str, count: usize) {
        self.worker(topic, queue, count, "false");
    }

    fn scheduled(&mut self, topic: &str, queue: &str) -> Vec<Position> {
        self.list(&format!("queue scheduled {queue} @{topic}")).iter().map(|job| name(&job["job"])).collect()
    }

    fn cancel(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.on_jobs("cancel", topic, queue, jobs);
    }

    fn failed(&mut self, topic: &str, queue: &str) -> Vec<Message> {
        let letters = self.list(&format!("queue failed {queue} @{topic}"));
        letters.iter().map(|letter| Message { position: name(&letter["job"]), ..message(letter) }).collect()
    }

    fn retry(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.on_jobs("retry", topic, queue, jobs);
    }

    fn discard(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.on_jobs("discard", topic, queue, jobs);
    }

    fn lag(&mut self, topic: &str, group: &str) -> u64 {
        let rows = self.list(&format!("groups @{topic}"));
        rows.iter().filter(|row| row["group"] == group).map(|row| row["lag"].as_u64().expect("a lag")).sum()
    }

    fn set_paused(&mut self, topic: &str, group: &str, is_paused: bool) {
        self.run(&format!("queue {} {group} @{topic}", if is_paused { "pause" } else { "resume" }));
    }

    fn delete_group(&mut self, topic: &str, group: &str) {
        self.run(&format!("topic delete {topic} --group {group} --yes"));
    }

    fn purge(&mut self, topic: &str) {
        self.run(&format!("topic purge {topic} end --yes"));
    }

    fn find_time(&mut self, topic: &str, time_ms: i64) -> Vec<Position> {
        let mut found: Vec<_> =
            self.lines(&format!("export @{topic} --from time={time_ms}")).iter().map(position).collect();
        found.sort();
        found.dedup_by_key(|position| position.partition);
        found
    }

    fn find_id(&mut self, topic: &str, id: &str) -> Position {
        position(&self.lines(&format!("find @{topic} --id {id} --json"))[0])
    }

    fn export_and_import(&mut self, topic: &str, copy: &str) {
        self.run(&format!("export @{topic} | \"$0\" import @{copy}"));
    }
}

fn name(text: &Value) -> Position {
    text.as_str().expect("a name").parse().expect("a position")
}

/// The export of a topic with one partition names none.
fn position(object: &Value) -> Position {
    Position::new(object["partition"].as_u64().unwrap_or(0) as u32, object["offset"].as_u64().expect("an offset"))
}

fn message(object: &Value) -> Message {
    Message { position: position(object), value: object["value"].as_str().expect("a value").to_owned() }
}
