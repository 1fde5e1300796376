//! The acknowledgement levels, in one table: how safe a message is when the broker replies. [`ByLevel`] holds one value
//! for each level.
//!
//! To add a level, add a variant, a row in [`LEVELS`], and the code that moves its mark (see `log/commit.rs`).

use core::ops::{Index, IndexMut};

/// How safe a message is when the broker replies to its publish. Each level includes the levels before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Level {
    /// In memory: the message has an offset and waits to be written.
    Accepted,
    /// In the page cache: the write has returned. The message survives a crash of the process.
    Written,
    /// On disk: a force that was issued after the write has returned. The message survives a power loss.
    Durable,
    /// On the disks of enough copies: each has forced it. The message survives the loss of a disk. It can be reached only if there are copies.
    Replicated,
}

/// A row of [`LEVELS`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LevelDefinition {
    /// The level.
    pub level: Level,
    /// The word in requests and replies.
    pub word: &'static str,
    /// The name of the level's mark in `STATUS`. All messages below the mark have reached the level.
    pub mark: &'static str,
    /// Whether a message has to be forced to reach it.
    pub needs_force: bool,
    /// Whether it can be reached only if there are copies of the data directory.
    pub needs_copies: bool,
}

/// All levels, the least safe first.
pub(crate) static LEVELS: [LevelDefinition; ROWS.len()] = ROWS;

const ROWS: [LevelDefinition; 4] = [
    LevelDefinition { level: Level::Accepted, word: "ACCEPTED", mark: "next", needs_force: false, needs_copies: false },
    LevelDefinition {
        level: Level::Written,
        word: "WRITTEN",
        mark: "written",
        needs_force: false,
        needs_copies: false,
    },
    LevelDefinition { level: Level::Durable, word: "DURABLE", mark: "durable", needs_force: true, needs_copies: false },
    LevelDefinition {
        level: Level::Replicated,
        word: "REPLICATED",
        mark: "replicated",
        needs_force: true,
        needs_copies: true,
    },
];

impl Level {
    /// All levels, the least safe first.
    pub const ALL: [Level; ROWS.len()] = {
        let mut all = [Level::Accepted; ROWS.len()];
        let mut at = 0;
        while at < ROWS.len() {
            all[at] = ROWS[at].level;
            at += 1;
        }
        all
    };

    /// The levels that a broker without copies can reach, the least safe first.
    pub fn without_copies() -> impl Iterator<Item = Level> {
        LEVELS.iter().filter(|row| !row.needs_copies).map(|row| row.level)
    }

    /// The row of the level in `LEVELS`.
    pub fn definition(self) -> &'static LevelDefinition {
        &LEVELS[self as usize]
    }

    /// The word in requests and replies.
    pub fn as_str(self) -> &'static str {
        self.definition().word
    }

    /// The level with this word. The word must be in capitals.
    #[inline]
    pub fn parse(word: &[u8]) -> Option<Level> {
        Level::ALL.into_iter().find(|level| level.as_str().as_bytes() == word)
    }
}

/// One value for each level.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ByLevel<T>([T; LEVELS.len()]);

impl<T> ByLevel<T> {
    /// One value for each level, made by this function.
    pub fn from_fn(of: impl Fn(Level) -> T) -> ByLevel<T> {
        ByLevel(Level::ALL.map(of))
    }
}

impl<T> Index<Level> for ByLevel<T> {
    type Output = T;

    fn index(&self, level: Level) -> &T {
        &self.0[level as usize]
    }
}

impl<T> IndexMut<Level> for ByLevel<T> {
    fn index_mut(&mut self, level: Level) -> &mut T {
        &mut self.0[level as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_row_stands_in_the_place_of_its_level() {
        for (at, row) in LEVELS.iter().enumerate() {
            assert_eq!((row.level as usize, Level::parse(row.word.as_bytes())), (at, Some(row.level)));
        }
        assert!(LEVELS.is_sorted_by_key(|row| (row.needs_force, row.level)), "a later level includes the earlier ones");
    }
}
