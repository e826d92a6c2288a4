// A program asks a pool of puddle for a resource, and then closes the pool.
// Usage: puddle-close ROUNDS
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/jackc/puddle/v2"
)

func connect(context.Context) (int, error) {
	time.Sleep(time.Millisecond)
	return 0, nil
}

// hangs returns whether Close still waits after 5 s, although no resource is acquired.
func hangs() bool {
	pool, err := puddle.NewPool(&puddle.Config[int]{
		Constructor: connect,
		Destructor:  func(int) {},
		MaxSize:     1,
	})
	if err != nil {
		log.Fatal(err)
	}
	if resource, err := pool.TryAcquire(context.Background()); err == nil {
		resource.Release()
	}
	time.Sleep(2 * time.Millisecond)
	closed := make(chan struct{})
	go func() { pool.Close(); close(closed) }()
	select {
	case <-closed:
		return false
	case <-time.After(5 * time.Second):
		stat := pool.Stat()
		fmt.Println("idle:", stat.IdleResources(), "acquired:", stat.AcquiredResources())
		return true
	}
}

func main() {
	rounds, _ := strconv.Atoi(os.Args[1])
	for round := range rounds {
		if hangs() {
			fmt.Println("Close hangs in round", round+1)
			os.Exit(1)
		}
	}
}
