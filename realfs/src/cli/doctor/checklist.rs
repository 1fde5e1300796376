//! Checks the broker that runs in a directory against the list of docs/production.md.

use super::super::partitions::Owners;
use super::super::{backup, escape, time};
use crate::server::connect_as_operator;
use plimsoll_client::{Client, Error, Features, Measured, Options};
use plimsoll_core::format::layout;
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Authorities renew a certificate about a month before its end, so by now that has failed.
const CERTIFICATE_LEFT_MIN: Duration = Duration::from_secs(14 * 86_400);
/// A nightly backup passes.
const BACKUP_AGE_MAX: Duration = Duration::from_secs(26 * 3600);
/// Prometheus takes an older series for stale.
const SCRAPE_AGE_MAX: Duration = Duration::from_secs(300);
/// An item names at most so many topics or queues.
const NAMES_MAX: usize = 5;

/// One line of the list.
pub(super) struct Item {
    pub(super) name: &'static str,
    /// What was found. An error also says what to do.
    pub(super) result: Result<String, String>,
}

/// What a directory tells of its broker.
pub(super) enum Checklist {
    /// None runs there.
    NoBroker,
    /// The sentence says why.
    NotChecked(String),
    Checked(Vec<Item>),
}

/// `backups`: the directory that `plimsoll backup` is given.
pub(super) fn check(data: &Path, backups: Option<&Path>) -> Checklist {
    let stream = match connect_as_operator(data) {
        Ok(stream) => stream,
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            return Checklist::NotChecked("its socket is closed to you; run this as the broker's user".into());
        }
        Err(_) => return Checklist::NoBroker,
    };
    let options = Options { start_timeout: Duration::ZERO, features: Features::SingleLogs, ..Options::default() };
    let requested = Client::over(stream, "the broker", options).and_then(|client| ask(client, data, backups));
    requested.unwrap_or_else(|error| Checklist::NotChecked(escape::text(error.to_string())))
}

fn ask(mut client: Client, data: &Path, backups: Option<&Path>) -> Result<Checklist, Error> {
    // A standby answers only this request.
    let metrics = Metrics(client.metrics()?);
    if metrics.number("pair", "primary") == Some(0) {
        return Ok(Checklist::NotChecked("it is the standby of a pair; run this on the primary too".into()));
    }
    let version = client.hello()?.version;
    if metrics.of("setup").next().is_none() {
        return Ok(Checklist::NotChecked(format!("{}, which can't tell its setup", needs_restart(&version))));
    }
    let logs = metrics.of("topic").filter_map(|topic| topic.value("topic"));
    let owners = Owners::ask(&mut client, logs)?;
    let mut results = vec![
        ("disk", disk(&metrics)),
        ("users", users(&metrics)),
        ("TLS", tls(&metrics)),
        ("retention", retention(&metrics, &owners)),
        ("jobs", jobs(&mut client, &metrics, &owners)?),
        ("backups", newest_backup(data, backups)),
        ("alerts", alerts(&metrics)),
        ("upgrades", upgrades(&version)),
    ];
    results.extend(metrics.of("schedules").next().map(|_| ("schedules", schedules(&metrics))));
    results.extend(metrics.of("flows").next().map(|_| ("flows", flows(&metrics))));
    results.extend(metrics.of("pair").next().map(|status| ("pair", pair(status, &metrics))));
    Ok(Checklist::Checked(results.into_iter().map(|(name, result)| Item { name, result }).collect()))
}

struct Metrics(Vec<Measured>);

impl Metrics {
    fn of(&self, scope: &'static str) -> impl Iterator<Item = &Measured> {
        self.0.iter().filter(move |measured| measured.scope == scope)
    }

    fn number(&self, scope: &'static str, name: &str) -> Option<u64> {
        self.of(scope).next()?.number(name)
    }

    fn is_set_up(&self, name: &str) -> bool {
        self.number("setup", name) == Some(1)
    }

    fn time(&self, name: &str) -> Option<SystemTime> {
        let seconds = self.number("setup", name).filter(|seconds| *seconds > 0)?;
        Some(UNIX_EPOCH + Duration::from_secs(seconds))
    }

    /// Beyond its limit the broker leaves whole topics and queues out, so nothing can be said of all.
    fn check_complete(&self) -> Result<(), String> {
        match self.number("list", "left_out") {
            None | Some(0) => Ok(()),
            Some(count) => Err(format!("{count} topics, groups and queues are too many to be checked")),
        }
    }
}

