//! The roll: closes the full segment and creates the next one.
//!
//! When it begins, every message is forced, and the durable watermark is at the end of the log. Recovery doubts only
//! the frames of the last segment, so the watermark must have left a segment before there is a new one (crash story:
//! *the tail that is no longer last*).
//!
//! The roll has these steps. A crash can happen between any two of them.
//!
//! 1. Cut off the unused space, and force that (crash story: *garbage where zeros were*).
//! 2. Anchor, so that the persisted watermark can't go back into the old segment.
//! 3. Create the new segment, and force the directory before anything is written to the segment (crash story: *the soft
//!    directory force*).

use crate::effect::Effect;
use crate::format::layout;
use crate::io::Io;
use crate::log::anchor::{self, SlotRole};
use crate::log::index::Places;
use crate::log::{Roll, SharedLog, Trouble, clean, retention};
use alloc::rc::Rc;

/// Rolls, and returns the index of the closed segment. On `Full` nothing is damaged, and the roll can be repeated.
pub(crate) async fn roll(io: Io, log: SharedLog) -> Result<Rc<Places>, Trouble> {
    let (file, end, base, dir) = {
        let log = log.borrow();
        debug_assert!(log.own_durable() == log.next());
        (log.active().file, log.active().end, log.next(), log.dir.clone())
    };
    clean::clear(&io, &log).await?;
    io.call(Effect::Truncate { file, length: end }).await.map_err(Trouble::Halt)?;
    io.force(file).await.map_err(Trouble::Halt)?;
    retention::prepare_at_roll(&io, &log).await?;
    log.borrow_mut().record_start();
    anchor::anchor(&io, &log, SlotRole::Running).await?;
    let new = io.create(layout::segment(&dir, base)).await.map_err(Trouble::full_or_halt)?;
    io.force_dir(&layout::log(&dir)).await.map_err(Trouble::Halt)?;
    let mut log = log.borrow_mut();
    log.roll = Roll::No;
    Ok(log.push_segment(new, base))
}
