//! Serves client.py and admin.py around Openraft. Raft's own calls are further verbs, with JSON.
mod store;

use std::collections::BTreeSet;
use std::error::Error;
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
use openraft::{
    ChangeMembers, Config, EmptyNode, Raft, RaftNetwork, RaftNetworkFactory, SnapshotPolicy,
};
use serde::{de::DeserializeOwned, Deserialize, Serialize};
use serde_json::{from_str, to_string};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::timeout;

use store::{Log, Machine};

const PORT: u16 = 7000;
const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum Command {
    Add(u64),
    Remove(u64),
    Read,
}

openraft::declare_raft_types!(pub Types: D = Command, R = (), Node = EmptyNode);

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
        E: DeserializeOwned + Error,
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
        self.rpc("install", request).await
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
    async fn append(&self, command: Command) -> String {
        match timeout(TIMEOUT, self.raft.client_write(command)).await {
            Ok(Ok(response)) => format!("ok {}", response.log_id.index),
            // A former leader also refuses an entry that it drops, which another node may still commit.
            Ok(Err(RaftError::APIError(refusal))) => format!("info {refusal}"),
            Ok(Err(RaftError::Fatal(_))) => "info Raft has stopped".into(),
            Err(error) => format!("info {error}"),
        }
    }

    async fn submit(&self, command: Command) -> String {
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
        let answer = self.submit(Command::Read).await;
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

    /// Returns false if the request is for another node to perform.
    async fn operate(&self, verb: &str, node: u64) -> Result<bool, Box<dyn Error + Send + Sync>> {
        let (raft, nodes) = (&self.raft, BTreeSet::from([node]));
        let leads = raft.current_leader().await == Some(self.id);
        match verb {
            "snapshot" => raft.trigger().snapshot().await?,
            "transfer" if node == self.id => raft.trigger().elect().await?,
            "join" if leads => {
                raft.add_learner(node, EmptyNode {}, true).await?;
                let change = ChangeMembers::AddVoterIds(nodes);
                raft.change_membership(change, false).await?;
            }
            "leave" if leads => {
                let change = ChangeMembers::RemoveVoters(nodes);
                raft.change_membership(change, false).await?;
            }
            _ => return Ok(false),
        }
        Ok(true)
    }

    async fn serve(self, mut stream: BufReader<TcpStream>) -> io::Result<()> {
        loop {
            let request = receive(&mut stream).await?;
            let (verb, text) = request.split_once(' ').unwrap_or((&request, ""));
            let answer = match verb {
                "entries" => to_string(&self.raft.append_entries(from_str(text)?).await)?,
                "install" => to_string(&self.raft.install_snapshot(from_str(text)?).await)?,
                "vote" => to_string(&self.raft.vote(from_str(text)?).await)?,
                "append" => self.append(from_str(text)?).await,
                "add" => self.submit(Command::Add(from_str(text)?)).await,
                "remove" => self.submit(Command::Remove(from_str(text)?)).await,
                "local" => format!("ok {}", self.machine.elements()),
                "snapshot" | "transfer" | "join" | "leave" => {
                    match timeout(TIMEOUT, self.operate(verb, from_str(text)?)).await {
                        Ok(Ok(true)) => "ok".into(),
                        Ok(Ok(false)) => "fail another node has to do that".into(),
                        Ok(Err(error)) => format!("info {error}").replace('\n', " "),
                        Err(error) => format!("info {error}"),
                    }
                }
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
    let log_entries = env::var("LOG_ENTRIES").unwrap().parse().unwrap();
    let config = Config {
        // The heartbeat interval also limits a call, for which the default is too short on this network.
        heartbeat_interval: 150,
        election_timeout_min: 450,
        election_timeout_max: 900,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(log_entries),
        max_in_snapshot_log_to_keep: log_entries,
        ..Config::default()
    };
    let (config, machine) = (Arc::new(config.validate().unwrap()), Machine::open());
    let raft = Raft::new(id, config, Network, Log::open(), machine.clone());
    let raft = raft.await.unwrap();
    if env::var("OCTO_JOINS").unwrap() == "0" {
        // The last node is a spare.
        match raft.initialize(BTreeSet::from_iter(1..count)).await {
            Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {}
            Err(error) => panic!("{error}"),
        }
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
    let mut led = false;
    while metrics.changed().await.is_ok() {
        let leads = metrics.borrow().state.is_leader();
        if leads && !led {
            println!("this node is the leader");
        }
        led = leads;
    }
    panic!("Raft has stopped: {:?}", metrics.borrow().running_state);
}
