//! What the clients of streams have sent and were told, and what follows from that.
//!
//! - An entry whose id was told keeps its id and its fields, and is there until a trim may have removed it (P1, P2, P12).
//! - What a trim has removed does not come back (P12).
//! - What was confirmed is not delivered again, unless the group is moved back (P15).
//! - Everything else is delivered in the end, also what a move that was answered has brought back (P6).

use super::resp::{self, Reply};
use crate::driver::rig::Oracle;
use crate::promise::{Check, Counts, broken};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

pub(super) const STREAMS: usize = 2;
pub(super) const GROUPS: usize = 2;
/// Refusals that change nothing, and that a correct broker may give.
const REFUSALS: [&str; 4] = ["-DISK_FULL ", "-BUSYGROUP ", "-NOGROUP ", "-ERR The XGROUP subcommand requires"];

#[derive(Clone, Debug)]
pub(super) enum Command {
    /// `keep`: MAXLEN.
    Add {
        stream: usize,
        keep: Option<u64>,
    },
    Trim {
        stream: usize,
        from: u64,
    },
    Create {
        stream: usize,
        group: usize,
    },
    ReadGroup {
        streams: Range<usize>,
        group: usize,
        count: u64,
        blocks: bool,
        confirms: bool,
    },
    Ack {
        stream: usize,
        group: usize,
        offset: u64,
    },
    AutoClaim {
        stream: usize,
        group: usize,
        just_ids: bool,
    },
    /// SETID to the beginning.
    Rewind {
        stream: usize,
        group: usize,
    },
    /// XREAD of all streams.
    Read {
        from: u64,
        count: u64,
        blocks: bool,
    },
    Range {
        stream: usize,
        is_reverse: bool,
    },
}

/// A command without a reply.
pub(super) struct Sent {
    command: Command,
    /// The moment at which it was sent. For an XADD that is the number of its entry too.
    at: u64,
}

#[derive(Default)]
pub(super) struct Ledger {
    /// Counts what is sent and received.
    moment: u64,
    streams: [Stream; STREAMS],
    pub(super) counts: Counts,
}

#[derive(Default)]
struct Stream {
    /// By offset: the number of the entry, and since when that is known.
    entries: BTreeMap<u64, (u64, u64)>,
    /// How many XADDs were sent.
    sent: u64,
    /// For each XADD with MAXLEN that has no reply: how many entries it keeps.
    trimming: BTreeMap<u64, u64>,
    /// No entry from here on may be removed, apart from those.
    start_max: u64,
    /// By moment: all entries below this were removed.
    starts: BTreeMap<u64, u64>,
    groups: [Group; GROUPS],
}

#[derive(Default)]
struct Group {
    /// Since when it certainly exists.
    created: Option<u64>,
    delivered: BTreeSet<u64>,
    /// Offsets that are certainly confirmed, each with the moment of the reply.
    confirmed: BTreeMap<u64, u64>,
    /// Offsets that may be confirmed, each with the moment at which the last such command has ended.
    doubtful: BTreeMap<u64, u64>,
    /// How many moves are under way, and when the last one has ended.
    moves: u64,
    moved: u64,
}

fn stream_name(stream: usize) -> String {
    ["race:france".to_owned(), "é/".repeat(83)][stream].clone()
}

fn group_name(group: usize) -> String {
    ["50% off".to_owned(), "ü".repeat(120)][group].clone()
}

/// The entry with this number.
fn fields(number: u64) -> Vec<String> {
    let all = ["n", &number.to_string(), "key", "", "value", &"v".repeat(number as usize % 3 * 40)].map(String::from);
    let mut pairs: Vec<&[String]> = all.chunks(2).collect();
    pairs.rotate_left(number as usize / 3 % 3);
    pairs.concat()
}

impl Stream {
    /// No entry from here on may have been removed.
    fn start_max(&self) -> u64 {
        self.trimming.values().map(|keep| self.sent.saturating_sub(*keep)).fold(self.start_max, u64::max)
    }

    fn note_start(&mut self, moment: u64, start: u64) {
        self.start_max = self.start_max.max(start);
        self.starts.insert(moment, start.max(self.start_before(moment)));
    }

