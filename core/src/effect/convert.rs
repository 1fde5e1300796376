//! Converts effects and their results between the released types and the engine's. Like the engine, this is internal:
//! the real backend and the simulator need it for their own released signatures.

use super::{Effect, EffectId, Effects, IoError, IoErrorKind, Outcome};
use crate::engine::effect as engine;
use alloc::boxed::Box;

/// Lets the engine emit to a released backend.
pub struct ReleasedBackend<'a>(pub &'a mut dyn Effects);

impl engine::Effects for ReleasedBackend<'_> {
    fn emit(&mut self, id: EffectId, effect: engine::Effect) {
        self.0.emit(id, effect.into());
    }
}

/// The result of an effect, in the engine's types.
pub fn engine_result(result: Result<Outcome, IoError>) -> Result<engine::Outcome, engine::IoError> {
    result.map(Into::into).map_err(engine_error)
}

/// The result of an effect, in the released types.
pub fn released_result(result: Result<engine::Outcome, engine::IoError>) -> Result<Outcome, IoError> {
    result.map(Into::into).map_err(released_error)
}

/// An error in the released type. An `impl From` would break programs that let `?` infer the type of their error.
pub fn released_error(engine::IoError { kind, detail }: engine::IoError) -> IoError {
    if kind == engine::IoErrorKind::LostContent && !detail.starts_with(IoError::LOST_CONTENT) {
        return IoError::lost_content(&detail);
    }
    IoError { kind: kind.into(), detail }
}

fn engine_error(IoError { kind, detail }: IoError) -> engine::IoError {
    let is_lost_content = kind == IoErrorKind::Other && detail.starts_with(IoError::LOST_CONTENT);
    engine::IoError { kind: if is_lost_content { engine::IoErrorKind::LostContent } else { kind.into() }, detail }
}

#[doc(hidden)]
impl From<engine::Effect> for Effect {
    fn from(effect: engine::Effect) -> Self {
        match effect {
            engine::Effect::List { dir } => Self::List { dir },
            engine::Effect::MakeDir { path } => Self::MakeDir { path },
            engine::Effect::Create { file, path } => Self::Create { file, path },
            engine::Effect::Open { file, path } => Self::Open { file, path },
            engine::Effect::CloseFile { file } => Self::CloseFile { file },
            engine::Effect::Read { file, position, length } => Self::Read { file, position, length },
            engine::Effect::Claim => Self::Claim,
            engine::Effect::ClaimUnused
            | engine::Effect::LastWrite
            | engine::Effect::ProbeWrite
            | engine::Effect::Version { .. } => {
                unreachable!("only a pair emits {effect:?}")
            }
            engine::Effect::Compare { file, position, bytes } => Self::Compare { file, position, bytes },
            engine::Effect::Together { effects } => {
                Self::Together { effects: effects.into_iter().map(Self::from).collect() }
            }
            engine::Effect::Write { file, position, bytes } => Self::Write { file, position, bytes },
            engine::Effect::Reserve { file, position, length } => Self::Reserve { file, position, length },
            engine::Effect::Truncate { file, length } => Self::Truncate { file, length },
            engine::Effect::Force { file } => Self::Force { file },
            engine::Effect::DropCache { file } => Self::DropCache { file },
            engine::Effect::ForceDir { dir } => Self::ForceDir { dir },
            engine::Effect::Rename { from, to } => Self::Rename { from, to },
            engine::Effect::Link { from, to } => Self::Link { from, to },
            engine::Effect::Remove { path } => Self::Remove { path },
            engine::Effect::RemoveDir { path } => Self::RemoveDir { path },
            engine::Effect::OnCopy { copy, effect } => Self::OnCopy { copy, effect: Box::new((*effect).into()) },
            engine::Effect::Reply { connection, part } => Self::Reply { connection, part },
            engine::Effect::SetReading { connection, on } => Self::SetReading { connection, on },
            engine::Effect::Disconnect { connection, now } => Self::Disconnect { connection, now },
            engine::Effect::CheckPassword { password, hash } => Self::CheckPassword { password, hash },
            engine::Effect::Report(report) => Self::Report(report),
            engine::Effect::Halt(halt) => Self::Halt(halt),
            engine::Effect::Stopped => Self::Stopped,
        }
    }
}

