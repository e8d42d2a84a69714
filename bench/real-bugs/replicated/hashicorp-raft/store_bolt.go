//go:build !wal

package main

import raftboltdb "github.com/hashicorp/raft-boltdb/v2"

func openStore() (*raftboltdb.BoltStore, error) {
	return raftboltdb.NewBoltStore("raft.db")
}
