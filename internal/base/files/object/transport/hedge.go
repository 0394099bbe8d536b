package transport

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync/atomic"
	"time"

	"fletch/internal/base/files/object/retry"
)

const (
	// A read is repeated when it has taken slowFactor times as long as others do, but not before minPatience.
	slowFactor  = 8
	minPatience = time.Second
	// A host gets at most spareHedges repeated reads, and one more for every readsPerHedge others.
	spareHedges   = 16
	readsPerHedge = 20
	// strideBytes is how much of a body is timed at once.
	strideBytes = 256 << 10
)

// hedges repeats the reads of one host that are much slower than their peers. Such a read usually has a bad connection or server, and a second
// one does not.
type hedges struct {
	responses, strides pace
	debt               atomic.Int64 // in reads: each hedge adds readsPerHedge, and each read pays off one
}

// pace is a moving average of durations.
type pace struct{ mean atomic.Int64 }

func (p *pace) add(d time.Duration) { p.mean.Add((int64(d) - p.mean.Load()) / 16) }

func (p *pace) patience() time.Duration {
	return max(minPatience, slowFactor*time.Duration(p.mean.Load()))
}

// take reports whether another read may be repeated.
func (h *hedges) take() bool {
	if h.debt.Add(readsPerHedge) <= spareHedges*readsPerHedge {
		return true
	}
	h.debt.Add(-readsPerHedge)
	return false
}

// roundTrip sends a request. If it is a read whose response is late, it sends it again, and returns the response that begins first. The other
// request is cancelled before its body is read.
func (h *hedges) roundTrip(r *http.Request, send func(*http.Request) (*http.Response, error), allowed bool) (*http.Response, error) {
	if r.Method != http.MethodGet && r.Method != http.MethodHead || !allowed {
		return send(r)
	}
	if h.debt.Load() > 0 {
		h.debt.Add(-1)
	}
	first, cancelFirst := context.WithCancelCause(r.Context())
	second, cancelSecond := context.WithCancelCause(r.Context())
	var decided atomic.Bool                // by the request that wins
	hedged := make(chan *http.Response, 1) // gets the second response if it wins; closed when that request has ended
	began := time.Now()
	timer := time.AfterFunc(h.responses.patience(), func() {
		defer close(hedged)
		if !h.take() {
			return
		}
		switch response, err := send(r.WithContext(second)); {
		case err != nil:
		case response.StatusCode >= http.StatusBadRequest || decided.Swap(true): // the first request may still succeed
			response.Body.Close() //nolint:errcheck // nothing was read
		default:
			cancelFirst(nil)
			hedged <- response
		}
	})
	response, err := send(r.WithContext(first))
	cancel := cancelFirst
	if decided.Swap(true) {
		if err == nil {
			response.Body.Close() //nolint:errcheck // nothing was read
		}
		response, err, cancel = <-hedged, nil, cancelSecond
	} else if cancelSecond(nil); !timer.Stop() {
		<-hedged
	}
	if err != nil {
		cancel(nil)
		return nil, err
	}
	h.responses.add(time.Since(began))
	resumable := response.StatusCode == http.StatusPartialContent && retry.IsResumable(r.Context())
	response.Body = &watchedBody{ReadCloser: response.Body, hedges: h, cancel: cancel, resumable: resumable}
	return response, nil
}

var errSlow = errors.New("the response is much slower than others")

// watchedBody is the body of a read. Only the time in Read counts, so a reader may pause.
type watchedBody struct {
	io.ReadCloser
	hedges    *hedges
	cancel    context.CancelCauseFunc // ends the request
	resumable bool

	bytes  int           // of the current stride
	waited time.Duration // for them
}

func (b *watchedBody) Read(p []byte) (int, error) {
	if !b.resumable {
		return b.ReadCloser.Read(p)
	}
	began, timer := time.Now(), time.AfterFunc(b.hedges.strides.patience()-b.waited, func() {
		if b.hedges.take() {
			b.cancel(errSlow)
		}
	})
	n, err := b.ReadCloser.Read(p)
	late := !timer.Stop()
	b.bytes, b.waited = b.bytes+n, b.waited+time.Since(began)
	if b.bytes >= strideBytes || late { // if all bodies are slow, this raises the patience
		b.hedges.strides.add(b.waited)
		b.bytes, b.waited = 0, 0
	}
	return n, err
}

func (b *watchedBody) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}
