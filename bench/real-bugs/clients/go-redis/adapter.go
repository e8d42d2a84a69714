// The workload "register" on one Client. Operations alternate between single commands and pipelines.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"

	"github.com/redis/go-redis/v9"
)

// send runs a command alone, or in a pipeline after an ECHO of a unique text.
func send(ctx context.Context, client *redis.Client, id int, words ...any) *redis.Cmd {
	if id%2 == 0 {
		return client.Do(ctx, words...)
	}
	pipeline, text := client.Pipeline(), fmt.Sprintf("text-%d", id)
	echo, command := pipeline.Do(ctx, "ECHO", text), pipeline.Do(ctx, words...)
	if _, err := pipeline.Exec(ctx); err != nil && err != redis.Nil {
		return redis.NewCmdResult(nil, err)
	}
	if reply, err := echo.Result(); err == nil && reply != text {
		log.Printf("octo: violated wrong-reply ECHO %s returns %v", text, reply)
	}
	return command
}

func perform(op operation, cas []byte, do func(...any) *redis.Cmd) (any, error) {
	switch op.F {
	case "read":
		value, err := do("GET", op.Key).Int()
		if err == redis.Nil {
			return nil, nil
		}
		return value, err
	case "write":
		return nil, do("SET", op.Key, string(op.Value)).Err()
	}
	var values [2]int
	if err := json.Unmarshal(op.Value, &values); err != nil {
		return nil, err
	}
	swapped, err := do("EVAL", cas, 1, op.Key, values[0], values[1]).Bool()
	if err == nil && !swapped {
		return nil, errNoEffect
	}
	return nil, err
}

func main() {
	cas, err := os.ReadFile(os.Getenv("OCTO_FILES") + "/cas.lua")
	if err != nil {
		log.Fatal(err)
	}
	serve(func(node string) performer {
		client := redis.NewClient(&redis.Options{Addr: node + ":6379", MaxRetries: -1, ContextTimeoutEnabled: true})
		return func(ctx context.Context, op operation) (any, error) {
			return perform(op, cas, func(words ...any) *redis.Cmd { return send(ctx, client, op.ID, words...) })
		}
	})
}
