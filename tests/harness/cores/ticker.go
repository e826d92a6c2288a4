// Counts tenths of a second.
package main

import "time"

var ticks int

func main() {
	for {
		time.Sleep(100 * time.Millisecond)
		ticks++
	}
}
