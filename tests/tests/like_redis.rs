//! Sends the same random commands for streams to Plimsoll and to a real Redis. Each reply is the same, or a refusal that docs/redis.md
//! names. Redis does not get a refused command, so later replies show if it has changed anything.
//!
//! `STREAM_SEEDS=1000..2000` runs other seeds.

use plimsoll_tests::broker::{Broker, Connection};
use plimsoll_tests::draws::Draws;
use plimsoll_tests::resp::{Redis, Value, call, encode, receive};

type Words = Vec<Vec<u8>>;

/// What only Plimsoll refuses.
const REFUSALS: [&str; 4] =
    ["XDEL is not", "an id of your own is not", "FORCE in XCLAIM is not", "an id behind the last"];

fn is_refusal(line: &str) -> bool {
    // Redis does not look at the ids if the stream is missing.
    let is_no_id = |word: &Vec<u8>| line.ends_with(&format!("command argument: '{}'", word.escape_ascii()));
    REFUSALS.iter().any(|words| line.contains(words)) || choices("any").iter().any(is_no_id)
}

/// `{name}` is drawn from [`choices`], and `[…]` is there or not.
const COMMANDS: [(u64, &str); 32] = [
    (24, "XADD {stream} * {field} {bytes} [{field} {bytes}] [{field} {bytes}] [{field} {bytes}]"),
    (2, "XADD {stream} [NOMKSTREAM] [MAXLEN {exact} {length}] * {field} {bytes}"),
    (1, "XADD {stream} MINID {exact} {id} * {field} {bytes}"),
    (1, "XTRIM {stream} MAXLEN {exact} {length}"),
    (1, "XTRIM {stream} MINID {exact} {id}"),
    (2, "XLEN {stream}"),
    (3, "XRANGE {stream} {first} {last} [COUNT {count}]"),
    (3, "XREVRANGE {stream} {last} {first} [COUNT {count}]"),
    (2, "XREAD [COUNT {count}] [BLOCK 1] STREAMS {stream} {after}"),
    (2, "XREAD [COUNT {count}] STREAMS race:france plain {after} {after}"),
    (8, "XGROUP CREATE {stream} {group} {begin} [MKSTREAM]"),
    (1, "XGROUP DESTROY {stream} {group}"),
    (1, "XGROUP CREATECONSUMER {stream} {group} {consumer}"),
    (1, "XGROUP DELCONSUMER {stream} {group} {consumer}"),
    // Plimsoll forgets the pending messages behind the id.
    (1, "XACK plain g {all}; XGROUP SETID plain g {begin}"),
    (12, "XREADGROUP GROUP {group} {consumer} [COUNT {count}] {noack} STREAMS {stream} >"),
    (3, "XREADGROUP GROUP {group} {consumer} [COUNT {count}] STREAMS {stream} {id}"),
    (3, "XREADGROUP GROUP {group} {consumer} [COUNT {count}] [BLOCK 1] STREAMS race:france plain {new} {new}"),
    (4, "XACK {stream} {group} {id} [{id}] [{id}]"),
    (2, "XPENDING {stream} {group}"),
    (4, "XPENDING {stream} {group} [IDLE {idle}] {first} {last} {count} [{consumer}]"),
    (3, "XCLAIM {stream} {group} {consumer} {idle} [4-1] [0-1] 1-1 [2-1] [7-0] [JUSTID]"),
    (3, "XAUTOCLAIM {stream} {group} {consumer} {idle} {first} [COUNT {count}] [JUSTID]"),
    (2, "XINFO STREAM {stream}"),
    (1, "XINFO STREAM {stream} FULL [COUNT {count}]"),
    (2, "XINFO GROUPS {stream}"),
    (2, "XINFO CONSUMERS {stream} {group}"),
    (1, "EXISTS {stream} [{stream}]; TYPE {stream}; KEYS {pattern}; SCAN 0 COUNT 100 [MATCH {pattern}] [TYPE {type}]"),
    (1, "DEL {rare} [{rare}]"),
    (2, "MULTI; XADD {stream} [MAXLEN {length}] * {field} {bytes}; XADD {stream} * {field} {bytes}; {end}"),
    (1, "XDEL {stream} {id}; XADD {stream} 99-1 a b; XCLAIM {stream} {group} {consumer} 0 {id} FORCE"),
    (2, "{command} [{any}] [{any}] [{any}]"),
];

