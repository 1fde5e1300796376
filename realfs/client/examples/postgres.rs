//! Adds up payments in PostgreSQL. The sum and the offset of a partition's next message are stored in one transaction,
//! so each payment counts exactly once, whatever crashes. The database knows where to go on, so the broker needs no
//! group. It reads all partitions, also those that are added later. Always name the topic in the same way.
//!
//! `cargo run --example postgres -- ADDRESS TOPIC DATABASE`

use plimsoll_client::Position;
use plimsoll_client::{Client, Code, Delivered, Error, Options};
use postgres::NoTls;
use std::time::Duration;

const TABLES: &str = "CREATE TABLE IF NOT EXISTS balance (customer text PRIMARY KEY, cents bigint NOT NULL);
                      CREATE TABLE IF NOT EXISTS progress (topic text PRIMARY KEY, next bigint NOT NULL)";
const ADD: &str = "INSERT INTO balance VALUES ($1, $2)
                   ON CONFLICT (customer) DO UPDATE SET cents = balance.cents + excluded.cents";

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [address, topic, database] = &given[..] else { return Err("three arguments are needed".into()) };
    let options = Options { reconnect_for: Duration::from_secs(30), ..Options::default() };
    let mut client = Client::connect(address, options)?;
    let mut database = postgres::Client::connect(database, NoTls)?;
    database.batch_execute(TABLES)?;
    let mut wait_ms = 0;
    loop {
        match count_all(&mut client, &mut database, topic, wait_ms) {
            // While one partition has payments, it does not wait at the others.
            Ok(has_advanced) => wait_ms = if has_advanced { 0 } else { 1000 },
            // The transaction was rolled back. The next attempt reads the same messages.
            Err(error) if error.downcast_ref::<Error>().is_some_and(Error::is_indeterminate) => eprintln!("{error}"),
            Err(error) => return Err(error),
        }
    }
}

/// Gives each partition a turn. Returns whether any has advanced.
fn count_all(
    client: &mut Client,
    database: &mut postgres::Client,
    topic: &str,
    wait_ms: u64,
) -> Result<bool, Box<dyn std::error::Error>> {
    let partitions = client.partitions(topic)?;
    let mut has_advanced = false;
    for partition in partitions.iter().map(|partition| &partition.name) {
        // When a topic grows, its only log gets a new name. It must keep its row.
        let row = if *partition == format!("{topic}#0") { topic } else { partition };
        has_advanced |= count(client, database, partition, row, wait_ms.div_ceil(partitions.len() as u64))?;
    }
    Ok(has_advanced)
}

/// Adds the next payments of a partition, and notes in its row where to go on. Returns whether it has advanced.
fn count(
    client: &mut Client,
    database: &mut postgres::Client,
    partition: &str,
    row: &str,
    wait_ms: u64,
) -> Result<bool, Box<dyn std::error::Error>> {
    let mut transaction = database.transaction()?;
    transaction.execute("INSERT INTO progress VALUES ($1, 0) ON CONFLICT DO NOTHING", &[&row])?;
    // The lock keeps a second copy of this program from counting the same messages.
    let mut next: i64 = transaction.query_one("SELECT next FROM progress WHERE topic = $1 FOR UPDATE", &[&row])?.get(0);
    let batch = match client.read(partition, Position::bare(next.try_into()?), 100, wait_ms, false) {
        // The topic has just grown. The next round has the new names.
        Err(error) if error.is(Code::BadName) => return Ok(false),
        batch => batch?,
    };
    for delivered in batch.iter() {
        next = match delivered {
            Delivered::Message(message) => {
                let text = std::str::from_utf8(message.value)?;
                let (customer, cents) = text.split_once(' ').ok_or("a payment is <customer> <cents>")?;
                transaction.execute(ADD, &[&customer, &cents.parse::<i64>()?])?;
                message.offset + 1
            }
            Delivered::Gap { next, .. } => next,
        }
        .try_into()?;
    }
    transaction.execute("UPDATE progress SET next = $2 WHERE topic = $1", &[&row, &next])?;
    transaction.commit()?;
    Ok(!batch.is_empty())
}
