package main

import (
	"log"
	"sync"
	"time"

	"github.com/dgraph-io/badger/v4"
)

var options = badger.DefaultOptions("store").WithSyncWrites(true).WithLoggingLevel(badger.WARNING).
	WithValueThreshold(32).WithValueLogFileSize(1 << 20).WithValueLogMaxEntries(8).
	WithMemTableSize(8 << 10).WithBlockCacheSize(1 << 20).
	WithNumLevelZeroTables(1).WithNumCompactors(2).WithCompactL0OnClose(true)

var db *badger.DB
var stop = make(chan bool)

func collectGarbage() {
	for {
		select {
		case <-stop:
			return
		case <-time.After(2 * time.Millisecond):
			if err := db.RunValueLogGC(0.5); err != nil && err != badger.ErrNoRewrite {
				log.Print("garbage collection: ", err)
			}
		}
	}
}

func write(changes []change) error {
	return db.Update(func(txn *badger.Txn) (err error) {
		for ; len(changes) > 0 && err == nil; changes = changes[1:] {
			if key, value := []byte(*changes[0][0]), changes[0][1]; value == nil {
				err = txn.Delete(key)
			} else {
				err = txn.Set(key, []byte(*value))
			}
		}
		return err
	})
}

func scan() (pairs [][2]string, err error) {
	err = db.View(func(txn *badger.Txn) error {
		items := txn.NewIterator(badger.IteratorOptions{})
		defer items.Close()
		for items.Rewind(); items.Valid(); items.Next() {
			value, err := items.Item().ValueCopy(nil)
			if err != nil {
				return err
			}
			pairs = append(pairs, [2]string{string(items.Item().Key()), string(value)})
		}
		return nil
	})
	return pairs, err
}

var flattening sync.Mutex

// Flatten stops and restarts the compactors, so two calls must not overlap.
func compact() error {
	flattening.Lock()
	defer flattening.Unlock()
	return db.Flatten(1)
}

func main() {
	var err error
	if db, err = badger.Open(options); err != nil {
		log.Fatal("open: ", err)
	}
	go collectGarbage()
	store{write: write, scan: scan, compact: compact, close: func() error {
		stop <- true
		return db.Close()
	}}.serve()
}