fn disk(metrics: &Metrics) -> Result<String, String> {
    if let Some(copy) = metrics.of("copy").find(|copy| copy.number("complete") == Some(0)) {
        let directory = escape::text(copy.value("directory").unwrap_or_default());
        return Err(format!("the copy {directory} is not complete; see plimsoll status"));
    }
    match metrics.of("copy").next() {
        Some(_) => Ok("every copy is complete".into()),
        None => Ok("there is no copy, so a lost disk takes what is newer than the last backup".into()),
    }
}

fn users(metrics: &Metrics) -> Result<String, String> {
    match metrics.is_set_up("users") {
        true => Ok("clients sign in".into()),
        false => Err("whoever can connect may do everything; set --users".into()),
    }
}

fn tls(metrics: &Metrics) -> Result<String, String> {
    if metrics.is_set_up("insecure") {
        return Err("--insecure allows listeners without TLS or users; set those, and remove it".into());
    }
    let Some(end) = metrics.time("certificate_end_timestamp_seconds") else {
        return Ok("not needed, because only this machine can connect".into());
    };
    let renew = "renew the file of --tls-cert";
    match end.duration_since(SystemTime::now()) {
        Err(_) => Err(format!("the certificate has expired; {renew}")),
        Ok(left) if left < CERTIFICATE_LEFT_MIN => Err(format!("the certificate expires in {}; {renew}", span(left))),
        Ok(left) => Ok(format!("the certificate is valid for {}", span(left))),
    }
}

fn retention(metrics: &Metrics, owners: &Owners) -> Result<String, String> {
    let mut unbounded = BTreeSet::new();
    for topic in metrics.of("topic").filter(|topic| topic.number("keeps_everything") == Some(1)) {
        let log = topic.value("topic").unwrap_or_default();
        // Every broker has this topic, and dead letters wait for a person.
        let is_unused = log == layout::DEFAULT_TOPIC && topic.number("next_offset") == Some(0);
        if !is_unused && !layout::is_of_dead_letters(log) {
            unbounded.insert(owners.topic_of(log).to_owned());
        }
    }
    if !unbounded.is_empty() {
        let advice = "give plimsoll topic alter a --retain-age, or for jobs --retain-consumed yes";
        return Err(format!("nothing is ever removed from {}; {advice}", list(&unbounded)));
    }
    metrics.check_complete().map(|()| "every topic removes old messages".into())
}

fn jobs(client: &mut Client, metrics: &Metrics, owners: &Owners) -> Result<Result<String, String>, Error> {
    let (mut can_hang, mut can_fail_for_ever) = (BTreeSet::new(), BTreeSet::new());
    for queue in metrics.of("queue") {
        let (log, name) = (queue.value("topic").unwrap_or_default(), queue.value("queue").unwrap_or_default());
        if layout::is_of_dead_letters(log) {
            continue;
        }
        let settings = match client.configure(log, name, &[]) {
            Ok(settings) => settings,
            // It was deleted meanwhile.
            Err(Error::Broker(_)) => continue,
            Err(error) => return Err(error),
        };
        let is_on = |requested: &str| {
            settings.iter().any(|(name, value)| name == requested && value.parse().is_ok_and(|number: u64| number > 0))
        };
        let shown = format!("{name} of {}", owners.topic_of(log));
        if !is_on("timeout-ms") {
            can_hang.insert(shown.clone());
        }
        if !is_on("max-deliveries") {
            can_fail_for_ever.insert(shown);
        }
    }
    let mut problems = Vec::new();
    if !can_hang.is_empty() {
        problems.push(format!("a job can hang for ever in {}", list(&can_hang)));
    }
    if !can_fail_for_ever.is_empty() {
        problems.push(format!("a job can be retried for ever in {}", list(&can_fail_for_ever)));
    }
    Ok(match problems.is_empty() {
        true => metrics.check_complete().map(|()| "every work queue has a timeout, and limits deliveries".into()),
        false => Err(format!("{}; give plimsoll queue alter a --timeout and --max-deliveries", problems.join("; "))),
    })
}

