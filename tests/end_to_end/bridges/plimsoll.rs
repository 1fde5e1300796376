//! Makes the calls of the end-to-end check with the Rust library. `Bridge` in `clients/base.py` describes the input and the output.
//!
//! `end-to-end-bridge threads|tasks ADDRESS [CONSUMER]`

use plimsoll_client::{
    AsyncClient, Batch, Client, Delivered, Level, Options, Position, Publication, Publisher, Receipt,
};
use serde_json::{Value, json};
use std::sync::Mutex;
use std::time::Duration;
use std::{env, future, io, thread};

type Reply = Result<Value, Box<dyn std::error::Error + Send + Sync>>;

fn main() -> io::Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [mode, address, consumer @ ..] = &arguments[..] else {
        return Err(io::Error::other("a mode and an address are needed"));
    };
    let options =
        Options { consumer: consumer.first().cloned(), reconnect_for: Duration::from_secs(30), ..Options::default() };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let tasks = runtime.handle().clone();
    thread::spawn(move || runtime.block_on(future::pending::<()>()));
    for line in io::stdin().lines() {
        let (call, address, options) = (Call::parse(&line?), address.clone(), options.clone());
        if mode == "tasks" {
            tasks.spawn(async move { call.answer(in_task(&call, &address, options).await) });
        } else {
            thread::spawn(move || call.answer(in_thread(&call, &address, options)));
        }
    }
    Ok(())
}

struct Call {
    number: String,
    fields: Value,
    headers: Vec<(Vec<u8>, Vec<u8>)>,
    id: Option<(u64, u32)>,
}

impl Call {
    fn parse(line: &str) -> Call {
        let (number, fields) = line.split_once('\t').expect("a number and a call");
        let mut fields: Value = serde_json::from_str(fields).expect("JSON");
        let headers: Option<Vec<(String, String)>> = serde_json::from_value(fields["headers"].take()).expect("pairs");
        let headers = headers.into_iter().flatten().map(|(name, value)| (name.into(), value.into())).collect();
        let id = serde_json::from_value(fields["id"].take()).expect("an id");
        Call { number: number.to_owned(), fields, headers, id }
    }

    fn text(&self, name: &str) -> &str {
        self.fields[name].as_str().expect(name)
    }

    fn integer(&self, name: &str) -> u64 {
        self.fields[name].as_u64().expect(name)
    }

    fn messages(&self, first_id: Option<(u64, u32)>) -> Vec<Publication<'_>> {
        (self.fields["values"].as_array().expect("values").iter().zip(0..))
            .map(|(value, index)| Publication {
                headers: &self.headers,
                id: first_id.map(|(producer, first)| (producer, first + index).into()),
                ..Publication::new(value.as_str().expect("text").as_bytes())
            })
            .collect()
    }

    fn answer(&self, reply: Reply) {
        println!("{}", json!([self.number, reply.as_ref().err().map(ToString::to_string), reply.as_ref().ok()]));
    }
}

/// The same calls for both clients.
macro_rules! perform {
    ($client:ident, $call:ident $(, $await:tt)?) => {{
        let (topic, level) = ($call.text("topic"), Level::Durable);
        let (group, position) = (|| $call.text("group"), || Position::bare($call.integer("offset")));
        let [max, wait_ms, lease_ms] = ["max", "wait_ms", "lease_ms"].map(|name| $call.integer(name));
        Reply::Ok(match $call.text("verb") {
            "publish" => {
                let stored = $client.publish(topic, level, &$call.messages($call.id)[0])$(.$await)??;
                json!([receipt(&stored, 0)])
            }
            "batch" => {
                let messages = $call.messages(None);
                let stored = $client.publish_batch(topic, level, $call.id.map(Into::into), &messages)$(.$await)??;
                (0..messages.len() as u64).map(|index| receipt(&stored, index)).collect()
            }
            "pipeline" => {
                for message in $call.messages($call.id) {
                    $client.publish_nowait(topic, level, &message)$(.$await)??;
                }
                let mut receipts = Vec::new();
                while let Some(outcome) = $client.recv_reply()$(.$await)? {
                    receipts.push(outcome.map_or(Value::Null, |stored| receipt(&stored, 0)));
                }
                receipts.into()
            }
            "fetch" => pairs($client.fetch(topic, group(), max, wait_ms, false)$(.$await)??),
            "reserve" => pairs($client.reserve(topic, group(), max, wait_ms, lease_ms, false)$(.$await)??),
            "ack" => $client.ack(topic, group(), position(), Level::Default)$(.$await)??.committed.into(),
            "confirm" => $client.confirm(topic, group(), &[position()], Level::Default)$(.$await)?.map(|_| Value::Null)?,
            verb => panic!("unknown verb {verb}"),
        })
    }};
}

fn in_thread(call: &Call, address: &str, options: Options) -> Reply {
    static POOL: Mutex<Vec<Client>> = Mutex::new(Vec::new());
    let idle = POOL.lock().expect("the pool").pop();
    let mut client = idle.map_or_else(|| Client::connect(address, options), Ok)?;
    if call.text("verb") == "publisher" {
        return with_publisher(client, call);
    }
    let mut perform = || perform!(client, call);
    let reply = perform();
    if call.text("verb") != "pipeline" || reply.is_ok() {
        POOL.lock().expect("the pool").push(client);
    }
    reply
}

async fn in_task(call: &Call, address: &str, options: Options) -> Reply {
    static POOL: Mutex<Vec<AsyncClient>> = Mutex::new(Vec::new());
    let idle = POOL.lock().expect("the pool").pop();
    let mut client = match idle {
        Some(client) => client,
        None => AsyncClient::connect(address, options).await?,
    };
    let timeout = Duration::from_millis(call.integer("timeout_ms"));
    let reply = tokio::time::timeout(timeout, async { perform!(client, call, await) }).await;
    // The replies of an unfinished pipeline are still to be received. After any other call the client must be fit for the next caller.
    if call.text("verb") != "pipeline" || matches!(reply, Ok(Ok(_))) {
        POOL.lock().expect("the pool").push(client);
    }
    reply?
}

fn with_publisher(client: Client, call: &Call) -> Reply {
    let mut publisher =
        Publisher::new(client, call.text("topic"), Level::Durable, 4, call.id.is_some()).with_receipts();
    if let Some((producer, first)) = call.id {
        publisher = publisher.with_ids(producer, first);
    }
    let messages = call.messages(None);
    let pushed = messages.iter().zip(0..).try_for_each(|(message, label)| {
        publisher.label(label);
        publisher.push(message)
    });
    let is_success = publisher.drain().is_none() && pushed.is_ok();
    let duplicate = match publisher.summary().duplicates {
        0 => Some(false),
        count => (count == publisher.summary().stored).then_some(true),
    };
    // Without an error the caller takes every message for stored.
    let mut receipts = vec![if is_success { json!([null, duplicate]) } else { Value::Null }; messages.len()];
    for (label, position) in publisher.take_receipts() {
        receipts[label as usize] = json!([position.offset, duplicate]);
    }
    Ok(receipts.into())
}

fn receipt(stored: &Receipt, index: u64) -> Value {
    json!([stored.position.offset + index, stored.duplicate])
}

fn pairs(batch: Batch<'_>) -> Value {
    let pair = |delivered| match delivered {
        Delivered::Message(message) => json!([message.offset, String::from_utf8_lossy(message.value)]),
        Delivered::Gap { first, .. } => json!([first, "(a gap)"]),
    };
    batch.iter().map(pair).collect()
}
