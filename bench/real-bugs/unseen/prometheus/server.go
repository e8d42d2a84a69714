// A server of a set of numbers on the package tsdb. Each number is the value of one sample.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"net"
	"os"
	"os/signal"
	"strconv"
	"sync"
	"syscall"

	"github.com/go-kit/log"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/storage"
	"github.com/prometheus/prometheus/tsdb"
)

var (
	logger    = log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr))
	errAbsent = errors.New("no sample has this value")
)

type server struct {
	db      *tsdb.DB
	serving sync.RWMutex // Requests share it, and the shutdown takes it.

	appending sync.Mutex // Commit may drop a sample that a concurrent appender has overtaken.
	timestamp int64      // Each append advances it by one, so blocks have a known number of samples.
	refs      map[string]storage.SeriesRef
}

// instance names the series of a number. Three series last, and the others come and go.
func instance(number int) string {
	if number%2 == 0 {
		return "lasting-" + strconv.Itoa(number%3)
	}
	return "passing-" + strconv.Itoa(number/8)
}

func matcher(name, value string) *labels.Matcher {
	return labels.MustNewMatcher(labels.MatchEqual, name, value)
}

func (s *server) add(number int) error {
	s.appending.Lock()
	defer s.appending.Unlock()
	s.timestamp++
	name := instance(number)
	series := labels.FromStrings("__name__", "number", "instance", name)
	appender := s.db.Appender(context.Background())
	ref, err := appender.Append(s.refs[name], series, s.timestamp, float64(number))
	if err != nil {
		return errors.Join(err, appender.Rollback())
	}
	s.refs[name] = ref
	return appender.Commit()
}

// advanced interprets the result of an iterator's Next, whose type depends on the release.
func advanced[T comparable](result T) bool {
	var end T
	return result != end
}

// scan visits the matching samples. It leaves out a sample in the wrong series, which thus counts as lost.
func (s *server) scan(match *labels.Matcher, visit func(timestamp int64, number int)) error {
	querier, err := s.db.Querier(context.Background(), math.MinInt64, math.MaxInt64)
	if err != nil {
		return err
	}
	defer querier.Close()
	set := querier.Select(false, nil, match)
	for set.Next() {
		series := set.At()
		samples := series.Iterator()
		for advanced(samples.Next()) {
			timestamp, value := samples.At()
			if series.Labels().Get("instance") == instance(int(value)) {
				visit(timestamp, int(value))
			} else {
				logger.Log("msg", "sample in the wrong series", "value", value, "series", series.Labels())
			}
		}
		if err := samples.Err(); err != nil {
			return err
		}
	}
	return set.Err()
}

func (s *server) remove(number int) error {
	match := matcher("instance", instance(number))
	var found int64
	err := s.scan(match, func(timestamp int64, other int) {
		if other == number {
			found = timestamp
		}
	})
	if err != nil {
		return err
	}
	if found == 0 {
		return errAbsent
	}
	return s.db.Delete(found, found, match)
}

func (s *server) snapshot() error {
	folder, err := os.MkdirTemp(".", "snapshot")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	return s.db.Snapshot(folder, true)
}

func (s *server) perform(function string, number int) (any, error) {
	s.serving.RLock()
	defer s.serving.RUnlock()
	switch function {
	case "add":
		return nil, s.add(number)
	case "remove":
		return nil, s.remove(number)
	case "read":
		numbers := []int{}
		err := s.scan(matcher("__name__", "number"), func(_ int64, number int) { numbers = append(numbers, number) })
		return numbers, err
	case "snapshot":
		return nil, s.snapshot()
	case "clean-tombstones":
		return nil, s.db.CleanTombstones()
	}
	return nil, fmt.Errorf("unknown function %q", function)
}

func (s *server) answer(connection net.Conn) {
	defer connection.Close()
	var request struct {
		F     string
		Value int
	}
	if json.NewDecoder(connection).Decode(&request) != nil {
		return
	}
	value, err := s.perform(request.F, request.Value)
	reply := map[string]any{"value": value, "error": nil, "refused": err == errAbsent}
	if err != nil {
		logger.Log("msg", "request failed", "f", request.F, "value", request.Value, "err", err)
		reply["error"] = err.Error()
	}
	json.NewEncoder(connection).Encode(reply)
}

func exitOn(err error, message string) {
	if err != nil {
		logger.Log("level", "error", "msg", message, "err", err)
		os.Exit(1)
	}
}

func open() *server {
	options := tsdb.DefaultOptions()
	flag.Int64Var(&options.MinBlockDuration, "block", 16, "the time range of a new block")
	flag.BoolVar(&options.EnableMemorySnapshotOnShutdown, "memory-snapshot", false, "save the head at a shutdown")
	flag.BoolVar(&options.WALCompression, "compress", true, "compress the WAL")
	flag.Parse()
	options.MaxBlockDuration = 9 * options.MinBlockDuration
	options.WALSegmentSize = 32 << 10
	options.MaxBlockChunkSegmentSize = 4 << 10
	options.HeadChunksWriteBufferSize = 64 << 10
	options.StripeSize = 16
	db, err := tsdb.Open("data", logger, nil, options, nil)
	exitOn(err, "opening storage failed")
	s := &server{db: db, timestamp: max(0, db.Head().MaxTime()), refs: map[string]storage.SeriesRef{}}
	for _, block := range db.Blocks() {
		s.timestamp = max(s.timestamp, block.Meta().MaxTime)
	}
	return s
}

func main() {
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	s := open()
	listener, err := net.Listen("tcp", "0.0.0.0:7000")
	exitOn(err, "listening failed")
	go func() {
		for {
			connection, err := listener.Accept()
			exitOn(err, "accepting failed")
			go s.answer(connection)
		}
	}()
	<-terminated
	s.serving.Lock()
	if err := s.db.Close(); err != nil {
		logger.Log("level", "error", "msg", "closing storage failed", "err", err)
	}
}
