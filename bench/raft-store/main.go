// The store is a replicated map of lists on hashicorp/raft, and a test subject for Octo.
package main

import (
	"flag"
	"os"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	electionTimeout = 500 * time.Millisecond
	networkTimeout  = time.Second
	snapshotEntries = 16 // between two snapshots
	trailingEntries = 8  // Compaction keeps these for slow followers.
)

var logger = hclog.New(&hclog.LoggerOptions{
	Level:       hclog.LevelFromString(os.Getenv("STORE_LOG")),
	DisableTime: true,
})

// must ends the process after an error that it cannot recover from, such as one of its disk.
func must(err error) {
	if err != nil {
		panic(err)
	}
}

func raftConfig(id raft.ServerID) *raft.Config {
	config := raft.DefaultConfig()
	config.LocalID = id
	config.Logger = logger.Named("raft")
	config.HeartbeatTimeout = electionTimeout
	config.ElectionTimeout = electionTimeout
	config.LeaderLeaseTimeout = electionTimeout
	config.CommitTimeout = electionTimeout
	config.TrailingLogs = trailingEntries
	config.MaxAppendEntries = trailingEntries / 2 // A repeated batch still finds its predecessor.
	config.ShutdownOnRemove = false
	return config
}

func main() {
	host := flag.String("host", "", "the name of this host")
	cluster := flag.String("cluster", "", "all hosts, separated by commas; the first founds the cluster")
	joins := flag.Bool("joins", false, "the cluster exists, even if this disk is empty")
	flag.Parse()
	hosts := strings.Split(*cluster, ",")

	log := openLog("wal")
	id := identify(log, *host, *joins)
	snapshots := openSnapshots("snapshots", log, soleMember(raft.ServerID(hosts[0])))
	if *host == hosts[0] && !*joins {
		bootstrap(log, id)
	}
	state := newMachine()
	node, err := raft.NewRaft(raftConfig(id), state, log, log, snapshots, newTransport(id))
	must(err)

	s := &server{id: id, hosts: hosts, raft: node, state: state, failedTransfers: map[raft.ServerID]uint64{}}
	go s.followLeadership()
	go s.stayMember(*joins)
	go s.takeSnapshots()
	s.listen()
}
