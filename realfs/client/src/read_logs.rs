//! Reading several logs with one request, which waits for any of them.

use crate::client::requests;
use crate::error::Error;
use crate::session::Session;
use crate::transport::Transport;
use crate::wire::{Batch, Word, percent};

requests! {
    /// As `read`, for 1 to 100 topics or partitions, each with its first offset. They share `max`, and
    /// [`Batch::by_log`] separates them. Unlike `read`, it does not notice that a failover has changed a log.
    fn read_logs(from: &[(&str, u64)], max: u64, wait_ms: u64, meta: bool) -> Batch<'_> {
        read_logs(from, max, wait_ms, meta)
    }
}

impl<T: Transport> Session<T> {
    async fn read_logs(
        &mut self,
        from: &[(&str, u64)],
        max: u64,
        wait_ms: u64,
        meta: bool,
    ) -> Result<Batch<'_>, Error> {
        if from.is_empty() {
            return Err(Error::Request("read_logs needs at least one log".into()));
        }
        let names: Vec<String> = from.iter().map(|(name, _)| topic_word(name)).collect();
        let mut words = Vec::new();
        for (name, (_, offset)) in names.iter().zip(from) {
            words.extend([Word::Text(name), Word::Number(*offset)]);
        }
        words.extend([Word::Number(max), Word::Number(wait_ms), Word::Meta(meta)]);
        self.messages("READ", None, &words, wait_ms).await
    }
}

fn topic_word(name: &str) -> String {
    let mut word = b"@".to_vec();
    percent::encode_name(&mut word, name);
    String::from_utf8_lossy(&word).into_owned()
}
