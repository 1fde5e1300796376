//! The last hour, for the charts of the page. It is sampled also while no page is open, and kept only in memory.
//!
//! An hour has about 150 samples of 20 bytes or fewer for each topic and work queue, and METRICS lists a limited
//! number of those.

use super::access::Access;
use super::measures::Measures;
use super::measuring_thread::MeasuringThread;
use plimsoll_client::{Client, Error, Measured};
use plimsoll_core::format::layout;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const KEPT: Duration = Duration::from_secs(3600);
/// The pause between samples grows from the first to the second, so that a broker that has just started has charts too.
const PAUSE_MIN: Duration = Duration::from_secs(2);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// The values of a [`Point`]: three rates in messages a second, and the lag of the consumer that is furthest behind.
const NAMES: [&str; 4] = ["published", "delivered", "failed", "lag"];
/// The same for a work queue: its jobs by their states, and how many fail and are done in a second.
const NAMES_OF_QUEUE: [&str; 5] = ["ready", "running", "retrying", "failed", "done"];
type Point = [f32; 4];

/// The topic of each log that is one of several partitions.
type Owners = BTreeMap<String, String>;

/// What a topic has at one moment.
#[derive(Default)]
struct Reading {
    /// The counters behind the rates of a [`Point`].
    counters: [u64; 3],
    lag: u64,
}

#[derive(Default)]
struct Topic {
    last: Reading,
    /// They belong to the newest samples: a topic may be younger than the history.
    points: VecDeque<Point>,
}

#[derive(Default)]
struct Queue {
    /// The counters behind its two rates.
    counters: [u64; 2],
    /// As those of a topic.
    points: VecDeque<[f32; 5]>,
}

/// The broker as a whole.
struct Sample {
    at: Instant,
    sum: Point,
    /// The mean time of a force, if there was one.
    force_seconds: Option<f64>,
}

#[derive(Default)]
struct Samples {
    /// When the last reading was taken, with the number and the time of all forces until then.
    last: Option<(Instant, (f64, f64))>,
    all: VecDeque<Sample>,
    topics: BTreeMap<String, Topic>,
    /// By topic and name.
    queues: BTreeMap<(String, String), Queue>,
}

pub(super) struct History(Arc<Mutex<Samples>>);

impl History {
    /// Samples until the process ends.
    pub(super) fn start(
        access: Access,
        data: PathBuf,
        measuring: MeasuringThread,
        measures: Arc<Measures>,
    ) -> io::Result<History> {
        let samples = Arc::new(Mutex::new(Samples::default()));
        let history = History(samples.clone());
        let begun = Instant::now();
        std::thread::Builder::new().name("history".into()).spawn(move || {
            loop {
                std::thread::sleep((begun.elapsed() / 10).clamp(PAUSE_MIN, PAUSE_MAX));
                let (access, data, samples, measures) =
                    (access.clone(), data.clone(), samples.clone(), measures.clone());
                measuring.run(move || {
                    measures.forget();
                    // A broker that starts or stops has no numbers. The next sample covers that time too.
                    if let Ok((all, owners)) = access.open_own(&data).and_then(measure) {
                        samples.lock().unwrap_or_else(PoisonError::into_inner).add(Instant::now(), &all, &owners);
                    }
                });
            }
        })?;
        Ok(history)
    }

    /// The history of the broker, and of those of these topics that it knows. `queue`: a topic and a name.
    pub(super) fn write(&self, topics: &[String], queue: Option<&(String, String)>) -> Value {
        let samples = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut written = samples.write(Instant::now(), topics);
        if let Some(queue) = queue.and_then(|name| samples.queues.get(name)) {
            written["queue"] = series(NAMES_OF_QUEUE, queue.points.iter()).into();
        }
        written
    }
}

