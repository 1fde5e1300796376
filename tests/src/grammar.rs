//! Random requests of the line protocol, made from the usage of each verb.

use crate::draws::Draws;
use plimsoll_core::wire::line::usages;

/// A message of a batch: its length, and five bytes.
const MESSAGE: &[u8] = b"\0\0\0\x05hello";

/// What a placeholder can stand for, by a part of its name. The first row that fits counts.
const VALUES: &[(&str, &[&str])] = &[
    ("level", &["ACCEPTED", "WRITTEN", "DURABLE"]),
    ("group", &["billing", "mail", "work"]),
    ("wait ms", &["0", "1", "20"]),
    ("lease ms", &["1", "1000", "18446744073709551615"]),
    ("ms", &["0", "1", "1000", "18446744073709551615"]),
    ("setting", &["max-messages", "max-deliveries", "dedup-sequences", "retain-consumed"]),
    ("value", &["yes", "0", "10", "%00%ff"]),
    ("max", &["1", "100", "18446744073709551615"]),
    ("payload", &["", "hello", "@default DURABLE \r"]),
    ("pattern", &["0%203%20*%20*%20*"]),
    ("zone", &["UTC", "Europe/Berlin"]),
    ("name", &["type", "é"]),
    ("", &["0", "1", "7", "1000", "50000", "18446744073709551615"]),
];
const TOPICS: &[&str] = &["@default", "@orders", "@orders.dead", "@topic-1", "@missing"];
/// Stand for any value now and then.
const WRONG: &[&str] = &["-1", "18446744073709551616", "x=", "@", "%", "[]"];

/// Makes requests.
pub struct Grammar {
    draws: Draws,
    usages: Vec<&'static str>,
    /// How many messages the body of the current request has.
    messages: usize,
}

impl Grammar {
    /// The stream of requests with this seed.
    pub fn new(seed: u64) -> Grammar {
        Grammar { draws: Draws::new(seed), usages: usages().collect(), messages: 1 }
    }

    /// Appends a request with a random verb.
    pub fn request(&mut self, out: &mut Vec<u8>) {
        let usage = self.one_of(&self.usages.clone());
        self.of_usage(usage, out);
    }

    fn of_usage(&mut self, usage: &str, out: &mut Vec<u8>) {
        let (line, body) = usage.split_once(" and then ").map_or((usage, false), |(line, _)| (line, true));
        if line.starts_with("TX ") {
            return self.transaction(line, out);
        }
        self.messages = 1;
        let line = self.expand(line);
        out.extend_from_slice(line.as_bytes());
        out.push(b'\n');
        if body {
            out.extend_from_slice(&MESSAGE.repeat(self.messages));
            out.push(b'\n');
        }
    }

    /// Its body has requests. Now and then one of them can't be a part.
    fn transaction(&mut self, line: &str, out: &mut Vec<u8>) {
        let mut body = Vec::new();
        for _ in 0..=self.draws.below(3) {
            let mut usages = self.usages.clone();
            if self.draws.below(20) > 0 {
                usages.retain(|usage| ["PUB", "ACK ", "CONFIRM "].iter().any(|verb| usage.starts_with(verb)));
            }
            let usage = self.one_of(&usages);
            self.of_usage(usage, &mut body);
        }
        let line = self.expand(&line.replace("<number of bytes>", &body.len().to_string()));
        out.extend_from_slice(&[line.as_bytes(), b"\n", &body, b"\n"].concat());
    }

    fn one_of<T: Copy>(&mut self, of: &[T]) -> T {
        of[self.draws.below(of.len() as u64) as usize]
    }

    /// `[…]` is left out half of the time, and `…` repeats what is before it.
    fn expand(&mut self, usage: &str) -> String {
        let mut words = Vec::new();
        for word in split(usage, ' ').into_iter().filter(|word| *word != "…") {
            let (word, times) = match word.strip_suffix('…') {
                Some(word) => (word, self.draws.below(3)),
                None => (word, 1),
            };
            for _ in 0..times {
                match word.strip_prefix('[').and_then(|word| word.strip_suffix(']')) {
                    Some(_) if self.draws.below(2) == 0 => {}
                    Some(inner) => words.push(self.expand(inner)),
                    None => {
                        let chosen = self.one_of(&split(word, '|'));
                        words.push(self.fill(chosen));
                    }
                }
            }
        }
        words.join(" ")
    }

    /// Puts values in the place of `@topic` and `<name>`.
    fn fill(&mut self, word: &str) -> String {
        if word == "@topic" {
            return self.one_of(TOPICS).into();
        }
        let mut filled = String::new();
        let mut rest = word;
        while let Some((before, after)) = rest.split_once('<') {
            let (name, after) = after.split_once('>').expect("a placeholder ends");
            filled.push_str(before);
            filled.push_str(&self.value(name));
            rest = after;
        }
        filled + rest
    }

    fn value(&mut self, name: &str) -> String {
        match name {
            "messages" => {
                self.messages = 1 + self.draws.below(4) as usize;
                self.messages.to_string()
            }
            "number of bytes" => (self.messages * MESSAGE.len()).to_string(),
            _ if self.draws.below(50) == 0 => self.one_of(WRONG).into(),
            _ => {
                let (_, values) = VALUES.iter().find(|(part, _)| name.contains(part)).expect("the last row fits");
                self.one_of(values).into()
            }
        }
    }
}

/// Splits at a character that is in no brackets.
fn split(text: &str, at: char) -> Vec<&str> {
    let mut depth = 0;
    text.split(|c: char| {
        depth += i32::from(matches!(c, '[' | '<')) - i32::from(matches!(c, ']' | '>'));
        depth == 0 && c == at
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use plimsoll_core::config::Config;
    use plimsoll_sim::harness::Harness;
    use std::collections::BTreeSet;

    #[test]
    fn most_requests_are_valid_and_each_verb_occurs() {
        let mut grammar = Grammar::new(1);
        let mut broker = Harness::new(Config::default());
        broker.start();
        let (mut valid, mut verbs) = (0, BTreeSet::new());
        for _ in 0..5000 {
            let mut request = Vec::new();
            grammar.request(&mut request);
            let verb = request.split(|byte| b" \n".contains(byte)).next().expect("a verb").to_vec();
            let client = broker.connect();
            let reply = broker.ask(client, &request);
            broker.disconnect(client);
            let needs_copies = matches!(&verb[..], b"ACCEPTSETTINGS" | b"SERVEALONE" | b"SWITCHOVER");
            let needs_token = verb == b"RENEW" && reply.contains("has no token");
            if needs_copies || needs_token || !reply.starts_with("ERR BAD_") {
                valid += 1;
                verbs.insert(verb);
            }
        }
        assert!(valid > 3000, "{valid} of 5000");
        assert_eq!(verbs.len(), usages().count(), "{verbs:?}");
    }
}
