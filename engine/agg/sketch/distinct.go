package sketch

import (
	"sync"
	"unsafe"

	"github.com/axiomhq/hyperloglog"

	"fletch/engine/agg"
	"fletch/engine/internal/field"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// CountDistinct estimates the number of different values, which may have any type that a key can have. Up to 1,024 values it counts their
// 64-bit hashes. Above that it uses a HyperLogLog sketch of 16 KiB, whose standard error is at most 0.8%: 99% of the estimates are within 2.1%.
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
		Name: "sketch.CountDistinct", Into: into, Of: []field.Pointer{of}, Err: err, States: folding("hyperloglog", (*distinct).add, (*distinct).merge, hashes),
		Finish: func(into, acc unsafe.Pointer, states []uintptr) bool {
			*(*int64)(into) = (*distinct)(unsafe.Add(acc, states[0])).estimate()
			return true
		},
	}
}

// exactLimit is how many different hashes a key keeps before they go into a sketch. Their set is then as large as that.
const exactLimit = 1024

// distinct is the accumulator of CountDistinct. It has a sketch if and only if it has seen more than exactLimit different hashes, whatever
// their order. The library's own form for few values takes several times as long.
type distinct struct {
	Encoded []byte   // as in samples
	Recent  []uint64 // a set of other hashes, with open addressing; zero is an empty slot
	N       int      // in Recent
}

// slot returns the slot that has a hash, or else that gets it.
func (d *distinct) slot(hash uint64) *uint64 {
	for i := hash; ; i++ {
		if s := &d.Recent[i&uint64(len(d.Recent)-1)]; *s == hash || *s == 0 {
			return s
		}
	}
}

func (d *distinct) add(hash uint64) {
	if hash = max(hash, 1); d.N > 0 && *d.slot(hash) == hash {
		return
	}
	if old := d.Recent; d.N == exactLimit {
		d.encode(d.sketch())
	} else if 2*d.N >= len(old) {
		d.Recent, d.N = make([]uint64, max(2, 2*len(old))), 0
		d.addAll(old)
	}
	*d.slot(hash) = hash
	d.N++
}

func (d *distinct) addAll(slots []uint64) {
	for _, hash := range slots {
		if hash != 0 {
			d.add(hash)
		}
	}
}

func (d *distinct) merge(other distinct) {
	if len(other.Encoded) == 0 {
		d.addAll(other.Recent)
		return
	}
	all := other.sketch()
	must(all.Merge(d.sketch()))
	d.encode(all)
}

// sketch returns a sketch of all hashes.
func (d *distinct) sketch() *hyperloglog.Sketch {
	all := hyperloglog.NewNoSparse()
	if len(d.Encoded) > 0 {
		must(all.UnmarshalBinary(d.Encoded))
	}
	for _, hash := range d.Recent {
		if hash != 0 {
			all.InsertHash(hash)
		}
	}
	return all
}

// encode replaces the contents by a sketch.
func (d *distinct) encode(all *hyperloglog.Sketch) {
	encoded, err := all.MarshalBinary()
	must(err)
	d.Encoded, d.N = encoded, 0
	clear(d.Recent)
}

func (d *distinct) estimate() int64 {
	if len(d.Encoded) == 0 {
		return int64(d.N)
	}
	return int64(d.sketch().Estimate())
}
