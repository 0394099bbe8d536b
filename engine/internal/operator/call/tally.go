package call

import (
	"errors"
	"fmt"
	"unsafe"

	"fletch/engine/exec"
)

// Tally counts the different requests of one task. Its columns are part of the fingerprints of checkpoints and can't change. So each task
// writes the other counts of a tally as further records, which have the count in Requests and a negative First.
type Tally struct {
	Requests, Failed int64
	// First is the number of the first request that has failed, and Error its error.
	First int64
	Error string
}

// The values of First in these records.
const (
	reusedRecord = -1 - iota
	explainedRecord
	unauthorizedRecord
)

// minOutage is the number of failures from which an outage is more likely than a few bad requests.
const minOutage = 5

// tally counts different requests.
type tally struct {
	Tally
	reused       int64 // requests that had a saved result
	explained    int64 // failures for which the request is to blame, or which an earlier run over the same input may have had too
	unauthorized int64 // failures for which the credentials are to blame
}

func (a *tally) add(b Tally) {
	switch b.First {
	case reusedRecord:
		a.reused += b.Requests
	case explainedRecord:
		a.explained += b.Requests
	case unauthorizedRecord:
		a.unauthorized += b.Requests
	default:
		if b.Failed > 0 && (a.Failed == 0 || b.First < a.First) {
			a.First, a.Error = b.First, b.Error
		}
		a.Requests, a.Failed = a.Requests+b.Requests, a.Failed+b.Failed
	}
}

// isOutage reports whether the service seems to have stopped working. Saved results don't show that it works.
func (a *tally) isOutage() bool {
	return a.Failed == a.Requests-a.reused && a.explained == 0 && (a.Failed >= minOutage || a.unauthorized == a.Failed)
}

// blameOf returns what the marks of an error say about its cause. There are several if a function passes an error of httpcall to Final.
func blameOf(err error) (unauthorized, ofRequest bool) {
	for mark, ok := errors.AsType[*Error](err); ok; mark, ok = errors.AsType[*Error](mark.Err) {
		unauthorized, ofRequest = unauthorized || mark.Unauthorized, ofRequest || mark.OfRequest
	}
	return unauthorized, ofRequest
}

// WriteTally returns the stream that counts outcomes.
func (c *Operator) WriteTally(t *exec.Task, port exec.Port, _ int) exec.Stream {
	var all tally
	return exec.Stream{Consume: func(v exec.Vector) bool {
		o := (*outcome)(v.First)
		switch {
		case !o.first:
		case o.err == nil:
			if all.Requests++; o.earlier {
				all.reused++
			}
		default:
			all.add(Tally{1, 1, o.number, errorText(o.err)})
			switch unauthorized, ofRequest := blameOf(o.err); {
			case unauthorized:
				all.unauthorized++
			case ofRequest || o.earlier: // a run that repeats another one calls only for the requests that have failed
				all.explained++
			}
		}
		return true
	}, Finish: func() error {
		count := func(record, n int64) unsafe.Pointer { return unsafe.Pointer(&Tally{Requests: n, First: record}) }
		return exec.WriteInner(t, c.Tally, port, c.Tallies, unsafe.Pointer(&all.Tally),
			count(reusedRecord, all.reused), count(explainedRecord, all.explained), count(unauthorizedRecord, all.unauthorized))
	}}
}

// checkTally fails the job if too many calls have failed, and otherwise warns of failures.
func (c *Operator) checkTally(t *exec.Task) {
	var all tally
	tallies := exec.ReadSideInput(t, c.Tally, c.Tallies)
	for _, one := range unsafe.Slice((*Tally)(tallies.First), tallies.Len) {
		all.add(one)
	}
	switch share := c.tolerance(t); {
	case all.Failed == 0:
	case float64(all.Failed) > share*float64(all.Requests):
		t.AbortOn(c.fatal(t, &exec.OperatorError{Err: fmt.Errorf("%s: %s", tooManyFailures(all.Failed, fmt.Sprint(all.Requests), share), all.Error)}))
	case share < 1 && all.isOutage():
		t.AbortOn(c.fatal(t, &exec.OperatorError{Err: fmt.Errorf("all %d requests without a saved result have failed (if that is expected, set MaxFailed to 1); "+
			"one of them with: %s", all.Failed, all.Error)}))
	case !t.Sampled:
		var reused string
		if all.reused > 0 {
			reused = fmt.Sprintf(" (%d had a saved result)", all.reused)
		}
		t.Warnings.Add(c.Node, fmt.Sprintf("%v: %d of %d different requests have failed%s, the first one with: %s",
			t.Program()[c.Node], all.Failed, all.Requests, reused, all.Error))
	}
}

// tooManyFailures begins the error of a job whose calls fail too often. One of their errors follows.
func tooManyFailures(failed int64, requests string, share float64) string {
	return fmt.Sprintf("%d of %s requests have failed, more than the %.4g%% that MaxFailed allows; one of them with", failed, requests, 100*share)
}
