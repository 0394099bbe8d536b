package call

import (
	"context"
	"fmt"
	"slices"

	"fletch/engine/coro"
	"fletch/engine/exec"
)

// A rerun calls only for the requests without a saved result, so its own calls say little about the service. Markers beside the saved results
// tell it what earlier runs have seen. Their kinds are stored data: see docs/format/saved.md.
const (
	answeredMarker = "answered" // the service has answered requests of an input
	refusedMarker  = "refused"  // it has kept refusing a request until that failed
	failedMarker   = "failed"   // a task of a run has passed on the failures of exactly these requests
)

// earlierRuns is what a task knows from the markers.
type earlierRuns struct {
	sameInput bool // one of them may have had the job's input
	refused   []uint64
}

// readMarkers sets d.earlier, if the task has calls to make.
func (d *dispatcher) readMarkers() (err error) {
	if d.saver == nil || d.next == nil {
		return nil
	}
	t, store := d.task, d.saver.store
	d.earlier, err = coro.Await(t.Coroutine, coro.Go(t.Coroutine, func() (e earlierRuns, _ error) {
		inputs, err := store.Marked(t.Context, answeredMarker)
		if err != nil {
			return e, err
		}
		e.sameInput = len(inputs) == 0 || slices.Contains(inputs, d.numbers.digest) // results without markers may be of any input
		e.refused, err = store.Marked(t.Context, refusedMarker)
		return e, err
	}))
	return t.WithOperator(err)
}

// hasRefused reports whether a request of a call has a marker.
func (e *earlierRuns) hasRefused(c *call) bool {
	return slices.ContainsFunc(c.keys, func(key string) bool {
		digest, _ := keyPrefix(key)
		return slices.Contains(e.refused, digest)
	})
}

// maxRefusedMarkers is how many requests a task marks. Each marker is a request to a store, which delays the saving of results.
const maxRefusedMarkers = 100

// refuse has markers written for the requests of a call that has failed after refusals.
func (s *saver) refuse(c *call) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range c.keys[:min(len(c.keys), maxRefusedMarkers-s.mu.markers)] {
		digest, _ := keyPrefix(key)
		s.mu.refused, s.mu.markers = append(s.mu.refused, digest), s.mu.markers+1
	}
}

// markAnswered marks the input as answered, unless another task of the process does.
func (s *saver) markAnswered(ctx context.Context) error {
	marked := &s.shared.marked
	if marked.Swap(true) {
		return nil
	}
	err := s.store.Mark(ctx, answeredMarker, s.numbers.digest)
	marked.Store(err == nil)
	return err
}

// requestSets has the digests of the requests for which a task has called, and of those that have failed. A digest is the sum of their keys.
type requestSets struct {
	called, failed uint64
	err            error // of one that has failed
}

func (s *requestSets) add(key string, err error) {
	digest, _ := keyPrefix(key)
	if s.called += digest; err != nil {
		s.failed, s.err = s.failed+digest, err
	}
}

// markFailures marks the failures that the task has passed on. If an earlier try has written the failures instead, it first checks that none is
// new: the same requests have failed then, or all for which this task has called.
func (d *dispatcher) markFailures() error {
	t, sets := d.task, d.sets
	if d.saver == nil || sets.err == nil || d.tolerance == 0 || len(sinksOf(d.program, d.Failures, false)) == 0 {
		return nil
	}
	store, run, written := d.saver.store, uint64(d.Submitted().UnixNano()), d.failuresAreWritten(t)
	kept, err := coro.Await(t.Coroutine, coro.Go(t.Coroutine, func() (bool, error) {
		if written {
			marked, err := store.Marked(t.Context, failedMarker)
			if !slices.Contains(marked, run+sets.failed) && !slices.Contains(marked, run+sets.called) {
				return false, err
			}
		}
		return true, store.Mark(t.Context, failedMarker, run+sets.failed)
	}))
	if err != nil || kept {
		return t.WithOperator(err)
	}
	return d.fatal(t, &exec.OperatorError{Err: fmt.Errorf("other requests have failed than before, one of them with: %w (%s)", sets.err, d.advice(t))})
}
