//! A client for Plimsoll, a durable log broker.
//!
//! [`Client`] is blocking and needs no runtime. With the feature `tokio` there is also `AsyncClient`, with the same methods. A client is
//! one connection; use one for each thread or task.
//!
//! # Publish
//!
//! Each publish names a [`Level`]: how safe the message must be before the broker replies.
//!
//! ```no_run
//! use plimsoll_client::{Client, Level, Options, Publication};
//!
//! let mut client = Client::connect("127.0.0.1:7717", Options::default())?;
//! let receipt = client.publish("orders", Level::Default, &Publication::new(b"order 17 paid"))?;
//! println!("{} is {}", receipt.position, receipt.level.as_str());
//! # Ok::<(), plimsoll_client::Error>(())
//! ```
//!
//! [`Client::publish`] succeeds only if the message has that level.
//!
//! To publish fast, don't wait for each reply: send many messages with [`Client::publish_nowait`] and take the replies later
//! with [`Client::recv_reply`], in the same order. [`Publisher`] does that, and sends again what a full queue refused.
//!
//! # Consume with a group
//!
//! The broker remembers how far each group has read. Acknowledge a message after you have processed it: after a crash the
//! group continues after the last acknowledged message.
//!
//! ```no_run
//! use plimsoll_client::{Client, Delivered, Level, Options};
//!
//! let mut client = Client::connect("127.0.0.1:7717", Options::default())?;
//! loop {
//!     // At most 100 messages. Waits up to 30 seconds for the first one.
//!     let batch = client.fetch("orders", "billing", 100, 30_000, false)?;
//!     for delivered in batch.iter() {
//!         match delivered {
//!             Delivered::Message(message) => println!("{}", String::from_utf8_lossy(message.value)),
//!             // The broker removed these messages before this group had read them.
//!             Delivered::Gap { first, next } => println!("offsets {first} to {} are gone", next - 1),
//!         }
//!     }
//!     if let Some(last) = batch.last_position() {
//!         client.ack("orders", "billing", last, Level::Default)?;
//!     }
//! }
//! # #[allow(unreachable_code)]
//! # Ok::<(), plimsoll_client::Error>(())
//! ```
//!
//! # Work on a queue
//!
//! In a work queue many consumers share a group. The broker leases each message to one of them at a time, and hands it out
//! again when the lease ends without a confirmation. A [`Worker`] runs a handler for each message, and does the rest:
//!
//! ```no_run
//! use plimsoll_client::Worker;
//! # fn send_mail(_: &[u8]) -> std::io::Result<()> { Ok(()) }
//!
//! Worker::new("127.0.0.1:7717", "mails", "send").concurrency(4).run(|job| {
//!     send_mail(&job.value)?;
//!     Ok(())
//! })?;
//! # Ok::<(), plimsoll_client::Error>(())
//! ```
//!
//! These are the requests that it is made of:
//!
//! ```no_run
//! use plimsoll_client::{Client, Delivered, Level, Options};
//! # fn send_mail(_: &[u8]) -> bool { true }
//!
//! let mut client = Client::connect("127.0.0.1:7717", Options::default())?;
//! loop {
//!     // One message, leased for 60 seconds. Waits up to 30 seconds for it.
//!     let batch = client.reserve("mails", "send", 1, 30_000, 60_000, false)?;
//!     let job = batch.iter().find_map(|delivered| match delivered {
//!         Delivered::Message(message) => Some((message.position(), message.value.to_vec())),
//!         Delivered::Gap { .. } => None,
//!     });
//!     let Some((position, mail)) = job else { continue };
//!     if send_mail(&mail) {
//!         client.confirm("mails", "send", &[position], Level::Default)?;
//!     } else {
//!         // Another consumer can reserve it in 5 seconds.
//!         client.abort("mails", "send", position, 5_000, "not sent")?;
//!     }
//! }
//! # #[allow(unreachable_code)]
//! # Ok::<(), plimsoll_client::Error>(())
//! ```
//!
//! # Publish the results of a job exactly once
//!
//! A [`Transaction`] publishes the results and confirms the job, all or nothing. [`Worker::run_with_results`] commits
//! one for each job. Without a worker:
//!
//! ```no_run
//! use plimsoll_client::{Client, Level, Options, Publication, Transaction};
//! # let (mut client, position) = (Client::connect("127.0.0.1:7717", Options::default())?, plimsoll_client::Position::new(0, 0));
//!
//! let mut transaction = Transaction::new();
//! transaction.publish("invoices", &Publication::new(b"invoice 17")).confirm("orders", "billing", &[position]);
//! let committed = client.commit(Level::Default, &transaction)?;
//! println!("the invoice has offset {}", committed.results[0]);
//! # Ok::<(), plimsoll_client::Error>(())
//! ```
//!
//! # Partitions
//!
//! The name of a topic covers all its partitions, also those that are added later. A [`Position`] names a message.
//!
//! # When the connection is lost
//!
//! A request whose reply was lost may have been carried out or not. The client reports that
//! ([`Error::is_indeterminate`]), and only `publish` and `commit` repeat it, if it has an id. The next request connects again;
//! [`Options::reconnect_for`] says for how long it tries. While connections are lost without a successful request, as behind a proxy
//! whose broker is down, the time between them doubles from 20 ms to 2 s.
//!
//! A connection that the broker closed while the client was idle is replaced before anything is sent. If it was used to consume, the next
//! request of the consumer still fails once, because its position and leases may be gone.
//!
//! | lost reply | what is true then | what to do |
//! |---|---|---|
//! | to a publish | the message is stored completely, or not at all | publish it again with the same [`Publication::id`]: the broker stores it once. Without an id it may be stored twice |
//! | to `commit` | all parts were done, or none | if it confirms or acknowledges, go on: the input comes again if nothing was done. Otherwise as for a publish |
//! | to `fetch` or `ack` | the group continues at its committed offset | fetch again; messages that were not acknowledged come again |
//! | to `reserve` or `confirm` | the leases of the connection have ended | reserve again; messages that were not confirmed come again |
//! | the same, with [`Options::consumer`] | the leases go on until they run out | confirm again; what is refused was confirmed before, or comes again |
//!
//! # Several addresses
//!
//! Name a broker and its standbys, as in `"one:7717,two:7717"`, and the client connects to the one that serves. A broker that hangs for
//! [`Options::reply_timeout`], halts, is fenced or stops counts as a lost connection, and the next request looks for another. Set
//! [`Options::reconnect_for`] to more than a takeover takes. A program that reads by offset must handle [`Error::Diverged`].
//!
//! # Why a request was refused
//!
//! Decide by [`Error::is`] and [`Error::known_cause`], and never by a sentence.
//!
//! # When the broker has another version
//!
//! A broker before 0.8.0 is refused with [`Error::OldBroker`]. With a newer one than the client:
//!
//! - It may refuse a request with a code that this client doesn't know. [`BrokerError::known`] is then `None`, and
//!   [`BrokerError::code`] has the code as text. The request was refused all the same.
//! - It may reply to a publish with a level that this client doesn't know. The client then reports the level that was asked for.
//! - Fields that this client doesn't know are ignored.
//!
//! # Features
//!
//! `tokio` (off by default) adds `AsyncClient` and `Worker::run_async`.
//!
//! `tls` (off by default) adds `Options::tls`, for connections that are encrypted with TLS.

