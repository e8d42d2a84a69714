//go:build wal

package main

import wal "github.com/hashicorp/raft-wal"

func openStore() (*wal.WAL, error) {
	return wal.Open(".", wal.WithSegmentSize(4096))
}
