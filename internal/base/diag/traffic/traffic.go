// Package traffic counts what this process exchanges with object stores. It is apart from package transport, which
// does the counting, so that reading the counts links no network code.
package traffic

import (
	"sync"
	"sync/atomic"
)

// Total is what this process has exchanged with a store.
type Total struct {
	Requests      int64
	Read, Written int64 // bytes of bodies
	Failures      int64 // requests that got no complete response, or one whose status is transient
	Retries       int64 // requests that repeat a failed one
}

// Counts are the counters behind a Total.
type Counts struct{ Requests, Read, Written, Failures, Retries atomic.Int64 }

var stores sync.Map // the *Counts of each store that was named

// Of returns the counters of a store, by a name such as "s3".
func Of(store string) *Counts {
	c, _ := stores.LoadOrStore(store, new(Counts))
	return c.(*Counts)
}

// Forget drops the counters of a store. It is for tests.
func Forget(store string) { stores.Delete(store) }

// Totals returns the traffic with each store that this process has used.
func Totals() map[string]Total {
	all := map[string]Total{}
	for store, value := range stores.Range {
		if c := value.(*Counts); c.Requests.Load() > 0 {
			all[store.(string)] = Total{
				c.Requests.Load(), c.Read.Load(), c.Written.Load(), c.Failures.Load(), c.Retries.Load(),
			}
		}
	}
	return all
}
