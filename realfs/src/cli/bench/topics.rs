//! The topics of a case, and how often the broker has forced for them.

use super::super::failure::Failure;
use super::broker::Broker;
use super::interrupt::Interrupt;
use super::load::Target;
use crate::single_log;
use plimsoll_client::{Client, Level, Measured, Publication};

/// Topics that exist on a broker.
pub(super) struct Topics {
    names: Vec<String>,
    is_foreign: bool,
}

impl Topics {
    /// Makes sure that the broker has this many topics to publish to. Cases on the same broker share them.
    pub(super) fn prepare(broker: &Broker, count: usize, interrupt: &Interrupt) -> Result<Topics, Failure> {
        let is_foreign = broker.is_foreign();
        if count == 1 {
            return Ok(Topics { names: vec![broker.topic().to_owned()], is_foreign });
        }
        let names: Vec<String> = (0..count).map(|number| format!("bench-{number}")).collect();
        let mut client = broker.client()?;
        let existing = single_log::names(&mut client)?;
        for name in names.iter().filter(|name| !existing.contains(name)) {
            interrupt.check()?;
            client.create(name, &[])?;
            // The first message of a topic prepares its file. With many topics a short round would measure little else.
            client.publish(name, Level::Durable, &Publication::new(b"before the first round"))?;
        }
        if !is_foreign && broker.variant.copies() > 0 {
            // Else the first round would wait for copies that are still creating these topics.
            client.force(Level::Replicated)?;
        }
        Ok(Topics { names, is_foreign })
    }

    /// The topics with their next offsets.
    pub(super) fn targets(&self, client: &mut Client) -> Result<Vec<Target>, Failure> {
        let target = |topic: &String| Ok(Target { topic: topic.clone(), base: client.status(topic)?.next });
        self.names.iter().map(target).collect()
    }

    /// A counter of forces: that of the whole broker, because a sum over topics is wrong if they share a force. Copies are not counted.
    pub(super) fn forces(&self, client: &mut Client) -> Result<u64, Failure> {
        match &self.names[..] {
            // Others may use that broker too, and the user may have rights for this topic only.
            [topic] if self.is_foreign => Ok(client.status(topic)?.forces),
            _ => forces_in(&client.metrics()?).ok_or_else(|| {
                Failure::Bench("the broker has no metric force_seconds; measure it without --topics".into())
            }),
        }
    }
}

/// The buckets of a histogram are cumulative, so the one without a bound counts everything.
fn forces_in(metrics: &[Measured]) -> Option<u64> {
    let broker = metrics.iter().find(|measured| measured.scope == "broker")?;
    let buckets = broker.value("force_seconds")?;
    buckets.split(',').find_map(|bucket| bucket.strip_prefix("inf:"))?.parse().ok()
}
