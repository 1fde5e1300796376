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
    /// Fails for `shop.dead` if partitions of `shop` have their own logs of dead letters.
    pub(super) async fn check_has_all_dead_letters(&self, key: &StreamKey) -> Result<(), RequestError> {
        let name = name_of(&key.topic);
        if !layout::is_of_dead_letters(name) {
            return Ok(());
        }
        let reply = self.client.call(command::Partitions { topic: key.topic.clone() }).await;
        if let Some(PartitionList { logs, .. }) = unless(Code::NoTopic, reply)?
            && let Some(other) = logs.iter().find(|log| log.name != name)
        {
            let (name, other) = (unescape(name), unescape(&other.name));
            let message =
                format!("the dead letters of {name} are in a stream for each partition; name one, such as {other}");
            return Err(RequestError::new(Code::BadName, message));
        }
        Ok(())
    }

    /// The same for a read of this stream alone. If it has had letters it stays readable: they are in no other stream.
    pub(super) async fn check_is_worth_reading(&self, key: &StreamKey) -> Result<(), RequestError> {
        if layout::is_of_dead_letters(name_of(&key.topic))
            && let Err(error) = self.check_has_all_dead_letters(key).await
            && error.is(Code::BadName)
            && self.extent(key).await?.is_none_or(|extent| extent.end == 0)
        {
            return Err(error);
        }
        Ok(())
    }
}
