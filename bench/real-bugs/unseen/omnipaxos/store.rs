//! The storage of one configuration. It is a file of JSON lines: a `Header`, and then a synced `Record` for each write.
//! After an error of the disk, the process panics, and its next start copies the valid lines to a new file.
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{ErrorKind, Write};

use omnipaxos::ballot_leader_election::Ballot;
use omnipaxos::storage::{Entry, Snapshot, StopSign, Storage, StorageOp, StorageResult};
use omnipaxos::ClusterConfig;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    pub request: u64,
    /// An element, and whether it is added or removed. A read has none.
    pub change: Option<(u64, bool)>,
}

impl Entry for Command {
    type Snapshot = Changes;
}

/// The last change of each element. Removals stay, because a snapshot can be a delta.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Changes(pub BTreeMap<u64, bool>);

impl Snapshot<Command> for Changes {
    fn create(entries: &[Command]) -> Self {
        let mut changes = Self::default();
        changes.0.extend(entries.iter().filter_map(|e| e.change));
        changes
    }

    fn merge(&mut self, delta: Self) {
        self.0.extend(delta.0);
    }

    fn use_snapshots() -> bool {
        true
    }
}

/// A configuration, and the result of all earlier ones.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Start {
    pub cluster: ClusterConfig,
    pub base: Changes,
}

/// The server's ID, and its configuration.
pub type Header = (u64, Start);

#[derive(Default, Serialize, Deserialize)]
struct State {
    first: usize,
    log: Vec<Command>,
    promise: Option<Ballot>,
    accepted: Option<Ballot>,
    decided: usize,
    compacted: usize,
    stopsign: Option<StopSign>,
}

/// The whole state, and the snapshots that the write has set.
type Record = (State, Vec<Option<Changes>>);

pub struct Store {
    file: File,
    state: State,
    snapshot: Option<Changes>,
}

pub fn line(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = serde_json::to_vec(value).unwrap();
    bytes.push(b'\n');
    bytes
}

impl Store {
    pub fn open() -> Option<(Header, Store)> {
        let bytes = match fs::read("store") {
            Err(error) if error.kind() == ErrorKind::NotFound => return None,
            result => result.unwrap(),
        };
        let mut lines = bytes.split(|&byte| byte == b'\n');
        let header = serde_json::from_slice(lines.next().unwrap()).unwrap();
        let (mut state, mut snapshot) = Default::default();
        for mut record in lines.map_while(|line| serde_json::from_slice::<Record>(line).ok()) {
            state = record.0;
            snapshot = record.1.pop().unwrap_or(snapshot);
        }
        let store = Store::replace(&header, state, snapshot);
        Some((header, store))
    }

    pub fn create(header: &Header) -> Store {
        Store::replace(header, State::default(), None)
    }

    fn replace(header: &Header, state: State, snapshot: Option<Changes>) -> Store {
        let mut file = File::create("store.new").unwrap();
        let lines = [line(header), line(&(&state, [&snapshot]))];
        file.write_all(&lines.concat()).unwrap();
        file.sync_all().unwrap();
        fs::rename("store.new", "store").unwrap();
        File::open(".").unwrap().sync_all().unwrap();
        Store {
            file,
            state,
            snapshot,
        }
    }
}

/// Implements the trait's single writes with `write_atomically`.
macro_rules! writes {
    ($($name:ident($($argument:ident: $kind:ty),*) => $op:ident;)*) => {$(
        fn $name(&mut self, $($argument: $kind),*) -> StorageResult<()> {
            self.write_atomically(vec![StorageOp::$op($($argument),*)])
        }
    )*};
}

impl Storage<Command> for Store {
    fn write_atomically(&mut self, ops: Vec<StorageOp<Command>>) -> StorageResult<()> {
        let (state, mut snapshots) = (&mut self.state, Vec::new());
        for op in ops {
            match op {
                StorageOp::AppendEntry(entry) => state.log.push(entry),
                StorageOp::AppendEntries(entries) => state.log.extend(entries),
                StorageOp::AppendOnPrefix(from, entries) => {
                    state.first = state.first.min(from);
                    state.log.truncate(from - state.first);
                    state.log.extend(entries);
                }
                StorageOp::Trim(index) => {
                    let count = index.saturating_sub(state.first);
                    state.log.drain(..count.min(state.log.len()));
                    state.first += count;
                }
                StorageOp::SetPromise(ballot) => state.promise = Some(ballot),
                StorageOp::SetAcceptedRound(ballot) => state.accepted = Some(ballot),
                StorageOp::SetDecidedIndex(index) => state.decided = index,
                StorageOp::SetCompactedIdx(index) => state.compacted = index,
                StorageOp::SetStopsign(stopsign) => state.stopsign = stopsign,
                StorageOp::SetSnapshot(snapshot) => snapshots.push(snapshot),
            }
        }
        self.file.write_all(&line(&(state, &snapshots))).unwrap();
        self.file.sync_data().unwrap();
        if let Some(snapshot) = snapshots.pop() {
            self.snapshot = snapshot;
        }
        Ok(())
    }

    writes! {
        append_entry(entry: Command) => AppendEntry;
        append_entries(entries: Vec<Command>) => AppendEntries;
        append_on_prefix(from: usize, entries: Vec<Command>) => AppendOnPrefix;
        trim(index: usize) => Trim;
        set_promise(ballot: Ballot) => SetPromise;
        set_accepted_round(ballot: Ballot) => SetAcceptedRound;
        set_decided_idx(index: usize) => SetDecidedIndex;
        set_compacted_idx(index: usize) => SetCompactedIdx;
        set_stopsign(stopsign: Option<StopSign>) => SetStopsign;
        set_snapshot(snapshot: Option<Changes>) => SetSnapshot;
    }

    fn get_entries(&self, from: usize, to: usize) -> StorageResult<Vec<Command>> {
        let State { first, log, .. } = &self.state;
        let range = from.checked_sub(*first).zip(to.checked_sub(*first));
        let entries = range.and_then(|(from, to)| log.get(from..to));
        Ok(entries.unwrap_or_default().to_vec())
    }

    fn get_suffix(&self, from: usize) -> StorageResult<Vec<Command>> {
        self.get_entries(from, self.state.first + self.state.log.len())
    }

    fn get_log_len(&self) -> StorageResult<usize> {
        Ok(self.state.log.len())
    }

    fn get_promise(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.state.promise)
    }

    fn get_accepted_round(&self) -> StorageResult<Option<Ballot>> {
        Ok(self.state.accepted)
    }

    fn get_decided_idx(&self) -> StorageResult<usize> {
        Ok(self.state.decided)
    }

    fn get_compacted_idx(&self) -> StorageResult<usize> {
        Ok(self.state.compacted)
    }

    fn get_stopsign(&self) -> StorageResult<Option<StopSign>> {
        Ok(self.state.stopsign.clone())
    }

    fn get_snapshot(&self) -> StorageResult<Option<Changes>> {
        Ok(self.snapshot.clone())
    }
}
