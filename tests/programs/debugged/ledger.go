// Two goroutines book entries. One entry overwrites the limit, and a check notices that much later.
package main

import (
	"fmt"
	"sync"
	"time"
)

var (
	entries [8]int
	limit   = 1000
	lock    sync.Mutex
)

//go:noinline
func book(turn int) {
	slot := &entries[turn%8] /* first */
	if turn == 37 {
		slot = &limit
	}
	*slot = -turn /* guilty */
}

func clerk(first int, done chan<- bool) {
	for turn := first; turn < 200; turn += 2 {
		lock.Lock()
		book(turn) /* call */
		lock.Unlock()
		time.Sleep(2 * time.Millisecond)
	}
	done <- true
}

func main() {
	done := make(chan bool)
	fmt.Println("opened the ledger") /* opened */
	go clerk(0, done)
	go clerk(1, done)
	<-done
	<-done
	if limit != 1000 {
		panic("the limit has changed") /* check */
	}
}
