// A program renews expired entries of Ristretto for an hour, while the cache cleans up.
// Usage: ristretto-renewal KEYS
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"time"

	"github.com/dgraph-io/ristretto"
)

func main() {
	keys, _ := strconv.Atoi(os.Args[1])
	// The cache cleans up every 2.5 s, and then removes what has expired before a multiple of 5 s.
	time.Sleep(time.Until(time.Now().Truncate(5 * time.Second).Add(8 * time.Second)))
	start := time.Now()
	cache, err := ristretto.NewCache(&ristretto.Config[int, string]{
		NumCounters: 10 * int64(keys), MaxCost: 1 << 40, BufferItems: 64,
	})
	if err != nil {
		log.Fatal(err)
	}
	for key := range keys {
		cache.SetWithTTL(key, "old", 1, time.Second)
	}
	cache.Wait()
	time.Sleep(time.Until(start.Add(2500 * time.Millisecond)))
	var stored []int
	for key := range keys {
		cache.SetWithTTL(key, "new", 1, time.Hour)
		if _, found := cache.Get(key); found {
			stored = append(stored, key)
		}
	}
	time.Sleep(time.Second)
	lost := 0
	for _, key := range stored {
		if _, found := cache.Get(key); !found {
			lost++
		}
	}
	if lost > 0 {
		fmt.Printf("%d of %d renewed entries have expired an hour early\n", lost, len(stored))
		os.Exit(1)
	}
}
