package transport

import (
	"crypto/tls"
	"errors"
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	"fletch/storage/object/retry"
)

// Count returns how many requests this process has sent to a store, such as "s3", and the bytes of the bodies that it has read from it and
// written to it.
func Count(store string) (requests, read, written int64) {
	c := countsOf(store)
	return c.requests.Load(), c.read.Load(), c.written.Load()
}

type counts struct{ requests, read, written atomic.Int64 }

var stores sync.Map // the *counts of each store that was named

func countsOf(store string) *counts {
	c, _ := stores.LoadOrStore(store, new(counts))
	return c.(*counts)
}

// counting counts what passes through it, and marks the errors of hosts that have never answered.
type counting struct {
	counts *counts
	next   *http.Transport
	slow   *http.Transport // for requests that are retry.Slow

	answered sync.Map // the hosts that have
}

// RoundTrip implements http.RoundTripper.
func (c *counting) RoundTrip(r *http.Request) (*http.Response, error) {
	c.counts.requests.Add(1)
	c.counts.written.Add(max(r.ContentLength, 0))
	pool := c.next
	if retry.IsSlow(r.Context()) {
		pool = c.slow
	}
	response, err := pool.RoundTrip(r)
	if err != nil {
		_, answered := c.answered.Load(r.URL.Host)
		if _, ok := errors.AsType[tls.RecordHeaderError](err); answered || ok { // http.Client explains the second one
			return nil, err
		}
		return nil, retry.NeverReached(r.Context(), err)
	}
	c.answered.Store(r.URL.Host, true)
	response.Body = &body{response.Body, c.counts}
	return response, nil
}

// CloseIdleConnections is what http.Client.CloseIdleConnections calls.
func (c *counting) CloseIdleConnections() {
	c.next.CloseIdleConnections()
	c.slow.CloseIdleConnections()
}

type body struct {
	io.ReadCloser
	counts *counts
}

func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.counts.read.Add(int64(n))
	return n, err
}
