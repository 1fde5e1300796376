//! Written against commit 0722fae, where the client was a module of `plimsoll`.

#![allow(deprecated)]

use super::with_broker;
use plimsoll::client::{Client, Error, Options, Outcome, Publication, Publisher, wire};
use plimsoll_core::error::Code;
use plimsoll_core::protocol::{GroupStatus, Level, PendingState, SeekTo};
use plimsoll_core::{message, record};
use std::time::Duration;

/// The example at the top of `client.rs`. Only the address differs.
fn example(address: &str) -> Result<(), Error> {
    let mut client = Client::connect(address, Options::default())?;
    for text in ["one", "two", "three"] {
        client.publish_nowait(None, Level::Durable, &Publication::new(text.as_bytes()))?;
    }
    while let Some(outcome) = client.recv_reply() {
        match outcome {
            Outcome::Stored { offset, level } => println!("{offset} is {}", level.as_str()),
            Outcome::Refused(error) => println!("not stored: {error}"),
            Outcome::Unknown => println!("nobody knows: {:?}", client.loss()),
        }
    }
    Ok::<(), plimsoll::client::Error>(())
}

#[test]
fn the_example_publishes_and_consumers_get_its_messages() {
    with_broker(|address| {
        example(address)?;
        let minute = Duration::from_secs(60);
        let mut client = Client::connect(
            address,
            Options { connect_timeout: minute, reply_timeout: minute, reconnect_for: minute },
        )?;
        assert_eq!(client.status(None)?.durable, 3);
        assert_eq!(client.seek(None, "group", SeekTo::Offset(1))?, 1);
        assert_eq!(client.fetch(None, "group", 9, 0, false)?.messages(), 2);
        assert_eq!(client.ack(None, "group", 1)?, 2);
        let groups: Vec<GroupStatus> = client.groups(None)?;
        assert_eq!((groups[0].committed, groups[0].lag), (2, 1));
        assert_eq!(client.reserve(None, "queue", 1, 0, 600_000, false)?.messages(), 1);
        assert!(matches!(client.pending(None, "queue", 0, 9)?[0].state, PendingState::Reserved { .. }));
        client.confirm(None, "queue", &[0])?;
        assert_eq!(client.queues(None)?[0].confirmed, 1);
        assert!(client.status(Some("missing")).unwrap_err().is(Code::NoTopic));
        client.quit()
    });
}

#[test]
fn every_way_to_publish() {
    with_broker(|address| {
        let stored = |offset| Outcome::Stored { offset, level: Level::Durable };
        let mut client = Client::connect(address, Options::default())?;
        let message = Publication { value: b"a", key: Some(b"k"), headers: &[], id: Some((7, 1)) };
        assert_eq!(client.publish(None, Level::Durable, &message)?, stored(0));
        assert_eq!(client.publish_batch(None, Level::Durable, None, &[b"b", b"c"])?, stored(1));
        let mut request = Vec::new();
        wire::encode_publish(&mut request, None, Level::Durable, &message)?;
        client.publish_encoded(&request)?;
        assert_eq!(client.recv_reply(), Some(stored(0)));
        let mut publisher = Publisher::new(client, None, Level::Durable, 4, true).in_batches(9, 99).with_ids(8, 0);
        publisher.push(&Publication::new(b"d"))?;
        publisher.settle()?;
        assert_eq!((publisher.summary().last_offset, publisher.summary().level), (Some(3), Some(Level::Durable)));
        publisher.finish().1.map_or(Ok(()), Err)
    });
}

#[test]
fn frames_are_built_and_read() {
    let (id, headers) = (Some((7, 1)), [("name", "value")]);
    let (mut single, mut batch) = (Vec::new(), 1u32.to_be_bytes().to_vec());
    message::encode_head(&mut single, id, Some(b"k"), &headers);
    message::encode_batched_head(&mut batch, id, 1);
    for (mut body, kind, size) in [
        (single, message::flags(true, true, true), message::body_bytes(true, Some(b"k"), &headers, 1)),
        (batch, record::Kind::Batch as u8, message::batch_bytes(true, 1, 5)),
    ] {
        body.push(b'v');
        assert_eq!(body.len(), size);
        let mut bytes = Vec::new();
        record::encode(&mut bytes, record::Salt(1), 5, 0, kind, 1, |out| out.extend_from_slice(&body));
        let record::Decoded::Frame(frame) = record::decode(&bytes, record::Salt(1)) else { panic!("a frame") };
        let (offset, first) = message::messages(&frame).unwrap().next().unwrap();
        assert_eq!((offset, first.value, message::producer_of(&frame)), (5, &b"v"[..], id));
    }
}

