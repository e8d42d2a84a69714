// The workload "register" on one Client. During each operation, other goroutines have the server echo unique texts.
// All of them alternate between single commands and pipelines.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"

	"github.com/redis/go-redis/v9"
)

const otherGoroutines = 3

var ctx = context.Background()

func echoCheck(text string, command *redis.Cmd) {
	if reply, err := command.Result(); err != nil {
		log.Print(err)
	} else if reply != text {
		log.Printf("octo: violated wrong-reply ECHO %s returns %v", text, reply)
	}
}

// send runs a command alone, or in a pipeline after an ECHO.
func send(client *redis.Client, pipelined bool, text string, words ...any) *redis.Cmd {
	if !pipelined {
		return client.Do(ctx, words...)
	}
	pipeline := client.Pipeline()
	echo, command := pipeline.Do(ctx, "ECHO", text+"-first"), pipeline.Do(ctx, words...)
	if _, err := pipeline.Exec(ctx); err != nil && err != redis.Nil {
		return redis.NewCmdResult(nil, err)
	}
	echoCheck(text+"-first", echo)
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
		client := redis.NewClient(&redis.Options{Addr: node + ":6379", MaxRetries: -1})
		count := 0
		return func(op operation) (any, error) {
			count++
			var others sync.WaitGroup
			defer others.Wait()
			for i := 1; i <= otherGoroutines; i++ {
				text, pipelined := fmt.Sprintf("text-%d-%d", count, i), (count+i)%2 == 0
				others.Add(1)
				go func() {
					defer others.Done()
					echoCheck(text, send(client, pipelined, text, "ECHO", text))
				}()
			}
			return perform(op, cas, func(words ...any) *redis.Cmd {
				return send(client, count%2 == 0, fmt.Sprintf("text-%d-0", count), words...)
			})
		}
	})
}
