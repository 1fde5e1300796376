//! What the processes have written and read, and whether one store can explain it.

use bytes::Bytes;
use plimsoll_core::effect::Version as FileVersion;
use std::collections::{BTreeMap, BTreeSet};

/// The length and the checksum of a file.
pub(super) type Digest = (usize, u32);
/// All files, by name.
pub(super) type Image = BTreeMap<String, Digest>;

pub(super) fn digest(content: &[u8]) -> Digest {
    (content.len(), crc32c::crc32c(content))
}

/// The time from one claim to the next.
#[derive(Debug)]
pub(super) struct Term {
    /// What its process has found, and then the files after each of its effects.
    pub(super) images: Vec<Image>,
    /// The last of them whose force has succeeded.
    pub(super) forced: usize,
}

/// An image in a term. Later ones are greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, PartialOrd)]
pub(super) struct Version {
    pub(super) epoch: u64,
    pub(super) image: usize,
}

#[derive(Debug, Default)]
pub(super) struct History {
    /// By epoch.
    pub(super) terms: BTreeMap<u64, Term>,
    /// The processes that have asked for a claim.
    pub(super) claimants: BTreeSet<usize>,
    /// The newest version whose force has succeeded.
    pub(super) forced: Version,
    pub(super) violations: Vec<String>,
    /// For each name and generation: the last version that was read, and its content.
    versions: BTreeMap<(String, u64), (FileVersion, Bytes)>,
}

impl History {
    /// A standby of a pair would skip bytes because of this version. Returns why it must not.
    pub(super) fn record_version(&mut self, name: &str, version: FileVersion, content: &Bytes) -> Option<String> {
        if content.get(version.filled as usize..).is_none_or(|rest| rest.iter().any(|byte| *byte != 0)) {
            return Some(format!("does not end in zeros as {version:?} says"));
        }
        let (other, other_content) =
            self.versions.insert((name.into(), version.generation), (version, content.clone()))?;
        let common = version.filled.min(other.filled) as usize;
        let differs =
            if other == version { other_content != content } else { other_content[..common] != content[..common] };
        differs.then(|| format!("has other content in {version:?} than in {other:?}"))
    }

    pub(super) fn record_force(&mut self, version: Version) {
        let term = self.terms.get_mut(&version.epoch).unwrap();
        term.forced = term.forced.max(version.image);
        if version > self.forced {
            self.forced = version;
        }
    }

    /// Whether a file has been like this in the version `oldest`, or in a later one.
    pub(super) fn has_had(&self, name: &str, file: Option<Digest>, oldest: Version) -> bool {
        let in_term = |(epoch, term): (&u64, &Term)| {
            let first = if *epoch == oldest.epoch { oldest.image } else { 0 };
            term.images[first..].iter().any(|image| image.get(name).copied() == file)
        };
        (file.is_none() && oldest.epoch == 0) || self.terms.range(oldest.epoch..).any(in_term)
    }

    /// Each term begins with a prefix of the effects of the one before, which has all forced ones (P18). That includes
    /// the forces that have succeeded after the new claim (P19).
    pub(super) fn check_terms(&self) -> Result<(), String> {
        let mut before = &Term { images: vec![Image::new()], forced: 0 };
        for (epoch, term) in &self.terms {
            match before.images.iter().rposition(|image| *image == term.images[0]) {
                Some(kept) if kept >= before.forced => before = term,
                Some(kept) => {
                    return Err(format!("P19: claim {epoch} finds {kept} effects, and {} were forced", before.forced));
                }
                None => return Err(format!("P18: claim {epoch} finds files that its predecessor never had")),
            }
        }
        Ok(())
    }
}
