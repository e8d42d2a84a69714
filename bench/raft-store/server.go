package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

const clientPort = ":7000"

// server answers each line of a client with one line.
//
//	txn COMMAND     performs a transaction
//	join ID         makes that node a voter, in place of any other on its host
//	transfer HOST   makes that host the leader
//	ready           succeeds if the leader serves, and every host has a voter
//
//	ok [RESULT]     it is done
//	refused [HOST]  it had no effect; that host may be the leader
//	unknown         it may or may not take effect
type server struct {
	id          raft.ServerID
	hosts       []string
	raft        *raft.Raft
	state       *machine
	lease       lease
	servingTerm atomic.Uint64
	admitting   sync.Mutex

	transferring    sync.Mutex
	failedTransfers map[raft.ServerID]uint64 // the term of the latest to each member
}

func (s *server) listen() {
	listener := listenOn(clientPort)
	for {
		connection, err := listener.Accept()
		must(err)
		go s.serve(connection)
	}
}

func (s *server) serve(connection net.Conn) {
	defer connection.Close()
	for reader := bufio.NewReader(connection); ; {
		line, err := reader.ReadString('\n')
		if err != nil {
			return
		}
		verb, argument, _ := strings.Cut(strings.TrimSpace(line), " ")
		logger.Debug("request", "verb", verb)
		if _, err := fmt.Fprintln(connection, s.answer(verb, argument)); err != nil {
			return
		}
	}
}

func (s *server) answer(verb, argument string) string {
	var c command
	switch {
	case verb == "txn" && json.Unmarshal([]byte(argument), &c) == nil:
		if c.writes() {
			return s.write([]byte(argument))
		}
		return s.read(c)
	case s.raft.State() != raft.Leader:
		return s.refuse()
	case verb == "join":
		return outcome(s.admit(raft.ServerID(argument)))
	case verb == "transfer":
		return outcome(s.transfer(argument))
	case verb == "ready" && s.leads(s.servingTerm.Load()) && len(s.members()) == len(s.hosts):
		return outcome(s.raft.Barrier(0).Error())
	}
	return s.refuse()
}

func outcome(err error) string {
	if err != nil {
		logger.Warn("a request failed", "error", err)
		return "unknown"
	}
	return "ok"
}

func (s *server) refuse() string {
	_, leader := s.raft.LeaderWithID()
	return "refused " + hostOf(leader)
}

func (s *server) write(text []byte) string {
	term := s.servingTerm.Load()
	if !s.leads(term) {
		return s.refuse()
	}
	var future raft.ApplyFuture
	err := s.commit(term, func() error {
		future = s.raft.Apply(text, 0)
		return future.Error()
	})
	if err == nil {
		return "ok " + future.Response().(string)
	}
	logger.Warn("a write failed", "error", err)
	if errors.Is(err, raft.ErrNotLeader) || mistake == "unknown-as-refused" {
		return s.refuse()
	}
	return "unknown"
}

func (s *server) takeSnapshots() {
	for range s.state.snapshotDue {
		if err := s.raft.Snapshot().Error(); err != nil {
			logger.Warn("the snapshot is postponed", "error", err)
		}
	}
}
