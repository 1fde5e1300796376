//! Topics with several partitions, as the clients of the other protocols see them.

use crate::common::{plain, small_with};
use crate::kafka_client::Kafka;
use plimsoll_core::access::{Right, Rights, User, Users};
use plimsoll_core::config::Config;
use plimsoll_core::copies::Needed;
use plimsoll_core::settings::Setting;
use plimsoll_sim::copies::Machine;
use plimsoll_sim::disk::{Options, POSIX, Seeded};
use plimsoll_sim::passwords;

fn with_three(config: Config, settings: &str) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(format!("CREATE @t partitions=3 {settings}").trim_end(), "CREATED t");
    k
}

#[test]
fn no_consumer_gets_a_part_of_a_topic_without_knowing_it() {
    let mut k = with_three(plain(), "");
    k.expect("PUB @t#0 DURABLE x", "OK 0 DURABLE");
    for line in [
        "FETCH @t g 1 0",
        "ACK @t g 0",
        "SEEK @t g start",
        "OPEN @t q start",
        "RESERVE @t q 1 0 1000",
        "READ @t 0 1",
        "READ @default 0 @t 0 1",
        "READRAW @t 0 100",
        "FIND @t time=0",
        "PURGE @t 1",
    ] {
        k.expect(line, "…ERR …has 3 partitions…t#0 to t#2");
    }
    k.expect("*4\r\n$6\r\nXRANGE\r\n$1\r\nt\r\n$1\r\n-\r\n$1\r\n+\r", "-…has 3 partitions…");
    for line in ["READ @t#3 0 1", "PUB @t#3 DURABLE x", "CREATE @t#3"] {
        k.expect(line, "ERR NO_TOPIC …only the partitions 0 to 2");
    }
    for line in ["DELETE @t#1", "DELETE @t#0", "ALTER @t#1 retain-ms=5", "ALTER @t#0 partitions=4"] {
        k.expect(line, "ERR …only a partition…");
    }
}

#[test]
fn a_consumer_that_waits_learns_that_its_topic_has_grown() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t", "CREATED t");
    let waiting = ["FETCH @t g 1 9000\n", "RESERVE @t q 1 9000 1000\n", "READ @t 0 1 9000\n"].map(|line| {
        let client = k.h.connect();
        assert_eq!(k.h.ask(client, line.as_bytes()), "");
        client
    });
    k.expect("ALTER @t partitions=2", "ALTERED t");
    for client in waiting {
        let reply = k.h.replies(client);
        assert!(reply.starts_with("ERR ") && reply.contains("has 2 partitions"), "{reply}");
    }
    k.expect("ALTER @t partitions=1", "ERR BAD_REQUEST …can only grow…");
}

#[test]
fn each_partition_has_its_groups_its_queues_and_its_dead_letters() {
    let mut k = with_three(plain(), "max-deliveries=1");
    for index in 0..3 {
        let t = format!("@t#{index}");
        k.expect(&format!("PUB {t} DURABLE a{index}\nPUB {t} DURABLE b{index}"), "OK 0 DURABLE | OK 1 DURABLE");
        k.expect(&format!("FETCH {t} g 1 0\nACK {t} g 0"), &format!("MSG 0 a{index} | END 1 | ACKED 1"));
        k.expect(&format!("RESERVE {t} q 2 0 1000\nCONFIRM {t} q 1\nABORT {t} q 0"), "MSG 0 …CONFIRMED 1 | ABORTED 0");
    }
    k.h.advance_ms(100);
    k.restart();
    for index in 0..3 {
        let t = format!("@t#{index}");
        k.expect(&format!("FETCH {t} g 9 0\nRESERVE {t} q 9 0 1000"), &format!("MSG 1 b{index} | END 1 | END 0"));
        k.expect(&format!("READ {t}.dead 0 9"), &format!("MSG 0 a{index} | END 1"));
        assert_eq!(k.read(("t", index), 1)[0].1.value, Some(format!("b{index}").into()));
    }
}

