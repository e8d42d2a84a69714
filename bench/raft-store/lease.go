package main

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A leader that commits an entry had no successor when it proposed that entry. A successor waits
// for leaseWait before it serves. So for leaseTime after the proposal, the leader's state is the
// newest that any client can see, and it answers reads without asking the others.
const (
	leaseTime = 200 * time.Millisecond
	leaseWait = leaseTime * 5 / 4 // The margin allows for clock drift.
)

type lease struct {
	mutex sync.Mutex
	term  uint64
	until time.Time
}

func (l *lease) extend(term uint64, proposed time.Time) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if until := proposed.Add(leaseTime); until.After(l.until) {
		l.term, l.until = term, until
	}
}

func (l *lease) holds(term uint64) bool {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	return l.term == term && (mistake == "lease-never-expires" || time.Now().Before(l.until))
}

// leads says whether this node is the leader of a term.
func (s *server) leads(term uint64) bool {
	return s.raft.State() == raft.Leader && s.raft.CurrentTerm() == term
}

// followLeadership lets a new leader serve once the leases of its predecessors have expired.
func (s *server) followLeadership() {
	for range s.raft.LeaderCh() {
		term := s.raft.CurrentTerm()
		if !s.leads(term) {
			continue
		}
		if mistake != "old-lease-ignored" {
			time.Sleep(leaseWait)
		}
		s.servingTerm.Store(term)
		logger.Info("serving clients", "term", term)
	}
}

// commit waits until a proposal and all entries before it are applied, and extends the lease.
func (s *server) commit(term uint64, propose func() error) error {
	proposed := time.Now()
	if err := propose(); err != nil {
		return err
	}
	if s.raft.CurrentTerm() != term {
		return raft.ErrLeadershipLost
	}
	s.lease.extend(term, proposed)
	return nil
}

func (s *server) read(c command) string {
	term := s.servingTerm.Load()
	if !s.leads(term) {
		if mistake == "read-before-barrier" && s.raft.State() == raft.Leader {
			return "ok " + s.state.read(c)
		}
		return s.refuse()
	}
	if !s.lease.holds(term) && s.commit(term, func() error { return s.raft.Barrier(0).Error() }) != nil {
		return s.refuse()
	}
	result := s.state.read(c)
	if !s.leads(term) { // It may have applied entries of a successor that still waits.
		return s.refuse()
	}
	return "ok " + result
}
