package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"

	"github.com/hashicorp/raft"
)

// A record is one line of the log's file: a CRC-32 in eight hexadecimal digits, and JSON.
// Each is synced before the next is written, so only the last can be torn.
type record struct {
	Entries []*raft.Log       `json:",omitempty"`
	Values  map[string]string `json:",omitempty"`
}

const checksumDigits = 8

func checksum(text []byte) []byte {
	return fmt.Appendf(nil, "%0*x", checksumDigits, crc32.ChecksumIEEE(text))
}

func (r record) encode() []byte {
	text, err := json.Marshal(r)
	must(err)
	text = append(text, '\n')
	return append(checksum(text), text...)
}

func (r *record) decode(line []byte) bool {
	return len(line) > checksumDigits &&
		bytes.Equal(line[:checksumDigits], checksum(line[checksumDigits:])) &&
		json.Unmarshal(line[checksumDigits:], r) == nil
}

// logStore is Raft's LogStore and StableStore. It keeps a copy of its file in memory.
type logStore struct {
	mutex    sync.Mutex
	path     string
	file     *os.File
	entries  []*raft.Log // with consecutive indexes
	values   map[string]string
	voteTerm string // of the vote that is being stored
}

func openLog(directory string) *logStore {
	makeDirectory(directory)
	l := &logStore{path: filepath.Join(directory, "log"), values: map[string]string{}}
	l.open()
	content, err := io.ReadAll(l.file)
	must(err)
	if size := l.replay(content); size < len(content) {
		logger.Warn("the log ends with an incomplete record", "offset", size)
		if mistake != "torn-tail-kept" {
			content = content[:size]
		}
	}
	if mistake == "term-forgotten" {
		maps.DeleteFunc(l.values, func(key, _ string) bool { return key != "ID" })
	}
	// After a failed sync, the page cache can hold a record that no later sync writes.
	if len(content) > 0 {
		l.replace(content)
	}
	logger.Info("opened the log", "first", l.first(), "last", l.last())
	return l
}

func (l *logStore) open() {
	var err error
	l.file, err = os.OpenFile(l.path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	must(err)
	syncDirectory(filepath.Dir(l.path))
}

// replay returns the size of the intact records.
func (l *logStore) replay(content []byte) (size int) {
	damaged := false
	for _, line := range bytes.SplitAfter(content, []byte("\n")) {
		var r record
		switch {
		case !r.decode(line):
			damaged = true
		case damaged:
			panic(fmt.Sprintf("the log is corrupt at offset %d", size))
		default:
			l.remember(r)
			size += len(line)
		}
	}
	return size
}

func (l *logStore) remember(r record) {
	for _, entry := range r.Entries {
		copied := *entry
		l.entries = append(l.entries, &copied)
	}
	maps.Copy(l.values, r.Values)
}

func (l *logStore) append(r record) {
	_, err := l.file.Write(r.encode())
	must(err)
	if mistake != "log-not-synced" || r.Values != nil {
		must(l.file.Sync())
	}
	l.remember(r)
}

func (l *logStore) rewrite(entries []*raft.Log) {
	l.entries = entries
	l.replace(record{l.entries, l.values}.encode())
}

func (l *logStore) replace(content []byte) {
	replaceFile(l.path, content)
	must(l.file.Close())
	l.open()
}

func (l *logStore) first() uint64 {
	if len(l.entries) == 0 {
		return 0
	}
	return l.entries[0].Index
}

func (l *logStore) last() uint64 {
	if len(l.entries) == 0 {
		return 0
	}
	return l.entries[len(l.entries)-1].Index
}

func (l *logStore) find(index uint64) *raft.Log {
	if len(l.entries) == 0 || index < l.first() || index > l.last() {
		return nil
	}
	return l.entries[index-l.first()]
}

// continueFrom discards a log that does not lead to a snapshot (Raft paper, figure 13). A
// placeholder stays, because the library looks up the term of that index in the log.
func (l *logStore) continueFrom(index, term uint64) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if entry := l.find(index); index >= l.first() && (entry == nil || entry.Term != term) {
		l.rewrite([]*raft.Log{{Index: index, Term: term, Type: raft.LogNoop}})
	}
}

func (l *logStore) FirstIndex() (uint64, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.first(), nil
}

func (l *logStore) LastIndex() (uint64, error) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.last(), nil
}

func (l *logStore) GetLog(index uint64, result *raft.Log) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	entry := l.find(index)
	if entry == nil {
		return raft.ErrLogNotFound
	}
	*result = *entry
	return nil
}

func (l *logStore) StoreLog(entry *raft.Log) error {
	return l.StoreLogs([]*raft.Log{entry})
}

func (l *logStore) StoreLogs(entries []*raft.Log) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if entries[0].Index != l.last()+1 {
		return fmt.Errorf("entry %d does not follow entry %d", entries[0].Index, l.last())
	}
	l.append(record{Entries: entries})
	return nil
}

func (l *logStore) DeleteRange(from, to uint64) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	suffix := from > l.first()
	l.entries = slices.DeleteFunc(l.entries, func(entry *raft.Log) bool {
		return from <= entry.Index && entry.Index <= to
	})
	if mistake != "truncation-not-stored" || !suffix {
		l.rewrite(l.entries)
	}
	return nil
}

// Set stores a vote as one record, although the library passes its term and candidate separately.
func (l *logStore) Set(key, value []byte) error {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	values := map[string]string{string(key): string(value)}
	switch string(key) {
	case "LastVoteTerm":
		l.voteTerm = string(value)
		return nil
	case "LastVoteCand":
		values["LastVoteTerm"] = l.voteTerm
	}
	l.append(record{Values: values})
	return nil
}

func (l *logStore) value(key string) string {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.values[key]
}

func (l *logStore) Get(key []byte) ([]byte, error) {
	return []byte(l.value(string(key))), nil
}

func (l *logStore) SetUint64(key []byte, value uint64) error {
	return l.Set(key, strconv.AppendUint(nil, value, 10))
}

func (l *logStore) GetUint64(key []byte) (uint64, error) {
	if text := l.value(string(key)); text != "" {
		return strconv.ParseUint(text, 10, 64)
	}
	return 0, nil
}
