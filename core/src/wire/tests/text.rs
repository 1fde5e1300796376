//! Text as people type it is understood, and free text in a reply stays one value.

use crate::api::{ConsumerStatus, Input, PendingState, PendingStatus, Reply};
use crate::format::percent;
use crate::metric::Measured;
use crate::wire::line::LineCodec;
use crate::wire::redis::RedisCodec;
use crate::wire::{Codec, Next, RequestLimits};
use alloc::string::String;
use alloc::vec::Vec;
use alloc::{format, vec};
use bytes::Bytes;
use proptest::prelude::*;

const LIMITS: RequestLimits =
    RequestLimits { payload_bytes_max: 99, batch_bytes_max: 99, batch_messages_max: 9, lease_ms_max: 99 };

fn decode(text: &str) -> Next {
    let mut input = Input::default();
    input.push(Bytes::copy_from_slice(text.as_bytes()));
    LineCodec::new(LIMITS).next(&mut input)
}

fn encode(codec: &dyn Codec, reply: &Reply) -> String {
    let mut out = Vec::new();
    codec.encode(&mut out, reply);
    String::from_utf8(out).unwrap()
}

#[test]
fn verbs_and_levels_may_be_lower_case() {
    for request in [
        "PUB @t DURABLE x\n",
        "QUIET PUBN WRITTEN 1\nx\n",
        "PUBB ACCEPTED 1 9 META\n\0\0\0\0\0\0\0\x01x\n",
        "FETCH g 1 0 META\n",
        "CONFIRM g 1 2 REPLICATED\n",
        "SCRUB NOW\n",
    ] {
        assert!(matches!(decode(request), Next::Request(_) | Next::InForm(..)), "{request}");
        assert_eq!(decode(&request.to_lowercase()), decode(request));
    }
}

proptest! {

    #[test]
    fn free_text_comes_back_from_both_protocols(text in "(?s)(.|[ %=\n\r\u{a0}\u{85}]|%20){1,20}") {
        let state = PendingState::Reserved { connection: 1, peer: text.clone(), left_ms: 1 };
        let labels = vec![("copy", text.clone()), ("next", "x".into())];
        for (field, reply) in [
            ("copy", Reply::Metrics(vec![Measured { scope: "copy", labels, values: Vec::new() }])),
            ("name", Reply::Consumers(vec![ConsumerStatus { name: text.clone(), ..ConsumerStatus::default() }])),
            ("peer", Reply::Pending(vec![PendingStatus { offset: 0, deliveries: 1, idle_ms: 0, state, error: None, run: None }])),
        ] {
            let lines = encode(&LineCodec::new(LIMITS), &reply);
            let value = lines.split_whitespace().find_map(|word| word.strip_prefix(field)?.strip_prefix('=')).unwrap();
            prop_assert!(!value.contains(char::is_control));
            prop_assert_eq!(percent::decode(value.as_bytes()).unwrap(), text.as_bytes());
            let entry = format!("{field}\r\n${}\r\n{text}\r\n", text.len());
            prop_assert!(encode(&RedisCodec::new(LIMITS, 1), &reply).contains(&entry));
        }
    }
}
