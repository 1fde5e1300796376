//! Requests that no client should send. Each gets one error or ends its connection, and changes nothing (P14).
//!
//! Their values belong to no message of the history, so the checkers notice if one is stored.

use super::state::{Flow, World, fail};
use crate::kafka::records::{self, Record};
use crate::kafka::wire;
use plimsoll_core::access::Identity;
use plimsoll_core::format::names::escape;
use serde_json::json;

impl World {
    pub(super) fn send_malformed_request(&mut self) -> Flow {
        let Some(log) = self.addressable_logs().first().copied().filter(|_| self.is_serving()) else { return Ok(()) };
        let topic = escape(&self.history.address(log)).into_owned();
        let (request, error) = match self.dice.pick("malformed", &["cut", "verb", "level", "length", "part", "redis"]) {
            "cut" => return self.send_cut_request(log, &topic),
            "verb" => (format!("PUP @{topic} DURABLE wrong\n"), "ERR "),
            "level" => (format!("PUB @{topic} SAFE wrong\n"), "ERR "),
            "length" => (format!("PUBN @{topic} DURABLE 2\nwrong\n"), "ERR "),
            "part" => {
                let parts = format!("PUB @{topic} DURABLE wrong\nPING\n");
                (format!("TX DURABLE {}\n{parts}\n", parts.len()), "ERR ")
            }
            _ => ("*2\r\n$4\r\nXADD\r\n:wrong\r\n".into(), "-"),
        };
        let connection = self.machine.connect();
        if request.starts_with("TX ") {
            self.command(connection, "ENABLE transactions")?;
        }
        self.machine.send(connection, &request);
        self.observe()?;
        self.expect("a malformed request is answered", |world| world.machine.has_reply(connection))?;
        self.history.excuses.check("P14");
        if let Some(reply) = self.machine.take_replies(connection)
            && (!reply.starts_with(error) || reply.lines().count() != 1)
        {
            return fail("P14", format!("{request:?} is answered {reply:?}"));
        }
        self.machine.disconnect(connection);
        Ok(())
    }

    /// A client that has not signed in may do nothing.
    pub(super) fn stranger_is_refused(&mut self) -> Flow {
        const REQUESTS: [&str; 11] = [
            "TOPICS",
            "STATUS",
            "READ 0 1",
            "FETCH strange 1 0",
            "SEEK strange end",
            "RESERVE strange 1 0 1000",
            "PUB DURABLE wrong",
            "PURGE 1",
            "ALTER @default retain-ms=1",
            "CREATE @strange",
            "SNAPSHOT",
        ];
        if self.machine.config.users.is_none() {
            return Ok(());
        }
        let (connection, request) = (self.machine.connect_as(Identity::Unknown), self.dice.pick("sends", &REQUESTS));
        let reply = self.command(connection, request)?;
        self.machine.disconnect(connection);
        self.history.excuses.check("P14");
        if !reply.is_empty() && !reply.starts_with("ERR DENIED ") {
            return fail("P14", format!("a client that has not signed in sends {request}, and is answered {reply}"));
        }
        Ok(())
    }

    /// The connection ends in the middle of a publish.
    fn send_cut_request(&mut self, log: usize, topic: &str) -> Flow {
        let request = match self.dice.pick("protocol", &["line", "redis", "kafka"]) {
            "line" => format!("PUB @{topic} DURABLE wrong\n").into_bytes(),
            "redis" => {
                let words = ["XADD", &self.history.address(log), "*", "value", "wrong"];
                format!("*5\r\n{}", words.map(|word| format!("${}\r\n{word}\r\n", word.len())).concat()).into_bytes()
            }
            _ => {
                let record = Record { value: Some(b"wrong".into()), ..Record::default() };
                let records = wire::from_bytes(&records::batch((-1, -1, -1), &[record]));
                let topics = json!([{"name": self.history.topic_of(log).name, "partitions": [{"records": records}]}]);
                wire::request(wire::api("Produce"), 7, 0, &json!({"topics": topics}))
            }
        };
        let (connection, missing) = (self.machine.connect(), self.dice.pick("bytes missing", &[1, 3, 12]));
        self.machine.send_bytes(connection, &request[..request.len() - missing]);
        self.machine.disconnect(connection);
        self.observe()
    }
}
