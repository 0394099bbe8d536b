package join

import (
	"math"
	"math/bits"
	"reflect"
	"sync/atomic"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/data/keyset"
)

// filterLog is the logarithm of the most bits of a set of keys: 4 MiB, in which 1.5 million keys let 5% of the others pass.
const filterLog = 25

// partLog is that of a set which is exact for keys that are up to 8 million apart.
const partLog = 23

// filterSize limits the sets of a key filter.
type filterSize struct {
	wholeLog, partLog uint
	// recordBytes is the size of the other input's records from which there are no sets.
	recordBytes int64
}

// plannedSize is for the filter that the plan switches on if the other input is small enough.
var plannedSize = filterSize{filterLog, partLog, math.MaxInt64}

// filterSets are the keys of the other input of a join.
type filterSets struct {
	whole *keyset.Set // nil if that input is too large
	// part has their first parts, unless those are the whole keys. A source can test these. It is nil if there are none.
	part *keyset.Set
}

// filtersByPart reports whether filterSets.part is used.
func filtersByPart(s *keyed.Side) bool {
	onlyText := len(s.Fields) == 1 && s.Fields[0].Type.Kind() == reflect.String // filterSets.whole has its hashes
	return s.IntegerKind == reflect.Invalid && len(s.Parts) > 0 && !onlyText
}

// newPartSets returns an empty set for each part of a lookup table's keys, as far as there is memory.
func newPartSets(t *exec.Task, side *keyed.Side, in *joinInput, rows int64) (sets []*keyset.Set) {
	const ample = 64 << 20
	log := uint(bits.Len64(uint64(rows))) + 6
	if t.Share.Sure() >= ample {
		log = max(log, partLog)
	}
	log = min(log, filterLog)
	for len(sets) < len(side.Parts) && in.take(keyset.Bytes(log)) {
		sets = append(sets, keyset.New(log))
	}
	return sets
}

// filterKeys holds the keys of one vector.
type filterKeys struct {
	vector batch.Vector
	keys   [exec.VectorRows]int64
}

// keysOf returns the keys of n records as integers. Other keys are hashed.
func (f *filterKeys) keysOf(keyer *keyed.Keyer, first unsafe.Pointer, n int) []int64 {
	in, keys := keyer.Side, f.keys[:n]
	if in.IntegerKind != reflect.Invalid {
		in.Integers(keys, first)
		return keys
	}
	keyer.Normalise(&f.vector, first, n)
	for i := range keys {
		keys[i] = int64(f.vector.Words[i].Hash)
	}
	return keys
}

// load returns the other input's keys. The attempts of a process share them if there is common memory.
func (f *keyFilter) load() *filterSets {
	if f.sets == nil {
		f.sets = exec.CachedSide(f.task, f.node, f.other, f.build)
	}
	return f.sets
}

// build returns the keys that the attempts read together, or reads them alone.
func (f *keyFilter) build() *filterSets {
	t, bytes := f.task, keyset.Bytes(f.size.wholeLog)
	if filtersByPart(f.of) {
		bytes += keyset.Bytes(f.size.partLog)
	}
	defer t.Aside(f.node)()
	tables := exec.StateOf[sharedTables](t.Shared)
	build := func(t *exec.Task, c *crew, memory inputMemory) (any, error) {
		if !memory.Take(bytes) {
			return nil, errNoMemory
		}
		return f.read(t, c)
	}
	made, err := tables.get(t, f.node, f.other, f.constant, build)
	if made == nil && err == nil {
		t.AbortOn(t.TakeForSideInput(bytes))
		made, err = f.read(t, newCrew(1))
	}
	t.AbortOn(t.WithOperator(err))
	return made.(*filterSets)
}

// read adds all ranges of the other input to the same sets. It gives up if the input is too large, which depends only on its records.
func (f *keyFilter) read(t *exec.Task, c *crew) (*filterSets, error) {
	of, sets := f.of, &filterSets{whole: keyset.New(f.size.wholeLog)}
	if filtersByPart(of) {
		sets.part = keyset.New(f.size.partLog)
	}
	var bytes atomic.Int64
	err := c.readRanges(t, f.other, func(t *exec.Task, _ int, src exec.Source) error {
		own, keyer := new(filterKeys), of.NewKeyer()
		return exec.Vectors(t, src, of.Type, func(first unsafe.Pointer, _, n int) bool {
			sets.whole.Add(own.keysOf(keyer, first, n)...)
			if sets.part != nil {
				of.IntegersOf(of.Parts[0], own.keys[:n], first)
				sets.part.Add(own.keys[:n]...)
			}
			return bytes.Add(recordBytes(of.Type, first, n)) < f.size.recordBytes
		})
	})
	if bytes.Load() >= f.size.recordBytes {
		return &filterSets{}, err
	}
	return sets, err
}

// recordBytes returns the size of n records, with what they point to.
func recordBytes(typ *exec.Type, first unsafe.Pointer, n int) int64 {
	bytes, recs := int64(typ.Size)*int64(n), typ.Values(first)
	for i := range n {
		bytes += typ.Sizer.Of(recs.At(i))
	}
	return bytes
}
