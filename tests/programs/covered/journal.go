// A node for test_coverage.py, which reads the comments at the ends of lines.
package main

import (
	"os"
	"time"
)

//go:noinline
func journalAppend() {
	println("append") // reached
}

//go:noinline
func repairAll() {
	println("repair") // missed
}

func main() {
	if len(os.Args) > 100 {
		repairAll() // missed
	}
	for {
		go journalAppend() // reached
		time.Sleep(50 * time.Millisecond)
	}
}
