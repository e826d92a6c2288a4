// A statement on a Conn of database/sql races with the end of that Conn.
// Usage: go-conn-close close|cancel ROUNDS
package main

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"log"
	"os"
	"strconv"
	"sync"
)

// idle is a driver, a connection and a transaction that do nothing.
type idle struct{}

func (idle) Open(string) (driver.Conn, error)    { return idle{}, nil }
func (idle) Prepare(string) (driver.Stmt, error) { return nil, errors.ErrUnsupported }
func (idle) Begin() (driver.Tx, error)           { return idle{}, nil }
func (idle) Commit() error                       { return nil }
func (idle) Rollback() error                     { return nil }
func (idle) Close() error                        { return nil }
func (idle) Exec(string, []driver.Value) (driver.Result, error) {
	return driver.ResultNoRows, nil
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	sql.Register("idle", idle{})
	db := must(sql.Open("idle", ""))
	for range must(strconv.Atoi(os.Args[2])) {
		conn := must(db.Conn(context.Background()))
		var group sync.WaitGroup
		if os.Args[1] == "close" {
			group.Go(func() { conn.Close() })
		} else {
			ctx, cancel := context.WithCancel(context.Background())
			must(conn.BeginTx(ctx, nil))
			cancel()
		}
		for range 100 {
			if _, err := conn.ExecContext(context.Background(), "statement"); err != nil {
				break
			}
		}
		group.Wait()
		conn.Close()
	}
}
