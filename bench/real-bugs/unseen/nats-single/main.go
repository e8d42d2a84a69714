// A set in a JetStream stream: the element N is a message with the subject set.N.
// The argument is "serve" for the server, "create" to create the stream, or "invoke" for the adapter.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	streamBytes = 120_000 // The server gives such a small stream its smallest block files.
	paddedBytes = 85_000  // Above this size, new messages are short, so that the stream never fills up.
	timeout     = 2 * time.Second
)

var (
	errNoEffect = errors.New("no effect")
	client      jetstream.JetStream
)

// serve embeds the server, because a configuration file cannot combine a sync of each write with a short interval
// for the periodic sync, which also compacts the block files.
func serve() error {
	node, err := server.NewServer(&server.Options{
		JetStream: true, StoreDir: ".", JetStreamMaxStore: 1 << 30, JetStreamMaxMemory: 1 << 26,
		SyncAlways: true, SyncInterval: 500 * time.Millisecond,
	})
	if err != nil {
		return err
	}
	node.ConfigureLogger()
	node.Start()
	node.WaitForShutdown()
	return nil
}

func connect(host string) error {
	if client != nil && client.Conn().IsConnected() {
		return nil
	}
	connection, err := nats.Connect(host, nats.NoReconnect())
	if err == nil {
		client, err = jetstream.New(connection)
	}
	return err
}

func create() error {
	if err := connect("n1"); err != nil {
		return err
	}
	_, err := client.CreateStream(context.Background(), jetstream.StreamConfig{
		Name: "set", Subjects: []string{"set.*"}, Storage: jetstream.FileStorage,
		MaxBytes: streamBytes, Discard: jetstream.DiscardNew,
	})
	return err
}

func add(ctx context.Context, stream jetstream.Stream, element string) error {
	body := element
	if stream.CachedInfo().State.Bytes < paddedBytes {
		size, _ := strconv.Atoi(os.Getenv("MESSAGE_BYTES"))
		body += strings.Repeat(" ", size)
	}
	_, err := client.Publish(ctx, "set."+element, []byte(body), jetstream.WithRetryAttempts(0))
	return err
}

func remove(ctx context.Context, stream jetstream.Stream, element string) error {
	message, err := stream.GetLastMsgForSubject(ctx, "set."+element)
	if err != nil {
		return errors.Join(errNoEffect, err)
	}
	if os.Getenv("DELETION") == "secure" {
		return stream.SecureDeleteMsg(ctx, message.Sequence)
	}
	return stream.DeleteMsg(ctx, message.Sequence)
}

// read consumes the stream from its start, until the server reports that no message is pending.
func read(ctx context.Context, stream jetstream.Stream) ([]int, error) {
	consumer, err := stream.CreateConsumer(ctx, jetstream.ConsumerConfig{
		AckPolicy: jetstream.AckNonePolicy, MemoryStorage: true, InactiveThreshold: timeout,
	})
	if err != nil {
		return nil, err
	}
	defer stream.DeleteConsumer(ctx, consumer.CachedInfo().Name)
	batch, err := consumer.FetchNoWait(1000)
	if err != nil {
		return nil, err
	}
	elements, pending := []int{}, consumer.CachedInfo().NumPending
	for message := range batch.Messages() {
		metadata, err := message.Metadata()
		if err != nil {
			return nil, err
		}
		element, err := strconv.Atoi(strings.TrimSpace(string(message.Data())))
		if err != nil {
			return nil, err
		}
		elements, pending = append(elements, element), metadata.NumPending
	}
	if pending > 0 {
		return nil, fmt.Errorf("%d messages are pending, but were not delivered", pending)
	}
	return elements, batch.Error()
}

type operation struct {
	F, Node string
	Value   int
}

func perform(op operation) (any, error) {
	if err := connect(op.Node); err != nil {
		return nil, errors.Join(errNoEffect, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	stream, err := client.Stream(ctx, "set")
	if err != nil {
		return nil, errors.Join(errNoEffect, err)
	}
	switch op.F {
	case "add":
		return nil, add(ctx, stream, strconv.Itoa(op.Value))
	case "remove":
		return nil, remove(ctx, stream, strconv.Itoa(op.Value))
	}
	return read(ctx, stream)
}

func invoke() error {
	input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout)
	for input.More() {
		var op operation
		if err := input.Decode(&op); err != nil {
			return err
		}
		value, err := perform(op)
		answer := map[string]any{"type": "ok", "value": value}
		if errors.Is(err, errNoEffect) {
			answer = map[string]any{"type": "fail", "error": err.Error()}
		} else if err != nil {
			answer = map[string]any{"type": "info", "error": err.Error()}
		}
		if client != nil && errors.Is(err, context.DeadlineExceeded) {
			client.Conn().Close() // After a power loss, the connection may be dead without a reset.
		}
		if err := output.Encode(answer); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	commands := map[string]func() error{"serve": serve, "create": create, "invoke": invoke}
	if err := commands[os.Args[1]](); err != nil {
		log.Fatal(err)
	}
}
