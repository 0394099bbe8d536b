package loopback

import (
	"context"
	"io"
	"net"
	"sync"
	"testing"
)

// BalancerHost is where the connections of a Balancer come from.
const BalancerHost = "127.0.0.99"

// Balancer runs a TCP load balancer until the test ends, and returns its address. It gives connections to the targets in turn. With one target it
// is a tunnel.
func Balancer(t *testing.T, targets ...string) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", Address())
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	t.Cleanup(func() {
		l.Close() //nolint:errcheck // Accept fails then
		running.Wait()
	})
	running.Go(func() {
		for i := 0; ; i++ {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			running.Go(func() { splice(t.Context(), conn, targets[i%len(targets)]) })
		}
	})
	return l.Addr().String()
}

// splice connects a client to a target until either hangs up, or ctx ends.
//
//nolint:errcheck // both ends see that their connection is closed
func splice(ctx context.Context, client net.Conn, target string) {
	defer client.Close()
	server, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(BalancerHost)}}).DialContext(ctx, "tcp", target)
	if err != nil {
		return
	}
	hangUp := func() { client.Close(); server.Close() }
	defer context.AfterFunc(ctx, hangUp)()
	var copying sync.WaitGroup
	copying.Go(func() { io.Copy(server, client); hangUp() })
	copying.Go(func() { io.Copy(client, server); hangUp() })
	copying.Wait()
}
