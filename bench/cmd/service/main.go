// Command service serves the mock API of package service on loopback, and prints its address.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"time"

	"fletch/bench/service"
)

func main() {
	s := &service.Service{}
	flag.DurationVar(&s.Latency, "latency", 100*time.Millisecond, "how long a call takes")
	flag.Int64Var(&s.FailEvery, "fail-every", 0, "answer one of so many calls with 503")
	flag.IntVar(&s.Rate, "rate", 0, "answer calls beyond so many in a second with 429")
	flag.Parse()
	listener, err := new(net.ListenConfig).Listen(context.Background(), "tcp", "127.0.0.1:0")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(listener.Addr())
	server := &http.Server{Handler: s, ReadHeaderTimeout: time.Hour, ConnState: func(c net.Conn, state http.ConnState) {
		if state == http.StateNew {
			// Closing then resets the connection. Otherwise the ports of one contestant would be in TIME_WAIT when the next one needs them.
			c.(*net.TCPConn).SetLinger(0) //nolint:errcheck // it may be closed already
		}
	}}
	log.Fatal(server.Serve(listener))
}
