//! Writes each order into a file of its own: `17.order` for offset 17, and `2-17.order` if that is in partition 2.
//! A message can come twice: after a crash, or when its ACK was lost. Then the same file is written again.
//! This example uses tokio; without `async` and `await` it is the same for programs that block.
//!
//! `cargo run --example consume --features tokio -- ADDRESS TOPIC GROUP DIRECTORY`

use plimsoll_client::{AsyncClient, Delivered, Error, Level, Options};
use std::fs;
use std::path::Path;
use std::time::Duration;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run())
}

async fn run() -> Result<(), Box<dyn std::error::Error>> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [address, topic, group, directory] = &given[..] else { return Err("four arguments are needed".into()) };
    if topic.ends_with(".dead") {
        return Err("two dead letters can have one position, and would share a file; use plimsoll consume".into());
    }
    let options =
        Options { consumer: Some("archive".to_owned()), reconnect_for: Duration::from_secs(30), ..Options::default() };
    let mut client = AsyncClient::connect(address, options).await?;
    loop {
        match archive(&mut client, topic, group, Path::new(directory)).await {
            // What was not acknowledged comes again.
            Err(error) if error.downcast_ref::<Error>().is_some_and(Error::is_indeterminate) => eprintln!("{error}"),
            result => result?,
        }
    }
}

/// Writes the next orders, and acknowledges them.
async fn archive(
    client: &mut AsyncClient,
    topic: &str,
    group: &str,
    directory: &Path,
) -> Result<(), Box<dyn std::error::Error>> {
    // A batch comes from one partition. Names in partition 0 stay the same when the topic grows.
    let batch = client.fetch(topic, group, 100, 30_000, false).await?;
    let prefix = if batch.partition() == 0 { String::new() } else { format!("{}-", batch.partition()) };
    for delivered in batch.iter() {
        match delivered {
            Delivered::Message(message) => {
                let new = directory.join(format!("{prefix}{}.tmp", message.offset));
                fs::write(&new, message.value)?;
                fs::File::open(&new)?.sync_all()?;
                fs::rename(&new, directory.join(format!("{prefix}{}.order", message.offset)))?;
            }
            Delivered::Gap { first, next } => {
                eprintln!("orders {prefix}{first} to {prefix}{} were removed before they were read", next - 1);
            }
        }
    }
    if let Some(position) = batch.last_position() {
        // The acknowledgement survives a power loss, so the files must too.
        fs::File::open(directory)?.sync_all()?;
        client.ack(topic, group, position, Level::Default).await?;
    }
    Ok(())
}
