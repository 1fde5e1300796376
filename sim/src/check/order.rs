//! Responses come in the order of their requests, and leave none out, also just before a connection ends (P14).

use crate::history::call::Moment;
use crate::kafka::wire;
use crate::promise::{Check, broken};

/// `unread`: the last bytes for a Kafka client, from a broker that has halted or closed the connection. `open`: its
/// requests, oldest first.
pub(crate) fn last_responses(mut unread: Vec<u8>, open: impl IntoIterator<Item = Moment>) -> Check {
    let mut open = open.into_iter().map(|moment| moment as u16);
    while let Some((number, _)) = wire::take(&mut unread) {
        let expected = open.next();
        if expected != Some(number) {
            return broken("P14", format!("a client that waits for response {expected:?} gets {number}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A response to version 0 of Heartbeat.
    fn response(number: u8) -> Vec<u8> {
        vec![0, 0, 0, 6, 0, number, 12, 0, 0, 0]
    }

    #[test]
    fn p14_only_the_last_responses_may_be_missing() {
        assert!(last_responses([response(1), response(2)].concat(), [1, 2, 3]).is_ok());
        assert!(last_responses(response(2), [1, 2]).is_err());
        assert!(last_responses([response(1), response(1)].concat(), [1]).is_err());
    }
}