fn measure(mut client: Client) -> Result<(Vec<Measured>, Owners), Error> {
    let all = client.metrics()?;
    let owners = client.topics()?.into_iter().filter_map(|log| Some((log.name, log.topic?))).collect();
    Ok((all, owners))
}

impl Samples {
    fn add(&mut self, now: Instant, all: &[Measured], owners: &Owners) {
        let (forces, mut before) = (forces(all), std::mem::take(&mut self.topics));
        let last = self.last.replace((now, forces));
        let mut sum = Point::default();
        for (name, reading) in readings(all, owners) {
            let (name, mut topic) = before.remove_entry(name).unwrap_or_else(|| (name.into(), Topic::default()));
            if let Some((at, _)) = last {
                let seconds = (now - at).as_secs_f32();
                // A counter that has shrunk belongs to a topic or a queue that was deleted.
                let rate = |n: usize| reading.counters[n].saturating_sub(topic.last.counters[n]) as f32 / seconds;
                let point = [rate(0), rate(1), rate(2), reading.lag as f32];
                topic.points.push_back(point);
                let is_internal = layout::is_of_dead_letters(&name) || name == layout::KAFKA_COMMITS;
                if !is_internal && !owners.contains_key(&name) {
                    sum.iter_mut().zip(point).for_each(|(sum, value)| *sum += value);
                }
            }
            topic.last = reading;
            self.topics.insert(name, topic);
        }
        if let Some((_, (count, seconds))) = last {
            let force_seconds = (forces.0 > count).then(|| (forces.1 - seconds) / (forces.0 - count));
            self.all.push_back(Sample { at: now, sum, force_seconds });
        }
        self.all.retain(|sample| now - sample.at <= KEPT);
        self.add_queues(last.map(|(at, _)| now - at), all, owners);
        for Topic { points, .. } in self.topics.values_mut() {
            points.drain(..points.len().saturating_sub(self.all.len()));
        }
        for Queue { points, .. } in self.queues.values_mut() {
            points.drain(..points.len().saturating_sub(self.all.len()));
        }
    }

    /// `elapsed`: since the last reading, if there was one.
    fn add_queues(&mut self, elapsed: Option<Duration>, all: &[Measured], owners: &Owners) {
        let mut before = std::mem::take(&mut self.queues);
        for (name, [ready, running, retrying, counters @ ..]) in readings_of_queues(all, owners) {
            let mut queue = before.remove(&name).unwrap_or(Queue { counters, ..Queue::default() });
            if let Some(elapsed) = elapsed {
                let rate = |n: usize| counters[n].saturating_sub(queue.counters[n]) as f32 / elapsed.as_secs_f32();
                queue.points.push_back([ready as f32, running as f32, retrying as f32, rate(0), rate(1)]);
            }
            self.queues.insert(name, Queue { counters, ..queue });
        }
    }

    /// Times are seconds before now, so the clock of the browser does not matter.
    fn write(&self, now: Instant, topics: &[String]) -> Value {
        let ago: Vec<f64> = self.all.iter().map(|sample| (now - sample.at).as_millis() as f64 / 1000.0).collect();
        let mut all = series(NAMES, self.all.iter().map(|sample| &sample.sum));
        all.insert("force_seconds".into(), self.all.iter().map(|sample| sample.force_seconds).collect());
        let of_topic = |name: &String| Some((name.clone(), series(NAMES, self.topics.get(name)?.points.iter()).into()));
        json!({ "seconds_ago": ago, "all": all, "topics": topics.iter().filter_map(of_topic).collect::<Map<_, _>>() })
    }
}

fn series<'a, const N: usize>(
    names: [&str; N],
    points: impl Iterator<Item = &'a [f32; N]> + Clone,
) -> Map<String, Value> {
    let values = |n: usize| points.clone().map(|point| (f64::from(point[n]) * 1000.0).round() / 1000.0).collect();
    names.iter().enumerate().map(|(n, name)| (name.to_string(), values(n))).collect()
}

