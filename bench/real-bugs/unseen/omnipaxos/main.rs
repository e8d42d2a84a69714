//! The network and the clock of node.rs. One port serves the lines of client.py and admin.py, and those of the peers,
//! which are `peer HOST JSON`.
mod node;
mod store;

use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::mpsc::{channel, Receiver};
use std::sync::Mutex;
use std::time::Duration;
use std::{env, panic, process, thread};

use node::{setting, Node};

const PORT: u16 = 7000;
const TICK: Duration = Duration::from_millis(100);
const TIMEOUT: Duration = Duration::from_secs(2);

fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect_timeout(&address, TIMEOUT)?;
    stream.set_nodelay(true)?;
    stream.set_write_timeout(Some(TIMEOUT))?;
    socket2::SockRef::from(&stream).set_tcp_user_timeout(Some(TIMEOUT))?;
    Ok(stream)
}

/// Sends the packets for one host, and drops them while it cannot be reached.
fn transmit(node: &Mutex<Node>, host: u64, address: SocketAddr, queue: Receiver<Vec<u8>>) {
    let prefix = format!("peer {} ", setting("OCTO_NODE"));
    let (mut connection, mut was_connected) = (None, false);
    for first in &queue {
        let mut bytes = Vec::new();
        for packet in [first].into_iter().chain(queue.try_iter()) {
            bytes.extend(prefix.as_bytes());
            bytes.extend(packet);
        }
        if connection.is_none() {
            connection = connect(address).ok();
            if connection.is_some() && std::mem::replace(&mut was_connected, true) {
                node.lock().unwrap().reconnected(host);
            }
        }
        connection = connection.filter(|mut stream: &TcpStream| stream.write_all(&bytes).is_ok());
    }
}

fn serve(node: &Mutex<Node>, session: usize, mut stream: &TcpStream) -> io::Result<()> {
    let mut reader = BufReader::new(stream);
    loop {
        let mut line = String::new();
        reader.read_line(&mut line)?;
        if line.pop() != Some('\n') {
            return Ok(());
        }
        let (verb, rest) = line.split_once(' ').unwrap_or((&line, ""));
        if verb == "peer" {
            let (host, json) = rest.split_once(' ').unwrap();
            let (host, packet) = (host.parse().unwrap(), serde_json::from_str(json).unwrap());
            node.lock().unwrap().receive(host, session, packet);
            continue;
        }
        let numbers: Vec<u64> = rest
            .split_whitespace()
            .map(|n| n.parse().unwrap())
            .collect();
        let answer = node.lock().unwrap().request(verb, &numbers);
        let answer = answer.recv_timeout(TIMEOUT);
        let text = answer.unwrap_or_else(|error| format!("info {error}"));
        stream.write_all((text + "\n").as_bytes())?;
    }
}

fn main() {
    // The process must not outlive a thread that panics.
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        report(panic);
        process::exit(101);
    }));

    let (mut peers, mut links) = (Vec::new(), Vec::new());
    for (host, address) in (1..).zip(env::var("OCTO_ADDRESSES").unwrap().split(' ')) {
        let (sender, queue) = channel();
        peers.push((host, sender));
        links.push((host, SocketAddr::new(address.parse().unwrap(), PORT), queue));
    }
    let node = &Mutex::new(Node::open(peers.into_iter().collect()));
    let listener = TcpListener::bind(("0.0.0.0", PORT)).unwrap();
    let log_entries = setting("LOG_ENTRIES") as usize;
    thread::scope(|scope| {
        for (host, address, queue) in links {
            scope.spawn(move || transmit(node, host, address, queue));
        }
        scope.spawn(move || loop {
            thread::sleep(TICK);
            node.lock().unwrap().tick(log_entries);
        });
        for (session, stream) in listener.incoming().flatten().enumerate() {
            scope.spawn(move || serve(node, session, &stream));
        }
    });
}
