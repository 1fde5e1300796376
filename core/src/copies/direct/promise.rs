//! Which promise a pair keeps right now (P18).

/// What a durable reply of a pair's primary means, and whether it gives one.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum PairPromise {
    /// With `--replicate store`: the store confirms.
    #[default]
    Store,
    /// Direct replication works with both the standby and the store.
    Direct,
    /// Only the store confirms.
    WithoutStandby,
    /// Only the standby confirms.
    WithoutStore,
    /// Neither confirms, or too few directories work.
    Refusing,
    /// The operator has let the primary answer without either.
    Alone,
}

const ROWS: [(PairPromise, &str, &str); 6] = [
    (PairPromise::Store, "store", "DURABLE waits for the store, and survives the loss of both machines"),
    (PairPromise::Direct, "direct", "DURABLE survives the loss of any one of primary, standby and store"),
    (
        PairPromise::WithoutStandby,
        "without-standby",
        "DURABLE survives the loss of the primary, and waits for the store, because no standby keeps a relay log",
    ),
    (
        PairPromise::WithoutStore,
        "without-store",
        "DURABLE survives the loss of one machine, but the store lacks the latest messages; a restart, a broken link \
         or a full relay log would stop durable replies until it has them",
    ),
    (
        PairPromise::Refusing,
        "refusing",
        "durable requests are refused, because neither a standby nor the store takes them, or too few copies work; \
         bring the store or the copies back, or run plimsoll pair alone",
    ),
    (
        PairPromise::Alone,
        "alone",
        "the primary serves alone until it can replicate again; a takeover would set aside what it answers meanwhile",
    ),
];

impl PairPromise {
    fn row(self) -> &'static (PairPromise, &'static str, &'static str) {
        ROWS.iter().find(|(promise, ..)| *promise == self).expect("each promise has a row")
    }

    /// One word for programs.
    pub fn word(self) -> &'static str {
        self.row().1
    }

    /// `None`: a later version has sent this word.
    pub fn of_word(word: &str) -> Option<PairPromise> {
        ROWS.iter().find(|(_, other, _)| *other == word).map(|(promise, ..)| *promise)
    }

    /// What it means for the operator.
    pub fn description(self) -> &'static str {
        self.row().2
    }

    /// Whether the pair keeps less than its settings ask for, or is slower.
    pub fn needs_attention(self) -> bool {
        !matches!(self, PairPromise::Store | PairPromise::Direct)
    }

    /// Whether no reply is sent as durable before it is replicated.
    pub(crate) fn covers_durable(self) -> bool {
        self != PairPromise::Alone
    }
}
