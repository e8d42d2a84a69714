package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
)

// A change is a key and its value, which is nil in a deletion.
type change [2]*string

// A store has the functions of `workload: store` but `sync`. Several goroutines call them at once.
type store struct {
	write   func(changes []change) error
	get     func(key string) (*string, error)
	scan    func() ([][2]string, error)
	compact func() error
	close   func() error

	exitsAtError bool // Octo then opens the store again.
}

type operation struct {
	ID    int64
	F     string
	Key   *string
	Value json.RawMessage
}

func (s store) perform(op operation) (any, error) {
	changes := []change{{op.Key}}
	switch op.F {
	case "get":
		return s.get(*op.Key)
	case "scan":
		pairs, err := s.scan()
		return append([][2]string{}, pairs...), err
	case "compact":
		return nil, s.compact()
	case "put":
		_ = json.Unmarshal(op.Value, &changes[0][1])
	case "batch":
		_ = json.Unmarshal(op.Value, &changes)
	}
	return nil, s.write(changes)
}

func (s store) answer(op operation, output *sync.Mutex) {
	value, err := s.perform(op)
	answer := map[string]any{"id": op.ID, "type": "ok", "value": value}
	if err != nil {
		answer = map[string]any{"id": op.ID, "type": "info", "error": err.Error()}
	}
	text, _ := json.Marshal(answer)
	output.Lock()
	defer output.Unlock()
	fmt.Println(string(text))
	if err != nil && s.exitsAtError {
		log.Fatal(err)
	}
}

// serve answers the operations, and closes the store at the end of the input.
func (s store) serve() {
	var output sync.Mutex
	for input := bufio.NewReaderSize(os.Stdin, 1<<16); ; {
		line, err := input.ReadBytes('\n')
		if err != nil {
			break
		}
		var op operation
		if err := json.Unmarshal(line, &op); err != nil {
			log.Fatal(err)
		}
		go s.answer(op, &output)
	}
	if err := s.close(); err != nil {
		log.Fatal("close: ", err)
	}
}
