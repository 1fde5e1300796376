//! The two clients. Both do the same ([`Session`]): one blocks its thread, the other lets a runtime do other work.
//!
//! The verbs are grouped by what they are for, in files such as `publish.rs` and `queue.rs`. Each is defined once, for both.

use crate::error::Error;
use crate::level::Level;
use crate::options::Options;
use crate::session::Session;
#[cfg(feature = "tokio")]
use crate::transport::Polled;
use crate::transport::{Blocking, now};
use crate::wire::{Publication, Receipt, encode_publish};
use std::os::unix::net::UnixStream;

/// A connection to a broker, for programs that block. The crate's documentation has examples, and says what a lost connection means.
#[derive(Debug)]
pub struct Client(pub(crate) Session<Blocking>);

/// A connection to a broker, for programs that use tokio. It has the same methods as [`Client`].
///
/// A method whose future is dropped before it is done may have been carried out or not. The next request then begins a new connection.
/// [`AsyncClient::recv_reply`] and [`AsyncClient::flush`] are exceptions: call them again, and they go on. A dropped
/// [`AsyncClient::publish_nowait`] has published nothing.
#[cfg(feature = "tokio")]
#[derive(Debug)]
pub struct AsyncClient(pub(crate) Session<Polled>);

/// Defines requests as methods of both clients. Each names a method of [`Session`], and what that is given.
macro_rules! requests {
    ($($(#[$doc:meta])* fn $name:ident($($arg:ident: $type:ty),* $(,)?) -> $reply:ty { $how:ident($($given:expr),* $(,)?) })*) => {
        impl crate::Client {
            $(
                $(#[$doc])*
                ///
                /// # Errors
                /// Every kind of [`Error`](crate::Error).
                pub fn $name(&mut self, $($arg: $type),*) -> Result<$reply, crate::Error> {
                    crate::transport::now(self.0.$how($($given),*))
                }
            )*
        }
        #[cfg(feature = "tokio")]
        impl crate::AsyncClient {
            $(
                $(#[$doc])*
                ///
                /// # Errors
                /// Every kind of [`Error`](crate::Error).
                pub async fn $name(&mut self, $($arg: $type),*) -> Result<$reply, crate::Error> {
                    self.0.$how($($given),*).await
                }
            )*
        }
    };
}
pub(crate) use requests;

/// Defines the methods that begin a connection, publish, or only look at the client. `$now` runs what they wait for.
macro_rules! client {
    ($client:ident, $($async:ident)?, $($await:ident)?, $now:path) => {
        impl $client {
            /// Connects to `host:port`, or to the Unix socket `unix:/path`. Of several addresses with commas between them, it takes the
            /// broker that serves, now and after each lost connection.
            ///
            /// # Errors
            /// [`Error::Connect`], [`Error::OldBroker`], and [`Error::Broker`] if the broker refuses the user.
            pub $($async)? fn connect(address: &str, options: Options) -> Result<$client, Error> {
                $now(Session::connect(address, options))$(.$await)?.map($client)
            }

            /// A client over a connection that exists already, to a broker in the same process. `address` is for
            /// messages. Signs in, if the options say so. After the connection was lost, every request fails with
            /// [`Error::Connect`].
            ///
            /// # Errors
            /// [`Error::Connect`], and [`Error::Broker`] if the broker refuses the user.
            #[doc(hidden)]
            pub $($async)? fn over(stream: UnixStream, address: &str, options: Options) -> Result<$client, Error> {
                $now(Session::over(stream, address, options))$(.$await)?.map($client)
            }

            /// The broker's address, as it was given when the client connected.
            pub fn address(&self) -> &str {
                &self.0.address
            }

            /// The one of several addresses to which the client is connected, or was last.
            pub fn current_address(&self) -> &str {
                self.0.current_address()
            }

            /// Makes a client with one address act as with several: for a name or a proxy that leads to another broker after a takeover.
            #[must_use]
            pub fn with_failover(mut self) -> $client {
                self.0.fails_over = self.0.reconnects;
                self
            }

            /// For the broker's HTTP API. It holds from the next request on.
            #[doc(hidden)]
            pub fn introduce_worker(&mut self, terms: &crate::worker_terms::WorkerTerms<'_>) {
                self.0.introduce_worker(terms);
            }

            /// Tells the broker that the clients with this random number run their jobs in one process. A job that may
            /// have killed such a process then runs alone before it is given up. No publish may be in flight.
            #[doc(hidden)]
            pub fn join_worker(&mut self, worker: u64) {
                self.0.join_worker(worker);
            }

            /// Sends the publishes that were gathered. If that fails, the next `recv_reply` reports it.
            pub $($async)? fn flush(&mut self) {
                $now(self.0.flush())$(.$await)?
            }

            /// Publishes a message without waiting for the reply. Take the reply later with `recv_reply`.
            ///
            /// Messages gather in a buffer. They are sent when it has 64 KiB, at `flush`, and at `recv_reply`. The caller decides
            /// how many publishes are in flight at once. A client that is dropped discards its buffer.
            ///
            /// # Errors
            /// [`Error::Connect`] and [`Error::Request`]: nothing was sent.
            pub $($async)? fn publish_nowait(
                &mut self,
                topic: &str,
                level: Level,
                message: &Publication<'_>,
            ) -> Result<(), Error> {
                $now(self.0.publish_nowait(level, |out| encode_publish(out, topic, level, message)))$(.$await)?
            }

            /// As `publish_nowait`, for a request that was made with [`encode_publish`](crate::wire::encode_publish) or
            /// [`encode_batch`](crate::wire::encode_batch). `level` is the level that the request names.
            ///
            /// # Errors
            /// [`Error::Connect`].
            pub $($async)? fn publish_encoded(&mut self, level: Level, request: &[u8]) -> Result<(), Error> {
                let copy = |out: &mut Vec<u8>| {
                    out.extend_from_slice(request);
                    Ok(())
                };
                $now(self.0.publish_nowait(level, copy))$(.$await)?
            }

            /// The result of the oldest publish in flight. Sends what was gathered, and waits for the reply. `None` if no
            /// publish is in flight. Unlike `publish`, it repeats nothing.
            pub $($async)? fn recv_reply(&mut self) -> Option<Result<Receipt, Error>> {
                $now(self.0.recv_reply())$(.$await)?
            }

            /// Whether `recv_reply` would return a result without waiting.
            pub fn has_reply(&mut self) -> bool {
                self.0.has_reply()
            }

            /// Frees the memory of large requests and replies. Otherwise the client keeps it for the next ones.
            pub fn free(&mut self) {
                self.0.free();
            }

            /// Whether the next request can use the connection: it is not lost, and no reply is awaited on it.
            pub fn is_ready(&mut self) -> bool {
                self.0.is_ready()
            }

            /// How many publishes have a reply that `recv_reply` has not returned yet.
            pub fn in_flight(&self) -> u64 {
                self.0.in_flight()
            }
        }
    };
}

client!(Client, , , now);
#[cfg(feature = "tokio")]
client!(AsyncClient, async, await, core::convert::identity);