    fn start_before(&self, moment: u64) -> u64 {
        self.starts.range(..moment).next_back().map_or(0, |(_, start)| *start)
    }

    fn note(&mut self, offset: u64, number: u64, moment: u64) -> Check {
        let (known, _) = *self.entries.entry(offset).or_insert((number, moment));
        match self.entries.values().filter(|(other, _)| *other == number).count() {
            1 if known == number => Ok(()),
            _ => broken("P2", format!("offset {offset} has entry {number}; it had {known}, or that is there twice")),
        }
    }

    /// Checks the entries of a reply to a command that was sent `at`. Returns their offsets.
    fn read(&mut self, entries: &Reply, at: u64, moment: u64) -> Result<Vec<u64>, crate::promise::Broken> {
        let check = |entry: &Reply| {
            let [id, found] = entry.items() else { return broken("P14", format!("no entry: {entry:?}")) };
            let named = found.items().chunks(2).find(|pair| pair[0] == Reply::Bulk("n".into()));
            let number =
                named.and_then(|pair| if let Reply::Bulk(number) = &pair[1] { number.parse().ok() } else { None });
            let is_whole =
                |number: &u64| found.items().iter().cloned().eq(fields(*number).into_iter().map(Reply::Bulk));
            let Some((offset, number)) = id.offset().zip(number.filter(is_whole)) else {
                return broken("P2", format!("nobody has added {entry:?}"));
            };
            if offset < self.start_before(at) {
                return broken("P12", format!("offset {offset} was trimmed, and is there again"));
            }
            self.note(offset, number, moment).map(|()| offset)
        };
        entries.items().iter().map(check).collect()
    }
}

impl Group {
    /// A command that was sent `at` has delivered this message.
    fn deliver(&mut self, offset: u64, at: u64) -> Check {
        self.delivered.insert(offset);
        match self.confirmed.get(&offset) {
            Some(when) if *when < at => broken("P15", format!("offset {offset} was confirmed, and is delivered again")),
            _ => Ok(()),
        }
    }

    /// A command that was sent `at` may have confirmed this message, or certainly has.
    fn confirm(&mut self, offset: u64, (at, moment): (u64, u64), is_certain: bool) {
        self.doubtful.insert(offset, moment);
        if is_certain && self.moves == 0 && self.moved < at {
            self.confirmed.entry(offset).or_insert(moment);
        }
    }
}

impl Ledger {
    /// No entry of the stream has a higher offset.
    pub(super) fn end(&self, stream: usize) -> u64 {
        self.streams[stream].sent
    }

    /// A message that was delivered and is not known to be confirmed, or else `other`.
    pub(super) fn to_confirm(&self, stream: usize, group: usize, other: u64) -> u64 {
        let group = &self.streams[stream].groups[group];
        group
            .delivered
            .range(other / 2..)
            .copied()
            .find(|offset| !group.confirmed.contains_key(offset))
            .unwrap_or(other)
    }

