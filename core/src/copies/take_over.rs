//! Takes over from another broker, which has a copy in an object store. `store.rs` says what that broker does then.

use super::direct::replay;
use super::mirror::{ConfirmedState, Succession};
use super::store::{read_stamp, read_text};
use super::transfer::{ResyncError, bring, copy_failed, finish_exchange, force_names, keep_only, list, make_dirs};
use crate::config::Config;
use crate::effect::{CopyId, Effect, FieldValue, IoError, IoErrorKind, Report};
use crate::format::alive::PairHeartbeat;
use crate::format::copies_file::Membership;
use crate::format::frame::LogId;
use crate::format::{layout, old_primary, taken, topic_file};
use crate::io::{Io, IoResult, StorageError, side_by_side};
use crate::log::ballast;
use crate::log::files::{self, replace_in_store};
use crate::recovery::data_format::write_format;
use crate::recovery::inspect::{Conclusion, DirectoryInspection, LogInspection, inspect};
use crate::recovery::membership::{self, MembershipError};
use alloc::boxed::Box;
use alloc::format;
use alloc::string::String;
use alloc::vec::Vec;
use bytes::Bytes;
use core::future::poll_fn;
use core::mem;
use core::pin::pin;
use core::task::{Poll, ready};

/// The ends of many small logs share one block of the store's database, so few files would wait for the same request.
const COPIED_AT_ONCE: usize = 96;
const HEARTBEAT_NS: u64 = 4_000_000_000;

/// Copies everything from the store into the empty `--data` directory, and makes that directory the store's owner.
///
/// What is on disk if this is interrupted: until the new id is in the store, the old broker can go on, and this
/// directory counts as empty. Afterwards the store belongs to a directory that counts as empty, and the next attempt
/// takes over from it.
///
/// `pair`: what the standby of a pair knows.
pub(super) async fn take_over(
    io: &Io,
    id: CopyId,
    before: Membership,
    set: LogId,
    pair: Option<&Succession>,
) -> Result<(), ResyncError> {
    let (store, to) = (io.on_copy(id), io.on_copy(CopyId(0)));
    let unfinished = Membership { set, ..Membership::default() };
    if let Some(pair) = pair {
        check_not_put_back(&store, before, pair).await.map_err(ResyncError::Source)?;
        to.remove(layout::ROOM_PROBE).await.map_err(ResyncError::Destination)?;
    }
    let relay_end = pair.and_then(|pair| pair.known().relay_end);
    accept_loss(replay::objection(&store, &to, relay_end).await?, pair)?;
    // A stamp left by an image would mark the directory as old. The next step makes the removal durable.
    to.remove(layout::STAMP).await.map_err(ResyncError::Destination)?;
    membership::write(&to, unfinished).await.map_err(copy_failed)?;
    to.force_dir(layout::DATA_PARENT).await.map_err(ResyncError::Destination)?;
    files::remove_tree(&to, layout::TOPICS).await.map_err(ResyncError::Destination)?;

    // Crash story: two standbys took over at the same time. One read the last heartbeat before the other had written
    // its own, and then forced its own disk for seconds. Its claim fenced the other one, which was serving by then. So
    // the heartbeat is read at the last moment.
    if let Some(pair) = pair
        && is_used_again(&store, before, pair).await.map_err(ResyncError::Source)?
    {
        let detail = "a broker uses it again, so the standby does not take over".into();
        return Err(ResyncError::Source(IoError { kind: IoErrorKind::Other, detail }));
    }
    store.call(Effect::Claim).await.map_err(ResyncError::Source)?;
    let taken = take_claimed(io, id, before, unfinished, pair).await;
    if let (Err(_), Some(pair)) = (&taken, pair) {
        // If this heartbeat fails too, the old primary learns of the failed takeover on the link, or goes on when the
        // store has been silent.
        let _ = show_life(store, Some(pair.abandoned())).await;
    }
    taken
}

/// Fails with the objection to a takeover without the whole relay log, unless the operator has ordered the takeover.
fn accept_loss(objection: Option<IoError>, pair: Option<&Succession>) -> Result<(), ResyncError> {
    pair.into_iter().for_each(|pair| pair.known().lacks_relay_log = objection.is_some());
    match objection {
        Some(error) if !pair.is_some_and(|pair| pair.known().is_ordered) => Err(ResyncError::Source(error)),
        _ => Ok(()),
    }
}