#[doc(hidden)]
impl From<Effect> for engine::Effect {
    fn from(effect: Effect) -> Self {
        match effect {
            Effect::List { dir } => Self::List { dir },
            Effect::MakeDir { path } => Self::MakeDir { path },
            Effect::Create { file, path } => Self::Create { file, path },
            Effect::Open { file, path } => Self::Open { file, path },
            Effect::CloseFile { file } => Self::CloseFile { file },
            Effect::Read { file, position, length } => Self::Read { file, position, length },
            Effect::Claim => Self::Claim,
            Effect::Compare { file, position, bytes } => Self::Compare { file, position, bytes },
            Effect::Together { effects } => Self::Together { effects: effects.into_iter().map(Self::from).collect() },
            Effect::Write { file, position, bytes } => Self::Write { file, position, bytes },
            Effect::Reserve { file, position, length } => Self::Reserve { file, position, length },
            Effect::Truncate { file, length } => Self::Truncate { file, length },
            Effect::Force { file } => Self::Force { file },
            Effect::DropCache { file } => Self::DropCache { file },
            Effect::ForceDir { dir } => Self::ForceDir { dir },
            Effect::Rename { from, to } => Self::Rename { from, to },
            Effect::Link { from, to } => Self::Link { from, to },
            Effect::Remove { path } => Self::Remove { path },
            Effect::RemoveDir { path } => Self::RemoveDir { path },
            Effect::OnCopy { copy, effect } => Self::OnCopy { copy, effect: Box::new((*effect).into()) },
            Effect::Reply { connection, part } => Self::Reply { connection, part },
            Effect::SetReading { connection, on } => Self::SetReading { connection, on },
            Effect::Disconnect { connection, now } => Self::Disconnect { connection, now },
            Effect::CheckPassword { password, hash } => Self::CheckPassword { password, hash },
            Effect::Report(report) => Self::Report(report),
            Effect::Halt(halt) => Self::Halt(halt),
            Effect::Stopped => Self::Stopped,
        }
    }
}

#[doc(hidden)]
impl From<engine::Outcome> for Outcome {
    fn from(outcome: engine::Outcome) -> Self {
        match outcome {
            engine::Outcome::Done => Self::Done,
            engine::Outcome::Listed(entries) => Self::Listed(entries),
            engine::Outcome::Opened { length } => Self::Opened { length },
            engine::Outcome::Read(bytes) => Self::Read(bytes),
            engine::Outcome::Compared(is_same) => Self::Compared(is_same),
            engine::Outcome::Checked(is_right) => Self::Checked(is_right),
            engine::Outcome::LastWrite(_) | engine::Outcome::Version(_) => unreachable!("only a pair gets {outcome:?}"),
        }
    }
}

#[doc(hidden)]
impl From<Outcome> for engine::Outcome {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Done => Self::Done,
            Outcome::Listed(entries) => Self::Listed(entries),
            Outcome::Opened { length } => Self::Opened { length },
            Outcome::Read(bytes) => Self::Read(bytes),
            Outcome::Compared(is_same) => Self::Compared(is_same),
            Outcome::Checked(is_right) => Self::Checked(is_right),
        }
    }
}

#[doc(hidden)]
impl From<engine::IoErrorKind> for IoErrorKind {
    fn from(kind: engine::IoErrorKind) -> Self {
        match kind {
            engine::IoErrorKind::NoSpace => Self::NoSpace,
            engine::IoErrorKind::TooManyFiles => Self::TooManyFiles,
            engine::IoErrorKind::NotFound => Self::NotFound,
            engine::IoErrorKind::Exists => Self::Exists,
            engine::IoErrorKind::AfterFailedWrite => Self::AfterFailedWrite,
            engine::IoErrorKind::Superseded => Self::Superseded,
            engine::IoErrorKind::Other | engine::IoErrorKind::LostContent => Self::Other,
        }
    }
}

#[doc(hidden)]
impl From<IoErrorKind> for engine::IoErrorKind {
    fn from(kind: IoErrorKind) -> Self {
        match kind {
            IoErrorKind::NoSpace => Self::NoSpace,
            IoErrorKind::TooManyFiles => Self::TooManyFiles,
            IoErrorKind::NotFound => Self::NotFound,
            IoErrorKind::Exists => Self::Exists,
            IoErrorKind::AfterFailedWrite => Self::AfterFailedWrite,
            IoErrorKind::Superseded => Self::Superseded,
            IoErrorKind::Other => Self::Other,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::effect::{CopyId, FileId};
    use alloc::{format, vec, vec::Vec};
    use engine::Effects as _;

    #[test]
    fn a_released_backend_gets_what_is_emitted() {
        let effects = vec![
            engine::Effect::Claim,
            engine::Effect::Rename { from: "a".into(), to: "b".into() },
            engine::Effect::Compare { file: FileId(1), position: 2, bytes: "c".into() },
        ];
        let effect = engine::Effect::OnCopy { copy: CopyId(3), effect: Box::new(engine::Effect::Together { effects }) };
        let mut received = Vec::new();
        ReleasedBackend(&mut received).emit(EffectId(2), effect.clone());
        assert_eq!(format!("{received:?}"), format!("{:?}", [(EffectId(2), &effect)]));
        assert_eq!(engine::Effect::from(received.remove(0).1), effect);
    }

    #[test]
    fn lost_content_is_a_kind_in_the_engine_and_a_prefix_outside() {
        let lost = |detail: &str| engine::IoError { kind: engine::IoErrorKind::LostContent, detail: detail.into() };
        assert_eq!(engine_result(Err(IoError::lost_content("gone"))), Err(lost("content is lost: gone")));
        for detail in ["gone", "content is lost: gone"] {
            assert_eq!(released_result(Err(lost(detail))), Err(IoError::lost_content("gone")));
        }
        let other = IoError { kind: IoErrorKind::Other, detail: "gone".into() };
        assert_eq!(engine_error(other).kind, engine::IoErrorKind::Other);
    }
}