#[test]
fn p16_a_key_goes_where_kafka_sends_it_and_a_repeat_finds_its_first() {
    let mut k = with_three(plain(), "");
    let mut firsts = Vec::new();
    for round in 0..2 {
        // The partitions follow from the values of Kafka's `Utils.murmur2`.
        for (key, hash) in [("21", -973_932_308), ("foobar", -790_332_482), ("abc", 479_470_107)] {
            k.expect(&format!("PUBN @t DURABLE 1 key={key}\n{round}"), "OK …");
            let (_, last) = k.read(("t", (hash & i32::MAX) as u32 % 3), 0).pop().expect("it has a message");
            assert_eq!((last.key, last.value), (Some(key.into()), Some(round.to_string().into())));
        }
        firsts.push(Vec::from_iter((0..20).map(|number| k.line(&format!("PUBN @t DURABLE 1 id=7:{number}\nx")))));
        k.restart();
    }
    assert_eq!(firsts[0], firsts[1]);
    let counts = [0, 1, 2].map(|index| k.offsets(("t", index)).len());
    assert!(counts.iter().sum::<usize>() == 26 && !counts.contains(&0), "{counts:?}");
}

#[test]
fn p14_rights_are_those_for_the_topic() {
    let mut k = with_three(plain(), "");
    k.expect("CREATE @other partitions=2\nCREATE @u\nCREATE @u#1", "CREATED …CREATED …CREATED …");
    let (mut rights, mut users) = (Rights::default(), Users::default());
    for (right, topics) in [(Right::Publish, "t"), (Right::Consume, "t"), (Right::Consume, "u")] {
        rights.grant(right, topics).unwrap();
    }
    users.insert(User { name: "anna".into(), hash: passwords::hash("secret"), rights });
    k.config.users = Some(users);
    k.restart();
    for index in 0..3 {
        k.expect(&format!("AUTH anna secret\nPUB @t#{index} DURABLE x"), "AUTHENTICATED anna | OK 0 DURABLE");
        k.expect(&format!("AUTH anna secret\nREAD @t#{index} 0 1"), "AUTHENTICATED anna | MSG 0 x | END 1");
    }
    // The last one only has a name like a partition.
    for line in ["PURGE @t#1 1", "READ @other#0 0 1", "READ @other#1 0 1", "READ @u#1 0 1"] {
        k.expect(&format!("AUTH anna secret\n{line}"), "AUTHENTICATED anna | ERR DENIED …");
    }
}

#[test]
fn p16_settings_are_those_of_the_topic_also_while_a_start_reads_the_partitions() {
    let defaults = [(Setting::DedupSequences, 1), (Setting::RetainMs, 1000)];
    let mut k = with_three(small_with(&defaults), "dedup-sequences=50 retain-ms=0");
    for _ in 0..2 {
        for (index, sequence) in (0..3).flat_map(|index| (0..20).map(move |sequence| (index, sequence))) {
            k.expect(&format!("PUBN @t#{index} DURABLE 1 id=7:{sequence}\nv"), &format!("OK {sequence} DURABLE"));
        }
        k.h.advance_ms(5000);
        k.restart();
    }
    k.expect("ALTER @t max-message-bytes=3 retain-ms=default", "ALTERED t");
    k.h.advance_ms(5000);
    for index in 0..3 {
        k.expect(&format!("PUB @t#{index} DURABLE large"), "ERR TOO_LARGE …");
        k.expect(&format!("READ @t#{index} 0 1"), "GAP 0 …");
    }
}

#[test]
fn a_topic_with_messages_is_not_taken_for_a_partition() {
    let mut k = Kafka::new(plain());
    k.expect("CREATE @t#1\nPUB @t#1 DURABLE mine", "CREATED …OK 0 DURABLE");
    k.expect("CREATE @t partitions=2", "ERR BAD_REQUEST …needs this name…");
    k.expect("CREATE @t\nALTER @t partitions=2", "CREATED t | ERR BAD_REQUEST …needs this name…");
    k.expect("DELETE @t\nREAD @t#1 0 1", "DELETED t | MSG 0 mine | END 1");
}

// ---- crashes ----

/// Each request has a connection of its own.
pub(crate) fn ask(machine: &mut Machine, line: &str) -> String {
    let client = machine.connect();
    machine.ask(client, &format!("{line}\n")).trim_end().to_owned()
}

pub(crate) fn start(machine: &mut Machine) {
    machine.reports.clear();
    machine.start();
    assert!(machine.run_until(Machine::is_ready), "{:?}", machine.reports);
}

