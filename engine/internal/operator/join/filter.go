package join

import (
	"cmp"
	"math/bits"
	"reflect"
	"slices"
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

// Scatter returns the stream that writes one input of the join to its exchange. If the plan says so, it drops most records whose keys are
// not in the other input. It drops those without a key in any case, because they would all go to one partition. If only the keys of
// the input matter, it drops those that it has just seen, provided that these are the same in every run: see joinFilter.
func (j *Operator) Scatter(t *exec.Task, side int, port exec.Port, partitions int) exec.Stream {
	exchanges := t.Program()[j.Node].Inputs
	to := keyed.Scatter(t, exchanges[side], port, partitions, j.In[side])
	filters := t.FiltersJoin && slices.Contains(t.Stage().Sides, exchanges[1-side])
	keysOnly := side == rightSide && !j.Pairs && j.Residual == nil && j.RightFromSource
	if j.Alone[side] || !filters && j.In[side].Valid == nil && !keysOnly {
		return to
	}
	f := &joinFilter{task: t, filters: filters, node: exchanges[side], other: exchanges[1-side], in: j.In[side], of: j.In[1-side], keyer: j.In[side].NewKeyer()}
	f.constant = j.Constant[1-side]
	if keysOnly {
		f.recent = new(recentKeys)
		t.Share.Must(recentBytes)
		t.AtEnd(func() { t.Share.Give(recentBytes) })
	}
	kept := f.in.Type.Make(exec.VectorRows).First
	return exec.Stream{Finish: to.Finish, Wants: f.wants, Consume: func(v exec.Vector) bool {
		numbers := f.matching(v)
		if len(numbers) == len(v.Rows) {
			return to.Consume(v)
		}
		f.in.Type.Gather(kept, f.in.Type.Values(v.First), numbers)
		more := len(numbers) == 0 || to.Consume(exec.NewVector(kept, len(numbers)))
		f.in.Type.Clear(kept, len(numbers))
		return more
	}}
}

// joinFilter finds the records that may have a match in the other input of a join. Which records it drops decides how the tasks downstream
// are cut, so that must not depend on the memory.
type joinFilter struct {
	task        *exec.Task
	filters     bool // by the keys of the other input
	node, other int  // the exchanges
	in, of      *keyed.Side
	keyer       *keyed.Keyer
	constant    bool        // the other input is: see Operator.Constant
	sets        *filterSets // nil before its first use
	recent      *recentKeys // nil if records with equal keys are needed

	// Of the current vector:
	filterKeys
	numbers [exec.VectorRows]int32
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

// matching returns the numbers of the records that may have a match. A source may have dropped some of the others.
func (f *joinFilter) matching(v exec.Vector) []int32 {
	numbers := f.numbers[:len(v.Rows)]
	if f.filters {
		numbers = f.inSet(v)
	} else {
		exec.Numbers(numbers)
	}
	if f.in.Valid != nil {
		numbers = slices.DeleteFunc(numbers, func(i int32) bool { return !f.in.HasKey(f.in.Type.Values(v.First).At(int(i))) })
	}
	if f.recent == nil || len(numbers) == 0 {
		return numbers
	}
	if !f.filters || f.in.IntegerKind != reflect.Invalid { // otherwise inSet has done so
		f.keyer.Normalise(&f.vector, v.First, len(v.Rows))
	}
	kept := numbers[:0]
	for _, i := range numbers {
		if f.recent.add(&f.vector, int(i)) {
			kept = append(kept, i)
		}
	}
	return kept
}

func (f *joinFilter) inSet(v exec.Vector) []int32 {
	set, n := f.load().whole, 0
	if set.Min > set.Max {
		return nil
	}
	for i, k := range f.keysOf(f.keyer, v.First, len(v.Rows)) {
		f.numbers[n] = int32(i)
		if uint64(k)-uint64(set.Min) <= uint64(set.Max)-uint64(set.Min) {
			n += int(set.Has(k))
		}
	}
	if part := f.sets.part; part != nil { // what is dropped must not depend on whether the source could do so
		f.in.IntegersOf(f.in.Parts[0], f.keys[:len(v.Rows)], v.First)
		return slices.DeleteFunc(f.numbers[:n], func(i int32) bool { k := f.keys[i]; return k < part.Min || k > part.Max || part.Has(k) == 0 })
	}
	return f.numbers[:n]
}

func (f *joinFilter) wants() []exec.Wanted {
	if !f.filters || len(f.in.Parts) == 0 {
		return nil
	}
	return []exec.Wanted{f.in.Wanted(f.in.Parts[0], cmp.Or(f.load().part, f.load().whole))}
}

// load returns the other input's keys. The attempts of a process share them if there is common memory.
func (f *joinFilter) load() *filterSets {
	if f.sets == nil {
		f.sets = exec.CachedSide(f.task, f.node, f.build)
	}
	return f.sets
}

// build returns the keys that the attempts read together, or reads them alone.
func (f *joinFilter) build() *filterSets {
	t, bytes := f.task, keyset.Bytes(filterLog)
	if filtersByPart(f.of) {
		bytes += keyset.Bytes(partLog)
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
func (f *joinFilter) read(t *exec.Task, c *crew) (*filterSets, error) {
	of, sets := f.of, &filterSets{whole: keyset.New(filterLog)}
	if filtersByPart(of) {
		sets.part = keyset.New(partLog)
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
