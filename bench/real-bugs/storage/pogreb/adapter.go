package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
	"reflect"

	"github.com/akrylysov/pogreb"
)

type operation struct{ F, Key, Value string }

func perform(db *pogreb.DB, op operation) (any, error) {
	switch op.F {
	case "put":
		return nil, db.Put([]byte(op.Key), []byte(op.Value))
	case "delete":
		return nil, db.Delete([]byte(op.Key))
	case "get":
		value, err := db.Get([]byte(op.Key))
		if value == nil {
			return nil, err
		}
		return string(value), err
	case "compact":
		return db.Compact()
	}
	pairs := [][2]string{}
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

func main() {
	options := &pogreb.Options{BackgroundSyncInterval: -1} // Sync after each write.
	// Compact skips segments below 32 MiB, and that threshold is not exported.
	*(*uint32)(reflect.ValueOf(options).Elem().FieldByName("compactionMinSegmentSize").Addr().UnsafePointer()) = 1 << 10
	db, err := pogreb.Open("store", options)
	if err != nil {
		log.Fatal("open: ", err)
	}
	for input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); ; {
		var op operation
		if err := input.Decode(&op); err == io.EOF {
			break
		} else if err != nil {
			log.Fatal(err)
		}
		value, err := perform(db, op)
		if err != nil {
			_ = output.Encode(map[string]any{"type": "info", "error": err.Error()})
			log.Fatal(err) // After an error of the disk, Octo opens the store again.
		}
		_ = output.Encode(map[string]any{"type": "ok", "value": value})
	}
	if err := db.Close(); err != nil {
		log.Fatal("close: ", err)
	}
}
