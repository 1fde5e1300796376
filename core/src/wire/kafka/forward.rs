//! The requests that a standby has its primary answer (`pair/forwarder.rs`). Clients send them to any broker, and few
//! repeat them after an error.

use super::exchange::Exchange;
use crate::api::command;
use alloc::vec::Vec;

const METADATA: i16 = 3;
const API_VERSIONS: i16 = 18;

/// The requests that clients send to any broker, though only the primary has the answer: DescribeAcls, CreateAcls,
/// DeleteAcls, DescribeConfigs, AlterConfigs, IncrementalAlterConfigs, DescribeUserScramCredentials,
/// AlterUserScramCredentials and ListConfigResources.
pub(super) const FOR_ANY_BROKER: [i16; 9] = [29, 30, 31, 32, 33, 44, 50, 51, 74];

/// A larger request is not forwarded (P13).
const REQUEST_BYTES_MAX: usize = 1 << 20;

/// What has come of a request.
pub(super) enum ForwardResult {
    /// The primary's response, without its length.
    Response(Vec<u8>),
    /// It has closed the connection, or was silent. The request may have taken effect.
    NoResponse,
    /// No primary is heard, or it is of an earlier version.
    NotSent,
}

/// `request`: with its header, and without its length.
pub(super) async fn forward(exchange: &Exchange, request: &[u8]) -> ForwardResult {
    if request.len() > REQUEST_BYTES_MAX {
        return ForwardResult::NotSent;
    }
    let input = with_length(request);
    match exchange.client.call(command::Forward { input: input.into() }).await {
        Ok(output) => {
            frames(&output).last().map_or(ForwardResult::NoResponse, |last| ForwardResult::Response(last.into()))
        }
        Err(_) => ForwardResult::NotSent,
    }
}

/// Asks the primary for a topic, which creates it if the settings and the client's rights allow that. Returns whether
/// it has the topic now. `None`: it has not answered.
pub(super) async fn ask_for_topic(exchange: &Exchange, name: &str) -> Option<bool> {
    let (count, length) = (1i32.to_be_bytes(), (name.len() as i16).to_be_bytes());
    let request = [&header(METADATA, 1)[..], &count, &length, name.as_bytes()].concat();
    let ForwardResult::Response(response) = forward(exchange, &request).await else { return None };
    // It ends with a node id, which is never 0, or else with an empty list of partitions.
    Some(!response.ends_with(&[0; 4]))
}

/// How many requests these bytes are. `None`: they have something that no standby forwards.
pub(crate) fn count_forwardable(input: &[u8]) -> Option<usize> {
    let mut bytes = 0;
    for request in frames(input) {
        let key = i16::from_be_bytes(*request.first_chunk()?);
        let is_allowed = [API_VERSIONS, METADATA].contains(&key) || FOR_ANY_BROKER.contains(&key);
        bytes += (is_allowed && request.len() <= REQUEST_BYTES_MAX).then_some(4 + request.len())?;
    }
    Some(frames(input).count()).filter(|count| (1..=2).contains(count) && bytes == input.len())
}

/// How many whole responses these bytes have.
pub(crate) fn count_responses(output: &[u8]) -> usize {
    frames(output).count()
}

/// With the correlation id 0, and an empty client id.
fn header(key: i16, version: i16) -> Vec<u8> {
    [&key.to_be_bytes()[..], &version.to_be_bytes(), &[0; 6]].concat()
}

fn with_length(frame: &[u8]) -> Vec<u8> {
    [&(frame.len() as u32).to_be_bytes(), frame].concat()
}

/// The whole ones, without their lengths.
fn frames(mut bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    core::iter::from_fn(move || {
        let (length, rest) = bytes.split_first_chunk()?;
        let (frame, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        bytes = rest;
        Some(frame)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_runs_only_what_a_standby_forwards() {
        let request = |key| with_length(&header(key, 1));
        assert_eq!(count_forwardable(&[request(API_VERSIONS), request(32)].concat()), Some(2));
        let with_rest = [&request(32)[..], b"\0"].concat();
        for other in [&request(0)[..], &request(20), &with_rest, b"DELETE @a\n", b""] {
            assert_eq!(count_forwardable(other), None);
        }
    }
}
