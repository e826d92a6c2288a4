// The tests of races.cc in Go.
package main

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
)

const rounds = 5

var isRight bool

func inParallel(tasks ...func()) {
	var group sync.WaitGroup
	for _, task := range tasks {
		group.Add(1)
		go func(task func()) {
			defer group.Done()
			task()
		}(task)
	}
	group.Wait()
}

func lostUpdate() bool {
	counter := 0
	var mutex sync.Mutex
	count := func() {
		for i := 0; i < rounds; i++ {
			if isRight {
				mutex.Lock()
			}
			counter++ // lost_update
			if isRight {
				mutex.Unlock()
			}
		}
	}
	inParallel(count, count)
	return counter == 2*rounds
}

type account struct {
	mutex   sync.Mutex
	id      int
	balance int
}

func (a *account) has(amount int) bool {
	a.mutex.Lock() // check_then_act
	defer a.mutex.Unlock()
	return a.balance >= amount // check_then_act
}

func (a *account) withdraw(amount int) {
	a.mutex.Lock() // check_then_act
	defer a.mutex.Unlock()
	if !isRight || a.balance >= amount {
		a.balance -= amount // check_then_act
	}
}

func checkThenAct() bool {
	a := &account{balance: 100}
	pay := func() {
		if a.has(70) { // check_then_act
			a.withdraw(70) // check_then_act
		}
	}
	inParallel(pay, pay)
	return a.balance == 30
}

func transfer(from, to *account) {
	first, second := from, to
	if isRight && to.id < from.id {
		first, second = to, from
	}
	first.mutex.Lock() // opposite_orders
	defer first.mutex.Unlock()
	second.mutex.Lock() // opposite_orders
	defer second.mutex.Unlock()
	from.balance -= 10
	to.balance += 10
}

func oppositeOrders() bool {
	one, other := &account{id: 1}, &account{id: 2}
	inParallel(func() { transfer(one, other) }, func() { transfer(other, one) })
	return one.balance == other.balance
}

func atomics() bool {
	var isTaken atomic.Bool
	var owners atomic.Int32
	claim := func() {
		if isRight && isTaken.Swap(true) || !isRight && isTaken.Load() { // atomics
			return
		}
		isTaken.Store(true) // atomics
		owners.Add(1)
	}
	inParallel(claim, claim)
	return owners.Load() == 1
}

// Without a buffer, the channel drops a wake-up for which no goroutine waits yet.
func lostWakeup() bool {
	var isReady atomic.Bool
	changed := make(chan struct{})
	if isRight {
		changed = make(chan struct{}, 1)
	}
	wait := func() {
		for !isReady.Load() { // lost_wakeup
			<-changed // lost_wakeup
		}
	}
	announce := func() {
		isReady.Store(true) // lost_wakeup
		select {
		case changed <- struct{}{}: // lost_wakeup
		default:
		}
	}
	inParallel(wait, announce)
	return true
}

func earlyExit() bool {
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		close(done)          // early_exit
		fmt.Println("saved") // early_exit
		close(ended)
	}()
	<-done
	if isRight {
		<-ended
	}
	return true
}

func main() {
	tests := map[string]func() bool{
		"lost_update": lostUpdate, "check_then_act": checkThenAct, "opposite_orders": oppositeOrders,
		"atomics": atomics, "lost_wakeup": lostWakeup, "early_exit": earlyExit}
	isRight = os.Args[2] == "right"
	if !tests[os.Args[1]]() {
		os.Exit(1)
	}
}