    /// Notes a command, and returns its bytes.
    fn send(&mut self, client: usize, command: Command) -> (Sent, Vec<u8>) {
        self.moment += 1;
        let (at, consumer) = (self.moment, format!("worker {client}"));
        let words = |text: &str| text.split_whitespace().map(String::from).collect::<Vec<_>>();
        let of_group =
            |verb, stream, group| [words(verb), Vec::from([stream_name(stream), group_name(group)])].concat();
        let options = |count, blocks| words(&format!("COUNT {count} {}", if blocks { "BLOCK 5" } else { "" }));
        let strings = match command {
            Command::Add { stream, keep } => {
                self.streams[stream].sent += 1;
                self.streams[stream].trimming.extend(keep.map(|keep| (at, keep)));
                let options = words(&keep.map_or("*".into(), |keep| format!("MAXLEN {keep} *")));
                [words("XADD"), Vec::from([stream_name(stream)]), options, fields(at)].concat()
            }
            Command::Trim { stream, from } => {
                self.streams[stream].start_max = self.streams[stream].start_max.max(from);
                Vec::from(["XTRIM".into(), stream_name(stream), "MINID".into(), from.to_string()])
            }
            Command::Create { stream, group } => {
                [of_group("XGROUP CREATE", stream, group), words("0 MKSTREAM")].concat()
            }
            Command::ReadGroup { ref streams, group, count, blocks, confirms } => {
                let head =
                    [words("XREADGROUP GROUP"), Vec::from([group_name(group), consumer]), options(count, blocks)];
                let (names, ids) = (streams.clone().map(stream_name).collect(), words(&"> ".repeat(streams.len())));
                [head.concat(), words(if confirms { "NOACK STREAMS" } else { "STREAMS" }), names, ids].concat()
            }
            Command::Ack { stream, group, offset } => {
                [of_group("XACK", stream, group), words(&format!("{offset}-1"))].concat()
            }
            Command::AutoClaim { stream, group, just_ids } => {
                let rest = words(if just_ids { "0 0 COUNT 3 JUSTID" } else { "0 0 COUNT 3" });
                [of_group("XAUTOCLAIM", stream, group), Vec::from([consumer]), rest].concat()
            }
            Command::Rewind { stream, group } => {
                let state = &mut self.streams[stream].groups[group];
                state.confirmed.clear();
                state.moves += 1;
                [of_group("XGROUP SETID", stream, group), words("0")].concat()
            }
            Command::Read { from, count, blocks } => {
                let (names, ids) =
                    ((0..STREAMS).map(stream_name).collect(), words(&format!("{from} ").repeat(STREAMS)));
                [words("XREAD"), options(count, blocks), words("STREAMS"), names, ids].concat()
            }
            Command::Range { stream, is_reverse: false } => {
                [words("XRANGE"), Vec::from([stream_name(stream)]), words("- +")].concat()
            }
            Command::Range { stream, .. } => {
                [words("XREVRANGE"), Vec::from([stream_name(stream)]), words("+ -")].concat()
            }
        };
        let body: String = strings.iter().map(|string| format!("${}\r\n{string}\r\n", string.len())).collect();
        (Sent { command, at }, format!("*{}\r\n{body}", strings.len()).into_bytes())
    }

    /// The command gets no reply. It was carried out, or a part of it, or nothing.
    fn interrupted(&mut self, &Sent { ref command, at }: &Sent) {
        self.moment += 1;
        self.counts.interrupted += 1;
        let times = (at, self.moment);
        match *command {
            Command::Add { stream, .. } => {
                let stream = &mut self.streams[stream];
                stream.start_max = stream.start_max();
                stream.trimming.remove(&at);
            }
            Command::ReadGroup { ref streams, group, confirms: true, .. } => {
                let stream = &mut self.streams[streams.start];
                (0..stream.sent).for_each(|offset| stream.groups[group].confirm(offset, times, false));
            }
            Command::Ack { stream, group, offset } => self.streams[stream].groups[group].confirm(offset, times, false),
            Command::Rewind { stream, group } => {
                let group = &mut self.streams[stream].groups[group];
                (group.moves, group.moved) = (group.moves - 1, self.moment);
            }
            _ => {}
        }
    }

