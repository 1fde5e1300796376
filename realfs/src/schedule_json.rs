//! A schedule as JSON, for the command line, the HTTP API and the page.

use crate::json::JsonBytes;
use plimsoll_client::Schedule;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What happens to a run while a work queue has not finished the previous one
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, Serialize, ToSchema, clap::ValueEnum)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Overlap {
    /// It is published
    #[default]
    Allow,
    /// It is left out
    Skip,
}

#[derive(Serialize, ToSchema)]
#[schema(as = Schedule)]
pub(crate) struct ShownSchedule<'a> {
    topic: &'a str,
    name: &'a str,
    cron: &'a str,
    zone: &'a str,
    overlap: Overlap,
    priority: u32,
    /// Missing if you may neither consume nor manage the topic
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    value: Option<JsonBytes<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    key: Option<JsonBytes<'a>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    headers: Vec<(JsonBytes<'a>, JsonBytes<'a>)>,
    paused: bool,
    /// Its next three runs
    next: Vec<NextRun<'a>>,
    /// The time of the latest run that the broker has published by itself, milliseconds since 1970
    last_ms: Option<i64>,
    /// The position of its latest job
    job: Option<String>,
    /// How many runs were left out since that job
    skipped: u64,
    /// Why it does not run as its pattern says
    problem: Option<&'a str>,
    /// In the answer to a change: whether there was anything to do
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    changed: Option<bool>,
}

#[derive(Serialize, ToSchema)]
struct NextRun<'a> {
    /// Milliseconds since 1970
    time_ms: i64,
    /// As the clocks of its zone show it
    local: &'a str,
}

impl<'a> ShownSchedule<'a> {
    pub(crate) fn of(schedule: &'a Schedule) -> ShownSchedule<'a> {
        let (message, shown) = (schedule.message.as_ref(), |bytes: &'a Vec<u8>| JsonBytes::new(bytes.into()));
        let headers = message.iter().flat_map(|message| &message.headers);
        ShownSchedule {
            topic: &schedule.topic,
            name: &schedule.name,
            cron: &schedule.cron,
            zone: &schedule.zone,
            overlap: if schedule.skips_overlap { Overlap::Skip } else { Overlap::Allow },
            priority: schedule.priority,
            value: message.map(|message| shown(&message.value)),
            key: message.and_then(|message| message.key.as_ref()).map(shown),
            headers: headers.map(|(name, value)| (shown(name), shown(value))).collect(),
            paused: schedule.is_paused,
            next: schedule.next.iter().map(|run| NextRun { time_ms: run.time_ms, local: &run.local }).collect(),
            last_ms: schedule.last_ms,
            job: schedule.job.map(|job| job.to_string()),
            skipped: schedule.skipped,
            problem: schedule.problem.as_deref(),
            changed: None,
        }
    }

    /// For the answer to a change.
    pub(crate) fn changed(schedule: &'a Schedule) -> ShownSchedule<'a> {
        ShownSchedule { changed: Some(schedule.was_changed), ..ShownSchedule::of(schedule) }
    }
}
