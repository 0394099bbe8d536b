package sketch

import (
	"sync"
	"unsafe"

	"github.com/axiomhq/hyperloglog"

	"fletch/engine/agg"
	"fletch/engine/batch"
	"fletch/engine/internal/field"
	"fletch/engine/internal/layout"
)

// CountDistinct estimates the number of different values, which may have any type that a key can have. It uses a HyperLogLog sketch of at
// most 16 KiB. Up to 5,000 values the estimate is nearly exact: it is rarely off by more than 1 or by more than 0.1%. Above that, the standard
// error is at most 0.8%, so 99% of the estimates are within 2.1%.
func CountDistinct[V any](into *int64, of *V) agg.Column {
	return countDistinct(field.To(into), field.To(of))
}

func countDistinct(into, of field.Pointer) agg.Column {
	type hasher struct {
		*batch.RowKeyer
		keys batch.Vector
	}
	keyer, err := batch.RowKeyerOf(of.Type)
	hashers := sync.Pool{New: func() any { return &hasher{RowKeyer: keyer.Clone()} }} // tasks share the column
	hashes := func(values layout.Values, n int, add func(int, uint64)) {
		h := hashers.Get().(*hasher)
		defer hashers.Put(h)
		h.Normalise(&h.keys, values.First, values.Stride, n)
		for i := range n {
			add(i, h.keys.Words[i].Hash)
		}
	}
	return agg.Column{
		Name: "sketch.CountDistinct", Into: into, Of: []field.Pointer{of}, Err: err, States: folding("hyperloglog", encodeHashes, hashes),
		Finish: func(into, acc unsafe.Pointer, states []uintptr) bool {
			*(*int64)(into) = int64(ofHashes(*(*state)(unsafe.Add(acc, states[0]))).Estimate())
			return true
		},
	}
}

// ofHashes returns the sketch of some states. When it turns from sparse to dense depends on their order, but Estimate decides that again, by
// the contents alone.
func ofHashes(states ...state) *hyperloglog.Sketch {
	all := hyperloglog.New14()
	for _, s := range states {
		if len(s.Encoded) > 0 {
			var other hyperloglog.Sketch
			must(other.UnmarshalBinary(s.Encoded))
			must(other.Merge(all)) // in this direction, the first state is not inserted again
			all = &other
		}
		for _, hash := range s.Recent {
			all.InsertHash(hash)
		}
	}
	return all
}

func encodeHashes(states ...state) []byte {
	encoded, err := ofHashes(states...).MarshalBinary()
	must(err)
	return encoded
}
