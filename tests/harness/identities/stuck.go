// Has the deadlock that its argument names, for which the runtime ends it.
package main

import "os"

func produce(items chan int) { items <- 1 }
func publish(items chan int) { items <- 2 }

func main() {
	if os.Args[1] == "produce" {
		go produce(make(chan int))
	} else {
		go publish(make(chan int))
	}
	<-make(chan int)
}
