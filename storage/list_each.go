package storage

import (
	"cmp"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// maxListings is how many sources of a job, and how many patterns of a source, are listed at once.
const maxListings = 32

// listEach lists several inputs at once, because each takes round trips to a store. The error is that of the first one in order that fails,
// whatever the timing.
func listEach[In, Out any](inputs []In, atOnce int, list func(In) (Out, error)) ([]Out, error) {
	if len(inputs) == 1 {
		found, err := list(inputs[0])
		return []Out{found}, err
	}
	found, errs := make([]Out, len(inputs)), make([]error, len(inputs))
	var failed atomic.Bool
	var g errgroup.Group
	g.SetLimit(atOnce)
	for i := 0; i < len(inputs) && !failed.Load(); i++ {
		g.Go(func() error {
			if found[i], errs[i] = list(inputs[i]); errs[i] != nil {
				failed.Store(true)
			}
			return errs[i]
		})
	}
	if g.Wait() != nil {
		return nil, cmp.Or(errs...)
	}
	return found, nil
}
