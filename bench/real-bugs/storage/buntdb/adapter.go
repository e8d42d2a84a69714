package main

import (
	"log"

	"github.com/tidwall/buntdb"
)

func main() {
	db, err := buntdb.Open("store.db")
	if err == nil {
		err = db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true})
	}
	if err != nil {
		log.Fatal("open: ", err)
	}
	store{
		write: func(changes []change) error {
			return db.Update(func(tx *buntdb.Tx) (err error) {
				for _, change := range changes {
					if change[1] != nil {
						_, _, err = tx.Set(*change[0], *change[1], nil)
					} else {
						_, err = tx.Delete(*change[0])
					}
					if err != nil && err != buntdb.ErrNotFound {
						return err
					}
				}
				return nil
			})
		},
		scan: func() (pairs [][2]string, err error) {
			err = db.View(func(tx *buntdb.Tx) error {
				return tx.Ascend("", func(key, value string) bool {
					pairs = append(pairs, [2]string{key, value})
					return true
				})
			})
			return pairs, err
		},
		compact: db.Shrink,
		close:   db.Close,
	}.serve()
}
