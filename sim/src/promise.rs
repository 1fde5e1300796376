//! The promises of docs/promises.md, and how a broken one is reported.

/// A promise that was not kept.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Broken {
    /// Its number, `P1` … `P18`.
    pub promise: &'static str,
    /// What happened, and what it contradicts.
    pub what: String,
}

/// The promises by number, each in a few words.
pub const PROMISES: [(&str, &str); 18] = [
    ("P1", "durable survives"),
    ("P2", "dense offsets"),
    ("P3", "reply after effect"),
    ("P4", "readers below the line"),
    ("P5", "progress is kept"),
    ("P6", "at least once"),
    ("P7", "corruption is refused"),
    ("P8", "a torn tail never blocks"),
    ("P9", "recovery can be interrupted"),
    ("P10", "fail-stop"),
    ("P11", "a full disk is not a crash"),
    ("P12", "retention keeps what it must"),
    ("P13", "bounded"),
    ("P14", "one reply"),
    ("P15", "reserve, confirm"),
    ("P16", "dedup"),
    ("P17", "same seed, same run"),
    ("P18", "replicated survives the disk"),
];

/// The result of a check.
pub(crate) type Check = Result<(), Broken>;

/// The error of a check that fails.
pub(crate) fn broken<T>(promise: &'static str, what: impl Into<String>) -> Result<T, Broken> {
    Err(Broken { promise, what: what.into() })
}

/// What a run of clients of streams, or of jobs, has done.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Counts {
    /// Replies that were checked.
    pub replies: u64,
    /// Messages that work queues have delivered.
    pub delivered: u64,
    /// Commands that were without a reply at a crash.
    pub interrupted: u64,
}
