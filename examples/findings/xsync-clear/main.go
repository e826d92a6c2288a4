// One goroutine fills a map of xsync, while another clears it. Usage: xsync-clear ROUNDS
package main

import (
	"fmt"
	"os"
	"strconv"
	"sync"

	"github.com/puzpuzpuz/xsync/v4"
)

// survives returns whether a key that was stored before Clear is still there after it.
func survives() bool {
	m := xsync.NewMap[int, int]()
	for key := range 120 {
		m.Store(key, key)
	}
	var group sync.WaitGroup
	group.Go(func() {
		for key := 120; key < 200; key++ {
			m.Store(key, key)
		}
	})
	group.Go(m.Clear)
	group.Wait()
	_, found := m.Load(0)
	return found
}

func main() {
	rounds, _ := strconv.Atoi(os.Args[1])
	wrong := 0
	for range rounds {
		if survives() {
			wrong++
		}
	}
	if wrong > 0 {
		fmt.Printf("an old key has survived Clear in %d of %d rounds\n", wrong, rounds)
		os.Exit(1)
	}
}
