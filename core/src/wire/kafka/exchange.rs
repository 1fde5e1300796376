//! One request of a Kafka client while it runs, and what its connection remembers between requests.

use super::encode::Writer;
use super::failure::{Failure, INVALID_TOPIC, KafkaResult, UNKNOWN_TOPIC_OR_PARTITION, checked};
use super::fetch_session::FetchSessions;
use super::scram::Conversation;
use crate::access::Right;
use crate::api::{Cluster, Command, Level, Reply, Request, TopicPartition, TopicView, command};
use crate::budget::meter;
use crate::effect::ConnectionId;
use crate::error::{Code, RequestError};
use crate::format::kafka_fields::FieldReader;
use crate::format::names;
use crate::ordered::OrderedMap;
use crate::scram::Algorithm;
use crate::scripts::script::Client;
use alloc::boxed::Box;
use alloc::format;
use alloc::rc::Rc;
use alloc::string::String;
use alloc::sync::Arc;
use alloc::vec::Vec;
use core::cell::{Cell, RefCell};
use core::ops::RangeInclusive;
use core::pin::Pin;

/// The memory for an entry of a map, beside its name.
const MAP_ENTRY_BYTES: usize = 128;
/// Less [work](crate::budget::meter) than this is not worth a pause.
const PAUSE_WORK_MIN: u64 = 256;

/// A kind of request.
pub(super) struct Api {
    pub(super) key: i16,
    /// Those that are offered.
    pub(super) versions: RangeInclusive<i16>,
    /// The first version that has varints and tagged fields.
    pub(super) flexible_from: Option<i16>,
    pub(super) handle: fn(&mut Exchange) -> RequestHandler<'_>,
}

impl Api {
    pub(super) fn is_flexible(&self, version: i16) -> bool {
        self.flexible_from.is_some_and(|first| version >= first)
    }
}

/// Reads a request and writes its response. `None` closes the connection without a response.
type RequestHandler<'a> = Pin<Box<dyn Future<Output = Option<()>> + 'a>>;

/// How a standby answers a request that needs the primary.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Redirection {
    Code(i16),
    /// Mostly with `NOT_LEADER_OR_FOLLOWER`.
    AsDuringStart,
    /// It closes the connection. Clients give up at any code, but repeat a request that gets no response.
    NoResponse,
}

/// What a connection remembers.
#[derive(Default)]
pub(super) struct Connection {
    sasl: Sasl,
    /// Until the client has signed in, its tokens come without a header, as after version 0 of SaslHandshake.
    pub(super) has_bare_tokens: bool,
    /// As whom it has signed in with SASL.
    pub(super) user: Option<String>,
    /// The topics that it has fetched by id.
    topics: OrderedMap<u128, Arc<str>>,
    /// One of those may have been deleted.
    pub(super) has_outdated_topics: bool,
    pub(super) fetches: FetchSessions,
    /// The memory of `topics` and `sasl`.
    bytes: usize,
    /// By partition and producer. Later batches are on their way already.
    pub(super) refused: OrderedMap<(TopicPartition, u64), RefusedBatches>,
    /// The sequence of the last batch that was refused because the broker did not serve yet. The producer may have sent
    /// that to the other broker of a pair since.
    pub(super) redirected: OrderedMap<(TopicPartition, u64), u32>,
    /// By what its client has said in ApiVersions. `None`: it has sent none, or a standby forwards its request.
    pub(super) may_be_librdkafka: Option<bool>,
    /// See [`Codec::take_suspect`](crate::wire::Codec::take_suspect).
    pub(super) suspect: Option<Arc<str>>,
    /// No further request is run.
    pub(super) is_ended: bool,
}

impl Connection {
    pub(super) fn new(id: ConnectionId) -> Connection {
        Connection { fetches: FetchSessions::new(id), ..Connection::default() }
    }

    pub(super) fn replace_sasl(&mut self, next: Sasl) -> Sasl {
        self.bytes = self.bytes - self.sasl.memory() + next.memory();
        core::mem::replace(&mut self.sasl, next)
    }

    pub(super) fn signed_in(&mut self, user: &str) {
        self.user = Some(user.into());
        self.has_bare_tokens = false;
        // They have what the previous user was allowed to read (P14).
        self.fetches.clear();
    }

    pub(super) fn topics(&self) -> &OrderedMap<u128, Arc<str>> {
        &self.topics
    }

    pub(super) fn set_topics(&mut self, topics: OrderedMap<u128, Arc<str>>) {
        self.bytes = self.sasl.memory() + topics.values().map(|name| MAP_ENTRY_BYTES + name.len()).sum::<usize>();
        self.topics = topics;
        self.has_outdated_topics = false;
    }

    /// What it keeps between requests (P13).
    pub(super) fn memory(&self) -> usize {
        let batches = self.refused.len() + self.redirected.len();
        self.bytes + self.fetches.memory() + batches * (MAP_ENTRY_BYTES + names::ESCAPED_BYTES_MAX)
    }
}

/// The batches of one producer that were refused in a row, by their sequences.
pub(super) struct RefusedBatches {
    pub(super) first: u32,
    pub(super) last: u32,
    /// The error of the last one.
    pub(super) code: i16,
}

/// Which token of a sign-in comes next.
#[derive(Default)]
pub(super) enum Sasl {
    #[default]
    NotBegun,
    Plain,
    ScramFirst(Algorithm),
    ScramFinal(Box<Conversation>),
}

impl Sasl {
    fn memory(&self) -> usize {
        if let Sasl::ScramFinal(conversation) = self { conversation.memory() } else { 0 }
    }
}

