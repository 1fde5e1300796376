//! What is remembered of producers, and what is forgotten when memory is short (P13, P16).

use crate::common::{plain, reports};
use crate::kafka_client::{Kafka, record};
use plimsoll_core::config::Config;
use plimsoll_sim::kafka::codes::OUT_OF_ORDER_SEQUENCE_NUMBER;
use plimsoll_sim::kafka::records;

const T: (&str, u32) = ("t", 0);

fn with_memory(memory_bytes: u64) -> Config {
    Config { memory_bytes, ..plain() }
}

fn with_topic(config: Config, partitions: u32) -> Kafka {
    let mut k = Kafka::new(config);
    k.expect(&format!("CREATE @t partitions={partitions}"), "CREATED t");
    k
}

fn batch(producer: i64, sequence: i32, count: usize) -> Vec<u8> {
    records::batch((producer, 0, sequence), &vec![record("a", Some("1")); count])
}

fn forgotten(k: &mut Kafka) -> u64 {
    let metrics = k.line("METRICS");
    metrics.split(' ').find_map(|word| word.strip_prefix("forgotten_producers_total=")).unwrap().parse().unwrap()
}

#[test]
fn p16_a_batch_of_another_length_is_no_repetition() {
    let mut k = with_topic(plain(), 1);
    assert_eq!(k.produce(T, &batch(7, 0, 1)), Ok(0));
    assert_eq!(k.produce(T, &batch(7, 1, 2)), Ok(1));
    for _ in 0..2 {
        assert_eq!(k.produce(T, &batch(7, 0, 3)), Err(OUT_OF_ORDER_SEQUENCE_NUMBER));
        assert_eq!(k.produce(T, &batch(7, 1, 1)), Err(OUT_OF_ORDER_SEQUENCE_NUMBER));
        assert_eq!(k.produce(T, &batch(7, 1, 2)), Ok(1));
        k.restart();
    }
    assert_eq!(k.offsets(T), [0, 1, 2]);
}

#[test]
fn p16_five_batches_of_a_kafka_producer_are_remembered() {
    let mut k = with_topic(plain(), 1);
    for sequence in 0..20 {
        assert_eq!(k.produce(T, &batch(7, sequence, 1)), Ok(sequence.into()));
    }
    for _ in 0..2 {
        assert_eq!(k.produce(T, &batch(7, 15, 1)), Ok(15));
        assert_eq!(k.produce(T, &batch(7, 14, 1)), Err(OUT_OF_ORDER_SEQUENCE_NUMBER));
        k.restart();
    }
}

#[test]
fn p16_other_producers_keep_their_window_even_with_a_number_like_kafkas() {
    let mut k = with_topic(plain(), 1);
    let single = |sequence| format!("PUBN @t DURABLE 1 id={}:{sequence} sent=1\nx", 1_u64 << 63);
    let batch = |sequence| format!("PUBB @t DURABLE 1 5 id={}:{sequence}\n\0\0\0\x01x", 3_u64 << 62);
    for sequence in 0..20 {
        k.expect(&single(sequence), "OK …");
        k.expect(&batch(sequence), "OK …");
    }
    for _ in 0..2 {
        k.expect(&single(0), "OK 0 …");
        k.expect(&batch(0), "OK 1 …");
        k.restart();
    }
}

/// With the whole window, the batches of these producers would take twice the memory that there is for them.
#[test]
fn p13_kafka_producers_on_many_partitions_need_not_be_forgotten() {
    let mut k = with_topic(with_memory(256 << 10), 4);
    for producer in 0..6 {
        for sequence in 0..100 {
            for partition in 0..4 {
                k.produce(("t", partition), &batch(producer, sequence, 1)).unwrap();
            }
        }
    }
    for _ in 0..2 {
        assert_eq!(reports(&k.h, "PRODUCERS_FORGOTTEN"), [] as [String; 0]);
        assert_eq!(k.produce(T, &batch(0, 99, 1)), Ok(99));
        k.restart();
    }
}

#[test]
fn p13_the_producers_that_were_silent_longest_are_forgotten_in_all_partitions() {
    let mut k = with_topic(with_memory(256 << 10), 2);
    let (quiet, busy) = (("t", 0), ("t", 1));
    assert_eq!(k.produce(quiet, &batch(1, 0, 1)), Ok(0));
    let mut steady = 0;
    for producer in 100..500 {
        k.h.advance_ms(1);
        k.produce(busy, &batch(producer, 0, 1)).unwrap();
        if producer % 20 == 0 {
            k.produce(quiet, &batch(2, steady, 1)).unwrap();
            steady += 1;
        }
    }
    assert!((200..400).contains(&forgotten(&mut k)));
    assert_eq!(reports(&k.h, "PRODUCERS_FORGOTTEN").len(), 1);
    assert_eq!(reports(&k.h, "LIMIT_REACHED"), [] as [String; 0]);
    for _ in 0..2 {
        assert_eq!(k.produce(quiet, &batch(2, steady - 1, 1)), Ok(steady.into()));
        assert_eq!(k.produce(busy, &batch(499, 0, 1)), Ok(399));
        k.restart();
    }
    assert_eq!(k.produce(quiet, &batch(1, 0, 1)), Ok(i64::from(steady) + 1), "it is stored again");
}

#[test]
fn p13_the_oldest_text_ids_are_forgotten() {
    let mut k = with_topic(with_memory(256 << 10), 1);
    let publish = |number| format!("PUBN @t DURABLE 1 id=order-{number}\nx");
    for number in 0..1200 {
        k.expect(&publish(number), &format!("OK {number} DURABLE"));
    }
    k.expect(&publish(1000), "OK 1000 DURABLE");
    k.expect(&publish(0), "OK 1200 DURABLE");
}

#[test]
fn p13_a_directory_with_more_producers_than_fit_recovers() {
    let mut k = with_topic(plain(), 2);
    let publish = |producer, sequence| format!("PUBN @t#{} DURABLE 1 id={producer}:{sequence}\nx", producer % 2);
    for producer in 0..20 {
        k.h.advance_ms(1);
        let publishes: Vec<String> = (0..100).map(|sequence| publish(producer, sequence)).collect();
        assert_eq!(k.line(&publishes.join("\n")).matches("OK ").count(), 100);
    }
    k.config = with_memory(256 << 10);
    k.restart();
    assert!(!reports(&k.h, "PRODUCERS_FORGOTTEN").is_empty());
    k.expect(&publish(19, 0), "OK 900 DURABLE");
    k.expect(&publish(20, 0), "OK 1000 DURABLE");
    k.expect("CREATE @new", "CREATED new");
}
