//! Mutants: a correct broker whose effects the simulator changes, so that it behaves like a broker with a bug. This needs no
//! rebuild.
//!
//! They test the checker. Each mutant drops, reorders, changes or completes early one kind of effect, and the checker must notice
//! it by the promise that it breaks.

use crate::copies::mutant::CopyMutant;
use crate::disk::EffectKind;
use crate::notice::Notice;
use crate::paths;
use plimsoll_core::config::Config;
use plimsoll_core::effect::{Effect, EffectId, FileId, IoError, Outcome, ReplyPart};
use plimsoll_core::format::frame::{self, Decoded, LogId, Salt};
use plimsoll_core::format::layout;
use plimsoll_core::format::watermark::{self, WatermarkSlot};
#[cfg(feature = "planted")]
use plimsoll_core::planted::Planted;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};

/// What happens to an effect besides its execution.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Tampering {
    /// The disk executes it, and the broker is told of its completion.
    None,
    /// Nobody executes it, and the broker is told that it succeeded.
    Lost,
    /// The broker is told that it succeeded before the disk has executed it.
    AnsweredEarly,
}

/// A bug that a broker may have.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Mutant {
    /// A segment is never forced.
    DropForceOfSegment,
    /// The watermark file is never forced.
    DropForceOfWatermark,
    /// A `.tmp` file is renamed without having been forced.
    DropForceOfTmp,
    /// A directory is never forced.
    DropForceDir,
    /// The directory of the segments is never forced, not even after a roll.
    DropForceDirOfLog,
    /// The parent of the data directory is never forced.
    DropForceDirOfParent,
    /// A force of a segment is completed early.
    AnswerForceEarly,
    /// A write to a segment is completed early.
    AnswerWriteEarly,
    /// A force of a directory is completed early.
    AnswerForceDirEarly,
    /// Slots are never written to the watermark file.
    DropSlot,
    /// Messages are written 7 bytes too far into the segment.
    Misplace,
    /// One write of messages in eight is lost.
    DropWrite,
    /// A force is submitted before the write that it has to cover.
    ForceBeforeWrite,
    /// The force goes to the watermark file instead of the segment.
    ForceTheWrongFile,
    /// The new file for a torn tail is never renamed to the segment.
    DropRenameOfTail,
    /// Files are never truncated, so a closed segment keeps its unused space.
    DropCut,
    /// The new file for a group's committed offset is never renamed to the old one.
    DropRenameOfGroup,
    /// One byte of each write of messages is changed.
    FlipByte,
    /// The reply to a publish has an offset that is too large by one.
    WrongOffsetInReply,
    /// One reply in eight is sent twice.
    ReplyTwice,
    /// One reply in eight is not sent.
    DropReply,
    /// A failed force is taken for a successful one.
    SwallowForceFailure,
    /// One publish in eight that is stored is answered with an error.
    RefuseWhatIsStored,
    /// A reply with several messages lacks the second one.
    SkipMessage,
    /// A reply with several messages lacks the first one.
    SkipFirstMessage,
    /// A reply with several messages lacks the last one.
    SkipLastMessage,
    /// A byte of the first message in a reply is changed.
    FlipByteOfDelivery,
    /// Writes to the new file for a torn tail are lost.
    DropWriteOfTail,
    /// A truncation removes one byte too much.
    CutTooShort,
    /// A refused start removes a file first.
    TidyBeforeRefusal,
    /// The segment with a torn tail is removed before its new file is complete.
    RemoveBeforeTheCopy,
    /// Replies that wait for a slow reader count as sent.
    CountAsSent,
    /// The broker sometimes lists the data directory. When depends on something other than the seed.
    OutsideEntropy,
    /// A producer's id is unknown when it is sent again.
    ForgetIds,
    /// Every slot says that the log starts at offset 0.
    ForgetStart,
    /// A roll removes the first segment, though no retention asks for it.
    RemoveAtRoll,
    /// A deleted topic isn't renamed, so it exists after a restart.
    DropRenameOfTopic,
    /// A force of a work queue's journal is completed early.
    AnswerForceOfJournalEarly,
    /// One write to a work queue's journal in four is lost.
    DropWriteOfJournal,
    /// The new file for a torn tail lacks its end and is used all the same.
    CutTheCopy,
    /// The new file for a torn tail has changed messages with checksums that fit.
    ChangeInTheCopy,
    /// The torn tail is truncated before the new file has been renamed.
    CutBeforeTheCopy,
    /// The new file that an interrupted recovery left isn't removed.
    DropRemoveOfCopy,
    /// The ids of producers whose messages are removed are never stored.
    DropRenameOfProducers,
    /// A producer's id is unknown when it is sent again after a restart.
    ForgetIdsAtRestart,
    /// The directory `queues/` is never forced.
    DropForceDirOfQueues,
    /// The new file of a packed segment is renamed to the old one without having been forced.
    DropForceOfPacked,
    /// Writes to the new file of a packed segment are lost.
    DropWriteOfPacked,
    /// The files of logs are never closed.
    DropClose,
    /// A bug that shows only with copies.
    OfCopies(CopyMutant),
    /// A bug in the broker's own source.
    #[cfg(feature = "planted")]
    Planted(Planted),
}

