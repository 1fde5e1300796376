//! A stream is one log. So the stream `shop.dead` has only the letters from before `shop` had partitions, and must not
//! look like all of them.

use super::words::StreamKey;
use super::{RunningCommand, unless};
use crate::api::{PartitionList, command, name_of};
use crate::error::{Code, RequestError};
use crate::format::layout;
use crate::format::names::unescape;
use alloc::format;

impl RunningCommand {
    /// Fails if one of the streams is `shop.dead`, and a log with dead letters of `shop` is not among them.
    pub(super) async fn check_has_all_dead_letters(&self, keys: &[&StreamKey]) -> Result<(), RequestError> {
        for key in keys.iter().filter(|key| key.is_of_dead_letters()) {
            let reply = self.client.call(command::Partitions { topic: key.topic.clone() }).await;
            if let Some(PartitionList { logs, .. }) = unless(Code::NoTopic, reply)?
                && let Some(other) = logs.iter().find(|log| keys.iter().all(|key| log.name != name_of(&key.topic)))
            {
                let (name, other) = (unescape(name_of(&key.topic)), unescape(&other.name));
                let advice = format!("read {other} too, in the same XREAD or XREADGROUP");
                let message = format!("the dead letters of {name} are in a stream for each partition; {advice}");
                return Err(RequestError::new(Code::BadName, message));
            }
        }
        Ok(())
    }
}

impl StreamKey {
    pub(super) fn is_of_dead_letters(&self) -> bool {
        layout::is_of_dead_letters(name_of(&self.topic))
    }
}