mod admin;
mod backoff;
mod cause;
mod client;
mod commit;
mod connection;
mod consume;
mod error;
mod failover;
mod features;
mod flows;
mod history;
mod in_flight;
mod job_ids;
mod job_search;
mod job_steps;
mod jobs;
mod kafka_groups;
mod kafka_transactions;
mod kafka_users;
mod keys;
mod level;
mod login;
mod measured;
mod options;
mod partitions;
mod pipeline;
mod place;
mod position;
mod publish;
mod publisher;
mod queue;
mod raw;
mod read_logs;
mod results;
mod resume;
mod schedules;
mod session;
mod socket;
#[cfg(test)]
mod tests;
#[cfg(feature = "tls")]
pub mod tls;
mod transaction;
mod transport;
pub mod wire;
mod worker;
mod worker_terms;

pub use admin::{GroupStatus, Hello, ScrubStatus, TopicStatus, TopicSummary};
pub use cause::Cause;
#[cfg(feature = "tokio")]
pub use client::AsyncClient;
pub use client::Client;
pub use commit::Committed;
pub use consume::Acknowledged;
pub use error::{BrokerError, Code, Error};
pub use failover::addresses;
#[doc(hidden)]
pub use features::Features;
pub use flows::{Flow, FlowJob, FlowJobs, FlowState, FollowUp};
#[doc(hidden)]
pub use job_ids::current_positions;
#[doc(hidden)]
pub use job_search::Searched;
pub use job_search::{FoundJobs, JobSearch};
pub use job_steps::{DoneJob, JobName, JobState, JobStep};
pub use jobs::{Failed, FailedPage, Redriven, Waiting};
pub use kafka_groups::{KAFKA_GROUP_PREFIX, KafkaAssignment, KafkaGroup, KafkaMember, KafkaOffset};
pub use kafka_transactions::{KafkaTransaction, KafkaTransactionPartition};
pub use kafka_users::{KafkaAcl, KafkaUser};
pub use keys::KeyBacklog;
pub use level::Level;
pub use login::Login;
pub use measured::Measured;
pub use options::Options;
pub use partitions::Partition;
pub use place::SeekTo;
pub use position::{ParsePositionError, Position};
pub use publisher::{Publisher, Summary};
pub use queue::{PendingState, PendingStatus, QueueStatus, Unconfirmed, WorkerStatus};
pub use raw::RawFrames;
pub use results::RESULT_BYTES_MAX;
pub use schedules::{NextRun, Recurring, Schedule, ScheduleMessage};
pub use socket::Socket;
pub use transaction::Transaction;
pub use wire::{Batch, Delivered, Due, Id, Message, Nulls, Publication, Receipt};
#[doc(hidden)]
pub use worker::policy as worker_policy;
pub use worker::{Delivery, HandlerError, Notice, Reject, RetryLater, Stopper, Worker};