fn choices(name: &str) -> Vec<Vec<u8>> {
    let long = "é/".repeat(83);
    let ids = || (0..9).flat_map(|n| [format!("{n}-1"), format!("{n}-1"), format!("{n}"), format!("{n}-2")]);
    let bounds = |end: &str| ids().flat_map(|id| [format!("({id}"), id, end.into(), end.into()]).collect::<Vec<_>>();
    let texts: Vec<String> = match name {
        "stream" => ["race:france", "race:france", "plain", "plain", "plain", &long].map(String::from).into(),
        "rare" => ["plain", &long, "none", "none", "none"].map(String::from).into(),
        "group" => ["g", "g", "g", "g", "50% ü.tmp"].map(String::from).into(),
        "id" => ids().chain(["0".to_owned(), "0".to_owned(), "0-0".to_owned()]).collect(),
        "after" => ids().chain(["$".to_owned()]).collect(),
        "first" => bounds("-"),
        "last" => bounds("+").into_iter().filter(|id| id != "(0-0").collect(),
        "bytes" => return [&b""[..], b"7", b"key", b"a b\r\n", b"\xff\0"].map(Vec::from).into(),
        "field" => return [&b"value"[..], b"key", b"sensor", b"", b"a=b %", b"\xff"].map(Vec::from).into(),
        other => match other {
            "consumer" => "anna|host:7 (ü)",
            "begin" => "0|0|0|$|1-1|3-1",
            "new" => ">|>|0",
            "count" => "0|1|1|2|3|10",
            "length" => "0|1|3|5|8|20",
            "exact" => "=|~|",
            "noack" => "NOACK||||",
            "idle" => "0|0|0|9999999",
            "pattern" => "*|race:*|[o-q]l?in|*/|x",
            "type" => "stream|hash",
            "end" => "EXEC|EXEC|DISCARD",
            "command" => "XLEN|XRANGE|XREAD|XGROUP|XINFO|XACK|XTRIM|XADD|XPENDING|XCLAIM|XREADGROUP",
            "any" => "plain|g|x|STREAMS|COUNT|-5",
            _ => panic!("no choices for {other}"),
        }
        .split('|')
        .map(String::from)
        .collect(),
    };
    texts.into_iter().map(String::into_bytes).collect()
}

fn draw(draws: &mut Draws) -> Vec<Words> {
    let mut left = draws.below(COMMANDS.iter().map(|(weight, _)| weight).sum());
    let is_drawn = |(weight, _): &&(u64, &str)| left.checked_sub(*weight).map(|rest| left = rest).is_none();
    let (_, template) = COMMANDS.iter().find(is_drawn).unwrap();
    let mut command = |template: &str| {
        let (mut words, mut is_there) = (Words::new(), true);
        for word in template.split(' ') {
            is_there &= !word.starts_with('[') || draws.below(2) == 0;
            match word.trim_matches(['[', ']']) {
                _ if !is_there => {}
                "{all}" => words.extend((0..200).map(|n| format!("{n}-1").into_bytes())),
                name if name.starts_with('{') => {
                    let mut choices = choices(name.trim_matches(['{', '}']));
                    let choice = choices.swap_remove(draws.below(choices.len() as u64) as usize);
                    words.extend(Some(choice).filter(|it| !it.is_empty() || ["{bytes}", "{field}"].contains(&name)));
                }
                literal => words.push(literal.into()),
            }
            is_there |= word.ends_with(']');
        }
        words
    };
    template.split("; ").map(&mut command).collect()
}

/// Leaves out what has to differ: times, the sentences of errors, the order of keys, and the inner structure of Redis.
fn comparable(command: &[Vec<u8>], reply: Value) -> Value {
    fn without_fields(reply: &mut Value) {
        // Redis does not always know the last two. `last-delivered-id` also passes messages that were trimmed.
        const OWN: [&str; 7] =
            ["radix-tree-keys", "radix-tree-nodes", "idle", "seen-time", "last-delivered-id", "entries-read", "lag"];
        let Value::List(_, items) = reply else { return };
        for at in 1..items.len() {
            if OWN.iter().any(|name| items[at - 1] == Value::Bulk(name.as_bytes().into())) {
                items[at] = Value::Line(String::new());
            }
        }
        items.iter_mut().for_each(without_fields);
        without_time(items);
    }
    /// A pending message ends with its time and its number of deliveries.
    fn without_time(items: &mut [Value]) {
        if let [Value::Bulk(_), .., Value::Line(time), Value::Line(_)] = items {
            time.clear();
        }
    }
    let mut reply = reply;
    match (&command[0][..], &mut reply) {
        (_, Value::Line(line)) if line.starts_with('-') => line.truncate(line.find(' ').unwrap()),
        (b"XINFO", reply) => without_fields(reply),
        (b"XPENDING", reply) if command.len() > 3 => without_fields(reply),
        (b"KEYS", Value::List(_, names)) => names.sort(),
        (b"SCAN", Value::List(_, parts)) => parts[1] = comparable(&[b"KEYS".into()], parts[1].clone()),
        _ => {}
    }
    reply
}

