package provider

import (
	"sync"
)

// Traffic is what a process has exchanged with a store. Stores charge for requests, and for bytes that leave them.
type Traffic struct{ Requests, Read, Written int64 }

func (t Traffic) minus(o Traffic) Traffic {
	return Traffic{t.Requests - o.Requests, t.Read - o.Read, t.Written - o.Written}
}

// Metered is a Provider that counts its traffic since the process began.
type Metered interface{ Traffic() Traffic }

// Totals returns the traffic of this process with each store that it has used, by scheme.
func Totals() map[string]Traffic {
	providers.RLock()
	defer providers.RUnlock()
	all := map[string]Traffic{}
	for scheme, p := range providers.byScheme {
		if m, ok := p.(Metered); ok {
			if t := m.Traffic(); t.Requests > 0 {
				all[scheme] = t
			}
		}
	}
	return all
}

// billed is the traffic that Bill has returned.
var billed = struct {
	sync.Mutex
	byScheme map[string]Traffic
}{byScheme: map[string]Traffic{}}

// The suffixes of the counter names that Bill returns. Each follows a scheme.
const (
	requests     = " requests"
	bytesRead    = " bytes read"
	bytesWritten = " bytes written"
)

// Bill returns the traffic since the last call, as counters of a job.
func Bill() map[string]int64 {
	billed.Lock()
	defer billed.Unlock()
	var counters map[string]int64
	for scheme, now := range Totals() {
		t := now.minus(billed.byScheme[scheme])
		billed.byScheme[scheme] = now
		for name, n := range map[string]int64{requests: t.Requests, bytesRead: t.Read, bytesWritten: t.Written} {
			if n > 0 {
				if counters == nil {
					counters = map[string]int64{}
				}
				counters[scheme+name] = n
			}
		}
	}
	return counters
}