/// Brings the store up to date from the relay log, if it names one. Returns whether that has lost nothing.
async fn replay_relay_log(
    store: &Io,
    to: &Io,
    unfinished: Membership,
    pair: Option<&Succession>,
) -> Result<bool, ResyncError> {
    if !store.has_seen_relay_log() {
        return Ok(true);
    }
    finish_exchange(store).await.map_err(ResyncError::Source)?;
    let (features, relay_end) = (to.features(), pair.and_then(|pair| pair.known().relay_end));
    let objection = replay::replay(store, to, relay_end).await?;
    let is_intact = objection.is_none();
    if let Some(error) = objection.as_ref().filter(|_| pair.is_some_and(|pair| pair.known().is_ordered)) {
        let message = format!("the takeover goes on as ordered, and may lack the last answered messages: {error}");
        to.report(Report { name: "WARN", fields: Vec::from([("message", FieldValue::Text(message))]) });
    }
    accept_loss(objection, pair)?;
    if to.features() != features {
        membership::write(to, unfinished).await.map_err(copy_failed)?;
    }
    Ok(is_intact)
}

/// The line with which the old primary needs to set nothing aside. `None`: it was in no pair, or an earlier
/// attempt has lost something.
async fn complete_line(store: &Io, old_set: LogId, pair: Option<&Succession>) -> IoResult<Option<String>> {
    if !store.has_seen_relay_log() && pair.is_none() {
        return Ok(None);
    }
    let earlier = read_text(store, &layout::taken(&old_set)).await?;
    if earlier.is_some_and(|text| taken::complete_at(&text).is_none()) {
        return Ok(None);
    }
    Ok(read_stamp(store).await?.map(taken::render_complete))
}

/// The steps of a takeover that follow the claim on the store.
async fn take_claimed(
    io: &Io,
    id: CopyId,
    before: Membership,
    unfinished: Membership,
    pair: Option<&Succession>,
) -> Result<(), ResyncError> {
    let (store, to, set) = (io.on_copy(id), io.on_copy(CopyId(0)), unfinished.set);
    // From now on a restore of the store ends the claim.
    if let Some(pair) = pair {
        check_not_put_back(&store, before, pair).await.map_err(ResyncError::Source)?;
    }
    // This heartbeat shows other standbys that a takeover has begun.
    let alive = pair.map(Succession::taking_over);
    show_life(store.clone(), alive.clone()).await.map_err(ResyncError::Source)?;
    let had_relay_log = store.has_seen_relay_log();
    let has_intact_log = with_heartbeats(&store, &alive, replay_relay_log(&store, &to, unfinished, pair)).await?;
    with_heartbeats(&store, &alive, bring_topics(io, id, unfinished, pair)).await?;
    if store.has_seen_relay_log() != had_relay_log {
        let detail = "a relay log was begun just before the claim; try again".into();
        return Err(ResyncError::Source(IoError { kind: IoErrorKind::Other, detail }));
    }

    write_format(&to, topic_file::render_format_with_history()).await.map_err(copy_failed)?;
    let CheckedLogs { mut ends, are_intact } = with_heartbeats(&store, &alive, check_logs(&store, &to, pair)).await?;
    if has_intact_log && are_intact {
        ends.extend(complete_line(&store, before.set, pair).await.map_err(ResyncError::Source)?);
    }
    if let Some(pair) = pair {
        prepare_start(&to, before.set, pair).await.map_err(ResyncError::Destination)?;
    }

    let run = before.run.max(before.tried) + 1;
    store.make_dir(layout::TAKEN).await.map_err(ResyncError::Source)?;
    replace_in_store(&store, &layout::taken(&before.set), Bytes::from(ends)).await.map_err(ResyncError::Source)?;
    // The record goes only now, so that another attempt finds in `taken/` whether this one has lost something.
    if had_relay_log {
        store.remove(layout::RELAY_RECORD).await.map_err(ResyncError::Source)?;
    }
    let owned = Membership { set, run, tried: run, ..before };
    replace_in_store(&store, layout::COPIES, Bytes::from(owned.render_with(io.features())))
        .await
        .map_err(ResyncError::Source)?;
    if had_relay_log || pair.is_some_and(|pair| pair.known().relay_end.is_some()) {
        files::remove_tree(&to, layout::RELAY).await.map_err(ResyncError::Destination)?;
    }

    let complete =
        Membership { run, tried: run, first: true, alone: true, stored: run, directories: 1, needed: 1, ..unfinished };
    membership::write(&to, complete).await.map_err(copy_failed)
}

