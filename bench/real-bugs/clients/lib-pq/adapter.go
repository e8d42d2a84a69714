// The workload "register" on one sql.DB. Each operation is one statement: "read" uses QueryRow, "write" uses Exec, and
// "cas" uses Query.
package main

import (
	"context"
	"database/sql"
	"encoding/json"
	"log"

	_ "github.com/lib/pq"
)

const connections = 2

const (
	read  = "SELECT value FROM registers WHERE key = $1"
	write = "INSERT INTO registers VALUES ($1, $2) ON CONFLICT (key) DO UPDATE SET value = excluded.value"
	cas   = "UPDATE registers SET value = $3 WHERE key = $1 AND value = $2 RETURNING key"
)

func swap(ctx context.Context, db *sql.DB, key, from, to int) error {
	rows, err := db.QueryContext(ctx, cas, key, from, to)
	if err != nil {
		return err
	}
	defer rows.Close()
	swapped := false
	for rows.Next() {
		swapped = true
	}
	if err := rows.Err(); err != nil || swapped {
		return err
	}
	return errNoEffect
}

func perform(ctx context.Context, db *sql.DB, op operation) (any, error) {
	switch op.F {
	case "read":
		var value int
		err := db.QueryRowContext(ctx, read, op.Key).Scan(&value)
		if err == sql.ErrNoRows {
			return nil, nil
		}
		return value, err
	case "write":
		_, err := db.ExecContext(ctx, write, op.Key, string(op.Value))
		return nil, err
	}
	var values [2]int
	if err := json.Unmarshal(op.Value, &values); err != nil {
		return nil, err
	}
	return nil, swap(ctx, db, op.Key, values[0], values[1])
}

func main() {
	serve(func(node string) performer {
		db, err := sql.Open("postgres", "host="+node+" dbname=postgres sslmode=disable connect_timeout=2")
		if err != nil {
			log.Fatal(err)
		}
		db.SetMaxOpenConns(connections)
		return func(ctx context.Context, op operation) (any, error) { return perform(ctx, db, op) }
	})
}
