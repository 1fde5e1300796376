//! The adapter of the HTTP API.

use super::{Addresses, Interface, Message, Missing, Place, Position, eventually, run};
use plimsoll_tests::web::request;
use serde_json::{Value, json};

const MISSING: &[Missing] = &[
    Missing { feature: "find-id", reason: "the broker has no index of all ids, and a request must not scan a topic" },
    Missing { feature: "export", reason: "an export is a file of any size, and a request has at most 2 MiB" },
];

#[test]
fn every_feature_works_on_every_kind_of_topic() {
    run(|addresses: &Addresses| Http { address: addresses.http.clone() }, MISSING);
}

struct Http {
    address: String,
}

impl Http {
    fn send(&self, line: &str, headers: &[(&str, &str)], body: &str) -> Value {
        let headers = [headers, &[("Content-Type", "application/json")]].concat();
        let line = format!("{line}{}partitions=true", if line.contains('?') { '&' } else { '?' });
        let (status, _, answer) = request(&self.address, &line, &headers, body);
        assert_eq!(status, 200, "{line} {body}: {answer}");
        serde_json::from_str(&answer).expect("JSON")
    }

    fn get(&self, path: &str) -> Value {
        self.send(&format!("GET /v1/topics/{path}"), &[], "")
    }

    fn post(&self, path: &str, body: Value) -> Value {
        self.send(&format!("POST /v1/topics/{path}"), &[], &body.to_string())
    }

    fn commit(&self, parts: &[Value]) -> Value {
        self.send("POST /v1/transactions", &[], &json!({"parts": parts}).to_string())
    }

    /// All messages of a list. The pages are small, so that they end within partitions.
    fn pages(&self, path: &str) -> Vec<Message> {
        let mut all = Vec::new();
        let mut cursor = "start".to_owned();
        loop {
            let page = self.get(&format!("{path}?max=3&cursor={cursor}"));
            all.extend(messages(&page));
            if page["cursor"] == cursor {
                return all;
            }
            cursor = page["cursor"].as_str().expect("a cursor").to_owned();
        }
    }

    fn reserve(&self, topic: &str, queue: &str) -> Message {
        let mut job = None;
        // An answer can have only a gap.
        eventually("a job is delivered", || {
            let body = json!({"partitions": true, "wait_ms": 1000});
            job = messages(&self.post(&format!("{topic}/queues/{queue}/reserve"), body)).pop();
            job.is_some()
        });
        job.expect("it was delivered")
    }
}

impl Interface for Http {
    fn publish(&mut self, topic: &str, key: &str, value: &str) -> Position {
        position(&self.post(&format!("{topic}/messages"), json!({"key": key, "value": value})))
    }

    fn publish_once(&mut self, topic: &str, id: &str, value: &str) -> Position {
        let body = json!({"value": value}).to_string();
        position(&self.send(&format!("POST /v1/topics/{topic}/messages"), &[("Idempotency-Key", id)], &body))
    }

    fn schedule(&mut self, topic: &str, key: &str, value: &str) -> Position {
        position(&self.post(&format!("{topic}/messages"), json!({"key": key, "value": value, "delay_ms": 3_600_000})))
    }

    fn read(&mut self, topic: &str) -> Vec<Message> {
        self.pages(&format!("{topic}/messages"))
    }

    fn consume(&mut self, topic: &str, group: &str) -> Vec<Message> {
        let mut all = Vec::new();
        loop {
            let answer = self.post(&format!("{topic}/groups/{group}/fetch"), json!({"partitions": true, "max": 3}));
            let Some(last) = answer.get("last") else { return all };
            all.extend(messages(&answer));
            self.post(&format!("{topic}/groups/{group}/ack"), json!({"position": last}));
        }
    }

    fn seek(&mut self, topic: &str, group: &str, to: Place) {
        let to = match to {
            Place::Start => json!("start"),
            Place::End => json!("end"),
            Place::TimeMs(time_ms) => json!({"time_ms": time_ms}),
            Place::Position(position) => json!({"position": position.to_string()}),
        };
        self.post(&format!("{topic}/groups/{group}/seek"), json!({"to": to}));
    }

    fn create_queue(&mut self, topic: &str, queue: &str, max_deliveries: u32) {
        let body = json!({"settings": {"max-deliveries": max_deliveries}});
        self.send(&format!("PUT /v1/topics/{topic}/queues/{queue}"), &[], &body.to_string());
    }

