package main

import (
	"bufio"
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// identify returns this node's ID, which is also its address for Raft. A node that has lost its
// disk has forgotten its votes and entries, so it becomes a new member: HOST/NUMBER.
func identify(log *logStore, host string, joins bool) raft.ServerID {
	if log.value("ID") == "" {
		id := host
		if joins && mistake != "id-reused" {
			id = fmt.Sprintf("%s/%d", host, rand.Uint32())
		}
		must(log.Set([]byte("ID"), []byte(id)))
		logger.Info("starting on an empty disk", "id", id)
	}
	return raft.ServerID(log.value("ID"))
}

func hostOf(id raft.ServerID) string {
	host, _, _ := strings.Cut(string(id), "/")
	return host
}

func voter(id raft.ServerID) raft.Server {
	return raft.Server{Suffrage: raft.Voter, ID: id, Address: raft.ServerAddress(id)}
}

func soleMember(id raft.ServerID) raft.Configuration {
	return raft.Configuration{Servers: []raft.Server{voter(id)}}
}

// bootstrap founds a cluster of one node, unless the log has entries. Unlike the library's
// function, it writes a single record. It runs before Raft starts.
func bootstrap(log *logStore, id raft.ServerID) {
	if log.last() == 0 {
		members := raft.EncodeConfiguration(soleMember(id))
		log.append(record{
			Entries: []*raft.Log{{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: members}},
			Values:  map[string]string{"CurrentTerm": "1"},
		})
	}
}

func (s *server) members() []raft.Server {
	return s.raft.GetConfiguration().Configuration().Servers
}

// stayMember asks to join whenever this node is no voter, or hears of no leader. A node with a
// new disk keeps asking, because a late request of its predecessor can displace it.
func (s *server) stayMember(replaces bool) {
	for ; ; time.Sleep(electionTimeout) {
		if s.raft.Leader() != "" && slices.Contains(s.members(), voter(s.id)) {
			if !replaces {
				return
			}
		} else if !slices.ContainsFunc(s.hosts, s.joinAt) {
			logger.Warn("found no leader to join")
			if mistake == "bootstrap-when-alone" && replaces && s.raft.LastIndex() == 0 {
				s.raft.BootstrapCluster(soleMember(s.id))
			}
		}
	}
}

func (s *server) joinAt(host string) bool {
	if host == hostOf(s.id) {
		return false
	}
	connection, err := dial(host, clientPort, electionTimeout)
	if err != nil {
		return false
	}
	defer connection.Close()
	must(connection.SetDeadline(time.Now().Add(networkTimeout)))
	fmt.Fprintln(connection, "join", s.id)
	answer, _ := bufio.NewReader(connection).ReadString('\n')
	return answer == "ok\n"
}

// admit first removes the host's earlier member, which would count against every quorum.
func (s *server) admit(id raft.ServerID) error {
	s.admitting.Lock()
	defer s.admitting.Unlock()
	for _, member := range s.members() {
		if member.ID == id {
			return nil
		}
		if hostOf(member.ID) == hostOf(id) && mistake != "old-member-kept" {
			if err := s.raft.RemoveServer(member.ID, 0, networkTimeout).Error(); err != nil {
				return err
			}
		}
	}
	return s.raft.AddVoter(id, raft.ServerAddress(id), 0, networkTimeout).Error()
}

// transfer tries each member once in a term. In hashicorp/raft 1.7.3, a transfer that times out can
// leave its request queued for the member's replication. The next one blocks behind that, for good
// if the term ends meanwhile, and the node then refuses all proposals whenever it leads.
func (s *server) transfer(host string) error {
	if !s.transferring.TryLock() {
		return raft.ErrLeadershipTransferInProgress
	}
	defer s.transferring.Unlock()
	for _, member := range s.members() {
		if hostOf(member.ID) == host && s.failedTransfers[member.ID] != s.raft.CurrentTerm() {
			logger.Info("transferring leadership", "to", member.ID)
			err := s.raft.LeadershipTransferToServer(member.ID, member.Address).Error()
			if err != nil {
				s.failedTransfers[member.ID] = s.raft.CurrentTerm()
				if mistake == "transfer-not-aborted" && member.ID != s.id {
					s.servingTerm.Store(0) // It leaves the clients to a successor.
				}
			}
			return err
		}
	}
	return fmt.Errorf("%s has no member that can take over", host)
}
