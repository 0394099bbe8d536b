package replica

import (
	"context"
	"fmt"
	"net"
	"sync"
	"syscall"
	"testing"

	"google.golang.org/grpc/test/bufconn"
)

// Most tests run in a synctest bubble, with real directories and connections in memory. The clock of a bubble stands still while a
// goroutine computes or waits for the disk. So a busy machine can't cause an election or a timeout, and waiting for one takes no time.

// listeners holds the latest in-memory listener of each address.
var listeners sync.Map

func listenInMemory(address string) net.Listener {
	l := bufconn.Listen(64 << 10)
	listeners.Store(address, l)
	return l
}

func dialInMemory(ctx context.Context, _, address string) (net.Conn, error) {
	if l, ok := listeners.Load(address); ok {
		if conn, err := l.(*bufconn.Listener).DialContext(ctx); err == nil || ctx.Err() != nil {
			return conn, err
		}
	}
	return nil, fmt.Errorf("dial %s: %w", address, syscall.ECONNREFUSED)
}

func listenTCP(t testing.TB, address string) net.Listener {
	t.Helper()
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return l
}
