//! Serves the line protocol of client.py around Openraft. Raft's own calls are further verbs, with JSON.
mod store;

use std::collections::BTreeSet;
use std::io::{self, Cursor};
use std::sync::Arc;
use std::time::Duration;
use std::{env, panic, process};

use openraft::error::{
    InitializeError, InstallSnapshotError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::{Config, EmptyNode, Raft, RaftNetwork, RaftNetworkFactory, SnapshotPolicy};
use serde::{de::DeserializeOwned, Serialize};
use serde_json::{from_str, to_string};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use store::{Log, Machine};

const PORT: u16 = 7000;
const TIMEOUT: Duration = Duration::from_secs(2);

// A command is the element to add, or None for a read.
openraft::declare_raft_types!(pub Types: D = Option<u64>, R = (), Node = EmptyNode);

type Reply<T, E = openraft::error::Infallible> =
    Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

async fn receive(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    match line.pop() {
        Some('\n') => Ok(line),
        _ => Err(io::ErrorKind::UnexpectedEof.into()),
    }
}

/// A node's ID, and an idle connection to it.
struct Peer(u64, Option<BufReader<TcpStream>>);

impl Peer {
    /// A call that fails or is cancelled drops its connection.
    async fn call(&mut self, request: String) -> io::Result<String> {
        let mut stream = match self.1.take() {
            Some(stream) => stream,
            None => BufReader::new(TcpStream::connect(format!("n{}:{PORT}", self.0)).await?),
        };
        stream.write_all((request + "\n").as_bytes()).await?;
        let answer = receive(&mut stream).await?;
        self.1 = Some(stream);
        Ok(answer)
    }

    async fn rpc<T, E>(&mut self, verb: &str, request: impl Serialize) -> Reply<T, E>
    where
        T: DeserializeOwned,
        E: DeserializeOwned + std::error::Error,
    {
        let line = format!("{verb} {}", to_string(&request).unwrap());
        let answer = self.call(line).await.map_err(|e| Unreachable::new(&e))?;
        let result: Result<T, RaftError<u64, E>> = from_str(&answer).unwrap();
        result.map_err(|error| RPCError::RemoteError(RemoteError::new(self.0, error)))
    }
}

impl RaftNetwork<Types> for Peer {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Reply<AppendEntriesResponse<u64>> {
        self.rpc("entries", request).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Reply<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.rpc("snapshot", request).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Reply<VoteResponse<u64>> {
        self.rpc("vote", request).await
    }
}

struct Network;

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, id: u64, _: &EmptyNode) -> Peer {
        Peer(id, None)
    }
}

#[derive(Clone)]
struct Server {
    id: u64,
    raft: Raft<Types>,
    machine: Machine,
}

impl Server {
    /// Like the next two methods, this returns an answer of the protocol. Its `ok` has the entry's index.
    async fn append(&self, command: Option<u64>) -> String {
        match timeout(TIMEOUT, self.raft.client_write(command)).await {
            Ok(Ok(response)) => format!("ok {}", response.log_id.index),
            Ok(Err(RaftError::APIError(refusal))) => format!("fail {refusal}"),
            Ok(Err(RaftError::Fatal(_))) => "info Raft has stopped".into(),
            Err(error) => format!("info {error}"),
        }
    }

    async fn submit(&self, command: Option<u64>) -> String {
        let mut leader = match self.raft.current_leader().await {
            None => return "fail no leader is known".into(),
            Some(id) if id == self.id => return self.append(command).await,
            Some(id) => Peer(id, None),
        };
        let request = format!("append {}", to_string(&command).unwrap());
        match timeout(TIMEOUT, leader.call(request)).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => format!("info {error}"),
            Err(error) => format!("info {error}"),
        }
    }

    async fn read(&self) -> String {
        let answer = self.submit(None).await;
        let (outcome, text) = answer.split_once(' ').unwrap();
        if outcome != "ok" {
            return format!("fail {text}");
        }
        let (wait, index) = (self.raft.wait(Some(TIMEOUT)), text.parse().unwrap());
        match wait.applied_index_at_least(Some(index), "read").await {
            Ok(_) => format!("ok {}", self.machine.elements()),
            Err(_) => "fail this node has not applied the read in time".into(),
        }
    }

    async fn serve(self, mut stream: BufReader<TcpStream>) -> io::Result<()> {
        loop {
            let request = receive(&mut stream).await?;
            let (verb, text) = request.split_once(' ').unwrap_or((&request, ""));
            let answer = match verb {
                "entries" => to_string(&self.raft.append_entries(from_str(text)?).await)?,
                "snapshot" => to_string(&self.raft.install_snapshot(from_str(text)?).await)?,
                "vote" => to_string(&self.raft.vote(from_str(text)?).await)?,
                "append" => self.append(from_str(text)?).await,
                "add" => self.submit(from_str(text)?).await,
                _ => self.read().await,
            };
            stream.write_all((answer + "\n").as_bytes()).await?;
        }
    }
}

#[tokio::main]
async fn main() {
    // Tokio would let the process outlive a task that panics.
    let report = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        report(panic);
        process::exit(101);
    }));

    let id = env::var("OCTO_NODE").unwrap().parse().unwrap();
    let count = env::var("OCTO_ADDRESSES").unwrap().split(' ').count() as u64;
    let config = Config {
        // The heartbeat interval also limits a call, for which the default is too short on this network.
        heartbeat_interval: 150,
        election_timeout_min: 450,
        election_timeout_max: 900,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(20),
        max_in_snapshot_log_to_keep: 5,
        ..Config::default()
    };
    let (config, machine) = (Arc::new(config.validate().unwrap()), Machine::open());
    let raft = Raft::new(id, config, Network, Log::open(), machine.clone());
    let raft = raft.await.unwrap();
    match raft.initialize(BTreeSet::from_iter(1..=count)).await {
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
        Err(error) => panic!("{error}"),
    }

    let mut metrics = raft.metrics();
    let server = Server { id, raft, machine };
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await.unwrap();
    tokio::spawn(async move {
        loop {
            if let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(server.clone().serve(BufReader::new(stream)));
            }
        }
    });
    while metrics.changed().await.is_ok() {}
    panic!("Raft has stopped: {:?}", metrics.borrow().running_state);
}
