//! Small changes to the assignment and the metadata of a member of a classic group.
//!
//! Each rebalance changes a few bytes of most members: the number of a partition, or of the generation. An edit is the
//! word `<field>:<at>:<removed>:<bytes>`. The field 0 is the assignment, and the others are the metadata of the
//! member's protocols. It replaces `removed` bytes from `at` on.

use super::percent;
use alloc::format;
use alloc::vec::Vec;
use bytes::Bytes;
use core::ops::Range;

/// A member with more bytes of edits is stored whole.
const BYTES_MAX: usize = 1024;
/// Differences that are closer make one edit.
const GAP_MAX: usize = 2;

/// Edits in their order, each after a space.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Edits(Vec<u8>);

impl Edits {
    pub(crate) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Adds those that make `new` of `old`. Returns false if they are too many; then it is useless.
    #[must_use]
    pub(crate) fn add(&mut self, field: usize, old: &[u8], new: &[u8]) -> bool {
        if old.len() != new.len() {
            let prefix = old.iter().zip(new).take_while(|(a, b)| a == b).count();
            let suffix = old[prefix..].iter().rev().zip(new[prefix..].iter().rev()).take_while(|(a, b)| a == b).count();
            return self.push(field, prefix..old.len() - suffix, &new[prefix..new.len() - suffix]);
        }
        let mut differing = (0..old.len()).filter(|at| old[*at] != new[*at]).peekable();
        while let Some(start) = differing.next() {
            let mut end = start + 1;
            while let Some(at) = differing.next_if(|at| *at <= end + GAP_MAX) {
                end = at + 1;
            }
            if !self.push(field, start..end, &new[start..end]) {
                return false;
            }
        }
        true
    }

    fn push(&mut self, field: usize, removed: Range<usize>, bytes: &[u8]) -> bool {
        if bytes.len() > BYTES_MAX {
            return false;
        }
        self.0.extend(format!(" {field}:{}:{}:", removed.start, removed.len()).bytes());
        percent::encode(&mut self.0, bytes);
        self.0.len() <= BYTES_MAX
    }
}

/// One edit that was read.
pub(super) struct GroupEdit {
    pub(super) field: usize,
    removed: Range<usize>,
    bytes: Vec<u8>,
}

impl GroupEdit {
    pub(super) fn parse(word: &str) -> Option<GroupEdit> {
        let mut parts = word.splitn(4, ':');
        let mut number = || parts.next()?.parse::<usize>().ok();
        let (field, at, count) = (number()?, number()?, number()?);
        Some(GroupEdit {
            field,
            removed: at..at.checked_add(count)?,
            bytes: percent::decode(parts.next()?.as_bytes())?,
        })
    }

    /// `None`: it was made for other bytes.
    pub(super) fn apply(&self, old: &[u8]) -> Option<Bytes> {
        Some([old.get(..self.removed.start)?, &self.bytes, old.get(self.removed.end..)?].concat().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn edits_make_the_last_version_of_the_first(versions in vec(vec(57..60u8, 10..13), 1..5)) {
            let mut edits = Edits::default();
            for pair in versions.windows(2) {
                prop_assert!(edits.add(0, &pair[0], &pair[1]));
            }
            let mut bytes = Bytes::from(versions[0].clone());
            for word in str::from_utf8(edits.as_bytes()).unwrap().split_whitespace() {
                bytes = GroupEdit::parse(word).unwrap().apply(&bytes).unwrap();
            }
            prop_assert_eq!(&bytes[..], &versions.last().unwrap()[..]);
        }
    }
}
