package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"os"
)

// A change is a key and its value, which is nil in a deletion.
type change [2]*string

// A store has the functions of `workload: store` but `get` and `sync`.
type store struct {
	write   func(changes []change) error
	scan    func() ([][2]string, error)
	compact func() error
	close   func() error
}

func (s store) perform(line []byte) (any, error) {
	var op struct {
		F     string
		Key   *string
		Value json.RawMessage
	}
	if err := json.Unmarshal(line, &op); err != nil {
		log.Fatal(err)
	}
	changes := []change{{op.Key}}
	switch op.F {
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

// serve answers the operations, and closes the store at the end of the input.
func (s store) serve() {
	for input := bufio.NewReaderSize(os.Stdin, 1<<16); ; {
		line, err := input.ReadBytes('\n')
		if err != nil {
			break
		}
		value, err := s.perform(line)
		answer := map[string]any{"type": "ok", "value": value}
		if err != nil {
			answer = map[string]any{"type": "info", "error": err.Error()}
		}
		text, _ := json.Marshal(answer)
		fmt.Println(string(text))
	}
	if err := s.close(); err != nil {
		log.Fatal("close: ", err)
	}
}
