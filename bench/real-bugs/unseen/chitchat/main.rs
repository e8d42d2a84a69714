//! A Chitchat node that serves the line protocol of client.py.
//!
//! An element is a key of the node that added it. Chitchat has no storage, so that node also keeps an empty file for
//! it, and publishes the key again after a restart, under a new generation.
use chitchat::transport::UdpTransport;
use chitchat::{
    spawn_chitchat, Chitchat, ChitchatConfig, ChitchatId, FailureDetectorConfig, NodeState,
};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{env, fs, io, panic, process};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

const LINES_PORT: u16 = 7000;
const GOSSIP_PORT: u16 = 7280;
const GOSSIP_INTERVAL: Duration = Duration::from_millis(200);
/// The one key that is overwritten. Its value is the element that the node last added or removed.
const LATEST: &str = "latest";

fn setting<T: std::str::FromStr>(name: &str) -> T {
    env::var(name)
        .ok()
        .and_then(|text| text.parse().ok())
        .expect(name)
}

fn members() -> Vec<String> {
    let hosts: String = setting("OCTO_MEMBERS");
    hosts.split_whitespace().map(String::from).collect()
}

/// Returns pseudorandom text, because Chitchat compresses its messages.
fn value_of(element: &str) -> String {
    let mut state: u64 = element.parse().unwrap();
    let next = |_| {
        state = state.wrapping_mul(6364136223846793005).wrapping_add(1);
        char::from(b'0' + (state >> 58) as u8)
    };
    (0..setting::<usize>("VALUE_BYTES")).map(next).collect()
}

/// Leaves out the states of a node's earlier generations. IDs are ordered by node, and then by generation.
fn newest(states: &BTreeMap<ChitchatId, NodeState>) -> impl Iterator<Item = &NodeState> {
    let by_node: BTreeMap<_, _> = states
        .iter()
        .map(|(id, state)| (&id.node_id, state))
        .collect();
    by_node.into_values()
}

fn elements(states: &BTreeMap<ChitchatId, NodeState>) -> String {
    let keys = newest(states).flat_map(|state| state.key_values().map(|(key, _)| key));
    keys.filter(|key| *key != LATEST)
        .collect::<Vec<_>>()
        .join(" ")
}

async fn ask(host: &str, request: &str) -> String {
    let exchange = async {
        let mut peer = BufReader::new(TcpStream::connect((host, LINES_PORT)).await?);
        peer.write_all(format!("{request}\n").as_bytes()).await?;
        read_line(&mut peer).await
    };
    match timeout(Duration::from_secs(1), exchange).await {
        Ok(Ok(answer)) => answer,
        error => format!("info {error:?}"),
    }
}

async fn read_line(peer: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    peer.read_line(&mut line).await?;
    Ok(line
        .strip_suffix('\n')
        .ok_or(io::ErrorKind::UnexpectedEof)?
        .into())
}

async fn perform(shared: &Mutex<Chitchat>, request: &str) -> String {
    let (function, element) = request.split_once(' ').unwrap_or((request, ""));
    let mut node = shared.lock().await;
    match function {
        "add" => {
            fs::write(format!("elements/{element}"), "").unwrap();
            node.self_node_state().set(element, value_of(element));
        }
        "remove" | "remove-own" if node.self_node_state().contains_key(element) => {
            fs::remove_file(format!("elements/{element}")).unwrap();
            node.self_node_state().delete(element);
        }
        "remove" => {
            let owner = newest(node.node_states()).find(|state| state.contains_key(element));
            let Some(host) = owner.map(|state| state.chitchat_id().node_id.clone()) else {
                return "fail no node has the element".into();
            };
            drop(node);
            return ask(&host, &format!("remove-own {element}")).await;
        }
        "remove-own" => return "fail the owner no longer has the element".into(),
        "read" => return format!("ok {}", elements(&node.live_nodes_watcher().borrow())),
        "local" => {
            let latest = newest(node.node_states()).filter_map(|state| state.get(LATEST));
            let negated: String = latest.map(|element| format!(" -{element}")).collect();
            return format!("ok {}{negated}", elements(node.node_states()));
        }
        "ready" => {
            let mut live: Vec<_> = node.live_nodes().map(|id| id.node_id.clone()).collect();
            live.sort();
            let outcome = if live == members() { "ok" } else { "fail" };
            return format!("{outcome} the live nodes are {live:?}");
        }
        _ => panic!("unknown request: {request}"),
    }
    node.self_node_state().set(LATEST, element);
    "ok".into()
}

async fn serve(node: Arc<Mutex<Chitchat>>, stream: TcpStream) -> io::Result<()> {
    let mut peer = BufReader::new(stream);
    loop {
        let answer = perform(&node, &read_line(&mut peer).await?).await;
        peer.write_all((answer + "\n").as_bytes()).await?;
    }
}

/// Counts the starts, because the wall clock may step back.
fn next_generation() -> u64 {
    let generation = fs::read_to_string("generation").map_or(0, |text| text.parse().unwrap()) + 1;
    fs::write("generation.new", format!("{generation}")).unwrap();
    fs::rename("generation.new", "generation").unwrap();
    generation
}

fn configuration() -> ChitchatConfig {
    let address = SocketAddr::new(setting("OCTO_ADDRESS"), GOSSIP_PORT);
    let host = format!("n{}", setting::<u8>("OCTO_NODE"));
    let tombstone_period = Duration::from_secs(setting("TOMBSTONE_SECONDS"));
    ChitchatConfig {
        chitchat_id: ChitchatId::new(host, next_generation(), address),
        cluster_id: "test".into(),
        gossip_interval: GOSSIP_INTERVAL,
        listen_addr: address,
        seed_nodes: members()
            .iter()
            .map(|host| format!("{host}:{GOSSIP_PORT}"))
            .collect(),
        failure_detector_config: FailureDetectorConfig {
            initial_interval: GOSSIP_INTERVAL,
            max_interval: 10 * GOSSIP_INTERVAL,
            dead_node_grace_period: 12 * tombstone_period, // Dead nodes outlast tombstones, as in production.
            ..Default::default()
        },
        marked_for_deletion_grace_period: tombstone_period,
        catchup_callback: None,
        extra_liveness_predicate: None,
    }
}

async fn check_ready() {
    for host in members() {
        let answer = ask(&host, "ready").await;
        if !answer.starts_with("ok") {
            println!("{host}: {answer}");
            sleep(GOSSIP_INTERVAL).await;
            process::exit(1);
        }
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    if env::args().nth(1).as_deref() == Some("ready") {
        return check_ready().await;
    }
    tracing_subscriber::fmt().without_time().init();
    // Tokio would only end the task that panics.
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        report(info);
        process::exit(101);
    }));

    fs::create_dir_all("elements").unwrap();
    let files = fs::read_dir("elements").unwrap();
    let keys = files.map(|file| file.unwrap().file_name().into_string().unwrap());
    let pairs = keys.map(|key| (key.clone(), value_of(&key))).collect();
    let handle = spawn_chitchat(configuration(), pairs, &UdpTransport)
        .await
        .unwrap();
    let node = handle.chitchat();
    let listener = TcpListener::bind(("0.0.0.0", LINES_PORT)).await.unwrap();
    tokio::spawn(async move {
        loop {
            if let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(node.clone(), stream));
            }
        }
    });
    let result = handle.termination_watcher().await;
    panic!("the gossip server has ended: {result:?}");
}
