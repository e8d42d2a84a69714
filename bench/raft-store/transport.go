package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

const raftPort = ":7001"

type transport struct {
	*raft.NetworkTransport
	committed *atomic.Uint64 // the commit index of the latest request that was no heartbeat
}

// SetHeartbeatHandler declines the library's fast path, so only its main loop changes the term.
func (transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries halves the rate of heartbeats, for which the library has no setting.
func (t transport) AppendEntries(id raft.ServerID, peer raft.ServerAddress,
	request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	if request.PrevLogEntry == 0 && len(request.Entries) == 0 {
		time.Sleep(electionTimeout / 5)
		if mistake == "heartbeat-commits" {
			request.LeaderCommitIndex = t.committed.Load()
		}
	} else {
		t.committed.Store(request.LeaderCommitIndex)
	}
	return t.NetworkTransport.AppendEntries(id, peer, request, response)
}

func listenOn(port string) net.Listener {
	listener, err := (&net.ListenConfig{KeepAlive: -1}).Listen(context.Background(), "tcp4", port)
	must(err)
	return listener
}

// dial needs no resolver, because Octo's host nN is at 10.0.0.N.
func dial(host, port string, timeout time.Duration) (net.Conn, error) {
	dialer := net.Dialer{Timeout: timeout, KeepAlive: -1}
	return dialer.Dial("tcp4", "10.0.0."+strings.TrimPrefix(host, "n")+port)
}

func newTransport(id raft.ServerID) transport {
	return transport{raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          streams{listenOn(raftPort), address(id)},
		Logger:          logger.Named("network"),
		MaxPool:         3,
		MaxRPCsInFlight: 1,
		Timeout:         networkTimeout,
	}), new(atomic.Uint64)}
}

type address string

func (a address) Network() string { return "tcp" }
func (a address) String() string  { return string(a) }

// streams begin with a line that names the member they are meant for. Otherwise a node would
// answer for an earlier member on its host.
type streams struct {
	net.Listener
	own address
}

func (s streams) Addr() net.Addr { return s.own }

func (s streams) Dial(peer raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	connection, err := dial(hostOf(raft.ServerID(peer)), raftPort, timeout)
	if err != nil {
		return nil, err
	}
	if _, err := fmt.Fprintln(connection, peer); err != nil {
		connection.Close()
		return nil, err
	}
	return connection, nil
}

func (s streams) Accept() (net.Conn, error) {
	connection, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &incoming{connection, string(s.own) + "\n"}, nil
}

type incoming struct {
	net.Conn
	greeting string // It is empty once it has been read.
}

func (c *incoming) Read(buffer []byte) (int, error) {
	if c.greeting != "" {
		line := make([]byte, len(c.greeting))
		if _, err := io.ReadFull(c.Conn, line); err != nil || string(line) != c.greeting {
			return 0, io.EOF
		}
		c.greeting = ""
	}
	return c.Conn.Read(buffer)
}
