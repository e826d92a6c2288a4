// race racy|locked: hands out ids from a counter, with a goroutine for each request.
package main

import (
	"bufio"
	"encoding/json"
	"os"
	"runtime"
	"sync"
)

type object = map[string]any

var (
	lock  sync.Mutex
	count int
)

func next() int {
	if os.Args[1] == "locked" {
		lock.Lock()
		defer lock.Unlock()
	}
	mine := count
	os.Stderr.WriteString("x\n")
	runtime.Gosched()
	count = mine + 1
	return mine
}

func handle(message object) {
	body := message["body"].(object)
	answer := object{"type": body["type"].(string) + "_ok", "in_reply_to": body["msg_id"]}
	answer["id"] = []any{message["dest"], next()}
	json.NewEncoder(os.Stdout).Encode(object{"src": message["dest"], "dest": message["src"], "body": answer})
}

func main() {
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		var message object
		json.Unmarshal(input.Bytes(), &message)
		go handle(message)
	}
}
