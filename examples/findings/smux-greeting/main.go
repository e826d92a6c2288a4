// A server greets each stream of smux, as SSH and SMTP do. Usage: smux-greeting STREAMS
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/xtaci/smux"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func serve(session *smux.Session) {
	for {
		stream := must(session.AcceptStream())
		must(stream.Write([]byte("hello ")))
		go func() {
			must(io.ReadFull(stream, make([]byte, 1)))
			must(stream.Write([]byte("world!")))
			stream.Close()
		}()
	}
}

func main() {
	streams := must(strconv.Atoi(os.Args[1]))
	listener := must(net.Listen("tcp", "127.0.0.1:21000"))
	client := must(smux.Client(must(net.Dial("tcp", listener.Addr().String())), nil))
	go serve(must(smux.Server(must(listener.Accept()), nil)))
	wrong := 0
	for range streams {
		stream := must(client.OpenStream())
		stream.SetDeadline(time.Now().Add(time.Minute))
		must(stream.Write([]byte("?")))
		if text := string(must(io.ReadAll(stream))); text != "hello world!" {
			fmt.Printf("the stream has only %q\n", text)
			wrong++
		}
		stream.Close()
	}
	if wrong > 0 {
		fmt.Printf("%d of %d streams have lost bytes\n", wrong, streams)
		os.Exit(1)
	}
}