/// Every public item outside `planted`.
#[allow(unused_imports)]
mod paths {
    use plimsoll::cli::{Cli as _, EXIT_USAGE as _, run as _};
    use plimsoll::client::wire::{
        Batch as _, BatchParser as _, Delivered as _, Inbox as _, Message as _, Progress as _, Publication as _,
        PublishReply as _, append_to_batch as _, encode_batch as _, encode_publish as _, publish_reply as _,
    };
    use plimsoll::client::{
        Batch as _, BrokerError as _, Client as _, Delivered as _, Error as _, Hello as _, Message as _, Options as _,
        Outcome as _, Publication as _, Publisher as _, RawFrames as _, Summary as _,
    };
    use plimsoll::disk::{Completion as _, Disk as _};
    use plimsoll::driver::{
        EXIT_CORRUPT as _, EXIT_DIRECTORY as _, EXIT_HALTED as _, EXIT_LISTEN as _, EXIT_STOPPED as _, EXIT_USAGE as _,
        Reload as _, Reloaded as _, ServeOptions as _, serve as _,
    };
    use plimsoll::report::LogFormat as _;
    use plimsoll_core::broker::Broker as _;
    use plimsoll_core::config::{Config as _, Reload as _};
    use plimsoll_core::effect::{
        ConnectionId as _, DirEntry as _, Effect as _, EffectId as _, Effects as _, FieldValue as _, FileId as _,
        Halt as _, HaltKind as _, IoError as _, IoErrorKind as _, Outcome as _, ReplyPart as _, Report as _,
    };
    use plimsoll_core::error::{Code as _, RequestError as _};
    use plimsoll_core::event::{Event as _, Now as _};
    use plimsoll_core::group::journal::{Dying as _, Kept as _, Operation as _, Reason as _, Replayed as _, Run as _};
    use plimsoll_core::group::offset_file::{encode_offset as _, parse_offset as _};
    use plimsoll_core::layout::{
        BALLAST as _, DATA as _, DATA_PARENT as _, DEFAULT_TOPIC as _, FOREIGN_ALLOWED as _, FORMAT as _,
        INDEX_SUFFIX as _, LOCK as _, LOG_SUFFIX as _, QUEUE_TOML as _, TMP as _, TOPIC_TOML as _, TOPICS as _,
        dead_letters as _, group_offset as _, groups as _, index as _, inner_dirs as _, is_data_entry as _,
        is_group_name as _, is_of_dead_letters as _, is_of_groups as _, is_queue as _, is_queue_entry as _,
        is_topic_entry as _, is_topic_name as _, left_behind as _, log as _, log_toml as _, parent as _,
        parse_group_offset as _, parse_index as _, parse_segment as _, producers as _, queue as _, queues as _,
        segment as _, tmp as _, topic as _, watermark as _,
    };
    use plimsoll_core::log::index::{ENTRIES_MAX as _, Entry as _, fingerprint as _};
    use plimsoll_core::log::recovery::{
        Conclusion as _, Damage as _, DirectoryFindings as _, FirstInvalid as _, Inspector as _, SegmentFindings as _,
        Tail as _, TopicFindings as _, UNKNOWN_FORMAT as _, conclude as _,
    };
    use plimsoll_core::log::scan::{Scan as _, Step as _};
    use plimsoll_core::log::search::{Evidence as _, Found as _, Search as _, Work as _, derive_salt as _};
    use plimsoll_core::log::sidecar::{FILE_BYTES_MAX as _, Sidecar as _, decode as _, encode as _};
    use plimsoll_core::log::topic_file::{
        FORMAT as _, FileError as _, TopicToml as _, check_data_format as _, render_data_format as _,
    };
    use plimsoll_core::log::watermark::{
        ANCHORED_POSITION as _, FILE_BYTES as _, RUNNING_POSITION as _, SEQUENCE_UNFINISHED as _, SLOT_BYTES as _,
        Slot as _, Watermark as _, decode as _, encode as _, new_file as _,
    };
    use plimsoll_core::message::{
        Message as _, Messages as _, batch_bytes as _, body_bytes as _, encode_batched_head as _, encode_head as _,
        flags as _, messages as _, producer_of as _,
    };
    use plimsoll_core::protocol::line::{
        HEADERS_MAX as _, LINE_BYTES_BESIDE_PAYLOAD as _, Limits as _, LineCodec as _, SKIPPED_BYTES_MAX as _,
        encode_end as _, encode_gap as _, encode_message as _, encode_reply as _,
    };
    use plimsoll_core::protocol::percent::{decode as _, encode as _};
    use plimsoll_core::protocol::{
        Body as _, BodyReader as _, GroupStatus as _, Hello as _, Input as _, Level as _, Next as _, PendingState as _,
        PendingStatus as _, Publish as _, QueueStatus as _, Reply as _, Request as _, SeekTo as _, TopicRef as _,
        TopicStatus as _,
    };
    use plimsoll_core::record::{
        BATCH_BYTES_CEILING as _, Decoded as _, Frame as _, HAS_HEADERS as _, HAS_KEY as _, HAS_PRODUCER as _,
        HEADER_BYTES as _, Invalid as _, Kind as _, LAG_SATURATED as _, LENGTH_MAX as _, LENGTH_MIN as _, LogId as _,
        OVERHEAD_BYTES as _, PADDING_BYTES_MIN as _, PAYLOAD_BYTES_CEILING as _, PREFIX_BYTES as _, Salt as _,
        decode as _, encode as _, encode_padding as _, frame_size as _, interpret as _, padding_bytes as _, seal as _,
    };
    use plimsoll_core::settings::{
        Change as _, Definition as _, Origin as _, Policy as _, SETTINGS as _, Setting as _, Settings as _,
        effective as _,
    };
}
