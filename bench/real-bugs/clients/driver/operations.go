// The loop of the adapters in Go: it reads operations, performs each on a goroutine, and prints their outcomes.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log"
	"os"
	"sync"
	"time"
)

type operation struct {
	F         string
	Key       int
	Value     json.RawMessage
	Node      string
	ID        int
	TimeoutMs int `json:"timeout_ms"`
}

// A performer returns the value of an "ok". The context has the operation's time limit, if any.
type performer func(context.Context, operation) (any, error)

// errNoEffect says that an operation certainly had no effect. After any other error, its outcome is unknown.
var errNoEffect = errors.New("no effect")

func answerOf(perform performer, op operation) map[string]any {
	ctx := context.Background()
	if op.TimeoutMs != 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Duration(op.TimeoutMs)*time.Millisecond)
		defer cancel()
	}
	value, err := perform(ctx, op)
	if errors.Is(err, errNoEffect) {
		return map[string]any{"id": op.ID, "type": "fail", "error": err.Error()}
	} else if err != nil {
		return map[string]any{"id": op.ID, "type": "info", "error": err.Error()}
	}
	return map[string]any{"id": op.ID, "type": "ok", "value": value}
}

// serve connects once, to the node of the first operation.
func serve(connect func(node string) performer) {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	var printing sync.Mutex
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
		go func() {
			answer := answerOf(perform, op)
			printing.Lock()
			defer printing.Unlock()
			if err := output.Encode(answer); err != nil {
				log.Fatal(err)
			}
		}()
	}
}
