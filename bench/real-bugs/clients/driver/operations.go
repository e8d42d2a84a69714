// The loop of the adapters in Go: it reads operations, and prints their outcomes.
package main

import (
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
)

type operation struct {
	F     string
	Key   int
	Value json.RawMessage
	Node  string
}

// A performer returns the value of an "ok".
type performer func(operation) (any, error)

// errNoEffect says that an operation certainly had no effect. After any other error, its outcome is unknown.
var errNoEffect = errors.New("no effect")

// serve connects once, to the node of the first operation.
func serve(connect func(node string) performer) {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var perform performer
	for {
		var op operation
		if err := input.Decode(&op); err == io.EOF {
			return
		} else if err != nil {
			log.Fatal(err)
		}
		if perform == nil {
			perform = connect(op.Node)
		}
		value, err := perform(op)
		answer := map[string]any{"type": "ok", "value": value}
		if errors.Is(err, errNoEffect) {
			answer = map[string]any{"type": "fail", "error": err.Error()}
		} else if err != nil {
			answer = map[string]any{"type": "info", "error": err.Error()}
		}
		if err := output.Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}