fn schedules(metrics: &Metrics) -> Result<String, String> {
    let name = |of: &Measured| ["schedule", "topic"].map(|label| of.value(label).unwrap_or_default()).join(" of ");
    let delayed = BTreeSet::from_iter(metrics.of("schedule").map(name));
    if !delayed.is_empty() {
        return Err(format!("runs of {} wait or are skipped; see plimsoll schedule list", list(&delayed)));
    }
    if metrics.number("schedules", "late") > Some(0) || metrics.number("schedules", "damaged") > Some(0) {
        return Err("some can't run; see plimsoll schedule list".into());
    }
    Ok("all run at their times".into())
}

fn flows(metrics: &Metrics) -> Result<String, String> {
    if ["failed", "late", "damaged"].iter().any(|name| metrics.number("flows", name) > Some(0)) {
        return Err("some can't go on; see plimsoll flow list".into());
    }
    Ok("none has failed".into())
}

fn newest_backup(data: &Path, backups: Option<&Path>) -> Result<String, String> {
    let dir = backups.ok_or("not checked; name their directory with --backups")?;
    let newest = backup::backups(dir).unwrap_or_default().pop();
    let (_, path) = newest.ok_or_else(|| format!("found none in {}; run plimsoll backup each hour", dir.display()))?;
    let cannot_read = |error: io::Error| format!("cannot read {}: {error}", path.display());
    let (backup, original) = (fs::metadata(&path).map_err(cannot_read)?, fs::metadata(data).map_err(cannot_read)?);
    let age = backup.modified().map_err(cannot_read)?.elapsed().unwrap_or_default();
    let found = format!("{} is {} old", path.display(), span(age));
    if age > BACKUP_AGE_MAX {
        return Err(format!("{found}; run plimsoll backup each hour"));
    }
    if backup.dev() == original.dev() {
        return Err(format!("{found}, but on the file system of the data; choose another disk"));
    }
    Ok(found)
}

fn alerts(metrics: &Metrics) -> Result<String, String> {
    let advice = "let Prometheus scrape it, with the rules of alerts.yml";
    match metrics.time("last_scrape_timestamp_seconds").map(|time| time.elapsed().unwrap_or_default()) {
        None => Err(format!("nobody has read /metrics since the start; {advice}")),
        Some(age) if age > SCRAPE_AGE_MAX => Err(format!("nobody has read /metrics for {}; {advice}", span(age))),
        Some(age) => Ok(format!("/metrics was read {} ago", span(age))),
    }
}

fn upgrades(version: &str) -> Result<String, String> {
    match version == env!("CARGO_PKG_VERSION") {
        true => Ok(format!("the broker runs this program's version, {version}")),
        false => Err(format!("{}; restart it after an upgrade", needs_restart(version))),
    }
}

fn needs_restart(version: &str) -> String {
    format!("this program is {}, but the broker runs {}", env!("CARGO_PKG_VERSION"), escape::text(version))
}

fn pair(status: &Measured, metrics: &Metrics) -> Result<String, String> {
    let text = |of: &Measured, name: &str| escape::text(of.value(name).unwrap_or_default());
    let has = |name: &str| status.number(name) > Some(0);
    if !has("ready") {
        return Err(format!("no standby could take over: {}", text(status, "obstacle")));
    }
    let promise = metrics.of("pair_promise").next();
    match promise.and_then(|promise| promise.value("state")) {
        Some("direct" | "store") => {}
        None => return Err("a takeover can lack DURABLE messages; upgrade the broker".into()),
        Some(_) => return Err(promise.map(|promise| text(promise, "description")).unwrap_or_default()),
    }
    if has("differences") {
        return Err("the machines have different settings; see plimsoll status".into());
    }
    if has("set_aside_messages") || has("partner_set_aside_messages") {
        return Err("messages were set aside; see plimsoll status".into());
    }
    Ok("the standby is ready, and a takeover keeps every DURABLE message".into())
}

fn list(names: &BTreeSet<String>) -> String {
    let shown = Vec::from_iter(names.iter().take(NAMES_MAX).map(escape::text)).join(", ");
    match names.len().saturating_sub(NAMES_MAX) {
        0 => shown,
        more => format!("{shown} and {more} more"),
    }
}

fn span(time: Duration) -> String {
    match time.as_secs() / 86_400 {
        days @ 2.. => format!("{days} days"),
        _ => time::span(time.as_millis() as u64),
    }
}