/// Fails if the store lacks data that a primary has stored there, as after a restore. That primary still has the data.
async fn check_not_put_back(store: &Io, before: Membership, pair: &Succession) -> IoResult<()> {
    let (confirmed, is_ordered) = {
        let known = pair.known();
        (known.confirmed, known.is_ordered)
    };
    let Some(ConfirmedState { set, run, stamp }) = confirmed.filter(|_| !is_ordered) else { return Ok(()) };
    let is_put_back = match before.set == set {
        true => before.run < run || read_stamp(store).await?.is_some_and(|stored| stored.is_before(stamp)),
        false => read_text(store, &layout::taken(&set)).await?.is_none(),
    };
    let detail = "it lacks what the primary has stored there, as after a restore of the store; start the primary, or \
                  send the signal USR1 to go on without that";
    if is_put_back { Err(IoError { kind: IoErrorKind::Other, detail: detail.into() }) } else { Ok(()) }
}

async fn is_used_again(store: &Io, before: Membership, pair: &Succession) -> IoResult<bool> {
    let from = pair.known().from;
    let last_write = pair.known().last_write.clone();
    Ok(from != Some(before.set) || (last_write.is_some() && last_write != store.last_write().await?))
}

/// Makes `topics.new` in `--data` equal to the store's topics, renames it to `topics`, and forces it.
async fn bring_topics(
    io: &Io,
    id: CopyId,
    unfinished: Membership,
    pair: Option<&Succession>,
) -> Result<(), ResyncError> {
    let (store, to) = (io.on_copy(id), io.on_copy(CopyId(0)));
    finish_exchange(&store).await.map_err(ResyncError::Source)?;
    let (dirs, mut paths) = list(&store, layout::TOPICS).await.map_err(ResyncError::Source)?;
    paths.sort_unstable();
    keep_only(&to, &dirs, &paths).await.map_err(ResyncError::Destination)?;
    make_dirs(&to, &dirs).await.map_err(ResyncError::Destination)?;
    pair.into_iter().for_each(|pair| pair.known().is_same_as_store = true);
    let one = |io: Io, path: String| async move {
        let (store, to) = (io.on_copy(id), io.on_copy(CopyId(0)));
        match pair {
            Some(pair) => pair.bring(&store, &to, &path).await,
            None => bring(&store, &to, &path).await,
        }
    };
    side_by_side(io, COPIED_AT_ONCE, paths, one).await?;
    adopt_late_features(&store, &to, unfinished).await?;
    // A force of a directory that has failed can't be repeated (P10). The next attempt removes what has this name.
    to.rename(layout::TOPICS_NEW, layout::TOPICS).await.map_err(ResyncError::Destination)?;
    force_names(&to, layout::TOPICS).await.map_err(ResyncError::Destination)
}

/// Adopts format features that the old broker enabled between this process's first read of the store and its claim.
async fn adopt_late_features(store: &Io, to: &Io, unfinished: Membership) -> Result<(), ResyncError> {
    let listed = to.features();
    match membership::read_file(store, layout::COPIES).await {
        Ok(_) if to.features() == listed => Ok(()),
        Ok(_) => membership::write(to, unfinished).await.map_err(copy_failed),
        Err(MembershipError::Io(error)) => Err(ResyncError::Source(error)),
        Err(MembershipError::Damaged(reason) | MembershipError::Newer(reason)) => {
            let detail = format!("{} has changed during the takeover: {reason}", layout::COPIES);
            Err(ResyncError::Source(IoError { kind: IoErrorKind::Other, detail }))
        }
    }
}

/// Writes heartbeats while the work makes progress. Otherwise two standbys would interrupt each other's long takeovers
/// for ever.
async fn with_heartbeats<T>(
    store: &Io,
    alive: &Option<PairHeartbeat>,
    work: impl Future<Output = Result<T, ResyncError>>,
) -> Result<T, ResyncError> {
    let mut work = pin!(work);
    let (mut result, mut heartbeat, mut last_ns) = (None, None, store.now().monotonic_ns);
    poll_fn(|context| {
        if result.is_none()
            && let Poll::Ready(ended) = work.as_mut().poll(context)
        {
            result = Some(ended);
        }
        if heartbeat.is_none() && store.now().monotonic_ns - last_ns >= HEARTBEAT_NS {
            heartbeat = Some(Box::pin(show_life(store.clone(), alive.clone())));
        }
        if let Some(writing) = &mut heartbeat {
            // After a failure the claim is lost, so the next change of the store fails too.
            let _ = ready!(writing.as_mut().poll(context));
            (heartbeat, last_ns) = (None, store.now().monotonic_ns);
        }
        result.take().map_or(Poll::Pending, Poll::Ready)
    })
    .await
}

