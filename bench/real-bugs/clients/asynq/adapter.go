// The workload "set" on Asynq: "add" enqueues a task, which adds its number to a set in Redis.
// With the argument "worker", the program is a Server that processes those tasks.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/go-redis/redis/v7"
	"github.com/hibiken/asynq"
)

func work(address string) error {
	store := redis.NewClient(&redis.Options{Addr: address})
	server := asynq.NewServer(asynq.RedisClientOpt{Addr: address}, asynq.Config{
		Concurrency:    4,
		RetryDelayFunc: func(int, error, *asynq.Task) time.Duration { return time.Second },
	})
	return server.Run(asynq.HandlerFunc(func(ctx context.Context, task *asynq.Task) error {
		return store.WithContext(ctx).SAdd("set", task.Payload()).Err()
	}))
}

func connect(node string) performer {
	store := redis.NewClient(&redis.Options{Addr: node + ":6379"})
	client := asynq.NewClient(asynq.RedisClientOpt{Addr: node + ":6379"})
	return func(_ context.Context, op operation) (any, error) {
		if op.F == "add" {
			_, err := client.Enqueue(asynq.NewTask("add", op.Value), asynq.Timeout(5*time.Second), asynq.MaxRetry(10))
			return nil, err
		}
		var members []int
		err := store.SMembers("set").ScanSlice(&members)
		return members, err
	}
}

func main() {
	if len(os.Args) < 2 || os.Args[1] != "worker" {
		serve(connect)
	} else if err := work(os.Getenv("OCTO_HOSTS_REDIS") + ":6379"); err != nil {
		log.Fatal(err)
	}
}
