//! The arguments that name a topic, or every topic.

use super::connection::{Connection, topic_name};
use super::topic_names;
use super::view::ViewArgs;
use plimsoll_client::{Client, Code, Error};
use plimsoll_core::format::layout;

/// A topic and its broker.
#[derive(clap::Args, Debug)]
pub(crate) struct TopicAddress {
    /// The topic. @TOPIC is short for this
    #[arg(long, value_name = "TOPIC", value_parser = topic_name, add = topic_names::completer(), default_value = layout::DEFAULT_TOPIC)]
    pub(crate) topic: String,
    #[command(flatten)]
    pub(crate) connection: Connection,
}

/// The arguments of a verb that prints a list.
#[derive(clap::Args, Debug)]
pub(crate) struct Listing {
    /// List for every topic
    #[arg(long, conflicts_with = "topic")]
    pub(crate) all: bool,
    #[command(flatten)]
    pub(crate) view: ViewArgs,
    #[command(flatten)]
    pub(crate) at: TopicAddress,
}

/// Something of a topic: its name, and what it is.
pub(crate) type OfTopic<T> = (String, T);

/// Calls `ask` for a topic, or for each of its partitions if the broker says that it has several.
pub(crate) fn each_partition<T>(
    client: &mut Client,
    topic: &str,
    ask: impl Fn(&mut Client, &str) -> Result<T, Error>,
) -> Result<Vec<OfTopic<T>>, Error> {
    match ask(client, topic) {
        Err(error) if error.is(Code::BadName) => {
            client.partitions(topic)?.into_iter().map(|log| ask(client, &log.name).map(|of| (log.name, of))).collect()
        }
        result => Ok(vec![(topic.to_owned(), result?)]),
    }
}
