//! `export` and `import` keep every attribute of a message, also one that is added later.

use crate::export::run;
use plimsoll_client::{Client, Due, Id, Level, Nulls, Options, Publication};
use plimsoll_tests::broker::{Broker, Connection};
use proptest::collection::vec;
use proptest::option;
use proptest::prelude::*;
use std::time::{Duration, SystemTime};

const PRIORITIES: u32 = 3;

/// What a [`Publication`] borrows.
#[derive(Clone, Debug)]
struct Job {
    value: Option<Vec<u8>>,
    key: Option<Vec<u8>>,
    headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
    sent_ms: Option<i64>,
    has_id: bool,
    due: Due,
    priority: u32,
}

fn bytes() -> impl Strategy<Value = Vec<u8>> {
    prop_oneof![vec(any::<u8>(), 0..8), "(?s).{0,8}".prop_map(String::into_bytes)]
}

fn job() -> impl Strategy<Value = Job> {
    let year_2100 = SystemTime::UNIX_EPOCH + Duration::from_secs(4_102_444_800);
    let due = prop_oneof![Just(Due::Now), Just(Due::After(Duration::from_secs(60))), Just(Due::At(year_2100))];
    let headers = vec((bytes(), option::of(bytes())), 0..3);
    (option::of(bytes()), option::of(bytes()), headers, any::<(Option<i32>, bool)>(), due, 0..PRIORITIES).prop_map(
        |(value, key, headers, (sent_ms, has_id), due, priority)| Job {
            value,
            key,
            headers,
            sent_ms: sent_ms.map(i64::from),
            has_id,
            due,
            priority,
        },
    )
}

fn publish(client: &mut Client, topic: &str, number: usize, job: &Job) {
    let null_headers = (0..).zip(&job.headers).filter(|(_, (_, value))| value.is_none()).map(|(index, _)| index);
    let headers = job.headers.iter().map(|(name, value)| (name.clone(), value.clone().unwrap_or_default()));
    let id = format!("job {number}");
    // Without `..`, so that this does not compile until it sets a new field too.
    let message = Publication {
        flow: None,
        value: job.value.as_deref().unwrap_or_default(),
        key: job.key.as_deref(),
        headers: &Vec::from_iter(headers),
        nulls: &Nulls { value: job.value.is_none(), headers: null_headers.collect() },
        sent_ms: job.sent_ms,
        id: job.has_id.then_some(Id::Text(&id)),
        due: job.due,
        priority: job.priority,
        earlier_id: None,
    };
    client.publish(topic, Level::Durable, &message).unwrap();
}

/// The messages of each priority, with all words that the protocol has for them but those that an import changes: the
/// id, and the time of acceptance, which stands in for a missing `sent`.
fn content(address: &str, topic: &str) -> Vec<Vec<(Vec<String>, Vec<u8>)>> {
    let mut connection = Connection::open(address);
    let mut priorities = Vec::new();
    for priority in 0..PRIORITIES {
        connection.send(format!("READ @{topic}%23{priority} 0 1000 0 META\n"));
        let mut messages = Vec::new();
        while let Some(head) = connection.line().strip_prefix("MSGX ") {
            let mut words = Vec::from_iter(head.split(' ').map(String::from));
            let value = connection.bytes(words[1].parse::<usize>().unwrap() + 1);
            let time = words.remove(2);
            if !words.iter().any(|word| word.starts_with("sent=")) {
                words.push(time.replace("time=", "sent="));
            }
            words.retain(|word| !word.starts_with("id="));
            words.sort_by_key(|word| word.starts_with("sent="));
            messages.push((words, value));
        }
        priorities.push(messages);
    }
    priorities
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(3))]

    #[test]
    fn every_attribute_of_a_message_comes_back(jobs in vec(job(), 40)) {
        let data = tempfile::tempdir().unwrap();
        let broker = Broker::start(data.path(), &[]);
        let mut client = Client::connect(broker.address(), Options::default()).unwrap();
        for topic in ["source", "online", "offline"] {
            client.create(topic, &[("priorities", &PRIORITIES.to_string())]).unwrap();
        }
        for (number, job) in jobs.iter().enumerate() {
            publish(&mut client, "source", number, job);
        }
        let online = run(broker.address(), &["export", "@source"], b"").1;
        assert!(broker.stop().success());
        let offline = run("", &["export", "@source", "--data", data.path().to_str().unwrap()], b"").1;
        let broker = Broker::start(data.path(), &[]);
        let source = content(broker.address(), "source");
        prop_assert_eq!(source.iter().flatten().count(), jobs.len());
        for (topic, lines) in [("online", online), ("offline", offline)] {
            prop_assert!(!lines.contains(|c: char| c != '\n' && c.is_control()), "a terminal would obey {lines:?}");
            let (code, _, error) = run(broker.address(), &["import", "--topic", topic], lines.as_bytes());
            prop_assert_eq!(code, 0, "{}", error);
            prop_assert_eq!(&content(broker.address(), topic), &source);
        }
    }
}

#[test]
fn no_import_drops_a_priority_unless_it_is_told_to() {
    let data = tempfile::tempdir().unwrap();
    let broker = Broker::start(data.path(), &[]);
    let plimsoll = |command: &str, input: &str| {
        let (code, out, error) = run(broker.address(), &Vec::from_iter(command.split(' ')), input.as_bytes());
        (code, out + &error)
    };
    for command in ["topic create a --priorities 3", "topic create b --priorities 3", "pub @a --priority 2 urgent"] {
        assert_eq!(plimsoll(command, "").0, 0);
    }
    let exported = run(broker.address(), &["export", "@a"], b"").1;
    let (code, told) = plimsoll("import", &exported);
    assert!(code == 1 && told.contains("has no priorities"), "{told}");
    assert_eq!(plimsoll("import --by-key", &exported).0, 0);
    let consumed = run(broker.address(), &["consume", "@a", "--format", "json"], b"").1;
    assert_eq!(plimsoll("import @b", &consumed).0, 0);
    assert_eq!(content(broker.address(), "b")[2], content(broker.address(), "a")[2]);
}
