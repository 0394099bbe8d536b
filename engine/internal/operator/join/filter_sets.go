package join

import (
	"math/bits"
	"reflect"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/keyset"
)

// filterLog is the logarithm of the most bits of a set of keys: 4 MiB, in which 1.5 million keys let 5% of the others pass.
const filterLog = 25

// partLog is that of a set which is exact for keys that are up to 8 million apart.
const partLog = 23

// filterSize has the logarithms of the bits of a key filter's sets.
type filterSize struct{ wholeLog, partLog uint }

// filterSets are the keys of the other input of a join.
type filterSets struct {
	whole *keyset.Set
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

// read adds all ranges of the other input to the same sets.
func (f *keyFilter) read(t *exec.Task, c *crew) (*filterSets, error) {
	of, sets := f.of, &filterSets{whole: keyset.New(f.size.wholeLog)}
	if filtersByPart(of) {
		sets.part = keyset.New(f.size.partLog)
	}
	return sets, c.readRanges(t, f.other, func(t *exec.Task, _ int, src exec.Source) error {
		own, keyer := new(filterKeys), of.NewKeyer()
		return exec.Vectors(t, src, of.Type, func(first unsafe.Pointer, _, n int) bool {
			sets.whole.Add(own.keysOf(keyer, first, n)...)
			if sets.part != nil {
				of.IntegersOf(of.Parts[0], own.keys[:n], first)
				sets.part.Add(own.keys[:n]...)
			}
			return true
		})
	})
}
