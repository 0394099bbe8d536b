package provider

import (
	"sync"

	"fletch/internal/base/diag/traffic"
)

// billed is the traffic that Bill has returned.
var billed = struct {
	sync.Mutex
	byScheme map[string]traffic.Total
}{byScheme: map[string]traffic.Total{}}

// Bill returns the traffic with object stores since the last call, as counters of a job. Stores charge for requests,
// and for bytes that leave them.
func Bill() map[string]int64 {
	billed.Lock()
	defer billed.Unlock()
	var counters map[string]int64
	for scheme, now := range traffic.Totals() {
		if !isStore(scheme) {
			continue
		}
		was := billed.byScheme[scheme]
		billed.byScheme[scheme] = now
		for suffix, n := range map[string]int64{
			" requests":      now.Requests - was.Requests,
			" bytes read":    now.Read - was.Read,
			" bytes written": now.Written - was.Written,
		} {
			if n > 0 {
				if counters == nil {
					counters = map[string]int64{}
				}
				counters[scheme+suffix] = n
			}
		}
	}
	return counters
}

// isStore tells object stores from web servers and catalogs, whose traffic is counted too.
func isStore(scheme string) bool {
	providers.RLock()
	defer providers.RUnlock()
	_, hasFolders := providers.byScheme[scheme].(FolderProvider)
	return hasFolders
}
