//! Written against commit 2dcbd70. Structs are built and enums are matched in full, so that a new field or variant fails here.

use super::with_broker;
use plimsoll_client::{AsyncClient, Client, Delivered, Error, Level, Options, Outcome, Publication, Publisher};
use std::time::Duration;

fn options() -> Options {
    let minute = Duration::from_secs(60);
    Options {
        connect_timeout: minute,
        reply_timeout: minute,
        start_timeout: minute,
        reconnect_for: minute,
        on_wait: None,
        login: None,
        consumer: None,
        tls: None,
    }
}

async fn consume(address: &str) -> Result<Vec<Vec<u8>>, Error> {
    let mut client = AsyncClient::connect(address, options()).await?;
    let values = client.fetch(None, "group", 9, 0, false).await?.iter().map(|delivered| match delivered {
        Delivered::Message(message) => message.value.to_vec(),
        Delivered::Gap { first, next } => panic!("{first} to {next} are gone"),
    });
    Ok(values.collect())
}

#[test]
fn the_client_publishes_and_consumes() {
    with_broker(|address| {
        let mut client = Client::connect(address, options())?;
        let message = Publication { value: b"a", key: None, headers: &[], sent_ms: None, id: Some((7, 0)) };
        match client.publish(None, Level::Written, &message)? {
            Outcome::Stored { offset, level } => assert_eq!((offset, level), (0, Level::Written)),
            Outcome::Refused(error) => panic!("{error}"),
            Outcome::Unknown => panic!("{:?}", client.loss()),
        }
        assert_eq!(client.force(Level::Durable)?, Level::Durable);
        let mut publisher = Publisher::new(client, None, Level::Durable, 4, true).with_ids(7, 0);
        publisher.push(&Publication::new(b"a"))?;
        publisher.push(&Publication::new(b"b"))?;
        let (summary, error) = publisher.finish();
        assert_eq!((summary.stored, error), (2, None));
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(consume(address)).map(|values| assert_eq!(values, [b"a", b"b"]))
    });
}

#[test]
fn the_core_reads_a_request_and_encodes_its_reply() {
    use plimsoll_core::protocol::line::LineCodec;
    use plimsoll_core::protocol::{Codec, Input, Limits, Next, Publish, Reply, Request};
    let mut codec =
        LineCodec::new(Limits { payload_bytes_max: 99, batch_bytes_max: 99, batch_messages_max: 9, lease_ms_max: 9 });
    let (mut input, mut reply) = (Input::default(), Vec::new());
    input.push("PUB DURABLE a\n".into());
    match codec.next(&mut input) {
        Next::Request(Request::Publish(Publish { topic: None, level, id: None, content: _ })) => {
            codec.encode(&mut reply, &Reply::Published { offset: 3, level, batch: None });
        }
        Next::Request(_) | Next::InForm(..) | Next::Answered(_) | Next::NeedMore => {}
        Next::Refused(error) | Next::Broken(error) => panic!("{error:?}"),
    }
    assert_eq!(reply, b"OK 3 DURABLE\n");
}

#[test]
fn the_simulator_restarts_a_broker() {
    let config = || plimsoll_core::config::Config { ballast_bytes: 0, ..Default::default() };
    let mut harness = plimsoll_sim::harness::Harness::new(config());
    harness.start();
    for _ in 0..2 {
        let connection = harness.connect();
        assert_eq!(harness.ask(connection, b"PUBN DURABLE 1 id=7:1\na\n"), "OK 0 DURABLE\n");
        harness.kill_and_restart(config());
    }
}

#[test]
fn the_server_refuses_wrong_options() {
    use plimsoll::server::{HttpAddress, LogFormat, Refusal, ServeOptions, serve};
    let data = tempfile::tempdir().unwrap();
    let options = ServeOptions {
        data: data.path().into(),
        copies: Vec::new(),
        store: None,
        from: None,
        standby: false,
        takeover_after_ms: 0,
        copies_needed: Default::default(),
        listen: vec!["127.0.0.1:0".into()],
        insecure: false,
        users: None,
        tls_certificate: None,
        tls_key: None,
        tls_client_authorities: None,
        http: HttpAddress::Off,
        config: plimsoll_core::config::Config { queue_messages: 0, ..Default::default() },
        log: LogFormat::Json,
        disk_threads: 1,
    };
    let Refusal { exit_code, sentence } = serve(options, Box::new(|| Err("no reload".into()))).unwrap_err();
    assert!(exit_code == 2 && sentence.contains("queue-messages"), "{sentence}");
}
