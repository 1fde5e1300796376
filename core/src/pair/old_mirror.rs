//! A mirror from which the store does not descend: another broker has begun in the store, or one that was restored from
//! a backup. The mirror may be the last copy, so what the store lacks is set aside before the standby follows it (P18).
//!
//! What is on disk if the power fails:
//!
//! 1. Until the folder in `set-aside/` has its name: the whole mirror, and the next survey begins again.
//! 2. After that, until the mirror is renamed: both. They share files, which nothing changes before the next survey.
//! 3. While it is removed under the name `topics`: as after step 2 of a return (`set_aside.rs`). The folder is not made
//!    a second time, because files may be missing by now.

use super::set_aside::{self, SetAsideSource, StoreAtTakeover};
use crate::copies::Succession;
use crate::effect::IoErrorKind;
use crate::format::frame::LogId;
use crate::format::history::History;
use crate::format::layout;
use crate::io::{Io, IoResult};
use crate::log::{files, history};

/// Sets the mirror of a machine without messages aside, unless the complete store with the id `set` descends from it.
pub(super) async fn set_aside_if_foreign(home: &Io, store: &Io, succession: &Succession, set: LogId) -> IoResult<()> {
    let mirror = home.reading_new_topics();
    let own = match history::read(&mirror).await? {
        None => history::read(home).await?,
        own => own,
    };
    let Some(own) = own else { return Ok(()) };
    let Some(stored) = history::read(store).await?.filter(|stored| !descends(stored, &own)) else { return Ok(()) };

    set_aside::reuse_topics(home, succession).await?;
    let folder = layout::set_aside(&own.epoch().id, 0);
    match home.list(&folder).await {
        Ok(_) => home.force_dir(layout::SET_ASIDE).await?,
        Err(error) if error.kind == IoErrorKind::NotFound => {
            let ends = set_aside::ends_in_store(store, &mirror, Some(&stored)).await?;
            set_aside::keep(
                &mirror,
                home,
                &folder,
                SetAsideSource::Mirror,
                &StoreAtTakeover { ends, history: Some(stored), has_all_answered: false },
            )
            .await?;
        }
        Err(error) => return Err(error),
    }
    // Without `copies.toml`, a directory with `topics` would count as one that has served.
    set_aside::give_up_messages(home, set).await?;
    succession.forget_files();
    home.rename(layout::TOPICS_NEW, layout::TOPICS).await?;
    home.force_dir(layout::DATA).await?;
    files::remove_tree(home, layout::TOPICS).await?;
    home.force_dir(layout::DATA).await
}

/// Whether a store with the history `stored` descends from the mirror with the history `mirrored`.
fn descends(stored: &History, mirrored: &History) -> bool {
    let has_common_epoch = stored.epochs.iter().any(|epoch| mirrored.epochs.iter().any(|it| it.is(epoch)));
    // A history can be lost, and it forgets old epochs.
    let has_common_log = stored.logs.keys().any(|id| mirrored.logs.contains_key(id));
    (has_common_epoch || has_common_log) && stored.has_same_restores(mirrored)
}