    fn work(&mut self, topic: &str, queue: &str, count: usize) -> Vec<Message> {
        let mut done = Vec::new();
        for _ in 0..count {
            let job = self.reserve(topic, queue);
            self.post(&format!("{topic}/queues/{queue}/extend"), json!({"position": job.position.to_string()}));
            self.post(&format!("{topic}/queues/{queue}/confirm"), naming(&[job.position]));
            done.push(job);
        }
        done
    }

    fn fail(&mut self, topic: &str, queue: &str, count: usize) {
        for _ in 0..count {
            let job = self.reserve(topic, queue).position.to_string();
            self.post(&format!("{topic}/queues/{queue}/abort"), json!({"position": job, "reason": "broken"}));
        }
    }

    fn scheduled(&mut self, topic: &str, queue: &str) -> Vec<Position> {
        let mut all = Vec::new();
        let mut from = Position::new(0, 0);
        loop {
            let page = self.get(&format!("{topic}/queues/{queue}/scheduled?max=2&position={from}"));
            let Some(last) = items(&page["scheduled"]).last().map(position) else { return all };
            all.extend(items(&page["scheduled"]).iter().map(position));
            from = Position::new(last.partition, last.offset + 1);
        }
    }

    fn cancel(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.post(&format!("{topic}/queues/{queue}/cancel"), naming(jobs));
    }

    fn failed(&mut self, topic: &str, queue: &str) -> Vec<Message> {
        self.pages(&format!("{topic}/queues/{queue}/failed"))
    }

    fn retry(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.post(&format!("{topic}/queues/{queue}/retry"), naming(jobs));
    }

    fn discard(&mut self, topic: &str, queue: &str, jobs: &[Position]) {
        self.post(&format!("{topic}/queues/{queue}/discard"), naming(jobs));
    }

    fn lag(&mut self, topic: &str, group: &str) -> u64 {
        let answer = self.get(&format!("{topic}/groups"));
        let listed = items(&answer["groups"]).iter().find(|listed| listed["name"] == group);
        listed.expect("the group is listed")["lag"].as_u64().expect("a number")
    }

    fn set_paused(&mut self, topic: &str, group: &str, is_paused: bool) {
        let body = json!({"paused": is_paused});
        self.send(&format!("PATCH /v1/topics/{topic}/groups/{group}"), &[], &body.to_string());
    }

    fn delete_group(&mut self, topic: &str, group: &str) {
        self.send(&format!("DELETE /v1/topics/{topic}/groups/{group}"), &[], "");
    }

    fn purge(&mut self, topic: &str) {
        self.post(&format!("{topic}/purge"), json!({"before": "end"}));
    }

    fn find_time(&mut self, topic: &str, time_ms: i64) -> Vec<Position> {
        items(&self.get(&format!("{topic}/positions?time_ms={time_ms}"))["positions"]).iter().map(parse).collect()
    }

    fn transact(&mut self, topic: &str, messages: &[(&str, &str)]) -> Vec<Position> {
        let parts: Vec<Value> = messages.iter().map(|(key, value)| publish_part(topic, key, value)).collect();
        items(&self.commit(&parts)["results"]).iter().map(position).collect()
    }

    fn work_with_results(&mut self, topic: &str, queue: &str, count: usize, results: &str) {
        for _ in 0..count {
            let Message { position, value } = self.reserve(topic, queue);
            let confirm = json!({"confirm": {"topic": topic, "queue": queue, "positions": [position.to_string()]}});
            self.commit(&[publish_part(results, &value, &value), confirm]);
        }
    }
}

fn publish_part(topic: &str, key: &str, value: &str) -> Value {
    json!({"publish": {"topic": topic, "key": key, "value": value}})
}

fn naming(jobs: &[Position]) -> Value {
    json!({"positions": jobs.iter().map(Position::to_string).collect::<Vec<_>>()})
}

fn messages(answer: &Value) -> Vec<Message> {
    let message =
        |item: &Value| Message { position: position(item), value: item["value"].as_str().expect("a text").to_owned() };
    items(&answer["messages"]).iter().map(message).collect()
}

fn position(item: &Value) -> Position {
    parse(&item["position"])
}

fn parse(position: &Value) -> Position {
    position.as_str().expect("a text").replace("dead:", "0:").parse().expect("a position")
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("a list")
}
