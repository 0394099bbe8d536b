package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	"fletch/internal/base/diag/outage"
	"fletch/internal/base/diag/traffic"
	"fletch/internal/base/files/object/retry"
)

// counting counts what passes through it, records it for package outage, and marks the errors of hosts that have never answered.
type counting struct {
	counts *traffic.Counts
	next   *http.Transport
	slow   *http.Transport // for requests that are retry.Slow

	hosts sync.Map // a *host for each name
}

// host is what a transport has learned about a server.
type host struct {
	answered atomic.Bool
	throttle throttle
	hedges   hedges
}

func (c *counting) host(name string) *host {
	h, ok := c.hosts.Load(name)
	if !ok {
		h, _ = c.hosts.LoadOrStore(name, new(host))
	}
	return h.(*host)
}

// RoundTrip implements http.RoundTripper.
func (c *counting) RoundTrip(r *http.Request) (*http.Response, error) {
	h, pool := c.host(r.URL.Host), c.next
	if retry.IsSlow(r.Context()) {
		pool = c.slow
	}
	send := func(r *http.Request) (*http.Response, error) {
		c.counts.Requests.Add(1)
		c.counts.Written.Add(max(r.ContentLength, 0))
		return pool.RoundTrip(r)
	}
	t := try{r.Context(), outage.RequestIn(r.Context()), c.counts}
	if t.request.IsRetry() {
		c.counts.Retries.Add(1)
	}
	if r.ContentLength > smallBodyBytes {
		r = r.WithContext(r.Context()) // a copy
		r.Body = &requestBody{r.Body, t.request}
	}
	permit := h.throttle.enter(r.Context())
	t.request.Wait()
	response, err := h.hedges.roundTrip(r, send, !permit.limited)
	h.throttle.leave(permit, response)
	if err != nil {
		t.fail(answerOf(err))
		if _, ok := errors.AsType[tls.RecordHeaderError](err); h.answered.Load() || ok { // http.Client explains the second one
			return nil, err
		}
		return nil, retry.NeverReached(r.Context(), err)
	}
	h.answered.Store(true)
	failed := IsTransientStatus(response.StatusCode)
	if failed {
		t.fail(fmt.Sprint(response.StatusCode, " ", http.StatusText(response.StatusCode)))
	} else {
		t.request.Received()
	}
	response.Body = &responseBody{response.Body, t, failed}
	return response, nil
}

// CloseIdleConnections is what http.Client.CloseIdleConnections calls.
func (c *counting) CloseIdleConnections() {
	c.next.CloseIdleConnections()
	c.slow.CloseIdleConnections()
}

// try is one HTTP request.
type try struct {
	ctx     context.Context //nolint:containedctx // that of the request
	request *outage.Request
	counts  *traffic.Counts
}

func (t try) fail(answer string) {
	t.request.Failed(answer)
	if !errors.Is(t.ctx.Err(), context.Canceled) { // readers cancel what they have read ahead
		t.counts.Failures.Add(1)
	}
}

// smallBodyBytes is the size up to which a request's body is not watched. Then net/http can send it together with the header.
const smallBodyBytes = 64 << 10

type requestBody struct {
	io.ReadCloser
	request *outage.Request
}

func (b *requestBody) Read(p []byte) (int, error) {
	b.request.Sending()
	return b.ReadCloser.Read(p)
}

type responseBody struct {
	io.ReadCloser
	try
	failed bool // the try was counted as a failure
}

func (b *responseBody) Read(p []byte) (int, error) {
	b.request.Wait()
	n, err := b.ReadCloser.Read(p)
	b.counts.Read.Add(int64(n))
	switch {
	case b.failed:
		b.request.Failed("")
	case err == nil || errors.Is(err, io.EOF):
		b.request.Received()
	default:
		b.failed = true
		b.fail(answerOf(err))
	}
	return n, err
}
