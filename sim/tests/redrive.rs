//! REDRIVE: dead letters come back for all readers, once (P6, P14, P16).

use crate::common::plain;
use plimsoll_core::access::{Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::effect::ConnectionId;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Options, POSIX, Seeded};
use plimsoll_sim::passwords;

struct Shop {
    machine: Machine,
    client: ConnectionId,
}

impl Shop {
    /// With the topic `t`, whose queue `q` delivers each job once.
    fn new(settings: &str) -> Shop {
        let mut machine = Machine::new(plain(), Needed::Majority, 1, &Options::new(&POSIX));
        let mut shop = Shop { client: start(&mut machine), machine };
        shop.expect(&format!("CREATE @t {settings}"), "CREATED t");
        shop.expect("ENABLE partitions", "ENABLED …");
        shop.expect("OPEN @t q start max-deliveries=1", "OPENED …");
        shop.client = shop.machine.connect();
        shop
    }

    fn ask(&mut self, request: &str) -> String {
        self.machine.ask(self.client, &format!("{request}\n")).trim_end().replace('\n', " | ")
    }

    /// `…` stands for any text.
    #[track_caller]
    fn expect(&mut self, request: &str, expected: &str) {
        let reply = self.ask(request);
        let has_parts = expected.contains('…') && expected.split('…').all(|part| reply.contains(part));
        assert!(has_parts || reply == expected, "{request}: {reply}");
    }

    /// Publishes a job, and waits until it is a dead letter.
    fn fail(&mut self, log: &str, value: &str) {
        // A letter of a deleted queue belongs to the topic only if it is younger.
        self.machine.wait(2_000_000);
        let stored = self.ask(&format!("PUB @{log} DURABLE {value}"));
        self.expect(&format!("RESERVE @{log} q 1 0 60000"), "…END 1");
        self.expect(&format!("ABORT @{log} q {}", stored.split(' ').nth(1).unwrap()), "ABORTED …");
        self.expect(&format!("FAILED @{log} q 0 9"), &format!("…| {value} | END"));
    }

    /// A field of the first letter of `t`.
    fn field(&mut self, name: &str) -> String {
        let letter = self.ask("FAILED @t * 0 1");
        letter.split(' ').find_map(|word| word.strip_prefix(name)).unwrap().into()
    }
}

fn start(machine: &mut Machine) -> ConnectionId {
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(Machine::is_ready));
    machine.connect()
}

#[test]
fn every_reader_gets_the_letter_even_if_its_queue_is_gone() {
    let mut shop = Shop::new("");
    shop.fail("t", "a");
    shop.fail("t", "b");
    shop.expect("DELETE @t q", "DELETED …");
    shop.expect("OPEN @t other end", "OPENED 2 new");
    shop.expect("REDRIVE @t 1 7", "LETTER 1 OK 2 | END 1");
    shop.expect("REDRIVE @t 1", "END 0");
    shop.expect("RESERVE @t other 9 0 60000 META", "MSGX 2 …h.dead-group=q h.dead-offset=1 …| b | END 1");
    shop.expect("FETCH @t g 9 0", "MSG 0 a | MSG 1 b | MSG 2 b | END 3");

    shop.client = shop.machine.connect();
    shop.expect("*3\r\n$7\r\nREDRIVE\r\n$2\r\n@t\r\n$1\r\n0\r", "*1\r | *2\r | :0\r | :3");
}

#[test]
fn p16_a_power_loss_after_any_effect_neither_loses_nor_doubles_a_letter() {
    for effects in 0.. {
        let mut shop = Shop::new("partitions=2");
        shop.fail("t#1", "a");
        shop.fail("t#1", "b");
        shop.machine.send(shop.client, "REDRIVE @t#1 0 1\n");
        for _ in 0..effects {
            match shop.machine.runnable().last() {
                Some(effect) => shop.machine.execute(*effect),
                None => assert!(shop.machine.sleep()),
            }
        }
        let is_answered = shop.machine.take_replies(shop.client).is_some_and(|reply| !reply.is_empty());
        shop.machine.lose_power(&mut Seeded::new(effects, 0));
        shop.client = start(&mut shop.machine);
        shop.expect("REDRIVE @t#1 0 1", if is_answered { "END 0" } else { "…END " });
        shop.expect("READ @t#1 2 9", "MSG 2 a | MSG 3 b | END 2");
        shop.expect("READ @t#0 0 9", "END 0");
        shop.expect("FAILED @t#1 * 0 9", "END 0");
        if is_answered {
            break;
        }
    }
}

