//! What clients do after each recovery: they read everything back, and check that the broker goes on working.

use super::contents::Contents;
use super::kafka::Request;
use super::ledger::{LETTERS, Ledger};
use super::machine::{Blind, Machine, Observer};
use super::transactions::Request::{Fetch, GetOffset};
use super::{Search, topics, workload};
use crate::check::format;
use crate::promise::{Broken, broken};
use crate::stored::Layer;
use plimsoll_core::engine::effect::HaltKind;

impl Search<'_> {
    /// Lets the broker recover, reads everything back, and returns it. `expected`: what the recovery must end with.
    pub(super) fn read_back(
        &self,
        machine: &mut Machine,
        ledger: &mut Ledger,
        expected: Option<&Contents>,
        depth: usize,
        observer: &mut dyn Observer,
    ) -> Result<Contents, Broken> {
        let groups = self.workload.groups;
        if self.workload.compresses() {
            format::features_are_listed("the disk", &machine.process.disk, Layer::Platter)?;
        }
        machine.run(ledger, observer, usize::MAX)?;
        match &machine.process.halted {
            Some(_) if machine.process.disk.is_damaged() => {
                // The damage was detected. Nothing may be changed, so that a person can still save the data.
                if machine.ops > 0 {
                    return broken("P7", format!("a start that was refused made {} changes", machine.ops));
                }
                return Ok(Contents::default());
            }
            Some(halt) if halt.kind == HaltKind::Corrupt => {
                return broken("P8", format!("the start was refused: {}", halt.reason));
            }
            Some(halt) => return broken("P8", format!("the start failed: {}", halt.reason)),
            None if !machine.process.ready => return broken("P8", "the start does not end"),
            None => {}
        }
        if self.workload.has_kafka_transactions() {
            return read_back_transactions(machine, ledger, expected, observer);
        }
        if self.workload.uses_kafka() {
            return self.read_back_with_kafka(machine, ledger, expected, observer);
        }
        if self.workload.changes_topics() {
            let contents = topics::read_back(machine, ledger)?;
            check_same_outcome(&contents, expected, ledger)?;
            return observer.at(machine, ledger).map(|()| contents);
        }
        let mut ask_of = |client: usize, topic: &str, machine: &mut Machine, ledger: &mut Ledger, requests: &str| {
            let with_topic = |line: &str| match line.split_once(' ') {
                // These two name their topic themselves.
                _ if line == LETTERS => format!("{line}\n"),
                Some(("ID", _)) => format!("{line}\n"),
                Some((verb, rest)) => format!("{verb} @{topic} {rest}\n"),
                None => format!("{line} @{topic}\n"),
            };
            let requests: String = requests.lines().map(with_topic).collect();
            ledger.note(client, &requests, groups);
            machine.send(client, &workload::on_the_wire(&requests));
            machine.run(ledger, observer, usize::MAX)
        };
        let beside = self.workload.beside;
        if let Some(topic) = beside {
            ask_of(workload::BESIDE, topic, machine, ledger, "READ 0 1000\nSTATUS\n")?;
        }
        let topic = self.workload.topic;
        let mut ask =
            |machine: &mut Machine, ledger: &mut Ledger, requests: &str| ask_of(0, topic, machine, ledger, requests);
        let jobs = ledger.requests_for_jobs();
        if !jobs.is_empty() {
            ask(machine, ledger, &jobs)?;
        }
        ask(machine, ledger, "READ 0 1000\n")?;
        let is_gone = ledger.contents().is_gone;
        if is_gone {
            // A new topic of this name can be created at once, and it is empty.
            ask(machine, ledger, "CREATE\nREAD 0 1000\n")?;
        }
        for group in groups {
            ask(machine, ledger, &format!("FETCH {group} 1000 0\n"))?;
        }
        if ledger.has_altered() {
            ask(machine, ledger, "SETTINGS\n")?;
        }
        ask(machine, ledger, "STATUS\n")?;
        ledger.check_contents(groups)?;
        let queues = self.workload.queues.iter();
        let reserve: String = queues.clone().map(|queue| format!("RESERVE {queue} 1000 0 1000000\n")).collect();
        let mut look: String = queues.map(|queue| format!("PENDING {queue}\n")).collect();
        if ledger.has_letters() {
            look.push_str(&format!("{LETTERS}\n"));
        }
        look.push_str(&ledger.request_for_reasons());
        // First all of these deliveries, and then the look: a message that dies of its delivery must be a dead letter by then.
        ask(machine, ledger, &reserve)?;
        ask(machine, ledger, &look)?;
        ledger.check_queues()?;
        ledger.check_transactions()?;
        ledger.forget_confirmations();
        if self.config.index_stride_bytes < self.config.segment_bytes {
            // Single messages from the middle of the log, so that the sidecars are used.
            for offset in ledger.contents().start + 1..ledger.contents().end {
                ask(machine, ledger, &format!("READ {offset} 1\n"))?;
            }
        }
        let contents = Contents { is_gone, ..ledger.contents() };
        check_same_outcome(&contents, expected, ledger)?;
        for (group, committed) in &contents.committed {
            if *committed > 0 && groups.contains(group) {
                ask(machine, ledger, &format!("ACK {group} 0\n"))?;
            }
        }
        for queue in self.workload.queues {
            if let Some(offset) = ledger.first_held(queue) {
                ask(machine, ledger, &format!("CONFIRM {queue} {offset}\n"))?;
            }
        }
        // Publishes with an id are repeated, and are still stored once (P16).
        let repeated = ledger.repeated();
        ask(machine, ledger, &repeated)?;
        let message = format!("after-restart-{depth}");
        ask(machine, ledger, &format!("PUB DURABLE {message}\n"))?;
        if ledger.has_refused(&message) {
            // The topic is full. A purge makes room.
            let message = format!("after-purge-{depth}");
            ask(machine, ledger, &format!("PURGE {}\n", contents.end))?;
            ask(machine, ledger, &format!("PUB DURABLE {message}\n"))?;
            if ledger.has_refused(&message) {
                return broken("P12", "everything was purged, and there is no room for a message");
            }
        }
        ask(machine, ledger, "READ 0 1000\nSTATUS\n")?;
        if let Some(beside) = beside {
            for requests in [&format!("PUB DURABLE n-restart-{depth}\n"), "READ 0 1000\nSTATUS\n"] {
                ask_of(workload::BESIDE, beside, machine, ledger, requests)?;
            }
            // The new message may have removed messages of this topic.
            ask_of(0, topic, machine, ledger, "READ 0 1000\nSTATUS\n")?;
        }
        ledger.check_contents(&[])?;
        // Now the queues deliver the new message, and nothing else.
        ask_of(0, topic, machine, ledger, &reserve)?;
        ledger.look_at_queues_again();
        ask_of(0, topic, machine, ledger, &look)?;
        ledger.check_queues()?;
        for queue in self.workload.queues {
            // Each confirmation lets the next message of its key go.
            while let Some(offset) = ledger.first_held(queue).filter(|_| ledger.has_order()) {
                ask_of(0, topic, machine, ledger, &format!("CONFIRM {queue} {offset}\n"))?;
                ask_of(0, topic, machine, ledger, &reserve)?;
                ledger.check_queues()?;
            }
        }
        Ok(contents)
    }

    fn read_back_with_kafka(
        &self,
        machine: &mut Machine,
        ledger: &mut Ledger,
        expected: Option<&Contents>,
        observer: &mut dyn Observer,
    ) -> Result<Contents, Broken> {
        let contents = self.fetch_all(machine, ledger, observer)?;
        check_same_outcome(&contents, expected, ledger)?;
        // Compaction goes on from whatever the crash has left.
        machine.advance(workload::COMPACTED_MS, ledger, observer)?;
        machine.ask_kafka(Request::Put("after-restart"), ledger, observer)?;
        if self.workload.compresses() {
            machine.ask_kafka(Request::Compressed(&["compressed", "after-restart"]), ledger, observer)?;
            format::features_are_listed("the disk", &machine.process.disk, Layer::Platter)?;
        }
        if let Some(group) = self.workload.groups.first() {
            machine.ask_kafka(Request::Commit { group, offset: contents.end as i64 + 1 }, ledger, observer)?;
        }
        self.fetch_all(machine, ledger, observer)?;
        Ok(contents)
    }

    /// The Kafka client reads all commits and the whole topic.
    fn fetch_all(
        &self,
        machine: &mut Machine,
        ledger: &mut Ledger,
        observer: &mut dyn Observer,
    ) -> Result<Contents, Broken> {
        ledger.kafka().rewind();
        for group in self.workload.groups {
            machine.ask_kafka(Request::Committed(group), ledger, observer)?;
        }
        loop {
            machine.ask_kafka(Request::Fetch, ledger, observer)?;
            if let Some(contents) = ledger.kafka().contents() {
                return Ok(contents.clone());
            }
        }
    }

    /// Checks that compaction has left exactly these offsets.
    pub(super) fn check_compacted(
        &self,
        offsets: &[u64],
        machine: &mut Machine,
        ledger: &mut Ledger,
    ) -> Result<(), Broken> {
        let left: Vec<u64> = self.fetch_all(machine, ledger, &mut Blind)?.log.into_keys().collect();
        if left != offsets {
            return broken("P6", format!("compaction has left the offsets {left:?} instead of {offsets:?}"));
        }
        Ok(())
    }
}

fn read_back_transactions(
    machine: &mut Machine,
    ledger: &mut Ledger,
    expected: Option<&Contents>,
    observer: &mut dyn Observer,
) -> Result<Contents, Broken> {
    for request in [Fetch, GetOffset] {
        machine.ask_kafka(Request::Transactional(request), ledger, observer)?;
    }
    let contents = ledger.kafka().transactions.contents();
    check_same_outcome(&contents, expected, ledger)?;
    for request in ledger.kafka().transactions.resumption().into_iter().chain([Fetch, GetOffset]) {
        machine.ask_kafka(Request::Transactional(request), ledger, observer)?;
    }
    Ok(contents)
}

fn check_same_outcome(contents: &Contents, expected: Option<&Contents>, ledger: &Ledger) -> Result<(), Broken> {
    if let Some(expected) = expected.filter(|expected| !contents.is_as_good_as(expected, ledger.keeps_by_time())) {
        let what = format!("an uninterrupted recovery ends with {expected:?}, and this one with {contents:?}");
        return broken("P9", what);
    }
    Ok(())
}
