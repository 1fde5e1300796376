//! The commands for an ordered group. `partition/requests.rs` runs them.

use super::table::commands;
use crate::access::Right::{Consume, Manage};
use crate::api::{Level, Messages, Reply, SeekTo, TopicRef};
use alloc::string::String;

commands! {
    GroupCommand for Request::Group { topic: TopicRef, group: String };

    /// `meta`: each message comes with its time, key and headers.
    Fetch { max: u64, wait_ms: u64, meta: bool }
        verb "FETCH", needs Consume, returns Messages { Reply::Messages { messages, .. } => messages };

    /// Acknowledges all messages up to and including `offset`. Without a level it is `DURABLE`, which the reply does
    /// not say.
    Ack { offset: u64, level: Option<Level> }
        verb "ACK", needs Consume, returns u64 { Reply::Acked { committed, .. } => committed };

    Seek { to: SeekTo } verb "SEEK", needs Consume, changes true, returns u64 { Reply::Sought { offset } => offset };

    /// Pauses or resumes an ordered group or a work queue.
    Pause { pauses: bool } verb if *pauses { "PAUSE" } else { "RESUME" }, needs Manage, changes true;

    /// Deletes an ordered group or a work queue.
    DeleteGroup verb "DELETE", needs Manage, changes true;
}