/// For each work queue the sums of its partitions, as the page's tabs count them, its dead letters and its done jobs.
fn readings_of_queues(all: &[Measured], owners: &Owners) -> BTreeMap<(String, String), [u64; 5]> {
    let mut readings = BTreeMap::<_, [u64; 5]>::new();
    for of in all {
        let (Some(log), Some(queue)) = (of.value("topic"), of.value("queue")) else { continue };
        let topic = owners.get(log).map_or(log, String::as_str);
        let (sums, get) =
            (readings.entry((topic.into(), queue.into())).or_default(), |name| of.number(name).unwrap_or(0));
        sums[0] += get("ready_messages") + get("held_back_messages");
        sums[1] += get("reserved_messages") + get("dying_messages");
        sums[2] += get("delayed_messages") + get("damaged_messages");
        sums[3] += get("dead_letters_total");
        sums[4] += get("done_messages_total");
    }
    readings
}

/// A reading for each log, and for each topic of several partitions.
fn readings<'a>(all: &'a [Measured], owners: &'a Owners) -> BTreeMap<&'a str, Reading> {
    let mut readings = BTreeMap::<_, Reading>::new();
    let mut consumer_lags = BTreeMap::<_, u64>::new();
    for of in all {
        let Some(log) = of.value("topic") else { continue };
        let owner = owners.get(log).map(String::as_str).filter(|topic| *topic != log);
        for topic in owner.into_iter().chain([log]) {
            let (reading, get) = (readings.entry(topic).or_default(), |name| of.number(name).unwrap_or(0));
            reading.counters[0] += get("published_messages_total");
            reading.counters[1] += get("delivered_messages_total");
            reading.counters[2] += get("dead_letters_total");
            let lag = consumer_lags.entry((topic, of.value("group"), of.value("queue"))).or_default();
            *lag += get("lag_messages") + get("ready_messages") + get("blocked_messages");
            reading.lag = reading.lag.max(*lag);
        }
    }
    readings
}

/// The number of all forces, and their time in seconds.
fn forces(all: &[Measured]) -> (f64, f64) {
    let histogram = all.iter().find_map(|of| of.value("force_seconds")).unwrap_or_default();
    let part = |name| histogram.split(',').find_map(|part| part.strip_prefix(name)?.parse().ok()).unwrap_or(0.0);
    (part("inf:"), part("sum:"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn measured(scope: &str, topic: &str, name: &str, number: u64) -> Measured {
        let mut measured = Measured::new(scope, [("topic", topic), (name, &number.to_string())]);
        if scope != "topic" {
            measured.push(scope, "billing");
        }
        measured
    }

    #[test]
    fn an_hour_is_kept_and_a_deleted_topic_is_forgotten() {
        let (mut samples, begun) = (Samples::default(), Instant::now());
        for n in 0..=300 {
            let all = [
                measured("topic", "orders", "published_messages_total", 60 * u64::from(n)),
                measured("group", "orders", "lag_messages", 7),
                measured("queue", "orders", "ready_messages", 5),
                measured("topic", if n < 299 { "old" } else { "new" }, "published_messages_total", 30),
            ];
            samples.add(begun + PAUSE_MAX * n, &all, &Owners::new());
        }
        let written = samples.write(begun + PAUSE_MAX * 300, &["orders".into(), "old".into(), "new".into()]);
        assert_eq!(written["seconds_ago"][0], 3600.0);
        assert_eq!(written["topics"]["orders"]["published"], json!(vec![2.0; 121]));
        assert_eq!(written["all"]["lag"], json!(vec![7.0; 121]));
        assert_eq!(written["topics"]["new"]["published"], json!([1.0, 0.0]));
        assert!(written["topics"]["old"].is_null());
        assert_eq!(samples.queues[&("orders".into(), "billing".into())].points, [[5.0, 0.0, 0.0, 0.0, 0.0]; 121]);
    }
}
