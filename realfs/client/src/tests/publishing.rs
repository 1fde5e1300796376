//! No call reports more than the broker has promised.

use super::*;

const WITH_ID: &str = "PUBN @t DURABLE 1 id=7:1\na\n";

fn plain() -> Publication<'static> {
    Publication::new(b"a")
}

fn with_id() -> Publication<'static> {
    Publication { id: Some((7, 1).into()), ..plain() }
}

fn run(script: Vec<Step>, test: impl FnOnce(Client)) {
    let (address, thread) = broker(script);
    test(Client::connect(&address, Options::default()).unwrap());
    thread.join().unwrap();
}

fn idle_until_closed(client: &mut Client) {
    while client.is_ready() {
        thread::sleep(Duration::from_millis(1));
    }
    thread::sleep(Duration::from_millis(10));
}

#[test]
fn a_receipt_has_the_partition_and_tells_of_a_duplicate() {
    let replies = "OK 1 DURABLE later=x\nOK 1 DURABLE partition=2 duplicate=yes later=x\n";
    run(vec![expect(WITH_ID), expect(WITH_ID), Trickle(replies.into())], |mut client| {
        for _ in 0..2 {
            client.publish_nowait("t", Level::Durable, &with_id()).unwrap();
        }
        assert_eq!(client.recv_reply(), Some(Ok(stored(1, Level::Durable))));
        let repeated = Receipt { position: Position::new(2, 1), level: Level::Durable, duplicate: true };
        assert_eq!(client.recv_reply(), Some(Ok(repeated)));
    });
}

#[test]
fn publish_fails_unless_the_level_was_reached() {
    let replies = ["ERR NO_TOPIC no\n", "ERR HALTED disk\n", "OK 4 DURABLE\n"];
    run(replies.into_iter().flat_map(|text| [expect("PUB @t REPLICATED a\n"), reply(text)]).collect(), |mut client| {
        let mut error = || client.publish("t", Level::Replicated, &plain()).unwrap_err();
        assert!(error().is(Code::NoTopic));
        assert!(error().is_indeterminate(), "a broker that halts may have stored it");
        assert!(error().is_indeterminate(), "the level is too low");
    });
}

fn lost_then(answer: &str) -> Vec<Step> {
    vec![expect(WITH_ID), Hangup, expect(WITH_ID), reply(answer)]
}

#[test]
fn publish_repeats_a_message_with_an_id() {
    run(lost_then("OK 3 DURABLE duplicate=yes\n"), |mut client| {
        let receipt = Receipt { duplicate: true, ..stored(3, Level::Durable) };
        assert_eq!(client.publish("t", Level::Durable, &with_id()), Ok(receipt));
    });
}

#[test]
fn a_refused_repetition_leaves_the_outcome_unknown() {
    run(lost_then("ERR DISK_FULL no\n"), |mut client| {
        assert!(client.publish("t", Level::Durable, &with_id()).unwrap_err().is_indeterminate());
    });
    run(lost_then("ERR DISK_FULL no\n"), |client| {
        let mut publisher = Publisher::new(client, "t", Level::Durable, 1, true);
        publisher.push(&with_id()).unwrap();
        let (summary, error) = publisher.finish();
        assert_eq!((summary.unknown, summary.refused, error.is_some()), (1, 0, true));
    });
}

#[test]
fn an_idle_client_reconnects_and_only_its_consumer_gets_an_error() {
    let fetch = || [expect("FETCH @t g 1 0\n"), reply("MSG 0 a\nEND 1\n")];
    let publish = [Hangup, expect("PUB @t DURABLE a\n"), reply("OK 1 DURABLE\n")];
    run(fetch().into_iter().chain(publish).chain(fetch()).collect(), |mut client| {
        client.fetch("t", "g", 1, 0, false).unwrap();
        idle_until_closed(&mut client);
        assert_eq!(client.publish("t", Level::Durable, &plain()).unwrap().position.offset, 1);
        assert!(matches!(client.ack("t", "g", Position::bare(0), Level::Default), Err(Error::Disconnected { .. })));
        assert_eq!(client.fetch("t", "g", 1, 0, false).unwrap().messages(), 1);
    });
}