/// Where Redis knows the lag of a group of a stream that was never trimmed, it is the same.
fn lags(reply: &Value) -> Vec<Option<&Value>> {
    let Value::List(_, groups) = reply else { return Vec::new() };
    fn lag(group: &Value) -> Option<&Value> {
        let Value::List(_, fields) = group else { return None };
        fields.last().filter(|lag| matches!(lag, Value::Line(it) if it.starts_with(':')))
    }
    groups.iter().map(lag).collect()
}

/// Gives each XADD the id that it has got from Plimsoll.
fn with_ids(commands: &mut [Words], replies: &[Value]) {
    let mut queued = Vec::new();
    for (at, reply) in replies.iter().enumerate() {
        let ids = match (&commands[at][0][..], reply) {
            (b"XADD", Value::Line(line)) if line == "+QUEUED" => {
                queued.push(at);
                Vec::new()
            }
            (b"XADD", Value::Bulk(_)) => Vec::from([(at, reply)]),
            (b"EXEC" | b"DISCARD", Value::List(_, ids)) => queued.drain(..).zip(ids).collect(),
            (b"DISCARD", _) => queued.drain(..).zip(&[]).collect(),
            _ => Vec::new(),
        };
        for (at, id) in ids {
            let Value::Bulk(id) = id else { panic!("{id:?}") };
            commands[at].iter_mut().find(|word| *word == b"*").unwrap().clone_from(id);
        }
    }
}

#[test]
fn random_commands_get_the_replies_of_redis() {
    let seeds = std::env::var("STREAM_SEEDS").unwrap_or_else(|_| "0..60".into());
    let (first, end) = seeds.split_once("..").expect("STREAM_SEEDS=1000..2000");
    let data = tempfile::tempdir().unwrap();
    let (broker, redis) = (Broker::start(&data.path().join("data"), &["--segment-bytes", "1024"]), Redis::start());
    let (mut compared, mut refused, mut lags_compared) = (0, 0, 0);
    for seed in first.parse::<u64>().unwrap()..end.parse().unwrap() {
        let (mut ours, mut theirs) = (Connection::open(broker.address()), Connection::open(&redis.address));
        for connection in [&mut ours, &mut theirs] {
            call(connection, &["HELLO", if seed % 2 == 0 { "2" } else { "3" }]);
        }
        for stream in choices("stream") {
            // After a DEL the ids would continue, and the commands name only the first few.
            call(&mut ours, &[b"DELETE".to_vec(), [b"@", &stream[..]].concat()]);
            call(&mut theirs, &[b"DEL".to_vec(), stream]);
        }
        let (mut draws, mut story, mut has_trimmed) = (Draws::new(seed), String::new(), false);
        for _ in 0..40 {
            // A pipeline: each command must see what the earlier ones have done.
            let mut commands: Vec<Words> = (0..=draws.below(6)).flat_map(|_| draw(&mut draws)).collect();
            ours.send(commands.iter().flat_map(|command| encode(command)).collect::<Vec<u8>>());
            let replies: Vec<Value> = commands.iter().map(|_| receive(&mut ours)).collect();
            with_ids(&mut commands, &replies);
            for (command, reply) in commands.iter().zip(replies) {
                let shown: Vec<_> =
                    command.iter().take(12).map(|word| word[..word.len().min(16)].escape_ascii().to_string()).collect();
                story += &format!("{} -> {reply:.300?}\n", shown.join(" "));
                if matches!(&reply, Value::Line(line) if is_refusal(line)) {
                    refused += 1;
                    continue;
                }
                let expected = call(&mut theirs, command);
                has_trimmed |= command.iter().any(|word| word == b"MAXLEN" || word == b"MINID");
                if !has_trimmed && command.get(1).is_some_and(|word| word == b"GROUPS") {
                    for (own, lag) in lags(&reply).into_iter().zip(lags(&expected)).filter(|(_, lag)| lag.is_some()) {
                        assert_eq!(own, lag, "seed {seed}:\n{story}");
                        lags_compared += 1;
                    }
                }
                assert_eq!(comparable(command, reply), comparable(command, expected), "seed {seed}:\n{story}");
                compared += 1;
            }
        }
    }
    assert!(compared > 10 * refused && refused > 0 && lags_compared > 0, "{compared} {refused} {lags_compared}");
}
