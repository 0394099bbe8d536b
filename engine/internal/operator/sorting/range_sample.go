package sorting

import (
	"math"
	"math/rand/v2"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/plan"
)

// A range exchange sends records to partitions by bounds: all records of a partition come before those of the next one. The
// bounds are quantiles of a sample of the keys.
//
// Many equal keys must not end up in one partition. So the bounds do not divide the keys, but the keys with their places in the
// input. Equal keys keep the order of these places, as readers get the blocks in the same order.

// Sampled is a key that represents others.
type Sampled struct {
	Key    []byte  // at most sampledBytes of it, followed by its place
	Weight float64 // the number of records that it represents
	Bytes  float64 // their size
}

// sampleKeys returns the size of the sample of one split or partition. With 100 keys for each partition of the sort, the sizes of these differ by
// about a tenth. Small inputs have few splits for their partitions.
func sampleKeys(t *exec.Task, sorted int) int {
	if s := t.Stage(); s.Grain != "" && t.Program()[s.Root].Kind == plan.Source && t.Partitions(sorted) <= 256 {
		return 2048
	}
	return 512
}

// sampledBytes is how much of a key is in the sample, and so in a bound. A bound need not be a key, so any bytes are correct. But
// if many keys have more bytes than that in common, the sizes of the partitions differ more.
const sampledBytes = 256

// sampledKeyBytes is the memory of one key of a sample, with its place.
const sampledKeyBytes = sampledBytes + 8 + int64(unsafe.Sizeof([]byte{}))

// WriteSample returns the stream that writes a sample of its records' keys to the only partition. The bounds for the exchange of
// node sorted are computed from it. The choice of the records follows from their places in the input, as in Sample.
func WriteSample(t *exec.Task, node, sorted int, port exec.Port, typ, samples *exec.Type, key exec.SortKey) exec.Stream {
	r := &reservoir{source: *rand.NewPCG(uint64(t.Ordinal), uint64(node)), weight: 1, size: sampleKeys(t, sorted)}
	reservoirBytes := int64(r.size) * sampledKeyBytes
	exec.RestoreOnFailure(t, r)
	t.Share.Must(reservoirBytes)
	t.AtEnd(func() { t.Share.Give(reservoirBytes) })
	place := t.Place(sorted, t.Origin)
	e := exec.NewEncoder(t, node, port, samples)
	var scratch []byte
	// A record's size is that of its encoding. The capacity of its slices would depend on whether it has been spilled.
	whole, err := batch.RowKeyerOf(typ.Type)
	t.AbortOn(err) // cannot fail: jobs with types that have no columns do not run
	sizes := make([]int, r.size)
	return exec.Stream{Consume: t.Each(typ, func(one exec.Vector) bool {
		if at, ok := r.choose(); ok {
			scratch = key(scratch[:0], one.First)
			r.keys[at] = append(append(r.keys[at][:0], scratch[:min(len(scratch), sampledBytes)]...), place...)
			scratch = whole.Append(scratch[:0], one.First)
			sizes[at] = len(scratch)
		}
		return true
	}), Finish: func() error {
		for i, key := range r.keys {
			e.Assign(0)
			weight := t.Weight * float64(r.seen) / float64(len(r.keys))
			e.Add(unsafe.Pointer(&Sampled{Key: key, Weight: weight, Bytes: weight * float64(sizes[i])}))
		}
		return e.Finish()
	}}
}

// reservoir chooses keys. Each record has the same probability, although their number is not known in advance (Li:
// Reservoir-Sampling Algorithms of Time Complexity O(n(1+log(N/n))), 1994, algorithm L).
type reservoir struct {
	source rand.PCG
	keys   [][]byte
	size   int // of keys, once they are full
	seen   int64
	next   int64   // the next chosen record, once keys are full
	weight float64 // of algorithm L
}

// choose reports whether the next record is chosen, and which place in keys it takes.
func (r *reservoir) choose() (at int, ok bool) {
	r.seen++
	switch {
	case len(r.keys) < r.size:
		r.keys = append(r.keys, nil)
		if len(r.keys) == r.size {
			r.skip()
		}
		return len(r.keys) - 1, true
	case r.seen == r.next:
		r.skip()
		return rand.New(&r.source).IntN(len(r.keys)), true
	}
	return 0, false
}

// skip draws the next chosen record.
func (r *reservoir) skip() {
	random := rand.New(&r.source)
	r.weight *= math.Exp(math.Log(1-random.Float64()) / float64(r.size))
	skipped := math.Floor(math.Log(1-random.Float64()) / math.Log1p(-r.weight))
	r.next = r.seen + 1 + int64(min(skipped, 1<<60))
}
