// Package outage makes it visible that a job waits for an object store. The stores' clients record what happens to each Request. Statuses sums
// that up for the process, and a Tracker turns the statuses of a job's processes into events. This package is not an API.
package outage

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"
	"unicode"
)

const (
	// Threshold is how long a request must have failed or been unanswered to be reported. Stores fail single requests all the time.
	Threshold = 4 * time.Second
	// Interval is how often a process should report its Statuses.
	Interval = 500 * time.Millisecond
	// MaxStores is how many stores are reported and tracked for one job at a time.
	MaxStores = 8
	// NoAnswer is the answer of a silent store.
	NoAnswer = "no answer"
)

// process has the requests of this process. Its lock also guards their fields.
var process = struct {
	sync.Mutex
	waiting  map[*Request]bool    // those that are failing or silent
	answered map[string]time.Time // by store: when it last did
}{waiting: map[*Request]bool{}, answered: map[string]time.Time{}}

// Request is a request to a store, with all its tries. It is safe for concurrent use.
type Request struct {
	store   string
	failing time.Time // since when; zero unless it is being retried
	silent  time.Time // since when no byte has moved; zero unless it waits for the network
	answer  string    // to the latest try
}

type requestKey struct{}

// Begin returns a request to a store, such as s3://bucket, and a context that carries it to the HTTP transport. The caller must call End.
func Begin(ctx context.Context, store string) (context.Context, *Request) {
	r := &Request{store: store}
	return context.WithValue(ctx, requestKey{}, r), r
}

// RequestIn returns the request of a context. If there is none, it returns one that is never reported.
func RequestIn(ctx context.Context) *Request {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return r
	}
	return &Request{}
}

func (r *Request) update(change func()) {
	if r.store == "" {
		return
	}
	process.Lock()
	defer process.Unlock()
	change()
	if r.failing.IsZero() && r.silent.IsZero() {
		delete(process.waiting, r)
	} else {
		process.waiting[r] = true
	}
}

// Wait records that the request waits for the network, until Received or Failed is called.
func (r *Request) Wait() { r.update(func() { r.silent = time.Now() }) }

// Sending records that the store is accepting the request's body. A long upload is not an outage.
func (r *Request) Sending() {
	r.update(func() {
		if !r.silent.IsZero() {
			r.silent = time.Now()
		}
	})
}

// Received records that the store has sent a regular response, or more of its body.
func (r *Request) Received() {
	r.update(func() {
		r.failing, r.silent, r.answer = time.Time{}, time.Time{}, ""
		process.answered[r.store] = time.Now()
	})
}

// Failed records the answer to a try that has failed; "" keeps the previous one. Everybody who may see the job sees the answer,
// so it must not quote a URL or a response.
func (r *Request) Failed(answer string) {
	r.update(func() { r.silent, r.answer = time.Time{}, cmp.Or(answer, r.answer) })
}

// Retry records that the request, which was first tried at a time, will be tried again.
func (r *Request) Retry(began time.Time) { r.update(func() { r.failing = began }) }

// IsRetry reports whether the previous try has failed.
func (r *Request) IsRetry() (is bool) {
	r.update(func() { is = !r.failing.IsZero() })
	return is
}

// End records that there are no more tries. The body of the response may still be read.
func (r *Request) End() { r.update(func() { r.failing = time.Time{} }) }

func (r *Request) statusLocked(now time.Time) Status {
	s := Status{Store: r.store, Answer: cmp.Or(r.answer, "requests fail"), Waited: now.Sub(cmp.Or(r.failing, r.silent))}
	if !r.silent.IsZero() && now.Sub(r.silent) >= Threshold {
		s.Answer = NoAnswer
	}
	return s
}

// Status is what one process knows about a store.
type Status struct {
	Store  string
	Answer string        // to the request that has waited longest; empty if the store answers
	Waited time.Duration // by that request
}

// HasHTTPStatus reports whether the answer is the store's own, as opposed to silence or the error of a connection.
func (s Status) HasHTTPStatus() bool { return s.Answer != "" && unicode.IsDigit(rune(s.Answer[0])) }

// Statuses returns the stores that this process waits for, and then the others that have answered since a time.
func Statuses(since time.Time) []Status {
	process.Lock()
	defer process.Unlock()
	now, byStore := time.Now(), map[string]Status{}
	for store, at := range process.answered {
		if !at.Before(since) {
			byStore[store] = Status{Store: store}
		}
	}
	for r := range process.waiting {
		if s := r.statusLocked(now); s.Waited >= max(Threshold, byStore[r.store].Waited) {
			byStore[r.store] = s
		}
	}
	all := slices.SortedFunc(maps.Values(byStore), func(a, b Status) int {
		return cmp.Or(cmp.Compare(b.Waited, a.Waited), cmp.Compare(a.Store, b.Store))
	})
	return all[:min(len(all), MaxStores)]
}
