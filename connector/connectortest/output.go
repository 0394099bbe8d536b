package connectortest

import (
	"bytes"
	"context"
	"iter"
	"slices"
	"sync"

	"fletch/connector"
)

// output is a destination in memory for the jobs that read a source under test. It stores state, which a source with a position needs.
type output[T any] struct {
	mu      sync.Mutex
	staged  [][]T // a receipt is an index
	visible []T
	values  map[string][]byte
}

func newOutput[T any]() *output[T] { return &output[T]{values: map[string][]byte{}} }

func (o *output[T]) sink() connector.Sink[T, int] {
	return connector.Sink[T, int]{
		Name: "memory", Write: o.write, Load: o.load, CommitWith: o.commitWith,
		Save: func(ctx context.Context, change connector.Change) error { return o.commitWith(ctx, "", nil, change) },
		Commit: func(ctx context.Context, id string, receipts []int) error {
			return o.commitWith(ctx, id, receipts, connector.Change{})
		},
	}
}

func (o *output[T]) write(_ context.Context, _, _ string, records iter.Seq[T]) (int, error) {
	all := slices.Collect(records)
	o.mu.Lock()
	defer o.mu.Unlock()
	o.staged = append(o.staged, all)
	return len(o.staged) - 1, nil
}

func (o *output[T]) load(_ context.Context, key string) ([]byte, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return bytes.Clone(o.values[key]), nil
}

func (o *output[T]) commitWith(_ context.Context, _ string, receipts []int, change connector.Change) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !bytes.Equal(o.values[change.Key], change.Old) {
		return connector.ErrConflict
	}
	o.values[change.Key] = bytes.Clone(change.New)
	for _, i := range receipts {
		o.visible = append(o.visible, o.staged[i]...)
	}
	return nil
}
