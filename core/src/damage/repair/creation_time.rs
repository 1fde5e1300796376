//! The creation time of a topic or work queue whose settings file is lost.
//!
//! Dead letters that are older than a topic or queue are not its own. So the new time must not be before any letter,
//! also if the clock was ahead when that was written. A queue still knows its own letters by their producer id.

use super::identify::{RepairError, identify};
use super::originals::PreRepairView;
use super::segments;
use crate::format::frame::LogId;
use crate::format::layout::{self, LogName};
use crate::format::names;
use crate::recovery::redo::{PendingRedo, Redo};

/// The present, or the time of the newest dead letter of the topic or partition with this escaped name, if that is
/// later.
pub(super) async fn after_dead_letters(
    originals: &PreRepairView,
    redo: &Redo,
    topic: &str,
) -> Result<i64, RepairError> {
    let mut time_ms = originals.io.now().wall_ms;
    for origin in [topic, &names::partition(topic, 0)] {
        let name = LogName::topic(&names::folder(&layout::dead_letters(origin)));
        if originals.list(&name.dir()).await?.is_empty() {
            continue;
        }
        // The survey of that log needs its records of the commit log, so none is taken from `redo`.
        let letters = match identify(originals, name, LogId::default(), &mut Redo::default()).await {
            Ok(letters) => letters,
            // Its own survey reports that.
            Err(RepairError::Newer(_)) => continue,
            Err(error) => return Err(error),
        };
        for frame in redo.get(&letters.toml.log_id).into_iter().flat_map(PendingRedo::frames) {
            time_ms = time_ms.max(frame.time_ms().unwrap_or(i64::MIN));
        }
        segments::read(originals, &letters, &mut |frame| time_ms = time_ms.max(frame.time_ms().unwrap_or(i64::MIN)))
            .await?;
    }
    Ok(time_ms)
}
