package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
)

// A snapshotFile is stored as JSON, under the name INDEX.snap.
type snapshotFile struct {
	Meta  raft.SnapshotMeta
	State []byte
}

// snapshotStore is Raft's SnapshotStore. It offers only the newest snapshot.
type snapshotStore struct {
	mutex     sync.Mutex
	directory string
	log       *logStore
	newest    *snapshotFile // or nil
}

var errSuperseded = errors.New("there is a newer snapshot")

func openSnapshots(directory string, log *logStore, founders raft.Configuration) *snapshotStore {
	makeDirectory(directory)
	s := &snapshotStore{directory: directory, log: log}
	paths := s.paths("*.snap")
	if len(paths) == 0 {
		return s
	}
	s.sync() // A killed process may have renamed the file just now.
	content, err := os.ReadFile(paths[len(paths)-1])
	must(err)
	must(json.Unmarshal(content, &s.newest))
	if mistake == "members-from-flags" {
		s.newest.Meta.Configuration = founders
	}
	log.continueFrom(s.newest.Meta.Index, s.newest.Meta.Term)
	return s
}

// paths returns the oldest file first.
func (s *snapshotStore) paths(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(s.directory, pattern))
	must(err)
	return paths
}

func (s *snapshotStore) sync() {
	if mistake != "rename-not-synced" {
		syncDirectory(s.directory)
	}
}

// prune frees the space of older and unfinished snapshots.
func (s *snapshotStore) prune() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	for _, path := range s.paths("*") {
		if s.newest == nil || filepath.Base(path) != s.newest.Meta.ID {
			must(os.Remove(path))
		}
	}
	s.sync()
}

func (s *snapshotStore) save(file *snapshotFile) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.newest != nil && file.Meta.Index < s.newest.Meta.Index && mistake != "stale-snapshot-installed" {
		return errSuperseded
	}
	content, err := json.Marshal(file)
	must(err)
	write := replaceFile
	if mistake == "snapshot-in-place" {
		write = writeFile
	}
	write(filepath.Join(s.directory, file.Meta.ID), content)
	s.sync()
	s.newest = file
	s.log.continueFrom(file.Meta.Index, file.Meta.Term)
	return nil
}

func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64,
	members raft.Configuration, membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	s.prune()
	return &snapshotSink{store: s, meta: raft.SnapshotMeta{
		Version:            version,
		ID:                 fmt.Sprintf("%010d.snap", index),
		Index:              index,
		Term:               term,
		Configuration:      members,
		ConfigurationIndex: membersIndex,
	}}, nil
}

func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.newest == nil {
		return nil, nil
	}
	return []*raft.SnapshotMeta{&s.newest.Meta}, nil
}

func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if id != s.newest.Meta.ID {
		return nil, nil, errSuperseded
	}
	return &s.newest.Meta, io.NopCloser(bytes.NewReader(s.newest.State)), nil
}

type snapshotSink struct {
	bytes.Buffer
	store *snapshotStore
	meta  raft.SnapshotMeta
}

func (s *snapshotSink) ID() string    { return s.meta.ID }
func (s *snapshotSink) Cancel() error { return nil }

func (s *snapshotSink) Close() error {
	s.meta.Size = int64(s.Len())
	return s.store.save(&snapshotFile{s.meta, s.Bytes()})
}
