package shuffle

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// errEpochEnded says why outputs are lost although their worker may still answer, or has not been asked.
var errEpochEnded = errors.New("it was declared lost, or has started again")

// epochs knows which epochs of workers have ended. Outputs that were held in one are computed again elsewhere, so waiting for them is
// useless. Readers that need them fail.
type epochs struct {
	moves atomic.Uint64 // calls of Store.Move
	mu    struct {
		sync.Mutex
		standing []uint64 // in increasing order
		latest   uint64
		readers  map[*remote]bool         // running ones
		moved    map[Producer]workerEpoch // the next holder of outputs; without cycles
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

// Move says that an output has been copied to another worker. Running Readers continue there, even within a block. The worker needs an
// address, also if it is this one.
func (s *Store) Move(from, to Producer) {
	e := &s.epochs
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.mu.moved == nil {
		e.mu.moved = map[Producer]workerEpoch{}
	}
	e.mu.moved[from] = to.workerEpoch()
	delete(e.mu.moved, to)
	e.moves.Add(1)
}

// locate returns where the first of some outputs of a worker is now, and how many of them in a row are there.
func (e *epochs) locate(from workerEpoch, attempts []string) (at workerEpoch, n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.locateLocked(from, attempts)
}

func (e *epochs) locateLocked(from workerEpoch, attempts []string) (at workerEpoch, n int) {
	if len(e.mu.moved) == 0 {
		return from, len(attempts)
	}
	for i, attempt := range attempts {
		var holder workerEpoch
		for next, moved := from, true; moved; next, moved = e.mu.moved[Producer{attempt, holder.worker, holder.epoch}] {
			holder = next
		}
		if i > 0 && holder != at {
			return at, i
		}
		at = holder
	}
	return at, len(attempts)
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
		for rest := s.attempts; len(rest) > 0 && s.needed(); {
			at, n := e.locateLocked(s.workerEpoch, rest)
			if e.hasEndedLocked(at.epoch) {
				attempts, workers = append(attempts, rest[:n]...), append(workers, at.worker)
			}
			rest = rest[n:]
		}
	}
	if len(attempts) > 0 {
		r.cancel(lost(attempts, r.exchange, r.partition, fmt.Errorf("worker %s: %w", strings.Join(slices.Compact(workers), ", "), errEpochEnded)))
	}
}

// hasEndedLocked reports whether an epoch has ended. Epoch zero means that it is unknown; it never ends.
func (e *epochs) hasEndedLocked(epoch uint64) bool {
	_, stands := slices.BinarySearch(e.mu.standing, epoch)
	return epoch != 0 && epoch < e.mu.latest && !stands
}
