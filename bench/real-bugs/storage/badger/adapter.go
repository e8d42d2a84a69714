package main

import (
	"log"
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

func handle(verb string, words []string) (answer string, err error) {
	answer = "ok"
	switch verb {
	case "open":
		if db, err = badger.Open(options); err == nil {
			go collectGarbage()
		}
	case "write":
		return "saved", db.Update(func(txn *badger.Txn) (err error) {
			for ; len(words) > 0 && err == nil; words = words[2:] {
				if words[1] == "-" {
					err = txn.Delete([]byte(words[0]))
				} else {
					err = txn.Set([]byte(words[0]), []byte(words[1]))
				}
			}
			return err
		})
	case "read":
		err = db.View(func(txn *badger.Txn) error {
			items := txn.NewIterator(badger.IteratorOptions{})
			defer items.Close()
			for items.Rewind(); items.Valid(); items.Next() {
				value, err := items.Item().ValueCopy(nil)
				if err != nil {
					return err
				}
				answer += " " + string(items.Item().Key()) + " " + string(value)
			}
			return nil
		})
	case "compact":
		err = db.Flatten(1)
	case "close":
		stop <- true
		err = db.Close()
	}
	return answer, err
}

func main() { serve(handle) }
