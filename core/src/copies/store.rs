//! A copy in an object store, from which another machine can take over (P18, P19).
//!
//! A store has the same files as any other copy. No broker serves from it, but all machines can reach it, and it
//! outlives them. Its file `copies.toml` says to which data it belongs: it has the random id (`set`) of the directories
//! whose broker uses it.
//!
//! To take over, a broker copies everything into an empty directory, and then writes a new id into the store. From that
//! moment the old broker is **fenced** (`IoErrorKind::Superseded`):
//!
//! - If it still runs, its next change of the store fails, because the store was claimed by another process. It halts,
//!   and has answered nothing `REPLICATED` that the new broker lacks (crash story: *the broker that was only slow*).
//! - If it starts again, it finds another id and does not serve (crash story: *the machine that came back*).
//!
//! A claim alone changes nothing: if the new broker fails before it has written the id, the old one can start again and
//! go on.
//!
//! A directory that is older than the store is refused too (crash story: *the image that was put back*). `stamps.rs`
//! shows that within a run.

use crate::effect::{Effect, IoError, IoErrorKind};
use crate::format::copies_file::Membership;
use crate::format::stamp::UploadStamp;
use crate::format::{layout, taken};
use crate::io::reading::read_whole;
use crate::io::{Io, IoResult};
use crate::log::history;
use crate::recovery::membership::{self, MembershipError};
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;

/// The most topics that an error message names.
const NAMED_MAX: usize = 5;

/// Reads the store's `copies.toml`. `None`: the store is empty.
pub(crate) async fn look(store: &Io) -> IoResult<Option<Membership>> {
    membership::read_file(store, layout::COPIES).await.map_err(explain)
}

pub(super) fn explain(error: MembershipError) -> IoError {
    let detail = match error {
        MembershipError::Io(error) => return error,
        MembershipError::Damaged(reason) => format!("{} can't be read: {reason}", layout::COPIES),
        MembershipError::Newer(what) => format!("the store {what}; use the version that wrote it"),
    };
    IoError { kind: IoErrorKind::Other, detail }
}

/// Reads a short text file. `None`: the file does not exist.
pub(crate) async fn read_text(io: &Io, path: &str) -> IoResult<Option<String>> {
    Ok(read_whole(io, path).await?.map(|file| String::from_utf8_lossy(&file).into_owned()))
}

/// Reads the stamp of a directory or a store. `None`: the file is missing or damaged.
pub(super) async fn read_stamp(io: &Io) -> IoResult<Option<UploadStamp>> {
    Ok(read_whole(io, layout::STAMP).await?.and_then(|file| UploadStamp::of_file(&file)))
}

/// Whether a store was restored to an earlier state: it lacks an upload that it once had from this directory, which has
/// the same id. Then it may lack a takeover too.
pub(crate) async fn is_put_back(directory: &Io, store: &Io) -> IoResult<bool> {
    let file = read_whole(directory, layout::STAMP).await.unwrap_or_default().unwrap_or_default();
    let Some(kept) = UploadStamp::kept_in(&file).filter(|kept| kept.count > 0) else { return Ok(false) };
    let Some(stored) = read_stamp(store).await? else { return Ok(false) };
    if stored.epoch == kept.epoch {
        return Ok(stored.is_before(kept));
    }
    let epochs = history::read(directory).await.unwrap_or_default().unwrap_or_default().epochs;
    Ok(epochs.iter().skip_while(|epoch| epoch.id != stored.epoch).any(|epoch| epoch.id == kept.epoch))
}

/// Whether a successor has all that was answered as durable from a directory. `taken`: its file in `taken/`.
pub(crate) async fn has_all_answered(directory: &Io, taken: &str) -> IoResult<bool> {
    let Some(stored) = taken::complete_at(taken) else { return Ok(false) };
    let file = read_whole(directory, layout::STAMP).await.unwrap_or_default().unwrap_or_default();
    let (Some(own), Some(kept)) = (UploadStamp::of_file(&file), UploadStamp::kept_in(&file)) else { return Ok(false) };
    // A later start may have served without stamps, or without the store.
    let history = history::read(directory).await?;
    let is_direct = history.is_some_and(|history| UploadStamp::is_direct_in(&file, history.epoch().id));
    Ok(is_direct && stored.epoch == own.epoch && !stored.is_before(kept))
}

