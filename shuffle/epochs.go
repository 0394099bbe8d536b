package shuffle

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
)

// errEpochEnded says why outputs are lost although their worker may still answer, or has not been asked.
var errEpochEnded = errors.New("it was declared lost, or has started again")

// epochs knows which epochs of workers have ended. Outputs that were held in one are computed again elsewhere, so waiting for them is
// useless. Readers that need them fail.
type epochs struct {
	mu struct {
		sync.Mutex
		standing []uint64 // in increasing order
		latest   uint64
		readers  map[*remote]bool // running ones
	}
}

// SetEpochs says which workers' epochs before latest are valid. The others have ended. Readers that still need an output that was held in
// one of these fail with a LostError at once, and so do later ones.
func (s *Store) SetEpochs(standing []uint64, latest uint64) {
	e := &s.epochs
	e.mu.Lock()
	defer e.mu.Unlock()
	e.mu.standing, e.mu.latest = slices.Sorted(slices.Values(standing)), latest
	for r := range e.mu.readers {
		e.checkLocked(r)
	}
}

// watch makes r end as soon as it needs lost outputs, until forget is called.
func (e *epochs) watch(r *remote) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.mu.readers == nil {
		e.mu.readers = map[*remote]bool{}
	}
	e.mu.readers[r] = true
	e.checkLocked(r)
}

func (e *epochs) forget(r *remote) {
	e.mu.Lock()
	defer e.mu.Unlock()
	delete(e.mu.readers, r)
}

// checkLocked ends r if it needs more from workers whose epoch has ended. The cause names all outputs that these held for r.
func (e *epochs) checkLocked(r *remote) {
	var attempts, workers []string
	for _, s := range r.streams {
		if e.hasEndedLocked(s.epoch) && s.needed() {
			attempts, workers = append(attempts, s.attempts...), append(workers, s.worker)
		}
	}
	if len(attempts) > 0 {
		r.cancel(lost(attempts, r.exchange, r.partition, fmt.Errorf("worker %s: %w", strings.Join(workers, ", "), errEpochEnded)))
	}
}

// hasEndedLocked reports whether an epoch has ended. Epoch zero means that it is unknown; it never ends.
func (e *epochs) hasEndedLocked(epoch uint64) bool {
	_, stands := slices.BinarySearch(e.mu.standing, epoch)
	return epoch != 0 && epoch < e.mu.latest && !stands
}