/// A request, and its response as far as that is written.
pub(super) struct Exchange {
    pub(super) client: Client,
    pub(super) connection: Rc<RefCell<Connection>>,
    /// All requests that are served.
    pub(super) apis: &'static [Api],
    pub(super) version: i16,
    pub(super) client_id: String,
    pub(super) request: FieldReader,
    pub(super) response: Writer,
    /// The memory of the bytes of the request, and of anything else that neither `request` nor `response` counts.
    pub(super) kept_bytes: usize,
    /// How many steps were taken for entries, and for how many of them and of the entries themselves it has paused.
    pub(super) steps: Cell<u64>,
    pub(super) paused_for: Cell<u64>,
    /// The memory of messages that it has read, and keeps while it runs other commands.
    pub(super) read_bytes: Cell<usize>,
    /// The level of `acks=all`, and of commits.
    pub(super) safest: Level,
    /// The largest message of a topic without a limit of its own.
    pub(super) message_bytes_max: u32,
    /// `None`: the broker is no standby.
    pub(super) redirection: Option<Redirection>,
    /// See [`Redirection::NoResponse`].
    pub(super) drops_response: Cell<bool>,
}

impl Exchange {
    /// All that the request makes the broker hold now (P13).
    pub(super) fn memory(&self) -> usize {
        self.kept_bytes + self.read_bytes.get() + self.request.memory() + self.response.memory()
    }

    /// Counts its memory and its work, and lets other clients have their turns (P13). A loop over the entries of a
    /// request calls this for each, because an entry that is refused needs no operation.
    pub(super) async fn next_entry(&self) {
        self.client.set_memory_usage(self.memory());
        self.steps.update(|steps| steps + 1);
        let done = self.steps.get() + self.request.entries() as u64;
        let work = (done - self.paused_for.get()) * meter::REQUEST;
        if work >= PAUSE_WORK_MIN {
            self.paused_for.set(done);
            self.client.pause(work).await;
        }
    }

    pub(super) async fn run(&self, request: Request, of_error: fn(RequestError) -> Failure) -> KafkaResult<Reply> {
        self.next_entry().await;
        let result = self.client.run(request).await;
        if let Some(redirection) = self.redirection
            && let Some(error) = result.as_ref().err().filter(|error| error.code() == Code::Starting)
        {
            self.drops_response.set(redirection == Redirection::NoResponse);
            if let Redirection::Code(code) = redirection {
                return Err(Failure::new(code, error.message.clone()));
            }
        }
        checked(result, of_error)
    }

    /// Runs a command. `of_error` chooses Kafka's code for an error that all protocols have.
    pub(super) async fn call<C: Command>(
        &self,
        command: C,
        of_error: fn(RequestError) -> Failure,
    ) -> KafkaResult<C::Output> {
        self.run(command.into(), of_error).await.map(C::output)
    }

    /// Runs a command about a topic.
    pub(super) async fn command<C: Command>(&self, command: C) -> KafkaResult<C::Output> {
        self.run(command.into(), Failure::of_topic).await.map(C::output)
    }

    /// The escaped name of a topic for which the client has this right. It need not exist.
    pub(super) async fn authorize(&self, right: Right, name: &str) -> KafkaResult<Arc<str>> {
        self.next_entry().await;
        let topic = topic(name)?;
        self.command(command::Authorize { right, topic: topic.clone() }).await.map(|_| topic)
    }

    /// The topics with these escaped names, or all.
    pub(super) async fn cluster(&self, topics: Option<Vec<Arc<str>>>) -> KafkaResult<Cluster> {
        self.command(command::DescribeCluster { topics }).await
    }

    /// The escaped name of a topic that exists, and its state.
    pub(super) async fn topic(&self, name: &str) -> KafkaResult<(Arc<str>, TopicView)> {
        self.next_entry().await;
        let (name, view) = self.cluster(Some(Vec::from([topic(name)?]))).await?.topics.remove(0);
        Ok((name, view.map_err(Failure::of_topic)?))
    }

    /// The escaped names of all topics, by their ids.
    pub(super) async fn topics_by_id(&self) -> KafkaResult<OrderedMap<u128, Arc<str>>> {
        Ok(self
            .cluster(None)
            .await?
            .topics
            .into_iter()
            .filter_map(|(name, view)| Some((view.ok()?.id, name)))
            .collect())
    }
}

/// The escaped form of a name.
pub(super) fn topic(name: &str) -> KafkaResult<Arc<str>> {
    let name = names::check(name.as_bytes()).map_err(|why| Failure::new(INVALID_TOPIC, why))?;
    Ok(names::escape(name).into())
}

/// The same for a topic that is to be created. Other protocols allow more names, and Kafka's clients can use those topics too.
pub(super) fn new_topic(name: &str) -> KafkaResult<Arc<str>> {
    let is_legal = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte));
    if !is_legal || [".", ".."].contains(&name) || name.len() > names::BYTES_MAX {
        return Err(Failure::new(INVALID_TOPIC, "Kafka's names have up to 249 of the characters A-Z a-z 0-9 . _ -"));
    }
    topic(name)
}

pub(super) fn place(topic: &KafkaResult<Arc<str>>, index: i32) -> KafkaResult<TopicPartition> {
    let index = index
        .try_into()
        .map_err(|_| Failure::new(UNKNOWN_TOPIC_OR_PARTITION, format!("there is no partition {index}")));
    Ok(TopicPartition { topic: topic.clone()?, index: index? })
}
