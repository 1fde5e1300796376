//! Mutants of a broker with copies (see [`crate::mutant`]). To add one: a variant, a row in [`CopyMutant::ALL`], and an arm in
//! `hears`, `skips` or `told`.

use plimsoll_core::effect::{Effect, IoError, IoErrorKind, Outcome};

/// A bug that shows only with copies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum CopyMutant {
    /// Of the writes to another directory, only those at the beginning of a file arrive.
    DropWriteOfCopy,
    /// A broker that is fenced takes the refusals of the store for success.
    IgnoreFence,
    /// The segments of a copy are not found when they are needed for healing.
    OverlookCopy,
    /// Only the first part of a transaction is carried out.
    DropParts,
}

/// The worlds in which a mutant can show.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Worlds {
    /// Those of `plimsoll-sim copies`.
    Disks,
    /// Those of `plimsoll-sim copies --store`.
    Store,
    /// Those of `plimsoll-sim copies --damage`.
    Damage,
}

impl CopyMutant {
    /// All of them, and where to look for each.
    pub const ALL: &[(CopyMutant, Worlds)] = &[
        (CopyMutant::DropWriteOfCopy, Worlds::Disks),
        (CopyMutant::IgnoreFence, Worlds::Store),
        (CopyMutant::OverlookCopy, Worlds::Damage),
        (CopyMutant::DropParts, Worlds::Disks),
    ];

    /// Where to look for it.
    pub fn worlds(self) -> Worlds {
        CopyMutant::ALL.iter().find(|(mutant, _)| *mutant == self).expect("every mutant has a row").1
    }

    /// What the broker takes a request for. `None`: for what it is.
    pub(crate) fn hears(self, request: &str) -> Option<String> {
        let (line, body) = request.split_once('\n').filter(|_| self == CopyMutant::DropParts)?;
        let (level, _) = line.strip_prefix("TX ")?.split_once(' ')?;
        // The messages of `PUBN` and `PUBB` follow their line.
        let lines = if body.starts_with("PUBN ") || body.starts_with("PUBB ") { 2 } else { 1 };
        let first: String = body.split_inclusive('\n').take(lines).collect();
        Some(format!("TX {level} {}\n{first}\n", first.len()))
    }

    /// If nobody carries out this effect: the result that the process is told. `is_serving`: a directory has been chosen.
    pub(crate) fn skips(self, effect: &Effect, is_serving: bool) -> Option<Result<Outcome, IoError>> {
        let Effect::OnCopy { effect, .. } = effect else { return None };
        match (self, &**effect) {
            (CopyMutant::DropWriteOfCopy, Effect::Write { position: 1.., .. }) if is_serving => Some(Ok(Outcome::Done)),
            (CopyMutant::OverlookCopy, Effect::List { dir }) if dir.starts_with("topics/") && dir.ends_with("/log") => {
                Some(Ok(Outcome::Listed(Vec::new())))
            }
            _ => None,
        }
    }

    /// What a serving process is told of an effect that had this result. `is_fenced` is false when the process starts.
    pub(crate) fn told(self, result: Result<Outcome, IoError>, is_fenced: &mut bool) -> Result<Outcome, IoError> {
        // The first refusal takes the claim away, so the later ones have another kind.
        *is_fenced |= result.as_ref().is_err_and(|error| error.kind == IoErrorKind::Superseded);
        match (self, result.as_ref().map_err(|error| error.kind)) {
            (CopyMutant::IgnoreFence, Err(IoErrorKind::Superseded | IoErrorKind::Other)) if *is_fenced => {
                Ok(Outcome::Done)
            }
            _ => result,
        }
    }
}