/// The `queue redrive` of earlier releases reserves a letter, publishes it with an id, and confirms it.
#[test]
fn p16_it_completes_what_the_command_of_an_earlier_release_has_begun() {
    let mut shop = Shop::new("");
    shop.fail("t", "a");
    shop.expect("PUBN @t.dead DURABLE 1 id=5:7\nb", "OK 1 DURABLE");
    shop.expect("PUB @t.dead DURABLE c", "OK 2 DURABLE");
    for (letter, value) in ["a", "b", "c"].into_iter().enumerate() {
        let id = match letter {
            0 => shop.field("id="),
            1 => format!("{}:7", !5u64),
            _ => format!("{}:2", shop.field("time=")),
        };
        let request = format!("REDRIVE @t {letter}");
        shop.expect("RESERVE @t.dead redrive 1 0 3600000", &format!("MSG {letter} {value} | END 1"));
        shop.expect(&request, "END 0");
        shop.expect(&format!("PUBN @t DURABLE 1 id={id}\n{value}"), "OK …");
        shop.machine.lose_power(&mut Seeded::new(1, 0));
        shop.client = start(&mut shop.machine);
        shop.expect(&request, &format!("LETTER {letter} OK {} | END 1", letter + 1));
    }
    shop.expect("READ @t 1 9", "MSG 1 a | MSG 2 b | MSG 3 c | END 3");
}

#[test]
fn a_letter_over_the_limit_loses_its_added_headers_or_stays() {
    let mut shop = Shop::new("");
    shop.fail("t", &"x".repeat(50));
    shop.fail("t", "b");
    shop.expect("ALTER @t max-message-bytes=20", "ALTERED t");
    shop.expect("REDRIVE @t 0 1", "LETTER 0 ERR TOO_LARGE …| LETTER 1 OK 2 | END 2");
    assert!(!shop.ask("READ @t 2 1 META").contains("dead-"));
    shop.expect("FAILED @t * 0 9", "MSGX 0 …END 1");
    let offsets = Vec::from_iter((0..101).map(|offset| offset.to_string())).join(" ");
    for wrong in ["", "all", "0 key=a", &offsets] {
        shop.expect(&format!("REDRIVE @t {wrong}"), "ERR BAD_REQUEST …");
    }
}

#[test]
fn a_letter_follows_a_topic_that_grows_but_not_one_that_is_replaced() {
    let mut shop = Shop::new("");
    shop.fail("t", "a");
    shop.fail("t", "b");
    shop.expect("ALTER @t partitions=3", "ALTERED t");
    shop.expect("REDRIVE @t 0", "ERR BAD_NAME …");
    shop.expect("ENABLE partitions", "ENABLED …");
    shop.expect("REDRIVE @t 0", "LETTER 0 OK 2 | END 1");
    shop.expect("READ @t#0 2 9", "…MSG 2 a | END 1");
    shop.expect("DELETE @t", "DELETED …");
    shop.expect("CREATE @t", "CREATED t");
    shop.expect("REDRIVE @t 1", "END 0");
    shop.expect("FAILED @t * 0 9", "…| b | END 1");
}

#[test]
fn p14_it_needs_the_rights_to_consume_the_letters_and_to_publish() {
    for (publish, consume, expected) in
        [("t", "t", "ERR DENIED "), ("t.dead", "t*", "LETTER 0 ERR DENIED "), ("t", "t.dead", "LETTER 0 OK 0\n")]
    {
        let mut harness = crate::common::started(plain());
        let owner = harness.connect();
        for request in ["CREATE @t\n", "CREATE @t.dead\n", "PUB @t.dead DURABLE a\n"] {
            harness.ask(owner, request.as_bytes());
        }
        let (mut rights, mut users) = (Rights::default(), Users::default());
        rights.grant(Right::Publish, publish).unwrap();
        rights.grant(Right::Consume, consume).unwrap();
        users.insert(User { name: "anna".into(), hash: passwords::hash("secret"), rights });
        harness.kill_and_restart(Config { users: Some(users), ..plain() });
        let anna = harness.connect();
        harness.ask(anna, b"AUTH anna secret\n");
        let reply = harness.ask(anna, b"REDRIVE @t 0\n");
        assert!(reply.starts_with(expected), "{reply}");

        harness.kill_and_restart(plain());
        let owner = harness.connect();
        assert_eq!(harness.ask(owner, b"FAILED @t * 0 9\n") == "END 0\n", expected.contains("OK"));
    }
}

#[test]
fn p16_a_letter_belongs_to_one_of_two_requests_that_run_at_once() {
    let (redrive, retry, drop) = ("REDRIVE @t 0\n", "RETRY @t q 0\n", "DROP @t q 0\n");
    for (first, rival) in [(redrive, redrive), (redrive, drop), (retry, retry), (retry, drop), (retry, redrive)] {
        for effects in 0..60 {
            let mut shop = Shop::new("dedup-sequences=0");
            shop.fail("t", "a");
            let other = shop.machine.connect();
            shop.machine.send(shop.client, first);
            for _ in 0..effects {
                if let Some(effect) = shop.machine.runnable().last() {
                    shop.machine.execute(*effect);
                }
            }
            let mut replies = shop.machine.ask(other, rival);
            // This waits for the first client's reply, which comes before the PONG.
            replies += &shop.machine.ask(shop.client, "PING\n");
            shop.client = other;
            let returned = replies.matches("LETTER 0 OK").count() + replies.matches("RETRIED 1").count();
            assert_eq!(returned + replies.matches("DROPPED 1").count(), 1, "after {effects} effects: {replies}");
            shop.expect("PUB @t DURABLE next", &format!("OK {} DURABLE", 1 + returned));
        }
    }
}
