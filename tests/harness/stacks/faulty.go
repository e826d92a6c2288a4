// The server of faulty.c in Go, with the bugs crash, deadlock and no-sync.
package main

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"time"
)

const strikesAt = 10

type store struct {
	journalLock, indexLock sync.Mutex
	journal                *os.File
	adds                   int
	missingEntry           *int
}

var bug = os.Getenv("BUG")

func (s *store) flushIndex() {
	s.indexLock.Lock()
	s.journalLock.Lock()
}

func (s *store) updateIndex() {
	if os.Getenv("VERBOSE") != "" {
		fmt.Fprintln(os.Stderr, "debug: updating the index")
	}
	if s.adds++; s.adds != strikesAt {
		return
	}
	if bug == "crash" {
		*s.missingEntry = 1 // the crash
	}
	if bug == "deadlock" {
		go s.flushIndex()
		time.Sleep(100 * time.Millisecond)
		s.indexLock.Lock()
	}
}

func (s *store) appendRecord(element string) {
	s.journal.WriteString(element)
}

func (s *store) answer(peer net.Conn) {
	defer peer.Close()
	line, err := bufio.NewReader(peer).ReadString('\n')
	if err != nil {
		return
	}
	s.journalLock.Lock()
	defer s.journalLock.Unlock()
	if strings.HasPrefix(line, "add ") {
		s.appendRecord(line[4:])
		if bug != "no-sync" {
			s.journal.Sync()
		}
		s.updateIndex()
		fmt.Fprintln(peer)
		return
	}
	all, _ := os.ReadFile("journal")
	fmt.Fprintf(peer, "[%s]\n", strings.Join(strings.Fields(strings.Trim(string(all), "\x00")), ","))
}

func main() {
	var s store
	s.journal, _ = os.OpenFile("journal", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	folder, _ := os.Open(".")
	folder.Sync()
	listener, err := net.Listen("tcp", ":7000")
	for err == nil {
		var peer net.Conn
		if peer, err = listener.Accept(); err == nil {
			go s.answer(peer)
		}
	}
	os.Exit(1)
}
