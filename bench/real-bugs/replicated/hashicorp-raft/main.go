// Serves client.py and admin.py around HashiCorp's Raft. The commands in its log are "add 7", "remove 7" and "read ID".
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
	"strconv"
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

var addresses = strings.Fields(os.Getenv("OCTO_ADDRESSES"))

// The elements are the keys of a map. Raft never calls its methods concurrently.
type stateMachine struct {
	lock     sync.Mutex // for local
	elements map[string]bool
	reads    sync.Map // a channel for the ID of each read that waits on this node
}

func (s *stateMachine) local() []string {
	s.lock.Lock()
	defer s.lock.Unlock()
	return slices.Collect(maps.Keys(s.elements))
}

func (s *stateMachine) Apply(entry *raft.Log) any {
	s.lock.Lock()
	defer s.lock.Unlock()
	verb, argument, _ := strings.Cut(string(entry.Data), " ")
	if verb == "add" {
		s.elements[argument] = true
	} else if verb == "remove" {
		delete(s.elements, argument)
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
	s.lock.Lock()
	defer s.lock.Unlock()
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

// Like the next three methods, outcome returns an answer of the protocol.
func outcome(future raft.Future) string {
	switch err := future.Error(); err {
	case nil:
		return "ok"
	case raft.ErrNotLeader, raft.ErrEnqueueTimeout:
		return "fail " + err.Error()
	default:
		return "info " + err.Error()
	}
}

func (s server) operate(verb string, node int) string {
	id, address := raft.ServerID(addresses[node-1]), raft.ServerAddress(addresses[node-1]+raftPort)
	switch verb {
	case "snapshot":
		return outcome(s.raft.Snapshot())
	case "join":
		return outcome(s.raft.AddVoter(id, address, 0, timeout))
	case "leave":
		return outcome(s.raft.RemoveServer(id, 0, timeout))
	}
	if _, leader := s.raft.LeaderWithID(); leader == id {
		return "ok"
	}
	return outcome(s.raft.LeadershipTransferToServer(id, address))
}

func (s server) submit(command string) string {
	if s.raft.State() == raft.Leader {
		return outcome(s.raft.Apply([]byte(command), timeout))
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
		case "local":
			fmt.Fprintln(connection, "ok", strings.Join(s.state.local(), " "))
		case "append":
			fmt.Fprintln(connection, outcome(s.raft.Apply([]byte(argument), timeout)))
		case "snapshot", "transfer", "join", "leave":
			fmt.Fprintln(connection, s.operate(verb, must(strconv.Atoi(argument))))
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
	config.SnapshotThreshold = must(strconv.ParseUint(os.Getenv("LOG_ENTRIES"), 10, 64))
	config.TrailingLogs = config.SnapshotThreshold

	store := must(openStore())
	snapshots := must(raft.NewFileSnapshotStore(".", 2, os.Stderr))
	transport := must(raft.NewTCPTransport(address+raftPort, nil, 3, timeout, os.Stderr))
	if os.Getenv("OCTO_JOINS") == "0" && !must(raft.HasExistingState(store, store, snapshots)) {
		var voters raft.Configuration
		for _, peer := range addresses[:len(addresses)-1] { // The last node is a spare.
			voter := raft.Server{ID: raft.ServerID(peer), Address: raft.ServerAddress(peer + raftPort)}
			voters.Servers = append(voters.Servers, voter)
		}
		if err := raft.BootstrapCluster(config, store, store, snapshots, transport, voters); err != nil {
			log.Fatal(err)
		}
	}
	state := &stateMachine{elements: map[string]bool{}}
	node := server{must(raft.NewRaft(config, state, store, store, snapshots, transport)), state}
	go func() {
		for leads := range node.raft.LeaderCh() {
			if leads {
				fmt.Println("this node is the leader")
			}
		}
	}()
	listener := must(net.Listen("tcp", port))
	for {
		go node.serve(must(listener.Accept()))
	}
}
