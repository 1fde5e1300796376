//! Publishes two orders, and consumes them in the group `billing`.

use plimsoll_client::{Client, Delivered, Error, Level, Options, Publication};

fn main() -> Result<(), Error> {
    let address = std::env::args().nth(1).unwrap_or_else(|| "127.0.0.1:7717".into());
    let mut client = Client::connect(&address, Options::default())?;
    client.create("orders", &[])?;

    for order in ["order 17", "order 18"] {
        let receipt = client.publish("orders", Level::Default, &Publication::new(order.as_bytes()))?;
        println!("{} is {}", receipt.position, receipt.level.as_str());
    }

    // A service would do the rest in a loop.
    let (max_messages, wait_ms, with_metadata) = (100, 30_000, false);
    let batch = client.fetch("orders", "billing", max_messages, wait_ms, with_metadata)?;
    for delivered in batch.iter() {
        if let Delivered::Message(message) = delivered {
            println!("billing {}", String::from_utf8_lossy(message.value));
        }
    }
    if let Some(position) = batch.last_position() {
        client.ack("orders", "billing", position, Level::Default)?;
    }
    Ok(())
}
