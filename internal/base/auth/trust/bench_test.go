package trust

import (
	"context"
	"io"
	"net"
	"testing"
)

// BenchmarkBytes sends blocks from one end of a connection to the other. The difference is what encryption costs between machines.
func BenchmarkBytes(b *testing.B) {
	secret, err := New()
	if err != nil {
		b.Fatal(err)
	}
	has := func() *Secret { return secret }
	for name, protect := range map[string]bool{"plain": false, "encrypted": true} {
		b.Run(name, func(b *testing.B) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				b.Fatal(err)
			}
			defer l.Close()
			sent := make(chan error, 1)
			const block = 1 << 20
			go func() {
				conn, err := l.Accept()
				if err == nil && protect {
					conn, err = NewCredentials(Identity{Worker, "w1"}, has).Server(context.Background(), conn)
				}
				for err == nil {
					_, err = conn.Write(make([]byte, block))
				}
				sent <- err
			}()
			conn, err := net.Dial("tcp", l.Addr().String())
			if err == nil && protect {
				conn, err = NewCredentials(Identity{Worker, "w2"}, has).Client(b.Context(), conn)
			}
			if err != nil {
				b.Fatal(err)
			}
			b.SetBytes(block)
			buf := make([]byte, block)
			for b.Loop() {
				if _, err := io.ReadFull(conn, buf); err != nil {
					b.Fatal(err)
				}
			}
			if err := conn.Close(); err != nil {
				b.Error(err)
			}
			<-sent
		})
	}
}
