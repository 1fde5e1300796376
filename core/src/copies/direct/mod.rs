//! Direct replication: the standby of a pair forces the primary's changes in a **relay log**, so that a durable reply
//! need not wait for the object store (P18, decision 25).
//!
//! ```text
//!   primary ── batches of changes ──▶ standby: relay log
//!      │    ◀── acknowledgements ────    │
//!      │ uploads                         │ replays the rest at a takeover
//!      ▼                                 ▼
//!   store: the topics up to a position, and a record that names the relay log
//! ```
//!
//! 1. The standby connects, and forces an empty relay log. The primary then writes that log's id into the store's
//!    **record**. From now on nobody can take over without the log, so the standby's acknowledgements count.
//! 2. The primary sends every change of its topics to both. A reply waits for whichever has it first.
//! 3. The record says how far the store has come, and the standby trims its log up to there.
//! 4. When the connection ends, replies wait for the store again. The record goes once the store has all earlier changes.
//! 5. A takeover first carries out in the store what only the relay log has.
//!
//! | file | side | what it does |
//! |---|---|---|
//! | `primary.rs` | primary | takes the connection's events, and says when a session or the record has to change |
//! | `sender.rs` | primary | the life of a session: batches and acknowledgements |
//! | `pacing.rs` | primary | how far replies may run ahead of the store, and how often that gets an upload |
//! | `record.rs` | primary | writes and removes the store's record |
//! | `relay_log.rs` | standby | appends, forces, acknowledges and trims |
//! | `replay.rs` | takeover | brings the store up to date from the relay log |
//! | `format.rs` | all | the bytes of the record, the batches and the log |
//! | `promise.rs` | all | what a durable reply means right now |
//!
//! `maintenance/replication.rs` runs the primary's tasks, and `pair/standby/` owns the relay log. The backend only carries
//! the bytes of a [`RelayChannel`].

pub mod format;
mod pacing;
mod primary;
mod promise;
pub(crate) mod record;
mod relay_log;
pub(super) mod replay;
mod sender;

pub(crate) use pacing::RecordWork;
pub(crate) use primary::{DirectState, wants_relay};
pub use promise::PairPromise;
pub(crate) use relay_log::RelayLog;
pub(crate) use replay::RelayEnd;
pub use sender::RelayChannel;
pub(crate) use sender::{Relay, RelayState};
