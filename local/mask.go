package local

import (
	"fletch/internal/auth/mask"
	"fletch/internal/plan"
)

// masked returns a result without the secrets that fletch run has named. On a cluster, the worker's agent does this.
func masked(r plan.Result) plan.Result {
	secrets := mask.Own()
	if secrets == nil {
		return r
	}
	r.Counters = secrets.Counters(r.Counters)
	for i := range r.Frequent {
		r.Frequent[i].Key = secrets.Text(r.Frequent[i].Key)
	}
	if r.Quarantine != nil {
		r.Quarantine.First = secrets.Text(r.Quarantine.First)
	}
	return r
}
