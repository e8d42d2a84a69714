package main

import (
	"encoding/json"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A step of a transaction is ["r", KEY, null] or ["append", KEY, VALUE].
type step struct {
	function   string
	key, value int
}

func (s *step) UnmarshalJSON(text []byte) error {
	return json.Unmarshal(text, &[]any{&s.function, &s.key, &s.value})
}

func (s step) writes() bool { return s.function == "append" }

// A command is a client's transaction. A retry has the same session and sequence number.
type command struct {
	Session   string
	Sequence  uint64
	Operation struct{ Value []step }
}

func (c command) writes() bool { return slices.ContainsFunc(c.Operation.Value, step.writes) }

// A session remembers the latest write of one client. Sessions do not expire.
type session struct {
	Sequence uint64
	Result   string
}

type contents struct {
	Lists    map[int][]int
	Sessions map[string]session
}

// machine is the replicated state machine.
type machine struct {
	mutex sync.Mutex
	contents
	applied     int // commands since the latest snapshot
	snapshotDue chan struct{}
}

func newMachine() *machine {
	return &machine{
		contents:    contents{map[int][]int{}, map[string]session{}},
		snapshotDue: make(chan struct{}, 1),
	}
}

func (m *machine) execute(c command) string {
	var results [][]any
	for _, s := range c.Operation.Value {
		if s.writes() {
			m.Lists[s.key] = append(m.Lists[s.key], s.value)
			results = append(results, []any{s.function, s.key, s.value})
		} else {
			results = append(results, []any{s.function, s.key, m.Lists[s.key]})
		}
	}
	text, err := json.Marshal(results)
	must(err)
	return string(text)
}

func (m *machine) read(c command) string {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.execute(c)
}

// Apply returns the latest result of the session, because no client waits for an earlier one.
func (m *machine) Apply(entry *raft.Log) any {
	var c command
	must(json.Unmarshal(entry.Data, &c))
	logger.Debug("applying", "index", entry.Index, "session", c.Session, "sequence", c.Sequence)
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if c.Sequence > m.Sessions[c.Session].Sequence {
		m.Sessions[c.Session] = session{c.Sequence, m.execute(c)}
	}
	if m.applied++; m.applied%snapshotEntries == 0 && len(m.snapshotDue) == 0 {
		m.snapshotDue <- struct{}{}
	}
	return m.Sessions[c.Session].Result
}

// Snapshot need not copy the lists themselves, because they only grow.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.applied = 0
	frozen := contents{m.Lists, maps.Clone(m.Sessions)}
	if mistake != "snapshot-not-isolated" {
		frozen.Lists = maps.Clone(m.Lists)
	}
	if mistake == "sessions-not-saved" {
		clear(frozen.Sessions)
	}
	return &machineSnapshot{&m.mutex, frozen}, nil
}

func (m *machine) Restore(source io.ReadCloser) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	var restored contents
	if err := json.NewDecoder(source).Decode(&restored); err != nil {
		return err
	}
	if mistake == "restore-merges" {
		for key, list := range m.Lists {
			restored.Lists[key] = append(list, restored.Lists[key]...)
		}
	}
	m.contents, m.applied = restored, 0
	return nil
}

// persistTime stands for the encoding of a large state, because computing takes no virtual time.
const persistTime = 20 * time.Millisecond

type machineSnapshot struct {
	mutex *sync.Mutex
	contents
}

func (s *machineSnapshot) Persist(sink raft.SnapshotSink) error {
	time.Sleep(persistTime)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return json.NewEncoder(sink).Encode(s.contents)
}

func (s *machineSnapshot) Release() {}
