//! redis-rs: threads share a pool of connections.

use redis::{Client, Connection, RedisResult, Value, cmd};
use std::sync::Mutex;

static POOL: Mutex<Vec<Connection>> = Mutex::new(Vec::new());

fn main() -> RedisResult<()> {
    let client = Client::open(format!("redis://127.0.0.1:{}", std::env::args().nth(1).expect("a port")))?;
    for line in std::io::stdin().lines() {
        let (line, client) = (line?, client.clone());
        std::thread::spawn(move || {
            let words: Vec<&str> = line.split('\t').collect();
            match call(&client, &words[1..]) {
                Ok(result) => println!("[{}, null, {}]", words[0], json(&result)),
                Err(error) => println!("[{}, {:?}, null]", words[0], error.to_string()),
            }
        });
    }
    Ok(())
}

fn call(client: &Client, words: &[&str]) -> RedisResult<Value> {
    let idle = POOL.lock().expect("the pool").pop();
    let mut connection = idle.map_or_else(|| client.get_connection(), Ok)?;
    let result = cmd(words[0]).arg(&words[1..]).query(&mut connection)?;
    POOL.lock().expect("the pool").push(connection);
    Ok(result)
}

/// Rust quotes printable text as JSON does.
fn json(value: &Value) -> String {
    match value {
        Value::Int(number) => number.to_string(),
        Value::BulkString(bytes) => format!("{:?}", String::from_utf8_lossy(bytes)),
        Value::SimpleString(text) => format!("{text:?}"),
        Value::Array(values) => format!("[{}]", values.iter().map(json).collect::<Vec<_>>().join(",")),
        _ => "null".to_owned(),
    }
}