    fn replied(&mut self, &Sent { ref command, at }: &Sent, reply: &Reply) -> Check {
        self.moment += 1;
        self.counts.replies += 1;
        let moment = self.moment;
        if reply.is("-") && !REFUSALS.iter().any(|refusal| reply.is(refusal)) {
            return broken("P14", format!("{command:?} is answered {reply:?}"));
        }
        let index = |name: &Reply| (0..STREAMS).find(|stream| *name == Reply::Bulk(stream_name(*stream)));
        let by_stream =
            || reply.items().iter().filter_map(|pair| Some((index(pair.items().first()?)?, &pair.items()[1])));
        match *command {
            Command::Add { stream, keep } => {
                let stream = &mut self.streams[stream];
                stream.trimming.remove(&at);
                if let Some(offset) = reply.offset() {
                    // A full disk can put the trim off, so it is not certain.
                    stream.start_max = stream.start_max.max((offset + 1).saturating_sub(keep.unwrap_or(u64::MAX)));
                    stream.note(offset, at, moment)?;
                }
            }
            Command::Trim { stream, from } if reply.is(":") => {
                let stream = &mut self.streams[stream];
                let known =
                    stream.entries.iter().filter(|(_, (_, since))| *since < at).map(|(offset, _)| offset + 1).max();
                stream.note_start(moment, from.min(known.unwrap_or(0)));
            }
            Command::Create { stream, group } if reply.is("+OK") || reply.is("-BUSYGROUP") => {
                self.streams[stream].groups[group].created.get_or_insert(moment);
            }
            Command::ReadGroup { ref streams, group, confirms, .. } => {
                let exists = |stream: usize| self.streams[stream].groups[group].created.is_some_and(|since| since < at);
                if reply.is("-NOGROUP") && streams.clone().all(exists) {
                    return broken("P15", "a group that was created is gone");
                }
                for (stream, entries) in by_stream() {
                    let stream = &mut self.streams[stream];
                    for offset in stream.read(entries, at, moment)? {
                        self.counts.delivered += 1;
                        stream.groups[group].deliver(offset, at)?;
                        // On a full disk it stays pending.
                        confirms.then(|| stream.groups[group].confirm(offset, (at, moment), false));
                    }
                }
            }
            Command::Ack { stream, group, offset } if reply.is(":1") => {
                self.streams[stream].groups[group].confirm(offset, (at, moment), true);
            }
            Command::AutoClaim { stream, group, just_ids } if !reply.is("-") => {
                let (stream, claimed) = (&mut self.streams[stream], &reply.items()[1]);
                let ids = || claimed.items().iter().filter_map(Reply::offset).collect();
                for offset in if just_ids { ids() } else { stream.read(claimed, at, moment)? } {
                    stream.groups[group].deliver(offset, at)?;
                }
            }
            Command::Rewind { stream, group } => {
                let group = &mut self.streams[stream].groups[group];
                (group.moves, group.moved) = (group.moves - 1, moment);
                if reply.is("+OK") {
                    group.doubtful.retain(|_, ended| *ended > at);
                }
            }
            Command::Read { from, count, .. } => {
                for (stream, entries) in by_stream() {
                    let offsets = self.streams[stream].read(entries, at, moment)?;
                    if offsets.len() as u64 > count || !offsets.is_sorted() || offsets[0] < from {
                        return broken("P2", format!("{command:?} gets {offsets:?}"));
                    }
                }
            }
            Command::Range { stream, is_reverse } => {
                let stream = &mut self.streams[stream];
                let mut offsets = stream.read(reply, at, moment)?;
                is_reverse.then(|| offsets.reverse());
                let mut certain = stream.entries.range(stream.start_max()..).filter(|(_, (_, since))| *since < at);
                if let Some((lost, _)) = certain.find(|(offset, _)| offsets.binary_search(offset).is_err()) {
                    return broken("P1", format!("offset {lost} is not in {offsets:?}"));
                }
            }
            _ => {}
        }
        Ok(())
    }

    pub(super) fn forget_deliveries(&mut self, stream: usize, group: usize) {
        self.streams[stream].groups[group].delivered.clear();
    }

    /// The group was read to its end, after a restart.
    pub(super) fn has_delivered_the_rest(&self, stream: usize, group: usize) -> Check {
        let (stream, number) = (&self.streams[stream], group);
        let group = &stream.groups[number];
        let is_left = |offset: &u64| !group.delivered.contains(offset) && !group.doubtful.contains_key(offset);
        match stream.entries.range(stream.start_max()..).map(|(offset, _)| *offset).find(is_left) {
            Some(offset) if group.created.is_some() => {
                broken("P6", format!("group {number} never delivers offset {offset}"))
            }
            _ => Ok(()),
        }
    }
}

impl Oracle for Ledger {
    type Command = Command;
    type Sent = Sent;
    type Reply = Reply;

    fn send(&mut self, client: usize, command: Command) -> (Sent, Vec<u8>) {
        Ledger::send(self, client, command)
    }

    fn take(received: &mut Vec<u8>) -> Option<Reply> {
        resp::take(received)
    }

    fn replied(&mut self, sent: &Sent, reply: &Reply) -> Check {
        Ledger::replied(self, sent, reply)
    }

    fn interrupted(&mut self, sent: &Sent) {
        Ledger::interrupted(self, sent);
    }
}
