//! The log is a journal of JSON lines, and the state machine is persistent through its snapshot.
//! An error of the disk ends the process.
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{Cursor, ErrorKind, Write};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::storage::{LogFlushed, RaftLogStorage, RaftStateMachine};
use openraft::{
    EmptyNode, Entry, EntryPayload, LogId, LogState, RaftLogReader, RaftSnapshotBuilder, Snapshot,
    SnapshotMeta, StorageError, StoredMembership, Vote,
};
use serde::{Deserialize, Serialize};

use crate::{Command, Types};

type Result<T> = std::result::Result<T, StorageError<u64>>;
type Meta = SnapshotMeta<u64, EmptyNode>;

fn load(name: &str) -> Option<Vec<u8>> {
    match fs::read(name) {
        Err(error) if error.kind() == ErrorKind::NotFound => None,
        result => Some(result.unwrap()),
    }
}

fn replace(name: &str, bytes: &[u8]) {
    let temporary = format!("{name}.new");
    let mut file = File::create(&temporary).unwrap();
    file.write_all(bytes).unwrap();
    file.sync_all().unwrap();
    fs::rename(temporary, name).unwrap();
    File::open(".").unwrap().sync_all().unwrap();
}

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    Entry(Entry<Types>),
    Truncate(u64),
    Purge(LogId<u64>),
}

fn encode(records: &[Record]) -> Vec<u8> {
    let line = |record| serde_json::to_string(record).unwrap() + "\n";
    records.iter().map(line).collect::<String>().into_bytes()
}

#[derive(Default)]
struct Journal {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

impl Journal {
    fn apply(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(id) => self.committed = id,
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Truncate(index) => drop(self.entries.split_off(&index)),
            Record::Purge(id) => {
                self.entries = self.entries.split_off(&(id.index + 1));
                self.purged = Some(id);
            }
        }
    }

    fn rewrite(&self) {
        let mut records = vec![Record::Committed(self.committed)];
        records.extend(self.vote.map(Record::Vote));
        records.extend(self.purged.map(Record::Purge));
        records.extend(self.entries.values().cloned().map(Record::Entry));
        replace("log", &encode(&records));
    }
}

#[derive(Clone)]
pub struct Log(Arc<Mutex<Journal>>);

impl Log {
    pub fn open() -> Self {
        let mut journal = Journal::default();
        let bytes = load("log").unwrap_or_default();
        for line in bytes.split(|&byte| byte == b'\n') {
            match serde_json::from_slice(line) {
                Ok(record) => journal.apply(record),
                Err(_) => break, // The end, or a torn record.
            }
        }
        journal.rewrite();
        Self(Arc::new(Mutex::new(journal)))
    }

    fn write(&self, records: Vec<Record>) -> Result<()> {
        let mut file = File::options().append(true).open("log").unwrap();
        file.write_all(&encode(&records)).unwrap();
        file.sync_all().unwrap();
        let mut journal = self.0.lock().unwrap();
        records.into_iter().for_each(|each| journal.apply(each));
        Ok(())
    }
}

impl RaftLogReader<Types> for Log {
    async fn try_get_log_entries<R: RangeBounds<u64> + Send>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry<Types>>> {
        let entries = &self.0.lock().unwrap().entries;
        Ok(entries.range(range).map(|pair| pair.1.clone()).collect())
    }
}

impl RaftLogStorage<Types> for Log {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let journal = self.0.lock().unwrap();
        let last = journal.entries.values().last().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: journal.purged,
            last_log_id: last.or(journal.purged),
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.write(vec![Record::Vote(*vote)])
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.0.lock().unwrap().vote)
    }

    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Result<()> {
        self.write(vec![Record::Committed(id)])
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>> {
        Ok(self.0.lock().unwrap().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.write(entries.into_iter().map(Record::Entry).collect())?;
        callback.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, id: LogId<u64>) -> Result<()> {
        self.write(vec![Record::Truncate(id.index)])
    }

    async fn purge(&mut self, id: LogId<u64>) -> Result<()> {
        let mut journal = self.0.lock().unwrap();
        journal.apply(Record::Purge(id));
        journal.rewrite();
        Ok(())
    }
}

#[derive(Default)]
struct State {
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, EmptyNode>,
    elements: BTreeSet<u64>,
    snapshot: Option<(Meta, String)>,
}

impl State {
    fn save(&mut self, meta: Meta, data: String) {
        replace("snapshot", &serde_json::to_vec(&(&meta, &data)).unwrap());
        self.snapshot = Some((meta, data));
    }

    fn install(&mut self, meta: Meta, data: String) {
        self.applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.elements = serde_json::from_str(&data).unwrap();
        self.save(meta, data);
    }

    fn current(&self) -> Option<Snapshot<Types>> {
        let (meta, data) = self.snapshot.clone()?;
        let snapshot = Box::new(Cursor::new(data.into_bytes()));
        Some(Snapshot { meta, snapshot })
    }
}

#[derive(Clone)]
pub struct Machine(Arc<Mutex<State>>);

impl Machine {
    pub fn open() -> Self {
        let mut state = State::default();
        if let Some(bytes) = load("snapshot") {
            let (meta, data) = serde_json::from_slice(&bytes).unwrap();
            state.install(meta, data);
        }
        Self(Arc::new(Mutex::new(state)))
    }

    pub fn elements(&self) -> String {
        let elements = &self.0.lock().unwrap().elements;
        let words: Vec<_> = elements.iter().map(u64::to_string).collect();
        words.join(" ")
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        let mut state = self.0.lock().unwrap();
        let meta = Meta {
            last_log_id: state.applied,
            last_membership: state.membership.clone(),
            snapshot_id: format!("{:?}", state.applied), // That determines its bytes.
        };
        let data = serde_json::to_string(&state.elements).unwrap();
        state.save(meta, data);
        Ok(state.current().unwrap())
    }
}

impl RaftStateMachine<Types> for Machine {
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, EmptyNode>)> {
        let state = self.0.lock().unwrap();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<()>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        let mut state = self.0.lock().unwrap();
        let apply = |entry: Entry<Types>| {
            state.applied = Some(entry.log_id);
            match entry.payload {
                EntryPayload::Blank | EntryPayload::Normal(Command::Read) => {}
                EntryPayload::Normal(Command::Add(element)) => {
                    state.elements.insert(element);
                }
                EntryPayload::Normal(Command::Remove(element)) => {
                    state.elements.remove(&element);
                }
                EntryPayload::Membership(members) => {
                    state.membership = StoredMembership::new(Some(entry.log_id), members)
                }
            }
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        Ok(Box::default())
    }

    async fn install_snapshot(&mut self, meta: &Meta, data: Box<Cursor<Vec<u8>>>) -> Result<()> {
        let data = String::from_utf8(data.into_inner()).unwrap();
        self.0.lock().unwrap().install(meta.clone(), data);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        Ok(self.0.lock().unwrap().current())
    }
}
