// Each test has a kind of concurrency bug that is common in Go, and passes under most schedules.
package shapes

import (
	"context"
	"sync"
	"testing"
	"time"
)

// run fails if a goroutine is still blocked after a second.
func run(t *testing.T, functions ...func()) {
	done := make(chan bool, len(functions))
	for _, function := range functions {
		go func() { function(); done <- true }()
	}
	for range functions {
		select {
		case <-done:
		case <-time.After(time.Second):
			t.Fatal("a goroutine is blocked")
		}
	}
}

func TestLocksInOppositeOrder(t *testing.T) {
	var a, b sync.Mutex
	run(t, func() { a.Lock(); b.Lock(); b.Unlock(); a.Unlock() },
		func() { b.Lock(); a.Lock(); a.Unlock(); b.Unlock() })
}

func TestWriterBetweenTwoReadLocks(t *testing.T) {
	var lock sync.RWMutex
	run(t, func() { lock.RLock(); lock.RLock(); lock.RUnlock(); lock.RUnlock() },
		func() { lock.Lock(); lock.Unlock() })
}

func TestThreeLocksInACycle(t *testing.T) {
	var locks [3]sync.Mutex
	both := func(i int) func() {
		return func() {
			locks[i].Lock()
			locks[(i+1)%3].Lock()
			locks[(i+1)%3].Unlock()
			locks[i].Unlock()
		}
	}
	run(t, both(0), both(1), both(2))
}

func TestSendWhileLocked(t *testing.T) {
	var lock sync.Mutex
	events, stop := make(chan int), make(chan bool)
	run(t, func() {
		for {
			select {
			case <-events:
				lock.Lock()
				lock.Unlock()
			case <-stop:
				return
			}
		}
	}, func() {
		events <- 1
		time.Sleep(time.Millisecond)
		lock.Lock()
		stop <- true
		lock.Unlock()
	})
}

func TestSignalBeforeWait(t *testing.T) {
	changed := sync.NewCond(&sync.Mutex{})
	run(t, func() { changed.L.Lock(); changed.Wait(); changed.L.Unlock() },
		func() { time.Sleep(2 * time.Millisecond); changed.Signal() })
}

func TestResultAfterTimeout(t *testing.T) {
	result := make(chan int)
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Millisecond)
	defer cancel()
	run(t, func() { result <- 1 }, func() {
		select {
		case <-result:
		case <-ctx.Done():
		}
	})
}

func TestClosedTwice(t *testing.T) {
	closed := make(chan bool)
	shut := func() {
		select {
		case <-closed:
		default:
			close(closed)
		}
	}
	run(t, shut, shut)
}

func TestAddInsideTheGoroutine(t *testing.T) {
	var group sync.WaitGroup
	worked := false
	go func() { group.Add(1); worked = true; group.Done() }()
	time.Sleep(3 * time.Millisecond)
	group.Wait()
	if !worked {
		t.Fatal("the wait has ended too soon")
	}
}

// The second goroutine must run between two steps of the first, and the third after both.
func TestThreeInOneOrder(t *testing.T) {
	var lock sync.Mutex
	order := ""
	step := func(name string) { lock.Lock(); order += name; lock.Unlock() }
	run(t, func() { step("a"); step("b") }, func() { step("c"); step("d") }, func() { step("e") })
	if order == "acbde" {
		t.Fatal("the steps are in the wrong order")
	}
}

func TestLateInALongTest(t *testing.T) {
	var a, b sync.Mutex
	work := make(chan int)
	run(t, func() {
		for i := range 2000 {
			work <- i
		}
		a.Lock()
		b.Lock()
		b.Unlock()
		a.Unlock()
	}, func() {
		for range 2000 {
			<-work
		}
		b.Lock()
		a.Lock()
		a.Unlock()
		b.Unlock()
	})
}

func TestPlainCheckThenAct(t *testing.T) {
	var table map[int]int
	var lock sync.Mutex
	add := func(key int) func() {
		return func() {
			if table == nil {
				table = map[int]int{}
			}
			lock.Lock()
			table[key] = 1
			lock.Unlock()
		}
	}
	run(t, add(1), add(2))
	if len(table) != 2 {
		t.Fatal("an entry is lost")
	}
}