/// Counts the brokers with [`Mutant::OutsideEntropy`] over all runs and threads. So it doesn't follow from the seed.
static OUTSIDE: AtomicU64 = AtomicU64::new(0);

impl Mutant {
    /// The mutants that break a promise on a single disk.
    pub const ALL: [Mutant; 48] = [
        Mutant::DropForceOfSegment,
        Mutant::DropForceOfWatermark,
        Mutant::DropForceOfTmp,
        Mutant::DropForceDir,
        Mutant::DropForceDirOfLog,
        Mutant::DropForceDirOfParent,
        Mutant::AnswerForceEarly,
        Mutant::AnswerWriteEarly,
        Mutant::AnswerForceDirEarly,
        Mutant::DropSlot,
        Mutant::Misplace,
        Mutant::DropWrite,
        Mutant::ForceBeforeWrite,
        Mutant::ForceTheWrongFile,
        Mutant::DropRenameOfTail,
        Mutant::DropCut,
        Mutant::DropRenameOfGroup,
        Mutant::FlipByte,
        Mutant::WrongOffsetInReply,
        Mutant::ReplyTwice,
        Mutant::DropReply,
        Mutant::SwallowForceFailure,
        Mutant::RefuseWhatIsStored,
        Mutant::SkipMessage,
        Mutant::SkipFirstMessage,
        Mutant::SkipLastMessage,
        Mutant::FlipByteOfDelivery,
        Mutant::DropWriteOfTail,
        Mutant::CutTooShort,
        Mutant::TidyBeforeRefusal,
        Mutant::RemoveBeforeTheCopy,
        Mutant::CountAsSent,
        Mutant::OutsideEntropy,
        Mutant::ForgetIds,
        Mutant::ForgetStart,
        Mutant::RemoveAtRoll,
        Mutant::DropRenameOfTopic,
        Mutant::AnswerForceOfJournalEarly,
        Mutant::DropWriteOfJournal,
        Mutant::DropForceDirOfQueues,
        Mutant::DropForceOfPacked,
        Mutant::DropWriteOfPacked,
        Mutant::CutTheCopy,
        Mutant::ChangeInTheCopy,
        Mutant::CutBeforeTheCopy,
        Mutant::DropRemoveOfCopy,
        Mutant::DropRenameOfProducers,
        Mutant::ForgetIdsAtRestart,
    ];

