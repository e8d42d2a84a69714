package main

import (
	"log"
	"reflect"
	"sync"

	"github.com/akrylysov/pogreb"
)

var db *pogreb.DB

// An iterator is no snapshot, so a scan excludes the writes, which share this lock.
var scanning sync.RWMutex

func write(changes []change) error {
	scanning.RLock()
	defer scanning.RUnlock()
	key, value := []byte(*changes[0][0]), changes[0][1]
	if value == nil {
		return db.Delete(key)
	}
	return db.Put(key, []byte(*value))
}

func get(key string) (*string, error) {
	value, err := db.Get([]byte(key))
	if value == nil {
		return nil, err
	}
	text := string(value)
	return &text, err
}

func scan() (pairs [][2]string, err error) {
	scanning.Lock()
	defer scanning.Unlock()
	for items := db.Items(); ; {
		key, value, err := items.Next()
		if err == pogreb.ErrIterationDone {
			return pairs, nil
		} else if err != nil {
			return nil, err
		}
		pairs = append(pairs, [2]string{string(key), string(value)})
	}
}

var compacting sync.Mutex

// Compact refuses to run twice at once, and any error ends the adapter.
func compact() error {
	compacting.Lock()
	defer compacting.Unlock()
	_, err := db.Compact()
	return err
}

func main() {
	options := &pogreb.Options{BackgroundSyncInterval: -1} // Sync after each write.
	// Compact skips segments below 32 MiB, and that threshold is not exported.
	*(*uint32)(reflect.ValueOf(options).Elem().FieldByName("compactionMinSegmentSize").Addr().UnsafePointer()) = 1 << 10
	var err error
	if db, err = pogreb.Open("store", options); err != nil {
		log.Fatal("open: ", err)
	}
	store{write: write, get: get, scan: scan, compact: compact, close: db.Close, exitsAtError: true}.serve()
}
