//! Creates a work queue in all partitions of a topic, for the [scripts](super::script) of every protocol.

use super::script::Client;
use crate::api::{NewQueue, QueueScope, command};
use crate::error::RequestError;
use crate::ordered::OrderedMap;
use alloc::boxed::Box;

/// Returns when the queue is durable in all logs of its scope.
///
/// Each repetition waits for the creations that run, and begins those again that have failed. An `OPEN` of a single log
/// must not do that. Its queue would not say that it is for the whole topic, so if the disk then had no room for the
/// other partitions, nobody would add them later, and their jobs would never run (P15).
pub(crate) async fn create_in_topic(client: &Client, topic: &str, queue: NewQueue) -> Result<QueueScope, RequestError> {
    let mut request = command::CreateQueue { topic: Some(topic.into()), queue: Box::new(queue) };
    let mut created = OrderedMap::new();
    loop {
        let scope = client.call(request.clone()).await?;
        if scope.new_logs.is_empty() {
            return Ok(QueueScope { new_logs: created, ..scope });
        }
        created.extend(scope.new_logs);
        request.queue.is_repeated = true;
    }
}
