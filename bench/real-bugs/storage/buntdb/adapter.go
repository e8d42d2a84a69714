package main

import "github.com/tidwall/buntdb"

var db *buntdb.DB

func handle(verb string, words []string) (answer string, err error) {
	answer = "ok"
	switch verb {
	case "open":
		if db, err = buntdb.Open("store.db"); err == nil {
			err = db.SetConfig(buntdb.Config{SyncPolicy: buntdb.Always, AutoShrinkDisabled: true})
		}
	case "write":
		return "saved", db.Update(func(tx *buntdb.Tx) (err error) {
			for ; len(words) > 0 && err == nil; words = words[2:] {
				if words[1] == "-" {
					_, err = tx.Delete(words[0])
				} else {
					_, _, err = tx.Set(words[0], words[1], nil)
				}
			}
			return err
		})
	case "read":
		err = db.View(func(tx *buntdb.Tx) error {
			return tx.Ascend("", func(key, value string) bool {
				answer += " " + key + " " + value
				return true
			})
		})
	case "compact":
		err = db.Shrink()
	case "close":
		err = db.Close()
	}
	return answer, err
}

func main() { serve(handle) }