#[test]
fn force_does_not_cover_an_earlier_connection() {
    let publish = || vec![expect("PUB @t WRITTEN a\n"), reply("OK 0 WRITTEN\n")];
    let force = || vec![expect("FORCE DURABLE\n"), reply("FORCED DURABLE\n")];
    let script = [publish(), vec![Hangup], force(), force(), publish(), force(), vec![Hangup], force()];
    run(script.into_iter().flatten().collect(), |mut client| {
        client.publish("t", Level::Written, &plain()).unwrap();
        idle_until_closed(&mut client);
        for _ in 0..2 {
            assert_eq!(client.force(Level::Durable), Err(Error::Unforced { level: Level::Written }));
        }
        client.publish("t", Level::Written, &plain()).unwrap();
        assert_eq!(client.force(Level::Durable), Ok(Level::Durable));
        idle_until_closed(&mut client);
        assert_eq!(client.force(Level::Durable), Ok(Level::Durable), "everything was forced before the loss");
    });
}

#[test]
fn finish_reports_duplicates_and_an_unsent_batch() {
    let batch = expect("PUBB @t REPLICATED 2 10 id=7:1\n\0\0\0\x01a\0\0\0\x01a\n");
    run(vec![batch, reply("OK 0 REPLICATED 2 duplicate=yes\n")], |client| {
        let mut publisher = Publisher::new(client, "t", Level::Replicated, 1, false).in_batches(2, 99).with_ids(7, 1);
        (0..3).for_each(|_| publisher.push(&plain()).unwrap());
        let (summary, error) = publisher.finish();
        assert_eq!((summary.stored, summary.duplicates, summary.unsent), (2, 2, 1));
        assert!(matches!(error, Some(Error::Request(_))));
    });
}

#[test]
fn a_dropped_publisher_sends_what_it_has() {
    run(vec![expect("PUB @t DURABLE a\n"), reply("OK 0 DURABLE\n")], |client| {
        Publisher::new(client, "t", Level::Durable, 8, false).push(&plain()).unwrap();
    });
}

#[test]
fn labels_are_decoded() {
    run(vec![expect("METRICS\n"), reply("METRIC copy copy=/a%20b%3D%25%0A%C3%A9 old=100%\nEND 1\n")], |mut client| {
        let fields = [("copy", "/a b=%\né"), ("old", "100%")];
        assert_eq!(Vec::from_iter(client.metrics().unwrap()[0].fields()), fields);
    });
}

#[cfg(feature = "tokio")]
mod cancelled {
    use super::*;
    use tokio::time::timeout;

    fn block_on(test: impl Future<Output = ()>) {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(test);
    }

    #[test]
    fn the_next_publish_gets_its_own_reply() {
        let (address, thread) = broker(vec![
            expect("PUB @t DURABLE a\n"),
            Silence,
            Hangup,
            expect("PUB @t DURABLE b\n"),
            reply("OK 1 DURABLE\n"),
        ]);
        block_on(async {
            let mut client = AsyncClient::connect(&address, Options::default()).await.unwrap();
            assert!(timeout(Duration::ZERO, client.publish("t", Level::Durable, &plain())).await.is_err());
            assert_eq!(client.publish("t", Level::Durable, &Publication::new(b"b")).await.unwrap().position.offset, 1);
        });
        thread.join().unwrap();
    }

    #[test]
    fn publish_nowait_leaves_nothing_in_flight() {
        let (stream, _never_reads) = std::os::unix::net::UnixStream::pair().unwrap();
        block_on(async {
            let mut client = AsyncClient::over(stream, "pair", Options::default()).await.unwrap();
            let (message, mut queued) = (Publication::new(&[b'x'; 10_000]), 0);
            while let Ok(result) = timeout(Duration::ZERO, client.publish_nowait("t", Level::Durable, &message)).await {
                result.unwrap();
                queued += 1;
            }
            assert_eq!(client.in_flight(), queued);
        });
    }
}