/// Claims the store for a directory, if the directory may go on with it. `there`: the store's `copies.toml`, just read.
pub(super) async fn claim(
    directory: &Io,
    store: &Io,
    name: &str,
    own: Membership,
    there: Option<Membership>,
) -> IoResult<()> {
    let superseded = |detail| IoError { kind: IoErrorKind::Superseded, detail };
    check(directory, store, name, own, there).await?.map_err(superseded)?;
    store.call(Effect::Claim).await?;
    // If the directory is an image of a running broker, that broker could write until the claim. So check again.
    if there.is_some() {
        check(directory, store, name, own, look(store).await?).await?.map_err(superseded)?;
    }
    Ok(())
}

/// Whether a directory is an old image of the one that has last written to a store of the same data.
pub(crate) async fn is_old_image(directory: &Io, store: &Io, own: Membership, there: Membership) -> IoResult<bool> {
    if there.run > own.stored {
        return Ok(true);
    }
    let Ok(Some(own_stamp)) = read_stamp(directory).await else { return Ok(false) };
    Ok(read_stamp(store).await?.is_some_and(|stored| own_stamp.is_before(stored)))
}

/// Whether a store with another id was put back to a time before this directory took over from it. Nobody has taken
/// over from this directory, and nobody else has served from that store.
pub(crate) async fn is_from_before_takeover(directory: &Io, store: &Io, own: Membership) -> IoResult<bool> {
    if own.stored == 0 || read_text(store, &layout::taken(&own.set)).await?.is_some() {
        return Ok(false);
    }
    let (Ok(Some(own)), Some(stored)) = (history::read(directory).await, history::read(store).await?) else {
        return Ok(false);
    };
    Ok(own.epochs.iter().any(|epoch| epoch.is(stored.epoch())))
}

/// Checks whether a directory may go on with a store. The inner error is a message for the operator.
pub(super) async fn check(
    directory: &Io,
    store: &Io,
    name: &str,
    own: Membership,
    there: Option<Membership>,
) -> IoResult<Result<(), String>> {
    let Some(there) = there else { return Ok(Ok(())) };
    let is_own = match there.set == own.set {
        true => !is_old_image(directory, store, own, there).await?,
        false => is_from_before_takeover(directory, store, own).await?,
    };
    if is_own {
        return Ok(Ok(()));
    }
    if there.set == own.set {
        return Ok(Err(format!(
            "{name} has newer messages: this directory was put back from an image or a backup; to go on with what is in the store, start with an \
             empty --data and --from {name}"
        )));
    }
    if own.stored == 0 {
        return Ok(Err(format!(
            "{name} has the messages of another broker, or those from before this directory was restored; to go on with them, start with an empty \
             --data and --from {name}; otherwise name another place with --copy"
        )));
    }
    let taken = read_text(store, &layout::taken(&own.set)).await?;
    let only_here = taken.map_or_else(String::new, |taken| only_here(&taken));
    Ok(Err(format!("another broker has taken over from {name}{only_here}")))
}

/// The part of an error message that lists the offsets which the other broker can't have. Kafka's commits are left out:
/// they name offsets of this directory, so nobody imports them.
fn only_here(taken: &str) -> String {
    let mut topics: Vec<String> = taken
        .lines()
        .filter_map(|line| line.split_once(' '))
        .filter(|(_, topic)| !layout::has_brokers_state(topic))
        .map(|(next, topic)| format!("{topic} from offset {next}"))
        .collect();
    let more = topics.len().saturating_sub(NAMED_MAX);
    topics.truncate(NAMED_MAX);
    if more > 0 {
        topics.push(format!("{more} more topics"));
    }
    let topics = topics.join(", ");
    format!(
        "; messages that it lacks, if there are any, are only here: topic {topics}; see them with plimsoll export --data"
    )
}
