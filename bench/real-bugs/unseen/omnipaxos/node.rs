//! A replicated set around OmniPaxos.
//!
//! Each configuration has its own log, and the library leaves the migration of data to its user. A node that reads a
//! decided stop sign makes the `Start` of the next configuration. Nodes whose configurations differ exchange those.
//! A node that joins with an empty disk gets a new ID, so that it never votes in a configuration that it has left.
use std::collections::hash_map::RandomState;
use std::collections::BTreeMap;
use std::env;
use std::hash::BuildHasher;
use std::sync::mpsc::{channel, Receiver, Sender};

use omnipaxos::messages::Message;
use omnipaxos::storage::Snapshot;
use omnipaxos::util::LogEntry;
use omnipaxos::{ClusterConfig, OmniPaxos, ServerConfig};
use serde::{Deserialize, Serialize};

use crate::store::{line, Changes, Command, Start, Store};

/// A server's ID modulo this is the number of its host.
const HOSTS_MAX: u64 = 10;

#[derive(Serialize, Deserialize)]
pub enum Packet {
    Paxos(u32, Message<Command>),
    Start(Start),
}

struct Console;

impl slog::Drain for Console {
    type Ok = ();
    type Err = slog::Never;

    fn log(&self, record: &slog::Record, _: &slog::OwnedKVList) -> Result<(), slog::Never> {
        println!("{} {}", record.level(), record.msg());
        Ok(())
    }
}

pub fn setting(name: &str) -> u64 {
    env::var(name).unwrap().parse().unwrap()
}

fn random() -> u64 {
    RandomState::new().hash_one(0)
}

fn ok(numbers: impl IntoIterator<Item = u64>) -> String {
    let words: String = numbers.into_iter().map(|n| format!(" {n}")).collect();
    format!("ok{words}")
}

fn cluster(configuration_id: u32, nodes: Vec<u64>) -> ClusterConfig {
    ClusterConfig {
        configuration_id,
        nodes,
        ..Default::default()
    }
}

#[derive(Default)]
pub struct Node {
    /// 0 on a node that joins, until admin.py assigns one.
    id: u64,
    start: Start,
    /// Absent unless the node is a member of `start.cluster`.
    paxos: Option<OmniPaxos<Command, Store>>,
    /// The index up to which the decided entries have been answered.
    seen: usize,
    leads: bool,
    /// The verb and the client of each request in the log.
    waiting: BTreeMap<u64, (String, Sender<String>)>,
    /// The send queue of each host.
    peers: BTreeMap<u64, Sender<Vec<u8>>>,
    /// The newest connection from each host.
    sessions: BTreeMap<u64, usize>,
}

impl Node {
    pub fn open(peers: BTreeMap<u64, Sender<Vec<u8>>>) -> Node {
        let ((id, start), store) = Store::open().unwrap_or_else(|| {
            let mut header = (setting("OCTO_NODE"), Start::default());
            if setting("OCTO_JOINS") == 0 {
                // The last host is a spare.
                header.1.cluster = cluster(1, (1..peers.len() as u64).collect());
            } else {
                header.0 = 0;
            }
            let store = Store::create(&header);
            (header, store)
        });
        let mut node = Node {
            id,
            peers,
            ..Default::default()
        };
        node.begin(start, store);
        node
    }

    fn begin(&mut self, start: Start, store: Store) {
        println!("server {} starts {:?}", self.id, start.cluster);
        let server = ServerConfig {
            pid: self.id,
            election_tick_timeout: 3,
            resend_message_tick_timeout: 10,
            buffer_size: 100,
            custom_logger: Some(slog::Logger::root(Console, slog::o!())),
            ..Default::default()
        };
        let build = || start.cluster.clone().build_for_server(server, store);
        self.paxos = start
            .cluster
            .nodes
            .contains(&self.id)
            .then(|| build().unwrap());
        (self.start, self.seen, self.leads) = (start, 0, false);
        self.waiting.clear();
    }

    fn migrate(&mut self, start: Start) {
        let header = (self.id, start);
        let store = Store::create(&header);
        self.begin(header.1, store);
    }

    /// Reads the set from the decided log.
    fn contents(&self) -> Changes {
        let mut changes = self.start.base.clone();
        let entries = self.paxos.as_ref().and_then(|p| p.read_decided_suffix(0));
        for entry in entries.unwrap_or_default() {
            match entry {
                LogEntry::Decided(command) => changes.0.extend(command.change),
                LogEntry::Snapshotted(entry) => changes.merge(entry.snapshot),
                LogEntry::Trimmed(index) => panic!("no snapshot has the entries up to {index}"),
                LogEntry::Undecided(_) | LogEntry::StopSign(..) => break,
            }
        }
        changes
    }

