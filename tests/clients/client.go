// The client of test_failover.py for go-redis.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

var ctx = context.Background()

func retry[T any](action func() (T, error)) T {
	for {
		result, err := action()
		if err == nil {
			return result
		}
		log.Print(err)
		time.Sleep(50 * time.Millisecond)
	}
}

// transact returns false if the transaction was aborted.
func transact(client *redis.Client, disturb bool) (bool, error) {
	err := client.Watch(ctx, func(tx *redis.Tx) error {
		value, err := tx.Get(ctx, "watched").Int()
		if err == redis.Nil {
			err = nil
		}
		if err == nil && disturb {
			err = client.IncrBy(ctx, "watched", 0).Err()
		}
		if err != nil {
			return err
		}
		_, err = tx.TxPipelined(ctx, func(pipeline redis.Pipeliner) error {
			pipeline.Set(ctx, "watched", value+1, 0)
			pipeline.Incr(ctx, "transactions")
			return nil
		})
		return err
	}, "watched")
	if errors.Is(err, redis.TxFailedErr) {
		return false, nil
	}
	return err == nil, err
}

func main() {
	certificate, err := os.ReadFile(os.Args[1])
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(certificate) {
		log.Fatal("no certificate in ", os.Args[1])
	}
	options := redis.FailoverOptions{MasterName: "mymaster", Password: os.Args[2], SentinelPassword: os.Args[2],
		TLSConfig: &tls.Config{RootCAs: roots}}
	for _, port := range os.Args[3:] {
		options.SentinelAddrs = append(options.SentinelAddrs, "127.0.0.1:"+port)
	}
	client := redis.NewFailoverClient(&options)
	ended := make(chan bool)
	go func() {
		io.Copy(io.Discard, os.Stdin)
		close(ended)
	}()

	if retry(func() (bool, error) { return transact(client, true) }) {
		log.Fatal("a transaction was executed although its key had changed")
	}
	session := retry(func() (string, error) { return client.Do(ctx, "SESSION").Text() })
	for calls, commits := 1, 0; ; calls++ {
		count := retry(func() (int, error) { return client.Do(ctx, "ONCE", session, calls, "INCR", "calls").Int() })
		if count != calls {
			log.Fatalf("call %d returned %d", calls, count)
		}
		if retry(func() (bool, error) { return transact(client, false) }) {
			commits++
		}
		select {
		case <-ended:
			fmt.Println(calls, commits)
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}
