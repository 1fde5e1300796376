//! The versions of files, by which a standby knows what has changed without reading anything.
//!
//! Earlier releases change files and note no version. So versions belong to a **series**, which lasts as long as each
//! claim follows one that kept them. A takeover claims the store first, and so sees whether the series was broken.

use crate::keys::number;
use plimsoll_core::effect::Version;

/// The key of the series, and of the claim that has continued it last.
pub(crate) const SERIES_KEY: [u8; 1] = *b"w";

#[derive(Clone, Copy)]
pub(crate) struct Series {
    id: u64,
    /// The last number that was given to a change. Each claim begins at random.
    stamp: u64,
}

impl Series {
    /// The series in this value, if the claim with this number has kept it.
    pub(crate) fn kept_by(value: &[u8], claim: u64, random: u64) -> Option<Series> {
        (number(&value[8..]) == claim).then(|| Series { id: number(value), stamp: random })
    }

    pub(crate) fn new(random: u64) -> Series {
        Series { id: random, stamp: random.rotate_left(32) }
    }

    pub(crate) fn render(self, claim: u64) -> Vec<u8> {
        [self.id, claim].map(u64::to_be_bytes).concat()
    }

    /// The version of a file that has not changed since the series began.
    pub(crate) fn first_version(self, file: u64, length: u64) -> Version {
        Version { generation: self.id.wrapping_add(file), change: self.id, filled: length }
    }

    /// The version after a change from this position on, which leaves only zeros from `filled` on.
    pub(crate) fn next_version(&mut self, before: Option<Version>, position: u64, filled: u64) -> Version {
        self.stamp = self.stamp.wrapping_add(1);
        let kept = before.filter(|before| position >= before.filled);
        Version { generation: kept.map_or(self.stamp, |before| before.generation), change: self.stamp, filled }
    }

    pub(crate) fn render_version(self, Version { generation, change, filled }: Version) -> Vec<u8> {
        [self.id, generation, change, filled].map(u64::to_be_bytes).concat()
    }

    /// `None`: it is of another series.
    pub(crate) fn parse_version(self, value: &[u8]) -> Option<Version> {
        let [series, generation, change, filled] = [0, 8, 16, 24].map(|at| number(&value[at..]));
        (series == self.id).then_some(Version { generation, change, filled })
    }
}
