package aggregate

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// If a Filter takes the results, as SQL's HAVING does, it gets them unsorted. Only those that it keeps are sorted.

const (
	// minFilteredKeys is the number of keys from which that is tried. Fewer are sorted in the processor's cache.
	minFilteredKeys = 16 << 10
	// The attempt ends if the filter keeps more than one in minFiltering results, after the first filterTrial ones.
	minFiltering = 3
	filterTrial  = 4 * exec.VectorRows
)

// filtering has the results that a filter has kept.
type filtering struct {
	*aggregator
	to      exec.Stream
	decoder *KeyDecoder
	kept    *hashtable.Table // by the keys of their entries

	// Of the current vector:
	results  layout.Values
	keptRecs layout.Values
	keptKeys [exec.VectorRows]string
}

// feedFiltered feeds what the filter of a stream keeps to the operator after that. It returns false, and feeds nothing,
// if that would not save much or if it is refused memory.
func (g *aggregator) feedFiltered(to exec.Stream) bool {
	sortsMany := g.ordered && g.table.Len() >= minFilteredKeys
	_, resultsArePlain := batch.Texts(g.keyed.Out.Type) // others have to be passed on one at a time
	if to.EarlyFilter == nil || !sortsMany || !resultsArePlain || !g.mayFinishTwice() {
		return false
	}
	typ := to.EarlyFilter.Type
	f := &filtering{
		aggregator: g, to: to, decoder: NewKeyDecoder(g.task, g.keyed, g.zoned),
		kept:    hashtable.New(typ.Type, g.task.Share, hashtable.MinSlots, hashtable.Combining),
		results: g.keyed.Out.Make(exec.VectorRows), keptRecs: typ.Make(exec.VectorRows),
	}
	defer f.kept.Release()
	entries := g.table.Compact() // in the order of their hashes, so the first ones are a sample
	for from := 0; from < entries.Len(); from += exec.VectorRows {
		keepsMany := from >= filterTrial && f.kept.Len() > from/minFiltering
		if keepsMany || !f.filter(&entries, from) {
			return false
		}
	}
	sorted, out := f.kept.Sort(false, g.task.MaybeYield), to.EarlyFilter.Output()
	for i := 0; i < sorted.Len() && out.More(); i++ {
		g.task.Advance()
		out.Add(sorted.Acc(i), -1)
	}
	out.Flush()
	return true
}

// filter passes a vector of entries to the filter. It returns false if there is no memory for what that keeps.
func (f *filtering) filter(entries *hashtable.Entries, from int) bool {
	keys := f.finish(entries, from)
	typ, n := f.to.EarlyFilter.Type, 0
	before := f.task.Views()
	var finished int64 // the strings that Finish may have made for what is kept
	f.to.EarlyFilter.Try(f.to, f.results.First, len(keys), func(rec unsafe.Pointer, number int) {
		typ.Copy(f.keptRecs.At(n), rec)
		f.keptKeys[n] = keys[number]
		finished += f.keyed.Out.Sizer.Of(f.results.At(number))
		n++
	})
	if n == 0 {
		return true
	}
	viewed := max(finished, f.task.Views().Since(before)) // what the strings may be views of
	f.kept.Hold(viewed + int64(len(keys))*shortKeyBytes)
	f.keyer.Normalise(&f.vector, unsafe.Pointer(&f.keptKeys), unsafe.Sizeof(""), n)
	if !f.kept.Reserve(&f.vector) {
		return false
	}
	f.kept.Locate(&f.vector, f.at[:], f.fresh[:])
	for i, place := range f.at[:n] {
		typ.Copy(f.kept.Acc(place), f.keptRecs.At(i))
	}
	return true
}

// shortKeyBytes is the size of the copy that hashtable.Entries makes of a key.
const shortKeyBytes = 16

// finish makes f.results of a vector of entries, and returns their keys.
func (f *filtering) finish(entries *hashtable.Entries, from int) []string {
	var numbers [exec.VectorRows]int32
	var accs [exec.VectorRows]unsafe.Pointer
	n := min(exec.VectorRows, entries.Len()-from)
	keys := entries.Pick(f.keys[:], from, exec.Numbers(numbers[:n]))
	for i := range n {
		accs[i] = entries.Acc(from + i)
	}
	f.task.EnterMany(f.keyed.Node)
	f.keyed.Out.Clear(f.results.First, n)
	f.decoder.Decode(keys, accs[:], f.results.First)
	for i, acc := range accs[:n] {
		f.task.Advance()
		f.keyed.Finish(f.results.At(i), acc)
	}
	return keys
}
