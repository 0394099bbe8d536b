package objecttest

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"fletch/internal/base/files/object"
)

// latency is how long a Distant takes to answer a read.
const latency = time.Second

// Distant is a store whose reads take time, for tests in a bubble of testing/synctest. Nothing else takes time there, so the clock counts
// the round trips that a reader makes in a row.
type Distant struct {
	Memory
	// Root is what the names of the objects begin with.
	Root string

	since           time.Time
	requests, bytes atomic.Int64
}

// Cost is what reading has taken.
type Cost struct{ Requests, RoundTrips, Bytes int64 }

var distantStores atomic.Int32

// NewDistant registers an empty store. Until the test ends, the process has two cores, because their number decides how far tasks read ahead.
func NewDistant(t *testing.T) *Distant {
	cores := runtime.GOMAXPROCS(2)
	t.Cleanup(func() { runtime.GOMAXPROCS(cores) })
	scheme := fmt.Sprintf("distant%d", distantStores.Add(1))
	d := &Distant{Root: scheme + "://bucket/", since: time.Now()}
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return d, nil })
	return d
}

// Add stores an object.
func (d *Distant) Add(t *testing.T, key string, content []byte) {
	t.Helper()
	if _, err := d.Put(t.Context(), key, content, object.Condition{}); err != nil {
		t.Fatal(err)
	}
}

// Get implements object.Client.
func (d *Distant) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	d.requests.Add(1)
	d.bytes.Add(length)
	select {
	case <-time.After(latency):
		return d.Memory.Get(ctx, key, version, offset, length)
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// Cost returns the cost of the reads since the last call.
func (d *Distant) Cost() Cost {
	c := Cost{Requests: d.requests.Swap(0), RoundTrips: int64(time.Since(d.since) / latency), Bytes: d.bytes.Swap(0)}
	d.since = time.Now()
	return c
}

// Check fails the test if the cost of the reads since the last call exceeds a limit.
func (d *Distant) Check(t *testing.T, what string, most Cost) {
	t.Helper()
	if got := d.Cost(); got.Requests > most.Requests || got.RoundTrips > most.RoundTrips || got.Bytes > most.Bytes {
		t.Errorf("%s: the cost is %+v, want at most %+v", what, got, most)
	}
}
