// Goroutines that wait for ever. test_stacks.py finds their lines by the comments.
package main

import (
	"io"
	"net"
	"os"
	"runtime/pprof"
	"sync"
	"time"
)

type pool struct {
	taken sync.Mutex
	free  chan int
}

func (p *pool) borrow() {
	p.taken.Lock() // lock
}

func work(p *pool) {
	p.borrow() // work
}

func giveBack(p *pool) {
	p.free <- 1 // send
}

func serve() {
	listener, _ := net.Listen("tcp", ":7000")
	listener.Accept()
}

// This one is idle, so a report leaves it out.
func await(work, quit chan int) {
	select {
	case <-work:
	case <-quit:
	}
}

func main() {
	p := &pool{free: make(chan int)}
	p.taken.Lock()
	for range 3 {
		go work(p)
	}
	go giveBack(p)
	go serve()
	go await(make(chan int), make(chan int))
	pipe, _, _ := os.Pipe()
	go io.Copy(io.Discard, pipe)
	time.Sleep(100 * time.Millisecond)
	// The profile gives another status to the goroutines that nothing can wake.
	pprof.Lookup("goroutineleak").WriteTo(io.Discard, 0)
	time.Sleep(time.Hour) // sleep
}
