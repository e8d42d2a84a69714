package main

import (
	"fmt"
	"strconv"

	"github.com/tidwall/wal"
)

var journal *wal.Log

func index(word string) uint64 {
	number, _ := strconv.ParseUint(word, 10, 64)
	return number
}

func read() (string, error) {
	first, err := journal.FirstIndex()
	if err != nil {
		return "", err
	}
	answer := "ok"
	last, err := journal.LastIndex()
	for at := max(first, 1); at <= last && err == nil; at++ {
		var value []byte
		value, err = journal.Read(at)
		answer += fmt.Sprintf(" %d %s", at, value)
	}
	return answer, err
}

func handle(verb string, words []string) (answer string, err error) {
	switch verb {
	case "open":
		journal, err = wal.Open("store", &wal.Options{SegmentSize: 4096})
	case "write":
		if len(words) == 2 {
			return "saved", journal.Write(index(words[0]), []byte(words[1]))
		}
		var batch wal.Batch
		for ; len(words) > 0; words = words[2:] {
			batch.Write(index(words[0]), []byte(words[1]))
		}
		return "saved", journal.WriteBatch(&batch)
	case "front":
		return "saved", journal.TruncateFront(index(words[0]))
	case "back":
		return "saved", journal.TruncateBack(index(words[0]))
	case "read":
		return read()
	case "close":
		err = journal.Close()
	}
	return "ok", err
}

func main() { serve(handle) }
