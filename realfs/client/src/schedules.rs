//! Schedules: jobs that the broker publishes at the times of a cron pattern (P27).

use crate::client::requests;
use crate::error::Error;
use crate::level::Level;
use crate::position::Position;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Fields, Receipt, Word, header_word, parse_receipt, percent, words};

/// What [`Client::set_schedule`](crate::Client::set_schedule) is given: a job, and when to publish it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Recurring<'a> {
    /// A cron pattern, such as `0 3 * * *`. With six fields the first is the second.
    pub cron: &'a str,
    /// The time zone of the pattern, such as `Europe/Berlin`.
    pub zone: &'a str,
    /// Whether a run is left out while a work queue has not finished the previous one.
    pub skips_overlap: bool,
    /// As [`Publication::priority`](crate::Publication::priority).
    pub priority: u32,
    /// The key of the job.
    pub key: Option<&'a [u8]>,
    /// Its headers as (name, value).
    pub headers: &'a [(Vec<u8>, Vec<u8>)],
    /// The job itself.
    pub value: &'a [u8],
}

impl<'a> Recurring<'a> {
    /// A job with this value, at the times of this pattern in UTC.
    pub fn new(cron: &'a str, value: &'a [u8]) -> Recurring<'a> {
        Recurring { cron, zone: "UTC", skips_overlap: false, priority: 0, key: None, headers: &[], value }
    }

    /// The same in another time zone.
    pub fn zone(self, zone: &'a str) -> Recurring<'a> {
        Recurring { zone, ..self }
    }

    /// The same, but a run is left out while the previous one is unfinished.
    pub fn skip_overlap(self) -> Recurring<'a> {
        Recurring { skips_overlap: true, ..self }
    }

    /// The same with a priority.
    pub fn priority(self, priority: u32) -> Recurring<'a> {
        Recurring { priority, ..self }
    }
}

/// A schedule, as the broker has it. Times are milliseconds since 1970.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Schedule {
    /// The topic to which it publishes.
    pub topic: String,
    /// Its name within that topic.
    pub name: String,
    /// As [`Recurring::cron`].
    pub cron: String,
    /// As [`Recurring::zone`].
    pub zone: String,
    /// As [`Recurring::skips_overlap`].
    pub skips_overlap: bool,
    /// As [`Recurring::priority`].
    pub priority: u32,
    /// What it publishes. `None`: the user may neither consume nor manage the topic.
    pub message: Option<ScheduleMessage>,
    /// Whether it is paused.
    pub is_paused: bool,
    /// Its next three runs. None while it is paused.
    pub next: Vec<NextRun>,
    /// The time of the latest run that was published, apart from those of `run_schedule`.
    pub last_ms: Option<i64>,
    /// Its latest job.
    pub job: Option<Position>,
    /// How many runs were left out since that job, because it was unfinished.
    pub skipped: u64,
    /// Why it does not run as its pattern says, for people.
    pub problem: Option<String>,
    /// Whether the request that returned this has changed it.
    pub was_changed: bool,
}

/// The job of a [`Schedule`].
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct ScheduleMessage {
    /// Its key.
    pub key: Option<Vec<u8>>,
    /// Its headers as (name, value). Each run adds `plimsoll-schedule` and `plimsoll-schedule-time`.
    pub headers: Vec<(Vec<u8>, Vec<u8>)>,
    /// Its value.
    pub value: Vec<u8>,
}

/// A time at which a [`Schedule`] will run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct NextRun {
    /// In milliseconds since 1970.
    pub time_ms: i64,
    /// As the clocks of its zone show it, such as `2027-01-06T03:00:00+01:00`.
    pub local: String,
}

requests! {
    /// Creates or replaces a schedule. Setting the same again changes nothing, so a program can call this at each
    /// start, and after a lost reply. A paused schedule stays paused.
    fn set_schedule(topic: &str, name: &str, recurring: &Recurring<'_>) -> Schedule {
        set_schedule(topic, name, recurring)
    }

    /// All schedules of the topics that the user may see, sorted by topic and name.
    fn all_schedules() -> Vec<Schedule> {
        schedules(None)
    }

    /// The schedules of one topic, sorted by name.
    fn schedules(topic: &str) -> Vec<Schedule> {
        schedules(Some(topic))
    }

    /// Up to 100 schedules, of one topic or with `None` of all, that come after this (topic, name). Ask again until the
    /// reply is empty.
    #[doc(hidden)]
    fn schedules_after(topic: Option<&str>, after: Option<(&str, &str)>) -> Vec<Schedule> {
        schedules_after(topic, after)
    }

    /// One schedule, if the topic has it.
    fn schedule(topic: &str, name: &str) -> Option<Schedule> {
        schedule(topic, name)
    }

    /// Stops the runs of a schedule.
    fn pause_schedule(topic: &str, name: &str) -> Schedule {
        change_schedule(topic, &[Word::Name(name), Word::Text("pause")])
    }

    /// Lets it run again, from now on.
    fn resume_schedule(topic: &str, name: &str) -> Schedule {
        change_schedule(topic, &[Word::Name(name), Word::Text("resume")])
    }

    /// Publishes its job now, even if it is paused. Its times stay as they are. If it skips overlaps and its previous
    /// job is unfinished, the error is `GroupBusy`.
    fn run_schedule(topic: &str, name: &str) -> Receipt {
        run_schedule(topic, name)
    }

    /// Deletes a schedule, and returns what it was. Its jobs stay.
    fn delete_schedule(topic: &str, name: &str) -> Schedule {
        change_schedule(topic, &[Word::Name(name), Word::Text("delete")])
    }
}

