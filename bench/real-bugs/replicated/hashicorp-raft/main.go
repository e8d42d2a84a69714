// Serves the line protocol of client.py around HashiCorp's Raft. The commands in its log are "add 7" and "read ID".
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"math/rand"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	port     = ":7000"
	raftPort = ":7001"
	timeout  = 2 * time.Second
)

// The elements are the keys of a map. Raft never calls these methods concurrently.
type stateMachine struct {
	elements map[string]bool
	reads    sync.Map // a channel for the ID of each read that waits on this node
}

func (s *stateMachine) Apply(entry *raft.Log) any {
	verb, argument, _ := strings.Cut(string(entry.Data), " ")
	if verb == "add" {
		s.elements[argument] = true
	} else if read, ok := s.reads.LoadAndDelete(argument); ok {
		read.(chan []string) <- slices.Collect(maps.Keys(s.elements))
	}
	return nil
}

func (s *stateMachine) Snapshot() (raft.FSMSnapshot, error) {
	data, err := json.Marshal(s.elements)
	return snapshot(data), err
}

func (s *stateMachine) Restore(source io.ReadCloser) error {
	elements := map[string]bool{}
	if err := json.NewDecoder(source).Decode(&elements); err != nil {
		return err
	}
	s.elements = elements
	return nil
}

type snapshot []byte

func (s snapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (snapshot) Release() {}

type server struct {
	raft  *raft.Raft
	state *stateMachine
}

// Like the next two methods, appendEntry returns an answer of the protocol.
func (s server) appendEntry(command string) string {
	switch err := s.raft.Apply([]byte(command), timeout).Error(); err {
	case nil:
		return "ok"
	case raft.ErrNotLeader, raft.ErrEnqueueTimeout:
		return "fail " + err.Error()
	default:
		return "info " + err.Error()
	}
}

func (s server) submit(command string) string {
	if s.raft.State() == raft.Leader {
		return s.appendEntry(command)
	}
	_, leader := s.raft.LeaderWithID()
	if leader == "" {
		return "fail no leader is known"
	}
	connection, err := net.DialTimeout("tcp", string(leader)+port, timeout)
	if err != nil {
		return "fail " + err.Error()
	}
	defer connection.Close()
	connection.SetDeadline(time.Now().Add(timeout))
	fmt.Fprintln(connection, "append", command)
	answer, err := bufio.NewReader(connection).ReadString('\n')
	if err != nil {
		return "info " + err.Error()
	}
	return strings.TrimSpace(answer)
}

func (s server) read() string {
	id, applied := fmt.Sprint(rand.Uint64()), make(chan []string, 1)
	s.state.reads.Store(id, applied)
	defer s.state.reads.Delete(id)
	if outcome, reason, _ := strings.Cut(s.submit("read "+id), " "); outcome != "ok" {
		return "fail " + reason
	}
	select {
	case elements := <-applied:
		return "ok " + strings.Join(elements, " ")
	case <-time.After(timeout):
		return "fail this node has not applied the read in time"
	}
}

func (s server) serve(connection net.Conn) {
	defer connection.Close()
	for requests := bufio.NewReader(connection); ; {
		line, err := requests.ReadString('\n')
		if err != nil {
			return
		}
		request := strings.TrimSuffix(line, "\n")
		switch verb, argument, _ := strings.Cut(request, " "); verb {
		case "read":
			fmt.Fprintln(connection, s.read())
		case "append":
			fmt.Fprintln(connection, s.appendEntry(argument))
		default:
			fmt.Fprintln(connection, s.submit(request))
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	address := os.Getenv("OCTO_ADDRESS")
	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(address)
	config.LogLevel = "WARN"
	config.HeartbeatTimeout = 500 * time.Millisecond
	config.ElectionTimeout = 500 * time.Millisecond
	config.SnapshotInterval = time.Second
	config.SnapshotThreshold = 20
	config.TrailingLogs = 5

	store := must(openStore())
	snapshots := must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := must(raft.NewTCPTransport(address+raftPort, nil, 3, timeout, os.Stderr))
	if !must(raft.HasExistingState(store, store, snapshots)) {
		var voters raft.Configuration
		for _, peer := range strings.Fields(os.Getenv("OCTO_ADDRESSES")) {
			voter := raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer + raftPort)}
			voters.Servers = append(voters.Servers, voter)
		}
		if err := raft.BootstrapCluster(config, store, store, snapshots, transport, voters); err != nil {
			log.Fatal(err)
		}
	}
	state := &stateMachine{elements: map[string]bool{}}
	node := server{must(raft.NewRaft(config, state, store, store, snapshots, transport)), state}
	listener := must(net.Listen("tcp", port))
	for {
		go node.serve(must(listener.Accept()))
	}
}
