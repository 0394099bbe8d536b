package serve

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"testing"
	"time"
)

// TestTimedWriter sends a large reply with one call. A client that reads slowly gets all of it, one that doesn't read holds nobody up.
func TestTimedWriter(t *testing.T) {
	const size, limit = 32 * timedPortion, time.Second
	for _, reads := range []bool{true, false} {
		var written chan error // capacity 1
		served(t, func(w http.ResponseWriter, _ *http.Request) {
			n, err := NewTimedWriter(w, limit).Write(make([]byte, size))
			if err == nil && n != size {
				err = io.ErrShortWrite
			}
			written <- err
		}, func(t *testing.T, l *memory, _ func() error) {
			written = make(chan error, 1)
			client := http.Client{Transport: &http.Transport{
				DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return l.dial(ctx) },
			}}
			r, err := client.Get("http://fletch/")
			must(t, err)
			defer r.Body.Close()
			began := time.Now()
			for reads && err == nil {
				time.Sleep(limit / 4)
				_, err = io.CopyN(io.Discard, r.Body, timedPortion)
			}
			if reads && !errors.Is(err, io.EOF) {
				t.Errorf("a slow client: %v", err)
			}
			if err := <-written; (err == nil) != reads || !reads && time.Since(began) != limit {
				t.Errorf("the client reads: %t, after %v: %v", reads, time.Since(began), err)
			}
		})
	}
}
