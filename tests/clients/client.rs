// The client of test_failover.py for redis-rs. Its ports are those of sentinel-listen.
use redis::sentinel::{SentinelClient, SentinelNodeConnectionInfo, SentinelServerType};
use redis::{cmd, Connection, RedisConnectionInfo, RedisResult, TlsMode};
use std::{env, io, thread, time::Duration};

struct Client {
    sentinel: SentinelClient,
    connection: Option<Connection>,
}

impl Client {
    // The library leaves it to the application to replace a connection that has closed.
    fn retry<T>(&mut self, action: impl Fn(&mut Connection) -> RedisResult<T>) -> T {
        loop {
            let connection = self.connection.take().map_or_else(|| self.sentinel.get_connection(), Ok);
            let result = connection.and_then(|mut connection| {
                let result = action(&mut connection);
                if !result.as_ref().is_err_and(|error| error.is_io_error() || error.is_unrecoverable_error()) {
                    self.connection = Some(connection);
                }
                result
            });
            match result {
                Ok(value) => return value,
                Err(error) => eprintln!("{error}"),
            }
            thread::sleep(Duration::from_millis(50));
        }
    }
}

// Returns false if the transaction was aborted.
fn transact(connection: &mut Connection, disturb: bool) -> RedisResult<bool> {
    cmd("WATCH").arg("watched").exec(connection)?;
    let value: Option<u64> = cmd("GET").arg("watched").query(connection)?;
    if disturb {
        cmd("INCRBY").arg("watched").arg(0).exec(connection)?;
    }
    let replies: Option<(String, u64)> =
        redis::pipe().atomic().set("watched", value.unwrap_or(0) + 1).incr("transactions", 1).query(connection)?;
    Ok(replies.is_some())
}

fn main() -> RedisResult<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let password = &arguments[1];
    // SAFETY: no other thread exists yet.
    unsafe { env::set_var("SSL_CERT_FILE", &arguments[0]) };
    let nodes = arguments[2..].iter().map(|port| format!("rediss://:{password}@127.0.0.1:{port}")).collect();
    let master = SentinelNodeConnectionInfo::default()
        .set_tls_mode(TlsMode::Secure)
        .set_redis_connection_info(RedisConnectionInfo::default().set_password(password));
    let sentinel = SentinelClient::build(nodes, "mymaster".to_string(), Some(master), SentinelServerType::Master)?;
    let mut client = Client { sentinel, connection: None };
    let input = thread::spawn(|| io::copy(&mut io::stdin(), &mut io::sink()));

    assert!(!client.retry(|connection| transact(connection, true)));
    let session: String = client.retry(|connection| cmd("SESSION").query(connection));
    let (mut calls, mut commits) = (0u64, 0);
    while !input.is_finished() {
        calls += 1;
        let mut once = cmd("ONCE");
        once.arg(&session).arg(calls).arg("INCR").arg("calls");
        assert_eq!(client.retry(|connection| once.query::<u64>(connection)), calls);
        commits += client.retry(|connection| transact(connection, false)) as u64;
        thread::sleep(Duration::from_millis(10));
    }
    println!("{calls} {commits}");
    Ok(())
}
