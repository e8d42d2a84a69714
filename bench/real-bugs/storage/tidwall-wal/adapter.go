package main

import (
	"fmt"
	"strconv"

	"github.com/tidwall/wal"
)

var log *wal.Log

func index(word string) uint64 {
	number, _ := strconv.ParseUint(word, 10, 64)
	return number
}

func read() (string, error) {
	first, err := log.FirstIndex()
	if err != nil {
		return "", err
	}
	answer := "ok"
	last, err := log.LastIndex()
	for at := max(first, 1); at <= last && err == nil; at++ {
		var value []byte
		value, err = log.Read(at)
		answer += fmt.Sprintf(" %d %s", at, value)
	}
	return answer, err
}

func handle(verb string, words []string) (answer string, err error) {
	switch verb {
	case "open":
		log, err = wal.Open("store", &wal.Options{SegmentSize: 4096})
	case "write":
		if len(words) == 2 {
			return "saved", log.Write(index(words[0]), []byte(words[1]))
		}
		var batch wal.Batch
		for ; len(words) > 0; words = words[2:] {
			batch.Write(index(words[0]), []byte(words[1]))
		}
		return "saved", log.WriteBatch(&batch)
	case "front":
		return "saved", log.TruncateFront(index(words[0]))
	case "back":
		return "saved", log.TruncateBack(index(words[0]))
	case "read":
		return read()
	case "close":
		err = log.Close()
	}
	return "ok", err
}

func main() { serve(handle) }
