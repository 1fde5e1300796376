//! The ids of jobs: in the lists of a work queue, and as `--id`.

use super::super::failure::Failure;
use super::super::job;
use super::super::partitions::Log;
use super::super::positions::MessageName;
use super::super::table::{Column, When};
use super::paging::Entry;
use super::text;
use plimsoll_client::{Client, Error, Position, current_positions};
use serde_json::Value;
use std::ops::Deref;

/// The argument `--id`.
#[derive(clap::Args, Debug)]
pub(super) struct Ids {
    /// The id with which a job was published, instead of its position. You can give several
    #[arg(long = "id", id = "ids", value_name = "ID", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(super) texts: Vec<String>,
}

impl Ids {
    /// The names that these jobs have in a work queue now. It fails if the queue does not know one of them.
    pub(super) fn jobs(&self, client: &mut Client, topic: &str, queue: &str) -> Result<Vec<MessageName>, Failure> {
        let mut jobs = Vec::new();
        for id in &self.texts {
            let positions = current_positions(&job::steps_with_id(client, topic, id)?, queue);
            if positions.is_empty() {
                let what = format!("work queue {queue} of topic {topic} has no job with the id {id:?}");
                return Err(Failure::Refused(format!(
                    "{what}, so nothing was changed; check both with `plimsoll job`"
                )));
            }
            jobs.extend(positions.into_iter().map(MessageName::from));
        }
        Ok(jobs)
    }
}

/// An entry of a list, with the text of its job's id.
pub(super) struct WithId<T> {
    entry: T,
    id: Option<String>,
}

impl<T: Entry> WithId<T> {
    /// For entries of this log.
    pub(super) fn ask(client: &mut Client, log: &Log, entries: Vec<T>) -> Result<Vec<WithId<T>>, Error> {
        let jobs = Vec::from_iter(entries.iter().filter_map(Entry::job));
        let mut ids = client.id_texts(&log.name, &jobs)?;
        Ok(entries
            .into_iter()
            .map(|entry| WithId { id: entry.job().and_then(|job| ids.remove(&job)), entry })
            .collect())
    }

    pub(super) const COLUMN: Column<WithId<T>> = ("id", When::IfAny, |entry| text(entry.id.clone()));
}

impl<T> Deref for WithId<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.entry
    }
}

impl<T: Entry> Entry for WithId<T> {
    fn cursor(&self) -> u64 {
        self.entry.cursor()
    }

    fn job(&self) -> Option<Position> {
        self.entry.job()
    }

    fn object(&self) -> Value {
        let mut object = self.entry.object();
        if let Some(id) = &self.id {
            object["id_text"] = id.as_str().into();
        }
        object
    }
}