    fn answer(&self, verb: &str) -> String {
        let cluster = &self.start.cluster;
        match verb {
            "read" | "local" => ok(self.contents().0.iter().filter(|e| *e.1).map(|e| *e.0)),
            "members" => ok([&[cluster.configuration_id.into()], &cluster.nodes[..]].concat()),
            _ => ok([]),
        }
    }

    /// Sends the library's messages, and handles newly decided entries. It follows every call of the library.
    fn advance(&mut self) {
        let Some(paxos) = &mut self.paxos else { return };
        let mut messages = Vec::new();
        paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            let peer = &self.peers[&(message.get_receiver() % HOSTS_MAX)];
            let packet = Packet::Paxos(self.start.cluster.configuration_id, message);
            peer.send(line(&packet)).unwrap();
        }
        let leads = paxos.get_current_leader() == Some((self.id, true));
        if leads && !self.leads {
            println!("this node is the leader, with {:?}", paxos.get_promise());
        }
        self.leads = leads;
        for entry in paxos.read_decided_suffix(self.seen).unwrap_or_default() {
            match entry {
                LogEntry::Decided(command) => {
                    self.seen += 1;
                    if let Some((verb, client)) = self.waiting.remove(&command.request) {
                        let _ = client.send(self.answer(&verb));
                    }
                }
                LogEntry::Snapshotted(entry) => self.seen = entry.trimmed_idx,
                LogEntry::StopSign(sign, true) => {
                    let (cluster, base) = (sign.next_config, self.contents());
                    return self.migrate(Start { cluster, base });
                }
                _ => break,
            }
        }
    }

    pub fn tick(&mut self, log_entries: usize) {
        let Some(paxos) = &mut self.paxos else { return };
        paxos.tick();
        if paxos.get_decided_idx() >= paxos.get_compacted_idx() + log_entries {
            let result = paxos.snapshot(None, true);
            println!("snapshot at {}: {result:?}", paxos.get_decided_idx());
        }
        self.advance();
    }

    pub fn reconnected(&mut self, host: u64) {
        let mut members = self.start.cluster.nodes.iter();
        let peer = members.find(|&id| id % HOSTS_MAX == host);
        if let (Some(paxos), Some(&peer)) = (&mut self.paxos, peer) {
            paxos.reconnected(peer);
            self.advance();
        }
    }

    /// Drops the packets of a connection that a newer one has replaced, so that each link is FIFO.
    pub fn receive(&mut self, host: u64, session: usize, packet: Packet) {
        let newest = self.sessions.entry(host).or_insert(session);
        if session < *newest {
            return;
        }
        if session > std::mem::replace(newest, session) {
            self.reconnected(host);
        }
        let own = self.start.cluster.configuration_id;
        match packet {
            Packet::Paxos(id, message) if id == own => match &mut self.paxos {
                Some(paxos) if message.get_receiver() == self.id => paxos.handle_incoming(message),
                _ => {}
            },
            Packet::Start(start) if start.cluster.configuration_id > own => self.migrate(start),
            Packet::Start(start) if start.cluster.configuration_id == own => {}
            _ => {
                let packet = Packet::Start(self.start.clone());
                self.peers[&host].send(line(&packet)).unwrap();
            }
        }
        self.advance();
    }

    /// Handles a request of client.py or admin.py. `read` and `members` go through the log, like writes.
    pub fn request(&mut self, verb: &str, numbers: &[u64]) -> Receiver<String> {
        let (client, answer) = channel();
        if verb == "id" && self.id == 0 {
            self.id = numbers[0];
            self.migrate(self.start.clone());
        }
        let next = self.start.cluster.configuration_id + 1;
        let result = match (verb, &mut self.paxos) {
            ("id", _) => Some(ok([self.id])),
            (_, None) => Some("fail not a member".into()),
            ("local", _) => Some(self.answer(verb)),
            ("snapshot", Some(paxos)) => Some(outcome(paxos.snapshot(None, false))),
            ("transfer", Some(paxos)) => {
                paxos.try_become_leader();
                Some(ok([]))
            }
            ("reconfigure", Some(paxos)) if numbers[0] == u64::from(next) => {
                let wanted = cluster(next, numbers[1..].to_vec());
                Some(outcome(paxos.reconfigure(wanted, None)))
            }
            ("add" | "remove" | "read" | "members", Some(paxos)) => {
                let (request, change) = (random(), numbers.first().map(|&n| (n, verb == "add")));
                self.waiting.insert(request, (verb.into(), client.clone()));
                let result = paxos.append(Command { request, change });
                result.is_err().then(|| outcome(result))
            }
            _ => Some("fail not a request for this configuration".into()),
        };
        if let Some(text) = result {
            client.send(text).unwrap();
        }
        self.advance();
        answer
    }
}

fn outcome(result: Result<(), impl std::fmt::Debug>) -> String {
    result.map_or_else(|error| format!("fail {error:?}"), |()| ok([]))
}
