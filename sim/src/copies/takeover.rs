//! Two machines and one object store (P18, P19).
//!
//! Each machine can fail, be cut off from the store, or be lost with its disks. The other one takes over, also from a broker that still runs. Whoever
//! answers `REPLICATED` must have everything that was answered so before, by any machine: messages, and what consumers have done with them. In half of
//! the worlds consumers get only replicated messages; then it must also have each message that a consumer has got. At the end both machines are lost,
//! and a third one takes over: everything must be there.

use super::transactions::{IN_BOTH, are_whole, as_publish, commit_log_bytes, transaction, transacts};
use super::{Condition, Ended, Finished, Machine, Place, Reach, Stats, Store, TOPICS, messages, read_all, start_on};
use crate::disk::{Options, Profile, Seeded, SimDisk};
use crate::mutant::{Mutant, Mutation};
use crate::promise::broken;
use crate::trace::{Lane, Trace};
use crate::world::Verdict;
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::{ConnectionId, CopyId};
use plimsoll_core::protocol::Level;
use plimsoll_core::settings::Setting;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// How many clients publish. One more consumes.
const PRODUCERS: usize = 3;

/// The machine that takes over when both others are lost. Until then it is a standby.
const THIRD: usize = 2;

/// What a client waits for.
enum Asked {
    /// The offset of its message.
    Publish { topic: &'static str, payload: String },
    /// Messages. It then says that the last one is done, with these words.
    Consume { topic: &'static str, done: &'static str },
    /// Whether the topic `gone` was deleted. Other requests make it and fill it.
    Gone,
    /// The last message is done.
    Done { topic: &'static str, offset: u64 },
}

/// A client that sends one request after the other.
#[derive(Default)]
struct Client {
    connection: Option<ConnectionId>,
    asked: Option<Asked>,
    /// It was told that the topic `gone` is deleted, after so many requests that could make it. The store has that when it has what the client publishes next.
    has_deleted: Option<u64>,
}

struct Site {
    machine: Machine,
    clients: Vec<Client>,
    /// Its broker has answered `REPLICATED` since it was started.
    has_replicated: bool,
    /// When it did so last.
    replicated_ns: u64,
    noted: usize,
    /// An earlier content of its disks, and when it was taken.
    image: Option<(u64, Vec<SimDisk>)>,
}

struct World {
    seeded: Seeded,
    losses: Seeded,
    options: Options,
    config: Config,
    store: Rc<RefCell<Store>>,
    sites: Vec<Site>,
    /// Messages that were answered `REPLICATED`, or delivered to consumers that get only those.
    answered: BTreeMap<Place, String>,
    /// The machine that has last begun to take over.
    successor: Option<usize>,
    /// The messages that another machine has answered or delivered since. To lose one of them breaks P19.
    contested: BTreeSet<Place>,
    /// By topic, the highest committed offset that was answered `REPLICATED`.
    acknowledged: BTreeMap<&'static str, u64>,
    /// The messages of the work queues whose confirmation was answered `REPLICATED`.
    confirmed: BTreeSet<(&'static str, u64)>,
    /// How many requests could make the topic `gone`.
    made: u64,
    /// After so many of them, it was deleted, and the store has that. Nobody may see it until there is another one.
    gone: Option<u64>,
    sent: u64,
    trouble: u64,
    trace: Trace,
    stats: Stats,
}

/// Runs a seed. `mutant`: a bug that is planted in the broker.
pub fn run(seed: u64, mutant: Option<Mutant>, keep_words: bool) -> Finished {
    let mut world = World::draw(seed, mutant, keep_words);
    let verdict = world.live().err().unwrap_or(Verdict::Clean);
    world.note(0, &format!("the end: {}", verdict.words()));
    Finished { verdict, stats: world.stats, trace: world.trace }
}

impl World {
    fn draw(seed: u64, mutant: Option<Mutant>, keep_words: bool) -> World {
        let mut seeded = Seeded::new(seed, 20);
        let mut of = |answers: &[u64]| answers[seeded.below(answers.len() as u64) as usize];
        let profile = Profile::all()[of(&[0, 2, 4]) as usize];
        let mut config = Config {
            segment_bytes: of(&[512, 2048, 64 << 20]),
            index_stride_bytes: of(&[150, 64 << 10]),
            ballast_bytes: 0,
            idle_anchor_ms: of(&[1, 20, 500]),
            copy_timeout_ms: of(&[20, 500]),
            replicated_wait_ms: of(&[0, 50, 10_000]),
            memory_bytes: of(&[0, 0, 1 << 20]),
            request_ms_max: 0,
            idle_ms_max: 0,
            block_bytes: 0,
            ..Config::default()
        };
        config.topic_defaults.set(Setting::Visible, Some(of(&[0, 1])));
        let trouble = of(&[1, 3, 8]);
        config.commit_log_bytes = commit_log_bytes(seed);
        mutant.map_or_else(Mutation::none, Mutation::of).plant(&mut config);
        let options = Options { root_is_new: true, ..Options::new(profile) };
        let store = Store::new(&options);
        let mut world = World {
            losses: Seeded::new(seed, 21),
            options,
            config,
            store,
            sites: Vec::new(),
            answered: BTreeMap::new(),
            successor: None,
            contested: BTreeSet::new(),
            acknowledged: BTreeMap::new(),
            confirmed: BTreeSet::new(),
            made: 0,
            gone: None,
            sent: 0,
            trouble,
            trace: Trace::new(keep_words),
            stats: Stats::default(),
            seeded,
        };
        for number in 0..=THIRD as u64 {
            let mut site = world.new_site(seed, number);
            site.machine.mutant = mutant.and_then(Mutant::of_copies);
            world.sites.push(site);
        }
        world.reach(THIRD).take_over = true;
        world
    }

    fn new_site(&self, seed: u64, number: u64) -> Site {
        let mut machine = Machine::new(self.config.clone(), Needed::Majority, 1, &self.options);
        machine.store = Some(Reach::new(&self.store, Seeded::new(seed, 22 + number)));
        machine.random = number as u8;
        let clients = (0..=PRODUCERS).map(|_| Client::default()).collect();
        Site { machine, clients, has_replicated: false, replicated_ns: 0, noted: 0, image: None }
    }

    fn note(&mut self, site: usize, text: &str) {
        let at_ns = self.sites[site].machine.now().monotonic_ns;
        self.trace.note(at_ns, Lane::World, format_args!("machine {site}: {text}"));
    }

    fn live(&mut self) -> Result<(), Verdict> {
        let steps = 2000 + self.seeded.below(15_000);
        for _ in 0..steps {
            // Much can be purged, deleted or packed before it takes over.
            if self.seeded.chance(1, 4000) {
                self.copy_ahead(THIRD);
            }
            let site = self.seeded.below(THIRD as u64) as usize;
            if !self.sites[site].machine.is_running() {
                // The second machine waits until it is needed.
                if self.seeded.chance(1, if site == 0 { 20 } else { 2000 }) {
                    self.start(site);
                } else if self.reach(site).take_over && self.seeded.chance(1, 10) {
                    self.copy_ahead(site);
                }
                continue;
            }
            match self.seeded.below(1000) {
                at if at < self.trouble => self.go_wrong(site),
                at if at < 200 => {
                    let client = self.seeded.below(PRODUCERS as u64 + 1) as usize;
                    self.turn(site, client)?;
                }
                _ => self.carry_on(site),
            }
            self.look(site);
        }
        self.a_third_machine_has_everything()
    }

    fn carry_on(&mut self, site: usize) {
        let machine = &mut self.sites[site].machine;
        let runnable = machine.runnable();
        if runnable.is_empty() {
            machine.sleep();
        } else {
            machine.execute(runnable[self.seeded.below(runnable.len() as u64) as usize]);
        }
    }

    // ---- the processes ----

    fn start(&mut self, site: usize) {
        self.stats.starts += 1;
        let takes_over = self.reach(site).take_over;
        self.successor = takes_over.then_some(site).or(self.successor);
        self.note(site, if takes_over { "a process starts, to take over" } else { "a process starts" });
        let of = &mut self.sites[site];
        of.clients.iter_mut().for_each(|client| *client = Client::default());
        (of.has_replicated, of.noted) = (false, 0);
        of.machine.reports.clear();
        of.machine.kill(&mut self.losses);
        of.machine.start();
    }

    /// The machine is a standby.
    fn copy_ahead(&mut self, site: usize) {
        // A process that has ended by itself may have left files open.
        self.sites[site].machine.kill(&mut self.losses);
        let copied = self.sites[site].machine.copy_ahead();
        self.sites[site].machine.kill(&mut self.losses);
        self.stats.copied_ahead += copied;
        self.note(site, &format!("a standby has copied {copied} files ahead"));
    }

    fn reach(&mut self, site: usize) -> &mut Reach {
        self.sites[site].machine.store.as_mut().expect("every machine reaches the store")
    }

    /// A person gives the machine an empty disk, and lets it take over.
    fn replace(&mut self, site: usize) {
        self.stats.replaced += 1;
        self.note(site, "it gets an empty disk");
        self.sites[site].machine.replace_disk(CopyId(0));
        self.sites[site].image = None;
        self.reach(site).take_over = true;
    }

    fn go_wrong(&mut self, site: usize) {
        match self.seeded.below(12) {
            0..3 => {
                self.note(site, "the power fails");
                self.sites[site].machine.lose_power(&mut self.losses);
            }
            3..5 => {
                self.note(site, "the process is killed");
                self.sites[site].machine.kill(&mut self.losses);
            }
            5 => {
                self.note(site, "the operator stops the broker");
                self.sites[site].machine.stop();
            }
            6 => {
                self.sites[site].machine.kill(&mut self.losses);
                self.replace(site);
            }
            // The other one is to take over, whether this one runs or not.
            7..9 => {
                let other = 1 - site;
                if !self.sites[other].machine.is_running() {
                    self.replace(other);
                    self.start(other);
                }
            }
            9 => self.put_back_an_image(site),
            _ => {
                let hangs = self.seeded.chance(1, 2);
                let condition = match self.reach(site).condition {
                    Condition::Works if hangs => Condition::Hangs,
                    Condition::Works => Condition::Fails,
                    _ => Condition::Works,
                };
                self.note(site, &format!("the store: {condition:?}"));
                self.reach(site).condition = condition;
            }
        }
    }

    /// Takes an image of the disk, or puts one back, if nothing was answered `REPLICATED` after it, or something more than a minute later.
    fn put_back_an_image(&mut self, site: usize) {
        const OLD_NS: u64 = 60_000_000_000;
        let of = &mut self.sites[site];
        let (now_ns, replicated_ns) = (of.machine.now().monotonic_ns, of.replicated_ns);
        match of.image.take() {
            Some((at_ns, disks)) if replicated_ns < at_ns || at_ns + OLD_NS < replicated_ns => {
                of.machine.kill(&mut self.losses);
                for (directory, disk) in of.machine.directories.iter_mut().zip(disks) {
                    directory.disk = disk;
                }
                of.machine.kill(&mut self.losses);
                self.note(site, "an old image of its disk is put back");
            }
            Some(image) => of.image = Some(image),
            None => {
                of.image = Some((now_ns, of.machine.directories.iter().map(|of| of.disk.clone()).collect()));
            }
        }
    }

    /// Writes down what the broker has told, and does what a person does then.
    fn look(&mut self, site: usize) {
        let of = &mut self.sites[site];
        let new: Vec<String> = of.machine.reports[of.noted..].iter().map(ToString::to_string).collect();
        of.noted = of.machine.reports.len();
        let chosen = of.machine.chosen.take().is_some();
        let ended = if of.machine.is_running() { None } else { of.machine.ended.take() };
        new.iter().for_each(|report| self.note(site, report));
        if chosen {
            self.reach(site).take_over = false;
        }
        match ended {
            Some(Ended::Refused(sentence)) => {
                self.stats.refused += 1;
                self.note(site, &format!("the start was refused: {sentence}"));
                if sentence.contains("nothing in store to take over") {
                    self.reach(site).take_over = false;
                } else if sentence.contains("unknown") {
                    self.reach(site).condition = Condition::Works;
                } else {
                    self.replace(site);
                }
            }
            Some(ended) => self.note(site, &format!("{ended:?}")),
            None => {}
        }
    }

    // ---- the clients ----

    fn turn(&mut self, site: usize, at: usize) -> Result<(), Verdict> {
        let of = &mut self.sites[site];
        if of.machine.first().is_none() {
            return Ok(());
        }
        let client = &mut of.clients[at];
        let connection = *client.connection.get_or_insert_with(|| of.machine.connect());
        let Some(replies) = of.machine.take_replies(connection) else {
            *client = Client::default();
            return Ok(());
        };
        let (request, asked) = match client.asked.take() {
            None if at == PRODUCERS => self.consume(),
            // Only one client does this, so that the others can't make the topic again meanwhile.
            None if at == 0 && self.seeded.chance(1, 4) => {
                let request = match self.seeded.below(8) {
                    0 => "DELETE @gone\n".into(),
                    1..3 => "CREATE @gone\n".into(),
                    // A few of these fill a segment, so that a standby copies it ahead.
                    _ => format!("PUB @gone REPLICATED {}\n", ".".repeat(300)),
                };
                self.made += u64::from(request.starts_with("CREATE"));
                (request, Asked::Gone)
            }
            None => self.publish(site),
            waiting if replies.is_empty() => {
                client.asked = waiting;
                return Ok(());
            }
            Some(Asked::Consume { topic, done }) => match self.was_delivered(site, topic, &replies) {
                Some(offset) => (format!("{done} {offset} REPLICATED\n"), Asked::Done { topic, offset }),
                None => return Ok(()),
            },
            Some(Asked::Gone) => {
                self.trace.bytes(replies.as_bytes());
                self.sites[site].clients[at].has_deleted = (replies == "DELETED gone\n").then_some(self.made);
                return Ok(());
            }
            Some(asked) => {
                let is_publish = matches!(asked, Asked::Publish { .. });
                self.was_answered(site, asked, &replies)?;
                let client = &mut self.sites[site].clients[at];
                let deleted = client.has_deleted.take_if(|_| is_publish);
                if deleted.is_some() && replies.ends_with(" REPLICATED\n") {
                    self.gone = deleted;
                }
                return Ok(());
            }
        };
        let of = &mut self.sites[site];
        of.clients[at].asked = Some(asked);
        of.machine.send(connection, &request);
        Ok(())
    }

    fn publish(&mut self, site: usize) -> (String, Asked) {
        let topic = TOPICS[self.seeded.below(2) as usize];
        self.sent += 1;
        let payload = format!("{site}-{}{}", self.sent, ".".repeat(self.seeded.below(60) as usize));
        let request = match self.seeded.below(20) {
            0 => format!("CREATE @{topic}\n"),
            kind @ (1 | 6..10) if transacts(&self.config) => {
                let request = transaction(topic, if kind == 1 { Level::Durable } else { Level::Replicated }, &payload);
                return (request, Asked::Publish { topic, payload: format!("{IN_BOTH}{payload}") });
            }
            1..6 => format!("PUB @{topic} DURABLE {payload}\n"),
            _ => format!("PUB @{topic} REPLICATED {payload}\n"),
        };
        (request, Asked::Publish { topic, payload })
    }

    fn consume(&mut self) -> (String, Asked) {
        match self.seeded.below(4) {
            0 => ("FETCH @a g 3 0\n".into(), Asked::Consume { topic: "a", done: "ACK @a g" }),
            1 => ("FETCH @b g 3 0\n".into(), Asked::Consume { topic: "b", done: "ACK @b g" }),
            2 => ("RESERVE @a q 2 0 60000\n".into(), Asked::Consume { topic: "a", done: "CONFIRM @a q" }),
            _ => ("RESERVE @b q 2 0 60000\n".into(), Asked::Consume { topic: "b", done: "CONFIRM @b q" }),
        }
    }

    /// A consumer has got messages. Returns the last one.
    fn was_delivered(&mut self, site: usize, topic: &str, replies: &str) -> Option<u64> {
        self.trace.bytes(replies.as_bytes());
        let mut last = None;
        for (offset, payload) in messages(replies) {
            if self.config.topic_defaults.get(Setting::Visible) == Some(1) {
                self.promise(site, (topic.to_owned(), offset), payload);
            }
            last = Some(offset);
        }
        last
    }

    fn was_answered(&mut self, site: usize, asked: Asked, replies: &str) -> Result<(), Verdict> {
        self.trace.bytes(replies.as_bytes());
        let replies = as_publish(replies);
        let Some(reply) = replies.lines().next().and_then(|reply| reply.strip_suffix(" REPLICATED")) else {
            return Ok(());
        };
        let (verb, number) = reply.split_once(' ').expect("a number stands before the level");
        let number: u64 = number.parse().expect("a number");
        self.sites[site].replicated_ns = self.sites[site].machine.now().monotonic_ns;
        if !std::mem::replace(&mut self.sites[site].has_replicated, true) {
            // What it has now, others have answered before.
            let disk = self.sites[site].machine.directories[0].disk.clone();
            self.has_everything(&format!("machine {site} answers REPLICATED"), disk)?;
        }
        match asked {
            Asked::Publish { topic, payload } => {
                self.stats.replicated += 1;
                match self.promise(site, (topic.to_owned(), number), payload.clone()) {
                    Some(before) if before != payload => {
                        let what = format!("{number} of {topic} was answered REPLICATED as {before} and as {payload}");
                        return Ok(broken("P19", what)?);
                    }
                    _ => {}
                }
            }
            Asked::Done { topic, .. } if verb == "ACKED" => {
                let acknowledged = self.acknowledged.entry(topic).or_default();
                *acknowledged = number.max(*acknowledged);
            }
            Asked::Done { topic, offset } => drop(self.confirmed.insert((topic, offset))),
            Asked::Consume { .. } | Asked::Gone => unreachable!("these replies have no level"),
        }
        Ok(())
    }

    /// A machine has promised a message. Returns what was promised at its place before.
    fn promise(&mut self, site: usize, place: Place, payload: String) -> Option<String> {
        if self.successor.is_some_and(|successor| successor != site) {
            self.contested.insert(place.clone());
        }
        self.answered.insert(place, payload)
    }

    // ---- what is checked ----

    fn has_everything(&self, what: &str, disk: SimDisk) -> Result<(), Verdict> {
        let content = match read_all(&self.config, disk.clone()) {
            Ok(content) => content,
            Err(why) => return Ok(broken("P18", format!("{what}, and can't be read: {why}"))?),
        };
        are_whole(&content)?;
        match self.answered.iter().find(|(place, payload)| content.get(*place) != Some(payload)) {
            Some((place @ (topic, offset), payload)) => Ok(broken(
                if self.contested.contains(place) { "P19" } else { "P18" },
                format!("{what}, and lacks {offset} of {topic} ({payload}), which was answered REPLICATED"),
            )?),
            None => self.knows_what_is_done(what, disk),
        }
    }

    /// Nobody gets again what was acknowledged or confirmed at `REPLICATED`.
    fn knows_what_is_done(&self, what: &str, disk: SimDisk) -> Result<(), Verdict> {
        let (mut reader, client) = start_on(&self.config, disk).map_err(Verdict::Stuck)?;
        if self.gone == Some(self.made) && !reader.ask(client, "STATUS @gone\n").starts_with("ERR NO_TOPIC ") {
            return Ok(broken("P18", format!("{what}, and has a topic that was deleted"))?);
        }
        for (topic, acknowledged) in &self.acknowledged {
            let groups = reader.ask(client, &format!("FETCH @{topic} g 1 0\n"));
            if let Some((offset, _)) = messages(&groups).next().filter(|(offset, _)| offset < acknowledged) {
                let what = format!("{what}, and delivers {offset} of {topic}, whose ACK was answered REPLICATED");
                return Ok(broken("P18", what)?);
            }
        }
        for topic in TOPICS {
            let reserved = reader.ask(client, &format!("RESERVE @{topic} q 100000 0 60000\n"));
            if let Some((offset, _)) =
                messages(&reserved).find(|(offset, _)| self.confirmed.contains(&(topic, *offset)))
            {
                let what = format!("{what}, and delivers {offset} of {topic}, whose CONFIRM was answered REPLICATED");
                return Ok(broken("P18", what)?);
            }
        }
        Ok(())
    }

    /// Both machines are lost.
    fn a_third_machine_has_everything(&mut self) -> Result<(), Verdict> {
        for site in 0..THIRD {
            self.sites[site].machine.kill(&mut self.losses);
        }
        if self.answered.is_empty() {
            return Ok(());
        }
        self.start(THIRD);
        let machine = &mut self.sites[THIRD].machine;
        machine.run_until(|machine| machine.first().is_some() || !machine.is_running());
        match machine.chosen.take() {
            Some((_, disk)) => self.has_everything("a third machine has taken over", disk),
            None => Err(Verdict::Stuck(format!("a third machine can't take over: {:?}", machine.ended))),
        }
    }
}