    /// Mutants that break no promise, and why. The hunt tries them too, to see that this is true.
    pub const EQUIVALENTS: [(Mutant, &'static str); 1] =
        [(Mutant::DropClose, "the end of a process closes its files; until then each costs a file descriptor")];

    /// All mutants that break a promise, also those of copies.
    pub fn all() -> impl Iterator<Item = Mutant> {
        Mutant::ALL.into_iter().chain(CopyMutant::ALL.iter().map(|(mutant, _)| Mutant::OfCopies(*mutant)))
    }

    /// The bug, if it shows only with copies.
    pub fn of_copies(self) -> Option<CopyMutant> {
        if let Mutant::OfCopies(mutant) = self { Some(mutant) } else { None }
    }

    /// Its name on the command line.
    pub fn name(self) -> String {
        if let Mutant::OfCopies(mutant) = self {
            return kebab(&format!("{mutant:?}"));
        }
        #[cfg(feature = "planted")]
        if let Mutant::Planted(bug) = self {
            return format!("planted-{}", kebab(&format!("{bug:?}")));
        }
        kebab(&format!("{self:?}"))
    }

    /// The mutant with this name.
    pub fn named(name: &str) -> Option<Mutant> {
        #[cfg(feature = "planted")]
        if let Some(bug) = Planted::ALL.iter().map(|(bug, _)| Mutant::Planted(*bug)).find(|bug| bug.name() == name) {
            return Some(bug);
        }
        let equivalents = Mutant::EQUIVALENTS.into_iter().map(|(mutant, _)| mutant);
        Mutant::all().chain(equivalents).find(|mutant| mutant.name() == name)
    }
}

fn kebab(words: &str) -> String {
    let mut name = String::new();
    for c in words.chars() {
        if c.is_ascii_uppercase() && !name.is_empty() {
            name.push('-');
        }
        name.push(c.to_ascii_lowercase());
    }
    name
}

/// Set in the ids of effects that the mutant adds. The broker doesn't know of them.
const ADDED: u64 = 1 << 62;

/// The state of a mutant in one simulated broker; does nothing where there is no mutant.
#[derive(Debug, Default)]
pub struct Mutation {
    mutant: Option<Mutant>,
    /// How many effects the mutant concerned so far.
    seen: u64,
    /// Effects whose completion the broker is told early.
    answered: BTreeSet<EffectId>,
    /// Message ids that clients sent, and in which process for the first time.
    ids: BTreeMap<Vec<u8>, u32>,
    /// The watermark file of each log directory.
    watermarks: BTreeMap<String, FileId>,
    /// The log id of each log directory, from the slots that were written.
    log_ids: BTreeMap<String, LogId>,
    /// How many processes have started.
    life: u32,
    /// The running process has not printed READY.
    recovering: bool,
    /// The new file for a torn tail, while it is written.
    copy: Option<FileId>,
}

impl Mutation {
    /// The broker without a mutant.
    pub fn none() -> Mutation {
        Mutation::default()
    }

    /// The broker with this mutant.
    pub fn of(mutant: Mutant) -> Mutation {
        let seen = if mutant == Mutant::OutsideEntropy { OUTSIDE.fetch_add(1, Ordering::Relaxed) % 8 } else { 0 };
        Mutation { mutant: Some(mutant), seen, ..Mutation::default() }
    }

    pub(crate) fn mutant(&self) -> Option<Mutant> {
        self.mutant
    }

    /// A broker starts, and numbers its effects anew.
    pub(crate) fn begin_process(&mut self) {
        (self.recovering, self.life) = (true, self.life + 1);
        self.answered.clear();
    }

    /// Whether the broker is told that a reply was sent as soon as it asks for it.
    pub(crate) fn counts_as_sent(&self) -> bool {
        self.mutant == Some(Mutant::CountAsSent)
    }

    /// Changes what a client sends, before the broker receives it.
    pub(crate) fn hear(&mut self, bytes: &mut [u8]) {
        let at_restart = self.mutant == Some(Mutant::ForgetIdsAtRestart);
        if !at_restart && self.mutant != Some(Mutant::ForgetIds) {
            return;
        }
        const BEFORE: &[u8] = b" id=";
        let mut at = 0;
        while let Some(found) = bytes[at..].windows(BEFORE.len()).position(|window| window == BEFORE) {
            let begin = at + found + BEFORE.len();
            let length = bytes[begin..].iter().take_while(|byte| byte.is_ascii_digit() || **byte == b':').count();
            let id = &mut bytes[begin..begin + length];
            let is_known = self.ids.contains_key(&id[..]);
            let heard_in = *self.ids.entry(id.to_vec()).or_insert(self.life);
            if is_known && (!at_restart || heard_in < self.life) {
                // Makes it the id of a producer that doesn't exist.
                let last = id.iter_mut().take_while(|byte| **byte != b':').last();
                last.into_iter().for_each(|digit| *digit = b'0' + (*digit - b'0' + 5) % 10);
            }
            at = begin + length;
        }
    }

    /// Gives the broker its bug, where that is one of its own source.
    pub(crate) fn plant(&self, config: &mut Config) {
        #[cfg(feature = "planted")]
        if let Some(Mutant::Planted(bug)) = self.mutant {
            config.planted = Some(bug);
        }
        let _ = config;
    }

    /// Whether the broker waits for this completion. It does not if it was told early, or knows nothing of the effect.
    pub(crate) fn is_awaited(&mut self, id: EffectId) -> bool {
        !self.answered.remove(&id) && id.0 & ADDED == 0
    }

    /// The result that the broker is told of an effect of this kind.
    pub(crate) fn told(&self, kind: Option<EffectKind>, result: Result<Outcome, IoError>) -> Result<Outcome, IoError> {
        match (self.mutant, kind) {
            (Some(Mutant::SwallowForceFailure), Some(EffectKind::Force | EffectKind::ForceDir)) => Ok(Outcome::Done),
            _ => result,
        }
    }

    /// Changes the effects that the broker emitted. `files` are the open files with their paths.
    pub(crate) fn mutate(
        &mut self,
        emitted: Vec<(EffectId, Effect)>,
        files: &BTreeMap<FileId, String>,
    ) -> Vec<(EffectId, Effect, Tampering)> {
        let Some(mutant) = self.mutant else {
            return emitted.into_iter().map(|(id, effect)| (id, effect, Tampering::None)).collect();
        };
        let mut out = Vec::new();
        for (id, effect) in emitted {
            self.recovering &= !is_notice(&effect, Notice::Ready);
            let path = path_of(&effect, files);
            let tampering = self.tampering(mutant, &effect, &path);
            self.remember_watermarks(&effect, &path);
            let effect = self.changed(mutant, effect, &path, files);
            if tampering == Tampering::AnsweredEarly {
                self.answered.insert(id);
            }
            if let Some(added) = self.added_before(mutant, &effect, files) {
                out.push((EffectId(id.0 | ADDED), added, Tampering::None));
            }
            if mutant == Mutant::ReplyTwice && self.is_nth(8, matches!(effect, Effect::Reply { .. })) {
                out.push((id, effect.clone(), Tampering::None));
            }
            out.push((id, effect, tampering));
        }
        if mutant == Mutant::ForceBeforeWrite {
            for at in 1..out.len() {
                let same = match (&out[at - 1].1, &out[at].1) {
                    (Effect::Write { file: a, .. }, Effect::Force { file: b }) => a == b,
                    _ => false,
                };
                if same {
                    out.swap(at - 1, at);
                }
            }
        }
        out
    }

    /// Counts an effect that the mutant concerns; true for every `n`th.
    fn is_nth(&mut self, n: u64, is_concerned: bool) -> bool {
        self.seen += u64::from(is_concerned);
        is_concerned && self.seen.is_multiple_of(n)
    }

    /// Whether this mutant drops the effect or completes it early.
    fn tampering(&mut self, mutant: Mutant, effect: &Effect, path: &str) -> Tampering {
        use Tampering::{AnsweredEarly, Lost};
        if mutant == Mutant::DropReply {
            let is_lost = self.is_nth(8, matches!(effect, Effect::Reply { .. }));
            return if is_lost { Lost } else { Tampering::None };
        }
        let is_segment = path.ends_with(layout::LOG_SUFFIX);
        let is_journal = is_segment && layout::is_queue(path);
        let is_watermark = paths::of_watermark(path).is_some();
        let is_new_segment_file = paths::is_new_segment_file(path);
        let is_packed = is_new_segment_file && !self.recovering;
        let is_other_topic = paths::topic(path).is_some_and(|topic| topic != layout::DEFAULT_TOPIC);
        let (tampering, kind, is_concerned) = match mutant {
            Mutant::DropForceOfSegment => (Lost, EffectKind::Force, is_segment),
            Mutant::DropForceOfWatermark => (Lost, EffectKind::Force, is_watermark),
            Mutant::DropForceOfTmp => (Lost, EffectKind::Force, path.ends_with(layout::TMP)),
            Mutant::DropForceOfPacked => (Lost, EffectKind::Force, is_packed),
            Mutant::AnswerForceEarly => (AnsweredEarly, EffectKind::Force, is_segment),
            Mutant::AnswerForceOfJournalEarly => (AnsweredEarly, EffectKind::Force, is_journal),
            Mutant::DropForceDir => (Lost, EffectKind::ForceDir, true),
            Mutant::DropForceDirOfLog => (Lost, EffectKind::ForceDir, path.ends_with("/log")),
            Mutant::DropForceDirOfParent => (Lost, EffectKind::ForceDir, path == layout::DATA_PARENT),
            Mutant::DropForceDirOfQueues => (Lost, EffectKind::ForceDir, path.ends_with("/queues")),
            Mutant::AnswerForceDirEarly => (AnsweredEarly, EffectKind::ForceDir, true),
            Mutant::DropWrite => (Lost, EffectKind::Write, is_segment),
            Mutant::DropWriteOfJournal => (Lost, EffectKind::Write, is_journal),
            Mutant::DropWriteOfPacked => (Lost, EffectKind::Write, is_packed),
            Mutant::DropWriteOfTail => (Lost, EffectKind::Write, is_new_segment_file),
            Mutant::DropSlot => (Lost, EffectKind::Write, is_watermark),
            Mutant::AnswerWriteEarly => (AnsweredEarly, EffectKind::Write, is_segment),
            Mutant::DropRenameOfTail => (Lost, EffectKind::Rename, is_new_segment_file),
            Mutant::DropRenameOfGroup => (Lost, EffectKind::Rename, path.ends_with(".offset.tmp")),
            Mutant::DropRenameOfProducers => (Lost, EffectKind::Rename, path.ends_with("/producers.tmp")),
            Mutant::DropRenameOfTopic => (Lost, EffectKind::Rename, is_other_topic),
            Mutant::DropRemoveOfCopy => (Lost, EffectKind::Remove, is_new_segment_file),
            Mutant::DropCut => (Lost, EffectKind::Truncate, true),
            Mutant::DropClose => (Lost, EffectKind::Close, path.starts_with(layout::TOPICS)),
            _ => return Tampering::None,
        };
        let every = match mutant {
            Mutant::DropWrite => 8,
            Mutant::DropWriteOfJournal => 4,
            _ => 1,
        };
        let happens = self.is_nth(every, is_concerned && EffectKind::of(effect) == Some(kind));
        if happens { tampering } else { Tampering::None }
    }

    /// Remembers the watermark files and the log ids, which some mutants need later.
    fn remember_watermarks(&mut self, effect: &Effect, path: &str) {
        match effect {
            Effect::Open { file, path } | Effect::Create { file, path } => {
                if let Some(dir) = paths::of_watermark(path) {
                    self.watermarks.insert(dir.to_owned(), *file);
                }
            }
            Effect::Write { bytes, .. } => {
                if let Some((dir, slot)) = paths::of_watermark(path).zip(watermark::decode(bytes)) {
                    self.log_ids.insert(dir.trim_end_matches(layout::TMP).to_owned(), slot.log_id);
                }
            }
            _ => {}
        }
    }

    /// The effect with another content.
    fn changed(&mut self, mutant: Mutant, effect: Effect, path: &str, files: &BTreeMap<FileId, String>) -> Effect {
        let is_segment = path.ends_with(layout::LOG_SUFFIX);
        let is_new_segment_file = paths::is_new_segment_file(path);
        match (mutant, effect) {
            (Mutant::CutTheCopy, Effect::Write { file, position, bytes }) if is_new_segment_file => {
                Effect::Write { file, position, bytes: bytes.slice(..bytes.len() - bytes.len() / 4) }
            }
            (Mutant::ChangeInTheCopy, Effect::Write { file, position, bytes }) if is_new_segment_file => {
                let changed = change_frames(&bytes, path, &self.log_ids);
                Effect::Write { file, position, bytes: changed.map_or(bytes, Into::into) }
            }
            (Mutant::Misplace, Effect::Write { file, position, bytes }) if is_segment => {
                Effect::Write { file, position: position + 7, bytes }
            }
            (Mutant::CutTooShort, Effect::Truncate { file, length }) if length > 0 => {
                Effect::Truncate { file, length: length - 1 }
            }
            (Mutant::ForgetStart, Effect::Write { file, position, bytes }) if paths::of_watermark(path).is_some() => {
                let slot = watermark::decode(&bytes)
                    .map(|slot| watermark::encode(&WatermarkSlot { start: 0, ..slot }).to_vec());
                Effect::Write { file, position, bytes: slot.map_or(bytes, Into::into) }
            }
            (Mutant::FlipByte, Effect::Write { file, position, bytes }) if is_segment => {
                let mut changed = bytes.to_vec();
                let middle = changed.len() / 2;
                changed[middle] ^= 0x20;
                Effect::Write { file, position, bytes: changed.into() }
            }
            (Mutant::ForceTheWrongFile, Effect::Force { file }) if is_segment => {
                let watermark = paths::segment(path).and_then(|(dir, _)| self.watermarks.get(dir));
                // It may have been closed since, or an earlier process had opened it. Then it can't be forced.
                let open = watermark.filter(|watermark| files.contains_key(watermark));
                Effect::Force { file: open.copied().unwrap_or(file) }
            }
            (_, Effect::Reply { connection, part }) => {
                let changed = self.changed_reply(mutant, &part);
                Effect::Reply { connection, part: changed.map_or(part, |bytes| ReplyPart::Bytes(bytes.into())) }
            }
            (_, effect) => effect,
        }
    }

    /// Another reply. `None`: the mutant leaves it as it is.
    fn changed_reply(&mut self, mutant: Mutant, part: &ReplyPart) -> Option<Vec<u8>> {
        // Counts all replies, also those that can't be changed.
        let is_eighth = self.is_nth(8, mutant == Mutant::RefuseWhatIsStored);
        let ReplyPart::Bytes(bytes) = part else { return None };
        match mutant {
            Mutant::WrongOffsetInReply => with_wrong_offset(bytes),
            Mutant::SkipMessage => without_message(bytes, |_| 1),
            Mutant::SkipFirstMessage => without_message(bytes, |_| 0),
            Mutant::SkipLastMessage => without_message(bytes, |count| count - 1),
            Mutant::FlipByteOfDelivery => with_changed_message(bytes),
            Mutant::RefuseWhatIsStored if is_eighth => error_reply(bytes),
            _ => None,
        }
    }

    /// Another effect that the mutant executes before this one. Nothing waits for its completion.
    fn added_before(&mut self, mutant: Mutant, effect: &Effect, files: &BTreeMap<FileId, String>) -> Option<Effect> {
        match (mutant, effect) {
            (Mutant::CutBeforeTheCopy, Effect::Create { file, path }) if paths::is_new_segment_file(path) => {
                self.copy = Some(*file);
                None
            }
            (Mutant::CutBeforeTheCopy, Effect::Force { file }) if self.copy == Some(*file) => {
                self.copy = None;
                let segment = files.get(file)?.strip_suffix(layout::TMP)?;
                let (file, _) = files.iter().find(|(_, path)| *path == segment)?;
                Some(Effect::Truncate { file: *file, length: 0 })
            }
            (Mutant::TidyBeforeRefusal, effect) if is_notice(effect, Notice::StartRefused) => {
                Some(Effect::Remove { path: layout::FORMAT.into() })
            }
            (Mutant::RemoveBeforeTheCopy, Effect::Create { path, .. }) if paths::is_new_segment_file(path) => {
                Some(Effect::Remove { path: path.strip_suffix(layout::TMP)?.into() })
            }
            (Mutant::RemoveAtRoll, Effect::Create { path, .. }) => {
                let (dir, base) = paths::segment(path)?;
                (base > 0).then(|| Effect::Remove { path: layout::segment(dir, 0) })
            }
            (Mutant::OutsideEntropy, Effect::Write { .. }) => {
                self.is_nth(8, true).then(|| Effect::List { dir: layout::DATA.into() })
            }
            _ => None,
        }
    }
}

/// The path that an effect changes; of a rename the old one. Empty where no mutant needs it.
fn path_of(effect: &Effect, files: &BTreeMap<FileId, String>) -> String {
    match effect {
        Effect::Write { file, .. }
        | Effect::Force { file }
        | Effect::Truncate { file, .. }
        | Effect::CloseFile { file } => files.get(file).cloned().unwrap_or_default(),
        Effect::ForceDir { dir: path } | Effect::Rename { from: path, .. } | Effect::Remove { path } => path.clone(),
        _ => String::new(),
    }
}

fn is_notice(effect: &Effect, notice: Notice) -> bool {
    matches!(effect, Effect::Report(report) if Notice::of(report) == notice)
}

/// The same frames, but with another last byte in the first message and a checksum that fits. The change is the same in each
/// attempt. `None`: the bytes don't begin with a frame of messages.
fn change_frames(bytes: &[u8], path: &str, log_ids: &BTreeMap<String, LogId>) -> Option<Vec<u8>> {
    let (dir, name) = path.trim_end_matches(layout::TMP).split_once("/log/")?;
    let salt = Salt::new(log_ids.get(dir)?, layout::parse_segment(name)?);
    let Decoded::Frame(frame) = frame::decode(bytes, salt) else { return None };
    if !frame.kind.has_messages() || frame.record_batch().is_some() {
        return None;
    }
    let mut payload = frame.payload.to_vec();
    *payload.last_mut()? = b'!';
    let mut changed = Vec::new();
    frame::seal(&mut changed, salt, frame.offset, &payload);
    changed.extend_from_slice(&bytes[frame.size()..]);
    Some(changed)
}

/// The reply without one of its messages, where it consists of at least two messages of two lines each.
fn without_message(reply: &[u8], which: impl Fn(usize) -> usize) -> Option<Vec<u8>> {
    // A lossy conversion would change the other messages, which is another bug.
    let text = std::str::from_utf8(reply).ok()?;
    let mut lines: Vec<&str> = text.lines().collect();
    let count: usize = lines.pop()?.strip_prefix("END ")?.parse().ok()?;
    if count < 2 || lines.len() != 2 * count || !lines.iter().step_by(2).all(|line| line.starts_with("MSGX ")) {
        return None;
    }
    let first = 2 * which(count);
    lines.drain(first..first + 2);
    Some(format!("{}\nEND {}\n", lines.join("\n"), count - 1).into_bytes())
}

/// The reply with another first byte in its first message.
fn with_changed_message(reply: &[u8]) -> Option<Vec<u8>> {
    let end = reply.iter().position(|byte| *byte == b'\n').filter(|_| reply.starts_with(b"MSGX "))?;
    let mut changed = reply.to_vec();
    *changed.get_mut(end + 1)? ^= 1;
    Some(changed)
}

/// A refusal instead of the confirmation of a single message.
fn error_reply(reply: &[u8]) -> Option<Vec<u8>> {
    let is_confirmation = reply.starts_with(b"OK ") && reply.iter().filter(|byte| **byte == b'\n').count() == 1;
    is_confirmation.then(|| b"ERR DISK_FULL not really\n".to_vec())
}

/// The confirmation with an offset that is too large by one.
fn with_wrong_offset(reply: &[u8]) -> Option<Vec<u8>> {
    let text = String::from_utf8_lossy(reply);
    let (offset, rest) = text.strip_prefix("OK ")?.split_once(' ')?;
    Some(format!("OK {} {rest}", offset.parse::<u64>().ok()? + 1).into_bytes())
}
