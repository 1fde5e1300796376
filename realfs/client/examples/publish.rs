//! Publishes each line of the standard input, many at a time. If it is interrupted, run it again with the same input: every line is stored
//! once. For that, the topic must remember as many ids as there are lines (setting `dedup-sequences`, 1000 by default).
//! Give each input its own PRODUCER number: the broker compares only ids, and would skip the lines of another input as duplicates.
//! The id chooses the partition, so don't add partitions between two runs with one input.
//!
//! `cargo run --example publish -- ADDRESS TOPIC PRODUCER < orders.txt`

use plimsoll_client::{Client, Error, Level, Options, Publication, Publisher};
use std::io;
use std::time::Duration;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let [address, topic, producer] = arguments()?;
    let options = Options { reconnect_for: Duration::from_secs(30), ..Options::default() };
    let client = Client::connect(&address, options)?;
    // The id of a message is the number of the producer and that of the line. So a line that was stored before is not stored again, and a
    // message whose reply was lost can be repeated.
    let mut publisher = Publisher::new(client, &topic, Level::Default, 256, true).with_ids(producer.parse()?, 0);
    for line in io::stdin().lines() {
        if let Err(error) = publisher.push(&Publication::new(line?.as_bytes())) {
            // It may be about an earlier message.
            return Err(publisher.finish().1.unwrap_or(error).into());
        }
    }
    publisher.settle()?;
    let (summary, error) = publisher.finish();
    println!(
        "{} messages are durable, {} were skipped as duplicates",
        summary.stored - summary.duplicates,
        summary.duplicates
    );
    error.map_or(Ok(()), |error: Error| Err(error.into()))
}

fn arguments<const N: usize>() -> Result<[String; N], String> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    given.try_into().map_err(|given: Vec<String>| format!("{N} arguments are needed, not {}", given.len()))
}
