package sorting

import (
	"bytes"
	"math"
	"math/bits"
	"sort"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
	"fletch/internal/base/data/mergesort"
)

// Bound is where a partition begins: at the first record that is not less than it.
type Bound struct {
	Key []byte // see Sampled
}

// The smallest size for which a sort makes another partition. If the planner does not coalesce partitions, each is a file.
const (
	rangeBytes          = 4 << 20
	coalescedRangeBytes = 2 << 20
)

// fewRanges is the number of files of a small result. They have equal sizes only if the number of ranges
// is a multiple of it.
const fewRanges = 16

// Bounds computes the bounds of a number of partitions from the samples of src, and feeds them to a stream. There are fewer bounds if
// the samples have too few different keys, or represent few bytes. The planner knows only the size of the job's input.
func Bounds(t *exec.Task, node int, src exec.Source, samples *exec.Type, partitions int, to exec.Stream) error {
	s := newSorter(t, node, samples, held.Order{Key: func(dst []byte, p unsafe.Pointer) []byte {
		return append(dst, (*Sampled)(p).Key...)
	}})
	var total, size float64
	s.observe = func(first unsafe.Pointer, n int) {
		for _, rec := range unsafe.Slice((*Sampled)(first), n) {
			total, size = total+rec.Weight, size+rec.Bytes
		}
	}
	defer s.release()
	if err := s.collect(src); err != nil {
		return err
	}
	if t.FewParts && t.Stage().Grain != "" && size > rangeBytes {
		wanted := int(min(float64(partitions), math.Ceil(size/coalescedRangeBytes)))
		if wanted > fewRanges && !t.Program().PinsPlacement() {
			wanted = (wanted + fewRanges - 1) / fewRanges * fewRanges
		}
		partitions = min(partitions, wanted)
	} else if t.FewParts {
		partitions = int(min(float64(partitions), math.Ceil(size/rangeBytes)))
	}
	var sum float64
	var last []byte
	next := 1 // the partition whose bound comes next
	return s.feed(func(p unsafe.Pointer) bool {
		rec := (*Sampled)(p)
		sum += rec.Weight
		if next >= partitions || sum <= total*float64(next)/float64(partitions) {
			return next < partitions
		}
		for next < partitions && sum > total*float64(next)/float64(partitions) {
			next++
		}
		if bytes.Equal(last, rec.Key) {
			return true
		}
		last = append(last[:0], rec.Key...)
		return to.Consume(exec.NewVector(unsafe.Pointer(&Bound{Key: bytes.Clone(last)}), 1))
	})
}

// Keep returns the stream that writes records to the optional exchange of a sort, in their order. It has no use for their keys, but computes
// them: only here can a failure of the key's function be traced to a record of the input.
func Keep(t *exec.Task, node int, port exec.Port, typ *exec.Type, key exec.SortKey) exec.Stream {
	partition := uint32(t.KeptPartition(node))
	var scratch []byte
	return writeEach(t, node, port, typ, func(rec unsafe.Pointer) uint32 {
		scratch = key(scratch[:0], rec)
		return partition
	})
}

// rangeOf returns the function that finds the partition of a record that the task writes to a node.
func rangeOf(t *exec.Task, node int, key exec.SortKey, bounds exec.Records) func(rec unsafe.Pointer) uint32 {
	r := newRanges(unsafe.Slice((*Bound)(bounds.First), bounds.Len))
	place := t.Place(node, t.Origin)
	var scratch []byte
	return func(rec unsafe.Pointer) uint32 {
		scratch = append(key(scratch[:0], rec), place...)
		return r.partition(scratch)
	}
}

// ranges finds the partition of a key.
type ranges struct {
	prefixes []uint64
	bounds   []Bound
}

func newRanges(bounds []Bound) *ranges {
	r := &ranges{bounds: bounds, prefixes: make([]uint64, len(bounds))}
	for i := range bounds {
		r.prefixes[i] = mergesort.Prefix(bounds[i].Key)
	}
	return r
}

// partition returns the number of bounds that are not greater than the key.
func (r *ranges) partition(key []byte) uint32 {
	prefix := mergesort.Prefix(key)
	lo := 0
	for n := len(r.prefixes); n > 0; { // without a branch, which would be unpredictable
		half := n / 2
		_, less := bits.Sub64(r.prefixes[lo+half], prefix, 0)
		lo, n = lo+(n-half)&-int(less), half
	}
	if lo < len(r.prefixes) && r.prefixes[lo] == prefix {
		rest := r.bounds[lo:]
		lo += sort.Search(len(rest), func(i int) bool { return bytes.Compare(rest[i].Key, key) > 0 })
	}
	return uint32(lo)
}
