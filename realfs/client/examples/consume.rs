//! Writes each order into a file of its own. A message can come twice: after a crash, or when its ACK was lost. Then the same file is written
//! again. This example uses tokio; without `async` and `await` it is the same for programs that block.
//!
//! `cargo run --example consume --features tokio -- ADDRESS TOPIC GROUP DIRECTORY`

use plimsoll_client::{AsyncClient, Delivered, Error, Options};
use std::fs;
use std::path::Path;
use std::time::Duration;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(run())
}

async fn run() -> Result<(), Box<dyn std::error::Error>> {
    let given: Vec<String> = std::env::args().skip(1).collect();
    let [address, topic, group, directory] = &given[..] else { return Err("four arguments are needed".into()) };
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
    let mut last = None;
    for delivered in client.fetch(Some(topic), group, 100, 30_000, false).await?.iter() {
        match delivered {
            Delivered::Message(message) => {
                let new = directory.join(format!("{}.tmp", message.offset));
                fs::write(&new, message.value)?;
                fs::File::open(&new)?.sync_all()?;
                fs::rename(&new, directory.join(format!("{}.order", message.offset)))?;
                last = Some(message.offset);
            }
            Delivered::Gap { first, next } => {
                eprintln!("offsets {first} to {} were removed before they were read", next - 1);
                last = Some(next - 1);
            }
        }
    }
    if let Some(offset) = last {
        // The acknowledgement survives a power loss, so the files must too.
        fs::File::open(directory)?.sync_all()?;
        client.ack(Some(topic), group, offset).await?;
    }
    Ok(())
}