struct CheckedLogs {
    /// The lines for `taken/`.
    ends: String,
    /// No damage was found.
    are_intact: bool,
}

/// Returns where each topic ends. In a pair, first heals damage of the mirror from the store, and fails if the start
/// would be refused, so that the old primary keeps its role. Outside a pair, damage is left to the start: then the
/// operator has a directory that can be repaired.
async fn check_logs(store: &Io, to: &Io, pair: Option<&Succession>) -> Result<CheckedLogs, ResyncError> {
    let mut found = inspect_ends(to).await?;
    let Some(pair) = pair else { return Ok(CheckedLogs { ends: ends(&found, &[]), are_intact: false }) };
    let salvaged = mem::take(&mut pair.known().salvaged);
    let logs = found.topics.iter().flat_map(LogInspection::with_queues);
    let in_doubt: Vec<String> = logs.filter(|log| log.conclusion != Conclusion::Ok).map(LogInspection::dir).collect();
    if !in_doubt.is_empty() {
        pair.compare_again(store, to, &in_doubt).await?;
        found = inspect_ends(to).await?;
    }
    let takes_damage = pair.known().is_ordered || pair.known().serves_healthy;
    let mut logs = found.topics.iter().flat_map(LogInspection::with_queues);
    let damaged = logs.find(|log| log.conclusion == Conclusion::Corrupt);
    if let Some(log) = damaged.filter(|_| !takes_damage) {
        let detail =
            format!("{} is damaged there; start the primary, or send the signal USR1 and repair it", log.dir());
        return Err(ResyncError::Source(IoError { kind: IoErrorKind::Other, detail }));
    }
    Ok(CheckedLogs { ends: ends(&found, &salvaged), are_intact: damaged.is_none() && salvaged.is_empty() })
}

/// Fails if this machine would begin with a full disk. Notes how to reach the old primary without the store.
async fn prepare_start(to: &Io, old_set: LogId, pair: &Succession) -> IoResult<()> {
    let (start_bytes, is_ordered, text) = {
        let known = pair.known();
        (known.start_bytes, known.is_ordered, old_primary::render(old_set, &known.predecessor_link))
    };
    replace(to, layout::OLD_PRIMARY, Bytes::from(text)).await?;
    if is_ordered { Ok(()) } else { ballast::probe_free_space(to, start_bytes).await }
}

/// Inspects the ends of all logs. Reads no closed segment, and leaves no file open.
async fn inspect_ends(io: &Io) -> Result<DirectoryInspection, ResyncError> {
    let config = Config { check_before_ready_bytes: 1, ..Config::default() };
    let found = inspect(io, &config).await.map_err(ResyncError::Destination)?;
    found.topics.iter().for_each(|topic| topic.close(io));
    Ok(found)
}

/// Renders the end offset of each topic (`format/taken.rs`). A log counts only up to its first segment in `salvaged`.
/// So the old primary keeps the rest, which it may have intact.
fn ends(found: &DirectoryInspection, salvaged: &[String]) -> String {
    let mut lines = String::new();
    for log in &found.topics {
        let (dir, mut end) = (log.dir(), log.end);
        for path in salvaged {
            let base = path.rsplit('/').next().and_then(layout::parse_segment);
            end = base.filter(|base| *path == layout::segment(&dir, *base)).map_or(end, |base| end.min(base));
        }
        lines += &taken::render(&log.address(), log.toml.log_id, end);
    }
    lines
}

/// Writes a new heartbeat into the store, for standbys. Fails if another broker has taken over. `alive`: what the
/// heartbeat says in a pair.
pub(crate) async fn show_life(store: Io, alive: Option<PairHeartbeat>) -> IoResult<()> {
    // The time is included because another process could use the same number.
    let sign = format!("{} {}\n", store.now().wall_ms, store.unique());
    let Some(alive) = alive else { return replace(&store, layout::ALIVE, Bytes::from(sign)).await };
    replace_in_store(&store, layout::ALIVE, Bytes::from(sign + &alive.render())).await
}

async fn replace(io: &Io, path: &str, bytes: Bytes) -> IoResult<()> {
    files::replace(io, layout::parent(path), path, bytes).await.map_err(StorageError::into_error)
}
