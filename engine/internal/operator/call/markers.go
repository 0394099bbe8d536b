package call

import (
	"context"
	"slices"

	"fletch/engine/coro"
)

// A rerun calls only for the requests without a saved result, so its own calls say little about the service. Markers beside the saved results
// tell it what earlier runs have seen. Their kinds are stored data: see docs/format/saved.md.
const (
	answeredMarker = "answered" // the service has answered requests of an input
	refusedMarker  = "refused"  // it has kept refusing a request until that failed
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
