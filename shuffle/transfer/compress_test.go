package transfer

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"fletch/shuffle"
)

// countingWriter counts the bytes of a response's body.
type countingWriter struct {
	http.ResponseWriter
	bytes *atomic.Int64
}

func (w countingWriter) Write(b []byte) (int, error) {
	w.bytes.Add(int64(len(b)))
	return w.ResponseWriter.Write(b)
}

// Any part of a stream is the same with compression, and also from a worker that knows none. All requests use one connection.
func TestCompressedTransfer(t *testing.T) {
	for _, rows := range []int{9, 3000} { // in sections that are collected, and in those that are sent from the file
		b := newBench(t, rows, 200, shuffle.Config{})
		var sent, connections atomic.Int64
		var old atomic.Bool
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if old.Load() {
				r.Header.Del("Accept-Encoding")
			}
			b.server.Config.Handler.ServeHTTP(countingWriter{w, &sent}, r)
		}))
		server.Config.ConnState = func(_ net.Conn, state http.ConnState) {
			if state == http.StateNew {
				connections.Add(1)
			}
		}
		server.Start()
		defer server.Close()
		fetch := func(q shuffle.Query) ([]byte, int64) {
			sent.Store(0)
			body, n, err := b.client.Fetch(t.Context(), server.Listener.Addr().String(), q)
			if err != nil {
				t.Fatal(err)
			}
			got := make([]byte, n)
			if _, err := io.ReadFull(body, got); err != nil || body.Close() != nil {
				t.Fatal(err)
			}
			return got, sent.Load()
		}
		for _, limit := range []int64{2000, 300_000, 1 << 40} {
			q := shuffle.Query{Exchange: 1, Hi: benchPartitions, Attempts: []string{"a0", "a1", "a2"}, Offset: 11, Limit: limit}
			want, plain := fetch(q)
			q.Compress = true
			for _, isOld := range []bool{true, false} {
				old.Store(isOld)
				if got, n := fetch(q); !bytes.Equal(got, want) || isOld && n != plain || !isOld && n > plain/2 {
					t.Errorf("%d rows, limit %d, old worker %t: %d bytes came as %d, want %d", rows, limit, isOld, len(got), n, plain)
				}
			}
		}
		if n := connections.Load(); n != 1 {
			t.Errorf("%d connections", n)
		}
	}
}
