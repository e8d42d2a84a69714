//! The workload `register` on one Connection, which is replaced only when it says that it is closed.
use json::{object, JsonValue};
use redis::{Client, Commands, Connection, ConnectionLike, RedisResult};
use std::time::Duration;

fn timeout(op: &JsonValue) -> Duration {
    Duration::from_millis(op["timeout_ms"].as_u64().expect("the scenario has deadlines"))
}

fn connect(op: &JsonValue) -> RedisResult<Connection> {
    Client::open(format!("redis://{}", op["node"]))?.get_connection_with_timeout(timeout(op))
}

fn perform(connection: &mut Connection, op: &JsonValue, cas: &str) -> RedisResult<JsonValue> {
    let (key, value) = (op["key"].dump(), &op["value"]);
    connection.set_read_timeout(Some(timeout(op)))?;
    connection.set_write_timeout(Some(timeout(op)))?;
    if op["f"] == "read" {
        let found: Option<i64> = connection.get(key)?;
        return Ok(object! {"type": "ok", "value": found});
    }
    if op["f"] == "write" {
        let () = connection.set(key, value.dump())?;
        return Ok(object! {"type": "ok"});
    }
    let arguments = (cas, 1, key, value[0].dump(), value[1].dump());
    let swapped: bool = redis::cmd("EVAL").arg(arguments).query(connection)?;
    Ok(object! {"type": if swapped { "ok" } else { "fail" }})
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let cas = std::fs::read_to_string(std::env::var("OCTO_FILES")? + "/cas.lua")?;
    let mut kept: Option<Connection> = None;
    for line in std::io::stdin().lines() {
        let op = json::parse(&line?)?;
        let open = kept.take().filter(Connection::is_open);
        let answer = match open.map_or_else(|| connect(&op), Ok) {
            Ok(connection) => perform(kept.insert(connection), &op, &cas)
                .unwrap_or_else(|error| object! {"type": "info", "error": error.to_string()}),
            Err(error) => object! {"type": "fail", "error": error.to_string()},
        };
        println!("{answer}");
    }
    Ok(())
}
