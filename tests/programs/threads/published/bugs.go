// Small programs with the mechanisms of published bugs. The first argument names one, and a second corrects it.
package main

import (
	"os"
	"sync"
)

var corrected = len(os.Args) > 2

func together(functions ...func()) {
	var all sync.WaitGroup
	for _, function := range functions {
		all.Add(1)
		go func(function func()) { defer all.Done(); function() }(function)
	}
	all.Wait()
}

// NATS, pull request 2404: the expiry of messages takes the stream's read lock twice.
type stream struct {
	lock     sync.RWMutex
	messages []int
}

func (s *stream) hasInterest() bool {
	s.lock.RLock()
	defer s.lock.RUnlock()
	return len(s.messages)%2 == 0
}

func (s *stream) expire() {
	s.lock.RLock()
	pending := len(s.messages) > 0
	if corrected {
		s.lock.RUnlock()
	} else {
		defer s.lock.RUnlock()
	}
	if pending {
		s.hasInterest()
	}
}

func (s *stream) store(message int) {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.messages = append(s.messages, message)
}

func natsExpiry() {
	s := &stream{messages: []int{0}}
	together(func() { s.expire(); s.expire() }, func() {
		for i := 1; i < 10; i++ {
			s.store(i)
		}
	})
}

// NATS, pull request 6460: a consumer asks for the server's lock while it holds its own.
func natsConsumer() {
	var server sync.RWMutex
	var consumers [4]struct {
		sync.Mutex
		leader bool
	}
	assigned := func() bool { server.RLock(); defer server.RUnlock(); return true }
	together(func() {
		server.Lock()
		defer server.Unlock()
		for i := range consumers {
			consumers[i].Lock()
			consumers[i].leader = false
			consumers[i].Unlock()
		}
	}, func() {
		leader := corrected && assigned()
		consumers[2].Lock()
		defer consumers[2].Unlock()
		consumers[2].leader = leader || assigned()
	})
}

// etcd, issue 8595: gRPC's transport sends on a channel that the end of the stream has just closed.
func etcdTransport() {
	var lock sync.Mutex
	writes, ended := make(chan int, 16), false
	write := func(frame int) {
		lock.Lock()
		open := !ended
		if corrected {
			defer lock.Unlock()
		} else {
			lock.Unlock()
		}
		if open {
			writes <- frame
		}
	}
	together(func() { write(1); write(2); write(3) }, func() {
		write(4)
		lock.Lock()
		defer lock.Unlock()
		ended = true
		close(writes)
	}, func() {
		for range writes {
		}
	})
}

func main() {
	map[string]func(){"nats-expiry": natsExpiry, "nats-consumer": natsConsumer, "etcd": etcdTransport}[os.Args[1]]()
}
