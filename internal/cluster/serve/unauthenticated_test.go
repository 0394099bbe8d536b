package serve

import (
	"io"
	"net"
	"testing"
	"testing/synctest"

	"fletch/internal/base/auth/trust"
)

// TestUnauthenticatedLimit keeps more connections open than a port allows. The oldest unauthenticated one is closed.
func TestUnauthenticatedLimit(t *testing.T) {
	secret, err := trust.New()
	must(t, err)
	creds := trust.NewCredentials(trust.Identity{Role: trust.Master, Name: "m1"}, func() *trust.Secret { return secret })
	for name, listen := range map[string]func(*testing.T, net.Listener) net.Listener{
		"a shared port": func(t *testing.T, l net.Listener) net.Listener {
			m := NewMux(l, creds)
			run(t, m.Run)
			return m.HTTP()
		},
		"an open port": func(_ *testing.T, l net.Listener) net.Listener { return LimitUnauthenticated(l) },
	} {
		synctest.Test(t, func(t *testing.T) {
			l := newMemory()
			served := listen(t, l)
			connect := func() (client, server net.Conn) {
				dialled := make(chan net.Conn, 1)
				go func() {
					conn, _ := l.dial(t.Context())
					dialled <- conn
					io.WriteString(conn, "GET ")
				}()
				server, err := served.Accept()
				must(t, err)
				_, err = io.ReadFull(server, make([]byte, 4))
				must(t, err)
				t.Cleanup(func() { server.Close() })
				return <-dialled, server
			}
			isOpen := func(client, server net.Conn) bool {
				go server.Write([]byte("x"))
				_, err := client.Read(make([]byte, 1))
				return err == nil
			}
			known, knownServer := connect()
			PeerOf(knownServer).MarkAuthenticated()
			oldest, oldestServer := connect()
			for range 2 * maxUnauthenticated { // closed ones do not count
				_, server := connect()
				must(t, server.Close())
			}
			for range maxUnauthenticated - 1 {
				connect()
			}
			if !isOpen(oldest, oldestServer) {
				t.Errorf("%s: a connection was closed below the limit", name)
			}
			connect()
			if isOpen(oldest, oldestServer) || !isOpen(known, knownServer) {
				t.Errorf("%s: the oldest unauthenticated connection is open, or the authenticated one is closed", name)
			}
		})
	}
}