/// After `before`, the broker is killed or loses power after each effect of a request. `check` gets the next broker, and whether the
/// request was answered.
pub(crate) fn crash_at_every_effect(before: &[&str], line: &str, check: impl Fn(&mut Machine, bool)) {
    let prepare = |machine: &mut Machine| {
        before.iter().for_each(|line| assert!(!ask(machine, line).starts_with("ERR"), "{line}"));
    };
    crash_at_every_effect_of(prepare, format!("{line}\n").as_bytes(), check);
}

/// The same for a request in any protocol.
pub(crate) fn crash_at_every_effect_of(
    prepare: impl Fn(&mut Machine),
    request: &[u8],
    check: impl Fn(&mut Machine, bool),
) {
    for effects in 0.. {
        let mut is_answered = false;
        for loses_power in [false, true] {
            let (mut machine, mut random) =
                (Machine::new(plain(), Needed::Majority, 1, &Options::new(&POSIX)), Seeded::new(effects, 0));
            start(&mut machine);
            prepare(&mut machine);
            let client = machine.connect();
            machine.send_bytes(client, request);
            for _ in 0..effects {
                match &machine.runnable()[..] {
                    [] => drop(machine.sleep()),
                    all => machine.execute(all[random.below(all.len() as u64) as usize]),
                }
            }
            is_answered = machine.received(client).is_some_and(|reply| !reply.is_empty());
            if loses_power {
                machine.lose_power(&mut random)
            } else {
                machine.kill(&mut random)
            }
            println!("{effects} effects, power lost: {loses_power}");
            start(&mut machine);
            check(&mut machine, is_answered);
        }
        if is_answered {
            return assert!(effects > 10, "{effects}");
        }
    }
}

/// A topic has all the partitions that it says it has, and a repeat makes the rest.
fn gets_three(machine: &mut Machine, is_answered: bool, line: &str) {
    let has_three = ask(machine, "SETTINGS @t").contains("SETTING partitions 3 ");
    assert!(has_three || !is_answered);
    assert_eq!(ask(machine, "TOPICS").contains("t%23"), has_three);
    for index in (0..3).filter(|_| has_three) {
        assert!(ask(machine, &format!("READ @t#{index} 0 1")).contains("END "));
    }
    assert!(ask(machine, line).ends_with("ED t"));
    (0..3).for_each(|index| assert!(ask(machine, &format!("PUB @t#{index} DURABLE x")).starts_with("OK ")));
    assert!(ask(machine, "TOPICS").ends_with("END 4"));
}

#[test]
fn p9_a_creation_can_crash_at_every_effect_and_be_repeated() {
    const CREATE: &str = "CREATE @t partitions=3";
    crash_at_every_effect(&[], CREATE, |machine, is_answered| gets_three(machine, is_answered, CREATE));
}

#[test]
fn p9_growth_can_crash_at_every_effect_and_be_repeated() {
    const GROW: &str = "ALTER @t partitions=3";
    crash_at_every_effect(&["CREATE @t", "PUB @t DURABLE old"], GROW, |machine, is_answered| {
        gets_three(machine, is_answered, GROW);
        assert_eq!(ask(machine, "READ @t#0 0 1"), "MSG 0 old\nEND 1");
    });
}

#[test]
fn p9_a_deletion_can_crash_at_every_effect_and_be_repeated() {
    let before = ["CREATE @t partitions=3", "PUB @t#0 DURABLE old", "PUB @t#1 DURABLE old", "PUB @t#2 DURABLE old"];
    crash_at_every_effect(&before, "DELETE @t", |machine, is_answered| {
        if !ask(machine, "SETTINGS @t").starts_with("ERR NO_TOPIC ") {
            assert!(!is_answered);
            (0..3).for_each(|index| assert_eq!(ask(machine, &format!("PUB @t#{index} DURABLE x")), "OK 1 DURABLE"));
            assert_eq!(ask(machine, "DELETE @t"), "DELETED t");
        }
        assert!(ask(machine, "TOPICS").ends_with("END 1"), "no partition is left without its topic");
        assert_eq!(ask(machine, before[0]), "CREATED t");
        (0..3).for_each(|index| assert_eq!(ask(machine, &format!("READ @t#{index} 0 1")), "END 0"));
    });
}