impl<T: Transport> Session<T> {
    async fn set_schedule(&mut self, topic: &str, name: &str, it: &Recurring<'_>) -> Result<Schedule, Error> {
        let priority = it.priority.to_string();
        let headers: Vec<String> = it.headers.iter().map(|(name, _)| header_word(name)).collect();
        let mut words = vec![
            Word::Name(name),
            Word::Text("set"),
            Word::Bytes("cron", it.cron.as_bytes()),
            Word::Bytes("zone", it.zone.as_bytes()),
            Word::Setting("overlap", if it.skips_overlap { "skip" } else { "allow" }),
            Word::Setting("priority", &priority),
            Word::Bytes("value", it.value),
        ];
        words.extend(it.key.map(|key| Word::Bytes("key", key)));
        words.extend(headers.iter().zip(it.headers).map(|(word, (_, value))| Word::Bytes(word, value)));
        self.change_schedule(topic, &words).await
    }

    async fn change_schedule(&mut self, topic: &str, words: &[Word<'_>]) -> Result<Schedule, Error> {
        let changed = self.list("SCHEDULE", Some(topic), words, "SCHEDULE ", schedule).await?.pop();
        changed.ok_or_else(|| Error::Protocol("expected SCHEDULE, got \"END 0\"".into()))
    }

    async fn run_schedule(&mut self, topic: &str, name: &str) -> Result<Receipt, Error> {
        let receipt = |rest: &[u8]| parse_receipt(rest, Level::Durable);
        self.ask("SCHEDULE", Some(topic), &[Word::Name(name), Word::Text("run")], "OK ", receipt).await
    }

    async fn schedule(&mut self, topic: &str, name: &str) -> Result<Option<Schedule>, Error> {
        let name = Word::Bytes("name", name.as_bytes());
        Ok(self.list("SCHEDULES", Some(topic), &[name], "SCHEDULE ", schedule).await?.pop())
    }

    async fn schedules(&mut self, topic: Option<&str>) -> Result<Vec<Schedule>, Error> {
        let mut all: Vec<Schedule> = Vec::new();
        loop {
            let after = all.last().map(|last| (last.topic.as_str(), last.name.as_str()));
            let page = self.schedules_after(topic, after).await?;
            if page.is_empty() {
                return Ok(all);
            }
            all.extend(page);
        }
    }

    async fn schedules_after(
        &mut self,
        topic: Option<&str>,
        after: Option<(&str, &str)>,
    ) -> Result<Vec<Schedule>, Error> {
        let words = after
            .map(|(topic, name)| [Word::Bytes("afterTopic", topic.as_bytes()), Word::Bytes("after", name.as_bytes())]);
        self.list("SCHEDULES", topic, words.as_ref().map_or(&[], |words| words), "SCHEDULE ", schedule).await
    }
}

fn schedule(rest: &[u8]) -> Option<Schedule> {
    let fields = Fields(rest);
    let (times, locals) = (fields.text("next").unwrap_or_default(), fields.text("nextLocal").unwrap_or_default());
    let mut next = Vec::new();
    for (time_ms, local) in times.split_terminator(',').zip(locals.split(',')) {
        next.push(NextRun { time_ms: time_ms.parse().ok()?, local: local.to_owned() });
    }
    Some(Schedule {
        topic: fields.text("topic")?,
        name: fields.text("name")?,
        cron: fields.text("cron")?,
        zone: fields.text("zone")?,
        skips_overlap: fields.get("overlap")? == b"skip",
        priority: fields.number("priority")?.try_into().ok()?,
        message: if fields.get("value").is_some() { Some(message(rest)?) } else { None },
        is_paused: fields.get("paused")? == b"yes",
        next,
        last_ms: fields.text("last").and_then(|last_ms| last_ms.parse().ok()),
        job: fields.text("job").and_then(|job| job.parse().ok()),
        skipped: fields.number("skipped")?,
        problem: fields.text("problem"),
        was_changed: fields.get("changed") == Some(b"yes"),
    })
}

fn message(rest: &[u8]) -> Option<ScheduleMessage> {
    let (fields, mut headers) = (Fields(rest), Vec::new());
    for header in words(rest).filter_map(|word| word.strip_prefix(b"h.")) {
        let equals = memchr::memchr(b'=', header)?;
        headers.push((percent::decode(&header[..equals])?, percent::decode(&header[equals + 1..])?));
    }
    let key = match fields.get("key") {
        Some(key) => Some(percent::decode(key)?),
        None => None,
    };
    Some(ScheduleMessage { key, headers, value: percent::decode(fields.get("value")?)? })
}
